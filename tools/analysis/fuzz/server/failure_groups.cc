#include "tools/analysis/fuzz/server/failure_groups.h"

namespace slotlab::fuzz::server {

void FailureGroups::add_failure(const FailingRun& failure) {
  constexpr std::uint64_t kMaxExamples = 3;
  FailureGroup& group = groups_[failure.signature];
  if (++group.runs <= kMaxExamples) group.examples.push_back(failure);
}

const ShrunkRun* FailureGroups::find_explanation(const Signature& signature) const {
  return find_first_if(shrunk_runs_,
                       [&](const ShrunkRun& run) { return run.signature.explains(signature); });
}

std::vector<const FailureGroup*> FailureGroups::select_unexplained() const {
  std::vector<const FailureGroup*> selected;
  for (const auto& [signature, group] : groups_) {  // Groups with the same violation are adjacent.
    if (find_explanation(signature)) continue;
    const FailingRun* previous = selected.empty() ? nullptr : &selected.back()->examples.front();
    if (previous == nullptr || !previous->violation.is_like(group.examples.front().violation)) {
      selected.push_back(&group);
    } else if (signature.operations.size() < previous->signature.operations.size()) {
      selected.back() = &group;
    }
  }
  return selected;
}

void FailureGroups::add_shrunk_runs(const std::vector<ShrunkRun>& runs) {
  std::vector<ShrunkRun> candidates = std::exchange(shrunk_runs_, {});
  append_range(candidates, runs);
  std::ranges::stable_sort(candidates, {}, [](const ShrunkRun& each) {
    const RunViolation& violation = each.original.violation;
    return std::tuple(!violation.is_server_failure(), violation.cause.is_documented(),
                      each.signature.check, each.signature.operations.size());
  });
  for (ShrunkRun& each : candidates) {
    if (!find_explanation(each.signature)) shrunk_runs_.push_back(std::move(each));
  }
}

// A group counts for the run that was shrunk from it, or else for the first that explains it.
std::uint64_t FailureGroups::count_runs(const ShrunkRun& shrunk) const {
  const auto get_source_group = [](const ShrunkRun& run) { return run.original.signature; };
  std::uint64_t runs = 0;
  for (const auto& [signature, group] : groups_) {
    const ShrunkRun* representative = find_by(shrunk_runs_, get_source_group, signature);
    if (representative == nullptr) representative = find_explanation(signature);
    if (representative == &shrunk) runs += group.runs;
  }
  return runs;
}

}  // namespace slotlab::fuzz::server
