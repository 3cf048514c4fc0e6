#include "sim/system/world.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/system/dispatch_outputs.h"

namespace slotlab::sim {

namespace {

bool same_message(const Message& a, const Message& b) {
  return canonical_message(a) == canonical_message(b);
}

}  // namespace

World::World(std::shared_ptr<const System> system)
    : system_(std::move(system)),
      environment_(system_->initial_environment()),
      links_(system_->link_count()) {
  for (const auto& actor : system_->spec().actors) actors_.push_back(actor->clone());
  enabled_steps_.resize(actors_.size());
}

World::World(std::shared_ptr<const System> system, Environment environment,
             std::vector<std::vector<MessagePtr>> links)
    : World(std::move(system)) {
  SIM_ASSERT(links.size() == links_.size());
  environment_ = std::move(environment);
  links_ = std::move(links);
}

World::World(const World& other)
    : system_(other.system_),
      environment_(other.environment_),
      links_(other.links_),
      capacity_hit_(other.capacity_hit_) {
  for (const auto& actor : other.actors_) actors_.push_back(actor->clone());
  enabled_steps_.resize(actors_.size());
}

World& World::operator=(const World& other) {
  if (this != &other) {
    World copy(other);
    std::swap(system_, copy.system_);
    std::swap(environment_, copy.environment_);
    std::swap(actors_, copy.actors_);
    std::swap(enabled_steps_, copy.enabled_steps_);
    std::swap(links_, copy.links_);
    capacity_hit_ = copy.capacity_hit_;
  }
  return *this;
}

const std::vector<EnabledStep>& World::enabled_steps(ActorId id) const {
  EnabledSteps& last = enabled_steps_[index(id)];
  if (std::exchange(last.known, true)) return last.list;
  basis_.clear();
  actor(id).append_basis_of_steps(basis_);
  if (!basis_.empty() && basis_ == last.basis) return last.list;
  std::swap(basis_, last.basis);
  steps_.clear();
  actor(id).enabled_steps(steps_);
  if (last.version == 0 || steps_ != last.list) {
    ++last.version;
    std::swap(steps_, last.list);
  }
  return last.list;
}

std::uint64_t World::steps_version(ActorId id) const {
  enabled_steps(id);
  return enabled_steps_[index(id)].version;
}

void World::append_steps(ActorId id, std::vector<Action>& out) const {
  if (!system_->up(environment_, id)) return;
  const auto phase = [this](ActorId a) { return actor(a).phase(); };
  const bool may_lose = system_->lose_reply_rule(environment_, id, phase) != SIZE_MAX;
  const auto number = static_cast<std::uint32_t>(index(id));
  for (const EnabledStep& enabled : enabled_steps(id)) {
    if (!system_->grants(environment_, id, enabled) || !has_room(id, enabled)) continue;
    out.push_back(Action::make(ActionKind::step, number, enabled.code));
    if (may_lose && enabled.guard == Guard::reachable) {
      out.push_back(Action::make(ActionKind::lose_reply, number, enabled.code));
    }
  }
}

// With `drop_reply`, also requires that an active rule can drop the reply to the step's call.
bool World::is_granted(ActorId id, StepCode code, bool lose_reply) const {
  if (!system_->up(environment_, id)) return false;
  const std::vector<EnabledStep>& all = enabled_steps(id);
  const auto enabled = std::find_if(all.begin(), all.end(),
                                    [&](const EnabledStep& each) { return each.code == code; });
  if (enabled == all.end() || !system_->grants(environment_, id, *enabled) ||
      !has_room(id, *enabled)) {
    return false;
  }
  if (!lose_reply) return true;
  const auto phase = [this](ActorId a) { return actor(a).phase(); };
  return enabled->guard == Guard::reachable &&
         system_->lose_reply_rule(environment_, id, phase) != SIZE_MAX;
}

bool World::has_room(ActorId id, const EnabledStep& enabled) const {
  if (!needs_room(enabled.guard)) return true;
  const LinkId link = system_->link(id, enabled.peer, enabled.stream);
  if (link == kNoLink || links_[link].size() >= system_->spec().links[link].capacity) return false;
  const auto taken = std::count_if(links_[link].begin(), links_[link].end(),
                                   [](const MessagePtr& m) { return m->takes_room(); });
  return taken < system_->spec().links[link].room;
}

bool World::can_deliver(LinkId id) const {
  if (id >= links_.size() || links_[id].empty()) return false;
  const LinkSpec& link = system_->spec().links[id];
  if (!system_->gives(environment_, link)) return false;
  const Actor& receiver = actor(link.to);
  return !receiver.busy() || receiver.hears_while_busy(link.from, link.stream);
}

std::vector<Action> World::possible() const {
  std::vector<Action> out;
  for (LinkId id = 0; id < links_.size(); ++id) {
    if (can_deliver(id)) {
      out.push_back(Action::make(ActionKind::deliver, id));
    }
  }
  for (std::size_t a = 0; a < actors_.size(); ++a) {
    append_steps(ActorId{static_cast<std::uint8_t>(a)}, out);
  }
  system_->faults_possible(
      environment_, [this](ActorId a) { return actor(a).phase(); },
      [this](ActorId a) { return actor(a).can_stop(); }, out);
  return out;
}

bool World::is_possible(Action action) const {
  switch (action.kind()) {
    case ActionKind::deliver:
      return can_deliver(action.a());
    case ActionKind::step:
    case ActionKind::lose_reply: {
      if (action.a() >= actors_.size()) return false;
      const ActorId id{static_cast<std::uint8_t>(action.a())};
      return is_granted(id, action.b(), action.kind() == ActionKind::lose_reply);
    }
    default: {
      std::vector<Action> faults;
      system_->faults_possible(
          environment_, [this](ActorId a) { return actor(a).phase(); },
          [this](ActorId a) { return actor(a).can_stop(); }, faults);
      return std::find(faults.begin(), faults.end(), action) != faults.end();
    }
  }
}

Sentence World::describe(Action action) const {
  switch (action.kind()) {
    case ActionKind::deliver: {
      const LinkSpec& link = system_->spec().links[action.a()];
      return system_->describe_delivery(action.a(),
                                        actor(link.to).message_text(*links_[action.a()].front()));
    }
    case ActionKind::step:
    case ActionKind::lose_reply: {
      const ActorId id{static_cast<std::uint8_t>(action.a())};
      return system_->describe_step(action, actor(id).step_text(action.b()));
    }
    default:
      return system_->describe_fault(action);
  }
}

std::string World::canonical() const {
  Encoder out;
  encode(out, environment_);
  for (const auto& actor : actors_) actor->encode(out);
  for (const auto& link : links_) {
    out.number(static_cast<std::uint32_t>(link.size()));
    for (const MessagePtr& message : link) encode(out, canonical_message(*message));
  }
  return out.str();
}

// Host for dispatch_outputs(): runs handlers and records their effects in the event.
class World::Host {
 public:
  Host(World& world, Event& event, Telling telling)
      : world_(world), event_(event), notes_(telling >= Telling::notes) {}

  Effects effects() const { return Effects(notes_); }

  using Loss = ReplyLoss<Output>;
  bool follow(ActorId id, const Effects& effects, Loss& loss) {
    event_.touched.push_back(id);
    event_.rearmed.reserve(event_.rearmed.size() + effects.rearmed.size());
    for (const StepCode code : effects.rearmed) event_.rearmed.emplace_back(id, code);
    for (const std::string& note : effects.notes) {
      event_.notes.push_back(world_.system_->name(id) + ": " + note);
    }
    return carry_out(*this, id, effects.outputs, loss);
  }

  bool send(ActorId from, const Output& output) {
    const System& system = *world_.system_;
    const LinkId id = system.link(from, output.to, output.stream);
    if (id == kNoLink) return true;
    const LinkSpec& spec = system.spec().links[id];
    if (!system.takes(world_.environment_, spec)) return true;
    std::vector<MessagePtr>& link = world_.links_[id];
    if (spec.coalesce && !link.empty() && same_message(*link.back(), *output.message)) return true;
    if (link.size() >= spec.capacity) {
      world_.capacity_hit_ = true;
      return true;
    }
    link.push_back(output.message);
    event_.sent_on.push_back(id);
    return true;
  }
  bool reachable(ActorId from, ActorId to) const {
    return world_.system_->reachable(world_.environment_, from, to);
  }
  bool alive(ActorId id) const { return world_.system_->alive(world_.environment_, id); }
  bool hear(ActorId from, const Output& output, Loss& loss) {
    Actor& to = world_.changing(output.to);
    if (notes_ && output.kind == Output::Kind::reply) {
      std::string told = to.message_text(*output.message);
      if (!told.empty()) event_.replies.emplace_back(output.to, std::move(told));
    }
    Effects effects = this->effects();
    to.receive(from, output.stream, *output.message, effects);
    return follow(output.to, effects, loss);
  }
  bool no_answer(ActorId caller, const Output& call, Loss& loss) {
    Effects effects = this->effects();
    world_.changing(caller).no_answer(call.to, *call.message, effects);
    return follow(caller, effects, loss);
  }

 private:
  World& world_;
  Event& event_;
  bool notes_;
};

void World::take_fault(Action action, Event& event, Host& host) {
  const System::FaultEffect effect = system_->apply_fault(environment_, action);
  for (const LinkId id : effect.emptied) links_[id].clear();
  if (effect.crashed != kNoActor) {
    changing(effect.crashed).crash(effect.crash);
    event.touched.push_back(effect.crashed);
  }
  if (effect.stopped != kNoActor) {
    changing(effect.stopped).stop();
    event.touched.push_back(effect.stopped);
  }
  if (effect.restarted != kNoActor) {
    Effects effects = host.effects();
    Host::Loss none;
    changing(effect.restarted).restart(effects);
    host.follow(effect.restarted, effects, none);
  }
}

World::Event World::take(Action action, Telling telling) {
  SIM_ASSERT(is_possible(action));
  Event event;
  event.action = action;
  if (telling >= Telling::sentence) event.sentence = describe(action);
  std::vector<Fact> before;
  if (telling == Telling::beliefs) before = beliefs_of(*this);
  Host host(*this, event, telling);
  Host::Loss loss{.pending = action.kind() == ActionKind::lose_reply};
  Effects effects = host.effects();
  switch (action.kind()) {
    case ActionKind::deliver: {
      const LinkSpec& link = system_->spec().links[action.a()];
      std::vector<MessagePtr>& waiting = links_[action.a()];
      const MessagePtr message = std::move(waiting.front());
      waiting.erase(waiting.begin());
      changing(link.to).receive(link.from, link.stream, *message, effects);
      host.follow(link.to, effects, loss);
      break;
    }
    case ActionKind::lose_reply:
    case ActionKind::step: {
      const ActorId id{static_cast<std::uint8_t>(action.a())};
      spend(id, action.b(), loss.pending);
      changing(id).take(action.b(), effects);
      host.follow(id, effects, loss);
      break;
    }
    default:
      take_fault(action, event, host);
  }
  if (telling == Telling::beliefs) {
    const std::vector<Fact> after = beliefs_of(*this);
    event.gained = missing_in(before, after);
    event.lost = missing_in(after, before);
  }
  return event;
}

World::Event World::call(ActorId from, ActorId to, MessagePtr message) {
  Event event;
  event.sentence = {.from = system_->name(from),
                    .to = system_->name(to),
                    .what = actor(to).message_text(*message)};
  Effects effects;
  effects.call(to, std::move(message));
  Host::Loss none;
  Host(*this, event, Telling::notes).follow(from, effects, none);
  return event;
}

// Charges the step's budget, if any, and with `drop_reply` the budget of the fault rule.
void World::spend(ActorId id, StepCode code, bool lose_reply) {
  const std::vector<EnabledStep>& enabled = enabled_steps(id);
  const auto step = std::ranges::find(enabled, code, &EnabledStep::code);
  if (step != enabled.end() && step->budget != kNoBudget) ++environment_.steps_spent[step->budget];
  if (lose_reply) {
    ++environment_.spent[system_->lose_reply_rule(environment_, id,
                                                  [this](ActorId a) { return actor(a).phase(); })];
  }
}

}  // namespace slotlab::sim
