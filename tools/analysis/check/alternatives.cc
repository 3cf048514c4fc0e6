#include "tools/analysis/check/alternatives.h"

#include "models/protocol/dialect.h"
#include "models/scenario/node_versions.h"
#include "models/scenario/ranges.h"
#include "tools/analysis/check/verdict.h"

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
    add(other->atomic ? Alternative{"atomic migration", "--atomic"}
                      : Alternative{"the six-step migration", "no --atomic"},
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

frequency::Interval bound_damage(const frequency::Estimate& estimate) {
  return frequency::compute_interval(estimate.count_damaged(), estimate.runs.size());
}

bool is_safer_than(const frequency::Estimate& other, const frequency::Estimate& own) {
  const auto stops = [](const auto& run) { return !run.stop_without_faults.empty(); };
  const auto fails = [](const auto& run) { return run.failure != OutcomeKind::done; };
  if (other.runs.empty() || !other.unchecked.empty() || other.count(stops) > 0) return false;
  const auto measure_exposure = [](const frequency::Estimate& each) {
    return each.count_damaged() * each.window().us / each.runs.size();
  };
  return bound_damage(other).high < bound_damage(own).low &&
         measure_exposure(other) <= measure_exposure(own) &&
         other.count(fails) * own.runs.size() <= own.count(fails) * other.runs.size();
}

// Such damage is too rare for the few timed runs of an alternative.
bool can_hit_all_slots(const CheckTarget& target, SearchOptions options,
                       const AnalysisContext& context) {
  options.max_delays = kUsualDelays;
  const Outcome found = make_brief_answer(search_target(target, options, context)).outcome;
  return std::ranges::all_of(
      list_slots(scenario::list_moved_slots(*target.scenario)), [&](protocol::Slot slot) {
        return contains_slot(found.unowned_slots, slot) || found.keys_of(slot).is_damaged();
      });
}

}  // namespace

std::vector<Alternative> try_alternatives(const CheckTarget& target, const frequency::Estimate& own,
                                          const AlternativeRequest& request,
                                          const SearchOptions& search,
                                          const AnalysisContext& context) {
  SIM_ASSERT(!own.runs.empty());
  std::vector<Candidate> candidates = list_candidates(target, request);
  const auto can_decide = [&](std::uint64_t runs) {
    return runs > 0 && (!request.varies_server ||
                        frequency::compute_interval(0, runs).high < bound_damage(own).low);
  };
  const std::uint64_t total = std::min<std::uint64_t>(own.runs.size(), own.spare_runs);
  std::size_t count = candidates.size();
  while (count > 0 && !can_decide(total / count)) --count;
  for (auto& [alternative, other] : std::span(candidates).first(count)) {
    const std::uint64_t runs = total / count;
    alternative.estimate = frequency::estimate_frequency(
        other, {runs, request.seed}, search, context.with_prefix(alternative.name + ": "));
    alternative.is_safer = is_safer_than(alternative.estimate, own);
    alternative.can_hit_all_slots = alternative.is_safer && own.size.slots > 1 &&
                                    scenario::starts_atomic_migration(other.whole()) &&
                                    can_hit_all_slots(other, search, context);
  }
  return map_to_vector(candidates, &Candidate::first);
}

}  // namespace slotlab
