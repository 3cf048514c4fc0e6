// Collects the mismatches that one change of a server has caused in all runs of a comparison. A
// Mismatch is one value in which the two servers differ, and an Occurrence is that with its run.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "tools/servers/compare/change_checksum.h"

namespace slotlab::compare {

// Suppose that the new server no longer bumps its epoch in SETSLOT. In one run, B then has epoch 2
// instead of 3. This mismatch is primary, because no earlier one of the run can have caused it.
// That C later lists another slot owner is its effect. Other runs have other nodes and numbers, so
// mismatches are recognized by their symptom, which omits both: "current epoch: less".
class ChangeGroup {
 public:
  // An immediate effect shows after the same event as its primary mismatch.
  enum class Origin : std::uint8_t { primary, immediate_effect, later_effect };

  // `kind` is a label such as "cluster-setslot/epoch". The name gets its checksum after all runs.
  explicit ChangeGroup(const std::string& kind) : change{.kind = kind, .name = kind} {}

  // Updates `change` and `checksum`. The first occurrence that is added becomes change.example.
  void add(const Occurrence& occurrence, Origin origin);
  // Returns the primary mismatches, without those that only repeat another.
  const std::vector<Occurrence>& primaries() const { return primaries_; }

  // Whether `primary`, with the `later` mismatches of its run, looks like those of this change.
  bool resembles(const TestCase& run, const Mismatch& primary,
                 std::span<const Mismatch> later) const;
  // Some runs inspect the nodes only now and then, and so can miss the first sign of this change.
  // Returns whether `primary` may really be a late effect of it in such a run.
  bool may_have_late_effect(const TestCase& run, const Mismatch& primary) const;

  Change change;  // what is reported
  ChangeChecksum checksum;

 private:
  bool resembles_timed(const Mismatch& primary, std::span<const Mismatch> effects) const;
  bool resembles_replayed(const Mismatch& primary, std::span<const Mismatch> effects) const;

  std::set<std::string> run_names_;
  std::vector<Occurrence> primaries_;
  std::set<std::string> primary_keys_;  // the name and symptom of each, to recognize a repeat
  std::set<std::string> all_symptoms_;
  std::set<std::string> immediate_symptoms_;  // without those of later effects
};

}  // namespace slotlab::compare
