// A violation lasts from command `since` to `until`. A command is `executed` if it got any reply.
// faultable_commands() omits those of a second invocation, and those after a controller's goal.
#include "tools/servers/test/causes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/server_text.h"
#include "tools/cluster/cluster.h"

namespace slotlab::test {
namespace {

// Whether the same node executed the same command, without error, after command number `after`.
bool is_accepted(std::span<const ToolCommand> commands, const ToolCommand& command,
                 std::uint64_t after) {
  return std::ranges::any_of(commands.subspan(after), [&](const ToolCommand& each) {
    return each.executed && each.error.empty() && each.is_same_request(command);
  });
}

using Transaction = std::vector<ToolCommand>;  // or a single command

// Returns command `number` (1-based). An EXEC is preceded by its transaction's last commands.
Transaction list_transaction(const TestRun& run, std::uint64_t number) {
  const ToolCommand& command = run.commands.at(number - 1);
  Transaction commands = {command};
  if (!command.is("EXEC")) return commands;
  constexpr std::uint64_t kMaxTransactionShown = 6;
  for (std::uint64_t n = number - 1; n > 0 && number - n <= kMaxTransactionShown; --n) {
    const ToolCommand& earlier = run.commands[n - 1];
    if (earlier.node != command.node) continue;
    commands.insert(commands.begin(), earlier);
    if (earlier.is("MULTI")) break;
  }
  return commands;
}

std::string describe_transaction(const Transaction& commands) {
  std::string text;
  for (const ToolCommand& each : commands)
    text += text.empty() ? each.describe() : ", " + each.text();
  return text;
}

// Returns the violation of the fault-free run that began in the same way, or null.
const ViolationPeriod* find_in_baseline(const ViolationPeriod& violation, const TestRun& run,
                                        const TestRun& baseline) {
  if (&run == &baseline) return &violation;
  return find_first_if(baseline.resolved, [&](const ViolationPeriod& each) {
    if (each.property != violation.property || each.origin != violation.origin) return false;
    if (each.origin == ViolationPeriod::Origin::initial_state) return true;
    const ToolCommand& trigger = run.commands.at(violation.since - 1);
    return baseline.commands.at(each.since - 1).is_same_request(trigger);
  });
}

// Returns the transaction after which the violation ends in the fault-free run, if it does.
std::optional<Transaction> find_resolver(const ViolationPeriod& violation, const TestRun& run,
                                         const TestRun& baseline) {
  const ViolationPeriod* same = find_in_baseline(violation, run, baseline);
  if (same == nullptr || !same->has_ended()) return std::nullopt;
  return list_transaction(baseline, same->until);
}

// For example, SETSLOT NODE on the source (the trigger) leaves slot 7 without an owner, until
// SETSLOT NODE on the destination (the resolver) follows.
std::string describe_trigger(const ViolationPeriod& violation, const TestRun& run,
                             const std::optional<Transaction>& resolver) {
  const Transaction trigger = list_transaction(run, violation.since);
  const std::string first = describe_transaction(trigger);
  // The two are equal if the violation ends by itself, before the program's next change.
  if (!resolver || std::ranges::equal(*resolver, trigger, &ToolCommand::is_same_request))
    return fmt::format("{} is violated after {}", violation.property, first);
  const std::string second = describe_transaction(*resolver);
  if (is_accepted(run.commands, resolver->back(), /*after=*/violation.since))
    return fmt::format("{} was executed before {}", first, second);
  return fmt::format("{} was executed, but {} did not follow", first, second);
}

std::string describe_cause(const properties::Violation& damage, const TestRun& run,
                           const TestRun& baseline, const ProgramContext& context) {
  if (damage.kind == properties::Violation::Kind::promoted_without_slot)
    return "the owner failed before its replica had learned that it owns the slot";
  const ViolationPeriod violation = context.find_period(damage);
  const std::string former_owner =
      damage.property == properties::kNoKeyLoss ? context.find_former_owner(damage.key) : "";
  if (!former_owner.empty() && violation.follows_mutation()) {
    return fmt::format("after {}, {} lost slot {}, and deleted the keys that it still had there",
                       describe_transaction(list_transaction(run, violation.since)), former_owner,
                       protocol::key_slot(damage.key));
  }
  if (violation.origin == ViolationPeriod::Origin::after_exit) {
    if (!violation.follows_mutation()) return "the violation arises after the program exits";
    return "the violation arises after the program exits; its last change was " +
           describe_transaction(list_transaction(run, violation.since));
  }
  const std::optional<Transaction> resolver = find_resolver(violation, run, baseline);
  if (violation.origin == ViolationPeriod::Origin::command)
    return describe_trigger(violation, run, resolver);
  if (!resolver) return violation.property + " is violated in the initial state";
  return fmt::format("{} is violated in the initial state, and {} did not follow",
                     violation.property, describe_transaction(*resolver));
}

// Describes the first command that was never executed, although the program continued. Of the
// queries, only those count that tell whether keys remain to be moved.
std::optional<std::string> find_ignored_failure(const TestRun& run) {
  const std::span<const ToolCommand> commands = run.faultable_commands();
  for (std::size_t i = 0; i + 1 < commands.size(); ++i) {
    const ToolCommand& command = commands[i];
    const bool matters = command.is_mutating || command.is_key_query();
    if (matters && !command.executed && !is_accepted(commands, command, i + 1)) {
      return command.describe() + " was never executed, but the program continued";
    }
  }
  return std::nullopt;
}

using CommandError = std::tuple<std::string, protocol::Args, std::string>;  // node, command, reply

std::set<CommandError> list_errors(const TestRun& run) {
  std::set<CommandError> errors;
  for (const ToolCommand& command : run.faultable_commands()) {
    if (!command.error.empty()) errors.insert({command.node, command.args, command.error});
  }
  return errors;
}

bool was_resent_after_redirection(const ToolCommand& command, std::span<const ToolCommand> later) {
  return protocol::parse_redirection(command.error) &&
         contains(later, command.args, &ToolCommand::args);
}

// Returns the last command with an error reply, or null. In a run with faults, skips errors that
// also occur without them.
const ToolCommand* find_last_error(const TestRun& run, const TestRun& baseline) {
  const std::set<CommandError> usual =
      run.plan.faults.empty() ? std::set<CommandError>() : list_errors(baseline);
  for (std::size_t number = run.commands.size(); number > 0; --number) {
    const ToolCommand& command = run.commands[number - 1];
    if (command.error.empty() || usual.contains({command.node, command.args, command.error}))
      continue;
    if (!was_resent_after_redirection(command, std::span(run.commands).subspan(number)))
      return &command;
  }
  return nullptr;
}

}  // namespace

std::optional<std::string> find_failed_change(std::span<const ToolCommand> commands,
                                              const TestRun& baseline) {
  const std::set<CommandError> usual = list_errors(baseline);
  for (const ToolCommand& command : commands) {
    if (!command.is_mutating) continue;
    if (!command.executed) return command.describe() + " got no reply";
    if (!command.error.empty() && !usual.contains({command.node, command.args, command.error}))
      return command.describe() + " failed";
  }
  return std::nullopt;
}

// A command counts as sent whichever node got it, because a program may skip a node that is down.
// MIGRATE is not compared, because its keys depend on the writes of clients.
std::optional<std::string> find_omitted_change(std::span<const ToolCommand> commands,
                                               const TestRun& baseline) {
  std::set<protocol::Args> sent;
  for (const ToolCommand& command : commands) sent.insert(command.args);
  for (const ToolCommand& command : baseline.faultable_commands()) {
    if (!command.is_mutating || !command.is("CLUSTER")) continue;
    if (!sent.contains(command.args)) return "it never sent " + command.text();
  }
  return std::nullopt;
}

std::optional<std::string> find_extra_opening(std::span<const ToolCommand> commands,
                                              const TestRun& baseline) {
  std::map<std::pair<std::string, std::string>, const ToolCommand*> open;  // by node and slot
  for (const ToolCommand& command : commands) {
    const protocol::Args& args = command.args;
    if (!cluster::is_call_of(args, "CLUSTER SETSLOT", /*min_operands=*/2)) continue;
    if (!command.executed || !command.error.empty()) continue;
    const std::string action = to_upper(args[3]);  // args[2] is the slot
    open.erase({command.node, args[2]});
    if (action == "IMPORTING" || action == "MIGRATING") open[{command.node, args[2]}] = &command;
  }
  for (const ToolCommand* opening : std::views::values(open)) {
    const auto is_same = [&](const ToolCommand& each) { return each.is_same_request(*opening); };
    if (std::ranges::none_of(baseline.faultable_commands(), is_same))
      return "it never undid " + opening->describe();
  }
  return std::nullopt;
}

std::vector<std::string> find_causes(const TestRun& run, const TestRun& baseline,
                                     const ProgramContext& context) {
  std::vector<std::string> out;
  if (run.commands.empty() || run.outcome.violations.empty()) return out;
  for (const run::RunViolation& violation : run.outcome.violations) {
    const bool has_origin = context.find_period(violation).origin != ViolationPeriod::Origin::none;
    if (has_origin && violation.severity == run.severity())  // explains only the most severe
      append_if_absent(out, describe_cause(violation, run, baseline, context));
  }
  if (const auto message = find_ignored_failure(run)) out.push_back(*message);
  if (const ToolCommand* last = find_last_error(run, baseline)) {
    out.push_back(fmt::format("{} failed: {}", last->describe(), last->error));
  }
  const ToolCommand* last_change = find_last_if(run.commands, &ToolCommand::is_mutating);
  if (last_change == nullptr) {
    out.push_back("the program sent no command that changes a key, a slot or a role");
  } else if (out.empty()) {
    out.push_back("the program's last change was " + last_change->describe() +
                  (last_change->executed ? "" : ", which got no reply"));
  }
  return out;
}

}  // namespace slotlab::test
