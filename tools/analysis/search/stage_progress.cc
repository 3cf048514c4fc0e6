#include "tools/analysis/search/stage_progress.h"

#include <fmt/format.h>

#include "tools/analysis/search/engines.h"
#include "tools/analysis/search/stages.h"

namespace slotlab {
namespace {

void add_counts(sim::ExploreResult& total, const sim::ExploreResult& other) {
  if (total.states == 0) {  // The first search also supplies the members that are not counts.
    total = other;
    return;
  }
  total.states += other.states;
  total.transitions += other.transitions;
  total.depth = std::max(total.depth, other.depth);
  total.collision_probability += other.collision_probability;
  total.frontier_size += other.frontier_size;
}

// Prefers the counts of a search that has got far enough to support a verdict.
sim::ExploreResult select_reported_counts(const StageProgress& progress) {
  if (progress.has_explored_all_states) return *progress.exhaustive_counts;
  if (progress.has_completed_level(0)) return *progress.level_counts;
  if (progress.exhaustive_counts) return *progress.exhaustive_counts;
  return progress.level_counts.value_or(sim::ExploreResult{});
}

// Returns why not all runs were searched, or nullopt if they were. A normal end takes precedence.
std::optional<sim::StopCause> find_stop_cause(const StageProgress& progress, bool is_decided) {
  if (progress.has_explored_all_states) return std::nullopt;
  if (progress.has_finished_required_levels()) return sim::StopCause::delays;
  if (is_decided) return sim::StopCause::decided;
  return progress.cancelled_by.value_or(progress.limited_by);
}

}  // namespace

void StageProgress::add_search(const SearchFindings& found) {
  if (found.bounded) {
    summary.work += found.bounded->work;
    summary.walks += found.bounded->walks;
  }
  coverage.add(found.coverage);
  has_overflow = has_overflow || found.has_overflow;
  ignored_input = found.ignored_input;
  omitted_rule = std::max(omitted_rule, found.search.omission);  // Any nonempty one will do.
  if (bounds.empty()) bounds = found.search.bounds;
  for (std::size_t i = 0; i < found.search.bounds.size(); ++i) {
    // Once all states are explored, it is settled which bounds are hit.
    if (found.search.bounds[i].hit && !has_explored_all_states) bounds.at(i).hit = true;
  }
  using enum sim::StopCause;
  const std::optional<sim::StopCause> cause = found.search.stopped_by;
  if (cause == interrupt || cause == time || cause == memory) cancelled_by = cause;
}

void StageProgress::begin_exhaustive_search(std::uint64_t max_states) {
  exhaustive_counts.emplace();
  exhaustive_state_limit = max_states;
}

void StageProgress::add_exhaustive_part(const sim::ExploreResult& part) {
  add_counts(*exhaustive_counts, part);
  if (!part.complete) limited_by = *part.stopped_by;
}

void StageProgress::add_level_part(const sim::ExploreResult& part) {
  add_counts(*level_counts, part);
  if (!has_completed_levels(part)) limited_by = *part.stopped_by;
}

void StageProgress::complete_level(std::uint64_t level_work) {
  summary.level_states.push_back(level_counts->states);
  last_level_work = level_work;
}

sim::ExploreResult StageProgress::summarize(bool is_decided) const {
  sim::ExploreResult total = select_reported_counts(*this);
  total.properties.clear();  // They are those of the first part only.
  total.complete = has_explored_all_states;
  total.stopped_by = find_stop_cause(*this, is_decided);
  total.bounds = bounds;
  total.omission = omitted_rule;
  return total;
}

std::string StageProgress::describe_unfinished() const {
  if (has_finished_required_levels()) return {};
  if (cancelled_by) return "the search stopped early";
  return fmt::format("level {} is incomplete", next_level());
}

void PropertyEvidence::add_run(const FoundRun& found) {
  const auto rank = [&](const FoundRun& each) {  // The run with the greater rank is reported.
    const std::int64_t faults = prefers_fewer_faults ? count_faults(*each.result.run) : 0;
    return std::pair(each.result.severity, -faults);
  };
  if (!kept_run || rank(found) > rank(*kept_run)) {
    kept_run = found;
    return;
  }
  const bool makes_delays_exact =
      rank(found) == rank(*kept_run) && found.has_exact_delays && !kept_run->has_exact_delays;
  if (!makes_delays_exact) return;
  // A report states the delays that such a violation needs, and shows one example. A run of the
  // exhaustive search remains the better example, because it is a shortest one.
  if (kept_run->result.found_by == sim::SearchStage::exhaustive) {
    kept_run->min_delays = found.min_delays;
    kept_run->has_exact_delays = true;
  } else {
    kept_run = found;
  }
}

std::optional<sim::Severity> PropertyEvidence::severity() const {
  return kept_run ? kept_run->result.severity : std::nullopt;
}

bool PropertyEvidence::is_proved() const {
  return !kept_run && exhaustive_verdict &&
         exhaustive_verdict->verdict != sim::Verdict::inconclusive;
}

bool PropertyEvidence::is_final() const {
  const bool has_witness = kept_run && !severity();
  return is_proved() || has_witness || severity() == sim::Severity::permanent;
}

sim::PropertyResult PropertyEvidence::decide(const std::string& unfinished) const {
  if (kept_run) return kept_run->result;
  if (is_proved()) return *exhaustive_verdict;
  if (bounded_verdict) {  // Its explanation is like "no violation with up to 1 delay".
    if (!gap.empty()) return withdraw_verdict(*bounded_verdict, gap);
    if (unfinished.empty()) return *bounded_verdict;
    return withdraw_verdict(*bounded_verdict, bounded_verdict->explanation + ", but " + unfinished);
  }
  if (exhaustive_verdict)  // It is inconclusive, and has a reason of its own.
    return gap.empty() ? *exhaustive_verdict : withdraw_verdict(*exhaustive_verdict, gap);
  return {.name = name, .modality = modality, .explanation = gap};  // inconclusive
}

}  // namespace slotlab
