// Searches a system that is too large for sim::explore(): first all runs with up to 0, 1, 2, ...
// delays (delay_scheduler.h), then coverage-guided random walks. It finds counterexamples and
// witnesses, but never proves a property. See docs/internals/delay-bounding.md.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/bounded/summary.h"
#include "sim/explorer.h"

namespace slotlab::sim {

struct BoundedModel {
  std::shared_ptr<const System> system;
  std::vector<Property> properties;
  // The actors whose fair steps are timers. All other steps are external events.
  std::vector<ActorId> servers;
  // Encodes the part of a server's state that guides the walks. Required for walks only.
  std::function<std::string(const Actor&)> encode_feature = nullptr;
};

// Work is a deterministic estimate of CPU time. One unit is one cached transition.
struct BoundedOptions {
  std::uint32_t max_delays = kMaxDelays;      // the last level; 0 to kMaxDelays
  std::uint64_t max_states = UINT64_MAX;      // distinct states of all levels
  std::uint32_t max_depth = UINT32_MAX;       // events per run of a level
  std::uint64_t max_level_work = UINT64_MAX;  // the levels stop after this much work
  std::uint64_t max_total_work = 0;           // the walks use what the levels leave of this
  std::uint64_t seed = 1;                     // of the walks
  Budget budget = {};
  // All ranks run the same search and stop together. Null for a single process.
  Communicator* communicator = nullptr;
  // Called about twice a second with a line such as "level 1: 20,000 states".
  std::function<void(const std::string&)> progress = nullptr;
};

struct BoundedResult {
  // Never `complete`. The counts are those of the levels, and `stopped_by` is StopCause::delays if
  // the last level was completed. A property without a run is `bounded` if level 0 is complete,
  // except that an unreached `sometimes` property is inconclusive. Runs are shrunk, and are paths
  // of the unreduced system. A run overflows a link only if no other was found.
  ExploreResult search;
  BoundedSummary summary;
};

// Stops early once every property has a counterexample or witness. The result is deterministic
// unless `options.budget` runs out.
BoundedResult search_bounded(const BoundedModel& model, const BoundedOptions& options);

}  // namespace slotlab::sim
