#include "models/analysis/fuzz/seed_search.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/input_error.h"

namespace slotlab::fuzz {
namespace {

class SeedRunner {
 public:
  SeedRunner(const CheckTarget& target, const RunOptions& options)
      : target_(target),
        options_(options),
        initial_world_(target.system),
        space_(target.full_space()) {
    for (std::size_t i = 0; i < target.properties.size(); ++i) {
      const sim::Property& property = target.properties[i];
      if (options.property && i != *options.property) continue;
      if (property.describe_approximation && property.modality != sim::Modality::sometimes) {
        approximate_properties_.push_back(i);
      }
      if (property.modality == sim::Modality::always) invariants_.push_back(i);
      if (property.modality == sim::Modality::eventually_always ||
          property.modality == sim::Modality::leads_to) {
        liveness_properties_.push_back(i);
      }
    }
    if (invariants_.empty() && liveness_properties_.empty()) {
      throw InputError(
          fmt::format("'{}': no selected property can be violated by a run, expected an "
                      "'always', 'eventually-always' or 'leads-to' check",
                      target.name));
    }
  }

  SeedResults run_seed(std::uint64_t seed) const {
    SeedResults results;
    const auto check_state = [&](const sim::World& world) {
      record_coverage(world, results);
      return std::ranges::any_of(
          invariants_, [&](std::size_t i) { return !target_.properties[i].holds(world); });
    };
    const auto is_cancelled = [&] {
      results.stopped_by = options_.budget.exhausted();
      return results.stopped_by.has_value();
    };
    const sim::RandomSearchResult outcome =
        sim::run_random_search(initial_world_, {.seed = seed,
                                                .max_events = options_.max_events,
                                                .chooser_kind = select_scheduler(options_, seed),
                                                .violated = check_state,
                                                .cancelled = is_cancelled,
                                                .settle = !liveness_properties_.empty()});
    if (outcome.cancelled) {
      results.completed_steps.clear();
      return results;
    }
    results.statistics = compute_statistics(outcome);
    if (!outcome.violated && !outcome.settled) return results;

    const sim::Run run{.actions = outcome.actions, .cycle_start = outcome.cycle_start};
    for (const std::size_t property : outcome.violated ? invariants_ : liveness_properties_) {
      if (!sim::extract_counterexample(*space_, run, property)) continue;
      results.failures.push_back({.seed = seed, .property = property, .run = run});
      break;
    }
    return results;
  }

 private:
  void record_coverage(const sim::World& world, SeedResults& results) const {
    const std::vector<sim::ActorId>& operators = target_.roles->operators;
    results.completed_steps.resize(operators.size());
    for (std::size_t i = 0; i < operators.size(); ++i) {
      results.completed_steps[i] =
          std::max(results.completed_steps[i], world.process(operators[i]).phase());
    }
    for (const std::size_t property : approximate_properties_) {
      for (std::size_t i = 0; i < world.system().actor_count(); ++i) {
        if (!results.approximation.empty()) return;
        const sim::Actor& actor = world.actor(sim::ActorId{static_cast<std::uint8_t>(i)});
        results.approximation = target_.properties[property].describe_approximation(actor);
      }
    }
  }

  RunStatistics compute_statistics(const sim::RandomSearchResult& outcome) const {
    RunStatistics statistics;
    statistics.runs = 1;
    statistics.events = outcome.actions.size();
    if (!liveness_properties_.empty() && !outcome.violated && !outcome.settled) {
      statistics.unsettled_runs = 1;
    }
    for (const sim::FaultRule& rule : target_.system->spec().faults) {
      statistics.faults.push_back({.name = rule.name});
    }
    for (const sim::PlannedFault& planned : outcome.plan) {
      ++statistics.faults[planned.rule].planned;
      if (planned.fired) ++statistics.faults[planned.rule].injected;
    }
    return statistics;
  }

  const CheckTarget& target_;
  const RunOptions& options_;
  const sim::World initial_world_;
  // Shared by all runs so that each local transition is computed once. Its results do not
  // depend on the order of queries.
  const std::unique_ptr<sim::Space> space_;
  std::vector<std::size_t> invariants_, liveness_properties_;  // Indices of the checked properties.
  std::vector<std::size_t> approximate_properties_;            // Those that can be approximate.
};

}  // namespace

sim::ChooserKind select_scheduler(const RunOptions& options, std::uint64_t seed) {
  if (options.scheduler) return *options.scheduler;
  return seed % 2 == 1 ? sim::ChooserKind::pct : sim::ChooserKind::uniform;
}

SeedResults search_seeds(const CheckTarget& target, const RunOptions& options,
                         const AnalysisContext& context) {
  const SeedRunner runner(target, options);
  const SeedLoopOptions loop{.first_seed = options.seed,
                             .seed_count = options.runs,
                             .stop_at_failure = true,
                             .threads = options.threads,
                             .budget = options.budget};
  return run_seed_loop(
      loop, [&](std::uint64_t seed) { return runner.run_seed(seed); }, context);
}

}  // namespace slotlab::fuzz
