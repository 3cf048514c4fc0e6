#include "models/properties/own_writes.h"

#include "sim/base/text.h"

namespace slotlab::properties {
namespace {

bool sends_one_of(const oper::PlanStep& step, std::initializer_list<std::string_view> commands) {
  return step.send && std::ranges::any_of(commands, [&](std::string_view command) {
           return equals_ignore_case(step.send->args[0].text, command);
         });
}

// Whether the step goes to an importing node, or to one from which an earlier step has sent `key`.
bool concerns_copy(const oper::Plan& plan, std::size_t step, const std::string& key) {
  const auto has_sent = [&](const oper::PlanStep& other) {
    return other.to == plan[step].to && sends_one_of(other, {"MIGRATE", "DUMP"}) &&
           contains(other.send->args, key, &oper::CommandArg::text);
  };
  return (step > 0 && sends_one_of(plan[step - 1], {"ASKING"})) ||
         std::ranges::any_of(std::span(plan).first(step), has_sent);
}

// Whether an operator that has passed the step knows that a node has executed it.
bool proves_execution(const oper::Plan& plan, std::size_t index) {
  const auto changes_connection = [](auto& each) {
    return sends_one_of(each, {"MULTI", "SELECT"});
  };
  const oper::PlanStep& step = plan[index];
  return !step.only_if && step.ignored_errors.empty() &&
         step.error_policy.on_error != oper::OnError::proceed &&
         step.error_policy.on_no_reply != oper::OnNoReply::skip &&
         std::ranges::none_of(std::span(plan).first(index), changes_connection);
}

// Adds what a step does to the key in one of its arguments.
void add_own_write(const oper::Operator& op, std::size_t index, std::size_t arg,
                   OwnWrites& writes) {
  const oper::PlanStep& step = op.plan()[index];
  const std::vector<oper::CommandArg>& args = step.send->args;
  const std::string& key = args[arg].text;
  if (sends_one_of(step, {"SET", "MSET"}) && arg + 1 < args.size()) {
    const bool has_options = sends_one_of(step, {"SET"}) && args.size() > 3;  // such as NX or EX
    if (!has_options && index < op.phase() && proves_execution(op.plan(), index))
      writes[key] = {.replaces_value = true};
    writes[key].values.insert(args[arg + 1].text);
    if (has_options) writes[key].values.insert(std::nullopt);
  } else if (sends_one_of(step, {"DEL", "UNLINK", "GETDEL", "EXPIRE", "PEXPIRE"})) {
    if (!concerns_copy(op.plan(), index, key)) writes[key].values.insert(std::nullopt);
  } else if (sends_one_of(step, {"APPEND", "COPY", "DECR", "DECRBY", "GETSET", "INCR", "INCRBY",
                                 "MSETNX", "RENAME", "RENAMENX", "SETNX"})) {
    writes[key].values.insert(std::nullopt);
    writes[key].is_unknown = true;
  }
}

}  // namespace

OwnWrites list_own_writes(const oper::Operator& op, std::size_t first) {
  OwnWrites writes;
  if (op.config().tool) return writes;
  const std::size_t end = std::min<std::size_t>(op.phase() + 1, op.plan().size());
  for (std::size_t i = first; i < end; ++i) {
    const std::optional<oper::PlanCommand>& command = op.plan()[i].send;
    for (std::size_t arg = 1; command && arg < command->args.size(); ++arg) {
      if (command->args[arg].kind == oper::CommandArg::Kind::key) add_own_write(op, i, arg, writes);
    }
  }
  return writes;
}

OwnWrites list_own_writes(const ActorRoles& roles, const sim::SystemView& view) {
  OwnWrites all;
  for (const sim::ActorId id : roles.operators) {
    for (auto& [key, write] : list_own_writes(get_operator(view, id))) {
      all[key].values.merge(write.values);
      all[key].replaces_value |= write.replaces_value;
      all[key].is_unknown |= write.is_unknown;
    }
  }
  return all;
}

}  // namespace slotlab::properties
