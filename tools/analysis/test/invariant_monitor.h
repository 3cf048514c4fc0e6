// Evaluates properties on successive snapshots of a test run, and records which command introduces
// and which resolves each violation.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/test/test_run.h"
#include "tools/analysis/test/topology.h"

namespace slotlab::test {

inline constexpr const char* kSlotHasOwner = "slot-has-owner";
inline constexpr const char* kSlotsServed = "slots-served";
inline constexpr const char* kOneOwner = "one-owner";
inline constexpr const char* kViewsAgree = "views-agree";
inline constexpr const char* kNoOpenSlots = "no-open-slots";
inline constexpr const char* kNoOrphanedKeys = "no-orphaned-keys";
inline constexpr const char* kNoKeyLoss = "no-key-loss";
inline constexpr const char* kNoLostWrites = "no-lost-writes";

// A point of a run at which a violation can begin.
struct RunPosition {
  Violation::Origin origin = Violation::Origin::initial_state;
  std::uint64_t command = 0;  // number of the last mutating command

  Violation make_violation(std::string property, std::string text) const {
    return {.property = std::move(property),
            .text = std::move(text),
            .origin = origin,
            .since = command};
  }
};

class InvariantMonitor {
 public:
  // Evaluates the properties of the views. A slot is checked once it has been assigned.
  // REQUIRES: `members` is a result of cluster::select_members().
  void observe(const ClusterSnapshot& members, RunPosition position);
  // Records the state of a property. `violation` describes it, or is nullopt if it holds.
  void record(const std::string& property, const std::optional<std::string>& violation,
              RunPosition position);

  const std::vector<protocol::SlotRange>& slots() const { return slots_; }    // assigned so far
  const std::map<std::string, Violation>& active() const { return active_; }  // by property
  const std::vector<Violation>& resolved() const { return resolved_; }
  // The reason why the last snapshot left a property undecided, or "".
  const std::string& undecided() const { return undecided_; }

 private:
  std::vector<protocol::SlotRange> slots_;
  std::map<std::string, Violation> active_;
  std::vector<Violation> resolved_;
  std::string undecided_;
};

}  // namespace slotlab::test
