// Executes single events, and decides which of them the user sees. To find out whether a heartbeat
// from A would visibly change B, it is delivered to a copy of B, and the two states are compared.
#include "models/node/step_codes.h"
#include "models/protocol/packet.h"
#include "sim/base/ranges.h"
#include "sim/parallel/budget.h"
#include "tools/cluster/steps/event_executor.h"

namespace slotlab::steps {
namespace {

constexpr sim::Duration kLatency = sim::milliseconds(1);  // per delivered message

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
    if (!b.config.nodes.contains(id)) return true;
    const node::NodeRecord& after = b.config.nodes.at(id);
    if (before.fail != after.fail || before.replica != after.replica) return true;
    if (can_report && before.pfail != after.pfail) return true;
    if (id == a.config.me && before.master != after.master) return true;
    if (!after.replica && before.config_epoch != after.config_epoch) return true;
  }
  return false;
}

}  // namespace

bool EventExecutor::take(sim::Action action) {
  sim::ActorId actor = sim::kNoActor;
  if (action.kind() == sim::ActionKind::step) actor = action.actor();
  if (action.kind() == sim::ActionKind::deliver) {
    actor = world_.system().spec().links[action.a()].to;  // a() is the link of a delivery
    now_ = now_ + kLatency;
  }
  std::optional<node::NodeState> before;
  if (is_node(actor)) before = get_node(actor).state();
  EventRecord result{world_.take(action, observer_ ? observer_->level : sim::TraceLevel::none)};
  result.is_visible = !before || differs_visibly(*before, get_node(actor).state());
  deadlines_.erase(action);
  return record(std::move(result));
}

bool EventExecutor::record(EventRecord result) {
  ++event_count_;
  for (const sim::ActorId actor : result.event.touched) ++versions_[sim::index(actor)];
  for (const auto& [actor, code] : result.event.rearmed) {  // timers that start again
    deadlines_.erase(sim::make_step_action(actor, code));
  }
  for (std::size_t i = 0; i < calls_.size(); ++i) {
    const auto& console = static_cast<const Console&>(world_.actor(model_->consoles[i]));
    if (calls_[i].line.empty() || console.reply_count() == calls_[i].replies_before) continue;
    result.is_visible = true;
    result.answers.push_back({std::exchange(calls_[i], {}),
                              format_reply(console.last_reply(), model_->roles->directory),
                              console.last_reply()});
    answers_.push_back(result.answers.back());
  }
  if (observer_ != nullptr && observer_->on_event) observer_->on_event(*this, result);
  return result.is_visible;
}

bool EventExecutor::can_flow(sim::LinkId link) const {
  if (world_.link(link).empty()) return false;
  const sim::LinkSpec& spec = world_.system().spec().links[link];
  return !held_.contains({spec.from, spec.to}) && world_.is_enabled(make_delivery(link));
}

// Runs the heartbeat, and any reply to it, on copies of the two nodes.
const EventExecutor::Heartbeat& EventExecutor::predict_heartbeat(sim::ActorId sender,
                                                                 const sim::EnabledStep& step) {
  sim::BudgetScope::poll();
  Heartbeat& result = heartbeats_[world_.system().link(sender, step.peer, step.stream)];
  const std::size_t from = versions_[sim::index(sender)], to = versions_[sim::index(step.peer)];
  if (result.sender_version == from && result.receiver_version == to) return result;
  result = {.sender_version = from, .receiver_version = to};
  if (get_node(step.peer).is_blocked()) return result;  // in MIGRATE, it reads no packets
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
bool EventExecutor::has_effect(sim::ActorId id, const sim::EnabledStep& timer) {
  if (is_heartbeat(timer))
    return !held_.contains({id, timer.peer}) && predict_heartbeat(id, timer).effect != Effect::none;
  if (node::step_kind(timer.code) != node::StepKind::full_sync) return true;
  sim::World trial = world_;
  trial.take(sim::make_step_action(id, timer.code), sim::TraceLevel::none);
  return trial.encode_state() != world_.encode_state();
}

std::optional<PendingMessage> EventExecutor::find_queued_message(sim::LinkId link) const {
  const std::span<const sim::MessagePtr> queue = world_.link(link);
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
    const bool replies =  // to a waiting client, as for WAIT
        contains(effects.outputs, sim::Output::Kind::reply, &sim::Output::kind);
    if (replies || differs_visibly(receiver.state(), copy.state())) {
      return PendingMessage{.link = link, .message = queue[i], .position = i};
    }
  }
  return std::nullopt;
}

std::vector<PendingMessage> EventExecutor::list_messages() {
  std::vector<PendingMessage> messages;
  for (sim::LinkId link = 0; link < world_.system().link_count(); ++link) {
    if (auto queued = find_queued_message(link)) messages.push_back(std::move(*queued));
  }
  for (const sim::ActorId id : model_->roles->nodes) {  // add the heartbeats not yet sent
    for (const sim::EnabledStep& step : world_.enabled_steps(id)) {
      const sim::Action action = sim::make_step_action(id, step.code);
      if (!is_heartbeat(step) || step.stream != protocol::kOutbound) continue;
      if (!world_.is_enabled(action)) continue;
      const sim::LinkId link = world_.system().link(id, step.peer, step.stream);
      if (contains(messages, link, &PendingMessage::link)) continue;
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

void EventExecutor::deliver_routine_messages() {
  for (sim::LinkId link = 0; link < world_.system().link_count(); ++link) {
    while (can_flow(link) && !find_queued_message(link)) take(make_delivery(link));
  }
}

// MIGRATE takes several events. They follow its command at once, unless a link is held or broken.
void EventExecutor::complete_migrate_commands() {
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

}  // namespace slotlab::steps
