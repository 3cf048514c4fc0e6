// Implements fuzz_generated_scenarios(). Workers shrink and classify the failures of each scenario,
// and the failures of all scenarios are then grouped by signature.
#include <algorithm>
#include <set>

#include "sim/parallel/batch.h"
#include "tools/analysis/fuzz/fuzz.h"
#include "tools/analysis/fuzz/make_result.h"
#include "tools/analysis/fuzz/scenario_generator.h"

namespace slotlab::fuzz {
namespace {

constexpr std::size_t kMaxFailuresPerScenario = 4;
constexpr std::uint64_t kRunsPerKnownScenario = 128;

// Ignores the time limit: a partly shrunk run can have another signature, which would make a known
// violation appear new.
void shrink_and_classify(const CheckTarget& target, const sim::Budget& budget, Failure& failure) {
  ShrinkResult shrunk =
      shrink_locally(target, failure.run, failure.property, {.interrupt = budget.interrupt});
  failure.run = std::move(shrunk.run);
  failure.shrunk = shrunk.summary;
  failure.signature = compute_failure_signature(target, failure.run, failure.property);
}

// Returns shrunk failures, smallest first. Continues after the first one, because later runs may
// reveal other causes. Runs on the calling thread.
SeedResults collect_failures(const scenario::Scenario& scenario, RunOptions options) {
  const CheckTarget target = make_target(scenario);
  options.seed = 1;
  options.threads = 1;
  SeedResults total;
  while (options.runs > 0 && total.failures.size() < kMaxFailuresPerScenario && !total.stopped_by) {
    const SeedResults results = search_seeds(target, options);
    options.seed += results.statistics.runs;
    options.runs -= results.statistics.runs;
    total.add(results);
  }
  for (Failure& failure : total.failures) shrink_and_classify(target, options.budget, failure);
  std::ranges::stable_sort(total.failures, {},
                           [](const Failure& failure) { return failure.shrunk.after; });
  return total;
}

// Adds a fault only if the fault-free runs pass, since their violations would hide those that need
// the fault.
SeedResults generate_and_fuzz(std::uint64_t seed, const std::string& dialect,
                              const RunOptions& options) {
  SeedResults results;
  for (const bool with_fault : {false, true}) {
    const GeneratedScenario generated = generate_scenario(seed, dialect, with_fault);
    results.add(collect_failures(make_scenario(generated), options));
    for (Failure& failure : results.failures) {
      failure.seed = seed;
      failure.has_fault_rule = with_fault;
    }
    if (!results.failures.empty()) break;
  }
  results.statistics.scenarios = results.statistics.runs > 0 ? 1 : 0;
  return results;
}

// Maps a signature to the file that reproduces it.
using KnownSignatures = std::map<FailureSignature, std::string>;

// Checks the known scenarios like generated ones, so that equal failures get equal signatures.
KnownSignatures collect_known_signatures(const GeneratorOptions& generator, RunOptions options,
                                         const AnalysisContext& context) {
  options.runs = kRunsPerKnownScenario;
  KnownSignatures known;
  for (scenario::Scenario scenario : generator.known) {
    context.on_progress("analyzing " + scenario.file);
    scenario.dialects = {{generator.dialect, {}}};
    set_default_checks(scenario);
    const SeedResults results = collect_failures(scenario, options);
    for (const Failure& failure : results.failures) known.emplace(failure.signature, scenario.file);
  }
  return known;
}

struct FailureGroup {
  Failure smallest;
  std::set<std::uint64_t> seeds = {};
};

// Groups failures by signature. A group is merged into another if its signature is a superset of
// the other's and it needs at least as many faults.
std::vector<FailureGroup> group_failures(std::vector<Failure> failures) {
  std::ranges::stable_sort(failures, [](const Failure& a, const Failure& b) {
    if (a.signature.size() != b.signature.size()) return a.signature.size() < b.signature.size();
    return std::tie(a.signature, a.shrunk.after) < std::tie(b.signature, b.shrunk.after);
  });
  std::vector<FailureGroup> groups;
  for (auto failure = failures.begin(); failure != failures.end();) {
    const Failure& smallest = *failure;
    auto group = std::ranges::find_if(groups, [&](const FailureGroup& other) {
      return std::ranges::includes(smallest.signature, other.smallest.signature) &&
             other.smallest.shrunk.after.faults <= smallest.shrunk.after.faults;
    });
    if (group == groups.end()) group = groups.insert(group, FailureGroup{.smallest = smallest});
    for (; failure != failures.end() && failure->signature == smallest.signature; ++failure) {
      group->seeds.insert(failure->seed);
    }
  }
  return groups;
}

// Removes the actors and the fault that the run does not use, if the failure still reproduces.
void shrink_scenario(const RunOptions& options, GeneratedScenario& generated, Failure& failure) {
  const CheckTarget target = make_target(make_scenario(generated));
  const Timeline timeline = make_timeline(target.system, failure.run);
  std::set<std::string> active_actors;
  for (const TimelineEvent& event : timeline.events) active_actors.insert(event.label.from);
  GeneratedScenario reduced = restrict_to_actors(generated, active_actors);
  // This property covers the client's keys, even those lost before the client accesses them.
  if (target.properties[failure.property].name == "no-lost-writes") reduced.has_client = true;
  if (failure.shrunk.after.faults == 0) reduced.fault.reset();
  if (reduced == generated) return;
  SeedResults results = collect_failures(make_scenario(reduced), options);
  const auto match = std::ranges::find(results.failures, failure.signature, &Failure::signature);
  if (match == results.failures.end()) return;
  generated = std::move(reduced);
  failure = std::move(*match);
}

Finding make_group_finding(const FailureGroup& group, const std::string& dialect,
                           const KnownSignatures& known, const RunOptions& options) {
  Failure failure = group.smallest;
  GeneratedScenario generated = generate_scenario(failure.seed, dialect, failure.has_fault_rule);
  const auto match = std::ranges::find_if(known, [&](const auto& entry) {
    return std::ranges::includes(failure.signature, entry.first);
  });
  if (match == known.end()) shrink_scenario(options, generated, failure);
  scenario::Scenario scenario = make_scenario(generated);
  Finding finding = make_finding(make_target(scenario), failure.run, failure.property);
  finding.seed = group.smallest.seed;
  finding.shrunk = failure.shrunk;
  finding.signature = failure.signature;
  if (match != known.end()) finding.known_file = match->second;
  for (const std::uint64_t seed : group.seeds) {
    finding.occurrences[seed] = describe_procedure_kinds(generate_scenario(seed, dialect, false));
  }
  scenario.checks = {scenario.checks[failure.property]};
  scenario.expects = {{.check = scenario.checks.front().property,
                       .dialect = {},
                       .expectation = scenario::Expectation::violated}};
  finding.scenario = std::move(scenario);
  return finding;
}

// Takes the assumptions from a sample scenario that has keys, a replica and a crash.
FuzzResult make_generator_result(const std::string& dialect) {
  const GeneratedScenario sample{
      .dialect = dialect,
      .procedures = {{.kind = ProcedureKind::fix, .from = "A", .to = "B"},
                     {.kind = ProcedureKind::failover, .from = "A", .to = "A1"}},
      .has_client = true,
      .fault = sim::FaultKind::crash};
  FuzzResult result = make_result(make_target(make_scenario(sample)));
  result.title = "Random combinations of cluster operations";
  // The generator varies the order of the epochs.
  std::erase_if(result.assumptions,
                [](const auto& assumption) { return assumption.name == "initial-order"; });
  for (scenario::Assumption& assumption : result.assumptions) {
    if (assumption.name == "election-bound") assumption.text = "a few elections per run";
  }
  result.assumptions.push_back({"generated", "at most 4 masters, 3 operations and 1 fault"});
  return result;
}

}  // namespace

FuzzResult fuzz_generated_scenarios(const GeneratorOptions& generator, const RunOptions& options,
                                    const AnalysisContext& context) {
  require_dialect(generator.dialect);
  const KnownSignatures known = collect_known_signatures(generator, options, context);
  const SeedResults seeds = run_seed_loop(
      {.first_seed = options.seed,
       .seed_count = generator.scenario_count,
       .threads = options.threads,
       .budget = options.budget},
      [&](std::uint64_t seed) { return generate_and_fuzz(seed, generator.dialect, options); },
      context);

  const std::vector<FailureGroup> groups = group_failures(seeds.failures);
  FuzzResult result = make_generator_result(generator.dialect);
  const sim::Workers workers{.threads = options.threads, .ranks = context.communicator};
  result.findings = sim::run_local_batch(workers, groups.size(), [&](std::size_t i) {
    return make_group_finding(groups[i], generator.dialect, known, options);
  });
  std::ranges::stable_sort(result.findings, [](const Finding& a, const Finding& b) {
    const std::uint64_t faults_a = a.shrunk->after.faults, faults_b = b.shrunk->after.faults;
    return faults_a != faults_b ? faults_a < faults_b : a.occurrences.size() > b.occurrences.size();
  });
  finish_random_search(seeds, options, result);
  return result;
}

}  // namespace slotlab::fuzz
