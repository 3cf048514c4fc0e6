// A Violation is reported under the `property` that the user has asked for, but may have been
// detected_by() another. If Redis documents the loss as a risk, its `excuse` gives the reason.
#include "tools/analysis/check/violation.h"

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "models/properties/violation_text.h"

namespace slotlab {
namespace {

// The search has found only a mild violation of the property at `index`. Returns the verdict on
// whether it can also be violated permanently.
sim::PropertyResult judge_permanent_violations(const CheckResult& result, std::size_t index) {
  using enum sim::Verdict;
  const sim::PropertyResult& found = result.search.properties[index];
  const auto make_result = [&](sim::Verdict verdict, const std::string& text) {
    return sim::PropertyResult{
        .name = found.name, .modality = found.modality, .verdict = verdict, .explanation = text};
  };
  // Only a bounded search goes on to look for a more severe violation after the first one.
  if (!result.bounded)
    return make_result(inconclusive, "the search for a permanent violation is incomplete");
  // A gap is a reason such as "no run completes step 2". It casts doubt even on the proof below.
  if (!result.gaps[index].empty()) return make_result(inconclusive, result.gaps[index]);
  // A separate exhaustive search may have proved that each violation ends.
  if (result.always_recovers) return make_result(holds, "apart from transient violations");
  return make_result(bounded, "no permanent violation " + sim::format_delay_bound(*result.bounded));
}

}  // namespace

void tolerate_mild_violations(const CheckTarget& target, sim::Severity fail_on,
                              CheckResult& result) {
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    if (property.verdict != sim::Verdict::violated || !property.run) continue;
    const properties::Violation violation = select_reported_violation(
        find_run_target(target, result, i).after_pruning(), i, *property.run);
    if (violation.severity >= fail_on) continue;
    result.tolerated.push_back(violation);
    property = judge_permanent_violations(result, i);
  }
}

std::optional<properties::Violation> find_violation_at(Classifier& classifier,
                                                       const sim::Property& property,
                                                       const Classification& classified,
                                                       std::size_t events) {
  Continuation& continuation = classifier.continuation();  // Executes events, with a cache.
  continuation.restart();
  for (std::size_t i = 0; i < events; ++i) continuation.take(classified.actions[i]);
  std::optional<properties::Violation> violation;
  continuation.visit(
      [&](const auto& view) { violation = properties::find_violation(property, view); });
  const bool has_details = violation && has_message(*violation);
  if (!has_details) return std::nullopt;
  // A headline does not name the property, so it needs "the key k is lost", not just "k is lost".
  if (violation->property == properties::kNoKeyLoss)
    violation->kind = properties::Violation::Kind::lost_key;
  return violation;
}

properties::Violation select_reported_violation(Classifier& classifier,
                                                const sim::Property& property,
                                                const Classification& classified) {
  const properties::Violation& at_end = classified.outcome;
  const bool prefers_first = classified.severity == sim::Severity::transient ||
                             classified.damage == properties::Damage::Kind::documented_data;
  const bool has_violating_state = property.modality != sim::Modality::leads_to;
  properties::Violation reported = at_end;
  if (prefers_first && has_violating_state) {
    reported = find_violation_at(classifier, property, classified, classified.first_violation)
                   .value_or(at_end);
    reported.set_rating({classified.severity, at_end.excuse});  // Only the end shows the severity.
  }
  reported.report_as(property.name);  // Another property may have found the damage.
  return reported;
}

properties::Violation select_reported_violation(const CheckTarget& target, std::size_t index,
                                                const sim::Run& run) {
  Classifier classifier(target);
  return select_reported_violation(classifier, target.properties[index],
                                   classifier.evaluate(index, run));
}

// The forms are, with the text of format_violation() in brackets:
//   for a while, [slot 7 has no owner], but nothing is lost
//   the nodes never agree on [slot 7 ...]
//   [the key k is lost]: B crashed and does not persist k
//   [slot 7 has no owner], because ...
std::string format_headline(const properties::Violation& reported) {
  const std::string text = format_violation(reported);
  const bool text_mentions_recovery = reported.kind == properties::Violation::Kind::recovered;
  if (reported.severity == sim::Severity::transient && !text_mentions_recovery) {
    // A property of the history records a past event, which cannot be true only "for a while".
    const bool is_record = find_scope(reported.property) == properties::Scope::history;
    return (is_record ? "" : "for a while, ") + text + ", but nothing is lost";
  }
  const bool names_slot = reported.slots.has_value();
  if (reported.detected_by() == properties::kViewsAgree && names_slot && reported.excuse.empty()) {
    return "the nodes never agree on " + text;
  }
  if (reported.excuse.empty()) return text;
  const bool is_about_key = !reported.excuse.key.empty();
  return text + (is_about_key ? ": " : ", because ") + format_excuse(reported.excuse);
}

}  // namespace slotlab
