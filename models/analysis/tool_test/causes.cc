#include "models/analysis/tool_test/causes.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <ranges>

namespace slotlab::cli {
namespace {

std::string told(const TrialCommand& command) {
  return fmt::format("{}: {}", command.node, command.text);
}

// Whether a node executed an equal command with a number in (after, last].
bool is_executed(const Trial& trial, const TrialCommand& command, std::uint64_t after,
                 std::size_t last) {
  for (std::size_t i = after; i < last; ++i) {
    const TrialCommand& each = trial.commands[i];
    if (!each.reply.empty() && told(each) == told(command)) return true;
  }
  return false;
}

// Returns the command that resolves this violation in the fault-free run, or null if there is none.
// Of several occurrences, prefers the one that was introduced by the same command.
const TrialCommand* end_of(const Wrong& wrong, const Trial& trial, const Trial& plain) {
  const auto beginning = [](const Wrong& each, const Trial& run) {
    return each.since == 0 ? "" : told(run.commands.at(each.since - 1));
  };
  const Wrong* found = nullptr;
  for (const Wrong& each : plain.mended) {
    if (each.property != wrong.property || each.until == 0) continue;
    if (beginning(each, plain) == beginning(wrong, trial)) {
      found = &each;
      break;
    }
    if (found == nullptr) found = &each;
  }
  return found == nullptr ? nullptr : &plain.commands.at(found->until - 1);
}

std::string cause(const Wrong& wrong, const Trial& trial, const Trial& plain) {
  const TrialCommand* const end = end_of(wrong, trial, plain);
  if (wrong.at_first) {
    return end == nullptr
               ? "the violation exists in the initial state"
               : fmt::format("the violation exists in the initial state, and {} did not follow", told(*end));
  }
  if (wrong.since == 0) return "the violation arises after the program exits";
  const TrialCommand& began = trial.commands.at(wrong.since - 1);
  if (end == nullptr) return fmt::format("the violation begins with {}", told(began));
  if (told(*end) == told(began)) return fmt::format("{} was executed too late", told(*end));
  return is_executed(trial, *end, wrong.since, trial.commands.size())
             ? fmt::format("{} was executed before {}", told(began), told(*end))
             : fmt::format("{} was executed, but {} did not follow", told(began), told(*end));
}

// Describes the first command that no node executed although the program continued after it.
std::optional<std::string> overlooked(const Trial& trial) {
  for (std::size_t i = 0; i + 1 < trial.first_start; ++i) {
    const TrialCommand& command = trial.commands[i];
    if (command.reply.empty() && !is_executed(trial, command, i + 1, trial.first_start)) {
      return fmt::format("{} was never executed, but the program continued", told(command));
    }
  }
  return std::nullopt;
}

// Returns the last command with an error reply, or null. Skips errors that also occur in the
// fault-free run, unless they end the run.
const TrialCommand* refused(const Trial& trial, const Trial& plain) {
  for (const TrialCommand& each : trial.commands | std::views::reverse) {
    if (!each.reply.starts_with('-')) continue;
    const bool is_usual = std::ranges::any_of(plain.commands, [&](const TrialCommand& other) {
      return told(other) == told(each) && other.reply == each.reply;
    });
    if (!is_usual || &each == &trial.commands.back()) return &each;
  }
  return nullptr;
}

}  // namespace

std::vector<std::string> causes(const Trial& trial, const Trial& plain) {
  std::vector<std::string> out;
  if (trial.commands.empty()) return out;
  const auto add = [&](std::string sentence) {
    if (std::ranges::find(out, sentence) == out.end()) out.push_back(std::move(sentence));
  };
  for (const Wrong& wrong : trial.outcome.lost) add(cause(wrong, trial, plain));
  for (const Wrong& wrong : trial.outcome.open) add(cause(wrong, trial, plain));
  if (const auto sentence = overlooked(trial); sentence && !out.empty()) add(*sentence);
  if (const TrialCommand* last = refused(trial, plain); last != nullptr && !out.empty()) {
    add(fmt::format("{} failed: {}", told(*last), last->reply.substr(1)));
  }
  return out;
}

}  // namespace slotlab::cli
