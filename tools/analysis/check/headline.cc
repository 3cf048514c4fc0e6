#include "tools/analysis/check/headline.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/base/text.h"

namespace slotlab {
namespace {

// Returns the parts of `text` that stand for each "{}" of `pattern`.
std::optional<std::vector<std::string>> match_problem(std::string_view text,
                                                      std::string_view pattern) {
  std::vector<std::string> parts;
  for (bool is_first = true;; is_first = false) {
    const std::size_t gap = pattern.find("{}");
    const std::string_view literal = pattern.substr(0, gap);
    const bool is_last = gap == std::string_view::npos;
    if (is_last ? !text.ends_with(literal) : is_first && !text.starts_with(literal)) return {};
    const std::size_t at = is_last ? text.size() - literal.size() : text.find(literal);
    if (at == std::string_view::npos) return {};
    if (!is_first) parts.emplace_back(text.substr(0, at));
    if (is_last) return parts;
    text.remove_prefix(at + literal.size());
    pattern.remove_prefix(gap + 2);
  }
}

// `copies` is "no copy", or a list such as "v0 on A, v0 on B (permanently down)".
std::string describe_unreadable_key(const std::string& key, const std::string& value,
                                    const std::string& copies) {
  if (copies == "no copy") return fmt::format("the key {} is lost", key);
  const std::vector<std::string_view> list = split(copies, ',');
  const auto is_current = [&](std::string_view copy) {
    return copy.substr(copy.starts_with(' ') ? 1 : 0).starts_with(value + " on ");
  };
  if (!std::ranges::all_of(list, is_current)) {
    return fmt::format("the key {} has lost its value {} (found {})", key, value, copies);
  }
  if (list.size() > 1) return fmt::format("clients cannot read the key {}", key);
  if (copies.ends_with("(permanently down)")) return fmt::format("the key {} is lost", key);
  return fmt::format("the key {} is stranded{}, where clients cannot read it", key,
                     copies.substr(value.size()));
}

std::string describe_wrong_reply(const std::string& command, const std::string& key,
                                 const std::string& reply, const std::string& expected) {
  if (!command.ends_with("GET")) {
    return fmt::format("a client's {} {} returns {} instead of {}", command, key, reply, expected);
  }
  if (reply == "nothing") return fmt::format("a client reads nil for the existing key {}", key);
  if (expected == "nothing") return fmt::format("a client reads the deleted key {}", key);
  return fmt::format("a client reads an outdated value of the key {}", key);
}

}  // namespace

std::string reword_problem(const std::string& text) {
  if (const auto p = match_problem(text, "the failover from {} to {} is undone: {}")) {
    return fmt::format("the failover from {0} to {1} is undone, and the writes to {1} are lost",
                       (*p)[0], (*p)[1]);
  }
  if (const auto p =
          match_problem(text, "{}: expected {} to be readable from its master, found {}")) {
    return describe_unreadable_key((*p)[0], (*p)[1], (*p)[2]);
  }
  if (const auto p = match_problem(text, "{} {} by {} returned {}, expected {}")) {
    return describe_wrong_reply((*p)[0], (*p)[1], (*p)[3], (*p)[4]);
  }
  if (const auto p = match_problem(text, "a command from {} redirection limit of {}")) {
    return fmt::format("a client is redirected too often (limit: {})", (*p)[1]);
  }
  if (const auto p = match_problem(text, "{} exceeded the MOVED limit of {}")) {
    return fmt::format("a client gets too many MOVED replies (limit: {})", (*p)[1]);
  }
  if (const auto p = match_problem(text, "{} stores {} but does not own {}")) {
    return fmt::format("{} keeps an orphaned copy of the key {}, without owning {}", (*p)[0],
                       (*p)[1], (*p)[2]);
  }
  if (const auto p = match_problem(text, "the redirections for {} form a loop")) {
    return fmt::format("clients of {} are redirected in an endless loop", (*p)[0]);
  }
  if (const auto p = match_problem(text, "{}: unassigned on {}")) {
    return fmt::format("{}: {} lists no owner", (*p)[0], (*p)[1]);
  }
  // The cause names the fault.
  for (const char* pattern :
       {"{}, because a fault interrupted the operation", "{}, because a partition never heals",
        "{}, because {} crashed permanently, and no replica has {}"}) {
    if (const auto p = match_problem(text, pattern)) return p->front();
  }
  return text.ends_with(" is lost") ? "the key " + text : text;
}

std::string describe_hang(const RunHistory& history) {
  const auto parts = match_problem(history.run().outcome, "{} is still at step {}");
  if (!parts) return {};
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(history.size(), node);
    if (state.is_live() && state.is_blocked) {
      return fmt::format("MIGRATE blocks {} until it times out", history.name(node));
    }
  }
  return "the procedure never gets past step " + parts->back();
}

}  // namespace slotlab
