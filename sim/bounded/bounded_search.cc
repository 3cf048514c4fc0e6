#include "sim/bounded/bounded_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "sim/base/quantities.h"
#include "sim/bounded/delay_levels.h"
#include "sim/bounded/guided_walks.h"
#include "sim/os/memory.h"

namespace slotlab::sim {
namespace {

class BoundedSearch {
 public:
  BoundedSearch(const BoundedModel& model, const BoundedOptions& options)
      : model_(model),
        options_(options),
        space_(model.system, model.properties),
        meter_(options, [this] { return describe_progress(); }),
        scheduler_(space_, model.servers, meter_),
        monitor_(model, options, space_, scheduler_.stepper(), meter_),
        levels_(options, scheduler_, monitor_, meter_) {}

  BoundedResult run() {
    const os::Stopwatch stopwatch;
    ExploreResult result;
    try {
      result.stopped_by = search_levels();
      run_walks();
    } catch (const BudgetExceeded& error) {
      result.stopped_by = error.reason;
    }
    result.properties = monitor_.results();
    for (std::size_t p = 0; p < result.properties.size(); ++p) {
      decide(p, *result.stopped_by, result.properties[p]);
    }
    result.states = levels_.states();
    result.transitions = levels_.transitions();
    result.depth = levels_.depth();
    const auto states = static_cast<double>(result.states);
    result.collision_probability = std::ldexp(states * states, -65);  // the birthday bound
    result.bounds = space_.bounds();
    result.statistics = space_.statistics();
    result.tables_bytes = space_.memory_bytes();
    result.seconds = stopwatch.seconds();
    result.cpu_seconds = stopwatch.cpu_seconds();
    result.peak_memory_bytes = os::peak_memory_bytes();
    return {std::move(result), summary_};
  }

 private:
  StopCause search_levels() {
    for (std::uint32_t level = 0; level <= options_.max_delays; ++level) {
      if (const auto cause = levels_.search(level)) return *cause;
      summary_.level_states.push_back(levels_.states());
      summary_.coverage = levels_.coverage();
    }
    return StopCause::delays;
  }

  void run_walks() {
    monitor_.set_stage(SearchStage::walk);
    GuidedWalks walks(model_, options_.seed, scheduler_, monitor_, meter_);
    while (monitor_.undecided() != 0 && meter_.total() < options_.max_total_work) {
      walks.walk();
      ++summary_.walks;
    }
  }

  void decide(std::size_t p, StopCause cause, PropertyResult& property) const {
    if (property.modality == Modality::always && property.run) return;
    // An approximate predicate may wrongly be true, so only an invariant violation remains valid.
    if (std::string reason = space_.describe_approximation(p); !reason.empty()) {
      property.verdict = Verdict::inconclusive;
      property.explanation = std::move(reason);
      property.run.reset();
      property.depth.reset();
    }
    std::string exclusion;
    if (property.verdict == Verdict::bounded) {  // the monitor excluded some runs
      exclusion = ", " + std::exchange(property.explanation, {});
      property.verdict = Verdict::inconclusive;
    }
    if (property.run || !property.explanation.empty()) return;
    if (summary_.level_states.empty()) {
      property.explanation = fmt::format("level 0 is incomplete (reason: {})", to_text(cause));
      return;
    }
    const bool is_sometimes = property.modality == Modality::sometimes;
    if (!is_sometimes) property.verdict = Verdict::bounded;
    property.explanation =
        (is_sometimes ? "not reached " : "no violation ") + format_delay_bound(summary_);
    if (summary_.walks > 0)
      property.explanation += " or in " + format_count(summary_.walks, "walk");
    property.explanation += exclusion;
  }

  std::string describe_progress() const {
    std::string text = summary_.walks == 0
                           ? fmt::format("level {}: {}", summary_.level_states.size(),
                                         format_count(levels_.states(), "state"))
                           : format_count(summary_.walks, "guided walk");
    if (options_.max_total_work > 0) {
      text += fmt::format(", {}% of the budget", 100 * meter_.total() / options_.max_total_work);
    }
    const auto violated =
        std::ranges::count(monitor_.results(), Verdict::violated, &PropertyResult::verdict);
    return text + ", " + format_count(static_cast<std::uint64_t>(violated), "violation");
  }

  const BoundedModel& model_;
  const BoundedOptions& options_;
  SystemSpace space_;
  WorkMeter meter_;
  DelayScheduler scheduler_;
  PropertyMonitor monitor_;
  DelayLevels levels_;
  BoundedSummary summary_;
};

}  // namespace

BoundedResult search_bounded(const BoundedModel& model, const BoundedOptions& options) {
  return BoundedSearch(model, options).run();
}

std::string format_delay_bound(const BoundedSummary& summary) {
  const std::size_t delays = summary.level_states.size() - 1;
  return (delays == 0 ? "with " : "with up to ") + format_count(delays, "delay");
}

}  // namespace slotlab::sim
