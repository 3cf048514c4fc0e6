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
  const bool makes_delays_exact =
      rank(found) == rank(*kept_run) && found.has_exact_delays && !kept_run->has_exact_delays;
  if (!makes_delays_exact) return;
  // A report states the delays that such a violation needs, and shows one example. A run of the
  // exhaustive search remains the better example, because it is a shortest one.
  if (kept_run->result.found_by == sim::SearchStage::exhaustive) {
    kept_run->min_delays = found.min_delays;
    kept_run->has_exact_delays = true;
  } else {
    kept_run = found;
  }
}

std::optional<sim::Severity> PropertyEvidence::severity() const {
  return kept_run ? kept_run->result.severity : std::nullopt;
}

bool PropertyEvidence::is_proved() const {
  return !kept_run && exhaustive_verdict &&
         exhaustive_verdict->verdict != sim::Verdict::inconclusive;
}

bool PropertyEvidence::is_final() const {
  const bool has_witness = kept_run && !severity();
  return is_proved() || has_witness || severity() == sim::Severity::permanent;
}

sim::PropertyResult PropertyEvidence::decide(const std::string& unfinished) const {
  if (kept_run) return kept_run->result;
  if (is_proved()) return *exhaustive_verdict;
  if (bounded_verdict) {  // Its explanation is like "no violation with up to 1 delay".
    if (!gap.empty()) return withdraw_verdict(*bounded_verdict, gap);
    if (unfinished.empty()) return *bounded_verdict;
    return withdraw_verdict(*bounded_verdict, bounded_verdict->explanation + ", but " + unfinished);
  }
  if (exhaustive_verdict)  // It is inconclusive, and has a reason of its own.
    return gap.empty() ? *exhaustive_verdict : withdraw_verdict(*exhaustive_verdict, gap);
  return {.name = name, .modality = modality, .explanation = gap};  // inconclusive
}

}  // namespace slotlab
