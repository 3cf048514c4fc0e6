// The server calls admit_command() and prepare_command() for each command, and the frontend calls
// wait() while the program sleeps. admit_command() and wait() may stop it; see find_ending().
// There are two clocks. Cluster time is simulated, and advances with the program's commands and
// sleeps; find_ending() uses it. The timeout is in wall-clock time; see classify_timeout().
#include "tools/analysis/test/supervisor.h"

#include <functional>
#include <utility>

#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"

namespace slotlab::test {
namespace {

// In cluster time, a controller must keep its goal for kGoalPeriod, and a program may make no
// progress for kStallPeriod. A program with long sleeps needs more time to act, so either period is
// extended by kSilentPeriod as long as fewer than kCommandsPerPeriod commands were sent in it.
constexpr sim::Duration kGoalPeriod = sim::seconds(10);
constexpr sim::Duration kStallPeriod = sim::seconds(120);  // plus 10 node timeouts
constexpr std::uint64_t kCommandsPerPeriod = 30;
constexpr sim::Duration kSilentPeriod = sim::seconds(3600);

constexpr sim::Duration kEndlessCpuTime = sim::seconds(5);  // see classify_timeout()
constexpr sim::Duration kGoalCheckInterval = sim::milliseconds(20);
constexpr std::size_t kMaxRecentRequests = 1000;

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
  switch (invocation.ending) {
    case Ending::exited:
      return "status " + std::to_string(invocation.status);
    case Ending::killed:
      return "killed";
    case Ending::timed_out:
      return "timed out";
    case Ending::spinning:
      return "stopped in an endless loop";
    case Ending::stalled:
      return "stopped without progress";
    case Ending::goal_reached:
      return "stopped at the goal";
    case Ending::shortened:
    case Ending::too_long:
      break;
  }
  return "stopped early";
}

}  // namespace

Supervisor::Supervisor(const ToolTestOptions& options, serve::SocketFrontend& frontend,
                       CommandLog& log, RunChecks& checks, TestRun& run)
    : options_(options),
      frontend_(frontend),
      server_(frontend.server()),
      log_(log),
      checks_(checks),
      run_(run) {
  for (const TestFault& fault : run.request.faults) {
    for (const serve::FaultTrigger& trigger : fault.triggers) server_.add_trigger(trigger);
    last_fault_command_ = std::max(last_fault_command_, fault.command());
  }
}

Invocation Supervisor::invoke(const std::vector<std::string>& args) {
  using Outcome = serve::ProgramResult::Outcome;
  ending_.reset();
  recent_requests_.clear();
  last_progress_ = stable_since_ = now();
  const serve::ProgramResult result = frontend_.run_program(
      {.args = args,
       .timeout = sim::microseconds(static_cast<std::uint64_t>(options_.timeout_seconds * 1e6)),
       .count_progress = [this] { return progress_; },
       .on_wait = [this](sim::Duration time, bool is_real) { wait(time, is_real); }});
  Invocation invocation{.status = result.status};
  if (result.outcome == Outcome::killed) invocation.ending = ending_.value_or(Ending::killed);
  if (result.outcome == Outcome::timed_out) invocation.ending = classify_timeout(result.cpu_time);
  checks_.record_exit();
  TestOutcome& outcome = run_.outcome;
  if (!outcome.termination.empty()) outcome.termination += ", then ";
  outcome.termination += format_invocation(invocation);
  outcome.output = printable_lines(log_.substitute_names(remove_colour_codes(result.output)));
  if (invocation.ending == Ending::timed_out) outcome.timed_out = true;
  if (invocation.ending == Ending::spinning) {
    outcome.add(
        {{.property = properties::kProgramSucceeds, .kind = TestViolation::Kind::endless_loop}});
  }
  if (invocation.ending == Ending::shortened) outcome.stopped_at = next_command();
  return invocation;
}

void Supervisor::record_progress() {
  ++progress_;
  real_wait_ = {};
  last_progress_ = now();
}

bool Supervisor::admit_command(std::size_t node, const protocol::Args& args) {
  stop_if_done();
  if (ending_) return false;
  current_ = &log_.append(node, args);
  if (current_->is_migrate() || current_->is("CLUSTER") ||
      to_upper(args[0]).starts_with("RESTORE")) {
    // A request not seen recently is progress. This hashes `args`, since the log truncates them.
    const std::uint64_t request =
        std::hash<std::string>()(current_->node + protocol::format_quoted(args));
    if (recent_requests_.size() >= kMaxRecentRequests) recent_requests_.clear();
    if (recent_requests_.insert(request).second) record_progress();
  }
  record_faults(next_command());
  return true;
}

void Supervisor::prepare_command(const protocol::Args& args) {
  checks_.sample();  // first, so that a violation is attributed to an earlier command
  checks_.record_command(server_.command_count(), *current_, args);
  if (const auto slot = find_command_slot(args)) last_slot_ = slot;
}

void Supervisor::record_faults(std::uint64_t command) {
  for (const TestFault& fault : run_.request.faults) {
    if (fault.command() != command) continue;
    record_progress();
    last_fault_ = stable_since_ = now();
    for (const serve::FaultTrigger& trigger : fault.triggers) {
      const auto* action = std::get_if<serve::InjectFault>(&trigger.action);
      const bool affects_node = action != nullptr && !action->fault.actor.empty();
      if (!affects_node || action->fault.recovery) continue;
      checks_.record_fault();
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

// Advances the cluster by a wait of the program.
// Samples densely at first, because the effects of the last command appear within milliseconds.
void Supervisor::wait(sim::Duration time, bool is_real) {
  if (is_real) {
    // Language runtimes wait during startup. Ignoring that keeps short programs deterministic.
    if (server_.command_count() == 0) return;
    run_.outcome.real_wait_us += time.us;
    real_wait_ = real_wait_ + time;
    // A controller may be waiting for a failed node. Skip ahead to its recovery before the timeout.
    if (options_.controller && reaches_half_timeout(real_wait_, options_) && !recoveries_.empty())
      time = compute_failover_time(options_);
  }
  const sim::Instant end = now().time + time;
  for (sim::Duration step = sim::milliseconds(1); now().time + step < end; step = step + step) {
    server_.advance(step);
    if (!checks_.sample()) break;  // it has taken enough samples since the last mutation
  }
  if (now().time < end) server_.advance(end - now().time);
  // The clock of model nodes stops early if they have no pending timer.
  if (now().time < end) skipped_time_ = skipped_time_ + (end - now().time);
  stop_if_done();
}

// A controller never exits, so this ends its faults after a while, and watches for its goal.
void Supervisor::follow_controller() {
  const bool has_failed_over = now().time >= last_fault_.time + compute_failover_time(options_);
  if (has_failed_over && recover_nodes()) {
    record_progress();
    stable_since_ = now();
  }
  // Ends the fault "gossip stalls", which has stopped the clock: each command takes time again.
  if (server_.command_count() == last_fault_command_ + kCommandsPerPeriod) {
    server_.set_pace(sim::milliseconds(1));
  }
  const bool follows_mutation = current_ != nullptr && current_->is_mutating;
  const bool may_have_lost_goal = goal_topology_ && follows_mutation;
  if (now().time < next_goal_check_ && !may_have_lost_goal) return;
  next_goal_check_ = now().time + kGoalCheckInterval;
  std::optional<std::string> topology = checks_.observe_goal();  // nullopt unless the goal holds
  if (!topology || topology != goal_topology_) stable_since_ = now();
  goal_topology_ = std::move(topology);
}

// Whether `time` has passed, plus kSilentPeriod if the program has sent few commands meanwhile.
bool Supervisor::had_time_to_act(Timestamp since, sim::Duration time) const {
  const bool has_acted = now().command >= since.command + kCommandsPerPeriod;
  return now().time >= since.time + (has_acted ? time : time + kSilentPeriod);
}

// Returns whether the goal has held for most of the time since the last progress.
bool Supervisor::has_mostly_kept_goal() const {
  const sim::Duration idle = now().time - last_progress_.time;
  return goal_topology_ && 2 * (now().time - stable_since_.time).us >= idle.us;
}

// To save time, a long run may stop kShortenedTail commands after its last fault. This must not
// cause damage, so it waits while a slot has no owner, and up to twice as long while one is open.
bool Supervisor::should_shorten() const {
  const std::uint64_t count = server_.command_count();
  if (!run_.request.shorten || count < last_fault_command_ + kShortenedTail) return false;
  checks_.observe_views();  // updates is_violated()
  if (checks_.is_violated(properties::kSlotHasOwner)) return false;
  return !checks_.is_violated(properties::kNoOpenSlots) ||
         count >= last_fault_command_ + 2 * kShortenedTail;
}

std::optional<Ending> Supervisor::find_ending() const {
  if (server_.command_count() >= kMaxRunCommands) return Ending::too_long;
  if (server_.command_count() < last_fault_command_) return std::nullopt;  // a fault is still due
  if (should_shorten()) return Ending::shortened;
  if (goal_topology_ && recoveries_.empty() && had_time_to_act(stable_since_, kGoalPeriod)) {
    return Ending::goal_reached;
  }
  // A program with real timers may be waiting for one, however much cluster time has passed.
  if (!must_progress() || run_.outcome.used_real_time() || has_mostly_kept_goal())
    return std::nullopt;
  const sim::Duration limit = kStallPeriod + options_.node_timeouts(10);
  if (had_time_to_act(last_progress_, limit)) return Ending::stalled;
  return std::nullopt;
}

void Supervisor::stop_if_done() {
  if (ending_) return;
  if (options_.controller) follow_controller();
  ending_ = find_ending();
  if (ending_) frontend_.kill_program();
}

// Decides what it means that the program made no progress for the timeout in wall-clock time.
Ending Supervisor::classify_timeout(sim::Duration cpu_time) const {
  // A busy program is in an endless loop if the run has faults, because the fault-free run ended.
  // The fault-free run may just be slow, so it must also have used kEndlessCpuTime.
  const bool is_busy = reaches_half_timeout(cpu_time, options_);
  if (is_busy && (has_faults() || cpu_time >= kEndlessCpuTime)) return Ending::spinning;
  // A controller that still waits for a failed node cannot be judged.
  if (options_.controller && !recoveries_.empty()) return Ending::timed_out;
  // A controller that is silent at its goal hits the timeout before find_ending() can stop it.
  if (has_mostly_kept_goal()) return Ending::goal_reached;
  const bool has_polled = now().command > last_progress_.command + 1;  // + 1: the last new request
  const bool has_waited = now().time - last_progress_.time >= compute_failover_time(options_);
  return must_progress() && has_polled && has_waited ? Ending::stalled : Ending::timed_out;
}

}  // namespace slotlab::test
