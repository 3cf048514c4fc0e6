// Collective communication between the ranks of a parallel search, modelled on MPI. Ranks are
// threads of one process, or processes on one or more machines. Every rank must make the same
// collective calls in the same order.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/parallel/wire.h"

namespace slotlab::sim {

class Communicator {
 public:
  Communicator(unsigned rank, unsigned size) : rank_(rank), size_(size) {}
  virtual ~Communicator() = default;
  Communicator(const Communicator&) = delete;
  Communicator& operator=(const Communicator&) = delete;

  unsigned rank() const { return rank_; }  // from 0
  unsigned size() const { return size_; }
  // Whether all ranks are threads of this process and share one Space.
  virtual bool is_single_process() const { return false; }

  // All-to-all exchange. Sends `to[r]` to rank r and returns the received buffers, indexed by
  // sender. They are valid until the next call. The contents of `to` are unspecified afterwards.
  std::vector<std::string_view> exchange(std::vector<SendBuffer>& to) {
    for (unsigned r = 0; r < size_; ++r) sent_bytes_ += r == rank_ ? 0 : to[r].size();
    return transfer(to);
  }
  // Like exchange(), but sends the same buffer to every rank.
  std::vector<std::string_view> all_gather(const SendBuffer& local) {
    std::vector<SendBuffer> to(size_);
    for (SendBuffer& buffer : to) put_bytes(buffer, local.begin(), local.size());
    return exchange(to);
  }
  std::uint64_t sent_bytes() const { return sent_bytes_; }  // to other ranks

 private:
  virtual std::vector<std::string_view> transfer(std::vector<SendBuffer>& to) = 0;

  const unsigned rank_;
  const unsigned size_;
  std::uint64_t sent_bytes_ = 0;
};

}  // namespace slotlab::sim
