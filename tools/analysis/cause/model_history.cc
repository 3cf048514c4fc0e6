// Walks through a run of the model, compares each node before and after each event, and records the
// differences as changes (change.h). For example, SETSLOT 7 NODE B on B yields a `request`, a
// `gain` of slot 7 and perhaps a `new_epoch`. The constructor lists the phases.
// `index` is the number of a node. "The slot" and "the key" are those that the violation concerns,
// run_.slot() and run_.key(). If it names none, they are those that the run affects most.
#include "tools/analysis/cause/model_history.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/protocol/node_names.h"
#include "models/protocol/packet.h"
#include "models/protocol/server_text.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/cause.h"

namespace slotlab::cause {
namespace {

using State = RunHistory::NodeState;

// The model has no clock. Its events get times so far apart that no two count as simultaneous.
constexpr sim::Duration kEventInterval = sim::milliseconds(100);

bool is_replication(const RunHistory& run, std::size_t position) {
  const sim::LinkSpec* const link = run.find_link(position);
  return link && link->stream == protocol::kReplication;
}

// B sees A drop the slot, and flags it as `unclaimed`. The flag can stay when B takes the slot.
// B then yields it to any claimant, even to one without a higher config epoch.
bool yields_to_any_claim(const State& old, const State& state, protocol::SlotClass slot) {
  const auto winner = state.config.nodes.find(state.config.owner[slot]);
  const bool is_outranked =
      winner != state.config.nodes.end() && winner->second.config_epoch > old.self().config_epoch;
  return old.claims(slot) && !state.claims(slot) && old.unclaimed.has(slot) && !is_outranked;
}

// Searches the whole run, because a MIGRATE can time out before or after its key arrives. As
// an approximation, any timeout is attributed to the MIGRATE of the key.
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

SharedView make_view(const node::DurableState& config, const properties::ActorRoles& roles) {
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

// History provides `nodes_`, `sender_`, and add(), which appends a change. Its observe_keys()
// records a deletion, with the given reason, if a node has lost a key since the last call.
class ModelHistory : public History {
 public:
  ModelHistory(const RunHistory& run, const sim::Property& property)
      : run_(run), focus_(find_run_focus(run, property)) {
    record_initial_state();
    record_leftover_keys();
    while (position_ < focus_.end) {
      record_next_request();
      ++position_;
      record_event();
    }
    if (const auto server = find_serving_node(); server && violation_names_key())
      record_missed_value(*server);
    record_blocked_migrates();
    record_refusals();
  }

  const properties::Violation& violation() const { return focus_.violation; }
  bool is_complete() const override { return true; }
  const std::vector<std::string>& keys() const override { return keys_; }
  bool is_running(const Node& node) const override { return get_state(node).is_live(); }
  bool has_automatic_failover() const override {
    return scenario::has_failure_detection(*run_.target().scenario);
  }

 private:
  sim::Instant now() const override { return {position_ * kEventInterval.us}; }
  const RunHistory::Event& event() const { return run_.event(position_); }
  bool violation_names_key() const { return !violation().key.empty(); }

  // Returns the state after the event at `position_`, or at 0 the initial state.
  const State& get_state(const Node& node) const {
    return run_.state(position_, static_cast<std::size_t>(&node - nodes_.data()));
  }

  // A node counts as storing the lost key only if its copy has the value of the last write.
  std::optional<std::set<std::string>> read_keys(const Node& node,
                                                 const std::vector<std::string>& keys) override {
    if (!is_running(node)) return std::nullopt;
    std::set<std::string> stored;
    for (const auto& [key, value] : get_state(node).keys[run_.slot()]) {
      const bool is_stale =
          focus_.last_write && key == run_.key() && value != focus_.last_write->value;
      if (!is_stale && std::ranges::count(keys, key) > 0) stored.insert(key);
    }
    return stored;
  }

  protocol::SlotRanges get_slot() const { return {run_.roles().slots.range(run_.slot())}; }

  void record_initial_state() {
    std::set<std::string> keys;
    for (std::size_t index = 0; index < run_.node_count(); ++index) {
      nodes_.push_back({.name = run_.name(index), .shard = History::make_group_id()});
      for (std::size_t p = 0; p <= run_.size(); ++p) {
        for (const auto& entry : run_.state(p, index).keys[run_.slot()]) keys.insert(entry.first);
      }
    }
    if (violation_names_key()) keys.insert(run_.key());
    keys_.assign(keys.begin(), keys.end());
    for (const protocol::Identity& identity : run_.roles().directory.identities) {
      if (sim::index(identity.actor) < nodes_.size())  // Nodes are the first actors.
        names_by_id_[identity.id] = nodes_[sim::index(identity.actor)].name;
    }
    for (Node& node : nodes_) {
      const State& state = get_state(node);
      if (state.self().master != protocol::kNoNode)
        node.shard = nodes_[run_.to_node(state.self().master)].shard;
      History::set_view(node, make_view(state.config, run_.roles()));
      observe_keys(node, protocol::kEverySlot);
    }
  }

  // Records each master that starts with keys in the slot of another.
  void record_leftover_keys() {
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

  // Records the changes of the nodes before the replies, so that a change is attributed to the
  // request that still awaits its reply.
  void record_event() {
    if (event().action.kind() == sim::ActionKind::deliver) sender_ = event().label.from;
    for (std::size_t index = 0; index < nodes_.size(); ++index) {
      if (run_.state(position_, index) != run_.state(position_ - 1, index)) record_node(index);
      if (!violation_names_key()) continue;
      record_last_write(index);
      const std::optional<std::size_t> sender = run_.find_node(sender_);
      if (!sender || event().label.to != nodes_[index].name) continue;
      record_key_arrival(*sender, /*target=*/index);
      if (is_replication(run_, position_)) record_rejected_payload(*sender, /*replica=*/index);
    }
    for (std::size_t op = 0; op < run_.roles().operators.size(); ++op) {
      if (run_.replies_to(position_, run_.roles().operators[op])) end_request(op);
    }
    if (!violation().slots && violation().property == properties::kBoundedRedirects)
      record_redirections();  // Redirections are the cause only if no slot is damaged.
    sender_.clear();
  }

  // Records an operator's command in the next event, before that command can delete any keys.
  void record_next_request() {
    const auto op = run_.find_operator(position_ + 1);
    if (!op) return;
    end_request(*op);  // The operator acts again, so it has stopped waiting for a reply.
    const sim::EventLabel& label = run_.event(position_ + 1).label;
    if (!run_.find_node(label.to)) return;
    const std::string& step = event().operators[*op].next_step;
    History::record_request(label.to, label.id.args, run_.format_step(*op, step));
    requests_[*op] = label.id;
  }

  void end_request(std::size_t op) {
    if (requests_.contains(op)) History::record_reply(requests_[op].peer, requests_[op].args);
    requests_.erase(op);
  }

  void record_node(std::size_t index) {
    Node& node = nodes_[index];
    const State &old = run_.state(position_ - 1, index), &state = get_state(node);
    if (old.is_live() && !state.is_live())
      add(node, {.kind = Kind::crash, .slots = node.view->myself().slots});
    if (!old.is_live() && state.is_live()) History::record_start(node);
    if (state.config.last_vote_epoch < old.config.last_vote_epoch) add(node, {Kind::lost_vote});
    const bool is_timer = run_.is_step_of(position_, run_.roles().nodes[index]);
    if (is_timer && old.pauses_writes && !state.pauses_writes) add(node, {Kind::pause_timeout});
    if (state.config != old.config) record_new_view(index);  // `config` is its nodes.conf.
    if (state.is_synced) node.sync = Sync::done;
    observe_keys(node, protocol::kEverySlot,
                 old.has_atomic_job ? Reason::atomic_migration : Reason::other);
  }

  void record_new_view(std::size_t index) {
    Node& node = nodes_[index];
    const State &old = run_.state(position_ - 1, index), &state = get_state(node);
    const bool was_importing = old.config.importing_from[run_.slot()] != protocol::kNoNode;
    const bool completes_import = old.is_master() && was_importing && state.claims(run_.slot());
    if (completes_import && is_changed_by_message(index)) add(node, {Kind::claim_by_heartbeat});
    const SharedView before = node.view;
    History::set_view(node, make_view(state.config, run_.roles()));
    if (state.config.me != old.config.me)
      return History::record_new_id(node, before, run_.name(old.config.me));
    // If a node in an atomic migration gains a slot without a command, that ends its import.
    Evidence evidence{.reason = find_special_reason(index),
                      .has_collision = run_.resolves_collision(position_, index),
                      .has_atomic_import = old.has_atomic_job && !run_.find_operator(position_)};
    if (run_.find_replaced_master(position_, index)) evidence.failover = find_failover_kind(index);
    History::record_differences(node, before, evidence);
    record_owner_update(index, before);
  }

  // False for a message that completes a SETSLOT, which on Valkey waits for the replicas.
  bool is_changed_by_message(std::size_t index) const {
    return !sender_.empty() && !nodes_[index].pending_subcommands.contains("SETSLOT");
  }

  // Returns why the node's view changes, unless that is an ordinary command or message.
  std::optional<Reason> find_special_reason(std::size_t index) const {
    const State &old = run_.state(position_ - 1, index), &state = run_.state(position_, index);
    if (is_changed_by_message(index) && yields_to_any_claim(old, state, run_.slot()))
      return Reason::any_claim_wins;
    for (const auto& [op, request] : requests_) {
      if (request.peer == nodes_[index].name && run_.is_fix(op)) return Reason::fix_tool;
    }
    if (!run_.is_fault_or_recovery(position_)) return std::nullopt;
    const sim::FaultRule* const fault = run_.find_fault(position_);
    const bool loses_power = fault && fault->crash == sim::CrashKind::power_loss;
    return loses_power ? Reason::power_loss : Reason::restart;
  }

  Reason find_failover_kind(std::size_t index) const {
    // Only FAILOVER TAKEOVER promotes a node in the event of the command itself.
    if (run_.find_operator(position_)) return Reason::takeover;
    const protocol::Epoch epoch = run_.state(position_, index).self().config_epoch;
    const auto has_used_epoch = [&](const Change& change) {
      return change.is(Kind::promotion, nodes_[index].name) && change.epoch_after() == epoch;
    };
    if (std::ranges::any_of(changes(), has_used_epoch)) return Reason::old_votes;
    if (!run_.state(position_ - 1, index).has_manual_failover) return Reason::election;
    bool is_forced = false;  // The node's last CLUSTER FAILOVER has an argument, which is FORCE.
    for (const Change& change : changes()) {
      if (change.node != nodes_[index].name || change.command.size() < 2) continue;
      if (equals_ignore_case(change.command[1], "FAILOVER")) is_forced = change.command.size() > 2;
    }
    return is_forced ? Reason::forced : Reason::manual;
  }

  // Records a change of owner between two other nodes, as from A to B in the view of C.
  void record_owner_update(std::size_t index, const SharedView& before) {
    const node::DurableState& config = run_.state(position_, index).config;
    const protocol::NodeId from = run_.state(position_ - 1, index).config.owner[run_.slot()];
    const protocol::NodeId to = config.owner[run_.slot()];
    if (from == to || from == config.me || to == config.me) return;
    Reason reason = run_.find_operator(position_) ? Reason::command : Reason::other;
    if (is_replication(run_, position_)) reason = Reason::replication;
    const std::string peer = to == protocol::kNoNode ? "" : run_.name(run_.to_node(to));
    add(nodes_[index],
        {.kind = Kind::owner_update, .peer = peer, .slots = get_slot(), .reason = reason}, before);
  }

  // Notes that the key arrives by MIGRATE. After a timeout, the source keeps its own copy too.
  void record_key_arrival(std::size_t source, std::size_t target) {
    if (!run_.state(position_, target).is_master()) return;
    if (run_.find_value(position_ - 1, target) || !run_.find_value(position_, target)) return;
    migrate_rdb_version_ = run_.state(position_, source).rdb_version;
    if (has_migrate_timeout(run_)) add(nodes_[target], {Kind::stray_copy});
  }

  // The target later passes that MIGRATE payload to its replicas, which may be too old to load it.
  void record_rejected_payload(std::size_t master, std::size_t replica) {
    const State& state = run_.state(position_, replica);
    if (state.is_master() || protocol::can_load_rdb(state.rdb_version, migrate_rdb_version_))
      return;
    if (run_.find_value(position_, master) && !run_.find_value(position_, replica))
      add(nodes_[replica], {Kind::rejected_payload});
  }

  // Notes a client's last write of the key, if the node executes it in this event. The write also
  // becomes a Change if another node claims the slot at that time.
  void record_last_write(std::size_t index) {
    const auto& write = focus_.last_write;
    if (!write || write->position != position_ || write->node != index) return;
    Node& node = nodes_[index];
    History::record_write(node.name, run_.key(), /*element=*/"");
    if (!write->value) node.keys.erase(run_.key());  // After a DEL, the absent key is not a loss.
    const bool is_exec = run_.is_client(position_) && run_.command_name(position_) == "EXEC";
    const Reason reason = is_exec ? Reason::transaction : Reason::other;
    if (get_state(node).is_open(run_.slot())) return;  // A migration allows writes on both nodes.
    for (const Node& other : nodes_) {
      if (&other == &node || !get_state(other).claims(run_.slot())) continue;
      add(node, {.kind = Kind::disputed_write, .peer = other.name, .reason = reason});
      return;
    }
  }

  void record_redirections() {
    const Node* const node = find_node(event().label.to);
    if (node == nullptr) return;
    const Reason reason = retries_only_on(run_, node->name) ? Reason::retry : Reason::other;
    for (const RunHistory::Reply& reply : event().replies) {
      if (reply.has_error("TRYAGAIN"))
        add(*node, {.kind = Kind::redirection, .reason = reason, .error_code = "TRYAGAIN"});
      const auto target = protocol::parse_redirection(reply.value.text);
      // An ASK or MOVED after the violation may be the one that ends the loop, so it is left out.
      if (!reply.value.is_error() || !target || position_ > run_.result().first_violation) continue;
      add(*node,
          {.kind = Kind::redirection,
           .peer = protocol::replace_addresses(target->address, run_.roles().directory.identities),
           .slots = {{target->slot, target->slot}},
           .reason = reason,
           .error_code = target->is_ask ? "ASK" : "MOVED"});
    }
  }

  // Returns the node that has answered the wrong read, or else one that would answer a read now.
  std::optional<std::size_t> find_serving_node() const {
    if (focus_.wrong_read) return run_.find_node(run_.event(*focus_.wrong_read).label.to);
    for (std::size_t index = 0; index < nodes_.size(); ++index) {
      const State& state = run_.state(position_, index);
      if (state.is_live() && state.claims(run_.slot())) return index;
    }
    return std::nullopt;
  }

  // Records where the value is that `server` should return: on the node that has executed the last
  // write, or else on any master with another value.
  void record_missed_value(std::size_t server) {
    const auto& write = focus_.last_write;
    if (write && write->node != server && run_.find_value(position_, write->node) == write->value) {
      const Kind kind = write->value ? Kind::missed_write : Kind::missed_deletion;
      add(nodes_[server], {.kind = kind, .peer = nodes_[write->node].name});
      return;
    }
    for (std::size_t index = 0; index < nodes_.size(); ++index) {
      const State& state = run_.state(position_, index);
      const std::optional<std::string> value = run_.find_value(position_, index);
      if (!state.is_master() || state.status == sim::Status::permanently_down) continue;
      if (!value || value == run_.find_value(position_, server)) continue;
      add(nodes_[server], {.kind = Kind::missed_key, .peer = nodes_[index].name});
    }
  }

  void record_blocked_migrates() {
    for (const Node& node : nodes_) {
      const State& state = get_state(node);
      if (!state.is_live() || !state.blocked_on || sim::index(*state.blocked_on) >= nodes_.size())
        continue;
      const Node& target = nodes_[sim::index(*state.blocked_on)];
      const protocol::SlotRanges slots = {run_.roles().slots.range(state.blocked_slot)};
      if (!is_running(target)) continue;
      const Reason reason = get_state(target).pauses_writes ? Reason::write_pause : Reason::other;
      add(node,
          {.kind = Kind::blocked_migrate, .peer = target.name, .slots = slots, .reason = reason});
    }
  }

  // Records the error replies that have ended a procedure.
  void record_refusals() {
    for (std::size_t op = 0; op < run_.roles().operators.size(); ++op) {
      const std::string& error = event().operators[op].error;
      if (error.empty()) continue;  // Otherwise, its last command was refused.
      const std::size_t last = RunHistory::find_last(
          position_, [&](std::size_t p) { return run_.find_operator(p) == op; });
      const sim::EventLabel& label = run_.event(last).label;
      if (const Node* const node = find_node(label.to))
        add(*node, {.kind = Kind::refusal, .command = label.id.args, .error = error});
    }
  }

  const RunHistory& run_;
  const RunFocus focus_;
  std::vector<std::string> keys_;                 // all keys that the slot has during the run
  std::size_t position_ = 0;                      // the event that is being recorded
  std::uint8_t migrate_rdb_version_ = 0;          // of the last MIGRATE of the key
  std::map<std::size_t, sim::EventId> requests_;  // the unanswered command of each operator
};

}  // namespace

OptionalMatch explain_model_run(const RunHistory& run, const sim::Property& property) {
  if (!run.has_slots()) return {};  // Mechanisms are searched for one slot of the run.
  const ModelHistory history(run, property);
  return explain(history, history.violation());
}

}  // namespace slotlab::cause
