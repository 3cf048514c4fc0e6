// Reads 'check' and 'expect': the properties and their expected verdicts.
#include <fmt/format.h>

#include <algorithm>

#include "models/properties/registry.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/load_parts.h"
#include "sim/base/ranges.h"

namespace slotlab::scenario {

namespace {

const std::vector<std::string> kModalities(sim::kModalityNames.begin(), sim::kModalityNames.end());

Sourced<std::string> read_property(const Value& value, const std::vector<std::string>& known) {
  const std::string name = value.text("the name of a property");
  const properties::PropertyInfo* const row = properties::find_property(name);
  if (row != nullptr && !row->has_predicate()) {
    value.fail(quote_input(name) + " is a built-in check of a running cluster; omit it");
  }
  return read_reference(value, known, "property");
}

void add_check(const Value& value, CheckSpec check, std::vector<CheckSpec>& checks) {
  if (const CheckSpec* other = find_by(checks, &CheckSpec::name, check.name())) {
    value.fail(quote_input(check.name()) + " is already checked on line " +
               std::to_string(other->property.at.line));
  }
  if (checks.size() >= 32) value.fail("more than 32 properties");
  checks.push_back(std::move(check));
}

// Reads an item of 'leads-to': the map {P: Q} means "P leads to Q".
void read_leads_to(const Value& item, const std::vector<std::string>& known,
                   std::vector<CheckSpec>& checks) {
  const MapReader map = item.open_map();
  if (map.size() != 1) item.expected("one pair such as 'crashed: slot-has-owner'");
  const std::string from = map.key(0).text;
  if (!contains(known, from)) map.fail_at_key(0, format_unknown("property", from, known));
  const std::string then = read_property(map.item(0), known).value;
  add_check(item, {{from, map.key(0).at}, then, sim::Modality::leads_to}, checks);
}

// Reads a verdict or, in place of 'violated', a severity.
void read_expectation(const Value& value, sim::Modality modality, ExpectSpec& expect) {
  if (modality == sim::Modality::sometimes) {
    const bool is_reached = value.choice({"reached", "unreachable"}) == 0;
    expect.expectation = is_reached ? Expectation::reached : Expectation::unreachable;
    return;
  }
  std::vector<std::string> choices = {"holds", "violated"};
  append_range(choices, sim::kSeverityNames);
  const std::size_t choice = value.choice(choices);
  expect.expectation = choice == 0 ? Expectation::holds : Expectation::violated;
  expect.severity = sim::parse_severity(choices[choice]);
}

// `dialect` is empty for the expectations of all dialects.
void read_expect_map(const Value& value, const Scenario& scenario, const std::string& dialect,
                     std::vector<ExpectSpec>& out) {
  const MapReader map = value.open_map();
  for (std::size_t i = 0; i < map.size(); ++i) {
    const std::string& key = map.key(i).text;
    if (const CheckSpec* check = find_by(scenario.checks, &CheckSpec::name, key)) {
      out.push_back({.check = {.value = key, .at = map.key(i).at}, .dialect = dialect});
      read_expectation(map.item(i), check->modality, out.back());
    } else if (dialect.empty() && protocol::find_dialect(key)) {
      if (!contains(scenario.dialects, key, &Sourced<std::string>::value)) {
        map.fail_at_key(i, quote_input(key) + " is not among the dialects of this scenario");
      }
      read_expect_map(map.item(i), scenario, key, out);
    } else {
      const std::vector<std::string> names = map_to_vector(scenario.checks, &CheckSpec::name);
      map.fail_at_key(i, fmt::format("{} is not checked; expected {}{}", quote_input(key),
                                     format_alternatives(names), did_you_mean(key, names)));
    }
  }
}

// Returns the properties that 'expect' names for all dialects, each with its typical modality.
std::vector<CheckSpec> read_expected_checks(const Value& expect,
                                            const std::vector<std::string>& known) {
  const MapReader map = expect.open_map();
  std::vector<CheckSpec> checks;
  for (std::size_t i = 0; i < map.size(); ++i) {
    const Key& key = map.key(i);
    const properties::PropertyInfo* const info = properties::find_property(key.text);
    if (info != nullptr && info->has_predicate()) {
      checks.push_back({.property = {key.text, key.at}, .then = {}, .modality = info->modality});
    } else if (!protocol::find_dialect(key.text)) {
      map.fail_at_key(i,
                      "unknown property " + quote_input(key.text) + did_you_mean(key.text, known));
    }
  }
  if (checks.empty()) {
    expect.expected(
        "one outcome for all dialects, such as outage, or a property, such as slot-has-owner: "
        "holds");
  }
  std::ranges::stable_sort(checks, {}, &CheckSpec::modality);
  return checks;
}

}  // namespace

std::vector<CheckSpec> read_checks(const MapReader& top, const Scenario& scenario) {
  const std::vector<std::string> known =
      properties::list_names(&properties::PropertyInfo::has_predicate);
  const auto listed = top.find("check");
  if (!listed) {
    const auto expect = top.find("expect");
    return expect && !scenario.expected_outcome ? read_expected_checks(*expect, known)
                                                : make_default_checks(scenario);
  }
  const MapReader map = listed->map(kModalities);
  std::vector<CheckSpec> checks;
  for (std::size_t i = 0; i < map.size(); ++i) {
    const Value list = map.item(i);
    const auto modality = static_cast<sim::Modality>(*find_index(kModalities, map.key(i).text));
    for (const Value& item : list.list(quote_input(map.key(i).text))) {
      item.suggest(known, /*allow_others=*/true);  // a new property must not outdate the schema
      if (modality == sim::Modality::leads_to) {
        read_leads_to(item, known, checks);
        continue;
      }
      add_check(item, {read_property(item, known), /*then=*/{}, modality}, checks);
    }
  }
  if (checks.empty()) listed->expected("at least one property, such as always: [slot-has-owner]");
  return checks;
}

std::optional<properties::OutcomeKind> read_expected_outcome(const MapReader& top) {
  const std::optional<Value> expect = top.find("expect");
  if (!expect) return std::nullopt;
  const auto& kinds = properties::kOutcomesWorstFirst;
  const std::vector<std::string> names =
      map_to_vector(kinds, [](auto kind) { return std::string(outcome_name(kind)); });
  expect->suggest(names, /*allow_others=*/false);
  if (!expect->is_scalar()) return std::nullopt;
  const properties::OutcomeKind kind = kinds[expect->choice(names)];
  for (const char* key : {"check", "script"}) {
    if (!top.find(key)) continue;
    expect->fail(fmt::format(
        "a file with '{}' expects a verdict for each property, such as slot-has-owner: violated",
        key));
  }
  return kind;
}

std::vector<ExpectSpec> read_expects(const MapReader& top, const Scenario& scenario) {
  const Value value = top.require("expect");
  std::vector<ExpectSpec> expects;
  read_expect_map(value, scenario, "", expects);
  for (const CheckSpec& check : scenario.checks) {
    for (const auto& dialect : scenario.dialects) {
      const auto applies = [&](const ExpectSpec& e) {
        return e.check.value == check.name() && (e.dialect.empty() || e.dialect == dialect.value);
      };
      if (std::ranges::any_of(expects, applies)) continue;
      value.fail(fmt::format("'expect' has no verdict for {} in {}", quote_input(check.name()),
                             dialect.value));
    }
  }
  return expects;
}

}  // namespace slotlab::scenario
