// Decides which searches to run, and divides the budget among them. OrderSearch runs each in all
// orders of the initial config epochs and node IDs, and keeps the worst run of each property.
//   work                about one transition. Unlike time, it is the same on every machine.
//   budget              the work for all stages together
//   failure             a violation whose damage is permanent; any other violation is "mild"
//   default properties  those of a scenario without a `check` key
#include "tools/analysis/search/stages.h"

#include <algorithm>

#include "models/scenario/default_checks.h"
#include "models/scenario/involvement.h"
#include "tools/analysis/search/client_probes.h"
#include "tools/analysis/search/procedure_stop.h"

namespace slotlab {
namespace {

// The number of states for which a check is planned, unless the user gives --max-states.
constexpr std::uint64_t kPlannedStates = 1'400'000;
constexpr std::uint64_t kWorkPerState = 10;

// Whether an involved node can fail, or two faults or operators can meet. Otherwise the walks
// seldom find more than the levels.
bool has_deep_races(const CheckTarget& target) {
  const scenario::Scenario& scenario = *target.scenario;
  if (!has_default_checks(target) || scenario.faults.size() > 1) return true;
  const auto is_independent = [](const scenario::OperatorSpec& op) { return !op.wait_for; };
  const auto is_failover = [](const oper::Command& command) {
    return scenario::find_command_action(command) == "FAILOVER";
  };
  return std::ranges::count_if(scenario.operators, is_independent) != 1 ||
         find_command_step(scenario, is_failover) || scenario.servers.max_false_suspicions > 0 ||
         list_bystander_faults(make_bounded_model(target)).size() < scenario.faults.size();
}

// Returns the work that the stages may plan, most of which goes into walks. Earlier searches that
// have exceeded the budget of the check still leave a part of it.
std::uint64_t choose_initial_budget(const CheckTarget& target, const SearchOptions& options) {
  if (options.max_states)
    return kWorkPerState * std::min<std::uint64_t>(*options.max_states, UINT32_MAX);
  const std::uint64_t left = std::max(options.work, kCheckWork / 2);
  return !options.outcome && has_deep_races(target) ? left / 2 : left / 6;
}

// Whether the scenario has automatic failover on five or more nodes. A promotion then takes more
// events than the exhaustive search can reach.
bool has_deep_failover(const CheckTarget& target) {
  return scenario::has_failure_detection(*target.scenario) && target.scenario->nodes.size() >= 5;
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
  const CheckTarget target = make_target_like(search.target(), relaxed);
  OrderSearch proof = search.make_variant(target, {.ends_at_first_failure = false});
  proof.search_exhaustively(search.progress().exhaustive_state_limit);
  search.finish_variant(proof);
  return std::ranges::all_of(proof.properties(), &PropertyEvidence::is_proved);
}

// What the later stages need to know of the earlier ones, besides the runs that OrderSearch keeps.
struct StageResult {
  std::uint64_t budget;          // The initial one, unless an exhaustive search is complete.
  bool always_recovers = false;  // The result of prove_recovery().
};

// An exhaustive search is worth trying if the levels were small. With a deep failover, each further
// level grows much faster, so they must be smaller still.
bool is_small(OrderSearch& search) {
  const std::uint64_t work_per_order = search.progress().work() / search.orders().size();
  return work_per_order <= (has_deep_failover(search.target()) ? 5'000u : 100'000u);
}

StageResult run_exhaustive_stage(OrderSearch& search, std::uint64_t initial_budget) {
  constexpr std::uint64_t kTrialStates = 200'000;
  const bool wants_all_states = search.target().search == SearchKind::full;
  if (!search.should_continue() && !wants_all_states) return {.budget = initial_budget};
  if (wants_all_states || search.options().max_states) {
    search.search_exhaustively(choose_max_states(search.target(), search.options()));
  } else if (is_small(search)) {
    const OrderSearch::Completion trial = search.search_exhaustively(kTrialStates);
    if (trial == OrderSearch::Completion::nearly_complete && search.should_continue())
      search.search_exhaustively(kPlannedStates);
  }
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
  // A greater budget does not repeat the same walks.
  const std::uint64_t seed = search.options().max_states || progress.has_explored_all_states
                                 ? budget
                                 : kWorkPerState * kPlannedStates;
  search.walk(orders, seed, progress.work() + work);
}

// Returns the verdicts. A pass becomes inconclusive if a step never takes effect, or if a step or
// fault is reached neither by `search` nor in `earlier_coverage`.
SearchResult conclude_search(OrderSearch& search,
                             const sim::SearchCoverage& earlier_coverage = {}) {
  if (search.options().outcome) return search.make_result();  // Only its run matters.
  const std::optional<ProcedureStop> stop = find_procedure_stop(search);
  SearchResult result = search.make_result();
  result.stop = stop;
  result.coverage.add(earlier_coverage);
  require_coverage(search.target(), result);
  const std::string gap = describe_procedure_gap(search, stop);
  if (!gap.empty()) mark_inconclusive(gap, result);
  return result;
}

// A probe adds one client command to the scenario. Returns the result of the first with a failure.
std::optional<SearchResult> search_probes(OrderSearch& search, const std::vector<Probe>& probes) {
  const CheckTarget& original = search.target();
  for (const Probe& probe : probes) {
    if (search.is_cancelled() || search.needs_longer_links()) break;
    const CheckTarget target = make_target_like(original, add_probe(*original.scenario, probe));
    OrderSearch probed =
        search.make_variant(target, {.ends_at_first_failure = true,
                                     .ends_at_overflow = search.settings().ends_at_overflow,
                                     .max_faults = probe.max_faults});
    probed.search_levels_up_to(probe.max_delays, probe.max_work);
    search.finish_variant(probed);
    if (probed.has_failure()) return conclude_search(probed, search.progress().coverage);
  }
  return std::nullopt;
}

SearchResult run_stages(OrderSearch& search) {
  StageResult earlier{.budget = choose_initial_budget(search.target(), search.options())};
  // The required levels may exceed the budget, since there is no verdict without them.
  const bool has_bound = search.requested_delays().has_value();
  const std::uint64_t limit =
      has_bound
          ? UINT64_MAX
          : 3 * (search.options().max_states ? earlier.budget : kWorkPerState * kPlannedStates);
  // Most failures need only one of the faults, and the runs with one are far fewer.
  if ((!has_bound || search.options().outcome) && has_default_checks(search.target()) &&
      has_deep_failover(search.target()) && search.target().scenario->faults.size() > 1)
    search.search_single_faults(earlier.budget);
  search.search_levels_up_to(search.progress().required_level,
                             search.options().outcome ? earlier.budget : limit);
  if (!has_bound) {
    earlier = run_exhaustive_stage(search, earlier.budget);
    search_optional_levels(search, earlier.budget);
    run_walk_stage(search, earlier.budget);
  }
  simplify_counterexamples(search, earlier.budget);
  const scenario::Scenario& scenario = *search.target().scenario;
  const bool needs_probes = has_default_checks(search.target()) && !search.has_failure();
  const std::uint32_t delays = std::min(search.progress().required_level, kRequiredDelays);
  std::vector<Probe> probes;
  if (needs_probes && search.options().adds_clients)
    probes =
        plan_probes(scenario, delays,
                    std::max(search.progress().remaining_work(earlier.budget), earlier.budget / 4),
                    search.progress().work());
  if (const auto failed = search_probes(search, probes)) return *failed;
  SearchResult result = conclude_search(search);
  result.always_recovers = earlier.always_recovers;
  std::string clients = scenario.clients.sessions.empty() ? "no clients" : "no other clients";
  clients += probes.empty() ? " exist" : ", except for single commands in a sample of the runs";
  if (needs_probes) result.assumptions.push_back({"no-clients", clients});
  return result;
}

}  // namespace

SearchResult search_in_stages(const CheckTarget& target, const SearchOptions& options,
                              const AnalysisContext& context) {
  // The default properties ask a single question, which the first failure answers.
  OrderSearch::Settings settings{.ends_at_first_failure = has_default_checks(target)};
  scenario::Scenario scenario = *target.scenario;
  const bool has_stated_capacity = scenario.network.max_messages_in_flight.has_value();
  std::optional<CheckTarget> with_longer_links;
  for (std::uint64_t work = 0;;) {
    const int capacity = scenario.network.link_capacity();
    settings.ends_at_overflow = !has_stated_capacity && capacity < scenario::kMaxLinkCapacity;
    OrderSearch search(with_longer_links ? *with_longer_links : target, options, context, settings);
    SearchResult result = run_stages(search);
    result.work = work += search.total_work();
    if (!search.needs_longer_links() || search.is_cancelled()) return result;
    scenario.network.max_messages_in_flight =
        std::min<int>(8 * capacity, scenario::kMaxLinkCapacity);
    with_longer_links = make_target_like(target, scenario, target.search);
    if (target.has_replaced_properties) set_properties(target.properties, *with_longer_links);
  }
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
