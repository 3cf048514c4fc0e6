// Reduces the many failures of a campaign to a few shrunk runs. Failures with the same signature
// form a group. A shrunk run explains each group with the same violation and cause, and at least
// its operations: a key loss with {migration} explains one with {migration, crash}.
//
// Shrinking only removes operations, so a shrunk run explains the group that it came from. It is
// dropped only for a simpler run that explains all its groups too. So a group stays explained.
#pragma once

#include "tools/analysis/fuzz/server/failure.h"

namespace slotlab::fuzz::server {

struct FailureGroup {
  std::vector<FailingRun> examples;  // its first few runs; never empty
  std::uint64_t runs = 0;
};

class FailureGroups {
 public:
  void add_failure(const FailingRun& failure);
  std::size_t size() const { return groups_.size(); }

  // Returns the groups to shrink next: for each violation, the unexplained group with the fewest
  // kinds of operation. Returns none if all are explained.
  std::vector<const FailureGroup*> select_unexplained() const;
  void add_shrunk_runs(const std::vector<ShrunkRun>& runs);

  // Crashes and hangs come first, then undocumented causes; within a check, the simplest run.
  const std::vector<ShrunkRun>& shrunk_runs() const { return shrunk_runs_; }
  // Returns for how many failing runs `shrunk`, an element of shrunk_runs(), stands.
  std::uint64_t count_runs(const ShrunkRun& shrunk) const;

 private:
  const ShrunkRun* find_explanation(const Signature& signature) const;

  std::map<Signature, FailureGroup> groups_;
  std::vector<ShrunkRun> shrunk_runs_;
};

}  // namespace slotlab::fuzz::server
