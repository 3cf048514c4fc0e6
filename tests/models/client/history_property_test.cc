// Differential test of the linearizability checker. On random histories it must agree with a
// brute-force checker that tracks every possible state of the register.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "models/client/history.h"

namespace slotlab::client {
namespace history_property_test {

// A state consists of the key's value and the result of each pending operation that took effect.
struct BruteForceChecker {
  using State = std::pair<RegisterValue, std::map<OpId, RegisterValue>>;
  std::map<OpId, Op> pending;
  std::set<State> states;

  explicit BruteForceChecker(RegisterValue value) : states{{std::move(value), {}}} {}

  void apply_pending() {
    std::vector<State> work(states.begin(), states.end());
    while (!work.empty()) {
      const State state = work.back();
      work.pop_back();
      for (const auto& [id, op] : pending) {
        if (state.second.contains(id)) continue;
        State next = state;
        next.second[id] = op.kind == OpKind::write ? RegisterValue() : state.first;
        if (op.kind == OpKind::write) next.first = op.value;
        if (op.kind == OpKind::remove) next.first.reset();
        if (states.insert(next).second) work.push_back(next);
      }
    }
  }

  bool complete(OpId id, const RegisterValue& observed) {
    apply_pending();
    const OpKind kind = pending.at(id).kind;
    std::set<State> remaining;
    for (State state : states) {
      const auto found = state.second.find(id);
      if (found == state.second.end()) continue;
      if (kind == OpKind::read && found->second != observed) continue;
      if (kind == OpKind::remove && found->second.has_value() != observed.has_value()) continue;
      state.second.erase(found);
      remaining.insert(state);
    }
    return retire(id, remaining);
  }

  bool reject(OpId id) {
    std::set<State> remaining;
    for (const State& state : states) {
      if (!state.second.contains(id)) remaining.insert(state);
    }
    return retire(id, remaining);
  }

  bool retire(OpId id, const std::set<State>& remaining) {
    if (remaining.empty()) return false;
    states = remaining;
    pending.erase(id);
    return true;
  }

  std::set<RegisterValue> possible_values() {
    apply_pending();
    std::set<RegisterValue> out;
    for (const State& state : states) out.insert(state.first);
    return out;
  }
};

struct HistoryOptions {
  int events = 30;
  int values = 0;  // Number of distinct values to write; 0 makes every write unique.
  bool removes = false;
  std::size_t max_pending = 0;
  // Generate only valid histories and skip the brute-force checker, which cannot handle many
  // pending operations.
  bool valid_only = false;
};

// Feeds a random history to both checkers, up to the first violation. Most replies come from a real
// register, so that histories grow long; the rest are corrupted.
class HistoryRunner {
 public:
  HistoryRunner(std::uint32_t seed, const HistoryOptions& options)
      : random_(seed),
        options_(options),
        value_(below(2) == 0 ? RegisterValue("v0") : RegisterValue()),
        oracle_(value_),
        checker_(value_),
        log_("starts with " + format_value(value_)) {}

  void run() {
    for (int event = 0; event < options_.events && !checker_.is_violated(); ++event) {
      if (below(8) < 3 && oracle_.pending.size() < options_.max_pending) {
        begin();
      } else if (!oracle_.pending.empty()) {
        advance(std::next(oracle_.pending.begin(), below(static_cast<int>(oracle_.pending.size())))
                    ->first);
      }
      if (testing::Test::HasFatalFailure()) return;
      const std::set<RegisterValue> possible_values = checker_.possible_values();
      if (options_.valid_only) {
        ASSERT_TRUE(possible_values.contains(value_)) << log_;
      } else {
        ASSERT_EQ(format_value(possible_values), format_value(oracle_.possible_values())) << log_;
      }
    }
  }

 private:
  int below(int n) { return static_cast<int>(random_() % static_cast<unsigned>(n)); }

  void begin() {
    Op op;
    const int which = below(options_.removes ? 5 : 4);
    op.kind = which < 2 ? OpKind::write : which < 4 ? OpKind::read : OpKind::remove;
    if (op.kind == OpKind::write) {
      op.value = "v" + std::to_string(options_.values > 0 ? below(options_.values) : ++written_);
    }
    const OpId id = checker_.begin(op);
    oracle_.pending[id] = op;
    const char* const names[] = {" reads", " writes ", " removes"};
    log_ += "; " + std::to_string(id) + names[static_cast<int>(op.kind)] + op.value;
  }

  // Rejects the operation, applies it, or completes it once it has been applied.
  void advance(OpId id) {
    const Op op = oracle_.pending.at(id);
    const bool effective = results_.contains(id);
    const bool rejected = below(12) == 0 && (!effective || (!options_.valid_only && below(8) == 0));
    if (!rejected && !effective) {
      results_[id] = value_;
      if (op.kind == OpKind::write) value_ = op.value;
      if (op.kind == OpKind::remove) value_.reset();
      if (below(4) > 0) return;
    }
    RegisterValue observed = results_[id];
    if (!options_.valid_only && below(10) == 0) {
      observed = below(3) == 0 ? RegisterValue() : "v" + std::to_string(below(4));
    }
    results_.erase(id);
    log_ += "; " + std::to_string(id) +
            (rejected ? " rejected" : " returned " + format_value(observed));
    bool linearizable = true;
    if (options_.valid_only) {
      oracle_.pending.erase(id);
    } else {
      linearizable = rejected ? oracle_.reject(id) : oracle_.complete(id, observed);
    }
    ASSERT_EQ(rejected ? checker_.reject(id) : checker_.complete(id, observed), linearizable)
        << log_;
    ASSERT_EQ(checker_.has_invalid_read(), !linearizable && !rejected && op.kind == OpKind::read)
        << log_;
  }

  std::mt19937 random_;
  HistoryOptions options_;
  RegisterValue value_;
  BruteForceChecker oracle_;
  Register checker_;
  std::string log_;
  std::map<OpId, RegisterValue> results_;  // Results of applied operations that are still pending.
  int written_ = 0;
};

void check_random_histories(const HistoryOptions& options) {
  for (std::uint32_t seed = 0; seed < 600 && !testing::Test::HasFatalFailure(); ++seed) {
    HistoryRunner(seed, options).run();
  }
}

TEST(RandomHistories, MatchBruteForceWithUniqueValues) {
  check_random_histories({.max_pending = 4});
}

TEST(RandomHistories, MatchBruteForceWithRepeatedValues) {
  check_random_histories({.values = 2, .max_pending = 4});
}

TEST(RandomHistories, MatchBruteForceWithRemoves) {
  check_random_histories({.removes = true, .max_pending = 4});
}

TEST(RandomHistories, MatchBruteForceWithRepeatedValuesAndRemoves) {
  check_random_histories({.values = 3, .removes = true, .max_pending = 4});
}

// Beyond its mapping limit the checker may miss violations, but it must accept valid histories.
TEST(RandomHistories, NoFalseViolationWithManyPendingOperations) {
  check_random_histories(
      {.events = 100, .values = 3, .removes = true, .max_pending = 20, .valid_only = true});
}

}  // namespace history_property_test
}  // namespace slotlab::client
