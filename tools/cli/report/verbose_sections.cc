#include "tools/cli/report/verbose_sections.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/check/stop_text.h"
#include "tools/analysis/check/verdict_text.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

// Estimates the unexplored states, which is possible only once the BFS levels shrink.
std::string format_remaining_states(const sim::ExploreResult& result) {
  if (!result.estimated_states_left)
    return "remaining states unknown (the frontier is still growing)";
  return fmt::format("up to about {} left if the frontier keeps shrinking",
                     format_count(*result.estimated_states_left, "state"));
}

std::string format_search_counts(const CheckResult& result) {
  const sim::ExploreResult& search = result.search;
  std::vector<std::string> parts = {format_count(search.states, "state"),
                                    format_count(search.transitions, "transition"),
                                    fmt::format("depth {}", search.depth)};
  if (search.rounds > 1) parts.push_back(fmt::format("{} search passes", search.rounds));
  if (search.stopped_by == sim::StopCause::decided) {
    parts.push_back("stopped because the answer is known");
  } else if (result.has_stopped_early()) {
    // The delay bound is left out, because the answer already states it.
    parts.push_back(fmt::format("INCOMPLETE ({})", format_stop_cause(*search.stopped_by)));
    if (search.frontier_size > 0) {
      parts.push_back(format_count(search.frontier_size, "state") + " in the frontier");
      parts.push_back(format_remaining_states(search));
    }
  }
  return wrap_list("Explored:   ", parts);
}

std::string format_search_bounds(const sim::ExploreResult& result) {
  if (result.bounds.empty()) return "";
  const auto mark_if_hit = [](const sim::Bound& each) { return each.name + (each.hit ? "*" : ""); };
  std::string text = wrap_list("Bounds:     ", map_to_vector(result.bounds, mark_if_hit));
  if (std::ranges::none_of(result.bounds, &sim::Bound::hit)) return text;
  return text + "            (* bound reached: behaviour beyond it was not explored)\n";
}

std::string format_search_cost(const sim::ExploreResult& result) {
  const double rate =
      result.seconds > 0 ? static_cast<double>(result.transitions) / result.seconds : 0;
  return fmt::format(
      "Resources:  {}, {} transitions/s, peak memory {}\n", format_seconds(result.seconds),
      format_number(static_cast<std::uint64_t>(rate)), format_bytes(result.peak_memory_bytes));
}

std::string format_target_settings(const CheckTarget& target) {
  std::vector<std::string> parts;
  for (const auto& [name, value] : target.settings) {
    if (name == "version") continue;  // Printed with the assumptions.
    parts.push_back(value.empty() ? name : name + " " + value);
  }
  return parts.empty() ? "" : wrap_list("Settings:   ", parts);
}

}  // namespace

std::string format_run_section(const CheckResult& result) {
  const std::string events = format_counterexample(result);
  const auto reported = find_reported_property(result);
  if (!reported || !result.violations[*reported]) return events;
  const ViolationSummary& violation = *result.violations[*reported];
  const sim::Severity severity = *result.search.properties[*reported].severity;
  const std::string delays = join(violation.delays, ";\n");
  return events + "\n" +
         format_labelled_paragraph(
             "Outcome:", fmt::format("{} ({})", violation.outcome, severity_name(severity))) +
         format_labelled_paragraph("Delays:", delays.empty() ? "none needed" : delays);
}

std::string format_search_section(const CheckTarget& target, const CheckResult& result) {
  return format_search_counts(result) + format_search_bounds(result.search) +
         format_target_settings(target) + format_search_cost(result.search);
}

}  // namespace slotlab::cli
