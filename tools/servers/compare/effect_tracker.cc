#include "tools/servers/compare/effect_tracker.h"

#include "sim/base/ranges.h"

namespace slotlab::compare {

// The cases go from the closest relation to the loosest.
std::optional<EffectTracker::Cause> EffectTracker::find_cause(const Mismatch& mismatch) const {
  using enum ChangeGroup::Origin;
  if (mismatch.is_crash()) return std::nullopt;  // A crash must not be hidden among effects.
  const FieldChanges fields = find_or_default(fields_by_node_, mismatch.node);

  // The same field of the same node still differs.
  if (fields.contains(mismatch.field)) return Cause{fields.at(mismatch.field), later_effect};

  // One event has changed several fields.
  if (primary_by_event_.contains(mismatch.event))
    return Cause{primary_by_event_.at(mismatch.event), immediate_effect};

  // Once the states of the nodes differ, anything can follow.
  if (last_change_of_state_ != nullptr) return Cause{last_change_of_state_, later_effect};

  // A restart turns a difference in nodes.conf into one of the field that was saved there.
  for (const auto& [field, group] : fields) {
    if (field.saved_name == mismatch.field.name) return Cause{group, later_effect};
  }
  return std::nullopt;
}

void EffectTracker::record(const Mismatch& mismatch, const Cause& cause) {
  const bool is_new = fields_by_node_[mismatch.node].emplace(mismatch.field, cause.group).second;
  // A difference in the initial state is in every run, and must not explain all others.
  if (is_new && mismatch.affects_state() && !mismatch.is_in_initial_state())
    last_change_of_state_ = cause.group;
  if (cause.origin == ChangeGroup::Origin::primary) primary_by_event_[mismatch.event] = cause.group;
}

}  // namespace slotlab::compare
