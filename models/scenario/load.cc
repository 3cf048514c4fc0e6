// Reads the top-level sections in dependency order.
#include "models/scenario/load.h"

#include <algorithm>
#include <tuple>

#include "models/properties/names.h"
#include "models/protocol/dialect.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/load_parts.h"
#include "models/scenario/ranges.h"
#include "models/scenario/script.h"
#include "models/scenario/short_forms.h"
#include "sim/base/assert.h"
#include "sim/base/input_text.h"
#include "sim/base/ranges.h"
#include "sim/bounded/summary.h"

namespace slotlab::scenario {

namespace {

const std::vector<std::string> kTopKeys = {
    "title",    "description", "dialect", "rules",       "cluster",   "views",   "current-epoch",
    "operator", "operators",   "clients", "faults",      "network",   "servers", "max-delays",
    "check",    "expect",      "script",  "skip-checks", "timed-runs"};

// As without a script, values are checked. The clients expect to be the only writers of their keys.
void add_value_checks(Scenario& scenario) {
  if (const auto key = find_shared_key(scenario)) {
    throw InputError(scenario.file, key->at,
                     "this command may write a key of the clients, so their values cannot be "
                     "checked; use another key, or list the properties under 'check'");
  }
  const std::set<std::string> client_keys = list_client_keys(scenario);
  bool has_values = !client_keys.empty() || may_write_keys(scenario);
  for (const NodeSpec& node : scenario.nodes) {
    for (const KeysInSlot& slot : node.keys) has_values = has_values || !slot.names.empty();
  }
  if (has_values) add_check(scenario, sim::Modality::always, properties::kNoLostWrites);
  if (!client_keys.empty()) add_check(scenario, sim::Modality::always, properties::kLinearizable);
}

// The error is at the section that has made the scenario so large.
void check_size(const MapReader& top, const Scenario& scenario) {
  const std::string excess = describe_excess(scenario);
  if (excess.empty()) return;
  top.require(scenario.timing.keys ? "timed-runs" : "cluster").fail(excess);
}

// These two defaults depend on the rest of the scenario. They are never keys of `top`.
void read_derived_defaults(const MapReader& top, Scenario& scenario) {
  const MapReader defaults = top.with_defaults("servers");
  ServerSpec& servers = scenario.servers;
  const char* const detects = has_failure_detection(scenario) ? "true" : "false";
  if (const auto flag =
          servers.failure_detection ? std::nullopt : defaults.find("failure-detection", detects))
    servers.failure_detection = flag->flag();
  const std::string elections = std::to_string(compute_max_elections(scenario));
  if (const auto count =
          servers.max_elections ? std::nullopt : defaults.find("max-elections", elections))
    servers.max_elections = static_cast<std::uint8_t>(count->number(0, 254));
}

struct LoadOptions {
  bool needs_checks = true;
  SchemaNode* schema = nullptr;
  Defaults* defaults = nullptr;
};

Scenario read_scenario(const Tree& tree, const std::string& name, const LoadOptions& options) {
  const bool needs_checks = options.needs_checks;
  if (tree.kind == Tree::Kind::null) {
    throw InputError(name, {}, "empty file; a scenario begins with 'title: ...'");
  }
  const Value root(tree, tree.at, name, "the scenario", options.schema, options.defaults);
  const MapReader top = root.map(kTopKeys);
  Scenario scenario;
  scenario.file = name;
  scenario.title = top.require("title").text("a title");
  if (const auto value = top.find("description"))
    scenario.description = value->text("a description");
  scenario.dialects = read_dialects(top);
  scenario.rules = read_rules(top);
  scenario.nodes = read_cluster(top);
  if (top.find("script") && !top.find("views")) assign_replica_epochs(scenario.nodes);
  if (const auto epoch = top.find("current-epoch")) {
    scenario.current_epoch = {.value = epoch->number(0, UINT32_MAX), .at = epoch->at()};
  }
  scenario.views = read_views(top, scenario);
  separate_unjoined_nodes(scenario);
  scenario.network = read_network(top, scenario);
  scenario.servers = read_servers(top, scenario);
  scenario.timing = read_timing(top);
  scenario.operators = read_operators(top, scenario);
  add_default_keys(top, scenario);
  check_size(top, scenario);
  scenario.clients = read_clients(top, scenario);
  scenario.faults = read_faults(top, scenario);
  if (options.defaults != nullptr) read_derived_defaults(top, scenario);
  if (needs_checks && !top.find("script")) add_keys_at_risk(top, scenario);
  top.read_number("max-delays", 0, sim::kMaxDelays, scenario.max_delays);
  if (top.find("script")) scenario = expand_ranges(scenario);  // Nothing searches.
  scenario.script = read_script(top, scenario);
  scenario.skipped_checks = read_skipped_checks(top);
  scenario.expected_outcome = read_expected_outcome(top);
  const bool expects_verdicts = top.find("expect") && !scenario.expected_outcome;
  if ((scenario.script || !needs_checks) && !top.find("check") && !expects_verdicts) {
    add_default_script_checks(scenario);
    if (scenario.script) add_value_checks(scenario);
    return scenario;
  }
  scenario.checks = read_checks(top, scenario);
  if (expects_verdicts) scenario.expects = read_expects(top, scenario);
  return scenario;
}

Scenario read_scenario_text(std::string_view bytes, const std::string& name,
                            const LoadOptions& options) {
  return parse_text(bytes, name, [&](const std::string& text) {
    return read_scenario(parse_tree(text, name), name, options);
  });
}

}  // namespace

Scenario load_text(std::string_view text, const std::string& name, std::string_view defaults) {
  Defaults recorded(defaults, name);
  return read_scenario_text(text, name, {.defaults = defaults.empty() ? nullptr : &recorded});
}

Scenario load_tree(const Tree& tree, const std::string& name, std::string_view defaults) {
  Defaults recorded(defaults, name);
  return read_scenario(tree, name, {.defaults = defaults.empty() ? nullptr : &recorded});
}

Scenario load_text(std::string_view text, const std::string& name, SchemaNode* schema) {
  return read_scenario_text(text, name, {.schema = schema});
}

std::string list_defaults(std::string_view text, const std::string& name,
                          std::string_view defaults) {
  Defaults recorded(defaults, name);
  read_scenario_text(text, name, {.needs_checks = false, .defaults = &recorded});
  return recorded.format_used();
}

std::optional<Scenario> load_resized(std::string_view text, const std::string& name,
                                     std::optional<std::uint32_t> masters,
                                     std::optional<std::uint32_t> replicas) {
  Tree tree = parse_tree(text, name);
  const auto cluster = find_index(tree.keys, "cluster", &Key::text);
  if (!cluster || !resize_cluster(tree.items[*cluster], masters, replicas)) return std::nullopt;
  return read_scenario(tree, name, {});
}

Scenario load_for_serving(std::string_view text, const std::string& name,
                          std::string_view defaults) {
  Defaults recorded(defaults, name);
  return expand_ranges(read_scenario_text(
      text, name, {.needs_checks = false, .defaults = defaults.empty() ? nullptr : &recorded}));
}

Scenario load_file(const std::string& path) { return load_text(read_file(path), path); }

std::string CheckSpec::name() const {
  return modality == sim::Modality::leads_to ? property.value + " leads to " + then
                                             : property.value;
}

const char* expectation_name(Expectation expectation) {
  constexpr const char* kNames[] = {"holds", "violated", "reached", "unreachable"};
  return kNames[static_cast<std::size_t>(expectation)];
}

std::uint16_t ToolSpec::get_weight(const std::string& node) const {
  const auto* stated = find_first_if(weights, [&](const auto& each) { return each.first == node; });
  return stated ? stated->second : 1;
}

const NodeSpec* Scenario::node(const std::string& name) const {
  return find_by(nodes, &NodeSpec::name, Sourced<std::string>{name});
}

const OperatorSpec& Scenario::get_operator(const std::string& name) const {
  return operators[find_index(operators, Sourced<std::string>{name}, &OperatorSpec::name).value()];
}

const NodeSpec* Scenario::find_owner(protocol::Slot slot) const {
  const auto has_slot = [&](const auto& range) { return range.value.contains(slot); };
  return find_first_if(
      nodes, [&](const NodeSpec& node) { return std::ranges::any_of(node.slots, has_slot); });
}

bool Scenario::has_replicas() const {
  return std::ranges::any_of(nodes, [](const auto& node) { return node.replica_of.has_value(); });
}

bool Scenario::has_check(std::string_view property) const {
  return std::ranges::any_of(checks, [&](const CheckSpec& check) {
    return check.property.value == property || check.then == property;
  });
}

std::vector<std::string> NodeSpec::key_names() const {
  std::vector<std::string> names;
  for (const KeysInSlot& slot : keys)
    append_range(names, map_to_vector(slot.names, &Sourced<std::string>::value));
  return names;
}

std::set<std::string> Scenario::list_outside_nodes() const {
  std::set<std::string> names;
  for (const NodeSpec& each : nodes) {
    if (!each.joined) names.insert(each.name.value);
  }
  return names.size() == nodes.size() ? std::set<std::string>() : names;
}

std::vector<std::string> Scenario::node_names() const {
  return map_to_vector(nodes, [](const NodeSpec& node) { return node.name.value; });
}

std::vector<std::string> Scenario::master_names() const {
  return filter_to_vector(node_names(), [&](const auto& name) { return !node(name)->replica_of; });
}

const ExpectSpec& Scenario::find_expect(const std::string& check,
                                        const std::string& dialect) const {
  // A dialect that the scenario lists must match by name. Other names match any equivalent dialect.
  const bool listed = contains(dialects, dialect, &Sourced<std::string>::value);
  const auto matches = [&](const std::string& name) {
    return listed ? name == dialect : protocol::is_same_dialect(name, dialect);
  };
  const ExpectSpec* best = nullptr;
  for (const ExpectSpec& expect : expects) {
    if (expect.check.value != check) continue;
    const bool general = expect.dialect.empty();
    if (general ? best == nullptr : matches(expect.dialect)) best = &expect;
  }
  SIM_ASSERT(best != nullptr, check);
  return *best;
}

Scenario::Scenario() = default;
Scenario::Scenario(const Scenario&) = default;
Scenario::Scenario(Scenario&&) noexcept = default;
Scenario& Scenario::operator=(const Scenario&) = default;
Scenario& Scenario::operator=(Scenario&&) noexcept = default;
Scenario::~Scenario() = default;

bool Scenario::operator==(const Scenario& other) const {
  const auto fields = [](const Scenario& s) {
    return std::tie(s.title, s.description, s.dialects, s.rules, s.current_epoch, s.nodes, s.views,
                    s.operators, s.clients, s.faults, s.network, s.servers, s.max_delays, s.checks,
                    s.expects, s.expected_outcome, s.skipped_checks, s.timing);
  };
  return fields(*this) == fields(other) &&
         std::ranges::equal(script_steps(*this), script_steps(other), {}, format_script_step,
                            format_script_step);
}

}  // namespace slotlab::scenario
