// Evaluates properties along a single run. A run can be a counterexample or a reachability witness,
// but cannot prove that a property holds in all runs. P denotes a property's predicate.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/explorer.h"
#include "sim/property/property.h"
#include "sim/system/world.h"

namespace slotlab {

struct RunVerdict {
  std::string name;
  sim::Modality modality = sim::Modality::always;
  // Number of events before the first state in which P is false (`always`) or true (`sometimes`).
  // nullopt if there is no such state, and for other modalities.
  std::optional<std::size_t> event = {};
  std::string explanation = {};  // Of the state at `event`, or the last state with P false.
  bool holds_at_end = true;      // Value of P in the last observed state.
  bool violated = false;         // True if this run is a counterexample.
  std::optional<sim::Severity> severity = {};  // Of a violation, if the caller has classified it.
};

// Evaluates properties incrementally, one state at a time. A lasso is a run that ends in a cycle,
// which repeats forever. It violates `eventually-always P` if P is false in any state of the cycle.
class RunMonitor {
 public:
  explicit RunMonitor(const sim::Space& space);
  // Observes the state after `events` events. The first call passes the initial state and 0.
  void observe(const std::vector<sim::Property>& properties, const sim::World& world,
               std::size_t events);
  void observe(const sim::Space& space, const std::vector<std::uint32_t>& state,
               std::size_t events);
  // Returns one verdict per property. For a lasso, `cycle_start` events precede the cycle.
  std::vector<RunVerdict> finish(std::optional<std::size_t> cycle_start = {}) const;

 private:
  void record(std::size_t property, bool holds, std::size_t events,
              const std::function<std::string()>& explain);
  std::vector<RunVerdict> verdicts_;
  std::vector<std::optional<std::size_t>> last_false_;  // Per property: when P was last false.
};

// REQUIRES: `run` is a path in `space`.
std::vector<RunVerdict> evaluate_run(const sim::Space& space, const sim::Run& run);

bool any_violated(const std::vector<RunVerdict>& verdicts);

}  // namespace slotlab
