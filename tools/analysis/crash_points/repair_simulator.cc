#include "tools/analysis/crash_points/repair_simulator.h"

#include <algorithm>
#include <utility>

#include "models/operator/operator.h"
#include "models/scenario/build.h"
#include "sim/base/assert.h"
#include "sim/base/encoder.h"
#include "tools/analysis/crash_points/tools.h"

namespace slotlab::crash_points {

namespace {

std::string make_unique_operator_name(const scenario::Scenario& scenario) {
  std::string name = "repair";
  const auto is_taken = [&] {
    return scenario.node(name) != nullptr ||
           std::any_of(scenario.operators.begin(), scenario.operators.end(),
                       [&](const auto& op) { return op.name.value == name; });
  };
  while (is_taken()) name += "-";
  return name;
}

// Returns an operator that reruns the whole procedure, ignoring errors and missing replies.
scenario::OperatorSpec make_rerun_operator(const scenario::OperatorSpec& procedure) {
  scenario::OperatorSpec rerun = procedure;
  rerun.may_abort = false;
  for (oper::Step& step : rerun.steps) {
    step.error_policy.on_error = oper::OnError::proceed;
    step.error_policy.on_no_reply = oper::OnNoReply::skip;
  }
  return rerun;
}

scenario::OperatorSpec make_fix_operator(protocol::Slot slot, RepairKind kind,
                                         const std::string& dialect) {
  scenario::OperatorSpec fix;
  fix.fair = true;
  scenario::ToolSpec tool;
  tool.kind = oper::ToolKind::fix;
  tool.version = select_tool_version(dialect);
  tool.slot.value = slot;
  tool.replace = kind == RepairKind::fix_replace;
  tool.unreachable_masters = kind == RepairKind::fix_unreachable || kind == RepairKind::takeover;
  fix.tool = std::move(tool);
  return fix;
}

// Returns an operator that promotes the first replica of each permanently down master.
scenario::OperatorSpec make_takeover_operator(const scenario::Scenario& base,
                                              const QuiescentState& end) {
  scenario::OperatorSpec out;
  out.fair = true;
  for (const std::string& master : end.summary.permanently_down) {
    const auto replica =
        std::find_if(base.nodes.begin(), base.nodes.end(), [&](const scenario::NodeSpec& node) {
          return node.replica_of && node.replica_of->value == master;
        });
    if (replica == base.nodes.end()) continue;
    oper::Step step =
        oper::make_command_step(replica->name.value, {"CLUSTER", "FAILOVER", "TAKEOVER"});
    step.label.value = "takeover of " + master;
    step.error_policy = oper::kContinueOnFailure;
    out.steps.push_back(std::move(step));
  }
  return out;
}

// Returns a canonical encoding of `end`. Omits the state of finished actors (those that cannot
// abort) whose index is at least `first_ignorable`.
std::string encode_quiescent_state(const QuiescentState& end, std::size_t first_ignorable) {
  sim::Encoder out;
  for (std::size_t a = 0; a < end.actors.size(); ++a) {
    const bool idle = a >= first_ignorable && !end.actors[a]->can_abort();
    out.number(static_cast<std::uint8_t>(idle));
    if (!idle) end.actors[a]->encode(out);
  }
  sim::encode(out, end.environment.status);
  sim::encode(out, end.environment.steps_used);
  return out.str();
}

// A promoted replica must announce its new role, even if the scenario suppresses its heartbeats to
// bound the search.
void enable_replica_heartbeats(scenario::Scenario& scenario, const QuiescentState& end) {
  const std::vector<std::string>& down_nodes = end.summary.permanently_down;
  std::erase_if(scenario.network.suppressed_heartbeats,
                [&](const scenario::SuppressionSpec& suppression) {
                  const scenario::NodeSpec* node = scenario.node(suppression.from.value);
                  return node != nullptr && node->replica_of &&
                         std::find(down_nodes.begin(), down_nodes.end(), node->replica_of->value) !=
                             down_nodes.end();
                });
}

}  // namespace

RepairSimulator::RepairSimulator(scenario::Scenario base, std::string dialect, RepairKind kind,
                                 std::vector<protocol::Slot> slots)
    : base_(std::move(base)),
      dialect_(std::move(dialect)),
      kind_(kind),
      name_(make_unique_operator_name(base_)) {
  SIM_ASSERT(kind != RepairKind::none && base_.faults.empty() && base_.clients.sessions.empty());
  if (kind == RepairKind::manual) {
    const auto procedure = std::find_if(base_.operators.begin(), base_.operators.end(),
                                        [](const auto& op) { return !op.steps.empty(); });
    repairs_.push_back(make_rerun_operator(*procedure));
  } else {
    for (const protocol::Slot slot : slots)
      repairs_.push_back(make_fix_operator(slot, kind, dialect_));
  }
}

std::vector<scenario::OperatorSpec> RepairSimulator::make_operators(
    const QuiescentState& end) const {
  std::vector<scenario::OperatorSpec> repairs = repairs_;
  if (kind_ == RepairKind::takeover) {
    scenario::OperatorSpec first = make_takeover_operator(base_, end);
    if (!first.steps.empty()) repairs.insert(repairs.begin(), std::move(first));
  }
  for (scenario::OperatorSpec& repair : repairs) repair.name.value = name_;
  return repairs;
}

std::vector<QuiescentState> RepairSimulator::run_operator(
    const QuiescentState& end, const scenario::OperatorSpec& repair,
    const sim::ExploreOptions& options) const {
  scenario::Scenario with_repair = base_;
  with_repair.operators.push_back(repair);
  if (kind_ == RepairKind::takeover) enable_replica_heartbeats(with_repair, end);
  const CheckTarget compiled = make_target(with_repair, dialect_);
  sim::SystemSpec spec = compiled.system->spec();
  spec.initial_status = end.environment.status;
  const std::size_t existing_actors = spec.actors.size() - 1;  // Without the repair operator.
  spec.initial_status.resize(existing_actors, sim::Status::up);
  spec.initial_status.push_back(sim::Status::up);
  for (std::size_t a = 0; a < existing_actors; ++a) spec.actors[a] = end.actors[a];
  // Step budgets limit events such as elections. The repair gets what the run so far has left.
  const std::size_t budgets = std::min(spec.step_budgets.size(), end.environment.steps_used.size());
  for (std::size_t b = 0; b < budgets; ++b) {
    spec.step_budgets[b].max_count -= end.environment.steps_used[b];
  }
  QuiescenceSearch search(std::make_shared<const sim::System>(std::move(spec)), compiled.roles,
                          base_.max_delays ? std::optional(0u) : std::nullopt);
  if (!search.run(compiled, options)) return {};
  std::vector<QuiescentState> end_states = search.find_end_states({0});  // 0 is the initial state.
  // Carry the used step budgets over to the next slot's repair.
  for (QuiescentState& state : end_states) {
    for (std::size_t b = 0; b < budgets; ++b) {
      state.environment.steps_used[b] += end.environment.steps_used[b];
    }
  }
  return end_states;
}

const std::set<RepairedState>& RepairSimulator::simulate(const QuiescentState& end,
                                                         const sim::ExploreOptions& options) {
  // Finished operators (the actors after the nodes) do not affect a repair, so the key omits them.
  const auto [entry, inserted] =
      cache_.try_emplace(encode_quiescent_state(end, base_.nodes.size()));
  if (!inserted) return entry->second;
  std::vector<QuiescentState> end_states = {end};
  for (const scenario::OperatorSpec& repair : make_operators(end)) {
    std::map<std::string, QuiescentState> next;
    for (const QuiescentState& state : end_states) {
      std::vector<QuiescentState> after = run_operator(state, repair, options);
      if (after.empty()) return entry->second;  // Incomplete search; the entry is still empty.
      for (QuiescentState& result : after)
        next.emplace(encode_quiescent_state(result, SIZE_MAX), std::move(result));
    }
    end_states.clear();
    for (auto& [bytes, result] : next) end_states.push_back(std::move(result));
  }
  for (const QuiescentState& result : end_states) {
    const auto& last = dynamic_cast<const oper::Operator&>(*result.actors.back());
    RepairedState repaired{.status = result.summary.operators.back().second,
                           .finished = last.is_done(),
                           .summary = result.summary,
                           .violated = result.violated};
    repaired.summary.operators.clear();
    entry->second.insert(std::move(repaired));
  }
  return entry->second;
}

}  // namespace slotlab::crash_points
