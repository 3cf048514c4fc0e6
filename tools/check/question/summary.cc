#include "tools/check/question/summary.h"

#include <fmt/format.h>

#include "models/scenario/budgets.h"
#include "models/scenario/involvement.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/run_verdicts.h"
#include "tools/check/counterexample/step_coverage.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/explanation/run_summary.h"
#include "tools/check/question/procedure_stop.h"

namespace slotlab {
namespace {

constexpr const char* kEndedAtFailure = "another property fails";

SearchResult make_undecided_result(const CheckTarget& target, const std::string& reason) {
  SearchResult result;
  for (std::size_t i = 0; i < target.space->property_count(); ++i) {
    result.gaps.push_back(reason);
    result.search.properties.push_back({.name = target.space->property_name(i),
                                        .modality = target.space->property_modality(i),
                                        .verdict = sim::Verdict::inconclusive,
                                        .explanation = reason});
  }
  result.timelines.resize(result.gaps.size());
  result.violations.resize(result.gaps.size());
  return result;
}

// Whether the search has shown that the verdicts do not depend on `assumption`: it has tried all
// orders of the epochs or IDs, or no run has reached a limit such as "at most 2 elections".
bool is_needless_assumption(const scenario::Assumption& assumption, const SearchResult& result) {
  if (assumption.name == "initial-order") return result.varies_epochs;
  if (assumption.name == "node-ids") return result.varies_ids;
  return std::ranges::any_of(result.search.bounds, [&](const sim::Bound& bound) {
    const std::optional<scenario::Assumption> limit = scenario::describe_budget(bound.budget);
    return limit && limit->name == assumption.name && !bound.hit;
  });
}

// Returns the scenario's assumptions that still matter, followed by those that the search has made.
std::vector<scenario::Assumption> select_assumptions(const CheckTarget& target,
                                                     const SearchResult& result) {
  if (target.is_textbook() || !target.obstacle.empty()) return {};
  std::vector<scenario::Assumption> list = target.assumptions;
  std::erase_if(list, [&](const auto& each) { return is_needless_assumption(each, result); });
  if (target.system->link_count() > 0 && !result.search.bounds.empty()) {
    const sim::Bound& link_capacity = result.search.bounds.back();  // sim::System lists it last.
    if (link_capacity.hit) list.push_back({"link-capacity", "at most " + link_capacity.name});
  }
  if (!result.unreached_step.empty()) list.push_back({"unreached-steps", result.unreached_step});
  const auto is_bounded_non_invariant = [](const sim::PropertyResult& property) {
    return property.verdict == sim::Verdict::bounded && property.modality != sim::Modality::always;
  };
  if (std::ranges::any_of(result.search.properties, is_bounded_non_invariant)) {
    list.push_back(
        {"bounded-liveness", "liveness checked on a sample of the fair continuations of each run"});
  }
  for (const scenario::Assumption& each : list_unvaried_inputs(target)) {
    if (!contains(list, each.name, &scenario::Assumption::name)) list.push_back(each);
  }
  if (takes_new_id(*target.scenario))
    list.push_back({"new-id", "a fixed ID after CLUSTER RESET HARD, which rules out a proof"});
  if (!target.kept_nodes.empty()) list.push_back({"pruned-nodes", target.kept_nodes});
  if (!target.kept_slots.empty())
    list.push_back({"reduced-slots", "the search keeps " + target.kept_slots});
  if (has_default_checks(target) && result.verdict != sim::Verdict::violated) {
    list.push_back(
        {"no-clients", std::string(result.scope.clients == 0 ? "no clients" : "no other clients") +
                           (result.scope.has_added_clients
                                ? ", except for single commands in a sample of the runs"
                                : " exist")});
  }
  return list;
}

// Returns the assumptions without which the same question could fail on real servers, although the
// user may not know of them.
std::vector<std::string> list_conditions_of_proof(const CheckTarget& target) {
  auto list = filter_to_vector(target.assumptions, [](const scenario::Assumption& each) {
    return each.name == scenario::kOneConnection;
  });
  append_range(list, list_unvaried_inputs(target));
  return map_to_vector(list, &scenario::Assumption::text);
}

// Lists the limits that restrict a search besides the bounds of its scenario.
void add_limits(const CheckTarget& target, const SearchOptions& options, SearchResult& result) {
  const auto add = [&](const std::string& name, sim::StopCause reason) {
    result.search.bounds.push_back({.name = name, .hit = result.search.stopped_by == reason});
  };
  if (options.max_depth) add(fmt::format("depth {}", *options.max_depth), sim::StopCause::depth);
  if (options.max_states || result.search.stopped_by == sim::StopCause::states) {
    add(format_count(choose_max_states(target, options), "state"), sim::StopCause::states);
  }
  const sim::Budget& budget = options.budget;
  if (budget.max_memory_bytes != 0)
    add(format_bytes(budget.max_memory_bytes) + " of memory", sim::StopCause::memory);
  if (budget.max_seconds > 0) add(fmt::format("{:g} s", budget.max_seconds), sim::StopCause::time);
}

// Returns a claim without any runs.
Claim describe_cluster(const CheckTarget& target) {
  const scenario::Scenario &whole = target.whole(), &kept = *target.scenario;
  const auto count_masters = [](const scenario::Scenario& scenario) {
    const auto future_replicas = map_joining_replicas(scenario);
    return static_cast<std::size_t>(std::ranges::count_if(
        scenario.master_names(), [&](auto& name) { return !future_replicas.contains(name); }));
  };
  return {count_masters(whole), whole.nodes.size(), count_masters(kept),         kept.nodes.size(),
          target.kept_nodes,    target.kept_slots,  kept.clients.sessions.size()};
}

// Summarizes the jobs on one cluster: the question's, or that with more masters or with a refusal.
// They may have searched both its reduced and its whole scenario.
class ClusterSummarizer {
 public:
  ClusterSummarizer(const Question& question, JobResults results, Variant variant,
                    const KeptRun* failure)
      : question_(question), results_(results), variant_(variant), failure_(failure) {
    variant.is_whole = false;
    main_ = gather_evidence(results, variant);
    variant.is_whole = true;
    SearchEvidence whole = gather_evidence(results, variant);
    variant_.is_whole = has_gone_further(whole);
    if (variant_.is_whole) std::swap(main_, whole);
    for (std::size_t p = 0; p < whole.properties.size(); ++p) {
      if (const auto& kept = whole.properties[p].kept) main_.properties[p].add_run(*kept);
    }
    if (failure) keep_only_failure();
    // An added client changes the properties, but belongs only to the run that needs it.
    variant = variant_;
    variant.added_command.clear();
    target_ = gather_evidence(results, variant).results.at(0)->target;
  }

  SearchSummary summarize() const {
    SearchSummary summary{target_, {}, {}, variant_.has_refusal};
    SearchResult& result = summary.result;
    add_totals(result);
    for (std::size_t p = 0; p < main_.properties.size(); ++p) add_property(p, summary);
    result.stop = find_procedure_stop(main_, gather_termination(), result.coverage);
    if (variant_.added_command.empty()) result.client_error = describe_client_error(main_);
    require_coverage(*target_, result, is_never_done(main_));
    // The default properties ask one question, whose answer needs the samples too.
    const std::string gap =
        find_unfinished() ? describe_unfinished() : describe_procedure_gap(main_, result.stop);
    if (!gap.empty() && has_default_checks(*question_.target) && !has_failure())
      mark_inconclusive(gap, result);
    tolerate_mild_violations(summary);
    add_scope(summary);
    return summary;
  }

 private:
  // Whether the report is about the whole scenario, and not about the reduced one.
  bool has_gone_further(const SearchEvidence& whole) const {
    if (failure_) return variant_.is_whole;
    for (std::size_t p = 0; p < whole.properties.size(); ++p) {
      if (whole.properties[p].kept && !main_.properties[p].kept) return true;
    }
    return whole.exhaustive != nullptr;
  }

  // A check of the default properties reports one failure, and only lists the others.
  void keep_only_failure() {
    for (std::size_t p = 0; p < main_.properties.size(); ++p) {
      PropertyEvidence& property = main_.properties[p];
      if (property.severity() == sim::Severity::permanent && p != failure_->property) {
        property = {property.name, property.modality};
        property.gap = "violated in another run";
      }
    }
    main_.properties[failure_->property].kept = *failure_;
  }

  SearchEvidence gather_termination() const {
    Variant variant = variant_;
    variant.check = Variant::Check::termination;
    variant.is_whole = false;
    return gather_evidence(results_, variant);
  }

  bool is_own(const JobResult& result) const {
    const Variant& other = result.job.variant;
    return result.job.is_search() && other.has_more_masters == variant_.has_more_masters &&
           other.has_refusal == variant_.has_refusal;
  }

  // Returns the first job that was cancelled, or that is required but incomplete, or else null.
  const JobResult* find_unfinished() const {
    const auto is_cancelled = [&](const JobResult& each) {
      return is_own(each) && each.search.find_cancellation();
    };
    if (const JobResult* cancelled = find_first_if(results_, is_cancelled)) return cancelled;
    return find_first_if(results_, [&](const JobResult& each) {
      const SearchRecord& record = each.search;
      if (!is_own(each) || !each.job.is_required || record.is_complete) return false;
      if (each.job.variant.check == Variant::Check::asked && main_.exhaustive) return false;
      return !record.needs_longer_links && record.counts.stopped_by != sim::StopCause::decided;
    });
  }

  // Returns why less than the minimum was searched, or "".
  std::string describe_unfinished() const {
    if (const JobResult* const unfinished = find_unfinished()) {
      return unfinished->search.find_cancellation()
                 ? "the search stopped early"
                 : fmt::format("level {} is incomplete", unfinished->job.delays);
    }
    return has_ended_at_failure() ? kEndedAtFailure : "";
  }

  bool has_failure() const {
    return has_default_checks(*question_.target) &&
           contains(main_.properties, sim::Severity::permanent, &PropertyEvidence::severity);
  }

  // Whether the known runs have decided the question before the usual levels were complete.
  bool has_ended_at_failure() const {
    const bool is_decided =
        has_failure() || std::ranges::all_of(main_.properties, &PropertyEvidence::is_final);
    return is_decided && !main_.exhaustive && target_->search != SearchKind::full &&
           !main_.has_level(find_requested_delays(question_).value_or(kUsualDelays));
  }

  std::optional<sim::StopCause> find_stop_cause() const {
    if (has_ended_at_failure()) return sim::StopCause::decided;
    if (const JobResult* unfinished = find_unfinished())
      return unfinished->search.counts.stopped_by;
    if (main_.exhaustive) return std::nullopt;
    return main_.has_level(0) ? sim::StopCause::delays : sim::StopCause::decided;
  }

  // The counts are those of one job: if possible, of one that supports the verdicts.
  const JobResult& select_counted_job() const {
    if (main_.exhaustive) return *main_.exhaustive;
    const JobResult* const unfinished = find_unfinished();
    if (contains(main_.results, unfinished) && unfinished->job.engine != Engine::walks)
      return *unfinished;
    if (main_.has_level(0) && !has_ended_at_failure()) return *main_.levels.back();
    const JobResult* const level = main_.find_latest(Engine::level);
    return level ? *level : *main_.results.back();
  }

  void add_totals(SearchResult& result) const {
    sim::ExploreResult& total = result.search = select_counted_job().search.counts;
    total.stopped_by = find_stop_cause();
    total.complete = !total.stopped_by;
    if (total.bounds.empty()) total.bounds = target_->system->bounds();
    total.seconds = total.cpu_seconds = 0;
    for (const JobResult& each : results_) {
      total.seconds += each.search.counts.seconds;
      total.cpu_seconds += each.search.counts.cpu_seconds;
      total.peak_memory_bytes =
          std::max(total.peak_memory_bytes, each.search.counts.peak_memory_bytes);
      if (!each.search.unconfirmed_property.empty())
        result.unconfirmed_property = each.search.unconfirmed_property;
    }
    result.bounded = {.level_states = map_to_vector(
                          main_.levels, [](auto* level) { return level->search.counts.states; })};
    for (const JobResult* each : main_.results) {
      const SearchRecord& record = each->search;
      result.bounded->walks += record.walks;
      result.coverage.add(record.coverage);
      total.omission = std::max(total.omission, record.counts.omission);
      // Once all states are explored, it is settled which bounds are hit.
      for (std::size_t i = 0; !main_.exhaustive && i < record.counts.bounds.size(); ++i)
        total.bounds.at(i).hit |= record.counts.bounds[i].hit;
    }
    if (!main_.exhaustive && !variant_.added_command.empty()) result.bounded->level_states.clear();
    result.ignored_input = describe_unhonoured(*target_);
    result.max_delays = find_requested_delays(question_);
    result.varies_epochs =
        has_open_epochs(*target_->scenario) && select_counted_job().search.orders.covers_epochs;
    result.varies_ids = NodeIdChooser(*target_).has_open_id() && !takes_new_id(*target_->scenario);
  }

  // Whether the job has covered all orders of the config epochs that the scenario does not state.
  bool covers_epochs(const JobResult& result) const {
    const auto is_open = [](const auto& node) { return !node.replica_of && !node.epoch; };
    const scenario::Scenario& whole = target_->whole();
    return result.search.orders.covers_epochs &&
           !(scenario::has_fixed_epochs(whole) && std::ranges::any_of(whole.nodes, is_open));
  }

  bool can_prove() const {
    return main_.exhaustive && target_->is_whole() && covers_epochs(*main_.exhaustive) &&
           !takes_new_id(*target_->scenario) && !has_fixed_key_order();
  }

  bool has_fixed_key_order() const {
    return contains(target_->assumptions, scenario::kKeyOrder, &scenario::Assumption::name);
  }

  // `gap` says why a violation may have been missed, or is empty.
  sim::PropertyResult decide(const PropertyEvidence& property, const std::string& gap) const {
    if (property.kept) return property.kept->found->result;
    if (property.is_proved() && can_prove()) return *property.exhaustive_verdict;
    sim::PropertyResult result{
        .name = property.name, .modality = property.modality, .explanation = gap};
    if (property.is_proved()) {  // With only a part of the scenario, that is no proof.
      const std::string part =
          !target_->is_whole() ? "in the part of the scenario that the search keeps"
          : has_fixed_key_order()
              ? "if the keys of a slot move in the order of their names"
              : "in the orders of config epochs and node IDs that were searched";
      if (is_goal(property)) return withdraw_verdict(result, "not reached " + part);
      result.verdict = sim::Verdict::bounded;
      result.explanation = "no violation " + part;
    } else if (property.bounded_verdict) {  // Its explanation is like "no violation with 0 delays".
      result = *property.bounded_verdict;
      if (!gap.empty() && gap == describe_unfinished())
        return withdraw_verdict(result, result.explanation + ", but " + gap);
    } else if (property.exhaustive_verdict) {
      result = *property.exhaustive_verdict;  // It is inconclusive, and has a reason of its own.
    }
    return gap.empty() ? result : withdraw_verdict(result, gap);
  }

  void add_property(std::size_t p, SearchSummary& summary) const {
    SearchResult& result = summary.result;
    const PropertyEvidence& property = main_.properties[p];
    // If the model lacks a part of the scenario or a server rule, that is a gap in every property.
    std::string gap = result.describe_unmodelled();
    if (gap.empty()) gap = property.gap;
    if (gap.empty()) gap = describe_unfinished();
    // The runs with lasting damage belong to the other properties, if they violate any.
    const bool is_end = p == find_end_property(*target_);
    if (gap.empty() && has_failure() && (is_end || property.kept)) gap = kEndedAtFailure;
    result.search.properties.push_back(decide(property, gap));
    sim::PropertyResult& decided = result.search.properties.back();
    if (is_end && decided.verdict == sim::Verdict::bounded && result.completed_delays())
      decided.explanation = "no permanent violation " + sim::format_delay_bound(*result.bounded);
    if (!property.kept && !result.describe_unmodelled().empty())
      result.search.properties[p] = withdraw_verdict(result.search.properties[p], gap);
    result.gaps.push_back(gap);
    RunOrigin& origin = result.origins.emplace_back();
    if (const std::optional<KeptRun>& kept = property.kept) {
      origin = {
          kept->found->target, kept->found->order, {}, kept->min_delays, kept->has_exact_delays};
    }
  }

  // Gives a property whose violation is too mild to fail the verdict on worse violations alone.
  void tolerate_mild_violations(SearchSummary& summary) const {
    SearchResult& result = summary.result;
    const bool tolerates = question_.search.fail_on || has_default_checks(*question_.target);
    const sim::Severity fail_on = question_.search.fail_on.value_or(sim::Severity::permanent);
    for (std::size_t p = 0; p < main_.properties.size(); ++p) {
      const std::optional<KeptRun>& kept = main_.properties[p].kept;
      if (!kept || !kept->severity()) continue;
      const std::optional<Classification>& end = kept->found->end;
      // A liveness property that comes true once the timers run is not violated. But a timeout only
      // ends a procedure that hangs, and does not let it finish.
      const bool has_come_true = end && end->is_dismissed && end->recovery &&
                                 main_.properties[p].name != properties::kProcedureTerminates &&
                                 main_.properties[p].modality != sim::Modality::always;
      if (!has_come_true && (!tolerates || kept->severity() >= fail_on)) continue;
      summary.tolerated_runs[p] = kept->run();
      const auto rank = [](auto& run) {
        return std::pair(run.outcome.rank(), run.violation.rank());
      };
      if (kept->severity() == sim::Severity::documented &&
          end->outcome.kind() >= OutcomeKind::outage &&
          (!result.documented || rank(*end) > rank(*result.documented))) {
        result.documented = summarize_outcome(*kept->found->target, *end);
        result.documented_run = {p, {.actions = end->actions}};
      }
      sim::PropertyResult& property = result.search.properties[p];
      property = {
          .name = property.name, .modality = property.modality, .explanation = result.gaps[p]};
      if (!result.gaps[p].empty()) continue;
      if (has_proved_recovery()) {
        property.verdict = sim::Verdict::holds;
        property.explanation = "apart from transient violations";
      } else if (has_come_true && !result.completed_delays()) {
        property.verdict = sim::Verdict::bounded;
        property.explanation = "violated only in a run whose damage ends when the timers run";
      } else if (result.completed_delays()) {  // Only a level looks beyond the first violation.
        property.verdict = sim::Verdict::bounded;
        property.explanation = "no permanent violation " + sim::format_delay_bound(*result.bounded);
      }
    }
  }

  // Whether no end has damage, so that each violation of a default property is transient.
  bool has_proved_recovery() const {
    const std::optional<std::size_t> end = find_end_property(*target_);
    return end && main_.properties[*end].is_proved() && can_prove();
  }

  void add_scope(SearchSummary& summary) const {
    const SearchResult& result = summary.result;
    AnswerScope& scope = summary.result.scope;
    static_cast<Claim&>(scope) = describe_cluster(*target_);
    scope.has_faults = std::ranges::any_of(result.search.bounds, [](const sim::Bound& bound) {
      return bound.budget.max_count > 0 && bound.budget.name != scenario::kElectionBudgetName;
    });
    // A job that has a gap has not judged all its runs.
    const auto has_gap = [](const PropertyEvidence& each) { return !each.gap.empty(); };
    if (std::ranges::none_of(main_.properties, has_gap) && result.describe_unmodelled().empty()) {
      scope.delays = result.completed_delays();
      const std::optional<std::size_t> end = find_end_property(*target_);
      if (main_.exhaustive &&
          (end ? main_.properties[*end].is_proved() : summary.tolerated_runs.empty()))
        scope.all_states = main_.exhaustive->search.counts.states;
    }
    const JobResult& claimed = scope.all_states     ? *main_.exhaustive
                               : main_.has_level(0) ? *main_.levels.front()
                                                    : *main_.results.front();
    if (!covers_epochs(claimed)) scope.epoch_orders = claimed.search.orders.epoch_orders;
    scope.is_limited_by_budget = !result.max_delays && scope.delays == 0u &&
                                 result.search.stopped_by == sim::StopCause::delays;
    for (const JobResult& each : results_) {
      if (!is_own(each)) continue;
      scope.has_walks |= each.search.walks > 0;
      scope.has_added_clients |= !each.job.variant.added_command.empty();
    }
  }

  const Question& question_;
  const JobResults results_;
  Variant variant_;  // of `main_`
  const KeptRun* const failure_;
  SearchEvidence main_;
  std::shared_ptr<const CheckTarget> target_;
};

SearchSummary conclude(const Question& question, SearchSummary summary) {
  const CheckTarget& target = *summary.target;
  SearchResult& result = summary.result;
  if (question.goal) result.selected_property = 0;  // The goal is then the only property.
  if (question.property)
    result.selected_property = find_property_index(*target.space, *question.property, "--property");
  draw_conclusions(target, result);
  if (!target.idle_tools.empty() && result.answer != Answer::fail) {
    mark_inconclusive(target.idle_tools.begin()->second, result);
    draw_conclusions(target, result);
  }
  result.assumptions = select_assumptions(target, result);
  if (result.answer == Answer::pass) result.scope.conditions = list_conditions_of_proof(target);
  add_limits(target, question.search, result);
  return summary;
}

SearchSummary summarize_cluster(const Question& question, JobResults results,
                                const Variant& variant, const KeptRun* failure = nullptr) {
  return conclude(question, ClusterSummarizer(question, results, variant, failure).summarize());
}

// For a textbook model, or a scenario that cannot be searched.
SearchSummary summarize_without_orders(const Question& question, JobResults results) {
  const auto target = std::make_shared<const CheckTarget>(*question.target);
  SearchSummary summary{target, make_undecided_result(*target, target->obstacle)};
  SearchResult& result = summary.result;
  if (target->scenario) static_cast<Claim&>(result.scope) = describe_cluster(*target);
  if (target->is_textbook()) {
    result.search = results.front().search.counts;
    if (result.search.complete) result.scope.all_states = result.search.states;
  }
  return conclude(question, std::move(summary));
}

// Adds what the search of a cluster with a refusal or more masters has found, if there was one.
// That cluster becomes the subject of the report if it does worse.
SearchSummary add_open_case(const Question& question, JobResults results, SearchSummary own,
                            const Variant& variant) {
  if (gather_evidence(results, variant).results.empty()) return own;
  SearchSummary other = summarize_cluster(question, results, variant);
  AnswerScope& scope = own.result.scope;
  const std::size_t masters = other.result.scope.masters;
  Answer known = own.result.answer;
  // The refusal itself is an outage, so only what follows from it counts.
  if (variant.has_refusal) known = std::max(known, Answer::documented_outage);
  if (const auto timed = find_estimate(results, /*has_more_masters=*/false);
      timed && timed->count_damaged() > 0)
    known = std::max(known, make_documented_answer(timed->count_outcomes().rbegin()->first));
  if (other.result.answer == Answer::fail ||
      (is_documented(other.result.answer) && other.result.answer > known)) {
    if (variant.has_more_masters) other.result.scope.other_masters = scope.masters;
    return other;
  }
  if (other.result.status != AnalysisStatus::passed) {
    const std::string reason = describe_inconclusive(other.result);
    mark_inconclusive(
        variant.has_refusal
            ? fmt::format("the search with a refused MIGRATE has no result ({})", reason)
            : fmt::format(
                  "the search on {} masters has no result ({}); use --masters {} to accept that",
                  masters, reason, scope.masters),
        own.result);
    draw_conclusions(*own.target, own.result);
  } else if (variant.has_refusal) {
    scope.has_added_refusal = true;
  } else {
    scope.other_masters = masters;
    scope.larger = other.result.scope;
    if (const std::string& kept = other.target->kept_nodes; !kept.empty())
      own.result.assumptions.push_back(
          {"larger-cluster", fmt::format("on {} masters, {}", masters, kept)});
  }
  return own;
}

// Returns the config epochs and node IDs with which `run` starts, as in "config epochs B 1, A 2;
// node IDs A1 < B", or "" if `target` states them all. Lists only the IDs that nodes compare during
// the run, or while the cluster settles after it.
std::string describe_order(const CheckTarget& target, const RunOrigin& origin,
                           const sim::Run& run) {
  const scenario::Scenario& scenario = *origin.target->scenario;
  const auto name = [&](std::size_t node) { return scenario.nodes[node].name.value; };
  std::vector<std::string> epochs, ids, parts;
  for (const std::size_t i : sort_masters(scenario, origin.order.epochs))
    epochs.push_back(fmt::format("{} {}", name(i), origin.order.epochs[i]));
  if (has_open_epochs(*target.scenario)) parts.push_back("config epochs " + join(epochs, ", "));
  if (origin.order.current_epoch)
    parts.push_back(fmt::format("current epoch {}", *origin.order.current_epoch));
  if (origin.order.fixed_pairs.empty()) return join(parts, "; ");
  const CheckTarget fresh = make_ordered_target(*origin.target, origin.order);
  Continuation replay(fresh);
  for (const sim::Action action : run.actions) replay.take(action);
  replay.finish(/*is_fair_only=*/false, [](sim::Action) {});
  for (const IdPair pair : list_compared_ids(fresh, origin.order))
    ids.push_back(name(pair.smaller) + " < " + name(pair.greater));
  if (!ids.empty()) parts.push_back("node IDs " + join(ids, ", "));
  return join(parts, "; ");
}

std::optional<Timeline> make_property_timeline(const CheckTarget& target,
                                               const sim::PropertyResult& property) {
  if (!property.run) return std::nullopt;
  if (target.is_textbook()) return make_timeline(*target.full_space(), *property.run);
  Timeline timeline = make_timeline(target.system, *property.run);
  // A report hides routine events such as gossip, but not the event that violates the property.
  // Events count from 1. A cycle has no such event, hence 0.
  const std::size_t deciding_event = timeline.cycle_start ? 0 : property.depth.value_or(0);
  mark_routine_events(target, deciding_event, timeline);
  return timeline;
}

// The search has ended at the reported failure, or has tolerated a milder one. So a property
// without a counterexample can still be false in the reported run.
void note_other_violations(const CheckTarget& target, SearchResult& result) {
  const std::optional<std::size_t> shown = find_reported_property(result);
  for (std::size_t i = 0; shown && i < target.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    if (property.run || !has_default_checks(target)) continue;
    const RunVerdict verdict = evaluate_property(find_run_target(target, result, *shown), i,
                                                 *result.search.properties[*shown].run);
    if (verdict.violated) {
      property.verdict = sim::Verdict::inconclusive;
      property.explanation = "violated in the reported run too: " + verdict.explanation;
    } else if (property.verdict == sim::Verdict::inconclusive && property.explanation.empty()) {
      property.explanation = kEndedAtFailure;
    }
  }
}

}  // namespace

SearchSummary summarize_search(const Question& question, JobResults results,
                               const KeptRun* failure) {
  const CheckTarget& asked = question.target.value();
  if (asked.is_textbook() || !asked.obstacle.empty())
    return summarize_without_orders(question, results);
  results = select_relevant_results(results);
  const Failures failures = list_failures(question, results);
  if (!failure && !failures.empty()) failure = &select_failure(failures, results);
  SearchSummary summary;
  if (failure) {
    const Variant& variant = failure->result->job.variant;
    summary = summarize_cluster(question, results, variant, question.property ? nullptr : failure);
    if (variant.has_more_masters)
      summary.result.scope.other_masters = asked.whole().master_names().size();
  } else {
    summary = summarize_cluster(question, results, {});
    summary = add_open_case(question, results, std::move(summary), {.has_refusal = true});
    summary = add_open_case(question, results, std::move(summary), {.has_more_masters = true});
  }
  // With --fail-on, an added client can also fail in a milder way.
  for (const JobResult& each : results) {
    if (!question.search.fail_on || summary.result.answer == Answer::fail) break;
    if (each.job.variant.added_command.empty()) continue;
    SearchSummary with_client = summarize_cluster(question, results, each.job.variant);
    if (with_client.result.answer == Answer::fail) summary = std::move(with_client);
  }
  return summary;
}

SearchResult replay_runs(SearchSummary summary, const sim::Budget& budget, bool finds_causes) {
  const CheckTarget& target = *summary.target;
  SearchResult result = summary.result;
  const auto stop = sim::finish_within(budget, [&] {
    for (const auto& [p, run] : summary.tolerated_runs)
      result.tolerated.push_back(
          select_reported_violation(find_run_target(target, result, p), p, run));
    shrink_counterexamples(target, budget.scale_time(kSearchShare), result);
    if (finds_causes) explain_violations(target, budget, result);
    result.timelines.resize(result.search.properties.size());
    for (std::size_t p = 0; p < result.timelines.size(); ++p) {
      const sim::PropertyResult& property = result.search.properties[p];
      result.timelines[p] = make_property_timeline(find_run_target(target, result, p), property);
      if (!property.run || target.is_textbook()) continue;
      sim::run_within(budget, [&] {  // A stopped search can do without this replay.
        result.origins[p].order_text = describe_order(target, result.origins[p], *property.run);
      });
    }
    note_other_violations(target, result);
  });
  if (stop) {
    SearchResult stopped = make_undecided_result(target, format_stop_cause(*stop));
    for (const sim::PropertyResult& each : summary.result.search.properties) {
      if (each.severity == sim::Severity::permanent) stopped.unconfirmed_property = each.name;
    }
    summary.result.search.properties = stopped.search.properties;
    stopped.search = summary.result.search;
    stopped.search.stopped_by = stop;
    stopped.search.complete = false;
    stopped.assumptions = result.assumptions;
    draw_conclusions(target, stopped);
    return stopped;
  }
  const std::optional<std::size_t> shown = find_reported_property(result);
  const auto is_refusal = [](sim::Action action) {
    return action.kind() == sim::ActionKind::fault &&
           action.fault_kind() == sim::FaultKind::out_of_memory;
  };
  result.scope.needs_refusal =
      shown && summary.has_added_refusal &&
      std::ranges::any_of(result.search.properties[*shown].run->actions, is_refusal);
  return result;
}

}  // namespace slotlab
