#include "sim/bounded/result_collector.h"

#include <algorithm>
#include <bit>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/shrink.h"

namespace slotlab::sim {
namespace {

constexpr std::uint64_t kReplayWorkPerEvent = 4;
constexpr const char* kOverflowGap = "a counterexample overflows a link";

// A witness is a counterexample to the opposite invariant, which the shrinker can handle.
Property make_refutable(Property property) {
  if (property.modality != Modality::sometimes) return property;
  property.modality = Modality::always;
  property.holds = [reached = property.holds](const SystemView& view) { return !reached(view); };
  property.explain = nullptr;
  return property;
}

// Such a budget does not limit retries: it removes the step from the search altogether.
bool is_zero_budget(const System& system, const std::string& bound) {
  return std::ranges::any_of(system.bounds(), [&](const Bound& each) {
    return each.name == bound && each.budget.max_count == 0;
  });
}

struct WorldReplay {
  bool overflows = false;  // a full link dropped a message in the stem
  std::size_t depth = 0;   // events up to the violation of an invariant, or else of the stem
  std::optional<std::string> explanation;
};

// Confirms a counterexample with the real handlers, independently of the transition tables.
WorldReplay replay_on_world(const BoundedModel& model, const Property& property, const Run& run) {
  const std::size_t stem = std::min(run.cycle_start, run.actions.size());
  const bool is_leads_to = property.modality == Modality::leads_to;
  const Predicate& goal = is_leads_to ? property.then : property.holds;
  World world(model.system);
  WorldReplay replay;
  std::string cycle_entry;
  for (std::size_t i = 0;; ++i) {
    if (i == stem) {
      replay.overflows = world.capacity_hit();
      cycle_entry = world.encode_state();
    }
    const bool is_checked = property.modality == Modality::always || i >= stem;
    if (is_checked && !replay.explanation && !goal(world)) {
      replay.depth = std::min(i, stem);
      replay.explanation = property.explain && !is_leads_to ? property.explain(world) : "";
    }
    if (i == run.actions.size()) break;
    SIM_ASSERT(world.is_enabled(run.actions[i]), "a counterexample does not replay");
    world.take(run.actions[i], TraceLevel::none);
  }
  SIM_ASSERT(replay.explanation.has_value(), "a replayed counterexample satisfies its property");
  SIM_ASSERT(world.encode_state() == cycle_entry, "a replayed cycle does not close");
  if (is_leads_to) replay.explanation = "the goal is never reached";
  return replay;
}

}  // namespace

ResultCollector::ResultCollector(const BoundedModel& model, const BoundedOptions& options)
    : model_(model),
      options_(options),
      results_(model.properties.size()),
      known_{WorstSeverities(results_.size()), options.known_ends},
      gaps_(results_.size()),
      blocking_bounds_(results_.size()),
      overflows_(results_.size()),
      worst_overflow_(results_.size(), Severity::transient),
      reported_seconds_(options.budget.stopwatch.seconds()) {
  for (std::size_t p = 0; p < results_.size(); ++p) {
    results_[p].name = model.properties[p].name;
    results_[p].modality = model.properties[p].modality;
  }
}

void ResultCollector::merge(const TaskReport& report, SearchStage stage) {
  work_ += report.work;
  satisfied_ |= report.satisfied;
  for (const CandidateRun& candidate : report.candidates) {
    if (!is_finished() && candidate.severity > known_.worst[candidate.property]) {
      examine(candidate, stage);
      if (hides_worse_run(candidate.property)) gaps_[candidate.property] = kOverflowGap;
    }
  }
  for (const EndRun& candidate : report.ends) {
    if (known_.lacks(candidate)) add_end({candidate.end, candidate.run, stage});
  }
  for (std::size_t p = 0; p < results_.size(); ++p) {
    if (results_[p].run || !is_liveness_modality(results_[p].modality)) continue;
    if (report.is_unsettled) gaps_[p] = "a fair run neither ends nor repeats a state";
    const std::string& bound = report.blocking_bounds[p];
    if (bound.empty()) continue;
    blocking_bounds_[p] = bound;
    if (is_zero_budget(*model_.system, bound)) gaps_[p] = "some runs need more than " + bound;
  }
  if (report.stopped_by) throw BudgetExceeded{*report.stopped_by};
}

void ResultCollector::add_end(EndRun candidate) {
  World world(model_.system);
  for (const Action action : candidate.run.actions) world.take(action, TraceLevel::none);
  work_ += kReplayWorkPerEvent * candidate.run.actions.size();
  if (world.capacity_hit()) {
    overflowing_ends_.insert(candidate.end);
    return;
  }
  known_.ends[candidate.end] = count_faults(candidate.run);
  std::erase_if(ends_, [&](const EndRun& each) { return each.end == candidate.end; });
  ends_.push_back(std::move(candidate));
}

// Whether a run that would have decided the property was rejected because it overflows a link.
bool ResultCollector::hides_worse_run(std::size_t property) const {
  const Severity rejected = worst_overflow_[property];
  return rejected > known_.worst[property] &&
         rejected >= options_.stop_at.value_or(Severity::permanent);
}

bool ResultCollector::needs_longer_links() const {
  return contains(gaps_, kOverflowGap) || std::ranges::any_of(overflowing_ends_, [&](EndClass end) {
           return end.severity == Severity::permanent && !known_.ends.contains(end);
         });
}

bool ResultCollector::is_finished() const {
  const bool may_stop = options_.stop_at && work_ >= options_.min_work;
  if (may_stop && !known_.ends.empty() && known_.ends.rbegin()->first.severity >= options_.stop_at)
    return true;
  for (std::size_t p = 0; may_stop && p < results_.size(); ++p) {
    if (results_[p].verdict == Verdict::violated && known_.worst[p] >= options_.stop_at)
      return true;
  }
  const auto is_worst = [](auto severity) { return severity == Severity::permanent; };
  return !model_.make_judge && std::ranges::all_of(known_.worst, is_worst);
}

Run ResultCollector::shrink_candidate(const Property& refuted,
                                      const CandidateRun& candidate) const {
  const SystemSpace space(model_.system, {refuted});
  SIM_ASSERT(extract_counterexample(space, candidate.run, 0).has_value(),
             "the bounded search reported a run that is not a counterexample");
  if (options_.progress) options_.progress("shrinking the run for " + refuted.name);
  ShrinkOptions options{.system = model_.system.get()};
  if (model_.make_classifier && results_[candidate.property].modality != Modality::sometimes) {
    options.accept = [&, classify = model_.make_classifier()](const Run& run) {
      return classify(refuted, run) == candidate.severity;
    };
  }
  return shrink(space, candidate.run, options);
}

// Shrinking may remove the overflow of a link. There can be thousands of runs with an overflow, so
// it is tried only on the 1st, 2nd, 4th, 8th, ...
void ResultCollector::examine(const CandidateRun& candidate, SearchStage stage) {
  const std::size_t p = candidate.property;
  PropertyResult& result = results_[p];
  const bool is_witness = result.modality == Modality::sometimes;
  const Property refuted = make_refutable(model_.properties[p]);
  Run run = candidate.run;
  WorldReplay replay = replay_on_world(model_, refuted, run);
  work_ += kReplayWorkPerEvent * run.actions.size();
  if (replay.overflows) worst_overflow_[p] = std::max(worst_overflow_[p], candidate.severity);
  if (replay.overflows && !std::has_single_bit(++overflows_[p])) return;
  if (replay.overflows || is_witness || options_.shrinks_counterexamples) {
    Run shrunk = run;
    // Ranks would see a budget run out at different points, and then disagree about the run.
    run_within(options_.communicator == nullptr ? options_.budget : Budget{},
               [&] { shrunk = shrink_candidate(refuted, candidate); });
    WorldReplay shrunk_replay = shrunk == run ? replay : replay_on_world(model_, refuted, shrunk);
    if (!shrunk_replay.overflows) {
      run = std::move(shrunk);
      replay = std::move(shrunk_replay);
    }
  }
  if (replay.overflows && result.run) return;

  result.verdict = is_witness ? Verdict::holds : Verdict::violated;
  result.depth = static_cast<std::uint32_t>(replay.depth);
  result.run = std::move(run);
  result.explanation = std::move(*replay.explanation);
  result.found_by = stage;
  gaps_[p] = replay.overflows ? kOverflowGap : "";
  if (replay.overflows) return;
  known_.worst[p] = candidate.severity;
  if (!is_witness && model_.make_classifier) result.severity = candidate.severity;
}

void ResultCollector::report_progress(std::string stage) {
  constexpr double kSecondsBetweenReports = 0.5;
  const double now = options_.budget.stopwatch.seconds();
  if (!options_.progress || now - reported_seconds_ < kSecondsBetweenReports) return;
  reported_seconds_ = now;
  const auto violated = std::ranges::count(results_, Verdict::violated, &PropertyResult::verdict);
  options_.progress(stage + ", " + format_count(static_cast<std::uint64_t>(violated), "violation"));
}

}  // namespace slotlab::sim
