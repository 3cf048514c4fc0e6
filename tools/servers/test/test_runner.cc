#include "tools/servers/test/test_runner.h"

#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/servers/run/run.h"
#include "tools/servers/test/causes.h"
#include "tools/servers/test/documented_steps.h"
#include "tools/servers/test/end_state.h"
#include "tools/servers/test/placeholders.h"

namespace slotlab::test {
namespace {

constexpr unsigned kMaxControllerRestarts = 3;
constexpr std::uint64_t kMinFaultableCommands = 2;  // so that a goal met from the start is tested

bool has_succeeded(const Invocation& invocation) {
  return invocation.ending == Termination::exited && invocation.status == 0;
}

// Returns false if a limit of the test ended the program, which might yet have completed its task.
bool is_conclusive(const Invocation& invocation) {
  return invocation.ending != Termination::timed_out &&
         invocation.ending != Termination::too_many_commands;
}

}  // namespace

// One run: it invokes the program, ends the faults and judges the result. execute() does it all.
struct TestRunner::ProgramRun {
  TestRunner& runner;
  TestRun run;
  const TestRun* baseline;
  const ToolTestOptions& options = runner.options_;
  serve::ClusterServer& server = runner.frontend_->server();
  CommandLog log{server};
  ProgramContext context{options, server, runner.compiled_};
  run::Execution execution{context, sim::World(runner.compiled_.system)};
  const std::vector<std::string> initial_keys = context.monitor.history().keys();
  ProgramGoal goal{options, context, baseline};
  ProgramEnd end_state{log, context, execution, goal, run};
  Supervisor supervisor{options, *runner.frontend_, log, context, goal, run};

  ProgramRun(TestRunner& owner, const PlannedRun& plan, const TestRun* fault_free_run)
      : runner(owner), run{.plan = plan}, baseline(fault_free_run) {}

  bool has_faults() const { return !run.plan.faults.empty(); }

  // Unlike the last wait of a run, this one does not expect the cluster to become healthy.
  void await_quiescence() {
    const auto advance = [&](sim::Duration time) {
      server.run_nodes_for(time);
      return true;  // keep waiting
    };
    if (context.monitor.await_quiescence({.advance = advance}) != cluster::Quiescence::reached)
      run.outcome.unchecked.insert("the cluster did not become quiescent");
  }

  void recover_and_wait() {
    if (supervisor.recover_nodes()) await_quiescence();
  }

  // Runs the program once. Then searches whether some order of the remaining gossip loses the slot
  // of its last SETSLOT or MIGRATE, unless it is a controller or was stopped early to save time.
  Invocation invoke() {
    server.set_pace(kTimePerCommand);
    const Invocation invocation = supervisor.invoke(runner.args_);
    run.has_finished = has_succeeded(invocation) || invocation.ending == Termination::goal_reached;
    if (invocation.ending == Termination::too_many_commands) {
      run.outcome.unchecked.insert("the program was stopped after " +
                                   format_count(kMaxRunCommands, "command"));
    }
    const auto slot = supervisor.last_slot();
    if (slot && !options.controller && invocation.ending != Termination::shortened) {
      runner.search_.check(server, *slot, context, run);
    } else {
      run.search_skipped = true;
    }
    return invocation;
  }

  void check_fault_free_exit(const Invocation& invocation) {
    if (!is_conclusive(invocation)) return;
    if (server.command_count() == 0) {
      context.record_violation({{.property = properties::kProgramSucceeds,
                                 .kind = properties::Violation::Kind::no_command}});
    } else if (invocation.ending == Termination::exited && invocation.status != 0) {
      context.record_violation({{.property = properties::kProgramSucceeds,
                                 .values = {std::to_string(invocation.status)}}});
    }
  }

  // A `stalled` tool kept waiting, although the cluster had time to recover.
  void report_stall(bool must_finish) {
    properties::Violation stall{.property = properties::kProgramSucceeds,
                                .kind = properties::Violation::Kind::endless_wait};
    stall.set_rating(rate_unfinished_task(must_finish));
    context.record_violation({stall});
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
    unmet->report_as(properties::kGoal);
    unmet->set_rating(rate_unfinished_task(/*must_finish=*/skipped_work.has_value()));
    context.record_violation({*unmet});
    run.false_success = skipped_work.value_or("");
  }

  // The fault excuses an unfinished task, unless the tool has reported success.
  void judge_single_invocation(const Invocation& invocation) {
    end_state.check_failovers();  // now, while the crashed master is still down
    if (has_succeeded(invocation)) {
      recover_and_check_success();
    } else {
      supervisor.recover_nodes();
    }
    if (invocation.ending == Termination::stalled) report_stall(/*must_finish=*/false);
    end_state.check_all(/*must_finish=*/false);
  }

  // For --rerun: starts the tool a second time, and requires a complete task.
  void rerun_tool() {
    recover_and_wait();
    end_state.check_owners();  // now, because the second invocation may hide a lost slot
    const Invocation second = invoke();
    supervisor.recover_nodes();
    if (second.ending == Termination::stalled) report_stall(/*must_finish=*/true);
    end_state.check_all(/*must_finish=*/is_conclusive(second));
  }

  void run_tool() {
    const Invocation invocation = invoke();
    run.faultable_count = server.command_count();  // other runs inject faults at these commands
    await_quiescence();
    if (!has_faults()) {
      check_fault_free_exit(invocation);
      end_state.check_all(/*must_finish=*/is_conclusive(invocation));
      end_state.update_outcome();
      const bool has_passed = run.compute_status(options.fail_on) == AnalysisStatus::passed;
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
      if (last.ending != Termination::exited && last.ending != Termination::killed) return last;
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
    if (invocation.ending ==
        Termination::goal_reached) {  // the commands after the goal get no faults
      const std::size_t count = std::max(supervisor.commands_before_goal(), kMinFaultableCommands);
      run.faultable_count = std::min(run.faultable_count, count);
    }
    if (has_faults()) {
      invocation = restart_controller(invocation);
    } else {
      check_fault_free_exit(invocation);
    }
    if (invocation.ending == Termination::stalled) {
      context.record_violation({{.property = properties::kGoal,
                                 .kind = properties::Violation::Kind::unstable_goal,
                                 .values = {*options.goal}}});
    }
    supervisor.recover_nodes();
    end_state.check_all(/*must_finish=*/is_conclusive(invocation));
  }

  void check_faults_fired() {
    for (const serve::UnfiredFault& fault : server.unfired_faults()) {
      // A generated fault may be impossible at its command. Its command may also never come: in
      // real time, the number of commands for which a program polls varies between runs.
      const bool is_generated = options.requested.empty();  // the user has named no faults
      if (is_generated && (fault.reached || run.used_real_time())) {
        run.inapplicable.push_back(fault.text);
      } else {
        run.outcome.unchecked.insert("fault never fired: " + printable(fault.text));
      }
    }
  }

  // Returns false if the model's verdict means nothing.
  bool check_model_applies() {
    if (const std::string change = server.cluster().describe_membership_change(); !change.empty()) {
      run.outcome.unchecked.insert(change);
      return false;
    }
    for (const ToolCommand& command : run.commands) {
      if (!is_unmodelled_write(command)) continue;
      const std::string name = printable(to_upper(command.args[0]));
      run.outcome.unchecked.insert("model nodes do not implement the program's " + name +
                                   "; use --server");
    }
    return true;
  }

  TestRun execute() {
    if (options.goal) goal.validate();
    if (options.controller) {
      run_controller();
    } else {
      run_tool();
    }
    for (const cluster::ServerFailure& failure : server.cluster().failures()) {
      context.record_violation({describe_server_failure(failure)});
    }
    check_faults_fired();
    run.commands = log.commands();
    const bool has_verdict = check_model_applies();
    end_state.update_outcome();
    if (!has_verdict) run.outcome.violations.clear();
    // The documented steps do not recover from a fault.
    run.follows_documented_steps = has_faults() && !options.requires_recovery() &&
                                   follows_documented_steps(run.commands, initial_keys);
    run.causes = find_causes(run, has_faults() ? *baseline : run, context);
    if (run.compute_status(options.fail_on) == AnalysisStatus::passed) run.output = {};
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
  if (!compiled_.system) compiled_ = run::compile_for_servers(options.scenario);
  options.scenario.checks = filter_to_vector(list_named_checks(options_.scenario), is_testable);
  options.seed = seed;
  options.manual_clock = true;  // only the test and the program's commands advance time
  options.admit_command = [this](std::size_t node, const protocol::Args& args) {
    return current_->supervisor.admit_command(node, args);
  };
  options.prepare_command = [this](const protocol::Args& args) {
    current_->supervisor.prepare_command(args);
  };
  options.on_reply = [this](const serve::LogEntry& entry) {
    if (!current_) return;
    current_->log.record_reply(entry);
    current_->context.record_reply(entry, current_->log.commands().at(entry.number - 1));
  };
  frontend_.emplace(std::move(options), serve::FrontendOptions{});
  args_ = expand_placeholders(options_.program, frontend_->server(), directory_.path().string());
}

TestRun TestRunner::run(const PlannedRun& plan, const TestRun* baseline) {
  current_.reset();  // It observes the cluster, which prepare_cluster() resets or replaces.
  prepare_cluster(plan.seed);
  directory_.clear();
  current_ = std::make_unique<ProgramRun>(*this, plan, baseline);
  return current_->execute();
}

}  // namespace slotlab::test
