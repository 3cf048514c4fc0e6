#include "sim/search/thread_group.h"

#include <utility>

namespace slotlab::sim {

namespace {

// Ranks reach a barrier within microseconds of each other unless one is preempted, so spin before
// blocking.
constexpr unsigned kLooks = 50'000;

}  // namespace

// Send buffers are double-buffered, because peers read them until they enter the next exchange.
class ThreadRanks::Rank final : public Ranks {
 public:
  Rank(ThreadRanks& all, unsigned rank, unsigned size, bool one_space)
      : Ranks(rank, size), all_(all), one_space_(one_space) {}
  bool one_process() const override { return one_space_; }

 private:
  std::vector<std::string_view> carry(std::vector<Letter>& to) override {
    turn_ = 1 - turn_;
    said_[turn_].swap(to);
    to.resize(size());
    all_.meet();
    std::vector<std::string_view> heard;
    for (const auto& theirs : all_.ranks_) {
      const Letter& said = theirs->said_[turn_][rank()];
      heard.emplace_back(said.begin(), said.size());
    }
    return heard;
  }

  ThreadRanks& all_;
  const bool one_space_;
  std::vector<Letter> said_[2];
  unsigned turn_ = 0;
};

ThreadRanks::ThreadRanks(unsigned size, bool one_space) : pool_(size) {
  for (unsigned rank = 0; rank < size; ++rank) {
    ranks_.push_back(std::make_unique<Rank>(*this, rank, size, one_space));
  }
}

ThreadRanks::~ThreadRanks() = default;

Ranks& ThreadRanks::rank(unsigned rank) { return *ranks_[rank]; }

void ThreadRanks::run(const std::function<void(unsigned)>& act) {
  came_ = 0;
  failed_ = false;
  failure_ = nullptr;
  pool_.run(size(), [&](std::size_t rank) {
    try {
      act(static_cast<unsigned>(rank));
    } catch (const Left&) {  // another rank has failed
    } catch (...) {
      fail(std::current_exception());
    }
  });
  if (failure_) std::rethrow_exception(std::exchange(failure_, nullptr));
}

void ThreadRanks::fail(std::exception_ptr failure) {
  const std::lock_guard lock(failure_mutex_);
  if (!failure_) failure_ = std::move(failure);
  failed_ = true;
  ++meeting_;
  meeting_.notify_all();
}

void ThreadRanks::meet() {
  const std::uint32_t meeting = meeting_;
  if (failed_) throw Left{};  // this barrier would never be released
  if (++came_ == size()) {
    came_ = 0;
    ++meeting_;
    meeting_.notify_all();
  } else {
    for (unsigned look = 0; look < kLooks && meeting_ == meeting; ++look) {
    }
    while (meeting_ == meeting) meeting_.wait(meeting);
  }
  if (failed_) throw Left{};
}

}  // namespace slotlab::sim
