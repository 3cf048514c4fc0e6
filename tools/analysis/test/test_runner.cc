#include "tools/analysis/test/test_runner.h"

#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/analysis/test/causes.h"
#include "tools/analysis/test/documented_steps.h"
#include "tools/analysis/test/end_state.h"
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

}  // namespace

// One run: it invokes the program, ends the faults and judges the result. execute() does it all.
struct TestRunner::Execution {
  TestRunner& runner;
  TestRun run;
  const TestRun* baseline;
  const ToolTestOptions& options = runner.options_;
  serve::ClusterServer& server = runner.frontend_->server();
  CommandLog log{server};
  ClusterObserver observer{options, server, run.outcome};
  const std::vector<std::string> initial_keys = observer.monitor().history().keys();
  ProgramGoal goal{options, server.cluster(), observer, baseline};
  EndState end_state{options, log, observer, goal, run};
  Supervisor supervisor{options, *runner.frontend_, log, observer, goal, run};

  Execution(TestRunner& owner, const RunRequest& request, const TestRun* fault_free_run)
      : runner(owner), run{.request = request}, baseline(fault_free_run) {}

  bool has_faults() const { return !run.request.faults.empty(); }

  void await_quiescence() {
    const auto advance = [&](sim::Duration time) {
      server.run_nodes_for(time);
      return true;  // keep waiting
    };
    if (observer.monitor().await_quiescence({.advance = advance}) != cluster::Quiescence::reached)
      run.outcome.add_inconclusive("the cluster did not become quiescent");
  }

  void recover_and_wait() {
    if (supervisor.recover_nodes()) await_quiescence();
  }

  // Runs the program once. Then searches whether some order of the remaining gossip loses the slot
  // of its last SETSLOT or MIGRATE, unless it is a controller or was stopped early to save time.
  Invocation invoke() {
    server.set_pace(kTimePerCommand);
    const Invocation invocation = supervisor.invoke(runner.args_);
    if (invocation.ending == Ending::too_many_commands) {
      run.outcome.add_inconclusive("the program was stopped after " +
                                   format_count(kMaxRunCommands, "command"));
    }
    const auto slot = supervisor.last_slot();
    if (slot && !options.controller && invocation.ending != Ending::shortened) {
      runner.search_.check(server, *slot, run.outcome);
    } else {
      run.outcome.search_skipped = true;
    }
    return invocation;
  }

  void check_fault_free_exit(const Invocation& invocation) {
    if (!is_conclusive(invocation)) return;
    if (server.command_count() == 0) {
      run.outcome.add(
          {{.property = properties::kProgramSucceeds, .kind = TestViolation::Kind::no_command}});
    } else if (invocation.ending == Ending::exited && invocation.status != 0) {
      run.outcome.add({{.property = properties::kProgramSucceeds,
                        .values = {std::to_string(invocation.status)}}});
    }
  }

  // A `stalled` tool kept waiting, although the cluster had time to recover.
  void report_stall(bool must_finish) {
    TestViolation stall{
        {.property = properties::kProgramSucceeds, .kind = TestViolation::Kind::endless_wait}};
    stall.set_rating(rate_unfinished_task(must_finish));
    run.outcome.add(stall);
  }

  // Describes how the program did less than in the fault-free run, if it did.
  std::optional<std::string> find_skipped_work() {
    if (auto failure = find_failed_change(log.commands(), *baseline)) return failure;
    const auto opening = find_extra_opening(log.commands(), *baseline);
    if (opening && end_state.find_open_slot()) return opening;
    // An omitted command counts only if the task is unfinished. For example, a node that is down
    // can be removed without resetting it.
    const auto omission = find_omitted_change(log.commands(), *baseline);
    if (omission && (end_state.find_open_slot() || end_state.find_unmet_goal())) return omission;
    return std::nullopt;
  }

  // What a tool must have achieved if it exits with status 0 after a fault:
  //   it has skipped work      --goal or else the default goal, and no open slot
  //   it has skipped nothing   --goal, if given; a miss is mild, as the fault may have caused it
  void recover_and_check_success() {
    const std::optional<std::string> skipped_work = find_skipped_work();  // as the tool left it
    recover_and_wait();
    std::optional<properties::Violation> unmet;
    if (options.goal || skipped_work) unmet = end_state.find_unmet_goal();
    if (skipped_work && !unmet) unmet = end_state.find_open_slot();
    if (!unmet) return;
    TestViolation false_success{*unmet};
    false_success.report_as(properties::kGoal);
    false_success.set_rating(rate_unfinished_task(/*must_finish=*/skipped_work.has_value()));
    false_success.follows_success = true;
    false_success.skipped_work = skipped_work.value_or("");
    run.outcome.add(false_success);
  }

  // The fault excuses an unfinished task, unless the tool has reported success.
  void judge_single_invocation(const Invocation& invocation) {
    end_state.check_failovers();  // now, while the crashed master is still down
    if (has_succeeded(invocation)) {
      recover_and_check_success();
    } else {
      recover_and_wait();
    }
    if (invocation.ending == Ending::stalled) report_stall(/*must_finish=*/false);
    end_state.check_all(/*must_finish=*/false);
  }

  // For --rerun: starts the tool a second time, and requires a complete task.
  void rerun_tool() {
    recover_and_wait();
    end_state.check_owners();  // now, because the second invocation may hide a lost slot
    const Invocation second = invoke();
    supervisor.recover_nodes();
    await_quiescence();  // even if no node has recovered, because the tool has sent commands
    if (second.ending == Ending::stalled) report_stall(/*must_finish=*/true);
    end_state.check_all(/*must_finish=*/is_conclusive(second));
  }

  void run_tool() {
    const Invocation invocation = invoke();
    run.faultable_count = server.command_count();  // other runs inject faults at these commands
    await_quiescence();
    if (!has_faults()) {
      check_fault_free_exit(invocation);
      end_state.check_all(/*must_finish=*/is_conclusive(invocation));
      const bool has_passed = run.outcome.compute_status(options.fail_on) == Status::passed;
      if (options.rerun && has_passed) rerun_tool();  // which must not undo the task
    } else if (options.rerun) {
      rerun_tool();
    } else {
      judge_single_invocation(invocation);
    }
  }

  // Restarts a controller that has exited or was killed, and returns its last invocation.
  Invocation restart_controller(Invocation last) {
    for (unsigned i = 0; i < kMaxControllerRestarts; ++i) {
      if (last.ending != Ending::exited && last.ending != Ending::killed) return last;
      await_quiescence();
      recover_and_wait();
      if (has_succeeded(last) && goal.is_reached()) return last;
      last = invoke();
    }
    return last;
  }

  void run_controller() {
    Invocation invocation = invoke();
    run.faultable_count = server.command_count();
    if (invocation.ending == Ending::goal_reached) {  // the commands after the goal get no faults
      const std::size_t count = std::max(supervisor.commands_before_goal(), kMinFaultableCommands);
      run.faultable_count = std::min(run.faultable_count, count);
    }
    if (has_faults()) {
      invocation = restart_controller(invocation);
    } else {
      check_fault_free_exit(invocation);
    }
    if (invocation.ending == Ending::stalled) {
      run.outcome.add({{.property = properties::kGoal,
                        .kind = TestViolation::Kind::unstable_goal,
                        .values = {*options.goal}}});
    }
    supervisor.recover_nodes();
    await_quiescence();
    end_state.check_all(/*must_finish=*/is_conclusive(invocation));
  }

  void check_faults_fired() {
    for (const serve::UnfiredFault& fault : server.unfired_faults()) {
      // A generated fault may be impossible at its command. Its command may also never come: in
      // real time, the number of commands for which a program polls varies between runs.
      const bool is_generated = options.requested.empty();  // the user has named no faults
      if (is_generated && (fault.reached || run.outcome.used_real_time())) {
        run.outcome.inapplicable.push_back(fault.text);
      } else {
        run.outcome.add_inconclusive("fault never fired: " + printable(fault.text));
      }
    }
  }

  void report_unmodelled() {
    if (const std::string change = server.cluster().describe_membership_change(); !change.empty()) {
      run.outcome.violations.clear();
      return run.outcome.add_inconclusive(change);
    }
    for (const ToolCommand& command : run.commands) {
      if (!is_unmodelled_write(command)) continue;
      const std::string name = printable(to_upper(command.args[0]));
      run.outcome.add_inconclusive("model nodes do not implement the program's " + name +
                                   "; use --server");
    }
  }

  // The documented steps neither recover from a fault nor report a result.
  void attribute_to_protocol() {
    if (options.requires_recovery() || !follows_documented_steps(run.commands, initial_keys))
      return;
    for (TestViolation& each : run.outcome.violations)
      each.is_of_protocol = !each.follows_success && each.property != properties::kProgramSucceeds;
  }

  TestRun execute() {
    if (options.goal) goal.validate();
    if (options.controller) {
      run_controller();
    } else {
      run_tool();
    }
    for (const cluster::ServerFailure& failure : server.cluster().failures()) {
      run.outcome.add({describe_server_failure(failure)});
    }
    check_faults_fired();
    run.commands = log.commands();
    report_unmodelled();
    if (has_faults()) attribute_to_protocol();
    std::ranges::stable_sort(run.outcome.violations, std::greater(), &TestViolation::severity);
    run.outcome.causes = find_causes(run, has_faults() ? *baseline : run);
    if (run.outcome.compute_status(options.fail_on) == Status::passed) run.outcome.output = {};
    return std::move(run);
  }
};

TestRunner::TestRunner(const ToolTestOptions& options, GossipSearch& search)
    : options_(options), search_(search) {}
TestRunner::~TestRunner() = default;

// The order of CLUSTER NODES is fixed when a node starts, so another seed needs another cluster.
void TestRunner::prepare_cluster(std::uint64_t seed) {
  if (frontend_ && frontend_->server().options().seed == seed) return frontend_->server().reset();
  serve::ClusterServerOptions options;
  options.dialect = options_.dialect.value_or(options_.scenario.dialects.front().value);
  options.binaries = options_.binaries;
  options.interrupt = options_.interrupt;
  options.scenario = serve::prepare_for_serving(options_.scenario);
  options.scenario.operators.clear();  // the program is the operator
  options.seed = seed;
  options.manual_clock = true;  // only the test and the program's commands advance time
  options.admit_command = [this](std::size_t node, const protocol::Args& args) {
    return execution_->supervisor.admit_command(node, args);
  };
  options.prepare_command = [this](const protocol::Args& args) {
    execution_->supervisor.prepare_command(args);
  };
  options.on_reply = [this](const serve::LogEntry& entry) {
    if (!execution_) return;
    execution_->log.record_reply(entry);
    execution_->observer.record_reply(entry);
  };
  frontend_.emplace(std::move(options), serve::FrontendOptions{});
  args_ = expand_placeholders(options_.program, frontend_->server(), directory_.path().string());
}

TestRun TestRunner::run(const RunRequest& request, const TestRun* baseline) {
  execution_.reset();  // It observes the cluster, which prepare_cluster() resets or replaces.
  prepare_cluster(request.seed);
  directory_.clear();
  execution_ = std::make_unique<Execution>(*this, request, baseline);
  return execution_->execute();
}

}  // namespace slotlab::test
