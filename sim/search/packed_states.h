// Compact storage for frontier states. Each component takes 1, 2 or 4 bytes, depending on its
// largest value in the block. Most values are small IDs of interned objects, so a state of 18
// components typically takes 18 bytes instead of 72.
//
// A queue appends directly to its last block. A new block uses the widths that the previous block's
// values needed. A value that does not fit starts a new block early.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace slotlab::sim {

// How the components of a state are laid out in a block's rows.
struct PackedLayout {
  std::vector<std::uint8_t> bytes;           // per component: 1, 2 or 4
  std::vector<std::uint32_t> overflow_bits;  // per component: the bits that do not fit
  std::size_t stride = 0;                    // bytes per state
  bool bytes_only = false;                   // every component takes 1 byte
  bool words_only = false;                   // every component takes 4 bytes

  // Returns the narrowest layout for `seen`, which holds the bitwise OR of each component's values.
  static std::shared_ptr<const PackedLayout> for_bits(const std::vector<std::uint32_t>& seen);
};

// A block with one state per row. It holds as many rows as fit in kBlockBytes, and at least one.
class PackedBlock {
 public:
  explicit PackedBlock(std::shared_ptr<const PackedLayout> layout);

  std::size_t size() const { return size_; }
  bool full() const { return size_ == capacity_; }
  std::uint64_t bytes() const { return capacity_ * layout_->stride; }
  bool fits(const std::uint32_t* state) const;
  void append(const std::uint32_t* state);  // REQUIRES: !full() and fits(state)
  void load(std::size_t first, std::size_t count, std::uint32_t* out) const;

 private:
  std::shared_ptr<const PackedLayout> layout_;
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
  std::unique_ptr<std::byte[]> rows_;
};

// A first-in, first-out sequence of states of one width, in blocks.
class PackedQueue {
 public:
  explicit PackedQueue(std::size_t width);

  void append(const std::uint32_t* state);
  std::uint64_t size() const { return size_; }
  std::uint64_t bytes() const { return bytes_; }
  std::size_t block_count() const { return blocks_.size(); }
  const PackedBlock& block(std::size_t i) const { return *blocks_[i]; }
  // Frees block i; its states have been consumed.
  void release(std::size_t i);
  // Replaces the contents with those of `other`, which becomes empty but keeps its widths.
  void take_states(PackedQueue& other);

 private:
  void open_block(const std::uint32_t* state);

  std::vector<std::uint32_t> seen_;  // per component: bitwise OR of the last block's values
  std::shared_ptr<const PackedLayout> layout_;
  std::vector<std::unique_ptr<PackedBlock>> blocks_;
  std::uint64_t size_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace slotlab::sim
