#include "tools/cluster/judge/model_run.h"

#include "models/client/client.h"
#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"

namespace slotlab::cluster {
namespace {

using properties::ActorRoles, properties::node_state;

bool is_partitioned_in(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id) {
  const sim::System& system = view.system();
  const sim::Environment& environment = view.environment();
  return std::ranges::any_of(roles.nodes, [&](sim::ActorId peer) {
    return !(system.is_open(environment, id, peer) && system.is_open(environment, peer, id)) &&
           properties::is_live(view, peer);
  });
}

// Returns the slots that an operator is adding, or is about to add.
SlotRanges list_pending_repairs(const sim::Actor& actor) {
  const auto* const op = dynamic_cast<const oper::Operator*>(&actor);
  if (op == nullptr || !op->is_running() || op->is_blocked_on_dependency()) return {};
  const std::optional<oper::PlanCommand>& next = op->plan()[op->phase()].send;
  return next ? list_added_slots(map_to_vector(next->args, &oper::CommandArg::text)) : SlotRanges();
}

// These two must cover all that ModelRun::observe() reads; see sim::HistoryModel.
void encode_history_summary(const sim::Actor& actor, sim::Encoder& out) {
  const auto* const node = properties::cast_node(actor);
  if (node == nullptr) {
    for (const auto [first, last] : list_pending_repairs(actor))
      sim::encode(out, std::pair(first, last));
    const auto* const clients = dynamic_cast<const client::Clients*>(&actor);
    if (clients == nullptr) return;
    for (const auto& [key, history] : clients->state().registers) {
      if (history.is_violated()) sim::encode(out, key);
    }
    return;
  }
  const node::NodeState& state = node->state();
  const node::DurableState& config = state.config;
  const node::NodeRecord& me = config.nodes.at(config.me);
  sim::encode(out, std::tuple(config.me, me.replica, me.master, me.config_epoch,
                              config.nodes.size() == 1, properties::sends_keys(state)));
  for (protocol::SlotClass slot = 0; slot < config.owner.size(); ++slot) {
    sim::encode(out, std::pair(properties::claims(config, slot),
                               config.importing_from[slot] != protocol::kNoNode));
  }
  sim::encode(out, state.keys);
}

bool changes_summary(const sim::Actor& before, const sim::Actor& after) {
  sim::Encoder both;
  encode_history_summary(before, both);
  const std::size_t size = both.view().size();
  encode_history_summary(after, both);
  return both.view().substr(0, size) != both.view().substr(size);
}

void encode_history_detail(const sim::Actor& actor, sim::Encoder& out) {
  const auto* const node = properties::cast_node(actor);
  if (node == nullptr) return;
  const node::NodeState& state = node->state();
  sim::encode(out, std::tie(state.config.owner, state.memory.manual.offset_known));
  for (const auto& [id, record] : state.config.nodes) sim::encode(out, std::tie(id, record.fail));
}

}  // namespace

struct ModelRun::Tables {
  Tables(const ActorRoles& roles, const sim::SystemView& initial) {
    for (const properties::KeyStatus& each : inspect_keys(roles, initial)) keys.add(each.key);
  }

  KeyTable keys;
  std::map<std::string, KeyContents> contents;  // by value
};

class ModelRun::StateObserver final : public Observer {
 public:
  StateObserver(const ActorRoles& roles, Tables& tables, const sim::SystemView& view)
      : roles_(roles), tables_(tables), view_(view) {}

  sim::Status status(NodeIndex node) const override {
    return properties::status(view_, roles_.nodes[node]);
  }
  bool is_partitioned(NodeIndex node) const override {
    return is_partitioned_in(roles_, view_, roles_.nodes[node]);
  }

  std::optional<NodeView> read_view(NodeIndex node) override {
    if (status(node) >= sim::Status::down) return std::nullopt;
    const node::NodeState& state = node_state(view_, roles_.nodes[node]);
    const node::DurableState& config = state.config;
    const node::NodeRecord& me = config.nodes.at(config.me);
    NodeView view{!me.replica, config.nodes.size() == 1, properties::sends_keys(state),
                  find_node(me.master), me.config_epoch};
    view.slots.resize(roles_.nodes.size());
    for (std::size_t run = 0; run < config.owner.runs().size(); ++run) {
      if (const auto owner = find_node(config.owner.runs()[run].node))
        add_slots(config.owner, run, view.slots[*owner]);
    }
    for (std::size_t run = 0; run < config.importing_from.runs().size(); ++run) {
      if (config.importing_from.runs()[run].node != protocol::kNoNode)
        add_slots(config.importing_from, run, view.importing);
    }
    for (const auto& [id, record] : config.nodes) {
      if (record.fail && find_node(id)) view.failed.insert(*find_node(id));
    }
    return view;
  }

  // For a node that is down, it reads what that has saved.
  bool read_keys(NodeIndex node, const KnownKeys& keys, RecordedNode& recorded) override {
    const node::DataSet& data = node_state(view_, roles_.nodes[node]).keys;
    for (const KnownKey key : keys) {
      const std::string* const value =
          find_or_null(data[*roles_.slots.find_class(key.slot)], tables_.keys.name(key));
      KeyContents* const contents = value ? &tables_.contents[*value] : nullptr;
      if (contents && contents->empty()) *contents = {KeyContent(kKeyExists), *value};
      recorded.set_key(key, contents);
    }
    return true;
  }

  std::vector<RecordedNode> read_nodes() {
    std::vector<RecordedNode> nodes;
    for (NodeIndex i = 0; i < roles_.nodes.size(); ++i) {
      const NodeView view =
          read_view(i).value_or(NodeView{.slots = std::vector<SlotRanges>(roles_.nodes.size())});
      nodes.push_back({view_.system().name(roles_.nodes[i]), view.is_master, view.master,
                       view.slots[i], view.importing});
      read_keys(i, tables_.keys.all(), nodes.back());
    }
    for (const KnownKey key : tables_.keys.all()) {
      if (std::ranges::any_of(nodes, [&](auto& node) { return node.keys.find(key); })) continue;
      for (RecordedNode& node : nodes) {
        if (!node.is_master) node.never_held.insert(key);
      }
    }
    return nodes;
  }

 private:
  void add_slots(const protocol::SlotMap& map, std::size_t run, SlotRanges& out) const {
    for (protocol::SlotClass slot = map.runs()[run].first; slot < map.end_of(run); ++slot)
      out.push_back(roles_.slots.range(slot));
  }

  // An identity that a node has given up belongs to none.
  std::optional<NodeIndex> find_node(protocol::NodeId id) const {
    if (id == protocol::kNoNode) return std::nullopt;
    const sim::ActorId actor = roles_.directory[id].actor;
    return node_state(view_, actor).config.me == id ? std::optional(sim::index(actor))
                                                    : std::nullopt;
  }

  const ActorRoles& roles_;
  Tables& tables_;
  const sim::SystemView& view_;
};

ModelRun::ModelRun(const ActorRoles& roles, const sim::SystemView& initial)
    : roles_(&roles),
      tables_(std::make_shared<Tables>(roles, initial)),
      recorder_(tables_->keys, StateObserver(roles, *tables_, initial).read_nodes()) {}

void ModelRun::record_repair(const sim::SystemView& state, const SlotRanges& slots) {
  recorder_.record_repair(StateObserver(*roles_, *tables_, state), slots);
}

void ModelRun::observe_fault(const sim::SystemView& before, const sim::SystemView& after,
                             NodeIndex node) {
  const sim::ActorId id = roles_->nodes[node];
  StateObserver observer(*roles_, *tables_, after);
  const bool was_live = properties::is_live(before, id), is_live = properties::is_live(after, id);
  if (observer.status(node) != sim::Status::up || observer.is_partitioned(node))
    recorder_.record_fault(node, /*is_crash=*/!is_live);
  if (!was_live && is_live) recorder_.record_restart(observer, node);
  if (was_live && !is_live) recorder_.record_copies(node);
  if (!was_live || is_live ||
      !static_cast<const node::Node&>(after.actor(id)).settings().loads_dump())
    return;
  RecordedNode saved;
  observer.read_keys(node, tables_->keys.all(), saved);
  recorder_.record_memory_loss(node, saved.keys);
}

void ModelRun::observe(const sim::SystemView& before, const sim::SystemView& after) {
  StateObserver observer(*roles_, *tables_, after);
  const sim::Environment &old = before.environment(), &now = after.environment();
  const bool has_fault = old.status != now.status || old.link_status != now.link_status;
  bool has_changed = has_fault;
  for (NodeIndex node = 0; node < roles_->nodes.size(); ++node) {
    const sim::ActorId id = roles_->nodes[node];
    if (has_fault) observe_fault(before, after, node);
    const node::NodeState &earlier = node_state(before, id), &state = node_state(after, id);
    if (&earlier == &state) continue;
    has_changed = has_changed || changes_summary(before.actor(id), after.actor(id));
    if (properties::is_live(before, id) && properties::is_live(after, id) &&
        !properties::is_master(earlier.config) && properties::is_master(state.config))
      recorder_.record_promotion(observer, node, !earlier.memory.manual.offset_known);
  }
  if (has_changed) recorder_.observe_all(observer, tables_->keys.all());
  for (const sim::ActorId id : roles_->operators) {
    const SlotRanges pending = list_pending_repairs(before.actor(id));
    if (!pending.empty() && (has_changed || pending != list_pending_repairs(after.actor(id))))
      record_repair(after, pending);
  }
  const sim::ActorId clients = roles_->clients;
  if (clients == sim::kNoActor || &before.actor(clients) == &after.actor(clients)) return;
  for (const properties::WrongReply& reply :
       list_wrong_replies(*roles_, after, properties::list_executed_writes(*roles_, after)))
    recorder_.record_wrong_reply(observer, reply);
}

void ModelRun::read_keys(EndSnapshot& end) const {
  std::map<protocol::Slot, properties::SlotKeys> slots;
  for (const properties::KeyStatus& key : inspect_keys(*roles_, end.view, /*is_final=*/true)) {
    const KnownKey known = tables_->keys.find(key.key).value();
    properties::SlotKeys& counts = slots[known.slot];
    counts.slot = known.slot;
    const bool is_initial = contains(roles_->initial_keys, std::pair(key.slot, key.key));
    if (is_initial) ++counts.total;
    if (key.problem) {
      end.failed_reads.push_back(
          {.keys = {known},
           .origin = is_initial ? FailedRead::Origin::initial : FailedRead::Origin::client,
           .valid = key.acceptable,
           .has_reply = key.replier != sim::kNoActor,
           .is_nil = key.is_nil,
           .node =
               key.replier == sim::kNoActor ? std::nullopt : std::optional(sim::index(key.replier)),
           .violation = *key.problem});
      continue;
    }
    const auto returns_key = [&](sim::ActorId id, const node::NodeState& state) {
      return properties::claims(state.config, key.slot) &&
             (state.memory.state_ok
                  ? state.keys[key.slot].contains(key.key)
                  : static_cast<const node::Node&>(end.view.actor(id)).settings().reads_when_down);
    };
    const std::optional<Violation> unserved = check_service(*roles_, end.view, key.slot);
    if (is_initial && !key.acceptable.contains(kKeyAbsent) && unserved &&
        unserved->kind != Violation::Kind::full_node &&
        !any_live_node(*roles_, end.view, returns_key))
      ++counts.refused;
  }
  append_range(end.keys, std::views::values(slots));
}

Judgement ModelRun::judge(const sim::SystemView& view, std::vector<Violation> violations) const {
  EndSnapshot end{.roles = *roles_,
                  .view = view,
                  .procedure = describe_procedure(*roles_, view),
                  .violations = std::move(violations)};
  end.procedure.has_remaining_work = end.procedure.has_stopped;
  end.is_partitioned = any_live_node(*roles_, view, [&](sim::ActorId id, const node::NodeState&) {
    return is_partitioned_in(*roles_, view, id);
  });
  for (protocol::SlotClass slot = 0; slot < roles_->slots.count(); ++slot) {
    if (const std::optional<Violation> unserved = check_service(*roles_, view, slot))
      end.unserved_slots.push_back({{roles_->slots.range(slot)}, *unserved});
  }
  read_keys(end);
  return cluster::judge(end, recorder_);
}

std::unique_ptr<sim::HistoryVariable> ModelRun::advance(const sim::SystemView& before,
                                                        const sim::SystemView& after) const {
  auto next = std::make_unique<ModelRun>(*this);
  next->observe(before, after);
  return next;
}

void ModelRun::encode(sim::Encoder& out) const { recorder_.encode(out); }

sim::HistoryModel make_history_model(const ActorRoles& roles) {
  const auto make_initial = [&roles](const sim::SystemView& initial) {
    return std::make_unique<ModelRun>(roles, initial);
  };
  return {make_initial, encode_history_summary, encode_history_detail};
}

void encode_judged_state(const sim::Actor& actor, sim::Encoder& out) {
  static const sim::Projection kService =
      properties::find_property(properties::kSlotsServed)->projection;
  properties::cast_node(actor) ? kService(actor, out) : actor.encode(out);
}

}  // namespace slotlab::cluster
