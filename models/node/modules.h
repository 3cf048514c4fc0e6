// The registry of node modules. Each module contributes timer handlers, message handlers and
// commands. To add a protocol, write a module and list it in modules.cc.
#pragma once

#include "models/node/handlers.h"

namespace slotlab::node {

// Appends all enabled steps in StepKind order.
void append_enabled_steps(const NodeState& state, const NodeSettings& settings, EnabledSteps& out);
// Appends the key under which the enabled steps are cached. Appends nothing, which turns caching
// off, if `timed_guards` is off or an election, migration or expiry is pending. Every field that a
// timer's guard reads must be in the key or turn caching off.
void append_enabled_cache_key(const NodeState& state, const NodeSettings& settings,
                              std::vector<std::uint64_t>& out);
const TimerHandler& find_handler(sim::StepCode code);
// REQUIRES: a module handles the type of `message`.
const MessageHandler& find_handler(const sim::Message& message);
// Returns the commands of all releases, in module order.
const std::vector<CommandSpec>& command_specs();

}  // namespace slotlab::node
