// Implements Cluster::wait_until_stable() on the state of model nodes.

#include <map>

#include "models/node/step_codes.h"
#include "sim/base/assert.h"
#include "tools/cluster/model/simulated_cluster.h"

namespace slotlab::cluster {
namespace {

using node::Node;
using node::NodeRecord;

bool is_live(const sim::World& world, sim::ActorId actor) {
  return world.system().is_up(world.environment(), actor);
}

// What is compared to detect a change of a node's view: its configuration, and an encoding of its
// cluster state and migration jobs. The configuration is copied, because encoding it is slow.
using ViewSignature = std::pair<node::DurableState, std::string>;
ViewSignature make_signature(const Node& node) {
  const node::NodeState& state = node.state();
  return {state.config, sim::canonical_bytes(std::tie(state.memory.state_ok, state.jobs))};
}

// Returns true if no failure detection, handshake or synchronization is visibly in progress.
bool are_nodes_settled(const sim::World& world, const std::vector<sim::ActorId>& nodes) {
  std::map<sim::ActorId, bool> fail_flags;  // by unavailable node; all views must agree on FAIL
  for (const sim::ActorId actor : nodes) {
    if (!is_live(world, actor)) continue;
    const Node& observer = get_node(world, actor);
    for (const auto& [id, record] : observer.state().config.nodes) {
      if (id == observer.me()) continue;
      const bool failing = record.fail || record.pfail;
      const sim::ActorId peer = observer.settings().directory[id].actor;
      const bool is_old_id = get_node(world, peer).me() != id;  // A hard reset has discarded it.
      if (!is_live(world, peer)) {
        fail_flags.try_emplace(peer, record.fail);
        if (!failing || fail_flags.at(peer) != record.fail) return false;
      } else if (failing || record.handshake || record.no_addr || is_old_id) {
        return false;
      }
    }
    const NodeRecord& myself = observer.state().config.nodes.at(observer.me());
    if (!myself.replica || myself.master == protocol::kNoNode) continue;
    const sim::ActorId master = observer.settings().directory[myself.master].actor;
    if (is_live(world, master) && !is_in_sync(world, observer)) return false;
  }
  return true;
}

}  // namespace

const Node& get_node(const sim::World& world, sim::ActorId actor) {
  const auto* node = dynamic_cast<const Node*>(&world.actor(actor));
  SIM_ASSERT(node != nullptr);
  return *node;
}

bool is_in_sync(const sim::World& world, const Node& replica) {
  const NodeRecord& record = replica.state().config.nodes.at(replica.me());
  if (!record.replica || record.master == protocol::kNoNode) return false;
  const Node& master = get_node(world, replica.settings().directory[record.master].actor);
  if (master.me() != record.master) return false;  // The master has a new ID.
  if (master.state().config.nodes.at(master.me()).replica) return false;
  const bool is_attached = replica.state().memory.replicating_from == record.master &&
                           master.state().memory.attached.contains(replica.me());
  return is_attached && replica.state().memory.offset >= master.state().memory.offset;
}

// The timers that are left out matter only to an election, which has its own, or to a wrong flag.
bool SimulatedCluster::may_time_out() const {
  using enum node::StepKind;
  if (!options_.timing) return true;  // A program may still be connected.
  for (const sim::ActorId actor : nodes()) {
    if (!is_live(*world_, actor)) continue;
    if (world_->is_silent(actor)) return true;
    const node::DurableState& config = get_node(*world_, actor).state().config;
    const bool is_master = !config.nodes.at(config.me).replica;
    for (const sim::EnabledStep& step : world_->enabled_steps(actor)) {
      if (is_master && node::step_kind(step.code) == election_timeout) continue;  // It has won.
      if (world_->permits_step(actor, step) &&
          !contains(std::array{ping, report_timeout, fail_undo_timeout, vote_cooldown},
                    node::step_kind(step.code)))
        return true;
    }
  }
  return false;
}

bool SimulatedCluster::wait_until_stable(sim::Duration limit) {
  std::map<sim::ActorId, ViewSignature> views;
  for (const sim::ActorId actor : nodes()) views[actor] = make_signature(get_node(*world_, actor));
  sim::Instant last_event = driver_->now(), last_change = driver_->now();
  const sim::Duration fallback_period =
      select_fallback_period(*this, models_.front()->settings().node_timeout);
  const auto is_stable_at = [&](sim::Instant time) {
    if (time - last_change >= fallback_period) return true;
    return time - last_change >= kStablePeriod && are_nodes_settled(*world_, nodes());
  };
  sim::RecordOptions record{.keep_steps = false, .until = {}, .observer = {}};
  record.observer = [&](const sim::World&, const sim::RunStep& step) {
    last_event = step.at;
    for (const sim::ActorId actor : step.event.touched) {  // those that it may have changed
      if (!views.contains(actor)) continue;                // It is a client or an operator.
      ViewSignature view = make_signature(get_node(*world_, actor));
      if (view != views[actor]) last_change = step.at;
      views[actor] = std::move(view);
    }
    if (options_.observer) options_.observer(*world_, step);
  };
  record.until = [&](const sim::World&) { return is_stable_at(last_event); };
  const sim::RunResult run = driver_->run(limit, record);
  const bool stable = run.stop_reason == sim::StopReason::condition_met ||
                      run.stop_reason == sim::StopReason::no_enabled_action ||
                      is_stable_at(run.end);
  if (stable) advance(kDrainTime);
  return stable;
}

}  // namespace slotlab::cluster
