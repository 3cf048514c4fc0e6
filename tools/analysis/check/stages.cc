// Decides which searches to run, and divides the budget among them. OrderSearch runs each in all
// orders of the initial config epochs and node IDs, and keeps the worst run of each property.
//   work                about one transition. Unlike time, it is the same on every machine.
//   failure             a violation whose damage is permanent
//   default properties  those of a scenario without a `check` key; the others are "named"
//   pruning             leaving out the nodes that no step or fault involves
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

// With the default properties, the first failure ends the search, so simple runs come first. But
// only the exhaustive search can prove a named property, or give --explain its state graph.
bool starts_with_levels(const CheckTarget& target, const SearchOptions& options) {
  return has_default_checks(target) && !options.needs_graph;
}

// Returns the state limit for the first attempt at an exhaustive search.
std::uint64_t choose_first_state_limit(const CheckTarget& target, const SearchOptions& options) {
  if (target.search == SearchKind::full) return UINT64_MAX;  // The user has asked for all states.
  if (has_deep_failover(*target.scenario)) return kTrialStates;  // It is unlikely to finish.
  if (starts_with_levels(target, options)) return options.max_states.value_or(kTrialStates);
  return kBudgetStates;  // It is the main search.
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
      search_.search_levels_up_to(*delays, UINT64_MAX);
    } else if (target_.search == SearchKind::full) {
      run_exhaustive_stage();
      // Only the default properties need more: they tolerate the mild violation that the complete
      // search may have returned, so the levels must look for a failure.
      const bool needs_levels = has_default_properties_ && progress().has_explored_all_states;
      if (!needs_levels) return conclude(search_);
      search_.search_levels_up_to(kRequiredDelays, UINT64_MAX);
    } else if (starts_with_levels(target_, options_)) {
      search_simplest_first();
    } else {
      search_exhaustively_first();
    }
    simplify_counterexamples(search_, budget_);
    if (!has_default_properties_ || search_.has_failure()) return conclude(search_);
    return conclude_with_probes();
  }

 private:
  void search_simplest_first() {
    search_required_levels();
    if (!search_.should_continue()) return;
    const std::uint64_t work_per_order = progress().work() / search_.orders().size();
    // An exhaustive search is worth trying if the levels were small, or the user has set its size.
    // With a deep failover, each further level grows much faster, so they must be smaller still.
    const bool is_small = work_per_order <= (has_deep_failover_ ? 5'000 : 100'000);
    if (is_small || options_.max_states) run_exhaustive_stage();
    search_optional_levels();
    walk();
  }

  void search_exhaustively_first() {
    run_exhaustive_stage();
    search_required_levels();
    search_optional_levels();
    walk();
    // The cheaper searches have left a verdict open, so try for a proof with the highest limit.
    if (search_.should_continue() && !has_deep_failover_) search_.search_exhaustively(max_states_);
  }

  // These may take three times the budget, since there is no verdict without them.
  void search_required_levels() { search_.search_levels_up_to(kRequiredDelays, 3 * budget_); }

  const StageProgress& progress() const { return search_.progress(); }

  // Makes one attempt, and a second one with a higher limit if the first has nearly sufficed.
  void try_exhaustive_search() {
    const std::uint64_t limit = std::min(choose_first_state_limit(target_, options_), max_states_);
    if (search_.search_exhaustively(limit) != OrderSearch::Completion::nearly_complete) return;
    const bool needs_graph = options_.needs_graph && !search_.is_cancelled();
    if (!search_.should_continue() && !needs_graph) return;
    // A check without named properties or --max-states should be quick, so it keeps to the budget.
    const bool is_quick_check = has_default_properties_ && !options_.max_states;
    search_.search_exhaustively(is_quick_check ? kBudgetStates : max_states_);
  }

  // A complete exhaustive search shows which properties are violated, but gives only one run for
  // each. All that then remains is to look for more severe runs. So this stage sets the budget of
  // the later ones by its own size, and tries to prove that there are no such runs.
  void run_exhaustive_stage() {
    try_exhaustive_search();
    if (!progress().has_explored_all_states) return;
    constexpr std::uint64_t kMaxLaterWork = 2'000'000;
    const std::uint64_t half = progress().exhaustive_counts.transitions / 2;
    budget_ = progress().work() + std::clamp<std::uint64_t>(half, kMinUsefulWork, kMaxLaterWork);
    if (has_default_properties_ && search_.should_continue()) always_recovers_ = prove_recovery();
  }

  // Whether each violated invariant is, in every run, eventually true forever.
  bool prove_recovery() {
    // An old master may retake its slots from a promoted replica, although the invariants recover.
    if (target_.scenario->has_replicas()) return false;
    scenario::Scenario relaxed = *target_.scenario;
    relaxed.checks.clear();
    for (const PropertyEvidence& each : search_.properties()) {
      if (each.is_final()) continue;  // It holds. A mild violation is never final.
      if (each.severity() != sim::Severity::transient) return false;
      scenario::add_check(relaxed, sim::Modality::eventually_always, each.name);
    }
    const CheckTarget target = make_pruned_like(target_, relaxed);
    OrderSearch proof = search_.make_variant(target, {.ends_at_first_failure = false});
    proof.search_exhaustively(progress().exhaustive_state_limit);
    search_.adopt_cancellation(proof);
    const auto holds = [](const auto& each) { return !each.has_run() && each.is_final(); };
    return std::ranges::all_of(proof.properties(), holds);
  }

  // Goes beyond the required levels if that is likely to take at most half of the remaining budget.
  void search_optional_levels() {
    if (!progress().has_completed_level(kRequiredDelays)) return;
    const std::uint64_t half = progress().remaining_work(budget_) / 2;
    const std::uint64_t typical_growth = has_deep_failover_ ? 100 : 25;
    if (typical_growth * progress().last_level_work <= half)
      search_.search_levels_up_to(kMaxDefaultDelays, progress().work() + half);
  }

  // Only walks find the runs with many delays, so they get half of the budget even if the levels
  // have used it up. The limit by the work so far lets a small scenario end soon.
  void walk() {
    const std::uint64_t available = std::max(progress().remaining_work(budget_), budget_ / 2);
    const std::uint64_t work = std::min(available, 100 * progress().work());
    // Walks build on earlier ones, so a failover needs much work in one order. If work is short,
    // use fewer orders. The first ones vary the epochs, and are always used; the rest vary the IDs.
    constexpr std::uint64_t kFailoverWorkPerOrder = 2'000'000;
    const std::uint64_t affordable = has_deep_failover_ ? work / kFailoverWorkPerOrder : UINT64_MAX;
    const auto orders = static_cast<std::size_t>(std::clamp<std::uint64_t>(
        affordable, search_.orders().epoch_order_count(), search_.orders().size()));
    const std::uint64_t seed = budget_;  // A greater budget does not repeat the same walks.
    search_.walk(orders, seed, progress().work() + work);
  }

  // A probe adds one client command to the scenario. The first that has a failure is the result.
  CheckResult conclude_with_probes() {
    const auto delays = std::min(search_.requested_delays().value_or(UINT32_MAX), kRequiredDelays);
    const std::vector<Probe> probes =
        plan_probes(*target_.scenario, delays, budget_, progress().work());
    for (const Probe& probe : probes) {
      if (search_.is_cancelled()) break;
      const CheckTarget target = make_pruned_like(target_, add_probe(*target_.scenario, probe));
      OrderSearch probed = search_.make_variant(
          target, {.ends_at_first_failure = true, .max_faults = probe.max_faults});
      probed.search_levels_up_to(probe.max_delays, probe.max_work);
      search_.adopt_cancellation(probed);
      if (probed.has_failure()) return conclude(probed);
    }
    CheckResult result = conclude(search_);
    const char* const sample = "no clients, except for single commands in a sample of the runs";
    if (target_.scenario->clients.sessions.empty())
      result.assumptions.push_back({"no-clients", probes.empty() ? "no clients exist" : sample});
    return result;
  }

  // Returns the verdicts of the main search or of a probe. A pass becomes inconclusive if there is
  // a "gap" in the evidence: no run reaches some step or fault, or a step never takes effect.
  CheckResult conclude(OrderSearch& search) {
    const std::optional<ProcedureStop> stop = find_procedure_stop(search);
    CheckResult result = search.make_result();
    const bool is_probe = &search != &search_;
    result.stop = stop;
    result.always_recovers = always_recovers_ && !is_probe;  // The proof lacks the probe's command.
    if (is_probe) result.coverage.add(progress().coverage);
    require_coverage(search.target().after_pruning(), result);
    const std::string gap = describe_procedure_gap(search, stop);
    if (!gap.empty()) mark_inconclusive(gap, result);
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
  return {.threads = context.communicator == nullptr ? options.threads : 1,
          .budget = options.budget,
          .max_depth = options.max_depth.value_or(UINT32_MAX),
          .max_states = choose_max_states(target, options),
          .communicator = context.communicator,
          .progress = context.on_search_progress};
}

std::uint32_t count_faults(const sim::Run& run) {
  return static_cast<std::uint32_t>(
      std::ranges::count_if(run.actions, sim::is_fault, &sim::Action::kind));
}

}  // namespace slotlab
