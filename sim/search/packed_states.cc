// The two common layouts, all components 1 byte wide or all 4 bytes wide, have fast paths that the
// compiler can vectorize.
#include "sim/search/packed_states.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "sim/base/assert.h"

namespace slotlab::sim {

namespace {

constexpr std::size_t kBlockBytes = std::size_t{16} << 10;

std::uint8_t bytes_needed(std::uint32_t seen) {
  if (seen <= 0xff) return 1;
  return seen <= 0xffff ? 2 : 4;
}

void pack_row(std::byte* row, const PackedLayout& layout, const std::uint32_t* state) {
  const std::size_t width = layout.bytes.size();
  if (layout.bytes_only) {
    for (std::size_t i = 0; i < width; ++i) row[i] = static_cast<std::byte>(state[i]);
  } else if (layout.words_only) {
    std::memcpy(row, state, width * sizeof(std::uint32_t));
  } else {
    for (std::size_t i = 0; i < width; ++i) {
      const std::uint8_t bytes = layout.bytes[i];
      const auto half = static_cast<std::uint16_t>(state[i]);
      if (bytes == 1) {
        *row = static_cast<std::byte>(state[i]);
      } else if (bytes == 2) {
        std::memcpy(row, &half, sizeof(half));
      } else {
        std::memcpy(row, &state[i], sizeof(state[i]));
      }
      row += bytes;
    }
  }
}

void unpack_row(const std::byte* row, const PackedLayout& layout, std::uint32_t* state) {
  const std::size_t width = layout.bytes.size();
  if (layout.bytes_only) {
    for (std::size_t i = 0; i < width; ++i) state[i] = std::to_integer<std::uint32_t>(row[i]);
  } else {
    for (std::size_t i = 0; i < width; ++i) {
      const std::uint8_t bytes = layout.bytes[i];
      std::uint16_t half = 0;
      if (bytes == 1) {
        state[i] = std::to_integer<std::uint32_t>(*row);
      } else if (bytes == 2) {
        std::memcpy(&half, row, sizeof(half));
        state[i] = half;
      } else {
        std::memcpy(&state[i], row, sizeof(state[i]));
      }
      row += bytes;
    }
  }
}

}  // namespace

std::shared_ptr<const PackedLayout> PackedLayout::for_bits(const std::vector<std::uint32_t>& seen) {
  auto layout = std::make_shared<PackedLayout>();
  for (const std::uint32_t bits : seen) {
    const std::uint8_t bytes = bytes_needed(bits);
    layout->bytes.push_back(bytes);
    layout->overflow_bits.push_back(bytes == 4 ? 0 : ~0u << (8 * bytes));
    layout->stride += bytes;
  }
  layout->bytes_only = layout->stride == seen.size();
  layout->words_only = layout->stride == seen.size() * sizeof(std::uint32_t);
  return layout;
}

PackedBlock::PackedBlock(std::shared_ptr<const PackedLayout> layout)
    : layout_(std::move(layout)),
      capacity_(std::max<std::size_t>(1, kBlockBytes / std::max<std::size_t>(1, layout_->stride))),
      rows_(std::make_unique_for_overwrite<std::byte[]>(capacity_ * layout_->stride)) {}

bool PackedBlock::fits(const std::uint32_t* state) const {
  if (layout_->words_only) return true;
  std::uint32_t overflow_bits = 0;
  const std::uint32_t* const masks = layout_->overflow_bits.data();
  const std::size_t width = layout_->bytes.size();
  for (std::size_t i = 0; i < width; ++i) overflow_bits |= state[i] & masks[i];
  return overflow_bits == 0;
}

void PackedBlock::append(const std::uint32_t* state) {
  pack_row(rows_.get() + size_ * layout_->stride, *layout_, state);
  ++size_;
}

void PackedBlock::load(std::size_t first, std::size_t count, std::uint32_t* out) const {
  SIM_ASSERT(first + count <= size_);
  const std::size_t width = layout_->bytes.size();
  const std::byte* row = rows_.get() + first * layout_->stride;
  if (layout_->words_only) {
    if (count != 0) std::memcpy(out, row, count * layout_->stride);
    return;
  }
  for (std::size_t i = 0; i < count; ++i) {
    unpack_row(row, *layout_, out);
    row += layout_->stride;
    out += width;
  }
}

PackedQueue::PackedQueue(std::size_t width)
    : seen_(width, 0), layout_(PackedLayout::for_bits(seen_)) {}

void PackedQueue::append(const std::uint32_t* state) {
  if (blocks_.empty() || blocks_.back()->full() || !blocks_.back()->fits(state)) open_block(state);
  blocks_.back()->append(state);
  std::uint32_t* const seen = seen_.data();
  const std::size_t width = seen_.size();
  for (std::size_t i = 0; i < width; ++i) seen[i] |= state[i];
  ++size_;
}

void PackedQueue::open_block(const std::uint32_t* state) {
  for (std::size_t i = 0; i < seen_.size(); ++i) seen_[i] |= state[i];
  auto needed = PackedLayout::for_bits(seen_);
  if (needed->bytes != layout_->bytes) layout_ = std::move(needed);
  std::ranges::fill(seen_, 0u);
  blocks_.push_back(std::make_unique<PackedBlock>(layout_));
  bytes_ += blocks_.back()->bytes();
}

void PackedQueue::release(std::size_t i) {
  if (blocks_[i] == nullptr) return;
  bytes_ -= blocks_[i]->bytes();
  blocks_[i].reset();
}

void PackedQueue::take_states(PackedQueue& other) {
  blocks_ = std::exchange(other.blocks_, {});
  size_ = std::exchange(other.size_, 0);
  bytes_ = std::exchange(other.bytes_, 0);
}

}  // namespace slotlab::sim
