#include "tools/check/question/evidence.h"

#include <algorithm>
#include <ranges>

namespace slotlab {
namespace {

bool is_complete_level(const JobResult& result) {
  return result.job.engine == Engine::level && result.search.is_complete &&
         !result.job.is_restricted();
}

// REQUIRES: `result` is an element of `results`, and has `found` for the property.
KeptRun make_kept_run(JobResults results, const JobResult& result, std::size_t property,
                      const FoundRun& found) {
  const SearchJob& job = result.job;
  KeptRun kept{&result, &found, property};
  // A run that a complete level has not found needs more delays than that allows.
  for (const JobResult& earlier : std::span(results.data(), &result)) {
    const SearchJob& level = earlier.job;
    const bool would_find =
        !level.is_sparse && !level.has_brief_delays &&
        level.max_faults >= count_faults(kept.run()) &&
        (!level.simplified_property || level.simplified_property == job.simplified_property);
    if (level.engine == Engine::level && level.variant == job.variant &&
        earlier.search.is_complete && would_find)
      kept.min_delays = std::max(kept.min_delays, level.delays + 1);
  }
  if (job.engine == Engine::level) {
    kept.has_exact_delays = kept.min_delays >= job.delays;
    kept.min_delays = std::min(kept.min_delays, job.delays);
  }
  return kept;
}

std::vector<KeptRun> list_damaged_runs(const Question& question, JobResults results) {
  std::vector<KeptRun> runs;
  if (!has_default_checks(*question.target)) return runs;
  for (const JobResult& result : results) {
    if (result.job.variant.check != Variant::Check::asked) continue;
    for (std::size_t p = 0; p < result.search.properties.size(); ++p) {
      for (const FoundRun& found : result.search.properties[p].runs) {
        if (found.result.severity > sim::Severity::transient)
          runs.push_back(make_kept_run(results, result, p, found));
      }
    }
    for (const FoundRun& found : result.search.ends)
      runs.push_back(make_kept_run(results, result, kNoProperty, found));
  }
  return runs;
}

std::vector<KeptRun> list_failing_runs(const Question& question, JobResults results) {
  return filter_to_vector(list_damaged_runs(question, results), [](const KeptRun& run) {
    return run.severity() == sim::Severity::permanent;
  });
}

}  // namespace

void keep_worse_run(const KeptRun& run, std::optional<KeptRun>& kept) {
  if (!kept || run.found->rank() > kept->found->rank()) {
    kept = run;
    return;
  }
  if (run.found->rank() < kept->found->rank() || !run.has_exact_delays || kept->has_exact_delays)
    return;
  // A report states the delays that such a violation needs, and shows one example. A run of the
  // exhaustive search remains the better example, because it is a shortest one.
  if (kept->result->job.engine != Engine::exhaustive) kept = run;
  kept->min_delays = run.min_delays;
  kept->has_exact_delays = true;
}

bool PropertyEvidence::is_proved() const {
  return !kept && exhaustive_verdict && exhaustive_verdict->verdict != sim::Verdict::inconclusive;
}

std::vector<KeptRun> SearchEvidence::list_kept_runs() const {
  std::vector<KeptRun> runs;
  for (const PropertyEvidence& each : properties) {
    if (each.kept) runs.push_back(*each.kept);
  }
  if (worst_end) runs.push_back(*worst_end);
  return runs;
}

bool SearchEvidence::is_final() const {
  return (worst_end ? worst_end->found->is_final() : has_harmless_ends) &&
         std::ranges::all_of(properties, &PropertyEvidence::is_final);
}

const JobResult* SearchEvidence::find_latest(Engine engine) const {
  const auto* const found = find_last_if(results, [&](const JobResult* each) {
    return each->job.engine == engine && !each->job.is_restricted();
  });
  return found ? *found : nullptr;
}

SearchEvidence gather_evidence(JobResults results, const Variant& variant) {
  SearchEvidence evidence;
  for (const JobResult& result : results) {
    if (!result.job.is_search() || result.job.variant != variant) continue;
    const SearchRecord& record = result.search;
    evidence.results.push_back(&result);
    evidence.work += record.work;
    const bool is_level = is_complete_level(result) && result.job.delays == evidence.levels.size();
    if (is_level) evidence.levels.push_back(&result);
    if (record.counts.complete) evidence.exhaustive = &result;
    for (const FoundRun& found : record.ends)
      keep_worse_run(make_kept_run(results, result, kNoProperty, found), evidence.worst_end);
    evidence.has_harmless_ends |=
        !result.target->judges_ends || (record.counts.complete && record.has_harmless_ends);
    for (std::size_t p = 0; p < record.properties.size(); ++p) {
      const PropertyFinding& finding = record.properties[p];
      const std::size_t own = result.target->properties.size();
      std::vector<PropertyEvidence>& list = p < own ? evidence.properties : evidence.goals;
      const std::size_t index = p < own ? p : p - own;
      if (index == list.size()) list.push_back({finding.name, finding.modality});
      PropertyEvidence& property = list[index];
      for (const FoundRun& found : finding.runs)
        keep_worse_run(make_kept_run(results, result, p, found), property.kept);
      if (record.counts.complete) property.exhaustive_verdict = finding.verdict;
      if (is_level && finding.verdict) property.bounded_verdict = finding.verdict;
      // The gap of an overflow ends when the job is repeated with longer links.
      if (property.gap.empty() && !record.needs_longer_links) property.gap = finding.gap;
    }
  }
  evidence.has_harmless_ends &= !evidence.worst_end;
  return evidence;
}

std::optional<sim::StopCause> find_cancellation(JobResults results) {
  for (const JobResult& result : results) {
    if (const auto cause = result.search.find_cancellation()) return cause;
  }
  return std::nullopt;
}

Failures list_failures(const Question& question, JobResults results) {
  // The greater is the better example. An outage of slots or keys says more than one of mere
  // errors, a brief delay needs less than a long one, and the first violation of an invariant names
  // the event that does the damage.
  const auto rank = [](const KeptRun& run) {
    const Classification& end = *run.found->end;
    const bool is_outage_of_data = run.kind() == OutcomeKind::outage &&
                                   end.outcome.kind() == run.kind() &&
                                   end.outcome.damages_slots_or_keys();
    return std::tuple(run.result->job.variant.added_command.empty(), is_outage_of_data,
                      run.found->rank(), run.result->job.has_brief_delays, run.has_exact_delays,
                      -std::int64_t{run.min_delays}, run.property != kNoProperty,
                      run.found->result.modality == sim::Modality::always);
  };
  Failures failures;
  for (const KeptRun& run : list_failing_runs(question, results)) {
    KeptRun& best = failures.try_emplace(run.kind(), run).first->second;
    if (rank(run) > rank(best)) best = run;
  }
  return failures;
}

std::optional<KeptRun> find_unowned_slot(const Question& question, JobResults results) {
  for (const KeptRun& run : list_failing_runs(question, results)) {
    if (has_unowned_slot(run.found->end->outcome)) return run;
  }
  return std::nullopt;
}

std::optional<KeptRun> find_worst_known_risk(const Question& question, JobResults results) {
  const auto rank = [](const KeptRun& run) {
    return std::pair(run.found->end->outcome.kind(), run.severity() < sim::Severity::permanent);
  };
  std::optional<KeptRun> worst;
  for (const KeptRun& run : list_damaged_runs(question, results)) {
    const OutcomeKind kind = run.found->end->outcome.kind();
    if (kind >= OutcomeKind::outage && kind > run.kind() && (!worst || rank(run) > rank(*worst)))
      worst = run;
  }
  return worst;
}

std::shared_ptr<const timed::Estimate> find_estimate(JobResults results, bool has_more_masters) {
  const JobResult* const found = find_first_if(results, [&](const JobResult& each) {
    return each.estimate && each.job.variant.has_more_masters == has_more_masters;
  });
  return found ? found->estimate : nullptr;
}

OutcomeCounts count_failures(const timed::Estimate* estimate) {
  OutcomeCounts counts;
  for (std::size_t i = 0; estimate && i < estimate->runs.size(); ++i)
    ++counts[estimate->runs[i].failure];
  counts.erase(OutcomeKind::done);
  return counts;
}

JobResults select_relevant_results(JobResults results) {
  if (count_failures(find_estimate(results, /*has_more_masters=*/false).get()).empty())
    return results;
  return {results.begin(), std::ranges::find_if(results, [](const JobResult& each) {
            return each.job.variant.has_more_masters || each.job.variant.has_refusal;
          })};
}

}  // namespace slotlab
