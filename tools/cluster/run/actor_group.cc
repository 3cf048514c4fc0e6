#include "tools/cluster/run/actor_group.h"

#include "models/operator/operator.h"
#include "models/properties/own_writes.h"
#include "sim/base/text.h"
#include "sim/trace/fingerprint.h"

namespace slotlab::run {
namespace {

// An actor that takes this many steps in one phase is polling, so its pauses become longer.
constexpr std::uint64_t kStepsBeforeBackoff = 8;
constexpr sim::Duration kMaxBackoff = sim::milliseconds(500);
constexpr std::size_t kMaxRememberedCommands = 1024;  // A loop of retries has fewer.
constexpr sim::Duration kMaxTiePause = sim::milliseconds(1);
constexpr sim::Duration kLatePollInterval = sim::milliseconds(500);

std::map<sim::ActorId, sim::Process*> list_processes(const ActorGroup::Members& members) {
  std::map<sim::ActorId, sim::Process*> processes;
  for (const auto& [id, member] : members) processes[id] = member.actor.get();
  return processes;
}

// Whether it is an operator that has not given up on its command on this connection.
bool waits_for_reply(const ActorGroup::Member& member, std::uint32_t connection) {
  const auto* const op = dynamic_cast<const oper::Operator*>(member.actor.get());
  return op && op->state().waiting && op->state().connection == connection;
}

// Returns the keys of a MIGRATE, and none for any other command.
std::vector<std::string> list_migrated_keys(const oper::PlanCommand& command) {
  std::vector<std::string> keys;
  if (!equals_ignore_case(command.args[0].text, "MIGRATE")) return keys;
  for (const oper::CommandArg& arg : command.args) {
    if (arg.kind == oper::CommandArg::Kind::key && !arg.text.empty()) keys.push_back(arg.text);
  }
  return keys;
}

void allow_own_removals(const ActorGroup::Member& member, cluster::Values& values) {
  const auto* const op = dynamic_cast<const oper::Operator*>(member.actor.get());
  if (op == nullptr) return;
  for (const auto& [key, write] : properties::list_own_writes(*op, op->phase())) {
    if (write.may_remove()) values.allow_removal(key);
  }
}

// Returns a handler that notes what becomes of an operator's command, and then calls `on_reply`.
cluster::ReplyHandler follow_command(RunContext& context, const ActorGroup::Member& member,
                                     const std::string& node, const protocol::Args& args,
                                     cluster::ReplyHandler on_reply) {
  const auto* const op = dynamic_cast<const oper::Operator*>(member.actor.get());
  if (op == nullptr || !context.request.ordinary) return on_reply;
  const auto now = [&context] {
    return OperatorCommand::Moment{context.elapsed().us, context.elapsed()};
  };
  const std::size_t number = context.operator_commands.size();
  if (context.request.records) {
    context.operator_commands.push_back(
        {member.name, node, op->config().tool ? "" : op->plan().at(op->phase()).base_label(),
         map_to_vector(split_whitespace(context.summarize(join_with_spaces(args))),
                       [](std::string_view word) { return std::string(word); }),
         now()});
  }
  return [&context, now, number, had_fault = context.last_fault().has_value(),
          on_reply = std::move(on_reply)](const auto& reply) {
    context.has_failed_command |= !reply || reply->is_error();
    context.has_interrupted_command |= !had_fault && context.last_fault().has_value();
    if (context.request.records) {
      OperatorCommand& command = context.operator_commands[number];
      std::tie(command.ended, command.has_reply) = std::pair(now(), reply.has_value());
      if (reply && reply->is_error()) command.error = context.summarize(reply->text);
    }
    on_reply(reply);
  };
}

}  // namespace

ActorGroup::ActorGroup(RunContext& context, Members members, sim::Random random,
                       sim::Duration max_pause, Handlers handlers)
    : context_(context),
      members_(std::move(members)),
      random_(random),
      max_pause_(max_pause),
      handlers_(std::move(handlers)),
      driver_(*this, list_processes(members_)) {}

ActorGroup::Member& ActorGroup::find_member(const std::string& name) {
  Member* member = find_by(std::views::values(members_), &Member::name, name);
  SIM_ASSERT(member != nullptr, name);
  return *member;
}

void ActorGroup::replace_operators(const oper::Operator& next) {
  const std::vector<sim::ActorId>& ids = context_.compiled.roles->operators;
  const auto replace = [&](sim::ActorId id, const oper::Operator& op) {
    Member& member = members_.at(id);
    dynamic_cast<oper::Operator&>(*member.actor) = op;
    member = {member.name, std::move(member.actor)};
    update();
  };
  for (const sim::ActorId id : ids) replace(id, oper::Operator({}, {}));  // cancels their timers
  replace(ids.front(), next);
}

sim::Duration ActorGroup::sample_random_pause(Member& member) {
  if (member.phase != member.actor->phase()) member.steps_in_phase = 0;
  member.phase = member.actor->phase();
  // The minimum pause starts at 10 us and grows eightfold per level; level 6 exceeds kMaxBackoff.
  const std::uint64_t level =
      std::min<std::uint64_t>(++member.steps_in_phase / kStepsBeforeBackoff, 6);
  const sim::Duration backoff = std::min(sim::microseconds(10u << (3 * level)), kMaxBackoff);
  return sample_duration(random_, backoff, backoff + max_pause_);
}

// This time passes before the command takes effect. A save that it causes is not included.
CommandTime ActorGroup::sample_command_time(const Member& member) {
  const scenario::TimingSpec& timing = context_.scenario.timing;
  const sim::Duration fixed = sample_uniformly(random_, timing.get(scenario::Delay::command));
  const auto* const op = dynamic_cast<const oper::Operator*>(member.actor.get());
  if (op == nullptr || !op->is_running()) return {fixed, fixed};
  const std::optional<oper::PlanCommand>& command = op->plan()[op->phase()].send;
  CommandTime time{fixed, fixed};
  for (const std::string& key : command ? list_migrated_keys(*command) : op->state().keys) {
    const scenario::KeyTimes parts =
        timing.sample_key_times(key, context_.request.seed, context_.request.draws);
    time = {time.receiver + parts.dump, time.total + parts.dump + parts.restore + parts.removal};
  }
  // A binary spends the parts of the destination on the source, which is blocked in any case.
  return context_.request.ordinary->is_model ? time : CommandTime{time.total, time.total};
}

// The calls of a timed run have no latency, so the round trip is part of the pause. A step then
// ends at the instant at which the node has replied, and the window of a fault ends with it.
sim::Duration ActorGroup::sample_ordinary_pause(Member& member) {
  sim::Duration pause = context_.sample_round_trip(random_);
  const sim::Duration start = find_or_default(context_.request.ordinary->starts, member.name);
  if (start > context_.elapsed()) pause.us += start.us - context_.elapsed().us;
  // Retries become rarer, so that waiting is cheap and takes at most a quarter longer than it must.
  const std::uint32_t phase = member.actor->phase();
  if (phase > member.greatest_phase) member.repeated_steps = 0;
  member.greatest_phase = std::max(member.greatest_phase, phase);
  const bool has_advanced = phase > std::exchange(member.phase, phase);
  if (member.repeated_steps == 0) member.last_new_command = context_.cluster.now();
  if (++member.repeated_steps > kStepsBeforeBackoff && !has_advanced)
    pause.us += (context_.cluster.now() - member.last_new_command).us / 4;
  return pause;
}

void ActorGroup::schedule_step(sim::ActorId id, const sim::EnabledStep& step,
                               std::function<void()> take) {
  if (!step.fair && !context_.request.takes_optional_steps) return;
  Member& member = members_.at(id);
  const auto* const op = dynamic_cast<const oper::Operator*>(member.actor.get());
  // Only a search needs that step. Here, each reply takes time, and a partition drops it.
  if (op != nullptr && step.code == oper::Operator::kDelayReply) return;
  if (op != nullptr && !op->state().tied_nodes.empty()) {  // The shortest pause decides the tie.
    context_.loop.schedule({random_.below(kMaxTiePause.us)}, std::move(take));
    return;
  }
  const bool is_ordinary = context_.request.ordinary.has_value();
  const bool is_poll = is_ordinary && members_.contains(step.peer);
  if (is_poll) {
    member.poll = take;
  } else if (std::exchange(member.poll, {})) {
    member.repeated_steps = 0;
  }
  const sim::Duration pause =
      is_ordinary ? sample_ordinary_pause(member) : sample_random_pause(member);
  const CommandTime time = is_ordinary && !is_poll ? sample_command_time(member) : CommandTime();
  auto send = [this, &member, take = std::move(take), time] {
    // It may disable the step.
    if (handlers_.before_step) handlers_.before_step(member.name);
    step_time_ = time;
    take();
  };
  if (member.last_poll && member.last_poll->phase == member.actor->phase() && !is_poll)
    return repeat_poll(*member.last_poll, std::move(send));
  context_.loop.schedule(pause, std::move(send));
}

// Returns nullopt unless the member's pending command is a poll in a timed run.
auto ActorGroup::describe_poll(const Member& member, bool has_reply) const -> std::optional<Poll> {
  const auto* const op = dynamic_cast<const oper::Operator*>(member.actor.get());
  if (!context_.request.ordinary || op == nullptr || !op->is_running()) return std::nullopt;
  const oper::PlanStep& step = op->plan()[op->phase()];
  if (!step.until) return std::nullopt;
  const auto is_of_view = [](const oper::Condition& each) {
    return each.tests_view() || each.test == oper::Condition::Test::migration;
  };
  Poll poll{op->phase(), step.to.value,
            is_of_view(*step.until) && std::ranges::all_of(step.expect, is_of_view)};
  if (!has_reply || step.error_policy.max_retries > 0) return poll;  // Each attempt counts.
  poll.changes = context_.cluster.count_changes(poll.node, poll.is_of_view);
  // A binary cannot tell whether it has changed, and each reply is costly.
  const sim::Instant now = context_.cluster.now();
  const bool has_outlasted_failover =
      (now - last_new_command()).us > 2 * context_.node_timeout().us;
  if (!context_.request.ordinary->is_model && has_outlasted_failover)
    poll.next = now + kLatePollInterval;
  return poll;
}

// Leaves out the polls that would get the same reply, which does not move the later ones.
void ActorGroup::repeat_poll(const Poll& last, std::function<void()> send) {
  context_.loop.schedule(oper::kPollInterval, [this, last, send = std::move(send)]() mutable {
    if (context_.cluster.now() >= last.next &&
        last.changes != context_.cluster.count_changes(last.node, last.is_of_view))
      return send();
    repeat_poll(last, std::move(send));
  });
}

// Like the next line of a script, an operator starts as soon as the one that it waits for ends.
void ActorGroup::wake_waiting_operators() {
  for (const auto& [id, member] : members_) {
    if (member.poll) context_.loop.schedule({}, member.poll);
  }
}

void ActorGroup::send_command(sim::ActorId id, sim::ActorId node, const protocol::Command& command,
                              cluster::ReplyHandler on_reply) {
  Member& member = members_.at(id);
  const std::string name = context_.cluster.endpoints()[sim::index(node)].name;
  std::uint32_t& connection = member.connections[command.connection];
  if (connection == 0) connection = context_.loop.allocate_connection();  // on first use
  const bool is_client = id == context_.compiled.roles->clients && handlers_.on_client_reply;
  on_reply = follow_command(context_, member, name, command.args, std::move(on_reply));
  auto on_result = [this, &member, name, on_reply = std::move(on_reply),
                    sent_at = context_.cluster.now(), number = command.connection,
                    sent = describe_poll(member, /*has_reply=*/true),
                    args = is_client ? command.args : protocol::Args()](const auto& reply) {
    // In a search, only a fault explains a timeout, and an operator then gives up at once or never.
    const bool is_late = reply ? reply->is_error() && reply->text.starts_with("IOERR")
                               : context_.cluster.now() - sent_at >= cluster::kCommandTimeout;
    if (is_late && (!context_.last_fault() || (!reply && waits_for_reply(member, number))))
      context_.record_departure(Departure::timeout);
    const bool is_lost = member.replies_to_drop > 0 || context_.is_partitioned(member.name, name);
    if (member.replies_to_drop > 0) --member.replies_to_drop;
    if (is_lost) {
      context_.trace({sim::EventKind::drop_reply, member.name, name},
                     member.name + " does not receive this reply");
    }
    member.last_poll = describe_poll(member, !is_lost && reply && !reply->is_error());
    // The reply can predate a change during the round trip, or belong to an earlier step that the
    // operator has given up on. The query itself is one event.
    if (std::optional<Poll>& poll = member.last_poll;
        poll && poll->changes &&
        (!sent || !sent->changes || poll->changes > *sent->changes + (poll->is_of_view ? 0 : 1)))
      poll->changes.reset();
    is_lost ? on_reply(std::nullopt) : on_reply(reply);
    if (!args.empty()) handlers_.on_client_reply({name, args, is_lost ? std::nullopt : reply});
    handlers_.after_reply();
    wake_waiting_operators();
  };
  if (member.sent.size() == kMaxRememberedCommands) member.sent.clear();
  if (context_.request.ordinary &&
      member.sent.insert(sim::xxhash64(sim::canonical_bytes(command.args), index(node))).second) {
    last_new_command_ = member.last_new_command = context_.cluster.now();
    member.repeated_steps = 0;
  }
  longest_command_ = std::max(longest_command_, step_time_.total);
  allow_own_removals(member, context_.monitor.history().values);
  context_.member_requests.record(context_, name, command.args);
  context_.call(member.name, name, command.args, connection, std::move(on_result), step_time_);
}

bool ActorGroup::is_reachable(sim::ActorId id, sim::ActorId node) const {
  // The operator of a script's `migrate` step is kNoActor. Like a real tool, it always sends.
  if (id == sim::kNoActor) return true;
  const std::string& name = context_.cluster.endpoints()[sim::index(node)].name;
  return context_.is_up(name) && !context_.is_partitioned(members_.at(id).name, name);
}

}  // namespace slotlab::run
