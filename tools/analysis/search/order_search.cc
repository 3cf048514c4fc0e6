// Only explore_order() and search_order() run a search. They record its runs and "gaps" (reasons
// why it may have missed a violation) at once, since one order suffices for those. A verdict
// without a run is recorded only when the exhaustive search or a level is complete in all orders.
// Each search of an order can append further orders, so the loops do not cache orders_.size().
#include "tools/analysis/search/order_search.h"

#include <fmt/format.h>

#include <algorithm>

#include "tools/analysis/search/classifier.h"
#include "tools/analysis/search/stages.h"

namespace slotlab {
namespace {

// A breadth-first search is likely to end soon if less than a third of its states await expansion.
bool is_nearly_complete(const sim::ExploreResult& found) {
  return found.stopped_by == sim::StopCause::states && found.frontier_size < found.states / 3;
}

// Walks reach ever new states of the nodes, for each of which the handlers run with every peer.
// Measured per transition: 0.7 us with six nodes, and 2 us with eleven.
std::uint64_t weigh_walks_in_percent(const CheckTarget& target) {
  const std::uint64_t nodes = target.scenario->nodes.size();
  return std::max<std::uint64_t>(100, nodes * nodes * 5 / 2);
}

// The first counterexample found may have two crashes where one suffices, and a random walk does
// not show how many delays are needed. So the low levels are searched again, with a limit on
// faults. No run is returned, because OrderSearch keeps the best one that any search finds.
//   level N  all runs with up to N delays, such as late messages
//   order    one choice of the initial config epochs and node IDs

enum class Attempt : std::uint8_t { found_run, found_none, gave_up };

// Returns a request that stops at a run as severe as the counterexample of `property`.
BoundedSearch make_simplifying_request(const OrderSearch& search, std::size_t property) {
  // The request starts with the undecided properties. If each property gets its own verdict, they
  // are irrelevant here. If only one failure is reported, a simpler run of any of them will do.
  BoundedSearch request = search.make_request();
  if (!search.settings().ends_at_first_failure) request.properties.clear();
  request.properties.push_back(property);
  request.options.stop_at = search.properties()[property].severity();
  return request;
}

Attempt attempt_level(OrderSearch& search, BoundedSearch request, std::uint32_t level,
                      std::size_t order, std::uint64_t work_limit) {
  request.options.max_delays = level;
  request.options.max_level_work = search.progress().remaining_work(work_limit);
  const sim::ExploreResult found = search.search_order(order, request);
  const auto is_as_severe = [&](auto& each) { return each.severity >= request.options.stop_at; };
  if (std::ranges::any_of(found.properties, is_as_severe)) return Attempt::found_run;
  return has_completed_levels(found) ? Attempt::found_none : Attempt::gave_up;
}

// Uses only the cheap levels that every check requires. Those below `min_delays` have no such run.
Attempt search_fewer_faults(OrderSearch& search, BoundedSearch request, const FoundRun& known,
                            std::uint64_t work_limit) {
  const std::uint32_t last_level = std::min(search.progress().required_level, kRequiredDelays);
  for (std::uint32_t faults = 0; faults < count_faults(*known.result.run); ++faults) {
    request.options.max_faults = faults;
    for (std::uint32_t level = known.min_delays; level <= last_level; ++level) {
      for (std::size_t order = 0; order < search.orders().size(); ++order) {
        const Attempt attempt = attempt_level(search, request, level, order, work_limit);
        if (attempt != Attempt::found_none) return attempt;
      }
    }
  }
  return Attempt::found_none;
}

// The lowest level that has a run like `known` gives the exact number of delays. No bound of the
// user applies: with one, only levels are searched, and their runs already have that number.
void search_exact_delays(OrderSearch& search, BoundedSearch request, const FoundRun& known,
                         std::uint64_t work_limit) {
  // The main search may have left out an optional level because of its cost. Begin that level only
  // if one order is affordable, assuming that it costs twice as much as the level before it.
  const StageProgress& progress = search.progress();
  const std::uint32_t first_level = known.min_delays;
  const bool was_left_out = first_level > kRequiredDelays && first_level == progress.next_level();
  const std::uint64_t expected_work = 2 * progress.last_level_work / search.orders().size();
  if (was_left_out && expected_work > progress.remaining_work(work_limit)) return;

  request.options.max_faults = count_faults(*known.result.run);
  for (std::uint32_t level = first_level; level <= kMaxDefaultDelays; ++level) {
    if (attempt_level(search, request, level, known.order, work_limit) != Attempt::found_none)
      return;
  }
}

void simplify_counterexample(OrderSearch& search, std::size_t property, std::uint64_t work_limit) {
  const FoundRun known = *search.properties()[property].kept_run;  // A search may replace it.
  const BoundedSearch request = make_simplifying_request(search, property);
  if (search.properties()[property].prefers_fewer_faults) {
    if (search_fewer_faults(search, request, known, work_limit) != Attempt::found_none) return;
  }
  if (!known.has_exact_delays) search_exact_delays(search, request, known, work_limit);
}

}  // namespace

OrderSearch::OrderSearch(const CheckTarget& target, const SearchOptions& options,
                         const AnalysisContext& context, Settings settings)
    : target_(target),
      options_(options),
      context_(context),
      settings_(settings),
      exhaustive_options_(make_exhaustive_options(target, options, context)),
      orders_(target) {
  progress_.required_level = requested_delays().value_or(kRequiredDelays);
  // An operator that may idle forever violates a liveness property without any fault. That trivial
  // run must not replace a counterexample that has a fault.
  const bool may_idle =
      !std::ranges::all_of(target.scenario->operators, &scenario::OperatorSpec::fair);
  const auto& properties_and_procedure_goals = orders_.target(0)->properties;
  for (const sim::Property& property : properties_and_procedure_goals) {
    const bool is_invariant = property.modality == sim::Modality::always;
    evidence_.push_back({.name = property.name,
                         .modality = property.modality,
                         .prefers_fewer_faults = is_invariant || !may_idle});
  }
}

OrderSearch::Completion OrderSearch::search_exhaustively(std::uint64_t max_states) {
  if (progress_.has_explored_all_states) return Completion::complete;
  const bool was_already_tried = max_states <= progress_.exhaustive_state_limit;
  if (was_already_tried) return Completion::incomplete;
  progress_.begin_exhaustive_search(max_states);
  std::vector<sim::PropertyResult> verdicts;  // by property
  for (std::size_t order = 0; order < orders_.size(); ++order) {
    const sim::ExploreResult found = explore_order(order, max_states);
    progress_.add_exhaustive_part(found);
    if (is_nearly_complete(found)) return Completion::nearly_complete;
    if (!found.complete) return Completion::incomplete;
    if (order == 0) verdicts = found.properties;
    for (std::size_t p = 0; p < verdicts.size(); ++p) {  // An inconclusive verdict prevails.
      const sim::PropertyResult& result = found.properties[p];
      if (result.verdict == sim::Verdict::inconclusive) verdicts[p] = result;
    }
  }
  if (orders_.is_truncated()) return Completion::incomplete;  // There are too many orders.
  progress_.has_explored_all_states = true;
  for (std::size_t p = 0; p < verdicts.size(); ++p) evidence_[p].exhaustive_verdict = verdicts[p];
  return Completion::complete;
}

sim::ExploreResult OrderSearch::explore_order(std::size_t order, std::uint64_t max_states) {
  const CheckTarget& searched = *orders_.target(order);
  // A step need not be reached in every order, so the caller checks the merged coverage instead.
  ExhaustiveSearch request{.options = exhaustive_options_, .requires_coverage = false};
  request.options.max_states = max_states;
  SearchResult found = search(searched, request);
  for (std::size_t p = 0; p < evidence_.size(); ++p) {
    evidence_[p].add_gap(found.gaps[p]);
    sim::PropertyResult& result = found.search.properties[p];
    if (!result.run) continue;
    if (result.verdict == sim::Verdict::violated)
      result.severity = Classifier(searched).evaluate(p, *result.run).severity;
    // A run that the complete levels have not found needs more delays than they allow.
    evidence_[p].add_run({.result = result, .order = order, .min_delays = progress_.next_level()});
  }
  orders_.add_id_orders(order, context_.communicator);
  progress_.add_search(found);
  progress_.summary.work += found.search.transitions;
  // Dropping the states frees their memory, and makes a repeated search independent of this one.
  reset_space(searched);
  return std::move(found.search);
}

void OrderSearch::search_levels_up_to(std::uint32_t last, std::uint64_t work_limit) {
  while (progress_.next_level() <= last && should_continue()) {
    if (!search_next_level(work_limit)) return;
  }
}

void OrderSearch::search_single_faults(std::uint64_t work_limit) {
  // Level 1 never combines the fault of a bystander with another.
  const std::vector<sim::FaultRule>& rules = target_.system->spec().faults;
  std::size_t other_faults = 0;
  for (const sim::FaultRule& rule : rules) other_faults += rule.max_count;
  for (const std::size_t i : list_bystander_faults(make_bounded_model(target_)))
    other_faults -= rules[i].max_count;
  for (std::uint32_t level = 0; level <= std::min(progress_.required_level, 1u); ++level) {
    for (std::size_t order = 0; order < orders_.size() && should_continue(); ++order) {
      BoundedSearch request = make_request();
      request.options.max_faults = 1;
      request.options.min_delays = request.options.max_delays = level;
      request.options.max_level_work = progress_.remaining_work(work_limit);
      const sim::ExploreResult found = search_order(order, request);
      if (!has_completed_levels(found)) return;
      if (level == 1 && other_faults <= 1) known_level_.push_back(found);
    }
  }
}

// Returns whether the level is complete in every order.
bool OrderSearch::search_next_level(std::uint64_t work_limit) {
  const std::uint64_t work_before = progress_.work();
  progress_.begin_level();
  // The verdicts of the first order stand for all, since a level reports each doubt as a gap.
  const std::vector<std::size_t> undecided = list_undecided();
  std::vector<sim::PropertyResult> verdicts;  // one for each of `undecided`
  for (std::size_t order = 0; order < orders_.size(); ++order) {
    if (!should_continue()) return false;
    BoundedSearch request = make_request();
    request.options.min_delays = request.options.max_delays = progress_.next_level();
    // If the user has set the size of the search, the limit on states applies to levels too.
    if (requested_delays() || options_.max_states)
      request.options.max_states = exhaustive_options_.max_states;
    // Give up early on a level that is too large. If 10 orders are left, this one may use a fifth
    // of the remaining work, which is twice its even share.
    const std::size_t orders_left = orders_.size() - order;
    request.options.max_level_work = progress_.remaining_work(work_limit) / ((orders_left + 1) / 2);
    const bool is_known = progress_.next_level() == 1 && order < known_level_.size() &&
                          (order > 0 || known_level_[0].properties.size() == undecided.size());
    const sim::ExploreResult found = is_known ? known_level_[order] : search_order(order, request);
    progress_.add_level_part(found);
    if (!has_completed_levels(found)) return false;
    if (order == 0) verdicts = found.properties;
  }
  if (orders_.is_truncated()) return false;
  progress_.complete_level(progress_.work() - work_before);
  for (std::size_t i = 0; i < undecided.size(); ++i)
    evidence_[undecided[i]].bounded_verdict = verdicts[i];
  return true;
}

void OrderSearch::walk(std::size_t order_count, std::uint64_t seed, std::uint64_t work_limit) {
  for (std::size_t order = 0; order < order_count; ++order) {
    if (!should_continue() || progress_.work() >= work_limit) return;
    const std::uint64_t share = progress_.remaining_work(work_limit) / (order_count - order);
    BoundedSearch request = make_request();
    request.options.max_level_work = 0;  // no levels, only walks
    request.options.max_total_work =
        std::max(share * 100 / weigh_walks_in_percent(target_), kMinUsefulWork);
    request.options.seed = seed + order;
    search_order(order, request);
  }
}

// Returns the indices in `evidence_` of the properties that a further run can change.
std::vector<std::size_t> OrderSearch::list_undecided() const {
  return filter_to_vector(std::views::iota(std::size_t{0}, evidence_.size()), [&](std::size_t p) {
    const bool is_relevant = !options_.outcome ||
                             options_.outcome->permanent != OutcomeKind::data_loss ||
                             find_scope(evidence_[p].name) == properties::Scope::data;
    return is_relevant && !evidence_[p].is_final();
  });
}

BoundedSearch OrderSearch::make_request() const {
  BoundedSearch request{.options = {.max_faults = settings_.max_faults,
                                    .max_depth = exhaustive_options_.max_depth,
                                    .shrinks_counterexamples = false,  // search_target() does
                                    .threads = exhaustive_options_.threads,
                                    .budget = options_.budget,
                                    .communicator = context_.communicator},
                        .properties = list_undecided(),
                        .requires_coverage = false,
                        .outcome = options_.outcome};
  if (settings_.ends_at_first_failure) request.options.stop_at = sim::Severity::permanent;
  return request;
}

sim::ExploreResult OrderSearch::search_order(std::size_t order, BoundedSearch request) {
  request.options.progress = [&](const std::string& text) {
    context_.on_progress(
        fmt::format("initial state {} of {}, {}", order + 1, orders_.size(), text));
  };
  SearchResult found = search(*orders_.target(order), request);
  if (found.bounded->walks > 0)
    found.bounded->work = found.bounded->work * weigh_walks_in_percent(target_) / 100;
  for (std::size_t i = 0; i < request.properties.size(); ++i) {
    PropertyEvidence& evidence = evidence_[request.properties[i]];
    evidence.add_gap(found.gaps[i]);
    const sim::PropertyResult& result = found.search.properties[i];
    if (!result.run) continue;
    const bool is_exact = result.found_by == sim::SearchStage::level;  // A walk counts no delays.
    const std::uint32_t delays = is_exact ? request.options.max_delays : progress_.next_level();
    evidence.add_run(
        {.result = result, .order = order, .min_delays = delays, .has_exact_delays = is_exact});
  }
  orders_.add_id_orders(order, context_.communicator);
  progress_.add_search(found);
  return std::move(found.search);
}

std::span<const PropertyEvidence> OrderSearch::properties() const {
  return std::span(evidence_).first(target_.properties.size());
}

std::span<const PropertyEvidence> OrderSearch::procedure_goals() const {
  return std::span(evidence_).subspan(target_.properties.size());
}

bool OrderSearch::has_failure() const {
  return contains(properties(), std::optional(sim::Severity::permanent),
                  &PropertyEvidence::severity);
}

bool OrderSearch::is_final() const {
  if (settings_.ends_at_first_failure && has_failure()) return true;
  return std::ranges::all_of(properties(), &PropertyEvidence::is_final);
}

RunOrigin OrderSearch::describe_origin(const PropertyEvidence& evidence) {
  if (!evidence.has_run()) return {.target = orders_.target(0)};
  const FoundRun& run = *evidence.kept_run;
  std::string order;  // It takes a replay, which a stopped search can do without.
  sim::run_within(options_.budget, [&] { order = orders_.describe(run.order, *run.result.run); });
  return {.target = orders_.target(run.order),
          .order = order,
          .delays = run.min_delays,
          .has_exact_delays = run.has_exact_delays};
}

SearchResult OrderSearch::make_result() {
  SearchResult result;
  const bool must_visit_all_states = target_.search == SearchKind::full;
  result.search = progress_.summarize(/*is_decided=*/is_final() && !must_visit_all_states);
  result.search.seconds = stopwatch_.seconds();
  result.search.cpu_seconds = stopwatch_.cpu_seconds();
  result.search.peak_memory_bytes = os::peak_memory_bytes();
  if (progress_.level_counts) result.bounded = progress_.summary;
  result.max_delays = requested_delays();
  result.coverage = progress_.coverage;
  result.ignored_input = progress_.ignored_input;
  result.varies_epochs = orders_.varies_epochs();
  result.varies_ids = orders_.varies_ids();

  const std::string unfinished = progress_.describe_unfinished();
  for (PropertyEvidence evidence : properties()) {
    // If the model lacks a part of the scenario or a server rule, that is a gap in every property.
    if (!result.describe_unmodelled().empty()) evidence.gap = result.describe_unmodelled();
    result.search.properties.push_back(evidence.decide(unfinished));
    result.gaps.push_back(evidence.gap.empty() ? unfinished : evidence.gap);
    result.origins.push_back(describe_origin(evidence));
  }
  return result;
}

void simplify_counterexamples(OrderSearch& search, std::uint64_t budget) {
  std::optional<sim::Severity> worst;
  for (const PropertyEvidence& each : search.properties()) worst = std::max(worst, each.severity());
  // A failure is a permanent violation. A search for the first failure reports no other run.
  if (!worst || (search.settings().ends_at_first_failure && !search.has_failure())) return;
  // The verdict is already known, so a simpler run is worth only a small part of the budget.
  const std::uint64_t work_limit = search.progress().work() + std::max(budget / 6, kMinUsefulWork);
  for (std::size_t p = 0; p < search.properties().size() && !search.is_cancelled(); ++p) {
    if (search.properties()[p].severity() == worst) simplify_counterexample(search, p, work_limit);
  }
}

}  // namespace slotlab
