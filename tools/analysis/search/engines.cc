// Each search() runs one engine of sim/, and then withdraws the verdicts that cannot be trusted.
// A "gap" is a sentence that says why a violation may have been missed.
#include "tools/analysis/search/engines.h"

#include <fmt/format.h>

#include <utility>

#include "models/node/node.h"
#include "models/properties/names.h"
#include "sim/statespace/concretize.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/judge/classifier.h"
#include "tools/analysis/judge/step_coverage.h"
#include "tools/analysis/judge/violation.h"

namespace slotlab {
namespace {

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
sim::Severity find_run_severity(const CheckTarget& target, std::optional<WantedOutcome> outcome,
                                const std::shared_ptr<Classifier>& classifier,
                                const sim::Property& property, const sim::Run& run) {
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    const sim::Property& each = target.properties[i];
    if (each.name != property.name || each.modality != property.modality) continue;
    const Classification end = classifier->evaluate(i, run);
    return !outcome || outcome->accepts(end.outcome) ? end.severity : sim::Severity::transient;
  }
  SIM_ASSERT(false, property.name);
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
    result.gaps[i] = "the counterexample overflows a link; raise 'max-messages-in-flight'";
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

SearchFindings search(const CheckTarget& target, const ExhaustiveSearch& request) {
  SearchFindings result;
  result.search = sim::explore(*target.space, request.options);
  // Puts the omitted messages back into the runs.
  sim::concretize(*target.space, *target.full_space(), result.search);
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    result.gaps.push_back(target.space->describe_approximation(i));  // "" if evaluated exactly
  }
  const auto* space = dynamic_cast<const sim::SystemSpace*>(target.space.get());
  if (space != nullptr && result.search.complete) result.coverage = compute_coverage(*space);
  return reject_unsound_verdicts(target, request.requires_coverage, std::move(result));
}

SearchFindings search(const CheckTarget& target, const BoundedSearch& request) {
  sim::BoundedModel model = make_bounded_model(target, request.outcome);
  if (!request.properties.empty()) model.properties.clear();
  for (const std::size_t i : request.properties) model.properties.push_back(target.properties[i]);
  if (contains(model.properties, kLearnLevelGoal, &sim::Property::name)) {
    model.make_classifier = nullptr;  // A classifier computes severities, and this goal has none.
    model.history.reset();
  }
  sim::BoundedResult bounded = sim::search_bounded(model, request.options);
  SearchFindings result;
  result.search = std::move(bounded.search);
  for (sim::PropertyResult& each : result.search.properties) {
    if (request.outcome && each.severity == sim::Severity::transient)
      each = {.name = each.name,
              .modality = each.modality,
              .verdict = sim::Verdict::bounded,
              .explanation = "no failure with this outcome"};
  }
  result.bounded = std::move(bounded.summary);
  result.walks = std::move(bounded.walks);
  result.gaps = std::move(bounded.gaps);
  result.has_overflow = bounded.needs_longer_links;
  result.coverage = std::move(bounded.coverage);
  return reject_unsound_verdicts(target, request.requires_coverage, std::move(result));
}

sim::BoundedModel make_bounded_model(const CheckTarget& target,
                                     std::optional<WantedOutcome> outcome) {
  const auto make_classifier = [&target, outcome]() -> sim::RunClassifier {
    return std::bind_front(find_run_severity, std::cref(target), outcome,
                           std::make_shared<Classifier>(target));
  };
  return {target.system,       target.properties, target.roles->nodes,
          encode_node_feature, make_classifier,   properties::make_damage_history(*target.roles)};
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
