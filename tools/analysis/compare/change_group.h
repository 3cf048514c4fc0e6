// The mismatches that one change between two server versions has caused, and their checksum.
// A mismatch is one value in which the versions differ in one run. It is recognized in others by
//   subject()  the kind of value               "open-slot"
//   name()     the kind of event, and subject  "cluster-setslot/open-slot"
//   symptom()  how the value differs           "state of slot: importing from > none"
// It is "derived" if the value only presents other state, as CLUSTER SHARDS does. A replayed run
// inspects the nodes after every event; in a timed run, they act on their own between inspections.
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

struct Occurrence {
  TestRunPtr run;
  Mismatch mismatch;
};

class ChangeGroup {
 public:
  // How a mismatch relates to the earlier ones of its run.
  enum class Origin : std::uint8_t {
    primary,     // none can have caused it
    same_event,  // it comes with a primary one
    later_effect,
  };

  void add(const Occurrence& occurrence, Origin origin);
  // Whether a primary mismatch probably shows this change. It is the first of `mismatches`, which
  // continue to the end of `run`.
  bool resembles(const TestRun& run, std::span<const Mismatch> mismatches) const;
  // Whether this change can have acted before `mismatch`, while `run` did not inspect the nodes.
  bool can_precede(const TestRun& run, const Mismatch& mismatch) const;
  // Returns one primary mismatch for each Mismatch::name() and Mismatch::symptom().
  const std::vector<Occurrence>& primaries() const { return primaries_; }

  // Returns 24 hexadecimal digits. The first 8 are a hash of all mismatches. The others are a Bloom
  // filter of their names and symptoms, from which list_additions() tells which ones are new.
  std::string format_checksum() const;
  // Returns mismatches that the change with the given checksum did not have. It can miss some.
  std::vector<Occurrence> list_additions(std::string_view checksum) const;

  Change change;
  Occurrence example;  // its run is null if no run shows the change

 private:
  std::vector<Occurrence> primaries_;
  std::set<std::string> runs_;
  std::set<std::string> first_symptoms_, all_symptoms_;  // without and with the later events
  std::uint32_t hash_ = 0;                 // a sum, so the order of the mismatches does not matter
  std::map<unsigned, Occurrence> filter_;  // for each bit that is set, its earliest mismatch
  std::pair<std::string, std::size_t> last_filtered_;  // the run and event of the latest addition
};

}  // namespace slotlab::compare
