// Collects the rows that the other files define beside their predicates, and adds those that have
// no predicate.
#include "models/properties/registry.h"

#include <algorithm>
#include <utility>

#include "models/properties/predicates.h"
#include "models/properties/violation_text.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::properties {
namespace {

PropertyInfo make_run_check(const char* name, Backends backends, const char* description,
                            const char* message = "") {
  return {.name = name,
          .description = description,
          .backends = backends,
          .defaults = backends,
          .input = Input::run,
          .message = message};
}

PropertyInfo make_skippable(PropertyInfo row) {
  row.is_skippable = true;
  return row;
}

// A check that only some steps of a script make.
PropertyInfo make_step_check(const char* name, const char* description) {
  return {.name = name, .description = description, .backends = kServerFuzz, .input = Input::run};
}

std::vector<PropertyInfo> list_run_checks() {
  return {
      make_run_check(kNoServerCrash, kRunningCluster,
                     "No server fails an assertion, gets a fatal signal or exits with an error."),
      make_run_check(kNoServerHang, kRunningCluster, "No server computes endlessly.",
                     "{node}: {0}"),
      make_skippable(make_run_check(
          kTopologyRepliesAgree, kRunningCluster,
          "In the end, CLUSTER SLOTS and CLUSTER SHARDS of each node match its CLUSTER NODES.")),
      make_skippable(
          make_run_check(kFailuresDetected, kRunningCluster,
                         "In the end, exactly the nodes that are down are flagged as failing.")),
      make_skippable(make_run_check(kValidRedirections, kRunningCluster,
                                    "MOVED and ASK name the slot of the keys and another node.")),
      make_skippable(make_run_check(
          kReplicasAgree, kRunningCluster,
          "In the end, a replica that has reached the offset of its master has its data.",
          "{node} has reached the offset of its master {peer}, but its data differs ({0} on "
          "{node}, {1} on {peer})")),
      make_skippable(
          make_run_check(kValidElections, kRunningCluster,
                         "Each election has one winner, for which a majority has voted.",
                         "{node} wins the election for epoch {epoch} with {0} of that epoch "
                         "from {1}")),
      make_skippable(make_run_check(
          kNoUndoneFailover, kRunningCluster,
          "No promoted replica returns to its old master without a second failover.",
          "the failover from {node} to {peer} is undone, which loses any write to {peer}")),
      make_run_check(kNoLastingDamage, kModel,
                     "No run ends with damage, such as an undone failover. A trace has this name "
                     "if its damage violates none of the default invariants.",
                     "the run ends with damage"),
      make_skippable(
          make_run_check(kNoAccidentalMerge, kServerFuzz, "Only a command joins two clusters.",
                         "{node} has added {peer}, although no command joined their clusters")),
      make_step_check(kWorkloadValues,
                      "Each acknowledged write of a workload is present once, with its expiry."),
      make_step_check(kScriptAssertion, "Each reply and log satisfies the assertion of its step."),
      make_skippable(make_run_check(kMembersRunning, kToolTest,
                                    "In the end, every node that the cluster lists is running.",
                                    "{node} is down, although {peer} still lists it as a member")),
      make_run_check(kProgramSucceeds, kToolTest,
                     "The program uses the cluster, ends, and succeeds if there is no fault.",
                     "the program exited with status {0}"),
      make_run_check(kGoal, kToolTest, "The program reaches its goal, or does not report success.",
                     "the goal is not met: {0} (final state: {1})"),
  };
}

std::vector<PropertyInfo> make_registry() {
  std::vector<PropertyInfo> rows;
  for (const auto list : {list_ownership_properties, list_key_properties, list_failover_properties,
                          list_client_properties, list_progress_properties}) {
    append_range(rows, list());
  }
  std::ranges::stable_partition(
      rows, [](const PropertyInfo& row) { return row.modality != sim::Modality::sometimes; });
  append_range(rows, list_run_checks());
  return rows;
}

// The sim::Property::explain of a row. Its type leads find_property_info() back to that row.
struct RowExplainer {
  const PropertyInfo* row = nullptr;
  ActorRolesPtr roles;

  std::string operator()(const sim::SystemView& view) const {
    const std::optional<Violation> violation = row->find_violation(*roles, view);
    return violation ? format_violation(*violation) : "";
  }
};

}  // namespace

bool PropertyInfo::is_true(const ActorRoles& roles, const sim::SystemView& view) const {
  return holds != nullptr ? holds(roles, view) : !find(roles, view);
}

std::optional<Violation> PropertyInfo::find_violation(const ActorRoles& roles,
                                                      const sim::SystemView& view) const {
  SIM_ASSERT(has_predicate(), std::string(name));
  if (find == nullptr && holds(roles, view)) return std::nullopt;
  std::optional<Violation> violation = find != nullptr ? find(roles, view) : Violation{};
  if (violation) violation->property = name;
  return violation;
}

const std::vector<PropertyInfo>& registry() {
  static const std::vector<PropertyInfo> kRegistry = make_registry();
  return kRegistry;
}

const PropertyInfo* find_property(std::string_view name) {
  return find_by(registry(), &PropertyInfo::name, name);
}

std::vector<std::string> list_names(const std::function<bool(const PropertyInfo&)>& is_selected) {
  std::vector<std::string> names;
  for (const PropertyInfo& row : registry()) {
    if (is_selected(row)) names.emplace_back(row.name);
  }
  return names;
}

std::vector<std::string> list_default_checks(Backends backend) {
  return list_names([&](const PropertyInfo& row) { return (row.defaults & backend) != 0; });
}

sim::Property make_property(std::string_view name, sim::Modality modality, ActorRolesPtr roles) {
  const PropertyInfo* const row = find_property(name);
  SIM_ASSERT(row != nullptr && row->has_predicate(), std::string(name));
  SIM_ASSERT(modality != sim::Modality::leads_to);
  sim::Property property;
  property.name = name;
  property.modality = modality;
  property.holds = sim::ProjectedPredicate{
      [row, roles](const sim::SystemView& view) { return row->is_true(*roles, view); },
      row->projection};
  property.explain = RowExplainer{row, roles};
  property.describe_approximation = row->describe_approximation;
  return property;
}

sim::Property make_leads_to(std::string_view from, std::string_view to, ActorRolesPtr roles) {
  const sim::Property premise = make_property(from, sim::Modality::always, roles);
  sim::Property property = make_property(to, sim::Modality::always, roles);
  property.name = premise.name + " leads to " + property.name;
  property.modality = sim::Modality::leads_to;
  property.then = std::exchange(property.holds, premise.holds);
  if (!property.describe_approximation) {
    property.describe_approximation = premise.describe_approximation;
  }
  return property;
}

const PropertyInfo* find_property_info(const sim::Property& property) {
  const auto* const explainer = property.explain.target<RowExplainer>();
  return explainer == nullptr ? nullptr : explainer->row;
}

bool is_built_in(const sim::Property& property, std::string_view name) {
  const PropertyInfo* const row = find_property_info(property);
  return row != nullptr && row->name == name;
}

std::optional<Violation> find_violation(const sim::Property& property,
                                        const sim::SystemView& view) {
  const auto* const explainer = property.explain.target<RowExplainer>();
  if (explainer == nullptr) return std::nullopt;
  return explainer->row->find_violation(*explainer->roles, view);
}

}  // namespace slotlab::properties
