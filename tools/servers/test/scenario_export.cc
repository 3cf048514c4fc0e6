#include "tools/servers/test/scenario_export.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/node/modules.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "tools/servers/serve/cluster_server.h"

namespace slotlab::test {
namespace {

using protocol::Args;

// Whether the command becomes a step: a mutating CLUSTER command, or a modelled write (flag 'w').
bool is_step(const ToolCommand& command) {
  if (command.is("CLUSTER")) return command.is_mutating;
  return std::ranges::any_of(node::command_specs(), [&](const node::CommandSpec& spec) {
    return spec.name == to_lower(command.args[0]) && spec.has('w');
  });
}

// Converts a command such as `MIGRATE B "" 0 5000 REPLACE KEYS k` into a step for the slot of k.
// The log has the node's name in place of host and port. Returns nullopt if no key moves.
std::optional<oper::MigrateKeys> parse_migrate(const std::string& from, const Args& args) {
  if (!equals_ignore_case(args[0], "MIGRATE") || args.size() < 5) return std::nullopt;
  // The key is args[2] or, if that is empty, the argument after KEYS.
  const auto keys = std::ranges::find(args.begin() + 5, args.end(), "KEYS", to_upper);
  const std::ranges::subrange options(args.begin() + 5, keys);
  if (contains(options, "COPY", to_upper)) return std::nullopt;
  const bool has_key_list = args[2].empty();
  if (has_key_list && args.end() - keys <= 1) return std::nullopt;
  const std::string& key = has_key_list ? *std::next(keys) : args[2];
  return oper::MigrateKeys{.slot = {.value = protocol::key_slot(key), .at = {}},
                           .from = {.value = from, .at = {}},
                           .to = {.value = args[1], .at = {}},
                           .replace = contains(options, "REPLACE", to_upper)};
}

// Whether both steps migrate keys of one slot between the same nodes, and so can be merged.
bool continues_migration(const oper::PlanStep& step, const oper::PlanStep& previous) {
  const auto &a = step.move, &b = previous.move;
  return a && b && a->slot == b->slot && a->from == b->from && a->to == b->to;
}

oper::Plan make_steps(std::span<const ToolCommand> commands) {
  oper::Plan steps;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const ToolCommand& command = commands[i];
    if (!command.executed || !is_step(command)) continue;
    oper::PlanStep step;
    step.label.value = std::to_string(i + 1);
    step.to.value = command.node;
    step.move = parse_migrate(command.node, command.args);
    if (command.is_truncated && !step.move) {
      throw InputError(fmt::format("cannot record a scenario: command {} is too long", i + 1));
    }
    if (!step.move) step.send.emplace().command_text.value = command.text();
    if (steps.empty() || !continues_migration(step, steps.back())) steps.push_back(step);
    if (step.move && step.move->replace) steps.back().move->replace = true;
    const bool has_ignored_error = !command.error.empty() && i + 1 < commands.size();
    if (has_ignored_error) steps.back().error_policy.on_error = oper::OnError::proceed;
  }
  return steps;
}

}  // namespace

std::string export_scenario(const ToolTestOptions& options, const TestRun& test_run) {
  // Starts from the cluster that the program saw: all slots covered, and no clients or faults.
  scenario::Scenario scenario = serve::prepare_for_serving(options.scenario);
  scenario.title = "Commands recorded by slotlab test";
  scenario.description = fmt::format("Checks all interleavings of the commands sent by: {}",
                                     fmt::join(options.program, " "));
  if (options.dialect) scenario.dialects = {{.value = *options.dialect, .at = {}}};
  scenario.servers.password.clear();  // the steps neither authenticate nor use addresses
  scenario.servers.prefer_hostnames = false;
  scenario.operators.clear();
  scenario::OperatorSpec& program = scenario.operators.emplace_back();
  program.name.value = "program";
  program.may_abort = true;
  program.steps = make_steps(test_run.faultable_commands());  // without those of --rerun
  if (program.steps.empty())
    throw InputError("cannot record a scenario: the program changed nothing");
  for (const char* property :
       {properties::kSlotHasOwner, properties::kOneOwner, properties::kNoKeyLoss}) {
    add_check(scenario, sim::Modality::always, property);
  }
  add_check(scenario, sim::Modality::sometimes, properties::kProcedureDone);
  const std::string text = scenario::to_yaml(scenario);
  scenario::load_text(text, "recorded scenario");  // throws if the result does not load
  return text;
}

}  // namespace slotlab::test
