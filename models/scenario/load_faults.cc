// Reads 'faults': the kind, targets, budget and step window of each fault.
#include <fmt/format.h>

#include <algorithm>

#include "models/scenario/aliases.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/load_parts.h"

namespace slotlab::scenario {

namespace {

std::vector<std::string> operator_names(const Scenario& scenario) {
  std::vector<std::string> names;
  for (const OperatorSpec& op : scenario.operators) names.push_back(op.name.value);
  return names;
}

// Exactly one key of the map must name a fault kind.
const FaultTerms& read_kind(const Value& value) {
  const MapReader map = value.open_map().resolve_keys(
      [](std::string_view key) { return resolve_alias(AliasKind::key, key); });
  const FaultTerms* found = nullptr;
  std::vector<std::string> keys;
  for (const FaultTerms& terms : all_fault_terms()) {
    keys.emplace_back(terms.key);
    const auto here = map.find(keys.back());
    if (here && found != nullptr) {
      here->fail(fmt::format("a fault cannot be both '{}' and '{}'; list them separately", found->key, terms.key));
    }
    if (here) found = &terms;
  }
  if (found != nullptr) return *found;
  std::string hint;
  for (std::size_t i = 0; i < map.size() && hint.empty(); ++i) {
    hint = did_you_mean(map.key(i).text, keys);
  }
  value.fail(
      fmt::format("a fault: expected one of {}, found {}{}", one_of(keys), value.found(), hint));
}

std::vector<std::string> keys_of(const FaultTerms& terms) {
  std::vector<std::string> keys;
  for (const std::string_view key : {terms.key, terms.mends, terms.detail}) {
    if (!key.empty()) keys.emplace_back(key);
  }
  keys.insert(keys.end(), {"max", "between-steps", "after-step", "before-step"});
  return keys;
}

void read_mends(const MapReader& map, const std::string& key, bool& mends) {
  if (const auto value = map.find(key)) mends = value->choice({"anytime", "never"}) == 0;
}

bool is_any(const Value& value) { return value.is_scalar() && value.text() == "any"; }

void read_targets(const Value& value, const std::vector<std::string>& names,
                  const std::string& what, FaultSpec& fault) {
  const std::size_t before = fault.actors.size();
  for (const Value& item : value.list_or_one(value.what())) {
    Sourced<std::string> target = read_reference(item, names, what);
    if (std::find(fault.actors.begin(), fault.actors.end(), target) != fault.actors.end()) {
      item.fail(in_quotes(target.value) + " is given twice");
    }
    fault.actors.push_back(std::move(target));
  }
  if (fault.actors.size() == before) value.expected("at least one " + what);
}

void read_cut(const Value& value, const Scenario& so_far, FaultSpec& fault) {
  std::vector<std::string> names = so_far.node_names();
  for (const std::string& name : operator_names(so_far)) names.push_back(name);
  fault.any = is_any(value);
  if (fault.any && so_far.nodes.size() < 2) value.fail("'partition: any' needs two nodes");
  if (fault.any) return;
  const std::string expected = "a pair such as [A, B] or [[A, A1], B], or 'any'";
  if (!value.is_list()) value.expected(expected);
  const std::vector<Value> sides = value.list(value.what());
  if (sides.size() != 2) value.expected(expected);
  read_targets(sides[0], names, "node or operator", fault);
  fault.one_side = fault.actors.size();
  read_targets(sides[1], names, "node or operator", fault);
}

struct Place {
  const OperatorSpec* op = nullptr;
  std::size_t step = 0;
};

Place find_step(const Value& value, const Scenario& so_far, Sourced<std::string>& label) {
  label = {.value = value.text("the name of a step"), .at = value.at()};
  std::vector<std::string> labels;
  for (const OperatorSpec& op : so_far.operators) {
    for (std::size_t i = 0; i < op.steps.size(); ++i) {
      if (op.steps[i].label == label) return {&op, i};
      labels.push_back(op.steps[i].label.value);
    }
  }
  if (labels.empty()) value.fail(value.what() + ": the scenario has no operator with steps");
  value.fail(fmt::format("{}: unknown step {}; expected {}", value.what(),
                         in_quotes(label.value), one_of(labels)));
}

std::optional<WindowSpec> read_window(const MapReader& map, const Scenario& so_far) {
  std::optional<Value> after = map.find("after-step");
  std::optional<Value> before = map.find("before-step");
  if (const auto between = map.find("between-steps")) {
    if (after || before) between->fail("'between-steps' cannot be combined with 'after-step' or 'before-step'");
    const std::vector<Value> pair = between->list("'between-steps'");
    if (pair.size() != 2) between->expected("two steps such as [5, 4]");
    after = pair[0];
    before = pair[1];
  }
  if (!after && !before) return std::nullopt;
  WindowSpec window;
  Place first, last;
  if (after) first = find_step(*after, so_far, window.after.emplace());
  if (before) last = find_step(*before, so_far, window.before.emplace());
  if (after && before && first.op != last.op) {
    before->fail("the two steps belong to different operators");
  }
  if (after && before && first.step >= last.step) {
    before->fail(fmt::format("step {} does not come after step {}", in_quotes(window.before->value),
                             in_quotes(window.after->value)));
  }
  window.operator_name = (after ? first : last).op->name.value;
  return window;
}

void read_what_it_hits(const MapReader& map, const FaultTerms& terms, const Scenario& so_far,
                       FaultSpec& fault) {
  const Value value = map.need(std::string(terms.key));
  std::vector<std::string> operators = operator_names(so_far);
  if (terms.who == FaultTerms::Who::callers && !so_far.clients.sessions.empty()) {
    operators.emplace_back("clients");
  }
  if (terms.who == FaultTerms::Who::pairs) {
    read_cut(value, so_far, fault);
  } else if (terms.of_operators() && operators.empty()) {
    value.fail(value.what() + ": the scenario has no operator");
  } else if (fault.any = is_any(value); !fault.any) {
    read_targets(value, terms.of_operators() ? operators : so_far.node_names(),
                 terms.of_operators() ? "operator" : "node", fault);
  }
  if (!terms.mends.empty()) read_mends(map, std::string(terms.mends), fault.mends);
  if (const auto flag = map.find("symmetric")) fault.both_ways = flag->flag();
  if (const auto flag = map.find("power-loss")) fault.power_loss = flag->flag();
}

}  // namespace

std::vector<FaultSpec> read_faults(const MapReader& top, const Scenario& so_far) {
  std::vector<FaultSpec> faults;
  const auto value = top.find("faults");
  if (!value) return faults;
  for (const Value& item : value->list("a fault")) {
    if (faults.size() >= 100) item.fail("more than 100 faults");
    FaultSpec fault;
    fault.at = item.at();
    const FaultTerms& terms = read_kind(item);
    fault.kind = terms.kind;
    const MapReader map = item.map(keys_of(terms));
    read_what_it_hits(map, terms, so_far, fault);
    if (const auto n = map.find("max")) {
      fault.at_most = static_cast<std::uint8_t>(n->number(1, 254));
    }
    fault.window = read_window(map, so_far);
    faults.push_back(std::move(fault));
  }
  return faults;
}

}  // namespace slotlab::scenario
