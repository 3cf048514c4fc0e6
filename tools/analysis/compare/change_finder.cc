// There are two kinds of run. A replayed run inspects the nodes after every message and timer. A
// timed run lets the servers run freely, and inspects them only now and then.
#include "tools/analysis/compare/change_finder.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "sim/base/assert.h"
#include "sim/parallel/batch.h"

namespace slotlab::compare {
namespace {

// Follows the mismatches of one run in their order, and finds the change that can have caused each.
class EffectTracker {
 public:
  using Origin = ChangeGroup::Origin;
  struct Cause {
    ChangeGroup* group;
    Origin origin;
  };

  // Tries the closest relation to an earlier mismatch first. Returns nullopt for a primary one.
  std::optional<Cause> find_cause(const Mismatch& mismatch) {
    if (mismatch.is_crash()) return std::nullopt;  // A crash must not be hidden among effects.
    const std::map<replay::Field, ChangeGroup*>& differing = differing_fields_[mismatch.node];
    if (differing.contains(mismatch.field))
      return Cause{differing.at(mismatch.field), Origin::later_effect};
    if (primary_by_event_.contains(mismatch.event))
      return Cause{primary_by_event_.at(mismatch.event), Origin::immediate_effect};
    // Once the states of the nodes differ, anything can follow.
    if (last_state_group_ != nullptr) return Cause{last_state_group_, Origin::later_effect};
    // A restart turns a difference in nodes.conf into one of the field that was saved there.
    for (const auto& [field, group] : differing) {
      if (field.saved_name == mismatch.field.name) return Cause{group, Origin::later_effect};
    }
    return std::nullopt;
  }

  void add_to_group(const TestCasePtr& run, const Mismatch& mismatch, const Cause& cause) {
    cause.group->add({run, mismatch}, cause.origin);
    const bool starts_to_differ =
        differing_fields_[mismatch.node].emplace(mismatch.field, cause.group).second;
    // A difference in the initial state is in every run, and must not explain all others.
    if (starts_to_differ && mismatch.affects_state() && !mismatch.is_in_initial_state())
      last_state_group_ = cause.group;
    if (cause.origin == Origin::primary) primary_by_event_[mismatch.event] = cause.group;
  }

 private:
  std::map<std::string, std::map<replay::Field, ChangeGroup*>> differing_fields_;  // by node
  std::map<std::size_t, ChangeGroup*> primary_by_event_;
  ChangeGroup* last_state_group_ = nullptr;  // of the latest new difference in a node's state
};

EarlyEnd describe_random_end(const Mismatch& end) {
  return {.place = fmt::format("event {}, {}", end.event, end.node),
          .reason = fmt::format("only with some seeds, {}; old: {}; new: {}", end.field.name,
                                end.old_value, end.new_value)};
}

// A binary, the model and a recording do not support the same events. An event that only one side
// can execute is therefore a change only between two binaries or two dialects of the model.
bool is_unsupported_event(const Comparison& sides, const Mismatch& mismatch) {
  const bool has_two_models = sides.old_side.is_model() && sides.new_side.is_model();
  if (sides.has_two_binaries() || has_two_models) return false;
  return mismatch.field.kind == FieldKind::impossible_event;
}

// A probe is a run that is designed to depend on one rule. Its mismatches are due to that rule,
// except in the initial state and, between two binaries, in mere output such as CLUSTER SHARDS.
bool is_due_to_probed_rule(const Comparison& sides, const Mismatch& mismatch) {
  const bool is_mere_output = sides.has_two_binaries() && !mismatch.affects_state();
  return !mismatch.is_in_initial_state() && !is_mere_output;
}

// Whether a binary may show a difference at a later event than the model does. Suppose that a rule
// makes event 3 impossible, which ends the model's run. A binary goes on, and may differ only at
// event 5. In a timed run, a binary's timers can also fire later.
bool may_show_later(const TestCase& run, const Mismatch& in_model) {
  return !in_model.is_in_initial_state() && (in_model.ends_run() || run.is_timed());
}

// Returns the rule that explains the mismatch, among those that only one side has. In order of
// preference, it is the probed rule, one that changes the same event in the model, or one that
// changes an earlier event there.
std::optional<protocol::Rule> find_explaining_rule(const SideRunner& runner, const TestCase& run,
                                                   const Mismatch& mismatch) {
  const std::set<protocol::Rule> changed = runner.comparison().list_changed_rules();
  if (changed.empty() || mismatch.is_crash()) return std::nullopt;
  const bool probes_change = run.probed_rule && changed.contains(*run.probed_rule);
  if (probes_change && is_due_to_probed_rule(runner.comparison(), mismatch)) return run.probed_rule;

  const RunOptions options{.seed = runner.options().seed, .last_event = mismatch.event};
  const protocol::Dialect dialect = *protocol::find_dialect(run.dialect);
  const Record original = run.execute_model(dialect.name, options);
  std::optional<protocol::Rule> earlier;
  for (const protocol::Rule rule : changed) {
    const Record toggled = run.execute_model(dialect.with(rule, !dialect.has(rule)).name, options);
    for (const Mismatch& in_model : compare_records(original, toggled).mismatches) {
      if (in_model.event == mismatch.event) return rule;
      if (!earlier && may_show_later(run, in_model)) earlier = rule;
    }
  }
  return earlier;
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
      if (!should_stop()) attribute_run(runs[i], results[i], cache);
    }
  });
}

void ChangeFinder::attribute_run(const TestCasePtr& run, const RunComparison& result,
                                 ClusterCache& cache) {
  ++result_.runs[run->group()];
  result_.events += result.events;
  result_.replies_and_views += result.replies_and_views;
  if (result.why_incomplete) result_.incomplete_runs[run->name] = *result.why_incomplete;
  if (result.shared_crash) result_.shared_crashes[run->name] = *result.shared_crash;
  if (result.shared_error && run->group() == "own")
    result_.own_errors[run->name] = *result.shared_error;

  Repetitions repetitions;
  EffectTracker effects;
  bool is_unstable = false;
  for (std::size_t i = 0; i < result.mismatches.size(); ++i) {
    const Mismatch& mismatch = result.mismatches[i];
    const auto later = std::span(result.mismatches).subspan(i + 1);
    if (is_unsupported_event(result_, mismatch)) {  // It ends the run.
      const std::string& reason = mismatch.ends_new_run ? mismatch.new_value : mismatch.old_value;
      result_.incomplete_runs[run->name] = {.reason = reason};
    } else if (const std::optional<EffectTracker::Cause> cause = effects.find_cause(mismatch)) {
      effects.add_to_group(run, mismatch, *cause);
    } else if (ChangeGroup* group = find_or_add_group(*run, mismatch, later, repetitions, cache)) {
      effects.add_to_group(run, mismatch, {group, ChangeGroup::Origin::primary});
    } else {  // It occurs only with some seeds.
      is_unstable = true;
      // The author has asked for this very reply, and a random part may hide a change in the rest.
      const bool is_asked = run->group() == "own" && mismatch.field.kind == FieldKind::reply;
      if (is_asked) {
        result_.incomplete_runs[run->name] = {
            describe_random_end(mismatch).place,
            "the " + mismatch.field.name + " varies with the seed"};
      }
      if (mismatch.ends_run()) result_.incomplete_runs[run->name] = describe_random_end(mismatch);
    }
  }
  if (is_unstable) ++result_.unstable_runs;
}

// Returns the group for a primary mismatch, or null if the mismatch vanishes with another seed.
ChangeGroup* ChangeFinder::find_or_add_group(const TestCase& run, const Mismatch& primary,
                                             std::span<const Mismatch> later,
                                             Repetitions& repetitions, ClusterCache& cache) {
  std::optional<protocol::Rule> rule = find_explaining_rule(runner_, run, primary);
  if (rule) rule = result_.find_reported_rule(*rule);
  const auto is_similar = [&](const auto& each) { return each.resembles(run, primary, later); };
  ChangeGroup* const known = rule ? find_group(*rule) : find_first_if(groups_, is_similar);

  // Repeating a run is slow, so a change that has shown before is no reason to start that.
  const bool has_shown_before = known != nullptr && known->change.has_example();
  const bool was_run_repeated = !repetitions.empty();
  if (has_shown_before && !was_run_repeated) return known;
  if (!runner_.is_repeatable(run, primary, cache, &repetitions)) return nullptr;

  if (known != nullptr) return known;
  if (rule) return &add_group(*rule);
  // The mismatch resembles no change. But a timed run can miss one, such as another epoch after
  // SETSLOT, and see only what follows, such as another slot owner.
  for (ChangeGroup& group : groups_) {
    if (group.may_have_late_effect(run, primary)) return &group;
  }
  return &groups_.emplace_back(primary.name());
}

}  // namespace slotlab::compare
