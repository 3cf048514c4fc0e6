// The registry of node modules. Each module contributes timer handlers, message handlers and
// commands. To add a protocol, write a module and list it in modules.cc.
#pragma once

#include "models/node/handlers.h"

namespace slotlab::node {

// Appends all enabled steps in StepKind order.
void append_enabled_steps(const NodeState& state, const NodeSettings& settings, EnabledSteps& out);
// Appends a cache key that determines the enabled steps. Appends nothing unless timed guards are on
// and no election, migration or expiry is pending. Any state that a timer's enabling condition
// reads must either be in the key or disable it.
void append_enabled_cache_key(const NodeState& state, const NodeSettings& settings,
                              std::vector<std::uint64_t>& out);
const TimerHandler& find_handler(sim::StepCode code);
// REQUIRES: a module handles the type of `message`.
const MessageHandler& find_handler(const sim::Message& message);
// Returns the commands of all releases, in module order.
const std::vector<CommandSpec>& command_specs();

}  // namespace slotlab::node
