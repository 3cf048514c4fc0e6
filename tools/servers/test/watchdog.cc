#include "tools/servers/test/watchdog.h"

namespace slotlab::test {

void Watchdog::record_start() {
  recent_requests_.clear();
  last_progress_ = at_goal_since_ = make_timestamp();
  real_wait_ = {};
}

void Watchdog::record_progress() {
  ++progress_count_;
  last_progress_ = make_timestamp();
  real_wait_ = {};
}

void Watchdog::record_command(const ToolCommand& command, const protocol::Args& args) {
  constexpr std::size_t kMaxRecentRequests = 1000;
  const bool is_restore = to_upper(args[0]).starts_with("RESTORE");  // or RESTORE-ASKING
  if (!command.is("CLUSTER") && !command.is_migrate() && !is_restore) return;
  // This uses `args`, because the arguments in `command` may be truncated.
  const std::uint64_t hash = std::hash<std::string>()(command.node + protocol::format_quoted(args));
  if (recent_requests_.size() >= kMaxRecentRequests) recent_requests_.clear();
  if (recent_requests_.insert(hash).second) record_progress();
}

void Watchdog::record_fault_or_recovery() {
  record_progress();
  at_goal_since_ = make_timestamp();
}

void Watchdog::record_topology_at_goal(std::optional<std::string> topology) {
  if (!topology || topology != topology_at_goal_) at_goal_since_ = make_timestamp();
  topology_at_goal_ = std::move(topology);
}

// Whether `period` has passed. A program that sleeps for minutes between its rounds may not have
// looked at the cluster in that time, so one that has sent few commands gets another hour.
bool Watchdog::had_time_to_act(Timestamp since, sim::Duration period) const {
  constexpr std::uint64_t kMinCommands = 30;
  const bool has_acted = server_.command_count() >= since.commands + kMinCommands;
  return now() >= since.time + (has_acted ? period : period + sim::seconds(3600));
}

bool Watchdog::has_made_no_progress_for(sim::Duration period) const {
  return had_time_to_act(last_progress_, period);
}

bool Watchdog::has_only_polled_for(sim::Duration period) const {
  // The server counts a command after record_command(), so this includes the one that was progress.
  const std::uint64_t commands_since_progress = server_.command_count() - last_progress_.commands;
  return commands_since_progress > 1 && now() - last_progress_.time >= period;
}

bool Watchdog::has_kept_goal_for(sim::Duration period) const {
  return is_at_goal() && had_time_to_act(at_goal_since_, period);
}

// A program makes no progress either because it is done, or because it is in a cycle that only
// passes through the goal. It counts as done if the goal has held for at least half of that time.
bool Watchdog::is_resting_at_goal() const {
  const sim::Duration without_progress = now() - last_progress_.time;
  return is_at_goal() && 2 * (now() - at_goal_since_.time).us >= without_progress.us;
}

}  // namespace slotlab::test
