// Resource limits for one invocation: wall time, process memory and an interrupt flag. One budget
// covers all searches and the work around them. The searches poll it themselves. All other work
// runs within a BudgetScope, which each simulated event polls, so no loop has to remember to.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sim/os/stopwatch.h"

namespace slotlab::sim {

// Why a search ended before it was complete.
enum class StopCause : std::uint8_t {
  interrupt,
  time,
  memory,
  depth,
  states,
  decided,  // all verdicts were already final
  delays,   // all runs within the delay bound were explored (sim/bounded)
};
const char* to_text(StopCause cause);            // the name of the enumerator
std::string format_stop_cause(StopCause cause);  // for a report: "state limit reached"

struct Budget {
  std::uint64_t max_memory_bytes = 0;            // 0: unlimited
  double max_seconds = 0;                        // 0: unlimited
  const std::atomic<bool>* interrupt = nullptr;  // set from a signal handler
  os::Stopwatch stopwatch = {};                  // measures the elapsed time

  // Returns `interrupt`, `time` or `memory` if the budget is exhausted.
  std::optional<StopCause> exhausted() const;
  // ERRORS: throws BudgetExceeded if the budget is exhausted.
  void check() const;
  // Returns the budget with this share, in (0, 1], of its time limit.
  Budget scale_time(double share) const {
    return {max_memory_bytes, max_seconds * share, interrupt, stopwatch};
  }
};

// Thrown to abandon a computation. The caller that started it reports the partial result.
struct BudgetExceeded {
  StopCause reason;  // as returned by Budget::exhausted()
};

// The time that a stage gets to describe what it has found, once its budget is exhausted.
inline constexpr double kGraceSeconds = 0.5;

// While it exists, this thread's events on the model and on binaries throw BudgetExceeded once the
// budget has been exhausted for `grace_seconds`. Scopes nest, and all of them apply. The tasks of
// batch.h are within the scopes of their caller.
class BudgetScope {
 public:
  // `outer` must outlive the scope. It may be null, or belong to another thread.
  explicit BudgetScope(const Budget& budget, double grace_seconds = 0,
                       const BudgetScope* outer = current());
  ~BudgetScope();
  BudgetScope(const BudgetScope&) = delete;
  BudgetScope& operator=(const BudgetScope&) = delete;

  static const BudgetScope* current();  // the innermost one of this thread, or null
  static void check();                  // ERRORS: throws BudgetExceeded as described above.
  static void poll();  // Like check(), but skips most calls. It is cheap enough for every event.

 private:
  const Budget budget_;
  const double grace_seconds_;
  const BudgetScope* const outer_;
  const BudgetScope* const previous_;              // of this thread
  mutable std::atomic<double> exhausted_at_ = -1;  // on the budget's stopwatch; negative: not yet
};

// Calls `work` within a BudgetScope. Returns why it was abandoned, or nullopt if it has finished.
std::optional<StopCause> run_within(const Budget& budget, const std::function<void()>& work);
// The same with kGraceSeconds.
std::optional<StopCause> finish_within(const Budget& budget, const std::function<void()>& work);

}  // namespace slotlab::sim
