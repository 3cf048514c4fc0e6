// Events are numbered from 1. A mismatch at event 0 is one of the initial state.
#include "tools/analysis/compare/change_finder.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "models/protocol/rules.h"
#include "sim/base/assert.h"
#include "sim/os/pinned_workers.h"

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

  void add_to_group(const TestRunPtr& run, const Mismatch& mismatch, const Cause& cause) {
    cause.group->add({run, mismatch}, cause.origin);
    const bool starts_to_differ =
        differing_fields_[mismatch.node].emplace(mismatch.field, cause.group).second;
    // A difference in the initial state is in every run, and must not explain all others.
    if (starts_to_differ && mismatch.affects_state() && mismatch.event > 0)
      last_state_group_ = cause.group;
    if (cause.origin == Origin::primary) primary_by_event_[mismatch.event] = cause.group;
  }

 private:
  std::map<std::string, std::map<replay::Field, ChangeGroup*>> differing_fields_;  // by node
  std::map<std::size_t, ChangeGroup*> primary_by_event_;
  ChangeGroup* last_state_group_ = nullptr;  // of the latest new difference in a node's state
};

ChangeGroup* find_group_if(std::deque<ChangeGroup>& groups, const auto& test) {
  const auto found = std::ranges::find_if(groups, test);
  return found == groups.end() ? nullptr : &*found;
}

std::string describe_random_end(const Mismatch& end) {
  return fmt::format("event {}, only with some seeds: {} {}; old: {}; new: {}", end.event, end.node,
                     end.field.name, end.old_value, end.new_value);
}

// Executes the run on the model with and without each rule, and returns the first rule that makes a
// difference at `event`. Failing that, returns one whose earlier difference may show only then.
std::optional<protocol::Rule> find_rule_by_toggling(const TestRun& run,
                                                    const std::set<protocol::Rule>& rules,
                                                    std::size_t event, std::uint64_t seed) {
  const RunOptions execution{.seed = seed, .last_event = event};
  const protocol::Dialect dialect = *protocol::find_dialect(run.dialect);
  const Record original = run.execute_model(dialect.name, execution);
  std::optional<protocol::Rule> earlier;
  for (const protocol::Rule rule : rules) {
    const Record other = run.execute_model(dialect.with(rule, !dialect.has(rule)).name, execution);
    for (const Mismatch& each : compare_records(original, other).mismatches) {
      if (each.event == event) return rule;
      if (each.event == 0) continue;  // The initial state must not explain every later mismatch.
      // Suppose that the rule makes event 3 impossible, which ends the model's run. A binary goes
      // on, and may differ only at event 5. In a timed run, a binary's timers can also fire later.
      const bool may_show_later = each.ends_run() || run.is_timed();
      if (!earlier && may_show_later) earlier = rule;
    }
  }
  return earlier;
}

}  // namespace

std::set<protocol::Rule> ChangeFinder::list_changed_rules() const {
  if (result_.has_recordings()) return {};
  std::set<protocol::Rule> changed;
  const protocol::Dialect before = *protocol::find_dialect(result_.old_side.dialect);
  const protocol::Dialect after = *protocol::find_dialect(result_.new_side.dialect);
  for (std::size_t i = 0; i < protocol::kReleasedRuleCount; ++i) {
    if (before.rules[i] != after.rules[i]) changed.insert(static_cast<protocol::Rule>(i));
  }
  return changed;
}

ChangeGroup* ChangeFinder::find_group(protocol::Rule rule) {
  return find_group_if(groups_, [&](const auto& group) { return group.change.rule == rule; });
}

ChangeGroup& ChangeFinder::add_group(protocol::Rule rule) {
  ChangeGroup& group = groups_.emplace_back(std::string(rule_name(rule)));
  group.change.rule = rule;
  group.change.new_has_rule = !protocol::find_dialect(result_.old_side.dialect)->has(rule);
  return group;
}

// Runs that differ early come first, because the first run of a change becomes its example.
void ChangeFinder::attribute_runs(std::span<const TestRunPtr> runs,
                                  std::span<const RunComparison> results) {
  SIM_ASSERT(runs.size() == results.size());
  std::vector<std::size_t> order(runs.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::stable_sort(order, {}, [&](std::size_t i) {
    return results[i].mismatches.empty() ? 0 : results[i].mismatches.front().event;
  });
  os::run_pinned_workers(1, [&](unsigned) {  // SideRunner needs a thread pinned to one CPU.
    ClusterCache cache;
    for (const std::size_t i : order) {
      if (!should_stop()) attribute_run(runs[i], results[i], cache);
    }
  });
}

void ChangeFinder::attribute_run(const TestRunPtr& run, const RunComparison& result,
                                 ClusterCache& cache) {
  ++result_.runs[run->group()];
  result_.events += result.events;
  result_.replies_and_views += result.replies_and_views;
  if (!result.why_incomplete.empty()) result_.incomplete_runs[run->name] = result.why_incomplete;
  if (!result.shared_crash.empty()) result_.shared_crashes[run->name] = result.shared_crash;

  Repetitions repetitions;  // The results of this run with other seeds, executed on demand.
  EffectTracker effects;
  bool is_unstable = false;
  for (std::size_t i = 0; i < result.mismatches.size(); ++i) {
    const Mismatch& mismatch = result.mismatches[i];
    if (is_unsupported_event(mismatch)) {
      const std::string& reason = mismatch.ends_new_run ? mismatch.new_value : mismatch.old_value;
      result_.incomplete_runs[run->name] = reason;
      break;
    }
    const auto later = std::span(result.mismatches).subspan(i + 1);
    if (const std::optional<EffectTracker::Cause> cause = effects.find_cause(mismatch)) {
      effects.add_to_group(run, mismatch, *cause);
    } else if (ChangeGroup* group = find_or_add_group(*run, mismatch, later, repetitions, cache)) {
      effects.add_to_group(run, mismatch, {group, ChangeGroup::Origin::primary});
    } else {  // The mismatch depends on the seed, so it is not a change.
      is_unstable = true;
      if (mismatch.ends_run()) result_.incomplete_runs[run->name] = describe_random_end(mismatch);
    }
  }
  if (is_unstable) ++result_.unstable_runs;
}

// Returns the group for a primary mismatch, or null if the mismatch vanishes with another seed.
ChangeGroup* ChangeFinder::find_or_add_group(const TestRun& run, const Mismatch& primary,
                                             std::span<const Mismatch> later,
                                             Repetitions& repetitions, ClusterCache& cache) {
  const std::optional<protocol::Rule> rule = find_rule(run, primary);
  const auto is_alike = [&](const auto& group) { return group.resembles(run, primary, later); };
  ChangeGroup* known = rule ? find_group(*rule) : find_group_if(groups_, is_alike);

  // Repeating the run with other seeds is slow, so it is done only for a change that no run has
  // shown yet. If the run has been repeated already, those results are used for any change.
  const bool is_new_change = known == nullptr || !known->change.has_example();
  const bool checks_other_seeds = is_new_change || !repetitions.empty();
  if (checks_other_seeds && !runner_.is_repeatable(run, primary, cache, &repetitions))
    return nullptr;

  if (known != nullptr) return known;
  if (rule) return &add_group(*rule);
  // A timed run inspects the nodes only now and then. It can miss a known change, such as another
  // epoch after SETSLOT, and see only a late effect that looks new, such as another slot owner.
  const auto explains = [&](const auto& group) { return group.may_have_late_effect(run, primary); };
  if (ChangeGroup* const missed = find_group_if(groups_, explains)) return missed;
  return &groups_.emplace_back(primary.name());
}

// A binary, the model and a recording do not support the same events. An event that only one side
// can execute is therefore a change only between two binaries or two dialects of the model.
bool ChangeFinder::is_unsupported_event(const Mismatch& mismatch) const {
  const bool has_two_models = result_.old_side.is_model() && result_.new_side.is_model();
  if (result_.has_two_binaries() || has_two_models) return false;
  return mismatch.field.kind == FieldKind::impossible_event;
}

// Returns the rule that explains the mismatch, among those that only one side has.
std::optional<protocol::Rule> ChangeFinder::find_rule(const TestRun& run,
                                                      const Mismatch& mismatch) const {
  const std::set<protocol::Rule> changed = list_changed_rules();
  if (changed.empty() || mismatch.is_crash()) return std::nullopt;
  // A probe is a run that is designed to depend on one rule, so that rule explains its mismatch.
  // But the initial state can differ for other reasons, and so can mere output such as CLUSTER
  // SHARDS, which is compared in full if both sides are binaries.
  const bool is_incidental =
      mismatch.event == 0 || (result_.has_two_binaries() && !mismatch.affects_state());
  if (run.probed_rule && changed.contains(*run.probed_rule) && !is_incidental)
    return run.probed_rule;
  return find_rule_by_toggling(run, changed, mismatch.event, runner_.options().seed);
}

}  // namespace slotlab::compare
