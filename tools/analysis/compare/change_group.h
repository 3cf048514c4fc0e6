// Collects the mismatches that one change of a server has caused in all runs. A mismatch is a value
// in which the old and the new server differ; an Occurrence is a mismatch with its run. Its symptom
// omits nodes and numbers, so that it recurs in other runs: "state of slot: importing from > none".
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
// mismatches, so any further mismatch is not accepted. The other 16 are a Bloom filter of their
// symptoms, with which a later comparison can show the user a mismatch that is new.
class ChangeChecksum {
 public:
  void add_to_hash(const Occurrence& occurrence);
  void add_to_filter(const Occurrence& occurrence);
  std::string format() const;
  // Returns the mismatches that are in this filter, but not in that of an earlier checksum.
  std::vector<Occurrence> list_additions(std::string_view checksum) const;

 private:
  std::uint32_t hash_ = 0;                 // a sum, so the order of the mismatches does not matter
  std::map<unsigned, Occurrence> filter_;  // for each bit that is set, its earliest mismatch
};

class ChangeGroup {
 public:
  // How a mismatch relates to the earlier ones of its run.
  enum class Origin : std::uint8_t {
    primary,     // none can have caused it
    same_event,  // it comes with a primary one
    later_effect,
  };

  explicit ChangeGroup(const std::string& kind) : change{.kind = kind, .name = kind} {}

  // Updates `checksum`, and the run count and effects of `change`. The first one is its example.
  void add(const Occurrence& occurrence, Origin origin);
  // Returns the primary mismatches, without those that only repeat another.
  const std::vector<Occurrence>& primaries() const { return primaries_; }

  // Three signs that a new primary mismatch belongs to this change, from the strongest to the
  // weakest. `later` are the mismatches that follow it in `run`.
  bool has_similar_mismatch(const Mismatch& primary) const;
  bool shares_symptom(const TestRun& run, const Mismatch& primary,
                      std::span<const Mismatch> later) const;
  bool may_have_caused_unobserved(const TestRun& run, const Mismatch& primary) const;

  Change change;  // what is reported
  ChangeChecksum checksum;

 private:
  std::vector<Occurrence> primaries_;
  std::set<std::string> runs_;
  std::set<std::string> all_symptoms_;
  std::set<std::string> immediate_symptoms_;  // without those of later effects
  std::set<std::pair<std::string, std::size_t>> events_in_filter_;  // (run, event)
};

}  // namespace slotlab::compare
