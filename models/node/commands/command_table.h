// Command lookup, arity checks and key extraction, based on the CommandSpec table in modules.h.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/node/replies.h"
#include "models/node/handlers.h"
#include "models/node/serving/routing.h"

namespace slotlab::node {

// Case-insensitive lookup. Returns nullptr if the modelled release has no such command.
const CommandRow* find_command(const Context& context, std::string_view name);
const CommandRow* find_subcommand(const Context& context, const Words& words);

bool has_arity(const CommandRow& row, const Words& words);  // checks spec.arity only

// Validates the name and argument count of a subcommand such as CLUSTER NODES. Returns the error
// reply, or nullopt if both are valid.
std::optional<Reply> check_subcommand_words(const Context& context, const Words& words);
Reply run_subcommand(Context& context, const Words& words);

// Returns the command's key arguments, or none if its spec declares no key positions.
// REQUIRES: has_arity(spec, args).
std::vector<std::string> keys_of(const CommandRow& row, const Words& words);
// COMMAND and its subcommands.
std::vector<CommandRow> table_commands();

bool may_have_keys(const CommandRow& row);
RoutedRequest request_of(const CommandRow& row, const Words& words);
// Combines the queued commands into one routing request for EXEC.
RoutedRequest request_of_queue(const Context& context, const std::vector<Words>& queue);

}  // namespace slotlab::node
