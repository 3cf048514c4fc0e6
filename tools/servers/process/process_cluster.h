// Runs a scenario's nodes as unmodified server binaries in a sim::process::Simulation. Nodes have
// the same IDs and addresses as in the model. The threading rules and errors of Simulation apply.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "sim/process/simulation.h"
#include "tools/cluster/cluster.h"
#include "tools/servers/process/log_reader.h"
#include "tools/servers/process/server_binary.h"
#include "tools/servers/process/server_setup.h"

namespace slotlab::cluster {

struct ProcessClusterOptions {
  ServerBinaries binaries;
  sim::process::SimulationOptions simulation = {};
  // Trusted redis.conf settings for all nodes. They override those of the scenario.
  std::map<std::string, std::string> config = {};
  std::string password = {};  // requirepass; send() and query() authenticate with it
  // The servers start without files, and choose their own IDs. REQUIRES: starts_empty(scenario).
  bool starts_without_files = false;
};

struct DebugTarget {
  std::string node;
  std::vector<std::string> command;  // attaches gdb to the node's process
};

// Parses CLUSTER NODES or nodes.conf, in their order. ERRORS: throws InputError, naming `source`.
properties::LocalView parse_local_view(const std::string& text, const std::string& source);

class ProcessCluster final : public Cluster {
 public:
  // Starts the servers in the scenario's initial state, and runs until they accept commands and
  // replicas are in sync (about 2.3 s of virtual time). failures() reports a crash or hang during
  // that time. The caller runs the scenario's operators, clients and faults.
  // ERRORS: throws InputError for a name not in `binaries`, or an unsupported or rejected option.
  ProcessCluster(const scenario::Scenario& scenario, ProcessClusterOptions options);
  // Takes over servers that another driver has started, on hosts 1, 2, ... in the order of
  // `setups`. REQUIRES: `simulation` outlives the cluster.
  ProcessCluster(sim::process::Simulation& simulation, const std::vector<ServerSetup>& setups,
                 ServerBinaries binaries);
  ~ProcessCluster() override;

  const std::vector<Endpoint>& endpoints() const override;
  sim::Instant now() const override { return simulation_.now(); }
  std::optional<sim::Instant> next_due() const override { return simulation_.next_due(); }
  // Calls on one connection may be pipelined.
  CallId send_async(const std::string& node, protocol::Args args, std::uint32_t connection = 0,
                    sim::Duration work = {}) override;
  CallResult poll(CallId call) override;
  std::uint64_t count_completed_calls() override;
  void disconnect(const std::string& node, std::uint32_t connection) override;
  // The view of a server that is paused or blocked, as in MIGRATE, is unknown.
  properties::NodeSnapshot snapshot_node(
      const std::string& node, const std::vector<protocol::Slot>& key_slots = {}) override;
  properties::NodeSnapshot peek_node(const std::string& node) override;
  // Takes no time. `fault.actor` may also be a tool (see start_tool()), which cannot restart. An
  // empty `fault.peer` means the client of send(). A partition holds data back until it heals.
  // `drop_reply` discards the next reply of the actor to the peer, and resets that connection.
  void inject(const sim::Fault& fault) override;
  static std::vector<sim::FaultKind> list_fault_kinds();
  // There are about 15 events per node and second, so `until` should be cheap, as poll() is.
  bool advance(sim::Duration time, const std::function<bool()>& until = {}) override;
  bool wait_until_stable(sim::Duration limit) override;

  std::optional<protocol::Reply> query(const std::string& node,
                                       const protocol::Args& args) override;
  // Needs the DEBUG command.
  std::optional<StoredKeys> read_stored_keys(const std::string& node,
                                             const std::vector<std::string>& keys) override;
  bool is_busy(const std::string& node) override;
  bool has_messages_in_flight() override {
    // A process that is due now, as after a pause, has yet to read its sockets.
    return network().find_next() != nullptr || next_due() == now();
  }
  bool is_partitioned(const std::string& node) const override;
  // The events come from the servers' logs, and need the log level `notice`.
  void set_listener(ClusterListener* listener) override;

  // Begins a timed run. From now on, the network has the latency of `timing`, and the servers spend
  // its times on saves, forks and writes to the bus. As on the model, calls have no latency.
  // A restarted server listens at once. Only the functions of Cluster, and restore(), may be
  // used afterwards.
  void begin_timed_run(const scenario::TimingSpec& timing, std::uint64_t seed);

  // Opens a raw, unauthenticated connection to a node. If `immediate`, it has no latency and
  // ignores network faults, and each write runs the server until it blocks.
  sim::process::StreamId connect(const std::string& node, bool immediate);

  // Advances time until a started node replies or exits. Valkey 9.1 sleeps before it listens.
  void await_start(const std::string& node, sim::Duration limit);
  void terminate(const std::string& node) override;
  void move_node(const std::string& node, const std::string& former_holder) override;
  void delete_files(const std::string& node, scenario::DeletedFiles files) override;
  bool edit_nodes_conf(const std::string& node, const std::string& old_text,
                       const std::string& new_text) override;
  // Starts the default binary's redis-cli or valkey-cli on its own host. It runs as time advances.
  // `args` excludes the program name. The name of a tool that has ended can be reused.
  // ERRORS: throws InputError if the name is in use or there is no such program.
  void start_tool(const std::string& name, const std::vector<std::string>& args,
                  const std::string& input = {});
  // Returns nullopt while the tool runs, and 128 + the signal if it was killed. See also log().
  std::optional<int> exit_status(const std::string& name) const;

  sim::Status status(const std::string& node_or_tool) const override;
  bool is_permanently_down(const std::string& node) const override;
  const ServerBinary& binary(const std::string& node) const;  // of the latest start
  const std::string& log(const std::string& node) const;      // across restarts; untrusted
  LogReader follow_log(const std::string& node) const;        // from its present end
  // With `is_synced`, returns what a power loss would leave of the file. A missing file is empty.
  std::string read_nodes_conf(const std::string& node, bool is_synced = false) const;
  std::vector<DebugTarget> list_debug_targets() const;  // the nodes that are up or paused
  const std::vector<ServerFailure>& failures() override;

  // Gives access to raw client connections, clocks, files, process IDs, reseeding
  // and digest(). Faults and snapshots must go through the cluster.
  sim::process::Simulation& simulation() { return simulation_; }
  sim::process::Network& network() { return simulation_.network(); }
  sim::process::HostId host(const std::string& node_or_tool) const;

  // The complete state, including tools, connections and pending calls.
  struct SavedState;
  std::shared_ptr<const SavedState> save();
  void restore(const SavedState& saved);  // REQUIRES: this cluster saved it

 private:
  struct ClientConnection;
  struct Injector;
  struct Member;  // a node or a tool; only a node has a `setup`
  struct State;

  Member& find_member(const std::string& name) const;
  const ServerSetup& find_setup(const std::string& node) const;
  void register_node(const ServerSetup& setup);
  void set_address(const std::string& node, const std::string& ip, std::uint16_t port);
  void start_node(const std::string& node);
  void start_new_node(const std::string& node);  // the first start, with its setup commands
  void finish_setup(bool blocks_gossip);
  void inject_crash(const sim::Fault& fault);
  void skip_startup_sleep(const std::string& node);
  void open_connection(const std::string& node, ClientConnection& connection, bool immediate);
  void write_command(ClientConnection& connection, const protocol::Args& args,
                     sim::Duration work = {});
  std::optional<protocol::Reply> read_reply(const std::string& node, ClientConnection& connection);
  void collect_replies();    // completes the calls whose reply has arrived or connection has closed
  void end_inspection();     // if query() has begun one
  void report_log_events();  // passes the events in new log lines to the listener

  ProcessClusterOptions options_;
  std::unique_ptr<sim::process::Simulation> own_simulation_;  // null if it was taken over
  sim::process::Simulation& simulation_;
  std::unique_ptr<State> state_;
  sim::Duration node_timeout_ = {};  // of the scenario, if there is one
  bool is_peeking_ = false;          // query() talks only to copies of the servers
  ClusterListener* listener_ = nullptr;
  std::vector<LogReader> listener_logs_;  // of each node, if there is a listener
};

}  // namespace slotlab::cluster
