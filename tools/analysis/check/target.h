// The input of the model checker: a state space with properties and optional expected verdicts. It
// is compiled from a scenario, or from one of the test models in models/textbook.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "models/properties/registry.h"
#include "models/scenario/assumptions.h"
#include "sim/explorer.h"
#include "sim/system/system.h"
#include "tools/analysis/check/options.h"

namespace slotlab {

struct CheckTarget {
  std::string name;  // The path or textbook:SPEC, as given.
  std::string title;
  std::string dialect;                    // Empty for textbook models.
  SearchKind search = SearchKind::exact;  // `exact` drops inert (no-op) messages; `full` none.
  // The states to explore. It is mutable because it caches transitions, which reset_space() frees.
  mutable std::unique_ptr<sim::Space> space;
  // Creates the space of SearchKind::full, which has more states, but gives the same verdicts.
  std::function<std::unique_ptr<sim::Space>()> full_space;
  std::shared_ptr<const sim::System> system;  // Null for textbook models.
  std::vector<sim::Property> properties;      // In the order of `space`; empty for textbook models.
  properties::ActorRolesPtr roles;            // Null for textbook models.
  bool has_expectations = false;
  // Whether `sometimes` properties count towards the overall verdict. They do for scenarios;
  // textbook models only report them.
  bool must_reach = true;
  std::vector<sim::Verdict> expected;  // Per property; valid if has_expectations.
  std::vector<std::optional<sim::Severity>> expected_severity;  // Per property; unset accepts any.
  // If the scenario does not list `dialect`: the listed dialect from which `expected` is taken.
  std::string expected_dialect;
  // Model settings in display order, such as {"heartbeats", "merged"}.
  std::vector<std::pair<std::string, std::string>> settings;
  std::vector<scenario::Assumption> assumptions;  // Empty for textbook models.
  std::optional<scenario::Scenario> scenario;     // nullopt for textbook models.
  std::string scenario_text;  // The YAML to embed in traces; empty for textbook models.
  // The same target without the nodes removed by prune_bystanders(); null if none were removed.
  std::unique_ptr<CheckTarget> reduced;
  std::vector<std::string> pruned_nodes;  // Names of the removed nodes.
  std::string pruned_description;         // For example "D to T (represented by C)".
  bool reduces_bystanders = false;  // If set, routine gossip of uninvolved nodes is never delayed.
  bool has_own_properties = false;  // Whether set_properties() has replaced the scenario's.

  const CheckTarget& searched() const { return reduced ? *reduced : *this; }
};

// Returns the expected verdict of the property at `index`, whose actual verdict is `found`. This is
// `holds` if the target has no expectations. A release that the scenario does not list may have
// fixed the expected violation, so there it is also `holds` unless `found` is a violation.
sim::Verdict find_expected_verdict(const CheckTarget& target, std::size_t index,
                                   sim::Verdict found);
// Whether that rule applies: a listed release is expected to violate the property, but this one has
// not done so.
bool is_expectation_waived(const CheckTarget& target, std::size_t index, sim::Verdict found);

// Returns what the scenario expects of `check` in `dialect`, or nullopt if it has no expectations.
// For an unlisted dialect, it uses the closest listed release, or else the first listed dialect.
// REQUIRES: `check` belongs to the scenario, and `dialect` is known.
std::optional<scenario::Expectation> find_expectation(const scenario::Scenario& scenario,
                                                      const scenario::CheckSpec& check,
                                                      const std::string& dialect);

// Whether the target has the default properties, which fail only on a permanent violation.
bool has_default_checks(const CheckTarget& target);

// Bystanders are nodes that the scenario's migration and faults do not involve. Sets
// `reduces_bystanders`, and `reduced` if some can go. Ignores a full search or textbook model.
void prune_bystanders(CheckTarget& target);

// Compiles `variant` in the dialect of `original`, and treats its bystanders in the same way.
CheckTarget make_pruned_like(const CheckTarget& original, const scenario::Scenario& variant,
                             std::optional<SearchKind> search = {});

// Replaces a scenario's `space` with one that no search has used.
void reset_space(const CheckTarget& target);

// Replaces a scenario's properties, and rebuilds `space`.
void set_properties(std::vector<sim::Property> properties, CheckTarget& target);

// Replaces a scenario's properties and expectations with a `sometimes` property that is named
// `goal`. The grammar is in models/properties/goal.h.
// ERRORS: throws InputError for an invalid goal or a textbook model.
void set_reachability_goal(const std::string& goal, CheckTarget& target);

// The name of the invariant that tests the goals of a `learn` level. A violation has no severity.
inline constexpr const char* kGoal = "goal";

// Loads a scenario file or textbook:SPEC. `search` defaults to exact for scenarios, and to full for
// textbook models so that their state counts match the published ones.
// ERRORS: throws InputError for an unreadable or invalid file, or an unknown model or dialect.
CheckTarget load_target(const std::string& path, const std::optional<std::string>& dialect,
                        std::optional<SearchKind> search);
// Compiles a scenario that was built in code. ERRORS: throws InputError for an unknown dialect.
CheckTarget make_target(const scenario::Scenario& scenario,
                        const std::optional<std::string>& dialect = {},
                        std::optional<SearchKind> search = {});
// Like load_target(), but parses the YAML in `text`. `name` is the file name to report.
CheckTarget parse_target(const std::string& name, const std::string& text,
                         const std::optional<std::string>& dialect,
                         std::optional<SearchKind> search);
// ERRORS: throws InputError for an unreadable or invalid file.
std::vector<std::string> read_scenario_dialects(const std::string& file);
bool is_textbook(const std::string& path);
// ERRORS: throws InputError if `name` is not a known dialect.
void require_dialect(const std::string& name);

}  // namespace slotlab
