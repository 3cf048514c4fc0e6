// The part of Driver that lets time pass.
#include <algorithm>

#include "models/node/step_codes.h"
#include "models/protocol/packet.h"
#include "sim/base/assert.h"
#include "tools/analysis/learn/driver.h"

namespace slotlab::learn {
namespace {

constexpr sim::Duration kLatency = sim::milliseconds(1);
// Covers a failover and one more attempt at the default node timeout.
constexpr sim::Duration kSettleTime = sim::seconds(120);
constexpr sim::Duration kMaxAdvance = sim::seconds(3600);
constexpr std::size_t kMaxEventsPerNode = 400;  // for one line

sim::Action make_step_action(sim::ActorId actor, sim::StepCode code) {
  return sim::Action::make(sim::ActionKind::step, static_cast<std::uint32_t>(actor), code);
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

bool differs_visibly(const node::NodeState& a, const node::NodeState& b) {
  const auto facts = [](const node::NodeState& s) {
    return std::tie(s.config.owner, s.config.migrating_to, s.config.importing_from, s.keys,
                    s.config.last_vote_epoch, s.memory.state_ok, s.jobs.list);
  };
  if (facts(a) != facts(b) || a.config.nodes.size() != b.config.nodes.size()) return true;
  if (!a.memory.election.sent && b.memory.election.sent) return true;
  if (a.memory.election.votes < b.memory.election.votes) return true;
  if (a.memory.migration.has_value() != b.memory.migration.has_value()) return true;
  const bool can_report = !b.config.nodes.at(b.config.me).replica;
  for (const auto& [id, before] : a.config.nodes) {
    const auto found = b.config.nodes.find(id);
    if (found == b.config.nodes.end()) return true;
    const node::NodeRecord& after = found->second;
    if (before.fail != after.fail || (can_report && before.pfail != after.pfail) ||
        before.replica != after.replica || (id == a.config.me && before.master != after.master) ||
        (!after.replica && before.config_epoch != after.config_epoch)) {
      return true;
    }
  }
  return false;
}

}  // namespace

bool Driver::take(sim::Action action) {
  sim::ActorId actor = sim::kNoActor;
  if (action.kind() == sim::ActionKind::step) actor = static_cast<sim::ActorId>(action.a());
  if (action.kind() == sim::ActionKind::deliver) {
    actor = world_.system().spec().links[action.a()].to;
    now_ = now_ + kLatency;
  }
  std::optional<node::NodeState> before;
  if (is_node(actor)) before = get_node(actor).state();
  const std::size_t answers = answers_.size();
  EventRecord result{world_.take(action, observer_ ? observer_->level : sim::TraceLevel::none)};
  result.is_visible = !before || differs_visibly(*before, get_node(actor).state());
  const bool is_visible = result.is_visible;
  deadlines_.erase(action);
  record(std::move(result));
  return is_visible || answers_.size() > answers;
}

void Driver::record(EventRecord result) {
  ++event_count_;
  for (const sim::ActorId actor : result.event.touched) ++versions_[sim::index(actor)];
  for (const auto& [actor, code] : result.event.rearmed) {
    deadlines_.erase(make_step_action(actor, code));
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
  result = {from, to};
  if (get_node(step.peer).is_blocked()) return result;
  node::Node source = get_node(sender), target = get_node(step.peer);
  sim::Effects sent(false), replies(false), ignored(false);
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

// Starts the timers that have become enabled, and returns the earliest.
std::optional<Driver::Due> Driver::update_timers() {
  std::map<sim::Action, sim::Instant> deadlines;
  std::optional<Due> first;
  for (const sim::ActorId id : model_->roles->nodes) {
    for (const sim::EnabledStep& step : world_.enabled_steps(id)) {
      const sim::Action action = make_step_action(id, step.code);
      if (!step.fair || !world_.is_enabled(action)) continue;
      if (is_heartbeat(step)) {
        if (held_.contains({id, step.peer})) continue;
        if (predict_heartbeat(id, step).effect == Effect::none) continue;
      } else if (node::step_kind(step.code) == node::StepKind::full_sync) {
        // A request that the master refuses would be repeated forever.
        sim::World trial = world_;
        trial.take(action, sim::TraceLevel::none);
        if (trial.encode_state() == world_.encode_state()) continue;
      }
      const auto known = deadlines_.find(action);
      const sim::Instant at = known == deadlines_.end() ? now_ + step.delay_min : known->second;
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
  if (!future.pass_time(kSettleTime, true)) return std::nullopt;
  return future.now_ - now_;
}

void Driver::run(const Line&, const NextChange&) {
  if (!pass_time(kSettleTime, true)) throw InputError("nothing changes; the cluster has settled");
}

void Driver::run(const Line&, const serve::Settle&) {
  // The timers that follow the last change only move the clock.
  const sim::Instant end = now_ + kSettleTime;
  const std::size_t limit = event_count_ + kMaxEventsPerNode * model_->roles->nodes.size();
  for (sim::Instant changed = now_; now_ <= end && event_count_ < limit; changed = now_) {
    if (pass_time(end - now_, true)) continue;
    const sim::Duration idle = now_ - changed;
    for (auto& [action, at] : deadlines_) at.us -= std::min(at.us, idle.us);
    now_ = changed;
    break;
  }
}

void Driver::run(const Line&, const serve::Advance& request) {
  if (request.time > kMaxAdvance) throw InputError("expected at most 3600s");
  const sim::Instant end = now_ + request.time;
  pass_time(request.time, false);
  now_ = std::max(now_, end);
}

std::optional<PendingMessage> Driver::find_queued_message(sim::LinkId link) const {
  const std::vector<sim::MessagePtr>& queue = world_.link(link);
  if (queue.empty()) return std::nullopt;
  const sim::LinkSpec& spec = world_.system().spec().links[link];
  const node::Node& receiver = get_node(spec.to);
  if (receiver.is_blocked() || spec.stream > protocol::kReplication) {
    return PendingMessage{link, queue.front()};
  }
  node::Node copy = receiver;
  for (std::size_t i = 0; i < queue.size(); ++i) {
    sim::Effects effects(false);
    copy.receive(spec.from, spec.stream, *queue[i], effects);
    const bool replies = std::ranges::any_of(effects.outputs, [](const sim::Output& output) {
      return output.kind == sim::Output::Kind::reply;
    });
    if (replies || differs_visibly(receiver.state(), copy.state())) {
      return PendingMessage{link, queue[i], i};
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
      const sim::Action action = make_step_action(id, step.code);
      if (!is_heartbeat(step) || step.stream != protocol::kOutbound) continue;
      if (!world_.is_enabled(action)) continue;
      const sim::LinkId link = world_.system().link(id, step.peer, step.stream);
      if (std::ranges::count(messages, link, &PendingMessage::link) > 0) continue;
      const Heartbeat& heartbeat = predict_heartbeat(id, step);
      if (heartbeat.effect != Effect::visible) continue;
      messages.push_back({link, heartbeat.message, world_.link(link).size(), action});
    }
  }
  return messages;
}

// The user cannot see such messages, so they must not fill a link or hide a later one.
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
        const sim::Action action = make_step_action(id, node::make_step(kind));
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
