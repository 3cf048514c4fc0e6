#include "tools/check/timed/ordinary_run.h"

#include <fmt/format.h>

#include "models/operator/operator.h"
#include "models/properties/violation_text.h"
#include "models/protocol/node_names.h"
#include "models/protocol/reason_text.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/ranges.h"
#include "models/scenario/server_options.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/parallel/batch.h"
#include "sim/time/time_text.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/model_history.h"
#include "tools/check/explanation/story.h"
#include "tools/check/timed/recorded_plan.h"
#include "tools/check/timed/run_story.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/cluster/run/execution.h"

namespace slotlab::timed {
namespace {

using run::PlannedFault;
using run::RunOutcome;

// A run starts at a random point of this period, in which each node pings all others.
constexpr sim::Duration kHeartbeatRound = sim::seconds(6);

// A fault of the operators cannot occur once they have ended.
sim::PhaseTimes find_phase_times(const scenario::FaultSpec& rule, const RunOutcome& known,
                                 sim::Duration end) {
  static constexpr std::array kOnlyPhase = {sim::Duration()};
  const auto is_operator = [&](const auto& name) { return known.last_steps.contains(name.value); };
  if (scenario::fault_syntax(rule.kind).targets_operators() && !rule.actors.empty() &&
      std::ranges::all_of(rule.actors, is_operator)) {
    const auto get_end = [&](const auto& name) { return known.last_steps.at(name.value); };
    end = std::min(end, std::ranges::max(std::views::transform(rule.actors, get_end)));
  }
  if (!rule.window) return {kOnlyPhase, end};
  return {known.step_times.at(rule.window->operator_name), end};
}

std::string describe_planned_fault(const scenario::Scenario& scenario, PlannedFault fault,
                                   const RunOutcome& outcome) {
  std::string origin = "the start";
  if (fault.window.first > 0 && !fault.rule.window) {
    const std::string& name = scenario.operators.front().name.value;
    const std::vector<sim::Duration>& times = outcome.step_times.at(name);
    fault.offset = fault.offset + (fault.window.first < times.size() ? times[fault.window.first]
                                                                     : outcome.last_steps.at(name));
  } else if (fault.window.first > 0) {
    const oper::Plan& steps = scenario.get_operator(fault.rule.window->operator_name).steps;
    origin = "step " + steps[fault.window.first - 1].label.value;
  }
  return fmt::format("{}, {} after {}", scenario::format_fault_name(fault.rule),
                     sim::to_text(fault.offset), origin);
}

// Selects the instants of those `faults` whose windows open in `known`, a run without them, and
// removes them from that list. Records their windows in `run`.
std::vector<PlannedFault> plan_faults(const TimedScenario& timed, const RunOutcome& known,
                                      std::vector<scenario::FaultSpec>& faults, sim::Random& random,
                                      OrdinaryRun& run) {
  const scenario::TimeRange tail = timed.scenario().timing.get(scenario::Delay::after_last_step);
  const sim::Duration end = known.duration + run::sample_uniformly(random, tail);
  std::vector<PlannedFault> plan;
  for (const scenario::FaultSpec& rule : std::exchange(faults, {})) {
    const std::vector<sim::Window> windows =
        rule.window ? timed.resolve(*rule.window) : std::vector<sim::Window>(1);
    const sim::PhaseTimes times = find_phase_times(rule, known, end);
    const sim::Duration total = measure_windows(windows, times);
    run.window = std::max(run.window, total);
    if (total.us == 0) faults.push_back(rule);
    for (auto n = random.between(1, rule.max_count); n > 0 && total.us > 0; --n) {
      const sim::FaultInstant instant = sample_instant(windows, times, random);
      plan.push_back({rule, instant.window, instant.offset});
    }
  }
  return plan;
}

// Only the operators and clients are needed. Unless there are clients, one key names its slot.
scenario::CompiledScenario compile_actors(scenario::Scenario scenario) {
  for (scenario::NodeSpec& node : scenario.nodes) {
    for (scenario::KeysInSlot& keys : node.keys) {
      if (scenario.clients.sessions.empty() && keys.names.size() > 1) keys.names.resize(1);
    }
  }
  return scenario::build(scenario::replace_dialects_with_binaries(std::move(scenario)));
}

// A step whose `until` has not been met by the end of a run.
struct EndlessPoll {
  std::size_t operator_index = 0;
  std::uint32_t phase = 0;
};

// Allows several times what the operation and the heartbeats of so many nodes take.
std::uint64_t compute_max_events(const TimedScenario& timed) {
  const std::uint64_t nodes = timed.scenario().nodes.size();
  return 4'000'000 + 200 * nodes * (nodes + timed.size().slots) + 80 * timed.size().keys;
}

// All that the runs of one seed share.
struct SeedSetup {
  SeedSetup(const TimedScenario& timed, const Backend& backend, std::uint64_t seed,
            sim::Draws* draws = nullptr)
      : scenario(timed.shuffle(sim::Random(seed).stream("order").recorded_in(draws, "order"))),
        compiled(compile_actors(scenario)),
        restore(backend.start(scenario, seed)),
        request{.seed = seed,
                .ordinary = {{.is_model = backend.server.empty(),
                              .traffic = timed.size().traffic,
                              .max_events = compute_max_events(timed)}}} {}

  cluster::Cluster& prepare_cluster() const {
    cluster::Cluster& nodes = restore(request.draws);
    sim::Random random = sim::Random(request.seed).stream("age").recorded_in(request.draws, "age");
    if (run::has_stable_start(scenario, nodes)) nodes.advance({random.below(kHeartbeatRound.us)});
    return nodes;
  }

  const scenario::Scenario scenario;  // with its epochs and IDs
  const scenario::CompiledScenario compiled;
  const ClusterSource restore;
  run::RunRequest request;
  std::optional<EndlessPoll> poll_without_faults = {};
};

// A run from the initial cluster. It invalidates the previous one of `setup`.
struct StartedRun {
  explicit StartedRun(const SeedSetup& setup, const Backend* observed = nullptr)
      : context(setup.scenario, setup.compiled, setup.prepare_cluster(), setup.request),
        execution(context, sim::World(setup.compiled.system)) {
    if (observed && observed->make_observer) context.observer = observed->make_observer(context);
    execution.start();
  }

  const oper::Operator& get_operator(std::size_t index) const {
    const sim::ActorId id = context.compiled.roles->operators[index];
    return dynamic_cast<const oper::Operator&>(execution.actors().actor(id));
  }

  std::optional<EndlessPoll> find_endless_poll() const {
    for (std::size_t i = 0; i < context.scenario.operators.size(); ++i) {
      const oper::Operator& op = get_operator(i);
      if (op.is_running() && op.excerpt_last_poll()) return EndlessPoll{i, op.phase()};
    }
    return std::nullopt;
  }

  // Returns the times in which faults can be placed. A wait that never ends is not one of them.
  RunOutcome measure_times() const {
    RunOutcome outcome = execution.summarize();
    if (!find_endless_poll()) return outcome;
    outcome.duration.us -= (context.cluster.now() - execution.actors().last_new_command()).us;
    for (const auto& [name, time] : outcome.last_steps)
      outcome.duration = std::max(outcome.duration, time);
    return outcome;
  }

  // An event takes longer in a larger cluster, and each key has to be loaded and checked.
  // So has each of a master's scattered ranges of slots, on each node.
  std::uint64_t measure_work() const {
    const std::uint64_t nodes = context.scenario.nodes.size();
    const std::uint64_t ranges =
        std::max<std::uint64_t>(count_owned_ranges(context.scenario), nodes) - nodes;
    return (context.cluster.count_events() - first_event) * (nodes + 24) / 30 +
           context.monitor.history().keys().size() + (10 * nodes + ranges) * nodes;
  }

  PlotContext context;
  const std::uint64_t first_event = context.cluster.count_events();
  run::Execution execution;
};

OperatorStop find_operator_stop(const StartedRun& run, std::size_t index) {
  OperatorStop stop = locate_stop(run.get_operator(index));
  stop.detail = protocol::replace_addresses(stop.detail, run.context.cluster.endpoints());
  return stop;
}

// Returns that of the first operator that was refused, or else that has not finished, if any.
OperatorStop find_first_stop(const StartedRun& run) {
  OperatorStop first;
  for (std::size_t i = 0; i < run.context.scenario.operators.size(); ++i) {
    if (run.get_operator(i).is_refused()) return find_operator_stop(run, i);
    if (first.empty()) first = find_operator_stop(run, i);
  }
  return first;
}

SlotState find_slot_state(const cluster::Evidence& end, protocol::Slot slot) {
  SlotState state{slot};
  for (const properties::NodeSnapshot& node : end.members.nodes) {
    if (node.status == sim::Status::up && node.view && node.view->claims(slot))
      state.owners.push_back(node.name);
  }
  return state;
}

// Operators that wait for no other can meet in any way. The longest starts at once, and each other
// so that its last slot begins to move within that time. The clients start within it too.
std::map<std::string, sim::Duration> plan_starts(const TimedScenario& timed, const SeedSetup& setup,
                                                 const Pilot& pilot) {
  if (pilot.empty()) return {};
  const auto [longest, total] =
      *std::ranges::max_element(pilot, {}, [](const auto& each) { return each.second; });
  sim::Random random = sim::Random(setup.request.seed).stream("starts");
  std::map<std::string, sim::Duration> starts;
  for (const auto& [name, length] : pilot) {
    const std::uint64_t last_slot_us = length.us - length.us / timed.count_slots_in_a_row(name);
    if (name != longest) starts[name] = {random.between(0, total.us - last_slot_us)};
  }
  if (const sim::ActorId clients = setup.compiled.roles->clients; clients != sim::kNoActor)
    starts[setup.compiled.system->name(clients)] = {random.between(0, total.us)};
  return starts;
}

auto measure_extent(const StartedRun& run, const RunOutcome& outcome) {
  const std::optional<cluster::Judgement>& end = outcome.end;
  std::array<std::uint64_t, kMeasureCount> extent = {};
  const auto at = [&](Measure measure) -> auto& {
    return extent[static_cast<std::size_t>(measure)];
  };
  for (const auto& [name, time] : outcome.last_steps)
    at(Measure::duration) = std::max(at(Measure::duration), time.us);
  at(Measure::moved_slots) = count_moved_slots(run.context);
  at(Measure::longest_command) = run.execution.actors().longest_command().us;
  at(Measure::failovers) = run.context.monitor.history().failovers().size();
  const run::Traffic& traffic = run.execution.traffic();
  const run::ClientReport& clients = traffic.report();
  at(Measure::longest_wait) = clients.longest_wait.us;
  at(Measure::error_time) = clients.error_time.us;
  at(Measure::error_time_commands) = clients.error_time_commands;
  at(Measure::final_commands) = clients.final_commands;
  at(Measure::final_errors) = clients.final_errors;
  at(Measure::commands) = clients.commands;
  at(Measure::redirected_commands) = clients.redirected;
  std::ranges::copy(clients.errors, &at(Measure::failed_commands));
  if (!end) return extent;
  at(Measure::unowned_slots) = count_slots(end->outcome.unowned_slots);
  at(Measure::down_slots) = count_slots(end->outcome.list_down_slots());
  at(Measure::lost_slots) = count_slots(end->outcome.lost_slots);
  at(Measure::lost_keys) = end->outcome.count(&properties::SlotKeys::lost);
  at(Measure::unreadable_keys) = end->outcome.count_unreadable_keys();
  at(Measure::lost_writes) = end->outcome.count(&properties::SlotKeys::lost_writes);
  at(Measure::unreplicated_writes) = end->unreplicated_writes;
  const auto is_used = [&](protocol::Slot slot) { return traffic.uses_slot(slot); };
  if (std::ranges::any_of(list_slots(end->outcome.list_down_slots()), is_used))
    at(Measure::longest_wait) = at(Measure::error_time) = kForever;
  for (const properties::SlotKeys& keys : end->outcome.keys) {
    if (keys.lost > 0 && is_used(keys.slot)) at(Measure::error_time) = kForever;
  }
  return extent;
}

// A node is suspected after a node timeout without a reply. A ping waits for up to half of that,
// and on its way it can meet each delay twice.
run::Departure find_departure(const TimedScenario& timed, const StartedRun& run,
                              const RunOutcome& outcome) {
  using enum scenario::Delay;
  const scenario::TimingSpec& timing = timed.scenario().timing;
  sim::Duration stall = run.execution.actors().longest_command();
  for (const scenario::Delay each : {latency, config_write, config_fsync, socket_write, reconnect})
    stall = stall + timing.get(each).max;
  // With failure detection, the search has the suspicions that a fault causes.
  const sim::Duration fault = scenario::has_failure_detection(timed.scenario())
                                  ? sim::Duration()
                                  : run.context.longest_fault();
  if (4 * stall.us + fault.us >= run.context.node_timeout().us) return run::Departure::stall;
  if (outcome.departure != run::Departure::none) return outcome.departure;
  return timed.size().traffic > 0 || timing.batch ? run::Departure::more_data
                                                  : run::Departure::none;
}

// Operators that wait for each other are one procedure. Others may well stop each other.
bool is_one_procedure(const scenario::Scenario& scenario) {
  return list_independent_operators(scenario).size() <= 1;
}

bool is_done(const RunOutcome& run) {
  return run.end && run.end->outcome.kind() == properties::OutcomeKind::done;
}

// A fault changes how long the later steps take, so the window of another can close before that one
// is due. It then gets a new instant in the shorter window. Returns the work of the runs for this.
std::uint64_t fit_faults_to_windows(SeedSetup& setup, sim::Random& random) {
  std::vector<PlannedFault>& faults = setup.request.ordinary->faults;
  const auto can_close = [](const PlannedFault& each) {
    return each.rule.window && each.rule.window->before;
  };
  std::uint64_t work = 0;
  // A new instant can move the other windows in turn, so this repeats, but only a few times.
  bool has_moved = faults.size() > 1 && std::ranges::any_of(faults, can_close);
  for (std::size_t pass = 0; has_moved && pass < 2 * faults.size(); ++pass) {
    StartedRun run(setup);
    run.execution.finish_work();
    work += run.measure_work();
    const RunOutcome known = run.execution.summarize();
    has_moved = false;
    for (PlannedFault& fault : faults) {
      const std::span window(&fault.window, 1);
      const sim::PhaseTimes times = find_phase_times(fault.rule, known, /*end=*/{UINT64_MAX});
      const sim::Duration length = measure_windows(window, times);
      if (!can_close(fault) || length.us == 0 || fault.offset < length) continue;
      fault.offset = sample_instant(window, times, random).offset;
      has_moved = true;
    }
  }
  return work;
}

// Returns its times, and adds to `run` where the procedure stops anyway.
RunOutcome run_without_faults(SeedSetup& setup, OrdinaryRun& run) {
  StartedRun first(setup);
  first.execution.finish_work();
  const RunOutcome times = first.measure_times();
  run.is_exhausted = first.context.is_exhausted();
  run.unchecked = first.execution.describe_exhaustion();
  if (run.is_exhausted) return times;
  setup.poll_without_faults = first.find_endless_poll();
  if (is_one_procedure(setup.scenario)) run.stop_without_faults = find_first_stop(first).text();
  if (!run.stop_without_faults.empty() && !setup.poll_without_faults &&
      is_done(first.execution.judge(first.execution.observe_end())))
    run.stop_without_faults.clear();
  run.work = first.measure_work();
  return times;
}

// Adds the instants of the starts and the faults to `setup`. Returns what is then known of the run.
OrdinaryRun plan_run(const TimedScenario& timed, const Pilot& pilot, SeedSetup& setup) {
  const std::vector<scenario::OperatorSpec>& operators = setup.scenario.operators;
  run::OrdinaryTiming& timing = *setup.request.ordinary;
  timing.starts = plan_starts(timed, setup, pilot);
  OrdinaryRun run{.seed = setup.request.seed};
  std::vector<scenario::FaultSpec> unplanned = run::list_fault_rules(setup.scenario);
  if (unplanned.empty()) return run;
  const RunOutcome without_faults = run_without_faults(setup, run);
  if (run.is_exhausted) return run;
  sim::Random random = sim::Random(run.seed).stream("instants");
  std::vector<PlannedFault> added = plan_faults(timed, without_faults, unplanned, random, run);
  timing.faults = added;
  // The steps after a wait for one fault can open the window of another.
  for (bool waits = setup.poll_without_faults.has_value();
       waits && !added.empty() && !unplanned.empty();) {
    StartedRun next(setup);
    next.execution.finish_work();
    run.work += next.measure_work();
    waits = next.find_endless_poll().has_value();
    added = plan_faults(timed, next.measure_times(), unplanned, random, run);
    append_range(timing.faults, added);
  }
  run.lacks_fault = !unplanned.empty();
  run.work += fit_faults_to_windows(setup, random);
  if (operators.empty()) return run;
  run.step_lengths = timed.sum_step_lengths(without_faults.step_times.at(operators[0].name.value));
  return run;
}

// Takes the plan from `draws`, or else makes one and adds it to them. The next run draws from them.
OrdinaryRun plan_recorded_run(const TimedScenario& timed, const Pilot& pilot, SeedSetup& setup,
                              sim::Draws& draws) {
  OrdinaryRun run{.seed = setup.request.seed};
  if (has_plan(draws)) {
    run.lacks_fault = !restore_plan(timed, draws, *setup.request.ordinary);
  } else {
    run = plan_run(timed, pilot, setup);
    record_plan(timed, *setup.request.ordinary, draws);
  }
  setup.request.draws = &draws;
  return run;
}

RecordedRun add_records(RecordedRun result, StartedRun& started, const RunOutcome& outcome) {
  PlotContext& context = started.context;
  const run::Execution& execution = started.execution;
  if (result.violation)
    context.trace({sim::EventKind::step, "monitor"},
                  "in the end, " + format_violation(*result.violation));
  result.start = {context.cluster.now().us - context.elapsed().us};
  std::tie(result.events, result.injections, result.failovers, result.commands) = std::tie(
      context.events(), context.injections(), context.failovers(), context.operator_commands);
  for (std::size_t i = 0; i < context.scenario.operators.size(); ++i) {
    if (!started.get_operator(i).is_done())
      result.stops[context.scenario.operators[i].name.value] = find_operator_stop(started, i);
  }
  if (context.observer && result.violation)
    result.reasons = context.observer->make_history(*result.violation);
  if (context.request.ordinary->has_plot) {
    const cluster::KeyTable& keys = context.monitor.history().values.keys;
    result.plot =
        context.make_plot(execution.traffic(), {result.get(Measure::duration)},
                          map_to_vector(outcome.end.value_or(cluster::Judgement()).lost_writes,
                                        [&](cluster::KnownKey key) { return keys.name(key); }));
  }
  if (const auto* write =
          execution.traffic().find_write(result.violation ? result.violation->key : ""))
    result.events.insert(
        std::ranges::upper_bound(result.events, write->at, {}, &sim::TraceEvent::at), *write);
  for (sim::TraceEvent& event : result.events) event.at->us -= result.start.us;
  return result;
}

RecordedRun run_seed(const TimedScenario& timed, const Backend& backend, const Pilot& pilot,
                     std::uint64_t seed, sim::Draws* draws, bool records, bool has_plot = false) {
  SeedSetup setup(timed, backend, seed, draws);
  OrdinaryRun run =
      draws ? plan_recorded_run(timed, pilot, setup, *draws) : plan_run(timed, pilot, setup);
  if (run.is_exhausted) return {std::move(run)};
  setup.request.records = records;
  setup.request.ordinary->has_plot = has_plot;
  StartedRun started(setup, records ? &backend : nullptr);
  PlotContext& context = started.context;
  run::Execution& execution = started.execution;
  if (timed.changes_topology()) context.census.emplace(context);
  execution.finish_work();
  const std::optional<cluster::Evidence> end = execution.observe_end();
  const RunOutcome outcome = execution.judge(end);
  if (context.census) run.change = context.census->finish();
  run.change.unmet = context.member_requests.find_unmet(context);
  for (const PlannedFault& fault : setup.request.ordinary->faults) {
    const std::string name = scenario::format_fault_name(fault.rule);
    if (!outcome.achieved.contains({run::Goal::fault_injected, name})) run.lacks_fault = true;
    run.faults.push_back(describe_planned_fault(timed.scenario(), fault, outcome));
  }
  run.work += started.measure_work();
  run.fault_count = outcome.fault_count;
  run.is_exhausted = context.is_exhausted();
  run.departure = find_departure(timed, started, outcome);
  run.stop = find_first_stop(started);
  run.has_taken_all_steps = run.stop.empty() && !context.has_failed_command;
  run.has_interrupted_command = context.has_interrupted_command;
  if (const std::optional<EndlessPoll>& poll = setup.poll_without_faults)
    run.has_awaited_fault = started.get_operator(poll->operator_index).phase() > poll->phase;
  if (run::list_fault_rules(setup.scenario).empty() && is_one_procedure(setup.scenario) &&
      !is_done(outcome) && !run.is_exhausted)
    run.stop_without_faults = run.stop.text();
  run.extent = measure_extent(started, outcome);
  if (setup.request.ordinary->faults.empty() && !setup.scenario.operators.empty()) {
    const auto& times = outcome.step_times.at(setup.scenario.operators.front().name.value);
    if (!times.empty()) run.step_lengths = timed.sum_step_lengths(times);
  }
  run = add_verdict(std::move(run), context, outcome);
  const auto slot =
      select_followed_slot(timed.with_ranges(), run.violation.value_or(properties::Violation()));
  if (end && slot) run.slot = find_slot_state(*end, *slot);
  return records ? add_records({std::move(run)}, started, outcome) : RecordedRun{std::move(run)};
}

std::unique_ptr<cluster::SimulatedCluster> start_model_nodes(scenario::Scenario scenario,
                                                             std::uint64_t seed, sim::Draws* draws,
                                                             sim::StepObserver observer = {}) {
  const cluster::ClusterOptions options{.seed = seed,
                                        .slots = scenario::named_slots(scenario),
                                        .settle = false,
                                        .observer = std::move(observer),
                                        .timing = scenario.timing,
                                        .draws = draws};
  scenario.clients = {};  // The run drives them from outside, as it does on binaries.
  scenario.checks.clear();
  scenario.servers.require_full_coverage = cluster::needs_full_coverage(scenario);
  return std::make_unique<cluster::SimulatedCluster>(std::move(scenario), options);
}

// Adds the chain of reasons, and the story. `history` has all reasons of the run.
RecordedRun explain_timed_run(const TimedScenario& timed, RecordedRun run,
                              const cause::ReasonLog& history) {
  if (std::optional<properties::Violation> explained = run.violation) {
    // If a whole shard is gone, the path of one of its keys does not matter.
    if (explained->is_documented_damage() &&
        contains_slot(run.outcome.lost_slots, cause::select_slot(*explained))) {
      const protocol::Slot slot = cause::select_slot(*explained);
      explained = {.property = properties::kNoLostWrites, .slots = {{slot, slot}}};
    }
    run.chain = cause::find_chain(history, *explained);
  }
  if (run.chain.kinds.empty()) {
    run.chain = {};
  } else {
    const protocol::Slot slot = cause::select_slot(*run.violation);
    append_range(run.chain.sentences,
                 cause::explain_slot_damage(history, run.outcome, *run.violation, {slot, slot}));
    append_range(run.chain.sentences, cause::explain_missing_failovers(history, slot));
    run.chain.sentences = cause::select_sentences(run.chain.sentences);
  }
  run.told = tell_timed_run(timed.with_ranges(), run, history);
  return run;
}

}  // namespace

Backend make_model_backend() {
  return {[](const scenario::Scenario& scenario, std::uint64_t seed) -> ClusterSource {
    return [&scenario, seed, nodes = std::shared_ptr<cluster::Cluster>()](
               sim::Draws* draws) mutable -> cluster::Cluster& {
      nodes.reset();  // first, since a large cluster takes much memory
      nodes = start_model_nodes(scenario, seed, draws);
      return *nodes;
    };
  }};
}

bool is_failed_run(const OrdinaryRun& run, const scenario::Scenario& scenario,
                   std::optional<sim::Severity> fail_on) {
  return run.violation &&
         run.violation->severity >= run::select_fail_on(scenario, run.violation->property, fail_on);
}

Finding make_timed_finding(const OrdinaryRun& run) {
  return {.source = Finding::Source::timed_run,
          .is_failure = run.failure != OutcomeKind::done,
          .violation = run.violation.value_or(properties::Violation()),
          .outcome = run.outcome,
          .headline = run.violation ? describe_end(run.outcome, *run.violation)
                                    : describe_extent(run.outcome, /*fewer_keys=*/false),
          .reason = run.violation ? format_with_excuse(*run.violation) : "",
          .slot = run.slot,
          .faults = run.fault_count,
          .seed = run.seed};
}

OrdinaryRun add_verdict(OrdinaryRun run, const run::RunContext& context, RunOutcome judged) {
  if (const auto& failures = context.cluster.failures(); !failures.empty())
    judged.violations = {{cluster::describe_server_failure(failures.front())}};
  if (judged.end) run.outcome = judged.end->outcome;
  const auto rank = [&](const properties::Violation& each) {  // An expected one hides no other.
    const bool is_expected = std::ranges::any_of(context.scenario.expects, [&](const auto& expect) {
      return expect.check.value == each.property &&
             expect.expectation == scenario::Expectation::violated;
    });
    return std::pair(each.severity, !is_expected);
  };
  for (const run::RunViolation& each : judged.violations) {
    run.outcome.is_unfinished |= each.severity > sim::Severity::transient;
    // The monitor also makes checks that a scenario with its own properties has not asked for.
    const bool is_asked =
        scenario::has_default_checks(context.scenario) || each.is_server_failure() ||
        contains(context.scenario.checks, each.property, &scenario::CheckSpec::name);
    const bool matters = each.severity == sim::Severity::permanent || each.is_documented_damage();
    if (!is_asked || !matters) continue;
    if (!run.violation || rank(each) > rank(*run.violation)) run.violation = each;
    if (!scenario::has_default_checks(context.scenario) &&
        !contains(run.named_violations, each.property, &properties::Violation::property))
      run.named_violations.push_back(each);
  }
  run.outcome = cluster::report_outcome(run.outcome, run.violation);
  if (run.outcome.permanent != OutcomeKind::done) return run;
  if (run.outcome.kind() < OutcomeKind::outage) run.violation.reset();
  if (!judged.is_complete) run.unchecked = *judged.unchecked.begin();
  SIM_ASSERT(run.violation || run.outcome.kind() < OutcomeKind::outage || !judged.is_complete ||
                 !scenario::has_default_checks(context.scenario),
             describe_extent(run.outcome, false));
  return run;
}

Pilot make_pilot(const TimedScenario& timed, const Backend& backend) {
  if (is_one_procedure(timed.scenario()) && timed.scenario().clients.sessions.empty()) return {};
  const std::vector<std::string> names = list_independent_operators(timed.scenario());
  Pilot lengths;
  const auto measure = [&] {
    SeedSetup setup(timed, backend, /*seed=*/0);
    auto& starts = setup.request.ordinary->starts;
    for (const std::string& name : names) {
      for (const std::string& other : names) starts[other] = scenario::kMaxScriptDuration;
      starts.erase(name);
      StartedRun alone(setup);
      alone.execution.finish_work();
      lengths[name] = alone.execution.summarize().last_steps.at(name);
    }
  };
  backend.server.empty() ? measure() : sim::run_pinned(measure);
  return lengths;
}

OrdinaryRun run_ordinary(const TimedScenario& timed, const Backend& backend, const Pilot& pilot,
                         std::uint64_t seed) {
  return run_seed(timed, backend, pilot, seed, /*draws=*/nullptr, /*records=*/false);
}

static RecoveredRun recover_run(const SeedSetup& setup, const OrdinaryRun& known,
                                const scenario::OperatorSpec& recovery) {
  oper::OperatorConfig config =
      build_operator(setup.scenario, recovery, setup.compiled.dialect)->config();
  config.fair = true;
  StartedRun started(setup);
  PlotContext& context = started.context;
  run::Execution& execution = started.execution;
  execution.finish_work();
  const std::size_t first_event = execution.recover({make_probe_steps(*config.tool), config});
  RecoveredRun result{known.outcome};
  for (const sim::TraceEvent& event : std::span(context.events()).subspan(first_event)) {
    const sim::EventId& id = event.id;
    if (id.kind != sim::EventKind::command || id.actor != setup.scenario.operators[0].name.value)
      continue;
    const std::string text =
        config.binding.replace_ids_with_names(oper::format_args({id.args.begin(), id.args.end()}));
    result.commands.push_back(
        id.peer + "> " +
        replace_addresses(text, config.tool->nodes, protocol::AddressForm::arguments));
  }
  const std::optional<cluster::Evidence> end = execution.observe_end();
  if (end && !context.is_exhausted())
    result.set_end(judge_end_state(*end).outcome, started.get_operator(0));
  return result;
}

Recoverer prepare_recoveries(const TimedScenario& timed, const Pilot& pilot,
                             const OrdinaryRun& known, bool records) {
  const auto setup = std::make_shared<SeedSetup>(timed, make_model_backend(), known.seed);
  plan_run(timed, pilot, *setup);
  setup->request.records = records;
  return [setup, &known](const auto& recovery) { return recover_run(*setup, known, recovery); };
}

// Adds the changes of the nodes to the events, apart from those of unrelated keys.
static void add_change_events(const cause::ReasonLog& changes, RecordedRun& run) {
  std::vector<sim::TraceEvent> shown;
  for (const cause::RecordedReason& each : changes) {
    const bool is_other_key =
        !each.keys.empty() && (!run.violation || !contains(each.keys, run.violation->key));
    const bool is_shown =
        !is_other_key && each.time >= run.start && each.effect != protocol::Effect::miss_gossip;
    const std::string text = is_shown ? describe_change(each) : "";
    const sim::Instant time{each.time.us - run.start.us};
    if (text.empty() || (!shown.empty() && shown.back().label == text))
      continue;  // as for each heartbeat
    shown.push_back({time, {sim::EventKind::step, each.node}, text});
  }
  run.events.insert(run.events.end() - (run.violation ? 1 : 0), shown.begin(), shown.end());
  std::ranges::stable_sort(run.events, {}, &sim::TraceEvent::at);
}

RecordedRun record_ordinary(const TimedScenario& timed, Backend backend, const Pilot& pilot,
                            const OrdinaryRun& known, bool has_plot, const sim::Draws& earlier) {
  constexpr std::size_t kMaxChangesOfOtherKeys = 10'000;
  const std::uint64_t seed = known.seed;
  RecordedRun run;
  const auto draws = std::make_shared<sim::Draws>(earlier);
  const auto repeat = [&] {
    run = run_seed(timed, backend, pilot, seed, draws.get(), /*records=*/true, has_plot);
    run.draws = draws;
    run.failure = known.failure;
    if (known.violation && contains(run.named_violations, *known.violation))
      run.violation = known.violation;
  };
  if (!backend.server.empty()) {
    sim::run_pinned(repeat);
    return explain_timed_run(timed, run, run.reasons);
  }
  // These belong to the last start of the nodes, which is the run with the faults.
  std::unique_ptr<cluster::SimulatedCluster> nodes;
  cause::ReasonLog history, changes;
  std::size_t events = 0, other_keys = 0;
  const auto record = [&](const sim::World& world, const sim::RunStep& step) {
    for (const cause::RecordedReason& each :
         cause::list_event_reasons(world.system(), step.event, ++events)) {
      const bool is_needed =
          each.keys.empty() || (known.violation && contains(each.keys, known.violation->key));
      if (is_needed || ++other_keys <= kMaxChangesOfOtherKeys)
        changes.emplace_back(each).time = step.at;
      // A crashed master has taken with it all that it had not yet sent.
      if (each.effect == protocol::Effect::promote && nodes &&
          contains(nodes->endpoints(), each.peer, &cluster::Endpoint::name) &&
          nodes->status(each.peer) >= sim::Status::down) {
        changes.push_back(
            {{protocol::Effect::miss_gossip, protocol::Trigger::timeout, each.node, each.peer},
             events,
             step.at});
      }
    }
  };
  backend.start = [&](const scenario::Scenario& scenario, std::uint64_t) -> ClusterSource {
    return [&](sim::Draws* own_draws) -> cluster::Cluster& {
      nodes.reset();
      nodes = start_model_nodes(scenario, seed, own_draws, record);
      const auto slot = known.violation
                            ? nodes->roles()->slots.find_class(cause::select_slot(*known.violation))
                            : std::nullopt;
      if (slot) history = cause::list_initial_reasons(*nodes->roles(), nodes->world(), *slot);
      changes.clear();
      other_keys = 0;
      return *nodes;
    };
  };
  repeat();
  if (run.unchecked.empty()) run.unchecked = nodes->describe_membership_change();
  if (const auto slot =
          run.slot ? inspect_slot(*nodes->roles(), nodes->world(), run.slot->slot) : std::nullopt)
    run.slot->holders = slot->holders;
  add_change_events(changes, run);
  append_range(history, changes);
  return explain_timed_run(timed, std::move(run), history);
}

void watch_ordinary(const TimedScenario& timed, const RecordedRun& run, const RunWatcher& watch) {
  std::unique_ptr<cluster::SimulatedCluster> nodes;
  std::optional<sim::World> initial;
  bool has_started = false;
  const auto observe = [&](const sim::World& world, const sim::RunStep& step) {
    if (!nodes || step.at < run.start) return;
    if (!std::exchange(has_started, true)) watch(*nodes->roles(), *initial, nullptr, {});
    watch(*nodes->roles(), world, &step.event, step.at - run.start);
  };
  const auto start = [&](const scenario::Scenario& scenario, std::uint64_t seed) -> ClusterSource {
    return [&, seed](sim::Draws* draws) -> cluster::Cluster& {
      nodes = start_model_nodes(scenario, seed, draws, observe);
      initial.emplace(nodes->world());
      return *nodes;
    };
  };
  sim::Draws draws = *run.draws;
  for (auto& [name, list] : draws) list.rewind();
  run_seed(timed, {start}, Pilot(), run.seed, &draws, /*records=*/false);
  watch(*nodes->roles(), nodes->world(), nullptr, nodes->now() - run.start);
}

RecordedRun replay_ordinary(const TimedScenario& timed, const Backend& backend, std::uint64_t seed,
                            const sim::Draws& earlier, const std::string& property) {
  const Pilot pilot = has_plan(earlier) ? Pilot() : make_pilot(timed, backend);
  OrdinaryRun known{.seed = seed};
  if (sim::Draws draws = earlier; backend.server.empty())
    known = run_seed(timed, backend, pilot, seed, &draws, /*records=*/false);
  if (const auto* named =
          find_by(known.named_violations, &properties::Violation::property, property))
    known.violation = *named;
  return record_ordinary(timed, backend, pilot, known, /*has_plot=*/false, earlier);
}

}  // namespace slotlab::timed
