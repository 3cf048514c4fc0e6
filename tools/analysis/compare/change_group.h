// Collects the mismatches that one change of a server has caused in all runs. Suppose that the new
// server no longer bumps its epoch in SETSLOT. In one run, B then has epoch 2 instead of 3. This
// mismatch is primary, because no earlier one of the run can have caused it. That C later lists
// another slot owner is its effect. Other runs have other nodes and numbers, so mismatches are
// recognized by their symptom, which omits both: "current epoch: less".
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tools/analysis/compare/compare.h"

namespace slotlab::compare {

// Identifies a change in `--accept KIND@CHECKSUM`. The first 8 hexadecimal digits are a hash of all
// mismatches, so any further mismatch is not accepted. The other 16 are a Bloom filter of only the
// main ones, with which a later comparison can show the user a mismatch that is new.
class ChangeChecksum {
 public:
  void add_to_hash(const Occurrence& occurrence);  // An Occurrence is a mismatch with its run.
  void add_to_filter(const Occurrence& occurrence);
  // Whether a mismatch of the same run and event has been added to the filter.
  bool has_event_in_filter(const Occurrence& occurrence) const;
  std::string format() const;
  // Returns the mismatches that are in this filter, but not in that of an earlier checksum.
  std::vector<Occurrence> list_mismatches_missing_from(std::string_view checksum) const;

 private:
  std::uint32_t hash_ = 0;                 // a sum, so the order of the mismatches does not matter
  std::map<unsigned, Occurrence> filter_;  // for each bit that is set, its earliest mismatch
  std::set<std::pair<std::string, std::size_t>> events_in_filter_;  // (run name, event number)
};

class ChangeGroup {
 public:
  // An immediate effect shows after the same event as its primary mismatch.
  enum class Origin : std::uint8_t { primary, immediate_effect, later_effect };

  explicit ChangeGroup(const std::string& kind) : change{.kind = kind, .name = kind} {}

  // Updates `change` and `checksum`. The first occurrence that is added becomes change.example.
  void add(const Occurrence& occurrence, Origin origin);
  // Returns the primary mismatches, without those that only repeat another.
  const std::vector<Occurrence>& primaries() const { return primaries_; }

  // Whether `primary`, with the `later` mismatches of its run, looks like those of this change.
  bool resembles(const TestRun& run, const Mismatch& primary,
                 std::span<const Mismatch> later) const;
  // Whether `run` may have triggered this change before `primary`, while no node was inspected.
  bool may_be_triggered_before(const TestRun& run, const Mismatch& primary) const;

  Change change;  // what is reported
  ChangeChecksum checksum;

 private:
  bool points_to_same_code(const Mismatch& primary) const;

  std::vector<Occurrence> primaries_;
  std::set<std::string> run_names_;
  std::set<std::string> all_symptoms_;
  std::set<std::string> immediate_symptoms_;  // without those of later effects
};

}  // namespace slotlab::compare
