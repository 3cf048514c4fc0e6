// Executes the steps of a script that send a command or search a log, and tests their assertions.
// For example, a step sends CLUSTER INFO to A every 50 ms, until the reply contains "state:ok". If
// the step's time limit (`within`) passes first, it reports a violation.
#include <fmt/format.h>

#include "models/properties/violation_kinds.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/excerpt.h"
#include "tools/analysis/fuzz/server/script_runner.h"

namespace slotlab::fuzz::server {
namespace {

constexpr sim::Duration kAssertionInterval = sim::milliseconds(50);
constexpr sim::Duration kLogPollInterval = sim::milliseconds(1);
constexpr std::size_t kMaxLogBytes = std::size_t{4} << 20;  // a longer log may be truncated
constexpr const char* kNoOldId = "the node has no previous ID";

// Returns the name under which the run's statistics count a command.
std::string classify_command(const oper::Command& command) {
  if (command.args.size() < 2 || !equals_ignore_case(command.args[0].text, "CLUSTER")) {
    return "command";
  }
  const std::string name = to_lower(command.args[1].text);
  if (name == "failover") return name;
  if (name == "meet" || name == "forget" || name == "replicate" || name == "reset") {
    return "membership";
  }
  const bool cancels = to_lower(command.command_text.value).find("cancel") != std::string::npos;
  return cancels ? "cancel" : "command";
}

// Whether "<A.old.id>", the ID of A before a reset, remains unexpanded because A has had only one.
bool lacks_old_id(const std::string& expanded) { return contains_any(expanded, {".old.id>"}); }

}  // namespace

void ScriptRunner::execute(Task& task, const scenario::SendAction& send) {
  count(classify_command(send.command));
  task.open_parts = send.nodes.size();  // one call of finish_part() per node
  for (const std::string& node : send.nodes) send_to(task, send, node);
}

void ScriptRunner::send_to(Task& task, const scenario::SendAction& send, const std::string& node) {
  protocol::Args args = context_.binding.resolve(send.command.args);
  for (std::string& arg : args) {
    arg = expand_placeholders(arg);
    if (lacks_old_id(arg)) return skip(task, kNoOldId);
  }
  const auto on_result = [this, &task, &send, node, args](const auto& reply) {
    if (reply && !reply->is_error()) note_accepted_command(task, node, args);
    on_reply(task, send, node, reply);
  };
  context_.call(task.name, node, args, task.connection, on_result);
}

// Tests the step's assertion, if any, and repeats the command until it holds or `within` is over.
void ScriptRunner::on_reply(Task& task, const scenario::SendAction& send, const std::string& node,
                            const std::optional<protocol::Reply>& reply) {
  using Status = oper::StepResult::Status;
  oper::StepResult result;  // by default, that of a missing reply
  if (reply) {
    result = {reply->is_error() ? Status::error : Status::ok,
              context_.binding.replace_ids_with_names(oper::flatten_reply(*reply))};
  }
  const std::string outcome = node + (reply ? " replied " + result.text : " did not reply");
  oper::record_reported_epoch(result.text, epochs_);  // ignores all but CLUSTER NODES
  // One accepted command shows that the script has done something, even if its step then fails.
  if (result.status == Status::ok) context_.outcome.covered.insert(kAnyStepGoal);
  if (!send.assertion) return finish_part(task, result.status == Status::ok ? "" : outcome);
  oper::Condition condition = *send.assertion;
  condition.text = context_.binding.replace_ids_with_names(expand_placeholders(condition.text));
  using Test = oper::Condition::Test;
  bool matches = oper::matches(result, condition, epochs_);
  // A search for the name A would also find A1 and A.old, so search the raw reply for IDs instead.
  if (reply && (condition.test == Test::contains || condition.test == Test::lacks)) {
    const std::vector<std::string> patterns = list_patterns(send.assertion->text);
    if (patterns.empty()) return skip(task, kNoOldId);
    const bool is_found = contains_any(oper::flatten_reply(*reply), patterns);
    matches = condition.test == Test::contains ? is_found : !is_found;
  }
  // A redirection or a rejected command would satisfy any negative condition.
  const bool is_vacuous = result.status == Status::error &&
                          (condition.test == Test::lacks || condition.test == Test::is_not);
  if (matches && !is_vacuous) return finish_part(task);
  if (context_.cluster.now() < task.start + send.within) {
    return context_.loop.schedule(kAssertionInterval,
                                  [this, &task, &send, node] { send_to(task, send, node); });
  }
  if (matches) return finish_part(task, outcome);  // an error reply fails only the step
  const std::string assertion = fmt::format("{}: {}", send.command.command_text.value,
                                            oper::format_condition(*send.assertion));
  const std::string excerpt = node + " replied " + select_excerpt(result.text, condition);
  fail_assertion(task, assertion, context_.summarize(reply ? excerpt : outcome));
}

void ScriptRunner::execute(Task& task, const scenario::LogAction& log) {
  if (list_patterns(log.assertion.text).empty()) return skip(task, kNoOldId);  // as in "B.old"
  for (const std::string& node : log.nodes) {
    const bool expects_absence = log.assertion.test == oper::Condition::Test::lacks;
    if (expects_absence && context_.monitor.has_incomplete_log(node)) {
      return skip(task, fmt::format("the log level of {} may hide the line", node));
    }
  }
  task.open_parts = log.nodes.size();  // one call of finish_part() per node
  for (const std::string& node : log.nodes) {
    const std::size_t start = log_positions_.at(log.since).at(node);
    search_log(task, log, node, start, start);
  }
}

// The assertion `contains` polls for up to `log.within`, and `lacks` is decided at once.
void ScriptRunner::search_log(Task& task, const scenario::LogAction& log, const std::string& node,
                              std::size_t start, std::size_t next) {
  const std::string& text = context_.cluster.log(node);
  if (text.size() >= kMaxLogBytes) return skip(task, "the log of " + node + " exceeds 4 MiB");
  const auto read = [&](std::size_t from, std::size_t to) {
    return context_.binding.replace_ids_with_names(text.substr(from, to - from));
  };
  oper::Condition condition = log.assertion;
  condition.text = context_.binding.replace_ids_with_names(expand_placeholders(condition.text));
  const std::vector<std::string> patterns = list_patterns(log.assertion.text);
  std::optional<std::string> match;
  while (!match) {
    const std::size_t end = text.find('\n', next);
    if (end == text.npos) break;
    const std::string_view line = std::string_view(text).substr(next, end - next);
    const auto is_found = [&](const std::string& each) { return contains_pattern(line, each); };
    if (std::ranges::any_of(patterns, is_found)) match = read(next, end);
    next = end + 1;
  }
  const bool expects_match = condition.test == oper::Condition::Test::contains;
  if (!match && !expects_match) return finish_part(task);
  if (match && expects_match) {
    // A later step whose `since` names this step, counting from 1, searches after this line.
    log_positions_[task.index + 1][node] = next;
    record(task, fmt::format("finds in the log of {}: {}", node, context_.summarize(*match)));
    return finish_part(task);
  }
  if (context_.cluster.now() < task.start + log.within) {
    return context_.loop.schedule(kLogPollInterval, [this, &task, &log, node, start, next] {
      search_log(task, log, node, start, next);
    });
  }
  std::string outcome = node + " logged no such line";
  const std::string lines = read(std::min(start, text.size()), text.size());
  if (match) {
    outcome = node + " logged " + context_.summarize(*match);
  } else if (const std::string similar = select_excerpt(lines, condition); similar != lines) {
    outcome += "; the most similar is " + context_.summarize(similar);
  }
  fail_assertion(task, "log: " + oper::format_condition(log.assertion), outcome);
}

std::map<std::string, std::size_t> ScriptRunner::measure_logs() const {
  std::map<std::string, std::size_t> sizes;
  for (const cluster::Endpoint& node : context_.cluster.endpoints()) {
    sizes[node.name] = context_.cluster.log(node.name).size();
  }
  return sizes;
}

void ScriptRunner::fail_assertion(Task& task, const std::string& assertion,
                                  const std::string& outcome) {
  context_.report({{.property = properties::kScriptAssertion,
                    .kind = properties::Violation::Kind::failed_assertion,
                    .values = {task.name, assertion, outcome}}});
  finish_part(task, "its assertion failed");
}

std::vector<std::string> ScriptRunner::list_patterns(const std::string& text) const {
  const std::string literal = expand_placeholders(text);
  if (lacks_old_id(literal)) return {};
  constexpr std::size_t kMaxPatterns = 256;  // beyond this, a name expands only to its ID
  const protocol::Directory& nodes = context_.binding.nodes;
  std::vector<std::string> patterns = {""};
  // A token is a word, "NODE.old" or one other character. Each of its forms extends every pattern.
  for (std::string rest = literal; !rest.empty();) {
    std::string token(rest.begin(), std::ranges::find_if_not(rest, is_name_character));
    const bool is_old_name = rest.starts_with(token + ".old") && context_.is_node(token);
    if (is_old_name) token += ".old";
    if (token.empty()) token = rest.substr(0, 1);
    rest.erase(0, token.size());
    const protocol::NodeId node = nodes.by_name(token);
    const bool is_name = node != protocol::kNoNode;
    if (is_old_name && !is_name) return {};
    std::vector<std::string> forms = {is_name ? nodes[node].id : token};
    const bool is_whole_text = token == literal;  // `contains B` asks for the node, not its address
    if (is_name && !is_whole_text && patterns.size() < kMaxPatterns) {
      forms.push_back(fmt::format("{}:{}", nodes[node].ip, nodes[node].port));
      forms.push_back(fmt::format("{} {}", nodes[node].ip, nodes[node].port));
    }
    for (const std::string& prefix : std::exchange(patterns, {})) {
      for (const std::string& form : forms) patterns.push_back(prefix + form);
    }
  }
  patterns.push_back(literal);  // a word may only look like a node's name
  return patterns;
}

}  // namespace slotlab::fuzz::server
