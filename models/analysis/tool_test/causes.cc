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

// Among the commands after number `after`, without those after number `last`.
bool is_executed(const Trial& trial, const TrialCommand& command, std::uint64_t after,
                 std::size_t last) {
  for (std::size_t i = after; i < last; ++i) {
    const TrialCommand& each = trial.commands[i];
    if (!each.reply.empty() && told(each) == told(command)) return true;
  }
  return false;
}

// What ends it when nothing goes wrong; nullptr if it does not come about then. Of several times,
// the one that begins alike.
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
               ? "it was so at the start"
               : fmt::format("it was so at the start, and {} did not follow", told(*end));
  }
  if (wrong.since == 0) return "the nodes bring it about when the program has ended";
  const TrialCommand& began = trial.commands.at(wrong.since - 1);
  if (end == nullptr) return fmt::format("it begins with {}", told(began));
  if (told(*end) == told(began)) return fmt::format("{} comes too late", told(*end));
  return is_executed(trial, *end, wrong.since, trial.commands.size())
             ? fmt::format("{} was done before {}", told(began), told(*end))
             : fmt::format("{} was done, but {} did not follow", told(began), told(*end));
}

// A command that no node has executed, though the program went on as if one had.
std::optional<std::string> overlooked(const Trial& trial) {
  for (std::size_t i = 0; i + 1 < trial.first_start; ++i) {
    const TrialCommand& command = trial.commands[i];
    if (command.reply.empty() && !is_executed(trial, command, i + 1, trial.first_start)) {
      return fmt::format("{} was never executed, and the program went on", told(command));
    }
  }
  return std::nullopt;
}

// The last error that it was told, but for those that it overcomes when nothing goes wrong.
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
    add(fmt::format("{} is refused: {}", told(*last), last->reply.substr(1)));
  }
  return out;
}

}  // namespace slotlab::cli
