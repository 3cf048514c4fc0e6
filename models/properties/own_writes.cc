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

// Does nothing unless `option` of SET gives a TTL.
void add_ttl(std::string_view option, std::string_view number, OwnWrite& write) {
  constexpr std::int64_t kLongestRunSeconds = 600;  // A longer TTL does not end in a timed run.
  const std::string unit = to_upper(option);
  if (!unit.starts_with("EX") && !unit.starts_with("PX")) return;
  write.has_ttl = true;
  const std::int64_t seconds =
      read_number<std::int64_t>(number).value_or(0) / (unit == "PX" ? 1000 : 1);
  if (seconds <= kLongestRunSeconds || unit.ends_with("AT")) write.values.insert(std::nullopt);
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
    for (std::size_t i = 3; has_options && i + 1 < args.size(); ++i)
      add_ttl(args[i].text, args[i + 1].text, writes[key]);
  } else if (sends_one_of(step, {"DEL", "UNLINK", "GETDEL"})) {
    if (!concerns_copy(op.plan(), index, key)) writes[key].values.insert(std::nullopt);
  } else if (sends_one_of(step, {"EXPIRE", "PEXPIRE"}) && args.size() > 2) {
    if (!concerns_copy(op.plan(), index, key))
      add_ttl(sends_one_of(step, {"EXPIRE"}) ? "EX" : "PX", args[2].text, writes[key]);
  } else if (sends_one_of(step, {"APPEND", "COPY", "DECR", "DECRBY", "GETSET", "INCR", "INCRBY",
                                 "MSETNX", "RENAME", "RENAMENX", "SETNX"})) {
    if (arg == 1 && sends_one_of(step, {"RENAME", "RENAMENX"}))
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
      all[key].has_ttl |= write.has_ttl;
    }
  }
  return all;
}

OwnWrites list_executed_writes(const ActorRoles& roles, const sim::SystemView& view) {
  OwnWrites writes = list_own_writes(roles, view);
  for (auto& [key, write] : writes) {
    const bool is_intended = write.values.erase(std::nullopt) > 0 || write.has_ttl;
    for (const sim::ActorId id : roles.nodes) {
      if (is_intended && node_state(view, id).removed_keys.contains(key))
        write.values.insert(std::nullopt);
    }
  }
  std::erase_if(writes, [](const auto& each) {
    return each.second.values.empty() && !each.second.is_unknown;
  });
  return writes;
}

}  // namespace slotlab::properties
