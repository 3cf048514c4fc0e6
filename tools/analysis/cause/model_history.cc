// Walks through a run of the model, compares each node before and after each event, and records the
// differences as changes (change.h). For example, SETSLOT 7 NODE B on B yields a `request`, a
// `gain` of slot 7 and perhaps a new `epoch`. The constructor lists the phases.
// A position is the number of an event, and `position_` is the event being recorded. `index` is the
// number of a node. "The slot" and "the key" are those that the violation concerns.
#include "tools/analysis/cause/model_history.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/packet.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/headline.h"

namespace slotlab::cause {
namespace {

// The model has no clock. Its events get times so far apart that no two count as simultaneous.
constexpr sim::Duration kEventInterval = sim::milliseconds(100);

// Returns the commands of a client's event, whose arguments are like "send c1 ASKING ; GET k".
std::vector<protocol::Args> list_client_commands(const sim::EventId& id) {
  if (id.args.empty() || id.args[0] != "send") return {};
  std::vector<protocol::Args> commands(1);
  for (std::size_t i = 2; i < id.args.size(); ++i) {
    if (id.args[i] == ";") {
      commands.emplace_back();
    } else {
      commands.back().push_back(id.args[i]);
    }
  }
  std::erase(commands, protocol::Args());
  return commands;
}

bool has_reply(const RunHistory::Event& event, const std::string& caller) {
  return std::ranges::count(event.replies, caller, &TimelineEvent::Reply::caller) > 0;
}

bool is_replication(const RunHistory& run, std::size_t position) {
  const sim::Action action = run.event(position).action;
  return action.kind() == sim::ActionKind::deliver &&
         run.target().system->spec().links[action.a()].stream == protocol::kReplication;
}

bool has_migrate_timeout(const RunHistory& run) {
  const auto is_timeout = [](const auto& reply) { return reply.text.starts_with("-IOERR"); };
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

// Whether all live nodes list the same owner for the slot, and the slot is claimed.
bool has_agreed_owner(const RunHistory& run, std::size_t position) {
  if (std::ranges::none_of(run.event(position).nodes, &RunHistory::NodeState::is_live))
    return false;
  return !run.is_disputed(position, run.slot()) && run.has_owner(position, run.slot());
}

}  // namespace

ModelHistory::ModelHistory(const RunHistory& run, const sim::Property& property) : run_(run) {
  identify_violation(property);
  if (has_lost_key()) {
    wrong_read_ = find_wrong_read();
    find_last_write();
  }
  record_initial_state();
  for (const std::size_t end = find_end(); position_ < end;) {
    ++position_;
    record_event();
  }
  sender_.clear();
  if (has_lost_key()) record_served_key();
  record_stalls();
}

bool ModelHistory::has_automatic_failover() const {
  return scenario::has_failure_detection(*run_.target().scenario);
}

sim::Instant ModelHistory::now() const { return {position_ * kEventInterval.us}; }

const RunHistory::NodeState& ModelHistory::get_state(const Node& node) const {
  return run_.state(position_, static_cast<std::size_t>(&node - nodes_.data()));
}

std::optional<std::string> ModelHistory::get_value(std::size_t position, std::size_t node) const {
  const node::Keys& stored = run_.state(position, node).keys[run_.slot()];
  const auto found = stored.find(run_.key());
  return found == stored.end() ? std::nullopt : std::optional(found->second);
}

// A node counts as storing the lost key only if its copy has the value of the last write.
std::optional<std::set<std::string>> ModelHistory::read_keys(const Node& node,
                                                             const std::vector<std::string>& keys) {
  if (!is_running(node)) return std::nullopt;
  std::set<std::string> stored;
  for (const auto& [key, value] : get_state(node).keys[run_.slot()]) {
    const bool is_stale =
        last_write_ > 0 && key == run_.key() && value != get_value(last_write_, writer_);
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

// Sets `violation_`. If the run leaves damage (a lost key or slot, differing views or an undone
// failover), that damage is the violation to explain, whichever `property` was checked.
void ModelHistory::identify_violation(const sim::Property& property) {
  using DamageKind = properties::Damage::Kind;
  const Classification& run = run_.run();
  const properties::PropertyInfo* const info = properties::find_row(property);  // null if custom
  violation_.property = info == nullptr ? property.name : info->name;
  violation_.severity = run.severity;
  if (run.damage) violation_.property = run.outcome.row();  // the property that the damage violates
  const auto has_scope = [&](properties::Scope scope) {
    return !run.damage && info != nullptr && info->scope == scope;
  };
  const auto is_about = [&](const char* name) { return violation_.property == name; };
  if (run.damage == DamageKind::undone_failover || is_about(properties::kReplicasHaveMaster))
    violation_.nodes = run.outcome.nodes;
  const bool is_about_key = run_.loses_data() || is_about(properties::kNoOrphanedKeys) ||
                            has_scope(properties::Scope::data);
  const bool is_about_progress = is_hang(run, property) || has_scope(properties::Scope::history);
  const bool is_about_slot = run.damage || is_about(properties::kNoOpenSlots) ||
                             is_about(properties::kMigrationPeersAreMasters) ||
                             !has_agreed_owner(run_, run_.outcome_position());
  if (is_about_key) violation_.key = run_.key();
  if (is_about_key || (is_about_slot && !is_about_progress)) {
    violation_ = properties::at_slot(run_.roles(), run_.slot(), violation_);
  }
}

// Returns the position of the first successful read of the key from the violation onwards, or 0.
std::size_t ModelHistory::find_wrong_read() const {
  const auto reads_key = [&](const protocol::Args& args) {
    return to_upper(args[0]).ends_with("GET") &&
           std::find(args.begin() + 1, args.end(), run_.key()) != args.end();
  };
  if (!run_.has_wrong_reply()) return 0;
  const std::size_t first = std::max<std::size_t>(run_.run().first_violation, 1);
  for (std::size_t p = first; p <= run_.size(); ++p) {
    const RunHistory::Event& event = run_.event(p);
    if (!run_.is_client(p) || event.replies.empty()) continue;
    const TimelineEvent::Reply& reply = event.replies.back();
    const bool is_read = std::ranges::any_of(list_client_commands(event.label.id), reads_key);
    if (is_read && !reply.text.starts_with('-')) return p;
  }
  return 0;
}

// Sets `last_write_` and `writer_` to the last change of the key by a client up to the violation.
void ModelHistory::find_last_write() {
  const sim::ActorId clients = run_.roles().clients;
  if (clients == sim::kNoActor) return;
  const std::size_t end = wrong_read_ > 0 ? wrong_read_ : run_.run().first_violation;
  for (std::size_t p = end; p > 0 && last_write_ == 0; --p) {
    // A node can postpone a write, so any event that replies to a client may have executed one.
    if (!run_.is_client(p) && !has_reply(run_.event(p), run_.target().system->name(clients)))
      continue;
    for (std::size_t node = 0; node < run_.node_count(); ++node) {
      if (get_value(p, node) == get_value(p - 1, node)) continue;
      last_write_ = p;
      writer_ = node;
    }
  }
}

std::size_t ModelHistory::find_end() const {
  if (wrong_read_ > 0) return wrong_read_;
  const std::size_t outcome = run_.outcome_position();
  // Record the whole run if a fault leaves the slot without an owner, to include the failover, or
  // if the violation names no slot, to include the replies to a redirected command.
  const bool is_crash =
      outcome > 0 && run_.is_fault_or_recovery(outcome) && !run_.has_owner(outcome, run_.slot());
  return is_crash || !violation_.slots ? run_.size() : outcome;
}

void ModelHistory::record_initial_state() {
  std::set<std::string> keys;
  for (std::size_t index = 0; index < run_.node_count(); ++index) {
    nodes_.push_back({.name = run_.name(index), .shard = next_group_++});
    for (std::size_t p = 0; p <= run_.size(); ++p) {
      for (const auto& entry : run_.state(p, index).keys[run_.slot()]) keys.insert(entry.first);
    }
  }
  if (has_lost_key()) keys.insert(violation_.key);
  keys_.assign(keys.begin(), keys.end());
  for (const protocol::Identity& identity : run_.roles().directory.identities) {
    if (sim::index(identity.actor) < nodes_.size())
      names_[identity.id] = nodes_[sim::index(identity.actor)].name;
  }
  for (Node& node : nodes_) {
    const State& state = get_state(node);
    if (state.self().master != protocol::kNoNode)
      node.shard = nodes_[run_.to_node(state.self().master)].shard;
    set_view(node, make_view(state.config));
    observe_keys(node, protocol::kEverySlot);
  }
  // Record each master that starts with keys in the slot of another.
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
  const std::optional<std::size_t> op = run_.find_operator(position_);
  if (op && requests_.contains(*op)) {  // The operator acts again, so it has stopped waiting.
    record_reply(requests_[*op].peer, requests_[*op].args);
    requests_.erase(*op);
  }
  if (op && run_.find_node(event.label.to)) {
    const std::string& step = run_.event(position_ - 1).operators[*op].next_step;
    --position_;  // The request is recorded with the time and the keys from before the event.
    record_request(event.label.to, event.label.id.args, run_.format_step(*op, step));
    ++position_;
    requests_[*op] = event.label.id;
  }
  for (std::size_t index = 0; index < nodes_.size(); ++index) {
    if (event.nodes[index] != run_.event(position_ - 1).nodes[index]) record_node(index);
    if (has_lost_key()) record_key(index);
  }
  std::erase_if(requests_, [&](const auto& entry) {
    const sim::EventId& request = entry.second;
    if (!has_reply(event, request.actor)) return false;
    record_reply(request.peer, request.args);
    return true;
  });
  record_redirections();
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
  if (state.config != old.config) {
    note_reasons(index);
    const SharedView before = set_view(node, make_view(state.config));
    if (state.config.me != old.config.me) {
      record_new_id(node, before, run_.name(old.config.me));
    } else {
      record_differences(node, before);
      record_relisting(index, before);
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
  node.has_atomic_import = old.has_job && !run_.find_operator(position_);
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
void ModelHistory::record_relisting(std::size_t index, const SharedView& before) {
  const node::DurableState& config = run_.state(position_, index).config;
  const protocol::NodeId from = run_.state(position_ - 1, index).config.owner[run_.slot()];
  const protocol::NodeId to = config.owner[run_.slot()];
  if (from == to || from == config.me || to == config.me) return;
  Reason reason = Reason::other;
  if (run_.find_operator(position_)) reason = Reason::command;
  if (is_replication(run_, position_)) reason = Reason::replication;
  const std::string peer = to == protocol::kNoNode ? "" : run_.name(run_.to_node(to));
  add(nodes_[index], {.kind = Kind::relisting, .peer = peer, .slots = get_slot(), .reason = reason},
      before);
}

// Records the last write of the lost key, and a faulty transfer of it by MIGRATE or replication.
void ModelHistory::record_key(std::size_t index) {
  if (position_ == last_write_ && index == writer_) record_client_write(index);
  const std::optional<std::size_t> sender = run_.find_node(sender_);
  if (!sender || run_.event(position_).label.to != nodes_[index].name) return;
  const State& state = run_.state(position_, index);
  const bool has_key = get_value(position_, index).has_value();
  const bool arrives_by_migrate = state.is_master() && has_key && !get_value(position_ - 1, index);
  if (arrives_by_migrate) {
    payload_version_ = run_.state(position_, *sender).rdb_version;
    if (has_migrate_timeout(run_)) add(nodes_[index], {Kind::stray_copy});
  }
  // Detect a replica that lacks its master's key because it cannot load the payload of the MIGRATE.
  if (!is_replication(run_, position_) || state.is_master() || has_key) return;
  const bool can_load = protocol::can_load_rdb(state.rdb_version, payload_version_);
  if (get_value(position_, *sender) && !can_load) add(nodes_[index], {Kind::rejected_payload});
}

// Notes the write. It also becomes a Change if another node claims the slot at that time.
void ModelHistory::record_client_write(std::size_t index) {
  Node& node = nodes_[index];
  record_write(node.name, run_.key(), "");
  if (!get_value(position_, index)) node.keys.erase(run_.key());
  const auto commands = list_client_commands(run_.event(position_).label.id);
  const bool is_exec = !commands.empty() && equals_ignore_case(commands[0][0], "EXEC");
  const Reason reason = is_exec ? Reason::transaction : Reason::other;
  if (get_state(node).is_open(run_.slot())) return;  // A migration allows writes on both nodes.
  for (const Node& other : nodes_) {
    if (&other != &node && get_state(other).claims(run_.slot())) {
      return add(node, {.kind = Kind::write, .peer = other.name, .reason = reason});
    }
  }
}

// Records MOVED, ASK and TRYAGAIN replies, if the violation is that a client gets too many.
void ModelHistory::record_redirections() {
  const RunHistory::Event& event = run_.event(position_);
  const Node* const node = find_node(event.label.to);
  if (node == nullptr || violation_.slots || violation_.property != properties::kBoundedRedirects)
    return;
  const Reason reason = retries_only_on(run_, node->name) ? Reason::retry : Reason::other;
  for (const TimelineEvent::Reply& reply : event.replies) {
    const auto words = split_whitespace(reply.text);  // "-MOVED 7 B"
    if (words.empty()) continue;
    if (words[0] == "-TRYAGAIN") {
      add(*node, {.kind = Kind::redirection, .reason = reason, .args = {"TRYAGAIN"}});
    } else if ((words[0] == "-ASK" || words[0] == "-MOVED") &&
               position_ <= run_.run().first_violation) {
      const protocol::Slot slot = protocol::parse_slot(words.at(1)).value();
      add(*node, {.kind = Kind::redirection,
                  .peer = std::string(words.at(2)),
                  .slots = {{slot, slot}},
                  .reason = reason,
                  .args = {std::string(words[0].substr(1))}});
    }
  }
}

// Records whether the node that serves the key lacks its last write, or another master's value.
void ModelHistory::record_served_key() {
  std::optional<std::size_t> server;
  for (std::size_t index = 0; !server && index < nodes_.size(); ++index) {
    const State& state = run_.state(position_, index);
    if (state.is_live() && state.claims(run_.slot())) server = index;
  }
  if (wrong_read_ > 0) server = run_.find_node(run_.event(wrong_read_).label.to);
  if (!server) return;
  const std::optional<std::string> written = get_value(last_write_, writer_);
  if (last_write_ > 0 && writer_ != *server && get_value(position_, writer_) == written) {
    Change change{.kind = Kind::missed_write, .peer = nodes_[writer_].name};
    if (written) change.keys = {run_.key()};
    return add(nodes_[*server], change);
  }
  for (std::size_t index = 0; index < nodes_.size(); ++index) {
    const State& state = run_.state(position_, index);
    const std::optional<std::string> value = get_value(position_, index);
    if (!state.is_master() || state.status == sim::Status::permanently_down) continue;
    if (!value || value == get_value(position_, *server)) continue;
    add(nodes_[*server], {.kind = Kind::missed_key, .peer = nodes_[index].name});
  }
}

// Records the nodes that remain blocked in MIGRATE, and the errors that have ended a procedure.
void ModelHistory::record_stalls() {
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
