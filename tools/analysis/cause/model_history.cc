// Walks through a run of the model, compares each node before and after each event, and records the
// differences as changes (change.h). For example, SETSLOT 7 NODE B on B yields a `request`, a
// `gain` of slot 7 and perhaps a new `epoch`. The constructor lists the phases.
// A position is the number of an event, and `position_` is the event being recorded. `index` is the
// number of a node. "The slot" and "the key" are those that the violation concerns.
#include "tools/analysis/cause/model_history.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/protocol/node_names.h"
#include "models/protocol/packet.h"
#include "models/protocol/server_text.h"
#include "sim/base/text.h"

namespace slotlab::cause {
namespace {

// The model has no clock. Its events get times so far apart that no two count as simultaneous.
constexpr sim::Duration kEventInterval = sim::milliseconds(100);

bool is_replication(const RunHistory& run, std::size_t position) {
  const sim::Action action = run.event(position).action;
  return action.kind() == sim::ActionKind::deliver &&
         run.target().system->spec().links[action.a()].stream == protocol::kReplication;
}

bool has_migrate_timeout(const RunHistory& run) {
  const auto is_timeout = [](const auto& reply) { return reply.has_error("IOERR"); };
  for (std::size_t position = 1; position <= run.size(); ++position) {
    if (std::ranges::any_of(run.event(position).replies, is_timeout)) return true;
  }
  return false;
}

// Whether the clients send several requests, all of them to `node`.
bool retries_only_on(const RunHistory& run, const std::string& node) {
  std::size_t requests = 0;
  for (std::size_t p = 1; p <= run.size(); ++p) {
    if (!run.is_client(p) || run.event(p).label.to.empty()) continue;
    if (run.event(p).label.to != node) return false;
    ++requests;
  }
  return requests > 1;
}

}  // namespace

ModelHistory::ModelHistory(const RunHistory& run, const sim::Property& property)
    : run_(run), focus_(find_run_focus(run, property)) {
  record_initial_state();
  record_leftover_keys();
  while (position_ < focus_.end) {
    ++position_;
    record_event();
  }
  sender_.clear();  // The remaining changes describe the final state, so no message causes them.
  if (has_lost_key()) record_served_key();
  record_blocked_nodes();
  record_refusals();
}

bool ModelHistory::has_automatic_failover() const {
  return scenario::has_failure_detection(*run_.target().scenario);
}

sim::Instant ModelHistory::now() const { return {position_ * kEventInterval.us}; }

const RunHistory::NodeState& ModelHistory::get_state(const Node& node) const {
  return run_.state(position_, static_cast<std::size_t>(&node - nodes_.data()));
}

// A node counts as storing the lost key only if its copy has the value of the last write.
std::optional<std::set<std::string>> ModelHistory::read_keys(const Node& node,
                                                             const std::vector<std::string>& keys) {
  if (!is_running(node)) return std::nullopt;
  std::set<std::string> stored;
  for (const auto& [key, value] : get_state(node).keys[run_.slot()]) {
    const bool is_stale =
        focus_.last_write && key == run_.key() && value != focus_.last_write->value;
    if (!is_stale && std::ranges::count(keys, key) > 0) stored.insert(key);
  }
  return stored;
}

protocol::SlotRanges ModelHistory::get_slot() const {
  return {run_.roles().slots.range(run_.slot())};
}

SharedView ModelHistory::make_view(const node::DurableState& config) const {
  const properties::ActorRoles& roles = run_.roles();
  const auto get_id = [&](protocol::NodeId id) {
    return id == protocol::kNoNode ? "" : roles.directory[id].id;
  };
  properties::LocalView view{.current_epoch = config.current_epoch};
  for (const auto& [id, record] : config.nodes) {
    protocol::NodeLine& line = view.nodes.emplace_back();
    line.id = get_id(id);
    line.myself = id == config.me;
    line.replica = record.replica;
    line.master = !record.replica;
    line.master_id = get_id(record.master);
    line.fail = record.fail;
    line.no_addr = record.no_addr;
    line.no_failover = record.no_failover;
    line.epoch = record.config_epoch;
    for (protocol::SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
      const protocol::SlotRange range = roles.slots.range(slot);
      if (config.owner[slot] == id) line.slots.push_back(range);
      const std::string to = get_id(config.migrating_to[slot]);
      const std::string from = get_id(config.importing_from[slot]);
      if (line.myself && !to.empty()) line.migrating.push_back({range.first, to});
      if (line.myself && !from.empty()) line.importing.push_back({range.first, from});
    }
  }
  return std::make_shared<const properties::LocalView>(std::move(view));
}

void ModelHistory::record_initial_state() {
  std::set<std::string> keys;
  for (std::size_t index = 0; index < run_.node_count(); ++index) {
    nodes_.push_back({.name = run_.name(index), .shard = next_group_++});
    for (std::size_t p = 0; p <= run_.size(); ++p) {
      for (const auto& entry : run_.state(p, index).keys[run_.slot()]) keys.insert(entry.first);
    }
  }
  if (has_lost_key()) keys.insert(violation().key);
  keys_.assign(keys.begin(), keys.end());
  for (const protocol::Identity& identity : run_.roles().directory.identities) {
    if (sim::index(identity.actor) < nodes_.size())  // Nodes are the first actors.
      names_[identity.id] = nodes_[sim::index(identity.actor)].name;
  }
  for (Node& node : nodes_) {
    const State& state = get_state(node);
    if (state.self().master != protocol::kNoNode)
      node.shard = nodes_[run_.to_node(state.self().master)].shard;
    set_view(node, make_view(state.config));
    observe_keys(node, protocol::kEverySlot);
  }
}

// Records each master that starts with keys in the slot of another.
void ModelHistory::record_leftover_keys() {
  for (const Node& node : nodes_) {
    const State& state = get_state(node);
    const protocol::NodeId owner = state.config.owner[run_.slot()];
    const bool is_foreign = owner != state.config.me && owner != protocol::kNoNode;
    if (!state.is_master() || !is_foreign || state.is_open(run_.slot())) continue;
    if (state.keys[run_.slot()].empty()) continue;
    const std::string& peer = run_.name(run_.to_node(owner));
    add(node, {.kind = Kind::leftover, .peer = peer, .slots = get_slot()});
  }
}

// Records an operator's request, then the changes of the nodes, then the replies. In this order, a
// change is attributed to the request that still awaits its reply.
void ModelHistory::record_event() {
  const RunHistory::Event& event = run_.event(position_);
  const bool is_delivery = event.action.kind() == sim::ActionKind::deliver;
  sender_ = is_delivery ? event.label.from : "";
  if (const auto op = run_.find_operator(position_)) record_operator_step(*op);
  for (std::size_t index = 0; index < nodes_.size(); ++index) {
    if (event.nodes[index] != run_.event(position_ - 1).nodes[index]) record_node(index);
    if (has_lost_key()) record_key(index);
  }
  for (std::size_t op = 0; op < event.operators.size(); ++op) {
    if (run_.replies_to(position_, run_.roles().operators[op])) end_request(op);
  }
  if (!violation().slots && violation().property == properties::kBoundedRedirects)
    record_redirections();  // They are the cause only if no slot is damaged.
}

void ModelHistory::record_operator_step(std::size_t op) {
  end_request(op);  // The operator acts again, so it has stopped waiting for a reply.
  const sim::EventLabel& label = run_.event(position_).label;
  if (!run_.find_node(label.to)) return;
  const std::string& step = run_.event(position_ - 1).operators[op].next_step;
  --position_;  // The request is recorded with the time and the keys from before the event.
  record_request(label.to, label.id.args, run_.format_step(op, step));
  ++position_;
  requests_[op] = label.id;
}

void ModelHistory::end_request(std::size_t op) {
  if (requests_.contains(op)) record_reply(requests_[op].peer, requests_[op].args);
  requests_.erase(op);
}

void ModelHistory::record_node(std::size_t index) {
  Node& node = nodes_[index];
  const State &old = run_.state(position_ - 1, index), &state = get_state(node);
  if (old.is_live() && !state.is_live())
    add(node, {.kind = Kind::crash, .slots = node.view->myself().slots});
  if (!old.is_live() && state.is_live()) record_start(node);
  if (state.config.last_vote_epoch < old.config.last_vote_epoch) add(node, {Kind::lost_vote});
  const bool is_timer = run_.event(position_).action.kind() == sim::ActionKind::step &&
                        run_.event(position_).label.from == node.name;
  if (is_timer && old.pauses_writes && !state.pauses_writes) add(node, {Kind::pause_timeout});
  if (state.config != old.config) {  // the contents of nodes.conf
    note_reasons(index);
    const SharedView before = set_view(node, make_view(state.config));
    if (state.config.me != old.config.me) {  // The node has a new ID.
      record_new_id(node, before, run_.name(old.config.me));
    } else {
      record_differences(node, before);
      record_owner_update(index, before);
    }
    node.reason.reset();
  }
  if (state.is_synced) node.sync = Change::Sync::done;
  observe_keys(node, protocol::kEverySlot, old.has_job ? Reason::atomic : Reason::other);
}

// Stores in the Node why its view changes. record_differences() copies that into each Change.
void ModelHistory::note_reasons(std::size_t index) {
  Node& node = nodes_[index];
  const State &old = run_.state(position_ - 1, index), &state = get_state(node);
  const protocol::SlotClass slot = run_.slot();
  if (run_.find_replaced_master(position_, index)) node.promotion = find_failover_kind(index);
  node.has_collision = run_.resolves_collision(position_, index);
  node.has_atomic_import = old.has_job && !run_.find_operator(position_);  // job: atomic migration
  if (run_.is_fault_or_recovery(position_)) {
    const bool loses_power = std::ranges::count(run_.event(position_).label.id.args, "power-loss");
    node.reason = loses_power ? Reason::power_loss : Reason::restart;
  }
  for (const auto& [op, request] : requests_) {
    if (request.peer == node.name && run_.is_fix(op)) node.reason = Reason::fix;
  }
  const bool is_gossip = !sender_.empty() && std::ranges::count(node.requests, "SETSLOT") == 0;
  if (!is_gossip) return;
  const bool was_importing = old.config.importing_from[slot] != protocol::kNoNode;
  if (was_importing && state.claims(slot) && old.is_master()) add(node, {Kind::unprompted_claim});
  // A node that has seen the owner drop a slot accepts any claim, even without a higher epoch.
  const auto winner = state.config.nodes.find(state.config.owner[slot]);
  const bool is_outranked =
      winner != state.config.nodes.end() && winner->second.config_epoch > old.self().config_epoch;
  const bool loses_slot = old.claims(slot) && !state.claims(slot);
  if (loses_slot && old.unclaimed.has(slot) && !is_outranked) node.reason = Reason::unclaimed;
}

Change::Reason ModelHistory::find_failover_kind(std::size_t index) const {
  // Only FAILOVER TAKEOVER promotes a node in the event of the command itself.
  if (run_.find_operator(position_)) return Reason::takeover;
  const protocol::Epoch epoch = run_.state(position_, index).self().config_epoch;
  Reason requested = Reason::manual;
  for (const Change& change : changes()) {
    if (change.node != nodes_[index].name) continue;
    if (change.kind == Kind::promotion && change.after->myself().epoch == epoch)
      return Reason::old_votes;  // The node was already promoted once in this epoch.
    if (change.args.size() > 1 && equals_ignore_case(change.args[1], "FAILOVER")) {
      requested = change.args.size() > 2 ? Reason::forced : Reason::manual;  // args[2] is FORCE.
    }
  }
  return run_.state(position_ - 1, index).has_manual_failover ? requested : Reason::election;
}

// Records a change of owner between two other nodes, as when C's view moves the slot from A to B.
void ModelHistory::record_owner_update(std::size_t index, const SharedView& before) {
  const node::DurableState& config = run_.state(position_, index).config;
  const protocol::NodeId from = run_.state(position_ - 1, index).config.owner[run_.slot()];
  const protocol::NodeId to = config.owner[run_.slot()];
  if (from == to || from == config.me || to == config.me) return;
  Reason reason = Reason::other;
  if (run_.find_operator(position_)) reason = Reason::command;
  if (is_replication(run_, position_)) reason = Reason::replication;
  const std::string peer = to == protocol::kNoNode ? "" : run_.name(run_.to_node(to));
  add(nodes_[index],
      {.kind = Kind::owner_update, .peer = peer, .slots = get_slot(), .reason = reason}, before);
}

// Records the last write of the lost key, and a faulty transfer of it by MIGRATE or replication.
void ModelHistory::record_key(std::size_t index) {
  const auto& write = focus_.last_write;
  if (write && write->position == position_ && write->node == index) record_client_write(index);
  const std::optional<std::size_t> sender = run_.find_node(sender_);
  if (!sender || run_.event(position_).label.to != nodes_[index].name) return;
  const State& state = run_.state(position_, index);
  const bool has_key = run_.find_value(position_, index).has_value();
  const bool arrives_by_migrate =
      state.is_master() && has_key && !run_.find_value(position_ - 1, index);
  if (arrives_by_migrate) {
    payload_version_ = run_.state(position_, *sender).rdb_version;
    if (has_migrate_timeout(run_)) add(nodes_[index], {Kind::stray_copy});
  }
  // Detect a replica that lacks its master's key because it cannot load the payload of the MIGRATE.
  if (!is_replication(run_, position_) || state.is_master() || has_key) return;
  const bool can_load = protocol::can_load_rdb(state.rdb_version, payload_version_);
  if (run_.find_value(position_, *sender) && !can_load)
    add(nodes_[index], {Kind::rejected_payload});
}

// Notes the write. It also becomes a Change if another node claims the slot at that time.
void ModelHistory::record_client_write(std::size_t index) {
  Node& node = nodes_[index];
  record_write(node.name, run_.key(), /*element=*/"");
  if (!run_.find_value(position_, index)) node.keys.erase(run_.key());  // The write was a deletion.
  const bool is_exec = run_.is_client(position_) && run_.command_name(position_) == "EXEC";
  const Reason reason = is_exec ? Reason::transaction : Reason::other;
  if (get_state(node).is_open(run_.slot())) return;  // A migration allows writes on both nodes.
  for (const Node& other : nodes_) {
    if (&other != &node && get_state(other).claims(run_.slot())) {
      return add(node, {.kind = Kind::write, .peer = other.name, .reason = reason});
    }
  }
}

void ModelHistory::record_redirections() {
  const RunHistory::Event& event = run_.event(position_);
  const Node* const node = find_node(event.label.to);
  if (node == nullptr) return;
  const Reason reason = retries_only_on(run_, node->name) ? Reason::retry : Reason::other;
  for (const RunHistory::Reply& reply : event.replies) {
    if (reply.has_error("TRYAGAIN"))
      add(*node, {.kind = Kind::redirection, .reason = reason, .args = {"TRYAGAIN"}});
    const auto target = protocol::parse_redirection(reply.value.text);
    if (!reply.value.is_error() || !target || position_ > run_.run().first_violation) continue;
    add(*node,
        {.kind = Kind::redirection,
         .peer = protocol::replace_addresses(target->address, run_.roles().directory.identities),
         .slots = {{target->slot, target->slot}},
         .reason = reason,
         .args = {target->is_ask ? "ASK" : "MOVED"}});
  }
}

void ModelHistory::record_served_key() {
  std::optional<std::size_t> server;
  for (std::size_t index = 0; !server && index < nodes_.size(); ++index) {
    const State& state = run_.state(position_, index);
    if (state.is_live() && state.claims(run_.slot())) server = index;
  }
  if (focus_.wrong_read) server = run_.find_node(run_.event(*focus_.wrong_read).label.to);
  if (!server) return;
  const auto& write = focus_.last_write;
  if (write && write->node != *server && run_.find_value(position_, write->node) == write->value) {
    Change change{.kind = Kind::missed_write, .peer = nodes_[write->node].name};
    if (write->value) change.keys = {run_.key()};  // No key stands for a deletion.
    return add(nodes_[*server], change);
  }
  for (std::size_t index = 0; index < nodes_.size(); ++index) {
    const State& state = run_.state(position_, index);
    const std::optional<std::string> value = run_.find_value(position_, index);
    if (!state.is_master() || state.status == sim::Status::permanently_down) continue;
    if (!value || value == run_.find_value(position_, *server)) continue;
    add(nodes_[*server], {.kind = Kind::missed_key, .peer = nodes_[index].name});
  }
}

// Records the nodes that remain blocked in MIGRATE.
void ModelHistory::record_blocked_nodes() {
  for (const Node& node : nodes_) {
    const State& state = get_state(node);
    if (!state.is_live() || !state.blocked_on || sim::index(*state.blocked_on) >= nodes_.size())
      continue;
    const Node& target = nodes_[sim::index(*state.blocked_on)];
    const protocol::SlotRanges slots = {run_.roles().slots.range(state.blocked_slot)};
    if (!is_running(target)) continue;
    const Reason reason = get_state(target).pauses_writes ? Reason::atomic : Reason::other;
    add(node, {.kind = Kind::block, .peer = target.name, .slots = slots, .reason = reason});
  }
}

// Records the error replies that have ended a procedure.
void ModelHistory::record_refusals() {
  const std::vector<RunHistory::OperatorState>& operators = run_.event(position_).operators;
  for (std::size_t op = 0; op < operators.size(); ++op) {
    const std::size_t last = RunHistory::find_last(
        position_, [&](std::size_t p) { return run_.find_operator(p) == op; });
    const sim::EventLabel& label = run_.event(last).label;
    const Node* const node = find_node(label.to);
    if (operators[op].error.empty() || node == nullptr) continue;
    add(*node, {.kind = Kind::refusal, .args = label.id.args, .text = operators[op].error});
  }
}

}  // namespace slotlab::cause
