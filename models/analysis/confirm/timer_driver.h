// Makes a server's timers fire when the model's do. In the model each timer may fire at any point;
// on a server they all follow one clock. The driver keeps the node timeout long, and shortens it or
// advances the clock just enough for one timer. Each effect is still the server's own decision.
#pragma once

#include <map>

#include "models/analysis/confirm/bus_proxy.h"
#include "models/analysis/confirm/comparison.h"
#include "models/analysis/confirm/data_proxy.h"

namespace slotlab::confirm {

class TimerDriver {
 public:
  TimerDriver(const ModelRun& model, ServerGroup& servers, BusProxy& bus, DataProxy& data,
              Comparator& comparator)
      : model_(model), servers_(servers), bus_(bus), data_(data), comparator_(comparator) {}

  // Lets a server that has just started open its links and pass its start-up delay.
  void warm_up(ActorId node, const node::NodeState& state);
  // Call these before and after the server receives the input of an activation.
  void prepare(const Activation& activation);
  void finish(const Activation& activation);
  // Fires the timer that corresponds to a step. ERRORS: throws UnsupportedEvent.
  void fire(const Activation& activation);

 private:
  // What the driver has changed on a server since it started.
  struct Overrides {
    bool holds_election = false;
    bool has_packet_timeout = false;
    bool has_retried_election = false;  // an election has timed out, and no other has started
    sim::Duration quorum_timeout = sim::seconds(4);  // see suspect()
    std::optional<bool> requires_coverage;
  };

  void set_node_timeout(ActorId node, sim::Duration timeout);
  void hold_election(ActorId node, const node::NodeState& state, bool hold);
  void apply_coverage(ActorId node, const node::NodeState& state);
  void advance_safely(const Activation& activation, sim::Duration time,
                      protocol::NodeId silent = protocol::kNoNode);
  void let_elapse(const Activation& activation, sim::Duration time);
  void await_view(const Activation& activation);
  void start_election(const Activation& activation);
  void tick_with_short_timeout(ActorId node, const node::NodeState& state, sim::Duration timeout);
  void repeat_meet(const Activation& activation);
  void suspect(const Activation& activation);
  void expire_report(const Activation& activation);
  void expire_key(const Activation& activation);
  void fire_membership_timer(const Activation& activation);
  void fail_migrate(const Activation& activation);

  const ModelRun& model_;
  ServerGroup& servers_;
  BusProxy& bus_;
  DataProxy& data_;
  Comparator& comparator_;
  std::map<ActorId, Overrides> overrides_;
};

}  // namespace slotlab::confirm
