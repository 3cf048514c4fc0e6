// Assigns each mismatch to a change. If B has another epoch after event 3, and C has another owner
// after event 5, the first mismatch starts a change, and the second becomes one of its effects.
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

// A patch that draws one more random number changes gossip and election delays. So a mismatch
// counts only if one side has the same value with every seed, and the other never has that value.
// If the value is random, the probability of that is at most 2 / 4^seeds. A replayed run needs
// fewer seeds than a timed one, because the model chooses its timers and messages.
constexpr std::size_t kTimedSeeds = 8, kReplaySeeds = 5;

// Follows the mismatches of one run in their order, and finds the change that can have caused each.
class EffectTracker {
 public:
  using Origin = ChangeGroup::Origin;
  struct Cause {
    ChangeGroup* group = nullptr;
    Origin origin = Origin::primary;
  };

  Cause find_cause(const Mismatch& mismatch) const {
    if (mismatch.subject() == "crash") return {};  // it always gets an entry of its own
    const auto field = fields_.find({mismatch.node, mismatch.field});
    if (field != fields_.end()) return {field->second, Origin::later_effect};
    if (primary_ != nullptr && mismatch.event == primary_event_)
      return {primary_, Origin::same_event};
    if (changed_state_ != nullptr) return {changed_state_, Origin::later_effect};
    // A restart turns a difference in nodes.conf into one of the state.
    for (const auto& [key, group] : fields_) {
      const auto& [node, name] = key;
      if (node != mismatch.node || !name.starts_with("nodes.conf")) continue;
      if (name.ends_with(mismatch.field)) return {group, Origin::later_effect};
    }
    return {};
  }

  void add(const Mismatch& mismatch, const Cause& cause) {
    const bool is_new = fields_.try_emplace({mismatch.node, mismatch.field}, cause.group).second;
    // A difference in the initial state is in every run, and must not explain all others.
    if (is_new && !mismatch.is_derived() && mismatch.event > 0) changed_state_ = cause.group;
    if (cause.origin != Origin::primary) return;
    primary_ = cause.group;
    primary_event_ = mismatch.event;
  }

 private:
  std::map<std::pair<std::string, std::string>, ChangeGroup*> fields_;  // by node and field
  ChangeGroup* primary_ = nullptr;  // of the latest primary mismatch
  std::size_t primary_event_ = 0;
  ChangeGroup* changed_state_ = nullptr;  // once the nodes' states differ, anything can follow
};

}  // namespace

void ChangeFinder::find_changed_rules() {
  const protocol::Dialect before = *protocol::find_dialect(result_.old_side.dialect);
  const protocol::Dialect after = *protocol::find_dialect(result_.new_side.dialect);
  for (std::size_t i = 0; i < protocol::kReleasedRuleCount; ++i) {
    if (before.rules[i] != after.rules[i]) changed_rules_.push_back(static_cast<protocol::Rule>(i));
  }
}

bool ChangeFinder::is_changed(protocol::Rule rule) const {
  return std::ranges::count(changed_rules_, rule) > 0;
}

ChangeGroup* ChangeFinder::find_group(protocol::Rule rule) {
  for (ChangeGroup& group : groups_) {
    if (group.change.rule == rule) return &group;
  }
  return nullptr;
}

ChangeGroup& ChangeFinder::add_group(const std::string& kind, std::optional<protocol::Rule> rule) {
  Change& change = groups_.emplace_back().change;
  change.name = change.kind = rule ? std::string(rule_name(*rule)) : kind;
  change.rule = rule;
  change.new_has_rule = rule && !protocol::find_dialect(result_.old_side.dialect)->has(*rule);
  return groups_.back();
}

void ChangeFinder::add_unseen_rule(protocol::Rule rule, bool is_undecided) {
  add_group({}, rule).change.is_undecided = is_undecided;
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
  if (!result.lost.empty()) result_.lost[run->name] = result.lost;
  if (!result.shared_crash.empty()) result_.shared_crashes[run->name] = result.shared_crash;

  Repetitions repetitions;
  EffectTracker effects;
  bool is_unstable = false;
  for (std::span rest(result.mismatches); !rest.empty(); rest = rest.subspan(1)) {
    const Mismatch& mismatch = rest.front();
    if (const auto reason = find_unsupported_event(mismatch)) {
      result_.lost[run->name] = *reason;
      break;
    }
    EffectTracker::Cause cause = effects.find_cause(mismatch);
    if (cause.group == nullptr) cause.group = attribute_primary(run, rest, repetitions, cache);
    if (cause.group != nullptr) {
      effects.add(mismatch, cause);
      cause.group->add({run, mismatch}, cause.origin);
      continue;
    }
    is_unstable = true;  // The mismatch depends on the seed, so it is not a change.
    if (!mismatch.ends_run()) continue;
    result_.lost[run->name] =
        fmt::format("event {}, only with some seeds: {} {}; old: {}; new: {}", mismatch.event,
                    mismatch.node, mismatch.field, mismatch.old_value, mismatch.new_value);
  }
  if (is_unstable) ++result_.unstable_runs;
}

// Returns the change that the first of `mismatches` shows, or null if it depends on the seed.
ChangeGroup* ChangeFinder::attribute_primary(const TestRunPtr& run,
                                             std::span<const Mismatch> mismatches,
                                             Repetitions& repetitions, ClusterCache& cache) {
  const Mismatch& primary = mismatches.front();
  // Repeating a run is costly, so a mismatch that fits a known change is believed without that. But
  // if the run has been repeated for an earlier mismatch, it is cheapest to test this first.
  if (!repetitions.empty() && !is_repeatable(*run, primary, repetitions, cache)) return nullptr;
  const std::optional<protocol::Rule> rule = find_rule(*run, primary);
  ChangeGroup* group = rule ? find_group(*rule) : nullptr;
  if (group != nullptr && group->example.run) return group;  // another run has shown the rule
  for (ChangeGroup& each : groups_) {
    if (!rule && each.resembles(*run, mismatches)) return &each;
  }
  if (!is_repeatable(*run, primary, repetitions, cache)) return nullptr;
  for (ChangeGroup& each : groups_) {
    if (!rule && each.can_precede(*run, primary)) return &each;  // it may have acted unobserved
  }
  if (group == nullptr) group = &add_group(primary.name(), rule);
  group->example = {run, primary};
  return group;
}

// A binary, the model and a recording do not support the same events. If the sides are of different
// kinds, an event that one side cannot execute is therefore not a change. Returns that side's
// reason for such a mismatch, and nullopt for any other.
std::optional<std::string> ChangeFinder::find_unsupported_event(const Mismatch& mismatch) const {
  if (mismatch.field != kImpossibleField) return std::nullopt;
  if (result_.has_recordings()) {
    return result_.new_side.is_recorded() ? mismatch.old_value : mismatch.new_value;
  }
  if (result_.count_binaries() != 1) return std::nullopt;
  return result_.old_side.binary ? mismatch.old_value : mismatch.new_value;
}

// Returns the changed rule that explains the mismatch: toggling it in the model causes a difference
// at the same event. Failing that, returns a rule that causes one at an earlier event.
std::optional<protocol::Rule> ChangeFinder::find_rule(const TestRun& run,
                                                      const Mismatch& mismatch) const {
  if (changed_rules_.empty() || mismatch.subject() == "crash") return std::nullopt;
  // A probe is a run that is designed to depend on one rule, so that rule explains its mismatch.
  // But a binary also shows derived values, which may have another cause.
  const bool can_trust_probe =
      mismatch.event > 0 && (!mismatch.is_derived() || !result_.old_side.binary);
  for (const protocol::Rule rule : changed_rules_) {
    const std::string probe = make_probe_name(rule);
    const bool is_probe = run.name == probe || run.name == probe + kNewProbeSuffix;
    if (is_probe && can_trust_probe) return rule;
  }
  const Execution execution{.seed = options_.seed, .last_event = mismatch.event};
  const protocol::Dialect dialect = *protocol::find_dialect(run.dialect);
  const Record original = run.execute_model(dialect.name, execution);
  std::optional<protocol::Rule> earlier;
  for (const protocol::Rule rule : changed_rules_) {
    const Record other = run.execute_model(dialect.with(rule, !dialect.has(rule)).name, execution);
    for (const Mismatch& each : compare_records(original, other).mismatches) {
      if (each.event == mismatch.event) return rule;
      // An earlier difference in the model may appear only later on a binary, because the model
      // does not record everything that a binary shows, and its timers have other lengths.
      const bool may_show_later = each.event > 0 && (each.ends_run() || run.is_timed());
      if (!earlier && may_show_later) earlier = rule;
    }
  }
  return earlier;
}

// Returns the number of seeds with which a mismatch must occur.
std::size_t ChangeFinder::count_seeds(const TestRun& run) const {
  // If a side of a replay is the model, no value depends on the seed.
  if (!run.is_timed() && result_.count_binaries() < 2) return 1;
  // The model must match a recording with every seed, so one mismatch is enough.
  if (result_.has_recordings() && result_.count_binaries() == 0) return 1;
  return run.is_timed() ? kTimedSeeds : kReplaySeeds;
}

// Whether `mismatch` also occurs with other seeds. `repetitions` caches the executions of `run`.
bool ChangeFinder::is_repeatable(const TestRun& run, const Mismatch& mismatch,
                                 Repetitions& repetitions, ClusterCache& cache) const {
  const auto is_same = [&](const Mismatch& other) {
    return other.event == mismatch.event && other.node == mismatch.node &&
           other.field == mismatch.field;
  };
  bool is_old_constant = true, is_new_constant = true;
  for (std::size_t i = 0; i + 1 < count_seeds(run); ++i) {
    if (i == repetitions.size()) {
      context_.on_progress("repeating " + run.name);
      // The seeds are far apart, because replay_on_servers() may also try the next few.
      const std::uint64_t seed = options_.seed + 100 * (i + 1);
      repetitions.push_back(runner_.execute(run, seed, SIZE_MAX, cache).compare().mismatches);
    }
    const auto same = std::ranges::find_if(repetitions[i], is_same);
    if (same == repetitions[i].end()) return false;
    if (same->old_value != mismatch.old_value) is_old_constant = false;
    if (same->new_value != mismatch.new_value) is_new_constant = false;
    if (!is_old_constant && !is_new_constant) return false;
  }
  return true;
}

bool ChangeFinder::is_repeatable(const Occurrence& occurrence, ClusterCache& cache) const {
  Repetitions repetitions;
  return is_repeatable(*occurrence.run, occurrence.mismatch, repetitions, cache);
}

}  // namespace slotlab::compare
