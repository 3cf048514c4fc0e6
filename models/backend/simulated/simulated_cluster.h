// cli/live is where the virtual cluster meets real programs and real servers.
//
// This is that cluster: the nodes of a scenario, alive in virtual time. Anybody may speak to them,
// kill them and look at them; time passes only while a caller lets it. Nodes have all that real
// ones have and a search does without: PING and PONG as servers send them, two streams for each
// ordered pair, failure detection, all 16384 slots. The scenario's operators do nothing unless they
// are told to.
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
  std::string dialect = {};                     // empty: the scenario's first
  std::uint64_t seed = 1;                       // of latencies and timers
  std::vector<protocol::SlotRange> slots = {};  // told apart besides those the scenario names
  std::vector<std::uint16_t> ports = {};        // of the nodes, in their order; empty: made up
  bool settle = true;     // let time pass until the cluster is stable; else it is at instant 0
  sim::Watch watch = {};  // is shown every event that happens while time passes; may be empty
};

// What somebody outside of the cluster is told.
struct Told {
  sim::ActorId node = sim::kNoActor;
  std::uint32_t connection = 0;
  std::optional<protocol::Reply> reply = {};  // none: it will never come
  bool asked = true;                          // false: a message on a channel
  bool ended = false;                         // the process has: nothing comes on any connection
};

class Cluster {
 public:
  // The cluster has started. The faults of the scenario do not happen: whoever is to fail is told
  // to.
  // ERRORS: throws InputError if there is no such dialect.
  Cluster(const scenario::Scenario& scenario, const ClusterOptions& options);

  // A command whose answer may come while time passes. One at a time on a connection.
  struct Sent {
    std::uint32_t connection = 0;
    std::size_t told_before = 0;
  };
  Sent send(const std::string& node, std::vector<std::string> words, std::uint32_t connection);
  bool is_answered(const Sent& sent) const { return told(sent) != nullptr; }
  std::optional<protocol::Reply> answer_to(const Sent& sent) const;  // none: it will never come
  // What `node` answers; time passes until it does. None: it cannot be reached, ends, or is silent
  // for longer than the usual MIGRATE takes.
  std::optional<protocol::Reply> call(const std::string& node, std::vector<std::string> words,
                                      std::uint32_t connection = 0);
  // For whoever takes what comes by itself: it is among what take_told() returns, now or later.
  // REQUIRES: the node is up.
  void tell(sim::ActorId node, sim::MessagePtr message);
  bool has_told() const { return !told_->empty(); }
  std::vector<Told> take_told();  // since the last time

  void let_pass(sim::Duration time, const sim::Until& until = {});  // less if `until` holds before
  bool wait_until_stable(sim::Duration limit);                      // false: it is not stable

  sim::Instant now() const { return driver_->now(); }
  std::optional<sim::Instant> next_due() const { return driver_->next_due(); }

  // Each REQUIRES a status that allows it; at most 254 kills, 254 pauses and 254 cuts.
  void kill(const std::string& node);
  void restart(const std::string& node);
  void pause(const std::string& node);
  void resume(const std::string& node);
  // Between two nodes, both ways.
  void cut(const std::string& a, const std::string& b);
  void heal(const std::string& a, const std::string& b);

  // The operator sends its next command. False: it cannot, for now or for ever.
  bool let_operate(sim::ActorId oper);
  const std::vector<sim::ActorId>& operators() const { return operators_; }

  sim::Status status(const std::string& node) const;
  const node::Node& node(const std::string& name) const;
  const sim::World& world() const { return *world_; }
  const NodeActors& nodes() const { return nodes_; }
  const properties::CastPtr& cast() const { return cast_; }
  sim::ActorId actor_of(const std::string& name) const;  // REQUIRES: there is one
  sim::ActorId outsider() const { return outsider_; }    // whom nodes take for their client

 private:
  const Told* told(const Sent& sent) const;  // null: nothing yet
  void fault(sim::FaultKind kind, const std::string& node);
  void change_cut(const std::string& a, const std::string& b, bool mend);

  sim::Watch watch_;
  properties::CastPtr cast_;
  NodeActors nodes_;
  std::vector<sim::ActorId> operators_;
  sim::ActorId outsider_ = sim::kNoActor;
  std::shared_ptr<std::vector<Told>> told_;
  std::unique_ptr<sim::World> world_;
  std::unique_ptr<sim::TimedDriver> driver_;  // of world_
};

}  // namespace slotlab::live
