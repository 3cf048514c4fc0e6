// What the steps of an operator do to keys on purpose. Such a change is no loss.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "models/properties/view.h"

namespace slotlab::properties {

struct OwnWrite {
  std::set<std::optional<std::string>> values = {};  // that the key may have got; nullopt: none
  bool replaces_value = false;  // A node has acknowledged one of them, so the old value is invalid.
  bool is_unknown = false;      // as after INCR: it may also have any other value
  bool has_ttl = false;         // Only a short one also adds nullopt to `values`.

  // Whether a client may read this because of the write.
  bool explains(bool is_nil) const {
    return is_nil ? may_remove() : is_unknown || values.size() > values.count(std::nullopt);
  }
  bool may_remove() const { return values.contains(std::nullopt); }
};
using OwnWrites = std::map<std::string, OwnWrite>;  // by key

// Returns the writes of the steps from `first` up to the current one, which may have been sent.
// A tool has none, and a DEL of a mere copy is none: neither is meant to change what clients read.
OwnWrites list_own_writes(const oper::Operator& op, std::size_t first = 0);
OwnWrites list_own_writes(const ActorRoles& roles, const sim::SystemView& view);  // of all
// Likewise, but a key may be gone only if a node of the model has removed it for such a reason.
OwnWrites list_executed_writes(const ActorRoles& roles, const sim::SystemView& view);

}  // namespace slotlab::properties
