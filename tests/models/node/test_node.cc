// Implements the single-node test fixture.
#include "tests/models/node/test_node.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "models/node/before_sleep.h"
#include "models/node/heartbeat.h"
#include "models/node/ownership/setslot.h"
#include "models/node/persistence/persistence.h"
#include "models/node/receive.h"
#include "models/protocol/reason_text.h"

namespace slotlab::node {
namespace {

constexpr const char* kNames[] = {"A", "B", "C", "A1", "B1", "D"};

std::vector<std::string> make_setslot_args(const protocol::Directory& directory,
                                           std::string_view text) {
  std::istringstream in{std::string(text)};
  std::vector<std::string> args = {"CLUSTER", "SETSLOT"};
  for (std::string arg; in >> arg;) {
    const NodeId node = directory.by_name(arg);
    args.push_back(node == kNoNode ? arg : directory[node].id);
  }
  return args;
}

constexpr sim::ActorId kOperator{100};

}  // namespace

std::string hex_id(NodeId node) {
  return std::string(39, '0') + static_cast<char>('a' + protocol::index(node));
}

sim::ActorId to_actor(NodeId node) {
  return sim::ActorId{static_cast<std::uint8_t>(protocol::index(node))};
}

Settings test_settings(const TestOptions& options) {
  auto settings = std::make_shared<NodeSettings>();
  settings->dialect = protocol::find_dialect(options.dialect).value();
  for (const auto& [rule, on] : options.rules) {
    settings->dialect = settings->dialect.with(rule, on);
  }
  for (std::uint8_t i = 0; i < std::size(kNames); ++i) {
    settings->directory.identities.push_back({.name = kNames[i],
                                              .id = hex_id(NodeId{i}),
                                              .actor = to_actor(NodeId{i}),
                                              .port = static_cast<std::uint16_t>(7001 + i)});
  }
  settings->directory.after_reset.assign(std::size(kNames), kNoNode);
  const std::vector<protocol::SlotRange> slots = {{1, 1}, {2, 2}, {3, 3}, {7, 7}, {8, 8}};
  settings->slots = protocol::SlotClasses::partition(slots, slots);
  settings->heartbeats = options.heartbeats;
  settings->streams = options.streams;
  settings->failure_detection = options.failure_detection;
  settings->power_loss = options.power_loss;
  settings->persist_keys = options.persist_keys;
  settings->allow_replica_migration = options.replica_migration;
  return settings;
}

InitialCluster test_cluster(const TestOptions& options) {
  InitialCluster cluster;
  cluster.nodes[A] = {.config_epoch = options.epoch_a, .owned = options.slots_a};
  cluster.nodes[B] = {.config_epoch = options.epoch_b, .owned = options.slots_b};
  cluster.nodes[C] = {.config_epoch = options.epoch_c, .owned = {kAnchorC, kSlot8}};
  if (options.replicas) {
    cluster.nodes[A1] = {.master = A, .owned = {}};
    cluster.nodes[B1] = {.master = B, .owned = {}};
  }
  cluster.current_epoch = options.current_epoch;
  return cluster;
}

TestNode::TestNode(NodeId me, const TestOptions& options)
    : settings(test_settings(options)),
      state(initial_state(*settings, me, test_cluster(options))) {}

template <class Handler>
auto TestNode::run_event(Handler handler) {
  effects = {};
  Context context{state, *settings, effects};
  struct FinishGuard {
    Context& context;
    Todo& todo;
    ~FinishGuard() noexcept(false) {
      todo = context.todo;
      before_sleep(context);
    }
  } guard{context, todo};
  return handler(context);
}

protocol::Reply TestNode::setslot(std::string_view args) {
  return run_event([&](Context& context) {
    context.caller.actor = kOperator;
    return node::setslot(context, make_setslot_args(settings->directory, args));
  });
}

protocol::Packet TestNode::heartbeat_from(NodeId node) const {
  NodeState other = state;
  other.config.me = node;
  other.memory = {};
  sim::Effects none;
  const Context context{other, *settings, none};
  return build_packet(context, protocol::PacketType::heartbeat);
}

void TestNode::receive(const protocol::Packet& packet, std::uint8_t stream) {
  receive_from(settings->directory[packet.header.sender].actor, packet, stream);
}

void TestNode::receive_from(sim::ActorId from, const protocol::Packet& packet,
                            std::uint8_t stream) {
  run_event([&](Context& context) { receive_packet(context, {from, stream}, packet); });
}

void TestNode::crash(sim::CrashKind kind) { discard_volatile_state(state, *settings, kind); }

void TestNode::restart() {
  run_event([&](Context& context) {
    load_config(context);
    verify_config_with_data(context);
  });
}

bool TestNode::has_reason(std::string_view name, std::string_view message) const {
  return std::ranges::any_of(effects.notes, [&](const sim::Note& note) {
    const auto* const reason = std::any_cast<protocol::Reason>(&note.value);
    return reason && name_reason(*reason) == name && reason->message == message;
  });
}

std::vector<protocol::Packet> TestNode::sent_to(NodeId node) const {
  std::vector<protocol::Packet> packets;
  for (const sim::Output& output : effects.outputs) {
    if (output.kind != sim::Output::Kind::send || output.to != node::to_actor(node)) continue;
    const auto* packet = dynamic_cast<const protocol::Packet*>(output.message.get());
    if (packet != nullptr) packets.push_back(*packet);
  }
  return packets;
}

}  // namespace slotlab::node

namespace slotlab::protocol {

std::ostream& operator<<(std::ostream& out, NodeId node) {
  return node == kNoNode ? out << "none" : out << node::kNames[index(node)];
}

}  // namespace slotlab::protocol
