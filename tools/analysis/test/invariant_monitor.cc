#include "tools/analysis/test/invariant_monitor.h"

namespace slotlab::test {

std::vector<scenario::CheckSpec> list_named_checks(const scenario::Scenario& scenario) {
  return filter_to_vector(scenario.checks, [](const scenario::CheckSpec& check) {
    const bool is_in_file = check.property.at.line != 0;  // a default check has no position
    return is_in_file && check.modality != sim::Modality::sometimes;
  });
}

bool is_testable(const scenario::CheckSpec& check) {
  return check.modality != sim::Modality::leads_to &&
         (properties::find_property(check.name())->backends & properties::kToolTest) != 0;
}

InvariantMonitor::InvariantMonitor(const std::vector<scenario::CheckSpec>& checks) {
  for (const scenario::CheckSpec& check : checks) {
    const properties::PropertyInfo& registered = *properties::find_property(check.name());
    if (!is_snapshot_property(registered)) continue;  // it needs more than a snapshot
    properties_.push_back(check.name());
    if (registered.modality == sim::Modality::always || check.modality == sim::Modality::always) {
      invariants_.insert(check.name());
    }
  }
}

void InvariantMonitor::observe(const ClusterSnapshot& members, RunPosition position) {
  if (slots_ != protocol::kEverySlot) slots_ = list_assigned_slots(members, std::move(slots_));
  if (slots_.empty()) return;
  const auto results = properties::evaluate_properties(properties_, members, slots_);
  for (std::size_t i = 0; i < properties_.size(); ++i) {
    if (results[i].verdict == sim::Verdict::violated) {
      record(properties_[i], results[i].violation, position);
    } else if (results[i].verdict == sim::Verdict::holds) {
      record(properties_[i], std::nullopt, position);
    }
  }
}

void InvariantMonitor::record(const std::string& property,
                              const std::optional<properties::Violation>& violation,
                              RunPosition position) {
  const auto known = active_.find(property);
  if (known == active_.end()) {
    if (violation) active_.emplace(property, position.locate(*violation));
  } else if (violation) {
    // Update the details, but keep the position at which the violation began.
    static_cast<properties::Violation&>(known->second) = *violation;
  } else {  // the violation has ended
    TestViolation& ended = resolved_.emplace_back(std::move(active_.extract(known).mapped()));
    ended.set_rating(properties::classify({.has_recovered = true}));  // severity `transient`
    if (position.origin == TestViolation::Origin::command) ended.until = position.command;
  }
}

}  // namespace slotlab::test
