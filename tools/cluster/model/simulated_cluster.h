// Runs a scenario's nodes in virtual time under the caller's control. The caller sends commands,
// injects faults and inspects nodes. Time advances and operators take steps only on request.
//
// The nodes include details that the exhaustive search abstracts away: separate PING and PONG
// messages, two message streams from each node to each other, failure detection, all 16384 slots.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/node/node.h"
#include "models/properties/registry.h"
#include "models/protocol/command.h"
#include "models/scenario/assumptions.h"
#include "models/scenario/scenario.h"
#include "sim/drive/timed.h"
#include "sim/system/world.h"
#include "tools/cluster/call_table.h"
#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

struct ClusterOptions {
  std::string dialect = {};                     // default: the scenario's first dialect
  std::uint64_t seed = 1;                       // for latencies and timers
  std::vector<protocol::SlotRange> slots = {};  // additional slots to model individually
  bool settle = true;               // run until the cluster is stable; otherwise start at time 0
  sim::StepObserver observer = {};  // optional; called after each event
  // Set if real programs connect: the Unix time, in ms, at time 0. See node::ServedSettings.
  std::optional<std::uint64_t> unix_time_ms = {};
  // Set for a timed run. As with TCP, a message then still arrives if its sender is killed after
  // the write, or when a partition heals. A node does one thing at a time. The clock also runs
  // while no node has a timer or a message, and take_events() returns nothing.
  std::optional<scenario::TimingSpec> timing = {};
  // A timed run may get commands that its scenario lacks, and partitions in one direction.
  bool has_unlisted_steps = false;
  sim::Draws* draws = nullptr;  // optional; records or replays all that is drawn from the seed
};

// A reply, push message or connection failure delivered to an external client.
struct ClientEvent {
  sim::ActorId node = sim::kNoActor;
  std::uint32_t connection = 0;
  std::optional<protocol::Reply> reply = {};  // nullopt: no reply
  bool solicited = true;                      // false for a Pub/Sub message
  bool node_exited = false;                   // the node exited, closing all its connections
};

// Returns the assumptions of a SimulatedCluster that serves real programs.
// ERRORS: throws InputError for an unknown dialect.
std::vector<scenario::Assumption> list_served_assumptions(scenario::Scenario scenario,
                                                          const std::string& dialect);

const node::Node& get_node(const sim::World& world, sim::ActorId actor);

// Returns true if the replica is attached to its master and has reached the master's offset.
bool is_in_sync(const sim::World& world, const node::Node& replica);

class SimulatedCluster final : public Cluster {
 public:
  // Starts the cluster. The scenario's faults are ignored; the caller injects faults explicitly.
  // ERRORS: throws InputError for an unknown dialect.
  SimulatedCluster(scenario::Scenario scenario, const ClusterOptions& options);
  SimulatedCluster(SimulatedCluster&&) = delete;  // the nodes refer to its clock

  const std::vector<Endpoint>& endpoints() const override { return endpoints_; }
  CallId send_async(const std::string& node, protocol::Args args, std::uint32_t connection = 0,
                    sim::Duration work = {}) override;
  CallResult poll(CallId call) override;
  std::uint64_t count_completed_calls() override;
  std::uint64_t count_events() override { return driver_->count_events(); }
  std::uint64_t count_changes(const std::string& node, bool is_of_view) override;
  void disconnect(const std::string& node, std::uint32_t connection) override;
  properties::NodeSnapshot snapshot_node(
      const std::string& node, const std::vector<protocol::Slot>& key_slots = {}) override;
  std::optional<protocol::Reply> query(const std::string&, const protocol::Args&) override {
    return std::nullopt;
  }
  std::optional<StoredKeys> read_stored_keys(const std::string& node,
                                             const std::vector<std::string>& keys) override;
  bool may_store_keys(const std::string& node, protocol::Slot slot) const override;
  bool may_time_out() const override;
  bool is_busy(const std::string& name) override { return node(name).next_wakeup().has_value(); }
  bool has_messages_in_flight() override;
  bool is_partitioned(const std::string& node) const override;
  std::string describe_membership_change() const override;
  void set_listener(ClusterListener* listener) override;
  // Supports crashes, pauses and symmetric partitions, at most 254 of each in the cluster's life.
  void inject(const sim::Fault& fault) override { inject_together({fault}); }
  void inject_together(const std::vector<sim::Fault>& faults) override;
  bool advance(sim::Duration time, const std::function<bool()>& until = {}) override;
  bool wait_until_stable(sim::Duration limit) override;

  // Sends a message without waiting. Any reply appears in take_events(), immediately or later.
  // REQUIRES: the node is up. `work` is as for send_async().
  void post(sim::ActorId node, sim::MessagePtr message, sim::Duration work = {});
  std::vector<ClientEvent> take_events();  // returns and clears the pending events

  sim::Instant now() const override { return driver_->now(); }
  std::optional<sim::Instant> next_due() const override { return driver_->next_due(); }

  // Makes the operator send its next command. Returns false if it is blocked or has ended.
  bool step_operator(sim::ActorId oper);
  const std::vector<sim::ActorId>& operators() const { return roles_->operators; }

  const std::vector<ServerFailure>& failures() override { return failures_; }
  sim::Status status(const std::string& node) const override;
  bool is_permanently_down(const std::string& node) const override {
    return permanent_crashes_.contains(node);
  }
  const node::Node& node(const std::string& name) const;
  const sim::World& world() const { return *world_; }
  const std::vector<sim::ActorId>& nodes() const { return roles_->nodes; }
  const properties::ActorRolesPtr& roles() const { return roles_; }
  // Returns the actor that represents all external clients in the simulated system.
  sim::ActorId external_client() const { return external_client_; }

 private:
  // Validates and announces one of `count` simultaneous faults. Returns its action. Takes no time.
  sim::Action prepare_fault(const sim::Fault& fault, std::size_t count);
  static constexpr sim::Duration kDrainTime = sim::milliseconds(5);  // for messages in flight

  sim::ActorId find_actor(const std::string& node) const { return nodes()[node_index(node)]; }
  ConnectionKey resolve_connection(const std::string& node, std::uint32_t connection) const;
  void report_event(const sim::World::Event& event) const;  // to the observer
  void collect_replies();  // completes `calls_` from the new `events_`
  void report_role_changes(std::span<const sim::ActorId> actors);  // to the listener

  std::vector<Endpoint> endpoints_;
  const ClusterOptions options_;
  ClusterListener* listener_ = nullptr;
  std::set<std::string> permanent_crashes_;
  std::vector<ServerFailure> failures_;
  std::vector<const node::Node*> models_;  // in `world_`, in the order of `endpoints_`
  // Of each node, as last reported. Unset for a master.
  std::vector<std::optional<protocol::NodeId>> masters_;
  properties::ActorRolesPtr roles_;  // which actors are nodes and operators; the nodes' addresses
  sim::ActorId external_client_ = sim::kNoActor;
  // What the external client has received. take_events() removes it; poll() must leave it there,
  // and so only counts the events that it has copied to `calls_`.
  std::shared_ptr<std::vector<ClientEvent>> events_;
  std::size_t collected_events_ = 0;
  CallTable calls_;
  struct PolledView {
    node::DurableState config;
    node::Jobs jobs;
    std::uint64_t changes = 0;
  };
  std::map<std::string, PolledView> polled_views_;  // by node, as count_changes() last saw them
  // A reopened connection gets a new number, so that it cannot receive a late reply.
  std::map<ConnectionKey, std::uint32_t> reopened_;
  std::uint32_t next_reopened_ = 0xC0000000;  // far above the numbers that callers use
  std::unique_ptr<sim::World> world_;
  std::unique_ptr<sim::TimedDriver> driver_;  // drives world_
};

}  // namespace slotlab::cluster
