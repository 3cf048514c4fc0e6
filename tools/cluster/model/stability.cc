#include "tools/cluster/model/stability.h"

#include <algorithm>
#include <map>
#include <set>

#include "sim/base/assert.h"
#include "tools/cluster/cluster.h"

namespace slotlab::cluster {
namespace {

using node::Node;
using node::NodeRecord;
using protocol::NodeId;

bool is_live(const sim::World& world, sim::ActorId actor) {
  return world.system().is_up(world.environment(), actor);
}

// What is compared to detect a change of a node's view: its configuration, and an encoding of its
// cluster state and migration jobs. The configuration is copied, because encoding it is slow.
using ViewSignature = std::pair<node::DurableState, std::string>;
ViewSignature make_signature(const Node& node) {
  sim::Encoder out;
  sim::encode(out, node.state().memory.state_ok);
  sim::encode(out, node.state().jobs);
  return {node.state().config, out.str()};
}

// Tracks the time of the last change to any node's view.
class ChangeTracker {
 public:
  ChangeTracker(const sim::World& world, const NodeActors& nodes, sim::Instant now)
      : now_(now), last_change_(now) {
    for (const sim::ActorId actor : nodes)
      signatures_[actor] = make_signature(get_node(world, actor));
  }
  void observe(const sim::World& world, const sim::RunStep& step) {
    now_ = step.at;
    for (const sim::ActorId actor : step.event.touched) {
      const auto entry = signatures_.find(actor);
      if (entry == signatures_.end()) continue;
      ViewSignature current = make_signature(get_node(world, actor));
      if (current == entry->second) continue;
      entry->second = std::move(current);
      last_change_ = now_;
    }
  }
  sim::Duration idle_time_at(sim::Instant now) const { return now - last_change_; }
  sim::Duration idle_time() const { return now_ - last_change_; }

 private:
  std::map<sim::ActorId, ViewSignature> signatures_;
  sim::Instant now_, last_change_;
};

// Returns false if the owner of `id` has discarded it in a hard reset. Such an ID never replies.
bool is_current_id(const sim::World& world, const Node& observer, NodeId id) {
  const sim::ActorId actor = observer.settings().directory[id].actor;
  return get_node(world, actor).me() == id;
}

// Returns true if no failure detection, handshake or synchronization is visibly in progress.
bool is_quiescent(const sim::World& world, const NodeActors& nodes) {
  // Per unavailable node: the values of its FAIL flag across observers, which must agree.
  std::map<sim::ActorId, std::set<bool>> fail_flags;
  for (const sim::ActorId actor : nodes) {
    if (!is_live(world, actor)) continue;
    const Node& observer = get_node(world, actor);
    for (const auto& [id, record] : observer.state().config.nodes) {
      if (id == observer.me()) continue;
      const bool failing = record.fail || record.pfail;
      const sim::ActorId peer = observer.settings().directory[id].actor;
      if (!is_live(world, peer)) {
        if (!failing) return false;
        fail_flags[peer].insert(record.fail);
      } else if (failing || record.handshake || record.no_addr ||
                 !is_current_id(world, observer, id)) {
        return false;
      }
    }
    const NodeRecord& myself = observer.state().config.nodes.at(observer.me());
    const bool has_master = myself.replica && myself.master != protocol::kNoNode;
    if (has_master && is_live(world, observer.settings().directory[myself.master].actor) &&
        !is_in_sync(world, observer)) {
      return false;
    }
  }
  return std::all_of(fail_flags.begin(), fail_flags.end(),
                     [](const auto& entry) { return entry.second.size() == 1; });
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
  return master.me() == record.master && !master.state().config.nodes.at(master.me()).replica &&
         replica.state().memory.replicating_from == record.master &&
         master.state().memory.attached.contains(replica.me()) &&
         replica.state().memory.offset >= master.state().memory.offset;
}

bool wait_until_stable(const sim::World& world, sim::TimedDriver& driver, const NodeActors& nodes,
                       sim::Duration limit, const sim::StepObserver& observer) {
  ChangeTracker changes(world, nodes, driver.now());
  const auto is_stable = [&](const sim::World& state, sim::Duration idle_time) {
    return idle_time >= kFallbackStablePeriod ||
           (idle_time >= kStablePeriod && is_quiescent(state, nodes));
  };
  sim::RecordOptions record{.keep_steps = false, .until = {}, .observer = {}};
  record.observer = [&](const sim::World& state, const sim::RunStep& step) {
    changes.observe(state, step);
    if (observer) observer(state, step);
  };
  record.until = [&](const sim::World& state) { return is_stable(state, changes.idle_time()); };
  const sim::RunResult run = driver.run(limit, record);
  return run.stop_reason == sim::StopReason::condition_met ||
         run.stop_reason == sim::StopReason::no_enabled_action ||
         is_stable(world, changes.idle_time_at(run.end));
}

}  // namespace slotlab::cluster
