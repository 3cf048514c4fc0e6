#include "tools/check/question/search_coverage.h"

#include <fmt/format.h>

#include "models/scenario/budgets.h"
#include "models/scenario/involvement.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/step_coverage.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/question/decision_text.h"
#include "tools/check/question/procedure_stop.h"

namespace slotlab {
namespace {

// Whether the search has shown that the verdicts do not depend on `assumption`: it has tried all
// orders of the epochs or IDs, or no run has reached a limit such as "at most 2 elections".
bool is_needless_assumption(const scenario::Assumption& assumption, const Coverage& result) {
  if (assumption.name == "initial-order") return result.varies_epochs;
  if (assumption.name == "node-ids") return result.varies_ids;
  return std::ranges::any_of(result.search.bounds, [&](const sim::Bound& bound) {
    const std::optional<scenario::Assumption> limit = scenario::describe_budget(bound.budget);
    return limit && limit->name == assumption.name && !bound.hit;
  });
}

// Returns the scenario's assumptions that still matter, followed by those that the search has made.
std::vector<scenario::Assumption> select_assumptions(const CheckTarget& target,
                                                     const Coverage& result, bool has_failed) {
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
  if (has_default_checks(target) && !has_failed) {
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
void add_limits(const CheckTarget& target, const SearchOptions& options, Coverage& result) {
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
  // `failures` may be empty. Otherwise `variant` is that of the worst.
  ClusterSummarizer(const Question& question, JobResults results, Variant variant,
                    const Failures& failures)
      : question_(question), results_(results), variant_(variant), failures_(failures) {
    variant.is_whole = false;
    main_ = gather_evidence(results, variant);
    variant.is_whole = true;
    SearchEvidence whole = gather_evidence(results, variant);
    variant_.is_whole = has_gone_further(whole);
    if (variant_.is_whole) std::swap(main_, whole);
    for (const KeptRun& run : whole.list_kept_runs()) {
      keep_worse_run(
          run, run.property == kNoProperty ? main_.worst_end : main_.properties[run.property].kept);
    }
    main_.has_harmless_ends &= !main_.worst_end;
    // An added client changes the properties, but belongs only to the run that needs it.
    variant = variant_;
    variant.added_command.clear();
    target_ = gather_evidence(results, variant).results.at(0)->target;
  }

  CheckResult summarize() const {
    CheckResult summary{.searched = target_};
    Coverage& result = summary.coverage;
    add_totals(result);
    for (std::size_t p = 0; p < main_.properties.size(); ++p) add_property(p, result);
    result.stop = find_procedure_stop(main_, gather_termination(), result.coverage);
    if (variant_.added_command.empty()) result.client_error = describe_client_error(main_);
    require_coverage(*target_, result, is_never_done(main_));
    // The default properties ask one question, whose answer needs the samples too.
    std::string gap =
        find_unfinished()
            ? describe_unfinished()
            : describe_procedure_gap(main_, result.stop,
                                     find_estimate(results_, variant_.has_more_masters).get());
    if (gap.empty() && !main_.has_harmless_ends && !result.completed_delays())
      gap = "the search has judged too few runs";
    if (!gap.empty() && has_default_checks(*question_.target) && !has_failure())
      mark_inconclusive(gap, result);
    for (std::size_t p = 0; p < main_.properties.size(); ++p) move_run(p, summary);
    if (main_.worst_end) add_violating_run(*main_.worst_end, summary);
    result.has_unproved_ends = target_->judges_ends && !has_proved_recovery();
    for (const auto& [kind, failure] : failures_) {
      if (!question_.property) summary.endings.push_back(make_ending(make_example(failure)));
    }
    add_scope(summary);
    return summary;
  }

 private:
  // Whether the report is about the whole scenario, and not about the reduced one.
  bool has_gone_further(const SearchEvidence& whole) const {
    if (!failures_.empty() && !question_.property) return variant_.is_whole;
    for (std::size_t p = 0; p < whole.properties.size(); ++p) {
      if (whole.properties[p].kept && !main_.properties[p].kept) return true;
    }
    return whole.exhaustive != nullptr || (whole.worst_end && !main_.worst_end);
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

  bool has_failure() const { return !failures_.empty(); }

  // Whether the known runs have decided the question before the usual levels were complete.
  bool has_ended_at_failure() const {
    return (has_failure() || main_.is_final()) && !main_.exhaustive &&
           target_->search != SearchKind::full &&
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

  void add_totals(Coverage& result) const {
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
      result.bounded->unsettled_walks += record.unsettled_walks;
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
  sim::PropertyResult find_verdict(const PropertyEvidence& property, const std::string& gap) const {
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
    } else if (question_.search.sample) {
      result.verdict = sim::Verdict::bounded;
      result.explanation = "no violation in a sample";
    }
    return gap.empty() ? result : withdraw_verdict(result, gap);
  }

  void add_property(std::size_t p, Coverage& result) const {
    const PropertyEvidence& property = main_.properties[p];
    // If the model lacks a part of the scenario or a server rule, that is a gap in every property.
    std::string gap = result.describe_unmodelled();
    if (gap.empty()) gap = property.gap;
    if (gap.empty()) gap = describe_unfinished();
    result.search.properties.push_back(find_verdict(property, gap));
    if (!property.kept && !result.describe_unmodelled().empty())
      result.search.properties[p] = withdraw_verdict(result.search.properties[p], gap);
    result.gaps.push_back(gap);
  }

  // Whether the violation is too mild to fail the check.
  bool is_tolerated(const KeptRun& run) const {
    const std::optional<sim::Severity> fail_on = question_.search.fail_on;
    return (fail_on || has_default_checks(*question_.target)) &&
           run.severity() < fail_on.value_or(sim::Severity::permanent);
  }

  // A liveness property that comes true once the timers run is not violated. But a timeout only
  // ends a procedure that hangs, and does not let it finish.
  static bool has_come_true(const KeptRun& run) {
    const auto& [result, order, target, end, prefers_fewer_faults] = *run.found;
    return end && end->is_dismissed && end->recovery && result.modality != sim::Modality::always &&
           result.name != properties::kProcedureTerminates;
  }

  // Adds a run to the endings or the mild runs. Returns whether it is a failure.
  bool add_violating_run(const KeptRun& run, CheckResult& summary) const {
    Example example = make_example(run);
    const bool is_failure = example.finding.is_failure = !has_come_true(run) && !is_tolerated(run);
    const bool is_among_failures =
        has_failure() && !question_.property && run.severity() == sim::Severity::permanent;
    const bool has_damage = run.severity() == sim::Severity::documented &&
                            example.finding.worst_kind() >= OutcomeKind::outage;
    if (!is_failure) summary.mild_runs.push_back(*example.searched);
    if (is_failure ? !is_among_failures : has_damage)
      summary.endings.push_back(make_ending(std::move(example)));
    return is_failure;
  }

  // Moves the run of a property out of its verdict.
  void move_run(std::size_t p, CheckResult& summary) const {
    const std::optional<KeptRun>& kept = main_.properties[p].kept;
    Coverage& result = summary.coverage;
    if (!kept) return;
    if (!kept->severity()) return result.witnesses.push_back(make_example(*kept));
    sim::PropertyResult& property = result.search.properties[p];
    property = {
        .name = property.name, .modality = property.modality, .explanation = result.gaps[p]};
    if (add_violating_run(*kept, summary)) {
      property.explanation = has_failure() ? kEndedAtFailure : kViolatedOnModel;
      return;
    }
    // The property gets the verdict on worse violations.
    if (!result.gaps[p].empty()) return;
    if (has_proved_recovery()) {
      property.verdict = sim::Verdict::holds;
      property.explanation = "apart from transient violations";
    } else if (has_come_true(*kept) && !result.completed_delays()) {
      property.verdict = sim::Verdict::bounded;
      property.explanation = "violated only in a run whose damage ends when the timers run";
    } else if (question_.search.sample) {
      property.verdict = sim::Verdict::bounded;
    } else if (result.completed_delays()) {  // Only a level looks beyond the first violation.
      property.verdict = sim::Verdict::bounded;
      property.explanation = "no permanent violation " + sim::format_delay_bound(*result.bounded);
    }
  }

  // Whether no end has damage, so that each violation of a default property is transient.
  bool has_proved_recovery() const {
    return target_->judges_ends && main_.has_harmless_ends && can_prove();
  }

  void add_scope(CheckResult& summary) const {
    const Coverage& result = summary.coverage;
    AnswerScope& scope = summary.coverage.scope;
    static_cast<Claim&>(scope) = describe_cluster(*target_);
    scope.has_faults = std::ranges::any_of(result.search.bounds, [](const sim::Bound& bound) {
      return bound.budget.max_count > 0 && bound.budget.name != scenario::kElectionBudgetName;
    });
    // A job that has a gap has not judged all its runs.
    const auto has_gap = [](const PropertyEvidence& each) { return !each.gap.empty(); };
    if (std::ranges::none_of(main_.properties, has_gap) && result.describe_unmodelled().empty()) {
      scope.delays = result.completed_delays();
      if (main_.exhaustive &&
          (target_->judges_ends ? main_.has_harmless_ends : summary.mild_runs.empty()))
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
  const Failures failures_;
  SearchEvidence main_;
  std::shared_ptr<const CheckTarget> target_;
};

// An expected outcome is compared with the timed runs too, so it does not apply to the search.
Expectation make_search_expectation(const Question& question) {
  Expectation expectation = make_expectation(question);
  expectation.outcome.reset();
  return expectation;
}

CheckResult conclude(const Question& question, CheckResult result) {
  const CheckTarget& target = result.target();
  Coverage& coverage = result.coverage;
  coverage.is_whole = target.is_whole();
  coverage.has_default_checks = has_default_checks(target);
  const std::vector<sim::PropertyResult>& properties = coverage.search.properties;
  if (!properties.empty() && (question.property || std::ranges::all_of(properties, is_goal))) {
    coverage.asked_witness =
        find_index(coverage.witnesses, question.property.value_or(properties.front().name),
                   [](const Example& each) { return each.searched->result.name; });
  }
  if (!target.idle_tools.empty() && !has_failure(result.endings))
    mark_inconclusive(target.idle_tools.begin()->second, coverage);
  result.decision = decide(result.endings, coverage, make_search_expectation(question));
  coverage.assumptions = select_assumptions(target, coverage, has_failure(result.endings));
  if (result.decision.answer == Answer::pass)
    coverage.scope.conditions = list_conditions_of_proof(target);
  add_limits(target, question.search, coverage);
  return result;
}

CheckResult summarize_cluster(const Question& question, JobResults results, const Variant& variant,
                              const Failures& failures = {}) {
  return conclude(question, ClusterSummarizer(question, results, variant, failures).summarize());
}

CheckResult summarize_textbook(const Question& question, const sim::ExploreResult& search) {
  CheckResult result{.searched = std::make_shared<const CheckTarget>(*question.target)};
  result.coverage.search = search;
  if (search.complete) result.coverage.scope.all_states = search.states;
  for (std::size_t p = 0; p < search.properties.size(); ++p) {
    const sim::PropertyResult& property = search.properties[p];
    if (!property.run) continue;
    const Example example{
        {.violation = {property.name},
         .headline = property.explanation.empty() ? "a run violates " + property.name
                                                  : property.explanation},
        SearchedRun{result.searched, p, property}};
    is_goal(property) ? result.coverage.witnesses.push_back(example)
                      : result.endings.push_back(make_ending(example));
  }
  return conclude(question, std::move(result));
}

CheckResult summarize_obstacle(const Question& question) {
  CheckResult result{.searched = std::make_shared<const CheckTarget>(*question.target)};
  const CheckTarget& target = result.target();
  for (const sim::Property& each : target.properties) {
    result.coverage.gaps.push_back(target.obstacle);
    result.coverage.search.properties.push_back(
        {.name = each.name, .modality = each.modality, .explanation = target.obstacle});
  }
  static_cast<Claim&>(result.coverage.scope) = describe_cluster(target);
  return conclude(question, std::move(result));
}

// Adds what the search of a cluster with a refusal or more masters has found, if there was one.
// That cluster becomes the subject of the report if it does worse.
CheckResult add_open_case(const Question& question, JobResults results, CheckResult own,
                          const Variant& variant) {
  if (gather_evidence(results, variant).results.empty()) return own;
  CheckResult other = summarize_cluster(question, results, variant);
  AnswerScope& scope = own.coverage.scope;
  const std::size_t masters = other.coverage.scope.masters;
  Answer known = own.decision.answer;
  // The refusal itself is an outage, so only what follows from it counts.
  if (variant.has_refusal) known = std::max(known, Answer::documented_outage);
  if (const auto timed = find_estimate(results, /*has_more_masters=*/false);
      timed && timed->count_damaged() > 0)
    known = std::max(known, make_documented_answer(timed->count_outcomes().rbegin()->first));
  if (other.decision.answer == Answer::fail ||
      (is_documented(other.decision.answer) && other.decision.answer > known)) {
    if (variant.has_more_masters) other.coverage.scope.other_masters = scope.masters;
    return other;
  }
  if (other.decision.status != AnalysisStatus::passed) {
    const std::string reason = describe_inconclusive(other.coverage);
    mark_inconclusive(
        variant.has_refusal
            ? fmt::format("the search with a refused MIGRATE has no result ({})", reason)
            : fmt::format(
                  "the search on {} masters has no result ({}); use --masters {} to accept that",
                  masters, reason, scope.masters),
        own.coverage);
    own.decision = decide(own.endings, own.coverage, make_search_expectation(question));
  } else if (variant.has_refusal) {
    scope.has_added_refusal = true;
  } else {
    scope.other_masters = masters;
    scope.larger = other.coverage.scope;
    if (const std::string& kept = other.target().kept_nodes; !kept.empty())
      own.coverage.assumptions.push_back(
          {"larger-cluster", fmt::format("on {} masters, {}", masters, kept)});
  }
  return own;
}

}  // namespace

Example make_example(const KeptRun& run) {
  const FoundRun& found = *run.found;
  Example example{{.violation = {.property = found.result.name}},
                  SearchedRun{found.target,
                              run.property,
                              found.result,
                              found.order,
                              {},
                              run.min_delays,
                              run.has_exact_delays}};
  if (run.severity()) example.finding.violation.severity = *run.severity();
  if (found.end) example.finding = summarize_outcome(*found.target, *found.end);
  return example;
}

CheckResult summarize_search(const Question& question, JobResults results) {
  const CheckTarget& asked = question.target.value();
  if (asked.is_textbook()) return summarize_textbook(question, results.front().search.counts);
  if (!asked.obstacle.empty()) return summarize_obstacle(question);
  results = select_relevant_results(results);
  if (const Failures failures = list_failures(question, results); !failures.empty()) {
    const Variant& variant = failures.rbegin()->second.result->job.variant;
    CheckResult result = summarize_cluster(question, results, variant, failures);
    if (variant.has_more_masters)
      result.coverage.scope.other_masters = asked.whole().master_names().size();
    return result;
  }
  CheckResult result = summarize_cluster(question, results, {});
  result = add_open_case(question, results, std::move(result), {.has_refusal = true});
  result = add_open_case(question, results, std::move(result), {.has_more_masters = true});
  // With --fail-on, an added client can also fail in a milder way.
  for (const JobResult& each : results) {
    if (!question.search.fail_on || has_failure(result.endings)) break;
    if (each.job.variant.added_command.empty()) continue;
    CheckResult with_client = summarize_cluster(question, results, each.job.variant);
    if (has_failure(with_client.endings)) result = std::move(with_client);
  }
  return result;
}

}  // namespace slotlab
