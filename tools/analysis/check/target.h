// The input of the model checker: a state space with properties and optional expected verdicts. It
// is compiled from a scenario, or from a textbook model, which tests the checker itself.
#pragma once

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
  // Model settings in display order, such as {"heartbeats", "merged"}.
  std::vector<std::pair<std::string, std::string>> settings;
  SearchKind search = SearchKind::exact;  // Unless it is `full`, `space` omits no-op messages.
  // The states to explore. It is mutable because it caches transitions, which reset_space() frees.
  mutable std::unique_ptr<sim::Space> space;
  std::unique_ptr<sim::Space> full_space() const;  // Creates a space with all messages.

  // The scenario and its compiled form. A textbook model leaves all members from here on empty.
  std::optional<scenario::Scenario> scenario;
  std::string scenario_text;  // The YAML to embed in traces.
  std::string dialect;
  std::shared_ptr<const sim::System> system;
  properties::ActorRolesPtr roles;  // Which actors of `system` are nodes, operators and clients.
  std::vector<sim::Property> properties;
  bool has_replaced_properties = false;  // Whether set_properties() has been called.
  std::vector<scenario::Assumption> assumptions;

  // The scenario's `expect` section. The vectors have one element per property.
  bool has_expectations = false;
  std::vector<sim::Verdict> expected;
  std::vector<std::optional<sim::Severity>> expected_severity;  // nullopt accepts any severity.
  // If the scenario does not list `dialect`: the listed dialect from which `expected` is taken.
  std::string expected_dialect;

  // A bystander is a node that neither the migration nor a fault involves. To shorten the search,
  // prune_bystanders() removes as many as it can, and has the gossip of the others arrive on time.
  bool simplifies_bystanders = false;     // Whether prune_bystanders() has been applied.
  std::unique_ptr<CheckTarget> pruned;    // The smaller cluster; null if no node was removed.
  std::vector<std::string> pruned_nodes;  // The names of the removed nodes.
  std::string pruned_description;         // For example "D to T (represented by C)".

  bool is_textbook() const { return system == nullptr; }
  const CheckTarget& without_pruned_nodes() const { return pruned ? *pruned : *this; }
};

bool is_listed_dialect(const scenario::Scenario& scenario, const std::string& dialect);
// A scenario expects a violation in Redis 7.0, but is checked with 8.0, which it does not list and
// which may have the fix. Returns true if, in such a case, the verdict `found` for the property at
// `index` is not a violation. REQUIRES: the target has expectations.
bool is_expectation_waived(const CheckTarget& target, std::size_t index, sim::Verdict found);
// Whether `found` is the expected verdict. If there is none, or it is waived, it must be `holds`.
bool is_acceptable_verdict(const CheckTarget& target, std::size_t index, sim::Verdict found);

// Returns what the scenario expects of `check` in `dialect`, or nullopt if it has no expectations.
// For an unlisted dialect, it uses the closest listed release, or else the first listed dialect.
// REQUIRES: `check` belongs to the scenario, and `dialect` is known.
std::optional<scenario::Expectation> find_expectation(const scenario::Scenario& scenario,
                                                      const scenario::CheckSpec& check,
                                                      const std::string& dialect);

// Whether the target has the default properties, which fail only on a permanent violation.
bool has_default_checks(const CheckTarget& target);

// Sets the last group of members above. Does nothing for SearchKind::full or a textbook model.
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
