// Chooses, shrinks and describes the example with which the report shows each change.
//
// Suppose that the new server no longer bumps its epoch in SETSLOT. This one change causes many
// mismatches: another epoch at once (a primary mismatch), and another slot owner later (an effect).
// Its ChangeGroup has them all. One of them, with its run (an Occurrence), becomes the example.
// If the change is a known difference between releases, `change.rule` names it. Such a change may
// have shown in no run. Its group is then empty, and its example is default-constructed.

#include <algorithm>
#include <ranges>

#include "sim/parallel/batch.h"
#include "tools/servers/compare/change_finder.h"
#include "tools/servers/compare/replayed_run.h"

namespace slotlab::compare {
namespace {

// A mismatch before the first event comes from the commands that prepare the run. Another run may
// show the change more directly, for instance in the reply to such a command.
Occurrence choose_example(const ChangeGroup& group, const SideRunner& runner, ClusterCache& cache) {
  Occurrence best = group.change.example;
  if (!best.mismatch.is_in_initial_state()) return best;
  for (const Occurrence& each : group.primaries()) {
    // FieldKind is ordered from cause to effect: a reply comes before nodes.conf.
    const bool is_more_direct = each.mismatch.field.kind < best.mismatch.field.kind;
    if (is_more_direct && runner.is_repeatable(*each.run, each.mismatch, cache)) best = each;
  }
  return best;
}

// A change is called after its rule, "bump-on-import", or else after its example, with a checksum
// of all its mismatches: "cluster-setslot/epoch@5d1c07e20000040000000100". Between two binaries,
// a rule gets a checksum too, because another patch may add to its mismatches.
void name_change(Change& change, const ChangeChecksum& checksum, const Comparison& sides) {
  if (!change.rule) change.kind = change.example.mismatch.name();
  const bool needs_checksum = !change.rule || (sides.has_two_binaries() && change.has_example());
  change.name = needs_checksum ? change.kind + "@" + checksum.format() : change.kind;
}

// Suppose that the user has accepted "KIND@CHECKSUM", and a later patch adds mismatches to that
// change. No group has CHECKSUM any longer, and the report should show one of the added mismatches.
void compare_with_accepted(ChangeGroup& group, const std::deque<ChangeGroup>& all_groups,
                           const SideRunner& runner, ClusterCache& cache) {
  const auto checksum_of = [](const ChangeGroup& each) { return each.checksum.format(); };
  Change& change = group.change;
  change.is_accepted = runner.options().accepted.contains(change.name);
  if (change.is_accepted) return;
  for (const std::string& accepted : runner.options().accepted) {
    if (!accepted.starts_with(change.kind + "@")) continue;
    const std::string checksum = accepted.substr(change.kind.size() + 1);
    if (contains(all_groups, checksum, checksum_of)) continue;  // It accepts another change.
    change.differs_from_accepted = true;
    for (const Occurrence& addition : group.checksum.list_examples_missing_from(checksum)) {
      if (!runner.is_repeatable(*addition.run, addition.mismatch, cache)) continue;
      change.example = addition;
      change.rule.reset();  // It explains only what was accepted. The name stays.
      return;
    }
  }
}

// Returns a sort key, with the most important criterion first.
auto make_report_order(const ChangeGroup& group) {
  const auto first_if = [](bool condition) { return condition ? 0 : 1; };
  const auto last_if = [](bool condition) { return condition ? 1 : 0; };
  const Change& change = group.change;
  const Mismatch& mismatch = change.example.mismatch;
  return std::tuple(last_if(change.is_accepted), first_if(mismatch.is_crash()),
                    first_if(change.has_example()), last_if(change.differs_from_accepted),
                    first_if(change.rule.has_value()), last_if(mismatch.is_in_initial_state()),
                    mismatch.field.kind);  // causes before effects
}

// Returns a shorter run with the same symptom, that is, the same mismatch apart from its nodes and
// numbers. `budget` limits the runs that binaries execute.
Occurrence shrink_example(const Occurrence& example, std::size_t budget, const SideRunner& runner,
                          ClusterCache& cache) {
  runner.show_progress("shrinking " + example.run->name);
  const Mismatch& original = example.mismatch;
  std::optional<Mismatch> shown;  // by the last candidate that was accepted
  const auto try_candidate = [&](const TestCase& candidate) {
    if (budget == 0) return false;
    if (runner.comparison().count_binaries() > 0) --budget;
    const RunComparison result = runner.compare(candidate, runner.options().seed, cache);
    const Mismatch* same = find_first_if(result.mismatches, [&](const Mismatch& each) {
      return each.name() == original.name() && each.field == original.field &&
             each.symptom() == original.symptom();
    });
    if (same == nullptr) return false;
    // Without one of its waits, a timed run may show a race instead of the change.
    if (candidate.is_timed() && !runner.is_repeatable(candidate, *same, cache)) return false;
    shown = *same;
    return true;
  };
  const TestCasePtr shrunk = example.run->shrink(original.event, try_candidate);
  return shown ? Occurrence{shrunk, *shown} : example;
}

// Executes the example again, up to its mismatch.
ExampleDetails collect_details(const Occurrence& example, const SideRunner& runner,
                               ClusterCache& cache) {
  const auto& [run, mismatch] = example;
  const auto [old_record, new_record] =
      runner.execute(*run, runner.options().seed, mismatch.event, cache);
  ExampleDetails details{.old_log = list_own_log_lines(mismatch, old_record, new_record),
                         .new_log = list_own_log_lines(mismatch, new_record, old_record)};
  // One side may have stopped early, for instance by crashing, so take the longer list.
  const auto& events =
      std::ranges::max(new_record.events, old_record.events, {}, std::ranges::size);
  for (std::size_t i = 0; i < std::min(mismatch.event, events.size()); ++i) {
    details.events[i + 1] = events[i].text;
  }
  const auto* replayed = dynamic_cast<const ReplayedRun*>(run.get());
  if (replayed == nullptr) return details;
  details.trace = replayed->format_trace();
  for (const std::size_t event : replayed->list_commands_without_effect()) {
    if (event != mismatch.event) details.events.erase(event);
  }
  // A replay steers the servers with commands of its own. Its many CONFIG SETs only shorten or
  // suspend timers, so they are shown only at the event and node of the mismatch.
  for (const replay::Intervention& each : new_record.interventions) {
    const bool is_at_mismatch = each.event == mismatch.event && each.node == mismatch.node;
    if (each.is_setting && !is_at_mismatch) continue;
    if (each.event <= mismatch.event) details.interventions.push_back(each);
  }
  return details;
}

// Lists each symptom once: in the example, as a variant (another primary mismatch) or as an effect.
void list_other_symptoms(ChangeGroup& group) {
  Change& change = group.change;
  std::set<std::string> listed = {change.example.mismatch.symptom()};
  // The report lists the most recently found variant first.
  for (const Occurrence& each : group.primaries() | std::views::reverse) {
    if (listed.insert(each.mismatch.symptom()).second) change.variants.push_back(each);
  }
  std::erase_if(change.effects,
                [&](const Occurrence& each) { return listed.contains(each.mismatch.symptom()); });
  std::ranges::stable_sort(change.effects, {}, [](const Occurrence& each) {
    return std::pair(!each.mismatch.is_about_keys(), each.mismatch.field.kind);  // keys first
  });
}

// For a debugger: executes the example on the new binary, and stops before the event that differs.
void debug_example(const Occurrence& example, const SideRunner& runner, ClusterCache& cache) {
  const CompareOptions& options = runner.options();
  const std::size_t event = std::max<std::size_t>(example.mismatch.event, 1);  // 0 is the start
  const RunOptions run_options{.seed = options.seed,
                               .pairing = runner.comparison().pairing(),
                               .last_event = event,
                               .on_stop = std::bind_front(options.on_stop, event)};
  example.run->execute(*options.new_side.binary, run_options, cache);
}

}  // namespace

void prepare_for_report(std::deque<ChangeGroup>& groups, const SideRunner& runner) {
  // How many shorter runs shrinking may execute for the first, second and third change.
  constexpr std::size_t kShrinkBudgets[] = {200, 40, 40};
  const CompareOptions& options = runner.options();
  sim::run_pinned([&] {
    ClusterCache cache;
    for (ChangeGroup& group : groups) {
      group.change.example = choose_example(group, runner, cache);
      name_change(group.change, group.checksum, runner.comparison());
      compare_with_accepted(group, groups, runner, cache);
    }
    std::ranges::stable_sort(groups, {}, make_report_order);
    for (std::size_t i = 0; i < groups.size(); ++i) {
      Change& change = groups[i].change;
      if (!change.has_example()) continue;
      // A recording has no results for a shorter run.
      const bool can_shrink =
          i < std::size(kShrinkBudgets) && !runner.comparison().has_recordings();
      if (can_shrink && !change.is_accepted)
        change.example = shrink_example(change.example, kShrinkBudgets[i], runner, cache);
      change.details = collect_details(change.example, runner, cache);
      list_other_symptoms(groups[i]);
      if (i == 0 && options.on_stop && options.new_side.binary)
        debug_example(change.example, runner, cache);
    }
  });
}

}  // namespace slotlab::compare
