#include "tools/analysis/frequency/ordinary_run.h"

#include <fmt/format.h>

#include "models/operator/operator.h"
#include "models/properties/violation_text.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/server_options.h"
#include "sim/parallel/batch.h"
#include "sim/time/time_text.h"
#include "tools/analysis/cause/model_history.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/cluster/run/execution.h"

namespace slotlab::frequency {
namespace {

using run::PlannedFault;
using run::RunOutcome;

// A run starts at a random point of this period, in which each node pings all others.
constexpr sim::Duration kHeartbeatRound = sim::seconds(6);

// A rule in one of its windows. Its `offset` is the time for which that is open.
using OpenWindow = PlannedFault;

// A window closes when the command that completes its last step is sent.
sim::Duration measure_window(const OpenWindow& open, const RunOutcome& without_faults,
                             sim::Duration end) {
  if (!open.rule.window) return end;
  const auto& times = without_faults.step_times.at(open.rule.window->operator_name);
  if (open.window.first >= times.size() || open.window.first > open.window.last) return {};
  if (open.window.last + 1 < times.size()) end = times[open.window.last].last_command;
  return {end.us - std::min(end, times[open.window.first].start).us};
}

// Returns the windows of each fault. For a range of slots, a scenario lists a fault once for each
// slot, but the question is about a single one.
std::vector<std::vector<OpenWindow>> list_windows(const TimedScenario& timed) {
  std::vector<std::vector<OpenWindow>> faults;
  for (const scenario::FaultSpec& rule : run::list_fault_rules(timed.scenario())) {
    scenario::FaultSpec previous = faults.empty() ? rule : faults.back().back().rule;
    const bool may_repeat = timed.slots_in_a_row() > 1 && previous.window != rule.window;
    previous.window = rule.window;
    if (!may_repeat || previous != rule) faults.emplace_back();
    if (!rule.window) faults.back().push_back({rule});
    for (const sim::Window window :
         rule.window ? timed.resolve(*rule.window) : std::vector<sim::Window>())
      faults.back().push_back({rule, window});
  }
  return faults;
}

std::string describe_planned_fault(const scenario::Scenario& scenario, const PlannedFault& fault) {
  std::string origin = "the start";
  if (fault.window.first > 0) {
    const oper::Plan& steps = scenario.get_operator(fault.rule.window->operator_name).steps;
    origin = "step " + steps[fault.window.first - 1].label.value;
  }
  return fmt::format("{}, {} after {}", scenario::format_fault_name(fault.rule),
                     sim::to_text(fault.offset), origin);
}

// Selects the instants of the faults, and records them and their windows in `run`.
std::vector<PlannedFault> plan_faults(const TimedScenario& timed, const RunOutcome& without_faults,
                                      sim::Random random, OrdinaryRun& run) {
  const scenario::TimeRange tail = timed.scenario().timing.get(scenario::Delay::after_last_step);
  const sim::Duration end = without_faults.duration + run::sample_uniformly(random, tail);
  std::vector<PlannedFault> plan;
  for (std::vector<OpenWindow>& windows : list_windows(timed)) {
    sim::Duration total;
    for (OpenWindow& open : windows) {
      open.offset = measure_window(open, without_faults, end);
      total = total + open.offset;
    }
    run.window = std::max(run.window, total);
    if (total.us == 0) run.lacks_fault = true;
    for (auto n = random.between(1, windows[0].rule.max_count); n > 0 && total.us > 0; --n) {
      std::uint64_t instant = random.below(total.us);
      auto open = windows.begin();
      for (; instant >= open->offset.us; ++open) instant -= open->offset.us;
      plan.push_back({open->rule, open->window, {instant}});
      run.faults.push_back(describe_planned_fault(timed.scenario(), plan.back()));
    }
  }
  return plan;
}

// Whether a running replica still follows a master that is down and has slots, and each of `slots`
// has a claimant if the nodes that are down count too.
bool awaits_manual_failover(cluster::Cluster& cluster, protocol::SlotRanges slots) {
  const properties::ClusterSnapshot all = cluster.snapshot();
  for (const properties::NodeSnapshot& node : all.nodes)
    if (node.view) slots = subtract_ranges(slots, node.view->myself().slots);
  return slots.empty() && std::ranges::any_of(all.nodes, [&](const auto& node) {
           if (node.status != sim::Status::up || !node.view) return false;
           const protocol::NodeLine* const master =
               node.view->find_node(node.view->myself().master_id);
           return master && !master->slots.empty() &&
                  cluster::is_unavailable_peer(cluster, *master);
         });
}

bool is_loss_of_data(const properties::Violation& violation) {
  return classify_damage(violation) == Damage::writes ||
         (!violation.key.empty() && violation.kind != properties::Violation::Kind::unreadable_key);
}

struct StartedCluster {
  scenario::Scenario scenario;          // with its epochs and IDs
  scenario::CompiledScenario compiled;  // supplies the operators and clients
  ClusterSource restore;
  bool adds_latency = false;
};

const oper::Operator& get_operator(const run::Execution& execution, sim::ActorId id) {
  return dynamic_cast<const oper::Operator&>(execution.actors().actor(id));
}

// Operators that wait for no other can meet in any way. The one that takes longest on its own
// starts at once, and each other at a random instant of that time. `prepare` returns the initial
// cluster.
std::map<std::string, sim::Duration> plan_starts(const StartedCluster& started,
                                                 const std::function<cluster::Cluster&()>& prepare,
                                                 run::RunRequest request) {
  const std::vector<scenario::OperatorSpec>& operators = started.scenario.operators;
  std::map<std::string, sim::Duration> starts, lengths;
  for (const std::string& name : list_independent_operators(started.scenario))
    starts[name] = scenario::kMaxScriptDuration;  // not within the runs below
  if (starts.size() < 2) return {};
  for (std::size_t i = 0; i < operators.size(); ++i) {
    request.ordinary->starts = starts;
    if (request.ordinary->starts.erase(operators[i].name.value) == 0) continue;
    run::RunContext context(started.scenario, started.compiled, prepare(), request);
    run::Execution execution(context, sim::World(started.compiled.system));
    const oper::Operator& alone = get_operator(execution, started.compiled.roles->operators[i]);
    execution.start();
    context.advance(context.node_timeout(), [&] { return !alone.is_running(); });
    lengths[operators[i].name.value] = context.elapsed();
  }
  const auto [longest, length] =
      *std::ranges::max_element(lengths, {}, [](const auto& each) { return each.second; });
  starts.erase(longest);
  sim::Random random = sim::Random(request.seed).stream("starts");
  for (auto& [name, start] : starts) start = {random.between(0, length.us)};
  return starts;
}

RecordedRun run_seed(const TimedScenario& timed, const Backend& backend, std::uint64_t seed,
                     bool records) {
  const sim::Random random(seed);
  const scenario::Scenario scenario = timed.shuffle(random.stream("order"));
  const StartedCluster started{scenario,
                               scenario::build(scenario::replace_dialects_with_binaries(scenario)),
                               backend.start(scenario, seed), backend.server.empty()};
  const sim::World actors(started.compiled.system);
  const auto prepare = [&]() -> cluster::Cluster& {
    cluster::Cluster& nodes = started.restore();
    if (run::has_stable_start(scenario, nodes))
      nodes.advance({random.stream("age").below(kHeartbeatRound.us)});
    return nodes;
  };
  run::RunRequest request{.seed = seed, .records = records, .ordinary = {{started.adds_latency}}};
  request.ordinary->starts = plan_starts(started, prepare, request);
  OrdinaryRun run{.seed = seed};
  if (!run::list_fault_rules(scenario).empty()) {
    run::RunContext context(scenario, started.compiled, prepare(), request);
    run::Execution execution(context, actors);
    execution.start();
    execution.finish_work();
    const RunOutcome without_faults = execution.summarize();
    request.ordinary->faults = plan_faults(timed, without_faults, random.stream("instants"), run);
    if (!scenario.operators.empty()) {
      const auto& times = without_faults.step_times.at(scenario.operators.front().name.value);
      for (std::size_t i = 1; i < times.size(); ++i)
        run.step_lengths.push_back({times[i].start.us - times[i - 1].start.us});
    }
  }
  run::RunContext context(scenario, started.compiled, prepare(), request);
  run::Execution execution(context, actors);
  execution.start();
  execution.finish_work();
  const std::optional<cluster::Evidence> end = execution.observe_end();
  const RunOutcome outcome = execution.judge(end);
  for (const PlannedFault& fault : request.ordinary->faults) {
    const std::string name = scenario::format_fault_name(fault.rule);
    if (!outcome.achieved.contains({run::Goal::fault_injected, name})) run.lacks_fault = true;
  }
  run.is_finished = std::ranges::all_of(started.compiled.roles->operators, [&](sim::ActorId id) {
    return get_operator(execution, id).is_done();
  });
  RecordedRun result{add_verdict(std::move(run), context, outcome, end)};
  if (records && result.violation)
    context.trace({sim::EventKind::step, "monitor"},
                  "in the end, " + format_violation(*result.violation));
  result.start = {context.cluster.now().us - context.elapsed().us};
  for (const sim::TraceEvent& event : context.events())
    result.events.emplace_back(event).at->us -= result.start.us;
  return result;
}

std::unique_ptr<cluster::SimulatedCluster> start_model_nodes(scenario::Scenario scenario,
                                                             std::uint64_t seed,
                                                             sim::StepObserver observer = {}) {
  const cluster::ClusterOptions options{.seed = seed,
                                        .slots = scenario::named_slots(scenario),
                                        .settle = false,
                                        .observer = std::move(observer),
                                        .latency = scenario.timing.get(scenario::Delay::latency),
                                        .delivers_sent_data = true,
                                        .keeps_time = true};
  scenario.clients = {};  // The run drives them from outside, as it does on binaries.
  scenario.checks.clear();
  scenario.servers.require_full_coverage = cluster::needs_full_coverage(scenario);
  return std::make_unique<cluster::SimulatedCluster>(scenario, options);
}

}  // namespace

Backend make_model_backend() {
  return {[](const scenario::Scenario& scenario, std::uint64_t seed) -> ClusterSource {
    return [scenario, seed,
            nodes = std::shared_ptr<cluster::Cluster>()]() mutable -> cluster::Cluster& {
      nodes = start_model_nodes(scenario, seed);
      return *nodes;
    };
  }};
}

Damage classify_damage(const properties::Violation& violation) {
  if (violation.severity != sim::Severity::permanent)
    return violation.is_documented_loss() ? Damage::documented_loss : Damage::none;
  const std::string& name = violation.detected_by();
  if (name == properties::kSlotHasOwner) return Damage::lost;
  if (name == properties::kViewsAgree) return Damage::split;
  if (name == properties::kNoUndoneFailover) return Damage::writes;
  return violation.key.empty() ? Damage::other : Damage::keys;
}

// The monitor also makes checks that a scenario with its own properties has not asked for.
OrdinaryRun add_verdict(OrdinaryRun run, const run::RunContext& context, RunOutcome outcome,
                        const std::optional<cluster::Evidence>& end) {
  const auto add = [&](const run::RunViolation& violation) {
    const bool is_asked =
        scenario::has_default_checks(context.scenario) || violation.is_server_failure() ||
        contains(context.scenario.checks, violation.property, &scenario::CheckSpec::name);
    if (!is_asked || classify_damage(violation) <= run.damage) return;
    run.damage = classify_damage(violation);
    run.violation = violation;
  };
  const auto& failures = context.cluster.failures();
  if (!failures.empty())
    outcome.violations = {{cluster::describe_server_failure(failures.front())}};
  std::ranges::for_each(outcome.violations, add);
  if (run.damage < Damage::other) {
    if (!outcome.is_complete) run.unchecked = *outcome.unchecked.begin();
  } else if (end && failures.empty() && !is_loss_of_data(*run.violation) &&
             awaits_manual_failover(context.cluster, end->task.slots)) {
    run.damage = Damage::unavailable;  // unless data is lost too, which `outcome` omits
    for (const properties::Violation& each : judge_end_state(*end).violations)
      if (is_loss_of_data(each)) add({each});
  }
  return run;
}

OrdinaryRun run_ordinary(const TimedScenario& timed, const Backend& backend, std::uint64_t seed) {
  return run_seed(timed, backend, seed, /*records=*/false);
}

RecordedRun record_ordinary(const TimedScenario& timed, Backend backend, std::uint64_t seed) {
  RecordedRun run;
  if (!backend.server.empty()) {
    sim::run_pinned([&] { run = run_seed(timed, backend, seed, /*records=*/true); });
    return run;
  }
  // These belong to the last start of the nodes, which is the run with the faults.
  std::unique_ptr<cluster::SimulatedCluster> nodes;
  std::optional<sim::World> initial;
  cause::History changes;
  std::size_t events = 0;
  const auto record = [&](const sim::World&, const sim::RunStep& step) {
    for (const cause::RecordedReason& each : cause::list_event_reasons(step.event, ++events))
      changes.emplace_back(each).time = step.at;
  };
  backend.start = [&](const scenario::Scenario& scenario, std::uint64_t) -> ClusterSource {
    return [&, scenario]() -> cluster::Cluster& {
      nodes = start_model_nodes(scenario, seed, record);
      initial = nodes->world();
      changes.clear();
      return *nodes;
    };
  };
  run = run_seed(timed, backend, seed, /*records=*/true);
  if (run.unchecked.empty()) run.unchecked = nodes->describe_membership_change();
  std::vector<sim::TraceEvent> shown;
  for (const cause::RecordedReason& each : changes) {
    const bool is_other_key =
        !each.keys.empty() && (!run.violation || !contains(each.keys, run.violation->key));
    const std::string text = is_other_key || each.time < run.start ? "" : describe_change(each);
    const sim::Instant time{each.time.us - run.start.us};
    if (text.empty() || (!shown.empty() && shown.back().label == text))
      continue;  // as for each heartbeat
    shown.push_back({time, {sim::EventKind::step, each.node}, text});
  }
  run.events.insert(run.events.end() - (run.violation ? 1 : 0), shown.begin(), shown.end());
  std::ranges::stable_sort(run.events, {}, &sim::TraceEvent::at);
  if (!run.violation) return run;
  const auto slot = nodes->roles()->slots.find_class(cause::select_slot(*run.violation));
  auto history =
      slot ? cause::list_initial_reasons(*nodes->roles(), *initial, *slot) : cause::History();
  append_range(history, changes);
  const cause::Chain chain = cause::find_chain(history, *run.violation);
  if (!chain.kinds.empty()) run.cause = describe_chain(chain);
  return run;
}

}  // namespace slotlab::frequency
