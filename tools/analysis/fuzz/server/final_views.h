// Finds the causes that the last saved views of the running nodes show. Private to this directory.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/fuzz/server/mechanisms.h"

namespace slotlab::fuzz::server {

// Each function returns nothing if the views do not have the state that it looks for.
class FinalViews {
 public:
  // REQUIRES: the run has ended, and both arguments outlive this object.
  FinalViews(const Timeline& timeline, const cluster::Cluster& cluster);

  // A node does not list the slot under its claimant, or no replica replaces its failed owner.
  std::optional<Cause> explain_slot(protocol::Slot slot) const;
  // Likewise for the first slot of any master; or a node lacks the address of another.
  std::optional<Cause> explain_any_view() const;
  // A node lists the slot under a former owner whose config epoch is at least the claimant's.
  std::optional<Cause> explain_rival_claim(protocol::Slot slot) const;
  // The owner has a new ID, or another node does not know it.
  std::optional<Cause> explain_departed_owner(protocol::Slot slot) const;

  // For a violation of topology-replies-agree or failures-detected.
  std::optional<Cause> explain_topology_reply(const properties::Violation& violation) const;
  std::optional<Cause> explain_failure_flag(const properties::Violation& violation) const;

 private:
  using Kind = Change::Kind;
  using Node = Timeline::Node;

  const Node* find_claimant(protocol::Slot slot) const;  // null if there is none
  bool has_running_majority(const properties::LocalView& view) const;
  Cause make_replica_owner_cause(const Node& node, const protocol::NodeLine& line) const;
  std::optional<Cause> explain_stale_address(const Node& node,
                                             const protocol::NodeLine& line) const;
  std::optional<Cause> explain_missing_failover(protocol::Slot slot) const;

  const Timeline& timeline_;
  const cluster::Cluster& cluster_;
  std::vector<const Node*> running_;  // those whose view is known
};

}  // namespace slotlab::fuzz::server
