#include "tools/analysis/check/property_evidence.h"

#include "tools/analysis/check/search.h"
#include "tools/analysis/check/stages.h"

namespace slotlab {

void PropertyEvidence::add_run(const FoundRun& found) {
  const auto rank = [&](const FoundRun& each) {  // The run with the greater rank is reported.
    const std::int64_t faults = prefers_fewer_faults ? count_faults(*each.result.run) : 0;
    return std::pair(each.result.severity, -faults);
  };
  if (!kept_run || rank(found) > rank(*kept_run)) {
    kept_run = found;
    return;
  }
  // A run of equal rank is of use only if it supplies the exact number of delays.
  if (rank(found) < rank(*kept_run) || kept_run->has_exact_delays || !found.has_exact_delays)
    return;
  if (kept_run->result.found_by == sim::SearchStage::exhaustive) {  // Keep the run, a shortest one.
    kept_run->min_delays = found.min_delays;
    kept_run->has_exact_delays = true;
  } else {
    kept_run = found;
  }
}

std::optional<sim::Severity> PropertyEvidence::severity() const {
  return kept_run ? kept_run->result.severity : std::nullopt;
}

bool PropertyEvidence::is_final() const {
  const bool has_witness = kept_run && !severity();
  if (kept_run) return has_witness || severity() == sim::Severity::permanent;
  return exhaustive_verdict && exhaustive_verdict->verdict != sim::Verdict::inconclusive;
}

sim::PropertyResult PropertyEvidence::decide(const std::string& unfinished) const {
  if (kept_run) return kept_run->result;
  if (is_final()) return *exhaustive_verdict;
  const auto unknown = make_property_result(name, modality, sim::Verdict::inconclusive, "");
  sim::PropertyResult result = bounded_verdict.value_or(exhaustive_verdict.value_or(unknown));
  if (!gap.empty() || !unfinished.empty()) result.verdict = sim::Verdict::inconclusive;
  if (!gap.empty()) {
    result.explanation = gap;
  } else if (bounded_verdict && !unfinished.empty()) {
    result.explanation += ", but " + unfinished;  // It says how far the finished search went.
  }
  return result;
}

}  // namespace slotlab
