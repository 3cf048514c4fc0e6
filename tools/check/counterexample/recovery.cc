#include "tools/check/counterexample/recovery.h"

#include <fmt/format.h>
#include "models/scenario/ranges.h"

#include "sim/base/printable.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/run_observer.h"
#include "tools/check/target/variation.h"

namespace slotlab {

scenario::OperatorSpec make_recovery(oper::ToolKind kind, const std::string& dialect) {
  scenario::OperatorSpec recovery;
  recovery.name.value = oper::kToolKindNames[static_cast<std::size_t>(kind)];
  scenario::ToolSpec& tool = recovery.tool.emplace();
  tool.kind = kind;
  tool.finds_slots = true;
  SIM_ASSERT(tool.is_recovery());
  if (kind == oper::ToolKind::fix) tool.version = select_tool_version(dialect);
  return recovery;
}

void RecoveredRun::set_end(properties::Outcome end, const oper::Operator& recovery) {
  after = std::move(end);
  after.is_unfinished = after.has_open_slot;
  has_outcome = !recovery.state().is_error_unmodelled;
  lacks_master = recovery.state().has_missed_master;
  stop = locate_stop(recovery).text();
}

bool RecoveredRun::loses_data() const {
  return !subtract_ranges(after.lost_slots, before.lost_slots).empty() ||
         std::ranges::any_of(after.keys, [&](const properties::SlotKeys& now) {
           const properties::SlotKeys earlier = before.keys_of(now.slot);
           return now.lost > earlier.lost || now.lost_writes > earlier.lost_writes;
         });
}

std::string describe_wait(const oper::Operator& op) {
  const std::optional<std::string> reply = op.excerpt_last_poll();
  if (!reply) return {};
  const oper::PlanStep& step = op.plan()[op.phase()];
  // An excerpt of CLUSTER NODES says less than the condition that it fails.
  return printable(step.until->tests_view()
                       ? fmt::format("{} does not show \"{}\"", step.to.value,
                                     oper::format_condition(*step.until))
                       : fmt::format("{} keeps replying: {}", step.to.value, *reply));
}

OperatorStop locate_stop(const oper::Operator& op) {
  if (op.is_done()) return {};
  std::string place = "before its first step";
  if (op.phase() < op.plan().size()) {  // A user does not know the numbers of a tool's steps.
    const oper::PlanStep& step = op.plan()[op.phase()];
    place =
        !op.config().tool ? "at step " + oper::quote_label(step.base_label())
        : step.move
            ? "at MIGRATE"
            : "at " + abbreviate_command(map_to_vector(step.send->args, &oper::CommandArg::text));
  }
  if (!op.format_error().empty()) return {place, ": " + printable(op.format_error())};
  if (op.is_refused()) return {place, ", after an unexpected reply"};
  if (op.is_aborted()) return {place};
  const std::string wait = describe_wait(op);
  return {place, (op.is_running() ? ", where it waits forever" : ", where it gives up") +
                     (wait.empty() ? "" : ", because " + wait)};
}

CheckTarget add_recovery_actor(const CheckTarget& target, const scenario::OperatorSpec& recovery) {
  sim::SystemSpec spec = target.system->spec();
  spec.names.emplace_back("the recovery");
  spec.actors.push_back(scenario::build_operator(*target.scenario, recovery, target.dialect));
  CheckTarget extended;
  extended.system = std::make_shared<const sim::System>(std::move(spec));
  extended.roles = target.roles;
  return extended;
}

RecoveredRun recover_counterexample(const CheckTarget& target, const sim::Run& run,
                                    const scenario::OperatorSpec& recovery) {
  SIM_ASSERT(!recovery.fair && !recovery.wait_for);
  const auto id = static_cast<sim::ActorId>(target.system->actor_count());
  Continuation rest(add_recovery_actor(target, recovery));
  RunObserver observer(*target.roles, rest);
  RecoveredRun result;
  const auto* op = static_cast<const oper::Operator*>(rest.system()->spec().actors.back().get());
  const auto observe = [&](sim::Action action) {
    if (action == sim::make_step_action(id, oper::Operator::kNextCommand)) {
      const sim::EventLabel label = op->describe_step(oper::Operator::kNextCommand);
      result.commands.push_back(label.to + "> " + label.description);
    }
    observer.observe();
    rest.visit([&](const sim::SystemView& view) {
      op = &static_cast<const oper::Operator&>(view.actor(id));
    });
  };
  for (const sim::Action action : run.actions) {
    rest.take(action);
    observe(action);
  }
  if (!rest.finish(/*is_fair_only=*/true, observe)) return result;
  result.before = observer.judge().outcome;
  rest.keep_only(id);
  if (!rest.finish(/*is_fair_only=*/false, observe)) return result;
  result.set_end(observer.judge().outcome, *op);
  return result;
}

}  // namespace slotlab
