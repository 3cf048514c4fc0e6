// A script is a timed sequence of commands, faults and procedures for real server binaries. The
// model cannot run it. See the `script` section of docs/reference/scenario-format.md.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "models/scenario/step.h"

namespace slotlab::scenario {

// The maximum of every duration in a script.
inline constexpr sim::Duration kMaxScriptDuration = sim::seconds(3600);

// It states each wait as Step::after, so its AdvanceAction takes no time.
struct Script {
  std::vector<Step> steps = {};
};

// Returns the steps of the scenario's script, or none.
const std::vector<Step>& script_steps(const Scenario& scenario);

// Returns whether any step sends a command that may write a key.
bool may_write_keys(const Scenario& scenario);
std::set<std::string> list_client_keys(const Scenario& scenario);
// Returns a key of the clients that the script may write, with the position of that command.
std::optional<Sourced<std::string>> find_shared_key(const Scenario& scenario);

// Adds the checks for a scenario without a `check` section, and four more if it has a script.
void add_default_script_checks(Scenario& scenario);

// Gives each replica without a config epoch the next unused one, as `--cluster create` does.
void assign_replica_epochs(std::vector<NodeSpec>& nodes);

// Returns a step as a YAML flow map. Defined in write.cc.
std::string format_script_step(const Step& step);

}  // namespace slotlab::scenario
