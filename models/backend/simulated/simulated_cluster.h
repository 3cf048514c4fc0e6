// Runs a scenario's nodes in virtual time under the caller's control. The caller sends commands,
// injects faults and inspects nodes. Time advances and operators take steps only on request.
//
// The nodes include details that the exhaustive search abstracts away: separate PING and PONG
// messages, two streams per ordered pair of nodes, failure detection and all 16384 slots.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "models/backend/simulated/stability.h"
#include "models/properties/registry.h"
#include "models/protocol/command.h"
#include "models/scenario/scenario.h"

namespace slotlab::live {

struct ClusterOptions {
  std::string dialect = {};                     // default: the scenario's first dialect
  std::uint64_t seed = 1;                       // for latencies and timers
  std::vector<protocol::SlotRange> slots = {};  // additional slots to model individually
  std::vector<std::uint16_t> ports = {};        // one per node; empty for default ports
  bool settle = true;               // run until the cluster is stable; otherwise start at time 0
  sim::StepObserver observer = {};  // optional; called for each event while time advances
};

// A reply, push message or connection failure delivered to an external client.
struct ClientEvent {
  sim::ActorId node = sim::kNoActor;
  std::uint32_t connection = 0;
  std::optional<protocol::Reply> reply = {};  // nullopt: no reply
  bool solicited = true;                      // false for a Pub/Sub message
  bool node_exited = false;                   // the node exited, closing all its connections
};

class SimulatedCluster {
 public:
  // Starts the cluster. The scenario's faults are ignored; the caller injects faults explicitly.
  // ERRORS: throws InputError for an unknown dialect.
  SimulatedCluster(const scenario::Scenario& scenario, const ClusterOptions& options);

  // Identifies a command whose reply may arrive as time advances. At most one per connection.
  struct PendingCall {
    std::uint32_t connection = 0;
    std::size_t first_event = 0;
  };
  PendingCall send(const std::string& node, std::vector<std::string> args,
                   std::uint32_t connection);
  bool is_complete(const PendingCall& pending) const { return find_event(pending) != nullptr; }
  std::optional<protocol::Reply> find_reply(const PendingCall& pending) const;  // nullopt: no reply
  // Sends a command and advances time until `node` replies. Returns nullopt if the node is
  // unreachable, exits, or does not reply within 70 s.
  std::optional<protocol::Reply> call(const std::string& node, std::vector<std::string> args,
                                      std::uint32_t connection = 0);
  // Sends a message without waiting. Any reply appears in take_events(), immediately or later.
  // REQUIRES: the node is up.
  void post(sim::ActorId node, sim::MessagePtr message);
  bool has_events() const { return !events_->empty(); }
  std::vector<ClientEvent> take_events();  // returns and clears the pending events

  void advance(sim::Duration time, const sim::StopCondition& until = {});  // stops early on `until`
  bool wait_until_stable(sim::Duration limit);                             // false on timeout

  sim::Instant now() const { return driver_->now(); }
  std::optional<sim::Instant> next_due() const { return driver_->next_due(); }

  // Fault injection and recovery.
  // REQUIRES: the node's status permits the operation; at most 254 kills, 254 pauses and 254
  // partitions.
  void kill(const std::string& node);
  void restart(const std::string& node);
  void pause(const std::string& node);
  void resume(const std::string& node);
  // Partitions two nodes symmetrically.
  void partition(const std::string& a, const std::string& b);
  void heal(const std::string& a, const std::string& b);

  // Makes the operator send its next command. Returns false if it is blocked or has ended.
  bool step_operator(sim::ActorId oper);
  const std::vector<sim::ActorId>& operators() const { return operators_; }

  sim::Status status(const std::string& node) const;
  const node::Node& node(const std::string& name) const;
  const sim::World& world() const { return *world_; }
  const NodeActors& nodes() const { return nodes_; }
  const properties::ActorRolesPtr& roles() const { return roles_; }
  sim::ActorId find_actor(const std::string& name) const;  // REQUIRES: the actor exists
  // Returns the actor that represents all external clients in the simulated system.
  sim::ActorId external_client() const { return external_client_; }

 private:
  const ClientEvent* find_event(const PendingCall& pending) const;  // null if still pending
  void inject_fault(sim::FaultKind kind, const std::string& node);
  void set_partition(const std::string& a, const std::string& b, bool recover);

  sim::StepObserver observer_;
  properties::ActorRolesPtr roles_;
  NodeActors nodes_;
  std::vector<sim::ActorId> operators_;
  sim::ActorId external_client_ = sim::kNoActor;
  std::shared_ptr<std::vector<ClientEvent>> events_;
  std::unique_ptr<sim::World> world_;
  std::unique_ptr<sim::TimedDriver> driver_;  // drives world_
};

}  // namespace slotlab::live
