// The questions of `slotlab crash-points --methods`: the ways to move a slot, each with a fault at
// any time of the migration.
#pragma once

#include <array>
#include <span>
#include <vector>

#include "models/protocol/dialect.h"
#include "tools/check/crash_points/crash_analysis.h"

namespace slotlab::crash_points {

struct Method {
  const char *name, *dialect;
  bool is_atomic = false;
  const char* scenario = nullptr;  // a built-in one; by default, the documented migration

  bool is_proposal() const { return std::string_view(dialect) == protocol::kHandoverDialect; }
};

// In each scenario, A is the source and B the destination.
inline constexpr std::array<Method, 6> kMethods = {{
    {"six steps", "redis-8"},
    {"six steps", "valkey-9"},
    {"atomic", "redis-8", true},
    {"atomic", "valkey-9", true},
    {"guarded", "redis-8", false, "failover/guarded"},
    {"six steps", "handover"},
}};

// A permanent crash of the source, one of the destination, and a manual failover of either.
inline constexpr std::size_t kFaultsPerMethod = 3;

// Returns the options of `check` for the cell with this index in the result of check_methods().
Variation make_method_variation(Variation load, std::size_t cell);

// Returns a cell for each fault of the first method, then for each of the second, and so on.
// `load` has the keys per slot, the traffic and, unless that is open, the number of masters.
std::vector<Cell> check_methods(const Variation& load, const CellOptions& options,
                                const AnalysisContext& context);

struct MethodRisk {
  std::size_t method = 0;  // The index in kMethods.
  // The 95 % interval of the time per slot during which one of the faults, taken at random, leads
  // to an outage or data loss.
  sim::Duration low = {}, high = {};
  std::size_t rank = 1;  // It is equal if the intervals overlap.
};

// Ranks the methods that servers have, except those whose timed runs are incomplete.
// REQUIRES: `cells` is a result of check_methods().
std::vector<MethodRisk> rank_methods(std::span<const Cell> cells);

}  // namespace slotlab::crash_points
