// Event 0 is the initial state. A mismatch "is derived" if its value only presents the state of a
// node, as nodes.conf or CLUSTER SHARDS does, so that it has no effect on running nodes.
#include "tools/analysis/compare/change_finder.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "models/protocol/rules.h"
#include "sim/base/assert.h"
#include "sim/os/pinned_workers.h"
#include "tools/analysis/compare/suite.h"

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
      return Cause{primary_by_event_.at(mismatch.event), Origin::same_event};
    // Once the states of the nodes differ, anything can follow.
    if (last_state_change_ != nullptr) return Cause{last_state_change_, Origin::later_effect};
    // A restart turns a difference in nodes.conf into one of the field that was saved there.
    for (const auto& [field, group] : differing) {
      if (field.saved_name == mismatch.field.name) return Cause{group, Origin::later_effect};
    }
    return std::nullopt;
  }

  void add(const Mismatch& mismatch, const Cause& cause) {
    const bool is_new =
        differing_fields_[mismatch.node].emplace(mismatch.field, cause.group).second;
    // A difference in the initial state is in every run, and must not explain all others.
    if (is_new && !mismatch.is_derived() && mismatch.event > 0) last_state_change_ = cause.group;
    if (cause.origin == Origin::primary) primary_by_event_[mismatch.event] = cause.group;
  }

 private:
  std::map<std::string, std::map<replay::Field, ChangeGroup*>> differing_fields_;  // by node
  std::map<std::size_t, ChangeGroup*> primary_by_event_;
  ChangeGroup* last_state_change_ = nullptr;
};

}  // namespace

void ChangeFinder::find_changed_rules() {
  const protocol::Dialect before = *protocol::find_dialect(result_.old_side.dialect);
  const protocol::Dialect after = *protocol::find_dialect(result_.new_side.dialect);
  for (std::size_t i = 0; i < protocol::kReleasedRuleCount; ++i) {
    if (before.rules[i] != after.rules[i]) changed_rules_.insert(static_cast<protocol::Rule>(i));
  }
}

ChangeGroup* ChangeFinder::find_group(protocol::Rule rule) {
  for (ChangeGroup& group : groups_) {
    if (group.change.rule == rule) return &group;
  }
  return nullptr;
}

ChangeGroup& ChangeFinder::report_rule(protocol::Rule rule) {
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
  const std::string category = run->name.substr(0, run->name.find('/'));  // "walk" for "walk/17"
  ++result_.runs[category];
  result_.events += result.events;
  result_.replies_and_views += result.replies_and_views;
  if (!result.why_incomplete.empty()) result_.incomplete_runs[run->name] = result.why_incomplete;
  if (!result.shared_crash.empty()) result_.shared_crashes[run->name] = result.shared_crash;

  Repetitions repetitions;  // of this run with other seeds
  EffectTracker effects;
  bool is_unstable = false;
  for (std::size_t i = 0; i < result.mismatches.size(); ++i) {
    const Mismatch& mismatch = result.mismatches[i];
    if (is_unsupported_event(mismatch)) {
      const std::string& reason = mismatch.ends_new_run ? mismatch.new_value : mismatch.old_value;
      result_.incomplete_runs[run->name] = reason;
      break;
    }
    std::optional<EffectTracker::Cause> cause = effects.find_cause(mismatch);
    if (!cause) {
      const auto later = std::span(result.mismatches).subspan(i + 1);
      if (ChangeGroup* group = attribute_primary(*run, mismatch, later, repetitions, cache))
        cause = {group, ChangeGroup::Origin::primary};
    }
    if (cause) {
      effects.add(mismatch, *cause);
      cause->group->add({run, mismatch}, cause->origin);
      continue;
    }
    is_unstable = true;  // The mismatch depends on the seed, so it is not a change.
    if (!mismatch.ends_run()) continue;
    result_.incomplete_runs[run->name] =
        fmt::format("event {}, only with some seeds: {} {}; old: {}; new: {}", mismatch.event,
                    mismatch.node, mismatch.field.name, mismatch.old_value, mismatch.new_value);
  }
  if (is_unstable) ++result_.unstable_runs;
}

// Returns the known or new change that `primary` shows, or null if it depends on the seed. Trying
// other seeds is costly, so it is skipped for a mismatch that another run has already confirmed.
ChangeGroup* ChangeFinder::attribute_primary(const TestRun& run, const Mismatch& primary,
                                             std::span<const Mismatch> later,
                                             Repetitions& repetitions, ClusterCache& cache) {
  const auto depends_on_seed = [&] {
    return !runner_.is_repeatable(run, primary, cache, &repetitions);
  };
  const bool is_test_cheap = !repetitions.empty();  // They were executed for an earlier mismatch.
  if (is_test_cheap && depends_on_seed()) return nullptr;

  if (const std::optional<protocol::Rule> rule = find_rule(run, primary)) {
    ChangeGroup* known = find_group(*rule);
    const bool is_confirmed = known != nullptr && known->change.runs > 0;
    if (!is_confirmed && depends_on_seed()) return nullptr;
    return known != nullptr ? known : &report_rule(*rule);
  }

  for (ChangeGroup& known : groups_) {
    if (known.has_similar_mismatch(primary) || known.shares_symptom(run, primary, later))
      return &known;
  }
  if (depends_on_seed()) return nullptr;
  for (ChangeGroup& known : groups_) {
    if (known.may_have_caused_unobserved(run, primary)) return &known;
  }
  return &groups_.emplace_back(primary.name());
}

// A binary, the model and a recording do not support the same events. If the sides are of different
// kinds, an event that one side cannot execute is therefore not a change.
bool ChangeFinder::is_unsupported_event(const Mismatch& mismatch) const {
  const bool kinds_differ = result_.has_recordings() || result_.count_binaries() == 1;
  return kinds_differ && mismatch.field.kind == FieldKind::impossible_event;
}

// Returns the changed rule that explains the mismatch: toggling it in the model causes a difference
// at the same event. Failing that, returns a rule that causes one at an earlier event.
std::optional<protocol::Rule> ChangeFinder::find_rule(const TestRun& run,
                                                      const Mismatch& mismatch) const {
  if (changed_rules_.empty() || mismatch.is_crash()) return std::nullopt;
  // A probe is a run that is designed to depend on one rule, so that rule explains its mismatch.
  // It is not designed for the initial state, or for the derived values that two binaries add.
  const bool is_incidental =
      mismatch.event == 0 || (result_.has_two_binaries() && mismatch.is_derived());
  for (const protocol::Rule rule : changed_rules_) {
    const bool is_probe =
        run.name == make_probe_name(rule) || run.name == make_new_probe_name(rule);
    if (is_probe && !is_incidental) return rule;
  }
  const RunOptions execution{.seed = runner_.options().seed, .last_event = mismatch.event};
  const protocol::Dialect dialect = *protocol::find_dialect(run.dialect);
  const Record original = run.execute_model(dialect.name, execution);
  std::optional<protocol::Rule> earlier;
  for (const protocol::Rule rule : changed_rules_) {
    const Record other = run.execute_model(dialect.with(rule, !dialect.has(rule)).name, execution);
    for (const Mismatch& each : compare_records(original, other).mismatches) {
      if (each.event == mismatch.event) return rule;
      // A binary can show the rule later than the model: it continues where the model cannot take
      // an event, and in a timed run, its timers have other lengths.
      const bool may_show_later = each.event > 0 && (each.ends_run() || run.is_timed());
      if (!earlier && may_show_later) earlier = rule;
    }
  }
  return earlier;
}

}  // namespace slotlab::compare
