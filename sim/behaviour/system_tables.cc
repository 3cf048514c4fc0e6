// Interning and cache miss handling. All non-const functions require the tables' exclusive lock.
#include "sim/behaviour/system_tables.h"

#include <algorithm>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "sim/base/assert.h"

namespace slotlab::sim {

namespace {

// Hashes a component's canonical encoding, using the component index as the seed.
Fingerprint share_of(std::size_t component, const std::string& bytes) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), component);
}

}  // namespace

SystemTables::SystemTables(std::shared_ptr<Behaviour> known, std::vector<Property> p,
                           SystemSpaceOptions o)
    : behaviour(std::move(known)),
      system(behaviour->system()),
      properties(std::move(p)),
      options(o),
      first_link(1 + system.actor_count()),
      width(first_link + system.link_count()),
      shares(width),
      actors(system.actor_count()),
      links(system.link_count()),
      links_into(system.actor_count()),
      bound_hit(system.bounds().size()),
      inert(system.actor_count(), [this](ActorId actor, Id state, Id input) {
        return changes_nothing(actor, state, input);
      }) {
  SIM_ASSERT(properties.size() <= kPropertiesMax && links.size() <= kLinksMax);
  for (LinkId id = 0; id < system.link_count(); ++id) {
    const LinkSpec& link = system.spec().links[id];
    shares[link_component(id)].push_back(share_of(link_component(id), {}));
    links_into[index(link.to)].push_back(id);
    receivers.push_back(link.to);
    class_names.push_back("delivery from " + system.name(link.from) + " to " +
                          system.name(link.to));
  }
  std::set<ActorId> watched_set;
  for (const FaultRule& rule : system.spec().faults) {
    if (rule.window) watched_set.insert(rule.window->actor);
    if (rule.kind == FaultKind::stop) watched_set.insert(rule.actors.begin(), rule.actors.end());
  }
  watched.assign(watched_set.begin(), watched_set.end());
}

Id SystemTables::enter(ActorId actor, Id state) {
  ActorTable& table = actors[index(actor)];
  std::vector<Fingerprint>& known = shares[state_component(actor)];
  if (known.size() <= state) {
    known.resize(state + 1);
    table.near.resize(state + 1);
    table.near_menus.resize(state + 1);
  }
  if (known[state] != 0) return state;
  const LocalState& local = behaviour->state(actor, state);
  known[state] = share_of(state_component(actor), local.bytes);
  ++table.states;
  some_busy = some_busy || local.busy;
  entered(actor, state);
  return state;
}

Id SystemTables::number(const Environment& environment) {
  const std::string bytes = canonical_bytes(environment);
  const auto [at, fresh] = environment_ids.try_emplace(bytes, static_cast<Id>(environments.size()));
  if (!fresh) return at->second;
  EnvironmentInfo info;
  info.environment = environment;
  const std::size_t n = system.actor_count();
  for (const LinkSpec& link : system.spec().links) {
    info.receives.push_back(system.gives(environment, link));
    info.connected.push_back(system.takes(environment, link));
  }
  for (std::size_t pair = 0; pair < n * n; ++pair) {
    info.reachable.push_back(system.reachable(environment,
                                              ActorId{static_cast<std::uint8_t>(pair / n)},
                                              ActorId{static_cast<std::uint8_t>(pair % n)}));
  }
  shares[0].push_back(share_of(0, bytes));
  environments.push_back(std::move(info));
  return at->second;
}

Id SystemTables::number(LinkId link, const std::vector<Id>& items) {
  LinkTable& table = links[link];
  if (const auto found = table.content_ids.find(items); found != table.content_ids.end()) {
    return found->second;
  }
  // Hash the encoded messages rather than their Ids, which depend on discovery order.
  Encoder out;
  std::uint16_t room_taken = 0;
  for (const Id item : items) {
    const Message& message = behaviour->message_in(receivers[link], item);
    if (message.takes_room()) ++room_taken;
    encode(out, canonical_message(message));
  }
  const Id popped = number(link, {items.begin() + 1, items.end()});
  const auto id = static_cast<Id>(table.contents.size());
  std::vector<Fingerprint>& known = shares[link_component(link)];
  known.push_back(share_of(link_component(link), out.str()));
  table.contents.push_back({.head = items.front(),
                            .popped = popped,
                            .shift = known[id] ^ known[popped],
                            .room_taken = room_taken,
                            .size = static_cast<std::uint16_t>(items.size()),
                            .items = items});
  table.content_ids.emplace(items, id);
  return id;
}

std::uint16_t SystemTables::fairness_of(Action action) {
  const auto [at, fresh] =
      fairness_ids.try_emplace(action, static_cast<std::uint16_t>(class_names.size()));
  if (fresh) {
    class_names.push_back(action.kind() == ActionKind::step
                              ? "step of " + system.spec().names[action.a()]
                              : "recovery: " + system.describe_fault(action).what);
  }
  return at->second;
}

void SystemTables::compute_effect(ActorId actor, Id state, Id input) {
  ActorTable& table = actors[index(actor)];
  if (effect_of(table, state, input) != nullptr) return;
  Reaction reaction = taken_for(actor, state, input, behaviour->reaction(actor, state, input));
  ++computed;
  enter(actor, reaction.state);
  // A crash drops all messages in flight to the actor, so no message survives this edge.
  if (behaviour->input(actor, input).kind != Input::Kind::crash) {
    inert.led(actor, state, reaction.state);
  }
  const std::vector<Fingerprint>& known = shares[state_component(actor)];
  Effect effect{.state = reaction.state, .shift = known[state] ^ known[reaction.state]};
  if (!reaction.outputs.empty()) {
    effect.outputs = static_cast<Id>(table.outputs.size());
    table.outputs.push_back(std::move(reaction.outputs));
  }
  if (input < kNearInputs) {
    std::vector<Effect>& near = table.near[state];
    if (near.size() <= input) near.resize(input + 1);
    near[input] = effect;
  } else {
    table.far_ids.emplace(pair_key(state, input), static_cast<Id>(table.far.size()));
    table.far.push_back(effect);
  }
}

bool SystemTables::changes_nothing(ActorId actor, Id state, Id input) {
  ActorTable& table = actors[index(actor)];
  if (const Effect* const known = effect_of(table, state, input)) {
    return known->state == state && known->outputs == kUnknown;
  }
  const auto [at, fresh] = table.idle.try_emplace(pair_key(state, input), 0);
  if (fresh) at->second = is_idle(actor, state, input) ? 1 : 0;
  return at->second != 0;
}

Id SystemTables::menu_of(Id env, ActorId actor, Id state) const {
  const ActorTable& table = actors[index(actor)];
  if (env < kNearEnvironments) {
    const std::vector<Id>& menus = table.near_menus[state];
    return env < menus.size() ? menus[env] : kUnknown;
  }
  const auto found = table.menu_ids.find(pair_key(env, state));
  return found == table.menu_ids.end() ? kUnknown : found->second;
}

// A window on the caller's phase is evaluated here, because the action set is keyed by the caller's
// local state. A window on another actor's phase is evaluated during expansion.
std::vector<LostReply> SystemTables::ways_to_lose_reply(ActorId caller, std::uint32_t phase,
                                                        const Environment& after) {
  std::vector<LostReply> ways;
  for (std::size_t rule = 0; rule < system.spec().faults.size(); ++rule) {
    const FaultRule& r = system.spec().faults[rule];
    if (!system.loses_replies_of(caller, rule) || after.spent[rule] >= r.at_most) continue;
    const bool of_another = r.window && r.window->actor != caller;
    if (r.window && !of_another && !r.window->open(phase)) continue;
    Environment lost = after;
    ++lost.spent[rule];
    ways.push_back({number(lost), of_another ? &*r.window : nullptr});
    if (!of_another) break;
  }
  return ways;
}

Id SystemTables::env_lost(const MenuItem& step, std::span<const std::uint32_t> state) const {
  for (const LostReply& way : step.lost) {
    if (way.window == nullptr) return way.env;
    const ActorId actor = way.window->actor;
    if (way.window->open(behaviour->state(actor, state[state_component(actor)]).phase)) {
      return way.env;
    }
  }
  return kUnknown;
}

void SystemTables::compute_menu(Id env, ActorId actor, Id state) {
  if (menu_of(env, actor, state) != kUnknown) return;
  const Environment environment = environments[env].environment;
  const LocalState& local = behaviour->state(actor, state);
  std::vector<MenuItem> menu;
  const std::size_t rules = system.spec().faults.size();
  const std::vector<StepBudget>& budgets = system.spec().step_budgets;
  for (std::size_t i = 0; i < local.steps.size(); ++i) {
    const EnabledStep& step = local.steps[i];
    if (step.budget < budgets.size() &&
        environment.steps_spent[step.budget] >= budgets[step.budget].at_most) {
      bound_hit[rules + step.budget] = true;
    }
    if (!system.grants(environment, actor, step)) continue;
    MenuItem item;
    item.code = step.code;
    item.input = local.step_inputs[i];
    if (needs_room(step.guard)) {
      item.room = system.link(actor, step.peer, step.stream);
      if (item.room == kNoLink) continue;
    }
    Environment after = environment;
    if (step.budget != kNoBudget) ++after.steps_spent[step.budget];
    item.env = number(after);
    if (step.guard == Guard::reachable) item.lost = ways_to_lose_reply(actor, local.phase, after);
    if (step.fair) {
      const auto who = static_cast<std::uint32_t>(index(actor));
      item.fairness = fairness_of(Action::make(ActionKind::step, who, step.code));
    }
    menu.push_back(item);
  }
  ActorTable& table = actors[index(actor)];
  const auto id = static_cast<Id>(table.menus.size());
  if (env < kNearEnvironments) {
    std::vector<Id>& menus = table.near_menus[state];
    if (menus.size() <= env) menus.resize(env + 1, kUnknown);
    menus[env] = id;
  } else {
    table.menu_ids.emplace(pair_key(env, state), id);
  }
  table.menus.push_back({env, state, std::move(menu)});
}

void SystemTables::compute_plan(ActorId actor, Id number, Id item) {
  ActorTable& table = actors[index(actor)];
  Menu& menu = table.menus[number];
  MenuItem& step = menu.items[item];
  compute_effect(actor, menu.state, step.input);
  const Effect& effect = *effect_of(table, menu.state, step.input);
  step.state = effect.state;
  step.shift = effect.shift ^ shares[0][menu.env] ^ shares[0][step.env];
  step.plan = step.lost.empty() ? MenuItem::Plan::simple : MenuItem::Plan::general;
  if (effect.outputs == kUnknown) return;
  const std::vector<NumberedOutput>& outputs = table.outputs[effect.outputs];
  if (outputs.size() > 1 || outputs[0].kind != Output::Kind::send) {
    step.plan = MenuItem::Plan::general;
  } else if (environments[step.env].connected[outputs[0].link]) {
    step.send = outputs[0].link;
    step.message = outputs[0].input;
    step.only_sends = step.env == menu.env && step.state == menu.state && step.send == step.room;
  }
}

void SystemTables::compute_faults(std::span<const std::uint32_t> state) {
  const std::uint64_t key = fault_key(state);
  if (fault_ids.contains(key)) return;
  const Environment environment = environments[state[0]].environment;
  const auto local = [&](ActorId a) -> const LocalState& {
    return behaviour->state(a, state[state_component(a)]);
  };
  const auto phase = [&](ActorId a) { return local(a).phase; };
  const auto can_stop = [&](ActorId a) { return local(a).can_stop; };
  std::vector<Action> possible;
  system.faults_possible(environment, phase, can_stop, possible);
  for (std::size_t rule = 0; rule < system.spec().faults.size(); ++rule) {
    const bool spent = environment.spent[rule] >= system.spec().faults[rule].at_most;
    const bool lose = system.spec().faults[rule].kind == FaultKind::lose_reply;
    if (spent && (lose || system.rule_has_target(environment, rule, can_stop))) {
      bound_hit[rule] = true;
    }
  }
  std::vector<FaultItem> menu;
  for (const Action action : possible) {
    if (leaves_out(action, state)) continue;
    FaultItem item;
    item.action = action;
    Environment after = environment;
    item.effect = system.apply_fault(after, action);
    item.env = number(after);
    if (action.kind() == ActionKind::mending) item.fairness = fairness_of(action);
    const auto befalls = [&](ActorId actor, Input::Kind kind, std::uint32_t source) {
      if (actor == kNoActor) return;
      item.actor = actor;
      item.input = behaviour->number(actor, {kind, source, kUnknown});
    };
    befalls(item.effect.crashed, Input::Kind::crash, static_cast<std::uint32_t>(item.effect.crash));
    befalls(item.effect.restarted, Input::Kind::restart, 0);
    befalls(item.effect.stopped, Input::Kind::stop, 0);
    menu.push_back(std::move(item));
  }
  fault_ids.emplace(key, static_cast<Id>(fault_menus.size()));
  fault_menus.push_back(std::move(menu));
}

Id SystemTables::content_with(LinkId link, Id content, Id input) {
  const LinkSpec& spec = system.spec().links[link];
  std::vector<Id> items = links[link].contents[content].items;
  if (spec.coalesce && !items.empty() && items.back() == input) return content;
  if (items.size() >= spec.capacity) {
    bound_hit.back() = true;
    return content;
  }
  items.push_back(input);
  return number(link, items);
}

void SystemTables::compute_push(LinkId link, Id content, Id input) {
  LinkTable& table = links[link];
  const Id result = content_with(link, content, input);
  table.pushed.emplace(pair_key(content, input), result);
  if (content != 0) return;
  const std::vector<Fingerprint>& known = shares[link_component(link)];
  if (table.alone.size() <= input) table.alone.resize(input + 1);
  table.alone[input] = {result, known[0] ^ known[result]};
}

void SystemTables::compute_filter(LinkId link, Id content, Id state) {
  std::vector<Id> kept;
  for (const Id item : links[link].contents[content].items) {
    if (!inert.drops(receivers[link], state, item)) kept.push_back(item);
  }
  const Id left = number(link, kept);
  links[link].filtered.insert_or_assign(pair_key(content, state), left);
}

void SystemTables::begin_round() {
  inert.begin_round();
  for (LinkTable& table : links) table.filtered.clear();
}

std::uint64_t SystemTables::fault_key(std::span<const std::uint32_t> state) const {
  std::uint64_t key = shares[0][state[0]];
  for (const ActorId id : watched) {
    key ^= shares[state_component(id)][state[state_component(id)]];
  }
  return key;
}

std::uint64_t SystemTables::check_key(std::span<const std::uint32_t> state) const {
  std::uint64_t key = 0;
  for (std::size_t c = 0; c < first_link; ++c) key ^= shares[c][state[c]];
  return key;
}

bool SystemTables::ignores(ActorId actor, Id state, LinkId link) const {
  const LocalState& local = behaviour->state(actor, state);
  return local.busy && std::ranges::find(local.heard, link) == local.heard.end();
}

void SystemTables::compute(const Miss& miss, std::span<const std::uint32_t> state) {
  note(miss, state);
  switch (miss.kind) {
    case Miss::Kind::begin_round:
      begin_round();
      break;
    case Miss::Kind::effect:
      compute_effect(miss.actor, miss.a, miss.b);
      break;
    case Miss::Kind::plan:
      compute_plan(miss.actor, miss.a, miss.b);
      break;
    case Miss::Kind::menu:
      compute_menu(miss.a, miss.actor, miss.b);
      break;
    case Miss::Kind::faults:
      compute_faults(state);
      break;
    case Miss::Kind::push:
      compute_push(miss.link, miss.a, miss.b);
      break;
    case Miss::Kind::filter:
      compute_filter(miss.link, miss.a, miss.b);
      break;
    case Miss::Kind::check:
      checks.emplace(check_key(state), bits_of(state));
      break;
    default:
      break;
  }
}

// Property evaluation.

PropertyBits SystemTables::bits_of(std::span<const std::uint32_t> state) const {
  const StateView seen = view(state);
  PropertyBits bits = 0;
  for (std::size_t p = 0; p < properties.size(); ++p) {
    if (properties[p].holds(seen)) bits |= PropertyBits{1} << p;
    if (properties[p].modality == Modality::leads_to && properties[p].then(seen)) {
      bits |= PropertyBits{1} << (32 + p);
    }
  }
  return bits;
}

const Actor& StateView::actor(ActorId id) const {
  return *tables_.behaviour->state(id, state_[tables_.state_component(id)]).actor;
}
const Environment& StateView::environment() const {
  return tables_.environments[state_[0]].environment;
}
const System& StateView::system() const { return tables_.system; }

}  // namespace slotlab::sim
