// Differential test of the linearizability checker. On random histories it must agree with a
// brute-force checker that tracks every possible state of the register.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "models/client/history.h"

namespace slotlab::client {
namespace {

// A state consists of the key's value and the result of each pending operation that took effect.
struct Plain {
  using State = std::pair<Held, std::map<OpId, Held>>;
  std::map<OpId, Op> open;
  std::set<State> states;

  explicit Plain(Held held) : states{{std::move(held), {}}} {}

  void let_happen() {
    std::vector<State> work(states.begin(), states.end());
    while (!work.empty()) {
      const State state = work.back();
      work.pop_back();
      for (const auto& [id, op] : open) {
        if (state.second.contains(id)) continue;
        State next = state;
        next.second[id] = op.kind == OpKind::write ? Held() : state.first;
        if (op.kind == OpKind::write) next.first = op.value;
        if (op.kind == OpKind::remove) next.first.reset();
        if (states.insert(next).second) work.push_back(next);
      }
    }
  }

  bool answered(OpId id, const Held& seen) {
    let_happen();
    const OpKind kind = open.at(id).kind;
    std::set<State> left;
    for (State state : states) {
      const auto found = state.second.find(id);
      if (found == state.second.end()) continue;
      if (kind == OpKind::read && found->second != seen) continue;
      if (kind == OpKind::remove && found->second.has_value() != seen.has_value()) continue;
      state.second.erase(found);
      left.insert(state);
    }
    return settle(id, left);
  }

  bool refused(OpId id) {
    std::set<State> left;
    for (const State& state : states) {
      if (!state.second.contains(id)) left.insert(state);
    }
    return settle(id, left);
  }

  bool settle(OpId id, const std::set<State>& left) {
    if (left.empty()) return false;
    states = left;
    open.erase(id);
    return true;
  }

  std::set<Held> acceptable() {
    let_happen();
    std::set<Held> out;
    for (const State& state : states) out.insert(state.first);
    return out;
  }
};

struct Drawn {
  int events = 30;
  int values = 0;  // Number of distinct values to write; 0 makes every write unique.
  bool removes = false;
  std::size_t open_max = 0;
  // Generate only valid histories and skip the brute-force checker, which cannot handle many
  // pending operations.
  bool honest = false;
};

// Feeds a random history to both checkers, up to the first violation. Most replies come from a real
// register, so that histories grow long; the rest are corrupted.
class Play {
 public:
  Play(std::uint32_t seed, const Drawn& drawn)
      : random_(seed),
        drawn_(drawn),
        held_(below(2) == 0 ? Held("v0") : Held()),
        plain_(held_),
        judge_(held_),
        story_("starts with " + held_text(held_)) {}

  void run() {
    for (int event = 0; event < drawn_.events && !judge_.broken(); ++event) {
      if (below(8) < 3 && plain_.open.size() < drawn_.open_max) {
        begin();
      } else if (!plain_.open.empty()) {
        go_on(std::next(plain_.open.begin(), below(static_cast<int>(plain_.open.size())))->first);
      }
      if (testing::Test::HasFatalFailure()) return;
      const std::set<Held> acceptable = judge_.acceptable();
      if (drawn_.honest) {
        ASSERT_TRUE(acceptable.contains(held_)) << story_;
      } else {
        ASSERT_EQ(held_text(acceptable), held_text(plain_.acceptable())) << story_;
      }
    }
  }

 private:
  int below(int n) { return static_cast<int>(random_() % static_cast<unsigned>(n)); }

  void begin() {
    Op op;
    const int which = below(drawn_.removes ? 5 : 4);
    op.kind = which < 2 ? OpKind::write : which < 4 ? OpKind::read : OpKind::remove;
    if (op.kind == OpKind::write) {
      op.value = "v" + std::to_string(drawn_.values > 0 ? below(drawn_.values) : ++written_);
    }
    const OpId id = judge_.begin(op);
    plain_.open[id] = op;
    const char* const names[] = {" reads", " writes ", " removes"};
    story_ += "; " + std::to_string(id) + names[static_cast<int>(op.kind)] + op.value;
  }

  // Rejects the operation, applies it, or completes it once it has been applied.
  void go_on(OpId id) {
    const Op op = plain_.open.at(id);
    const bool effective = told_.contains(id);
    const bool refuse = below(12) == 0 && (!effective || (!drawn_.honest && below(8) == 0));
    if (!refuse && !effective) {
      told_[id] = held_;
      if (op.kind == OpKind::write) held_ = op.value;
      if (op.kind == OpKind::remove) held_.reset();
      if (below(4) > 0) return;
    }
    Held seen = told_[id];
    if (!drawn_.honest && below(10) == 0) {
      seen = below(3) == 0 ? Held() : "v" + std::to_string(below(4));
    }
    told_.erase(id);
    story_ += "; " + std::to_string(id) + (refuse ? " rejected" : " returned " + held_text(seen));
    bool right = true;
    if (drawn_.honest) {
      plain_.open.erase(id);
    } else {
      right = refuse ? plain_.refused(id) : plain_.answered(id, seen);
    }
    ASSERT_EQ(refuse ? judge_.refused(id) : judge_.answered(id, seen), right) << story_;
    ASSERT_EQ(judge_.bad_read(), !right && !refuse && op.kind == OpKind::read) << story_;
  }

  std::mt19937 random_;
  Drawn drawn_;
  Held held_;
  Plain plain_;
  Register judge_;
  std::string story_;
  std::map<OpId, Held> told_;  // Results of applied operations that are still pending.
  int written_ = 0;
};

void play_many(const Drawn& drawn) {
  for (std::uint32_t seed = 0; seed < 600 && !testing::Test::HasFatalFailure(); ++seed) {
    Play(seed, drawn).run();
  }
}

TEST(RandomHistories, MatchBruteForceWithUniqueValues) { play_many({.open_max = 4}); }

TEST(RandomHistories, MatchBruteForceWithRepeatedValues) { play_many({.values = 2, .open_max = 4}); }

TEST(RandomHistories, MatchBruteForceWithRemoves) { play_many({.removes = true, .open_max = 4}); }

TEST(RandomHistories, MatchBruteForceWithRepeatedValuesAndRemoves) { play_many({.values = 3, .removes = true, .open_max = 4}); }

// Beyond its mapping limit the checker may miss violations, but it must accept valid histories.
TEST(RandomHistories, NoFalseViolationWithManyPendingOperations) {
  play_many({.events = 100, .values = 3, .removes = true, .open_max = 20, .honest = true});
}

}  // namespace
}  // namespace slotlab::client
