// There are two clocks, and either can end the program. Cluster time is simulated, and advances
// with the program's commands and waits; at each of them, find_reason_to_stop() applies its limits.
// The frontend applies --timeout in wall-clock time; classify_timeout() then tells what that means.
// Progress is a CLUSTER, MIGRATE or RESTORE command that was not sent recently.
#include "tools/servers/test/supervisor.h"

#include <utility>

#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"

namespace slotlab::test {
namespace {

// Returns a time within which a failed master is normally replaced.
sim::Duration compute_failover_time(const ToolTestOptions& options) {
  return options.node_timeouts(2) + sim::seconds(3);
}

bool reaches_half_timeout(sim::Duration time, const ToolTestOptions& options) {
  return static_cast<double>(time.us) >= options.timeout_seconds * 1e6 / 2;
}

// redis-cli colours its output even in a pipe.
std::string remove_colour_codes(std::string text) {
  for (std::size_t start = 0; (start = text.find("\x1b[", start)) != std::string::npos;) {
    const std::size_t end = text.find_first_not_of("0123456789;", start + 2);
    if (end != std::string::npos && text[end] == 'm') {
      text.erase(start, end + 1 - start);
    } else {
      ++start;
    }
  }
  return text;
}

std::string format_invocation(const Invocation& invocation) {
  if (invocation.ending == Termination::exited)
    return "status " + std::to_string(invocation.status);
  const std::map<Termination, std::string> texts = {
      {Termination::killed, "killed"},
      {Termination::timed_out, "timed out"},
      {Termination::spinning, "stopped in an endless loop"},
      {Termination::stalled, "stopped without progress"},
      {Termination::goal_reached, "stopped at the goal"}};
  return find_or_default(texts, invocation.ending, "stopped early");
}

}  // namespace

Supervisor::Supervisor(const ToolTestOptions& options, serve::SocketFrontend& frontend,
                       CommandLog& log, ProgramContext& context, const ProgramGoal& goal,
                       TestRun& run)
    : options_(options),
      frontend_(frontend),
      server_(frontend.server()),
      log_(log),
      context_(context),
      goal_(goal),
      run_(run),
      watchdog_(server_) {
  for (const TestFault& fault : run.plan.faults) {
    for (const serve::FaultTrigger& trigger : fault.triggers) server_.add_trigger(trigger);
    last_fault_command_ = std::max(last_fault_command_, fault.command());
  }
}

Invocation Supervisor::invoke(const std::vector<std::string>& args) {
  using Outcome = serve::ProgramResult::Outcome;
  ending_.reset();
  watchdog_.record_start();
  const serve::ProgramResult result = frontend_.run_program(
      {.args = args,
       .timeout = sim::microseconds(static_cast<std::uint64_t>(options_.timeout_seconds * 1e6)),
       .count_progress = [this] { return watchdog_.progress_count(); },
       .on_sleep = [this](sim::Duration time) { advance_cluster(time); },
       .on_real_wait = [this](sim::Duration time) { on_real_wait(time); }});
  Invocation invocation{.status = result.status};
  if (result.outcome == Outcome::killed) invocation.ending = ending_.value_or(Termination::killed);
  if (result.outcome == Outcome::timed_out) invocation.ending = classify_timeout(result.busy_time);
  context_.record_exit();
  if (!run_.termination.empty()) run_.termination += ", then ";
  run_.termination += format_invocation(invocation);
  run_.output = printable_lines(log_.substitute_names(remove_colour_codes(result.output)));
  if (invocation.ending == Termination::timed_out) run_.timed_out = true;
  if (invocation.ending == Termination::spinning) {
    context_.record_violation({{.property = properties::kProgramSucceeds,
                                .kind = properties::Violation::Kind::endless_loop}});
  }
  if (invocation.ending == Termination::shortened) run_.stopped_at = next_command();
  return invocation;
}

bool Supervisor::admit_command(std::size_t node, const protocol::Args& args) {
  supervise();
  if (ending_) return false;
  current_ = &log_.append(node, args);
  watchdog_.record_command(*current_, args);
  record_faults(next_command());
  return true;
}

void Supervisor::prepare_command(const protocol::Args& args) {
  context_.try_sample();  // first, so that a violation is attributed to an earlier command
  context_.record_command(*current_, args);
  if (const auto slot = find_command_slot(args)) last_slot_ = slot;
}

// The server is about to inject the faults that are planned for `command`. Notes how to end them.
void Supervisor::record_faults(std::uint64_t command) {
  for (const TestFault& fault : run_.plan.faults) {
    if (fault.command() != command) continue;
    watchdog_.record_fault_or_recovery();
    recovery_due_ = watchdog_.now() + compute_failover_time(options_);
    for (const serve::FaultTrigger& trigger : fault.triggers) {
      const auto* action = std::get_if<scenario::FaultAction>(&trigger.action);
      const bool affects_node = action != nullptr && !action->fault.actor.empty();
      if (!affects_node || action->fault.recovery) continue;
      context_.observe_views_and_keys();  // while the node still replies
      recoveries_.push_back(action->fault);
      recoveries_.back().recovery = true;  // turns a crash into a restart, for example
    }
  }
}

bool Supervisor::recover_nodes() {
  bool has_recovered = false;
  for (const sim::Fault& recovery : std::exchange(recoveries_, {})) {
    try {
      server_.inject(recovery);
      has_recovered = true;
    } catch (const cluster::FaultError&) {
      continue;  // a trigger has already ended this fault
    }
  }
  return has_recovered;
}

void Supervisor::on_real_wait(sim::Duration real_time) {
  // Language runtimes wait during startup. Ignoring that keeps short programs deterministic.
  if (server_.command_count() == 0) return;
  run_.real_wait_us += real_time.us;
  watchdog_.record_real_wait(real_time);
  // A controller that waits for a failed node could reach its wall-clock timeout before the
  // recovery is due. When half of the timeout is gone, the cluster therefore runs ahead.
  const bool is_urgent = reaches_half_timeout(watchdog_.real_wait_since_progress(), options_);
  advance_cluster(awaits_recovery() && is_urgent ? compute_failover_time(options_) : real_time);
}

// Samples densely at first, because the effects of the last command appear within milliseconds.
void Supervisor::advance_cluster(sim::Duration time) {
  const sim::Instant end = watchdog_.now() + time;
  for (auto step = sim::milliseconds(1); watchdog_.now() + step < end; step = step + step) {
    server_.run_nodes_for(step);
    if (!context_.try_sample()) break;  // it has taken enough samples since the last mutation
  }
  if (watchdog_.now() < end) server_.run_nodes_for(end - watchdog_.now());
  // The clock of model nodes stops early if they have no pending timer.
  if (watchdog_.now() < end) watchdog_.skip_to(end);
  supervise();
}

// Runs at each command of the program, and after each of its sleeps and waits.
void Supervisor::supervise() {
  if (ending_) return;
  if (options_.controller) {
    end_faults_when_due();
    sample_goal();
  }
  ending_ = find_reason_to_stop();
  if (ending_) frontend_.kill_program();
}

// The faults of a tool end at its exit. A controller never exits, so its faults end by schedule:
// nodes recover after the time for a failover, and stalled gossip resumes after some commands.
void Supervisor::end_faults_when_due() {
  constexpr std::uint64_t kGossipStallCommands = 30;
  if (watchdog_.now() >= recovery_due_ && recover_nodes()) watchdog_.record_fault_or_recovery();
  if (has_faults() && server_.command_count() == last_fault_command_ + kGossipStallCommands)
    server_.set_pace(kTimePerCommand);  // A fault stalls gossip by setting this time to zero.
}

// A controller keeps its goal for as long as the goal holds and the topology stays the same.
void Supervisor::sample_goal() {
  const bool follows_mutation = current_ != nullptr && current_->is_mutating;
  const bool may_have_lost_goal = watchdog_.is_at_goal() && follows_mutation;
  if (watchdog_.now() < next_goal_sample_ && !may_have_lost_goal) return;
  next_goal_sample_ = watchdog_.now() + sim::milliseconds(20);
  watchdog_.record_topology_at_goal(goal_.encode_topology_if_reached());
}

// To save time, a long run may stop kShortenedTail commands after its last fault. This must not
// cause damage, so it waits while a slot has no owner, and up to twice as long while one is open.
bool Supervisor::should_shorten() const {
  const std::uint64_t count = server_.command_count();
  if (!run_.plan.shorten || count < last_fault_command_ + kShortenedTail) return false;
  context_.observe_views();
  if (context_.active().contains(properties::kSlotHasOwner)) return false;
  return !context_.active().contains(properties::kNoOpenSlots) ||
         count >= last_fault_command_ + 2 * kShortenedTail;
}

// A program with real timers may be waiting for one, however much cluster time has passed.
bool Supervisor::has_stalled() const {
  const sim::Duration limit = sim::seconds(120) + options_.node_timeouts(10);
  return !run_.used_real_time() && watchdog_.has_made_no_progress_for(limit);
}

std::optional<Termination> Supervisor::find_reason_to_stop() const {
  if (server_.command_count() >= kMaxRunCommands) return Termination::too_many_commands;
  if (server_.command_count() < last_fault_command_) return std::nullopt;  // a fault is still due
  if (should_shorten()) return Termination::shortened;
  if (options_.controller) {
    if (!awaits_recovery() && watchdog_.has_kept_goal_for(sim::seconds(10)))
      return Termination::goal_reached;
    // A controller that rests at its goal has nothing to do, so it need not make progress.
    if (has_stalled() && !watchdog_.is_resting_at_goal()) return Termination::stalled;
  } else if (has_faults() && has_stalled()) {  // Without faults, a tool may take any time.
    return Termination::stalled;
  }
  return std::nullopt;
}

// The wall-clock timeout has ended the program before find_reason_to_stop() was certain. This
// chooses the ending from the weaker evidence so far, or returns `timed_out` if there is none.
Termination Supervisor::classify_timeout(sim::Duration cpu_time) const {
  // A busy program is in an endless loop if the run has faults, because the fault-free run ended.
  // The fault-free run may just be slow, so it must also have used several seconds of CPU time.
  const bool is_busy = reaches_half_timeout(cpu_time, options_);
  if (is_busy && (has_faults() || cpu_time >= sim::seconds(5))) return Termination::spinning;
  // A silent program may be waiting for a timer. It is stuck only if it has polled in vain.
  const bool is_stuck = watchdog_.has_only_polled_for(compute_failover_time(options_));
  if (!options_.controller)
    return has_faults() && is_stuck ? Termination::stalled : Termination::timed_out;
  if (awaits_recovery()) return Termination::timed_out;  // The controller cannot be judged yet.
  if (watchdog_.is_resting_at_goal()) return Termination::goal_reached;
  return is_stuck ? Termination::stalled : Termination::timed_out;
}

}  // namespace slotlab::test
