#include "sim/behaviour/system_space.h"

#include <algorithm>
#include <mutex>
#include <shared_mutex>

#include "sim/behaviour/expansion.h"

namespace slotlab::sim {

SystemSpace::SystemSpace(std::shared_ptr<const System> system, std::vector<Property> properties,
                         SystemSpaceOptions options)
    : SystemSpace(std::make_unique<SystemTables>(std::make_shared<Behaviour>(std::move(system)),
                                                 std::move(properties), options)) {}

SystemSpace::SystemSpace(std::unique_ptr<SystemTables> tables) : tables_(std::move(tables)) {}

SystemSpace::~SystemSpace() = default;

std::size_t SystemSpace::width() const { return tables_->width; }

std::vector<std::vector<std::uint32_t>> SystemSpace::initial() const {
  return {state_of(World(tables_->behaviour->system_ptr()))};
}

const System& SystemSpace::system() const { return tables_->system; }

// An environment can be interned without being reached, but only reached ones have action sets.
bool SystemSpace::was_injected(std::size_t rule) const {
  const auto injected = [&](Id env) {
    return tables_->environments[env].environment.spent[rule] > 0;
  };
  const auto in_menus = [&](const ActorTable& table) {
    return std::ranges::any_of(table.menus, injected, &Menu::env);
  };
  const auto in_faults = [&](const std::vector<FaultItem>& faults) {
    return std::ranges::any_of(faults, injected, &FaultItem::env);
  };
  return std::ranges::any_of(tables_->fault_menus, in_faults) ||
         std::ranges::any_of(tables_->actors, in_menus);
}

std::uint32_t SystemSpace::max_phase(ActorId actor) const {
  std::uint32_t phase = 0;
  for (const Menu& menu : tables_->actors[index(actor)].menus) {
    phase = std::max(phase, tables_->behaviour->state(actor, menu.state).phase);
  }
  return phase;
}

std::vector<std::uint32_t> SystemSpace::state_of(const World& world) const {
  SystemTables& t = *tables_;
  const std::lock_guard lock(t.mutex);
  std::vector<std::uint32_t> state;
  state.push_back(t.number(world.environment()));
  for (std::size_t a = 0; a < t.actors.size(); ++a) {
    const ActorId id{static_cast<std::uint8_t>(a)};
    state.push_back(t.enter(id, t.behaviour->number(id, world.actor(id).clone())));
  }
  for (LinkId link = 0; link < t.links.size(); ++link) {
    std::vector<Id> items;
    for (const MessagePtr& message : world.link(link)) {
      const Input input{Input::Kind::delivery, link, t.behaviour->number(message)};
      items.push_back(t.behaviour->number(t.receivers[link], input));
    }
    state.push_back(t.number(link, items));
  }
  return state;
}

Fingerprint SystemSpace::fingerprint(std::span<const std::uint32_t> state) const {
  const std::shared_lock lock(tables_->mutex);
  Fingerprint sum = 0;
  for (std::size_t c = 0; c < state.size(); ++c) {
    sum ^= tables_->shares[c][state[c]];
  }
  return sum;
}

void SystemSpace::expand(std::span<const std::uint32_t> state, const Fingerprint& fingerprint,
                         Successors& out) const {
  expand_with<SuccessorBuilder>(*tables_, state, fingerprint, out);
}

PropertyBits SystemSpace::check(std::span<const std::uint32_t> state) const {
  SystemTables& t = *tables_;
  for (;;) {
    {
      const std::shared_lock lock(t.mutex);
      const auto found = t.checks.find(t.check_key(state));
      if (found != t.checks.end()) return found->second;
    }
    const std::lock_guard lock(t.mutex);
    t.compute({.kind = Miss::Kind::check}, state);
  }
}

std::size_t SystemSpace::property_count() const { return tables_->properties.size(); }
const std::string& SystemSpace::property_name(std::size_t property) const {
  return tables_->properties[property].name;
}
Modality SystemSpace::property_modality(std::size_t property) const {
  return tables_->properties[property].modality;
}

std::string SystemSpace::explain(std::size_t property, std::span<const std::uint32_t> state) const {
  const Property& p = tables_->properties[property];
  return p.explain ? p.explain(tables_->view(state)) : std::string();
}

Sentence SystemSpace::describe(std::span<const std::uint32_t> state, Action action) const {
  const SystemTables& t = *tables_;
  const std::shared_lock lock(t.mutex);
  const StateView view = t.view(state);
  switch (action.kind()) {
    case ActionKind::deliver: {
      const LinkId link = delivered_link(action);
      const Content& content = t.links[link].contents[state[t.link_component(link)]];
      const ActorId to = t.receivers[link];
      const Message& message = t.behaviour->message_in(to, content.items[delivered_item(action)]);
      return t.system.describe_delivery(link, view.actor(to).message_text(message));
    }
    case ActionKind::step:
    case ActionKind::lose_reply: {
      const ActorId actor{static_cast<std::uint8_t>(action.a())};
      return t.system.describe_step(action, view.actor(actor).step_text(action.b()));
    }
    default:
      return t.system.describe_fault(action);
  }
}

std::vector<Fact> SystemSpace::beliefs(std::span<const std::uint32_t> state) const {
  return beliefs_of(tables_->view(state));
}

void SystemSpace::show(std::span<const std::uint32_t> state,
                       const std::function<void(const SystemView&)>& look) const {
  look(tables_->view(state));
}

std::vector<Bound> SystemSpace::bounds() const {
  std::vector<Bound> bounds = tables_->system.bounds();
  for (std::size_t i = 0; i < bounds.size(); ++i) bounds[i].hit = tables_->bound_hit[i];
  return bounds;
}

std::vector<std::string> SystemSpace::fairness_classes() const { return tables_->class_names; }

// Drops are validated only at the end of a round, so the result does not depend on when this is
// called.
bool SystemSpace::confirm(std::uint64_t, bool all) {
  if (!all || tables_->right()) return true;
  tables_->compute({.kind = Miss::Kind::begin_round}, {});
  return false;
}

std::vector<Space::Figure> SystemSpace::figures() const {
  const SystemTables& t = *tables_;
  std::uint64_t states = 0, contents = 0;
  for (const ActorTable& table : t.actors) states += table.states;
  for (const LinkTable& table : t.links) contents += table.contents.size();
  return {{"local states", states},
          {"messages", t.behaviour->message_count()},
          {"channel states", contents},
          {"environments", t.environments.size()},
          {"local transitions computed", t.computed}};
}

std::uint64_t SystemSpace::memory_bytes() const {
  const SystemTables& t = *tables_;
  const std::shared_lock lock(t.mutex);
  std::uint64_t sum = t.behaviour->memory_bytes() + 20 * t.checks.size();
  for (const ActorTable& table : t.actors) {
    for (const auto& effects : table.near) sum += sizeof(Effect) * effects.capacity() + 64;
    sum += sizeof(Effect) * table.far.capacity() + 20 * table.far_ids.size() +
           64 * table.outputs.size() + 20 * table.menu_ids.size() + 120 * table.menus.size();
  }
  for (const LinkTable& table : t.links) {
    sum += 128 * table.contents.size() + 16 * table.pushed.size();
  }
  return sum;
}

}  // namespace slotlab::sim
