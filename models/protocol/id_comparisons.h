// The pairs of node ids that the model has compared. Ids affect a run only through these
// comparisons, so two assignments of ids that order each recorded pair alike give the same search.
#pragma once

#include <mutex>
#include <set>
#include <utility>

#include "models/protocol/directory.h"

namespace slotlab::protocol {

// Thread-safe.
class IdComparisons {
 public:
  using Pairs = std::set<std::pair<NodeId, NodeId>>;

  void add(NodeId a, NodeId b) {
    const std::lock_guard lock(mutex_);
    pairs_.insert({a, b});
  }

  Pairs pairs() const {
    const std::lock_guard lock(mutex_);
    return pairs_;
  }

 private:
  mutable std::mutex mutex_;
  Pairs pairs_;
};

}  // namespace slotlab::protocol
