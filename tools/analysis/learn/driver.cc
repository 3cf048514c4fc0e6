// execute() passes a console line, such as "A> GET k", "crash A" or "settle", to its run()
// overload. That selects actions of the model: a delivery on a link, a step of an actor, or a
// fault. The model has no clock, so `deadlines_` gives each timer a time for pass_time().
#include "tools/analysis/learn/driver.h"

#include <fmt/format.h>

#include "models/operator/binding.h"
#include "models/operator/operator.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/drive/replay.h"
#include "sim/trace/event_text.h"
#include "tools/cluster/cluster.h"

namespace slotlab::learn {
namespace {

constexpr std::size_t kMaxOperatorCommands = 1000;  // per console line
// The limit of `next` and `settle`. It covers a failover and a retry at the default node timeout.
constexpr sim::Duration kSettleTime = sim::seconds(120);
constexpr std::size_t kMaxEventsPerNode = 400;  // per console line

// Returns the number of steps up to and including `label`, or 0 if no such step remains.
std::size_t count_steps_through(const oper::Operator& runner, const std::string& label) {
  const auto last = find_index(runner.plan(), Sourced<std::string>{label}, &oper::Step::label);
  const std::size_t finished = runner.phase();
  return last && *last >= finished ? *last - finished + 1 : 0;
}

}  // namespace

Driver::Driver(std::shared_ptr<const Model> model)
    : model_(std::move(model)),
      world_(model_->system),
      calls_(model_->consoles.size()),
      versions_(model_->system->actor_count(), 1),  // not 0, so no cached heartbeat is valid yet
      heartbeats_(model_->system->link_count()) {}

const node::Node& Driver::get_node(sim::ActorId id) const {
  SIM_ASSERT(is_node(id));
  return static_cast<const node::Node&>(world_.actor(id));
}

sim::ActorId Driver::find_actor(const std::string& name) const {
  const auto found = find_index(world_.system().spec().names, name);
  return found ? static_cast<sim::ActorId>(*found) : sim::kNoActor;
}

std::vector<std::string> Driver::list_unanswered() const {
  std::vector<std::string> lines;
  for (const Call& call : calls_) {
    if (!call.line.empty()) lines.push_back(call.line);
  }
  return lines;
}

std::string Driver::encode_state() const {
  std::string text = world_.encode_state();
  for (const auto& [from, to] : held_) text += fmt::format(" {}>{}", index(from), index(to));
  return text;
}

std::vector<Answer> Driver::execute(const Line& line, const Observer& observer) {
  const bool had_overflow = world_.capacity_hit();  // a full link has dropped a message
  observer_ = &observer;
  answers_.clear();
  std::visit([&](const auto& request) { run(line, request); }, line.request);
  if (!std::holds_alternative<TakeEvent>(line.request)) {  // `take` executes exactly one event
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

void Driver::run(const Line& line, const RedisCommand& command) {
  const sim::ActorId target = find_actor(command.node);
  const sim::Status status = world_.environment().status[index(target)];
  if (status != sim::Status::up) {
    throw InputError(fmt::format("{} is {}", command.node, cluster::format_status(status)));
  }
  const auto idle = find_index(calls_, std::string(), &Call::line);  // a console without a command
  if (!idle) throw InputError(fmt::format("{} commands still wait for a reply", calls_.size()));
  const sim::ActorId console = model_->consoles[*idle];
  calls_[*idle] = {line.text, static_cast<const Console&>(world_.actor(console)).reply_count()};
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
                 .to = command.node,
                 .description = command.command.command_text.value,
                 .id = {.actor = name, .peer = command.node}};
  event.label.id.args = map_to_vector(command.command.args, &oper::CommandArg::text);
  record({.event = std::move(event), .is_visible = true});
  complete_migrate_commands();
}

void Driver::run(const Line&, const LinkCommand& command) {
  const NodePair pair{find_actor(command.from), find_actor(command.to)};
  const std::string route = fmt::format("from {} to {}", command.from, command.to);
  if (command.kind == LinkCommand::Kind::release) {
    if (held_.erase(pair) == 0) throw InputError("the messages " + route + " are not held");
    return;
  }
  const auto messages = filter_to_vector(list_messages(), [&](const PendingMessage& each) {
    const sim::LinkSpec& link = world_.system().spec().links[each.link];
    if (NodePair(link.from, link.to) != pair) return false;
    return command.connection.empty() || command.connection == connection_name(link.stream);
  });
  if (command.kind == LinkCommand::Kind::hold) {
    if (!held_.insert(pair).second) throw InputError("the messages " + route + " are already held");
    for (const PendingMessage& each : messages) {
      if (each.heartbeat) take(*each.heartbeat);  // sent now, so it carries the current state
    }
  } else {
    if (messages.empty()) throw InputError("no message " + route + " would change anything");
    deliver(messages.front(), command.to);
  }
}

void Driver::deliver(const PendingMessage& message, const std::string& receiver) {
  if (message.heartbeat) take(*message.heartbeat);
  const sim::Action delivery = make_delivery(message.link);
  if (!world_.is_enabled(delivery)) {
    throw InputError(receiver + " cannot receive it now: it is paused, blocked or partitioned");
  }
  // Deliver the message and those ahead of it. The link may run empty earlier, because a heartbeat
  // that equals the last queued message is not queued again.
  for (std::size_t i = 0; i <= message.position && world_.is_enabled(delivery); ++i) take(delivery);
}

void Driver::run(const Line&, const TakeEvent& request) {
  const std::optional<sim::EventId> id = sim::parse_event_id(request.query);
  std::optional<sim::Action> action = id ? sim::find_action(world_, *id) : std::nullopt;
  if (!action) action = find_event_by_keywords(world_, request.query);
  if (action->kind() == sim::ActionKind::step) {
    // A timer advances the clock to its deadline, but a heartbeat may be sent at any time.
    for (const sim::EnabledStep& step : world_.enabled_steps(action->actor())) {
      if (sim::make_step_action(action->actor(), step.code) != *action) continue;
      const bool is_heartbeat = sim::needs_capacity(step.guard);  // it needs room on a link
      if (!is_heartbeat) now_ = std::max(now_, find_deadline(action->actor(), step));
    }
  }
  take(*action);
  if (action->kind() == sim::ActionKind::fault) update_timers();  // a fault starts and stops some
}

void Driver::run(const Line& line, const sim::Fault& fault) {
  if (const std::optional<sim::Action> action = sim::find_action(world_, fault)) {
    take(*action);
    update_timers();  // a fault starts and stops some
    return;
  }
  if (contains(fault.actor, '+'))
    throw InputError(fmt::format("the scenario's 'faults' do not allow '{}' here", line.text));
  const sim::ActorId actor = find_actor(fault.actor);
  const sim::Status status = world_.environment().status[index(actor)];
  if (fault.kind == sim::FaultKind::partition) {
    const sim::ActorId peer = find_actor(fault.peer);
    cluster::check_partition(fault, world_.system().is_open(world_.environment(), actor, peer));
  } else if (fault.recovery && status == sim::Status::permanently_down) {
    throw InputError(fault.actor + " is permanently down");
  } else {
    cluster::check_process_fault(fault, status);  // throws if the status rules the fault out
  }
  throw FaultNotAllowed(fmt::format("'{}' is not allowed here", line.text));
}

bool Driver::send_next_command(sim::ActorId id) {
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
sim::ActorId Driver::find_operator(const std::string& name) const {
  std::vector<sim::ActorId> actors = model_->roles->operators;
  if (model_->roles->clients != sim::kNoActor) actors.push_back(model_->roles->clients);
  if (actors.empty()) throw InputError("the scenario has no operator; type the commands yourself");
  const sim::ActorId id = name.empty() ? actors.front() : find_actor(name);
  if (contains(actors, id)) return id;
  throw InputError("the scenario has no operator " + quote_input(name));
}

// Runs `count` steps of an operator's plan, or all steps through the one labelled `until`.
void Driver::run(const Line&, const serve::StepOperator& request) {
  const sim::ActorId id = find_operator(request.name);
  const std::string& name = world_.system().name(id);
  const auto* runner = dynamic_cast<const oper::Operator*>(&world_.actor(id));
  const bool has_plan = runner != nullptr;  // The clients have none.
  std::size_t steps_left = request.count;
  if (!request.until.empty()) {
    steps_left = has_plan ? count_steps_through(*runner, request.until) : 0;
    if (steps_left == 0)
      throw InputError(name + " has no further step " + quote_input(request.until));
  }
  for (std::size_t sent = 0; steps_left > 0 && sent < kMaxOperatorCommands; ++sent) {
    // Each command counts as a step, except that a step that moves keys counts once, at its end.
    const std::uint32_t step_index = world_.actor(id).phase();
    const bool moves_keys = has_plan && runner->is_running() && runner->plan()[step_index].move;
    if (!send_next_command(id)) {
      if (sent > 0) return;  // it is an error only if nothing at all could be sent
      const bool has_ended = has_plan && !runner->is_running();
      throw InputError(name + (has_ended ? " has ended" : " waits for a node or has ended"));
    }
    if (!moves_keys || world_.actor(id).phase() != step_index) --steps_left;
  }
}

sim::Instant Driver::find_deadline(sim::ActorId actor, const sim::EnabledStep& timer) const {
  const sim::Action action = sim::make_step_action(actor, timer.code);
  return find_or_default(deadlines_, action, now_ + timer.delay_min);
}

std::optional<Driver::Due> Driver::update_timers() {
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

std::optional<Driver::Due> Driver::find_due_event() {
  for (sim::LinkId link = 0; link < world_.system().link_count(); ++link) {
    if (can_flow(link)) return Due{make_delivery(link), now_};
  }
  return update_timers();
}

bool Driver::pass_time(sim::Duration limit, Until until) {
  const sim::Instant end = now_ + limit;
  for (std::size_t left = kMaxEventsPerNode * model_->roles->nodes.size(); left > 0; --left) {
    const std::optional<Due> due = find_due_event();
    if (!due || due->at > end) return false;
    now_ = std::max(now_, due->at);
    if (take(due->action) && until == Until::visible_change) return true;
  }
  throw InputError("too many events for one command; use 'advance' with a shorter time");
}

std::optional<sim::Duration> Driver::find_next_change() const {
  Driver future = *this;
  future.observer_ = nullptr;
  try {
    if (!future.pass_time(kSettleTime, Until::visible_change)) return std::nullopt;
  } catch (const InputError&) {  // At the event limit, the cluster is not known to have settled.
  }
  return future.now_ - now_;
}

bool Driver::has_settled() const {
  Driver released = *this;
  released.held_.clear();
  return !released.find_next_change();
}

void Driver::run(const Line&, const NextChange&) {
  if (!pass_time(kSettleTime, Until::visible_change))
    throw InputError("nothing changes; the cluster has settled");
}

void Driver::run(const Line&, const serve::Settle&) {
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

void Driver::run(const Line&, const serve::Advance& request) {
  const sim::Instant end = now_ + request.time;
  pass_time(request.time, Until::limit);
  now_ = std::max(now_, end);
}

}  // namespace slotlab::learn
