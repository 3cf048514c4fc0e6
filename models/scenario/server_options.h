// The scenario keys that apply only to server binaries: 'options', 'binary' and 'restart-binary'.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "models/scenario/reader.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// A name has 1 to 40 letters, digits, '.', '-' and '_', so it cannot be a path.
bool is_binary_name(std::string_view text);
Sourced<std::string> read_binary_name(const Value& value);
// Returns the scenario as server binaries run it. A node's dialect is removed, and becomes the name
// of its binary unless it has one.
Scenario replace_dialects_with_binaries(Scenario scenario);
// Returns every use of a binary's name by a node or a fault.
std::vector<Sourced<std::string>> list_binary_names(const Scenario& scenario);

// The one option that model nodes honour, in 'servers'. It is in seconds.
inline constexpr const char* kSyncDelayOption = "repl-diskless-sync-delay";
// Returns its value for timed runs: the stated one, or else the default of the servers.
sim::Duration select_sync_delay(const ServerSpec& servers);
// Returns the scenario with that value as an option, for a run on server binaries.
Scenario state_sync_delay(Scenario scenario);

// ERRORS: throws InputError if the option is malformed, loads code, or cannot be simulated.
void check_server_option(const std::string& file, const ServerOption& option);
std::vector<ServerOption> read_server_options(const Value& value);

}  // namespace slotlab::scenario
