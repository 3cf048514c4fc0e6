// execute() passes a step, such as "A> GET k", "crash A" or "settle", to the run() overload of its
// action. That selects actions of the model: a delivery on a link, a step of an actor, or a
// fault. The model has no clock, so `deadlines_` gives each timer a time for pass_time().
#include "tools/cluster/steps/event_executor.h"

#include <fmt/format.h>

#include "models/node/step_codes.h"
#include "models/operator/binding.h"
#include "models/operator/operator.h"
#include "models/protocol/packet.h"
#include "models/scenario/step_syntax.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/drive/replay.h"
#include "sim/trace/event_text.h"
#include "tools/cluster/cluster.h"

namespace slotlab::steps {
namespace {

using scenario::ImpossibleStep;

constexpr std::size_t kMaxOperatorCommands = 1000;  // per step
// The limit of `next` and `settle`. It covers a failover and a retry at the default node timeout.
constexpr sim::Duration kSettleTime = sim::seconds(120);
constexpr std::size_t kMaxEventsPerNode = 400;  // per step

constexpr int kMaxSyncAttempts = 3;  // per `flush` and replica; a master may refuse them forever

// Parses an identity that ends with ':' or with some of its arguments, as in "deliver A -> B:".
std::optional<sim::EventId> parse_event_prefix(std::string_view query) {
  if (!contains(query, ':')) return std::nullopt;
  return sim::parse_event_id(query.ends_with(':') ? query.substr(0, query.size() - 1) : query);
}

bool has_prefix(sim::EventId id, const sim::EventId& prefix) {
  id.args.resize(std::min(id.args.size(), prefix.args.size()));
  return id == prefix;
}

sim::Action select_event(const sim::World& world, const std::string& query) {
  if (const std::optional<sim::EventId> id = sim::parse_event_id(query)) {
    if (const std::optional<sim::Action> action = sim::find_action(world, *id)) return *action;
  }
  const std::optional<sim::EventId> prefix = parse_event_prefix(query);
  if (!prefix) return find_event_by_keywords(world, query);
  for (const sim::Action action : world.enabled_actions()) {
    if (has_prefix(world.identify(action), *prefix)) return action;
  }
  throw ImpossibleStep("no enabled event matches " + quote_input(query));
}

// Returns the number of steps up to and including `label`, or 0 if no such step remains.
std::size_t count_steps_through(const oper::Operator& runner, const std::string& label) {
  const auto last = find_index(runner.plan(), Sourced<std::string>{label}, &oper::PlanStep::label);
  const std::size_t finished = runner.phase();
  return last && *last >= finished ? *last - finished + 1 : 0;
}

}  // namespace

EventExecutor::EventExecutor(std::shared_ptr<const Model> model)
    : model_(std::move(model)),
      world_(model_->system),
      calls_(model_->consoles.size()),
      versions_(model_->system->actor_count(), 1),  // not 0, so no cached heartbeat is valid yet
      heartbeats_(model_->system->link_count()) {}

const node::Node& EventExecutor::get_node(sim::ActorId id) const {
  SIM_ASSERT(is_node(id));
  return static_cast<const node::Node&>(world_.actor(id));
}

sim::ActorId EventExecutor::find_actor(const std::string& name) const {
  const auto found = find_index(world_.system().spec().names, name);
  return found ? static_cast<sim::ActorId>(*found) : sim::kNoActor;
}

std::vector<std::string> EventExecutor::list_unanswered() const {
  std::vector<std::string> lines;
  for (const Call& call : calls_) {
    if (!call.line.empty()) lines.push_back(call.line);
  }
  return lines;
}

std::string EventExecutor::encode_state() const {
  std::string text = world_.encode_state();
  for (const auto& [from, to] : held_) text += fmt::format(" {}>{}", index(from), index(to));
  return text;
}

std::vector<TypedReply> EventExecutor::execute(const scenario::Step& step,
                                               const Observer& observer) {
  const bool had_overflow = world_.capacity_hit();  // a full link has dropped a message
  observer_ = &observer;
  answers_.clear();
  run(step);
  // `take` executes exactly one event.
  if (!is_directed() && !std::holds_alternative<scenario::TakeAction>(step.action)) {
    deliver_routine_messages();
    if (world_.capacity_hit() && !had_overflow) {
      throw InputError(
          "too many messages would be in flight; release them, let time pass first, or raise "
          "max-messages-in-flight in the scenario's 'network'");
    }
  }
  observer_ = nullptr;
  return std::exchange(answers_, {});
}

void EventExecutor::run(const scenario::Step& step) try {
  std::visit([&](const auto& action) { run(action); }, step.action);
} catch (const scenario::ImpossibleStep&) {
  if (!step.is_optional) throw;
}

void EventExecutor::run(const scenario::SendAction& command) {
  const sim::ActorId target = find_actor(command.node());
  const sim::Status status = world_.environment().status[index(target)];
  if (status != sim::Status::up) {
    throw ImpossibleStep(fmt::format("{} is {}", command.node(), cluster::format_status(status)));
  }
  if (is_directed()) {
    const sim::ActorId sender = find_actor(name_sender(command));
    const auto sends = [&](sim::Action action) {
      return action.kind() == sim::ActionKind::step && action.actor() == sender &&
             !world_.identify(action).peer.empty();
    };
    if (take_first(sends)) return;
    throw ImpossibleStep("the node or the connection is busy with an earlier command");
  }
  const auto idle = find_index(calls_, std::string(), &Call::line);  // a console without a command
  if (!idle) throw InputError(fmt::format("{} commands still wait for a reply", calls_.size()));
  const sim::ActorId console = model_->consoles[*idle];
  const bool is_asking = std::ranges::any_of(get_node(target).state().memory.connections,
                                             [](const auto& each) { return each.second.asking; });
  calls_[*idle] = {{fmt::format("{}> {}", command.node(), command.command.command_text.value),
                    command, is_asking},
                   static_cast<const Console&>(world_.actor(console)).reply_count()};
  auto message = std::make_shared<protocol::Command>();
  message->args = oper::Binding{model_->roles->directory, {}}.resolve(command.command.args);

  std::vector<sim::Fact> before;  // unlike World::take(), call() does not report changed views
  const bool wants_views = observer_->level == sim::TraceLevel::local_views;
  if (wants_views) before = sim::collect_local_views(world_);
  sim::World::Event event = world_.call(console, target, std::move(message));
  if (wants_views) {
    const std::vector<sim::Fact> after = sim::collect_local_views(world_);
    event.gained = sim::find_new_facts(before, after);
    event.lost = sim::find_new_facts(after, before);
  }
  // Label the event like an operator's step, so that an exported trace can replay it.
  const std::string& name = world_.system().name(console);
  event.label = {.from = name,
                 .to = command.node(),
                 .description = command.command.command_text.value,
                 .id = {.actor = name, .peer = command.node()}};
  event.label.id.args = map_to_vector(command.command.args, &oper::CommandArg::text);
  record({.event = std::move(event), .is_visible = true});
  complete_migrate_commands();
}

void EventExecutor::run(const scenario::LinkAction& link) {
  using Kind = scenario::LinkAction::Kind;
  if (link.kind == Kind::gossip) return gossip(link.from, link.to);
  scenario::apply_where_possible(
      scenario::list_links(list_nodes(), link.from, link.to), [&](const auto& ends) {
        const NodePair pair{find_actor(ends.first), find_actor(ends.second)};
        const std::string route = fmt::format("from {} to {}", ends.first, ends.second);
        if (link.kind == Kind::release) {
          if (held_.erase(pair) == 0)
            throw ImpossibleStep("the messages " + route + " are not held");
          return;
        }
        const std::vector<PendingMessage> messages = list_messages(pair, link.connection);
        if (link.kind == Kind::deliver) {
          if (messages.empty())
            throw ImpossibleStep("no message " + route + " would change anything");
          return deliver(messages.front(), link.to);
        }
        if (!held_.insert(pair).second)
          throw ImpossibleStep("the messages " + route + " are already held");
        for (const PendingMessage& each : messages) {
          if (each.heartbeat) take(*each.heartbeat);  // sent now, so it carries the current state
        }
      });
}

std::vector<PendingMessage> EventExecutor::list_messages(const NodePair& pair,
                                                         const std::string& connection) {
  return filter_to_vector(list_messages(), [&](const PendingMessage& each) {
    const sim::LinkSpec& link = world_.system().spec().links[each.link];
    if (NodePair(link.from, link.to) != pair) return false;
    return connection.empty() || connection == connection_name(link.stream);
  });
}

std::vector<std::string> EventExecutor::list_nodes() const {
  return map_to_vector(model_->roles->nodes, [&](auto id) { return world_.system().name(id); });
}

bool EventExecutor::take_first(const std::function<bool(sim::Action)>& matches) {
  const std::vector<sim::Action> enabled = world_.enabled_actions();
  const sim::Action* const action = find_first_if(enabled, matches);
  if (action != nullptr) take(*action);
  return action != nullptr;
}

void EventExecutor::gossip(const std::string& from, const std::string& to) {
  const sim::LinkId link =
      world_.system().link(find_actor(from), find_actor(to), protocol::kOutbound);
  const auto deliver_packet = [&] {
    const bool is_possible = link != sim::kNoLink && world_.is_enabled(make_delivery(link));
    if (is_possible) take(make_delivery(link));
    return is_possible;
  };
  bool has_delivered = false;
  while (deliver_packet()) has_delivered = true;
  const sim::EventId heartbeat{.actor = from, .args = {"heartbeat", to}};
  if (const std::optional<sim::Action> action = sim::find_action(world_, heartbeat)) take(*action);
  if (!deliver_packet() && !has_delivered)
    throw ImpossibleStep(fmt::format("no heartbeat of {} reaches {}", from, to));
}

// Whether a server takes the action without a timer. Bus packets count only with `includes_bus`.
bool EventExecutor::is_immediate(sim::Action action, bool includes_bus) const {
  if (action.kind() == sim::ActionKind::deliver) {
    const auto link = static_cast<sim::LinkId>(action.a());
    const sim::Message* head = world_.link(link).front().get();
    return can_flow(link) &&
           (includes_bus || dynamic_cast<const protocol::Packet*>(head) == nullptr);
  }
  if (action.kind() != sim::ActionKind::step || !is_node(action.actor())) return false;
  using enum node::StepKind;
  const node::StepKind step = node::step_kind(action.step_code());
  return step == full_sync || step == load_snapshot || step == migrate_connect ||
         step == migrate_refused || step == job_resume;
}

void EventExecutor::run(const scenario::FlushAction& flush) {
  std::map<sim::Action, int> sync_attempts;
  const auto is_due = [&](sim::Action action) {
    if (!is_immediate(action, flush.includes_bus)) return false;
    const bool is_sync = action.kind() == sim::ActionKind::step &&
                         node::step_kind(action.step_code()) == node::StepKind::full_sync;
    return !is_sync || sync_attempts[action]++ < kMaxSyncAttempts;
  };
  for (std::size_t left = kMaxEventsPerNode * model_->roles->nodes.size(); take_first(is_due);) {
    if (--left == 0) throw InputError("the nodes never stop sending messages");
  }
}

void EventExecutor::deliver(const PendingMessage& message, const std::string& receiver) {
  if (message.heartbeat) take(*message.heartbeat);
  const sim::Action delivery = make_delivery(message.link);
  if (!world_.is_enabled(delivery)) {
    throw ImpossibleStep(receiver + " cannot receive it now: it is paused, blocked or partitioned");
  }
  // Deliver the message and those ahead of it. The link may run empty earlier, because a heartbeat
  // that equals the last queued message is not queued again.
  for (std::size_t i = 0; i <= message.position && world_.is_enabled(delivery); ++i) take(delivery);
}

void EventExecutor::run(const scenario::TakeAction& request) {
  const sim::Action action = select_event(world_, request.query);
  if (action.kind() == sim::ActionKind::step && !is_directed()) {
    // A timer advances the clock to its deadline, but a heartbeat may be sent at any time.
    for (const sim::EnabledStep& step : world_.enabled_steps(action.actor())) {
      if (sim::make_step_action(action.actor(), step.code) != action) continue;
      const bool is_heartbeat = sim::needs_capacity(step.guard);  // it needs room on a link
      if (!is_heartbeat) now_ = std::max(now_, find_deadline(action.actor(), step));
    }
  }
  take(action);
  // A fault starts and stops some timers.
  if (action.kind() == sim::ActionKind::fault && !is_directed()) update_timers();
}

void EventExecutor::run(const scenario::FaultAction& action) {
  scenario::apply_where_possible(scenario::list_single_faults(list_nodes(), action.fault),
                                 [&](const sim::Fault& fault) { inject(fault); });
}

void EventExecutor::inject(const sim::Fault& fault) {
  if (const std::optional<sim::Action> action = sim::find_action(world_, fault)) {
    take(*action);
    if (!is_directed()) update_timers();  // a fault starts and stops some
    return;
  }
  const std::string text = scenario::format_action(scenario::FaultAction{fault});
  if (contains(fault.actor, '+'))
    throw ImpossibleStep(fmt::format("the scenario's 'faults' do not allow '{}' here", text));
  const sim::ActorId actor = find_actor(fault.actor);
  if (fault.kind == sim::FaultKind::partition) {
    const sim::ActorId peer = find_actor(fault.peer);
    cluster::check_partition(fault, world_.system().is_open(world_.environment(), actor, peer));
  } else {  // throws if the status rules the fault out
    cluster::check_process_fault(fault, world_.environment().status[index(actor)]);
  }
  if (is_directed()) throw ImpossibleStep("the cluster's 'faults' do not allow it");
  throw FaultNotAllowed(fmt::format("'{}' is not allowed here", text));
}

bool EventExecutor::send_next_command(sim::ActorId id) {
  for (const sim::EnabledStep& step : world_.enabled_steps(id)) {
    const sim::Action action = sim::make_step_action(id, step.code);
    if (!world_.is_enabled(action)) continue;
    take(action);
    complete_migrate_commands();
    return true;
  }
  return false;
}

// The scenario's clients can be stepped like an operator. Without a name, this returns the first.
sim::ActorId EventExecutor::find_operator(const std::string& name) const {
  std::vector<sim::ActorId> actors = model_->roles->operators;
  if (model_->roles->clients != sim::kNoActor) actors.push_back(model_->roles->clients);
  if (actors.empty()) throw InputError("the scenario has no operator; type the commands yourself");
  const sim::ActorId id = name.empty() ? actors.front() : find_actor(name);
  if (contains(actors, id)) return id;
  throw InputError("the scenario has no operator " + quote_input(name));
}

// Runs `count` steps of an operator's plan, or all steps through the one labelled `until`.
void EventExecutor::run(const scenario::OperatorAction& request) {
  const sim::ActorId id = find_operator(request.name);
  const std::string& name = world_.system().name(id);
  const auto* runner = dynamic_cast<const oper::Operator*>(&world_.actor(id));
  const bool has_plan = runner != nullptr;  // The clients have none.
  std::size_t steps_left = request.count;
  if (!request.until.empty()) {
    steps_left = has_plan ? count_steps_through(*runner, request.until) : 0;
    if (steps_left == 0)
      throw ImpossibleStep(name + " has no further step " + quote_input(request.until));
  }
  for (std::size_t sent = 0; steps_left > 0 && sent < kMaxOperatorCommands; ++sent) {
    // Each command counts as a step, except that a step that moves keys counts once, at its end.
    const std::uint32_t step_index = world_.actor(id).phase();
    const bool moves_keys = has_plan && runner->is_running() && runner->plan()[step_index].move;
    if (!send_next_command(id)) {
      if (sent > 0) return;  // it is an error only if nothing at all could be sent
      const bool has_ended = has_plan && !runner->is_running();
      throw ImpossibleStep(name + (has_ended ? " has ended" : " waits for a node or has ended"));
    }
    if (!moves_keys || world_.actor(id).phase() != step_index) --steps_left;
  }
}

sim::Instant EventExecutor::find_deadline(sim::ActorId actor, const sim::EnabledStep& timer) const {
  const sim::Action action = sim::make_step_action(actor, timer.code);
  return find_or_default(deadlines_, action, now_ + timer.delay_min);
}

std::optional<EventExecutor::Due> EventExecutor::update_timers() {
  std::map<sim::Action, sim::Instant> deadlines;
  std::optional<Due> first;
  for (const sim::ActorId id : model_->roles->nodes) {
    for (const sim::EnabledStep& step : world_.enabled_steps(id)) {
      const sim::Action action = sim::make_step_action(id, step.code);
      if (!step.fair || !world_.is_enabled(action)) continue;  // optional steps need `take`
      if (!has_effect(id, step)) continue;
      const sim::Instant at = find_deadline(id, step);
      deadlines[action] = at;
      if (!first || at < first->at) first = {action, at};
    }
  }
  deadlines_ = std::move(deadlines);
  return first;
}

std::optional<EventExecutor::Due> EventExecutor::find_due_event() {
  for (sim::LinkId link = 0; link < world_.system().link_count(); ++link) {
    if (can_flow(link)) return Due{make_delivery(link), now_};
  }
  return update_timers();
}

bool EventExecutor::pass_time(sim::Duration limit, Until until) {
  const sim::Instant end = now_ + limit;
  for (std::size_t left = kMaxEventsPerNode * model_->roles->nodes.size(); left > 0; --left) {
    const std::optional<Due> due = find_due_event();
    if (!due || due->at > end) return false;
    now_ = std::max(now_, due->at);
    if (take(due->action) && until == Until::visible_change) return true;
  }
  throw InputError("too many events for one command; use 'advance' with a shorter time");
}

std::optional<sim::Duration> EventExecutor::find_next_change() const {
  EventExecutor future = *this;
  future.observer_ = nullptr;
  try {
    if (!future.pass_time(kSettleTime, Until::visible_change)) return std::nullopt;
  } catch (const InputError&) {  // At the event limit, the cluster is not known to have settled.
  }
  return future.now_ - now_;
}

bool EventExecutor::has_settled() const {
  EventExecutor released = *this;
  released.held_.clear();
  return !released.find_next_change();
}

void EventExecutor::run(const scenario::NextAction&) {
  if (!pass_time(kSettleTime, Until::visible_change))
    throw ImpossibleStep("nothing changes; the cluster has settled");
}

void EventExecutor::run(const scenario::SettleAction&) {
  const sim::Instant end = now_ + kSettleTime;
  const std::size_t limit = event_count_ + kMaxEventsPerNode * model_->roles->nodes.size();
  while (now_ <= end && event_count_ < limit) {
    const sim::Instant changed = now_;
    if (pass_time(end - now_, Until::visible_change)) continue;
    // Nothing visible happened after `changed`, so set the clock back to it. The deadlines move
    // back too, which keeps the remaining time of each timer.
    const sim::Duration idle = now_ - changed;
    for (auto& [action, at] : deadlines_) at.us -= std::min(at.us, idle.us);
    now_ = changed;
    break;
  }
}

void EventExecutor::run(const scenario::AdvanceAction& request) {
  const sim::Instant end = now_ + request.time;
  pass_time(request.time, Until::limit);
  now_ = std::max(now_, end);
}

}  // namespace slotlab::steps
