#include "tools/servers/test/accepted_failures.h"

#include <algorithm>
#include <set>

#include "sim/base/assert.h"
#include "tools/cluster/cluster.h"
#include "tools/servers/serve/control_syntax.h"

namespace slotlab::test {
namespace {

bool changes_cluster(const ToolCommand& command) {
  constexpr std::string_view kNames[] = {"CLUSTER", "MIGRATE", "RESTORE", "RESTORE-ASKING",
                                         "SHUTDOWN"};
  return command.is_mutating && contains(kNames, to_upper(command.args[0])) &&
         !cluster::is_call_of(command.args, "CLUSTER SAVECONFIG");
}

// A name is pasted into a shell, and its words come from the program.
std::string make_name_part(std::string text) {
  std::ranges::replace_if(text, std::not_fn(is_name_character), '-');
  return text;
}

// Returns "B:setslot-node-B" for CLUSTER SETSLOT 7 NODE B on B.
std::string name_command(const ToolCommand& command) {
  const protocol::Args& args = command.args;
  std::vector<std::string> words = {to_lower(args[command.is("CLUSTER") ? 1 : 0])};
  if (command.is_migrate() && args.size() > 1) words.push_back(args[1]);
  for (std::size_t i = 2; command.is("CLUSTER") && i < args.size(); ++i) {
    const bool is_action = words[0] == "setslot" && i == 3;
    if (!read_number<std::uint64_t>(args[i]))
      words.push_back(is_action ? to_lower(args[i]) : args[i]);
  }
  return command.node + ":" + make_name_part(join(words, "-"));
}

// Returns "" for a trigger that only ends a pause. A trigger at another command than the one in the
// name is at one that changes nothing, so it does not matter whether that executes: its timing is
// left out, and a dropped reply has the name of a rejected command.
std::string name_trigger(serve::FaultTrigger trigger, bool is_at_named_command) {
  using enum serve::FaultTrigger::Timing;
  const auto* const inject = std::get_if<scenario::FaultAction>(&trigger.action);
  if (std::holds_alternative<scenario::AdvanceAction>(trigger.action) ||
      (inject && inject->fault.recovery && inject->fault.kind == sim::FaultKind::pause))
    return {};
  auto* const own = std::get_if<serve::CommandFault>(&trigger.action);
  if (!is_at_named_command && own && own->kind == serve::CommandFault::Kind::drop_reply)
    own->kind = serve::CommandFault::Kind::reject;
  const std::string name = make_name_part(serve::format_action(trigger.action));
  if (!is_at_named_command || trigger.timing == before) return name;
  return name + (trigger.timing == midway ? "-midway" : "-after");
}

std::string name_failure(const properties::Violation& violation, const TestRun& run,
                         const std::set<std::string>& earlier) {
  // Accepting a mild violation must not accept a permanent one, and accepting a failure of the
  // protocol must not accept a bug of the program. So the name has both facts.
  std::string prefix = violation.property + "/";
  if (violation.severity != sim::Severity::permanent)
    prefix.insert(0, std::string(severity_name(violation.severity)) + ":");
  if (!run.is_of_protocol(violation)) prefix.insert(0, "program:");
  std::vector<std::string> names;
  for (const TestFault& fault : run.plan.faults) {
    if (earlier.contains(prefix + fault.name)) return prefix + fault.name;
    append_if_absent(names, fault.name);
  }
  return prefix + join(names, "/");
}

}  // namespace

std::string name_fault(std::span<const serve::FaultTrigger> triggers,
                       std::span<const ToolCommand> commands) {
  SIM_ASSERT(!triggers.empty() && triggers[0].command > 0);
  const auto rest =
      commands.subspan(std::min<std::size_t>(triggers[0].command - 1, commands.size()));
  const ToolCommand* const next = find_first_if(rest, changes_cluster);
  const bool is_at_next = next == rest.data();
  auto parts = map_to_vector(triggers, [&](auto& each) { return name_trigger(each, is_at_next); });
  std::erase(parts, "");
  return join(parts, "+") + "/" + (next ? name_command(*next) : "end");
}

void accept_failures(const ToolTestOptions& options, std::set<std::string>& names, TestRun& run) {
  SIM_ASSERT(!run.plan.faults.empty());
  if (run.plan.faults.size() == 1 && !run.inapplicable.empty()) return;  // It has had no fault.
  for (run::RunViolation& each : std::exchange(run.outcome.violations, {})) {
    bool is_accepted = false;
    if (each.severity >= options.fail_on) {
      const std::string name = name_failure(each, run, names);
      names.insert(name);
      run.names[each.property] = name;
      is_accepted = contains(options.accepted, name);
    }
    (is_accepted ? run.accepted : run.outcome.violations).push_back(std::move(each));
  }
}

}  // namespace slotlab::test
