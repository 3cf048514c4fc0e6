// Maps each slot class to a node: its owner, or the peer of an open slot. Adjacent slots usually
// map to the same node, so the map is run-length encoded. Copying, comparing and scanning the runs
// take time proportional to their number.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/slots.h"
#include "sim/base/assert.h"
#include "sim/base/encoder.h"

namespace slotlab::protocol {

class SlotMap {
 public:
  struct Run {
    SlotClass first = 0;  // the run extends to the start of the next run
    NodeId node = kNoNode;
    bool operator==(const Run&) const = default;
  };
  // Assignable proxy returned by `map[slot]`.
  class Reference {
   public:
    Reference(SlotMap& map, std::size_t slot) : map_(map), slot_(slot) {}
    Reference(const Reference&) = default;
    operator NodeId() const { return std::as_const(map_)[slot_]; }
    Reference& operator=(NodeId node) {
      map_.set(slot_, node);
      return *this;
    }
    Reference& operator=(const Reference& other) { return *this = NodeId{other}; }

   private:
    SlotMap& map_;
    std::size_t slot_;
  };

  void assign(std::size_t classes, NodeId node);
  std::size_t size() const { return size_; }
  NodeId operator[](std::size_t slot) const { return runs_[find_run(slot)].node; }
  Reference operator[](std::size_t slot) { return {*this, slot}; }
  void set(std::size_t slot, NodeId node);
  void replace(NodeId from, NodeId to);

  const std::vector<Run>& runs() const { return runs_; }
  std::size_t end_of(std::size_t run) const {
    return run + 1 < runs_.size() ? runs_[run + 1].first : size_;
  }
  // Returns true if every slot maps to `node`.
  bool is_all(NodeId node) const {
    return runs_.empty() || (runs_.size() == 1 && runs_[0].node == node);
  }
  bool has(NodeId node) const;
  SlotSet slots_of(NodeId node) const;
  bool has_exact_slots(NodeId node, const SlotSet& slots) const;  // slots_of(node) == slots
  void encode(sim::Encoder& out) const;  // like a vector with the node of each slot
  bool operator==(const SlotMap&) const = default;

 private:
  // The properties of a search call this most, so the binary search has no unpredictable branch.
  [[gnu::always_inline]] std::size_t find_run(std::size_t slot) const {
    SIM_ASSERT(slot < size_);
    std::size_t run = 0;
    for (std::size_t count = runs_.size(); count > 1; count -= count / 2)
      run += runs_[run + count / 2].first <= slot ? count / 2 : 0;
    return run;
  }

  std::vector<Run> runs_;  // adjacent runs have different nodes
  std::size_t size_ = 0;
};

}  // namespace slotlab::protocol
