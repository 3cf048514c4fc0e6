#include "tools/check/answer/ending.h"

#include <fmt/format.h>

#include "models/properties/names.h"
#include "models/properties/violation_text.h"
#include "models/scenario/involvement.h"
#include "models/scenario/ranges.h"
#include "sim/base/text.h"

namespace slotlab {
namespace {

using properties::SlotKeys;

EndingKind::Damage find_worst_damage(const Outcome& outcome) {
  using enum EndingKind::Damage;
  if (!outcome.lost_slots.empty() || outcome.count(&SlotKeys::lost) > 0) return lost_keys;
  if (outcome.count(&SlotKeys::lost_writes) > 0) return lost_writes;
  if (outcome.damages_slots_or_keys()) return unreadable;
  return outcome.kind() == OutcomeKind::outage ? failing_commands : none;
}

EndingKind classify_finding(const Finding& finding) {
  EndingKind kind{.outcome = finding.worst_kind(),
                  .is_failure = finding.is_failure,
                  .failure = finding.is_failure ? finding.kind() : OutcomeKind::done,
                  .damage = find_worst_damage(finding.outcome),
                  .has_unowned_slot = !finding.outcome.unowned_slots.empty()};
  const bool is_shown =
      finding.violation.outcome() >= OutcomeKind::outage && kind.damage != EndingKind::Damage::none;
  if (finding.has_violation() && !is_shown) kind.property = finding.violation.detected_by();
  if (!finding.is_failure) kind.excuse = finding.violation.excuse.kind;
  return kind;
}

// A named property is violated as it is written. Otherwise the end says which ones are.
void add_violations(const Example& example, Ending& ending) {
  const auto add = [&](const std::string& name, sim::Severity severity) {
    sim::Severity& worst = ending.violated.try_emplace(name, severity).first->second;
    worst = std::max(worst, severity);
  };
  const Finding& finding = example.finding;
  if (!finding.has_violation()) return;
  if (example.searched) {
    const sim::PropertyResult& result = example.searched->result;
    return add(result.name, result.severity.value_or(finding.violation.severity));
  }
  add(finding.violation.property, finding.violation.severity);
  if (!example.timed) return;
  for (const properties::Violation& each : example.timed->named_violations)
    add(each.property, each.severity);
}

bool is_simpler(const Example& one, const Example& other) {
  const auto rank = [](const timed::OrdinaryRun& run) {
    return std::tuple(run.departure, run.fault_count, run.has_interrupted_command,
                      run.get(timed::Measure::failovers));
  };
  return one.timed ? rank(*one.timed) < rank(*other.timed) : one.size < other.size;
}

bool end_alike(const Ending& first, const Ending& second) {
  if (!first.find_example(&Example::timed))
    return first.finding().headline == second.finding().headline;
  const timed::OrdinaryRun &one = *first.find_example(&Example::timed)->timed,
                           &other = *second.find_example(&Example::timed)->timed;
  if (one.outcome.extent() != other.outcome.extent()) return false;
  if (!first.property.empty())
    return std::ranges::is_permutation(one.violation->nodes, other.violation->nodes);
  return first.stop.empty() || one.stop == other.stop;
}

}  // namespace

Ending make_timed_ending(const scenario::Scenario& scenario, const timed::OrdinaryRun& run) {
  const bool has_one_slot = count_slots(protocol::intersect_ranges(
                                protocol::kEverySlot, scenario::list_moved_slots(scenario))) == 1;
  Ending ending = make_ending({make_timed_finding(run), {}, timed::RecordedRun{run}});
  ending.runs = 1;
  ending.stopped_runs = run.stop.empty() ? 0 : 1;
  ending.least = ending.most = run.extent;
  if (has_one_slot && run.slot) ending.owners = {run.slot->owners};
  if (run.violation || ending.outcome >= OutcomeKind::outage) return ending;
  if (ending.outcome == OutcomeKind::unfinished) ending.stop = run.stop.place;
  ending.has_open_slot = run.outcome.has_open_slot;
  for (const std::vector<std::string>& owners : ending.owners) {
    for (const std::string& owner : owners)
      ending.owner_shards.insert(scenario::find_initial_shard(scenario, owner));
  }
  return ending;
}

Ending make_sampled_ending(Example example, const std::string& cause) {
  example.finding.runs = 1;
  Ending ending = make_ending(std::move(example));
  ending.runs = 1;
  ending.property = ending.finding().violation.property;
  ending.severity = ending.finding().violation.severity;
  ending.cause = cause;
  return ending;
}

Finding make_sampled_finding(const properties::Violation& violation, bool is_failure,
                             OutcomeKind end) {
  Finding finding{.source = Finding::Source::random_run,
                  .is_failure = is_failure,
                  .violation = violation,
                  .outcome = {.permanent = end}};
  if (!finding.has_violation()) return finding;
  finding.headline = finding.reason = format_with_excuse(violation);
  if (is_failure || violation.severity != sim::Severity::transient) {
    finding.outcome.permanent = violation.outcome();
  } else {
    finding.headline.insert(0, "for a while, ");
  }
  return finding;
}

void count_run(Ending run, std::vector<Ending>& endings) {
  const auto get_kind = [](const Ending& each) -> const EndingKind& { return each; };
  const auto known = std::ranges::lower_bound(endings, get_kind(run), {}, get_kind);
  if (known == endings.end() || get_kind(*known) != get_kind(run))
    return void(endings.insert(known, std::move(run)));
  merge_endings(run, *known);
  const std::uint64_t runs = known->finding().runs + run.finding().runs;
  if (is_simpler(run.examples.front(), known->examples.front()))
    known->examples = std::move(run.examples);
  known->examples.front().finding.runs = runs;
}

Ending make_ending(Example example) {
  Ending ending{classify_finding(example.finding)};
  add_violations(example, ending);
  ending.examples = {std::move(example)};
  return ending;
}

// The search has few keys and no traffic, so its damage can be of another kind than in timed runs.
Ending* find_ending(std::vector<Ending>& endings, const Example& example) {
  const EndingKind kind = classify_finding(example.finding);
  return find_first_if(endings, [&](const Ending& ending) {
    // Runs with random timing have been grouped by their cause, and have no extent.
    if (contains(std::array{example.finding.source, ending.finding().source},
                 Finding::Source::random_run))
      return false;
    const bool is_as_bad = ending.is_failure == kind.is_failure && ending.failure == kind.failure;
    const bool has_its_outcome =
        ending.outcome == kind.outcome || (ending.runs > 0 && kind.is_failure &&
                                           example.finding.names_outcome && !example.is_side_risk);
    const bool shows_its_damage = kind.has_unowned_slot
                                      ? ending.has_unowned_slot
                                      : ending.runs > 0 || !ending.has_unowned_slot;
    const bool shows_its_violation =
        ending.property == kind.property || kind.failure >= OutcomeKind::outage;
    return is_as_bad && has_its_outcome && shows_its_damage && shows_its_violation;
  });
}

void add_example(Example example, std::vector<Ending>& endings) {
  Ending* const ending = find_ending(endings, example);
  if (ending == nullptr) return endings.push_back(make_ending(std::move(example)));
  add_violations(example, *ending);
  if (example.searched) ending->examples.push_back(std::move(example));
}

void merge_endings(const Ending& other, Ending& ending) {
  ending.has_one_end &= other.has_one_end && end_alike(ending, other);
  ending.runs += other.runs;
  ending.stopped_runs += other.stopped_runs;
  for (std::size_t i = 0; i < timed::kMeasureCount; ++i) {
    ending.least[i] = std::min(ending.least[i], other.least[i]);
    ending.most[i] = std::max(ending.most[i], other.most[i]);
  }
  ending.owners.insert(other.owners.begin(), other.owners.end());
  for (const auto& [name, severity] : other.violated)
    ending.violated[name] = std::max(ending.violated[name], severity);
}

void sort_endings(std::vector<Ending>& endings) {
  std::ranges::stable_sort(endings, {}, [](const Ending& each) {
    return std::tuple(each.runs == 0, each.outcome, UINT64_MAX - each.runs);
  });
}

OutcomeCounts count_outcomes(Endings endings) {
  OutcomeCounts counts;
  for (const Ending& each : endings) {
    if (each.runs > 0) counts[each.outcome] += each.runs;
  }
  return counts;
}

std::uint64_t count_runs(Endings endings) {
  std::uint64_t total = 0;
  for (const Ending& each : endings) total += each.runs;
  return total;
}

OutcomeKind find_most_frequent(const OutcomeCounts& counts) {
  if (counts.empty()) return OutcomeKind::done;
  return std::ranges::max(properties::kOutcomesWorstFirst, {},
                          [&](OutcomeKind kind) { return find_or_default(counts, kind); });
}

// A server that fails comes first, and a cause that docs/findings.md has comes last.
std::vector<const Ending*> list_worst_first(Endings endings) {
  std::vector<const Ending*> failures;
  for (const Ending& each : endings) {
    if (each.is_failure) failures.push_back(&each);
  }
  std::ranges::stable_sort(failures, std::greater(), [](const Ending* each) {
    const Finding& finding = each->finding();
    return std::tuple(run::RunViolation{finding.violation}.is_server_failure(), each->severity,
                      each->outcome, !finding.entry, each->runs);
  });
  return failures;
}

std::string name_ending(Endings endings, std::size_t index) {
  std::string name = outcome_name(endings[index].outcome);
  replace_all(name, " ", "-");
  const auto earlier =
      std::ranges::count(endings.first(index), endings[index].outcome, &Ending::outcome);
  return earlier == 0 ? name : fmt::format("{}-{}", name, earlier + 1);
}

const Example* find_counterexample(Endings endings, const std::string& property) {
  const Example* worst = nullptr;
  for (const Ending& ending : endings) {
    for (const Example& each : ending.examples) {
      if (!ending.is_failure || !each.searched || each.searched->result.name != property) continue;
      if (!worst || each.finding.kind() > worst->finding.kind()) worst = &each;
    }
  }
  return worst;
}

}  // namespace slotlab
