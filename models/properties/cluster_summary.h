// A global summary of a cluster state: each node's view of slot ownership, open slots, key
// locations and operator progress. Used by reports that compare final states in more detail than a
// property verdict gives.
#pragma once

#include <compare>
#include <string>
#include <utility>
#include <vector>

#include "models/properties/registry.h"

namespace slotlab::properties {

struct Picture {
  struct Ownership {
    std::string slot;                                       // "7", "0-5460"
    std::vector<std::pair<std::string, std::string>> says;  // (live node, owner in its view)
    bool owned = false;  // claimed by a node that is live or can restart
    auto operator<=>(const Ownership&) const = default;
  };
  struct Mark {
    std::string node, slot, peer;
    bool migrating = false;  // false: importing
    auto operator<=>(const Mark&) const = default;
  };
  struct Key {
    std::string key, slot;
    std::vector<std::string> at;  // nodes that store the key and are live or can restart
    auto operator<=>(const Key&) const = default;
  };
  std::vector<Ownership> slots;  // excludes anchor slots
  std::vector<Mark> marks;  // on nodes that are live or can restart
  std::vector<Key> keys;  // initial keys and all keys that currently exist
  std::vector<std::string> down, gone;
  std::vector<std::pair<std::string, std::string>> operators;  // (name, progress)
  auto operator<=>(const Picture&) const = default;
};

Picture picture_of(const Cast& cast, const sim::SystemView& view);

// Returns the owner on which all live nodes agree: a node name or "none". Returns "split" if their
// views differ, and "no live nodes" if there are no views.
std::string owner_text(const Picture::Ownership& slot);
// Example: "A migrating 7 to B".
std::string mark_text(const Picture::Mark& mark);
// Formats one line, such as "7: owner is B on all live nodes; k1 on A and B; C down".
std::string picture_text(const Picture& picture);

}  // namespace slotlab::properties
