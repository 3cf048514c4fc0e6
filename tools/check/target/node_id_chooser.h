// Chooses node IDs that are in a wanted order. An ID is "stated" if the scenario gives it or uses
// it in a command. The other IDs are "open", and only those can change.
#pragma once

#include "tools/check/target/target.h"

namespace slotlab {

struct IdPair {  // The indices of two nodes, by the order of their IDs.
  std::size_t smaller = 0, greater = 0;
  auto operator<=>(const IdPair&) const = default;
};

class NodeIdChooser {
 public:
  explicit NodeIdChooser(const CheckTarget& target);  // REQUIRES: `target` is a scenario.

  const std::vector<std::string>& default_ids() const { return default_ids_; }  // by node
  bool has_open_id() const { return contains(has_stated_id_, false); }
  // Returns IDs, by node, that agree with `pairs` and the stated IDs, or nullopt if there are none.
  std::optional<std::vector<std::string>> choose_ids(const std::vector<IdPair>& pairs) const;

 private:
  std::vector<std::string> default_ids_;
  std::vector<bool> has_stated_id_;  // by node
};

}  // namespace slotlab
