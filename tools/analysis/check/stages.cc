// Decides which searches to run, and divides the budget among them. OrderSearch runs each in all
// orders of the initial config epochs and node IDs, and keeps the worst run of each property.
//   work                about one transition. Unlike time, it is the same on every machine.
//   budget              the work for all stages together
//   failure             a violation whose damage is permanent; any other violation is "mild"
//   default properties  those of a scenario without a `check` key, which tolerate mild violations
#include "tools/analysis/check/stages.h"

#include <algorithm>

#include "models/scenario/default_checks.h"
#include "tools/analysis/check/client_probes.h"
#include "tools/analysis/check/procedure_stop.h"

namespace slotlab {
namespace {

// The number of states for which a check is planned, unless the user gives --max-states.
constexpr std::uint64_t kPlannedStates = 1'400'000;

std::uint64_t choose_initial_budget(const SearchOptions& options) {
  constexpr std::uint64_t kWorkPerState = 10;
  const std::uint64_t states = options.max_states.value_or(kPlannedStates);
  return kWorkPerState * std::min<std::uint64_t>(states, UINT32_MAX);
}

// Whether the scenario has automatic failover on five or more nodes. A promotion then takes more
// events than the exhaustive search can reach.
bool has_deep_failover(const CheckTarget& target) {
  return scenario::has_failure_detection(*target.scenario) && target.scenario->nodes.size() >= 5;
}

// The exhaustive stage makes one attempt, and retries if that has nearly sufficed.
struct StateLimits {
  std::uint64_t first, retry;
};

StateLimits choose_state_limits(const CheckTarget& target, const SearchOptions& options) {
  const std::uint64_t highest = choose_max_states(target, options);  // --max-states, if given
  const std::uint64_t planned = std::min(kPlannedStates, highest);
  const std::uint64_t trial = std::min<std::uint64_t>(200'000, highest);
  const bool is_quick_check = has_default_checks(target) && !options.max_states;
  const std::uint64_t retry = is_quick_check ? planned : highest;
  if (target.search == SearchKind::full) return {.first = highest, .retry = retry};
  if (has_deep_failover(target)) return {.first = trial, .retry = retry};  // unlikely to finish
  if (has_default_checks(target))
    return {.first = is_quick_check ? trial : highest, .retry = retry};
  return {.first = planned, .retry = retry};  // It is the main search.
}

// Searches for a proof that each violated invariant is, in every run, eventually true forever.
bool prove_recovery(OrderSearch& search) {
  scenario::Scenario relaxed = *search.target().scenario;
  // An old master may retake its slots from a promoted replica, although the invariants recover.
  if (relaxed.has_replicas()) return false;
  relaxed.checks.clear();
  for (const PropertyEvidence& each : search.properties()) {
    if (each.is_proved()) continue;
    if (each.severity() != sim::Severity::transient) return false;
    scenario::add_check(relaxed, sim::Modality::eventually_always, each.name);
  }
  const CheckTarget target = make_pruned_like(search.target(), relaxed);
  OrderSearch proof = search.make_variant(target, {.ends_at_first_failure = false});
  proof.search_exhaustively(search.progress().exhaustive_state_limit);
  search.adopt_cancellation(proof);
  return std::ranges::all_of(proof.properties(), &PropertyEvidence::is_proved);
}

// What the later stages need to know of the earlier ones, besides the runs that OrderSearch keeps.
struct StageResult {
  std::uint64_t budget;          // The initial one, unless an exhaustive search is complete.
  bool always_recovers = false;  // The result of prove_recovery().
};

StageResult run_exhaustive_stage(OrderSearch& search, std::uint64_t initial_budget) {
  const StateLimits limits = choose_state_limits(search.target(), search.options());
  const OrderSearch::Completion first = search.search_exhaustively(limits.first);
  if (first == OrderSearch::Completion::nearly_complete && search.should_continue())
    search.search_exhaustively(limits.retry);
  const StageProgress& progress = search.progress();
  if (!progress.has_explored_all_states) return {.budget = initial_budget};
  // It is now known which properties are violated, with one run for each. The later stages only
  // look for more severe runs, which is worth about half the work of this stage.
  constexpr std::uint64_t kMaxLaterWork = 2'000'000;
  const std::uint64_t half = progress.exhaustive_counts->transitions / 2;
  StageResult result{.budget = progress.work() + std::clamp(half, kMinUsefulWork, kMaxLaterWork)};
  if (has_default_checks(search.target()) && search.should_continue())
    result.always_recovers = prove_recovery(search);
  return result;
}

// These may take three times the budget, since there is no verdict without them.
void search_required_levels(OrderSearch& search, std::uint64_t budget) {
  search.search_levels_up_to(kRequiredDelays, 3 * budget);
}

// Goes beyond the required levels if that is likely to take at most half of the remaining budget.
void search_optional_levels(OrderSearch& search, std::uint64_t budget) {
  const StageProgress& progress = search.progress();
  if (!progress.has_completed_level(kRequiredDelays)) return;
  const std::uint64_t half = progress.remaining_work(budget) / 2;
  const std::uint64_t typical_growth = has_deep_failover(search.target()) ? 100 : 25;
  if (typical_growth * progress.last_level_work <= half)
    search.search_levels_up_to(kMaxDefaultDelays, progress.work() + half);
}

// Only walks find the runs with many delays, so they get half of the budget even if the levels
// have used it up. The limit by the work so far lets a small scenario end soon.
void run_walk_stage(OrderSearch& search, std::uint64_t budget) {
  const StageProgress& progress = search.progress();
  const std::uint64_t available = std::max(progress.remaining_work(budget), budget / 2);
  const std::uint64_t work = std::min(available, 100 * progress.work());
  std::size_t orders = search.orders().size();
  if (has_deep_failover(search.target())) {
    // Walks build on earlier ones, so a failover needs much work in one order. If work is short,
    // use fewer orders. The first ones vary the epochs, and are always used; the rest vary the IDs.
    constexpr std::uint64_t kWorkPerOrder = 2'000'000;
    orders = std::clamp(static_cast<std::size_t>(work / kWorkPerOrder),
                        search.orders().epoch_order_count(), orders);
  }
  const std::uint64_t seed = budget;  // A greater budget does not repeat the same walks.
  search.walk(orders, seed, progress.work() + work);
}

StageResult search_levels_first(OrderSearch& search, std::uint64_t initial_budget) {
  search_required_levels(search, initial_budget);
  StageResult result{.budget = initial_budget};
  if (!search.should_continue()) return result;
  // An exhaustive search is worth trying if the levels were small, or the user has set its size.
  // With a deep failover, each further level grows much faster, so they must be smaller still.
  const std::uint64_t work_per_order = search.progress().work() / search.orders().size();
  const bool is_small = work_per_order <= (has_deep_failover(search.target()) ? 5'000u : 100'000u);
  if (is_small || search.options().max_states)
    result = run_exhaustive_stage(search, initial_budget);
  search_optional_levels(search, result.budget);
  run_walk_stage(search, result.budget);
  return result;
}

StageResult search_exhaustively_first(OrderSearch& search, std::uint64_t initial_budget) {
  const StageResult result = run_exhaustive_stage(search, initial_budget);
  search_required_levels(search, result.budget);
  search_optional_levels(search, result.budget);
  run_walk_stage(search, result.budget);
  // If the cheaper searches have left a verdict open, try for a proof with the highest limit.
  if (search.should_continue() && !has_deep_failover(search.target()))
    search.search_exhaustively(choose_max_states(search.target(), search.options()));
  return result;
}

// Returns the verdicts. A pass becomes inconclusive if a step never takes effect, or if a step or
// fault is reached neither by `search` nor in `earlier_coverage`.
CheckResult conclude_search(OrderSearch& search, const sim::SearchCoverage& earlier_coverage = {}) {
  const std::optional<ProcedureStop> stop = find_procedure_stop(search);
  CheckResult result = search.make_result();
  result.stop = stop;
  result.coverage.add(earlier_coverage);
  require_coverage(search.target().after_pruning(), result);
  const std::string gap = describe_procedure_gap(search, stop);
  if (!gap.empty()) mark_inconclusive(gap, result);
  return result;
}

// A probe adds one client command to the scenario. Returns the result of the first with a failure.
std::optional<CheckResult> search_probes(OrderSearch& search, const std::vector<Probe>& probes) {
  const CheckTarget& original = search.target();
  for (const Probe& probe : probes) {
    if (search.is_cancelled()) break;
    const CheckTarget target = make_pruned_like(original, add_probe(*original.scenario, probe));
    OrderSearch probed = search.make_variant(
        target, {.ends_at_first_failure = true, .max_faults = probe.max_faults});
    probed.search_levels_up_to(probe.max_delays, probe.max_work);
    search.adopt_cancellation(probed);
    if (probed.has_failure()) return conclude_search(probed, search.progress().coverage);
  }
  return std::nullopt;
}

// Simplifies the counterexamples, and tries the probes if the default properties have no failure.
CheckResult run_last_stages(OrderSearch& search, const StageResult& earlier) {
  simplify_counterexamples(search, earlier.budget);
  const scenario::Scenario& scenario = *search.target().scenario;
  const bool needs_probes = has_default_checks(search.target()) && !search.has_failure();
  const std::uint32_t delays = std::min(search.progress().required_level, kRequiredDelays);
  std::vector<Probe> probes;
  if (needs_probes)
    probes = plan_probes(scenario, delays, earlier.budget, search.progress().work());
  if (const auto failed = search_probes(search, probes)) return *failed;
  CheckResult result = conclude_search(search);
  result.always_recovers = earlier.always_recovers;
  const char* const sample = "no clients, except for single commands in a sample of the runs";
  if (needs_probes && scenario.clients.sessions.empty())
    result.assumptions.push_back({"no-clients", probes.empty() ? "no clients exist" : sample});
  return result;
}

}  // namespace

CheckResult search_in_stages(const CheckTarget& target, const SearchOptions& options,
                             const AnalysisContext& context) {
  const bool has_defaults = has_default_checks(target);
  OrderSearch search(
      target, options, context,
      {.ends_at_first_failure = has_defaults, .announces_violations = !has_defaults});
  const std::uint64_t budget = choose_initial_budget(options);
  if (const auto delays = search.requested_delays()) {
    search.search_levels_up_to(*delays, UINT64_MAX);
    return run_last_stages(search, {.budget = budget});
  }
  if (target.search == SearchKind::full) {  // The user has asked for all states.
    const StageResult result = run_exhaustive_stage(search, budget);
    if (!has_defaults || !search.progress().has_explored_all_states) return conclude_search(search);
    // The one run found for a default property may be mild, so the levels must look for a failure.
    search.search_levels_up_to(kRequiredDelays, UINT64_MAX);
    return run_last_stages(search, result);
  }
  // With the default properties, the first failure ends the search, so simple runs come first. But
  // only the exhaustive search can prove another property.
  if (has_defaults) return run_last_stages(search, search_levels_first(search, budget));
  return run_last_stages(search, search_exhaustively_first(search, budget));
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
