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

struct ClusterSummary {
  struct Ownership {
    std::string slot;                                        // "7", "0-5460"
    std::vector<std::pair<std::string, std::string>> views;  // (live node, owner in its view)
    bool owned = false;  // claimed by a node that is live or can restart
    auto operator<=>(const Ownership&) const = default;
  };
  struct OpenSlot {
    std::string node, slot, peer;
    bool migrating = false;  // false: importing
    auto operator<=>(const OpenSlot&) const = default;
  };
  struct Key {
    std::string key, slot;
    std::vector<std::string> nodes;  // nodes that store the key and are live or can restart
    auto operator<=>(const Key&) const = default;
  };
  std::vector<Ownership> slots;      // excludes anchor slots
  std::vector<OpenSlot> open_slots;  // on nodes that are live or can restart
  std::vector<Key> keys;             // initial keys and all keys that currently exist
  std::vector<std::string> down, permanently_down;
  std::vector<std::pair<std::string, std::string>> operators;  // (name, progress)
  auto operator<=>(const ClusterSummary&) const = default;
};

ClusterSummary summarize_cluster(const ActorRoles& roles, const sim::SystemView& view);

// Returns the owner on which all live nodes agree: a node name or "none". Returns "split" if their
// views differ, and "no live nodes" if there are no views.
std::string format_owner(const ClusterSummary::Ownership& slot);
// Example: "A migrating 7 to B".
std::string format_open_slot(const ClusterSummary::OpenSlot& open_slot);
// Formats one line, such as "slot 7: all live nodes see B as the owner; k1 on A; C down".
std::string format_summary(const ClusterSummary& summary);

}  // namespace slotlab::properties
