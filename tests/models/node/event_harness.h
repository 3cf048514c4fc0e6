// Extends the harness to run whole events of a Node, including postponed commands and late replies.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "models/node/node.h"
#include "models/node/served_settings.h"
#include "models/protocol/replication.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {

// Each event returns its replies to kClient, separated by "; ", with bulk strings in single quotes.
// In a command, KEY stands for a key of slot 7, '' for an empty argument, and a node name for its
// ID.
class EventHarness : public MigrationHarness {
 public:
  static constexpr sim::ActorId kClient{100};
  static constexpr std::uint64_t kStartMs = 1'700'000'000'000;

  explicit EventHarness(NodeId me, const std::string& dialect = "redis-7.0", bool timed = false)
      : MigrationHarness(me, dialect, timed) {
    edit_settings([&](NodeSettings& changed) {
      changed.uses_wait = changed.data_links = true;
      if (dialect != "redis-8" && dialect != "valkey-9") changed.migrations = AtomicMigration::none;
    });
  }

  // Returns the settings for modification. Copies of this node keep the former ones.
  // The reference is valid until the next event or call.
  NodeSettings& configure() {
    const auto changed = std::make_shared<NodeSettings>(*settings);
    settings = changed;
    return *changed;
  }
  // Selects the settings of a run without WAIT and without links for MIGRATE.
  void ignore_connections() {
    NodeSettings& changed = configure();
    changed.uses_wait = changed.data_links = false;
  }
  // Makes this a node for real programs. Its clock stays at kStartMs until advance_clock().
  ServedSettings& start_serving() {
    now_ = std::make_shared<sim::Instant>();
    const auto served = std::make_shared<ServedSettings>(
        ServedSettings{.clock = [now = now_] { return *now; }, .start_ms = kStartMs});
    configure().served = served;
    return *served;
  }
  void advance_clock(std::uint64_t ms) { now_->us += ms * 1000; }

  protocol::Command make_command(const std::string& text, std::uint32_t connection = 0) const {
    protocol::Command command;
    command.connection = connection;
    std::istringstream in(text);
    for (std::string arg; in >> arg;) {
      const NodeId node = settings->directory.by_name(arg);
      if (node != kNoNode) arg = hex_id(node);
      if (arg == "''") arg.clear();
      command.args.push_back(arg == "KEY" ? "41432" : arg);
    }
    return command;
  }
  std::string send(const std::string& text, std::uint32_t connection = 0) {
    protocol::Command command = make_command(text, connection);
    command.external = settings->served != nullptr;
    return deliver(command);
  }
  // Returns the replies of the last command.
  std::string send_all(const Lines& commands) {
    std::string replies;
    for (const std::string& command : commands) replies = send(command);
    return replies;
  }
  std::string deliver(const sim::Message& message, sim::ActorId from = kClient,
                      std::uint8_t stream = 0) {
    return run_actor([&](Node& node) { node.receive(from, stream, message, effects); });
  }
  std::string fire(sim::StepCode code) {
    return run_actor([&](Node& node) { node.take(code, effects); });
  }
  std::string fire(StepKind kind) { return fire(steps(kind).at(0).code); }
  void kill(sim::CrashKind kind = sim::CrashKind::process_kill) {
    run_actor([&](Node& node) { node.crash(kind, effects); });
  }
  void reboot() {
    kill();
    run_actor([&](Node& node) { node.restart(effects); });
  }
  std::string lose_link(NodeId peer) { return deliver(protocol::Disconnected{}, to_actor(peer)); }
  std::string receive_ack(NodeId replica, std::uint64_t offset) {
    protocol::ReplicationAck ack;
    ack.replica = replica;
    ack.offset = offset;
    return deliver(ack, to_actor(replica), protocol::kReplication);
  }
  // Connects the MIGRATE in progress, and replies OK to each of its commands.
  std::string complete_migrate() {
    std::string replies = fire(StepKind::migrate_connect);
    protocol::ReplyMessage ok;
    ok.reply = Reply::ok();
    ok.connection = state.memory.data_connection;
    for (const sim::Output& command : std::vector(effects.outputs))
      replies = deliver(ok, command.to, protocol::kDataReplies);
    return replies;
  }

  Node actor() const { return Node(settings, state); }
  EnabledSteps steps(StepKind kind) const {
    EnabledSteps out;
    find_handler(make_step(kind)).append_enabled(state, *settings, out);
    return out;
  }
  bool has_rearmed(sim::StepCode code) const {
    return std::ranges::count(effects.rearmed, code) > 0;
  }
  // Returns the messages of one type that the last event sent.
  template <class Message>
  std::vector<Message> sent(sim::ActorId to) const {
    std::vector<Message> messages;
    for (const sim::Output& output : effects.outputs) {
      const auto* message = dynamic_cast<const Message*>(output.message.get());
      if (message != nullptr && output.to == to) messages.push_back(*message);
    }
    return messages;
  }
  template <class Message>
  std::vector<Message> sent(NodeId to) const {
    return sent<Message>(to_actor(to));
  }

 protected:
  std::string run_actor(const std::function<void(Node&)>& event) {
    Node node = actor();
    effects = {};
    event(node);
    state = node.state();
    settings = std::make_shared<NodeSettings>(node.settings());
    std::string replies;
    for (const auto& message : sent<protocol::ReplyMessage>(kClient))
      replies += (replies.empty() ? "" : "; ") + to_text(message.reply);
    std::ranges::replace(replies, '"', '\'');
    return replies;
  }

 private:
  std::shared_ptr<sim::Instant> now_;
};

}  // namespace slotlab::node
