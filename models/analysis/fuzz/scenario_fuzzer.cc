// Scenarios are searched in parallel batches, and their results are merged in seed order.
#include "models/analysis/fuzz/scenario_fuzzer.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "models/scenario/write.h"
#include "sim/base/quantities.h"
#include "sim/search/worker_pool.h"

namespace slotlab::cli {
namespace {

constexpr std::uint64_t kScenarioBatchSize = 16;  // Scenarios searched between two budget checks.
constexpr std::size_t kMaxFailuresPerScenario = 4;
constexpr std::uint64_t kRunsPerKnownScenario = 128;

struct ScenarioFailures {
  std::vector<FailureSignature>
      signatures;  // The smallest counterexample for each distinct signature.
  std::uint64_t runs = 0, events = 0, faults = 0;
  GeneratedScenario generated;
  bool complete = false;  // Incomplete results are discarded.
};

void add_signature(FailureSignature signature, std::vector<FailureSignature>& signatures) {
  const auto match = std::ranges::find(signatures, signature.reasons, &FailureSignature::reasons);
  if (match == signatures.end()) {
    signatures.push_back(std::move(signature));
  } else if (signature.cost < match->cost) {
    *match = std::move(signature);
  }
}

// Continues after a violation, because later seeds may reveal other causes.
void collect_failures(const CheckTarget& target, std::uint64_t runs,
                      const ScenarioFuzzOptions& options, ScenarioFailures& result) {
  ProgressLine no_progress(false);
  SeedSearchOptions seed_options{
      .first_seed = 1, .max_seeds = runs, .max_events = options.max_events, .property = {}};
  for (std::size_t found = 0; seed_options.max_seeds > 0 && found < kMaxFailuresPerScenario;
       ++found) {
    const SeedSearchResult search =
        cli::search_seeds(target, seed_options, options.budget, no_progress);
    result.runs += search.runs;
    result.events += search.events;
    for (const SeedSearchResult::FaultCount& count : search.faults) result.faults += count.injected;
    seed_options.first_seed += search.runs;
    seed_options.max_seeds -= search.runs;
    if (!search.counterexample) return;
    add_signature(compute_failure_signature(target, *search.counterexample, options.budget),
                  result.signatures);
  }
}

ScenarioFailures collect_failures(const GeneratedScenario& generated,
                                  const ScenarioFuzzOptions& options) {
  ScenarioFailures result;
  result.generated = generated;
  const CheckTarget target =
      parse_target("generated", format_generated_scenario(generated, options.dialect), std::nullopt,
                   SearchKind::exact);
  collect_failures(target, options.runs, options, result);
  return result;
}

// Adds a fault only if the fault-free runs pass, since their violations would hide those that need
// the fault. The stream names are part of the seed: changing them changes every scenario.
ScenarioFailures generate_and_fuzz(std::uint64_t seed, const protocol::Dialect& dialect,
                                   const ScenarioFuzzOptions& options) {
  const sim::Random random(seed);
  GeneratedScenario generated = generate_scenario(random.stream("situation"), dialect);
  ScenarioFailures result = collect_failures(generated, options);
  if (!result.signatures.empty()) return result;
  generated.fault = generate_fault(random.stream("fault"));
  ScenarioFailures with_fault = collect_failures(generated, options);
  with_fault.runs += result.runs;
  with_fault.events += result.events;
  return with_fault;
}

// Returns the YAML of `file` with the checks of a generated scenario, so that the same failure has
// the same signature in both.
std::string load_with_default_checks(const std::string& file, const std::string& dialect) {
  scenario::Scenario scenario = scenario::load_text(scenario::read_file(file), file);
  const scenario::Scenario defaults = scenario::load_text(
      format_generated_scenario({.procedures = {{.from = "A", .to = "B"}},
                                 .has_client = !scenario.clients.sessions.empty(),
                                 .fault = {}},
                                dialect),
      "generated");
  scenario.checks = defaults.checks;
  scenario.expects = defaults.expects;
  scenario.dialects = defaults.dialects;
  return scenario::to_yaml(scenario);
}

using Reasons = std::set<std::string>;
// Maps a signature to the file that reproduces it.
using KnownCauses = std::map<Reasons, std::string>;

KnownCauses collect_known_causes(const ScenarioFuzzOptions& options, ProgressLine& progress_line) {
  KnownCauses known;
  for (const std::string& file : options.known_files) {
    progress_line.show_text("analyzing " + file);
    const CheckTarget target = parse_target(file, load_with_default_checks(file, options.dialect),
                                            std::nullopt, SearchKind::exact);
    ScenarioFailures result;
    collect_failures(target, kRunsPerKnownScenario, options, result);
    for (const FailureSignature& signature : result.signatures)
      known.emplace(signature.reasons, file);
  }
  return known;
}

// Removes the actors that take no part in the counterexample, if the failure still reproduces.
void remove_inactive_actors(const ScenarioFuzzOptions& options, FailureGroup& cause) {
  std::set<std::string> active_actors;
  for (const TimelineEvent& event : cause.signature.timeline.events)
    active_actors.insert(event.label.from);
  // This property covers the clients' keys, even those lost before a client accesses them.
  if (cause.signature.property == "no-lost-writes") active_actors.insert("clients");
  GeneratedScenario reduced = restrict_to_actors(cause.generated, active_actors);
  if (cause.signature.cost.faults == 0) reduced.fault.clear();
  if (reduced == cause.generated) return;
  ScenarioFailures result = collect_failures(reduced, options);
  const auto match =
      std::ranges::find(result.signatures, cause.signature.reasons, &FailureSignature::reasons);
  if (match == result.signatures.end()) return;
  cause.generated = std::move(reduced);
  cause.signature = std::move(*match);
}

class FailureCollector {
 public:
  void add(ScenarioFailures result, std::uint64_t seed, ScenarioFuzzResult& totals) {
    ++totals.scenario_count;
    totals.runs += result.runs;
    totals.events += result.events;
    totals.faults += result.faults;
    if (!result.signatures.empty()) ++totals.failing_scenarios;
    for (FailureSignature& signature : result.signatures) {
      FailureGroup& cause = causes_[signature.reasons];
      const bool first = cause.occurrences.empty();
      cause.occurrences.emplace(seed, describe_procedure_kinds(result.generated));
      if (!first && !(signature.cost < cause.signature.cost)) continue;
      cause.signature = std::move(signature);
      cause.generated = result.generated;
      cause.seed = seed;
    }
  }
  std::size_t size() const { return causes_.size(); }

  // Returns the distinct causes. A cause is merged into another if it has a superset of the other's
  // reasons and at least as many faults.
  std::vector<FailureGroup> merge_causes(const KnownCauses& known) {
    std::vector<FailureGroup> all, kept;
    for (auto& [reasons, cause] : causes_) all.push_back(std::move(cause));
    std::ranges::stable_sort(all, {},
                             [](const auto& group) { return group.signature.reasons.size(); });
    for (FailureGroup& cause : all) {
      const auto covers = [&](const Reasons& subset) {
        return std::ranges::includes(cause.signature.reasons, subset);
      };
      const auto match = std::ranges::find_if(kept, [&](const FailureGroup& other) {
        return covers(other.signature.reasons) &&
               other.signature.cost.faults <= cause.signature.cost.faults;
      });
      if (match != kept.end()) {
        match->occurrences.merge(cause.occurrences);
        continue;
      }
      for (const auto& [reasons, file] : known) {
        if (cause.known_file.empty() && covers(reasons)) cause.known_file = file;
      }
      kept.push_back(std::move(cause));
    }
    return kept;
  }

 private:
  std::map<Reasons, FailureGroup> causes_;
};

}  // namespace

ScenarioFuzzResult fuzz_scenarios(const ScenarioFuzzOptions& options, ProgressLine& progress_line) {
  const auto dialect = protocol::find_dialect(options.dialect);
  const KnownCauses known = collect_known_causes(options, progress_line);
  FailureCollector collector;
  sim::WorkerPool pool(options.threads);
  ScenarioFuzzResult totals;
  while (totals.stopped_by.empty()) {
    const std::uint64_t first = options.seed + totals.scenario_count;
    std::vector<ScenarioFailures> batch(
        std::min(kScenarioBatchSize, options.scenario_count - totals.scenario_count));
    pool.run(batch.size(), [&](std::size_t i) {
      if (!options.budget.exhausted()) batch[i] = generate_and_fuzz(first + i, *dialect, options);
      batch[i].complete = !options.budget.exhausted();
    });
    for (std::size_t i = 0; i < batch.size() && batch[i].complete; ++i) {
      collector.add(std::move(batch[i]), first + i, totals);
    }
    if (const auto stop_reason = options.budget.exhausted()) {
      totals.stopped_by = sim::to_text(*stop_reason);
      break;
    }
    if (totals.scenario_count == options.scenario_count) totals.stopped_by = "scenarios";
    progress_line.show_text(fmt::format("{}, {}", format_count(totals.scenario_count, "scenario"),
                                        format_count(collector.size(), "cause")));
  }
  totals.causes = collector.merge_causes(known);
  pool.run(totals.causes.size(), [&](std::size_t i) {
    if (totals.causes[i].known_file.empty()) remove_inactive_actors(options, totals.causes[i]);
  });
  std::ranges::stable_sort(totals.causes, [](const FailureGroup& a, const FailureGroup& b) {
    const bool fault_a = a.signature.cost.faults > 0, fault_b = b.signature.cost.faults > 0;
    return fault_a != fault_b ? fault_b : a.occurrences.size() > b.occurrences.size();
  });
  return totals;
}

}  // namespace slotlab::cli
