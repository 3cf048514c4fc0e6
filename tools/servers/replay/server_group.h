// The servers of a replay. They cannot reach each other: every connection that one of them opens
// goes to the replay. Their clocks are stopped unless the replay advances them.
#pragma once

#include <utility>

#include "models/protocol/reply_reader.h"
#include "sim/process/simulation.h"
#include "tools/servers/process/log_reader.h"
#include "tools/servers/process/server_setup.h"
#include "tools/servers/replay/model_executor.h"
#include "tools/servers/replay/replay.h"

namespace slotlab::replay {

using protocol::Args;
using protocol::Reply;

// A reading of a server's wall clock, in ms since the start of the simulation. May be negative.
using WallTime = std::int64_t;
using Milliseconds = std::int64_t;  // a duration

// A server restarts the 100 ms timer of serverCron after each call, so any longer step runs it
// exactly once. The margin is for a build whose period is a few milliseconds longer.
inline constexpr sim::Duration kCronStep = sim::milliseconds(120);
// Long enough that no timer that derives from it fires unless the replay makes it fire.
inline constexpr Milliseconds kUsualNodeTimeout = 600'000;

// The two exceptions that end a replay: a server differs from the model, or the replay has no way
// to make a server execute an event.
struct Divergence {
  ActorId node;
  Field field;
  std::string model, server;  // see Difference
};
struct UnsupportedEvent {
  std::string reason;
};

enum class PortKind : std::uint8_t { client, bus };

// The replay's end of a connection with a server.
struct Socket {
  ActorId node = sim::kNoActor;
  std::optional<sim::process::StreamId> stream = {};  // nullopt if not connected
  std::string input = {};                             // received but not yet consumed
};

struct InterceptedConnection {
  Socket socket;
  ActorId destination;  // kNoActor if no node has that address
};

struct ReplayedServer {
  cluster::ServerSetup setup;
  sim::process::HostId host = 0;
  Socket control = {};  // the connection for query()
  bool has_started = false;
  WallTime wall_clock{};
  Milliseconds node_timeout = kUsualNodeTimeout;
};

// ERRORS: functions that run a server throw Divergence if it crashes, exits or hangs.
class ServerGroup {
 public:
  ServerGroup(const scenario::Scenario& scenario, const ModelExecutor& model,
              const cluster::ServerBinary& binary, const ReplayOptions& options);

  void start_all();  // call this first
  void start(ActorId node);
  void crash(ActorId node, sim::CrashKind kind);
  cluster::LogReader open_log(ActorId node) const { return {simulation_, at(node).host}; }
  // With `is_synced`, returns what a power loss would leave of the file. A missing file is empty.
  std::string read_nodes_conf(ActorId node, bool is_synced) const;
  std::vector<DebugTarget> list_debug_targets() const;

  // Ends the replay: resets its connections, lets the servers reach each other, and restores the
  // settings of `scenario`. The cluster must not outlive this object.
  std::unique_ptr<cluster::ProcessCluster> release(const scenario::Scenario& scenario);

  // Moves the monotonic clock forward, but not the wall clock, from which all deadlines derive.
  void advance(ActorId node, sim::Duration time);
  void tick(ActorId node) { advance(node, kCronStep); }  // runs serverCron once
  // The server does not run. It sees the new time with its next input or tick.
  void set_wall_clock(ActorId node, WallTime time);
  WallTime wall_clock(ActorId node) const { return at(node).wall_clock; }
  // Runs serverCron until `done` holds, which is tested first. Returns false after 50 runs.
  bool tick_until(ActorId node, const std::function<bool()>& done);

  // Executes a command; no clock moves. ERRORS: throws Divergence if there is no reply.
  Reply query(ActorId node, const Args& args);
  // Sends the commands as one pipeline, and returns one reply for each. ERRORS: like query().
  std::vector<Reply> query_all(ActorId node, const std::vector<Args>& commands);
  // Like query(). ERRORS: also throws UnsupportedEvent for an error reply.
  Reply execute(ActorId node, const Args& args);
  void configure(ActorId node, const std::string& name, const std::string& value);
  void set_node_timeout(ActorId node, Milliseconds timeout);  // does nothing if it is unchanged
  // Like query(), for a command that changes the server. See take_interventions().
  Reply intervene(ActorId node, const Args& args);
  // Returns the commands of configure() and intervene() since the last call; `event` is not set.
  std::vector<Intervention> take_interventions() { return std::exchange(interventions_, {}); }

  // Throws the divergence, or stores it if the replay continues (ReplayOptions::observes).
  void report(const Divergence& divergence);
  // Calls `step`, and reports the Divergence that it may throw.
  void catch_and_report(const std::function<void()>& step);
  std::vector<Divergence> take_divergences() { return std::exchange(divergences_, {}); }

  std::uint16_t port_number(ActorId node, PortKind port) const;
  Socket connect(ActorId node, PortKind port);
  // Returns the connections that servers have opened to a port of this kind since the last call.
  std::vector<InterceptedConnection> accept(PortKind port);
  // Runs the server until it has handled the bytes. They are lost if the socket is closed.
  void send(const Socket& socket, std::string_view bytes);
  void send_commands(const Socket& socket, const std::vector<Args>& commands);
  // Appends the bytes that have arrived to `socket.input`, and returns all of it. Consumes nothing.
  std::string& peek_input(Socket& socket);
  std::string take_input(Socket& socket) { return std::exchange(peek_input(socket), {}); }
  bool is_open(const Socket& socket) const;
  void close(Socket& socket);

  // Servers choose random IDs for a migration and after CLUSTER RESET HARD. bind_id() pairs such an
  // ID with the model's, and the next two functions translate all paired IDs in a text.
  void bind_id(const std::string& model_id, const std::string& server_id);
  std::string to_server_ids(std::string text) const;
  std::string to_model_ids(std::string text) const;
  std::string id_of(protocol::NodeId node) const;  // as the servers know it
  // Returns the name of the node with this model or server ID, or the ID if no node has it.
  std::string name_of(const std::string& id) const;

 private:
  ReplayedServer& at(ActorId node) { return servers_[index(node)]; }
  const ReplayedServer& at(ActorId node) const { return servers_[index(node)]; }
  Reply await_reply(ActorId node, const Args& command, protocol::ReplyReader& reader);
  void remove_data_files(ActorId node);
  void settle();  // runs the servers until they are idle, without advancing a clock

  const ModelExecutor& model_;
  const bool continues_after_divergence_;
  std::vector<Divergence> divergences_;
  std::vector<Intervention> interventions_;
  cluster::ServerBinaries binaries_;
  std::vector<ReplayedServer> servers_;
  std::shared_ptr<StartedServers> started_;
  sim::process::Simulation& simulation_;  // owned by `started_`, which replays may share
  std::map<PortKind, std::vector<InterceptedConnection>> intercepted_;
  std::map<std::string, std::string> server_ids_;  // by model ID
};

}  // namespace slotlab::replay
