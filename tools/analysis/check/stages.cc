// StageRunner::run() has the sequence of the stages. The functions after it run one stage each.
//   goal                an added `sometimes` property, such as "the procedure is done"
//   probe               one added client command, whose write or read may show damage
//   default properties  those of a scenario without a `check` key; the others are "named"
//   decided             no further run can change the verdict or the severity of a property
#include "tools/analysis/check/stages.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/properties/names.h"
#include "models/scenario/default_checks.h"
#include "sim/os/memory.h"
#include "tools/analysis/check/classifier.h"
#include "tools/analysis/check/client_probes.h"
#include "tools/analysis/check/initial_orders.h"
#include "tools/analysis/check/procedure_goals.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/stage_results.h"

namespace slotlab {
namespace {

// Budgets count states and work (about one transition) instead of time, so that results are equal
// on every machine. An explicit state limit replaces kBudgetStates.
constexpr std::uint64_t kBudgetStates = 1'400'000, kWorkPerBudgetState = 10;
// The levels up to kMinDelays may take this multiple of the budget, since a verdict needs them.
constexpr std::uint64_t kMinLevelsFactor = 3;
// The state limit of an exhaustive search that is unlikely to finish.
constexpr std::uint64_t kTrialStates = 200'000;
// If the first levels take more work than this per order, the exhaustive search is not tried.
constexpr std::uint64_t kMaxLevelWorkForTrial = 100'000, kMaxLevelWorkForTrialWithFailover = 5'000;
// A level typically takes this multiple of the work of the one before.
constexpr std::uint64_t kLevelGrowth = 25, kLevelGrowthWithFailover = 100;
// The walks get at most this multiple of the work of the levels, so that small scenarios end soon.
constexpr std::uint64_t kWalkWorkPerLevelWork = 100;
constexpr std::uint64_t kMinWalkWorkWithFailover = 2'000'000;  // per order
// A complete exhaustive search is followed by levels and walks that look for a more severe
// violation. Their work is proportional to the size of that search, within these limits.
constexpr std::uint64_t kMinFollowUpWork = 20'000, kMaxFollowUpWork = 2'000'000;
// The search for a procedure that waits in vain, beyond the minimum level without faults.
constexpr std::uint64_t kMaxWaitWork = 200'000;
// The probes with faults get this fraction of the work so far, and at least the minimum.
constexpr std::uint64_t kProbeWorkDivisor = 5, kMinProbeWork = 400'000;
// The work of each probe without faults, if it has a delay or runs beside other clients.
constexpr std::uint64_t kFaultFreeProbeWork = 100'000;
// The highest level that is searched unless the user asks for more.
constexpr std::uint32_t kMaxDefaultDelays = 2;

// Whether the scenario has automatic failover on five or more nodes. A promotion then takes more
// events than the exhaustive search can reach.
bool has_deep_failover(const scenario::Scenario& scenario) {
  constexpr std::size_t kMinNodes = 5;
  return scenario::has_failure_detection(scenario) && scenario.nodes.size() >= kMinNodes;
}

// Whether a step can be repeated or put off without limit, although every node is up.
bool can_wait_forever(const scenario::Scenario& scenario) {
  return std::ranges::any_of(scenario.operators, [](const scenario::OperatorSpec& op) {
    return op.wait_for || std::ranges::any_of(op.steps, [](const oper::Step& step) {
             return step.wait_for || step.error_policy.max_retries == 0;  // 0 means unlimited
           });
  });
}

enum class KeptFaults : std::uint8_t { none, recovering };

// Returns the scenario with operators that neither idle nor abort, and at most the faults that end.
// It checks that `goal` is eventually reached and, without faults, that some run finishes.
CheckTarget make_recovering_target(const CheckTarget& original, const char* goal, KeptFaults kept) {
  scenario::Scenario recovering = *original.scenario;
  std::erase_if(recovering.faults, [&](const scenario::FaultSpec& fault) {
    return kept == KeptFaults::none || !fault.recovers || fault.kind == sim::FaultKind::abort;
  });
  for (scenario::OperatorSpec& op : recovering.operators) {
    op.fair = true;
    op.may_abort = false;
  }
  recovering.checks.clear();
  scenario::add_check(recovering, sim::Modality::eventually_always, goal);
  if (kept == KeptFaults::none)
    scenario::add_check(recovering, sim::Modality::sometimes, properties::kProcedureDone);
  CheckTarget target = make_target(recovering, original.dialect);
  prune_bystanders(target);
  return target;
}

class StageRunner {
 public:
  StageRunner(const CheckTarget& target, const SearchOptions& options,
              const AnalysisContext& context)
      : target_(target),
        options_(options),
        context_(context),
        exhaustive_options_(make_exhaustive_options(target, options, context)),
        has_default_checks_(has_default_checks(target)),
        has_failover_(has_deep_failover(*target.scenario)),
        orders_(target),
        budget_(kWorkPerBudgetState *
                std::min<std::uint64_t>(options.max_states.value_or(kBudgetStates), UINT32_MAX)) {
    result_.max_delays = options.max_delays ? options.max_delays : target.scenario->max_delays;
    for (const sim::Property& property : orders_.target(0)->properties) {
      sim::PropertyResult& worst = evidence_.emplace_back().worst;
      worst.name = property.name;
      worst.modality = property.modality;
      evidence_.back().prefers_fewer_faults =
          property.modality == sim::Modality::always ||
          std::ranges::all_of(target.scenario->operators, &scenario::OperatorSpec::fair);
    }
  }

  CheckResult run() {
    if (result_.max_delays) {
      search_levels(*result_.max_delays, UINT64_MAX);
    } else if (target_.search == SearchKind::full) {
      try_exhaustive_search(UINT64_MAX);
      if (!exhaustive_.complete || !has_default_checks_) return finish();
      search_levels(kMinDelays, UINT64_MAX);  // Looks for a more severe violation.
    } else if (has_default_checks_ && !options_.needs_graph) {  // --explain needs the state graph
      search_default_properties();
    } else {
      search_named_properties();
    }
    simplify_failures();
    if (std::optional<CheckResult> failure = search_probes()) return std::move(*failure);
    return finish();
  }

 private:
  // The first permanent violation ends the search, so the simplest runs come first.
  void search_default_properties() {
    search_levels(kMinDelays, kMinLevelsFactor * budget_);
    const auto max_work = has_failover_ ? kMaxLevelWorkForTrialWithFailover : kMaxLevelWorkForTrial;
    const bool is_small = work_ / orders_.size() <= max_work;
    if (!can_continue()) return;
    if (options_.max_states && !has_failover_) {
      try_exhaustive_search(UINT64_MAX);  // up to the user's limit
    } else if (options_.max_states || is_small) {
      try_exhaustive_search(kTrialStates);
    }
    spend_remaining_budget();
  }

  // Each property needs its own verdict, so the search that can prove one comes first.
  void search_named_properties() {
    try_exhaustive_search(has_failover_ ? kTrialStates : kBudgetStates);
    search_levels(kMinDelays, kMinLevelsFactor * budget_);
    spend_remaining_budget();
    if (can_continue() && !has_failover_) search_exhaustively(exhaustive_options_.max_states);
  }

  std::span<const PropertyEvidence> checked() const {  // without the procedure's goals
    return std::span(evidence_).first(target_.properties.size());
  }
  std::span<const PropertyEvidence> goals() const {  // see procedure_goals.h
    return std::span(evidence_).subspan(target_.properties.size());
  }
  bool has_failed() const {
    return std::ranges::any_of(checked(), [](const PropertyEvidence& each) {
      return each.worst.severity == sim::Severity::permanent;
    });
  }
  bool is_decided() const {
    if (has_default_checks_ && has_failed()) return true;
    return std::ranges::all_of(checked(), &PropertyEvidence::is_decided);
  }
  bool can_continue() const { return !cancelled_by_ && !is_decided(); }
  std::uint32_t count_complete_levels() const {
    return static_cast<std::uint32_t>(summary_.level_states.size());
  }
  std::uint64_t find_work_left(std::uint64_t limit) const { return limit - std::min(limit, work_); }

  // Continues beyond `max_states` if the search has expanded most of the states that it has found.
  void try_exhaustive_search(std::uint64_t max_states) {
    search_exhaustively(std::min(max_states, exhaustive_options_.max_states));
    const bool is_wanted = can_continue() || (options_.needs_graph && !cancelled_by_);
    if (is_wanted && is_converging_) {
      const bool is_limited = has_default_checks_ && !options_.max_states;
      search_exhaustively(is_limited ? kBudgetStates : exhaustive_options_.max_states);
    }
    if (!exhaustive_.complete) return;
    budget_ = work_ + std::clamp(exhaustive_.transitions / 2, kMinFollowUpWork, kMaxFollowUpWork);
    if (has_default_checks_ && can_continue()) prove_recovery();
  }

  // `max_states` is per order. The stage ends at the first order that exceeds it.
  void search_exhaustively(std::uint64_t max_states) {
    if (exhaustive_.complete || max_states <= exhaustive_limit_) return;
    exhaustive_limit_ = max_states;
    exhaustive_ = {};
    std::vector<std::optional<sim::PropertyResult>> verdicts(evidence_.size());
    for (std::size_t order = 0; order < orders_.size(); ++order) {
      const sim::ExploreResult found = explore_order(order, max_states);
      add_statistics(exhaustive_, found);
      exhaustive_.complete = false;  // until the last order is done
      is_converging_ =
          found.stopped_by == sim::StopCause::states && found.frontier_size < found.states / 3;
      if (!found.complete) {
        limited_by_ = *found.stopped_by;
        return;
      }
      for (std::size_t p = 0; p < verdicts.size(); ++p) {
        const bool is_inconclusive = found.properties[p].verdict == sim::Verdict::inconclusive;
        if (!verdicts[p] || is_inconclusive) verdicts[p] = found.properties[p];
      }
    }
    if (orders_.is_truncated()) return;  // There were too many orders to search them all.
    exhaustive_.complete = true;
    for (std::size_t p = 0; p < verdicts.size(); ++p) evidence_[p].exhaustive = verdicts[p];
  }

  sim::ExploreResult explore_order(std::size_t order, std::uint64_t max_states) {
    const CheckTarget& searched = orders_.target(order)->searched();
    ExhaustiveSearch request{.options = exhaustive_options_, .requires_coverage = false};
    request.options.max_states = max_states;
    CheckResult found = search(searched, request);
    std::vector<std::size_t> indices;
    for (sim::PropertyResult& property : found.search.properties) {
      indices.push_back(indices.size());
      if (!property.run || property.verdict != sim::Verdict::violated) continue;
      property.severity = Classifier(searched).evaluate(indices.back(), *property.run).severity;
    }
    record(order, found, indices, count_complete_levels());
    if (has_default_checks_) work_ += found.search.transitions;
    // Only --explain reads the space again. A new one frees its memory, and has not yet learned
    // which messages are inert, so that a repeated search equals a single one.
    if (!found.search.complete || !options_.needs_graph) reset_space(searched);
    return std::move(found.search);
  }

  // The exhaustive search has one run for each violated invariant, and others may be more severe.
  // But none is if every invariant is eventually true forever, and no failover can be undone.
  void prove_recovery() {
    if (target_.scenario->has_replicas()) return;  // A failover could be undone.
    scenario::Scenario relaxed = *target_.scenario;
    relaxed.checks.clear();
    for (const PropertyEvidence& each : checked()) {
      if (each.is_decided()) continue;
      if (each.worst.severity != sim::Severity::transient) return;
      scenario::add_check(relaxed, sim::Modality::eventually_always, each.worst.name);
    }
    CheckTarget target = make_target(relaxed, target_.dialect);
    if (target_.reduced) prune_bystanders(target);
    StageRunner proof(target, options_, context_);
    proof.search_exhaustively(exhaustive_limit_);
    cancelled_by_ = proof.cancelled_by_;
    const auto holds = [](const PropertyEvidence& each) {
      return !each.worst.run && each.is_decided();
    };
    result_.always_recovers = std::ranges::all_of(proof.checked(), holds);
  }

  // Returns a request for the undecided properties, with neither a level nor walks selected.
  BoundedSearch make_request() const {
    BoundedSearch request{.options = {.max_faults = max_faults_,
                                      .max_depth = exhaustive_options_.max_depth,
                                      .shrinks_counterexamples = false,  // check_target() does
                                      .threads = exhaustive_options_.threads,
                                      .budget = options_.budget,
                                      .communicator = context_.communicator},
                          .requires_coverage = false};
    if (has_default_checks_) request.options.stop_at = sim::Severity::permanent;
    for (std::size_t p = 0; p < evidence_.size(); ++p) {
      if (!evidence_[p].is_decided()) request.properties.push_back(p);
    }
    return request;
  }

  // Records a search of one order. found.search.properties[i] is the property `indices[i]`.
  void record(std::size_t order, const CheckResult& found, const std::vector<std::size_t>& indices,
              std::uint32_t delays) {
    orders_.add_id_orders(order, context_.communicator);  // Reverses the IDs that were compared.
    for (std::size_t i = 0; i < indices.size(); ++i) {
      PropertyEvidence& evidence = evidence_[indices[i]];
      const sim::PropertyResult& property = found.search.properties[i];
      if (property.run) evidence.add_run(property, order, delays);
      if (evidence.gap.empty()) evidence.gap = found.gaps[i];
    }
    result_.coverage.add(found.coverage);
    result_.unhonoured = found.unhonoured;
    omission_ = std::max(omission_, found.search.omission);  // keeps a non-empty text
    if (bounds_.empty()) bounds_ = found.search.bounds;
    for (std::size_t i = 0; i < found.search.bounds.size() && !exhaustive_.complete; ++i) {
      if (found.search.bounds[i].hit) bounds_.at(i).hit = true;
    }
    const std::optional<sim::StopCause> cause = found.search.stopped_by;
    if (cause == sim::StopCause::interrupt || cause == sim::StopCause::time ||
        cause == sim::StopCause::memory) {
      cancelled_by_ = cause;
    }
  }

  CheckResult search_order(std::size_t order, BoundedSearch request, std::uint32_t delays) {
    announce_violations();
    request.options.progress = [&](const std::string& text) {
      context_.on_progress(fmt::format("order {} of {}, {}", order + 1, orders_.size(), text));
    };
    CheckResult found = search(orders_.target(order)->searched(), request);
    work_ += found.bounded->work;
    summary_.walks += found.bounded->walks;
    record(order, found, request.properties, delays);
    return found;
  }

  // Searches the levels up to `last` that are not yet complete, until work_ reaches `max_work`.
  void search_levels(std::uint32_t last, std::uint64_t max_work) {
    while (count_complete_levels() <= last && can_continue()) {
      if (!search_next_level(max_work)) return;
    }
  }

  // Returns whether the level is complete in every order.
  bool search_next_level(std::uint64_t max_work) {
    const std::uint32_t level = count_complete_levels();
    const std::uint64_t work_before = work_;
    std::vector<std::optional<sim::PropertyResult>> verdicts(evidence_.size());
    levels_ = {};
    has_bounded_search_ = true;
    for (std::size_t order = 0; order < orders_.size(); ++order) {
      if (!can_continue()) return false;
      BoundedSearch request = make_request();
      request.options.max_delays = level;
      if (result_.max_delays || options_.max_states)
        request.options.max_states = exhaustive_options_.max_states;
      // An order that exceeds twice its share shows that the level is too large.
      request.options.max_level_work =
          find_work_left(max_work) / ((orders_.size() - order + 1) / 2);
      const sim::ExploreResult found = search_order(order, request, level).search;
      add_statistics(levels_, found);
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
    for (std::size_t p = 0; p < verdicts.size(); ++p) evidence_[p].level = verdicts[p];
    summary_.level_states.push_back(levels_.states);
    last_level_work_ = work_ - work_before;
    return true;
  }

  // Searches a further level if it is likely to take at most half of the rest, and then walks.
  void spend_remaining_budget() {
    const std::uint64_t half = find_work_left(budget_) / 2;
    const std::uint64_t growth = has_failover_ ? kLevelGrowthWithFailover : kLevelGrowth;
    if (count_complete_levels() > kMinDelays && growth * last_level_work_ <= half) {
      search_levels(kMaxDefaultDelays, work_ + half);
    }
    const std::uint64_t available = std::max(find_work_left(budget_), budget_ / 2);
    walk(work_ + std::min(available, kWalkWorkPerLevelWork * work_));
  }

  // Runs guided walks until work_ reaches `max_work`.
  void walk(std::uint64_t max_work) {
    // Walks build on earlier ones, so they need much work in one order. If work is scarce, they
    // keep to the orders of epochs, which come first.
    const std::uint64_t affordable = (max_work - work_) / kMinWalkWorkWithFailover;
    const std::uint64_t count = std::clamp<std::uint64_t>(has_failover_ ? affordable : UINT64_MAX,
                                                          epoch_orders_, orders_.size());
    for (std::size_t order = 0; order < count && can_continue() && work_ < max_work; ++order) {
      BoundedSearch request = make_request();
      request.options.max_level_work = 0;  // no levels, only walks
      request.options.max_total_work =
          std::max(find_work_left(max_work) / (count - order), kMinFollowUpWork);
      request.options.seed = budget_ + order;  // A greater budget does not repeat the same walks.
      search_order(order, request, count_complete_levels());
    }
  }

  // Tries to replace each of the most severe counterexamples with a simpler one.
  void simplify_failures() {
    std::optional<sim::Severity> greatest;
    for (const PropertyEvidence& each : checked())
      greatest = std::max(greatest, each.worst.severity);
    if (!greatest || (has_default_checks_ && greatest != sim::Severity::permanent)) return;
    const std::uint64_t max_work = work_ + std::max(budget_ / 6, kMinFollowUpWork);
    for (std::size_t p = 0; p < checked().size() && !cancelled_by_; ++p) {
      if (evidence_[p].worst.severity == greatest) simplify_failure(p, max_work);
    }
  }

  // Looks for an equally severe run with fewer faults, or else for the number of delays.
  void simplify_failure(std::size_t property, std::uint64_t max_work) {
    const PropertyEvidence& known = evidence_[property];
    BoundedSearch request = make_request();
    // With the default properties, a simpler failure of any other one will do as well.
    if (!has_default_checks_) request.properties.clear();
    request.properties.push_back(property);
    request.options.stop_at = known.worst.severity;
    const std::uint32_t faults = count_faults(*known.worst.run);
    for (std::uint32_t fewer = 0; known.prefers_fewer_faults && fewer < faults; ++fewer) {
      request.options.max_faults = fewer;
      const std::uint32_t last = std::min(result_.max_delays.value_or(kMinDelays), kMinDelays);
      for (std::uint32_t level = known.delays; level <= last; ++level) {
        for (std::size_t order = 0; order < orders_.size(); ++order) {
          if (!rule_out_level(order, level, request, max_work)) return;
        }
      }
    }
    request.options.max_faults = faults;
    // A level starts by repeating the lower ones, and is of no use if they take most of its work.
    const bool is_next_level = known.delays > kMinDelays && known.delays == count_complete_levels();
    if (is_next_level && 2 * last_level_work_ / orders_.size() > find_work_left(max_work)) return;
    for (std::uint32_t level = known.delays; level <= kMaxDefaultDelays; ++level) {
      if (known.has_exact_delays || !rule_out_level(known.order, level, request, max_work)) return;
    }
  }

  // Searches the level. Returns true if it is complete and has no run as severe as `stop_at`.
  bool rule_out_level(std::size_t order, std::uint32_t level, BoundedSearch request,
                      std::uint64_t max_work) {
    request.options.max_delays = level;
    request.options.max_level_work = find_work_left(max_work);
    const sim::ExploreResult found = search_order(order, request, level).search;
    const auto stops = [&](const auto& each) { return each.severity >= request.options.stop_at; };
    return found.stopped_by == sim::StopCause::delays &&
           std::ranges::none_of(found.properties, stops);
  }

  // Returns a permanent failure that one client command adds to the scenario.
  std::optional<CheckResult> search_probes() {
    if (!has_default_checks_ || has_failed()) return std::nullopt;
    const ClientProbes probes = list_client_probes(*target_.scenario);
    const std::uint32_t delays = std::min(result_.max_delays.value_or(kMinDelays), kMinDelays);
    // Stated clients multiply the runs of a probe, and have been searched with the faults.
    const bool has_clients = !target_.scenario->clients.sessions.empty();
    // A DEL is undone by the copy that a MIGRATE leaves when it times out. The report assumes that
    // none does, but under `handover` a delayed replica is enough; see "Costs" in docs/handover.md.
    const bool may_time_out = target_.scenario->servers.max_migrate_timeouts > 0;
    for (std::uint32_t level = 0; level <= delays; ++level) {
      const std::uint64_t max_work = level == 0 && !has_clients ? budget_ : kFaultFreeProbeWork;
      for (const client::Args& command : probes.all) {
        if (level > 0 && command.front() == "DEL" && !may_time_out) continue;
        if (auto failure = search_probe(command, /*faults=*/0, level, max_work)) return failure;
      }
    }
    if (has_clients) return std::nullopt;
    const std::uint64_t work = std::max(work_ / kProbeWorkDivisor, delays * kMinProbeWork);
    for (const client::Args& command : probes.moving_writes) {
      const std::uint64_t share = work / probes.moving_writes.size();
      if (auto failure = search_probe(command, UINT32_MAX, delays, share)) return failure;
    }
    const char* const sample = "no clients, except for single commands in a sample of the runs";
    result_.assumptions.push_back({"no-clients", probes.all.empty() ? "no clients exist" : sample});
    return std::nullopt;
  }

  // The properties stay those of target_, since no-lost-writes also judges the client's reply.
  // But no-key-loss would report the key that a DEL removes, so it is replaced then.
  std::optional<CheckResult> search_probe(const client::Args& command, std::uint32_t faults,
                                          std::uint32_t delays, std::uint64_t max_work) {
    if (cancelled_by_) return std::nullopt;
    scenario::Scenario probed = *target_.scenario;
    add_client(probed, {command}, /*max_attempts=*/2);  // enough for one redirection
    for (scenario::CheckSpec& check : probed.checks) {
      std::string& name = check.property.value;
      if (command.front() == "DEL" && name == properties::kNoKeyLoss)
        name = properties::kLinearizable;
    }
    CheckTarget target = make_target(probed, target_.dialect);
    if (target_.reduced) prune_bystanders(target);
    target.has_bystanders = target_.has_bystanders;
    StageRunner runner(target, options_, context_);
    runner.has_default_checks_ = runner.is_silent_ = true;
    runner.max_faults_ = faults;
    runner.search_levels(delays, max_work);
    cancelled_by_ = runner.cancelled_by_;
    if (!runner.has_failed()) return std::nullopt;
    runner.result_.coverage.add(result_.coverage);  // It may have injected no fault itself.
    return runner.finish();
  }

  // A named property does not end the search, so the user learns of its violation at once.
  void announce_violations() {
    if (is_silent_ || result_.max_delays || exhaustive_.complete || is_decided()) return;
    announced_.resize(evidence_.size());
    for (std::size_t p = 0; p < evidence_.size(); ++p) {
      if (evidence_[p].worst.severity <= announced_[p]) continue;
      announced_[p] = evidence_[p].worst.severity;
      context_.on_violation(evidence_[p].worst);
    }
  }

  std::optional<ProcedureStop> describe_stop_of(const PropertyEvidence& evidence) {
    if (!evidence.worst.run) return std::nullopt;
    ProcedureStop stop =
        describe_stop(orders_.target(evidence.order)->searched(), *evidence.worst.run);
    stop.needs_delay = evidence.delays > 0;
    return stop;
  }

  // Looks for a run in which an operator ends early or waits in vain, although all nodes recover.
  std::optional<ProcedureStop> find_unfinished_run() {
    const CheckTarget target =
        make_recovering_target(target_, properties::kProcedureDone, KeptFaults::recovering);
    StageRunner runner(target, options_, context_);
    runner.is_silent_ = true;
    runner.budget_ = kMaxWaitWork;
    runner.search_levels(result_.max_delays.value_or(kMaxDefaultDelays), kMaxWaitWork);
    runner.simplify_failures();
    cancelled_by_ = runner.cancelled_by_;
    return runner.describe_stop_of(runner.evidence_.front());
  }

  // Looks for a run without faults in which an operator waits forever.
  std::optional<ProcedureStop> find_endless_wait() {
    const CheckTarget target =
        make_recovering_target(target_, properties::kProcedureTerminates, KeptFaults::none);
    StageRunner runner(target, options_, context_);
    runner.is_silent_ = true;
    runner.search_levels(result_.max_delays.value_or(kMinDelays), UINT64_MAX);
    runner.search_levels(result_.max_delays.value_or(kMaxDefaultDelays), kMaxWaitWork);
    cancelled_by_ = runner.cancelled_by_;
    std::optional<ProcedureStop> stop = runner.describe_stop_of(runner.evidence_.front());
    // An operator that finishes in no run without a fault is meant to wait for one.
    const bool can_finish = runner.evidence_.back().worst.run.has_value();
    if (!stop || !stop->reply.empty() || !can_finish) return std::nullopt;
    stop->is_endless = true;
    return stop;
  }

  // Prefers an endless wait, then an error in a run without faults and delays, then any other stop.
  // A "stop" is a run in which an operator gets no further, not the end of a search.
  std::optional<ProcedureStop> find_stop() {
    if (goals().empty()) return std::nullopt;
    const bool has_verdict = exhaustive_.complete || describe_shortfall().empty();
    if (has_verdict && !has_failed() && can_wait_forever(*target_.scenario)) {
      if (const auto endless = find_endless_wait()) return endless;
    }
    std::optional<ProcedureStop> stop = describe_stop_of(goals()[kRefusedGoal]);
    const bool is_on_default_schedule = stop && !stop->needs_fault && !stop->needs_delay;
    if (!is_on_default_schedule && !has_failed() && !cancelled_by_) {
      const auto unfinished = find_unfinished_run();
      if (unfinished && (!stop || !unfinished->needs_fault)) stop = unfinished;
    }
    if (stop) stop->is_certain = !goals()[kDoneGoal].worst.run && count_complete_levels() > 0;
    return stop;
  }

  // Returns why the absence of damage does not show that the procedure works, or "".
  std::string describe_procedure_gap() const {
    if (goals().empty() || has_failed()) return {};
    if (cancelled_by_) return describe_shortfall();
    if (result_.stop && result_.stop->is_endless)
      return "a run that never ends cannot be judged; limit the step's 'retries'";
    for (const PropertyEvidence& effect : goals().subspan(kFirstEffectGoal)) {
      // The name of such a goal is the report: "step 2 (CLUSTER MEET D) joins the nodes in no run".
      if (!effect.worst.run && goals()[kDoneGoal].worst.run) return effect.worst.name;
    }
    return describe_untracked_write(*target_.scenario);
  }

  // Returns why less than the minimum was searched, or "".
  std::string describe_shortfall() const {
    if (cancelled_by_) return "the search stopped early";
    if (count_complete_levels() > result_.max_delays.value_or(kMinDelays)) return {};
    return fmt::format("level {} is incomplete", count_complete_levels());
  }

  // Reports the counts of one stage, and why the search ended. A later cause overrides an earlier.
  void set_statistics() {
    const bool shows_levels =
        !exhaustive_.complete && (count_complete_levels() > 0 || exhaustive_limit_ == 0);
    sim::ExploreResult& search = result_.search = shows_levels ? levels_ : exhaustive_;
    search.properties.clear();
    search.bounds = bounds_;
    search.omission = omission_;
    search.seconds = stopwatch_.seconds();
    search.cpu_seconds = stopwatch_.cpu_seconds();
    search.peak_memory_bytes = os::peak_memory_bytes();
    search.stopped_by = cancelled_by_.value_or(limited_by_);
    if (is_decided() && target_.search != SearchKind::full)
      search.stopped_by = sim::StopCause::decided;
    if (describe_shortfall().empty()) search.stopped_by = sim::StopCause::delays;
    if (search.complete) search.stopped_by.reset();
    summary_.work = work_;
    if (has_bounded_search_) result_.bounded = summary_;
  }

  CheckResult finish() {
    result_.stop = find_stop();
    set_statistics();
    const std::string shortfall = describe_shortfall();
    for (std::size_t p = 0; p < checked().size(); ++p) {
      PropertyEvidence& evidence = evidence_[p];
      if (!result_.unchecked().empty()) evidence.gap = result_.unchecked();
      result_.search.properties.push_back(decide_property(evidence, shortfall));
      result_.gaps.push_back(evidence.gap.empty() ? shortfall : evidence.gap);
      const auto& run = evidence.worst.run;
      result_.origins.push_back({orders_.target(evidence.order),
                                 run ? orders_.describe(evidence.order, *run) : "", evidence.delays,
                                 evidence.has_exact_delays});
    }
    result_.varies_epochs = orders_.varies_epochs();
    result_.varies_ids = orders_.varies_ids();
    require_coverage(target_.searched(), result_);
    if (const std::string gap = describe_procedure_gap(); !gap.empty())
      mark_inconclusive(gap, result_);
    return std::move(result_);
  }

  const CheckTarget& target_;
  const SearchOptions& options_;
  const AnalysisContext& context_;
  const sim::ExploreOptions exhaustive_options_;
  bool has_default_checks_;
  const bool has_failover_;               // see has_deep_failover()
  bool is_silent_ = has_default_checks_;  // Violations are not announced during the search.
  const os::Stopwatch stopwatch_;
  InitialOrders orders_;
  const std::size_t epoch_orders_ = orders_.size();  // before any search has added orders of IDs
  std::uint64_t budget_;                             // of work
  std::uint64_t work_ = 0, last_level_work_ = 0;
  std::uint32_t max_faults_ = UINT32_MAX;  // per run of a level

  std::vector<PropertyEvidence> evidence_;  // The target's properties, then the procedure's goals.
  std::vector<std::optional<sim::Severity>> announced_;  // by property
  sim::ExploreResult exhaustive_, levels_;  // The statistics of the last stage of each kind.
  std::uint64_t exhaustive_limit_ = 0;      // The state limit of the last exhaustive search.
  bool is_converging_ = false;              // It would probably have finished with a higher one.
  bool has_bounded_search_ = false;
  sim::BoundedSummary summary_;
  std::vector<sim::Bound> bounds_;  // Limits such as "1 crash of B", and whether a run hit them.
  std::string omission_;  // A server rule that a run has needed, but that the model lacks.
  sim::StopCause limited_by_ = sim::StopCause::states;  // Why the last incomplete stage ended.
  std::optional<sim::StopCause> cancelled_by_;          // Ends all stages.
  CheckResult result_;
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
