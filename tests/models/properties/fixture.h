// A fixture that evaluates properties on a manually constructed cluster of three masters.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "models/client/client.h"
#include "models/node/initial.h"
#include "models/node/node.h"
#include "models/operator/operator.h"
#include "models/properties/registry.h"

namespace slotlab::properties {

using node::NodeState;
using protocol::kNoNode;
using protocol::NodeId;
using sim::ActorId;
using sim::Status;

constexpr NodeId kA{0}, kB{1}, kC{2};
constexpr std::size_t kSlot7 = 0, kAnchorC = 1, kAnchorB = 2, kAnchorA = 3;
constexpr ActorId kOperator{3}, kClients{4};
inline const std::string kKey = "k{41432}";  // hashes to slot 7

// Masters A, B and C have config epochs 1, 2 and 3 and one anchor slot each. A also owns slot 7.
// Tests modify this state and call evaluate().
class Properties : public ::testing::Test, public sim::SystemView {
 protected:
  Properties() {
    node::NodeSettings settings;
    settings.dialect = *protocol::find_dialect("redis-7.0");
    for (std::uint8_t i = 0; i < 3; ++i) {
      protocol::Identity identity;
      identity.name = std::string(1, static_cast<char>('A' + i));
      identity.id = std::string(40, static_cast<char>('a' + i));
      identity.actor = ActorId{i};
      settings.directory.identities.push_back(identity);
      settings.directory.after_reset.push_back(kNoNode);
    }
    settings.slots = protocol::SlotClasses::partition({{7, 7}, {16381, 16381}, {16382, 16382}},
                                                      {{{7, 7}, {16381, 16383}}});
    settings_ = std::make_shared<const node::NodeSettings>(settings);
    node::InitialCluster cluster;
    cluster.nodes[kA] = {.config_epoch = 1, .owned = {kSlot7, kAnchorA}};
    cluster.nodes[kB] = {.config_epoch = 2, .owned = {kAnchorB}};
    cluster.nodes[kC] = {.config_epoch = 3, .owned = {kAnchorC}};
    for (NodeId id : {kA, kB, kC}) {
      states.push_back(node::initial_state(*settings_, id, cluster));
    }
    auto roles = std::make_shared<ActorRoles>();
    roles->nodes = {ActorId{0}, ActorId{1}, ActorId{2}};
    roles->operators = {kOperator};
    roles->slots = settings_->slots;
    roles->directory = settings_->directory;
    roles->initial_owner = states[0].config.owner;
    roles->anchor_owner = {sim::kNoActor, ActorId{2}, ActorId{1}, ActorId{0}};
    roles_ = roles;
    oper::Plan plan = {oper::make_command_step(settings_->directory.identities[1].name, {"PING"})};
    oper::number_steps(plan);
    oper::OperatorConfig config;
    config.binding.nodes = settings_->directory;
    op = std::make_unique<oper::Operator>(plan, config);
    env_.status.assign(4, Status::up);
    env_.link_status.assign(16, sim::LinkStatus::open);
    sim::SystemSpec spec;
    spec.names = {"A", "B", "C", "operator"};
    for (std::size_t i = 0; i < 3; ++i) {
      spec.actors.push_back(std::make_shared<const node::Node>(settings_, states[i]));
    }
    spec.actors.push_back(std::make_shared<const oper::Operator>(*op));
    system_ = std::make_shared<const sim::System>(std::move(spec));
  }

  void make_nodes() {
    nodes_.clear();
    for (const NodeState& state : states) {
      nodes_.push_back(std::make_unique<node::Node>(settings_, state));
    }
  }
  // Returns "holds", the explanation of the violation, or "violated" if there is no explanation.
  std::string evaluate(const std::string& name) {
    make_nodes();
    const sim::Property property = make_property(name, sim::Modality::always, roles_);
    const std::string explanation = property.explain(*this);
    if (property.holds(*this)) {
      EXPECT_EQ(explanation, "") << name << " holds but returned an explanation";
      return "holds";
    }
    return explanation.empty() ? "violated" : explanation;
  }

  node::DurableState& config(NodeId id) { return states[index(id)].config; }
  void set_owner_in_all_views(std::size_t slot, NodeId owner) {
    for (NodeState& state : states) state.config.owner[slot] = owner;
  }
  template <class Change>
  void modify_roles(Change change) {
    auto changed = std::make_shared<ActorRoles>(*roles_);
    change(*changed);
    roles_ = changed;
  }
  void set(NodeId id, Status status) { env_.status[index(id)] = status; }

  const sim::Actor& actor(ActorId id) const override {
    if (id == kOperator) return *op;
    if (id == kClients) return *clients;
    return *nodes_[sim::index(id)];
  }
  const sim::Environment& environment() const override { return env_; }
  const sim::System& system() const override { return *system_; }

  std::vector<NodeState> states;
  std::unique_ptr<oper::Operator> op;
  std::unique_ptr<client::Clients> clients;  // initially null
  sim::Environment env_;

  NodeState& mutable_state(NodeId id) { return states[index(id)]; }
  void put_key(NodeId id, const std::string& value) {
    mutable_state(id).keys.set(kSlot7, kKey, value);
  }
  void remove_key(NodeId id) { mutable_state(id).keys.remove(kSlot7, kKey); }
  // Stores kKey on A and registers it as an initial key.
  void add_initial_key() {
    put_key(kA, client::kInitialValue);
    modify_roles([](ActorRoles& roles) { roles.initial_keys = {{kSlot7, kKey}}; });
  }
  // Adds one client session that routes to A and allows one redirection per command and one MOVED.
  void add_client(std::vector<client::Args> commands) {
    client::ClientsConfig spec;
    for (std::uint8_t i = 0; i < 3; ++i) {
      spec.nodes.push_back({std::string(1, static_cast<char>('A' + i)), /*id=*/"", ActorId{i},
                            "127.0.0.1", static_cast<std::uint16_t>(7001 + i)});
    }
    client::SessionConfig session{
        .name = "c", .policy = {}, .program = {}, .slot_map = {{7, 0}}, .seed_nodes = {0}};
    for (client::Args& args : commands) {
      session.program.push_back({.kind = client::ProgramItem::Kind::commands, .commands = {args}});
    }
    spec.sessions = {session};
    spec.initial_keys = {kKey};
    spec.max_redirects = 1;
    spec.max_moved = 1;
    clients = std::make_unique<client::Clients>(
        std::make_shared<const client::ClientsConfig>(std::move(spec)));
    modify_roles([](ActorRoles& roles) { roles.clients = kClients; });
  }
  // Makes the client send or resend its command, and delivers `reply` from the addressed node.
  void reply_to_client(const protocol::Reply& reply) {
    std::vector<sim::EnabledStep> enabled_steps;
    clients->enabled_steps(enabled_steps);
    sim::Effects effects;
    clients->take(enabled_steps.front().code, effects);
    const std::vector<sim::Output> sent = effects.outputs;
    for (std::size_t i = 0; i < sent.size(); ++i) {
      protocol::ReplyMessage message;
      message.reply = i + 1 < sent.size() ? protocol::Reply::ok() : reply;  // OK for ASKING
      clients->receive(sent[i].to, 0, message, effects);
    }
  }

 private:
  node::Settings settings_;
  ActorRolesPtr roles_;
  std::vector<std::unique_ptr<node::Node>> nodes_;
  std::shared_ptr<const sim::System> system_;
};

}  // namespace slotlab::properties
