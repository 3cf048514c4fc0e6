// Walks through a run of the model, compares each node before and after each event, and records the
// differences as changes (change.h). For example, SETSLOT 7 NODE B on B yields a `request`, a
// `gain` of slot 7 and perhaps a `new_epoch`.
// "The slot" and "the key" are those that the violation concerns, run_.slot() and run_.key().
#include "tools/analysis/cause/model_history.h"

#include <algorithm>

#include "models/properties/names.h"
#include "tools/analysis/cause/cause.h"
#include "tools/analysis/cause/model_symptoms.h"

namespace slotlab::cause {
namespace {

using State = RunHistory::NodeState;

// The model has no clock. Its events get times so far apart that no two count as simultaneous.
constexpr sim::Duration kEventInterval = sim::milliseconds(100);

// What one event does to one node.
struct Transition {
  History::Node& node;
  std::size_t index;  // of the node
  const State &before, &after;
};

// B sees A drop the slot, and flags it as `unclaimed`. The flag can stay when B takes the slot.
// B then yields it to any claimant, even to one without a higher config epoch.
bool yields_to_any_claim(const State& old, const State& state, protocol::SlotClass slot) {
  const auto winner = state.config.nodes.find(state.config.owner[slot]);
  const bool is_outranked =
      winner != state.config.nodes.end() && winner->second.config_epoch > old.self().config_epoch;
  return old.claims(slot) && !state.claims(slot) && old.unclaimed.has(slot) && !is_outranked;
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
    add_all(list_leftovers(run));
    for (std::size_t next = 1; next <= focus_.end; ++next) {
      record_command(next);  // in the state before the event, in which a DEL still finds its keys
      position_ = next;
      record_event();
    }
    if (violation_names_key()) add_all(list_missed_values(run, focus_));
    add_all(list_blocked_migrates(run, focus_.end));
    add_all(list_refusals(run, focus_.end));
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
      if (!is_stale && contains(keys, key)) stored.insert(key);
    }
    return stored;
  }

  void add_all(const Changes& list) {
    for (const Change& change : list) add(*find_node(change.node), change);
  }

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

  // Records the command that an operator sends in the event `next`, if any.
  void record_command(std::size_t next) {
    const auto op = run_.find_operator(next);
    if (!op) return;
    end_request(*op);  // The operator acts again, so it has stopped waiting for a reply.
    const sim::EventLabel& label = run_.event(next).label;
    if (!run_.find_node(label.to)) return;
    const std::string& step = event().operators[*op].next_step;
    History::record_request(label.to, label.id.args, run_.format_step(*op, step));
    requests_[*op] = label.id;
  }

  void end_request(std::size_t op) {
    if (requests_.contains(op)) History::record_reply(requests_[op].peer, requests_[op].args);
    requests_.erase(op);
  }

  // Records the changes of the nodes before the replies, so that a change is attributed to the
  // request that still awaits its reply.
  void record_event() {
    if (event().action.kind() == sim::ActionKind::deliver) sender_ = event().label.from;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      const Transition t{nodes_[i], i, run_.state(position_ - 1, i), run_.state(position_, i)};
      if (t.after != t.before) record_transition(t);
      if (violation_names_key()) record_key_events(t);
    }
    for (std::size_t op = 0; op < run_.roles().operators.size(); ++op) {
      if (run_.replies_to(position_, run_.roles().operators[op])) end_request(op);
    }
    if (!violation().slots && violation().property == properties::kBoundedRedirects)
      add_all(
          list_redirections(run_, position_));  // They are the cause only if no slot is damaged.
    sender_.clear();
  }

  // Records that the node gets the key, by a client's last write of it or by a message.
  void record_key_events(const Transition& t) {
    const auto& write = focus_.last_write;
    if (write && write->position == position_ && write->node == t.index) {
      History::record_write(t.node.name, run_.key(), /*element=*/"");
      if (!write->value) t.node.keys.erase(run_.key());  // After a DEL, the absent key is no loss.
      add_all(list_disputed_writes(run_, *write));
    }
    if (event().label.to == t.node.name) add_all(list_migrate_faults(run_, position_, t.index));
  }

  void record_transition(const Transition& t) {
    const auto& [node, index, before, after] = t;
    if (before.is_live() && !after.is_live())
      add(node, {.kind = Kind::crash, .slots = node.view->myself().slots});
    if (!before.is_live() && after.is_live()) History::record_start(node);
    if (after.config.last_vote_epoch < before.config.last_vote_epoch) add(node, {Kind::lost_vote});
    const bool is_timer = run_.is_step_of(position_, run_.roles().nodes[index]);
    if (is_timer && before.pauses_writes && !after.pauses_writes) add(node, {Kind::pause_timeout});
    if (after.config != before.config) record_new_view(t);  // `config` is its nodes.conf.
    if (after.is_synced) node.sync = Sync::done;
    observe_keys(node, protocol::kEverySlot,
                 before.has_atomic_job ? Reason::atomic_migration : Reason::other);
  }

  void record_new_view(const Transition& t) {
    const auto& [node, index, before, after] = t;
    const bool was_importing = before.config.importing_from[run_.slot()] != protocol::kNoNode;
    const bool completes_import = before.is_master() && was_importing && after.claims(run_.slot());
    if (completes_import && is_changed_by_message(node)) add(node, {Kind::claim_by_heartbeat});
    const SharedView old_view = History::set_view(node, make_view(after.config, run_.roles()));
    if (after.config.me != before.config.me)
      return History::record_new_id(node, old_view, run_.name(before.config.me));
    // If a node in an atomic migration gains a slot without a command, that ends its import.
    Evidence evidence{.reason = find_special_reason(t),
                      .has_collision = run_.resolves_collision(position_, index),
                      .has_atomic_import = before.has_atomic_job && !run_.find_operator(position_)};
    if (run_.find_replaced_master(position_, index)) evidence.failover = find_failover_kind(t);
    History::record_differences(node, old_view, evidence);
    record_owner_update(t, old_view);
  }

  // False for a message that completes a SETSLOT, which on Valkey waits for the replicas.
  bool is_changed_by_message(const Node& node) const {
    return !sender_.empty() && !node.pending_subcommands.contains("SETSLOT");
  }

  // Returns why the node's view changes, unless that is an ordinary command or message.
  std::optional<Reason> find_special_reason(const Transition& t) const {
    if (is_changed_by_message(t.node) && yields_to_any_claim(t.before, t.after, run_.slot()))
      return Reason::any_claim_wins;
    for (const auto& [op, request] : requests_) {
      if (request.peer == t.node.name && run_.is_fix(op)) return Reason::fix_tool;
    }
    if (!run_.is_fault_or_recovery(position_)) return std::nullopt;
    const sim::FaultRule* const fault = run_.find_fault(position_);
    const bool loses_power = fault && fault->crash == sim::CrashKind::power_loss;
    return loses_power ? Reason::power_loss : Reason::restart;
  }

  Reason find_failover_kind(const Transition& t) const {
    // Only FAILOVER TAKEOVER promotes a node in the event of the command itself.
    if (run_.find_operator(position_)) return Reason::takeover;
    const protocol::Epoch epoch = t.after.self().config_epoch;
    const auto has_used_epoch = [&](const Change& change) {
      return change.is(Kind::promotion, t.node.name) && change.epoch_after() == epoch;
    };
    if (std::ranges::any_of(changes(), has_used_epoch)) return Reason::old_votes;
    if (!t.before.has_manual_failover) return Reason::election;
    const Change* const request = find_last_if(changes(), [&](const Change& change) {
      return change.node == t.node.name && change.calls("FAILOVER");
    });
    const bool is_forced = request && request->command.size() > 2;  // CLUSTER FAILOVER FORCE
    return is_forced ? Reason::forced : Reason::manual;
  }

  // Records a change of owner between two other nodes, as from A to B in the view of C.
  void record_owner_update(const Transition& t, const SharedView& old_view) {
    const protocol::NodeId from = t.before.config.owner[run_.slot()];
    const protocol::NodeId to = t.after.config.owner[run_.slot()];
    if (from == to || from == t.after.config.me || to == t.after.config.me) return;
    Change update{.kind = Kind::owner_update, .slots = {run_.roles().slots.range(run_.slot())}};
    if (to != protocol::kNoNode) update.peer = run_.name(run_.to_node(to));
    if (run_.find_operator(position_)) update.reason = Reason::command;
    if (is_replication(run_, position_)) update.reason = Reason::replication;
    add(t.node, update, old_view);
  }

  const RunHistory& run_;
  const RunFocus focus_;
  std::vector<std::string> keys_;                 // all keys that the slot has during the run
  std::size_t position_ = 0;                      // the event that is being recorded
  std::map<std::size_t, sim::EventId> requests_;  // the unanswered command of each operator
};

}  // namespace

OptionalMatch explain_model_run(const RunHistory& run, const sim::Property& property) {
  if (!run.has_slots()) return {};  // Mechanisms are searched for one slot of the run.
  const ModelHistory history(run, property);
  return explain(history, history.violation());
}

}  // namespace slotlab::cause
