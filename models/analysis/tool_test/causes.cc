#include "models/analysis/tool_test/causes.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <ranges>

namespace slotlab::tool_test {
namespace {

std::string format_command(const ToolCommand& command) {
  return fmt::format("{}: {}", command.node, command.text());
}

// Whether a node executed an equal command with a number in (after, last].
bool is_executed(const TestRun& test_run, const ToolCommand& command, std::uint64_t after,
                 std::size_t last) {
  for (std::size_t i = after; i < last; ++i) {
    const ToolCommand& each = test_run.commands[i];
    if (!each.reply.empty() && each.is_same_request(command)) return true;
  }
  return false;
}

// Returns the command that resolves this violation in the fault-free run, or null if there is none.
// Of several occurrences, prefers the one that was introduced by the same command.
const ToolCommand* find_resolving_command(const Violation& violation, const TestRun& test_run,
                                          const TestRun& baseline) {
  const auto format_trigger = [](const Violation& each, const TestRun& run) {
    return each.since == 0 ? "" : format_command(run.commands.at(each.since - 1));
  };
  const Violation* found = nullptr;
  for (const Violation& each : baseline.resolved) {
    if (each.property != violation.property || each.until == 0) continue;
    if (format_trigger(each, baseline) == format_trigger(violation, test_run)) {
      found = &each;
      break;
    }
    if (found == nullptr) found = &each;
  }
  return found == nullptr ? nullptr : &baseline.commands.at(found->until - 1);
}

std::string describe_cause(const Violation& violation, const TestRun& test_run,
                           const TestRun& baseline) {
  const ToolCommand* const resolver = find_resolving_command(violation, test_run, baseline);
  if (violation.initial) {
    return resolver == nullptr
               ? "the violation exists in the initial state"
               : fmt::format("the violation exists in the initial state, and {} did not follow",
                             format_command(*resolver));
  }
  if (violation.since == 0) return "the violation arises after the program exits";
  const ToolCommand& trigger = test_run.commands.at(violation.since - 1);
  if (resolver == nullptr)
    return fmt::format("the violation begins with {}", format_command(trigger));
  if (resolver->is_same_request(trigger))
    return fmt::format("{} was executed too late", format_command(*resolver));
  return is_executed(test_run, *resolver, violation.since, test_run.commands.size())
             ? fmt::format("{} was executed before {}", format_command(trigger),
                           format_command(*resolver))
             : fmt::format("{} was executed, but {} did not follow", format_command(trigger),
                           format_command(*resolver));
}

// Describes the first command that no node executed although the program continued after it.
std::optional<std::string> find_ignored_failure(const TestRun& test_run) {
  for (std::size_t i = 0; i + 1 < test_run.first_command_count; ++i) {
    const ToolCommand& command = test_run.commands[i];
    if (command.reply.empty() &&
        !is_executed(test_run, command, i + 1, test_run.first_command_count)) {
      return fmt::format("{} was never executed, but the program continued",
                         format_command(command));
    }
  }
  return std::nullopt;
}

// Returns the last command with an error reply, or null. Skips errors that also occur in the
// fault-free run, unless they end the run.
const ToolCommand* find_last_error(const TestRun& test_run, const TestRun& baseline) {
  for (const ToolCommand& each : test_run.commands | std::views::reverse) {
    if (!each.reply.starts_with('-')) continue;
    const bool in_baseline = std::ranges::any_of(baseline.commands, [&](const ToolCommand& other) {
      return other.is_same_request(each) && other.reply == each.reply;
    });
    if (!in_baseline || &each == &test_run.commands.back()) return &each;
  }
  return nullptr;
}

}  // namespace

std::vector<std::string> find_causes(const TestRun& test_run, const TestRun& baseline) {
  std::vector<std::string> out;
  if (test_run.commands.empty()) return out;
  const auto add = [&](std::string message) {
    if (std::ranges::find(out, message) == out.end()) out.push_back(std::move(message));
  };
  for (const Violation& violation : test_run.outcome.lost)
    add(describe_cause(violation, test_run, baseline));
  for (const Violation& violation : test_run.outcome.open)
    add(describe_cause(violation, test_run, baseline));
  if (const auto message = find_ignored_failure(test_run); message && !out.empty()) add(*message);
  if (const ToolCommand* last = find_last_error(test_run, baseline);
      last != nullptr && !out.empty()) {
    add(fmt::format("{} failed: {}", format_command(*last), last->reply.substr(1)));
  }
  return out;
}

}  // namespace slotlab::tool_test
