// Each search() runs one engine of sim/, and then withdraws the verdicts that cannot be trusted.
// A "gap" is a sentence that says why a violation may have been missed.
#include "tools/check/search/engines.h"

#include <fmt/format.h>

#include <utility>

#include "models/node/node.h"
#include "models/properties/names.h"
#include "models/properties/view.h"
#include "models/scenario/build_parts.h"
#include "sim/statespace/concretize.h"
#include "sim/statespace/system_space.h"
#include "tools/check/counterexample/classifier.h"
#include "tools/check/counterexample/step_coverage.h"
#include "tools/check/counterexample/violation.h"

namespace slotlab {
namespace {

constexpr const char* kOverflowGap =
    "the counterexample overflows a link; raise 'max-messages-in-flight'";

// Encodes a node's slot table and keys, its own role, config epoch and election, and the slots that
// their owners have stopped announcing (`not_claiming`). The guided walks look for new ways in
// which two nodes disagree on these.
std::string encode_node_feature(const sim::Actor& actor) {
  const node::NodeState& state = static_cast<const node::Node&>(actor).state();
  const node::DurableState& config = state.config;
  const node::NodeRecord& me = config.nodes.at(config.me);
  const node::Election& election = state.memory.election;
  sim::Encoder out;
  sim::encode(out, std::tie(config.owner, config.migrating_to, config.importing_from, state.keys));
  sim::encode(out, std::tie(me.replica, election.scheduled, election.sent, election.epoch));
  sim::encode(out, std::tie(election.votes, state.memory.not_claiming));
  if (!me.replica) sim::encode(out, me.config_epoch);
  return out.str();
}

// A search may have only some of the properties, so this looks up the index in the target.
sim::Severity find_run_severity(const CheckTarget& target,
                                const std::shared_ptr<Classifier>& classifier,
                                const sim::Property& property, const sim::Run& run) {
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    const sim::Property& each = target.properties[i];
    if (each.name != property.name || each.modality != property.modality) continue;
    return classifier->evaluate(i, run).severity;
  }
  SIM_ASSERT(false, property.name);
}

class DefaultEndJudge final : public sim::EndJudge {
 public:
  explicit DefaultEndJudge(const CheckTarget& target) : target_(target) {}

  std::optional<sim::EndClass> judge_state(const sim::SystemView& end,
                                           const sim::HistoryVariable& history) override {
    const cluster::Judgement found = static_cast<const cluster::ModelRun&>(history).judge(
        end, list_lasting_violations(target_.properties, *target_.roles, end));
    if (found.damage.empty()) return std::nullopt;
    return classify_end(found.outcome, found.damage.front().violation.severity);
  }

  std::optional<sim::EndClass> judge_run(const sim::Run& run) override {
    if (!classifier_) classifier_.emplace(target_);
    const Classification end = classifier_->evaluate(kNoProperty, run);
    return end.is_violation ? classify_end(end.outcome, end.severity) : std::nullopt;
  }

 private:
  const CheckTarget& target_;
  std::optional<Classifier> classifier_;
};

// An exhaustive search has no history for the judge. So it gets two more properties, which together
// imply that all ends are harmless: none has damage, whatever has led to it, and no failover occurs
// that could be undone.
CheckTarget add_end_conditions(CheckTarget target) {
  const auto has_no_damage = [roles = target.roles,
                              checked = target.properties](const sim::SystemView& view) {
    cluster::ModelRun run(*roles, view);
    run.record_repair(view, protocol::kEverySlot);
    return run.judge(view, list_lasting_violations(checked, *roles, view)).damage.empty();
  };
  const auto keeps_roles = [roles = target.roles, can_promote = uses_replication(*target.scenario)](
                               const sim::SystemView& view) {
    return !can_promote || std::ranges::all_of(roles->nodes, [&](sim::ActorId id) {
      const auto& initial = static_cast<const node::Node&>(view.system().initial_actor(id));
      return properties::is_master(properties::node_state(view, id).config) ==
             properties::is_master(initial.state().config);
    });
  };
  std::vector<sim::Property> checked = target.properties;
  checked.push_back({"no damage",
                     sim::Modality::eventually_always,
                     sim::ProjectedPredicate{has_no_damage, cluster::encode_judged_state},
                     {}});
  checked.push_back({"no role changes",
                     sim::Modality::always,
                     sim::ProjectedPredicate{keeps_roles, properties::encode_slots_and_keys},
                     {}});
  set_properties(std::move(checked), target);
  return target;
}

// Removes those two from `result`. Their counterexamples become its ends.
void collect_ends(const CheckTarget& target, SearchFindings& result) {
  std::vector<sim::PropertyResult>& verdicts = result.search.properties;
  DefaultEndJudge judge(target);
  result.has_harmless_ends = true;
  for (const sim::PropertyResult& each : std::span(verdicts).subspan(target.properties.size())) {
    result.has_harmless_ends &= each.verdict == sim::Verdict::holds;
    const sim::Run run{.actions = each.run.value_or(sim::Run()).actions};
    const auto end = each.run && fits_scenario(target, run) ? judge.judge_run(run) : std::nullopt;
    if (end) result.ends.push_back({*end, run, sim::SearchStage::exhaustive});
  }
  verdicts.resize(target.properties.size());
  result.gaps.resize(target.properties.size());
}

// An operator's phase is the number of steps that it has completed. REQUIRES: a complete search.
sim::SearchCoverage compute_coverage(const sim::SystemSpace& space) {
  sim::SearchCoverage coverage;
  for (std::size_t rule = 0; rule < space.system().spec().faults.size(); ++rule) {
    coverage.injected.push_back(space.was_injected(rule));
  }
  for (std::size_t i = 0; i < space.system().actor_count(); ++i) {
    coverage.max_phase.push_back(space.max_phase(static_cast<sim::ActorId>(i)));
  }
  return coverage;
}

// TCP does not drop messages, so a counterexample that overflows a link may be spurious.
void reject_overflowing_runs(const CheckTarget& target, SearchFindings& result) {
  if (target.is_textbook()) return;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    if (!property.run || property.verdict != sim::Verdict::violated) continue;
    if (fits_scenario(target, *property.run)) continue;
    result.has_overflow = true;
    result.gaps[i] = kOverflowGap;
    property = withdraw_verdict(property, result.gaps[i]);
    property.run.reset();
    property.depth.reset();
  }
}

// Returns why the search has reached too little for a verdict, or "" if it has reached enough.
// `unreached_step` is a sentence such as "no run completes step 2", or "" if there is no such step.
std::string find_coverage_gap(const CheckTarget& target, const SearchFindings& result,
                              const std::string& unreached_step, bool is_never_done) {
  if (const auto rule = find_index(result.coverage.injected, 0u))
    return fmt::format("no run reaches the fault '{}'", target.system->spec().faults[*rule].name);
  // These two properties report an unfinished procedure themselves.
  for (const char* name : {properties::kProcedureDone, properties::kCommandRefused}) {
    if (contains(result.search.properties, name, &sim::PropertyResult::name)) return {};
  }
  if (!unreached_step.empty()) return unreached_step;
  // A tool such as `--cluster fix` has no fixed steps to name, but may still never finish.
  return is_never_done ? "no run completes the procedure" : "";
}

SearchFindings reject_unsound_verdicts(const CheckTarget& target, bool requires_coverage,
                                       SearchFindings result) {
  result.ignored_input = describe_unhonoured(target);
  // Finding no run proves nothing if something is unmodelled: either that ignored part of the
  // scenario, or a server rule that some run has needed.
  const std::string& unmodelled = result.describe_unmodelled();
  // `handover` does not define what follows a change of members, so a run proves nothing either.
  const bool trusts_runs = !target.dialect.starts_with(protocol::kHandoverDialect);
  for (sim::PropertyResult& property : result.search.properties) {
    if (unmodelled.empty() || (property.run && trusts_runs)) continue;
    if (std::exchange(property.run, std::nullopt)) property.depth.reset();
    property = withdraw_verdict(property, unmodelled);
  }
  if (requires_coverage) require_coverage(target, result);
  reject_overflowing_runs(target, result);
  return result;
}

}  // namespace

SearchFindings search(const CheckTarget& asked, const ExhaustiveSearch& request) {
  const CheckTarget extended = asked.judges_ends ? add_end_conditions(asked) : CheckTarget();
  const CheckTarget& target = asked.judges_ends ? extended : asked;
  SearchFindings result;
  result.search = sim::explore(*target.space, request.options);
  // Puts the omitted messages back into the runs.
  sim::concretize(*target.space, *target.full_space(), result.search);
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    result.gaps.push_back(target.space->describe_approximation(i));  // "" if evaluated exactly
  }
  const auto* space = dynamic_cast<const sim::SystemSpace*>(target.space.get());
  if (space != nullptr && result.search.complete) result.coverage = compute_coverage(*space);
  if (asked.judges_ends) collect_ends(asked, result);
  return reject_unsound_verdicts(target, request.requires_coverage, std::move(result));
}

SearchFindings search(const CheckTarget& target, const BoundedSearch& request) {
  sim::BoundedModel model = make_bounded_model(target);
  if (request.properties)
    model.properties =
        map_to_vector(*request.properties, [&](auto i) { return target.properties[i]; });
  if (contains(model.properties, kLearnLevelGoal, &sim::Property::name)) {
    model.make_classifier = nullptr;  // A classifier computes severities, and this goal has none.
    model.history.reset();
  }
  if (request.ignores_ends) model.make_judge = nullptr;
  model.tracked_inputs = request.tracked_inputs;
  sim::BoundedResult bounded = sim::search_bounded(model, request.options);
  SearchFindings result;
  result.search = std::move(bounded.search);
  result.ends = std::move(bounded.ends);
  result.bounded = std::move(bounded.summary);
  result.gaps = std::move(bounded.gaps);
  result.forks = std::move(bounded.forks);
  result.has_overflow = bounded.needs_longer_links;
  if (model.make_judge && result.has_overflow) {  // The run may have had any damage.
    for (std::size_t i = 0; i < model.properties.size(); ++i) {
      if (!is_goal(model.properties[i])) result.gaps[i] = kOverflowGap;
    }
  }
  result.coverage = std::move(bounded.coverage);
  return reject_unsound_verdicts(target, request.requires_coverage, std::move(result));
}

sim::BoundedModel make_bounded_model(const CheckTarget& target) {
  const auto make_classifier = [&target]() -> sim::RunClassifier {
    return std::bind_front(find_run_severity, std::cref(target),
                           std::make_shared<Classifier>(target));
  };
  sim::BoundedModel model{target.system,       target.properties,
                          target.roles->nodes, encode_node_feature,
                          make_classifier,     cluster::make_history_model(*target.roles)};
  if (target.judges_ends)
    model.make_judge = [&target] { return std::make_unique<DefaultEndJudge>(target); };
  return model;
}

void require_coverage(const CheckTarget& target, SearchFindings& result, bool is_never_done) {
  // `result.coverage` is known only for a complete exhaustive search or a complete level.
  const bool has_coverage = result.search.complete || result.completed_delays().has_value();
  if (target.is_textbook() || !has_coverage) return;
  const std::string scope =
      result.search.complete ? "" : " " + sim::format_delay_bound(*result.bounded);
  const std::string step = describe_unreached_step(target, result.coverage);
  if (!step.empty()) result.unreached_step = step + scope;  // It is reported even if it is allowed.
  const std::string gap = find_coverage_gap(target, result, step, is_never_done);
  if (!gap.empty()) mark_inconclusive(gap + scope, result);
}

sim::PropertyResult withdraw_verdict(sim::PropertyResult property, const std::string& reason) {
  property.verdict = sim::Verdict::inconclusive;
  property.explanation = reason;
  return property;
}

void mark_inconclusive(const std::string& gap, SearchFindings& result) {
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    result.gaps[i] = gap;  // Even if there is a counterexample, a worse one may have been missed.
    if (property.run || property.verdict == sim::Verdict::inconclusive) continue;
    property = withdraw_verdict(property, gap);
  }
}

}  // namespace slotlab
