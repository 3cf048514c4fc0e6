#include "tools/analysis/compare/change_finder.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <numeric>
#include <ranges>
#include <set>
#include <tuple>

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
// How many shorter runs shrinking may execute for the first, second and third change.
constexpr std::size_t kShrinkBudgets[] = {200, 40, 40};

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
  os::run_pinned_workers(1, [&](unsigned) {
    ClusterCache cache;
    for (const std::size_t i : order) {
      if (!should_stop()) attribute_run(runs[i], results[i], cache);
    }
  });
}

void ChangeFinder::attribute_run(const TestRunPtr& run, const RunComparison& result,
                                 ClusterCache& cache) {
  const std::string group = run->name.substr(0, run->name.find('/'));
  ++result_.runs[group];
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
    is_unstable = true;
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
  const std::optional<protocol::Rule> rule = find_cause(*run, primary);
  ChangeGroup* group = rule ? find_group(*rule) : nullptr;
  if (group != nullptr && group->example.run) return group;  // another run has shown the rule
  for (ChangeGroup& each : groups_) {
    if (!rule && each.resembles(*run, mismatches)) return &each;
  }
  if (!is_repeatable(*run, primary, repetitions, cache)) return nullptr;
  for (ChangeGroup& each : groups_) {
    if (!rule && each.can_precede(*run, primary)) return &each;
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
std::optional<protocol::Rule> ChangeFinder::find_cause(const TestRun& run,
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

// A mismatch before the first event comes from the commands that prepare the run. Another run may
// show the change more directly, for instance in the reply to such a command.
void ChangeFinder::select_example(ChangeGroup& group, ClusterCache& cache) const {
  if (group.example.mismatch.event > 0) return;
  for (const Occurrence& each : group.primaries()) {
    if (each.mismatch.rank() >= group.example.mismatch.rank() || !is_repeatable(each, cache))
      continue;
    group.example = each;
    if (!group.change.rule) group.change.kind = each.mismatch.name();
  }
}

// Names the change "KIND@CHECKSUM", or only by its rule unless a run on two binaries shows it. If
// the user has accepted KIND with a checksum that no change has now, a mismatch that this checksum
// does not cover becomes the example.
void ChangeFinder::name_change(ChangeGroup& group, ClusterCache& cache) const {
  Change& change = group.change;
  const std::string prefix = change.kind + "@";
  const bool is_defined_by_rule = change.rule && (result_.count_binaries() < 2 || change.runs == 0);
  if (!is_defined_by_rule) change.name = prefix + group.format_checksum();
  change.is_accepted = options_.accepted.contains(change.name);
  if (change.is_accepted) return;
  for (const std::string& accepted : options_.accepted) {
    const bool is_used = std::ranges::any_of(groups_, [&](const ChangeGroup& other) {
      return accepted == prefix + other.format_checksum();
    });
    if (is_used || !accepted.starts_with(prefix)) continue;
    change.has_other_checksum = true;
    for (const Occurrence& addition : group.list_additions(accepted.substr(prefix.size()))) {
      if (!is_repeatable(addition, cache)) continue;
      group.example = addition;
      change.rule.reset();  // it explains only what was accepted
      return;
    }
  }
}

void ChangeFinder::describe_changes() {
  ClusterCache cache;
  for (ChangeGroup& group : groups_) select_example(group, cache);
  for (ChangeGroup& group : groups_) name_change(group, cache);
  // Unaccepted changes come first. Of those, crashes and known rules are the easiest to understand.
  std::ranges::stable_sort(groups_, {}, [](const ChangeGroup& group) {
    const Change& change = group.change;
    const Mismatch& mismatch = group.example.mismatch;
    return std::tuple(change.is_accepted, mismatch.subject() != "crash", change.runs == 0,
                      change.has_other_checksum, !change.rule, mismatch.event == 0,
                      mismatch.rank());
  });
  for (std::size_t i = 0; i < groups_.size(); ++i) {
    ChangeGroup& group = groups_[i];
    if (!group.example.run) continue;
    // A recording has no results for a shorter run.
    if (i < std::size(kShrinkBudgets) && !group.change.is_accepted && !result_.has_recordings()) {
      context_.on_progress("shrinking " + group.example.run->name);
      group.example = shrink_example(group.example, kShrinkBudgets[i], cache);
    }
    describe_example(group, cache);
    if (i == 0 && options_.on_stop && result_.new_side.binary) debug_example(group.example, cache);
  }
}

// After an interrupt, it is unknown whether a change is one of the accepted ones.
std::vector<Change> ChangeFinder::list_changes() const {
  std::vector<Change> changes;
  if (result_.is_interrupted && !options_.accepted.empty()) return changes;
  for (const ChangeGroup& group : groups_) {
    Change& change = changes.emplace_back(group.change);
    change.mismatch = group.example.mismatch;
    if (group.example.run) change.run = group.example.run->name;
  }
  return changes;
}

// Returns a shorter run with the same symptom. `budget` limits the runs that binaries execute.
Occurrence ChangeFinder::shrink_example(const Occurrence& example, std::size_t budget,
                                        ClusterCache& cache) const {
  const Mismatch& original = example.mismatch;
  std::optional<Mismatch> shown;  // by the last candidate that was accepted
  const auto try_candidate = [&](const TestRun& candidate) {
    if (budget == 0) return false;
    if (result_.count_binaries() > 0) --budget;
    const RunComparison result =
        runner_.execute(candidate, options_.seed, SIZE_MAX, cache).compare();
    const auto same = std::ranges::find_if(result.mismatches, [&](const Mismatch& each) {
      return each.name() == original.name() && each.field == original.field &&
             each.symptom() == original.symptom();
    });
    if (same == result.mismatches.end()) return false;
    // Without one of its waits, a timed run may show a race instead of the change.
    Repetitions repetitions;
    if (candidate.is_timed() && !is_repeatable(candidate, *same, repetitions, cache)) return false;
    shown = *same;
    return true;
  };
  const TestRunPtr shrunk = example.run->shrink(original.event, try_candidate);
  return shown ? Occurrence{shrunk, *shown} : example;
}

void ChangeFinder::describe_example(ChangeGroup& group, ClusterCache& cache) const {
  Change& change = group.change;
  const auto& [run, mismatch] = group.example;
  const auto [old_record, new_record] = runner_.execute(*run, options_.seed, mismatch.event, cache);
  const std::vector<RecordedEvent>& events = select_longer_events(old_record, new_record);
  for (std::size_t i = 0; i < std::min(mismatch.event, events.size()); ++i) {
    change.events[i + 1] = events[i].text;
  }
  for (const std::size_t idle : run->list_idle_events()) {
    if (idle != mismatch.event) change.events.erase(idle);
  }
  for (const replay::Intervention& each : new_record.interventions) {
    // A CONFIG SET only fires a timer that an event already names, so it matters only at the end.
    const bool is_at_mismatch = each.event == mismatch.event && each.node == mismatch.node;
    if (each.is_setting && !is_at_mismatch) continue;
    if (each.event <= mismatch.event) change.interventions.push_back(each);
  }
  // Lists each other symptom once, last first: the last primary mismatches come from timed runs,
  // and are the most likely to have another cause than the example.
  std::set<std::string> symptoms = {mismatch.symptom()};
  for (const Occurrence& each : group.primaries() | std::views::reverse) {
    const bool is_new = symptoms.insert(each.mismatch.symptom()).second;
    if (is_new) change.variants.emplace_back(each.run->name, each.mismatch);
  }
  std::ranges::stable_sort(change.effects, {}, [](const auto& effect) {
    return std::pair(effect.second.subject() != "keys", effect.second.rank());  // keys first
  });
  std::erase_if(change.effects,
                [&](const auto& effect) { return symptoms.contains(effect.second.symptom()); });
  change.cluster = describe_cluster(*run);
  change.old_log = list_own_log_lines(mismatch, old_record, new_record);
  change.new_log = list_own_log_lines(mismatch, new_record, old_record);
  change.trace = run->format_trace();
}

// Executes the example on the new binary, which stops before the event that differs.
void ChangeFinder::debug_example(const Occurrence& example, ClusterCache& cache) const {
  const std::size_t event = std::max<std::size_t>(example.mismatch.event, 1);
  const Execution execution{.seed = options_.seed,
                            .observes = result_.count_binaries() == 2,
                            .last_event = event,
                            .interrupt = options_.interrupt,
                            .on_stop = std::bind_front(options_.on_stop, event)};
  example.run->execute(*result_.new_side.binary, execution, cache);
}

}  // namespace slotlab::compare
