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

}  // namespace

OrderSearch::OrderSearch(const CheckTarget& target, const SearchOptions& options,
                         const AnalysisContext& context, Settings settings)
    : target_(target),
      options_(options),
      context_(context),
      settings_(settings),
      exhaustive_options_(make_exhaustive_options(target, options, context)),
      orders_(target) {
  result_.max_delays = options.max_delays ? options.max_delays : target.scenario->max_delays;
  // An operator that may idle forever violates a liveness property without any fault. That trivial
  // run must not replace a counterexample that has a fault.
  const bool may_idle =
      !std::ranges::all_of(target.scenario->operators, &scenario::OperatorSpec::fair);
  for (const sim::Property& property : orders_.target(0)->properties) {
    const bool is_invariant = property.modality == sim::Modality::always;
    evidence_.push_back({.name = property.name,
                         .modality = property.modality,
                         .prefers_fewer_faults = is_invariant || !may_idle});
  }
}

bool OrderSearch::search_exhaustively(std::uint64_t max_states) {
  if (exhaustive_totals_.complete || max_states <= exhaustive_limit_) return false;  // nothing new
  exhaustive_limit_ = max_states;
  exhaustive_totals_ = {};
  VerdictList verdicts(evidence_.size());
  for (std::size_t order = 0; order < orders_.size(); ++order) {
    const sim::ExploreResult found = explore_order(order, max_states);
    add_statistics(exhaustive_totals_, found);
    exhaustive_totals_.complete = false;  // until the last order is done
    if (!found.complete) {
      limited_by_ = *found.stopped_by;
      return limited_by_ == sim::StopCause::states && found.frontier_size < found.states / 3;
    }
    // Counterexamples are already recorded. Of the other verdicts, an inconclusive one prevails.
    for (std::size_t p = 0; p < verdicts.size(); ++p) {
      const bool is_inconclusive = found.properties[p].verdict == sim::Verdict::inconclusive;
      if (!verdicts[p] || is_inconclusive) verdicts[p] = found.properties[p];
    }
  }
  if (orders_.is_truncated()) return false;  // There were too many orders to search them all.
  exhaustive_totals_.complete = true;
  for (std::size_t p = 0; p < verdicts.size(); ++p) evidence_[p].exhaustive_verdict = verdicts[p];
  return false;
}

sim::ExploreResult OrderSearch::explore_order(std::size_t order, std::uint64_t max_states) {
  const CheckTarget& searched = orders_.target(order)->without_pruned_nodes();
  ExhaustiveSearch request{.options = exhaustive_options_, .requires_coverage = false};
  request.options.max_states = max_states;
  CheckResult found = search(searched, request);
  for (std::size_t p = 0; p < evidence_.size(); ++p) {
    sim::PropertyResult& property = found.search.properties[p];
    if (property.run && property.verdict == sim::Verdict::violated)
      property.severity = Classifier(searched).evaluate(p, *property.run).severity;
    record_property(p, property, found.gaps[p], order, /*searched_level=*/0);
  }
  record_search(order, found);
  // If each property needs a verdict, this is the main search, and has its own budget of states.
  if (settings_.ends_at_first_failure) summary_.work += found.search.transitions;
  // Only --explain reads the explored states again. Dropping them frees their memory, and makes a
  // repeated search independent of this one.
  if (!found.search.complete || !options_.needs_graph) reset_space(searched);
  return std::move(found.search);
}

void OrderSearch::search_levels(std::uint32_t last, std::uint64_t work_limit) {
  while (next_level() <= last && should_continue()) {
    if (!search_next_level(work_limit)) return;
  }
}

// Returns whether the level is complete in every order.
bool OrderSearch::search_next_level(std::uint64_t work_limit) {
  const std::uint64_t work_before = work();
  VerdictList verdicts(evidence_.size());
  level_totals_.emplace();
  for (std::size_t order = 0; order < orders_.size(); ++order) {
    if (!should_continue()) return false;
    BoundedSearch request = make_request();
    request.options.max_delays = next_level();
    // If the user has set the size of the search, the limit on states applies to levels too.
    if (requested_delays() || options_.max_states)
      request.options.max_states = exhaustive_options_.max_states;
    // An order that needs more than twice its share shows that the level is too large.
    const std::size_t half_of_orders_left = (orders_.size() - order + 1) / 2;
    request.options.max_level_work = work_until(work_limit) / half_of_orders_left;
    const sim::ExploreResult found = search_order(order, request);
    add_statistics(*level_totals_, found);
    if (found.stopped_by != sim::StopCause::delays) {  // `delays` means a complete level.
      limited_by_ = *found.stopped_by;
      return false;
    }
    if (order > 0) continue;  // A verdict without a run is the same in every order.
    for (std::size_t i = 0; i < request.properties.size(); ++i) {
      verdicts[request.properties[i]] = found.properties[i];
    }
  }
  if (orders_.is_truncated()) return false;
  for (std::size_t p = 0; p < verdicts.size(); ++p) evidence_[p].bounded_verdict = verdicts[p];
  summary_.level_states.push_back(level_totals_->states);
  last_level_work_ = work() - work_before;
  return true;
}

void OrderSearch::walk(std::size_t order_count, std::uint64_t seed, std::uint64_t work_limit) {
  for (std::size_t order = 0; order < order_count; ++order) {
    if (!should_continue() || work() >= work_limit) return;
    const std::uint64_t share = work_until(work_limit) / (order_count - order);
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
    if (!evidence_[p].is_decided()) request.properties.push_back(p);
  }
  return request;
}

sim::ExploreResult OrderSearch::search_order(std::size_t order, BoundedSearch request) {
  announce_violations();
  request.options.progress = [&](const std::string& text) {
    context_.on_progress(fmt::format("order {} of {}, {}", order + 1, orders_.size(), text));
  };
  CheckResult found = search(orders_.target(order)->without_pruned_nodes(), request);
  summary_.work += found.bounded->work;
  summary_.walks += found.bounded->walks;
  for (std::size_t i = 0; i < request.properties.size(); ++i) {
    record_property(request.properties[i], found.search.properties[i], found.gaps[i], order,
                    request.options.max_delays);
  }
  record_search(order, found);
  return std::move(found.search);
}

void OrderSearch::record_property(std::size_t property, const sim::PropertyResult& found,
                                  const std::string& gap, std::size_t order,
                                  std::uint32_t searched_level) {
  PropertyEvidence& evidence = evidence_[property];
  if (evidence.gap.empty()) evidence.gap = gap;
  if (!found.run) return;
  // Only a level counts delays. Any other new run needs more than the complete levels allow.
  const bool is_from_level = found.found_by == sim::SearchStage::level;
  evidence.add_run({.result = found,
                    .order = order,
                    .delays = is_from_level ? searched_level : next_level(),
                    .has_exact_delays = is_from_level});
}

void OrderSearch::record_search(std::size_t order, const CheckResult& found) {
  orders_.add_id_orders(order, context_.communicator);  // one for each pair of compared node IDs
  result_.coverage.add(found.coverage);
  result_.ignored_input = found.ignored_input;
  // An omission is a server rule that a run has needed, but that the model lacks. Keep any one.
  result_.search.omission = std::max(result_.search.omission, found.search.omission);
  // Bounds are limits such as "1 crash of B". A complete search has already shown which are hit.
  std::vector<sim::Bound>& bounds = result_.search.bounds;
  if (bounds.empty()) bounds = found.search.bounds;
  for (std::size_t i = 0; i < found.search.bounds.size(); ++i) {
    if (found.search.bounds[i].hit && !exhaustive_totals_.complete) bounds.at(i).hit = true;
  }
  const std::optional<sim::StopCause> cause = found.search.stopped_by;
  if (cause == sim::StopCause::interrupt || cause == sim::StopCause::time ||
      cause == sim::StopCause::memory) {
    cancelled_by_ = cause;
  }
}

// Tells the user of new violations if the search goes on, and its length is not yet known.
void OrderSearch::announce_violations() {
  const bool is_open_ended = !requested_delays() && !exhaustive_totals_.complete && !is_decided();
  if (!settings_.announces_violations || !is_open_ended) return;
  announced_.resize(evidence_.size());
  for (std::size_t p = 0; p < evidence_.size(); ++p) {
    if (evidence_[p].severity() <= announced_[p]) continue;
    announced_[p] = evidence_[p].severity();
    context_.on_violation(evidence_[p].worst->result);
  }
}

std::span<const PropertyEvidence> OrderSearch::properties() const {
  return std::span(evidence_).first(target_.properties.size());
}

std::span<const PropertyEvidence> OrderSearch::goals() const {
  return std::span(evidence_).subspan(target_.properties.size());
}

bool OrderSearch::has_failure() const {
  return std::ranges::any_of(properties(), [](const PropertyEvidence& each) {
    return each.severity() == sim::Severity::permanent;
  });
}

bool OrderSearch::is_decided() const {
  if (settings_.ends_at_first_failure && has_failure()) return true;
  return std::ranges::all_of(properties(), &PropertyEvidence::is_decided);
}

std::uint32_t OrderSearch::next_level() const {
  return static_cast<std::uint32_t>(summary_.level_states.size());
}

std::string OrderSearch::describe_unfinished() const {
  if (is_cancelled()) return "the search stopped early";
  if (next_level() > requested_delays().value_or(kRequiredDelays)) return {};
  return fmt::format("level {} is incomplete", next_level());
}

// Returns why not all runs were searched, or nullopt if they were.
std::optional<sim::StopCause> OrderSearch::find_stop_cause() const {
  if (exhaustive_totals_.complete) return std::nullopt;
  if (describe_unfinished().empty()) return sim::StopCause::delays;
  const bool must_visit_all_states = target_.search == SearchKind::full;
  if (is_decided() && !must_visit_all_states) return sim::StopCause::decided;
  return cancelled_by_.value_or(limited_by_);
}

CheckResult OrderSearch::make_result() {
  CheckResult result = result_;
  // Report the counts of a finished search, preferably the exhaustive one, or else of any attempt.
  const bool has_tried_exhaustive = exhaustive_limit_ > 0;
  const bool reports_level =
      level_totals_ && !exhaustive_totals_.complete && (next_level() > 0 || !has_tried_exhaustive);
  result.search = reports_level ? *level_totals_ : exhaustive_totals_;
  result.search.bounds = result_.search.bounds;
  result.search.omission = result_.search.omission;
  result.search.seconds = stopwatch_.seconds();
  result.search.cpu_seconds = stopwatch_.cpu_seconds();
  result.search.peak_memory_bytes = os::peak_memory_bytes();
  result.search.stopped_by = find_stop_cause();
  if (level_totals_) result.bounded = summary_;
  result.varies_epochs = orders_.varies_epochs();
  result.varies_ids = orders_.varies_ids();

  result.search.properties.clear();
  const std::string unfinished = describe_unfinished();
  for (PropertyEvidence evidence : properties()) {
    // If the model lacks a part of the scenario or a server rule, that is a gap in every property.
    if (!result.describe_unmodelled().empty()) evidence.gap = result.describe_unmodelled();
    result.search.properties.push_back(evidence.decide(unfinished));
    result.gaps.push_back(evidence.gap.empty() ? unfinished : evidence.gap);
    RunOrigin origin{.target = orders_.target(0)};
    if (const std::optional<FoundRun>& worst = evidence.worst) {
      origin = {orders_.target(worst->order), orders_.describe(worst->order, *worst->result.run),
                worst->delays, worst->has_exact_delays};
    }
    result.origins.push_back(std::move(origin));
  }
  return result;
}

}  // namespace slotlab
