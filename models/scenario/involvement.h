// What each node has to do with a scenario's commands and faults. The search needs fewer orders of
// config epochs and fewer delays for the nodes that are less involved.
#pragma once

#include <cstdint>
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

// Returns "NODE" for CLUSTER SETSLOT 7 NODE B, "MEET" for CLUSTER MEET, and "GET" for GET k.
std::string find_command_action(const oper::Command& command);
// Returns the initial master of the replica `name`, and any other name as it is.
std::string find_initial_shard(const Scenario& scenario, const std::string& name);
// Whether the command is known to change nothing on a node.
bool is_query(const oper::Command& command);

}  // namespace slotlab::scenario
