// Collective communication between the ranks of a parallel search, modelled on MPI. Ranks are
// threads of one process, or processes on one or more machines. Every rank must make the same
// collective calls in the same order.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/search/wire.h"

namespace slotlab::sim {

class Ranks {
 public:
  Ranks(unsigned rank, unsigned size) : rank_(rank), size_(size) {}
  virtual ~Ranks() = default;
  Ranks(const Ranks&) = delete;
  Ranks& operator=(const Ranks&) = delete;

  unsigned rank() const { return rank_; }  // from 0
  unsigned size() const { return size_; }
  // Whether all ranks are threads of this process and share one Space.
  virtual bool one_process() const { return false; }

  // All-to-all exchange. Sends `to[r]` to rank r and returns the received buffers, indexed by
  // sender. They are valid until the next call. The contents of `to` are unspecified afterwards.
  std::vector<std::string_view> exchange(std::vector<Letter>& to) {
    for (unsigned r = 0; r < size_; ++r) sent_bytes_ += r == rank_ ? 0 : to[r].size();
    return carry(to);
  }
  // Like exchange(), but sends the same buffer to every rank.
  std::vector<std::string_view> gather(const Letter& mine) {
    std::vector<Letter> to(size_);
    for (Letter& said : to) put_bytes(said, mine.begin(), mine.size());
    return exchange(to);
  }
  std::uint64_t sent_bytes() const { return sent_bytes_; }  // to other ranks

 private:
  virtual std::vector<std::string_view> carry(std::vector<Letter>& to) = 0;

  const unsigned rank_;
  const unsigned size_;
  std::uint64_t sent_bytes_ = 0;
};

}  // namespace slotlab::sim
