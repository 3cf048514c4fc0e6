// Test fixture for a single node. The cluster has masters A, B and C, and optionally replicas A1
// and B1. Each master has an anchor slot that is never migrated. A also owns slot 7 and C slot 8.
// All options have defaults, so a test sets only those it depends on.
#pragma once

#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "models/node/context.h"
#include "models/node/initial.h"
#include "models/protocol/command.h"
#include "models/protocol/packet.h"

namespace slotlab::node {

inline constexpr NodeId A{0}, B{1}, C{2}, A1{3}, B1{4}, D{5};  // D is not in the cluster
// Indices of the modelled slot ranges; each holds one of the slots 1, 2, 3, 7 and 8.
inline constexpr SlotClass kAnchorA = 0, kAnchorB = 1, kAnchorC = 2, kSlot7 = 3, kSlot8 = 4;

std::string hex_id(NodeId node);  // ids sort in node index order
sim::ActorId to_actor(NodeId node);

struct TestOptions {
  std::string dialect = "redis-7.0";
  std::vector<std::pair<protocol::Rule, bool>> rules = {};  // overrides of the dialect's rules
  Epoch epoch_a = 1, epoch_b = 2, epoch_c = 3;
  Epoch current_epoch = 0;  // raised to the greatest config epoch
  bool replicas = false;    // adds A1 and B1
  std::vector<SlotClass> slots_a = {kAnchorA, kSlot7};
  std::vector<SlotClass> slots_b = {kAnchorB};
  bool replica_migration = true;
  bool power_loss = false;
  bool persist_keys = true;
  bool failure_detection = false;
  Heartbeats heartbeats = Heartbeats::merged;
  std::uint8_t streams = 1;
};

Settings test_settings(const TestOptions& options);
InitialCluster test_cluster(const TestOptions& options);

inline protocol::Packet with_type(protocol::Packet packet, protocol::PacketType type) {
  packet.header.type = type;
  return packet;
}

// The state of one node and the effects of its last event.
class TestNode {
 public:
  explicit TestNode(NodeId me, const TestOptions& options = {});

  // Runs CLUSTER SETSLOT with `args`, such as "7 IMPORTING A", followed by the before-sleep
  // processing. Node names are replaced with node ids.
  protocol::Reply setslot(std::string_view args);
  // Returns the heartbeat that `node` would send according to this node's local view. Tests modify
  // it and pass it to receive().
  protocol::Packet heartbeat_from(NodeId node) const;
  void receive(const protocol::Packet& packet, std::uint8_t stream = protocol::kOutbound);
  void receive_from(sim::ActorId from, const protocol::Packet& packet,
                    std::uint8_t stream = protocol::kOutbound);
  // crash() discards the volatile state. restart() loads nodes.conf and checks it against the keys.
  void crash(sim::CrashKind kind = sim::CrashKind::process_kill);
  void restart();

  DurableState& config() { return state.config; }
  NodeId owner(SlotClass slot) const { return state.config.owner[slot]; }
  NodeRecord& record(NodeId node) { return state.config.nodes.at(node); }
  NodeRecord& myself() { return record(state.config.me); }
  void put_key(SlotClass slot, const std::string& key = "k") { state.keys.set(slot, key, "v"); }

  // Searches the reasons of the last event. See name_reason().
  bool has_reason(std::string_view name, std::string_view message = {}) const;
  std::vector<protocol::Packet> sent_to(NodeId node) const;

  Settings settings;
  NodeState state;
  sim::Effects effects;  // effects of the last event
  Todo todo;             // before-sleep work that the last handler requested

 private:
  template <class Handler>
  auto run_event(Handler handler);
};

}  // namespace slotlab::node

// Prints node names in assertion failures.

namespace slotlab::protocol {
std::ostream& operator<<(std::ostream& out, NodeId node);
}
