// Serves model nodes or server binaries to external clients. It uses neither sockets nor the real
// clock: the caller supplies commands and the current time. A session is therefore a sequence of
// timestamped inputs, and the same sequence produces the same replies.
//
// Session time, now(), is the time for which the nodes have run plus the time for which their clock
// was stopped. A manual clock is stopped, except in run_nodes_for() and during commands.
//
// Each connection has at most one command in progress. Submit the next one when is_ready().
// With binaries, the threading rules and errors of sim::process::Simulation apply.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/resp.h"
#include "models/scenario/scenario.h"
#include "sim/trace/trace.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/servers/process/process_cluster.h"
#include "tools/servers/serve/actions.h"
#include "tools/servers/serve/node_backend.h"
#include "tools/servers/serve/redactor.h"
#include "tools/servers/serve/transport.h"

namespace slotlab::serve {

using protocol::Args;

// An entry of the command log. Long arguments and argument lists are truncated, and passwords
// are redacted.
struct LogEntry {
  std::uint64_t number = 0;
  sim::Instant at;
  std::size_t node = 0;
  ConnectionId connection = 0;
  Args args;
  std::string reply;           // one line; empty until there is a reply
  bool injected = false;       // the reply came from a fault, not from the node
  bool is_unmodelled = false;  // a model node has rejected what a server would execute
};

struct ClusterServerOptions {
  scenario::Scenario scenario;  // the result of prepare_for_serving()
  std::string dialect = {};     // default: the scenario's first dialect
  std::uint64_t seed = 1;
  std::vector<std::uint16_t> ports = {};  // one per node, in scenario order
  bool record = false;                    // record events for session()
  bool manual_clock = false;              // the initial clock mode
  // Optional. Called when a command arrives, before it is numbered. If it returns false, the
  // connection is closed instead. It may also restart a node, which closes its connections.
  std::function<bool(std::size_t node, const Args&)> admit_command = {};
  // Optional. Called just before a command is executed, after its FaultTriggers have fired.
  std::function<void(const Args&)> prepare_command = {};
  std::function<void(const LogEntry&)> on_reply = {};  // optional; even if a fault drops the reply
  // Returns the Unix time in ms, which sets the nodes' clocks at the start and at each reset(). If
  // it is unset, the clocks start on a fixed date.
  std::function<std::uint64_t()> wall_clock = {};

  cluster::ServerBinaries binaries = {};                               // empty: model nodes
  const std::atomic<bool>* interrupt = nullptr;                        // ends the serving
  std::function<void(const cluster::ServerFailure&)> on_failure = {};  // optional
};

// Distributes the slots that the scenario does not mention evenly among the masters that own slots,
// if any, since clients expect full coverage. Removes the scenario's clients, faults, properties
// and expectations.
scenario::Scenario prepare_for_serving(scenario::Scenario scenario);

// A scheduled fault that has not been injected.
struct UnfiredFault {
  std::string text;      // the fault and the reason: "at 9 crash A: command 9 was never sent"
  bool reached = false;  // its command arrived, but the fault was impossible in that state
};

class ClusterServer {
 public:
  ClusterServer(ClusterServerOptions options, Transport& transport);

  void advance_session_to(sim::Instant time) { advance_until(time, /*runs_nodes=*/!manual_clock_); }
  void run_nodes_for(sim::Duration time) { advance_until(now() + time, /*runs_nodes=*/true); }
  sim::Instant now() const { return clock_.to_session_time(cluster_->now()); }
  std::optional<sim::Instant> next_due() const;  // of the next timer or delayed reply
  void set_manual_clock(bool on) { manual_clock_ = on; }
  // Sets the time that elapses per command when the clock is manual. A repeated command indicates
  // polling, so each repetition doubles the time, up to one second.
  void set_pace(sim::Duration pace) { pace_ = pace; }
  bool has_manual_clock() const { return manual_clock_; }

  void connect(ConnectionId id, std::size_t node);
  bool is_ready(ConnectionId id) const;
  void submit(ConnectionId id, Args args);  // REQUIRES: is_ready(id)
  void disconnect(ConnectionId id);         // the client closed the connection

  // Injects a fault now, as in "crash A", and applies its effect to the connections. After a
  // crash, the node's port is in `port_state`; `open` leaves connections hanging.
  // ERRORS: throws cluster::FaultError.
  void inject(const sim::Fault& fault, PortState port_state = PortState::refusing);
  // Disturbs a node's next commands of some name, as in "intercept A GET delay 300ms".
  void add_command_fault(CommandFault fault) { faults_.push_back(std::move(fault)); }
  // Schedules an action for the arrival of the nth command, as in "at 9 crash A".
  // ERRORS: throws InputError if the trigger's command has already arrived.
  void add_trigger(FaultTrigger trigger);
  void unblock();  // executes the commands that a `block` fault holds for running nodes, in order

  bool is_interrupted() const { return options_.interrupt != nullptr && *options_.interrupt; }

  void reset();  // restores the initial state and disconnects all clients

  std::size_t node_count() const { return options_.scenario.nodes.size(); }
  const std::string& name(std::size_t node) const { return scenario().nodes[node].name.value; }
  sim::Status status(std::size_t node) const { return cluster_->status(name(node)); }
  const std::vector<cluster::Endpoint>& endpoints() const { return cluster_->endpoints(); }
  std::vector<std::string> list_seeds() const;  // the addresses of the initial cluster's masters
  NodeBackend& nodes() const { return *nodes_; }
  cluster::Cluster& cluster() const { return *cluster_; }  // valid until the next reset()
  bool has_model_nodes() const { return options_.binaries.empty(); }
  const std::deque<LogEntry>& log() const { return log_; }
  // Commands received since the last reset. log() keeps only the last 10,000.
  std::uint64_t command_count() const { return command_count_; }
  std::vector<UnfiredFault> unfired_faults() const;  // since the last reset
  const ClusterServerOptions& options() const { return options_; }
  const scenario::Scenario& scenario() const { return options_.scenario; }

  // Appends an event to the session trace, if recording is enabled. See session.h.
  void record_event(sim::EventId event);
  const std::vector<sim::TraceEvent>& session() const { return session_; }
  void discard_events_from(std::size_t index) { session_.resize(index); }
  bool session_truncated() const;  // recording stops at 48 MiB
  // The results of ClusterServerOptions::wall_clock, if recording is enabled.
  const std::vector<std::uint64_t>& start_times() const { return start_times_; }

 private:
  struct SessionClock {
    sim::Instant start, node_start;  // the session's and the nodes' time at the last reset
    sim::Duration skipped = {};      // the session time since then in which the nodes did not run

    sim::Instant to_session_time(sim::Instant at) const {
      return start + (at - node_start) + skipped;
    }
    void skip(sim::Duration time) { skipped = skipped + time; }
  };
  struct Client {
    std::size_t node = 0;
    bool busy = false;                       // the client has not got its reply yet
    bool awaiting_reply = false;             // the node has not produced that reply yet
    std::optional<CommandFault> fault = {};  // applies to the current command
    std::uint64_t command_number = 0;        // log number of the current command
    Args command_name = {};                  // its first two words, for may_reveal_secret()
    Args unread_command = {};                // a trigger has paused the node at this command
  };
  struct ScheduledTrigger {
    FaultTrigger trigger;
    bool attempted = false;
    std::string error = {};  // set if the attempt failed
  };
  struct DelayedReply {
    ConnectionId client = 0;
    std::string bytes;
  };
  struct BlockedCommand {
    ConnectionId client = 0;
    Args args;
  };

  void start(sim::Instant session_time);
  void advance_until(sim::Instant end, bool runs_nodes);
  void send_due_replies();  // those that a `delay` fault has held back

  void fire_triggers(ConnectionId id);  // those of the command that `id` has just sent
  void fire(ScheduledTrigger& scheduled, ConnectionId id);
  void disturb_current_command(ConnectionId id, CommandFault::Kind kind);  // "at 5 drop-reply"
  std::optional<CommandFault> take_fault(std::size_t node, const std::string& command);
  void shut_down(ConnectionId id);        // executes SHUTDOWN as a crash
  void resume_clients(std::size_t node);  // after a pause of the node

  // The path of a command and of its reply, in order.
  void replicate_migrated_keys();
  void apply_pace(std::size_t node, const Args& args);
  void execute_or_intercept(ConnectionId id, Args args);
  void execute(ConnectionId id, Args args);
  void execute_with_manual_clock(ConnectionId id, Args args);
  void deliver_output();  // passes the nodes' replies, pushes and closures to the clients
  void send_reply(NodeOutput reply);
  void send_push(const NodeOutput& push);
  void finish_command(ConnectionId id, std::string_view bytes);

  std::size_t key_count() const;  // summed over all nodes
  void remove_client(ConnectionId id);
  void close_connection(ConnectionId id, bool abruptly);
  void close_connections(std::size_t node);
  void log_command(ConnectionId id, std::size_t node, const Args& args);
  void log_reply(const NodeOutput& output, bool injected);
  void record_reply(ConnectionId id, const std::string& reply);

  ClusterServerOptions options_;
  Transport& transport_;
  std::unique_ptr<NodeBackend> nodes_;
  cluster::Cluster* cluster_ = nullptr;
  SessionClock clock_;
  std::vector<std::uint64_t> start_times_;
  bool manual_clock_ = false;
  sim::Duration pace_, current_pace_;    // as given to set_pace(), and after doubling
  std::set<std::string> seen_commands_;  // detects polling for set_pace()
  std::map<ConnectionId, Client> clients_;
  // By node, the connections that closed while it was paused. It is notified when it resumes.
  std::map<std::size_t, std::vector<ConnectionId>> pending_disconnects_;
  std::vector<CommandFault> faults_;
  std::vector<ScheduledTrigger> triggers_;
  std::multimap<sim::Instant, DelayedReply> delayed_;  // by the time at which they are due
  std::vector<BlockedCommand> blocked_;
  Redactor redactor_;
  std::deque<LogEntry> log_;
  std::uint64_t command_count_ = 0;
  std::vector<sim::TraceEvent> session_;
  std::size_t session_bytes_ = 0;
};

}  // namespace slotlab::serve
