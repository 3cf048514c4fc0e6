// The steps from which repair plans are built. A plan consists of actions, which change a node, and
// checks, which only read. All steps have the error policy oper::kStopOnFailure.
#pragma once

#include <string>

#include "models/operator/binding.h"
#include "tools/analysis/diagnose/findings/topology.h"

namespace slotlab::repair {

using Test = oper::Condition::Test;

// Returns a test of `node` in a CLUSTER NODES reply. `number` is the epoch or slot that it needs.
oper::Condition make_node_condition(Test test, const std::string& node, std::uint64_t number = 0);

// Returns a CLUSTER NODES check for the diagnosed id, role and config epoch of `member`.
// REQUIRES: `member` is a master.
oper::Step make_identity_check(const Member& member);
// Returns `step` with the expectation that its reply is exactly `reply`.
oper::Step expect_reply(oper::Step step, std::string reply = "OK");

// Appends the step with the next number as its label. Returns the label.
std::string append_step(oper::Plan& plan, oper::Step step);

bool is_cluster_command(const oper::Step& step, std::string_view subcommand);
bool is_queued(const oper::Step& step);  // whether the step is between MULTI and EXEC
bool is_check(const oper::Step& step);
// Returns the nodes that receive a command or are named in an argument or a condition.
Names list_plan_nodes(const oper::Plan& plan);
// Replaces the slot in all arguments and conditions.
oper::Plan substitute_slot(oper::Plan plan, protocol::Slot slot);

// Maps the names in `plan` to ids and to the addresses that other nodes use.
oper::Binding bind_plan(const Topology& topology, const oper::Plan& plan);

// Returns a phrase that follows the name of the checked node, such as "is a master".
std::string describe_condition(const oper::Step& check, const oper::Condition& condition);

}  // namespace slotlab::repair
