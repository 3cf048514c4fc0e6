// What each node has to do with a scenario's commands and faults. The search needs fewer orders of
// config epochs and fewer delays for the nodes that are less involved.
#pragma once

#include <cstdint>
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

// Returns the actors that a fault singles out. That is none for 'any', and only the smaller side of
// a partition that divides the whole cluster.
std::vector<std::string> list_named_targets(const Scenario& scenario, const FaultSpec& fault);
// Whether one of those, for any fault, is in the shard of `master`.
bool is_named_by_fault(const Scenario& scenario, const std::string& master);
// Returns a node without its name, addresses, master, slots and keys. A stated epoch becomes 0.
NodeSpec remove_identity(NodeSpec node);
// Of `masters`, which have the same part in a procedure, returns those that can stand for all: the
// ones that a fault names, one shard of each configuration, and the ends of the stated epochs.
std::set<std::string> select_representatives(const Scenario& scenario,
                                             std::vector<std::string> masters);
// Whether list_planned_moves() tells what the tools will do: none selects slots, or nothing else
// can have changed the owners by then.
bool has_predictable_moves(const Scenario& scenario);

// Returns "NODE" for CLUSTER SETSLOT 7 NODE B, "MEET" for CLUSTER MEET, and "GET" for GET k.
std::string find_command_action(const oper::Command& command);
// Returns the initial master of the replica `name`, and any other name as it is.
std::string find_initial_shard(const Scenario& scenario, const std::string& name);
// Whether the command is known to change nothing on a node.
bool is_query(const oper::Command& command);
// Whether procedures send such a step to every node: a query, SETSLOT NODE or FORGET.
bool is_notification(const oper::Step& step);
// Returns the nodes in the arguments and conditions of a step.
std::vector<std::string> list_named_nodes(const oper::Step& step);

}  // namespace slotlab::scenario
