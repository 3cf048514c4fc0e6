// attribute_run() asks these questions about each mismatch of a run, and stops at the first yes:
//
//   1. Is it an event that one side does not support?      The run is incomplete.
//   2. Can an earlier mismatch of the run have caused it?  It is an effect of that change.
//   3. Does it vanish with other seeds?                    It is no change.
//   4. Does a known change look alike, or have its rule?   It is that change again.
//
// Otherwise it is a new change. Questions 2 and 4 are heuristics. A wrong answer merges two changes
// or splits one, but the mismatch is still reported.
#include "tools/servers/compare/change_finder.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "sim/base/assert.h"
#include "sim/parallel/batch.h"
#include "tools/servers/compare/effect_tracker.h"
#include "tools/servers/compare/explaining_rule.h"

namespace slotlab::compare {
namespace {

// A binary, the model and a recording do not support the same events. An event that only one side
// can execute is therefore a change only between two binaries or two dialects of the model.
bool is_unsupported_event(const Comparison& sides, const Mismatch& mismatch) {
  const bool has_two_models = sides.old_side.is_model() && sides.new_side.is_model();
  if (sides.has_two_binaries() || has_two_models) return false;
  return mismatch.field.kind == FieldKind::impossible_event;
}

bool is_own_run(const TestCase& run) { return run.group() == "own"; }  // from --run

// A mismatch that depends on the seed is usually noise. Returns why this one leaves a part of the
// run unchecked, if it does.
std::optional<EarlyEnd> describe_unchecked_rest(const TestCase& run, const Mismatch& mismatch) {
  const std::string place = fmt::format("event {}, {}", mismatch.event, mismatch.node);
  if (mismatch.ends_run()) {
    return EarlyEnd{place,
                    fmt::format("only with some seeds, {}; old: {}; new: {}", mismatch.field.name,
                                mismatch.old_value, mismatch.new_value)};
  }
  // The author has asked for this very reply, and a random part may hide a change in the rest.
  if (is_own_run(run) && mismatch.field.kind == FieldKind::reply)
    return EarlyEnd{place, "the " + mismatch.field.name + " varies with the seed"};
  return std::nullopt;
}

}  // namespace

ChangeGroup* ChangeFinder::find_group(protocol::Rule rule) {
  return find_first_if(groups_, [&](const auto& group) { return group.change.rule == rule; });
}

ChangeGroup& ChangeFinder::add_group(protocol::Rule rule) {
  ChangeGroup& group = groups_.emplace_back(std::string(rule_name(rule)));
  group.change.rule = rule;
  group.change.new_has_rule = !protocol::find_dialect(result_.old_side.dialect)->has(rule);
  return group;
}

// Runs that differ early come first, because the first run of a change becomes its example.
void ChangeFinder::attribute_runs(std::span<const TestCasePtr> runs,
                                  std::span<const RunComparison> results) {
  SIM_ASSERT(runs.size() == results.size());
  std::vector<std::size_t> order(runs.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::stable_sort(order, {}, [&](std::size_t i) {
    if (results[i].mismatches.empty()) return std::size_t{0};  // counted even in an early stop
    return results[i].mismatches.front().event;
  });
  sim::run_pinned([&] {
    ClusterCache cache;
    for (const std::size_t i : order) {
      if (should_stop()) break;
      count_run(*runs[i], results[i]);
      attribute_run(runs[i], results[i].mismatches, cache);
    }
  });
}

void ChangeFinder::count_run(const TestCase& run, const RunComparison& result) {
  ++result_.runs[run.group()];
  result_.events += result.events;
  result_.replies_and_views += result.replies_and_views;
  // A test ensures that the waits of the built-in runs end. With a rare seed, one of them may not,
  // such as for the winner of an election. The sides are then still compared to the end.
  if (result.shared_timeout && is_own_run(run))
    result_.incomplete_runs[run.name] = *result.shared_timeout;
  if (result.why_incomplete) result_.incomplete_runs[run.name] = *result.why_incomplete;
  if (result.shared_crash) result_.shared_crashes[run.name] = *result.shared_crash;
  if (result.shared_error && is_own_run(run)) result_.own_errors[run.name] = *result.shared_error;
}

void ChangeFinder::attribute_run(const TestCasePtr& run, std::span<const Mismatch> mismatches,
                                 ClusterCache& cache) {
  EffectTracker effects;
  const auto add_to_change = [&](const Mismatch& mismatch, const EffectTracker::Cause& cause) {
    cause.group->add({run, mismatch}, cause.origin);
    effects.record(mismatch, cause);
  };
  Repetitions repetitions;  // of the run with other seeds, made when they are first needed
  bool depends_on_seed = false;
  for (std::size_t i = 0; i < mismatches.size(); ++i) {
    const Mismatch& mismatch = mismatches[i];
    if (is_unsupported_event(result_, mismatch)) {
      const std::string& reason = mismatch.ends_new_run ? mismatch.new_value : mismatch.old_value;
      result_.incomplete_runs[run->name] = {.reason = reason};
      continue;
    }
    if (const std::optional<EffectTracker::Cause> cause = effects.find_cause(mismatch)) {
      add_to_change(mismatch, *cause);
      continue;
    }
    const Match match = match_known_changes(*run, mismatch, mismatches.subspan(i + 1));
    // Repeating a run is slow, so a change that has shown before is no reason to start that.
    const bool has_shown_before = match.group != nullptr && match.group->change.has_example();
    const bool skips_repetition = has_shown_before && repetitions.empty();
    if (!skips_repetition && !runner_.is_repeatable(*run, mismatch, cache, &repetitions)) {
      depends_on_seed = true;
      if (const std::optional<EarlyEnd> end = describe_unchecked_rest(*run, mismatch))
        result_.incomplete_runs[run->name] = *end;
      continue;
    }
    add_to_change(mismatch,
                  {&find_or_add_group(match, *run, mismatch), ChangeGroup::Origin::primary});
  }
  if (depends_on_seed) ++result_.unstable_runs;
  repetitions.emplace(repetitions.begin(), mismatches.begin(), mismatches.end());
  for (const Mismatch& each : repetitions | std::views::join) {
    if (each.is_new_crash()) return new_crashes_.push_back({run, each});
  }
}

// If a rule explains the mismatch, only the change of that rule matches.
ChangeFinder::Match ChangeFinder::match_known_changes(const TestCase& run, const Mismatch& primary,
                                                      std::span<const Mismatch> later) {
  if (const auto rule = find_explaining_rule(result_, run, runner_.options().seed, primary)) {
    const protocol::Rule reported = result_.find_reported_rule(*rule);
    return {.rule = reported, .group = find_group(reported)};
  }
  const auto looks_alike = [&](const auto& group) { return group.resembles(run, primary, later); };
  return {.group = find_first_if(groups_, looks_alike)};
}

ChangeGroup& ChangeFinder::find_or_add_group(const Match& match, const TestCase& run,
                                             const Mismatch& primary) {
  if (match.group != nullptr) return *match.group;
  if (match.rule) return add_group(*match.rule);
  // A run in which the servers run freely inspects them only now and then. It can miss a change,
  // such as another epoch after SETSLOT, and see only what follows, such as another slot owner.
  for (ChangeGroup& group : groups_) {
    if (group.may_have_late_effect(run, primary)) return group;
  }
  return groups_.emplace_back(primary.name());
}

}  // namespace slotlab::compare
