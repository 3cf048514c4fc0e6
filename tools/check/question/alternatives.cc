#include "tools/check/question/alternatives.h"

#include "models/protocol/dialect.h"
#include "models/scenario/node_versions.h"
#include "models/scenario/ranges.h"
#include "sim/base/input_error.h"
#include "tools/check/question/check.h"
#include "tools/cluster/run/scenario_faults.h"

namespace slotlab {
namespace {

using Candidate = std::pair<Alternative, CheckTarget>;

std::vector<Candidate> list_candidates(const CheckTarget& target,
                                       const AlternativeRequest& request) {
  const scenario::Scenario& scenario = target.whole();
  std::vector<Candidate> candidates;
  const auto add = [&](Alternative alternative, std::optional<Variation> variation,
                       const std::string& dialect) {
    const auto masters = static_cast<std::uint32_t>(scenario.master_names().size());
    const scenario::Scenario other =
        variation ? add_shards(load_varied_target({}, *variation, dialect, {}).whole(), masters)
                  : scenario;
    candidates.emplace_back(std::move(alternative), make_target(other, dialect));
  };
  std::optional<Variation> other = request.standard;
  // The steps that these options name are those of one method.
  if (other && !other->between && !other->order && has_atomic_migration(target.dialect)) {
    other->atomic = !other->atomic;
    add(other->atomic ? Alternative{"atomic migration", "--atomic", "Atomic"}
                      : Alternative{"the six-step migration", "no --atomic", "6 steps"},
        other, target.dialect);
  }
  const bool has_own_servers =
      !scenario.rules.empty() ||
      std::ranges::any_of(scenario.nodes, [](auto& node) { return !node.dialect.value.empty(); });
  if (!request.varies_server || has_own_servers ||
      (!request.standard && scenario::starts_atomic_migration(scenario)))
    return candidates;
  if (target.dialect.starts_with("redis"))
    add({"Valkey 9", "--dialect valkey-9"}, request.standard, "valkey-9");
  if (target.dialect.starts_with("valkey"))
    add({"Redis 8", "--dialect redis-8"}, request.standard, "redis-8");
  return candidates;
}

timed::Interval bound_damage(const timed::Estimate& estimate,
                             OutcomeKind least = OutcomeKind::outage) {
  return timed::compute_interval(count_damage(estimate, least), estimate.runs.size());
}

bool can_finish(const timed::Estimate& estimate) {
  const auto stops = [](const auto& run) { return !run.stop_without_faults.empty(); };
  return !estimate.runs.empty() && estimate.unchecked.empty() && estimate.count(stops) == 0;
}

// Whether `one` has less damage of the kind `least` or worse. REQUIRES: both have runs.
bool has_less_damage(const timed::Estimate& one, const timed::Estimate& other, OutcomeKind least) {
  const bool is_rarer = bound_damage(one, least).high < bound_damage(other, least).low;
  // A smaller share of a longer operation can still be more time in which a fault does damage.
  const auto measure_exposure = [&](const timed::Estimate& each) {
    return count_damage(each, least) * each.window().us / each.runs.size();
  };
  const bool is_exposed_longer = measure_exposure(one) > measure_exposure(other);
  const auto fails = [](const auto& run) { return run.failure != OutcomeKind::done; };
  const bool fails_more_often =
      one.count(fails) * other.runs.size() > other.count(fails) * one.runs.size();
  // Only less loss of data is worth more failures of other kinds.
  return is_rarer && !is_exposed_longer && (least == OutcomeKind::data_loss || !fails_more_often);
}

OutcomeKind find_worst_outcome(const timed::Estimate& estimate) {
  return estimate.count_outcomes().rbegin()->first;
}

// The worst kind of damage in which they differ decides.
void compare_damage(const timed::Estimate& own, Alternative& alternative) {
  const timed::Estimate& other = alternative.estimate;
  if (count_damage(own, OutcomeKind::unfinished) > count_damage(own, OutcomeKind::outage))
    alternative.measure = OutcomeKind::unfinished;
  if (!can_finish(other)) return;
  // To recommend another method or server, it must not have shown a worse outcome.
  const bool is_worse =
      !alternative.is_documented && find_worst_outcome(other) > find_worst_outcome(own);
  for (const OutcomeKind least :
       {OutcomeKind::data_loss, OutcomeKind::outage, OutcomeKind::unfinished}) {
    alternative.is_safer = !is_worse && has_less_damage(other, own, least);
    alternative.is_riskier = can_finish(own) && has_less_damage(own, other, least);
    if (!alternative.is_safer && !alternative.is_riskier) continue;
    alternative.measure = least;
    return;
  }
}

// Returns `later` with the runs of `earlier` before its own. Both are of the same scenario.
timed::Estimate merge_runs(const timed::Estimate& earlier, timed::Estimate later) {
  later.runs.insert(later.runs.begin(), earlier.runs.begin(), earlier.runs.end());
  append_range(later.other_runs, earlier.other_runs);
  return later;
}

// The sample grows fourfold until it shows a difference, or is as large as `own`.
// Returns nullopt if the procedure is the documented one, or if that cannot do its work.
std::optional<Alternative> try_documented_steps(const CheckTarget& target,
                                                const timed::Estimate& own,
                                                const AlternativeRequest& request,
                                                const SearchOptions& search,
                                                const AnalysisContext& context) try {
  constexpr std::uint64_t kFirstRuns = 25;
  const scenario::Scenario& scenario = target.whole();
  const auto documented =
      has_default_checks(target) ? use_documented_steps(scenario) : std::nullopt;
  if (!documented || has_same_steps(scenario.operators[0].steps, documented->operators[0].steps))
    return std::nullopt;
  const CheckTarget other = make_target(*documented, target.dialect);
  Alternative alternative{"the documented steps", {}, "Documented", /*is_documented=*/true};
  timed::Estimate& sample = alternative.estimate;
  // Without a fault, its runs differ too little to be worth more.
  const bool has_faults = !run::list_fault_rules(scenario).empty();
  for (std::uint64_t count = std::min<std::uint64_t>(kFirstRuns, own.runs.size()); count > 0;) {
    const std::uint64_t done = sample.runs.size() + sample.other_runs.size();
    sample =
        merge_runs(sample, timed::estimate_frequency(other, {count, request.seed + done}, search,
                                                     context.with_prefix(alternative.name + ": ")));
    if (!can_finish(sample)) return sample.is_stopped ? std::optional(alternative) : std::nullopt;
    compare_damage(own, alternative);
    if (alternative.is_safer || alternative.is_riskier || !has_faults) break;
    count = std::min(3 * (done + count), own.runs.size() - (done + count));
  }
  return alternative;
} catch (const InputError&) {  // For example, a fault has a window that those steps lack.
  return std::nullopt;
}

// Such damage is too rare for the few timed runs of an alternative.
bool can_hit_all_slots(const CheckTarget& target, SearchOptions options,
                       const AnalysisContext& context) {
  options.max_delays = kUsualDelays;
  const CheckResult result = search_target(target, options, context);
  const Outcome found = result.told ? result.told_finding()->outcome : Outcome();
  return std::ranges::all_of(
      list_slots(scenario::list_moved_slots(*target.scenario)), [&](protocol::Slot slot) {
        return contains_slot(found.unowned_slots, slot) || found.keys_of(slot).is_damaged();
      });
}

}  // namespace

std::uint64_t count_damage(const timed::Estimate& estimate, OutcomeKind least) {
  return estimate.count([&](const auto& run) {
    return run.failure >= least || run.outcome.kind() >= std::max(least, OutcomeKind::outage);
  });
}

const Alternative* select_compared(const std::vector<Alternative>& alternatives) {
  const Alternative* best = nullptr;
  for (const Alternative& each : alternatives) {
    if (each.is_safer && (!best || each.estimate.count_damaged() < best->estimate.count_damaged()))
      best = &each;
  }
  return best ? best : find_by(alternatives, &Alternative::is_documented, true);
}

std::vector<Alternative> try_alternatives(const CheckTarget& target, const timed::Estimate& own,
                                          const AlternativeRequest& request,
                                          const SearchOptions& search,
                                          const AnalysisContext& context) {
  SIM_ASSERT(!own.runs.empty());
  const std::optional<Alternative> documented =
      request.varies_server ? try_documented_steps(target, own, request, search, context)
                            : std::nullopt;
  // The first advice for changed steps is to change them back.
  if (documented && documented->is_safer) return {*documented};
  std::vector<Candidate> candidates;
  if (!request.varies_server || own.count_damaged() > 0)
    candidates = list_candidates(target, request);
  const auto can_decide = [&](std::uint64_t runs) {
    return runs > 0 && (!request.varies_server ||
                        timed::compute_interval(0, runs).high < bound_damage(own).low);
  };
  const std::uint64_t total = std::min<std::uint64_t>(own.runs.size(), own.spare_runs);
  std::size_t count = candidates.size();
  while (count > 0 && !can_decide(total / count)) --count;
  for (auto& [alternative, other] : std::span(candidates).first(count)) {
    const std::uint64_t runs = total / count;
    alternative.estimate = timed::estimate_frequency(other, {runs, request.seed}, search,
                                                     context.with_prefix(alternative.name + ": "));
    compare_damage(own, alternative);
    alternative.can_hit_all_slots = alternative.is_safer && own.size.slots > 1 &&
                                    scenario::starts_atomic_migration(other.whole()) &&
                                    can_hit_all_slots(other, search, context);
  }
  std::vector<Alternative> all = map_to_vector(candidates, &Candidate::first);
  if (documented) all.insert(all.begin(), *documented);
  return all;
}

}  // namespace slotlab
