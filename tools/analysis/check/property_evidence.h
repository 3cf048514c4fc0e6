// Combines what several searches have found about one property. `check` repeats each search in
// every order of the initial config epochs and node IDs. A counterexample in one order suffices,
// but a pass needs all orders.
#pragma once

#include <optional>
#include <string>

#include "tools/analysis/check/check.h"

namespace slotlab {

// A counterexample, or the witness of a `sometimes` property. A witness has no severity.
struct FoundRun {
  sim::PropertyResult result;     // `result.run` is set.
  std::size_t order = 0;          // The index of its epochs and IDs in InitialOrders.
  std::uint32_t min_delays = 0;   // The deviations from the default schedule that it needs.
  bool has_exact_delays = false;  // If false, `min_delays` is only a lower bound.
};

struct PropertyEvidence {
  std::string name;
  sim::Modality modality = sim::Modality::always;
  bool prefers_fewer_faults = true;       // Whether add_run() breaks a tie by the number of faults.
  std::optional<FoundRun> kept_run = {};  // The worst counterexample, or a witness.
  // The verdicts of the exhaustive search and of the last delay-bounded one that has finished.
  std::optional<sim::PropertyResult> exhaustive_verdict = {}, bounded_verdict = {};
  std::string gap = {};  // Why even a finished search may have missed a violation, or "".

  // Keeps `found` if it is the first run, or more severe.
  void add_run(const FoundRun& found);
  void add_gap(const std::string& reason) {
    if (gap.empty()) gap = reason;
  }
  bool has_run() const { return kept_run.has_value(); }
  // Returns nullopt if no counterexample is known.
  std::optional<sim::Severity> severity() const;
  // Whether the exhaustive search has shown that there is no counterexample or witness.
  bool is_proved() const;
  // Whether no further run can change the verdict or the severity.
  bool is_final() const;
  // Returns the overall verdict. `unfinished` says why a required search has not finished, such as
  // "the search stopped early", or is empty.
  sim::PropertyResult decide(const std::string& unfinished) const;
};

}  // namespace slotlab
