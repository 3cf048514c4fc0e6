// One search covers all crash points of a CrashSpec: the fault may be injected once, at any time,
// and the crash point is derived from the state in which it was injected.
#include "tools/analysis/crash_points/crash_analysis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "models/scenario/default_checks.h"
#include "models/scenario/requests.h"
#include "models/scenario/write.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/suggestion.h"
#include "sim/parallel/batch.h"
#include "tools/analysis/check/step_coverage.h"
#include "tools/analysis/check/violation.h"
#include "tools/analysis/crash_points/tools.h"

namespace slotlab::crash_points {

namespace {

using protocol::Slot;

struct CrashTarget {
  scenario::Scenario scenario;  // Has no faults, clients or checks; tools are expanded to steps.
  std::string dialect;
  RepairKind repair = RepairKind::fix;
  bool runs_fix = false;  // The procedure or the repair uses `--cluster fix`.

  const oper::Plan& steps() const { return scenario.operators.front().steps; }
};

CrashTarget make_crash_target(scenario::Scenario scenario, const std::string& dialect,
                              RepairKind repair) {
  if (scenario.operators.empty()) {
    throw InputError(scenario.file, {1, 1},
                     "the scenario has no operator; add one with 'steps' or a 'tool'");
  }
  if (repair == RepairKind::takeover && scenario.servers.max_migrate_timeouts > 0) {
    throw InputError("the takeover repair needs a scenario without 'max-migrate-timeouts'");
  }
  scenario.clients = {};
  scenario.faults.clear();
  scenario.checks.clear();
  scenario.expects.clear();
  bool runs_fix = repair != RepairKind::none && repair != RepairKind::manual;
  for (std::size_t i = 0; i < scenario.operators.size(); ++i) {
    scenario::OperatorSpec& op = scenario.operators[i];
    op.may_abort = false;
    if (!op.tool) continue;
    runs_fix = runs_fix || op.tool->kind == oper::ToolKind::fix;
    expand_tool(scenario, dialect, i);
  }
  return {
      .scenario = std::move(scenario), .dialect = dialect, .repair = repair, .runs_fix = runs_fix};
}

std::vector<Slot> list_affected_slots(const CrashTarget& target) {
  std::set<Slot> slots;
  for (const oper::Step& step : target.steps()) {
    if (step.move) slots.insert(step.move->slot.value);
    if (!step.send) continue;
    for (const protocol::SlotRange& range : step.send->slots) slots.insert(range.first);
  }
  return {slots.begin(), slots.end()};
}

CrashRole find_node_role(const CrashTarget& target, const scenario::NodeSpec& node) {
  if (node.replica_of) return CrashRole::replica;
  for (const oper::Step& step : target.steps()) {
    if (!step.move) continue;
    if (step.move->from.value == node.name.value) return CrashRole::source;
    if (step.move->to.value == node.name.value) return CrashRole::destination;
  }
  return CrashRole::bystander;
}

CheckTarget compile_with_crash(const CrashTarget& target, const CrashSpec& crash) {
  scenario::Scenario with_crash = target.scenario;
  scenario::FaultSpec fault;
  fault.kind = crash.kind == CrashKind::abort ? sim::FaultKind::abort : sim::FaultKind::crash;
  fault.actors.push_back({.value = crash.process, .at = {}});
  fault.recovers = crash.kind == CrashKind::restart;
  with_crash.faults.push_back(std::move(fault));
  // A real slot needs many MIGRATE batches, so an aborted tool leaves keys at both ends. The few
  // keys of a scenario reach those states only with a batch size of one.
  for (oper::Step& step : with_crash.operators.front().steps) {
    if (step.move && crash.kind == CrashKind::abort) step.move->batch = 1;
  }
  return make_target(with_crash, target.dialect);
}

// Maps each state that is reachable without faults to its position in the procedure. The operator's
// phase is the index of its current step. The phase does not show whether that step has sent a
// command yet, so the constructor propagates kNotStarted and kStarted along the fault-free edges.
class CrashPointIndex {
 public:
  CrashPointIndex(const QuiescenceSearch& search, sim::ActorId op, std::size_t steps)
      : search_(search), graph_(search.graph()), op_(op), steps_(steps) {
    flags_.assign(graph_.state_count(), 0);
    std::vector<std::uint32_t> worklist;
    const auto add_flags = [&](std::uint32_t state, std::uint8_t flags) {
      if ((flags_[state] | flags) == flags_[state]) return;
      flags_[state] |= flags;
      worklist.push_back(state);
    };
    for (std::uint32_t s = 0; s < graph_.initial_count; ++s) add_flags(s, kNotStarted);
    while (!worklist.empty()) {
      const std::uint32_t s = worklist.back();
      worklist.pop_back();
      for (std::uint32_t e = graph_.first_edge[s]; e < graph_.first_edge[s + 1]; ++e) {
        if (graph_.fault[graph_.label[e]] == 0) add_flags(graph_.target[e], propagate_flags(s, e));
      }
    }
  }

  // Returns one point, or two if the same state occurs both before and during a step.
  std::vector<CrashPoint> find_points(std::uint32_t state) {
    const std::uint32_t phase = find_phase(state);
    if (phase >= steps_) return {{.step = steps_ - 1, .timing = StepTiming::after}};
    std::vector<CrashPoint> points;
    if ((flags_[state] & kNotStarted) != 0)
      points.push_back({.step = phase, .timing = StepTiming::before});
    if ((flags_[state] & kStarted) != 0)
      points.push_back({.step = phase, .timing = StepTiming::during});
    return points;
  }

 private:
  static constexpr std::uint8_t kNotStarted = 1, kStarted = 2;

  std::uint8_t propagate_flags(std::uint32_t state, std::uint32_t edge) {
    if (find_phase(graph_.target[edge]) != find_phase(state)) return kNotStarted;
    const sim::Action action = graph_.action[edge];
    const bool is_operator_step =
        action.kind() == sim::ActionKind::step && action.a() == index(op_);
    return is_operator_step ? kStarted : flags_[state];
  }

  std::uint32_t find_phase(std::uint32_t state) {
    // A state is a tuple: the environment, then the local state of each actor, then the links.
    const std::uint32_t local = graph_.state(state)[1 + index(op_)];
    const auto [entry, inserted] = phases_.try_emplace(local, 0);
    if (inserted) {
      search_.space().visit_state(
          search_.system_state(state),
          [&, phase = &entry->second](const auto& view) { *phase = view.actor(op_).phase(); });
    }
    return entry->second;
  }

  const QuiescenceSearch& search_;
  const sim::EventGraph& graph_;
  const sim::ActorId op_;
  const std::size_t steps_;
  std::vector<std::uint8_t> flags_;                // Indexed by state.
  std::map<std::uint32_t, std::uint32_t> phases_;  // Keyed by the operator's local state.
};

// Returns the edges that inject the crash, grouped by crash point.
std::map<CrashPoint, std::vector<std::uint32_t>> find_crash_edges(const QuiescenceSearch& search,
                                                                  CrashPointIndex& points) {
  const sim::EventGraph& graph = search.graph();
  std::map<CrashPoint, std::vector<std::uint32_t>> out;
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
    for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
      if (graph.fault[graph.label[e]] == 0) continue;
      for (const CrashPoint& point : points.find_points(s)) out[point].push_back(e);
    }
  }
  return out;
}

std::string format_operator_statuses(const properties::ClusterSummary& summary) {
  std::vector<std::string> parts;
  for (const auto& [name, text] : summary.operators) parts.push_back(name + ": " + text);
  return fmt::format("{}", fmt::join(parts, "; "));
}

// Adds `end` to `outcomes`, merging it with an outcome that has the same summary and violations.
// Returns false if the search of the repair was incomplete.
bool add_crash_outcome(QuiescentState end, RepairSimulator* repair,
                       const sim::ExploreOptions& options, std::vector<CrashOutcome>& outcomes) {
  std::set<RepairedState> repaired;
  if (repair != nullptr) {
    repaired = repair->simulate(end, options);
    if (repaired.empty()) return false;
  }
  const std::string operators = format_operator_statuses(end.summary);
  end.summary.operators.clear();
  const auto existing =
      std::find_if(outcomes.begin(), outcomes.end(), [&](const CrashOutcome& outcome) {
        return outcome.summary == end.summary && outcome.violated == end.violated &&
               outcome.undone_failover == end.undone_failover;
      });
  if (existing != outcomes.end()) {
    existing->repaired.insert(repaired.begin(), repaired.end());
    existing->operator_statuses.insert(operators);
    existing->severity = std::max(existing->severity, end.severity);
    existing->result = std::max(existing->result, end.result);
  } else {
    outcomes.push_back({.summary = std::move(end.summary),
                        .operator_statuses = {operators},
                        .violated = std::move(end.violated),
                        .severity = end.severity,
                        .undone_failover = std::move(end.undone_failover),
                        .result = end.result,
                        .repaired = std::move(repaired)});
  }
  return true;
}

std::vector<CrashSpec> list_crashes(const CrashTarget& target,
                                    const std::optional<std::string>& process) {
  std::vector<std::string> names = {target.scenario.operators.front().name.value};
  std::vector<CrashSpec> crashes = {
      {names.front(), CrashKind::abort, CrashRole::procedure_operator}};
  for (const scenario::NodeSpec& node : target.scenario.nodes) {
    names.push_back(node.name.value);
    const std::string master = node.replica_of ? node.replica_of->value : "";
    for (const CrashKind kind : {CrashKind::permanent, CrashKind::restart}) {
      crashes.push_back({node.name.value, kind, find_node_role(target, node), master});
    }
  }
  if (!process) return crashes;
  std::erase_if(crashes, [&](const CrashSpec& crash) { return crash.process != *process; });
  if (crashes.empty()) {
    throw InputError(fmt::format("unknown node or operator '{}'{}", *process,
                                 format_name_hint(*process, names)));
  }
  return crashes;
}

CrashResult analyze_crash(const CrashTarget& target, const CrashSpec& crash,
                          std::optional<std::uint32_t> max_delays,
                          const sim::ExploreOptions& options, bool records_runs) {
  CrashResult out{.crash = crash, .rows = {}, .complete = false, .max_delays = max_delays};
  const CheckTarget compiled = compile_with_crash(target, crash);
  QuiescenceSearch search(compiled.system, compiled.roles, max_delays);
  if (!search.run(compiled, options)) return out;
  out.unchecked = search.unchecked();
  for (const sim::ActorId op : compiled.roles->operators) {
    out.completed_steps.push_back(search.space().max_phase(op));
  }
  // A blocked state needs more elections or timeouts than allowed. As in `check`, it is ignored if
  // both delays and elections are allowed, because delays can defeat every permitted election.
  out.has_blocked_states =
      search.has_blocked_states() &&
      (max_delays.value_or(0) == 0 || scenario::compute_max_elections(*compiled.scenario) == 0);
  std::optional<RepairSimulator> repair;
  if (target.repair != RepairKind::none) {
    // The repair continues with the same nodes, so it needs their setting for failure detection.
    scenario::Scenario base = target.scenario;
    base.servers.failure_detection = scenario::has_failure_detection(*compiled.scenario);
    repair.emplace(std::move(base), target.dialect, target.repair, list_affected_slots(target));
  }
  CrashPointIndex points(search, compiled.roles->operators.front(), target.steps().size());
  if (records_runs) {
    scenario::Scenario checked = *compiled.scenario;
    checked.checks = scenario::make_default_checks(checked);
    out.scenario_text = scenario::to_yaml(checked);
  }
  for (const auto& [point, edges] : find_crash_edges(search, points)) {
    std::vector<CrashOutcome>& outcomes = out.rows[point];
    std::vector<std::uint32_t> states;
    for (const std::uint32_t edge : edges) states.push_back(search.graph().target[edge]);
    std::vector<QuiescentState> ends = search.find_end_states(states);
    const auto worst = std::ranges::max_element(ends, {}, &QuiescentState::result);
    if (records_runs && worst != ends.end()) {
      out.worst_runs[point] = {worst->result, search.find_run(edges, worst->number)};
    }
    for (QuiescentState& end : ends) {
      if (!add_crash_outcome(std::move(end), repair ? &*repair : nullptr, options, outcomes)) {
        out.rows.clear();
        return out;
      }
    }
    std::sort(outcomes.begin(), outcomes.end(), [](const CrashOutcome& a, const CrashOutcome& b) {
      return std::tie(a.summary, a.violated, a.undone_failover) <
             std::tie(b.summary, b.violated, b.undone_failover);
    });
  }
  out.complete = true;
  return out;
}

std::vector<std::string> list_crash_warnings(const CrashTarget& target,
                                             const std::vector<CrashResult>& results) {
  std::vector<std::string> warnings;
  if (target.runs_fix) {
    warnings.emplace_back(
        "--cluster fix can delete keys, even on an idle cluster, if the destination holds more of "
        "the slot's keys than the source (seen on Redis 8 and Valkey 9). Finish the migration "
        "instead.");
  }
  if (std::ranges::any_of(results, &CrashResult::has_blocked_states)) {
    warnings.emplace_back(
        "some runs need more elections or timeouts than the scenario allows, and their end states "
        "are not listed; raise 'max-elections'");
  }
  return warnings;
}

std::vector<std::string> list_unchecked(const scenario::Scenario& original,
                                        const CrashTarget& target,
                                        const std::vector<CrashResult>& results) {
  using enum scenario::Feature;
  std::vector<std::string> unchecked;
  // These features stay in the scenario, so CrashResult::unchecked names any that the model lacks.
  const scenario::Feature honoured[] = {server_options, client_access, full_sync};
  const sim::FaultKind faults[] = {sim::FaultKind::crash, sim::FaultKind::abort};
  if (const auto ignored = scenario::list_unhonoured(original, honoured, faults);
      !ignored.empty()) {
    unchecked.push_back(
        fmt::format("crash-points ignores the scenario's {}; use check for those, or remove them",
                    fmt::join(ignored, ", ")));
  }
  if (std::ranges::any_of(original.faults, [](const auto& fault) { return fault.max_count > 1; })) {
    unchecked.emplace_back(
        "crash-points injects one failure per run, but the scenario has a fault with a greater "
        "'max'; use check for that, or remove it");
  }
  for (const CrashResult& result : results) {
    if (result.unchecked.empty() || std::ranges::count(unchecked, result.unchecked) > 0) continue;
    unchecked.push_back(result.unchecked);
  }
  if (!std::ranges::all_of(results, &CrashResult::complete)) return unchecked;
  const std::string step = describe_unreached_step(target.scenario, [&](std::size_t op) {
    std::uint32_t most = 0;
    for (const CrashResult& result : results) most = std::max(most, result.completed_steps[op]);
    return most;
  });
  if (!step.empty()) unchecked.push_back(step + ", so no crash was checked after it");
  return unchecked;
}

// Adds one fault that stands for all of `crashes`. The last entry is an abort only if it is alone.
scenario::Scenario add_any_crash(scenario::Scenario scenario,
                                 const std::vector<CrashSpec>& crashes) {
  scenario::FaultSpec& fault = scenario.faults.emplace_back();
  fault.kind =
      crashes.back().kind == CrashKind::abort ? sim::FaultKind::abort : sim::FaultKind::crash;
  fault.any = true;
  return scenario;
}

std::vector<scenario::Assumption> list_crash_assumptions(const CrashTarget& target,
                                                         const std::vector<CrashSpec>& crashes) {
  scenario::Scenario scenario = add_any_crash(target.scenario, crashes);
  if (target.runs_fix) scenario.operators.emplace_back().tool.emplace().kind = oper::ToolKind::fix;
  // The default checks add further assumptions, of which only "untracked-keys" is reported.
  auto list = scenario::assumptions(scenario, target.dialect);
  scenario.checks = scenario::make_default_checks(scenario);
  for (const scenario::Assumption& each : scenario::assumptions(scenario, target.dialect)) {
    if (each.name == "untracked-keys") list.push_back(each);
  }
  list.push_back({"single-crash", "one crash, no clients"});
  return list;
}

}  // namespace

CrashAnalysis analyze_crashes(const CheckTarget& target, const CrashOptions& options,
                              const AnalysisContext& context) {
  SIM_ASSERT(target.scenario);
  CrashAnalysis analysis;
  CrashTarget procedure = make_crash_target(*target.scenario, target.dialect, options.repair);
  const std::vector<CrashSpec> crashes = list_crashes(procedure, options.process);
  auto& max_delays = procedure.scenario.max_delays;
  if (options.search.max_delays) max_delays = options.search.max_delays;
  analysis.is_bound_requested = max_delays.has_value();
  if (!max_delays && needs_delay_bound(add_any_crash(procedure.scenario, crashes))) max_delays = 0;
  analysis.max_delays = max_delays;
  const sim::ExploreOptions explore = make_worker_options(options.search);
  context.on_progress("checking " + format_count(crashes.size(), "crash case"));
  const sim::Workers workers{.threads = options.search.threads};
  analysis.crashes = sim::run_local_batch(workers, crashes.size(), [&](std::size_t i) {
    const bool is_prompt = options.restarts_without_delays && crashes[i].kind == CrashKind::restart;
    return analyze_crash(procedure, crashes[i], is_prompt ? 0u : max_delays, explore,
                         options.records_runs);
  });
  analysis.unchecked = list_unchecked(*target.scenario, procedure, analysis.crashes);
  const bool complete = analysis.unchecked.empty() &&
                        std::ranges::all_of(analysis.crashes, &CrashResult::complete) &&
                        std::ranges::none_of(analysis.crashes, &CrashResult::has_blocked_states);
  if (complete && (!max_delays || analysis.is_bound_requested)) analysis.status = Status::passed;
  analysis.steps = procedure.steps();
  analysis.repair = options.repair;
  analysis.warnings = list_crash_warnings(procedure, analysis.crashes);
  analysis.assumptions = list_crash_assumptions(procedure, crashes);
  return analysis;
}

UnsafePoints find_unsafe_points(const CrashResult& result) {
  const auto has_loss = [](const auto& state) { return !list_losses(state.summary).empty(); };
  const auto repair_causes_loss = [&](const CrashOutcome& outcome) {
    return !has_loss(outcome) && std::ranges::any_of(outcome.repaired, has_loss);
  };
  const auto is_repaired = [](const CrashOutcome& outcome) {
    return std::ranges::all_of(outcome.repaired,
                               [](const RepairedState& state) { return state.violated.empty(); });
  };
  UnsafePoints points;
  for (const auto& [point, outcomes] : result.rows) {
    if (std::ranges::any_of(outcomes, has_loss)) points.crash_loses_data.push_back(point);
    if (std::ranges::any_of(outcomes, repair_causes_loss)) {
      points.repair_loses_data.push_back(point);
    } else if (!std::ranges::all_of(outcomes, is_repaired)) {
      points.unrepaired.push_back(point);
    }
  }
  return points;
}

std::vector<std::string> list_losses(const properties::ClusterSummary& summary) {
  std::vector<std::string> out;
  for (const auto& slot : summary.slots) {
    if (!slot.owned) out.push_back("slot " + slot.slot);
  }
  for (const auto& key : summary.keys) {
    if (key.nodes.empty()) out.push_back("key " + key.key);
  }
  return out;
}

std::vector<properties::ClusterSummary::Key> list_misplaced_keys(
    const properties::ClusterSummary& summary) {
  std::vector<properties::ClusterSummary::Key> misplaced;
  for (const auto& key : summary.keys) {
    const auto slot =
        std::ranges::find(summary.slots, key.slot, &properties::ClusterSummary::Ownership::slot);
    const auto is_owner = [&](const std::string& node) {
      return slot != summary.slots.end() && !slot->views.empty() &&
             std::ranges::all_of(slot->views,
                                 [&](const auto& view) { return view.second == node; });
    };
    if (!key.nodes.empty() && std::ranges::none_of(key.nodes, is_owner)) misplaced.push_back(key);
  }
  return misplaced;
}

}  // namespace slotlab::crash_points
