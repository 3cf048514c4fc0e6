// Run-time support for the sources that mutate.py writes. SLOTLAB_MUTANT selects one mutant by its
// number; 0 is the original code. Each run also records which mutants it reaches, and which
// branches it takes.
#pragma once

#include <array>
#include <atomic>
#include <cstdlib>
#include <functional>

namespace slotlab::mutation {

inline constexpr int kMaxMutants = 8192, kMaxBranches = 12288;

struct Run {
  int selected = from_environment();
  std::array<std::atomic<bool>, kMaxMutants> reached{};
  std::array<std::atomic<bool>, kMaxBranches> taken{};

  static int from_environment() {
    const char* text = std::getenv("SLOTLAB_MUTANT");
    return text == nullptr ? 0 : std::atoi(text);
  }
};
inline Run run;

// Writes the flag only once, to avoid contention.
inline void set_flag(std::atomic<bool>& flag) {
  if (!flag.load(std::memory_order_relaxed)) flag.store(true, std::memory_order_relaxed);
}

// Returns whether mutant `n` is selected.
inline bool active(int n) {
  set_flag(run.reached[static_cast<std::size_t>(n)]);
  return run.selected == n;
}

inline void take(int branch) { set_flag(run.taken[static_cast<std::size_t>(branch)]); }
// Takes `branch` if the condition is false, and otherwise the next one.
inline bool decide(int branch, bool condition) {
  take(condition ? branch + 1 : branch);
  return condition;
}

// Mutates a comparison operator, for example a < b to a <= b.
template <class Original, class Mutated, class A, class B>
bool compare(int n, const A& a, const B& b) {
  return active(n) ? Mutated{}(a, b) : Original{}(a, b);
}
// Mutate comparisons with zero: a == 0 becomes a <= 1, and both a != 0 and a > 0 become a > 1.
template <class A>
bool is_zero(int n, const A& a) {
  return active(n) ? a <= A{1} : a == A{0};
}
template <class A>
bool is_nonzero(int n, const A& a) {
  return active(n) ? a > A{1} : a != A{0};
}
template <class A>
bool is_positive(int n, const A& a) {
  return active(n) ? a > A{1} : a > A{0};
}
// Mutates an optional or pointer that is declared in a condition to be empty.
template <class T>
T value(int n, int branch, T original) {
  decide(branch, static_cast<bool>(original));
  return active(n) ? T{} : original;
}

}  // namespace slotlab::mutation
