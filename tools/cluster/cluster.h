// The interface to a running cluster in virtual time. Code that uses only this interface works on
// model nodes (model/) and on server binaries (process/).
//
// Nodes are identified by their names in the scenario. A Cluster is not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "models/properties/snapshot.h"
#include "models/protocol/resp.h"
#include "models/scenario/scenario.h"
#include "models/scenario/step.h"
#include "sim/system/fault.h"
#include "sim/time/instant.h"

namespace slotlab::cluster {

// A node with its present address, and the ID with which it has started.
using Endpoint = protocol::Identity;

// A fault is impossible in the current state, or the backend does not support it.
struct FaultError : scenario::ImpossibleStep {
  using ImpossibleStep::ImpossibleStep;
};

// Model nodes do not support the fault in any state.
struct NeedsBinary : FaultError {
  using FaultError::FaultError;
};

// Identifies a command that was sent with Cluster::send_async().
using CallId = std::uint64_t;

struct CallResult {
  bool complete = false;
  // nullopt in a complete call: the connection failed, and the command may have been executed.
  std::optional<protocol::Reply> reply = {};
};

// A key as a node stores it, whether or not the node serves it.
struct StoredKey {
  std::string digest;                     // of a binary; equal for equal values
  std::optional<std::string> value = {};  // known only for model nodes
};
using StoredKeys = std::vector<std::optional<StoredKey>>;  // nullopt for a missing key

// A restart, a change of role or a similar event of a node, which periodic snapshots could miss.
struct NodeEvent {
  enum class Kind : std::uint8_t {
    start,      // it has restarted and loaded its keys
    promotion,  // a replica has become a master
    follow,     // it has become a replica of `master`, or reconnects; its keys are still there
    // Only from server binaries:
    candidacy,  // it starts an election for `epoch`
    vote,       // it votes for `candidate_id` in `epoch`
    victory,    // it has won an election; `promotion` follows
    last_save,  // it saves its keys before it exits
  };
  Kind kind = Kind::start;
  std::string node = {};
  protocol::Epoch epoch = 0;
  std::string candidate_id = {};
  std::string master = {};  // the node that it follows, if known
};

// A server ended without an injected fault.
struct ServerFailure {
  enum class Kind : std::uint8_t {
    assertion,  // a failed assertion or a panic
    crash,      // any other fatal signal
    hang,       // see SimulationOptions::hang_cpu_time
    exit,       // a nonzero exit status, such as a refusal to restart from its files
  };
  Kind kind = Kind::crash;
  std::string node = {};
  sim::Instant time = {};
  // One printable, deterministic line, such as "assertion failed: cluster.c:12 'n' is not true".
  std::string summary = {};
  std::vector<std::string> stack = {};  // see Termination::stack
};

// Observes a cluster. Its functions may take snapshots and send queries, but must change nothing.
class ClusterListener {
 public:
  // Called just before a fault or a recovery takes effect.
  virtual void on_fault(const sim::Fault& fault) = 0;
  // Called after the event, before virtual time advances further.
  virtual void on_event(const NodeEvent& event) = 0;

 protected:
  ~ClusterListener() = default;
};

inline constexpr sim::Duration kCommandTimeout = sim::seconds(70);  // exceeds that of most MIGRATEs
// See Cluster::wait_until_stable().
inline constexpr sim::Duration kStablePeriod = sim::milliseconds(2200);

class Cluster {
 public:
  virtual ~Cluster() = default;

  // Returns the nodes in scenario order.
  virtual const std::vector<Endpoint>& endpoints() const = 0;
  // Returns the time since the cluster was created.
  virtual sim::Instant now() const = 0;
  // Returns the time of the next event, or nullopt if none is scheduled.
  virtual std::optional<sim::Instant> next_due() const = 0;
  // Returns the failures so far, oldest first. Model nodes have none. The call is cheap.
  virtual const std::vector<ServerFailure>& failures();
  // See properties::describe_membership_change(). Returns "" for binaries.
  virtual std::string describe_membership_change() const { return {}; }

  // Sends a command and waits for its reply. Commands with the same node and `connection` share
  // connection state such as ASKING and MULTI. Returns nullopt if the node is unreachable, exits or
  // exceeds kCommandTimeout, which closes the connection. The command may still have been executed.
  // REQUIRES: `node` exists.
  std::optional<protocol::Reply> send(const std::string& node, protocol::Args args,
                                      std::uint32_t connection = 0);

  // Sends a command without waiting. The call has no timeout; disconnect() abandons it. The node
  // is busy for `work` before the command takes effect. Calls can be pipelined.
  // REQUIRES: `node` exists. `work` is zero except in a timed run.
  virtual CallId send_async(const std::string& node, protocol::Args args,
                            std::uint32_t connection = 0, sim::Duration work = {}) = 0;
  // Returns the state of a call without waiting. May be used in the predicate of advance(). A
  // result is discarded only after poll() has returned it and the connection has been used again.
  virtual CallResult poll(CallId call) = 0;
  // Returns how many calls have completed so far. It is cheaper than polling each pending one.
  virtual std::uint64_t count_completed_calls() = 0;
  // Returns a count that grows with the time spent on simulating the nodes, and is the same on
  // every machine. For binaries, it is that of the calls and of the ticks of serverCron.
  virtual std::uint64_t count_events();
  // Returns a count that differs from the last one if a node may now reply differently: to any
  // query, or with `is_of_view` to CLUSTER NODES and in its list of atomic migrations.
  virtual std::uint64_t count_changes(const std::string& /*node*/, bool /*is_of_view*/) {
    return now().us;
  }
  // Closes a connection, if it is open. A pending call completes without a reply.
  virtual void disconnect(const std::string& node, std::uint32_t connection) = 0;

  // Returns the state of a node, including its keys in `key_slots`. Takes no virtual time. A failed
  // query is reported in the result.
  // REQUIRES: `node` exists.
  virtual properties::NodeSnapshot snapshot_node(
      const std::string& node, const std::vector<protocol::Slot>& key_slots = {}) = 0;
  // The same, but the run goes on exactly as it would without the call. An ordinary query changes
  // the random numbers of a binary. This one is slower, because it copies the process.
  virtual properties::NodeSnapshot peek_node(const std::string& node) {
    return snapshot_node(node);
  }
  // Unlike the other functions, it tells sim::Status::permanently_down from `down`.
  properties::ClusterSnapshot snapshot(const std::vector<protocol::Slot>& key_slots = {});

  // Returns false only if the node is known to store no key in `slot`, not even a hidden one.
  virtual bool may_store_keys(const std::string& /*node*/, protocol::Slot) const { return true; }

  virtual sim::Status status(const std::string& node) const = 0;
  virtual bool is_permanently_down(const std::string& node) const = 0;  // see sim::Fault
  // Executes a command in no virtual time, regardless of network faults, and without running any
  // other node. Returns nullopt for a model node, and if a server is down, paused or blocked; in
  // the last case the command may be executed later.
  virtual std::optional<protocol::Reply> query(const std::string& node,
                                               const protocol::Args& args) = 0;
  // Returns what database 0 holds for each of `keys`, in their order, also if Redis 8 hides a key
  // in a slot that it does not own. Returns nullopt if that is unknown. Takes no time.
  virtual std::optional<StoredKeys> read_stored_keys(const std::string& node,
                                                     const std::vector<std::string>& keys) = 0;
  // Whether a timeout may yet change a node, given that all FAIL flags are right. Only the model
  // can rule that out.
  virtual bool may_time_out() const { return true; }
  // Whether the node is in a save, or has otherwise not finished the work of its last input.
  virtual bool is_busy(const std::string& node) = 0;
  // Whether a message between two nodes is on its way, and nothing but time keeps it from arriving.
  virtual bool has_messages_in_flight() = 0;
  // Whether a partition separates the node from one that is not down, in either direction.
  virtual bool is_partitioned(const std::string& node) const = 0;
  // Reports all later faults and events to `listener`, or to none if it is null.
  virtual void set_listener(ClusterListener* listener) = 0;

  // Injects a fault or recovers from it.
  // ERRORS: throws FaultError, and leaves the cluster unchanged.
  virtual void inject(const sim::Fault& fault) = 0;
  // Injects faults at one instant. A backend whose inject() takes time must override this.
  // REQUIRES: there is one, or they differ only in their nodes and pass check_process_fault().
  // ERRORS: as for inject().
  virtual void inject_together(const std::vector<sim::Fault>& faults) {
    for (const sim::Fault& fault : faults) inject(fault);
  }

  // These four act on the host of a server binary. ERRORS: they throw NeedsBinary on the model.
  // Sends SIGTERM. The node is down once it has exited. ERRORS: throws FaultError if it is down.
  virtual void terminate(const std::string& node);
  // Moves a node to the initial address of the node `former_holder`, or to an unused address if
  // that name is empty. Its old address stops responding. If another node that is down has the new
  // address, that node moves to an unused one.
  // ERRORS: throws FaultError unless the node is down and no running node has the address.
  virtual void move_node(const std::string& node, const std::string& former_holder);
  // REQUIRES: the node is down.
  virtual void delete_files(const std::string& node, scenario::DeletedFiles files);
  // Replaces each occurrence of `old_text` in nodes.conf. Returns false if there is none.
  // REQUIRES: the node is down.
  virtual bool edit_nodes_conf(const std::string& node, const std::string& old_text,
                               const std::string& new_text);

  // Advances time by `time`. Stops early and returns true once the optional `until` holds. The
  // predicate is evaluated after every event. It may take snapshots but must not change the
  // cluster.
  virtual bool advance(sim::Duration time, const std::function<bool()>& until = {}) = 0;

  // Advances time until no running node's view has changed for kStablePeriod. While failure
  // detection, a handshake or a replica's sync is unfinished, select_fallback_period() is required
  // instead. Returns false if `limit` elapses first. The step "settle" also outlasts the retry of
  // an election and of an atomic migration; see monitor/quiescence.h.
  virtual bool wait_until_stable(sim::Duration limit) = 0;

  // Returns the name of the node that now has the address "IP:PORT", or "" if there is none.
  std::string find_name(const std::string& address) const;
  // Returns the position of a node in endpoints(). ERRORS: throws FaultError if there is none.
  std::size_t node_index(const std::string& node) const;
  const Endpoint& endpoint(const std::string& node) const { return endpoints()[node_index(node)]; }
  const std::string& initial_id(const std::string& node) const { return endpoint(node).id; }
};

// Returns the value of cluster-require-full-coverage for a cluster with all 16384 slots. A scenario
// may assign only a few of them, and requiring the others would keep its cluster down.
bool needs_full_coverage(const scenario::Scenario& scenario);

// See Cluster::wait_until_stable(). If a node is not up, the result outlasts its failover.
sim::Duration select_fallback_period(const Cluster& cluster, sim::Duration node_timeout);

// Returns a server's setting, or nullopt for a model node or if the server does not reply.
std::optional<std::string> query_setting(Cluster& cluster, const std::string& node,
                                         const std::string& name);

// Likewise, returns the reply to DBSIZE.
std::optional<std::size_t> query_key_count(Cluster& cluster, const std::string& node);
// Returns the node at the address in a CLUSTER MEET. Null if there is none, or for other commands.
const Endpoint* find_meet_peer(const Cluster& cluster, const protocol::Args& args);

// Whether the node at the address in this line of CLUSTER NODES is down or paused.
bool is_unavailable_peer(const Cluster& cluster, const protocol::NodeLine& line);

// Returns a value of a map that is encoded as a flat array, or nil.
const protocol::Reply& find_map_value(const protocol::Reply& map, std::string_view name);

// Whether `args` begins with the words of `name`, ignoring case, and has `min_operands` more.
bool is_call_of(const protocol::Args& args, std::string_view name, std::size_t min_operands = 0);

std::string format_status(sim::Status status);  // "up", "paused" or "down"

// Whether faults of this kind change the status of a node.
inline bool is_process_fault(sim::FaultKind kind) {
  return kind == sim::FaultKind::crash || kind == sim::FaultKind::pause;
}

// Checks that a partition applies to an open link between two nodes, and a heal to a blocked one.
// `is_open` is the current state of the link. ERRORS: throws FaultError otherwise.
void check_partition(const sim::Fault& fault, bool is_open);

// Whether a crash, a pause or a recovery from one applies to a node with this status.
bool is_applicable(const sim::Fault& fault, sim::Status status);
// Checks that a crash, a pause or a recovery from one applies to a node with this status.
// ERRORS: throws FaultError otherwise, and for any other kind of fault.
void check_process_fault(const sim::Fault& fault, sim::Status status);
void check_process_fault(const sim::Fault& fault, const Cluster& cluster);

}  // namespace slotlab::cluster
