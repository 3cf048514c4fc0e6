// Endings and coverage that no job has made, for the tests of the decision and the wording.
#pragma once

#include "models/properties/names.h"
#include "models/scenario/load.h"
#include "tools/check/question/check.h"

namespace slotlab::handmade {

inline scenario::Scenario make_scenario(const std::string& more = "") {
  return scenario::load_text(
      "title: t\ncluster: {masters: 3, replicas: 1}\noperator: {migrate: 7, from: A, to: B}\n"
      "faults: [{crash: B}]\n" +
          more,
      "t.yaml");
}

inline timed::OrdinaryRun make_done_run(const std::string& owner = "B") {
  return {.fault_count = 1, .slot = SlotState{7, {owner}}};
}

// Slot 7 has no owner, and so many of its keys are unreadable.
inline timed::OrdinaryRun make_outage_run(std::uint64_t keys = 3) {
  timed::OrdinaryRun run{.failure = OutcomeKind::outage, .fault_count = 1, .slot = SlotState{7}};
  run.outcome = {.unowned_slots = {{7, 7}},
                 .keys = {{.total = 3, .unreadable = keys, .slot = 7}},
                 .permanent = OutcomeKind::outage};
  run.violation = {.property = properties::kSlotHasOwner, .slots = {{7, 7}}};
  run.extent[static_cast<std::size_t>(timed::Measure::unowned_slots)] = 1;
  run.extent[static_cast<std::size_t>(timed::Measure::down_slots)] = 1;
  run.extent[static_cast<std::size_t>(timed::Measure::unreadable_keys)] = keys;
  return run;
}

// A restart loses the keys of slot 7, which is no failure.
inline timed::OrdinaryRun make_permitted_loss_run() {
  timed::OrdinaryRun run = make_done_run();
  run.outcome.keys = {{.total = 3, .lost = 3, .slot = 7}};
  run.violation = {.property = properties::kNoKeyLoss,
                   .severity = sim::Severity::documented,
                   .excuse = {properties::Excuse::Kind::volatile_write},
                   .key_outcome = OutcomeKind::data_loss};
  return run;
}

// Returns a run of the search that ends like `run`, and needs a race.
inline Example make_searched_example(const timed::OrdinaryRun& run) {
  Example example{make_timed_finding(run), SearchedRun{}};
  example.finding.source = Finding::Source::search;
  example.finding.names_outcome = true;
  example.finding.needs = {{.from = "B", .to = {"B1"}, .until = "B crashes"}};
  example.searched->result = {.name = run.violation->property,
                              .verdict = sim::Verdict::violated,
                              .explanation = {},
                              .severity = run.violation->severity};
  return example;
}

using CountedRuns = std::vector<std::pair<std::size_t, timed::OrdinaryRun>>;

inline std::vector<Ending> make_endings(const CountedRuns& counted,
                                        const std::vector<Example>& searched = {}) {
  const scenario::Scenario scenario = make_scenario();
  std::vector<Ending> endings;
  for (const auto& [count, run] : counted) {
    for (std::size_t i = 0; i < count; ++i) count_run(make_timed_ending(scenario, run), endings);
  }
  for (Ending& each : endings) each.examples.front().finding.names_outcome = true;
  for (const Example& each : searched) add_example(each, endings);
  sort_endings(endings);
  return endings;
}

// Returns that of a search with this verdict on slot-has-owner, apart from its counterexamples.
inline Coverage make_coverage(sim::Verdict verdict, bool has_default_checks = true) {
  Coverage coverage;
  coverage.search.properties = {
      {.name = properties::kSlotHasOwner, .verdict = verdict, .explanation = {}}};
  coverage.search.complete = verdict == sim::Verdict::holds;
  coverage.is_whole = true;
  coverage.has_default_checks = has_default_checks;
  return coverage;
}

}  // namespace slotlab::handmade
