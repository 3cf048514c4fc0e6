#include "tools/cluster/run/remaining_work.h"

#include "models/scenario/involvement.h"
#include "models/scenario/ranges.h"

namespace slotlab::run {
namespace {

// Returns the destination of each slot that a step gives away.
std::map<protocol::Slot, std::string> list_new_owners(const oper::PlanStep& step) {
  const std::string action = step.send ? scenario::find_command_action(*step.send) : "";
  std::map<protocol::Slot, std::string> owners;
  if (action == "MIGRATION" || action == "NODE") {
    const auto* const named = find_first_if(step.send->args, &oper::CommandArg::is_node);
    for (const protocol::Slot slot : list_slots(step.send->slots))
      owners[slot] = named ? named->text : step.to.value;
  } else if (action == "MIGRATESLOTS") {  // Each node follows the bounds of its ranges.
    std::vector<protocol::Slot> bounds;
    for (const oper::CommandArg& arg : step.send->args) {
      if (const auto bound = protocol::parse_slot(arg.text)) bounds.push_back(*bound);
      for (; arg.is_node() && bounds.size() >= 2; bounds.resize(bounds.size() - 2)) {
        for (protocol::Slot slot = bounds.end()[-2]; slot <= bounds.back(); ++slot)
          owners[slot] = arg.text;
      }
    }
  }
  return owners;
}

class EndState {
 public:
  EndState(const RunContext& context, const properties::ClusterSnapshot& members,
           const oper::Plan& plan)
      : context_(context), members_(members) {
    for (const oper::PlanStep& step : plan) {
      for (auto& [slot, owner] : list_new_owners(step)) destinations_[slot] = std::move(owner);
    }
  }

  // Whether `master` owns the slot, or the replica that has replaced it does.
  bool has_arrived(protocol::Slot slot, std::string master) const {
    for (const cluster::Failover& failover : context_.monitor.history().failovers()) {
      if (failover.master == master) master = failover.successor;
    }
    const auto* const node = find_by(members_.nodes, &properties::NodeSnapshot::name, master);
    return node && node->view && context_.is_up(master) && node->view->claims(slot);
  }

  bool has_effect_of(const oper::PlanStep& step) const {
    if (step.move) return has_arrived(step.move->slot.value);
    if (step.until) {
      const bool is_of_slot =
          step.until->tests_slot() || step.until->test == oper::Condition::Test::migration;
      return is_of_slot && has_arrived(static_cast<protocol::Slot>(step.until->number));
    }
    const std::string action = scenario::find_command_action(*step.send);
    if (contains(std::array{"NODES", "INFO", "SLOTS", "SHARDS", "PING"}, action))
      return step.expect.empty();
    if (action == "FORGET") return is_forgotten(step.send->args.back());
    const bool is_of_migration =
        contains(std::array{"IMPORTING", "MIGRATING", "STABLE", "NODE", "MIGRATE", "GETKEYSINSLOT",
                            "COUNTKEYSINSLOT", "MIGRATION", "MIGRATESLOTS"},
                 action);
    return is_of_migration && !step.send->slots.empty() &&
           std::ranges::all_of(list_slots(step.send->slots),
                               [&](protocol::Slot slot) { return has_arrived(slot); });
  }

 private:
  bool has_arrived(protocol::Slot slot) const {
    return destinations_.contains(slot) && has_arrived(slot, destinations_.at(slot));
  }

  bool is_forgotten(const oper::CommandArg& named) const {
    const auto knows_it = [&](const properties::NodeSnapshot& node) {
      return node.name != named.text && context_.is_node(node.name) && context_.is_up(node.name) &&
             (!node.view || node.view->find_node(context_.cluster.endpoint(named.text).id));
    };
    return named.is_node() && std::ranges::none_of(members_.nodes, knows_it);
  }

  const RunContext& context_;
  const properties::ClusterSnapshot& members_;
  std::map<protocol::Slot, std::string> destinations_;  // the last that the plan names
};

}  // namespace

bool has_remaining_work(const RunContext& context, const scenario::OperatorSpec& spec,
                        const oper::Operator& op, const properties::ClusterSnapshot& members) {
  if (op.is_done() || (spec.tool && spec.tool->is_recovery())) return false;
  const EndState end(context, members, op.plan());
  if (spec.tool && !op.state().planned) {
    const std::vector<oper::SlotMove> moves = scenario::list_planned_moves(context.scenario, spec);
    return moves.empty() || !std::ranges::all_of(moves, [&](const oper::SlotMove& move) {
             return end.has_arrived(move.slot, context.scenario.nodes[move.to].name.value);
           });
  }
  if (spec.tool && op.is_refused() && op.phase() == 0) return true;  // It may have no plan.
  return !std::ranges::all_of(std::span(op.plan()).subspan(op.phase()),
                              [&](const oper::PlanStep& step) { return end.has_effect_of(step); });
}

}  // namespace slotlab::run
