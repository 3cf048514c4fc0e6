// The part that each node has in a scenario. The reductions of slots and of nodes keep the involved
// shards, and the search needs fewer orders of config epochs for the nodes that are less involved.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// In ascending order. In doubt, a node has the greater one.
enum class Involvement : std::uint8_t {
  bystander,  // It only gossips, votes and replicates, and gets SETSLOT NODE.
  failover,   // It can fail, or replace a master that fails.
  source,     // Another shard can claim its slots, so their config epochs can be compared.
  full,       // It may also bump its config epoch, unless that is the greatest.
};

// Returns one element per node, in file order.
std::vector<Involvement> find_involvement(const Scenario& scenario);
// Returns the shards that the initial state, an operator or a client singles out, each by its
// initial master. A fault or a notification alone does not, since many shards can get the same.
std::set<std::string> list_involved_shards(const Scenario& scenario);

// Returns the masters without keys whose data a fault could destroy while their shard keeps
// running: they have no persistence, or get a replica that starts empty. Only keys would show that
// loss.
std::vector<std::string> list_masters_at_risk(const Scenario& scenario);

// Returns the actors that a fault singles out. That is none for 'any', and only the smaller side of
// a partition that divides the whole cluster.
std::vector<std::string> list_named_targets(const Scenario& scenario, const FaultSpec& fault);
// Returns a node without its name, addresses, master, slots and keys. A stated epoch becomes 0.
NodeSpec remove_identity(NodeSpec node);
// Returns the master that can stand for each of `masters`, which is the first with the same
// configuration. One stands only for itself if it is otherwise involved, a fault names it, or it
// has the least or greatest stated epoch.
// REQUIRES: they have the same part in the only operator, or in a tool that selects slots.
std::map<std::string, std::string> assign_representatives(const Scenario& scenario,
                                                          std::vector<std::string> masters);
// Whether list_planned_moves() tells what the tools will do: none selects slots, or nothing else
// can have changed the owners by then.
bool has_predictable_moves(const Scenario& scenario);

// Returns "NODE" for CLUSTER SETSLOT 7 NODE B, "MEET" for CLUSTER MEET, and "GET" for GET k.
std::string find_command_action(const oper::PlanCommand& command);
// The nodes whose membership or role some steps are to change, in scenario order. One that is
// forgotten and met again neither joins nor leaves. A step with a condition does not count.
struct PlannedMembers {
  std::vector<std::string> joining = {};   // from outside the cluster, by CLUSTER MEET
  std::vector<std::string> leaving = {};   // by CLUSTER FORGET
  std::vector<std::string> promoted = {};  // by CLUSTER FAILOVER
};
PlannedMembers list_planned_members(const Scenario& scenario, const oper::Plan& steps);
// Returns the nodes outside the cluster that a step makes replicas, each with its master.
std::map<std::string, std::string> map_joining_replicas(const Scenario& scenario);
// Returns the labels of the steps whose SETSLOT NODE names neither the initial owner of a slot nor
// a shard that imports it, although another one does. They do not say where the slot should go.
std::set<std::string> list_stray_claims(const Scenario& scenario);
// Returns the initial master of the replica `name`, and any other name as it is.
std::string find_initial_shard(const Scenario& scenario, const std::string& name);
// Whether the command is known to change nothing on a node.
bool is_query(const oper::PlanCommand& command);
// Returns what the conditions on the reply to `step` of `plan` count or search. A test whether
// there is any key, or of the owner of one slot, counts nothing.
enum class CountedState : std::uint8_t { none, slots, keys };
CountedState find_counted_state(const oper::Plan& plan, const oper::PlanStep& step);
// Whether procedures send such a step to every node: a query, SETSLOT NODE or FORGET.
bool is_notification(const oper::PlanStep& step);
// Returns the nodes in the arguments and conditions of a step.
std::vector<std::string> list_named_nodes(const oper::PlanStep& step);

// Whether the views, if any, only separate the nodes that have not joined from the others.
bool has_default_views(const Scenario& scenario);
// Whether the initial views could be impossible with other config epochs than the default ones.
bool has_fixed_epochs(const Scenario& scenario);

// Returns the node without which the step would not exist. That is its receiver, unless it waits
// until a joining node has learned of one member.
const std::string& find_step_subject(const Scenario& scenario, const oper::PlanStep& step);

}  // namespace slotlab::scenario
