// The one type of step: a command, a fault or a wait. Text in the grammar of step_syntax.h, the
// `script` of a scenario and recorded transcripts all load into it. tools/cluster/steps has its two
// executors, event by event and in virtual time.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "models/operator/plan.h"
#include "sim/base/input_error.h"
#include "sim/system/fault.h"

namespace slotlab::scenario {

// The step cannot be executed in the present state, or on this backend.
struct ImpossibleStep : InputError {
  using InputError::InputError;
};

// Time.

struct AdvanceAction {
  sim::Duration time = {};
};

// Lets time pass until nothing changes any more, which outlasts a failover.
struct SettleAction {};

// Lets time pass until a node changes visibly.
struct NextAction {};

// Completes what is in flight, without waiting for a timeout.
struct FlushAction {
  bool includes_bus = false;  // If false, the packets of the cluster bus stay in flight.
};

// A condition on the view of one node. Each kind lists the members that it uses.
struct NodeCondition {
  enum class Kind : std::uint8_t {
    is_master,      // node
    is_replica_of,  // node, other
    sees_fail,      // node, other
    sees_ok,        // node, other
    sees_slot_at,   // node, slot, other
    is_ok,          // node
    is_down,        // node
    in_sync,        // node
    // Only transcripts have the remaining kinds.
    converged,
    job_is,        // node, slot, other (the state of an atomic migration in Valkey)
    task_is,       // node, task, other (the state of an atomic migration in Redis)
    task_retried,  // node, task
  };
  Kind kind = Kind::converged;
  std::string node = {}, other = {}, task = {};
  protocol::Slot slot = 0;

  bool is_of_migration() const { return kind > Kind::converged; }
};

struct AwaitAction {
  NodeCondition condition = {};
  std::string text = {};  // of the condition, as written
  sim::Duration within = sim::seconds(40);
};

// Commands.

struct SendAction {
  std::vector<std::string> nodes = {};  // receive the command at the same time; not empty
  oper::PlanCommand command = {};
  std::optional<oper::Condition> assertion = {};  // a reply that does not match is a violation ...
  sim::Duration within = {};                      // ... unless a repetition matches in this time
  std::string connection = {};                    // its name; empty for the default one
  bool has_placeholders = true;  // An argument may contain <A.id>, <A.host> or <A.port>.
  std::string reply_name = {};  // If set, the step ends at once, and a ReplyAction reads the reply.

  const std::string& node() const { return nodes.front(); }
  std::vector<std::string> words() const;  // of the command, with the names of nodes
};

struct ReplyAction {
  std::string name = {};      // see SendAction::reply_name
  sim::Duration within = {};  // the time to wait for the reply
};

// Runs the next steps of one of the scenario's operators.
struct OperatorAction {
  std::string name = {};  // empty: the first operator
  std::uint32_t count = 1;
  std::string until = {};  // if set, run through the step with this label instead
};

// Migrates slots from their current owner.
struct MigrateAction {
  protocol::SlotRange slots = {};  // a single slot unless `atomic`
  std::string to = {};             // if it is a replica at that time, its master
  bool atomic = false;
  std::uint8_t last_step = 6;  // the last step of the documented procedure to execute, 1..6
};

struct CliAction {
  std::vector<std::string> args = {};  // follow `redis-cli --cluster`; not empty
};

enum class DataType : std::uint8_t { string, list, set, hash, zset, stream, expiry };
inline constexpr std::array<const char*, 7> kDataTypeNames = {"string", "list",   "set",   "hash",
                                                              "zset",   "stream", "expiry"};

struct WorkloadAction {
  std::vector<DataType> types = {};    // not empty
  std::vector<std::string> tags = {};  // hash tags, which select the slots; not empty
  sim::Duration duration = sim::seconds(1);
};

// Messages and single events.

// Acts on the messages from one node to another.
struct LinkAction {
  enum class Kind : std::uint8_t { deliver, gossip, hold, release };
  Kind kind = Kind::deliver;
  std::string from = {}, to = {};  // For `hold` and `release`, empty stands for any node.
  std::string connection = {};     // `deliver` only: "bus", "replication", "migration" or empty
};

// Executes one enabled event. `query` is a formatted sim::EventId, which may lack its last
// arguments, or keywords of the event's label.
struct TakeAction {
  std::string query = {};
};

// Sends `node` a PING that has the header and gossip of `sender`, except for `fields`, as a server
// of another version or with a bug would.
struct PacketAction {
  std::string sender = {}, node = {};
  std::map<std::string, std::uint32_t> fields = {};
};

// Faults.

enum class DeletedFiles : std::uint8_t { none, all, nodes_conf, data };
inline constexpr std::array<const char*, 4> kDeletedFilesNames = {"none", "all", "nodes.conf",
                                                                  "data"};
inline constexpr const char* kNewAddress = "new";

// How the port of a served node treats connections.
enum class PortState : std::uint8_t {
  open,       // accepts them
  refusing,   // nothing listens
  resetting,  // accepts and resets them
};

// A network fault without a peer applies between its actor and every other node.
struct FaultAction {
  sim::Fault fault = {};
  std::optional<sim::Duration> duration = {};  // the time until the recovery; unset: none follows
  bool is_graceful = false;                    // a crash is a SIGTERM
  // These two apply to a restart, including the one that ends a crash with a duration.
  std::string address = {};  // kNewAddress, or the node that started at it; empty: unchanged
  DeletedFiles deleted_files = DeletedFiles::none;
  PortState port_state = PortState::refusing;  // after a crash

  std::string key() const;  // in a script: fault_keyword(), or "terminate"
};

// Replaces each occurrence of a text in the nodes.conf of a node that is down.
struct EditAction {
  std::string node = {}, old_text = {}, new_text = {};  // `old_text` is not empty
};

// The clients of a served cluster.

// A fault in the next `times` matching commands at a node.
struct CommandFault {
  enum class Kind : std::uint8_t {
    reply,           // reply with `bytes`; the node does not receive the command
    delay,           // delay the reply by `delay`
    truncate_reply,  // close the connection after `byte_count` bytes of the reply
    drop_reply,      // close the connection instead of replying
    hang,            // never reply, and keep the connection open
    block,           // queue the command until an UnblockAction
    reject,          // close the connection; the node does not receive the command
  };
  Kind kind = Kind::reply;
  std::string node = {};
  std::string command = {};  // case-insensitive command name, or "*"
  std::uint32_t times = 1;
  std::string bytes = {};
  sim::Duration delay = {};
  std::size_t byte_count = 0;
  std::uint64_t request_id = 0;  // for `block`: the control request that awaits the commands
  std::uint32_t applied = 0;     // the number of commands that it has affected so far
};

struct UnblockAction {};

struct ClockAction {
  bool manual = true;
};

struct PaceAction {
  sim::Duration time = {};  // that elapses per command while the clock is manual
};

// Observations.

struct InspectAction {
  std::vector<std::string> nodes = {};  // not empty
};

// Tests the lines that nodes have logged during the run.
struct LogAction {
  std::vector<std::string> nodes = {};  // not empty
  // `contains` or `lacks`. Its text is matched within a line, and '*' stands for any characters.
  oper::Condition assertion = {};
  sim::Duration within = {};  // the time to wait for the line
  std::size_t since = 0;      // the number of an earlier step, 1-based; 0: the start of the run
};

// Only the transcripts of atomic slot migrations have these three.

// Suspends a node's migration before the given phase, or releases it.
struct SuspendAction {
  std::string node = {};
  std::string before = {};  // "handoff", "snapshot" or "trimming"; empty to release
};

// Injects a fault as soon as the source has sent STREAM-EOF.
struct HandoffAction {
  std::string source = {};
  sim::Fault fault = {};
};

// Lists which of `keys` the node stores, regardless of slot ownership.
struct StoredKeysAction {
  std::string node = {};
  std::vector<std::string> keys = {};
};

using StepAction =
    std::variant<AdvanceAction, SettleAction, NextAction, FlushAction, AwaitAction, SendAction,
                 ReplyAction, OperatorAction, MigrateAction, CliAction, WorkloadAction, LinkAction,
                 TakeAction, PacketAction, FaultAction, EditAction, CommandFault, UnblockAction,
                 ClockAction, PaceAction, InspectAction, LogAction, SuspendAction, HandoffAction,
                 StoredKeysAction>;

struct Step {
  StepAction action = {};
  sim::Duration after = {};  // the wait before the action
  bool background = false;   // The next step starts at once, and the outcome is ignored.
  bool is_optional = false;  // The run goes on if the step is impossible or fails.
  std::string text = {};     // if it was parsed from text: its canonical form, such as "A> GET k"
};

// Returns the pairs of different `nodes` from `from` to `to`. An empty name stands for any node.
std::vector<std::pair<std::string, std::string>> list_links(const std::vector<std::string>& nodes,
                                                            const std::string& from,
                                                            const std::string& to);
// Returns one fault for each peer of a network fault that names none, or else the fault itself.
std::vector<sim::Fault> list_single_faults(const std::vector<std::string>& nodes,
                                           const sim::Fault& fault);

// Calls `apply` for each item, for a step such as "hold B any".
// ERRORS: rethrows its ImpossibleStep only if it was impossible for all items.
template <class Items, class Function>
void apply_where_possible(const Items& items, const Function& apply) {
  std::size_t failures = 0;
  if (items.empty()) throw ImpossibleStep("there is no other node");
  for (const auto& item : items) {
    try {
      apply(item);
    } catch (const ImpossibleStep&) {
      if (++failures == items.size()) throw;
    }
  }
}

}  // namespace slotlab::scenario
