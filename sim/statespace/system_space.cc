#include "sim/statespace/system_space.h"

#include <mutex>
#include <shared_mutex>

#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "sim/statespace/expansion.h"

namespace slotlab::sim {

SystemSpace::SystemSpace(std::shared_ptr<const System> system, std::vector<Property> properties,
                         SystemSpaceOptions options)
    : tables_(std::make_unique<SystemTables>(std::move(system), std::move(properties), options)) {}

SystemSpace::~SystemSpace() = default;

std::size_t SystemSpace::width() const { return tables_->width; }

std::vector<std::vector<std::uint32_t>> SystemSpace::initial() const {
  if (system().link_count() >= kUnfair)  // Each link is a fairness class.
    throw InputError("the cluster has too many nodes for a search; expected at most about 100");
  return {intern_state(World(tables_->cache.system_ptr()))};
}

const System& SystemSpace::system() const { return tables_->system; }

// Scans the cache of enabled actions, because the table of fault states includes unreached ones.
bool SystemSpace::was_injected(std::size_t rule) const {
  const auto injected = [&](Id env) {
    return tables_->environments[env].environment.faults_used[rule] > 0;
  };
  const auto in_action_sets = [&](const ActorTable& table) {
    return std::ranges::any_of(table.action_sets, injected, &EnabledActions::env);
  };
  const auto in_faults = [&](const std::vector<EnabledFault>& faults) {
    return std::ranges::any_of(faults, injected, &EnabledFault::env);
  };
  return std::ranges::any_of(tables_->fault_sets, in_faults) ||
         std::ranges::any_of(tables_->actors, in_action_sets);
}

std::uint32_t SystemSpace::max_phase(ActorId actor) const {
  std::uint32_t phase = 0;
  for (const EnabledActions& action_set : tables_->actors[index(actor)].action_sets) {
    phase = std::max(phase, tables_->cache.state(actor, action_set.state).phase);
  }
  return phase;
}

std::vector<std::uint32_t> SystemSpace::intern_state(const World& world) const {
  SystemTables& tables = *tables_;
  const std::lock_guard lock(tables.mutex);
  std::vector<std::uint32_t> state;
  state.push_back(tables.intern(world.environment()));
  for (std::uint8_t a = 0; a < tables.actors.size(); ++a)
    state.push_back(tables.intern(ActorId{a}, world.actor(ActorId{a})));
  for (LinkId link = 0; link < tables.links.size(); ++link)
    state.push_back(tables.intern_messages(link, world.link(link)));
  return state;
}

Fingerprint SystemSpace::fingerprint(std::span<const std::uint32_t> state) const {
  const std::shared_lock lock(tables_->mutex);
  Fingerprint sum = 0;
  for (std::size_t c = 0; c < state.size(); ++c) {
    sum ^= tables_->component_hashes[c][state[c]];
  }
  return sum;
}

void SystemSpace::expand(std::span<const std::uint32_t> state, const Fingerprint& fingerprint,
                         Successors& out) const {
  expand_state(*tables_, state, fingerprint, out);
}

void SystemSpace::compute_missing(std::string_view missing) {
  const std::lock_guard lock(tables_->mutex);
  tables_->compute_encoded_miss(missing);
}

PropertyBits SystemSpace::check(std::span<const std::uint32_t> state) const {
  SystemTables& tables = *tables_;
  {
    const std::shared_lock lock(tables.mutex);
    if (const auto* known = find_or_null(tables.checks, tables.check_key(state))) return *known;
  }
  const std::lock_guard lock(tables.mutex);
  const PropertyBits bits = tables.evaluate_properties(state);
  tables.checks.emplace(tables.check_key(state), bits);
  return bits;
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
  return p.explain ? p.explain(StateView(*tables_, state)) : std::string();
}

EventLabel SystemSpace::describe(std::span<const std::uint32_t> state, Action action) const {
  const SystemTables& tables = *tables_;
  const std::shared_lock lock(tables.mutex);
  const StateView view(tables, state);
  switch (action.kind()) {
    case ActionKind::deliver: {
      const LinkId link = action.a();
      const ChannelState& channel =
          tables.links[link].channel_states[state[tables.link_component(link)]];
      const ActorId to = tables.receivers[link];
      const Message& message = tables.cache.input_message(to, channel.head);
      return tables.system.describe_delivery(link, view.actor(to), message);
    }
    case ActionKind::step:
    case ActionKind::drop_reply:
      return tables.system.describe_step(action,
                                         view.actor(action.actor()).describe_step(action.b()));
    default:
      return tables.system.describe_fault(action);
  }
}

std::vector<Fact> SystemSpace::local_view(std::span<const std::uint32_t> state) const {
  return collect_local_views(StateView(*tables_, state));
}

void SystemSpace::visit_state(std::span<const std::uint32_t> state,
                              const std::function<void(const SystemView&)>& visitor) const {
  visitor(StateView(*tables_, state));
}

std::vector<Bound> SystemSpace::bounds() const {
  std::vector<Bound> bounds = tables_->system.bounds();
  for (std::size_t i = 0; i < bounds.size(); ++i) bounds[i].hit = tables_->bound_hit[i];
  return bounds;
}

// Every reached local state has an entry in the cache of enabled actions. The entries are the same
// on all ranks.
std::string SystemSpace::describe_approximation(std::size_t property) const {
  const auto& describe_actor = tables_->properties[property].describe_approximation;
  for (std::size_t a = 0; describe_actor && a < tables_->actors.size(); ++a) {
    const ActorId id{static_cast<std::uint8_t>(a)};
    for (const EnabledActions& action_set : tables_->actors[a].action_sets) {
      std::string reason = describe_actor(*tables_->cache.state(id, action_set.state).actor);
      if (!reason.empty()) return reason;
    }
  }
  return {};
}

std::string SystemSpace::describe_omission() const {
  std::string omission;
  for (std::size_t a = 0; a < tables_->actors.size(); ++a) {
    const ActorId id{static_cast<std::uint8_t>(a)};
    for (const EnabledActions& action_set : tables_->actors[a].action_sets) {
      const Actor& actor = *tables_->cache.state(id, action_set.state).actor;
      omission = std::max(omission, actor.describe_omission());
    }
  }
  return omission;
}

bool SystemSpace::validate_reductions() {
  if (tables_->inert.validate_drops()) return true;
  tables_->begin_round();
  return false;
}

std::vector<Space::Statistic> SystemSpace::statistics() const {
  const SystemTables& tables = *tables_;
  std::uint64_t states = 0, channel_states = 0;
  for (const ActorTable& table : tables.actors) states += table.states;
  for (const LinkTable& table : tables.links) channel_states += table.channel_states.size();
  return {{"local states", states},
          {"messages", tables.cache.message_count()},
          {"channel states", channel_states},
          {"environments", tables.environments.size()},
          {"local transitions computed", tables.computed}};
}

std::uint64_t SystemSpace::memory_bytes() const {
  const SystemTables& tables = *tables_;
  const std::shared_lock lock(tables.mutex);
  std::uint64_t sum = tables.cache.memory_bytes() + 20 * tables.checks.size();
  for (const ActorTable& table : tables.actors) {
    for (const TransitionRow& row : table.rows)
      sum += sizeof(CompactTransition) * row.slots().size() + 64;
    sum += 64 * table.outputs.size() + 20 * table.action_set_ids.size() +
           120 * table.action_sets.size();
  }
  for (const LinkTable& table : tables.links) {
    sum += 128 * table.channel_states.size() + 16 * table.pushed.size();
  }
  return sum;
}

}  // namespace slotlab::sim
