// What a ClusterServer needs beyond a cluster::Cluster: a reset, and client connections that
// carry any bytes. A backend executes the commands of numbered connections and reports the
// resulting bytes. Nodes and operators are identified by their positions in the scenario.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/cluster/cluster.h"
#include "tools/servers/serve/transport.h"

namespace slotlab::oper {
class Operator;
}

namespace slotlab::serve {

struct ClusterServerOptions;

struct NodeOutput {
  enum class Kind : std::uint8_t {
    reply,  // completes the connection's command; `bytes` is empty if the command has no reply
    push,   // any other data, such as a Pub/Sub message
    close,  // the node has closed the connection
    reset,  // the connection has failed
    exit,   // `node` has ended without an injected fault
  };
  Kind kind = Kind::reply;
  ConnectionId connection = 0;
  std::string bytes = {};
  std::string summary = {};    // of `bytes`, for the log
  std::size_t node = 0;        // for Kind::exit
  bool is_unmodelled = false;  // a model node has rejected what a server would execute
};

struct NamedOperator {
  std::string name;
  const oper::Operator* actor;  // valid until the next reset()
};

class NodeBackend {
 public:
  virtual ~NodeBackend() = default;

  // Enters the scenario's initial state, without connections. Must precede all other calls.
  // `unix_time_ms` is the Unix time at which the nodes' clocks start; nullopt selects a fixed date.
  virtual void reset(std::optional<std::uint64_t> unix_time_ms) = 0;
  virtual cluster::Cluster& cluster() = 0;  // valid until the next reset()
  // Returns the node's number of keys, or the last known number if the server does not respond.
  virtual std::size_t count_keys(std::size_t node) = 0;
  // Does not report the connections of a crashed node as closed: the caller must close them.
  // ERRORS: throws cluster::FaultError.
  virtual void inject(const sim::Fault& fault) = 0;

  virtual void connect(ConnectionId id, std::size_t node) = 0;
  // submit() and disconnect() take no virtual time. REQUIRES: the node is up.
  virtual void submit(ConnectionId id, std::size_t node, protocol::Args args) = 0;
  virtual void disconnect(ConnectionId id, std::size_t node) = 0;
  // Returns the queue of output, oldest first. May be used in the predicate of Cluster::advance().
  virtual std::deque<NodeOutput>& collect_output() = 0;
  bool has_output() { return !collect_output().empty(); }
  NodeOutput take_output() {  // REQUIRES: has_output()
    std::deque<NodeOutput>& queue = collect_output();
    NodeOutput oldest = std::move(queue.front());
    queue.pop_front();
    return oldest;
  }

  virtual std::vector<NamedOperator> operators() const = 0;
  // Makes an operator send its next command, or ask the operator that it waits for. Returns false
  // if it can do neither.
  virtual bool step_operator(std::size_t position) = 0;
};

// `options` must outlive the backend.
std::unique_ptr<NodeBackend> make_model_backend(const ClusterServerOptions& options);
std::unique_ptr<NodeBackend> make_binary_backend(const ClusterServerOptions& options);

}  // namespace slotlab::serve
