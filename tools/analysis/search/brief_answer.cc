#include "tools/analysis/search/brief_answer.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/parallel/budget.h"
#include "tools/analysis/search/violation.h"

namespace slotlab {
std::string describe_inconclusive(const SearchResult& result) {
  if (!result.describe_unmodelled().empty()) return result.describe_unmodelled();
  if (result.has_stopped_early()) return format_stop_cause(*result.search.stopped_by);
  for (const sim::PropertyResult& property : result.search.properties) {
    const bool is_undecided = property.verdict == sim::Verdict::inconclusive;
    if (is_undecided && !property.explanation.empty()) return property.explanation;
  }
  return result.unreached_step.empty() ? "the search is incomplete" : result.unreached_step;
}

SearchResult search_pruned_target(CheckTarget& target, const SearchOptions& options,
                                  const AnalysisContext& context) {
  prune_bystanders(target);
  return search_target(target, options, context);
}

BriefAnswer make_brief_answer(const SearchResult& result) {
  BriefAnswer brief{.answer = result.answer, .status = result.status, .scope = result.scope};
  if (result.status == Status::inconclusive) brief.unchecked = describe_inconclusive(result);
  const auto reported = find_reported_property(result);  // the index of the worst violation
  if (result.answer == Answer::fail) {
    if (!reported || !result.violations[*reported]) return brief;  // It has no counterexample.
    brief.violation = result.violations[*reported]->violation;
    brief.violation->report_as(result.search.properties[*reported].name);
    brief.headline = result.violations[*reported]->headline;
    brief.extent = result.violations[*reported]->extent;
    brief.delays = result.origins.at(*reported).delays;
    brief.may_need_more = !result.origins[*reported].has_exact_delays;
    brief.has_client = !result.origins[*reported].target->scenario->clients.sessions.empty();
    return brief;
  }
  for (const properties::Violation& each : result.tolerated) {  // too mild to fail the check
    if (!each.is_documented_loss()) continue;
    // Prefer the violation that names the lost key to others in the same run.
    if (!brief.violation || !each.key.empty()) brief.violation = each;
  }
  if (result.documented_loss) brief.headline = result.documented_loss->headline;
  if (result.answer != Answer::pass) brief.delays = result.completed_delays();
  return brief;
}

void merge_assumptions(const std::vector<scenario::Assumption>& more,
                       std::vector<scenario::Assumption>& list) {
  for (const scenario::Assumption& each : more) {
    if (!contains(list, each.text, &scenario::Assumption::text)) list.push_back(each);
  }
}

std::string describe_sizes(const AnswerScope& scope, std::optional<std::uint32_t> delays) {
  const auto format = [](std::size_t kept, std::size_t all) {
    return (kept < all ? format_count(kept, "representative") + " of " : "") + std::to_string(all);
  };
  const std::string own =
      format(scope.kept_masters, scope.masters) + (scope.masters == 1 ? " master" : " masters");
  if (scope.other_kept_masters <= scope.masters) return own;
  const std::string other = format(scope.other_kept_masters, scope.other_masters);
  if (delays != scope.other_delays)
    return fmt::format("{} (and on {} with up to {})", own, other,
                       format_count(scope.other_delays, "delay"));
  if (scope.other_kept_masters < scope.other_masters) return own + " and " + other;
  return fmt::format("{} and {} masters", scope.masters, other);
}

std::string describe_headline(const BriefAnswer& brief) {
  return brief.headline.empty() ? format_headline(brief.violation.value()) : brief.headline;
}

std::string describe_answer(const BriefAnswer& brief) {
  if (brief.answer == Answer::inconclusive)
    return brief.unchecked.empty() ? "it has no answer" : brief.unchecked;
  const std::string sizes =
      brief.scope.masters == 0 ? "" : " on " + describe_sizes(brief.scope, brief.delays);
  if (brief.answer == Answer::pass) return "all runs were searched" + sizes;
  const std::string delays = format_count(brief.delays.value_or(0), "delay");
  if (brief.answer == Answer::no_failure_found) {
    const std::string& kept = brief.scope.kept_slots;
    return brief.delays ? "all runs with up to " + delays + " were searched" + sizes +
                              (kept.empty() ? "" : ", with " + kept)
                        : "a sample of the runs was searched";
  }
  if (!brief.violation) return "a property does not have its expected verdict";
  std::string text = describe_headline(brief);
  if (brief.violation->severity == sim::Severity::transient) {
    text = brief.violation->property + " is violated, but nothing is lost";
  }
  if (brief.scope.needs_more_masters())
    text += " on " + format_count(brief.scope.masters, "master");
  if (brief.scope.needs_refusal) text += " if the destination refuses MIGRATE";
  if (brief.answer == Answer::fail && brief.delays)  // A timed run has no such number.
    text += (brief.may_need_more ? " (at least " : " (") + delays + ")";
  return brief.unchecked.empty() ? text : text + "; inconclusive: " + brief.unchecked;
}

std::size_t find_worst_answer(std::span<const BriefAnswer> answers) {
  SIM_ASSERT(!answers.empty());
  const auto rank = [](const BriefAnswer& brief) {  // The least rank is the worst.
    const bool is_permanent =
        brief.violation && brief.violation->severity == sim::Severity::permanent;
    return std::tuple(brief.status != Status::failed, brief.status != Status::inconclusive,
                      !is_permanent, -static_cast<int>(brief.answer), brief.delays);
  };
  return static_cast<std::size_t>(std::ranges::min_element(answers, {}, rank) - answers.begin());
}

}  // namespace slotlab
