// Reads 'faults': the kind, targets, budget and step window of each fault.
#include <fmt/format.h>

#include "models/scenario/fault_correction.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/load_parts.h"
#include "models/scenario/server_options.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

namespace {

std::vector<std::string> operator_names(const Scenario& scenario) {
  return map_to_vector(scenario.operators, [](const OperatorSpec& op) { return op.name.value; });
}

// Rejects a key that belongs to other kinds of fault than `kind`, which is empty if there is none.
void reject_keys_of_other_faults(const MapReader& map, std::string_view kind) {
  for (std::size_t i = 0; i < map.size(); ++i) {
    const std::vector<std::string> kinds = list_faults_with_key(to_lower(map.key(i).text));
    if (kinds.empty() || contains(kinds, kind)) continue;
    map.fail_at_key(i, fmt::format("a fault: {} applies only to a fault with the key {}",
                                   quote_input(map.key(i).text), format_alternatives(kinds)));
  }
}

// Exactly one key of the map must name a fault kind.
const FaultSyntax& read_kind(const Value& value) {
  const MapReader map = value.open_map();
  const FaultSyntax* found = nullptr;
  std::vector<std::string> keys;
  for (const FaultSyntax& syntax : fault_syntax_table()) {
    keys.emplace_back(syntax.key);
    const auto entry = map.find(keys.back());
    if (entry && found != nullptr) {
      entry->fail(fmt::format("a fault cannot be both '{}' and '{}'; list them separately",
                              found->key, syntax.key));
    }
    if (entry) found = &syntax;
  }
  std::string hint;
  for (std::size_t i = 0; i < map.size() && hint.empty() && found == nullptr; ++i) {
    const std::string key = to_lower(map.key(i).text);
    if (list_faults_with_key(key).empty()) hint = did_you_mean(key, keys);
  }
  if (hint.empty()) reject_keys_of_other_faults(map, found == nullptr ? "" : found->key);
  if (found != nullptr) return *found;
  value.fail(fmt::format("a fault: expected one of {}, found {}{}", format_alternatives(keys),
                         value.found(), hint));
}

std::vector<std::string> allowed_fault_keys(const FaultSyntax& syntax) {
  std::vector<std::string> keys = {std::string(syntax.key), std::string(syntax.recovery_key)};
  append_range(keys, syntax.option_keys);
  std::erase(keys, "");
  keys.insert(keys.end(), {"max", "between-steps", "after-step", "before-step", "other-windows"});
  return keys;
}

bool is_any(const Value& value) { return value.is_scalar() && value.text() == "any"; }

void read_targets(const Value& value, const std::vector<std::string>& names,
                  const std::string& noun, FaultSpec& fault) {
  const std::size_t before = fault.actors.size();
  for (const Value& item : value.list_or_one(value.label())) {
    const std::string error =
        add_fault_target({item.text("the name of a " + noun), item.at()}, names, noun, fault);
    if (!error.empty()) item.fail(item.label() + ": " + error);
  }
  if (fault.actors.size() == before) value.expected("at least one " + noun);
}

void read_partition(const Value& value, const Scenario& scenario, FaultSpec& fault) {
  std::vector<std::string> names = scenario.node_names();
  append_range(names, operator_names(scenario));
  fault.any = is_any(value);
  if (fault.any && scenario.nodes.size() < 2) {
    value.fail(fmt::format("'{}: any' needs two nodes", fault_syntax(fault.kind).key));
  }
  if (fault.any) return;
  const std::string expected = "a pair such as [A, B] or [[A, A1], B], or 'any'";
  if (!value.is_list()) value.expected(expected);
  const std::vector<Value> sides = value.list(value.label());
  if (sides.size() != 2) value.expected(expected);
  read_targets(sides[0], names, "node or operator", fault);
  fault.first_side_size = fault.actors.size();
  read_targets(sides[1], names, "node or operator", fault);
}

struct StepLocation {
  const OperatorSpec* op = nullptr;
  std::size_t step = 0;
};

StepLocation find_step(const Value& value, const Scenario& scenario, Sourced<std::string>& label) {
  label = {.value = value.text("the name of a step"), .at = value.at()};
  std::vector<std::string> labels;
  for (const OperatorSpec& op : scenario.operators) {
    for (std::size_t i = 0; i < op.steps.size(); ++i) {
      if (op.steps[i].label == label) return {&op, i};
      labels.push_back(op.steps[i].label.value);
    }
  }
  if (labels.empty()) value.fail(value.label() + ": the scenario has no operator with steps");
  value.fail(value.label() + ": " + format_unknown("step", label.value, labels));
}

std::optional<WindowSpec> read_window(const MapReader& map, const Scenario& scenario) {
  std::optional<Value> after = map.find("after-step");
  std::optional<Value> before = map.find("before-step");
  if (const auto between = map.find("between-steps")) {
    if (after || before)
      between->fail("'between-steps' cannot be combined with 'after-step' or 'before-step'");
    const std::vector<Value> pair = between->list("'between-steps'");
    if (pair.size() != 2) between->expected("two steps such as [5, 4]");
    after = pair[0];
    before = pair[1];
  }
  if (!after && !before) return std::nullopt;
  WindowSpec window;
  StepLocation first, last;
  if (after) first = find_step(*after, scenario, window.after.emplace());
  if (before) last = find_step(*before, scenario, window.before.emplace());
  if (after && before && first.op != last.op) {
    before->fail("the two steps belong to different operators");
  }
  if (after && before && first.step >= last.step) {
    before->fail(fmt::format("step {} does not come after step {}",
                             quote_input(window.before->value), quote_input(window.after->value)));
  }
  window.operator_name = (after ? first : last).op->name.value;
  return window;
}

std::optional<WindowSpec> read_windows(const MapReader& map, const Scenario& scenario) {
  std::optional<WindowSpec> window = read_window(map, scenario);
  const auto others = map.find("other-windows");
  if (!others) return window;
  if (!window)
    others->fail("'other-windows' requires 'between-steps', 'after-step' or 'before-step'");
  for (const Value& item : others->list("a window")) {
    const auto other =
        read_window(item.map({"between-steps", "after-step", "before-step"}), scenario);
    if (!other || other->operator_name != window->operator_name)
      item.expected("steps of the operator " + quote_input(window->operator_name));
    window->others.push_back(*other);
  }
  return window;
}

void read_fault_options(const MapReader& map, const FaultSyntax& syntax, const Scenario& scenario,
                        FaultSpec& fault) {
  const Value value = map.require(std::string(syntax.key));
  std::vector<std::string> operators = operator_names(scenario);
  if (syntax.target_kind == FaultSyntax::TargetKind::callers &&
      !scenario.clients.sessions.empty()) {
    operators.emplace_back("clients");
  }
  if (syntax.targets_pairs()) {
    read_partition(value, scenario, fault);
  } else if (syntax.targets_operators() && operators.empty()) {
    value.fail(value.label() + ": the scenario has no operator");
  } else if (fault.any = is_any(value); !fault.any) {
    read_targets(value, syntax.targets_operators() ? operators : scenario.node_names(),
                 syntax.targets_operators() ? "operator" : "node", fault);
  }
  if (const std::string missing = describe_missing_replica(scenario, fault); !missing.empty())
    value.fail(value.label() + ": " + missing);
  const char* const recovery = fault.recovers ? "anytime" : "never";
  if (const auto when =
          syntax.recovery_key.empty() ? std::nullopt : map.find(syntax.recovery_key, recovery))
    fault.recovers = when->choice({"anytime", "never"}) == 0;
  map.read_flag("symmetric", fault.symmetric);
  map.read_flag("power-loss", fault.power_loss);
  if (const auto ms = map.find("max-delay-ms", std::to_string(fault.max_delay.us / 1000)))
    fault.max_delay = sim::milliseconds(ms->number(1, 86400000));
  if (const auto binary = map.find("restart-binary")) {
    if (!fault.recovers) binary->fail("'restart-binary' cannot be combined with 'restart: never'");
    fault.restart_binary = read_binary_name(*binary);
  }
}

FaultSpec read_fault_item(const Value& item, const Scenario& scenario) {
  FaultSpec fault;
  const FaultSyntax& syntax = read_kind(item);
  fault.kind = syntax.kind;
  const MapReader map = item.map(allowed_fault_keys(syntax)).with_defaults("fault");
  read_fault_options(map, syntax, scenario, fault);
  map.read_number("max", 1, 254, fault.max_count);
  fault.window = read_windows(map, scenario);
  return fault;
}

bool is_valid_fault(const std::string& yaml, const Scenario& scenario) {
  try {
    const Tree tree = parse_tree(yaml, scenario.file);
    read_fault_item(Value(tree, tree.at, scenario.file, "a fault"), scenario);
    return true;
  } catch (const InputError&) {
    return false;
  }
}

}  // namespace

std::vector<FaultSpec> read_faults(const MapReader& top, const Scenario& scenario) {
  std::vector<FaultSpec> faults;
  const auto value = top.find("faults");
  if (!value) return faults;
  for (const Value& item : value->list("a fault")) {
    if (faults.size() >= 100) item.fail("more than 100 faults");
    try {
      faults.push_back(read_fault_item(item, scenario));
    } catch (const InputError&) {
      for (const std::string& form : list_fault_corrections(item.tree(), scenario)) {
        if (is_valid_fault(form, scenario))
          item.fail(fmt::format("a fault: unknown form; did you mean '{}'?", form));
      }
      throw;
    }
  }
  return faults;
}

}  // namespace slotlab::scenario
