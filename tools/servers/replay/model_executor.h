// The model's side of a replay: executes events and records what each node received and sent.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "models/node/node.h"
#include "models/node/step_codes.h"
#include "models/protocol/packet.h"
#include "models/protocol/rules.h"
#include "sim/base/ranges.h"
#include "sim/system/world.h"

namespace slotlab::replay {

using sim::ActorId;

template <class Type>
const Type* message_as(const sim::MessagePtr& message) {
  return dynamic_cast<const Type*>(message.get());
}

// One call of a node's handler. An event may cause none (a partition), one, or several (a full sync
// or a pipeline of commands). A field marked "for crash" is set only for that Kind, and so on.
struct Activation {
  enum class Kind : std::uint8_t { step, receive, crash, restart };
  Kind kind = Kind::step;
  std::size_t number = 0;  // position among all activations of the run, from 0
  ActorId node = sim::kNoActor;
  sim::StepCode step = 0;                               // for step
  ActorId from = sim::kNoActor;                         // for receive
  std::uint8_t stream = 0;                              // for receive
  sim::MessagePtr message = {};                         // for receive
  sim::CrashKind crash = sim::CrashKind::process_kill;  // for crash
  node::NodeState before = {}, after = {};
  std::vector<sim::Output> outputs = {};
  std::vector<sim::StepCode> rearmed = {};       // timers that start again
  const node::NodeSettings* settings = nullptr;  // valid until the next event

  bool is_step(node::StepKind wanted) const {
    return kind == Kind::step && node::step_kind(step) == wanted;
  }
  bool has_rule(protocol::Rule rule) const { return settings->dialect.has(rule); }
  const protocol::Packet* received_packet() const { return message_as<protocol::Packet>(message); }
  template <class Type>
  bool sends() const {
    return std::ranges::any_of(outputs, message_as<Type>, &sim::Output::message);
  }
  std::vector<std::string> command() const {  // empty unless the input is a command
    const auto* received = message_as<protocol::Command>(message);
    return received == nullptr ? std::vector<std::string>{} : received->args;
  }
};

// Identifies a message in flight by its object and its receiver. For lookups only: the order of the
// keys is not deterministic.
using MessageKey = std::pair<sim::MessagePtr, ActorId>;

// Whether the node is blocked in MIGRATE, during which it reads only the replies of its target.
inline bool is_blocked(const node::NodeState& state) { return state.memory.migration.has_value(); }

inline const node::NodeRecord& find_own_record(const node::NodeState& state) {
  return state.config.nodes.at(state.config.me);
}

inline bool has_completed_handshake(const node::NodeState& state, protocol::NodeId peer) {
  return state.config.nodes.contains(peer) && !state.config.nodes.at(peer).handshake;
}

inline bool has_requested_votes(const node::NodeState& state) { return state.memory.election.sent; }

inline bool has_failed_master(const node::NodeState& state) {
  const auto* master = find_or_null(state.config.nodes, find_own_record(state).master);
  return master != nullptr && master->fail;
}

class ModelExecutor {
 public:
  // Allows all runs of `system`. In addition, any MIGRATE may time out, which ends a deadlock.
  // REQUIRES: the first actors of `system` are nodes, and there is at least one.
  explicit ModelExecutor(const sim::System& system);
  ModelExecutor(const ModelExecutor&) = delete;
  ModelExecutor& operator=(const ModelExecutor&) = delete;

  // Executes an event and returns its activations in order. REQUIRES: `action` is enabled.
  std::vector<Activation> take(sim::Action action);

  const sim::World& world() const { return *world_; }
  const std::vector<ActorId>& nodes() const { return ids_; }
  const node::NodeState& state(ActorId id) const { return nodes_[index(id)]->state(); }
  // All nodes have the same settings, except for the dialect.
  const node::NodeSettings& settings() const { return nodes_.front()->settings(); }
  const node::NodeSettings& settings(ActorId id) const { return nodes_[index(id)]->settings(); }
  const std::string& name(ActorId id) const { return world_->system().name(id); }
  ActorId actor_of(protocol::NodeId id) const { return settings().directory[id].actor; }
  bool is_node(ActorId id) const { return index(id) < ids_.size(); }
  bool is_alive(ActorId id) const { return world_->system().is_alive(world_->environment(), id); }

 private:
  class RecordingNode;

  std::vector<ActorId> ids_;
  std::vector<const node::Node*> nodes_;  // owned by `world_`
  std::unique_ptr<sim::World> world_;
  std::vector<Activation> activations_;
  std::size_t activation_count_ = 0;
  std::map<const sim::Message*, sim::MessagePtr> sent_;  // keeps sent messages alive
};

}  // namespace slotlab::replay
