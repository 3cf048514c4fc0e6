// A check is a list of jobs. Each has a scenario, an engine, a bound and a budget.
// See docs/internals/search.md.
#pragma once

#include <optional>
#include <vector>

#include "tools/check/target/initial_orders.h"
#include "tools/check/target/variant.h"

namespace slotlab {

enum class Engine : std::uint8_t {
  timed_runs,  // whole runs with ordinary timing, for the frequency of each outcome
  level,       // all runs with up to SearchJob::delays deviations from the default schedule
  exhaustive,  // all runs
  walks,       // guided random runs
  binaries,    // replays and random runs on server binaries
};

struct SearchJob {
  Engine engine = Engine::level;

  Variant variant = {};
  std::uint16_t link_capacity = 0;  // in messages; 0: that of the scenario

  // The bound. Apart from `delays`, each of these omits runs, so that the job rules nothing out.
  std::uint32_t delays = 0;
  std::uint32_t max_faults = UINT32_MAX;  // per run
  bool is_sparse = false;                 // see sim::BoundedOptions
  bool has_brief_delays = false;          // No delay outlasts a timer of more than a cron tick.
  // The job only looks for a simpler run than the known one of this property, or of kNoProperty.
  std::optional<std::size_t> simplified_property = {};

  // The budget.
  std::uint64_t max_work = UINT64_MAX;    // for all orders together; see ../work_budget.h
  std::uint64_t max_states = UINT64_MAX;  // for each order
  // It may do this much work although it has found a run of the severity `stop_at`.
  std::uint64_t min_work = 0;
  bool is_required = false;  // Unless it is completed, the check is inconclusive.
  // If the orders of the config epochs are many and need more work than this, the job completes
  // only a sample of them, and records that.
  std::optional<std::uint64_t> max_work_for_orders = {};

  // What earlier jobs have found.
  std::vector<std::size_t> ignored_properties = {};  // by index; they are decided or irrelevant
  std::optional<sim::Severity> stop_at = {};         // a run of this severity ends the job
  std::optional<InitialOrders> orders = {};          // in which it starts; it may find more
  std::uint64_t seed = 0;                            // of the walks

  bool is_search() const { return engine != Engine::timed_runs && engine != Engine::binaries; }
  bool is_restricted() const {
    return max_faults != UINT32_MAX || is_sparse || has_brief_delays || simplified_property;
  }
};

}  // namespace slotlab
