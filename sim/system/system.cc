#include "sim/system/system.h"

#include <algorithm>
#include <stdexcept>

#include "sim/base/assert.h"
#include "sim/base/text.h"
#include "sim/system/fault_kinds.h"

namespace slotlab::sim {

namespace {

void require(bool condition, const std::string& what) {
  if (!condition) throw std::invalid_argument("system: " + what);
}

std::string count_of(std::uint64_t n, const std::string& what) {
  return std::to_string(n) + " " + what;
}

}  // namespace

System::System(SystemSpec spec) : spec_(std::move(spec)) {
  const std::size_t actors = spec_.actors.size();
  require(actors > 0 && actors < 254, "expected 1 to 253 actors");
  require(spec_.names.size() == actors, "every actor needs one name");
  require(spec_.initial_status.empty() || spec_.initial_status.size() == actors,
          "initial_status must be empty or have one entry per actor");
  for (const LinkSpec& link : spec_.links) {
    require(index(link.from) < actors && index(link.to) < actors && link.from != link.to,
            "a link must connect two different actors");
    require(link.capacity >= 1 && link.capacity >= link.room,
            "link capacity must be at least 1 and at least max_in_flight");
    require((!link.outlasts_cuts && !link.outlasts_sender) || !link.persistent,
            "a link that survives faults must not be persistent");
    streams_ = std::max(streams_, std::size_t{link.stream} + 1);
  }
  link_index_.assign(actors * actors * streams_, kNoLink);
  for (LinkId id = 0; id < spec_.links.size(); ++id) {
    const LinkSpec& link = spec_.links[id];
    LinkId& slot =
        link_index_[(index(link.from) * actors + index(link.to)) * streams_ + link.stream];
    require(slot == kNoLink, "two links share one (from, to, stream)");
    slot = id;
  }
  require(spec_.faults.size() < 200 && spec_.step_budgets.size() < 200, "expected fewer than 200 fault rules and fewer than 200 step budgets");
  for (const FaultRule& rule : spec_.faults) {
    require(rule.at_most < 255, "max_count of a fault rule must be at most 254");
    require(row_of(rule.kind).of_links ? !rule.pairs.empty() : !rule.actors.empty(),
            "a fault needs a target");
    require(rule.kind != FaultKind::pause || rule.mends, "a pause must allow recovery");
  }
}

LinkId System::link(ActorId from, ActorId to, std::uint8_t stream) const {
  if (stream >= streams_) return kNoLink;
  return link_index_[(index(from) * actor_count() + index(to)) * streams_ + stream];
}

Environment System::initial_environment() const {
  Environment env;
  env.status = spec_.initial_status;
  env.status.resize(actor_count(), Status::up);
  env.cut.resize(actor_count() * actor_count(), Cut::open);
  env.spent.resize(spec_.faults.size(), 0);
  env.steps_spent.resize(spec_.step_budgets.size(), 0);
  return env;
}

bool System::grants(const Environment& env, ActorId actor, const EnabledStep& enabled) const {
  if (!up(env, actor)) return false;
  if (enabled.budget != kNoBudget &&
      (enabled.budget >= spec_.step_budgets.size() ||
       env.steps_spent[enabled.budget] >= spec_.step_budgets[enabled.budget].at_most)) {
    return false;
  }
  switch (enabled.guard) {
    case Guard::nothing:
      return true;
    case Guard::room:
      return connected(env, actor, enabled.peer);
    case Guard::connects:
      return connected(env, actor, enabled.peer) && connected(env, enabled.peer, actor);
    case Guard::reachable:
      return reachable(env, actor, enabled.peer) &&
             (enabled.also_reachable == kNoActor || reachable(env, actor, enabled.also_reachable));
    case Guard::unreachable:
      return !reachable(env, actor, enabled.peer);
    case Guard::dead:
      return !alive(env, enabled.peer);
    case Guard::cut_off:
      return alive(env, enabled.peer) && !reachable(env, actor, enabled.peer);
  }
  return false;
}

bool System::rule_open(const Environment& env, std::size_t rule,
                       const std::function<std::uint32_t(ActorId)>& phase) const {
  const FaultRule& r = spec_.faults[rule];
  return env.spent[rule] < r.at_most && (!r.window || r.window->open(phase(r.window->actor)));
}

void System::append_faults(const Environment& env, std::size_t rule,
                           const std::function<bool(ActorId)>& can_stop,
                           std::vector<Action>& out) const {
  const FaultRule& r = spec_.faults[rule];
  const auto number = static_cast<std::uint32_t>(rule);
  for (std::uint32_t t = 0; t < r.targets(); ++t) {
    if (r.only && t != *r.only) continue;
    if (row_of(r.kind).possible({*this, r, t}, env, can_stop)) {
      out.push_back(Action::fault(r.kind, number, t));
    }
  }
}

bool System::rule_has_target(const Environment& env, std::size_t rule,
                             const std::function<bool(ActorId)>& can_stop) const {
  std::vector<Action> found;
  append_faults(env, rule, can_stop, found);
  return !found.empty();
}

void System::faults_possible(const Environment& env,
                             const std::function<std::uint32_t(ActorId)>& phase,
                             const std::function<bool(ActorId)>& can_stop,
                             std::vector<Action>& out) const {
  for (std::size_t rule = 0; rule < spec_.faults.size(); ++rule) {
    if (rule_open(env, rule, phase)) append_faults(env, rule, can_stop, out);
  }
  for (std::uint32_t a = 0; a < actor_count(); ++a) {
    for (std::size_t k = 0; k < kFaultKinds; ++k) {
      const FaultRow& row = row_of(static_cast<FaultKind>(k));
      if (env.status[a] != Status::up && env.status[a] == row.leaves) {
        out.push_back(Action::mending(row.kind, 0, a));
      }
    }
  }
  for (std::uint32_t rule = 0; rule < spec_.faults.size(); ++rule) {
    const FaultRule& r = spec_.faults[rule];
    for (std::uint32_t t = 0; !r.pairs.empty() && t < r.targets(); ++t) {
      if (links_broken({*this, r, t}, env)) out.push_back(Action::mending(r.kind, rule, t));
    }
  }
}

bool System::loses_replies_of(ActorId actor, std::size_t rule) const {
  const FaultRule& r = spec_.faults[rule];
  return r.kind == FaultKind::lose_reply &&
         std::find(r.actors.begin(), r.actors.end(), actor) != r.actors.end();
}

std::size_t System::lose_reply_rule(const Environment& env, ActorId actor,
                                    const std::function<std::uint32_t(ActorId)>& phase) const {
  for (std::size_t rule = 0; rule < spec_.faults.size(); ++rule) {
    if (loses_replies_of(actor, rule) && rule_open(env, rule, phase)) return rule;
  }
  return SIZE_MAX;
}

System::FaultEffect System::apply_fault(Environment& env, Action action) const {
  FaultEffect effect;
  const FaultRow& row = row_of(action.fault_kind());
  if (action.kind() == ActionKind::fault) {
    ++env.spent[action.rule()];
    row.strike({*this, spec_.faults[action.rule()], action.b()}, env, effect);
  } else if (row.of_links) {
    mend_links({*this, spec_.faults[action.rule()], action.b()}, env, effect);
  } else {
    if (env.status[action.b()] == Status::down) effect.restarted = struck(action).front();
    env.status[action.b()] = Status::up;
  }
  return effect;
}

std::vector<ActorId> System::struck(Action action) const {
  const bool of_links = row_of(action.fault_kind()).of_links;
  if (action.kind() == ActionKind::mending && !of_links) {
    return {ActorId{static_cast<std::uint8_t>(action.b())}};
  }
  const FaultRule& rule = spec_.faults[action.rule()];
  if (!of_links) return {rule.actors[action.b()]};
  std::vector<ActorId> ends;
  for (const auto& [x, y] : rule.pairs_of(action.b())) {
    for (const ActorId end : {x, y}) {
      if (std::ranges::find(ends, end) == ends.end()) ends.push_back(end);
    }
  }
  return ends;
}

Sentence System::describe_fault(Action action) const {
  const FaultRow& row = row_of(action.fault_kind());
  if (action.kind() == ActionKind::mending) {
    if (row.of_links)
      return {.what = links_mended({*this, spec_.faults[action.rule()], action.b()})};
    return {.what = spec_.names[action.b()] + " " + row.mends};
  }
  const FaultRule& rule = spec_.faults[action.rule()];
  std::string sentence = row.sentence({*this, rule, action.b()});
  // Two rules may inject the same fault at the same target, for example in different windows. They
  // have separate budgets and are distinct actions, so the label then includes the rule number.
  for (std::size_t other = 0; other < spec_.faults.size(); ++other) {
    const FaultRule& r = spec_.faults[other];
    if (other == action.rule() || r.kind != rule.kind) continue;
    for (std::size_t t = 0; t < r.targets(); ++t) {
      if (row.sentence({*this, r, t}) == sentence) {
        return {.what = sentence + " (fault " + std::to_string(action.rule() + 1) + ")"};
      }
    }
  }
  return {.what = sentence};
}

Sentence System::describe_delivery(LinkId link, std::string message) const {
  const LinkSpec& spec = spec_.links[link];
  if (spec.stream > 0) append_number(message += " (stream ", spec.stream + 1) += ')';
  return {.from = name(spec.from), .to = name(spec.to), .what = std::move(message)};
}

Sentence System::describe_step(Action action, Sentence step) const {
  step.from = spec_.names[action.a()];
  if (action.kind() == ActionKind::lose_reply) step.what += " (the reply is lost)";
  return step;
}

std::vector<Bound> System::bounds() const {
  std::vector<Bound> bounds;
  const auto allow = [&](std::uint64_t at_most, const std::string& name) {
    bounds.push_back({.name = count_of(at_most, name), .allows = true});
  };
  for (const FaultRule& rule : spec_.faults) allow(rule.at_most, rule.name);
  for (const StepBudget& budget : spec_.step_budgets) allow(budget.at_most, budget.name);
  if (!spec_.links.empty()) {
    // Report the minimum over all links.
    std::uint16_t room = UINT16_MAX, capacity = UINT16_MAX;
    for (const LinkSpec& link : spec_.links) {
      room = std::min(room, link.room);
      capacity = std::min(capacity, link.capacity);
    }
    bounds.push_back({count_of(room, "spontaneous message(s) in flight per link")});
    bounds.push_back({count_of(capacity, "messages of any kind per link")});
  }
  return bounds;
}

}  // namespace slotlab::sim
