// Collects the mismatches that one change of a server has caused in all runs of a comparison. A
// Mismatch is one value in which the two servers differ, and an Occurrence is that with its run.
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

// The user accepts an intended change with `--accept KIND@CHECKSUM`. The checksum has two parts:
// - A hash of all mismatches, so that it no longer matches if the server changes any further.
// - A Bloom filter of a few examples, so that the report can then show an example that is new.
class ChangeChecksum {
 public:
  void add_to_hash(const Occurrence& occurrence);
  void add_example(const Occurrence& occurrence);
  void add_example_once_per_event(const Occurrence& occurrence);
  std::string format() const;  // 8 hexadecimal digits of hash, 16 of filter
  // Returns the examples that are missing from the filter of an earlier result of format().
  std::vector<Occurrence> list_examples_missing_from(std::string_view checksum) const;

 private:
  std::uint32_t hash_ = 0;                 // a sum, so the order of the mismatches does not matter
  std::map<unsigned, Occurrence> filter_;  // for each bit that is set, its earliest example
  std::set<std::pair<std::string, std::size_t>> example_events_;  // (run name, event number)
};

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
  bool resembles(const TestRun& run, const Mismatch& primary,
                 std::span<const Mismatch> later) const;
  // Some runs inspect the nodes only now and then, and so can miss the first sign of this change.
  // Returns whether `primary` may really be a late effect of it in such a run.
  bool may_have_late_effect(const TestRun& run, const Mismatch& primary) const;

  Change change;  // what is reported
  ChangeChecksum checksum;

 private:
  void add_primary(const Occurrence& occurrence);

  std::set<std::string> run_names_;
  std::vector<Occurrence> primaries_;
  std::set<std::string> primary_keys_;  // the name and symptom of each, to recognize a repeat
  std::set<std::string> all_symptoms_;
  std::set<std::string> immediate_symptoms_;  // without those of later effects
};

}  // namespace slotlab::compare
