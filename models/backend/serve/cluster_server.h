// Serves a simulated cluster to external clients. It uses neither sockets nor the real clock: the
// caller supplies commands and the current time. A session is therefore a sequence of timestamped
// inputs, and the same sequence produces the same replies.
//
// Each connection has at most one command in progress. Submit the next one when is_ready().
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/backend/serve/transport.h"
#include "models/backend/simulated/simulated_cluster.h"
#include "models/protocol/resp.h"
#include "models/scenario/scenario.h"
#include "sim/trace/trace.h"

namespace slotlab::serve {

using live::Args;

struct ClusterServerOptions {
  scenario::Scenario scenario;  // the result of prepare_for_serving()
  std::string dialect = {};     // default: the scenario's first dialect
  std::uint64_t seed = 1;
  std::vector<std::uint16_t> ports = {};  // one per node, in scenario order
  bool record = false;                    // record events for session()
  // Slots that are modelled individually. The others are grouped, which is valid as long as no
  // command refers to them.
  std::optional<std::vector<protocol::SlotRange>> slots = {};  // nullopt: all slots
  // Optional callback, invoked after every event. It is also invoked for the initial state.
  std::function<void(const live::SimulatedCluster&)> on_event = {};
};

// Distributes the slots that the scenario does not mention evenly among the masters, since clients
// expect full coverage. Removes the scenario's clients, faults, properties and expectations.
// ERRORS: throws InputError if no master owns a slot.
scenario::Scenario prepare_for_serving(scenario::Scenario scenario);

// A fault to inject into the next `times` matching commands at a node.
struct CommandFault {
  enum class Kind : std::uint8_t {
    reply,           // reply with `bytes`; the node does not receive the command
    delay,           // delay the reply by `delay`
    truncate_reply,  // close the connection after `count` bytes of the reply
    drop_reply,      // close the connection instead of replying
    hang,            // never reply, and keep the connection open
    block,           // queue the command until release()
    reject,          // close the connection; the node does not receive the command
  };
  Kind kind = Kind::reply;
  std::size_t node = 0;
  std::string command;  // case-insensitive command name, or "*"
  std::uint32_t times = 1;
  std::string bytes = {};
  sim::Duration delay = {};
  std::size_t count = 0;
  std::uint64_t request_id = 0;  // for `block`: the control request that awaits the commands
  bool fired = false;            // applied to at least one command
};

// An entry of the command log. Long arguments and argument lists are truncated.
struct LogEntry {
  std::uint64_t number = 0;
  sim::Instant at;
  std::size_t node = 0;
  ConnectionId connection = 0;
  Args args;
  std::string reply;      // one line; empty until there is a reply
  bool injected = false;  // the reply came from a fault, not from the node
};

// A fault that fires when the Nth command of the session arrives, before that command executes.
struct FaultTrigger {
  std::uint64_t command = 0;                 // 1-based, counted across all nodes
  std::string text = {};                     // as entered: "at 5 crash B"
  std::function<std::string()> action = {};  // optional; returns an error, or "" on success
  std::optional<CommandFault::Kind> command_fault = {};  // reject, drop_reply or hang
  // Fire during the command instead, as soon as a key exists on two nodes. Requires the manual
  // clock.
  bool midway = false;
  // nullopt if not triggered, empty if the fault was injected, otherwise the error message.
  std::optional<std::string> result = {};
};

// A scheduled fault that has not been injected.
struct UnfiredFault {
  std::string text;      // the fault and the reason: "at 9 crash A: command 9 was never sent"
  bool reached = false;  // its command arrived, but the fault was impossible in that state
};

class ClusterServer {
 public:
  ClusterServer(ClusterServerOptions options, Transport& transport);

  // Advances the session clock. Cluster time does not advance if the clock is manual or no node is
  // alive.
  void advance_to(sim::Instant time);
  void advance(sim::Duration time);  // advances the cluster even if the clock is manual
  bool settle(sim::Duration limit);  // runs until the cluster is stable; false on timeout
  sim::Instant now() const { return time_offset_ + (cluster_->now() - sim::Instant{}); }
  std::optional<sim::Instant> next_due() const;
  // With a manual clock, cluster time advances implicitly only to complete a pending command.
  void set_manual_clock(bool on) { manual_clock_ = on; }
  // Sets the time that elapses per command when the clock is manual. A repeated command indicates
  // polling, so each repetition doubles the time, up to one second.
  void set_pace(sim::Duration pace) { pace_ = pace; }
  bool has_manual_clock() const { return manual_clock_; }

  void connect(ConnectionId id, std::size_t node);
  bool is_ready(ConnectionId id) const;
  void submit(ConnectionId id, Args args);  // REQUIRES: is_ready(id)
  void disconnect(ConnectionId id);         // the client closed the connection

  // Fault injection and recovery.
  // REQUIRES: the node's status permits the operation, and the fault's budget is not exhausted.
  void crash(std::size_t node, PortState port_state);  // `open` leaves connections hanging
  void restart(std::size_t node);
  void pause(std::size_t node);
  void resume(std::size_t node);
  void partition(std::size_t a, std::size_t b);
  void heal(std::size_t a, std::size_t b);
  bool is_budget_exhausted(sim::FaultKind kind) const;  // reset() restores the budget
  void add_fault(CommandFault fault) { faults_.push_back(std::move(fault)); }
  // REQUIRES: `trigger.action` calls neither add_trigger() nor reset().
  void add_trigger(FaultTrigger trigger) { triggers_.push_back(std::move(trigger)); }
  void release();  // executes blocked commands in arrival order
  // Takes effect at the next reset().
  void set_distinguished_slots(std::optional<std::vector<protocol::SlotRange>> slots) {
    options_.slots = std::move(slots);
  }
  void reset();  // restores the initial state and disconnects all clients

  std::size_t node_count() const { return cluster_->nodes().size(); }
  const node::Node& node(std::size_t node) const;
  sim::Status status(std::size_t node) const;
  live::SimulatedCluster& cluster() { return *cluster_; }
  const live::SimulatedCluster& cluster() const { return *cluster_; }
  const std::deque<LogEntry>& log() const { return log_; }
  // Commands received since the last reset. log() keeps only the last 10,000.
  std::uint64_t command_count() const { return command_count_; }
  std::vector<UnfiredFault> unfired_faults() const;  // since the last reset
  const ClusterServerOptions& options() const { return options_; }
  const scenario::Scenario& scenario() const { return options_.scenario; }

  // Appends an event to the session trace, if recording is enabled. See session.h.
  void record_event(std::string label);
  const std::vector<sim::TraceEvent>& session() const { return session_; }
  bool session_truncated() const;  // recording stops at 48 MiB

 private:
  struct Client {
    std::size_t node = 0;
    bool busy = false;                       // a command is in progress
    bool awaiting_reply = false;             // the node has not replied yet
    std::optional<CommandFault> fault = {};  // applies to the current command
    std::uint64_t command_number = 0;        // log number of the current command
  };
  struct DelayedReply {
    ConnectionId client = 0;
    std::string bytes;
  };
  struct BlockedCommand {
    ConnectionId client = 0;
    Args args;
  };

  void start();
  void apply_pace(const Client& client, const Args& args);
  bool fire_triggers(ConnectionId id, Client& client);
  std::optional<CommandFault> take_fault(std::size_t node, const std::string& command);
  void execute(ConnectionId id, Client& client, Args args);
  void run_until_reply(ConnectionId id, std::uint64_t number);
  std::size_t key_count() const;  // summed over all nodes
  void deliver_events();
  void send_reply(ConnectionId id, Client& client, const protocol::Reply& reply);
  void finish_command(ConnectionId id, std::string_view bytes);
  void close_connection(ConnectionId id, bool abruptly);
  void close_connections(std::size_t node);
  void log_reply(ConnectionId id, const Client& client, std::string reply, bool injected);
  void record_reply(ConnectionId id, const Client& client, const std::string& reply);
  int resp_version(ConnectionId id, const Client& client) const;
  std::string name(std::size_t node) const;

  ClusterServerOptions options_;
  Transport& transport_;
  std::unique_ptr<live::SimulatedCluster> cluster_;
  sim::Instant time_offset_;  // session time that corresponds to cluster time 0
  bool manual_clock_ = false;
  sim::Duration pace_, current_pace_;
  std::set<std::string> seen_commands_;  // detects polling for set_pace()
  std::map<ConnectionId, Client> clients_;
  // Connections closed while their node was paused. The node is notified when it resumes.
  std::vector<std::pair<std::size_t, ConnectionId>> pending_disconnects_;
  std::vector<CommandFault> faults_;
  std::vector<FaultTrigger> triggers_;
  std::multimap<sim::Instant, DelayedReply> delayed_;
  std::vector<BlockedCommand> blocked_;
  std::deque<LogEntry> log_;
  std::uint64_t command_count_ = 0;
  std::vector<sim::TraceEvent> session_;
  std::size_t session_bytes_ = 0;
};

}  // namespace slotlab::serve
