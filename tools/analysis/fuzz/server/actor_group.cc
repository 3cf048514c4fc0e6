#include "tools/analysis/fuzz/server/actor_group.h"

namespace slotlab::fuzz::server {
namespace {

// An actor that takes this many steps in one phase is polling, so its pauses become longer.
constexpr std::uint64_t kStepsBeforeBackoff = 8;
constexpr sim::Duration kMaxBackoff = sim::milliseconds(500);

std::map<sim::ActorId, sim::Process*> list_processes(const ActorGroup::Members& members) {
  std::map<sim::ActorId, sim::Process*> processes;
  for (const auto& [id, member] : members) processes[id] = member.actor.get();
  return processes;
}

}  // namespace

ActorGroup::ActorGroup(RunContext& context, Members members, sim::Random random,
                       sim::Duration max_pause, std::function<void()> after_reply)
    : context_(context),
      members_(std::move(members)),
      random_(random),
      max_pause_(max_pause),
      after_reply_(std::move(after_reply)),
      driver_(*this, list_processes(members_)) {}

ActorGroup::Member& ActorGroup::find_member(const std::string& name) {
  Member* member = find_by(std::views::values(members_), &Member::name, name);
  SIM_ASSERT(member != nullptr, name);
  return *member;
}

void ActorGroup::schedule_step(sim::ActorId id, const sim::EnabledStep& step,
                               std::function<void()> take) {
  if (!step.fair && !context_.request.takes_optional_steps) return;
  Member& member = members_.at(id);
  if (member.phase != member.actor->phase()) member.steps_in_phase = 0;
  member.phase = member.actor->phase();
  // The minimum pause starts at 10 us and grows eightfold per level; level 6 exceeds kMaxBackoff.
  const std::uint64_t level =
      std::min<std::uint64_t>(++member.steps_in_phase / kStepsBeforeBackoff, 6);
  const sim::Duration backoff = std::min(sim::microseconds(10u << (3 * level)), kMaxBackoff);
  context_.loop.schedule(
      sample_duration(random_, backoff, backoff + max_pause_), [this, &member, take] {
        context_.on_actor_step(member.name);  // A fault may now disable the step.
        take();
      });
}

void ActorGroup::send_command(sim::ActorId id, sim::ActorId node, const protocol::Command& command,
                              cluster::ReplyHandler on_reply) {
  Member& member = members_.at(id);
  const std::string name = context_.cluster.endpoints()[sim::index(node)].name;
  std::uint32_t& connection = member.connections[command.connection];
  if (connection == 0) connection = context_.loop.allocate_connection();  // on first use
  const auto on_result = [this, &member, name, on_reply](const auto& reply) {
    const bool is_lost = member.replies_to_drop > 0 || context_.is_partitioned(member.name, name);
    if (member.replies_to_drop > 0) --member.replies_to_drop;
    if (is_lost) {
      context_.trace({sim::EventKind::drop_reply, member.name, name},
                     member.name + " does not receive this reply");
    }
    on_reply(is_lost ? std::nullopt : reply);
    after_reply_();
  };
  context_.call(member.name, name, command.args, connection, on_result);
}

bool ActorGroup::is_reachable(sim::ActorId id, sim::ActorId node) const {
  // The operator of a script's `migrate` step is kNoActor. Like a real tool, it always sends.
  if (id == sim::kNoActor) return true;
  const std::string& name = context_.cluster.endpoints()[sim::index(node)].name;
  return context_.is_up(name) && !context_.is_partitioned(members_.at(id).name, name);
}

}  // namespace slotlab::fuzz::server
