// One search covers all crash points of a CrashSpec: the fault may be injected once, at any time,
// and the crash point is derived from the state in which it was injected.
#include "models/analysis/crash_points/crash_analysis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "models/operator/operator.h"
#include "models/scenario/build.h"

namespace slotlab::cli {

namespace {

using protocol::Slot;

std::vector<Slot> list_affected_slots(const CrashTarget& target) {
  std::set<Slot> slots;
  for (const scenario::StepSpec& step : target.steps()) {
    if (step.move) slots.insert(step.move->slot.value);
    if (!step.send) continue;
    for (const protocol::SlotRange& range : step.send->slots) slots.insert(range.first);
  }
  return {slots.begin(), slots.end()};
}

std::string describe_node_role(const CrashTarget& target, const scenario::NodeSpec& node) {
  if (node.replica_of) return "replica of " + node.replica_of->value;
  for (const scenario::StepSpec& step : target.steps()) {
    if (!step.move) continue;
    if (step.move->from.value == node.name.value) return "source";
    if (step.move->to.value == node.name.value) return "destination";
  }
  return "bystander";
}

// A real slot needs many MIGRATE batches, so an aborted tool leaves keys at both ends. The few keys
// of a scenario reach those states only with a batch size of one.
void migrate_single_keys(sim::ActorId id, scenario::CompiledScenario& compiled) {
  sim::SystemSpec spec = compiled.system->spec();
  auto& actor = spec.actors[index(id)];
  const auto& op = dynamic_cast<const oper::Operator&>(*actor);
  oper::Plan plan = op.plan();
  for (oper::Step& step : plan) {
    if (step.move) step.move->batch = 1;
  }
  actor = std::make_shared<const oper::Operator>(std::move(plan), op.config());
  compiled.system = std::make_shared<const sim::System>(std::move(spec));
}

scenario::CompiledScenario compile_with_crash(const CrashTarget& target, const CrashSpec& crash) {
  scenario::Scenario with_crash = target.scenario;
  scenario::FaultSpec fault;
  fault.kind = crash.role == "operator" ? sim::FaultKind::abort : sim::FaultKind::crash;
  fault.actors.push_back({.value = crash.process, .at = {}});
  fault.recovers = crash.restarts;
  with_crash.faults.push_back(std::move(fault));
  scenario::CompiledScenario compiled = scenario::build(with_crash, {.dialect = target.dialect});
  if (crash.role == "operator")
    migrate_single_keys(compiled.roles->operators[target.operator_index], compiled);
  return compiled;
}

// Maps each state that is reachable without faults to its position in the procedure.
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
    const std::uint32_t local = graph_.state(state)[1 + index(op_)];
    const auto [entry, inserted] = phases_.try_emplace(local, 0);
    if (inserted) {
      search_.space().visit_state(
          graph_.state(state),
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

// Returns the states immediately after the crash, grouped by crash point.
std::map<CrashPoint, std::vector<std::uint32_t>> find_post_crash_states(
    const QuiescenceSearch& search, CrashPointIndex& points) {
  const sim::EventGraph& graph = search.graph();
  std::map<CrashPoint, std::vector<std::uint32_t>> out;
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
    for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
      if (graph.fault[graph.label[e]] == 0) continue;
      for (const CrashPoint& point : points.find_points(s)) out[point].push_back(graph.target[e]);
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
        return outcome.summary == end.summary && outcome.violated == end.violated;
      });
  if (existing != outcomes.end()) {
    existing->repaired.insert(repaired.begin(), repaired.end());
    existing->operator_statuses.insert(operators);
  } else {
    outcomes.push_back({.summary = std::move(end.summary),
                        .operator_statuses = {operators},
                        .violated = std::move(end.violated),
                        .repaired = std::move(repaired)});
  }
  return true;
}

}  // namespace

std::vector<CrashSpec> list_crashes(const CrashTarget& target) {
  std::vector<CrashSpec> crashes = {
      {.process = target.scenario.operators[target.operator_index].name.value, .role = "operator"}};
  for (const scenario::NodeSpec& node : target.scenario.nodes) {
    for (const bool restarts : {false, true}) {
      crashes.push_back({.process = node.name.value,
                         .role = describe_node_role(target, node),
                         .restarts = restarts});
    }
  }
  return crashes;
}

CrashResult analyze_crash(const CrashTarget& target, const CrashSpec& crash,
                          const sim::ExploreOptions& options) {
  CrashResult out{.crash = crash, .rows = {}, .complete = false};
  const scenario::CompiledScenario compiled = compile_with_crash(target, crash);
  QuiescenceSearch search(compiled.system, compiled.roles);
  if (!search.run(options)) return out;
  std::optional<RepairSimulator> repair;
  if (target.repair != "none") {
    repair.emplace(target.scenario, target.dialect, target.repair, list_affected_slots(target));
  }
  CrashPointIndex points(search, compiled.roles->operators[target.operator_index],
                         target.steps().size());
  for (const auto& [point, states] : find_post_crash_states(search, points)) {
    std::vector<CrashOutcome>& outcomes = out.rows[point];
    for (QuiescentState& end : search.find_end_states(states)) {
      if (!add_crash_outcome(std::move(end), repair ? &*repair : nullptr, options, outcomes)) {
        out.rows.clear();
        return out;
      }
    }
    std::sort(outcomes.begin(), outcomes.end(), [](const CrashOutcome& a, const CrashOutcome& b) {
      return std::tie(a.summary, a.violated) < std::tie(b.summary, b.violated);
    });
  }
  out.complete = true;
  return out;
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

}  // namespace slotlab::cli
