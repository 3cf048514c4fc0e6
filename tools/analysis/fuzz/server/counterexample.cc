#include "tools/analysis/fuzz/server/counterexample.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "sim/os/clock.h"
#include "sim/os/pinned_workers.h"
#include "tools/analysis/cause/run_summary.h"
#include "tools/analysis/check/continuation.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/replay/confirmation.h"
#include "tools/analysis/replay/probes.h"

namespace slotlab::fuzz::server {
namespace {

constexpr std::size_t kMaxContinuedEvents = 300;  // the events replayed after a counterexample

struct CounterexampleTest {
  Status status = Status::passed;  // failed: a binary has the violation
  std::string text = {};           // what was replayed, for the report; may be empty
  Finding finding = {};            // set only if `status` is failed
};

bool can_replay(const scenario::Scenario& scenario) {
  if (scenario.script) return false;
  try {
    replay::require_replayable(make_target(scenario));
    return true;
  } catch (const InputError&) {
    return false;
  }
}

// Extends `run` until the model is quiescent, so that a binary has time to recover, and replays it.
CounterexampleTest replay_counterexample(const CheckTarget& target, const sim::Run& run,
                                         const cluster::ServerBinaries& binaries,
                                         const std::atomic<bool>* interrupt) {
  Continuation continuation(target);  // executes the model, and can choose its next events
  std::vector<sim::Action> actions = run.actions;
  for (const sim::Action action : actions) continuation.take(action);
  while (actions.size() < run.actions.size() + kMaxContinuedEvents) {
    const std::optional<sim::Action> next = continuation.choose_action(/*is_fair_only=*/true);
    if (!next) break;
    continuation.take(actions.emplace_back(*next));
  }
  replay::ReplayResult result;
  os::run_pinned_workers(1, [&](unsigned) {  // simulated servers are much faster on one core
    result = replay::replay_on_servers(*target.scenario, continuation.space().system(), actions,
                                       binaries.at(""),
                                       {.named_binaries = binaries, .interrupt = interrupt});
  });
  const std::string events = format_count(run.actions.size(), "event");
  if (result.status == replay::ReplayStatus::confirmed) {
    const std::size_t more = actions.size() - run.actions.size();
    const char* end = more < kMaxContinuedEvents ? " until the cluster is quiescent" : "";
    return {Status::failed,
            fmt::format("the binary takes the {} of the model's counterexample, and {} more{}, "
                        "without recovering",
                        events, more, end)};
  }
  if (result.status == replay::ReplayStatus::inconclusive) {
    return {Status::inconclusive,
            "the model's counterexample cannot be replayed: " + result.reason};
  }
  const replay::Difference& found = result.difference;
  const std::string difference =
      fmt::format("at event {} ({}), node {}, {}: {} in the model, {} on the binary", result.event,
                  result.label.text(), found.node, found.field.name, found.model, found.server);
  // The binary avoids the violation only if it differs from the model within the counterexample. A
  // difference in the initial state (event 0) or afterwards, or a failed process, proves nothing.
  const bool differs_in_counterexample = result.event >= 1 && result.event <= run.actions.size();
  if (!differs_in_counterexample || found.field.kind == replay::FieldKind::crash) {
    return {Status::inconclusive,
            fmt::format("the replay of the model's counterexample of {} does not tell whether the "
                        "binary recovers: {}",
                        events, difference)};
  }
  return {Status::passed, "the binary does not follow the model's counterexample: " + difference};
}

// Describes the violation of the property at `index`. REQUIRES: explain_violations() has run.
Finding make_model_finding(const scenario::Scenario& scenario, const CheckTarget& target,
                           const CheckResult& checked, std::size_t index) {
  const sim::PropertyResult& property = checked.search.properties[index];
  const sim::Severity severity = property.severity.value_or(sim::Severity::permanent);
  Finding finding{};
  finding.signature = {property.name, severity, "counterexample of the model", {}};
  finding.scenario = scenario;
  if (const std::optional<ViolationSummary>& summary = checked.violations[index]) {
    finding.violation = summary->violation;
    finding.cause = {.text = summary->cause,
                     .signature = finding.signature.detail,
                     .entry = "the scenario expects a violation"};
  }
  const char* driver = property.found_by == sim::SearchStage::exhaustive ? "exhaustive" : "bounded";
  finding.trace =
      make_trace(find_run_target(target, checked, index), driver, *checked.timelines[index]);
  finding.trace.property = property.name;
  return finding;
}

// Checks the scenario on the model with the binary's rules, and replays each counterexample until
// the binary follows one. An inconclusive result outweighs a later pass.
CounterexampleTest test_counterexamples(const CampaignOptions& options,
                                        const cluster::ServerBinaries& binaries,
                                        const AnalysisContext& context) {
  const scenario::Scenario& scenario = *options.scenario;
  const cluster::ServerBinary& binary = binaries.at("");  // the default binary
  constexpr auto kViolated = scenario::Expectation::violated;
  if (!std::ranges::count(scenario.expects, kViolated, &scenario::ExpectSpec::expectation))
    return {};
  if (!can_replay(scenario)) {  // that matters only if this binary is expected to fail
    for (const scenario::CheckSpec& check : scenario.checks) {
      if (find_expectation(scenario, check, binary.dialect) != kViolated) continue;
      return {Status::inconclusive, "nothing, because the model cannot run this scenario"};
    }
    return {};
  }
  const std::atomic<bool>* interrupt = options.budget.interrupt;
  context.on_progress("measuring the rules of " + binary.description());
  CheckTarget target = make_target(scenario, replay::measure_dialect(binary, interrupt).name);
  prune_bystanders(target);  // lets the search omit uninvolved nodes
  SearchOptions search;
  search.threads = options.threads;
  search.budget = options.budget;
  search.allow_bounded = true;
  AnalysisContext quiet = context;
  quiet.on_violation = [](const sim::PropertyResult&) {};
  CheckResult checked = check_target(target, search, quiet);
  CounterexampleTest test{
      .text = fmt::format("with the binary's rules ({}), the model has no {} counterexample",
                          target.dialect, sim::severity_name(options.fail_on))};
  for (std::size_t i = 0; i < checked.search.properties.size(); ++i) {
    const sim::PropertyResult& property = checked.search.properties[i];
    if (property.modality == sim::Modality::sometimes) continue;  // a goal has no counterexample
    if (property.verdict == sim::Verdict::inconclusive) {
      test = {Status::inconclusive, "the model does not decide " + property.name};
    }
    const sim::Severity severity = property.severity.value_or(sim::Severity::permanent);
    if (property.verdict != sim::Verdict::violated || severity < options.fail_on) continue;
    const CheckTarget& origin = find_run_target(target, checked, i);  // with the run's epochs, IDs
    CounterexampleTest replayed = replay_counterexample(origin, *property.run, binaries, interrupt);
    if (replayed.status == Status::passed && test.status == Status::inconclusive) continue;
    test = std::move(replayed);
    if (test.status != Status::failed) continue;
    explain_violations(target, options.budget, checked);
    test.finding = make_model_finding(scenario, target, checked, i);
    break;
  }
  if (interrupt != nullptr && *interrupt) throw os::Interrupted();
  return test;
}

// Like test_counterexamples(), but a violation that the old binary also has is not a failure.
CounterexampleTest test_new_binary(const CampaignOptions& options, const AnalysisContext& context) {
  CounterexampleTest test = test_counterexamples(options, options.binaries, context);
  if (test.status != Status::failed || options.old_binaries.empty()) return test;
  const CounterexampleTest old = test_counterexamples(options, options.old_binaries, context);
  if (old.status == Status::inconclusive) return {old.status, "on the old binary, " + old.text};
  if (old.status == Status::passed || old.finding.signature != test.finding.signature) return test;
  return {Status::passed, "both binaries follow the model's counterexample"};
}

}  // namespace

CampaignResult fuzz_with_counterexample(const CampaignOptions& options, bool is_replay_first,
                                        const AnalysisContext& context) {
  CounterexampleTest test;
  if (is_replay_first) test = test_new_binary(options, context);
  CampaignOptions remaining = options;
  if (test.status == Status::failed) remaining.runs = 0;  // skip the random runs
  CampaignResult result = fuzz_servers(remaining, context);
  if (!is_replay_first && result.status == Status::passed) test = test_new_binary(options, context);
  // An inconclusive replay is not reported if the random runs have found a violation.
  if (test.status == Status::inconclusive && !result.findings.empty()) return result;
  result.counterexample = test.text;
  if (test.status == Status::failed) {
    result.findings.push_back(std::move(test.finding));
    result.status = Status::failed;
  } else if (test.status == Status::inconclusive && result.status == Status::passed) {
    result.status = Status::inconclusive;
    result.coverage_gap = "the violation that the scenario expects was not ruled out";
  }
  return result;
}

}  // namespace slotlab::fuzz::server
