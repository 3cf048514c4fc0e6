#include "tools/servers/campaign/failure.h"

#include <fmt/ranges.h>

#include "models/scenario/write.h"
#include "sim/base/text.h"
#include "sim/trace/trace_keywords.h"
#include "tools/servers/run/server_context.h"

namespace slotlab::run {
namespace {

// Shrinking budgets. A server failure (a crash or hang) gets more runs, because it is rarer than
// other violations and cheaper to repeat.
constexpr std::uint64_t kServerFailureShrinkRuns = 400;
constexpr std::uint64_t kViolationShrinkRuns = 80;
constexpr std::uint64_t kWorkPerShrinkRun = 6000;  // simulation events; above a run's average
// The keywords of faults that can stand in for each other, and so are one kind in a signature.
const std::set<std::string> kMessageDelays = {"partition", "pause", "delay", "reset"};

struct RunShrinker {
  const CampaignOptions& options;
  const FailingRun& failure;
  const scenario::Scenario original = options.make_scenario(failure.seed);
  // Shrinking removes only the faults of a user's scenario, unless a server has crashed or hung.
  const bool keeps_script = options.is_from_file() && !failure.violation.is_server_failure();
  const std::uint64_t group = failure.seed / kSeedsPerGroup;
  Runner runner{original, options.binaries, group};

  struct Recurrence {
    Signature signature;
    sim::Duration duration;
  };

  // Runs the candidate. The failure recurs if its signature is the same but for fewer operations.
  std::optional<Recurrence> reproduce(const scenario::Scenario& candidate,
                                      const RunRequest& request) {
    const RunOutcome outcome = runner.run(candidate, request);
    for (const RunViolation& violation : outcome.violations) {
      const Signature signature = make_signature(options, violation, outcome);
      if (signature.explains(failure.signature)) return Recurrence{signature, outcome.duration};
    }
    return std::nullopt;
  }

  ShrunkRun shrink(std::uint64_t max_runs, bool waits_briefly) {
    std::optional<Recurrence> best;  // of the smallest failing candidate so far
    const auto try_candidate = [&](const scenario::Scenario& candidate, std::uint64_t seed) {
      RunRequest request = options.make_request(seed);
      request.is_provisional = waits_briefly;
      // Abandon a candidate that runs much longer than the best one needed to crash or hang.
      if (best && failure.violation.is_server_failure())
        request.horizon = best->duration + sim::seconds(3);
      const std::optional<Recurrence> found = reproduce(candidate, request);
      if (found) best = found;
      return found.has_value();
    };
    const ReductionOptions limits{.keeps_script = keeps_script,
                                  .max_runs = max_runs,
                                  .count_work = [&] { return runner.count_work(); },
                                  .max_work = max_runs * kWorkPerShrinkRun};
    const Reduction reduction = reduce_scenario(original, failure.seed, limits, try_candidate);
    return {failure, reduction, best ? best->signature : failure.signature};
  }
};

}  // namespace

Signature make_signature(const CampaignOptions& options, const RunViolation& violation,
                         const RunOutcome& outcome) {
  const std::string defect = format_defect(violation);
  const bool is_only_counted = !options.is_failure(violation.property, violation.severity);
  if (is_only_counted) return {violation.property, violation.severity, defect, {}};
  std::set<std::string> kinds;
  if (defect.empty() && violation.mechanism.empty()) {
    for (const std::string& kind : outcome.operations)
      kinds.insert(kMessageDelays.contains(kind) ? "message-delay" : kind);
    // The operations omit a file's operators and clients, so its title stands for them.
    if (options.is_from_file()) kinds.insert("scenario '" + options.scenario->title + "'");
  }
  std::vector<std::string> parts = {defect, violation.mechanism};
  if (options.is_from_file() && !violation.other_checks.empty())
    parts.push_back(fmt::format("also violates {}", fmt::join(violation.other_checks, ", ")));
  std::erase(parts, "");
  const std::string detail = fmt::to_string(fmt::join(parts, "; "));
  return {violation.property, violation.severity, detail, {kinds.begin(), kinds.end()}};
}

ShrunkRun shrink_run(const CampaignOptions& options, const FailingRun& failure) {
  RunShrinker shrinker{options, failure};
  if (shrinker.keeps_script && shrinker.original.faults.empty())  // nothing can be removed
    return shrinker.shrink(/*max_runs=*/0, /*waits_briefly=*/false);
  if (failure.violation.is_server_failure())
    return shrinker.shrink(kServerFailureShrinkRuns, /*waits_briefly=*/false);
  // To save time, first wait only briefly for the cluster to recover in each run. If the result
  // recovers during the full wait, start over.
  const Reduction quick = shrinker.shrink(kViolationShrinkRuns, /*waits_briefly=*/true).reduction;
  const scenario::Scenario reduced = apply_reduction(shrinker.original, quick);
  if (const auto confirmed = shrinker.reproduce(reduced, options.make_request(quick.seed)))
    return {failure, quick, confirmed->signature};
  return shrinker.shrink(kViolationShrinkRuns, /*waits_briefly=*/false);
}

ShrunkFailure record_finding(const CampaignOptions& options, const ShrunkRun& shrunk,
                             const std::string& server_description) {
  const Reduction& reduction = shrunk.reduction;
  const scenario::Scenario original = options.make_scenario(shrunk.original.seed);
  ShrunkFailure finding;
  finding.signature = shrunk.signature;
  finding.occurrences.seed = shrunk.original.seed;
  finding.operations_before = make_identity_reduction(original, /*seed=*/0).operations.size();
  finding.operations_after = reduction.operations.size();
  finding.scenario = apply_reduction(original, reduction);
  RunRequest request = options.make_request(reduction.seed);
  request.records = true;
  RunOutcome outcome;
  const auto stop = sim::finish_within(options.budget, [&] {
    outcome = Runner(original, options.binaries, reduction.seed / kSeedsPerGroup)
                  .run(finding.scenario, request);
  });
  const auto* violation = find_first_if(outcome.violations, [&](const RunViolation& each) {
    return each.is_like(shrunk.original.violation);
  });
  finding.has_recurred = violation != nullptr || stop;
  finding.violation = violation ? *violation : shrunk.original.violation;
  finding.logs = std::move(outcome.logs);
  finding.trace = make_server_trace(finding.scenario, reduction.seed, server_description,
                                    std::move(outcome.events), finding.violation);
  return finding;
}

sim::Trace make_server_trace(const scenario::Scenario& scenario, std::uint64_t seed,
                             const std::string& server_description,
                             std::vector<sim::TraceEvent> events, const RunViolation& violation) {
  sim::Trace trace;
  trace.driver = sim::kServerDriver;
  trace.seed = seed;
  trace.property = violation.property;
  trace.settings = {
      {"server", server_description},
      {"severity", sim::severity_name(violation.severity)},
      {"outcome", properties::format_with_excuse(violation)},
      {"cause", join_with_spaces(violation.causes) +
                    (violation.entry
                         ? fmt::format(" (Known: docs/findings.md, finding {}.)", *violation.entry)
                         : "")}};
  trace.events = std::move(events);
  trace.scenario_text = scenario::to_yaml(scenario);
  return trace;
}

void add_cause(const RunViolation& violation, Finding& finding) {
  finding.mechanism = violation.mechanism;
  finding.entry = violation.entry;
  for (const std::string& sentence : violation.causes) finding.story.push_back({{}, sentence});
}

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
    return std::tuple(!violation.is_server_failure(), violation.entry.has_value(),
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

}  // namespace slotlab::run
