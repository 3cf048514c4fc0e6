// The step that sends a command, and tests its assertion. For example, a step sends CLUSTER INFO to
// A every 50 ms, until the reply contains "state:ok". If the step's time limit (`within`) passes
// first, it reports a violation. A step has one part for each of its nodes.
#include "tools/cluster/steps/step_text.h"
#include "tools/cluster/steps/timed_executor.h"

namespace slotlab::steps {
namespace {

constexpr sim::Duration kAssertionInterval = sim::milliseconds(50);

// A node's reply, or the lack of one.
struct ReplyText {
  std::string raw = {};          // as the server sent it
  oper::StepResult result = {};  // with node names for IDs, as a script would write it

  bool is_missing() const { return result.status == oper::StepResult::Status::no_reply; }
  bool is_error() const { return result.status == oper::StepResult::Status::error; }
};

ReplyText read_reply_text(const oper::Binding& binding,
                          const std::optional<protocol::Reply>& reply) {
  using enum oper::StepResult::Status;
  if (!reply) return {};
  const std::string raw = oper::flatten_reply(*reply);
  return {raw, {reply->is_error() ? error : ok, binding.replace_ids_with_names(raw)}};
}

enum class AssertionResult : std::uint8_t {
  holds,
  violated,
  vacuous,    // An error reply satisfies `lacks` or `is not`, which proves nothing.
  no_old_id,  // It refers to A.old, but A still has its first ID.
};

AssertionResult test_assertion(const oper::Binding& binding, const oper::Condition& assertion,
                               const ReplyText& answer, const oper::ReportedEpochs& epochs) {
  using Test = oper::Condition::Test;
  using enum AssertionResult;
  const Test test = assertion.test;
  if (test == Test::contains || test == Test::lacks) {
    if (answer.is_missing()) return violated;
    if (lacks_old_id(binding, assertion.text)) return no_old_id;
    // Search the raw text: with names for IDs, `contains A` would also find the node A1.
    const bool is_found = contains_any(answer.raw, list_patterns(binding, assertion.text));
    if (test == Test::contains ? !is_found : is_found) return violated;
  } else if (!oper::matches(answer.result, use_node_names(binding, assertion), epochs)) {
    return violated;
  }
  return answer.is_error() && (test == Test::lacks || test == Test::is_not) ? vacuous : holds;
}

}  // namespace

// The part of a step for one node. Callbacks hold a copy of it.
struct TimedExecutor::CommandPart {
  TimedExecutor& executor;
  StartedStep step;
  ResultHandler end;
  scenario::SendAction action;  // a copy, since its reply may be read after the step has ended
  std::string node;
  const oper::Binding& binding = executor.binding_;
  bool was_accepted = false;  // by the node, at least once

  void send() {
    protocol::Args args = binding.resolve(action.command.args);
    for (std::string& arg : args) {
      if (!action.has_placeholders) break;
      const bool has_old_id_placeholder = contains_any(arg, {".old.id>"});  // such as <A.old.id>
      if (has_old_id_placeholder && lacks_old_id(binding, arg))
        return end(make_impossible(kNoOldId));
      arg = expand_placeholders(binding, arg);
    }
    executor.call(step, node, args, [*this, args](const auto& reply) mutable {
      if (reply && !reply->is_error()) {
        if (cluster::is_call_of(args, "CLUSTER RESET HARD")) executor.update_id(node);
        was_accepted = true;
      }
      const ReplyText answer = read_reply_text(binding, reply);
      // A later assertion may refer to the epoch in this reply, if it is one to CLUSTER NODES.
      oper::record_reported_epoch(answer.result.text, executor.epochs_);
      std::optional<TimedStepResult> result = judge(answer);
      if (!result)
        return executor.loop_.schedule(kAssertionInterval, [*this]() mutable { send(); });
      if (was_accepted) result->achieved.insert({run::Goal::any_step_completed});
      if (reply) result->replies[node] = *reply;
      end(*result);
    });
  }

  std::string describe(const ReplyText& answer) const {
    return node + (answer.is_missing() ? " did not reply" : " replied " + answer.result.text);
  }

  // Returns nullopt if the assertion does not hold yet, but has time left.
  std::optional<TimedStepResult> judge(const ReplyText& answer) const {
    const TimedStepResult refusal{describe(answer), answer.raw};
    if (!action.assertion)
      return answer.is_missing() || answer.is_error() ? refusal : TimedStepResult{};
    const oper::Condition& assertion = *action.assertion;
    const AssertionResult result = test_assertion(binding, assertion, answer, executor.epochs_);
    if (result == AssertionResult::holds) return TimedStepResult{};
    if (result == AssertionResult::no_old_id) return make_impossible(kNoOldId);
    if (executor.cluster_.now() < step.start + action.within) return std::nullopt;
    if (result == AssertionResult::vacuous) return refusal;
    const auto excerpt = find_excerpt(answer.result.text, use_node_names(binding, assertion));
    return fail_assertion(
        step.name, action.command.command_text.value + ": " + oper::format_condition(assertion),
        run::summarize(excerpt ? node + " replied " + *excerpt : describe(answer), binding,
                       executor.cluster_));
  }
};

void TimedExecutor::send(const StartedStep& step, const scenario::SendAction& action,
                         const ResultHandler& end) {
  if (!calls_down_nodes_ && cluster_.status(action.node()) == sim::Status::down)
    return end(make_impossible(action.node() + " is down"));
  ResultHandler on_reply = end;
  if (!action.reply_name.empty()) {
    const auto result = replies_[action.reply_name] =
        std::make_shared<std::optional<TimedStepResult>>();
    on_reply = [result](const TimedStepResult& ended) { *result = ended; };
  }
  const ResultHandler end_part = join_results(action.nodes.size(), on_reply);
  for (const std::string& node : action.nodes)
    CommandPart{*this, step, end_part, action, node}.send();
  if (!action.reply_name.empty()) end({});
}

}  // namespace slotlab::steps
