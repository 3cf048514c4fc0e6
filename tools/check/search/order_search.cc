#include "tools/check/search/order_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "sim/os/memory.h"
#include "sim/parallel/batch.h"
#include "sim/random/random.h"
#include "tools/check/counterexample/procedure_goals.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/search/shared_starts.h"

namespace slotlab {
namespace {

// Returns the sorted union of the `own` pairs of all MPI ranks. `ranks` is null without MPI.
std::vector<IdPair> unite_across_ranks(const std::vector<IdPair>& own, sim::Communicator* ranks) {
  std::vector<std::vector<IdPair>> by_rank(ranks == nullptr ? 1 : ranks->size());
  by_rank[ranks == nullptr ? 0 : ranks->rank()] = own;
  sim::share_results(ranks, by_rank);  // Fills in the elements of the other ranks.
  std::set<IdPair> all;
  for (const std::vector<IdPair>& each : by_rank) all.insert(each.begin(), each.end());
  return {all.begin(), all.end()};
}

// Returns the work of 100 transitions.
std::uint64_t weigh_transitions(const CheckTarget& target, Engine engine) {
  // The handlers and the properties go through all slots and keys. Measured per transition of a
  // level: 0.7 us with 16 of them, and 5 us with 126.
  const std::uint64_t items = target.roles->slots.count() + target.roles->initial_keys.size();
  // Walks reach ever new states of the nodes, for each of which the handlers run with every peer.
  // Measured per transition: 0.7 us with six nodes, and 2 us with eleven.
  const std::uint64_t nodes = engine == Engine::walks ? target.scenario->nodes.size() : 0;
  return std::max<std::uint64_t>({100, items * 5, nodes * nodes * 5 / 2});
}

sim::ExploreOptions make_exhaustive_options(const SearchJob& job, const SearchOptions& options,
                                            const AnalysisContext& context) {
  return {.threads = context.communicator == nullptr ? options.threads : 1,
          .budget = options.budget,
          .max_depth = options.max_depth.value_or(UINT32_MAX),
          .max_states = job.max_states,
          .communicator = context.communicator,
          .progress = context.on_search_progress};
}

// The first search also supplies the members that are not counts.
sim::ExploreResult add_counts(sim::ExploreResult total, sim::ExploreResult part) {
  part.properties.clear();
  if (total.states == 0 && total.bounds.empty()) return part;
  total.states += part.states;
  total.transitions += part.transitions;
  total.depth = std::max(total.depth, part.depth);
  total.collision_probability += part.collision_probability;
  total.frontier_size += part.frontier_size;
  total.omission = std::max(total.omission, part.omission);  // Any nonempty one will do.
  for (std::size_t i = 0; i < part.bounds.size(); ++i) total.bounds.at(i).hit |= part.bounds[i].hit;
  return total;
}

class OrderSearch {
 public:
  OrderSearch(const CheckTarget& target, const SearchJob& job, const SearchOptions& options,
              const AnalysisContext& context)
      : target_(target),
        job_(job),
        options_(options),
        context_(context),
        weight_(weigh_transitions(target, job.engine)),
        record_{.orders = job.orders ? *job.orders
                                     : list_epoch_orders(target, job.engine == Engine::exhaustive)},
        starts_(target, record_.orders) {
    record_.has_harmless_ends = true;  // until an order has not shown it
    add_properties(target);
  }

  SearchRecord run() && {
    std::optional<sim::StopCause> stop;
    const auto cancellation = sim::finish_within(select_replay_budget(options_, context_),
                                                 [&] { stop = search_orders(); });
    if (cancellation) stop = cancellation;
    record_.is_complete = !stop;
    record_.counts.complete = !stop && job_.engine == Engine::exhaustive;
    record_.counts.stopped_by = stop;
    for (PropertyFinding& each : record_.properties) {
      if (stop || job_.engine == Engine::walks) each.verdict.reset();
    }
    return std::move(record_);
  }

 private:
  // Returns why the job is incomplete, if it is. Each search can append further orders.
  std::optional<sim::StopCause> search_orders() {
    if (has_default_checks(target_) &&
        (!target_.scenario->operators.empty() || !target_.scenario->clients.sessions.empty())) {
      record_.has_unchecked_effects = goals_.emplace(target_).is_truncated();
    }
    constexpr std::size_t kFewOrders = 48;  // of four masters
    if (record_.orders.epoch_orders > kFewOrders && job_.max_work_for_orders) set_orders_aside();
    if (job_.engine == Engine::walks) {  // Each order takes some work, however small its share is.
      const auto count = std::max<std::uint64_t>(kFewOrders, job_.max_work / (5 * kMinUsefulWork));
      if (std::vector<InitialOrder>& list = record_.orders.list; list.size() > count) {
        sim::Random random(job_.seed);
        sim::shuffle_items(list, random);
        list.resize(record_.orders.epoch_orders = static_cast<std::size_t>(count));
      }
    }
    for (std::size_t order = 0; order < record_.orders.list.size() || add_next_order(); ++order) {
      if (is_decided()) return sim::StopCause::decided;
      const std::optional<sim::StopCause> stop = search_order(order);
      record_.needs_longer_links = has_overflow_ && can_lengthen_links() && !is_decided();
      if (stop) return stop;
      if (record_.needs_longer_links) return sim::StopCause::states;
    }
    if (record_.orders.is_truncated && job_.engine != Engine::walks) return sim::StopCause::states;
    return std::nullopt;
  }

  // Keeps the order of the file. The others follow one at a time and at random, each after the
  // orders of the IDs that the one before it needs.
  void set_orders_aside() {
    InitialOrders& orders = record_.orders;
    orders.list.resize(orders.epoch_orders);
    for (InitialOrder& each : orders.list) each.fixed_pairs.clear();
    waiting_orders_.assign(orders.list.begin() + 1, orders.list.end());
    sim::Random random(1);
    sim::shuffle_items(waiting_orders_, random);
    orders.list.resize(orders.epoch_orders = 1);
    if (std::exchange(orders.is_truncated, false)) record_omitted_orders();
  }

  void record_omitted_orders() {
    record_.orders.covers_epochs = false;
    record_.has_omitted_orders = true;
  }

  // Returns false if none is left. If the rest is unlikely to fit, a quarter of the budget is
  // spent.
  bool add_next_order() {
    if (waiting_orders_.empty()) return false;
    InitialOrders& orders = record_.orders;
    const std::uint64_t each = record_.work / orders.epoch_orders;
    const std::uint64_t limit = std::min(job_.max_work, *job_.max_work_for_orders);
    if (record_.work + each * (waiting_orders_.size() + 2) > limit &&
        record_.work + each > limit / 4) {
      record_omitted_orders();
      return false;
    }
    orders.list.push_back(std::move(waiting_orders_.back()));
    waiting_orders_.pop_back();
    ++orders.epoch_orders;
    return true;
  }

  std::optional<sim::StopCause> search_order(std::size_t order) {
    const auto ordered =
        std::make_shared<CheckTarget>(make_ordered_target(target_, record_.orders.list[order]));
    if (goals_) goals_->add_to(*ordered);
    add_properties(*ordered);
    const std::vector<std::size_t> searched = list_searched_properties();
    // Give up early on a job that is too large. If 10 orders are left, this one may use a fifth of
    // the remaining work, which is twice its even share. Walks take just their share.
    const std::size_t orders_left = record_.orders.list.size() - order;
    const auto find_share = [&](std::uint64_t total) {  // in transitions
      const std::uint64_t parts =
          job_.engine == Engine::walks ? orders_left : (orders_left + 1) / 2;
      return subtract_work(total, record_.work) / parts / weight_ * 100;
    };
    const std::uint64_t min_work = find_share(job_.min_work);
    const std::uint64_t work =
        1 + find_share(std::min(job_.max_work, has_stop_run() ? job_.min_work : UINT64_MAX));
    const SearchFindings found =
        job_.engine == Engine::exhaustive
            ? search_exhaustively(*ordered)
            : search_within_bound(*ordered, searched, order, work, min_work);
    add_findings(found, searched, order, ordered);
    if (job_.engine != Engine::walks && !job_.simplified_property) {
      const std::vector<IdPair> own = list_compared_ids(*ordered, record_.orders.list[order]);
      record_.orders = add_id_orders(target_, std::move(record_.orders), order,
                                     unite_across_ranks(own, context_.communicator));
    }
    const std::optional<sim::StopCause> stop = found.search.stopped_by;
    if (stop == sim::StopCause::states && has_stop_run()) return sim::StopCause::decided;
    if (job_.engine == Engine::level) return stop == sim::StopCause::delays ? std::nullopt : stop;
    if (job_.engine == Engine::walks) return stop == sim::StopCause::states ? std::nullopt : stop;
    // A breadth-first search is likely to end soon if under a third of its states await expansion.
    record_.is_nearly_complete =
        stop == sim::StopCause::states && found.search.frontier_size < found.search.states / 3;
    const bool has_more_orders = order + 1 < record_.orders.list.size();
    if (!stop && has_more_orders && found.search.transitions > work) return sim::StopCause::states;
    return stop;
  }

  // A step need not be reached in every order, so the caller checks the merged coverage instead.
  SearchFindings search_exhaustively(const CheckTarget& ordered) const {
    SearchFindings found =
        search(ordered, ExhaustiveSearch{make_exhaustive_options(job_, options_, context_),
                                         /*requires_coverage=*/false});
    reset_space(ordered);  // A run that is kept must not keep all the states too.
    return found;
  }

  SearchFindings search_within_bound(const CheckTarget& ordered,
                                     const std::vector<std::size_t>& searched, std::size_t order,
                                     std::uint64_t work, std::uint64_t min_work) {
    const auto show_progress = [&](const std::string& text) {
      context_.on_progress(
          fmt::format("initial state {} of {}, {}", order + 1, record_.orders.list.size(), text));
    };
    sim::BoundedOptions options{.max_faults = job_.max_faults,
                                .is_sparse = job_.is_sparse,
                                .max_states = job_.max_states,
                                .max_depth = options_.max_depth.value_or(UINT32_MAX),
                                .max_level_work = work,
                                .stop_at = job_.stop_at,
                                .min_work = min_work,
                                .known_ends = known_ends_,
                                .shrinks_counterexamples = false,  // Only the reported ones are.
                                .threads = context_.communicator ? 1 : options_.threads,
                                .budget = options_.budget,
                                .communicator = context_.communicator,
                                .progress = show_progress};
    options.min_delays = options.max_delays = job_.delays;
    // A timer that waits for a tick of clusterCron can take two periods.
    if (job_.has_brief_delays) options.max_suspension = sim::milliseconds(200);
    if (job_.engine == Engine::walks) {
      options.max_level_work = 0;
      options.max_total_work = std::max(work, kMinUsefulWork);
      options.seed = job_.seed + order;
    }
    if (const std::optional<WalkSample>& sample = options_.sample) {
      options.max_total_work = UINT64_MAX;
      options.max_walks = sample->walks;
      options.max_walk_events = static_cast<std::size_t>(sample->max_events);
      options.settles_every_walk = true;
    }
    BoundedSearch request{options, searched, /*requires_coverage=*/false, !judges_ends()};
    return job_.engine == Engine::walks
               ? search(ordered, request)
               : starts_.search_level(ordered, record_.orders.list[order], std::move(request));
  }

  bool judges_ends() const {
    return target_.judges_ends && job_.simplified_property.value_or(kNoProperty) == kNoProperty;
  }

  void add_properties(const CheckTarget& target) {
    for (std::size_t p = record_.properties.size(); p < target.properties.size(); ++p)
      record_.properties.push_back({target.properties[p].name, target.properties[p].modality});
  }

  // Returns the indices of the properties that a further run can change. An exhaustive search
  // always has them all.
  std::vector<std::size_t> list_searched_properties() const {
    const auto indices = std::views::iota(std::size_t{0}, record_.properties.size());
    return filter_to_vector(indices, [&](std::size_t p) {
      const bool is_final = std::ranges::any_of(record_.properties[p].runs, &FoundRun::is_final);
      return job_.engine == Engine::exhaustive ||
             (!contains(job_.ignored_properties, p) && !is_final);
    });
  }

  bool has_stop_run() const {
    return job_.engine != Engine::exhaustive && job_.stop_at &&
           record_.find_worst_severity() >= job_.stop_at;
  }

  bool is_decided() const {
    if (job_.engine == Engine::exhaustive) return false;
    const std::vector<std::size_t> searched = list_searched_properties();
    const bool has_only_goals = searched.empty() || searched.front() >= target_.properties.size();
    return (has_stop_run() && record_.work >= job_.min_work) || (has_only_goals && !judges_ends());
  }

  bool can_lengthen_links() const {
    const scenario::NetworkSpec& network = target_.scenario->network;
    return (job_.link_capacity > 0 || !network.max_messages_in_flight) &&
           network.link_capacity() < scenario::kMaxLinkCapacity;
  }

  // found.search.properties[i] is about the property searched[i].
  void add_findings(const SearchFindings& found, const std::vector<std::size_t>& searched,
                    std::size_t order, const std::shared_ptr<const CheckTarget>& ordered) {
    record_.counts = add_counts(std::move(record_.counts), found.search);
    const std::uint64_t work = found.bounded ? found.bounded->work : found.search.transitions;
    record_.work += work * weight_ / 100;
    if (found.bounded) record_.walks += found.bounded->walks;
    if (found.bounded) record_.unsettled_walks += found.bounded->unsettled_walks;
    record_.coverage.add(found.coverage);
    record_.ignored_input = found.ignored_input;
    record_.has_harmless_ends &= found.has_harmless_ends;
    has_overflow_ = has_overflow_ || found.has_overflow;
    std::optional<Classifier> classifier;
    for (std::size_t i = 0; i < searched.size(); ++i) {
      PropertyFinding& finding = record_.properties[searched[i]];
      const sim::PropertyResult& result = found.search.properties[i];
      if (finding.gap.empty()) finding.gap = found.gaps[i];
      if (!finding.verdict || result.verdict == sim::Verdict::inconclusive)
        finding.verdict = result;
      if (result.run)
        add_run(searched[i], {result, record_.orders.list[order], ordered}, classifier);
    }
    for (const sim::EndRun& end : found.ends) {
      known_ends_[end.end] = count_faults(end.run);
      if (!classifier) classifier.emplace(*ordered);
      add_end(end, {{}, record_.orders.list[order], ordered}, *classifier);
    }
  }

  // `classifier` is that of run.target, once it has been needed.
  void add_run(std::size_t property, FoundRun run, std::optional<Classifier>& classifier) {
    // An operator that may idle forever violates a liveness property without any fault. That
    // trivial run must not replace a counterexample that has a fault.
    run.prefers_fewer_faults =
        run.result.modality == sim::Modality::always ||
        std::ranges::all_of(target_.scenario->operators, &scenario::OperatorSpec::fair);
    std::vector<FoundRun>& kept = record_.properties[property].runs;
    const auto is_better = [&] {
      return std::ranges::all_of(kept, [&](auto& each) { return run.rank() > each.rank(); });
    };
    const std::optional<sim::Severity> severity = run.result.severity;  // if the engine knows it
    const bool is_violation = run.result.verdict == sim::Verdict::violated;
    const bool needs_end =
        severity != sim::Severity::transient || run.result.modality != sim::Modality::always;
    if (is_violation && (!severity || (needs_end && is_better()))) {
      if (severity == sim::Severity::permanent) record_.unconfirmed_property = run.result.name;
      if (!classifier) classifier.emplace(*run.target);
      run.end = classifier->evaluate(property, *run.result.run);
      run.result.severity = run.end->severity;
      record_.unconfirmed_property.clear();
    }
    if (!is_better()) return;
    if (!target_.judges_ends) kept.clear();
    kept.push_back(std::move(run));
  }

  // Makes the run a counterexample of each invariant that it violates with this end, or else adds
  // it to the ends. `found` has its order and its target.
  void add_end(const sim::EndRun& end, FoundRun found, Classifier& classifier) {
    const auto add = [&](std::size_t property) {
      const auto has_class = [&](const Classification& each) {
        return each.is_violation && classify_end(each.outcome, each.severity) == end.end;
      };
      sim::Run run = end.run;
      found.end = classifier.evaluate(property, run);
      const std::size_t depth = found.end->first_violation;
      if (!has_class(*found.end) || (depth > run.actions.size() && property != kNoProperty))
        return false;
      // Such an end concerns only the properties that report it, as for an open slot.
      if (property == kNoProperty && !found.end->violation.excuse.empty() &&
          found.end->outcome.kind() < OutcomeKind::outage)
        return false;
      const sim::Run prefix = make_prefix(run.actions, depth);
      if (classifier.evaluate_untimed(property, prefix).has_same_outcome(*found.end) &&
          classifier.evaluate(property, prefix).has_same_outcome(*found.end))
        run = prefix;
      found.result = {.name = name_property(target_, property),
                      .modality = sim::Modality::always,
                      .verdict = sim::Verdict::violated,
                      .explanation = format_with_excuse(*found.end)};
      found.result.depth = static_cast<std::uint32_t>(depth);
      std::tie(found.result.run, found.result.severity) = std::tie(run, found.end->severity);
      // Only the invariant itself has a shortest run.
      found.result.found_by = std::max(end.found_by, sim::SearchStage::level);
      (property == kNoProperty ? record_.ends : record_.properties[property].runs).push_back(found);
      return true;
    };
    if (end.end.severity == sim::Severity::permanent)
      record_.unconfirmed_property = properties::kNoLastingDamage;
    bool is_added = false;
    for (std::size_t p = 0; p < target_.properties.size(); ++p) {
      if (is_invariant(target_, p) && add(p)) is_added = true;
    }
    if (!is_added) add(kNoProperty);
    record_.unconfirmed_property.clear();
  }

  const CheckTarget& target_;
  const SearchJob& job_;
  const SearchOptions& options_;
  const AnalysisContext& context_;
  const std::uint64_t weight_;
  sim::KnownEnds known_ends_;
  std::optional<ProcedureGoals> goals_;
  bool has_overflow_ = false;
  std::vector<InitialOrder> waiting_orders_;  // see SearchJob::max_work_for_orders
  SearchRecord record_;
  SharedStarts starts_;
};

}  // namespace

// Of the documented ends, a check of the default properties reports the worst.
std::tuple<std::optional<sim::Severity>, OutcomeKind, std::int64_t> FoundRun::rank() const {
  const bool has_outcome = end && !end->violation.excuse.empty() && target->judges_ends;
  return {result.severity, has_outcome ? end->outcome.kind() : OutcomeKind::done,
          prefers_fewer_faults ? -std::int64_t{count_faults(*result.run)} : 0};
}

std::optional<sim::StopCause> SearchRecord::find_cancellation() const {
  using enum sim::StopCause;
  const std::optional<sim::StopCause> cause = counts.stopped_by;
  return cause == interrupt || cause == time || cause == memory ? cause : std::nullopt;
}

std::optional<sim::Severity> SearchRecord::find_worst_severity() const {
  std::optional<sim::Severity> worst;
  for (const FoundRun& run : ends) worst = std::max(worst, run.result.severity);
  for (const PropertyFinding& each : properties) {
    for (const FoundRun& run : each.runs) worst = std::max(worst, run.result.severity);
  }
  return worst;
}

SearchRecord run_search_job(const CheckTarget& target, const SearchJob& job,
                            const SearchOptions& options, const AnalysisContext& context) {
  SIM_ASSERT(job.is_search() && (target.scenario || job.engine == Engine::exhaustive));
  if (target.is_textbook()) {
    const sim::ExploreResult found =
        search(target, ExhaustiveSearch{make_exhaustive_options(job, options, context)}).search;
    return {.is_complete = found.complete, .counts = found, .work = found.transitions};
  }
  const os::Stopwatch stopwatch;
  SearchRecord record = OrderSearch(target, job, options, context).run();
  record.counts.seconds = stopwatch.seconds();
  record.counts.cpu_seconds = stopwatch.cpu_seconds();
  record.counts.peak_memory_bytes = os::peak_memory_bytes();
  return record;
}

sim::Budget select_replay_budget(const SearchOptions& options, const AnalysisContext& context) {
  return context.communicator ? sim::Budget{} : options.budget;
}

}  // namespace slotlab
