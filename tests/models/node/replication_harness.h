// Extends EventHarness to pass replication messages between nodes.
#pragma once

#include <string>
#include <utility>

#include "models/node/node.h"
#include "models/node/replication.h"
#include "tests/models/node/event_harness.h"

namespace slotlab::node {
namespace replication_harness {

inline constexpr const char *kKey = "key616", *kOtherKey = "key19723";  // both are in slot 7

class Server : public EventHarness {
 public:
  explicit Server(NodeId me, const std::string& dialect = "redis-7.0") : EventHarness(me, dialect) {
    ignore_connections();
  }

  void start_with(const InitialView& view) {
    InitialCluster cluster = test_cluster(failover_options());
    cluster.views[me()] = view;
    state = initial_state(*settings, me(), cluster);
  }

  NodeId me() const { return state.config.me; }
  VolatileState& memory() { return state.memory; }
  bool has_key(const std::string& key = kKey) const { return state.keys[kSlot7].contains(key); }

  // Receives what the last event of `peer` sent to this node, except for bus packets.
  void read_from(const Server& peer) {
    run_actor([&](Node& node) {
      for (const sim::Output& output : peer.effects.outputs) {
        if (output.to != to_actor(me()) ||
            dynamic_cast<const protocol::Packet*>(output.message.get()))
          continue;
        node.receive(to_actor(peer.me()), output.stream, *output.message, effects);
      }
    });
  }
  protocol::Reply call(Args args) {
    protocol::Command command;
    command.args = std::move(args);
    deliver(command);
    return last_reply();
  }
  protocol::Reply last_reply() const {
    const auto replies = sent<protocol::ReplyMessage>(kClient);
    return replies.empty() ? Reply::error("no reply") : replies.back().reply;
  }
  void write(const std::string& key = kKey) { call({"SET", key, "v"}); }
  void promote() { run("CLUSTER FAILOVER TAKEOVER"); }

  // Reconnects to `master` and receives its reply. Returns true for a partial resync.
  bool sync_with(Server& master) {
    lose_link(master.me());
    fire(make_step(StepKind::full_sync, master.me()));
    master.read_from(*this);
    read_from(master);
    return !master.sent<protocol::SyncContinue>(me()).empty();
  }
  void full_sync_with(Server& master) {
    memory().history.id = {.creator = D};  // unknown to the master
    sync_with(master);
  }
};

}  // namespace replication_harness
}  // namespace slotlab::node
