// Reads 'operator' and 'operators': explicit steps or a modelled tool.
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "models/scenario/command_parser.h"
#include "models/scenario/load_parts.h"
#include "models/scenario/ranges.h"
#include "models/scenario/short_forms.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

namespace {

void read_error_policy(const MapReader& map, oper::ErrorPolicy& error_policy) {
  map.read_choice("on-error", {"stop", "continue", "retry"}, error_policy.on_error);
  map.read_choice("on-no-reply", {"wait", "stop", "skip", "retry"}, error_policy.on_no_reply);
  if (const auto value = map.find("retries", format_limit(error_policy.max_retries))) {
    error_policy.max_retries = read_attempt_limit(*value, 254);
  }
}

std::string read_label(const Value& value) {
  const std::string label = value.text("a number or a short name");
  const std::string name = label.substr(0, label.rfind(" ("));  // Repeating a step adds a suffix.
  if (std::ranges::count(name, false, is_utf8_continuation) > 24 ||
      label.size() > name.size() + 64) {
    value.expected("a number or a name of at most 24 characters");
  }
  return label;
}

oper::PlanStep read_send(const MapReader& map, const Value& send,
                         const std::vector<std::string>& nodes) {
  oper::PlanStep step;
  for (const char* key : {"from", "replace", "batch"}) {
    const auto value = map.find(key);
    if (value) value->fail(fmt::format("'{}' requires a step with 'migrate-keys'", key));
  }
  step.to = read_reference(map.require("to"), nodes, "node");
  step.send = parse_command(send, nodes);
  return step;
}

oper::PlanStep read_migrate_keys(const MapReader& map, const Value& slot,
                                 const std::vector<std::string>& nodes, std::uint16_t batch) {
  oper::PlanStep step;
  oper::MigrateKeys& move = step.move.emplace();
  move.batch = batch;
  move.slot = {.value = static_cast<protocol::Slot>(slot.number(0, protocol::kSlots - 1)),
               .at = slot.at()};
  slot.text();  // For the schema: read_ranged_step() also accepts a range.
  move.from = read_reference(map.require("from"), nodes, "node");
  move.to = read_reference(map.require("to"), nodes, "node");
  if (move.from == move.to) map.require("to").fail("keys cannot move from a node to itself");
  map.with_defaults("step").read_flag("replace", move.replace);
  map.read_number("batch", 1, 1000, move.batch);
  step.to = move.from;
  return step;
}

const char* const kConditions =
    "a condition such as 'is 0', 'contains TEXT', 'succeeded', 'failing A', 'master B', 'owner 7 "
    "B' or 'migration 7 running'; see \"Conditions\" in docs/reference/scenario-format.md";

// Refuses a state of an atomic migration that the reply to `step` never has.
void check_migration_states(const Value& value, const oper::Condition& condition,
                            const oper::PlanStep& step) {
  if (condition.test != oper::Condition::Test::migration) return;
  const std::string command = step.send ? oper::format_args(step.send->args) : "";
  std::vector<std::string> states = oper::list_final_states(command);
  if (states.empty()) {
    value.fail(
        "this condition requires the reply to CLUSTER MIGRATION STATUS or CLUSTER "
        "GETSLOTMIGRATIONS");
  }
  states.emplace_back("running");
  for (const std::string_view state : split_whitespace(condition.text)) {
    if (state == "or" || contains(states, state)) continue;
    value.fail(fmt::format("{} never reports the state '{}'; expected {}", printable(command),
                           state, format_alternatives(states)));
  }
}

// Reads the label of an earlier step and a condition, such as "count is not 0". Labels may contain
// spaces, so the longest match wins.
oper::OnlyIf read_if(const Value& value, const oper::Plan& earlier) {
  const std::string text = value.text("the name of an earlier step and a condition");
  const oper::PlanStep* match = nullptr;
  for (const oper::PlanStep& step : earlier) {
    const std::string& label = step.label.value;
    const bool is_prefix = text == label || text.starts_with(label + " ");
    if (is_prefix && (match == nullptr || label.size() > match->label.value.size())) match = &step;
  }
  if (match == nullptr) {
    value.fail(
        fmt::format("'if': {} does not begin with the name of an earlier step", quote_input(text)));
  }
  const std::size_t after = std::min(match->label.value.size() + 1, text.size());
  const auto condition = oper::parse_condition(std::string_view(text).substr(after));
  if (!condition) {
    value.fail(
        fmt::format("'if': after {} expected {}", quote_input(match->label.value), kConditions));
  }
  check_migration_states(value, *condition, *match);
  return {.step = {.value = match->label.value, .at = value.at()}, .condition = *condition};
}

// Reads a condition of `key`, which is "until" or "expect".
oper::Condition read_reply_condition(const Value& value, const char* key,
                                     const oper::PlanStep& step) {
  if (step.move) value.fail(fmt::format("'{}' requires a step with 'send'", key));
  const auto condition = oper::parse_condition(value.text("a condition"));
  if (!condition) value.expected(kConditions);
  if (condition->test == oper::Condition::Test::failed ||
      condition->test == oper::Condition::Test::succeeded) {
    value.fail(fmt::format(
        "'{}': expected a condition on the reply text; use 'on-error' to handle errors", key));
  }
  if (condition->tests_view() &&
      !equals_ignore_case(oper::format_args(step.send->args), "CLUSTER NODES")) {
    value.fail(fmt::format("'{}': this condition requires 'send: CLUSTER NODES'", key));
  }
  check_migration_states(value, *condition, step);
  return *condition;
}

void read_reply_checks(const MapReader& map, oper::PlanStep& step) {
  if (const auto until = map.find("until"))
    step.until = read_reply_condition(*until, "until", step);
  if (const auto expect = map.find("expect")) {
    for (const Value& item : expect->list_or_one("a condition")) {
      step.expect.push_back(read_reply_condition(item, "expect", step));
    }
  }
  if (const auto prefixes = map.find("ignore-errors")) {
    for (const Value& item : prefixes->list_or_one("the start of an error")) {
      step.ignored_errors.push_back(item.text("the start of an error"));
    }
  }
}

void check_condition_nodes(const Value& value, const oper::PlanStep& step,
                           const std::vector<std::string>& nodes) {
  for (const oper::Condition& condition : oper::list_conditions(step)) {
    for (const std::string& node : condition.nodes) {
      if (node.empty() || contains(nodes, node)) continue;
      value.fail(fmt::format("unknown node {} in a condition; expected {}{}", quote_input(node),
                             format_alternatives(nodes), did_you_mean(node, nodes)));
    }
  }
}

// check_waits() validates the reference after all operators have been read.
std::optional<Sourced<std::string>> read_wait_for(const MapReader& map) {
  const auto value = map.find("wait-for");
  if (!value) return std::nullopt;
  return Sourced<std::string>{.value = value->text("another operator or one of its steps"),
                              .at = value->at()};
}

// What an operator states for all its steps.
struct StepDefaults {
  oper::ErrorPolicy error_policy = {};
  std::uint16_t batch = oper::kDefaultBatch;
};

oper::PlanStep read_step(const Value& value, const std::vector<std::string>& nodes,
                         const StepDefaults& defaults, const oper::Plan& earlier) {
  const MapReader map =
      value.map({"step", "to", "send", "migrate-keys", "from", "replace", "on-error", "on-no-reply",
                 "retries", "if", "until", "wait-for", "expect", "ignore-errors", "batch"});
  const auto send = map.find("send");
  const auto move = map.find("migrate-keys");
  if (send.has_value() == move.has_value()) {
    value.fail("a step: expected either 'send' or 'migrate-keys'");
  }
  oper::PlanStep step =
      send ? read_send(map, *send, nodes) : read_migrate_keys(map, *move, nodes, defaults.batch);
  const Value label = map.require("step");
  step.label = {.value = read_label(label), .at = label.at()};
  const std::size_t suffix = step.label.value.find(" (");  // A file says "step: 4 (slot 99)".
  if (suffix != std::string::npos) step.repeats = step.label.value.substr(0, suffix);
  step.error_policy = defaults.error_policy;
  read_error_policy(map, step.error_policy);
  if (const auto only_if = map.find("if")) step.only_if = read_if(*only_if, earlier);
  read_reply_checks(map, step);
  check_condition_nodes(value, step, nodes);
  step.wait_for = read_wait_for(map);
  return step;
}

// Also accepts a range of slots in 'migrate-keys' and in CLUSTER SETSLOT.
oper::PlanStep read_ranged_step(const Value& value, const std::vector<std::string>& nodes,
                                const StepDefaults& defaults, const oper::Plan& earlier) {
  const std::optional<RangedStep> ranged = find_step_range(value.tree());
  if (!ranged) return read_step(value, nodes, defaults, earlier);
  oper::PlanStep step = read_step(value.replace_with(ranged->first), nodes, defaults, earlier);
  step.range = ranged->slots;
  if (step.send) step.send->command_text.value = ranged->text;
  return step;
}

// Reads a tool and its version, such as "reshard 7.0".
void read_tool_name(const Value& value, ToolSpec& tool) {
  std::vector<std::string> names;
  std::vector<std::pair<oper::ToolKind, oper::ToolVersion>> tools;
  for (std::size_t k = 0; k < std::size(oper::kToolKindNames); ++k) {
    const auto kind = static_cast<oper::ToolKind>(k);
    const bool can_be_atomic = kind == oper::ToolKind::reshard || kind == oper::ToolKind::rebalance;
    for (std::size_t v = 0; v < std::size(oper::kToolVersionNames); ++v) {
      const auto version = static_cast<oper::ToolVersion>(v);
      if (oper::is_atomic(version) && !can_be_atomic) continue;
      if (kind == oper::ToolKind::resume && version != ToolSpec().version) continue;
      names.push_back(oper::format_tool_name({kind, version}));
      tools.emplace_back(kind, version);
    }
  }
  std::tie(tool.kind, tool.version) = tools[value.choice(names)];
}

// Fails if any of `keys` is present.
void reject_keys(const MapReader& map, std::initializer_list<const char*> keys,
                 const char* reason) {
  for (const char* key : keys) {
    if (const auto option = map.find(key)) option->fail(fmt::format("'{}': {}", key, reason));
  }
}

// A tool that selects slots may pick any of them, but an anchor slot must never move.
void check_selectable_slots(const Value& tool, const Scenario& scenario) {
  if (std::ranges::none_of(scenario.nodes, &NodeSpec::anchor)) return;
  tool.fail(
      "this tool selects slots and could move an anchor slot; remove 'anchor' from the cluster");
}

void read_rebalance(const MapReader& map, const Scenario& scenario, ToolSpec& tool) {
  reject_keys(map, {"slot", "slots", "from", "to"},
              "not allowed; rebalance selects the slots and nodes");
  const MapReader weights = map.open_map_or_empty("weights");
  for (std::size_t i = 0; i < weights.size(); ++i) {
    read_name(weights, i);  // rejects a malformed name
    const std::string node = read_node_key(weights, i, scenario).value;
    tool.weights.emplace_back(
        node, static_cast<std::uint16_t>(weights.item(i).number(0, protocol::kSlots)));
  }
  map.read_number("threshold", 0, 100, tool.threshold);
  map.read_flag("use-empty-masters", tool.use_empty_masters);
}

// Reads a reshard of `slots: N` from one or more source nodes.
void read_multi_slot_reshard(const MapReader& map, const Value& slots, const Scenario& scenario,
                             ToolSpec& tool) {
  const std::vector<std::string> nodes = scenario.node_names();
  if (tool.kind != oper::ToolKind::reshard) slots.fail("'slots' applies only to the reshard tool");
  reject_keys(map, {"slot"}, "expected either 'slot' or 'slots'");
  tool.to = read_reference(map.require("to"), nodes, "node");
  for (const Value& each : map.require("from").list_or_one("a node")) {
    const Sourced<std::string> source = read_reference(each, nodes, "node");
    if (source == tool.to) each.fail("slots cannot move from a node to itself");
    if (contains(tool.sources, source)) each.fail(quote_input(source.value) + " is given twice");
    tool.sources.push_back(source);
  }
  if (tool.sources.empty()) map.require("from").expected("at least one node");
  tool.count = read_slot_count(slots, scenario, tool.sources);
}

ToolSpec read_tool(const MapReader& map, const Value& name, const Scenario& scenario) {
  const std::vector<std::string> nodes = scenario.node_names();
  ToolSpec tool;
  read_tool_name(name, tool);
  if (oper::is_atomic(tool.version)) reject_keys(map, {"replace"}, "this tool sends no MIGRATE");
  if (tool.kind == oper::ToolKind::resume)
    reject_keys(map, {"replace"}, "resume always keeps the source's value");
  map.read_flag("replace", tool.replace);
  if (!tool.is_recovery())
    reject_keys(map, {"with-unreachable-masters"}, "applies only to the fix tool and to resume");
  map.read_flag("with-unreachable-masters", tool.unreachable_masters);
  if (tool.kind != oper::ToolKind::fix) {
    reject_keys(map, {"search-multiple-owners"}, "applies only to the fix tool");
  } else if (tool.version == oper::ToolVersion::redis_trib_3_0) {
    reject_keys(map, {"search-multiple-owners"}, "redis-trib 3.0 has no such option");
  }
  if (tool.kind == oper::ToolKind::rebalance) {
    read_rebalance(map, scenario, tool);
    check_selectable_slots(name, scenario);
    return tool;
  }
  reject_keys(map, {"weights", "threshold", "use-empty-masters"},
              "applies only to the rebalance tool");
  if (const auto slots = map.find("slots")) {
    read_multi_slot_reshard(map, *slots, scenario, tool);
    check_selectable_slots(name, scenario);
    return tool;
  }
  tool.finds_slots = tool.is_recovery() && !map.find("slot");
  if (!tool.finds_slots) {
    const Value slot = map.require("slot");
    tool.slot = {static_cast<protocol::Slot>(slot.number(0, protocol::kSlots - 1)), slot.at()};
  }
  if (tool.kind == oper::ToolKind::fix) {
    reject_keys(map, {"from", "to"}, "not allowed; fix selects the source and target");
    map.read_flag("search-multiple-owners", tool.search_multiple_owners);
    return tool;
  }
  if (tool.finds_slots) {
    if (!map.find("wait-for"))
      name.fail("resume needs 'wait-for', or else 'slot', 'from' and 'to'");
    reject_keys(map, {"from", "to"},
                "requires 'slot'; without it, resume has the moves of the other operators");
    return tool;
  }
  tool.from = read_reference(map.require("from"), nodes, "node");
  tool.to = read_reference(map.require("to"), nodes, "node");
  if (tool.from == tool.to) map.require("to").fail("a slot cannot move from a node to itself");
  return tool;
}

const std::vector<std::string> kOperatorKeys = {"steps",
                                                "may-abort",
                                                "fair",
                                                "on-error",
                                                "on-no-reply",
                                                "retries",
                                                "tool",
                                                "slot",
                                                "slots",
                                                "from",
                                                "to",
                                                "replace",
                                                "with-unreachable-masters",
                                                "search-multiple-owners",
                                                "weights",
                                                "threshold",
                                                "use-empty-masters",
                                                "wait-for",
                                                "migrate",
                                                "batch"};

OperatorSpec read_operator(const Value& value, Sourced<std::string> name, const Scenario& scenario,
                           const MapReader& top) {
  const std::vector<std::string> nodes = scenario.node_names();
  OperatorSpec out;
  out.name = std::move(name);
  const MapReader map = value.map(kOperatorKeys).with_defaults("operator");
  out.wait_for = read_wait_for(map);
  map.read_flag("may-abort", out.may_abort);
  out.fair = !top.find("check") && !top.find("script");
  map.read_flag("fair", out.fair);
  StepDefaults defaults{.batch = select_default_batch(top)};
  map.read_number("batch", 1, 1000, defaults.batch);
  if (const auto tool = map.find("tool")) {
    reject_keys(map, {"steps", "migrate", "on-error", "on-no-reply", "retries"},
                "not allowed; a tool defines its own steps and error handling");
    out.tool = read_tool(map, *tool, scenario);
    out.tool->batch = defaults.batch;
    return out;
  }
  reject_keys(map,
              {"slot", "replace", "with-unreachable-masters", "search-multiple-owners", "weights",
               "threshold", "use-empty-masters"},
              "requires 'tool'");
  read_error_policy(map, defaults.error_policy);
  if (map.find("migrate")) {
    reject_keys(map, {"steps", "slots"}, "not allowed; 'migrate' runs the documented steps");
    std::tie(out.steps, out.slots) = read_migration(map, scenario);
    for (oper::PlanStep& step : out.steps) {
      step.error_policy = defaults.error_policy;
      if (step.move) step.move->batch = defaults.batch;
    }
    return out;
  }
  reject_keys(map, {"from", "to"}, "requires 'tool' or 'migrate'");
  const Value steps = map.require("steps");
  for (const Value& item : steps.list("a step")) {
    if (out.steps.size() >= kMaxSteps) item.fail(fmt::format("more than {} steps", kMaxSteps));
    out.steps.push_back(read_ranged_step(item, nodes, defaults, out.steps));
  }
  if (out.steps.empty()) steps.expected("at least one step");
  const auto slots = map.find("slots");
  if (!slots) return out;
  const protocol::SlotRanges ranges = read_slot_list(*slots);
  const std::string obstacle = describe_obstacle_to_repeating(scenario, out.steps, ranges);
  if (!obstacle.empty()) slots->fail("'slots': " + obstacle);
  return repeat_for_slots(scenario, std::move(out), ranges);
}

// The labels of 'migrate' are not the user's choice. If they are taken, they become "4 (NAME)".
void qualify_migration_labels(const MapReader& map, std::vector<OperatorSpec>& operators) {
  for (std::size_t i = operators.size(); i-- > 0;) {
    const auto is_taken = [&](const oper::PlanStep& step) {
      return std::ranges::any_of(operators, [&](const OperatorSpec& other) {
        return &other != &operators[i] && contains(other.steps, step.label, &oper::PlanStep::label);
      });
    };
    const bool is_migration = contains(map.item(i).tree().keys, "migrate", &Key::text);
    if (!is_migration || std::ranges::none_of(operators[i].steps, is_taken)) continue;
    for (oper::PlanStep& step : operators[i].steps) qualify_label(step, operators[i].name.value);
  }
}

// Faults refer to steps by label only, so labels must be unique across operators.
void check_labels(const std::string& file, const oper::Plan& all_steps) {
  std::set<std::string> seen;
  for (const oper::PlanStep& step : all_steps) {
    if (seen.insert(step.label.value).second) continue;
    throw InputError(file, step.label.at, "duplicate step label " + quote_input(step.label.value));
  }
}

// 'wait-for' must refer to another operator; an operator that waited for itself could deadlock.
void check_waits(const std::string& file, const std::vector<OperatorSpec>& operators) {
  for (const OperatorSpec& op : operators) {
    const auto check = [&](const std::optional<Sourced<std::string>>& wait_for) {
      if (!wait_for) return;
      std::vector<std::string> others;
      for (const OperatorSpec& other : operators) {
        if (other.name == op.name) continue;
        others.push_back(other.name.value);
        for (const oper::PlanStep& step : other.steps) others.push_back(step.label.value);
      }
      if (contains(others, wait_for->value)) return;
      throw InputError(
          file, wait_for->at,
          others.empty() ? "'wait-for': there is no other operator"
                         : fmt::format("'wait-for': expected another operator or one of its steps: "
                                       "{}, found {}",
                                       format_alternatives(others), quote_input(wait_for->value)));
    };
    check(op.wait_for);
    for (const oper::PlanStep& step : op.steps) check(step.wait_for);
  }
}

bool is_cluster_command(const oper::PlanStep& step, const char* subcommand) {
  return step.send && step.send->args.size() > 1 &&
         equals_ignore_case(step.send->args[0].text, "CLUSTER") &&
         to_upper(step.send->args[1].text).starts_with(subcommand);
}

// SETSLOT on an unassigned slot is usually a typo, and the resulting violation could match the
// expectation by accident. Single quotes around the slot skip this check.
void check_setslots(const Scenario& scenario, const oper::Plan& all_steps) {
  // The scenario has no operators yet, so these are the slots of 'cluster' and 'views'.
  std::vector<protocol::SlotRange> declared = named_slots(scenario);
  for (const oper::PlanStep& step : all_steps) {
    if (is_cluster_command(step, "ADDSLOTS")) append_range(declared, step.send->slots);
  }
  for (const oper::PlanStep& step : all_steps) {
    if (!is_cluster_command(step, "SETSLOT")) continue;
    const protocol::SlotRanges named = step.range ? std::vector{*step.range} : step.send->slots;
    for (const protocol::SlotRange& slot : protocol::subtract_ranges(named, declared)) {
      throw InputError(
          scenario.file, step.send->command_text.at,
          fmt::format("slot {0} is unassigned: no node has it in its 'slots', and no "
                      "step adds it; if this is intended, write '{0}' in single quotes",
                      slot.first));
    }
  }
}

}  // namespace

std::optional<std::uint32_t> read_number_or(const Value& value, std::uint32_t max,
                                            const std::string& token) {
  const std::string text = value.is_scalar() ? value.text() : std::string();
  if (text == token) return std::nullopt;
  if (text.empty() || text.find_first_not_of("-0123456789") != std::string::npos) {
    value.expected(fmt::format("an integer from 1 to {}, or {}", max, quote_input(token)));
  }
  return static_cast<std::uint32_t>(value.number(1, max));
}

std::uint8_t read_attempt_limit(const Value& value, std::uint8_t max) {
  return static_cast<std::uint8_t>(read_number_or(value, max, "unlimited").value_or(0));
}

std::string format_limit(std::uint32_t limit) {
  return limit == 0 ? "unlimited" : std::to_string(limit);
}

std::vector<OperatorSpec> read_operators(const MapReader& top, const Scenario& scenario) {
  const auto one = top.find("operator");
  const auto several = top.find("operators");
  if (one && several) several->fail("give either 'operator' or 'operators', not both");
  std::vector<OperatorSpec> operators;
  if (one) {
    operators.push_back(read_operator(*one, {"operator", one->at()}, scenario, top));
  } else if (several) {
    const MapReader map = several->open_map();
    if (map.size() == 0) several->expected("at least one operator");
    if (map.size() > kMaxOperators)
      several->fail(fmt::format("more than {} operators", kMaxOperators));
    Scenario known = scenario;  // A migration does not inform the nodes that become replicas.
    for (std::size_t i = 0; i < map.size(); ++i)
      known.operators.push_back(read_operator(map.item(i), read_name(map, i), known, top));
    operators = std::move(known.operators);
    qualify_migration_labels(map, operators);
  }
  for (const OperatorSpec& op : operators) {
    if (scenario.node(op.name.value) != nullptr) {
      throw InputError(scenario.file, op.name.at,
                       quote_input(op.name.value) + " is both a node and an operator");
    }
  }
  oper::Plan all_steps;
  for (const OperatorSpec& op : operators) append_range(all_steps, op.steps);
  check_labels(scenario.file, all_steps);
  check_waits(scenario.file, operators);
  check_setslots(scenario, all_steps);
  return operators;
}

}  // namespace slotlab::scenario
