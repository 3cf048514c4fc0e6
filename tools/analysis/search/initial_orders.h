// The orders of the initial config epochs and node IDs that a scenario leaves open. The epochs
// decide whether a destination bumps its epoch, and the IDs which node wins an epoch collision.
//
// Only orders that can give different runs are listed. Those of the epochs are known at the start.
// Those of the IDs are found by searching: if a search with A < B < C compares only the IDs of A
// and B, add_id_orders() appends one order with B < A, and none that moves C.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "tools/analysis/search/node_id_chooser.h"
#include "tools/analysis/search/procedure_goals.h"

namespace slotlab {

// The orders of the masters' initial config epochs that can give different runs. If a slot moves
// from A to B, it matters whether A < B, and whether B has the greatest epoch of the cluster.

using NodeEpochs = std::vector<protocol::Epoch>;  // by node; unused for a replica
using NodeIndices = std::vector<std::size_t>;

struct EpochOrders {
  std::vector<NodeEpochs> orders;
  bool is_truncated = false;  // There are too many to list.
};

// Omits the scenario's default order. An epoch that the scenario states is the same in all orders.
EpochOrders list_other_epoch_orders(const scenario::Scenario& scenario);

// Returns the masters in ascending order of their epochs.
NodeIndices sort_masters(const scenario::Scenario& scenario, const NodeEpochs& epochs);

class InitialOrders {
 public:
  // The first order is that of the file. Each has the properties of `target`, followed by those of
  // procedure_goals.h. REQUIRES: `target` is a scenario and outlives this object.
  explicit InitialOrders(const CheckTarget& target);

  std::size_t size() const { return orders_.size(); }                   // grows in add_id_orders()
  std::size_t epoch_order_count() const { return epoch_order_count_; }  // the initial size()
  bool is_truncated() const { return is_truncated_; }  // Too many orders of epochs to list.
  bool varies_epochs() const { return varies_epochs_; }
  bool varies_ids() const { return id_chooser_.has_open_id(); }
  bool has_unchecked_effects() const { return goals_ && goals_->is_truncated(); }

  // Returns the target in that order. Compiles it on first use.
  const std::shared_ptr<CheckTarget>& target(std::size_t index);
  // Call it after each search of target(index). Under MPI, all `ranks` must call it together.
  void add_id_orders(std::size_t index, sim::Communicator* ranks);
  // For example "config epochs B 1, A 2; node IDs A1 < B", or "" if the scenario states them all.
  // Lists only the IDs that nodes compare during `run`, or while the cluster settles after it.
  std::string describe(std::size_t index, const sim::Run& run) const;

 private:
  struct Order {
    std::vector<protocol::Epoch> epochs;   // by node; unused for a replica
    std::vector<std::string> ids;          // by node
    std::vector<IdPair> fixed_pairs = {};  // Other orders cover the reverse of each.
    std::shared_ptr<CheckTarget> target = {};
  };

  CheckTarget compile(std::size_t index) const;
  std::vector<IdPair> list_compared_ids(const Order& order, const CheckTarget& searched) const;
  std::vector<IdPair> list_ids_compared_in(std::size_t index, const sim::Run& run) const;

  const CheckTarget& original_;
  const scenario::Scenario& scenario_;
  const NodeIdChooser id_chooser_;
  std::optional<ProcedureGoals> goals_;
  std::deque<Order> orders_;
  std::size_t epoch_order_count_ = 0;
  bool is_truncated_ = false;
  bool varies_epochs_ = false;
};

}  // namespace slotlab
