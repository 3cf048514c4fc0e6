// A target without a scenario is a textbook model, which has nothing to do with Redis. A scenario
// that lists no properties has the default checks, which fail only on permanent damage.
// If the user has changed the documented migration steps, both versions are checked. The sentence
// `comparison.effect` then names the harm of the change, such as a client's redirection loop.
#include "tools/cli/report/answer_banner.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/violation_text.h"
#include "models/scenario/default_checks.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/run_summary.h"
#include "tools/analysis/check/event_clause.h"
#include "tools/analysis/check/stop_text.h"
#include "tools/analysis/check/verdict_text.h"
#include "tools/cli/report/colour.h"

namespace slotlab::cli {
namespace {

constexpr std::ptrdiff_t kMaxBannerLines = 4;

void add_distinct_text(std::vector<std::string>& list, const std::string& text) {
  if (!text.empty() && std::ranges::count(list, text) == 0) list.push_back(text);
}

// Whether the operator has ended without moving its slots.
bool leaves_slots_unmoved(const properties::Violation& violation) {
  return violation.detected_by() == properties::kSlotsMoved;
}

// A goal is a property that some run should reach. All others must hold in every run.
bool is_goal_property(const sim::PropertyResult& property) {
  return property.modality == sim::Modality::sometimes;
}

std::string describe_unexpected_verdict(const CheckTarget& target, const CheckResult& result,
                                        std::size_t index) {
  const sim::PropertyResult& property = result.search.properties[index];
  std::string found = to_lower(verdict_label(property.modality, property.verdict));
  if (property.verdict == sim::Verdict::holds && !is_goal_property(property))
    found = "never violated";
  if (property.verdict == sim::Verdict::bounded) found = "not violated within the bound";
  if (property.severity) found = fmt::format("violated ({})", severity_name(*property.severity));
  return fmt::format("{} is {}; expected: {}", property.name, found,
                     describe_expectation(target, index));
}

class BannerWriter {
 public:
  BannerWriter(const CheckTarget& target, const CheckResult& result, const AnswerParts& parts)
      : target_(target), result_(result), parts_(parts) {}

  // Several banners can appear together. A violation is shown as FAIL even if it is expected.
  std::string write() const {
    std::string banners;
    if (!is_search_conclusive() || !parts_.server_problem.empty()) banners = format_inconclusive();
    // A loss that was found is the answer even if the search is unfinished, so it comes first.
    if (result_.answer == Answer::documented_loss) return format_documented_loss() + banners;
    // A check can fail for a reason that no run shows, such as a goal that is not reached.
    if (result_.status == Status::failed && !shows_unexpected_violation(target_, result_))
      banners += format_banner("FAIL", red, list_unexpected_verdicts(target_, result_));
    if (const std::optional<std::size_t> shown = find_reported_property_or_witness(result_))
      banners += shows_violation(result_) ? format_violation(*shown) : format_reached_goal(*shown);
    return banners.empty() ? format_pass() : banners;
  }

 private:
  bool is_search_conclusive() const { return result_.status != Status::inconclusive; }

  // Says where the operator can get stuck or leave slots unmoved, and what changed steps cause.
  std::string format_procedure_notes() const {
    std::string text;
    if (stuck_operator_) text = "\n" + make_sentence(format_procedure_stop(*stuck_operator_));
    for (const properties::Violation& each : result_.tolerated) {
      if (!leaves_slots_unmoved(each)) continue;
      text += "\nAfter a fault, the procedure can end without an error although " +
              properties::format_violation(each) + ".";
    }
    return parts_.comparison.effect.empty() ? text : text + "\n" + parts_.comparison.effect;
  }

  // Returns a suffix such as " (permanent, Redis 8)", where `detail` is "permanent".
  std::string format_version(const std::string& detail = {}) const {
    if (!target_.scenario) return {};
    return fmt::format(" ({}{}{}{})", detail, detail.empty() ? "" : ", ",
                       describe_modified_rules(target_).empty() ? "" : "modified ",
                       format_dialect(protocol::strip_switches(target_.dialect)));
  }

  // Returns the INCONCLUSIVE banner with each distinct reason.
  std::string format_inconclusive() const {
    std::vector<std::string> reasons;
    const auto add = [&](const std::string& clause) {
      if (!clause.empty()) add_distinct_text(reasons, make_sentence(clause));
    };
    add(parts_.server_problem);  // Why a server binary has not confirmed the run.
    add(result_.ignored_input);  // The part of the scenario that the model ignores.
    if (stuck_operator_) add(format_procedure_stop(*stuck_operator_));
    const std::optional<sim::StopCause> cause = result_.search.stopped_by;
    // A search ends normally at its bound on delays, or once the answer is decided.
    const bool stopped_early =
        cause && cause != sim::StopCause::delays && cause != sim::StopCause::decided;
    // If the search has stopped early, the default properties would each say only that.
    if (!(stopped_early && has_default_checks_)) {
      for (std::size_t i = 0; i < properties_.size(); ++i) {
        if (!meets_expectation(target_, result_, i)) add(describe_unmet_expectation(i));
      }
    }
    if (stopped_early && !is_search_conclusive()) add(describe_early_stop(*cause));
    reasons.push_back(parts_.comparison.effect);
    return format_banner("INCONCLUSIVE", yellow, join_answer_parts(reasons));
  }

  // Says how far the search went, and which option accepts that.
  std::string describe_early_stop(sim::StopCause cause) const {
    const std::string text = fmt::format(
        "the search stopped after {} ({}){}", format_count(result_.search.states, "state"),
        format_stop_cause(cause), cause == sim::StopCause::states ? "; raise --max-states" : "");
    if (!result_.completed_delays()) return text;
    return fmt::format("{}. It has covered all runs {}; use --delays {} to accept that", text,
                       sim::format_delay_bound(*result_.bounded), *result_.completed_delays());
  }

  std::string describe_unmet_expectation(std::size_t index) const {
    const sim::PropertyResult& property = properties_[index];
    if (property.verdict != sim::Verdict::inconclusive)
      return describe_unexpected_verdict(target_, result_, index);
    if (!is_goal_property(property) || property.explanation.empty()) return property.explanation;
    return property.name + ": " + property.explanation;  // Says which goal is still open.
  }

  std::string format_violation(std::size_t index) const {
    const sim::PropertyResult& property = properties_[index];
    if (!target_.scenario) {
      const std::string& clause = property.explanation;
      return format_banner(
          "FAIL", red, make_sentence(clause.empty() ? "a run violates " + property.name : clause));
    }
    const ViolationSummary& violation = *result_.violations[index];
    std::string detail = severity_name(*property.severity);
    if (property.severity == sim::Severity::documented) detail += " risk";
    const std::string headline = make_sentence(violation.headline + format_version(detail));
    std::string text = explain_failure(headline, violation.cause);
    if (stuck_operator_ && stuck_operator_->is_in_every_run) {
      text += "\n" + make_sentence(format_procedure_stop(*stuck_operator_));
    }
    return format_banner("FAIL", red, text) + format_run_table(violation.table);
  }

  std::string explain_failure(const std::string& headline, const std::string& cause) const {
    const std::string& effect = parts_.comparison.effect;
    if (parts_.comparison.shares_failure) {  // The user's change is not at fault; say so first.
      return join_answer_parts({headline + " The documented order has this failure too.", effect,
                                cause.empty() ? "" : "The failure of both: " + cause});
    }
    // The cause has a paragraph of its own, unless that makes the banner too long.
    const std::string apart = join_answer_parts({headline, cause});
    const auto lines = std::ranges::count(format_banner("FAIL", red, apart), '\n');
    return join_answer_parts({lines <= kMaxBannerLines ? apart : headline + " " + cause, effect});
  }

  std::string format_reached_goal(std::size_t index) const {
    const sim::PropertyResult& property = properties_[index];
    std::string text = make_sentence("a run reaches " + property.name + format_version());
    if (!target_.scenario) return format_banner("FOUND", green, text);
    const std::string& description = target_.scenario->description;
    if (!description.empty() && !result_.selected_property) text += "\n" + description;
    const CheckTarget& start = find_run_target(target_, result_, index);  // Has the run's epochs.
    const RunTable table = tabulate_witness(start, index, *property.run);
    return format_banner("FOUND", green, text) + format_run_table(table);
  }

  // Returns the subject of a sentence on all searched runs, such as "no run with up to 1 delay".
  std::string format_searched_runs() const {
    if (!has_bounded_verdict(result_)) return "no run";
    const std::string runs = "no run " + sim::format_delay_bound(*result_.bounded);
    if (result_.bounded->walks == 0) return runs;
    return fmt::format("{}, and none of {} with more,", runs,
                       format_count(result_.bounded->walks, "random run"));
  }

  std::string format_documented_loss() const {
    std::vector<std::string> losses, reasons;
    for (const properties::Violation& each : result_.tolerated) {
      if (!each.is_documented_loss()) continue;
      // Name the first loss and each lost key. The others are consequences, such as CLUSTERDOWN.
      if (!losses.empty() && each.key.empty()) continue;
      add_distinct_text(losses, properties::format_violation(each));
      add_distinct_text(reasons, format_excuse(each.excuse));  // Such as asynchronous replication.
    }
    std::string text = make_sentence(join_with_and(losses) + format_version("documented risk"));
    for (const std::string& reason : reasons) text += "\n" + make_sentence(reason);
    if (is_search_conclusive()) {
      text += format_procedure_notes();
      text += "\n" + make_sentence(format_searched_runs() + " does worse damage");
    }
    return format_banner(answer_name(result_.answer), yellow, text);
  }

  std::string format_pass() const {
    const Answer answer = has_bounded_verdict(result_) ? Answer::no_failure_found : Answer::pass;
    return format_banner(answer_name(answer), green,
                         has_default_checks_ ? describe_default_pass() : list_passed_properties());
  }

  std::string describe_default_pass() const {
    std::string text = make_sentence(
        format_searched_runs() + " loses a slot or does other permanent damage" + format_version());
    const auto is_abort = [](const auto& fault) { return fault.kind == sim::FaultKind::abort; };
    if (std::ranges::any_of(target_.scenario->faults, is_abort) ||
        std::ranges::any_of(target_.scenario->operators, &scenario::OperatorSpec::may_abort)) {
      text += "\nAn operator that stops can leave the slot open, which counts as no damage.";
    }
    return text + format_procedure_notes();
  }

  std::string list_passed_properties() const {
    if (std::ranges::all_of(properties_, is_goal_property))
      return make_sentence("no run reaches the goal, as expected" + format_version());
    std::string text =
        make_sentence(format_searched_runs() + " violates these properties" + format_version());
    for (const sim::PropertyResult& property : properties_) {
      if (is_goal_property(property)) continue;
      text += "\n" + property.name;
      const properties::PropertyInfo* const info = properties::find_property(property.name);
      if (!target_.scenario || info == nullptr) continue;
      text += fmt::format(": {}", info->description);
      if (property.modality == sim::Modality::eventually_always) text += " (In the end.)";
    }
    return text;
  }

  const CheckTarget& target_;
  const CheckResult& result_;
  const AnswerParts& parts_;
  const std::vector<sim::PropertyResult>& properties_ = result_.search.properties;
  const std::optional<ProcedureStop>& stuck_operator_ = result_.stop;
  const bool has_default_checks_ =
      target_.scenario && scenario::has_default_checks(*target_.scenario);
};

}  // namespace

std::string format_banners(const CheckTarget& target, const CheckResult& result,
                           const AnswerParts& parts) {
  return BannerWriter(target, result, parts).write();
}

bool shows_violation(const CheckResult& result) {
  const std::optional<std::size_t> index = find_reported_property_or_witness(result);
  return index && result.search.properties[*index].verdict == sim::Verdict::violated;
}

bool shows_unexpected_violation(const CheckTarget& target, const CheckResult& result) {
  if (!shows_violation(result)) return false;
  return !target.has_expectations || result.unexpected[*find_reported_property_or_witness(result)];
}

std::string list_unexpected_verdicts(const CheckTarget& target, const CheckResult& result) {
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    const bool is_violated = result.search.properties[i].verdict == sim::Verdict::violated;
    if (target.has_expectations ? result.unexpected[i] : is_violated)
      lines.push_back(describe_unexpected_verdict(target, result, i));
  }
  return join_answer_parts(lines);
}

bool is_mentioned_in_banner(const CheckResult& result, const properties::Violation& tolerated) {
  if (tolerated.is_documented_loss()) return true;
  // format_procedure_notes() names the unmoved slots, but an inconclusive check omits those notes.
  return leaves_slots_unmoved(tolerated) && result.status != Status::inconclusive;
}

bool has_bounded_verdict(const CheckResult& result) {
  const auto is_bounded = [](const auto& each) { return each.verdict == sim::Verdict::bounded; };
  return std::ranges::any_of(result.search.properties, is_bounded);
}

std::string join_answer_parts(std::vector<std::string> parts) {
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, "\n"));
}

}  // namespace slotlab::cli
