// The input of the model checker: a state space with properties and optional expected verdicts. It
// is compiled from a scenario, or from a textbook model, which tests the checker itself.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "models/scenario/assumptions.h"
#include "models/scenario/build.h"
#include "sim/base/ranges.h"
#include "sim/explorer.h"
#include "tools/check/reduction/slot_reduction.h"
#include "tools/check/target/options.h"

namespace slotlab {

// For a textbook model, the CompiledScenario has only its `settings`.
struct CheckTarget : scenario::CompiledScenario {
  std::string name;  // The path or textbook:SPEC, as given.
  std::string title;
  SearchKind search = SearchKind::exact;  // `exact` omits no-op messages, and `full` keeps them.
  // The states to explore. Its transitions are a cache, which is filled and freed on const targets.
  mutable std::shared_ptr<sim::Space> space;
  std::unique_ptr<sim::Space> full_space() const;  // Creates a space with all messages.

  // A textbook model leaves all members from here on empty.
  std::optional<scenario::Scenario> scenario;   // As it is searched; see scenario::reduce_slots().
  std::optional<scenario::Scenario> unreduced;  // As it was given, if that is larger.
  // Returns the YAML that a trace of the search embeds. Most targets of a check never need it.
  std::function<std::string()> scenario_text = [] { return std::string(); };
  bool has_fewer_keys = false;   // The search leaves out some of the user's keys.
  bool has_fewer_slots = false;  // Likewise.
  std::string kept_slots;        // See describe_kept_slots().
  std::string obstacle;          // If not empty, why there is no search; see SlotReduction.
  std::map<std::string, std::string> idle_tools;  // After a check: see find_idle_tools().
  bool has_replaced_properties = false;           // Whether set_properties() has been called.
  bool judges_ends =
      false;  // The end of each run is judged, whether or not a property is violated.
  std::vector<scenario::Assumption> assumptions;

  // The scenario's `expect` section. The vectors have one element per property.
  bool has_expectations = false;
  std::vector<sim::Verdict> expected;
  std::vector<std::optional<sim::Severity>> expected_severity;  // nullopt accepts any severity.
  // If the scenario does not list `dialect`: the listed dialect from which `expected` is taken.
  std::string expected_dialect;
  bool has_dropped_expect = false;  // The file has one, but options have changed its scenario.

  // The result of reduce_search().
  std::vector<std::string> pruned_nodes;  // The nodes of whole() that `scenario` lacks.
  std::string kept_nodes;                 // If there are any, BystanderReduction::summary.

  bool is_textbook() const { return system == nullptr; }
  // Whether the search has all nodes, slots and keys of whole(). Only then can it give a proof.
  bool is_whole() const { return kept_slots.empty() && kept_nodes.empty(); }
  const scenario::Scenario& whole() const { return unreduced ? *unreduced : scenario.value(); }
};

// Whether a property, or its result, is about a state that some run should reach.
inline constexpr auto is_goal = [](const auto& property) {
  return property.modality == sim::Modality::sometimes;
};

// Returns the first step of any operator that sends a command which `matches`, or null.
const oper::PlanStep* find_command_step(const scenario::Scenario& scenario, const auto& matches) {
  const auto sends = [&](const oper::PlanStep& step) { return step.send && matches(*step.send); };
  for (const scenario::OperatorSpec& op : scenario.operators) {
    if (const oper::PlanStep* step = find_first_if(op.steps, sends)) return step;
  }
  return nullptr;
}

bool is_listed_dialect(const scenario::Scenario& scenario, const std::string& dialect);
// Returns what the scenario expects of `check` in `dialect`, or nullopt if it has no expectations.
// For an unlisted dialect, it uses the closest listed release, or else the first listed dialect.
// REQUIRES: `check` belongs to the scenario, and `dialect` is known.
std::optional<scenario::Expectation> find_expectation(const scenario::Scenario& scenario,
                                                      const scenario::CheckSpec& check,
                                                      const std::string& dialect);

// Whether the target has the default properties, which fail only on a permanent violation.
bool has_default_checks(const CheckTarget& target);

// Stands for the index of a property where a run violates none, but has damage in its end, such as
// an undone failover. A trace has the name `no-lasting-damage` for that.
inline constexpr std::size_t kNoProperty = SIZE_MAX;
std::string name_property(const CheckTarget& target, std::size_t property);
// Whether one state shows the violation, as opposed to a run that never gets somewhere.
bool is_invariant(const CheckTarget& target, std::size_t property);

// Returns the target for the same question, but with `searched` as the scenario of its search.
CheckTarget replace_searched_scenario(const CheckTarget& target,
                                      const scenario::Scenario& searched);

// Removes most of the nodes that the scenario does not involve from the search, and most of the
// slots for which it writes out the same steps. Ignores textbook models and SearchKind::full.
void reduce_search(CheckTarget& target);

// Compiles `variant` in the dialect of `original`, and records that it has the same reductions.
CheckTarget make_target_like(const CheckTarget& original, const scenario::Scenario& variant,
                             std::optional<SearchKind> search = {});

// Returns the most states that one search may visit. A scenario gets a default limit if `options`
// limits neither the states nor the depth, time or memory.
std::uint64_t choose_max_states(const CheckTarget& target, const SearchOptions& options);

// Frees the transitions that a scenario's `space` has cached.
void reset_space(const CheckTarget& target);

// Replaces a scenario's properties, and rebuilds `space`. It does not change the expectations.
void set_properties(std::vector<sim::Property> properties, CheckTarget& target);

// Replaces a scenario's properties and expectations with a `sometimes` property that is named
// `goal`. The grammar is in models/properties/goal.h.
// ERRORS: throws InputError for an invalid goal or a textbook model.
void set_reachability_goal(const std::string& goal, CheckTarget& target);

// Loads a scenario file or textbook:SPEC. `search` defaults to exact for scenarios, and to full for
// textbook models so that their state counts match the published ones.
// ERRORS: throws InputError for an unreadable or invalid file, or an unknown model or dialect.
CheckTarget load_target(const std::string& path, const std::optional<std::string>& dialect,
                        std::optional<SearchKind> search);
// Compiles a scenario that was built in code. ERRORS: throws InputError for an unknown dialect.
CheckTarget make_target(const scenario::Scenario& scenario,
                        const std::optional<std::string>& dialect = {},
                        std::optional<SearchKind> search = {},
                        const scenario::SlotReductionOptions& reduction = {});
// Like load_target(), but parses the YAML in `text`. `name` is the file name to report. For
// `defaults`, see scenario::load_text().
CheckTarget parse_target(const std::string& name, const std::string& text,
                         const std::optional<std::string>& dialect,
                         std::optional<SearchKind> search, std::string_view defaults = {});
// ERRORS: throws InputError for an unreadable or invalid file.
std::vector<std::string> read_scenario_dialects(const std::string& file);
bool is_textbook(const std::string& path);
// ERRORS: throws InputError if `name` is not a known dialect.
void require_dialect(const std::string& name);

}  // namespace slotlab
