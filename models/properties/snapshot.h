// The observable state of a cluster, in a form that every backend can provide. Information that a
// backend could not obtain is absent, never replaced by a default.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/properties/registry.h"
#include "models/protocol/directory.h"
#include "models/protocol/nodes_text.h"
#include "models/protocol/slot_ranges.h"
#include "sim/explorer.h"
#include "sim/system/environment.h"

namespace slotlab::properties {

// A node's view of the cluster, as in CLUSTER NODES and CLUSTER INFO.
struct LocalView {
  std::vector<protocol::NodeLine> nodes = {};  // exactly one entry has the `myself` flag
  protocol::Epoch current_epoch = 0;
  protocol::Epoch config_epoch = 0;  // cluster_my_epoch: a replica reports that of its master
  bool state_ok = false;             // false for a node that is down

  const protocol::NodeLine& myself() const;
  const protocol::NodeLine* find_node(std::string_view id) const;   // null if not in the table
  const protocol::NodeLine* find_owner(protocol::Slot slot) const;  // null if unassigned
  bool claims(protocol::Slot slot) const { return find_owner(slot) == &myself(); }
  // Derives `config_epoch` from the node table, for sources that do not report it.
  protocol::Epoch compute_config_epoch() const;
};

struct NodeSnapshot {
  std::string name = {};
  std::optional<sim::Status> status = {};  // nullopt if unknown
  // For a node that is down, the view with which it would restart. nullopt if unknown.
  std::optional<LocalView> view = {};
  std::string error = {};  // the reason why `view` is unknown
  // Whether the node is a replica that has reached its master's offset. nullopt if unknown.
  std::optional<bool> in_sync = {};
  bool sends_keys = false;  // It is known to be in a MIGRATE or an atomic migration.
  // Sorted key names, as in CLUSTER GETKEYSINSLOT. The keys of a slot without an entry are unknown.
  std::map<protocol::Slot, std::vector<std::string>> keys = {};
};

struct ClusterSnapshot {
  std::vector<NodeSnapshot> nodes = {};  // one per server process, including unreachable ones
};

// Whether the property depends only on the contents of a snapshot. A reachability goal of the views
// does not: it may also read the initial owners of the slots.
bool is_snapshot_property(const PropertyInfo& property);

class SnapshotState;

struct SnapshotResult {
  sim::Verdict verdict = sim::Verdict::inconclusive;
  Violation violation = {};  // if the verdict is `violated`
  std::string unknown = {};  // the missing information, if it is `inconclusive`
};

// Evaluates a property for the given slots, with the predicate that the model checker uses. If the
// status or view of a node is unknown, the verdict is `violated` if the other nodes prove a
// violation, and otherwise `inconclusive`.
// REQUIRES: is_snapshot_property(), or it is no-orphaned-keys.
SnapshotResult evaluate_property(std::string_view property, const ClusterSnapshot& snapshot,
                                 const std::vector<protocol::SlotRange>& slots = {
                                     {0, protocol::kSlots - 1}});
// Does the same for several properties, and is faster than separate calls.
class SnapshotEvaluator {
 public:
  // `snapshot` must outlive the evaluator, and must not change.
  explicit SnapshotEvaluator(const ClusterSnapshot& snapshot) : snapshot_(snapshot) {}
  SnapshotResult evaluate(std::string_view property, const protocol::SlotRanges& slots);

 private:
  const ClusterSnapshot& snapshot_;
  std::map<protocol::SlotRanges, std::shared_ptr<const SnapshotState>> states_;
};

// Presents the snapshot to `visit` as a state of the model, in which each of `ranges` consists of
// whole slot classes. It has only the first key of each class, and no operators or clients. Returns
// why that is impossible, or "".
std::string visit_snapshot(
    const ClusterSnapshot& snapshot, const std::vector<protocol::SlotRange>& ranges,
    const std::function<void(const ActorRoles&, const sim::SystemView&)>& visit);

// Evaluates a goal in a cluster that has started as `start` describes. The verdict is
// `inconclusive` if the state of a node is unknown. REQUIRES: its input is Input::views.
SnapshotResult evaluate_reachability(std::string_view property, const ClusterSnapshot& snapshot,
                                     const ActorRoles& start);

// Returns true for a node that has left the cluster or has not joined it: it has no slots, and
// either the owners of slots do not list it or it does not list them.
bool is_outside_cluster(const NodeSnapshot& node, const ClusterSnapshot& snapshot);

}  // namespace slotlab::properties
