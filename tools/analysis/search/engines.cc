// Each search() runs one engine of sim/, and then withdraws the verdicts that cannot be trusted.
// A "gap" is a sentence that says why a violation may have been missed.
#include "tools/analysis/search/engines.h"

#include <fmt/format.h>

#include <utility>

#include "models/node/node.h"
#include "models/node/step_codes.h"
#include "models/properties/names.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/involvement.h"
#include "sim/statespace/concretize.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/search/classifier.h"
#include "tools/analysis/search/step_coverage.h"
#include "tools/analysis/search/violation.h"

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

bool is_detection_timer(sim::StepCode code) {
  using enum node::StepKind;
  return contains(std::array{suspect, report_timeout, fail_undo_timeout, vote_cooldown, heartbeat},
                  node::step_kind(code));
}

// Whether a step can tell the states apart that the levels would merge. To wait without limit for
// a view is harmless, unless the step waits for a flag of failure detection.
bool depends_on_passing_state(const oper::Step& step) {
  if (step.only_if) return true;
  if (!step.send ||
      !contains(std::initializer_list<std::string_view>{"NODES", "INFO", "SLOTS", "SHARDS",
                                                        "REPLICAS", "SLAVES", "ROLE"},
                scenario::find_command_action(*step.send)))
    return false;
  return !step.expect.empty() ||
         (step.until && (step.error_policy.max_retries > 0 ||
                         step.until->test == oper::Condition::Test::failing));
}

// Unlike those of a user, our own properties do not depend on each state of failure detection.
bool can_merge_events(const scenario::Scenario& scenario) {
  return !scenario::has_stated_checks(scenario) &&
         (has_failure_detection(scenario) || scenario.has_replicas()) &&
         std::ranges::none_of(scenario.operators, [](const scenario::OperatorSpec& op) {
           return std::ranges::any_of(op.steps, depends_on_passing_state);
         });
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
void reject_overflowing_runs(const CheckTarget& target, SearchResult& result) {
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
std::string find_coverage_gap(const CheckTarget& target, const SearchResult& result,
                              const std::string& unreached_step) {
  if (const auto rule = find_index(result.coverage.injected, 0u))
    return fmt::format("no run reaches the fault '{}'", target.system->spec().faults[*rule].name);
  // These two properties report an unfinished procedure themselves.
  for (const char* name : {properties::kProcedureDone, properties::kCommandRefused}) {
    if (contains(result.search.properties, name, &sim::PropertyResult::name)) return {};
  }
  if (!unreached_step.empty()) return unreached_step;
  // A tool such as `--cluster fix` has no fixed steps to name, but may still never finish.
  const bool is_known_never_to_finish = result.stop && result.stop->is_in_every_run;
  return is_known_never_to_finish ? "no run completes the procedure" : "";
}

SearchResult reject_unsound_verdicts(const CheckTarget& target, bool requires_coverage,
                                     SearchResult result) {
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

SearchResult search(const CheckTarget& target, const ExhaustiveSearch& request) {
  SearchResult result;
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

SearchResult search(const CheckTarget& target, const BoundedSearch& request) {
  sim::BoundedModel model = make_bounded_model(target, request.outcome);
  if (!request.properties.empty()) model.properties.clear();
  for (const std::size_t i : request.properties) model.properties.push_back(target.properties[i]);
  if (contains(model.properties, kLearnLevelGoal, &sim::Property::name)) {
    model.make_classifier = nullptr;  // A classifier computes severities, and this goal has none.
  }
  sim::BoundedResult bounded = sim::search_bounded(model, request.options);
  SearchResult result;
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
  sim::BoundedModel model{target.system, target.properties, target.roles->nodes,
                          encode_node_feature, make_classifier};
  if (!target.simplifies_bystanders) return model;
  if (!can_merge_events(*target.scenario)) {
    const auto involvement = scenario::find_involvement(*target.scenario);
    for (std::size_t i = 0; i < involvement.size(); ++i) {
      if (involvement[i] == scenario::Involvement::bystander)
        model.bystanders.push_back(target.roles->nodes[i]);
    }
    return model;
  }
  const auto get_actor = [&](std::size_t node) { return target.roles->nodes[node]; };
  const scenario::Bystanders bystanders = scenario::find_bystanders(*target.scenario);
  model.bystanders = map_to_vector(bystanders.all, get_actor);
  model.duplicates = map_to_vector(bystanders.duplicates, get_actor);
  model.is_detection_timer = is_detection_timer;
  return model;
}

void require_coverage(const CheckTarget& target, SearchResult& result) {
  // `result.coverage` is known only for a complete exhaustive search or a complete level.
  const bool has_coverage = result.search.complete || result.completed_delays().has_value();
  if (target.is_textbook() || !has_coverage) return;
  const std::string scope =
      result.search.complete ? "" : " " + sim::format_delay_bound(*result.bounded);
  const std::string step = describe_unreached_step(target, result.coverage);
  if (!step.empty()) result.unreached_step = step + scope;  // It is reported even if it is allowed.
  const std::string gap = find_coverage_gap(target, result, step);
  if (!gap.empty()) mark_inconclusive(gap + scope, result);
}

sim::PropertyResult withdraw_verdict(sim::PropertyResult property, const std::string& reason) {
  property.verdict = sim::Verdict::inconclusive;
  property.explanation = reason;
  return property;
}

void mark_inconclusive(const std::string& gap, SearchResult& result) {
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    result.gaps[i] = gap;  // Even if there is a counterexample, a worse one may have been missed.
    if (property.run || property.verdict == sim::Verdict::inconclusive) continue;
    property = withdraw_verdict(property, gap);
  }
}

}  // namespace slotlab
