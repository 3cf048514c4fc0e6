#include "tools/api/migration.h"

#include <fmt/format.h>

#include "models/protocol/dialect.h"
#include "models/scenario/ranges.h"
#include "models/scenario/reader.h"
#include "sim/base/input_error.h"
#include "tools/check/target/variation.h"

namespace slotlab::api {
namespace {

int get_step_number(const oper::PlanStep& step) { return step.label.value.front() - '0'; }

oper::ToolVersion select_atomic_tool(const std::string& dialect) {
  if (!has_atomic_migration(dialect))
    throw InputError(dialect + " has no atomic migration; expected redis-8 or valkey-9");
  return protocol::find_dialect(dialect)->descends_from(protocol::Release::valkey_9)
             ? oper::ToolVersion::valkey_cli_9_1_atomic
             : oper::ToolVersion::redis_cli_8_10;
}

}  // namespace

oper::Plan list_remaining_steps(const scenario::Scenario& scenario, const MigrationRequest& request,
                                const std::vector<std::string>& others) {
  oper::Plan steps =
      scenario::make_documented_steps(scenario, request.slot, request.from, request.to);
  steps.resize(kLastMigrationStep - 1);
  for (const std::string& node : others) {
    steps.push_back(oper::make_setslot_step(node, request.slot, "NODE", request.to));
    steps.back().label.value = std::to_string(kLastMigrationStep);
    if (node != others.front()) scenario::qualify_label(steps.back(), node);
  }
  std::erase_if(steps,
                [&](auto& each) { return contains(request.executed, get_step_number(each)); });
  return steps;
}

oper::ToolKind find_recovery_tool(const std::string& name) {
  std::vector<std::string> names;
  for (const oper::ToolKind kind : {oper::ToolKind::resume, oper::ToolKind::fix}) {
    if (names.emplace_back(oper::kToolKindNames[static_cast<std::size_t>(kind)]) == name)
      return kind;
  }
  throw InputError(scenario::format_unknown("tool", name, names));
}

scenario::OperatorSpec make_migration_operator(const scenario::Scenario& scenario,
                                               const std::string& dialect,
                                               const MigrationRequest& request,
                                               const std::vector<std::string>& others) {
  const bool has_six_steps = !request.is_atomic && !request.is_reshard;
  if (request.from == request.to) throw InputError("the source is also the destination");
  if (!has_six_steps && !request.executed.empty())
    throw InputError(
        "this migration has begun with the six steps; omit atomically() and by_reshard()");
  if (!has_six_steps && (request.window.after != 0 || request.window.before != 0))
    throw InputError("only the six steps have windows; omit it for a fault at any instant");
  scenario::OperatorSpec spec;
  if (has_six_steps) {
    spec.steps = list_remaining_steps(scenario, request, others);
    if (spec.steps.empty()) throw InputError("this migration has already executed all its steps");
  } else if (request.is_reshard) {
    scenario::ToolSpec& tool = spec.tool.emplace();
    tool.kind = oper::ToolKind::reshard;
    tool.version = request.is_atomic ? select_atomic_tool(dialect) : select_tool_version(dialect);
    tool.slot.value = request.slot;
    tool.from.value = request.from;
    tool.to.value = request.to;
  } else {
    spec.steps = make_atomic_migration(select_atomic_tool(dialect), {{request.slot, request.slot}},
                                       request.from, request.to);
    oper::number_steps(spec.steps);
  }
  return spec;
}

sim::Window find_fault_window(const MigrationRequest& request, const oper::Plan& steps) {
  const auto [after, before] = request.window;
  if (std::min(after, before) < 0 || std::max(after, before) > kLastMigrationStep)
    throw InputError(fmt::format(
        "a window cannot have step {}; the steps are 1 to 6",
        std::min(after, before) < 0 ? std::min(after, before) : std::max(after, before)));
  if (before != 0 && after == before)
    throw InputError(fmt::format("a window after and before step {} is empty", after));
  if (contains(request.executed, before))
    throw InputError(fmt::format("step {} has already been executed", before));
  const int last_step = contains(request.executed, after) ? 0 : after;
  if (before != 0 && last_step >= before) {
    throw InputError(fmt::format(
        "run() executes step {0} no later than step {1}; call step({1}) first", before, after));
  }
  const auto count_steps_below = [&](int number) {
    return static_cast<std::uint32_t>(
        std::ranges::count_if(steps, [&](auto& each) { return get_step_number(each) < number; }));
  };
  return {.first = last_step == 0 ? 0 : count_steps_below(last_step + 1),
          .last = before == 0 ? UINT32_MAX : count_steps_below(before)};
}

}  // namespace slotlab::api
