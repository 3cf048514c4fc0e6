#include "models/analysis/fuzz/shrink.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "sim/behaviour/concretize.h"
#include "sim/behaviour/system_space.h"
#include "sim/explain/explain.h"

namespace slotlab::cli {
namespace {

constexpr std::uint64_t kSmallestStatesMax = 50'000;  // State limit of find_minimal_run().

const sim::System* system_of(const sim::Space& space) {
  const auto* tuple = dynamic_cast<const sim::SystemSpace*>(&space);
  return tuple == nullptr ? nullptr : &tuple->system();
}

// Returns the counterexample with the fewest faults, then the fewest events, in the reduced space.
// Returns nullopt if the property is not an invariant or the search is incomplete.
std::optional<sim::Run> smallest_reduced(sim::Space& reduced, std::size_t property,
                                         const sim::Budget& budget) {
  if (reduced.property_modality(property) != sim::Modality::always) return std::nullopt;
  sim::ExploreOptions search;
  search.states_max = kSmallestStatesMax;
  search.skip_long_run = true;
  search.budget = budget;
  if (!sim::explore(reduced, search).complete) return std::nullopt;
  sim::EventGraph graph;
  const bool has_faults = system_of(reduced) != nullptr;
  if (!sim::build_event_graph(reduced, {.has_faults = has_faults, .budget = budget}, graph)
           .empty()) {
    return std::nullopt;
  }
  const sim::Allowed all = sim::allow_all(graph);
  const sim::Outcome outcome = sim::outcome_of(graph, property, sim::Question::at_any_moment, all);
  const auto edges = sim::cheapest_run(graph, outcome, all, {0}, outcome.bad);
  if (!edges) return std::nullopt;
  sim::Run run;
  for (const std::uint32_t edge : *edges) run.actions.push_back(graph.action[edge]);
  return run;
}

// Shrinks the runs of one target by removing and reordering events.
class Trimmer {
 public:
  Trimmer(const Subject& subject, std::size_t property, const sim::Budget& budget,
          ProgressLine& line)
      : full_(subject.full_space()),
        options_{.property = property, .system = system_of(*full_), .budget = budget} {
    options_.progress = [&line](const sim::RunCost& cost) {
      line.show_text(
          fmt::format("{}, {}", counted(cost.faults, "fault"), counted(cost.events, "event")));
    };
  }

  const sim::Space& full() const { return *full_; }
  sim::RunCost cost(const sim::Run& run) const { return sim::cost_of(run, options_.system); }
  sim::Run trimmed(const sim::Run& run) const {
    return sim::shrink(*full_, *sim::violating_part(*full_, run, options_.property), options_);
  }
  Smaller smaller(const sim::Run& run) const {
    Smaller smaller{.run = trimmed(run), .before = cost(run), .after = {}};
    smaller.after = cost(smaller.run);
    return smaller;
  }

 private:
  const std::unique_ptr<sim::Space> full_;
  sim::ShrinkOptions options_;
};

}  // namespace

Smaller leave_out(const Subject& subject, const sim::Run& run, std::size_t property,
                  const sim::Budget& budget, ProgressLine& line) {
  return Trimmer(subject, property, budget, line).smaller(run);
}

Smaller make_smaller(const Subject& subject, const sim::Run& run, std::size_t property,
                     const sim::Budget& budget, ProgressLine& line) {
  const Trimmer trimmer(subject, property, budget, line);
  Smaller smaller = trimmer.smaller(run);
  if (budget.spent() != nullptr) return smaller;
  if (const auto best = smallest_reduced(*subject.space, property, budget)) {
    const sim::RunCost least = trimmer.cost(*best);
    sim::Run other = trimmer.trimmed(concretize(*subject.space, trimmer.full(), *best));
    const sim::RunCost cost = trimmer.cost(other);
    if (cost < smaller.after) {
      smaller.run = std::move(other);
      smaller.after = cost;
    }
    smaller.smallest = smaller.after.faults == least.faults && smaller.after.events == least.events;
  }
  return smaller;
}

}  // namespace slotlab::cli
