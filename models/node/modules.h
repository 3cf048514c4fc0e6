// The registry of node modules. Each module contributes timer handlers, message handlers and
// commands. To add a protocol, write a module and list it in modules.cc.
#pragma once

#include "models/node/handlers.h"

namespace slotlab::node {

// Appends all enabled steps in StepKind order.
void offer_steps(const NodeState& state, const NodeSettings& settings, EnabledSteps& out);
// Appends a cache key that determines the enabled steps. Appends nothing unless timed guards are on
// and no election, migration or expiry is pending. Any state that a timer's enabling condition
// reads must either be in the key or disable it.
void append_basis_of_steps(const NodeState& state, const NodeSettings& settings,
                           std::vector<std::uint64_t>& out);
const StepRow& row_of(sim::StepCode code);
// REQUIRES: a module handles the type of `message`.
const MessageRow& row_of(const sim::Message& message);
// Returns the commands of all releases, in module order.
const std::vector<CommandRow>& command_rows();

}  // namespace slotlab::node
