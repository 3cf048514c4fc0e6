#include "tools/analysis/check/property_evidence.h"

#include "tools/analysis/check/search.h"
#include "tools/analysis/check/stages.h"

namespace slotlab {

void PropertyEvidence::add_run(const FoundRun& found) {
  const auto rank = [&](const FoundRun& each) {  // The run with the greater rank is reported.
    const std::int64_t faults = prefers_fewer_faults ? count_faults(*each.result.run) : 0;
    return std::pair(each.result.severity, -faults);
  };
  if (!worst || rank(found) > rank(*worst)) {
    worst = found;
    return;
  }
  // A run of equal rank is of use only if it supplies the exact number of delays.
  if (rank(found) < rank(*worst) || worst->has_exact_delays || !found.has_exact_delays) return;
  if (worst->result.found_by == sim::SearchStage::exhaustive) {  // Keep the run, a shortest one.
    worst->delays = found.delays;
    worst->has_exact_delays = true;
  } else {
    worst = found;
  }
}

std::optional<sim::Severity> PropertyEvidence::severity() const {
  return worst ? worst->result.severity : std::nullopt;
}

bool PropertyEvidence::is_decided() const {
  const bool has_witness = worst && !severity();
  if (worst) return has_witness || severity() == sim::Severity::permanent;
  return exhaustive_verdict && exhaustive_verdict->verdict != sim::Verdict::inconclusive;
}

sim::PropertyResult PropertyEvidence::decide(const std::string& unfinished) const {
  if (worst) return worst->result;
  if (is_decided()) return *exhaustive_verdict;
  sim::PropertyResult result =
      bounded_verdict.value_or(exhaustive_verdict.value_or(make_inconclusive(name, modality, "")));
  if (!gap.empty() || !unfinished.empty()) result.verdict = sim::Verdict::inconclusive;
  if (!gap.empty()) {
    result.explanation = gap;
  } else if (bounded_verdict && !unfinished.empty()) {
    result.explanation += ", but " + unfinished;  // It says how far the finished search went.
  }
  return result;
}

}  // namespace slotlab
