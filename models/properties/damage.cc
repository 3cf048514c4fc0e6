#include "models/properties/damage.h"

#include <algorithm>
#include <ranges>

#include "models/client/client.h"
#include "models/node/node.h"
#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/ranges.h"

namespace slotlab::properties {
namespace {

bool is_partitioned(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id) {
  const sim::System& system = view.system();
  const sim::Environment& environment = view.environment();
  return std::ranges::any_of(roles.nodes, [&](sim::ActorId peer) {
    return !(system.is_open(environment, id, peer) && system.is_open(environment, peer, id)) &&
           is_live(view, peer);
  });
}

bool is_open_slot(const node::DurableState& config, protocol::SlotClass slot) {
  return config.migrating_to[slot] != protocol::kNoNode ||
         config.importing_from[slot] != protocol::kNoNode;
}

// An interruption excuses an unfinished migration only until a recovery has finished.
bool is_interrupted(const ActorRoles& roles, const sim::SystemView& view) {
  return operator_aborted(roles, view) && !procedure_done(roles, view);
}

Damage make_data_damage(const Rating& rating, Violation violation, std::size_t event) {
  violation.set_rating(rating);
  return {Damage::Kind::data, violation, event};
}

// Whether no partition separates two live nodes.
bool is_connected(const ActorRoles& roles, const sim::SystemView& view) {
  return std::ranges::none_of(roles.nodes, [&](sim::ActorId id) {
    return is_live(view, id) && is_partitioned(roles, view, id);
  });
}

bool is_handing_over(const node::NodeState& state) {
  const auto is_running = [](const node::Job& job) { return !node::is_finished(job.phase); };
  return state.memory.migration || std::ranges::any_of(state.jobs.list, is_running);
}

// These two must cover all that DamageMonitor::observe() reads; see sim::HistoryModel.
void encode_history_summary(const sim::Actor& actor, sim::Encoder& out) {
  if (const auto* clients = dynamic_cast<const client::Clients*>(&actor)) {
    for (const auto& [key, history] : clients->state().registers) {
      if (history.is_violated()) sim::encode(out, key);
    }
  }
  const auto* const node = dynamic_cast<const node::Node*>(&actor);
  if (node == nullptr) return;
  const node::NodeState& state = node->state();
  const node::DurableState& config = state.config;
  sim::encode(out, std::tuple(config.me, is_master(config), config.nodes.at(config.me).master,
                              own_epoch(config), config.nodes.size() == 1, is_handing_over(state)));
  for (protocol::SlotClass slot = 0; slot < config.owner.size(); ++slot)
    sim::encode(out, claims(config, slot));
  sim::encode(out, state.keys);
  for (const auto& [key, expiry] : state.expires) sim::encode(out, key);
}

void encode_history_detail(const sim::Actor& actor, sim::Encoder& out) {
  const auto* const node = dynamic_cast<const node::Node*>(&actor);
  if (node == nullptr) return;
  const node::NodeState& state = node->state();
  sim::encode(out, std::tie(state.config.owner, state.memory.manual.offset_known));
  for (const auto& [id, record] : state.config.nodes) sim::encode(out, std::tie(id, record.fail));
}

class DamageHistory final : public sim::History {
 public:
  DamageHistory(const auto& origin, const sim::SystemView& view) : monitor_(origin, view) {}

  std::unique_ptr<History> advance(const sim::SystemView& before,
                                   const sim::SystemView& after) const override {
    auto next = std::make_unique<DamageHistory>(monitor_, before);
    next->monitor_.observe(after);
    return next;
  }
  void encode(sim::Encoder& out) const override { monitor_.encode_facts(out); }

 private:
  DamageMonitor monitor_;
};

}  // namespace

sim::HistoryModel make_damage_history(const ActorRoles& roles) {
  const auto make_initial = [&roles](const sim::SystemView& initial) {
    return std::make_unique<DamageHistory>(roles, initial);
  };
  return {make_initial, encode_history_summary, encode_history_detail};
}

DamageMonitor::DamageMonitor(const ActorRoles& roles, const sim::SystemView& initial)
    : roles_(roles) {
  for (const sim::ActorId id : roles.nodes) {
    nodes_.push_back({.id = id, .state = &node_state(initial, id), .status = status(initial, id)});
    observe_loaded_keys(nodes_.back());
    nodes_.back().shard = nodes_.back().state->config.me;
  }
  for (NodeHistory& node : nodes_) observe_shard(node);
}

DamageMonitor::DamageMonitor(const DamageMonitor& other, const sim::SystemView& view)
    : roles_(other.roles_),
      nodes_(other.nodes_),
      damage_(other.damage_),
      unprotected_writes_(other.unprotected_writes_),
      replicated_values_(other.replicated_values_),
      expiring_keys_(other.expiring_keys_),
      keys_with_bad_reply_(other.keys_with_bad_reply_) {
  for (NodeHistory& node : nodes_) {
    node.state = &node_state(view, node.id);
    node.status = status(view, node.id);
    for (const NodeHistory** peer : {&node.successor, &node.failed_predecessor}) {
      if (*peer != nullptr) *peer = find_by(nodes_, &NodeHistory::id, (*peer)->id);
    }
  }
}

// A run can repeat a value or a damage forever, but no rating depends on their number.
void DamageMonitor::encode_facts(sim::Encoder& out) const {
  const auto get_id = [](const NodeHistory* node) { return node ? node->id : sim::kNoActor; };
  sim::encode(out, std::ranges::any_of(nodes_, &NodeHistory::had_fault));
  for (const NodeHistory& node : nodes_) {
    sim::encode(out, std::tuple(node.has_failed, node.was_reset, node.was_forced_out,
                                node.was_down_at_repair, node.shard, get_id(node.successor),
                                get_id(node.failed_predecessor), node.values.size()));
    sim::encode(out, node.contested);
    for (const auto& [key, values] : node.values) {
      std::vector<Value> latest_first;
      for (const Value& value : values | std::views::reverse) append_if_absent(latest_first, value);
      sim::encode(out, std::tie(key, latest_first));
    }
  }
  std::set<std::tuple<Damage::Kind, sim::Severity, std::string>> damage;
  for (const Damage& each : damage_)
    damage.emplace(each.kind, each.violation.severity, each.violation.key);
  sim::encode(out, std::tie(damage, unprotected_writes_, replicated_values_, expiring_keys_,
                            keys_with_bad_reply_));
}

const std::string& DamageMonitor::name(const NodeHistory& node) const {
  return roles_.directory[node.state->config.me].name;
}

void DamageMonitor::add_milestone(Milestone::Kind kind, const NodeHistory& node,
                                  const std::string& action) {
  milestones_.push_back({kind, events_, node.id, name(node) + " " + action});
}

std::size_t DamageMonitor::find_last_event(Milestone::Kind up_to) const {
  const auto* last =
      find_last_if(milestones_, [&](const auto& each) { return each.kind <= up_to; });
  return last ? last->event : 0;
}

void DamageMonitor::observe(const sim::SystemView& view) {
  ++events_;
  const bool has_partition = std::ranges::any_of(
      view.environment().link_status, [](auto link) { return link != sim::LinkStatus::open; });
  for (NodeHistory& node : nodes_) {
    const sim::Status old_status = std::exchange(node.status, status(view, node.id));
    if (node.status != sim::Status::up ||
        (has_partition && is_partitioned(roles_, view, node.id))) {
      node.had_fault = node.has_failed = true;
    }
    const node::NodeState& before = *std::exchange(node.state, &node_state(view, node.id));
    if (old_status == sim::Status::down && is_live(view, node.id)) observe_loaded_keys(node);
    if (!is_live(view, node.id)) node.was_reset = true;
    if (&before == node.state) continue;
    for (const auto& [key, expiry] : before.expires) expiring_keys_.insert(key);
    observe_role(node, before);
    observe_shard(node);
    const bool loses_memory =
        old_status <= sim::Status::paused && !is_live(view, node.id) &&
        !static_cast<const node::Node&>(view.actor(node.id)).settings().persist_keys;
    for (protocol::SlotClass slot = 0; slot < roles_.slots.count(); ++slot) {
      observe_slot(node, before, slot);
      observe_keys(node, before, slot, loses_memory);
    }
  }
  for (NodeHistory& node : nodes_) {
    if (node.status == sim::Status::up) observe_shard(node);  // Its master may have changed shards.
    observe_served_writes(node);
  }
  if (roles_.clients != sim::kNoActor) observe_replies(view);
}

void DamageMonitor::observe_role(NodeHistory& node, const node::NodeState& before) {
  const node::DurableState& config = node.state->config;
  if (is_master(config) == is_master(before.config)) return;
  node.was_reset = true;
  if (!is_master(config)) {
    add_milestone(Milestone::Kind::demotion, node, "becomes a replica");
    node.successor = node.failed_predecessor = nullptr;
    return;
  }
  const protocol::NodeId old_master = before.config.nodes.at(before.config.me).master;
  for (NodeHistory& master : nodes_) {
    // CLUSTER RESET also makes a replica a master, but without slots.
    if (master.state->config.me == old_master && config.nodes.contains(old_master)) {
      const auto* record = find_or_null(before.config.nodes, old_master);
      const bool was_flagged = record != nullptr && record->fail;
      master.has_failed = was_flagged || master.status != sim::Status::up;
      master.was_forced_out = !was_flagged && !before.memory.manual.offset_known;
      add_milestone(Milestone::Kind::promotion, node, "replaces " + name(master) + " as master");
      observe_failover(master, node);
      if (master.has_failed) node.failed_predecessor = &master;
    }
  }
  if (node.failed_predecessor != nullptr) observe_rivals(node);
}

// Two replicas of a failed master can each win an election. The later election then replaces the
// winner of the earlier one too, whichever has ended first.
// SOURCE: the Redis Cluster specification, "last failover wins".
void DamageMonitor::observe_rivals(NodeHistory& promoted) {
  const protocol::Epoch epoch = own_epoch(promoted.state->config);
  for (NodeHistory& rival : nodes_) {
    const protocol::Epoch other = own_epoch(rival.state->config);
    if (rival.failed_predecessor != promoted.failed_predecessor || other == epoch) continue;
    NodeHistory& loser = other < epoch ? rival : promoted;
    loser.has_failed = true;
    observe_failover(loser, other < epoch ? promoted : rival);
  }
}

void DamageMonitor::observe_loaded_keys(NodeHistory& node) {
  for (const node::Keys& keys : node.state->keys.by_slot()) {
    for (const auto& [key, value] : keys) node.values[key].push_back(value);
  }
}

void DamageMonitor::observe_shard(NodeHistory& node) {
  const node::DurableState& config = node.state->config;
  if (config.nodes.size() == 1) node.shard = config.me;  // as after CLUSTER RESET
  for (const NodeHistory& master : nodes_) {
    if (master.state->config.me == config.nodes.at(config.me).master) node.shard = master.shard;
  }
}

void DamageMonitor::observe_failover(NodeHistory& master, const NodeHistory& successor) {
  master.successor = &successor;
  master.contested.clear();
  for (protocol::SlotClass slot = 0; slot < roles_.slots.count(); ++slot) {
    if (claims(master.state->config, slot) && claims(successor.state->config, slot)) {
      master.contested.insert(slot);
    }
  }
  for (auto& [write, facts] : unprotected_writes_) {
    const auto* copy = find_or_null(successor.values, write.first);
    if (facts.was_volatile && facts.holder == name(master) && copy &&
        copy->back() == write.second) {
      facts.was_served_later = true;
    }
  }
  for (const auto& [key, values] : master.values) {
    const auto* copy = find_or_null(successor.values, key);
    const Value replicated = copy ? copy->back() : Value();
    // If the master has migrated a key that its replica never had, both lack it without a sync.
    const auto has_key = [&written = key](const NodeHistory& node) {
      return node.values.contains(written) && node.values.at(written).back().has_value();
    };
    const bool has_missed_all = copy == nullptr && std::ranges::any_of(nodes_, has_key);
    for (auto value = values.rbegin(); value != values.rend(); ++value) {
      if (*value == replicated && !has_missed_all) break;
      // The failover has not lost a value that the master had already destroyed.
      const auto has_value = [&, &written = key](const NodeHistory& node) {
        return node.values.contains(written) && node.values.at(written).back() == *value;
      };
      if (*value == replicated) continue;
      if (std::ranges::any_of(nodes_, has_value) || unprotected_writes_.contains({key, *value}))
        add_unreplicated_write(master, key, *value);
    }
  }
}

LossFacts DamageMonitor::describe_holder(const NodeHistory& node, const std::string& key) const {
  return {.key = key,
          .holder = name(node),
          .successor = node.successor == nullptr ? "" : name(*node.successor),
          .holder_was_master = is_master(node.state->config),
          .holder_failed = node.has_failed,
          .failover_was_forced = node.was_forced_out,
          .holder_is_gone = node.status == sim::Status::permanently_down};
}

void DamageMonitor::add_unreplicated_write(const NodeHistory& master, const std::string& key,
                                           const Value& value) {
  LossFacts facts = describe_holder(master, key);
  facts.was_unreplicated = true;
  if (classify(facts).excuse.empty()) return;
  // The master has migrated the write, and the crash of the target has already destroyed it.
  const LossFacts* const crash = find_or_null(unprotected_writes_, std::pair(key, value));
  if (crash && crash->was_volatile && !crash->was_served_later && crash->holder != facts.holder)
    return;
  unprotected_writes_[{key, value}] = std::move(facts);
  if (const auto* copy = find_or_null(master.successor->values, key); copy && copy->back())
    replicated_values_[{key, value}] = copy->back();
}

void DamageMonitor::observe_slot(NodeHistory& node, const node::NodeState& before,
                                 protocol::SlotClass slot) {
  const node::DurableState& config = node.state->config;
  const auto add = [&](Milestone::Kind kind, const char* action) {
    add_milestone(kind, node, action + format_slot_class(roles_, slot));
  };
  if (claims(config, slot) == claims(before.config, slot)) {
    if (is_open_slot(config, slot) != is_open_slot(before.config, slot)) {
      add(Milestone::Kind::open_slot, is_open_slot(config, slot) ? "opens " : "closes ");
    }
    return;
  }
  add(Milestone::Kind::claim, claims(config, slot) ? "takes " : "releases ");
  if (!claims(config, slot) && node.contested.erase(slot) > 0 && node.contested.empty())
    node.successor = nullptr;
  for (NodeHistory& master : nodes_) {
    if (before.config.owner[slot] == protocol::kNoNode && master.status >= sim::Status::down)
      master.was_down_at_repair = true;
    if (master.successor != &node || !master.contested.contains(slot) ||
        config.owner[slot] != master.state->config.me) {
      continue;
    }
    master.successor = nullptr;
    damage_.push_back({Damage::Kind::undone_failover,
                       {.property = kNoUndoneFailover, .nodes = {name(master), name(node)}},
                       events_});
  }
}

void DamageMonitor::observe_keys(NodeHistory& node, const node::NodeState& before,
                                 protocol::SlotClass slot, bool loses_memory) {
  if (before.keys[slot] == node.state->keys[slot]) return;
  node::Keys all = before.keys[slot];
  all.insert(node.state->keys[slot].begin(), node.state->keys[slot].end());
  for (const auto& [key, ignored] : all) {
    const Value old_value = find_value(before.keys[slot], key);
    const Value value = find_value(node.state->keys[slot], key);
    if (value == old_value) continue;
    add_milestone(Milestone::Kind::data, node, (value ? "stores " : "deletes ") + key);
    // Its files may have a value that it had deleted, and which this crash therefore has not lost.
    node.values[key].push_back(node.status >= sim::Status::down ? Value() : value);
    if (loses_memory && is_master(before.config)) {
      if (node.successor == nullptr) replicated_values_.erase({key, old_value});
      unprotected_writes_[{key, old_value}] = {
          .key = key, .holder = name(node), .holder_was_master = true, .was_volatile = true};
    } else if (node.successor != nullptr) {
      add_unreplicated_write(node, key, value);
    }
  }
}

// A write that its owner still has is no longer at risk, unless the owner is handing it over.
void DamageMonitor::observe_served_writes(const NodeHistory& node) {
  const node::NodeState& state = *node.state;
  if (node.status != sim::Status::up || node.successor != nullptr || is_handing_over(state)) return;
  for (auto& [write, facts] : unprotected_writes_) {
    const auto slot = roles_.slots.find_class(protocol::key_slot(write.first));
    if (slot && claims(state.config, *slot) &&
        find_value(state.keys[*slot], write.first) == write.second) {
      facts.was_served_later = true;
    }
  }
}

// Rates the absence of the expected value of a key.
Rating DamageMonitor::rate_lost_key(const KeyStatus& key) const {
  // A failover that has kept an older value does not explain why that is gone or unreachable too.
  const bool is_gone = key.problem && key.problem->kind == Violation::Kind::lost_key;
  bool has_owner = false, is_served = false;
  for (const NodeHistory& node : nodes_) {
    const node::DurableState& config = node.state->config;
    if (node.status == sim::Status::permanently_down || !is_master(config)) continue;
    has_owner = has_owner || claims(config, key.slot);
    const bool is_target = std::ranges::any_of(nodes_, [&](const NodeHistory& source) {
      return source.status != sim::Status::permanently_down &&
             source.state->config.migrating_to[key.slot] == config.me;
    });
    if (claims(config, key.slot) || (is_target && is_open_slot(config, key.slot)))
      is_served = is_served || find_value(node.state->keys[key.slot], key.key);
  }
  const bool is_missing = is_gone || (key.problem && has_owner && !is_served);
  const bool strands_older_value = is_missing && key.problem->kind == Violation::Kind::lost_write;
  std::set<Value> lost;
  for (const Value& value : key.acceptable) {
    const Value* const older = find_or_null(replicated_values_, std::pair(key.key, value));
    lost.insert(is_missing && older ? *older : value);
  }
  for (const Value& value : lost) {
    const auto write = unprotected_writes_.find({key.key, value});
    if (write == unprotected_writes_.end()) continue;
    // Nor does a crash after which the node has loaded an older value.
    if (strands_older_value && write->second.was_volatile &&
        contains(key.problem->nodes, write->second.holder))
      continue;
    if (Rating rating = classify(write->second); !rating.excuse.empty()) return rating;
  }
  for (const NodeHistory& node : nodes_) {
    const Value value = node.values.contains(key.key) ? node.values.at(key.key).back() : Value();
    if (!value || !lost.contains(value)) continue;
    LossFacts facts = describe_holder(node, key.key);
    facts.is_only_copy = (key.is_lost_with_node && !strands_older_value) || is_gone;
    if (Rating rating = classify(facts); !rating.excuse.empty()) return rating;
  }
  return {};
}

// Rates a read of an old value although the current one exists.
Rating DamageMonitor::rate_stale_copy(const KeyStatus& key, bool reads_replicas) const {
  for (const NodeHistory& node : nodes_) {
    if (node.status != sim::Status::up ||
        key.acceptable.contains(find_value(node.state->keys[key.slot], key.key))) {
      continue;
    }
    const node::DurableState& config = node.state->config;
    const auto is_ahead = [&](const NodeHistory& master) {
      if (master.state->config.me != config.nodes.at(config.me).master) return false;
      const auto value = find_value(master.state->keys[key.slot], key.key);
      // A replica that still has a key which its master has moved away is behind as well.
      const bool has_moved = !value && find_value(node.state->keys[key.slot], key.key);
      return has_moved || key.acceptable.contains(value);
    };
    LossFacts facts = describe_holder(node, key.key);
    facts.is_stale_read = is_master(config) ? node.contested.contains(key.slot) : reads_replicas;
    facts.replica_is_behind = std::ranges::any_of(nodes_, is_ahead);
    if (Rating rating = classify(facts); !rating.excuse.empty()) return rating;
  }
  return {};
}

bool DamageMonitor::is_open_on_any(protocol::SlotClass slot) const {
  return std::ranges::any_of(nodes_, [&](const NodeHistory& node) {
    return node.status <= sim::Status::paused && is_open_slot(node.state->config, slot);
  });
}

// Whether the shard of `member` includes the node `id`, and all of it is permanently down.
bool DamageMonitor::is_in_gone_shard(protocol::NodeId id, const NodeHistory& member) const {
  bool is_included = false;
  for (const NodeHistory& node : nodes_) {
    if (node.shard != member.shard) continue;
    if (node.status != sim::Status::permanently_down) return false;
    is_included = is_included || node.state->config.me == id;
  }
  return is_included;
}

// Whether the live nodes have given a slot to another node than `former_owner`. If its whole shard
// is gone, it does not matter which of its failovers they have heard of.
bool DamageMonitor::is_reassigned(protocol::SlotClass slot, const NodeHistory& former_owner) const {
  bool has_owner = false;
  for (const NodeHistory& node : nodes_) {
    if (node.status > sim::Status::paused) continue;
    const protocol::NodeId owner = node.state->config.owner[slot];
    if (owner == former_owner.state->config.me || is_in_gone_shard(owner, former_owner))
      return false;
    has_owner = has_owner || owner != protocol::kNoNode;
  }
  return has_owner;
}

// Whether a recovery by hand has reassigned other slots of `former_owner`, but not `slot`.
bool DamageMonitor::is_left_out(protocol::SlotClass slot, const NodeHistory& former_owner) const {
  const bool is_unassigned = std::ranges::any_of(nodes_, [&](const NodeHistory& node) {
    return node.status <= sim::Status::paused &&
           node.state->config.owner[slot] == protocol::kNoNode;
  });
  const auto has_moved = [&](protocol::SlotClass other) {
    return claims(former_owner.state->config, other) && is_reassigned(other, former_owner);
  };
  return (is_unassigned || former_owner.was_down_at_repair) && find_slot(roles_, has_moved);
}

// Reports the slot if its master stays down without a successor, and is_lost_with_master().
std::optional<Violation> DamageMonitor::find_lost_data(protocol::SlotClass slot) const {
  const auto is_gone = [](const NodeHistory& node) {
    return node.status == sim::Status::permanently_down;
  };
  if (roles_.anchor_owner[slot] != sim::kNoActor) return std::nullopt;
  for (const NodeHistory& master : nodes_) {
    const node::DurableState& last = master.state->config;
    if (!is_gone(master) || master.successor != nullptr || !claims(last, slot)) continue;
    GoneMasterFacts gone{.may_have_moved = !master.was_down_at_repair &&
                                           (roles_.has_atomic_migration ||
                                            last.migrating_to[slot] != protocol::kNoNode),
                         .has_known_keys = contains(roles_.initial_keys, slot,
                                                    [](const auto& key) { return key.first; })};
    bool had_replica = false;
    for (const NodeHistory& node : nodes_) {
      if (is_gone(node)) continue;
      const node::DurableState& config = node.state->config;
      const node::NodeRecord* const record = find_or_null(last.nodes, config.me);
      gone.has_new_owner |= claims(config, slot);
      gone.has_replica |= config.nodes.at(config.me).master == last.me;
      had_replica |= record != nullptr && record->master == last.me;
    }
    if (!is_lost_with_master(gone)) continue;
    LossFacts facts = describe_holder(master, /*key=*/"");
    facts.is_only_copy = !gone.has_replica && !had_replica;
    Violation loss{.property = kNoLostWrites,
                   .kind = Violation::Kind::lost_shard,
                   .nodes = {name(master)},
                   .key_outcome = OutcomeKind::data_loss};
    loss.set_rating(classify(facts));
    return at_slot(roles_, slot, loss);
  }
  return std::nullopt;
}

// Rates a slot that only permanently down nodes claim, if any.
Rating DamageMonitor::rate_gone_owner(protocol::SlotClass slot) const {
  for (const NodeHistory& node : nodes_) {
    if (!claims(node.state->config, slot) || is_left_out(slot, node)) continue;
    LossFacts facts = describe_holder(node, /*key=*/"");
    facts.slots = format_slot_class(roles_, slot);
    facts.was_served_later = is_reassigned(slot, node);
    if (is_in_gone_shard(node.state->config.me, node)) facts.successor.clear();
    facts.is_only_copy = std::ranges::none_of(nodes_, [&](const NodeHistory& peer) {
      const node::DurableState& config = peer.state->config;
      return peer.status != sim::Status::permanently_down &&
             config.nodes.at(config.me).master == node.state->config.me;
    });
    if (Rating rating = classify(facts); !rating.excuse.empty()) return rating;
  }
  return {};
}

// The remaining steps of an interrupted operator can end the outage only if they find the source
// and the destination as the earlier steps have left them.
Rating DamageMonitor::rate_unserved_slot(const Violation& violation,
                                         const sim::SystemView& view) const {
  if (violation.kind == Violation::Kind::full_node) {
    const std::string& node = violation.nodes.front();
    const auto fills_node = [&](const sim::FaultRule& rule) {
      return rule.kind == sim::FaultKind::out_of_memory &&
             contains(rule.actors, roles_.directory[roles_.directory.by_name(node)].actor);
    };
    return classify({.holder = node,
                     .was_filled = std::ranges::any_of(view.system().spec().faults, fills_node)});
  }
  const auto ends = filter_to_vector(
      map_to_vector(nodes_, [](auto& node) { return &node; }),
      [&](const NodeHistory* node) { return contains(violation.nodes, name(*node)); });
  const auto is_refusing = [](const NodeHistory* node) {
    return node->status == sim::Status::up && !node->state->memory.state_ok;
  };
  const Rating down = rate_lasting_violation(kStateOk, view);
  if (std::ranges::any_of(ends, is_refusing) || contains(violation.nodes, down.excuse.holder))
    return down;
  return classify({.is_unfinished = std::ranges::none_of(ends, &NodeHistory::was_reset),
                   .was_interrupted = is_interrupted(roles_, view)});
}

Rating DamageMonitor::rate_lasting_violation(std::string_view property,
                                             const sim::SystemView& view) const {
  if (property == kSlotsMoved) {
    const bool had_fault = std::ranges::any_of(nodes_, &NodeHistory::had_fault);
    const auto is_done = [&](sim::ActorId id) { return get_operator(view, id).is_done(); };
    const bool has_stopped = !std::ranges::all_of(roles_.operators, is_done);
    return classify({.is_unfinished = true, .was_interrupted = had_fault || has_stopped});
  }
  // A partition explains differing views, but not a slot that no node claims.
  LossFacts facts{.is_partitioned = property != kSlotHasOwner && !is_connected(roles_, view),
                  .is_unfinished = property == kNoOpenSlots || property == kNoOrphanedKeys,
                  .was_interrupted = is_interrupted(roles_, view)};
  for (protocol::SlotClass slot = 0; property == kNoOrphanedKeys && slot < roles_.slots.count();
       ++slot) {
    for (const NodeHistory& node : nodes_) {
      const node::DurableState& config = node.state->config;
      if (node.status <= sim::Status::paused && is_master(config) && !claims(config, slot) &&
          !node.state->keys[slot].empty() && !is_open_on_any(slot)) {
        facts.is_unfinished = false;
      }
    }
  }
  for (protocol::SlotClass slot = 0; property == kStateOk && slot < roles_.slots.count(); ++slot) {
    const auto is_owner = [&](const NodeHistory& node) {
      return node.status != sim::Status::permanently_down && claims(node.state->config, slot);
    };
    if (std::ranges::any_of(nodes_, is_owner)) continue;
    if (Rating rating = rate_gone_owner(slot); !rating.excuse.empty()) return rating;
  }
  const bool is_of_owners =
      !facts.is_partitioned && (property == kSlotHasOwner || property == kViewsAgree);
  if (!is_of_owners && property != kSlotsServed) return classify(facts);
  for (const auto& [kind, violation, event] : list_damage(view)) {
    using enum Damage::Kind;
    if (is_of_owners ? kind == unowned_slot || kind == views : kind == unserved_slot)
      return {violation.severity, violation.excuse};
  }
  return classify(facts);
}

// A wrong reply is classified when it arrives, since later failures cannot explain it.
void DamageMonitor::observe_replies(const sim::SystemView& view) {
  const auto& clients = static_cast<const client::Clients&>(view.actor(roles_.clients));
  const bool reads_replicas = std::ranges::any_of(clients.spec().sessions, [](const auto& session) {
    return session.reads_from != client::kUnknownNode;
  });
  for (const auto& [key_name, history] : clients.state().registers) {
    if (!history.is_violated() || !keys_with_bad_reply_.insert(key_name).second) continue;
    Rating rating;
    for (const KeyStatus& key : inspect_keys(roles_, view)) {
      if (key.key != key_name) continue;
      rating = rate_lost_key(key);
      if (rating.excuse.empty() && !key.problem) rating = rate_stale_copy(key, reads_replicas);
    }
    damage_.push_back(make_data_damage(rating, *find_wrong_reply(roles_, view), events_));
  }
}

// Returns the values of the key on the masters, and on the replicas whose master is gone.
std::set<DamageMonitor::Value> DamageMonitor::list_kept_values(const KeyStatus& key) const {
  std::set<Value> values;
  for (const NodeHistory& node : nodes_) {
    const auto is_own_master = [&](const NodeHistory& peer) {
      return peer.shard == node.shard && peer.status != sim::Status::permanently_down &&
             is_master(peer.state->config);
    };
    if (node.status != sim::Status::permanently_down &&
        (is_master(node.state->config) || std::ranges::none_of(nodes_, is_own_master)))
      values.insert(find_value(node.state->keys[key.slot], key.key));
  }
  values.erase(std::nullopt);
  return values;
}

// REQUIRES: no client can read an acceptable value.
bool DamageMonitor::is_lost(const KeyStatus& key) const {
  return std::ranges::none_of(list_kept_values(key),
                              [&](const Value& each) { return key.acceptable.contains(each); });
}

bool DamageMonitor::is_lost_without_excuse(KeyStatus key) const {
  if (!list_kept_values(key).empty())
    key.problem.reset();  // An unreachable older value is no loss.
  return is_lost(key) && rate_lost_key(key).excuse.empty();
}

void DamageMonitor::measure_keys(const sim::SystemView& view, Outcome& outcome) const {
  std::map<protocol::Slot, SlotKeys> slots;
  for (const KeyStatus& key : inspect_keys(roles_, view, /*is_final=*/true)) {
    const protocol::Slot slot = protocol::key_slot(key.key);
    SlotKeys& counts = slots.try_emplace(slot, SlotKeys{.slot = slot}).first->second;
    const bool is_initial = contains(roles_.initial_keys, std::pair(key.slot, key.key));
    if (is_initial) ++counts.total;
    if (expiring_keys_.contains(key.key) || (!key.problem && key.acceptable.contains(std::nullopt)))
      continue;
    const auto returns_key = [&](const NodeHistory& node) {
      const auto& settings = static_cast<const node::Node&>(view.actor(node.id)).settings();
      return is_live(view, node.id) && claims(node.state->config, key.slot) &&
             (node.state->memory.state_ok ? node.state->keys[key.slot].contains(key.key)
                                          : settings.reads_when_down);
    };
    if (!key.problem && !contains_slot(outcome.unowned_slots, slot)) {
      const std::optional<Violation> unserved = check_service(roles_, view, key.slot);
      if (is_initial && unserved && unserved->kind != Violation::Kind::full_node &&
          std::ranges::none_of(nodes_, returns_key))
        ++counts.refused;
    } else if (!is_lost(key)) {
      ++(is_initial ? counts.unreadable : counts.unreadable_writes);
      if (!is_initial && key.problem && !key.problem->nodes.empty())
        outcome.holder = key.problem->nodes.front();
    } else {
      ++(is_initial && list_kept_values(key).empty() ? counts.lost : counts.lost_writes);
      if (is_lost_without_excuse(key)) outcome.permanent = OutcomeKind::data_loss;
    }
  }
  for (const auto& [slot, counts] : slots) outcome.add_keys(counts);
}

Outcome DamageMonitor::measure_outcome(const sim::SystemView& view) const {
  Outcome outcome;
  std::map<std::string, protocol::SlotRanges> claimed;
  for (protocol::SlotClass slot = 0; slot < roles_.slots.count(); ++slot) {
    const protocol::SlotRange range = roles_.slots.range(slot);
    if (roles_.anchor_owner[slot] == sim::kNoActor && check_owner(roles_, view, slot))
      outcome.unowned_slots.push_back(range);
    for (const NodeHistory& node : nodes_) {
      if (claims(node.state->config, slot)) claimed[name(node)].push_back(range);
    }
    outcome.has_open_slot |= is_open_on_any(slot);
    if (const std::optional<Violation> loss = find_lost_data(slot)) {
      outcome.lost_slots.push_back(range);
      append_if_absent(outcome.lost_masters, loss->nodes.front());
      if (loss->excuse.empty()) outcome.permanent = OutcomeKind::data_loss;
    }
    const std::optional<Violation> unserved = check_service(roles_, view, slot);
    if (!unserved) continue;
    if (unserved->kind == Violation::Kind::full_node) {
      outcome.full_slots.push_back(range);
      append_if_absent(outcome.full_masters, unserved->nodes.front());
      continue;
    }
    const bool is_refused = unserved->kind == Violation::Kind::refusing_owner;
    (is_refused ? outcome.refused_slots : outcome.unwritable_slots).push_back(range);
    if (is_refused) append_if_absent(outcome.refusing_masters, unserved->nodes.front());
  }
  for (const auto& [master, slots] : claimed) {
    if (count_slots(slots) > 1 && slots == outcome.unowned_slots) outcome.down_master = master;
  }
  measure_keys(view, outcome);
  SIM_ASSERT(outcome.permanent <= outcome.kind());
  return outcome;
}

std::vector<Damage> DamageMonitor::list_damage(const sim::SystemView& view) const {
  std::vector<Damage> list = damage_;
  for (KeyStatus& key : inspect_keys(roles_, view, /*is_final=*/true)) {
    if (!key.problem || expiring_keys_.contains(key.key)) continue;
    const Rating rating = rate_lost_key(key);
    const bool is_loss = rating.excuse.empty() ? is_lost_without_excuse(key) : is_lost(key);
    key.problem->key_outcome = is_loss ? OutcomeKind::data_loss : OutcomeKind::outage;
    list.push_back(make_data_damage(rating, *key.problem, find_last_event(Milestone::Kind::data)));
  }
  const auto add = [&](Damage::Kind kind, Violation violation, const Rating& rating) {
    violation.set_rating(rating);
    list.push_back({kind, violation, find_last_event(Milestone::Kind::claim)});
  };
  const bool compares_views = is_connected(roles_, view);
  for (protocol::SlotClass slot = 0; slot < roles_.slots.count(); ++slot) {
    if (const auto unowned = check_owner(roles_, view, slot)) {
      add(Damage::Kind::unowned_slot, *unowned, rate_gone_owner(slot));
    } else if (const auto dispute = check_agreement(roles_, view, slot);
               dispute && compares_views) {
      // A node ignores gossip about a slot that it is importing.
      add(Damage::Kind::views, *dispute,
          classify({.is_unfinished = is_open_on_any(slot),
                    .was_interrupted = is_interrupted(roles_, view)}));
    }
    if (const auto loss = find_lost_data(slot))
      add(Damage::Kind::lost_shard, *loss, {loss->severity, loss->excuse});
    if (const auto unserved = check_service(roles_, view, slot))
      add(Damage::Kind::unserved_slot, *unserved, rate_unserved_slot(*unserved, view));
  }
  std::ranges::stable_sort(list, {}, [](const Damage& each) {
    SIM_ASSERT(each.violation.excuse.empty() ==
               (each.violation.severity == sim::Severity::permanent));
    return std::pair(!each.violation.excuse.empty(), each.kind);
  });
  return list;
}

}  // namespace slotlab::properties
