// Executes the steps of a script that send a command or search a log, and tests their assertions.
// For example, a step sends CLUSTER INFO to A every 50 ms, until the reply contains "state:ok". If
// the step's time limit (`within`) passes first, it reports a violation. A step has one part for
// each of its nodes, and its result joins theirs.
#include <fmt/format.h>

#include "sim/base/text.h"
#include "tools/analysis/server/script/script_history.h"
#include "tools/analysis/server/script/script_runner.h"

namespace slotlab::run {
namespace {

using Test = oper::Condition::Test;
using Patterns = std::vector<std::string>;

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
  // CLUSTER CANCELSLOTMIGRATIONS in Valkey, or CLUSTER MIGRATION CANCEL in Redis
  const bool cancels = contains_any(to_lower(command.command_text.value), {"cancel"});
  return cancels ? "cancel" : "command";
}

// Splits "to A.old!" into "to", " ", "A.old" and "!". A.old names A before it got a new ID.
std::vector<std::string> split_into_tokens(const ServerContext& context, std::string text) {
  std::vector<std::string> tokens;
  while (!text.empty()) {
    std::string word(text.begin(), std::ranges::find_if_not(text, is_name_character));
    if (context.is_node(word) && text.starts_with(word + ".old")) word += ".old";
    tokens.push_back(word.empty() ? text.substr(0, 1) : word);
    text.erase(0, tokens.back().size());
  }
  return tokens;
}

// Whether the script's `text` refers to A.old although A still has its first ID.
bool lacks_old_id(const ServerContext& context, const std::string& text) {
  return std::ranges::any_of(split_into_tokens(context, text), [&](const std::string& token) {
    return token.ends_with(".old") && context.binding.nodes.by_name(token) == protocol::kNoNode;
  });
}

// A script names nodes, but a server prints IDs or addresses. For "to B", this returns "to ID",
// "to IP:PORT", "to IP PORT" and "to B".
Patterns list_patterns(const Step& step, const std::string& text) {
  constexpr std::size_t kMaxPatterns = 256;  // beyond this, a name expands only to its ID
  const std::string literal = step.expand_placeholders(text);
  const protocol::Directory& nodes = step.context.binding.nodes;
  Patterns patterns = {""};
  for (const std::string& token : split_into_tokens(step.context, literal)) {
    const protocol::NodeId node = nodes.by_name(token);
    const bool is_name = node != protocol::kNoNode;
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
  patterns.push_back(literal);  // "B" may also be plain text, such as the value of a key
  return patterns;
}

// Returns the condition as it applies to a text in which node names have replaced the IDs.
oper::Condition use_node_names(const Step& step, oper::Condition condition) {
  const std::string expanded = step.expand_placeholders(condition.text);
  condition.text = step.context.binding.replace_ids_with_names(expanded);
  return condition;
}

StepResult fail_assertion(const Step& step, const std::string& assertion,
                          const std::string& outcome) {
  return {.error = "its assertion failed",
          .violation = {{.property = properties::kScriptAssertion,
                         .kind = properties::Violation::Kind::failed_assertion,
                         .values = {step.name, assertion, outcome}}}};
}

// Returns a handler for the results of `count` parts. After the last, it calls `end` with the first
// error, the first violation, and all goals.
ResultHandler join_results(std::size_t count, ResultHandler end) {
  const auto parts = std::make_shared<std::vector<StepResult>>();
  return [=](const StepResult& result) {
    parts->push_back(result);
    if (parts->size() < count) return;
    const StepResult* const failed =
        find_first_if(*parts, [](auto& p) { return !p.error.empty(); });
    StepResult joined = failed ? *failed : StepResult{};
    for (StepResult& part : *parts) {
      if (!joined.violation) joined.violation = part.violation;
      joined.achieved.merge(part.achieved);
    }
    end(joined);
  };
}

// A node's reply, or the lack of one.
struct Answer {
  std::string raw = {};          // as the server sent it
  oper::StepResult result = {};  // with node names for IDs, as a script would write it

  bool is_missing() const { return result.status == oper::StepResult::Status::no_reply; }
  bool is_error() const { return result.status == oper::StepResult::Status::error; }
};

Answer read_answer(const ServerContext& context, const std::optional<protocol::Reply>& reply) {
  using enum oper::StepResult::Status;
  if (!reply) return {};
  const std::string raw = oper::flatten_reply(*reply);
  return {raw, {reply->is_error() ? error : ok, context.binding.replace_ids_with_names(raw)}};
}

enum class AssertionResult : std::uint8_t {
  holds,
  violated,
  vacuous,    // An error reply satisfies `lacks` or `is not`, which proves nothing.
  no_old_id,  // It refers to A.old, but A still has its first ID.
};

AssertionResult test_assertion(const Step& step, const oper::Condition& assertion,
                               const Answer& answer) {
  using enum AssertionResult;
  const Test test = assertion.test;
  if (test == Test::contains || test == Test::lacks) {
    if (answer.is_missing()) return violated;
    if (lacks_old_id(step.context, assertion.text)) return no_old_id;
    // Search the raw text: with names for IDs, `contains A` would also find the node A1.
    const bool is_found = contains_any(answer.raw, list_patterns(step, assertion.text));
    if (test == Test::contains ? !is_found : is_found) return violated;
  } else if (!oper::matches(answer.result, use_node_names(step, assertion), step.script.epochs)) {
    return violated;
  }
  return answer.is_error() && (test == Test::lacks || test == Test::is_not) ? vacuous : holds;
}

// The part of a `send` step for one node. Callbacks hold a copy of it.
struct CommandPart {
  const Step& step;
  ResultHandler end;
  const scenario::SendAction& action;
  std::string node;
  ServerContext& context = step.context;
  bool was_accepted = false;  // by the node, at least once

  void send() {
    protocol::Args args = context.binding.resolve(action.command.args);
    for (std::string& arg : args) {
      const bool has_old_id_placeholder = contains_any(arg, {".old.id>"});  // such as <A.old.id>
      if (has_old_id_placeholder && lacks_old_id(context, arg))
        return end(step.trace_failure(kNoOldId));
      arg = step.expand_placeholders(arg);
    }
    context.call(step.name, node, args, step.connection, [*this, args](const auto& reply) mutable {
      if (reply && !reply->is_error()) {
        step.script.effects.expect_effect_of(step, node, args);
        was_accepted = true;
      }
      const Answer answer = read_answer(context, reply);
      // A later assertion may refer to the epoch in this reply, if it is one to CLUSTER NODES.
      oper::record_reported_epoch(answer.result.text, step.script.epochs);
      std::optional<StepResult> result = judge(answer);
      if (!result) return context.loop.schedule(kAssertionInterval, [*this]() mutable { send(); });
      if (was_accepted) result->achieved.insert({Goal::any_step_completed});
      end(*result);
    });
  }

  std::string describe(const Answer& answer) const {
    return node + (answer.is_missing() ? " did not reply" : " replied " + answer.result.text);
  }

  // Returns nullopt if the assertion does not hold yet, but has time left.
  std::optional<StepResult> judge(const Answer& answer) const {
    const StepResult refusal{describe(answer), answer.raw};
    if (!action.assertion) return answer.is_missing() || answer.is_error() ? refusal : StepResult{};
    const oper::Condition& assertion = *action.assertion;
    const AssertionResult result = test_assertion(step, assertion, answer);
    if (result == AssertionResult::holds) return StepResult{};
    if (result == AssertionResult::no_old_id) return step.trace_failure(kNoOldId);
    if (context.cluster.now() < step.start + action.within) return std::nullopt;
    if (result == AssertionResult::vacuous) return refusal;
    const auto excerpt = find_excerpt(answer.result.text, use_node_names(step, assertion));
    return fail_assertion(
        step, action.command.command_text.value + ": " + oper::format_condition(assertion),
        context.summarize(excerpt ? node + " replied " + *excerpt : describe(answer)));
  }
};

// The part of a `log` step for one node. Callbacks hold a copy of it. With `since: 3`, the search
// covers what was logged since step 3 began or, if step 3 found a log line, since that line.
struct LogPart {
  const Step& step;
  ResultHandler end;
  const scenario::LogAction& action;
  std::string node;
  ServerContext& context = step.context;
  cluster::LogReader start = step.script.log_positions.at(action.since).at(node);
  cluster::LogReader log = start;

  // Reads complete lines until one has the assertion's text ('*' is a wildcard), and returns it.
  std::optional<std::string> read_until_match() {
    const Patterns patterns = list_patterns(step, action.assertion.text);
    for (std::string line = log.take_line(); !line.empty(); line = log.take_line()) {
      line.pop_back();  // its LF
      if (std::ranges::any_of(patterns, std::bind_front(contains_pattern, line))) return line;
    }
    return std::nullopt;
  }

  void search() {
    if (context.servers.log(node).size() >= kMaxLogBytes)
      return end(step.trace_failure("the log of " + node + " exceeds 4 MiB"));
    const std::optional<std::string> match = read_until_match();
    const std::string assertion = "log: " + oper::format_condition(action.assertion);
    if (action.assertion.test == Test::lacks) {  // it cannot have `within`
      if (!match) return end({});
      return end(fail_assertion(step, assertion, node + " logged " + context.summarize(*match)));
    }
    if (match) {
      step.script.log_positions[step.number()].at(node) = log;  // for a later `since`
      step.trace(fmt::format("finds in the log of {}: {}", node, context.summarize(*match)));
      return end({});
    }
    if (context.cluster.now() < step.start + action.within)
      return context.loop.schedule(kLogPollInterval, [*this]() mutable { search(); });
    const std::string searched = context.binding.replace_ids_with_names(start.unread());
    const auto similar = find_excerpt(searched, use_node_names(step, action.assertion));
    const std::string hint = similar ? "; the most similar is " + context.summarize(*similar) : "";
    end(fail_assertion(step, assertion, node + " logged no such line" + hint));
  }
};

}  // namespace

void execute(const Step& step, const scenario::SendAction& send, const ResultHandler& end) {
  step.count_operation(classify_command(send.command));
  const ResultHandler end_part = join_results(send.nodes.size(), end);
  for (const std::string& node : send.nodes) CommandPart{step, end_part, send, node}.send();
}

void execute(const Step& step, const scenario::LogAction& log, const ResultHandler& end) {
  if (lacks_old_id(step.context, log.assertion.text)) return end(step.trace_failure(kNoOldId));
  for (const std::string& node : log.nodes) {
    if (log.assertion.test == Test::lacks && step.context.monitor.has_incomplete_log(node))
      return end(step.trace_failure(fmt::format("the log level of {} may hide the line", node)));
  }
  const ResultHandler end_part = join_results(log.nodes.size(), end);
  for (const std::string& node : log.nodes) LogPart{step, end_part, log, node}.search();
}

}  // namespace slotlab::run
