// Interning and cache miss handling. All non-const functions require the tables' exclusive lock.
#include "sim/statespace/system_tables.h"

#include <cstring>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::sim {

namespace {

// Hashes a component's canonical encoding, using the component index as the seed.
Fingerprint hash_component(std::size_t component, std::string_view bytes) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), component);
}

}  // namespace

SystemTables::SystemTables(std::shared_ptr<const System> model, std::vector<Property> p,
                           SystemSpaceOptions o)
    : cache(std::move(model)),
      system(*cache.system_ptr()),
      properties(std::move(p)),
      options(o),
      first_link(1 + system.actor_count()),
      width(first_link + system.link_count()),
      component_hashes(width),
      actors(system.actor_count()),
      links(system.link_count()),
      links_into(system.actor_count()),
      links_from(system.actor_count()),
      bound_hit(system.bounds().size()),
      inert(system.actor_count(),
            [this](ActorId actor, Id state, Id input) { return is_no_op(actor, state, input); }) {
  SIM_ASSERT(properties.size() <= kMaxProperties);
  for (LinkId id = 0; id < system.link_count(); ++id) {
    const LinkSpec& link = system.spec().links[id];
    component_hashes[link_component(id)].push_back(hash_component(link_component(id), {}));
    links_into[index(link.to)].push_back(id);
    links_from[index(link.from)].push_back(id);
    receivers.push_back(link.to);
  }
  for (const FaultRule& rule : system.spec().faults) {
    if (rule.window) append_if_absent(fault_dependencies, rule.window->actor);
    if (rule.kind != FaultKind::abort) continue;
    for (const ActorId actor : rule.actors) append_if_absent(fault_dependencies, actor);
  }
}

Id SystemTables::register_state(ActorId actor, Id state) {
  ActorTable& table = actors[index(actor)];
  std::vector<Fingerprint>& hashes = component_hashes[state_component(actor)];
  if (hashes.size() <= state) {
    hashes.resize(state + 1);
    table.rows.resize(state + 1);
    table.dense_action_sets.resize(state + 1);
  }
  if (hashes[state] != 0) return state;
  const LocalState& local = cache.state(actor, state);
  hashes[state] = hash_component(state_component(actor), local.bytes);
  ++table.states;
  any_blocked = any_blocked || local.blocked;
  return state;
}

Id SystemTables::intern(const Environment& environment) {
  const std::string bytes = canonical_bytes(environment);
  const auto [it, inserted] =
      environment_ids.try_emplace(bytes, static_cast<Id>(environments.size()));
  if (!inserted) return it->second;
  EnvironmentInfo info;
  info.environment = environment;
  const std::size_t n = system.actor_count();
  for (const LinkSpec& link : system.spec().links) {
    info.can_deliver.push_back(system.can_deliver(environment, link));
    info.can_enqueue.push_back(system.can_enqueue(environment, link));
  }
  for (std::size_t pair = 0; pair < n * n; ++pair) {
    info.reachable.push_back(system.is_reachable(environment, static_cast<ActorId>(pair / n),
                                                 static_cast<ActorId>(pair % n)));
  }
  component_hashes[0].push_back(hash_component(0, bytes));
  environments.push_back(std::move(info));
  return it->second;
}

Id SystemTables::intern(LinkId link, const std::vector<Id>& items) {
  LinkTable& table = links[link];
  if (const Id* known = find_or_null(table.channel_ids, items)) return *known;
  // Hash the encoded messages rather than their Ids, which depend on discovery order.
  Encoder out;
  std::uint16_t in_flight = 0;
  for (const Id item : items) {
    const Message& message = cache.input_message(receivers[link], item);
    if (message.uses_capacity()) ++in_flight;
    out.nest([&] { encode_message(out, message); });
  }
  const Id popped = intern(link, {items.begin() + 1, items.end()});
  const auto id = static_cast<Id>(table.channel_states.size());
  std::vector<Fingerprint>& hashes = component_hashes[link_component(link)];
  hashes.push_back(hash_component(link_component(link), out.view()));
  table.channel_states.push_back({.head = items.front(),
                                  .popped = popped,
                                  .delta = hashes[id] ^ hashes[popped],
                                  .in_flight = in_flight,
                                  .size = static_cast<std::uint16_t>(items.size()),
                                  .items = items});
  table.channel_ids.emplace(items, id);
  return id;
}

Id SystemTables::intern(ActorId actor, const Actor& value) {
  return register_state(actor, cache.intern(actor, value));
}

Id SystemTables::intern_messages(LinkId link, std::span<const MessagePtr> messages) {
  return intern(link, map_to_vector(messages, [&](const MessagePtr& message) {
                  return cache.intern(receivers[link],
                                      {ActorInput::Kind::delivery, link, cache.intern(message)});
                }));
}

std::uint16_t SystemTables::intern_fairness_class(Action action) {
  const auto next = static_cast<std::uint16_t>(links.size() + fairness_ids.size());
  return fairness_ids.try_emplace(action.bits, next).first->second;
}

void SystemTables::compute_transition(ActorId actor, Id state, Id input) {
  ActorTable& table = actors[index(actor)];
  if (find_transition(actor, state, input) != nullptr) return;
  const InputWatch watch;
  LocalTransition transition = cache.compute_transition(actor, state, input);
  ++computed;
  register_state(actor, transition.state);
  // A crash drops all messages in flight to the actor, so no message survives this edge.
  if (options.drop_inert && cache.input(actor, input).kind != ActorInput::Kind::crash) {
    inert.add_edge(actor, state, transition.state);
  }
  // The watch has seen the steps of the next state only if that is new.
  const OpenInputs open_inputs = watch.inputs() | cache.state(actor, transition.state).open_inputs;
  InputWatch::note_read(open_inputs);
  CompactTransition compact{.input = input, .state = transition.state, .open_inputs = open_inputs};
  if (!transition.outputs.empty()) {
    compact.outputs = static_cast<Id>(table.outputs.size());
    table.outputs.push_back(std::move(transition.outputs));
  }
  table.rows[state].add(compact);
}

bool SystemTables::is_no_op(ActorId actor, Id state, Id input) {
  ActorTable& table = actors[index(actor)];
  if (const CompactTransition* const cached = find_transition(actor, state, input)) {
    return cached->state == state && cached->outputs == kUnknown;
  }
  const auto [it, inserted] = table.no_ops.try_emplace(pair_key(state, input), 0);
  if (inserted) it->second = cache.is_no_op(actor, state, input) ? 1 : 0;
  return it->second != 0;
}

Id SystemTables::find_enabled_actions(Id env, ActorId actor, Id state) const {
  const ActorTable& table = actors[index(actor)];
  if (env < kDenseEnvironments) {
    const std::vector<Id>& action_sets = table.dense_action_sets[state];
    return env < action_sets.size() ? action_sets[env] : kUnknown;
  }
  return find_or_default(table.action_set_ids, pair_key(env, state), kUnknown);
}

// A window on the caller's phase is evaluated here, because the action set is keyed by the caller's
// local state. A window on another actor's phase is evaluated during expansion.
std::vector<DroppedReply> SystemTables::list_dropped_replies(ActorId caller, std::uint32_t phase,
                                                             Id next_env) {
  std::vector<DroppedReply> variants;
  for (std::size_t rule = 0; rule < system.spec().faults.size(); ++rule) {
    const FaultRule& r = system.spec().faults[rule];
    const Environment& after = environments[next_env].environment;
    if (!system.drops_replies_to(caller, rule) || after.faults_used[rule] >= r.max_count) continue;
    const bool is_foreign_window = r.window && r.window->actor != caller;
    if (r.window && !is_foreign_window && !r.window->contains(phase)) continue;
    Environment dropped = after;
    ++dropped.faults_used[rule];
    variants.push_back({intern(dropped), is_foreign_window ? &*r.window : nullptr});
    if (!is_foreign_window) break;
  }
  return variants;
}

Id SystemTables::find_dropped_reply_env(const EnabledAction& step,
                                        std::span<const std::uint32_t> state) const {
  for (const DroppedReply& variant : step.dropped_replies) {
    if (variant.window == nullptr) return variant.env;
    const ActorId actor = variant.window->actor;
    if (variant.window->contains(cache.state(actor, state[state_component(actor)]).phase)) {
      return variant.env;
    }
  }
  return kUnknown;
}

void SystemTables::compute_enabled_actions(Id env, ActorId actor, Id state) {
  if (find_enabled_actions(env, actor, state) != kUnknown) return;
  const LocalState& local = cache.state(actor, state);
  std::vector<EnabledAction> action_set;
  action_set.reserve(local.steps.size());
  const std::size_t rules = system.spec().faults.size();
  const std::vector<StepBudget>& budgets = system.spec().step_budgets;
  for (std::size_t i = 0; i < local.steps.size(); ++i) {
    const EnabledStep& step = local.steps[i];
    const Environment& environment = environments[env].environment;  // until the next intern()
    if (step.budget < budgets.size() &&
        environment.steps_used[step.budget] >= budgets[step.budget].max_count) {
      bound_hit[rules + step.budget] = true;
    }
    if (!system.permits_step(environment, actor, step)) continue;
    EnabledAction item{.code = step.code, .input = local.step_inputs[i], .env = env};
    if (needs_capacity(step.guard)) {
      item.required_link = system.link(actor, step.peer, step.stream);
      if (item.required_link == kNoLink) continue;
    }
    if (step.budget != kNoBudget) {
      Environment after = environment;
      ++after.steps_used[step.budget];
      item.env = intern(after);
    }
    if (step.guard == Guard::reachable)
      item.dropped_replies = list_dropped_replies(actor, local.phase, item.env);
    if (step.fair) item.fairness = intern_fairness_class(make_step_action(actor, step.code));
    action_set.push_back(std::move(item));
  }
  ActorTable& table = actors[index(actor)];
  const auto id = static_cast<Id>(table.action_sets.size());
  if (env < kDenseEnvironments) {
    std::vector<Id>& action_sets = table.dense_action_sets[state];
    if (action_sets.size() <= env) action_sets.resize(env + 1, kUnknown);
    action_sets[env] = id;
  } else {
    table.action_set_ids.emplace(pair_key(env, state), id);
  }
  table.action_sets.push_back({env, state, std::move(action_set)});
}

void SystemTables::compute_fast_path(ActorId actor, Id action_set_id, Id item) {
  ActorTable& table = actors[index(actor)];
  EnabledActions& action_set = table.action_sets[action_set_id];
  EnabledAction& step = action_set.items[item];
  compute_transition(actor, action_set.state, step.input);
  const CompactTransition& transition = *find_transition(actor, action_set.state, step.input);
  step.state = transition.state;
  step.open_inputs = transition.open_inputs;
  step.delta = compute_delta(state_component(actor), action_set.state, step.state) ^
               compute_delta(0, action_set.env, step.env);
  step.path =
      step.dropped_replies.empty() ? EnabledAction::Path::fast : EnabledAction::Path::general;
  if (transition.outputs == kUnknown) return;
  const std::vector<InternedOutput>& outputs = table.outputs[transition.outputs];
  if (outputs.size() > 1 || outputs[0].kind != Output::Kind::send) {
    step.path = EnabledAction::Path::general;
  } else if (environments[step.env].can_enqueue[outputs[0].link]) {
    step.send = outputs[0].link;
    step.message = outputs[0].input;
  }
}

void SystemTables::compute_faults(std::span<const std::uint32_t> state) {
  const std::uint64_t key = fault_key(state);
  if (fault_ids.contains(key)) return;
  const Environment environment = environments[state[0]].environment;
  const auto local = [&](ActorId a) -> const LocalState& {
    return cache.state(a, state[state_component(a)]);
  };
  const auto phase = [&](ActorId a) { return local(a).phase; };
  const auto can_abort = [&](ActorId a) { return local(a).can_abort; };
  std::vector<Action> enabled;
  system.append_enabled_faults(environment, phase, can_abort, enabled);
  for (std::size_t rule = 0; rule < system.spec().faults.size(); ++rule) {
    const bool exhausted = environment.faults_used[rule] >= system.spec().faults[rule].max_count;
    const bool drops_reply = system.spec().faults[rule].kind == FaultKind::drop_reply;
    if (exhausted && (drops_reply || system.rule_has_target(environment, rule, can_abort))) {
      bound_hit[rule] = true;
    }
  }
  std::vector<EnabledFault> faults;
  for (const Action action : enabled) {
    Environment after = environment;
    EnabledFault item{.action = action, .effect = system.apply_fault(after, action)};
    item.env = intern(after);
    if (action.kind() == ActionKind::recovery) item.fairness = intern_fairness_class(action);
    const auto set_input = [&](ActorId actor, ActorInput::Kind kind, std::uint32_t source,
                               Id message = kUnknown) {
      if (actor == kNoActor) return;
      item.inputs.emplace_back(actor, cache.intern(actor, {kind, source, message}));
    };
    for (const ActorId crashed : item.effect.crashed)
      set_input(crashed, ActorInput::Kind::crash, static_cast<std::uint32_t>(item.effect.crash));
    set_input(item.effect.restarted, ActorInput::Kind::restart, 0);
    set_input(item.effect.resumed, ActorInput::Kind::resume, 0);
    set_input(item.effect.aborted, ActorInput::Kind::abort, 0);
    if (item.effect.called != kNoActor) {
      set_input(item.effect.called, ActorInput::Kind::call, static_cast<std::uint32_t>(kNoActor),
                cache.intern(system.spec().faults[action.rule()].request));
    }
    faults.push_back(std::move(item));
  }
  fault_ids.emplace(key, static_cast<Id>(fault_sets.size()));
  fault_sets.push_back(std::move(faults));
}

Id SystemTables::enqueue(LinkId link, Id channel, Id input) {
  const LinkSpec& spec = system.spec().links[link];
  std::vector<Id> items = links[link].channel_states[channel].items;
  if (spec.coalesce && !items.empty() && items.back() == input) return channel;
  if (items.size() >= spec.capacity) {
    bound_hit.back() = true;
    return channel;
  }
  items.push_back(input);
  return intern(link, items);
}

void SystemTables::compute_push(LinkId link, Id channel, Id input) {
  const Id result = enqueue(link, channel, input);
  if (channel != 0) {
    links[link].pushed.emplace(pair_key(channel, input), result);
    return;
  }
  std::vector<SingletonChannel>& singletons = actors[index(receivers[link])].singletons;
  if (singletons.size() <= input) singletons.resize(input + 1);
  singletons[input] = {result, compute_delta(link_component(link), 0, result)};
}

void SystemTables::compute_filter(LinkId link, Id channel, Id state) {
  std::vector<Id> kept;
  for (const Id item : links[link].channel_states[channel].items) {
    if (!inert.try_drop(receivers[link], state, item)) kept.push_back(item);
  }
  const Id remaining = intern(link, kept);
  links[link].filtered.insert_or_assign(pair_key(channel, state), remaining);
}

void SystemTables::begin_round() {
  inert.begin_round();
  for (LinkTable& table : links) table.filtered.clear();
}

std::uint64_t SystemTables::fault_key(std::span<const std::uint32_t> state) const {
  std::uint64_t key = component_hashes[0][state[0]];
  for (const ActorId id : fault_dependencies) {
    key ^= component_hashes[state_component(id)][state[state_component(id)]];
  }
  return key;
}

std::uint64_t SystemTables::check_key(std::span<const std::uint32_t> state) const {
  std::uint64_t key = 0;
  for (std::size_t c = 0; c < first_link; ++c) key ^= component_hashes[c][state[c]];
  return key;
}

bool SystemTables::is_blocked_on_link(ActorId actor, Id state, LinkId link) const {
  const LocalState& local = cache.state(actor, state);
  return local.blocked && !contains(local.accepted_links, link);
}

void SystemTables::compute(const CacheMiss& miss, std::span<const std::uint32_t> state) {
  switch (miss.kind) {
    case CacheMiss::Kind::transition:
      return compute_transition(miss.actor, miss.a, miss.b);
    case CacheMiss::Kind::fast_path:
      return compute_fast_path(miss.actor, miss.a, miss.b);
    case CacheMiss::Kind::enabled_actions:
      return compute_enabled_actions(miss.a, miss.actor, miss.b);
    case CacheMiss::Kind::faults:
      return compute_faults(state);
    case CacheMiss::Kind::push:
      return compute_push(miss.link, miss.a, miss.b);
    case CacheMiss::Kind::filter:
      return compute_filter(miss.link, miss.a, miss.b);
  }
}

// The encoding is a sequence of 32-bit words: the five members of the miss, followed by the global
// state for a `faults` miss, which depends on it.
std::string SystemTables::encode_miss(const CacheMiss& miss,
                                      std::span<const std::uint32_t> state) const {
  std::vector<std::uint32_t> words = {static_cast<std::uint32_t>(miss.kind),
                                      static_cast<std::uint32_t>(miss.actor), miss.a, miss.b,
                                      miss.link};
  if (miss.kind == CacheMiss::Kind::faults) append_range(words, state);
  return {reinterpret_cast<const char*>(words.data()), words.size() * sizeof(std::uint32_t)};
}

void SystemTables::compute_encoded_miss(std::string_view encoded) {
  constexpr std::size_t kMissWords = 5;
  std::vector<std::uint32_t> words(kMissWords + width);
  SIM_ASSERT(encoded.size() == kMissWords * sizeof(std::uint32_t) ||
                 encoded.size() == words.size() * sizeof(std::uint32_t),
             "received a malformed cache miss from another rank");
  std::memcpy(words.data(), encoded.data(), encoded.size());
  compute({static_cast<CacheMiss::Kind>(words[0]), static_cast<ActorId>(words[1]), words[2],
           words[3], words[4]},
          std::span(words).subspan(kMissWords));
}

PropertyBits SystemTables::evaluate_properties(std::span<const std::uint32_t> state) const {
  const StateView state_view(*this, state);
  PropertyBits bits = 0;
  for (std::size_t p = 0; p < properties.size(); ++p) {
    if (properties[p].holds(state_view)) bits |= PropertyBits{1} << p;
    if (properties[p].modality == Modality::leads_to && properties[p].then(state_view)) {
      bits |= PropertyBits{1} << (kMaxProperties + p);
    }
  }
  return bits;
}

}  // namespace slotlab::sim
