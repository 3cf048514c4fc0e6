#include "sim/system/system.h"

#include <stdexcept>

#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/system/fault_kinds.h"

namespace slotlab::sim {

namespace {

void require_in_spec(bool condition, const char* message) {
  if (!condition) throw std::invalid_argument(std::string("system: ") + message);
}

// Pluralizes the noun before the first preposition: "crash of B" becomes "crashes of B".
std::string pluralize_phrase(std::string phrase) {
  std::size_t end = phrase.size();
  for (const char* preposition : {" of ", " to ", " in ", " from ", " between "}) {
    end = std::min(end, phrase.find(preposition));
  }
  const std::string noun = phrase.substr(0, end);
  if (noun.ends_with("sh") || noun.ends_with("ss")) return phrase.insert(end, "es");
  if (noun.ends_with("ly")) return phrase.replace(end - 1, 1, "ies");
  return noun.empty() || noun.ends_with('s') ? phrase : phrase.insert(end, "s");
}

std::string format_bound_name(std::uint64_t n, const std::string& unit) {
  return std::to_string(n) + " " + (n == 1 ? unit : pluralize_phrase(unit));
}

}  // namespace

System::System(SystemSpec spec) : spec_(std::move(spec)) {
  const std::size_t actors = spec_.actors.size();
  require_in_spec(actors > 0 && actors < 254, "expected 1 to 253 actors");
  require_in_spec(spec_.names.size() == actors, "every actor needs one name");
  for (const LinkSpec& link : spec_.links) {
    require_in_spec(index(link.from) < actors && index(link.to) < actors && link.from != link.to,
                    "a link must connect two different actors");
    require_in_spec(link.capacity >= 1 && link.capacity >= link.max_in_flight,
                    "link capacity must be at least 1 and at least max_in_flight");
    streams_ = std::max(streams_, std::size_t{link.stream} + 1);
  }
  link_index_.assign(actors * actors * streams_, kNoLink);
  for (LinkId id = 0; id < spec_.links.size(); ++id) {
    const LinkSpec& link = spec_.links[id];
    LinkId& slot =
        link_index_[(index(link.from) * actors + index(link.to)) * streams_ + link.stream];
    require_in_spec(slot == kNoLink, "two links share one (from, to, stream)");
    slot = id;
  }
  require_in_spec(spec_.faults.size() < 200 && spec_.step_budgets.size() < 200,
                  "expected fewer than 200 fault rules and fewer than 200 step budgets");
  for (const FaultRule& rule : spec_.faults) {
    require_in_spec(is_modelled(rule.kind), "this kind of fault applies only to real programs");
    require_in_spec(rule.max_count < 255, "max_count of a fault rule must be at most 254");
    require_in_spec(find_fault_handler(rule.kind).targets_links
                        ? !rule.pairs.empty()
                        : !rule.actors.empty() || !rule.groups.empty(),
                    "a fault needs a target");
    require_in_spec(rule.kind != FaultKind::pause || rule.recovers, "a pause must allow recovery");
    std::vector<ActorId> targets = rule.actors;
    for (const std::vector<ActorId>& group : rule.groups) {
      require_in_spec(!group.empty() && find_fault_handler(rule.kind).changes_status(),
                      "a group needs an actor, and a crash or a pause");
      append_range(targets, group);
    }
    for (const ActorId target : targets) {
      require_in_spec(index(target) < actors, "a fault targets an unknown actor");
    }
    for (const auto& [x, y] : rule.pairs) {
      require_in_spec(index(x) < actors && index(y) < actors,
                      "a partition targets an unknown actor");
    }
    require_in_spec(!rule.window || index(rule.window->actor) < actors,
                    "a fault window refers to an unknown actor");
  }
}

LinkId System::link(ActorId from, ActorId to, std::uint8_t stream) const {
  if (stream >= streams_) return kNoLink;
  return link_index_[(index(from) * actor_count() + index(to)) * streams_ + stream];
}

const Actor& System::initial_actor(ActorId id) const {
  const auto& actor = spec_.actors[index(id)];
  if (!actor) throw std::invalid_argument("system: " + name(id) + " has no initial state");
  return *actor;
}

Environment System::initial_environment() const {
  return {.status = std::vector(actor_count(), Status::up),
          .link_status = std::vector(actor_count() * actor_count(), LinkStatus::open),
          .faults_used = std::vector<std::uint8_t>(spec_.faults.size()),
          .steps_used = std::vector<std::uint8_t>(spec_.step_budgets.size())};
}

bool System::permits_step(const Environment& env, ActorId actor, const EnabledStep& enabled) const {
  if (!is_up(env, actor)) return false;
  if (enabled.budget != kNoBudget &&
      (enabled.budget >= spec_.step_budgets.size() ||
       env.steps_used[enabled.budget] >= spec_.step_budgets[enabled.budget].max_count)) {
    return false;
  }
  switch (enabled.guard) {
    case Guard::none:
      return true;
    case Guard::can_send: {
      const LinkId id = link(actor, enabled.peer, enabled.stream);
      return id != kNoLink && can_enqueue(env, spec_.links[id]);
    }
    case Guard::can_connect:
      return is_connected(env, actor, enabled.peer) && is_connected(env, enabled.peer, actor);
    case Guard::reachable:
      return is_reachable(env, actor, enabled.peer) &&
             (enabled.also_reachable == kNoActor ||
              is_reachable(env, actor, enabled.also_reachable));
    case Guard::unreachable:
      return !is_reachable(env, actor, enabled.peer);
    case Guard::dead:
      return !is_alive(env, enabled.peer);
    case Guard::partitioned:
      return !is_open(env, actor, enabled.peer) || !is_open(env, enabled.peer, actor);
    case Guard::unresponsive:
    case Guard::silent:  // See World::permits_step().
      return is_alive(env, enabled.peer) && !is_reachable(env, actor, enabled.peer);
  }
  return false;
}

bool System::is_rule_active(const Environment& env, std::size_t rule, const PhaseOf& phase) const {
  const FaultRule& r = spec_.faults[rule];
  return env.faults_used[rule] < r.max_count &&
         (!r.window || r.window->contains(phase(r.window->actor)));
}

void System::append_faults(const Environment& env, std::size_t rule, const CanAbort& can_abort,
                           std::vector<Action>& out) const {
  const FaultRule& r = spec_.faults[rule];
  const auto rule_index = static_cast<std::uint32_t>(rule);
  for (std::uint32_t t = 0; t < r.target_count(); ++t) {
    if (find_fault_handler(r.kind).can_inject({*this, r, t}, env, can_abort)) {
      out.push_back(Action::fault(r.kind, rule_index, t));
    }
  }
}

bool System::rule_has_target(const Environment& env, std::size_t rule,
                             const CanAbort& can_abort) const {
  std::vector<Action> found;
  append_faults(env, rule, can_abort, found);
  return !found.empty();
}

void System::append_enabled_faults(const Environment& env, const PhaseOf& phase,
                                   const CanAbort& can_abort, std::vector<Action>& out) const {
  for (std::size_t rule = 0; rule < spec_.faults.size(); ++rule) {
    if (is_rule_active(env, rule, phase)) append_faults(env, rule, can_abort, out);
  }
  for (std::uint32_t a = 0; a < actor_count(); ++a) {
    if (env.status[a] == Status::up) continue;
    for (std::size_t k = 0; k < kRuleFaultKindCount; ++k) {
      const FaultHandler& handler = find_fault_handler(static_cast<FaultKind>(k));
      if (env.status[a] == handler.resulting_status) {
        out.push_back(Action::recovery(handler.kind, 0, a));
      }
    }
  }
  for (std::uint32_t rule = 0; rule < spec_.faults.size(); ++rule) {
    const FaultRule& r = spec_.faults[rule];
    const auto can_recover = find_fault_handler(r.kind).can_recover;
    if (can_recover == nullptr || !r.recovers) continue;
    for (std::uint32_t t = 0; t < r.target_count(); ++t) {
      if (can_recover({*this, r, t}, env)) out.push_back(Action::recovery(r.kind, rule, t));
    }
  }
}

bool System::drops_replies_to(ActorId actor, std::size_t rule) const {
  const FaultRule& r = spec_.faults[rule];
  return r.kind == FaultKind::drop_reply && contains(r.actors, actor);
}

System::FaultEffect System::apply_fault(Environment& env, Action action) const {
  FaultEffect effect;
  const FaultHandler& handler = find_fault_handler(action.fault_kind());
  if (action.kind() == ActionKind::fault) {
    ++env.faults_used[action.rule()];
    handler.inject({*this, spec_.faults[action.rule()], action.b()}, env, effect);
  } else if (!handler.changes_status()) {
    handler.recover({*this, spec_.faults[action.rule()], action.b()}, env, effect);
  } else {
    (env.status[action.b()] == Status::down ? effect.restarted : effect.resumed) =
        static_cast<ActorId>(action.b());
    env.status[action.b()] = Status::up;
  }
  return effect;
}

std::vector<ActorId> System::find_affected_actors(Action action) const {
  const FaultHandler& handler = find_fault_handler(action.fault_kind());
  if (action.kind() == ActionKind::recovery && handler.changes_status()) {
    return {static_cast<ActorId>(action.b())};
  }
  const FaultRule& rule = spec_.faults[action.rule()];
  if (!handler.targets_links) {
    const std::span<const ActorId> targets = rule.target_actors(action.b());
    return {targets.begin(), targets.end()};
  }
  std::vector<ActorId> ends;
  for (const auto& [x, y] : rule.target_pairs(action.b())) {
    append_if_absent(ends, x);
    append_if_absent(ends, y);
  }
  return ends;
}

EventLabel System::describe_fault(Action action) const {
  const FaultHandler& handler = find_fault_handler(action.fault_kind());
  const bool recovery = action.kind() == ActionKind::recovery;
  if (recovery && handler.changes_status()) {
    const std::string& actor = spec_.names[action.b()];
    return {.description = actor + " " + std::string(handler.recovery_name) + "s",  // "A restarts"
            .id = {.kind = to_event_kind(handler.kind, true), .actor = actor}};
  }
  const FaultTarget target{*this, spec_.faults[action.rule()], action.b()};
  const EventId id = identify_fault_target(target, recovery);
  EventLabel label{
      .description = recovery ? handler.describe_recovery(target) : handler.describe(target),
      .id = id};
  // Several rules may allow the same fault, for example in different windows. They have separate
  // budgets and are distinct actions.
  std::uint32_t matches = 0;
  for (const FaultRule& rule : spec_.faults) {
    for (std::size_t t = 0; rule.kind == handler.kind && t < rule.target_count(); ++t) {
      const FaultTarget other{*this, rule, t};
      if (&rule == &target.rule && t == target.target) label.id.variant = matches;
      const bool may_match = handler.targets_links ? other.pairs()[0] == target.pairs()[0]
                                                   : other.actor() == target.actor();
      if (may_match && identify_fault_target(other, recovery) == id) ++matches;
    }
  }
  if (matches > 1) append_number(label.description += " (fault ", action.rule() + 1) += ')';
  return label;
}

EventId System::identify_delivery(LinkId link, const Process& receiver,
                                  const Message& message) const {
  const LinkSpec& spec = spec_.links[link];
  return {.kind = EventKind::deliver,
          .actor = name(spec.from),
          .peer = name(spec.to),
          .args = receiver.identify_message(message),
          .variant = spec.stream};
}

EventLabel System::describe_delivery(LinkId link, const Process& receiver,
                                     const Message& message) const {
  const LinkSpec& spec = spec_.links[link];
  std::string text = receiver.describe_message(message);
  if (spec.stream > 0) append_number(text += " (connection ", spec.stream + 1) += ')';
  return {.from = name(spec.from),
          .to = name(spec.to),
          .description = std::move(text),
          .id = identify_delivery(link, receiver, message)};
}

EventLabel System::describe_step(Action action, EventLabel step) const {
  step.id.actor = step.from = spec_.names[action.a()];
  step.id.peer = step.to;
  if (step.id.args.empty()) step.id.args.push_back(std::to_string(action.b()));
  if (action.kind() == ActionKind::drop_reply) {
    step.id.kind = EventKind::drop_reply;
    step.description += " (the reply is lost)";
  }
  return step;
}

std::vector<Bound> System::bounds() const {
  std::vector<Bound> bounds;
  const auto add_budget = [&](std::uint8_t max_count, const std::string& name) {
    bounds.push_back({.name = format_bound_name(max_count, name), .budget = {name, max_count}});
  };
  for (const FaultRule& rule : spec_.faults) add_budget(rule.max_count, rule.name);
  for (const StepBudget& budget : spec_.step_budgets) add_budget(budget.max_count, budget.name);
  if (!spec_.links.empty()) {
    // Report the minimum over all links.
    std::uint16_t max_in_flight = UINT16_MAX;
    std::uint32_t capacity = UINT32_MAX;
    for (const LinkSpec& link : spec_.links) {
      max_in_flight = std::min(max_in_flight, link.max_in_flight);
      capacity = std::min(capacity, link.capacity);
    }
    bounds.push_back(
        {format_bound_name(max_in_flight, "timer-triggered message in flight per link")});
    bounds.push_back({format_bound_name(capacity, "message of any kind per link")});
  }
  return bounds;
}

}  // namespace slotlab::sim
