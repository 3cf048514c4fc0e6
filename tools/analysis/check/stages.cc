// Decides which searches to run, and divides the budget among them. OrderSearch runs each in all
// orders of the initial config epochs and node IDs, and keeps the worst run of each property.
//   work                about one transition. Unlike time, it is the same on every machine.
//   failure             a violation whose damage is permanent
//   default properties  those of a scenario without a `check` key; the others are "named"
#include "tools/analysis/check/stages.h"

#include <algorithm>

#include "models/scenario/default_checks.h"
#include "tools/analysis/check/client_probes.h"
#include "tools/analysis/check/procedure_stop.h"

namespace slotlab {
namespace {

constexpr std::uint64_t kBudgetStates = 1'400'000;  // unless the user gives --max-states
constexpr std::uint64_t kWorkPerBudgetState = 10;
constexpr std::uint64_t kTrialStates = 200'000;  // for an exhaustive search that may not finish

// Whether the scenario has automatic failover on five or more nodes. A promotion then takes more
// events than the exhaustive search can reach.
bool has_deep_failover(const scenario::Scenario& scenario) {
  constexpr std::size_t kMinNodes = 5;
  return scenario::has_failure_detection(scenario) && scenario.nodes.size() >= kMinNodes;
}

// Returns the verdicts. A pass becomes inconclusive if a step or fault has had no effect.
// `earlier` has the steps and faults that other searches have reached.
CheckResult conclude(OrderSearch& search, const sim::SearchCoverage& earlier = {}) {
  const std::optional<ProcedureStop> stop = find_procedure_stop(search);
  CheckResult result = search.make_result();
  result.stop = stop;
  result.coverage.add(earlier);
  require_coverage(search.target().without_pruned_nodes(), result);
  if (const std::string gap = describe_procedure_gap(search, stop); !gap.empty())
    mark_inconclusive(gap, result);
  return result;
}

class StageRunner {
 public:
  StageRunner(const CheckTarget& target, const SearchOptions& options,
              const AnalysisContext& context)
      : target_(target),
        options_(options),
        has_default_properties_(has_default_checks(target)),
        has_deep_failover_(has_deep_failover(*target.scenario)),
        max_states_(choose_max_states(target, options)),
        budget_(kWorkPerBudgetState *
                std::min<std::uint64_t>(options.max_states.value_or(kBudgetStates), UINT32_MAX)),
        search_(target, options, context,
                {.ends_at_first_failure = has_default_properties_,
                 .announces_violations = !has_default_properties_}) {}

  CheckResult run() {
    if (const auto delays = search_.requested_delays()) {
      search_.search_levels(*delays, UINT64_MAX);
    } else if (target_.search == SearchKind::full) {
      run_exhaustive_stage(max_states_);
      if (!is_exhausted() || !has_default_properties_) return conclude(search_);
      search_.search_levels(kRequiredDelays, UINT64_MAX);  // Looks for a more severe violation.
    } else if (has_default_properties_ && !options_.needs_graph) {
      search_simplest_first();
    } else {
      search_exhaustively_first();
    }
    simplify_counterexamples(search_, budget_);
    if (!has_default_properties_ || search_.has_failure()) return conclude_main_search();
    return conclude_with_probes();
  }

 private:
  // With the default properties, the first failure ends the search, so simple runs come first.
  void search_simplest_first() {
    search_required_levels();
    if (!search_.should_continue()) return;
    const std::uint64_t work_per_order = search_.work() / search_.orders().size();
    const bool is_small = work_per_order <= (has_deep_failover_ ? 5'000 : 100'000);
    if (options_.max_states) {  // The user has asked for a larger or smaller search.
      run_exhaustive_stage(has_deep_failover_ ? kTrialStates : max_states_);
    } else if (is_small) {
      run_exhaustive_stage(kTrialStates);
    }
    search_further_level();
    walk();
  }

  // Only the exhaustive search can prove a named property, or give --explain its state graph.
  void search_exhaustively_first() {
    run_exhaustive_stage(has_deep_failover_ ? kTrialStates : kBudgetStates);
    search_required_levels();
    search_further_level();
    walk();
    if (search_.should_continue() && !has_deep_failover_) search_.search_exhaustively(max_states_);
  }

  // These may take three times the budget, since there is no verdict without them.
  void search_required_levels() { search_.search_levels(kRequiredDelays, 3 * budget_); }

  bool is_exhausted() const { return search_.exhaustive_totals().complete; }

  // Searches with `trial_states`, and once more with a higher limit if that has nearly sufficed.
  void run_exhaustive_stage(std::uint64_t trial_states) {
    const bool is_nearly_done = search_.search_exhaustively(std::min(trial_states, max_states_));
    const bool needs_graph = options_.needs_graph && !search_.is_cancelled();
    if (is_nearly_done && (search_.should_continue() || needs_graph)) {
      const bool has_default_budget = has_default_properties_ && !options_.max_states;
      search_.search_exhaustively(has_default_budget ? kBudgetStates : max_states_);
    }
    if (!is_exhausted()) return;
    // All verdicts are known. The later stages only look for more severe runs, so they get little.
    const std::uint64_t half = search_.exhaustive_totals().transitions / 2;
    budget_ = search_.work() + std::clamp<std::uint64_t>(half, kMinUsefulWork, 2'000'000);
    if (has_default_properties_ && search_.should_continue()) always_recovers_ = prove_recovery();
  }

  // The exhaustive search returns one run for each violated invariant, and another run may be
  // worse. Returns true if none is, because each of these invariants is eventually true forever.
  bool prove_recovery() {
    if (target_.scenario->has_replicas()) return false;  // An undone failover would still be worse.
    scenario::Scenario relaxed = *target_.scenario;
    relaxed.checks.clear();
    for (const PropertyEvidence& each : search_.properties()) {
      if (each.is_decided()) continue;
      if (each.severity() != sim::Severity::transient) return false;
      scenario::add_check(relaxed, sim::Modality::eventually_always, each.name);
    }
    const CheckTarget target = make_pruned_like(target_, relaxed);
    OrderSearch proof = search_.make_variant(target, {});
    proof.search_exhaustively(search_.exhaustive_limit());
    search_.adopt_cancellation(proof);
    const auto holds = [](const auto& each) { return !each.worst && each.is_decided(); };
    return std::ranges::all_of(proof.properties(), holds);
  }

  // Searches the next level if it is likely to take at most half of the remaining budget.
  void search_further_level() {
    const std::uint64_t half = search_.work_until(budget_) / 2;
    const std::uint64_t typical_growth = has_deep_failover_ ? 100 : 25;
    if (search_.next_level() > kRequiredDelays &&
        typical_growth * search_.last_level_work() <= half)
      search_.search_levels(kMaxDefaultDelays, search_.work() + half);
  }

  // Only walks find the runs with many delays, so they get half of the budget even if the levels
  // have used it up. The limit by the work so far lets a small scenario end soon.
  void walk() {
    const std::uint64_t available = std::max(search_.work_until(budget_), budget_ / 2);
    const std::uint64_t work = std::min(available, 100 * search_.work());
    // Walks build on earlier ones, so a failover needs much work in one order. If there is too
    // little, they keep to the orders of epochs, which precede those of the node IDs.
    constexpr std::uint64_t kFailoverWorkPerOrder = 2'000'000;
    const std::uint64_t affordable = has_deep_failover_ ? work / kFailoverWorkPerOrder : UINT64_MAX;
    const auto orders = static_cast<std::size_t>(std::clamp<std::uint64_t>(
        affordable, search_.orders().epoch_order_count(), search_.orders().size()));
    const std::uint64_t seed = budget_;  // A greater budget does not repeat the same walks.
    search_.walk(orders, seed, search_.work() + work);
  }

  // A probe adds one client command to the scenario. The first that has a failure is the result.
  CheckResult conclude_with_probes() {
    const auto delays =
        std::min(search_.requested_delays().value_or(kRequiredDelays), kRequiredDelays);
    const std::vector<Probe> probes =
        plan_probes(*target_.scenario, delays, budget_, search_.work());
    for (const Probe& probe : probes) {
      if (search_.is_cancelled()) break;
      const CheckTarget target = make_pruned_like(target_, add_probe(*target_.scenario, probe));
      OrderSearch probed = search_.make_variant(
          target, {.ends_at_first_failure = true, .max_faults = probe.max_faults});
      probed.search_levels(probe.max_delays, probe.max_work);
      search_.adopt_cancellation(probed);
      if (probed.has_failure()) return conclude(probed, search_.coverage());
    }
    CheckResult result = conclude_main_search();
    const char* const sample = "no clients, except for single commands in a sample of the runs";
    if (target_.scenario->clients.sessions.empty())
      result.assumptions.push_back({"no-clients", probes.empty() ? "no clients exist" : sample});
    return result;
  }

  CheckResult conclude_main_search() {
    CheckResult result = conclude(search_);
    result.always_recovers = always_recovers_;
    return result;
  }

  const CheckTarget& target_;
  const SearchOptions& options_;
  const bool has_default_properties_;
  const bool has_deep_failover_;
  const std::uint64_t max_states_;  // of any exhaustive search
  std::uint64_t budget_;            // of work, for all stages together
  OrderSearch search_;
  bool always_recovers_ = false;
};

}  // namespace

CheckResult search_in_stages(const CheckTarget& target, const SearchOptions& options,
                             const AnalysisContext& context) {
  return StageRunner(target, options, context).run();
}

std::uint64_t choose_max_states(const CheckTarget& target, const SearchOptions& options) {
  constexpr std::uint64_t kDefaultMaxStates = 10'000'000;
  const sim::Budget& budget = options.budget;
  const bool is_limited = options.max_depth || budget.max_memory_bytes || budget.max_seconds > 0;
  return options.max_states.value_or(is_limited || !target.system ? UINT64_MAX : kDefaultMaxStates);
}

sim::ExploreOptions make_exhaustive_options(const CheckTarget& target, const SearchOptions& options,
                                            const AnalysisContext& context) {
  sim::ExploreOptions explore;
  explore.threads = context.communicator == nullptr ? options.threads : 1;
  explore.budget = options.budget;
  explore.max_depth = options.max_depth.value_or(UINT32_MAX);
  explore.max_states = choose_max_states(target, options);
  explore.progress = context.on_search_progress;
  explore.communicator = context.communicator;
  return explore;
}

std::uint32_t count_faults(const sim::Run& run) {
  return static_cast<std::uint32_t>(
      std::ranges::count_if(run.actions, sim::is_fault, &sim::Action::kind));
}

}  // namespace slotlab
