// Command lookup, arity checks and key extraction, based on the CommandSpec table in modules.h.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/node/handlers.h"
#include "models/node/replies.h"
#include "models/node/serving/routing.h"

namespace slotlab::node {

// Case-insensitive lookup. Returns nullptr if the modelled release has no such command.
const CommandSpec* find_command(const Context& context, std::string_view name);
const CommandSpec* find_subcommand(const Context& context, const Args& args);

bool has_arity(const CommandSpec& spec, const Args& args);  // checks spec.arity only

// Validates the name and argument count of a subcommand such as CLUSTER NODES. Returns the error
// reply, or nullopt if both are valid.
std::optional<Reply> check_subcommand_args(const Context& context, const Args& args);
Reply run_subcommand(Context& context, const Args& args);

// Returns the command's key arguments, or none if its spec declares no key positions.
// REQUIRES: has_arity(spec, args).
std::vector<std::string> extract_keys(const CommandSpec& spec, const Args& args);
// COMMAND and its subcommands.
std::vector<CommandSpec> table_commands();

bool may_have_keys(const CommandSpec& spec);
RoutedRequest make_request(const CommandSpec& spec, const Args& args);
// Combines the queued commands into one routing request for EXEC.
RoutedRequest make_exec_request(const Context& context, const std::vector<Args>& queue);

}  // namespace slotlab::node
