// The orders of the initial config epochs and node IDs that a scenario leaves open. The epochs
// decide whether a destination bumps its epoch, and the IDs which node wins an epoch collision.
//
// One order represents all that give the same runs. For epochs, that follows from the scenario
// (models/scenario/involvement.h). For IDs, a search records the pairs that the nodes compare, and
// each new pair adds the order in which it is reversed.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/analysis/check/target.h"

namespace slotlab {

class InitialOrders {
 public:
  // The first order is that of the file. Each has the properties of `target`, followed by those of
  // procedure_goals.h. REQUIRES: `target` is a scenario and outlives this object.
  explicit InitialOrders(const CheckTarget& target);

  std::size_t size() const { return orders_.size(); }  // grows in split()
  bool is_truncated() const { return is_truncated_; }  // Too many orders of epochs to list.
  bool varies_epochs() const { return varies_epochs_; }
  bool varies_ids() const;

  // Returns the target in that order, pruned like the original. Compiles it on first use.
  const std::shared_ptr<CheckTarget>& target(std::size_t index);
  // Call it after each search of target(index), on all `ranks` together if there are any. Appends
  // the orders of IDs that the search has not covered.
  void split(std::size_t index, sim::Communicator* ranks);
  // Returns the open choices of an order, as in "config epochs B 1, A 2; node IDs A1 < B", or "".
  // It has only the IDs that `run`, a path of target(index)->searched(), or its end compares.
  std::string describe(std::size_t index, const sim::Run& run) const;

 private:
  struct IdPair {  // Indices of nodes.
    std::size_t smaller = 0, greater = 0;
    auto operator<=>(const IdPair&) const = default;
  };
  struct Order {
    std::vector<protocol::Epoch> epochs;  // by node; unused for a replica
    std::vector<std::string> ids;         // by node
    std::vector<IdPair> chosen = {};      // It represents the orders of IDs that agree with these.
    std::shared_ptr<CheckTarget> target = {};
  };

  void add_epoch_orders();
  void add_symmetric_pairs();
  std::shared_ptr<CheckTarget> compile(const Order& order) const;
  std::vector<IdPair> list_compared_ids(const Order& order, sim::Communicator* ranks) const;
  std::optional<std::vector<std::string>> assign_ids(std::vector<IdPair> pairs) const;

  const CheckTarget& original_;
  const scenario::Scenario& scenario_;
  std::vector<IdPair> symmetric_;    // Assumed in every order, without loss of generality.
  std::vector<bool> has_stated_id_;  // by node
  std::deque<Order> orders_;
  bool is_truncated_ = false;
  bool varies_epochs_ = false;
};

// States the default epochs and IDs in target.scenario, so that it has only the order of the file.
void fix_initial_order(CheckTarget& target);

}  // namespace slotlab
