#include "sim/system/world.h"

#include <stdexcept>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/parallel/budget.h"
#include "sim/system/dispatch_outputs.h"

namespace slotlab::sim {

World::World(std::shared_ptr<const System> system, std::vector<std::unique_ptr<Process>> processes)
    : system_(std::move(system)),
      environment_(system_->initial_environment()),
      links_(system_->link_count()) {
  auto next = processes.begin();
  for (std::uint8_t a = 0; a < system_->actor_count(); ++a) {
    if (!system_->spec().actors[a] && next != processes.end()) {
      actors_.push_back(dynamic_cast<const Actor*>(next->get()));
      processes_.push_back(std::move(*next++));
    } else {
      add_copy(system_->initial_actor(ActorId{a}));
    }
  }
  if (next != processes.end()) throw std::invalid_argument("world: too many processes");
  enabled_steps_.resize(actors_.size());
}

World::World(std::shared_ptr<const System> system, Environment environment,
             std::vector<std::vector<MessagePtr>> links)
    : World(std::move(system)) {
  SIM_ASSERT(links.size() == links_.size());
  environment_ = std::move(environment);
  for (LinkId id = 0; id < links.size(); ++id) links_[id] = Fifo(std::move(links[id]));
}

World::World(const World& other)
    : system_(other.system_),
      environment_(other.environment_),
      links_(other.links_),
      capacity_hit_(other.capacity_hit_) {
  for (std::uint8_t a = 0; a < system_->actor_count(); ++a) add_copy(other.actor(ActorId{a}));
  enabled_steps_.resize(actors_.size());
}

void World::add_copy(const Actor& original) {
  std::unique_ptr<Actor> copy = original.clone();
  actors_.push_back(copy.get());
  processes_.push_back(std::move(copy));
}

const Actor& World::actor(ActorId id) const {
  if (const Actor* found = actors_[index(id)]) return *found;
  throw std::invalid_argument("world: the state of " + system_->name(id) +
                              " cannot be copied or compared");
}

const std::vector<EnabledStep>& World::enabled_steps(ActorId id) const {
  EnabledSteps& cached = enabled_steps_[index(id)];
  if (std::exchange(cached.valid, true)) return cached.list;
  scratch_key_.clear();
  process(id).append_enabled_cache_key(scratch_key_);
  if (!scratch_key_.empty() && scratch_key_ == cached.cache_key) return cached.list;
  std::swap(scratch_key_, cached.cache_key);
  scratch_steps_.clear();
  process(id).enabled_steps(scratch_steps_);
  if (cached.version == 0 || scratch_steps_ != cached.list) {
    ++cached.version;
    std::swap(scratch_steps_, cached.list);
  }
  return cached.list;
}

const EnabledStep* World::find_step(ActorId id, StepCode code) const {
  const std::vector<EnabledStep>& list = enabled_steps(id);
  std::size_t& at = enabled_steps_[index(id)].last_found;
  if (at >= list.size() || list[at].code != code)
    at = find_index(list, code, &EnabledStep::code).value_or(list.size());
  return at < list.size() ? &list[at] : nullptr;
}

std::uint64_t World::steps_version(ActorId id) const {
  enabled_steps(id);
  return enabled_steps_[index(id)].version;
}

// Returns the first active rule that can drop a reply to `caller`.
std::optional<std::size_t> World::find_drop_reply_rule(ActorId caller) const {
  const auto phase = [this](ActorId a) { return process(a).phase(); };
  for (std::size_t rule = 0; rule < system_->spec().faults.size(); ++rule) {
    if (!system_->drops_replies_to(caller, rule)) continue;
    if (system_->is_rule_active(environment_, rule, phase)) return rule;
  }
  return std::nullopt;
}

bool World::permits_step(ActorId id, const EnabledStep& step) const {
  if (step.guard != Guard::silent || !is_silent(step.peer))
    return system_->permits_step(environment_, id, step);
  return system_->permits_step(environment_, id, {.budget = step.budget});
}

void World::append_steps(ActorId id, std::vector<Action>& out) const {
  if (!system_->is_up(environment_, id)) return;
  const bool may_drop_reply = find_drop_reply_rule(id).has_value();
  for (const EnabledStep& enabled : enabled_steps(id)) {
    if (!permits_step(id, enabled) || !has_capacity(id, enabled)) continue;
    out.push_back(make_step_action(id, enabled.code));
    if (may_drop_reply && enabled.guard == Guard::reachable) {
      out.push_back(make_step_action(id, enabled.code, ActionKind::drop_reply));
    }
  }
}

// With `drop_reply`, also requires that an active rule can drop the reply to the step's call.
bool World::is_step_enabled(ActorId id, StepCode code, bool drop_reply) const {
  if (!system_->is_up(environment_, id)) return false;
  const EnabledStep* enabled = find_step(id, code);
  if (!enabled || !permits_step(id, *enabled)) return false;
  if (!has_capacity(id, *enabled)) return false;
  if (!drop_reply) return true;
  return enabled->guard == Guard::reachable && find_drop_reply_rule(id).has_value();
}

bool World::has_capacity(ActorId id, const EnabledStep& enabled) const {
  if (!needs_capacity(enabled.guard)) return true;
  const LinkId link = system_->link(id, enabled.peer, enabled.stream);
  if (link == kNoLink || links_[link].size() >= system_->spec().links[link].capacity) return false;
  const auto in_flight = std::ranges::count_if(links_[link].items(), &Message::uses_capacity);
  return in_flight < system_->spec().links[link].max_in_flight;
}

bool World::can_deliver(LinkId id) const {
  if (id >= links_.size() || links_[id].empty()) return false;
  const LinkSpec& link = system_->spec().links[id];
  if (!system_->can_deliver(environment_, link)) return false;
  const Process& receiver = process(link.to);
  return !receiver.is_blocked() || receiver.accepts_while_blocked(link.from, link.stream);
}

std::vector<Action> World::enabled_actions() const {
  std::vector<Action> out;
  for (LinkId id = 0; id < links_.size(); ++id) {
    if (can_deliver(id)) {
      out.push_back(Action::make(ActionKind::deliver, id));
    }
  }
  for (std::uint8_t a = 0; a < actors_.size(); ++a) append_steps(ActorId{a}, out);
  append_range(out, enabled_faults());
  return out;
}

std::vector<Action> World::enabled_faults() const {
  std::vector<Action> out;
  system_->append_enabled_faults(
      environment_, [this](ActorId a) { return process(a).phase(); },
      [this](ActorId a) { return process(a).can_abort(); }, out);
  return out;
}

bool World::is_enabled(Action action) const {
  switch (action.kind()) {
    case ActionKind::deliver:
      return can_deliver(action.a());
    case ActionKind::step:
    case ActionKind::drop_reply:
      if (action.a() >= actors_.size()) return false;
      return is_step_enabled(action.actor(), action.b(), action.kind() == ActionKind::drop_reply);
    default:
      return contains(enabled_faults(), action);
  }
}

EventId World::identify(Action action) const {
  if (action.kind() != ActionKind::deliver) return describe(action).id;
  const ActorId receiver = system_->spec().links[action.a()].to;
  return system_->identify_delivery(action.a(), process(receiver), *links_[action.a()].items()[0]);
}

EventLabel World::describe(Action action) const {
  switch (action.kind()) {
    case ActionKind::deliver: {
      const LinkSpec& link = system_->spec().links[action.a()];
      return system_->describe_delivery(action.a(), process(link.to),
                                        *links_[action.a()].items()[0]);
    }
    case ActionKind::step:
    case ActionKind::drop_reply:
      return system_->describe_step(action, process(action.actor()).describe_step(action.b()));
    default:
      return system_->describe_fault(action);
  }
}

std::string World::encode_state() const {
  Encoder out;
  encode(out, environment_);
  for (std::uint8_t a = 0; a < system_->actor_count(); ++a) actor(ActorId{a}).encode(out);
  for (const auto& link : links_) {
    out.number(static_cast<std::uint32_t>(link.size()));
    for (const MessagePtr& message : link.items()) encode(out, encode_message(*message));
  }
  return out.str();
}

// Host for dispatch_outputs(): runs handlers and records their effects in the event.
class World::Host {
 public:
  Host(World& world, Event& event, TraceLevel level)
      : world_(world), event_(event), record_notes_(level >= TraceLevel::notes) {}

  // Returns empty effects for a further handler of the event.
  Effects& effects() {
    if (handlers_ == world_.effects_.size()) world_.effects_.push_back(std::make_unique<Effects>());
    Effects& unused = *world_.effects_[handlers_++];
    unused.clear();
    unused.wants_notes = record_notes_;
    return unused;
  }

  using Loss = ReplyLoss<Output>;
  bool apply_effects(ActorId id, const Effects& effects, Loss& loss) {
    event_.touched.push_back(id);
    for (const StepCode code : effects.rearmed) event_.rearmed.emplace_back(id, code);
    record_notes(id, effects);
    return dispatch_outputs(*this, id, effects.outputs, loss);
  }

  void record_notes(ActorId id, const Effects& effects) {
    for (const Note& note : effects.notes) {
      event_.notes.emplace_back(note).actor = world_.system_->name(id);
    }
  }

  void record_loss(LinkId id) {
    if (record_notes_) event_.lost_on.push_back(id);
  }

  bool send(ActorId from, const Output& output) {
    const System& system = *world_.system_;
    const LinkId id = system.link(from, output.to, output.stream);
    if (id == kNoLink) return true;
    const LinkSpec& spec = system.spec().links[id];
    if (!system.can_enqueue(world_.environment_, spec)) {
      record_loss(id);
      return true;
    }
    Fifo<MessagePtr>& link = world_.links_[id];
    if (spec.coalesce && !link.empty() &&
        encode_message(*link.items().back()) == encode_message(*output.message))
      return true;
    if (link.size() >= spec.capacity) {
      world_.capacity_hit_ = true;
      return true;
    }
    link.push(output.message);
    event_.sent_on.push_back(id);
    return true;
  }
  bool is_reachable(ActorId from, ActorId to) const {
    return world_.system_->is_reachable(world_.environment_, from, to);
  }
  bool is_alive(ActorId id) const { return world_.system_->is_alive(world_.environment_, id); }
  bool deliver_now(ActorId from, const Output& output, Loss& loss) {
    Process& to = world_.mutable_process(output.to);
    if (record_notes_ && output.kind == Output::Kind::reply) {
      const std::string text = to.describe_message(*output.message);
      const std::string& caller = world_.system().name(output.to);
      if (!text.empty()) event_.replies.push_back({output.to, output.message, caller, text});
    }
    Effects& effects = this->effects();
    to.receive(from, output.stream, *output.message, effects);
    return apply_effects(output.to, effects, loss);
  }
  bool fail_call(ActorId caller, const Output& call, Loss& loss) {
    Effects& effects = this->effects();
    world_.mutable_process(caller).on_call_failed(call.to, *call.message, effects);
    return apply_effects(caller, effects, loss);
  }

 private:
  World& world_;
  Event& event_;
  bool record_notes_;
  std::size_t handlers_ = 0;
};

void World::execute_fault(Action action, Event& event, Host& host) {
  const System::FaultEffect effect = system_->apply_fault(environment_, action);
  for (const LinkId id : effect.cleared_links) {
    if (!links_[id].empty()) host.record_loss(id);
    links_[id].keep_first(0);
  }
  for (const ActorId crashed : effect.crashed) {
    Effects& effects = host.effects();
    mutable_process(crashed).crash(effect.crash, effects);
    host.record_notes(crashed, effects);
    event.touched.push_back(crashed);
  }
  if (effect.aborted != kNoActor) {
    mutable_process(effect.aborted).abort();
    event.touched.push_back(effect.aborted);
  }
  if (effect.resumed != kNoActor) mutable_process(effect.resumed).resume();
  if (effect.called != kNoActor) {
    Effects& effects = host.effects();
    Host::Loss no_loss;
    const Message& request = *system_->spec().faults[action.rule()].request;
    mutable_process(effect.called).receive(kNoActor, /*stream=*/0, request, effects);
    host.apply_effects(effect.called, effects, no_loss);
  }
  if (effect.restarted != kNoActor) {
    Effects& effects = host.effects();
    Host::Loss no_loss;
    mutable_process(effect.restarted).restart(effects);
    host.apply_effects(effect.restarted, effects, no_loss);
  }
}

World::Event World::take(Action action, TraceLevel level) {
  Event event;
  take(action, level, event);
  return event;
}

void World::take(Action action, TraceLevel level, Event& event) {
  BudgetScope::poll();
  SIM_ASSERT(is_enabled(action) && event.touched.empty());
  event.action = action;
  if (level >= TraceLevel::notes) event.label = describe(action);
  std::vector<Fact> before;
  if (level == TraceLevel::local_views) before = collect_local_views(*this);
  Host host(*this, event, level);
  Host::Loss loss{.pending = action.kind() == ActionKind::drop_reply};
  Effects& effects = host.effects();
  switch (action.kind()) {
    case ActionKind::deliver: {
      const LinkSpec& link = system_->spec().links[action.a()];
      const MessagePtr message = links_[action.a()].pop();
      mutable_process(link.to).receive(link.from, link.stream, *message, effects);
      host.apply_effects(link.to, effects, loss);
      break;
    }
    case ActionKind::drop_reply:
    case ActionKind::step: {
      const ActorId id = action.actor();
      charge_budgets(id, action.b(), loss.pending);
      mutable_process(id).take(action.b(), effects);
      host.apply_effects(id, effects, loss);
      break;
    }
    default:
      execute_fault(action, event, host);
  }
  if (level == TraceLevel::local_views) {
    const std::vector<Fact> after = collect_local_views(*this);
    event.gained = find_new_facts(before, after);
    event.lost = find_new_facts(after, before);
  }
}

World::Event World::call(ActorId from, ActorId to, MessagePtr message, TraceLevel level) {
  Event event;
  call(from, to, std::move(message), level, event);
  return event;
}

void World::call(ActorId from, ActorId to, MessagePtr message, TraceLevel level, Event& event) {
  Host host(*this, event, level);
  Effects& effects = host.effects();
  effects.call(to, std::move(message));
  Host::Loss no_loss;
  host.apply_effects(from, effects, no_loss);
}

void World::wake(ActorId id, TraceLevel level, Event& event) {
  Host host(*this, event, level);
  Effects& effects = host.effects();
  mutable_process(id).wake(effects);
  Host::Loss no_loss;
  host.apply_effects(id, effects, no_loss);
}

// Charges the step's budget, if any, and with `drop_reply` the budget of the fault rule.
void World::charge_budgets(ActorId id, StepCode code, bool drop_reply) {
  const EnabledStep* step = find_step(id, code);
  if (step && step->budget != kNoBudget) ++environment_.steps_used[step->budget];
  if (drop_reply) ++environment_.faults_used[*find_drop_reply_rule(id)];
}

}  // namespace slotlab::sim
