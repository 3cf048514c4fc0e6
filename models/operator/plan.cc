#include "models/operator/plan.h"

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::oper {

CommandArg slot_arg(protocol::Slot slot) { return {CommandArg::Kind::slot, std::to_string(slot)}; }
CommandArg key_arg(std::string key) { return {CommandArg::Kind::key, std::move(key)}; }
CommandArg id_arg(std::string node) { return {CommandArg::Kind::node_id, std::move(node)}; }
CommandArg address_arg(std::string node) {
  return {CommandArg::Kind::node_address, std::move(node)};
}

PlanStep make_command_step(std::string to, std::vector<CommandArg> args) {
  PlanStep step;
  step.to.value = std::move(to);
  PlanCommand& command = step.send.emplace();
  command.command_text.value = format_args(args);
  for (const CommandArg& arg : args) {
    std::optional<protocol::Slot> slot;
    if (arg.kind == CommandArg::Kind::slot) slot = protocol::parse_slot(arg.text);
    if (arg.kind == CommandArg::Kind::key) slot = protocol::key_slot(arg.text);
    if (slot) command.slots.push_back({*slot, *slot});
  }
  command.args = std::move(args);
  return step;
}

PlanStep make_setslot_step(std::string to, protocol::Slot slot, std::string action,
                           std::string peer) {
  std::vector<CommandArg> args = {"CLUSTER", "SETSLOT", slot_arg(slot), std::move(action)};
  if (!peer.empty()) args.push_back(id_arg(std::move(peer)));
  return make_command_step(std::move(to), std::move(args));
}

PlanStep make_migrate_step(protocol::Slot slot, std::string from, std::string to, bool replace) {
  PlanStep step;
  step.to.value = std::move(from);
  step.move = {.slot = {slot}, .from = step.to, .to = {std::move(to)}, .replace = replace};
  return step;
}

PlanStep make_atomic_start(bool is_redis, const std::vector<protocol::SlotRange>& ranges,
                           const std::string& from, const std::string& to) {
  std::vector<CommandArg> args = {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"};
  if (is_redis) args = {"CLUSTER", "MIGRATION", "IMPORT"};
  for (const protocol::SlotRange& range : ranges)
    args.insert(args.end(), {slot_arg(range.first), slot_arg(range.last)});
  if (!is_redis) args.insert(args.end(), {"NODE", id_arg(to)});
  PlanStep step = make_command_step(is_redis ? to : from, std::move(args));
  step.send->slots = ranges;
  return step;
}

std::vector<Condition> list_conditions(const PlanStep& step) {
  std::vector<Condition> conditions = step.expect;
  if (step.until) conditions.push_back(*step.until);
  if (step.only_if) conditions.push_back(step.only_if->condition);
  return conditions;
}

void number_steps(Plan& plan) {
  for (std::size_t i = 0; i < plan.size(); ++i) {
    plan[i].label.value = std::to_string(i + 1);
    plan[i].repeats.reset();
  }
}

std::vector<CommandArg> make_getkeys_args(const MigrateKeys& move) {
  return {"CLUSTER", "GETKEYSINSLOT", slot_arg(move.slot.value), std::to_string(move.batch)};
}

std::vector<CommandArg> make_migrate_args(const MigrateKeys& move,
                                          const std::vector<std::string>& keys,
                                          const std::vector<std::string>& options) {
  std::vector<CommandArg> args = {"MIGRATE", address_arg(move.to.value), "", "0",
                                  std::to_string(move.timeout_ms)};
  if (move.replace) args.emplace_back("REPLACE");
  args.insert(args.end(), options.begin(), options.end());
  args.emplace_back("KEYS");
  for (const std::string& key : keys) args.push_back(key_arg(key));
  return args;
}

std::string format_args(const std::vector<CommandArg>& args) {
  std::vector<std::string> tokens;
  for (const CommandArg& arg : args) {
    const std::string& text = arg.text;
    const bool needs_quotes = text.empty() || text.front() == '"' || text.front() == '\'' ||
                              text.find_first_of(" \t\n") != std::string::npos;
    const char quote = text.find('"') == std::string::npos ? '"' : '\'';
    tokens.push_back(needs_quotes ? quote + text + quote : text);
  }
  return join_with_spaces(tokens);
}

}  // namespace slotlab::oper
