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

// A search of the model with the measured rules of the default binary in `binaries`.
struct BinaryModel {
  BinaryModel(const CampaignOptions& options, const cluster::ServerBinaries& servers,
              AnalysisContext context)
      : binaries(servers), interrupt(options.budget.interrupt) {
    const cluster::ServerBinary& binary = binaries.at("");
    context.on_progress("measuring the rules of " + binary.description());
    target = make_target(*options.scenario, replay::measure_dialect(binary, interrupt).name);
    prune_bystanders(target);  // lets the search omit uninvolved nodes
    SearchOptions search;
    search.threads = options.threads;
    search.budget = options.budget;
    search.allow_bounded = true;
    context.on_violation = [](const sim::PropertyResult&) {};
    checked = check_target(target, search, context);
  }

  // Replays the counterexample of a property. Returns nullopt if it has none of at least
  // `severity`.
  std::optional<CounterexampleTest> test_property(std::size_t index, sim::Severity severity) {
    const sim::PropertyResult& property = checked.search.properties[index];
    if (property.modality == sim::Modality::sometimes) return std::nullopt;
    if (property.verdict == sim::Verdict::inconclusive)
      return CounterexampleTest{Status::inconclusive, "the model does not decide " + property.name};
    if (property.verdict != sim::Verdict::violated || get_severity(property) < severity)
      return std::nullopt;
    // The search varies the initial epochs and node IDs. The replay needs those of this run.
    return replay_counterexample(find_run_target(target, checked, index), *property.run, binaries,
                                 interrupt);
  }

  const cluster::ServerBinaries& binaries;
  const std::atomic<bool>* interrupt;
  CheckTarget target;
  CheckResult checked;
};

// Returns `failure`, unless the old binary may violate the same property at least as severely.
CounterexampleTest compare_with_old_binary(const CounterexampleTest& failure,
                                           const sim::PropertyResult& property, BinaryModel& old) {
  const auto index =
      find_index(old.checked.search.properties, property.name, &sim::PropertyResult::name);
  const auto test = index ? old.test_property(*index, get_severity(property)) : std::nullopt;
  if (!test || test->status == Status::passed) return failure;
  if (test->status == Status::failed)
    return {Status::passed, "both binaries follow the model's counterexample"};
  return {Status::inconclusive, "on the old binary, " + test->text};
}

// Replays the counterexample of each property, and fails at the first that only the new binary
// follows. Otherwise, the test passes only if no search and no replay was inconclusive.
CounterexampleTest replay_counterexamples(const CampaignOptions& options,
                                          const AnalysisContext& context) {
  BinaryModel model(options, options.binaries, context);
  std::optional<BinaryModel> old_model;  // searched only if needed
  CounterexampleTest result{
      Status::passed,
      fmt::format("with the binary's rules ({}), the model has no {} counterexample",
                  model.target.dialect, sim::severity_name(options.fail_on))};
  for (std::size_t i = 0; i < model.checked.search.properties.size(); ++i) {
    std::optional<CounterexampleTest> test = model.test_property(i, options.fail_on);
    if (!test) continue;
    if (test->status == Status::failed && !options.old_binaries.empty()) {
      if (!old_model) old_model.emplace(options, options.old_binaries, context);
      test = compare_with_old_binary(*test, model.checked.search.properties[i], *old_model);
    }
    if (test->status == Status::failed) {
      explain_violations(model.target, options.budget, model.checked);
      test->finding = make_model_finding(*options.scenario, model.target, model.checked, i);
      return *test;
    }
    if (result.status == Status::passed || test->status == Status::inconclusive) result = *test;
  }
  return result;
}

// A scenario states its expectations by dialect, which is the set of rules of a server version. If
// it expects a violation in any dialect, this replays the model's counterexamples.
CounterexampleTest test_new_binary(const CampaignOptions& options, const AnalysisContext& context) {
  const scenario::Scenario& scenario = *options.scenario;
  const cluster::ServerBinary& binary = options.binaries.at("");  // the default binary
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
  CounterexampleTest test = replay_counterexamples(options, context);
  if (options.budget.interrupt != nullptr && *options.budget.interrupt) throw os::Interrupted();
  return test;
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
