// Executes the step of a script that searches the logs of nodes.
#include <fmt/format.h>

#include "sim/base/text.h"
#include "tools/servers/run/script/script_runner.h"

namespace slotlab::run {
namespace {

using Test = oper::Condition::Test;

constexpr sim::Duration kLogPollInterval = sim::milliseconds(1);
constexpr std::size_t kMaxLogBytes = std::size_t{4} << 20;  // a longer log may be truncated

// Returns true if `line` contains `pattern`, in which '*' stands for any characters.
bool contains_pattern(std::string_view line, std::string_view pattern) {
  for (const std::string_view part : split(pattern, '*')) {
    const std::size_t position = line.find(part);
    if (position == line.npos) return false;
    line.remove_prefix(position + part.size());
  }
  return true;
}

// The part of a `log` step for one node. Callbacks hold a copy of it. With `since: 3`, the search
// covers what was logged since step 3 began or, if step 3 found a log line, since that line.
struct LogPart {
  const ScriptStep& step;
  ResultHandler end;
  const scenario::LogAction& action;
  std::string node;
  ServerContext& context = step.context;
  cluster::LogReader start =
      step.script.log_positions.at(std::min(action.since, step.number())).at(node);
  cluster::LogReader log = start;

  // Reads complete lines until one has the assertion's text ('*' is a wildcard), and returns it.
  std::optional<std::string> read_until_match() {
    const std::vector<std::string> patterns =
        steps::list_patterns(context.binding, action.assertion.text);
    for (std::string line = log.take_line(); !line.empty(); line = log.take_line()) {
      line.pop_back();  // its LF
      if (std::ranges::any_of(patterns, std::bind_front(contains_pattern, line))) return line;
    }
    return std::nullopt;
  }

  void search() {
    if (context.servers.log(node).size() >= kMaxLogBytes)
      return end(steps::make_impossible("the log of " + node + " exceeds 4 MiB"));
    const std::optional<std::string> match = read_until_match();
    const std::string assertion = "log: " + oper::format_condition(action.assertion);
    if (action.assertion.test == Test::lacks) {  // it cannot have `within`
      if (!match) return end({});
      return end(steps::fail_assertion(step.name, assertion,
                                       node + " logged " + context.summarize(*match)));
    }
    if (match) {
      step.script.log_positions[step.number()].at(node) = log;  // for a later `since`
      step.trace(fmt::format("finds in the log of {}: {}", node, context.summarize(*match)));
      return end({});
    }
    if (context.cluster.now() < step.start + action.within)
      return context.loop.schedule(kLogPollInterval, [*this]() mutable { search(); });
    const std::string searched = context.binding.replace_ids_with_names(start.unread());
    const auto similar =
        steps::find_excerpt(searched, steps::use_node_names(context.binding, action.assertion));
    const std::string hint = similar ? "; the most similar is " + context.summarize(*similar) : "";
    end(steps::fail_assertion(step.name, assertion, node + " logged no such line" + hint));
  }
};

}  // namespace

void execute(const ScriptStep& step, const scenario::LogAction& log, const ResultHandler& end) {
  if (steps::lacks_old_id(step.context.binding, log.assertion.text))
    return end(steps::make_impossible(steps::kNoOldId));
  for (const std::string& node : log.nodes) {
    if (log.assertion.test == Test::lacks && step.context.monitor.has_incomplete_log(node))
      return end(
          steps::make_impossible(fmt::format("the log level of {} may hide the line", node)));
  }
  const ResultHandler end_part = steps::join_results(log.nodes.size(), end);
  for (const std::string& node : log.nodes) LogPart{step, end_part, log, node}.search();
}

}  // namespace slotlab::run
