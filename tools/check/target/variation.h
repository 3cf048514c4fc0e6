// The scenario of a check without a file, and the changes that options make to any scenario.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/check/target/target.h"

namespace slotlab {

// By scenario::Persistence.
inline const std::vector<std::string> kPersistenceNames = {"snapshot", "aof", "none"};

// The members are the values of the options with these names. Lists are separated by commas.
struct Variation {
  // Each element is one fault, on one of the listed nodes or on "any". Together they replace the
  // scenario's faults. A crash of "none" only removes those.
  std::vector<std::string> crash = {}, restart = {}, pause = {}, failover = {};
  std::vector<std::string> partition = {};  // "B" (from all other nodes), "A,B" or "any"
  bool abort = false;
  std::optional<std::string> between = {};  // "4,5" or "start,2": when the faults may occur
  std::optional<std::string> order = {};    // the steps to run
  std::optional<std::uint32_t> masters = {}, replicas = {};  // replicas per master
  std::optional<std::string> slots = {};                     // "7" or "0-99,200-299"
  std::optional<std::string> to = {};                        // the master that gets them
  bool atomic = false;                          // the dialect's atomic migration; not for a file
  std::optional<std::uint32_t> keys = {};       // per slot; the search may have fewer
  std::optional<std::uint32_t> traffic = {};    // commands per second in the timed runs
  std::optional<std::string> persistence = {};  // one of kPersistenceNames
  // A result of import_cluster(), in place of the cluster of the default scenario or of a built-in
  // operation. The other options can then name its nodes by their addresses.
  std::optional<scenario::Scenario> nodes = {};
  std::optional<std::string> shard = {};  // a node of the one that such an operation acts on

  bool states_size() const { return masters || nodes; }
  bool operator==(const Variation&) const = default;
};

// Returns the documented migration, with the `nodes`, `masters`, `replicas`, `slots` and `atomic`
// given.
scenario::Scenario make_default_scenario(const Variation& variation, const std::string& dialect);

// Loads `path` and applies `variation`. If that changes the scenario, it drops the expected
// verdicts and reachability goals. Without a path, starts from make_default_scenario(). ERRORS:
// throws InputError that names the option, and as load_target().
CheckTarget load_varied_target(const std::optional<std::string>& path, const Variation& variation,
                               const std::optional<std::string>& dialect,
                               std::optional<SearchKind> search);

// The last part of load_varied_target(): applies what make_default_scenario() does not.
CheckTarget make_varied_target(scenario::Scenario scenario, const Variation& variation,
                               std::optional<SearchKind> search = {});

// Returns the scenario with further uninvolved shards, up to `masters` in all. Each gets the steps,
// such as step 6, of one that is already there. The same slots move between the same nodes.
// REQUIRES: all masters have the same number of replicas. ERRORS: throws InputError for too few.
scenario::Scenario add_shards(scenario::Scenario scenario, std::uint32_t masters);

// Returns the scenario in which a destination can be out of memory, if an operator goes on after a
// MIGRATE that it refuses. Returns nullopt if none does, or if the scenario has that fault.
std::optional<scenario::Scenario> add_refusal(scenario::Scenario scenario);

// Returns the scenario in which the documented steps move the slots that its only operator moves,
// and the faults occur at the corresponding steps. Returns nullopt if that is a tool, starts an
// atomic migration, or completes no move.
std::optional<scenario::Scenario> use_documented_steps(scenario::Scenario scenario);
// Whether two plans send the same commands, and react to their replies in the same way.
bool has_same_steps(const oper::Plan& plan, const oper::Plan& other);

bool has_atomic_migration(const std::string& dialect);  // REQUIRES: it is known.

// Returns the modelled tool version that is closest to the one shipped with `dialect`.
oper::ToolVersion select_tool_version(const std::string& dialect);

// Removes the expected verdicts and the reachability goals, which a variant need not share. If no
// property remains, the scenario gets the default ones.
void drop_expectations(scenario::Scenario& scenario);

// Returns the value of an option, such as "A+B1,C", with the name of each node of a dump in place
// of its address. ERRORS: throws InputError if an address is that of several nodes.
std::string replace_addresses(const char* option, const std::string& text,
                              const scenario::Scenario& scenario);

}  // namespace slotlab
