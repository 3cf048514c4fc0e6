// Plans for nodes, hidden keys and atomic slot migrations, and the unsafe actions.
#include "tools/analysis/repair/plan/candidates.h"

#include "sim/base/assert.h"
#include "tools/analysis/repair/plan/steps.h"

namespace slotlab::repair {
namespace {

using oper::make_command_step;
using oper::make_setslot_step;
using oper::Plan;
using oper::slot_arg;
using protocol::Slot;

Plan make_plan(const std::vector<oper::Step>& steps) {
  Plan plan;
  for (const oper::Step& step : steps) append_step(plan, step);
  return plan;
}

// A cancellation during the handover can lose acknowledged writes.
oper::Step make_handover_check(const std::string& node, bool target_driven) {
  oper::Step step = target_driven
                        ? make_command_step(node, {"CLUSTER", "MIGRATION", "STATUS", "ALL"})
                        : make_command_step(node, {"CLUSTER", "GETSLOTMIGRATIONS"});
  const std::vector<std::string> redis = {"handoff", "stream-eof", "takeover"};
  const std::vector<std::string> valkey = {"failover-paused", "failover-granted"};
  for (const std::string& state : target_driven ? redis : valkey) {
    // The name of the next field excludes longer states, such as handoff-prep.
    const char* next_field = target_driven ? " last_error" : " message";
    step.expect.push_back({.test = Test::lacks, .text = "state " + state + next_field});
  }
  return step;
}

}  // namespace

Candidate make_node_repair(const Topology& topology, const Finding& finding) {
  SIM_ASSERT(!finding.commands.empty());
  Candidate repair{.summary = "connect the nodes", .postconditions = {"views-agree"}};
  Names joined;  // joining can change a node's role and epoch
  for (oper::Step command : finding.commands) {
    oper::Step check = make_identity_check(topology.at(command.to.value));
    if (is_cluster_command(command, "REPLICATE")) {
      check.until = make_node_condition(Test::master, command.send->args[2].text);
      joined.insert(command.to.value);
    }
    if (joined.contains(command.to.value)) check.expect.resize(1);
    // Since Redis 7.2, gossip can deliver a FORGET first.
    if (is_cluster_command(command, "FORGET")) command.ignored_errors = {"ERR Unknown node"};
    append_step(repair.plan, std::move(check));
    append_step(repair.plan, expect_reply(command));
  }
  if (finding.kind == FindingKind::stale_entry)
    repair.summary = "forget " + format_names(finding.nodes);
  if (finding.kind == FindingKind::wrong_role && !finding.slots.empty())
    repair.summary = "remove the slots from the view of " + format_names(finding.nodes);
  if (finding.kind != FindingKind::failed_master) return repair;
  const Member& master = topology.at(*finding.nodes.begin());
  const oper::Step& last = finding.commands.back();
  repair.summary = is_cluster_command(last, "FAILOVER")
                       ? "promote " + last.to.value
                       : "forget " + master.name + " and assign its slots to " + last.to.value;
  if (master.flags != Names{"noaddr"}) {
    repair.plan.front().expect.push_back(make_node_condition(Test::failing, master.name));
  }
  return repair;
}

Candidate make_locate_repair(const Member& node, const std::string& peer, Slot slot) {
  const std::string& name = node.name;
  SIM_ASSERT(!node.line.replica && !node.slots[slot] && peer != name, name);
  oper::Step check = make_identity_check(node);
  check.expect.push_back(make_node_condition(Test::migrating, "", slot));
  check.expect.push_back(make_node_condition(Test::importing, "", slot));
  oper::Step open = expect_reply(make_setslot_step(name, slot, "IMPORTING", peer));
  Plan plan = make_plan(
      {check, expect_reply(make_command_step(name, {"MULTI"})), expect_reply(open, "QUEUED"),
       expect_reply(make_command_step(name, {"CLUSTER", "COUNTKEYSINSLOT", slot_arg(slot)}),
                    "QUEUED"),
       expect_reply(make_setslot_step(name, slot, "STABLE"), "QUEUED")});
  open.only_if = {{append_step(plan, make_command_step(name, {"EXEC"}))},
                  {.test = Test::is_not, .text = "OK 0 OK"}};
  append_step(plan, std::move(open));
  return {.summary = "find the slots of the hidden keys, and make the keys visible",
          .plan = std::move(plan),
          .partial = true};
}

std::vector<UnsafeCandidate> generate_unsafe_candidates(Slot slot, const SlotStatus& status) {
  std::vector<UnsafeCandidate> candidates;
  Plan stable;
  std::set<std::string> open_nodes;
  for (const auto* open_states : {&status.migrating, &status.importing}) {
    for (const auto& [node, other] : *open_states) open_nodes.insert(node);
  }
  for (const std::string& node : open_nodes) {
    stable.push_back(make_setslot_step(node, slot, "STABLE"));
  }
  if (!stable.empty())
    candidates.push_back(
        {.name = "SETSLOT STABLE wherever the slot is open", .plan = make_plan(stable)});
  for (const auto& [node, from] : status.importing) {
    if (status.claimants.contains(node)) continue;
    if (status.claimants.empty()) {
      candidates.push_back({.name = "SETSLOT NODE on " + from + " to take the slot back",
                            .plan = make_plan({make_setslot_step(from, slot, "NODE", from)})});
    } else {
      candidates.push_back({.name = "SETSLOT NODE on " + node + " before all keys are migrated",
                            .plan = make_plan({make_setslot_step(node, slot, "NODE", node)})});
    }
  }
  if (status.is_open())
    candidates.push_back({.name = "redis-cli --cluster fix", .plan = {}, .runs_cluster_fix = true});
  return candidates;
}

CancelPlan make_cancel_plan(Slot slot, const Member& source, const Member& target,
                            bool target_driven) {
  const auto cancel = [&](const Member& node) {
    if (!target_driven)
      return expect_reply(make_command_step(node.name, {"CLUSTER", "CANCELSLOTMIGRATIONS"}));
    oper::Step step = make_command_step(node.name, {"CLUSTER", "MIGRATION", "CANCEL", "ALL"});
    step.expect = {{.test = Test::at_least, .number = 0}};
    return step;
  };
  CancelPlan out;
  out.safe = {.summary = "cancel the migration if it makes no progress",
              .owner = source.name,
              .postconditions = {"views-agree"}};
  // Redis cancels on the target first: it treats a cancellation on the source as a lost connection
  // and restarts the migration. The source rejects SETSLOT until it has cancelled as well.
  for (const Member* node : {&target, &source}) {
    oper::Step check = make_identity_check(*node);
    check.expect.push_back(make_node_condition(Test::owner, source.name, slot));
    append_step(out.safe.plan, std::move(check));
    if (node == &target && !target_driven) continue;
    append_step(out.safe.plan, make_handover_check(source.name, target_driven));
    append_step(out.safe.plan, cancel(*node));
  }
  out.unsafe.plan = make_plan({cancel(source)});
  if (target_driven) {
    out.start = make_command_step(
        target.name, {"CLUSTER", "MIGRATION", "IMPORT", slot_arg(slot), slot_arg(slot)});
    out.unsafe.name = "CLUSTER MIGRATION CANCEL ALL on " + source.name + " first";
  } else {
    out.start =
        make_command_step(source.name, {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot_arg(slot),
                                        slot_arg(slot), "NODE", oper::id_arg(target.name)});
    out.unsafe.name = "CLUSTER CANCELSLOTMIGRATIONS during the handover";
  }
  out.start.label.value = "start";
  out.start.error_policy = oper::kStopOnFailure;
  return out;
}

}  // namespace slotlab::repair
