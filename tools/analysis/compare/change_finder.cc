#include "tools/analysis/compare/change_finder.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <set>
#include <tuple>

#include "models/protocol/rules.h"
#include "sim/base/assert.h"
#include "sim/os/pinned_workers.h"
#include "tools/analysis/compare/suite.h"

namespace slotlab::compare {
namespace {

// A patch that draws one more random number changes gossip and election delays. So a mismatch
// counts only if the old side has the same value with every seed, and the new side never has that
// value. If the value is random, the probability of that is at most 4^-seeds. A replayed run needs
// fewer seeds than a timed one, because the model chooses its timers and messages.
constexpr std::uint64_t kTimedSeeds = 8, kReplaySeeds = 5;
// Fewer seeds suffice once the comparison has failed: more changes cannot affect the exit status.
constexpr std::uint64_t kSeedsAfterFailure = 3;
// How many shorter runs shrinking may execute for the first, second and third change.
constexpr std::size_t kShrinkBudgets[] = {24, 8, 8};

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

Change* ChangeFinder::find_change(const std::string& name) {
  const auto found = std::ranges::find(result_.changes, name, &Change::name);
  return found == result_.changes.end() ? nullptr : &*found;
}

Change& ChangeFinder::add_change(const std::string& name, std::optional<protocol::Rule> rule) {
  result_.changes.push_back(
      {.name = name,
       .rule = rule,
       .new_has_rule = rule && !protocol::find_dialect(result_.old_side.dialect)->has(*rule),
       .is_accepted = options_.accepted.contains(name)});
  return result_.changes.back();
}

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

// Counts the first mismatch of a run and any crash. Other mismatches are probably consequences of
// the first. A mismatch in the initial state (event 0) would then hide all others in every run, so
// it hides only those with the same Mismatch::subject().
void ChangeFinder::attribute_run(const TestRunPtr& run, const RunComparison& result,
                                 ClusterCache& cache) {
  const std::string group = run->name.substr(0, run->name.find('/'));
  ++result_.runs[group];
  result_.events += result.events;
  result_.replies_and_views += result.replies_and_views;
  if (!result.lost.empty()) result_.lost[run->name] = result.lost;

  Repetitions repetitions;
  std::set<std::string> initial_subjects;  // those that differ in the initial state
  bool has_first_difference = false, is_unstable = false;
  for (const Mismatch& mismatch : result.mismatches) {
    const std::string subject = mismatch.subject();
    // Of the mismatches in the initial state, only the first is counted.
    if (mismatch.event == 0 && !initial_subjects.empty()) initial_subjects.insert(subject);
    const bool is_consequence = has_first_difference || initial_subjects.contains(subject);
    if (is_consequence && subject != "crash") continue;
    if (const auto reason = find_unsupported_event(mismatch)) {
      result_.lost[run->name] = *reason;
    } else if (attribute_mismatch(run, mismatch, repetitions, cache)) {
      if (mismatch.event == 0) initial_subjects.insert(subject);
      has_first_difference = mismatch.event > 0;
    } else {
      is_unstable = true;
      if (mismatch.ends_run) result_.lost[run->name] = "its end depends on the seed";
    }
  }
  if (is_unstable) ++result_.unstable_runs;
}

// Counts the run for the change that `mismatch` shows. Returns false if it depends on the seed.
bool ChangeFinder::attribute_mismatch(const TestRunPtr& run, const Mismatch& mismatch,
                                      Repetitions& repetitions, ClusterCache& cache) {
  const std::optional<protocol::Rule> rule = find_cause(*run, mismatch);
  const std::string name = rule ? std::string(rule_name(*rule)) : select_name(mismatch);
  Change* change = find_change(name);
  if (change == nullptr) {
    if (!is_repeatable(*run, mismatch, repetitions, cache)) return false;
    change = &add_change(name, rule);
  }
  if (change->runs == 0) {
    examples_[name] = run;
    change->run = run->name;
    change->mismatch = mismatch;
  }
  ++change->runs;
  return true;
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
  // But if the old side is a binary, a mismatch that does not end the run may have another cause.
  const bool can_trust_probe =
      mismatch.event > 0 && (mismatch.ends_run || !result_.old_side.binary);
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
      const bool may_show_later = each.event > 0 && (each.ends_run || run.is_timed());
      if (!earlier && may_show_later) earlier = rule;
    }
  }
  return earlier;
}

// Returns the name of the change for a mismatch that no rule explains. After a wait in a timed run,
// the causing event is unknown, so the mismatch joins an existing change with the same subject.
std::string ChangeFinder::select_name(const Mismatch& mismatch) const {
  if (mismatch.event_kind != "timed") return mismatch.name();
  for (const Change& change : result_.changes) {
    if (change.runs > 0 && change.mismatch.subject() == mismatch.subject()) return change.name;
  }
  return mismatch.name();
}

// Returns the number of seeds with which a mismatch must occur.
std::uint64_t ChangeFinder::count_seeds(const TestRun& run) const {
  // If a side of a replay is the model, no value depends on the seed.
  if (!run.is_timed() && result_.count_binaries() < 2) return 1;
  // The model must match a recording with every seed, so one mismatch is enough.
  if (result_.has_recordings() && result_.count_binaries() == 0) return 1;
  if (result_.has_failed()) return kSeedsAfterFailure;
  return run.is_timed() ? kTimedSeeds : kReplaySeeds;
}

// Whether `mismatch` also occurs with other seeds. `repetitions` caches the executions of `run`.
bool ChangeFinder::is_repeatable(const TestRun& run, const Mismatch& mismatch,
                                 Repetitions& repetitions, ClusterCache& cache) const {
  const auto is_same = [&](const Mismatch& other) {
    return other.event == mismatch.event && other.node == mismatch.node &&
           other.field == mismatch.field && other.old_value == mismatch.old_value;
  };
  for (std::uint64_t i = 1; i < count_seeds(run); ++i) {
    context_.on_progress("repeating " + run.name);
    if (!repetitions.contains(i) || repetitions[i].last_event < mismatch.event) {
      // The seeds are far apart, because replay_on_servers() may also try the next few.
      const std::uint64_t seed = options_.seed + 100 * i;
      const RecordPair records = runner_.execute(run, seed, mismatch.event, cache);
      repetitions[i] = {mismatch.event, records.compare().mismatches};
    }
    if (std::ranges::none_of(repetitions[i].mismatches, is_same)) return false;
  }
  return true;
}

void ChangeFinder::describe_changes() {
  // Unaccepted changes first, and within those: crashes, changes with an example, known rules.
  std::ranges::stable_sort(result_.changes, {}, [](const Change& change) {
    return std::tuple(change.is_accepted, change.mismatch.subject() != "crash", change.runs == 0,
                      !change.rule);
  });
  ClusterCache cache;
  for (std::size_t i = 0; i < result_.changes.size(); ++i) {
    Change& change = result_.changes[i];
    if (change.runs == 0) continue;
    context_.on_progress("shrinking " + change.run);
    // A recording has no results for a shorter run.
    const bool shrinks =
        i < std::size(kShrinkBudgets) && !change.is_accepted && !result_.has_recordings();
    describe_example(change, shrink_example(change, shrinks ? kShrinkBudgets[i] : 0, cache));
    if (i == 0 && options_.on_stop && result_.new_side.binary) debug_example(change, cache);
  }
}

// Replaces the example and its mismatch with those of a shorter run, if there is one, and returns
// its records. `budget` limits the candidates that binaries execute; 0 disables shrinking.
RecordPair ChangeFinder::shrink_example(Change& change, std::size_t budget, ClusterCache& cache) {
  TestRunPtr& example = examples_.at(change.name);
  const Mismatch original = change.mismatch;
  std::optional<RecordPair> records;  // of the last candidate that was accepted
  const auto try_candidate = [&](const TestRun& candidate) {
    if (budget == 0) return false;
    if (result_.count_binaries() > 0) --budget;
    RecordPair found = runner_.execute(candidate, options_.seed, SIZE_MAX, cache);
    for (const Mismatch& each : found.compare().mismatches) {
      if (each.name() != original.name() || each.field != original.field) continue;
      change.mismatch = each;
      records = std::move(found);
      return true;
    }
    return false;
  };
  const TestRunPtr shrunk = budget > 0 ? example->shrink(original.event, try_candidate) : nullptr;
  if (!records) return runner_.execute(*example, options_.seed, original.event, cache);
  example = shrunk;
  return std::move(*records);
}

void ChangeFinder::describe_example(Change& change, const RecordPair& records) const {
  const TestRun& run = *examples_.at(change.name);
  const auto& [old_record, new_record] = records;
  const Mismatch& mismatch = change.mismatch;
  const std::vector<RecordedEvent>& events = select_longer_events(old_record, new_record);
  for (std::size_t i = 0; i < std::min(mismatch.event, events.size()); ++i) {
    change.events[i + 1] = events[i].text;
  }
  for (const std::size_t idle : run.list_idle_events()) {
    if (idle != mismatch.event) change.events.erase(idle);
  }
  change.cluster = describe_cluster(run.scenario());
  const Side& server = result_.new_side.binary ? result_.new_side : result_.old_side;
  if (server.binary) change.functions = list_server_functions(mismatch, *server.binary);
  change.old_log = list_own_log_lines(mismatch, old_record, new_record);
  change.new_log = list_own_log_lines(mismatch, new_record, old_record);
  change.trace = run.format_trace();
}

// Executes the example on the new binary, which stops before the event that differs.
void ChangeFinder::debug_example(const Change& change, ClusterCache& cache) const {
  const std::size_t event = std::max<std::size_t>(change.mismatch.event, 1);
  const Execution execution{.seed = options_.seed,
                            .observes = result_.count_binaries() == 2,
                            .last_event = event,
                            .interrupt = options_.interrupt,
                            .on_stop = std::bind_front(options_.on_stop, event)};
  examples_.at(change.name)->execute(*result_.new_side.binary, execution, cache);
}

}  // namespace slotlab::compare
