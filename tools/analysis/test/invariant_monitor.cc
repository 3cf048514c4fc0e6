#include "tools/analysis/test/invariant_monitor.h"

namespace slotlab::test {

void InvariantMonitor::observe(const ClusterSnapshot& members, RunPosition position) {
  const bool has_all_slots =
      slots_.size() == 1 && slots_.front() == protocol::SlotRange{0, protocol::kSlots - 1};
  if (!has_all_slots) slots_ = add_assigned_slots(std::move(slots_), members);
  undecided_.clear();
  if (slots_.empty()) return;
  const std::vector<std::string_view> names = {kSlotHasOwner, kOneOwner, kViewsAgree, kNoOpenSlots};
  const auto results = properties::evaluate_properties(names, members, slots_);
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (results[i].verdict == sim::Verdict::violated) {
      record(std::string(names[i]), results[i].explanation, position);
    } else if (results[i].verdict == sim::Verdict::holds) {
      record(std::string(names[i]), std::nullopt, position);
    } else {
      undecided_ = results[i].explanation;
    }
  }
}

void InvariantMonitor::record(const std::string& property,
                              const std::optional<std::string>& violation, RunPosition position) {
  const auto known = active_.find(property);
  if (known == active_.end()) {
    if (violation) active_.emplace(property, position.make_violation(property, *violation));
  } else if (violation) {
    known->second.text = *violation;
  } else {
    resolved_.push_back(
        active_.extract(known).mapped().rated(properties::classify({.has_recovered = true})));
    if (position.origin == Violation::Origin::command) resolved_.back().until = position.command;
  }
}

}  // namespace slotlab::test
