// One change of a server causes many mismatches in a run. If B has another epoch after event 3, C
// may list another owner after event 5. Only the first is news, so the report must not show the
// second as a change of its own.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "tools/servers/compare/change_group.h"

namespace slotlab::compare {

// Gets the mismatches of one run in their order. The groups must outlive it.
class EffectTracker {
 public:
  struct Cause {
    ChangeGroup* group;
    ChangeGroup::Origin origin;
  };

  // Returns the change of an earlier mismatch that can have caused this one. Returns nullopt for a
  // primary mismatch, which has no such cause.
  std::optional<Cause> find_cause(const Mismatch& mismatch) const;
  // Records that the mismatch has been added to the group of `cause`.
  void record(const Mismatch& mismatch, const Cause& cause);

 private:
  using FieldChanges = std::map<replay::Field, ChangeGroup*>;  // the first change of each field

  std::map<std::string, FieldChanges> fields_by_node_;
  std::map<std::size_t, ChangeGroup*> primary_by_event_;
  ChangeGroup* last_change_of_state_ = nullptr;
};

}  // namespace slotlab::compare
