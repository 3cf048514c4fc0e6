#include "tools/check/target/target.h"

#include <fmt/format.h>

#include <filesystem>

#include "models/properties/goal.h"
#include "models/protocol/dialect.h"
#include "models/protocol/nodes_text.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/load.h"
#include "models/scenario/ranges.h"
#include "models/scenario/tree.h"
#include "models/scenario/write.h"
#include "models/textbook/textbook.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "sim/statespace/system_space.h"
#include "sim/trace/trace.h"
#include "tools/check/reduction/bystander_reduction.h"
#include "tools/check/reduction/slot_reduction.h"

namespace slotlab {
namespace {

constexpr std::string_view kTextbookPrefix = "textbook:";

sim::Verdict expected_verdict(scenario::Expectation expectation) {
  const bool holds =
      expectation == scenario::Expectation::holds || expectation == scenario::Expectation::reached;
  return holds ? sim::Verdict::holds : sim::Verdict::violated;
}

// Returns the listed release whose rules differ least from those of the release `dialect`. Returns
// an empty string if there is none, or if `dialect` is a release with rules switched on or off.
std::string find_closest_release(const scenario::Scenario& scenario, const std::string& dialect) {
  const std::vector<std::string> releases = protocol::version_names();
  const protocol::Dialect wanted = *protocol::find_dialect(dialect);
  std::string closest;
  std::size_t fewest = SIZE_MAX;
  for (const auto& name : scenario.dialects) {
    const protocol::Dialect listed = *protocol::find_dialect(name.value);
    std::size_t differences = 0;
    for (std::size_t i = 0; i < wanted.rules.size(); ++i) {
      if (listed.rules[i] != wanted.rules[i]) ++differences;
    }
    if (contains(releases, wanted.name) && contains(releases, listed.name) &&
        differences < fewest) {
      closest = name.value;
      fewest = differences;
    }
  }
  return closest;
}

// Reads a scenario file. For another kind of input, the error suggests the right command.
std::string read_scenario_text(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) {
    throw InputError(fmt::format(
        "{}: expected a scenario file, found a directory; use 'slotlab check' for directories",
        path));
  }
  std::string text = scenario::read_file(path);
  if (sim::starts_like_trace(text)) {
    throw InputError(path +
                     ": expected a scenario file, found a trace; use 'slotlab show' on it, or "
                     "repeat it with 'slotlab check --server'");
  }
  const protocol::NodeColumns first = protocol::split_node_line(text);
  if (first.id.size() == 40 && first.link_state.ends_with("connected")) {
    throw InputError(path +
                     ": expected a scenario file, found the output of CLUSTER NODES; "
                     "use 'slotlab check --nodes FILE', whose --out saves a scenario");
  }
  return text;
}

CheckTarget make_textbook_target(const std::string& path, const std::optional<std::string>& dialect,
                                 std::optional<SearchKind> search) {
  if (dialect) {
    throw InputError(
        fmt::format("the textbook model '{}' has no dialects; omit the dialect", path));
  }
  CheckTarget target;
  target.name = path;
  target.title = path;
  target.search = search.value_or(SearchKind::full);
  target.settings.emplace_back("search", search_kind_name(target.search));
  const std::string spec = path.substr(kTextbookPrefix.size());
  target.space = textbook::make_textbook_space(spec, target.search == SearchKind::exact);
  return target;
}

void describe_slot_reduction(CheckTarget& target) {
  const scenario::Scenario &scenario = *target.scenario, &whole = target.whole();
  target.kept_slots = scenario::describe_kept_slots(whole, scenario);
  if (!target.unreduced) return;
  target.has_fewer_slots = !std::ranges::equal(
      scenario.nodes, whole.nodes, {}, &scenario::NodeSpec::slots, &scenario::NodeSpec::slots);
  target.has_fewer_keys =
      scenario::count_keys(scenario) != scenario::count_keys(scenario::add_timed_keys(whole));
}

void drop_repeated_slots(CheckTarget& target) {
  const scenario::RepeatedSlots repeated = scenario::find_repeated_slots(target.whole());
  if (repeated.classes.empty()) return;
  const auto reduction = scenario::reduce_slots(target.whole(), {.repeated = repeated});
  if (!reduction->obstacle.empty()) return;
  target = replace_searched_scenario(target, reduction->scenario);
  describe_slot_reduction(target);
}

CheckTarget compile_target(const scenario::Scenario& whole,
                           const std::optional<std::string>& dialect,
                           std::optional<SearchKind> search,
                           const scenario::SlotReductionOptions& options = {}) {
  CheckTarget target;
  if (auto reduction = scenario::reduce_slots(whole, options)) {
    target.scenario = std::move(reduction->scenario);
    target.obstacle = reduction->obstacle;
  }
  if (target.scenario) {
    target.unreduced = whole;
  } else {
    target.scenario = whole;
  }
  const scenario::Scenario& scenario = *target.scenario;
  const bool listed = !dialect || is_listed_dialect(scenario, *dialect);
  if (!listed) require_dialect(*dialect);  // The loader has validated the listed ones.
  static_cast<scenario::CompiledScenario&>(target) =
      scenario::build(scenario, {.dialect = dialect.value_or("")});
  target.name = scenario.file;
  describe_slot_reduction(target);
  target.title = scenario.title;
  if (!scenario.expects.empty()) {
    if (!listed) target.expected_dialect = find_closest_release(scenario, *dialect);
    const bool uses_other_release = !target.expected_dialect.empty();
    target.has_expectations = listed || uses_other_release;
    for (const scenario::CheckSpec& check : scenario.checks) {
      const scenario::ExpectSpec& expect = scenario.find_expect(
          check.name(), uses_other_release ? target.expected_dialect : target.dialect);
      target.expected.push_back(expected_verdict(expect.expectation));
      target.expected_severity.push_back(expect.severity);
    }
  }
  target.assumptions = scenario::assumptions(scenario, target.dialect);
  target.search = search.value_or(SearchKind::exact);
  target.settings.emplace_back("search", search_kind_name(target.search));
  reset_space(target);
  return target;
}

// Returns a property in `goal` that cannot be evaluated exactly in every state, or null. A node or
// key named like a property also matches. That is safe: at worst, a result becomes inconclusive.
const properties::PropertyInfo* find_approximate_property(std::string_view goal) {
  for (std::size_t begin = 0; begin < goal.size();) {
    const std::size_t end = std::min(goal.find_first_of(" \t(),", begin), goal.size());
    const auto* property = properties::find_property(goal.substr(begin, end - begin));
    if (property != nullptr && property->describe_approximation != nullptr) return property;
    begin = end + 1;
  }
  return nullptr;
}

}  // namespace

std::unique_ptr<sim::Space> CheckTarget::full_space() const {
  if (is_textbook()) return textbook::make_textbook_space(name.substr(kTextbookPrefix.size()));
  const sim::SystemSpaceOptions options{.drop_inert = false};
  return std::make_unique<sim::SystemSpace>(system, properties, options);
}

bool is_listed_dialect(const scenario::Scenario& scenario, const std::string& dialect) {
  return std::ranges::any_of(scenario.dialects, [&](const auto& name) {
    return protocol::is_same_dialect(name.value, dialect);
  });
}

std::optional<scenario::Expectation> find_expectation(const scenario::Scenario& scenario,
                                                      const scenario::CheckSpec& check,
                                                      const std::string& dialect) {
  if (scenario.expects.empty()) return std::nullopt;
  const std::string name =
      is_listed_dialect(scenario, dialect) ? dialect : find_closest_release(scenario, dialect);
  return scenario.expected(check.name(), name.empty() ? scenario.dialects.front().value : name);
}

bool has_default_checks(const CheckTarget& target) {
  return target.scenario && !target.has_replaced_properties &&
         scenario::has_default_checks(*target.scenario);
}

std::string name_property(const CheckTarget& target, std::size_t property) {
  return property == kNoProperty ? properties::kNoLastingDamage
                                 : target.space->property_name(property);
}

bool is_invariant(const CheckTarget& target, std::size_t property) {
  return property == kNoProperty || target.properties[property].modality == sim::Modality::always;
}

CheckTarget make_target_like(const CheckTarget& original, const scenario::Scenario& variant,
                             std::optional<SearchKind> search) {
  CheckTarget target = make_target(variant, original.dialect, search);
  target.has_fewer_keys = original.has_fewer_keys;
  target.has_fewer_slots = original.has_fewer_slots;
  target.kept_slots = original.kept_slots;
  target.kept_nodes = original.kept_nodes;
  target.judges_ends = original.judges_ends;
  return target;
}

void reset_space(const CheckTarget& target) {
  const sim::SystemSpaceOptions options{.drop_inert = target.search != SearchKind::full};
  target.space = std::make_unique<sim::SystemSpace>(target.system, target.properties, options);
}

void set_properties(std::vector<sim::Property> properties, CheckTarget& target) {
  target.properties = std::move(properties);
  target.has_replaced_properties = true;
  reset_space(target);
}

void set_reachability_goal(const std::string& goal, CheckTarget& target) {
  if (!target.scenario) throw InputError("--goal: a textbook model has no nodes; omit the option");
  if (!target.obstacle.empty()) throw InputError("--goal: " + target.obstacle);
  sim::Property reached{
      .name = goal,
      .modality = sim::Modality::sometimes,
      .holds = properties::parse_goal(goal, target.roles, target.system->spec().names),
      .then = nullptr};
  if (const auto* property = find_approximate_property(goal)) {
    reached.describe_approximation = property->describe_approximation;
  }
  set_properties({reached}, target);
  target.scenario->checks.clear();
  target.scenario->expects.clear();
  target.scenario->expected_outcome.reset();
  target.has_expectations = false;
}

CheckTarget replace_searched_scenario(const CheckTarget& target,
                                      const scenario::Scenario& searched) {
  CheckTarget result = make_target_like(target, searched, target.search);
  result.unreduced = target.whole();
  result.pruned_nodes = target.pruned_nodes;
  return result;
}

void reduce_search(CheckTarget& target) {
  if (!target.scenario || target.search == SearchKind::full || !target.obstacle.empty()) return;
  drop_repeated_slots(target);
  auto reduction = scenario::reduce_bystanders(*target.scenario);
  if (!reduction) return;
  target = replace_searched_scenario(target, reduction->scenario);
  target.pruned_nodes = std::move(reduction->pruned);
  target.kept_nodes = std::move(reduction->summary);
  target.kept_slots = scenario::describe_kept_slots(target.whole(), *target.scenario);
}

std::uint64_t choose_max_states(const CheckTarget& target, const SearchOptions& options) {
  constexpr std::uint64_t kDefaultMaxStates = 10'000'000;
  const sim::Budget& budget = options.budget;
  const bool is_limited = options.max_depth || budget.max_memory_bytes || budget.max_seconds > 0;
  return options.max_states.value_or(is_limited || !target.system ? UINT64_MAX : kDefaultMaxStates);
}

void require_dialect(const std::string& name) {
  if (protocol::find_dialect(name)) return;
  throw InputError(fmt::format("unknown dialect {}{}", quote_input(name),
                               format_name_hint(name, protocol::version_names())));
}

bool is_textbook(const std::string& path) { return path.starts_with(kTextbookPrefix); }

CheckTarget make_target(const scenario::Scenario& scenario,
                        const std::optional<std::string>& dialect, std::optional<SearchKind> search,
                        const scenario::SlotReductionOptions& reduction) {
  CheckTarget target = compile_target(scenario, dialect, search, reduction);
  target.scenario_text = [given = std::make_shared<const scenario::Scenario>(scenario)] {
    return scenario::to_yaml(*given);
  };
  return target;
}

CheckTarget parse_target(const std::string& name, const std::string& text,
                         const std::optional<std::string>& dialect,
                         std::optional<SearchKind> search, std::string_view defaults) {
  CheckTarget target = compile_target(scenario::load_text(text, name, defaults), dialect, search);
  target.scenario_text = [text] { return text; };
  return target;
}

CheckTarget load_target(const std::string& path, const std::optional<std::string>& dialect,
                        std::optional<SearchKind> search) {
  if (is_textbook(path)) return make_textbook_target(path, dialect, search);
  return parse_target(path, read_scenario_text(path), dialect, search);
}

std::vector<std::string> read_scenario_dialects(const std::string& file) {
  const scenario::Scenario scenario = scenario::load_text(read_scenario_text(file), file);
  return map_to_vector(scenario.dialects, &Sourced<std::string>::value);
}

}  // namespace slotlab
