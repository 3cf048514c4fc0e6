// execute() passes a console line, such as "A> GET k", "crash A" or "settle", to its run()
// overload. That selects actions of the model: a delivery on a link, a step of an actor, or a
// fault. take() executes one, and record() reports it. The model has no clock, so `deadlines_`
// gives each timer a time, and pass_time() fires them in that order.
// To tell whether a message will have a visible effect, it is delivered to a copy of its receiver.
#include "tools/analysis/learn/driver.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/step_codes.h"
#include "models/operator/binding.h"
#include "models/operator/operator.h"
#include "models/protocol/packet.h"
#include "models/protocol/resp.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/bounded/stepper.h"
#include "sim/drive/replay.h"
#include "sim/trace/event_text.h"
#include "tools/cluster/cluster.h"

namespace slotlab::learn {
namespace {

constexpr std::size_t kMaxOperatorCommands = 1000;        // per console line
constexpr sim::Duration kLatency = sim::milliseconds(1);  // per delivered message
// The limit of `next` and `settle`. It covers a failover and a retry at the default node timeout.
constexpr sim::Duration kSettleTime = sim::seconds(120);
constexpr sim::Duration kMaxAdvance = sim::seconds(3600);
constexpr std::size_t kMaxEventsPerNode = 400;  // per console line

// Matches whole words, so that "A" selects "A crashes" but not "MIGRATING".
bool has_keywords(const std::string& label, const std::string& query) {
  const auto is_separator = [](char c) { return c == ':' || c == '(' || c == ')'; };
  std::string text = " " + to_lower(label) + " ";
  std::ranges::replace_if(text, is_separator, ' ');
  for (const std::string_view keyword : split_whitespace(query)) {
    std::string word = to_lower(keyword);
    std::ranges::replace_if(word, is_separator, ' ');
    while (word.ends_with(' ')) word.pop_back();
    if (text.find(" " + word + " ") == text.npos) return false;
  }
  return true;
}

// If several events have the keywords, prefers the one that contains `query` verbatim.
sim::Action find_event_by_keywords(const sim::World& world, const std::string& query) {
  std::vector<sim::Action> matches, exact;
  std::string labels;
  for (const sim::Action action : world.enabled_actions()) {
    const std::string text = format_event(world.describe(action));
    if (!has_keywords(text, query)) continue;
    matches.push_back(action);
    labels += "\n    " + text;
    if (text.find(query) != text.npos) exact.push_back(action);
  }
  if (exact.size() == 1) return exact.front();
  if (matches.size() == 1) return matches.front();
  if (matches.empty()) throw InputError("no enabled event matches " + quote_input(query));
  throw InputError(fmt::format("{} match {}; add keywords to select one:{}",
                               format_count(matches.size(), "enabled event"), quote_input(query),
                               labels));
}

std::string format_reply_value(const protocol::Reply& reply, std::size_t indent) {
  using Type = protocol::Reply::Type;
  if (reply.type == Type::status) return reply.text;
  if (reply.type == Type::error) return "(error) " + reply.text;
  if (reply.type == Type::integer) return fmt::format("(integer) {}", reply.number);
  if (reply.type == Type::nil) return "(nil)";
  if (reply.type == Type::bulk && reply.text.ends_with('\n')) {  // INFO, CLUSTER NODES
    std::string text = reply.text;
    std::erase(text, '\r');
    text.pop_back();
    return text;
  }
  if (reply.type == Type::bulk) {
    const std::string quoted = protocol::format_quoted({reply.text});
    return quoted.starts_with('"') ? quoted : '"' + quoted + '"';
  }
  std::string text;
  for (std::size_t i = 0; i < reply.items.size(); ++i) {
    const std::string number = fmt::format("{}) ", i + 1);
    if (i > 0) text += "\n" + std::string(indent, ' ');
    text += number + format_reply_value(reply.items[i], indent + number.size());
  }
  return text.empty() ? "(empty array)" : text;
}

sim::Action make_delivery(sim::LinkId link) {
  return sim::Action::make(sim::ActionKind::deliver, link);
}

bool is_heartbeat(const sim::EnabledStep& step) {
  const node::StepKind kind = node::step_kind(step.code);
  return kind == node::StepKind::heartbeat || kind == node::StepKind::ping;
}

bool is_migrate_stream(std::uint8_t stream) {
  return stream == protocol::kData || stream == protocol::kDataReplies;
}

// Whether a node's step from `a` to `b` is worth showing; see EventRecord::is_visible.
bool differs_visibly(const node::NodeState& a, const node::NodeState& b) {
  const auto facts = [](const node::NodeState& s) {
    return std::tie(s.config.owner, s.config.migrating_to, s.config.importing_from, s.keys,
                    s.config.last_vote_epoch, s.memory.state_ok, s.jobs.list);
  };
  if (facts(a) != facts(b) || a.config.nodes.size() != b.config.nodes.size()) return true;
  if (!a.memory.election.sent && b.memory.election.sent) return true;
  if (a.memory.election.votes < b.memory.election.votes) return true;
  if (a.memory.migration.has_value() != b.memory.migration.has_value()) return true;
  // Only a master's PFAIL flags count towards a failure, so those of a replica are not shown.
  const bool can_report = !b.config.nodes.at(b.config.me).replica;
  for (const auto& [id, before] : a.config.nodes) {
    const auto found = b.config.nodes.find(id);
    if (found == b.config.nodes.end()) return true;
    const node::NodeRecord& after = found->second;
    if (before.fail != after.fail || before.replica != after.replica) return true;
    if (can_report && before.pfail != after.pfail) return true;
    if (id == a.config.me && before.master != after.master) return true;
    if (!after.replica && before.config_epoch != after.config_epoch) return true;
  }
  return false;
}

// Returns the number of steps up to and including `label`, or 0 if no such step remains.
std::size_t count_steps_through(const oper::Operator& runner, const std::string& label) {
  const oper::Plan plan = runner.plan();
  const auto last = std::ranges::find(plan, Sourced<std::string>{label}, &oper::Step::label);
  const auto position = static_cast<std::size_t>(last - plan.begin());
  return last == plan.end() || position < runner.phase() ? 0 : position - runner.phase() + 1;
}

}  // namespace

std::string format_reply(const protocol::Reply& reply, const protocol::Directory& directory) {
  std::string text = format_reply_value(reply, 0);
  for (const protocol::Identity& each : directory.identities) {
    replace_all(text, each.id, each.name);
    const std::string address = fmt::format(" {}:{}", each.ip, each.port);
    if (reply.is_error() && text.ends_with(address)) replace_all(text, address, " " + each.name);
  }
  return text;
}

std::string format_event(const sim::EventLabel& label) {
  return label.step.empty() ? label.text() : fmt::format("{} (step {})", label.text(), label.step);
}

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
  const std::vector<std::string>& names = world_.system().spec().names;
  const auto found = std::ranges::find(names, name);
  return found == names.end() ? sim::kNoActor : static_cast<sim::ActorId>(found - names.begin());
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
  const bool had_overflow = world_.capacity_hit();
  observer_ = &observer;
  answers_.clear();
  std::visit([&](const auto& request) { run(line, request); }, line.request);
  if (!std::holds_alternative<TakeEvent>(line.request)) {  // `take` executes exactly one event
    deliver_routine_messages();
    if (world_.capacity_hit() && !had_overflow) {
      throw InputError("too many messages would be in flight; release them or let time pass first");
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
  const auto call = std::ranges::find(calls_, std::string(), &Call::line);  // a free console
  if (call == calls_.end()) {
    throw InputError(fmt::format("{} commands still wait for a reply", calls_.size()));
  }
  const sim::ActorId console = model_->consoles[static_cast<std::size_t>(call - calls_.begin())];
  *call = {line.text, static_cast<const Console&>(world_.actor(console)).reply_count()};
  auto message = std::make_shared<protocol::Command>();
  message->args = oper::Binding{model_->roles->directory, {}}.resolve(command.command.args);

  std::vector<sim::Fact> before;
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
  for (const oper::CommandArg& arg : command.command.args) event.label.id.args.push_back(arg.text);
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
  std::vector<PendingMessage> messages = list_messages();
  std::erase_if(messages, [&](const PendingMessage& each) {
    const sim::LinkSpec& link = world_.system().spec().links[each.link];
    if (NodePair(link.from, link.to) != pair) return true;
    return !command.connection.empty() && command.connection != connection_name(link.stream);
  });
  if (command.kind == LinkCommand::Kind::hold) {
    if (!held_.insert(pair).second) throw InputError("the messages " + route + " are already held");
    for (const PendingMessage& each : messages) {
      if (each.heartbeat) take(*each.heartbeat);  // sent now, so it carries the current state
    }
    return;
  }
  if (messages.empty()) throw InputError("no message " + route + " would change anything");
  const PendingMessage& message = messages.front();
  if (message.heartbeat) take(*message.heartbeat);
  const sim::Action delivery = make_delivery(message.link);
  if (!world_.is_enabled(delivery)) {
    throw InputError(command.to + " cannot receive it now: it is paused, blocked or partitioned");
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
    const auto actor = action->actor();
    const auto code = action->b();
    for (const sim::EnabledStep& step : world_.enabled_steps(actor)) {
      // Advance the clock to the deadline of the step's timer. A heartbeat, recognized by a guard
      // that needs link capacity, may be sent at any time and does not advance the clock.
      if (step.code != code || sim::needs_capacity(step.guard)) continue;
      now_ = std::max(now_, find_deadline(actor, step));
    }
  }
  take(*action);
  if (action->kind() == sim::ActionKind::fault) update_timers();
}

void Driver::run(const Line& line, const sim::Fault& fault) {
  const sim::ActorId actor = find_actor(fault.actor);
  const sim::Status status = world_.environment().status[index(actor)];
  if (fault.kind == sim::FaultKind::partition) {
    const sim::ActorId peer = find_actor(fault.peer);
    cluster::check_partition(fault, world_.system().is_open(world_.environment(), actor, peer));
  } else if (fault.recovery && status == sim::Status::permanently_down) {
    throw InputError(fault.actor + " is permanently down");
  } else {
    cluster::check_process_fault(fault, status);
  }
  const std::optional<sim::Action> action = sim::find_action(world_, fault);
  if (!action) throw FaultNotAllowed(fmt::format("'{}' is not allowed here", line.text));
  take(*action);
  update_timers();
}

bool Driver::step_operator(sim::ActorId id) {
  for (const sim::EnabledStep& step : world_.enabled_steps(id)) {
    const sim::Action action = sim::make_step_action(id, step.code);
    if (!world_.is_enabled(action)) continue;
    take(action);
    complete_migrate_commands();
    return true;
  }
  return false;
}

void Driver::run(const Line&, const serve::StepOperator& request) {
  std::vector<sim::ActorId> actors = model_->roles->operators;
  if (model_->roles->clients != sim::kNoActor) actors.push_back(model_->roles->clients);
  if (actors.empty()) throw InputError("the scenario has no operator; type the commands yourself");
  const sim::ActorId id = request.name.empty() ? actors.front() : find_actor(request.name);
  if (std::ranges::count(actors, id) == 0) {
    throw InputError("the scenario has no operator " + quote_input(request.name));
  }
  const std::string& name = world_.system().name(id);
  const auto* runner = dynamic_cast<const oper::Operator*>(&world_.actor(id));
  std::size_t steps = request.count;
  if (!request.until.empty()) {
    steps = runner != nullptr ? count_steps_through(*runner, request.until) : 0;
    if (steps == 0) {
      throw InputError(fmt::format("{} has no further step {}", name, quote_input(request.until)));
    }
  }
  for (std::size_t sent = 0; steps > 0 && sent < kMaxOperatorCommands; ++sent) {
    // A step that migrates keys repeats its commands until none is left.
    const bool repeats = runner != nullptr && runner->is_running() &&
                         runner->plan()[runner->phase()].move.has_value();
    const std::uint32_t phase = world_.actor(id).phase();
    if (!step_operator(id)) {
      if (sent > 0) return;
      const bool has_ended = runner != nullptr && !runner->is_running();
      throw InputError(name + (has_ended ? " has ended" : " waits for a node or has ended"));
    }
    if (!repeats || world_.actor(id).phase() != phase) --steps;
  }
}

bool Driver::take(sim::Action action) {
  sim::ActorId actor = sim::kNoActor;
  if (action.kind() == sim::ActionKind::step) actor = action.actor();
  if (action.kind() == sim::ActionKind::deliver) {
    const auto link = action.a();
    actor = world_.system().spec().links[link].to;
    now_ = now_ + kLatency;
  }
  std::optional<node::NodeState> before;
  if (is_node(actor)) before = get_node(actor).state();
  EventRecord result{world_.take(action, observer_ ? observer_->level : sim::TraceLevel::none)};
  result.is_visible = !before || differs_visibly(*before, get_node(actor).state());
  deadlines_.erase(action);
  return record(std::move(result));
}

bool Driver::record(EventRecord result) {
  ++event_count_;
  for (const sim::ActorId actor : result.event.touched) ++versions_[sim::index(actor)];
  for (const auto& [actor, code] : result.event.rearmed) {
    deadlines_.erase(sim::make_step_action(actor, code));
  }
  for (std::size_t i = 0; i < calls_.size(); ++i) {
    const auto& console = static_cast<const Console&>(world_.actor(model_->consoles[i]));
    if (calls_[i].line.empty() || console.reply_count() == calls_[i].replies) continue;
    result.is_visible = true;
    result.answers.push_back({std::exchange(calls_[i].line, {}),
                              format_reply(console.last_reply(), model_->roles->directory)});
    answers_.push_back(result.answers.back());
  }
  if (observer_ != nullptr && observer_->on_event) observer_->on_event(*this, result);
  return result.is_visible;
}

bool Driver::can_flow(sim::LinkId link) const {
  if (world_.link(link).empty()) return false;
  const sim::LinkSpec& spec = world_.system().spec().links[link];
  return !held_.contains({spec.from, spec.to}) && world_.is_enabled(make_delivery(link));
}

// Runs the heartbeat, and any reply to it, on copies of the two nodes.
const Driver::Heartbeat& Driver::predict_heartbeat(sim::ActorId sender,
                                                   const sim::EnabledStep& step) {
  Heartbeat& result = heartbeats_[world_.system().link(sender, step.peer, step.stream)];
  const std::size_t from = versions_[sim::index(sender)], to = versions_[sim::index(step.peer)];
  if (result.sender_version == from && result.receiver_version == to) return result;
  result = {.sender_version = from, .receiver_version = to};
  if (get_node(step.peer).is_blocked()) return result;
  node::Node source = get_node(sender), target = get_node(step.peer);
  sim::Effects sent(/*record_notes=*/false), replies(false), ignored(false);
  source.take(step.code, sent);
  if (sent.outputs.empty()) return result;
  result.message = sent.outputs.front().message;
  target.receive(sender, step.stream, *result.message, replies);
  for (const sim::Output& reply : replies.outputs) {
    if (reply.to == sender) source.receive(step.peer, reply.stream, *reply.message, ignored);
  }
  const node::NodeState& receiver = get_node(step.peer).state();
  if (target.state() != receiver || source.state() != get_node(sender).state()) {
    result.effect = differs_visibly(receiver, target.state()) ? Effect::visible : Effect::routine;
  }
  return result;
}

// False for a timer that would fire forever: a heartbeat without an update, or a refused full sync.
bool Driver::has_effect(sim::ActorId id, const sim::EnabledStep& timer) {
  if (is_heartbeat(timer))
    return !held_.contains({id, timer.peer}) && predict_heartbeat(id, timer).effect != Effect::none;
  if (node::step_kind(timer.code) != node::StepKind::full_sync) return true;
  sim::World trial = world_;
  trial.take(sim::make_step_action(id, timer.code), sim::TraceLevel::none);
  return trial.encode_state() != world_.encode_state();
}

sim::Instant Driver::find_deadline(sim::ActorId actor, const sim::EnabledStep& timer) const {
  const auto running = deadlines_.find(sim::make_step_action(actor, timer.code));
  return running == deadlines_.end() ? now_ + timer.delay_min : running->second;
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

bool Driver::pass_time(sim::Duration limit, bool stops_at_change) {
  const sim::Instant end = now_ + limit;
  for (std::size_t left = kMaxEventsPerNode * model_->roles->nodes.size(); left > 0; --left) {
    const std::optional<Due> due = find_due_event();
    if (!due || due->at > end) break;
    now_ = std::max(now_, due->at);
    if (take(due->action) && stops_at_change) return true;
  }
  return false;
}

std::optional<sim::Duration> Driver::find_next_change() const {
  Driver future = *this;
  future.observer_ = nullptr;
  if (!future.pass_time(kSettleTime, /*stops_at_change=*/true)) return std::nullopt;
  return future.now_ - now_;
}

void Driver::run(const Line&, const NextChange&) {
  if (!pass_time(kSettleTime, /*stops_at_change=*/true))
    throw InputError("nothing changes; the cluster has settled");
}

void Driver::run(const Line&, const serve::Settle&) {
  const sim::Instant end = now_ + kSettleTime;
  const std::size_t limit = event_count_ + kMaxEventsPerNode * model_->roles->nodes.size();
  while (now_ <= end && event_count_ < limit) {
    const sim::Instant changed = now_;
    if (pass_time(end - now_, /*stops_at_change=*/true)) continue;
    // Nothing visible happened after `changed`, so set the clock back to it. The deadlines move
    // back too, which keeps the remaining time of each timer.
    const sim::Duration idle = now_ - changed;
    for (auto& [action, at] : deadlines_) at.us -= std::min(at.us, idle.us);
    now_ = changed;
    break;
  }
}

void Driver::run(const Line&, const serve::Advance& request) {
  if (request.time > kMaxAdvance) throw InputError("expected at most 3600s");
  const sim::Instant end = now_ + request.time;
  pass_time(request.time, /*stops_at_change=*/false);
  now_ = std::max(now_, end);
}

std::optional<PendingMessage> Driver::find_queued_message(sim::LinkId link) const {
  const std::vector<sim::MessagePtr>& queue = world_.link(link);
  if (queue.empty()) return std::nullopt;
  const sim::LinkSpec& spec = world_.system().spec().links[link];
  const node::Node& receiver = get_node(spec.to);
  // Messages to a blocked node and migration traffic are always shown. Others are tried on a copy.
  const bool is_migration = is_migrate_stream(spec.stream) || spec.stream == protocol::kMigration;
  if (receiver.is_blocked() || is_migration) {
    return PendingMessage{.link = link, .message = queue.front()};
  }
  node::Node copy = receiver;
  for (std::size_t i = 0; i < queue.size(); ++i) {
    sim::Effects effects(/*record_notes=*/false);
    copy.receive(spec.from, spec.stream, *queue[i], effects);
    const bool replies =
        std::ranges::count(effects.outputs, sim::Output::Kind::reply, &sim::Output::kind) > 0;
    if (replies || differs_visibly(receiver.state(), copy.state())) {
      return PendingMessage{.link = link, .message = queue[i], .position = i};
    }
  }
  return std::nullopt;
}

std::vector<PendingMessage> Driver::list_messages() {
  std::vector<PendingMessage> messages;
  for (sim::LinkId link = 0; link < world_.system().link_count(); ++link) {
    if (auto queued = find_queued_message(link)) messages.push_back(std::move(*queued));
  }
  for (const sim::ActorId id : model_->roles->nodes) {
    for (const sim::EnabledStep& step : world_.enabled_steps(id)) {
      const sim::Action action = sim::make_step_action(id, step.code);
      if (!is_heartbeat(step) || step.stream != protocol::kOutbound) continue;
      if (!world_.is_enabled(action)) continue;
      const sim::LinkId link = world_.system().link(id, step.peer, step.stream);
      if (std::ranges::count(messages, link, &PendingMessage::link) > 0) continue;
      const Heartbeat& heartbeat = predict_heartbeat(id, step);
      if (heartbeat.effect != Effect::visible) continue;
      messages.push_back({.link = link,
                          .message = heartbeat.message,
                          .position = world_.link(link).size(),
                          .heartbeat = action});
    }
  }
  return messages;
}

// Delivers the messages that have no visible effect. They are not shown, but would fill the links.
void Driver::deliver_routine_messages() {
  for (sim::LinkId link = 0; link < world_.system().link_count(); ++link) {
    while (can_flow(link) && !find_queued_message(link)) take(make_delivery(link));
  }
}

// MIGRATE takes several events. They follow its command at once, unless a link is held or broken.
void Driver::complete_migrate_commands() {
  for (bool has_advanced = true; has_advanced;) {
    has_advanced = false;
    for (const sim::ActorId id : model_->roles->nodes) {
      for (const auto kind : {node::StepKind::migrate_connect, node::StepKind::migrate_refused}) {
        const sim::Action action = sim::make_step_action(id, node::make_step(kind));
        if (!get_node(id).is_blocked() || !world_.is_enabled(action)) continue;
        take(action);
        has_advanced = true;
      }
    }
    for (sim::LinkId link = 0; link < world_.system().link_count(); ++link) {
      while (is_migrate_stream(world_.system().spec().links[link].stream) && can_flow(link)) {
        take(make_delivery(link));
        has_advanced = true;
      }
    }
  }
}

}  // namespace slotlab::learn
