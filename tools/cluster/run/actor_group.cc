#include "tools/cluster/run/actor_group.h"

#include "models/operator/operator.h"
#include "sim/base/text.h"

namespace slotlab::run {
namespace {

// An actor that takes this many steps in one phase is polling, so its pauses become longer.
constexpr std::uint64_t kStepsBeforeBackoff = 8;
constexpr sim::Duration kMaxBackoff = sim::milliseconds(500);
constexpr std::size_t kMaxRememberedCommands = 1024;  // A loop of retries has fewer.

std::map<sim::ActorId, sim::Process*> list_processes(const ActorGroup::Members& members) {
  std::map<sim::ActorId, sim::Process*> processes;
  for (const auto& [id, member] : members) processes[id] = member.actor.get();
  return processes;
}

// SOURCE: Redis 8.8.0, the subcommands in clusterCommandSpecial that set CLUSTER_TODO_SAVE_CONFIG.
bool writes_nodes_conf(const oper::Command& command) {
  if (command.args.size() < 2 || !equals_ignore_case(command.args[0].text, "CLUSTER")) return false;
  return std::ranges::any_of(
      std::array{"SETSLOT", "ADDSLOTS", "ADDSLOTSRANGE", "DELSLOTS", "DELSLOTSRANGE", "FLUSHSLOTS",
                 "BUMPEPOCH", "SET-CONFIG-EPOCH", "FORGET", "REPLICATE", "RESET", "SAVECONFIG"},
      [&](const char* name) { return equals_ignore_case(command.args[1].text, name); });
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

sim::Duration ActorGroup::sample_random_pause(Member& member) {
  if (member.phase != member.actor->phase()) member.steps_in_phase = 0;
  member.phase = member.actor->phase();
  // The minimum pause starts at 10 us and grows eightfold per level; level 6 exceeds kMaxBackoff.
  const std::uint64_t level =
      std::min<std::uint64_t>(++member.steps_in_phase / kStepsBeforeBackoff, 6);
  const sim::Duration backoff = std::min(sim::microseconds(10u << (3 * level)), kMaxBackoff);
  return sample_duration(random_, backoff, backoff + max_pause_);
}

// A server sends nothing about a command until it has executed it and written nodes.conf. So that
// time passes before the command takes effect, and a crash within it leaves no trace of the
// command. The model's calls take no time, so the round trip is part of the pause too.
sim::Duration ActorGroup::sample_ordinary_pause(Member& member) {
  const auto sample_delay = [&](scenario::Delay delay) {
    return sample_uniformly(random_, context_.scenario.timing.get(delay));
  };
  sim::Duration pause = sample_delay(scenario::Delay::command);
  if (context_.request.ordinary->adds_latency) pause = pause + context_.sample_round_trip(random_);
  const sim::Duration start = find_or_default(context_.request.ordinary->starts, member.name);
  if (start > context_.elapsed()) pause.us += start.us - context_.elapsed().us;
  const auto* const op = dynamic_cast<const oper::Operator*>(member.actor.get());
  if (op != nullptr && op->phase() < op->plan().size()) {
    const std::optional<oper::Command>& command = op->plan()[op->phase()].send;
    if (command && writes_nodes_conf(*command))
      pause = pause + sample_delay(scenario::Delay::config_write);
    pause.us += op->state().keys.size() * sample_delay(scenario::Delay::key).us;
  }
  // Polls become rarer, so that waiting is cheap and takes at most a quarter longer than it must.
  if (member.sent.empty() && member.repeated_steps == 0)
    member.last_new_command = context_.cluster.now();
  if (++member.repeated_steps > kStepsBeforeBackoff)
    pause.us += (context_.cluster.now() - member.last_new_command).us / 4;
  return pause;
}

void ActorGroup::schedule_step(sim::ActorId id, const sim::EnabledStep& step,
                               std::function<void()> take) {
  if (!step.fair && !context_.request.takes_optional_steps) return;
  Member& member = members_.at(id);
  const sim::Duration pause =
      context_.request.ordinary ? sample_ordinary_pause(member) : sample_random_pause(member);
  context_.loop.schedule(pause, [this, &member, take] {
    if (handlers_.before_step) handlers_.before_step(member.name);  // It may disable the step.
    take();
  });
}

void ActorGroup::send_command(sim::ActorId id, sim::ActorId node, const protocol::Command& command,
                              cluster::ReplyHandler on_reply) {
  Member& member = members_.at(id);
  const std::string name = context_.cluster.endpoints()[sim::index(node)].name;
  std::uint32_t& connection = member.connections[command.connection];
  if (connection == 0) connection = context_.loop.allocate_connection();  // on first use
  const bool is_client = id == context_.compiled.roles->clients && handlers_.on_client_reply;
  auto on_result = [this, &member, name, on_reply = std::move(on_reply),
                    args = is_client ? command.args : protocol::Args()](const auto& reply) {
    const bool is_lost = member.replies_to_drop > 0 || context_.is_partitioned(member.name, name);
    if (member.replies_to_drop > 0) --member.replies_to_drop;
    if (is_lost) {
      context_.trace({sim::EventKind::drop_reply, member.name, name},
                     member.name + " does not receive this reply");
    }
    on_reply(is_lost ? std::nullopt : reply);
    if (!args.empty()) handlers_.on_client_reply({name, args, is_lost ? std::nullopt : reply});
    handlers_.after_reply();
  };
  if (member.sent.size() == kMaxRememberedCommands) member.sent.clear();
  if (context_.request.ordinary && member.sent.emplace(node, command.args).second) {
    last_new_command_ = member.last_new_command = context_.cluster.now();
    member.repeated_steps = 0;
  }
  context_.call(member.name, name, command.args, connection, std::move(on_result));
}

bool ActorGroup::is_reachable(sim::ActorId id, sim::ActorId node) const {
  // The operator of a script's `migrate` step is kNoActor. Like a real tool, it always sends.
  if (id == sim::kNoActor) return true;
  const std::string& name = context_.cluster.endpoints()[sim::index(node)].name;
  return context_.is_up(name) && !context_.is_partitioned(members_.at(id).name, name);
}

}  // namespace slotlab::run
