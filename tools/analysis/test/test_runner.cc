#include "tools/analysis/test/test_runner.h"

#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/analysis/test/causes.h"
#include "tools/analysis/test/placeholders.h"

namespace slotlab::test {
namespace {

constexpr unsigned kMaxControllerRestarts = 3;
constexpr std::uint64_t kMinFaultableCommands = 2;  // so that a goal met from the start is tested

bool has_succeeded(const Invocation& invocation) {
  return invocation.ending == Ending::exited && invocation.status == 0;
}

// Returns false if a limit of the test ended the program, which might yet have completed its task.
bool is_conclusive(const Invocation& invocation) {
  return invocation.ending != Ending::timed_out && invocation.ending != Ending::too_many_commands;
}

// A `stalled` program kept waiting, although the cluster had time to recover.
TestViolation make_stall_violation(bool must_finish) {
  TestViolation stall{
      {.property = properties::kProgramSucceeds, .kind = TestViolation::Kind::endless_wait}};
  stall.set_rating(rate_unfinished_task(must_finish));
  return stall;
}

}  // namespace

// The order of CLUSTER NODES is fixed when a node starts, so another seed needs another cluster.
void TestRunner::prepare_cluster(std::uint64_t seed) {
  if (frontend_ && server().options().seed == seed) return server().reset();
  serve::ClusterServerOptions options;
  options.dialect = options_.dialect.value_or(options_.scenario.dialects.front().value);
  options.binaries = options_.binaries;
  options.interrupt = options_.interrupt;
  options.scenario = serve::prepare_for_serving(options_.scenario);
  options.scenario.operators.clear();  // the program is the operator
  options.seed = seed;
  options.manual_clock = true;  // only the test and the program's commands advance time
  options.admit_command = [this](std::size_t node, const protocol::Args& args) {
    return supervisor_->admit_command(node, args);
  };
  options.prepare_command = [this](const protocol::Args& args) {
    supervisor_->prepare_command(args);
  };
  options.on_reply = [this](const serve::LogEntry& entry) { log_->record_reply(entry); };
  frontend_.emplace(std::move(options), serve::FrontendOptions{});
  args_ = expand_placeholders(options_.program, server(), directory_.path().string());
}

// Runs the program once. Then searches whether some order of the remaining gossip loses the slot of
// its last SETSLOT or MIGRATE, unless it is a controller or was stopped early to save time.
Invocation TestRunner::invoke() {
  server().set_pace(kTimePerCommand);
  const Invocation invocation = supervisor_->invoke(args_);
  if (invocation.ending == Ending::too_many_commands) {
    run_.outcome.add_inconclusive("the program was stopped after " +
                                  format_count(kMaxRunCommands, "command"));
  }
  const auto slot = supervisor_->last_slot();
  if (slot && !options_.controller && invocation.ending != Ending::shortened) {
    search_.check(server(), *slot, run_.outcome);
  } else {
    run_.outcome.search_skipped = true;
  }
  return invocation;
}

void TestRunner::check_fault_free_exit(const Invocation& invocation) {
  if (!is_conclusive(invocation)) return;
  if (server().command_count() == 0) {
    run_.outcome.add(
        {{.property = properties::kProgramSucceeds, .kind = TestViolation::Kind::no_command}});
  } else if (invocation.ending == Ending::exited && invocation.status != 0) {
    run_.outcome.add({{.property = properties::kProgramSucceeds,
                       .values = {std::to_string(invocation.status)}}});
  }
}

// Describes how the program did less than in the fault-free run, if it did: a command has failed,
// an additional slot stays open, or a command was not sent. Call it before the nodes recover.
std::optional<std::string> TestRunner::find_skipped_work(const TestRun& baseline) {
  if (auto failure = find_failed_change(log_->commands(), baseline)) return failure;
  auto opening = find_extra_opening(log_->commands(), baseline);
  if (opening && checks_->find_open_slot()) return opening;
  // An omitted command counts only if the task is unfinished. For example, a node that is down can
  // be removed without resetting it.
  auto omission = find_omitted_change(log_->commands(), baseline);
  if (omission && !checks_->find_open_slot() && !checks_->find_unmet_goal()) omission.reset();
  return omission;
}

// Reports a program that exited with status 0 although its task is unfinished. If it has `skipped`
// no work, the fault may have undone a finished task, so the violation is only a mild one.
void TestRunner::check_reported_success(const std::optional<std::string>& skipped) {
  if (!skipped && !options_.goal) return;  // nothing says what else it should have done
  std::optional<TestViolation> unmet = checks_->find_unmet_goal();
  if (!unmet && skipped) unmet = checks_->find_open_slot();
  if (!unmet) return;
  unmet->report_as(properties::kGoal);
  unmet->origin = TestViolation::Origin::none;  // the exit status is at fault, and not a command
  unmet->since = 0;
  unmet->follows_success = true;
  unmet->skipped_work = skipped.value_or("");
  unmet->set_rating(rate_unfinished_task(/*must_finish=*/skipped.has_value()));
  run_.outcome.add(*unmet);
}

void TestRunner::run_tool(const TestRun* baseline) {
  const Invocation invocation = invoke();
  run_.faultable_count = server().command_count();  // other runs inject faults at these commands
  checks_->settle();                                // waits until the cluster is quiescent
  if (baseline == nullptr) {  // without faults, the first invocation must complete the task
    check_fault_free_exit(invocation);
    checks_->check_end_state(/*must_finish=*/is_conclusive(invocation));
    const bool has_passed = run_.outcome.compute_status(options_.fail_on) == Status::passed;
    if (options_.rerun && has_passed) rerun_tool();  // which must not undo the task
  } else if (options_.rerun) {
    rerun_tool();
  } else {
    judge_single_invocation(invocation, *baseline);
  }
}

// The fault excuses an unfinished task, unless the program has reported success.
void TestRunner::judge_single_invocation(const Invocation& invocation, const TestRun& baseline) {
  checks_->check_failovers();  // now, while the crashed master is still down
  const auto skipped = has_succeeded(invocation) ? find_skipped_work(baseline) : std::nullopt;
  if (supervisor_->recover_nodes()) checks_->settle();
  if (has_succeeded(invocation)) check_reported_success(skipped);
  if (invocation.ending == Ending::stalled)
    run_.outcome.add(make_stall_violation(/*must_finish=*/false));
  checks_->check_end_state(/*must_finish=*/false);
}

void TestRunner::rerun_tool() {
  if (supervisor_->recover_nodes()) checks_->settle();
  checks_->check_owners();  // now, because the second invocation may hide a lost slot
  const Invocation second = invoke();
  supervisor_->recover_nodes();
  checks_->settle();  // even if no node has recovered, because the program has sent commands
  if (second.ending == Ending::stalled)
    run_.outcome.add(make_stall_violation(/*must_finish=*/true));
  checks_->check_end_state(/*must_finish=*/is_conclusive(second));
}

// Restarts the controller if it exits after a fault. REQUIRES: the options have a goal.
void TestRunner::run_controller() {
  Invocation invocation = invoke();
  run_.faultable_count = server().command_count();
  if (invocation.ending == Ending::goal_reached) {  // the commands after the goal get no faults
    const std::size_t count = std::max(supervisor_->commands_before_goal(), kMinFaultableCommands);
    run_.faultable_count = std::min(run_.faultable_count, count);
  }
  const bool has_faults = !run_.request.faults.empty();
  if (!has_faults) check_fault_free_exit(invocation);
  for (unsigned i = 0; has_faults && i < kMaxControllerRestarts; ++i) {
    if (invocation.ending != Ending::exited && invocation.ending != Ending::killed) break;
    checks_->settle();
    if (supervisor_->recover_nodes()) checks_->settle();
    if (has_succeeded(invocation) && checks_->encode_topology_if_at_goal()) break;
    invocation = invoke();
  }
  if (invocation.ending == Ending::stalled) {
    run_.outcome.add({{.property = properties::kGoal,
                       .kind = TestViolation::Kind::unstable_goal,
                       .values = {*options_.goal}}});
  }
  supervisor_->recover_nodes();
  checks_->settle();
  checks_->check_end_state(/*must_finish=*/is_conclusive(invocation));
}

void TestRunner::check_faults_fired() {
  for (const serve::UnfiredFault& fault : server().unfired_faults()) {
    // A generated fault may be impossible at its command. Its command may also never come: in real
    // time, the number of commands for which a program polls varies between runs.
    const bool is_generated = options_.requested.empty();  // the user has named no faults
    if (is_generated && (fault.reached || run_.outcome.used_real_time())) {
      run_.outcome.inapplicable.push_back(fault.text);
    } else {
      run_.outcome.add_inconclusive("fault never fired: " + printable(fault.text));
    }
  }
}

TestRun TestRunner::run(const RunRequest& request, const TestRun* baseline) {
  checks_.reset();  // It observes the cluster, which prepare_cluster() resets or replaces.
  prepare_cluster(request.seed);
  directory_.clear();
  run_ = {.request = request};
  log_.emplace(server());
  checks_.emplace(options_, server(), *log_, run_, baseline);
  supervisor_.emplace(options_, *frontend_, *log_, *checks_, run_);
  if (options_.controller) {
    run_controller();
  } else {
    run_tool(baseline);
  }
  for (const cluster::ServerFailure& failure : server().cluster().failures()) {
    run_.outcome.add({describe_server_failure(failure)});
  }
  check_faults_fired();
  run_.commands = log_->commands();
  for (const ToolCommand& command : run_.commands) {
    if (!is_unmodelled_write(command)) continue;
    const std::string name = printable(to_upper(command.args[0]));
    run_.outcome.add_inconclusive("model nodes do not implement the program's " + name +
                                  "; use --server");
  }
  std::ranges::stable_sort(run_.outcome.violations, std::greater(), &TestViolation::severity);
  run_.outcome.causes = find_causes(run_, baseline != nullptr ? *baseline : run_);
  if (run_.outcome.compute_status(options_.fail_on) == Status::passed) run_.outcome.output = {};
  return std::move(run_);
}

}  // namespace slotlab::test
