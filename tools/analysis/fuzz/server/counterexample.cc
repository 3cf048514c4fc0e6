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
  std::string text = {};           // The report prints this after "Replayed:", unless it is empty.
  Finding finding = {};            // set only if `status` is failed
};

sim::Severity get_severity(const sim::PropertyResult& violated) {
  return violated.severity.value_or(sim::Severity::permanent);
}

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
  constexpr const char* kCause = "counterexample of the model";
  Finding finding{};
  finding.signature = {
      .check = property.name, .severity = get_severity(property), .detail = kCause};
  finding.scenario = scenario;
  if (const std::optional<ViolationSummary>& summary = checked.violations[index]) {
    const char* why_known = "the scenario expects a violation";
    finding.violation = {summary->violation,
                         {.text = summary->cause, .mechanism = kCause, .entry = why_known}};
  }
  finding.trace = make_trace(target, checked, index);
  return finding;
}

// Replays the counterexample of each property, and fails at the first that the binary follows.
// Otherwise, the test passes only if no search and no replay was inconclusive.
CounterexampleTest replay_counterexamples(const CampaignOptions& options,
                                          const cluster::ServerBinaries& binaries,
                                          CheckTarget& target, CheckResult checked) {
  CounterexampleTest result{
      Status::passed,
      fmt::format("with the binary's rules ({}), the model has no {} counterexample",
                  target.dialect, sim::severity_name(options.fail_on))};
  for (std::size_t i = 0; i < checked.search.properties.size(); ++i) {
    const sim::PropertyResult& property = checked.search.properties[i];
    if (property.modality == sim::Modality::sometimes) continue;  // A goal has no counterexample.
    if (property.verdict == sim::Verdict::inconclusive)
      result = {Status::inconclusive, "the model does not decide " + property.name};
    if (property.verdict != sim::Verdict::violated || get_severity(property) < options.fail_on)
      continue;
    // The search varies the initial epochs and node IDs. The replay needs those of this run.
    CounterexampleTest test = replay_counterexample(
        find_run_target(target, checked, i), *property.run, binaries, options.budget.interrupt);
    if (test.status == Status::failed) {
      explain_violations(target, options.budget, checked);
      test.finding = make_model_finding(*options.scenario, target, checked, i);
      return test;
    }
    if (result.status == Status::passed || test.status == Status::inconclusive) result = test;
  }
  return result;
}

CheckResult search_quietly(CheckTarget& target, const CampaignOptions& options,
                           AnalysisContext context) {
  SearchOptions search;
  search.threads = options.threads;
  search.budget = options.budget;
  search.allow_bounded = true;
  context.on_violation = [](const sim::PropertyResult&) {};
  return check_target(target, search, context);
}

// A scenario states its expectations by dialect, which is the set of rules of a server version. If
// it expects a violation in any dialect, this measures the binary's rules, searches the model with
// them, and replays the counterexamples.
CounterexampleTest test_counterexamples(const CampaignOptions& options,
                                        const cluster::ServerBinaries& binaries,
                                        const AnalysisContext& context) {
  const scenario::Scenario& scenario = *options.scenario;
  const cluster::ServerBinary& binary = binaries.at("");  // the default binary
  constexpr auto kViolated = scenario::Expectation::violated;
  if (!contains(scenario.expects, kViolated, &scenario::ExpectSpec::expectation))
    return {Status::passed};
  if (!can_replay(scenario)) {
    const bool should_binary_fail = std::ranges::any_of(scenario.checks, [&](const auto& check) {
      return find_expectation(scenario, check, binary.dialect) == kViolated;
    });
    if (!should_binary_fail) return {Status::passed};
    return {Status::inconclusive, "nothing, because the model cannot run this scenario"};
  }
  const std::atomic<bool>* interrupt = options.budget.interrupt;
  context.on_progress("measuring the rules of " + binary.description());
  CheckTarget target = make_target(scenario, replay::measure_dialect(binary, interrupt).name);
  prune_bystanders(target);  // lets the search omit uninvolved nodes
  CounterexampleTest test =
      replay_counterexamples(options, binaries, target, search_quietly(target, options, context));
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

// Adds the result of the replay to that of the random runs.
CampaignResult add_replay_result(CampaignResult result, CounterexampleTest test) {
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

}  // namespace

CampaignResult fuzz_with_counterexample(const CampaignOptions& options, bool is_replay_first,
                                        const AnalysisContext& context) {
  if (is_replay_first) {
    const CounterexampleTest test = test_new_binary(options, context);
    // A failure makes random runs needless. A campaign without runs still describes the setup.
    CampaignOptions campaign = options;
    if (test.status == Status::failed) campaign.runs = 0;
    return add_replay_result(fuzz_servers(campaign, context), test);
  }
  CampaignResult result = fuzz_servers(options, context);
  if (result.status != Status::passed) return result;
  return add_replay_result(std::move(result), test_new_binary(options, context));
}

}  // namespace slotlab::fuzz::server
