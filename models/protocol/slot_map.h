// Maps each slot class to a node: its owner, or the peer of an open slot. Adjacent slots usually
// map to the same node, so the map is run-length encoded. Copying, comparing and scanning the runs
// take time proportional to their number.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/slots.h"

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
  class const_iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = NodeId;
    using difference_type = std::ptrdiff_t;
    using pointer = const NodeId*;
    using reference = NodeId;
    const_iterator() = default;
    const_iterator(const SlotMap& map, std::size_t slot) : map_(&map), slot_(slot) {}
    NodeId operator*() const { return map_->runs_[run_].node; }
    const_iterator& operator++() {
      if (++slot_ == map_->end_of(run_)) ++run_;
      return *this;
    }
    const_iterator operator++(int) {
      const const_iterator before = *this;
      ++*this;
      return before;
    }
    bool operator==(const const_iterator& other) const { return slot_ == other.slot_; }

   private:
    const SlotMap* map_ = nullptr;
    std::size_t slot_ = 0, run_ = 0;
  };

  void assign(std::size_t classes, NodeId node);
  std::size_t size() const { return size_; }
  NodeId operator[](std::size_t slot) const { return runs_[find_run(slot)].node; }
  Reference operator[](std::size_t slot) { return {*this, slot}; }
  void set(std::size_t slot, NodeId node);
  void replace(NodeId from, NodeId to);
  const_iterator begin() const { return {*this, 0}; }
  const_iterator end() const { return {*this, size_}; }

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
  bool operator==(const SlotMap&) const = default;

 private:
  std::size_t find_run(std::size_t slot) const;

  std::vector<Run> runs_;  // adjacent runs have different nodes
  std::size_t size_ = 0;
};

}  // namespace slotlab::protocol
