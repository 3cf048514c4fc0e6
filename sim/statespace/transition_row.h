// The known transitions of one local state, in a small hash table with linear probing. A search
// tries many inputs in each state that it reaches, and finds them here in a few adjacent cache
// lines.
#pragma once

#include <utility>
#include <vector>

#include "sim/parallel/input_watch.h"
#include "sim/statespace/ids.h"

namespace slotlab::sim {

// A LocalTransition in the fixed-size form used during expansion.
struct CompactTransition {
  Id input = kUnknown;
  Id state = kUnknown;    // the next local state
  Id outputs = kUnknown;  // index into ActorTable::outputs; kUnknown if there are none
  OpenInputs open_inputs = 0;
};

class TransitionRow {
 public:
  static constexpr std::size_t kMinSlots = 32;

  // Returns null if there is none. The pointer is valid until the next add().
  const CompactTransition* find(Id input) const {
    if (size_ == 0) return nullptr;
    const CompactTransition& slot = slots_[find_slot(input)];
    return slot.input == input ? &slot : nullptr;
  }
  // REQUIRES: there is no transition for that input yet.
  void add(const CompactTransition& transition) {
    if (++size_ > slots_.size() / 4 * 3) grow();
    slots_[find_slot(transition.input)] = transition;
  }
  const std::vector<CompactTransition>& slots() const { return slots_; }

 private:
  Id find_slot(Id input) const {
    Id at = input & mask_;
    while (slots_[at].input != input && slots_[at].input != kUnknown) at = (at + 1) & mask_;
    return at;
  }
  void grow() {
    const std::size_t count = slots_.empty() ? kMinSlots : 2 * slots_.size();
    mask_ = static_cast<Id>(count - 1);
    for (const CompactTransition& old : std::exchange(slots_, decltype(slots_)(count))) {
      if (old.input != kUnknown) slots_[find_slot(old.input)] = old;
    }
  }

  std::vector<CompactTransition> slots_;
  Id size_ = 0, mask_ = 0;
};

}  // namespace slotlab::sim
