#include "tools/check/counterexample/run_observer.h"

#include "models/properties/view.h"

namespace slotlab {

RunObserver::RunObserver(const properties::ActorRoles& roles, Continuation& run)
    : roles_(roles),
      run_(run),
      tables_(run.scheduler().stepper().tables()),
      state_(run.state().components),
      recorded_(roles, sim::StateView(tables_, state_)) {}

void RunObserver::observe() {
  ++events_;
  const std::vector<sim::Id>& next = run_.state().components;
  const auto links = std::ssize(next) - std::ssize(tables_.system.spec().links);
  if (std::equal(next.begin(), next.begin() + links, state_.begin())) return;
  const sim::StateView before(tables_, state_), after(tables_, next);
  recorded_.observe(before, after);
  violation_events_.resize(recorded_.recorder().past_violations().size(), events_);
  for (const sim::ActorId id : roles_.nodes) {
    if (&before.actor(id) != &after.actor(id))
      add_milestones(properties::node_state(before, id), properties::node_state(after, id));
  }
  state_ = next;
}

void RunObserver::add_milestones(const node::NodeState& before, const node::NodeState& after) {
  using enum Milestone::Kind;
  using properties::claims, properties::is_master;
  const node::DurableState &old = before.config, &now = after.config;
  const auto add = [&](Milestone::Kind kind, const std::string& action) {
    milestones_.push_back({kind, events_, node_name(roles_, now.me) + " " + action});
  };
  const protocol::NodeId master = old.nodes.at(old.me).master;
  if (is_master(old) && !is_master(now)) add(demotion, "becomes a replica");
  // CLUSTER RESET also makes a replica a master, but of no other node.
  if (!is_master(old) && is_master(now) && now.nodes.contains(master))
    add(promotion, "replaces " + node_name(roles_, master) + " as master");
  const auto get_slots = [](const node::NodeState& each) {
    const node::DurableState& config = each.config;
    return std::tie(config.me, config.owner, config.migrating_to, config.importing_from, each.keys);
  };
  if (get_slots(before) == get_slots(after)) return;
  for (protocol::SlotClass slot = 0; slot < roles_.slots.count(); ++slot) {
    const auto is_open = [&](const node::DurableState& config) {
      return config.migrating_to[slot] != protocol::kNoNode ||
             config.importing_from[slot] != protocol::kNoNode;
    };
    if (claims(old, slot) != claims(now, slot)) {
      add(claim, (claims(now, slot) ? "takes " : "releases ") + format_slot_class(roles_, slot));
    } else if (is_open(old) != is_open(now)) {
      add(open_slot, (is_open(now) ? "opens " : "closes ") + format_slot_class(roles_, slot));
    }
    if (before.keys[slot] == after.keys[slot]) continue;
    node::Keys all = before.keys[slot];
    all.insert(after.keys[slot].begin(), after.keys[slot].end());
    for (const auto& [key, ignored] : all) {
      const auto value = properties::find_value(after.keys[slot], key);
      if (value != properties::find_value(before.keys[slot], key))
        add(data, (value ? "stores " : "deletes ") + key);
    }
  }
}

cluster::Judgement RunObserver::judge(std::vector<properties::Violation> violations) const {
  return recorded_.judge(sim::StateView(tables_, state_), std::move(violations));
}

std::size_t RunObserver::locate(const Damage& damage) const {
  const std::vector<properties::Violation>& past = recorded_.recorder().past_violations();
  for (std::size_t i = 0; i < past.size(); ++i) {
    if (past[i].detected_by() == damage.violation.detected_by() &&
        past[i].key == damage.violation.key)
      return violation_events_[i];
  }
  const auto up_to =
      damage.kind == Damage::Kind::data ? Milestone::Kind::data : Milestone::Kind::claim;
  const auto* last = find_last_if(milestones_, [&](auto& each) { return each.kind <= up_to; });
  return last ? last->event : 0;
}

}  // namespace slotlab
