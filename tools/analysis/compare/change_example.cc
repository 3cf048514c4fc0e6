// Prepares each change for the report, after all runs are compared. It gets a name, such as
// "cluster-setslot/nodes-conf@CHECKSUM", and a short example run with the servers' log lines.
#include <algorithm>
#include <functional>
#include <ranges>
#include <set>
#include <tuple>

#include "tools/analysis/compare/change_finder.h"
#include "tools/analysis/compare/suite.h"

namespace slotlab::compare {

void ChangeFinder::describe_changes() {
  // How many shorter runs shrinking may execute for the first, second and third change.
  constexpr std::size_t kShrinkBudgets[] = {200, 40, 40};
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
    if (!group.example.run) continue;  // Only the measurement of a rule shows this change.
    // A recording has no results for a shorter run.
    if (i < std::size(kShrinkBudgets) && !group.change.is_accepted && !result_.has_recordings()) {
      context_.on_progress("shrinking " + group.example.run->name);
      group.example = shrink_example(group.example, kShrinkBudgets[i], cache);
    }
    describe_example(group, cache);
    if (i == 0 && options_.on_stop && result_.new_side.binary) debug_example(group.example, cache);
  }
}

// A mismatch before the first event comes from the commands that prepare the run. Another run may
// show the change more directly, for instance in the reply to such a command.
void ChangeFinder::select_example(ChangeGroup& group, ClusterCache& cache) const {
  if (group.example.mismatch.event > 0) return;
  for (const Occurrence& each : group.primaries()) {  // A lower rank is closer to the cause.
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
    const bool names_current_change = std::ranges::any_of(groups_, [&](const ChangeGroup& other) {
      return accepted == prefix + other.format_checksum();
    });
    if (names_current_change || !accepted.starts_with(prefix)) continue;
    change.has_other_checksum = true;
    for (const Occurrence& addition : group.list_additions(accepted.substr(prefix.size()))) {
      if (!is_repeatable(addition, cache)) continue;
      group.example = addition;
      change.rule.reset();  // it explains only what was accepted
      return;
    }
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
  for (const std::size_t idle : run->list_idle_events()) {  // commands that change no node
    if (idle != mismatch.event) change.events.erase(idle);
  }
  for (const replay::Intervention& each : new_record.interventions) {  // added by the replay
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
  // An effect that is already listed as the example or a variant is not repeated.
  std::erase_if(change.effects,
                [&](const auto& effect) { return symptoms.contains(effect.second.symptom()); });
  change.cluster = describe_cluster(*run);
  change.old_log = list_own_log_lines(mismatch, old_record, new_record);
  change.new_log = list_own_log_lines(mismatch, new_record, old_record);
  change.trace = run->format_trace();
}

// For a debugger: executes the example on the new binary, and stops before the event that differs.
void ChangeFinder::debug_example(const Occurrence& example, ClusterCache& cache) const {
  const std::size_t event = std::max<std::size_t>(example.mismatch.event, 1);
  const Execution execution{.seed = options_.seed,
                            .pairing = result_.pairing(),
                            .last_event = event,
                            .interrupt = options_.interrupt,
                            .on_stop = std::bind_front(options_.on_stop, event)};
  example.run->execute(*result_.new_side.binary, execution, cache);
}

}  // namespace slotlab::compare
