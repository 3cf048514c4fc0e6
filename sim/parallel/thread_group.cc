#include "sim/parallel/thread_group.h"

namespace slotlab::sim {

namespace {

// Ranks reach a barrier within microseconds of each other unless one is preempted, so spin before
// blocking.
constexpr unsigned kBarrierSpins = 50'000;

}  // namespace

// Send buffers are double-buffered, because peers read them until they enter the next exchange.
class ThreadGroup::ThreadCommunicator final : public Communicator {
 public:
  ThreadCommunicator(ThreadGroup& group, unsigned rank, unsigned size, bool shared_space)
      : Communicator(rank, size), group_(group), shared_space_(shared_space) {}
  bool is_single_process() const override { return shared_space_; }

 private:
  std::vector<std::string_view> transfer(std::vector<SendBuffer>& to) override {
    active_ = 1 - active_;
    buffers_[active_].swap(to);
    to.resize(size());
    group_.wait_at_barrier();
    std::vector<std::string_view> received;
    for (const auto& peer : group_.ranks_) {
      const SendBuffer& buffer = peer->buffers_[active_][rank()];
      received.emplace_back(buffer.begin(), buffer.size());
    }
    return received;
  }

  ThreadGroup& group_;
  const bool shared_space_;
  std::vector<SendBuffer> buffers_[2];
  unsigned active_ = 0;
};

ThreadGroup::ThreadGroup(unsigned size, bool shared_space) : pool_(size) {
  for (unsigned rank = 0; rank < size; ++rank) {
    ranks_.push_back(std::make_unique<ThreadCommunicator>(*this, rank, size, shared_space));
  }
}

ThreadGroup::~ThreadGroup() = default;

Communicator& ThreadGroup::rank(unsigned rank) { return *ranks_[rank]; }

void ThreadGroup::run(const std::function<void(unsigned)>& task) {
  arrived_ = 0;
  failed_ = false;
  pool_.run(size(), [&](std::size_t rank) {
    try {
      task(static_cast<unsigned>(rank));
    } catch (const Cancelled&) {  // another rank has failed
    } catch (...) {
      failed_ = true;
      ++generation_;
      generation_.notify_all();
      throw;
    }
  });
}

void ThreadGroup::wait_at_barrier() {
  const std::uint32_t generation = generation_;
  if (failed_) throw Cancelled{};  // this barrier would never be released
  if (++arrived_ == size()) {
    arrived_ = 0;
    ++generation_;
    generation_.notify_all();
  } else {
    for (unsigned spin = 0; spin < kBarrierSpins && generation_ == generation; ++spin) {
    }
    while (generation_ == generation) generation_.wait(generation);
  }
  if (failed_) throw Cancelled{};
}

}  // namespace slotlab::sim
