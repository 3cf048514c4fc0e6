// A breadth-first pass that numbers states in discovery order.
#include "sim/liveness/state_graph.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>

#include "sim/base/assert.h"
#include "sim/liveness/blocked_runs.h"
#include "sim/search/packed_states.h"

namespace slotlab::sim {

namespace {

constexpr std::uint64_t kEdgesMax = std::uint64_t{1} << 31;
constexpr std::uint32_t kStatesMax = (std::uint32_t{1} << 31) - 2;
constexpr std::size_t kLookEvery = 16384;  // edges between budget checks

struct FingerprintHash {
  using is_avalanching = void;  // fingerprints are well mixed already
  std::size_t operator()(Fingerprint fingerprint) const { return fingerprint; }
};

class Builder {
 public:
  Builder(const Space& space, const Budget& budget, StateGraph& graph,
          const GraphCheckpoints& checkpoints)
      : space_(space),
        budget_(budget),
        graph_(graph),
        checkpoints_(checkpoints.all),
        searched_(checkpoints.searched),
        searched_bytes_(searched_ == nullptr ? 0 : searched_->place()),
        waiting_(space.width()),
        state_(space.width()) {
    successors_.budget = &budget;
  }

  std::string build() {
    if (searched_ != nullptr && searched_->left() != 0) {
      restore();
    } else {
      for (const auto& state : space_.initial()) number_of(space_.fingerprint(state), state);
      graph_.initial_count = graph_.state_count();
      graph_.first_edge.push_back(0);
    }
    while (expanded() < graph_.state_count()) {
      if (graph_.target.size() >= next_look_) {
        const std::string reason = reason_to_give_up();
        if (!reason.empty()) return reason;
        if (searched_ != nullptr && checkpoints_->due()) save();
        next_look_ = graph_.target.size() + kLookEvery;
      }
      waiting_.block(block_).load(place_, 1, state_.data());
      add_edges(expanded());
      // The last block is still being written to.
      if (++place_ == waiting_.block(block_).size() && block_ + 1 < waiting_.block_count()) {
        waiting_.release(block_++);
        place_ = 0;
      }
    }
    return {};
  }

 private:
  std::uint32_t expanded() const {
    return static_cast<std::uint32_t>(graph_.first_edge.size() - 1);
  }

  void save() {
    checkpoints_->save([this](CheckpointWriter& out) {
      out.copy(*searched_, searched_bytes_);
      out.number(graph_.initial_count);
      out.number(graph_.class_count);
      out.all(graph_.first_edge);
      out.all(graph_.target);
      out.all(graph_.fairness);
      out.all(graph_.bits);
      out.all(fingerprints_);
      waiting_.save(out, block_, place_);
    });
  }
  void restore() {
    graph_.initial_count = static_cast<std::uint32_t>(searched_->number());
    graph_.class_count = static_cast<std::uint32_t>(searched_->number());
    searched_->all(graph_.first_edge);
    searched_->all(graph_.target);
    searched_->all(graph_.fairness);
    searched_->all(graph_.bits);
    searched_->all(fingerprints_);
    if (!fits_together()) searched_->refuse("its state graph is inconsistent");
    std::uint32_t at = expanded();
    waiting_.restore(*searched_, space_, [&] {
      if (at == graph_.state_count()) searched_->refuse("its frontier has too many states");
      return fingerprints_[at++];
    });
    if (at != graph_.state_count()) searched_->refuse("its frontier is incomplete");
    for (const Fingerprint& known : fingerprints_) {
      numbers_.emplace(known, static_cast<std::uint32_t>(numbers_.size()));
    }
  }

  // Whether the array sizes match and all indices are in range.
  bool fits_together() const {
    const std::vector<std::uint32_t>& first = graph_.first_edge;
    return graph_.initial_count != 0 && graph_.initial_count <= graph_.state_count() &&
           graph_.bits.size() == fingerprints_.size() && graph_.bits.size() <= kStatesMax &&
           !first.empty() && first.size() - 1 <= graph_.bits.size() && first.front() == 0 &&
           first.back() == graph_.target.size() && std::ranges::is_sorted(first) &&
           graph_.target.size() == graph_.fairness.size() && graph_.class_count <= kUnfair &&
           std::ranges::all_of(graph_.target, [&](auto to) { return to < graph_.bits.size(); }) &&
           std::ranges::all_of(graph_.fairness, [&](auto fairness) {
             return fairness == kUnfair || fairness < graph_.class_count;
           });
  }

  std::uint32_t number_of(const Fingerprint& fingerprint, const std::vector<std::uint32_t>& state) {
    const auto [at, added] = numbers_.try_emplace(fingerprint, graph_.state_count());
    if (added) {
      graph_.bits.push_back(space_.check(state));
      waiting_.append(state.data());
      fingerprints_.push_back(fingerprint);
    }
    return at->second;
  }

  void add_edges(std::uint32_t from) {
    successors_.clear();
    space_.expand(state_, fingerprints_[from], successors_);
    for (const auto& entry : successors_.entries) {
      next_ = state_;
      for (std::size_t i = 0; i < entry.change_count; ++i) {
        const Change& change = successors_.changes[entry.first_change + i];
        next_[change.component] = change.value;
      }
      graph_.target.push_back(number_of(entry.fingerprint, next_));
      graph_.fairness.push_back(entry.fairness);
      if (entry.fairness != kUnfair && entry.fairness >= graph_.class_count) {
        graph_.class_count = entry.fairness + 1u;
      }
    }
    graph_.first_edge.push_back(static_cast<std::uint32_t>(graph_.target.size()));
  }

  std::uint64_t memory_bytes() const {
    // Worst case for the liveness check that follows: component tables and the traversal stack.
    constexpr std::uint64_t kLater = 100;  // bytes per state
    return graph_.target.capacity() * sizeof(std::uint32_t) +
           graph_.fairness.capacity() * sizeof(std::uint16_t) +
           graph_.bits.capacity() * sizeof(PropertyBits) +
           graph_.first_edge.capacity() * sizeof(std::uint32_t) +
           fingerprints_.capacity() * sizeof(Fingerprint) +
           numbers_.bucket_count() * sizeof(std::pair<Fingerprint, std::uint32_t>) +
           waiting_.bytes() + graph_.state_count() * kLater + space_.memory_bytes();
  }

  std::string reason_to_give_up() const {
    if (graph_.target.size() > kEdgesMax || graph_.state_count() > kStatesMax) {
      return "the state graph exceeds the limit of 2^31 states or edges";
    }
    if (budget_.memory_max_bytes != 0 && memory_bytes() > budget_.memory_max_bytes) {
      throw Spent{"memory"};
    }
    budget_.check();
    return {};
  }

  const Space& space_;
  const Budget& budget_;
  StateGraph& graph_;
  Checkpoints* const checkpoints_;
  CheckpointReader* const searched_;
  const std::uint64_t searched_bytes_;
  std::size_t next_look_ = 0;
  std::size_t block_ = 0;  // block and row of the next frontier state
  std::size_t place_ = 0;
  PackedQueue waiting_;
  boost::unordered_flat_map<Fingerprint, std::uint32_t, FingerprintHash> numbers_;
  std::vector<Fingerprint> fingerprints_;  // by state
  std::vector<std::uint32_t> state_;
  std::vector<std::uint32_t> next_;
  Successors successors_;
};

}  // namespace

std::string why_given_up(const Spent& spent) {
  const std::string_view what = spent.what;
  if (what == "memory") return "the state graph exceeds the memory budget";
  if (what == "time") return "the time budget ran out before this property was decided";
  return "the search was interrupted before this property was decided";
}

std::string build_state_graph(const Space& space, const Budget& budget, StateGraph& graph,
                              const GraphCheckpoints& checkpoints) {
  try {
    std::string reason = Builder(space, budget, graph, checkpoints).build();
    if (reason.empty()) exclude_blocked_runs(space, budget, graph);
    return reason;
  } catch (const Spent& spent) {
    return why_given_up(spent);
  }
}

}  // namespace slotlab::sim
