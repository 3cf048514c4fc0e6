// A script is a timed sequence of commands, faults and procedures for real server binaries. The
// model cannot run it. See the `script` section of docs/reference/scenario-format.md.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// The maximum of every duration in a script.
inline constexpr sim::Duration kMaxScriptDuration = sim::seconds(3600);

struct SleepAction {
  bool operator==(const SleepAction&) const = default;
};

struct SendAction {
  std::vector<std::string> nodes = {};  // receive the command at the same time; not empty
  oper::Command command = {};
  std::optional<oper::Condition> assertion = {};  // a reply that does not match is a violation ...
  sim::Duration within = {};                      // ... unless a repetition matches in this time
  bool operator==(const SendAction&) const = default;
};

// Tests the lines that nodes have logged during the run.
struct LogAction {
  std::vector<std::string> nodes = {};  // not empty
  // `contains` or `lacks`. Its text is matched within a line, and '*' stands for any characters.
  oper::Condition assertion = {};
  sim::Duration within = {};  // the time to wait for the line
  std::size_t since = 0;      // the number of an earlier step, 1-based; 0: the start of the run
  bool operator==(const LogAction&) const = default;
};

// Replaces each occurrence of a text in the nodes.conf of a node that is down.
struct EditAction {
  std::string node = {}, old_text = {}, new_text = {};  // `old_text` is not empty
  bool operator==(const EditAction&) const = default;
};

enum class DeletedFiles : std::uint8_t { none, all, nodes_conf, data };
inline constexpr std::array<const char*, 4> kDeletedFilesNames = {"none", "all", "nodes.conf",
                                                                  "data"};
inline constexpr const char* kNewAddress = "new";

// A network fault without a peer applies between its actor and every other node.
struct FaultAction {
  sim::Fault fault = {};
  std::optional<sim::Duration> duration = {};  // the time until the recovery; unset: none follows
  bool is_graceful = false;                    // a crash is a SIGTERM
  // The following apply to a restart, including the one that ends a crash with a duration.
  std::string address = {};  // kNewAddress, or the node that started at it; empty: unchanged
  DeletedFiles deleted_files = DeletedFiles::none;

  std::string key() const;  // in a script: fault_keyword(), or "terminate"
  bool operator==(const FaultAction&) const = default;
};

// Migrates slots from their current owner.
struct MigrateAction {
  protocol::SlotRange slots = {};  // a single slot unless `atomic`
  std::string to = {};             // if it is a replica at that time, its master
  bool atomic = false;
  std::uint8_t last_step = 6;  // the last step of the documented procedure to execute, 1..6
  bool operator==(const MigrateAction&) const = default;
};

struct CliAction {
  std::vector<std::string> args = {};  // follow `redis-cli --cluster`; not empty
  bool operator==(const CliAction&) const = default;
};

enum class DataType : std::uint8_t { string, list, set, hash, zset, stream, expiry };
inline constexpr std::array<const char*, 7> kDataTypeNames = {"string", "list",   "set",   "hash",
                                                              "zset",   "stream", "expiry"};

struct WorkloadAction {
  std::vector<DataType> types = {};    // not empty
  std::vector<std::string> tags = {};  // hash tags, which select the slots; not empty
  sim::Duration duration = sim::seconds(1);
  bool operator==(const WorkloadAction&) const = default;
};

struct ScriptStep {
  std::variant<SleepAction, SendAction, FaultAction, MigrateAction, CliAction, WorkloadAction,
               LogAction, EditAction>
      action = SleepAction{};
  sim::Duration after = {};  // the wait before the action
  bool background = false;   // the script continues at once, and ignores the outcome
  bool ignores_errors = false;
  bool operator==(const ScriptStep&) const = default;
};

struct Script {
  std::vector<ScriptStep> steps = {};
};

// Returns the steps of the scenario's script, or none.
const std::vector<ScriptStep>& script_steps(const Scenario& scenario);

// Returns whether any step sends a command that may write a key.
bool may_write_keys(const Scenario& scenario);
std::set<std::string> list_client_keys(const Scenario& scenario);
// Returns a key of the clients that the script may write, with the position of that command.
std::optional<Sourced<std::string>> find_shared_key(const Scenario& scenario);

// Adds the checks that apply to a scenario with a script and without a `check` section.
void add_default_script_checks(Scenario& scenario);

// Gives each replica without a config epoch the next unused one, as `--cluster create` does.
void assign_replica_epochs(std::vector<NodeSpec>& nodes);

// Returns a step as a YAML flow map. Defined in write.cc.
std::string format_script_step(const ScriptStep& step);

}  // namespace slotlab::scenario
