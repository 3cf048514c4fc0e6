// A "gap" is a sentence that says why a search may have missed a violation of a property.
// A target's after_pruning() is its cluster without most nodes that no step or fault involves.
// Each search of an order can append further orders, so the loops do not cache orders_.size().
#include "tools/analysis/check/order_search.h"

#include <fmt/format.h>

#include <algorithm>

#include "tools/analysis/check/classifier.h"
#include "tools/analysis/check/stages.h"

namespace slotlab {
namespace {

using VerdictList = std::vector<std::optional<sim::PropertyResult>>;  // by property

void add_statistics(sim::ExploreResult& total, const sim::ExploreResult& other) {
  if (total.states == 0) {  // The first search also supplies the members that are not counts.
    total = other;
    return;
  }
  total.states += other.states;
  total.transitions += other.transitions;
  total.depth = std::max(total.depth, other.depth);
  total.collision_probability += other.collision_probability;
  total.frontier_size += other.frontier_size;
}

// A breadth-first search is likely to end soon if less than a third of its states await expansion.
bool is_nearly_complete(const sim::ExploreResult& found) {
  return found.stopped_by == sim::StopCause::states && found.frontier_size < found.states / 3;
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
  progress_.exhaustive_state_limit = max_states;
  progress_.exhaustive_counts = {};
  VerdictList verdicts(evidence_.size());
  for (std::size_t order = 0; order < orders_.size(); ++order) {
    const sim::ExploreResult found = explore_order(order, max_states);
    add_statistics(progress_.exhaustive_counts, found);
    if (!found.complete) {
      progress_.limited_by = *found.stopped_by;
      return is_nearly_complete(found) ? Completion::nearly_complete : Completion::incomplete;
    }
    // Counterexamples are already recorded. Of the other verdicts, an inconclusive one prevails.
    for (std::size_t p = 0; p < verdicts.size(); ++p) {
      const bool is_inconclusive = found.properties[p].verdict == sim::Verdict::inconclusive;
      if (!verdicts[p] || is_inconclusive) verdicts[p] = found.properties[p];
    }
  }
  if (orders_.is_truncated()) return Completion::incomplete;  // There are too many orders.
  progress_.has_explored_all_states = true;
  for (std::size_t p = 0; p < verdicts.size(); ++p) evidence_[p].exhaustive_verdict = verdicts[p];
  return Completion::complete;
}

sim::ExploreResult OrderSearch::explore_order(std::size_t order, std::uint64_t max_states) {
  const CheckTarget& searched = orders_.target(order)->after_pruning();
  // A step need not be reached in every order, so the caller checks the merged coverage instead.
  ExhaustiveSearch request{.options = exhaustive_options_, .requires_coverage = false};
  request.options.max_states = max_states;
  CheckResult found = search(searched, request);
  for (std::size_t p = 0; p < evidence_.size(); ++p) {
    sim::PropertyResult& property = found.search.properties[p];
    if (property.run && property.verdict == sim::Verdict::violated)
      property.severity = Classifier(searched).evaluate(p, *property.run).severity;
    record_result(p, property, found.gaps[p], order, /*exact_delays=*/std::nullopt);
  }
  record_search(order, found);
  // A search for the first failure should be quick, so this too is charged to its budget of work.
  if (settings_.ends_at_first_failure) progress_.summary.work += found.search.transitions;
  // Only --explain reads the explored states again. Dropping them frees their memory, and makes a
  // repeated search independent of this one.
  if (!found.search.complete || !options_.needs_graph) reset_space(searched);
  return std::move(found.search);
}

void OrderSearch::search_levels_up_to(std::uint32_t last, std::uint64_t work_limit) {
  while (progress_.next_level() <= last && should_continue()) {
    if (!search_next_level(work_limit)) return;
  }
}

// Returns whether the level is complete in every order.
bool OrderSearch::search_next_level(std::uint64_t work_limit) {
  const std::uint64_t work_before = progress_.work();
  VerdictList verdicts(evidence_.size());
  progress_.level_counts.emplace();
  for (std::size_t order = 0; order < orders_.size(); ++order) {
    if (!should_continue()) return false;
    BoundedSearch request = make_request();
    request.options.max_delays = progress_.next_level();
    // If the user has set the size of the search, the limit on states applies to levels too.
    if (requested_delays() || options_.max_states)
      request.options.max_states = exhaustive_options_.max_states;
    // Give up early on a level that is too large. If 10 orders are left, this one may use a fifth
    // of the remaining work, which is twice its even share.
    const std::size_t orders_left = orders_.size() - order;
    request.options.max_level_work = progress_.remaining_work(work_limit) / ((orders_left + 1) / 2);
    const sim::ExploreResult found = search_order(order, request);
    add_statistics(*progress_.level_counts, found);
    if (!has_completed_levels(found)) {
      progress_.limited_by = *found.stopped_by;
      return false;
    }
    if (order > 0) continue;  // Runs and gaps are already recorded. Nothing else differs by order.
    for (std::size_t i = 0; i < request.properties.size(); ++i) {
      verdicts[request.properties[i]] = found.properties[i];
    }
  }
  if (orders_.is_truncated()) return false;
  for (std::size_t p = 0; p < verdicts.size(); ++p) evidence_[p].bounded_verdict = verdicts[p];
  progress_.summary.level_states.push_back(progress_.level_counts->states);
  progress_.last_level_work = progress_.work() - work_before;
  return true;
}

void OrderSearch::walk(std::size_t order_count, std::uint64_t seed, std::uint64_t work_limit) {
  for (std::size_t order = 0; order < order_count; ++order) {
    if (!should_continue() || progress_.work() >= work_limit) return;
    const std::uint64_t share = progress_.remaining_work(work_limit) / (order_count - order);
    BoundedSearch request = make_request();
    request.options.max_level_work = 0;  // no levels, only walks
    request.options.max_total_work = std::max(share, kMinUsefulWork);
    request.options.seed = seed + order;
    search_order(order, request);
  }
}

BoundedSearch OrderSearch::make_request() const {
  BoundedSearch request{.options = {.max_faults = settings_.max_faults,
                                    .max_depth = exhaustive_options_.max_depth,
                                    .shrinks_counterexamples = false,  // check_target() does
                                    .threads = exhaustive_options_.threads,
                                    .budget = options_.budget,
                                    .communicator = context_.communicator},
                        .requires_coverage = false};
  if (settings_.ends_at_first_failure) request.options.stop_at = sim::Severity::permanent;
  for (std::size_t p = 0; p < evidence_.size(); ++p) {
    if (!evidence_[p].is_final()) request.properties.push_back(p);
  }
  return request;
}

sim::ExploreResult OrderSearch::search_order(std::size_t order, BoundedSearch request) {
  announce_violations();
  request.options.progress = [&](const std::string& text) {
    context_.on_progress(fmt::format("order {} of {}, {}", order + 1, orders_.size(), text));
  };
  CheckResult found = search(orders_.target(order)->after_pruning(), request);
  progress_.summary.work += found.bounded->work;
  progress_.summary.walks += found.bounded->walks;
  for (std::size_t i = 0; i < request.properties.size(); ++i) {
    const sim::PropertyResult& property = found.search.properties[i];
    std::optional<std::uint32_t> exact_delays;  // A walk does not count its delays.
    if (property.found_by == sim::SearchStage::level) exact_delays = request.options.max_delays;
    record_result(request.properties[i], property, found.gaps[i], order, exact_delays);
  }
  record_search(order, found);
  return std::move(found.search);
}

void OrderSearch::record_result(std::size_t property, const sim::PropertyResult& found,
                                const std::string& gap, std::size_t order,
                                std::optional<std::uint32_t> exact_delays) {
  if (evidence_[property].gap.empty()) evidence_[property].gap = gap;
  if (!found.run) return;
  // A run that the complete levels have not found needs more delays than they allow.
  const std::uint32_t min_delays = exact_delays.value_or(progress_.next_level());
  evidence_[property].add_run({found, order, min_delays, exact_delays.has_value()});
}

void OrderSearch::record_search(std::size_t order, const CheckResult& found) {
  // If nodes have compared two IDs, as in an epoch collision, the reverse order needs a search too.
  orders_.add_id_orders(order, context_.communicator);
  progress_.coverage.add(found.coverage);
  ignored_input_ = found.ignored_input;
  omitted_rule_ = std::max(omitted_rule_, found.search.omission);  // Any nonempty one will do.
  if (bounds_.empty()) bounds_ = found.search.bounds;
  for (std::size_t i = 0; i < found.search.bounds.size(); ++i) {
    // Once all states are explored, it is settled which bounds are hit.
    if (found.search.bounds[i].hit && !progress_.has_explored_all_states) bounds_.at(i).hit = true;
  }
  using enum sim::StopCause;
  const std::optional<sim::StopCause> cause = found.search.stopped_by;
  if (cause == interrupt || cause == time || cause == memory) progress_.cancelled_by = cause;
}

// Tells the user of new violations if the search goes on, and its length is not yet known.
void OrderSearch::announce_violations() {
  const bool is_open_ended =
      !requested_delays() && !progress_.has_explored_all_states && !is_final();
  if (!settings_.announces_violations || !is_open_ended) return;
  for (PropertyEvidence& each : evidence_) {
    if (!each.has_run() || each.severity() <= each.announced) continue;
    each.announced = each.severity();
    context_.on_violation(each.kept_run->result);
  }
}

std::span<const PropertyEvidence> OrderSearch::properties() const {
  return std::span(evidence_).first(target_.properties.size());
}

std::span<const PropertyEvidence> OrderSearch::procedure_goals() const {
  return std::span(evidence_).subspan(target_.properties.size());
}

bool OrderSearch::has_failure() const {
  return std::ranges::any_of(properties(), [](const PropertyEvidence& each) {
    return each.severity() == sim::Severity::permanent;
  });
}

bool OrderSearch::is_final() const {
  if (settings_.ends_at_first_failure && has_failure()) return true;
  return std::ranges::all_of(properties(), &PropertyEvidence::is_final);
}

bool OrderSearch::has_finished_required_levels() const {
  const std::uint32_t last_required = requested_delays().value_or(kRequiredDelays);
  return !is_cancelled() && progress_.has_completed_level(last_required);
}

std::string OrderSearch::describe_unfinished() const {
  if (has_finished_required_levels()) return {};
  if (is_cancelled()) return "the search stopped early";
  return fmt::format("level {} is incomplete", progress_.next_level());
}

// Returns why not all runs were searched, or nullopt if they were.
std::optional<sim::StopCause> OrderSearch::find_stop_cause() const {
  if (progress_.has_explored_all_states) return std::nullopt;
  if (has_finished_required_levels()) return sim::StopCause::delays;
  const bool must_visit_all_states = target_.search == SearchKind::full;
  if (is_final() && !must_visit_all_states) return sim::StopCause::decided;
  return progress_.cancelled_by.value_or(progress_.limited_by);
}

// Returns the counts of the exhaustive search, or those of the latest level, complete or not.
const sim::ExploreResult& OrderSearch::select_reported_counts() const {
  if (progress_.has_explored_all_states) return progress_.exhaustive_counts;
  if (progress_.has_completed_level(0)) return *progress_.level_counts;
  // No search has finished, so report one that was at least begun.
  const bool has_begun_exhaustive_search = progress_.exhaustive_state_limit > 0;
  if (has_begun_exhaustive_search || !progress_.level_counts) return progress_.exhaustive_counts;
  return *progress_.level_counts;
}

RunOrigin OrderSearch::describe_origin(const PropertyEvidence& evidence) {
  if (!evidence.has_run()) return {.target = orders_.target(0)};
  const FoundRun& run = *evidence.kept_run;
  return {orders_.target(run.order), orders_.describe(run.order, *run.result.run), run.min_delays,
          run.has_exact_delays};
}

CheckResult OrderSearch::make_result() {
  CheckResult result;
  result.search = select_reported_counts();
  result.search.complete = progress_.has_explored_all_states;
  result.search.bounds = bounds_;
  result.search.omission = omitted_rule_;
  result.search.seconds = stopwatch_.seconds();
  result.search.cpu_seconds = stopwatch_.cpu_seconds();
  result.search.peak_memory_bytes = os::peak_memory_bytes();
  result.search.stopped_by = find_stop_cause();
  if (progress_.level_counts) result.bounded = progress_.summary;
  result.max_delays = requested_delays();
  result.coverage = progress_.coverage;
  result.ignored_input = ignored_input_;
  result.varies_epochs = orders_.varies_epochs();
  result.varies_ids = orders_.varies_ids();

  result.search.properties.clear();  // The counts came with the verdicts of only one order.
  const std::string unfinished = describe_unfinished();
  for (PropertyEvidence evidence : properties()) {
    // If the model lacks a part of the scenario or a server rule, that is a gap in every property.
    if (!result.describe_unmodelled().empty()) evidence.gap = result.describe_unmodelled();
    result.search.properties.push_back(evidence.decide(unfinished));
    result.gaps.push_back(evidence.gap.empty() ? unfinished : evidence.gap);
    result.origins.push_back(describe_origin(evidence));
  }
  return result;
}

}  // namespace slotlab
