// Updates keep the run-length encoding canonical, so equal maps have equal runs.
#include "models/protocol/slot_map.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::protocol {

void SlotMap::assign(std::size_t classes, NodeId node) {
  size_ = classes;
  runs_.clear();
  if (classes > 0) runs_.push_back({0, node});
}

void SlotMap::set(std::size_t slot, NodeId node) {
  const std::size_t run = find_run(slot);
  const NodeId before = runs_[run].node;
  if (before == node) return;
  const auto first = static_cast<SlotClass>(slot);
  const auto next = static_cast<SlotClass>(slot + 1);
  const auto it = runs_.begin() + static_cast<std::ptrdiff_t>(run);
  const bool begins = runs_[run].first == first;
  const bool ends = end_of(run) == slot + 1;
  const bool joins_left = begins && run > 0 && runs_[run - 1].node == node;
  const bool joins_right = ends && run + 1 < runs_.size() && runs_[run + 1].node == node;
  if (begins && ends) {
    if (joins_right) runs_[run + 1].first = first;
    if (joins_left || joins_right) {
      runs_.erase(it, it + (joins_left && joins_right ? 2 : 1));
    } else {
      runs_[run].node = node;
    }
  } else if (begins) {
    runs_[run].first = next;
    if (!joins_left) runs_.insert(it, {first, node});
  } else if (joins_right) {
    runs_[run + 1].first = first;
  } else if (ends) {
    runs_.insert(it + 1, {first, node});
  } else {
    runs_.insert(it + 1, {{first, node}, {next, before}});
  }
}

void SlotMap::replace(NodeId from, NodeId to) {
  for (Run& run : runs_) {
    if (run.node == from) run.node = to;
  }
  runs_.erase(std::ranges::unique(runs_, {}, &Run::node).begin(), runs_.end());
}

void SlotMap::encode(sim::Encoder& out) const {
  out.number(static_cast<std::uint32_t>(size_));
  for (std::size_t i = 0; i < runs_.size(); ++i)
    out.repeat(static_cast<std::uint8_t>(runs_[i].node), end_of(i) - runs_[i].first);
}

bool SlotMap::has(NodeId node) const { return contains(runs_, node, &Run::node); }

SlotSet SlotMap::slots_of(NodeId node) const {
  SlotSet set(size_);
  for (std::size_t i = 0; i < runs_.size(); ++i) {
    if (runs_[i].node == node) set.add(runs_[i].first, end_of(i));
  }
  return set;
}

bool SlotMap::has_exact_slots(NodeId node, const SlotSet& slots) const {
  std::size_t end = 0;
  for (std::size_t i = 0; i < runs_.size(); ++i) {
    if (runs_[i].node != node) continue;
    if (slots.next(end) != runs_[i].first) return false;
    end = end_of(i);
    if (slots.next_missing(runs_[i].first) < end) return false;
  }
  return slots.next(end) == SlotSet::kNone;
}

}  // namespace slotlab::protocol
