#include "tools/cli/report/check_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "tools/analysis/check/stop_text.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/assumptions.h"
#include "tools/cli/report/table.h"
#include "tools/cli/report/verdicts.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kIndent = 12;

std::string format_labelled_list(const std::string& label, const std::vector<std::string>& parts) {
  return wrap_list(fmt::format("{:<{}}", label, kIndent), parts);
}

// Estimates the unexplored states, which is possible only once the BFS levels shrink.
std::string format_remaining_states(const sim::ExploreResult& result) {
  if (!result.estimated_states_left)
    return "remaining states unknown (the frontier is still growing)";
  return fmt::format("up to about {} left if the frontier keeps shrinking",
                     format_count(*result.estimated_states_left, "state"));
}

std::string format_search_counts(const sim::ExploreResult& result) {
  std::vector<std::string> parts = {format_count(result.states, "state"),
                                    format_count(result.transitions, "transition"),
                                    fmt::format("depth {}", result.depth)};
  if (result.rounds > 1) parts.push_back(fmt::format("{} search passes", result.rounds));
  if (result.stopped_by == sim::StopCause::decided) {
    parts.push_back("stopped because all properties are decided");
  } else if (!result.complete) {
    parts.push_back(fmt::format("INCOMPLETE ({})", format_stop_cause(*result.stopped_by)));
    parts.push_back(fmt::format("{} in the frontier", format_count(result.frontier_size, "state")));
    parts.push_back(format_remaining_states(result));
  } else if (result.bounds.empty()) {
    parts.push_back("complete");
  }
  return format_labelled_list("Explored:", parts);
}

std::string format_search_bounds(const sim::ExploreResult& result) {
  if (result.bounds.empty()) return "";
  std::vector<std::string> parts;
  bool any_hit = false;
  for (const sim::Bound& bound : result.bounds) {
    parts.push_back(bound.name + (bound.hit ? "*" : ""));
    any_hit = any_hit || bound.hit;
  }
  if (result.complete) parts.front().insert(0, "within ");
  std::string text = format_labelled_list(result.complete ? "Complete:" : "Bounds:", parts);
  if (any_hit)
    text +=
        fmt::format("{:{}}(* bound reached: behaviour beyond it was not explored)\n", "", kIndent);
  return text;
}

std::string format_fault_bounds(const sim::ExploreResult& result) {
  std::vector<std::string> allowed;
  for (const sim::Bound& bound : result.bounds) {
    if (bound.is_budget) allowed.push_back(bound.name);
  }
  return allowed.empty() ? "without faults"
                         : fmt::format("with at most {}", fmt::join(allowed, ", "));
}

std::string format_bounded_search(const CheckResult& result) {
  if (!depends_on_bounded_search(result)) return "";
  std::string text = describe_bounded_search(*result.bounded);
  const sim::ExploreResult& search = result.search;
  if (result.max_delays && search.stopped_by == sim::StopCause::decided) {
    return wrap_text(fmt::format("{:<{}}", "Explored:", kIndent),
                     format_count(search.states, "state") + ", until all properties were decided");
  }
  if (result.max_delays && search.stopped_by != sim::StopCause::delays) {
    text +=
        fmt::format("; level {} stopped after {} ({})", result.bounded->level_states.size(),
                    format_count(search.states, "state"), format_stop_cause(*search.stopped_by));
  }
  text += "; " + format_fault_bounds(search) + "\n" +
          explain_delay_bound(result.bounded->level_states.size() > 1 ? 1 : 0);
  return wrap_text(fmt::format("{:<{}}", "Bounded:", kIndent), text);
}

// Formats the state count and fault bounds for the default, non-verbose report.
std::string format_search_summary(const CheckTarget& target, const sim::ExploreResult& result) {
  if (!result.complete) return format_search_counts(result);
  const std::string states = format_count(result.states, "state");
  const std::string faults = format_fault_bounds(result);
  return wrap_text(fmt::format("{:<{}}", "Explored:", kIndent),
                   target.system == nullptr
                       ? "all " + states
                       : fmt::format("all interleavings {}: {}", faults, states));
}

std::string format_search_cost(const sim::ExploreResult& result) {
  const double rate =
      result.seconds > 0 ? static_cast<double>(result.transitions) / result.seconds : 0;
  return fmt::format("{:<{}}{}, {} transitions/s, peak memory {}\n", "Resources:", kIndent,
                     format_seconds(result.seconds),
                     format_number(static_cast<std::uint64_t>(rate)),
                     format_bytes(result.peak_memory_bytes));
}

// Says how far the search for worse violations went, unless all violations are permanent.
std::string format_severity_search(const CheckResult& result) {
  std::vector<std::string> names;
  for (const sim::PropertyResult& property : result.search.properties) {
    if (property.severity && property.severity != sim::Severity::permanent) {
      names.push_back(property.name);
    }
  }
  if (names.empty()) return "";
  return wrap_text(fmt::format("{:<{}}", "Severity:", kIndent),
                   fmt::format("{}: {}", fmt::join(names, ", "), describe_severity_search(result)));
}

std::string format_target_settings(const CheckTarget& target) {
  std::vector<std::string> parts;
  for (const auto& [name, value] : target.settings) {
    if (name == "version") continue;  // Printed with the assumptions.
    parts.push_back(value.empty() ? name : name + " " + value);
  }
  return parts.empty() ? "" : format_labelled_list("Settings:", parts);
}

}  // namespace

std::string format_verdicts(const CheckTarget& target, const CheckResult& result) {
  const auto& properties = result.search.properties;
  std::vector<TableRow> rows;
  for (std::size_t i = 0; i < properties.size(); ++i) {
    const sim::PropertyResult& property = properties[i];
    const char* const label = verdict_label(property.modality, property.verdict);
    rows.push_back({property.name, colour_by_verdict(property.verdict, label),
                    describe_verdict(target, result, i)});
  }
  std::string text = format_table(rows);
  const auto has_run = [](const sim::PropertyResult& property) { return property.run.has_value(); };
  if (!result.unhonoured.empty() && std::ranges::all_of(properties, has_run)) {
    text += "\n" + wrap_text("INCONCLUSIVE: ", result.unhonoured);
  }
  if (result.assumptions.empty()) return text;
  return text + "\n" + format_severity_search(result) + format_assumptions(result.assumptions);
}

std::string format_check_report(const CheckTarget& target, const CheckResult& result,
                                const ReportParts& parts) {
  const sim::ExploreResult& search = result.search;
  std::string text =
      (target.scenario ? "" : target.title + "\n") + "\n" + format_verdicts(target, result) + "\n";
  if (!parts.server.empty()) text += parts.server + "\n";
  if (!parts.evidence.empty()) text += parts.evidence + "\n";
  if (!result.max_delays) {
    text += parts.verbose ? format_search_counts(search) : format_search_summary(target, search);
  }
  text += format_bounded_search(result);
  if (parts.verbose) {
    text +=
        format_search_bounds(search) + format_target_settings(target) + format_search_cost(search);
  }
  const auto append_command = [&](const char* label, const std::string& command_line) {
    if (!command_line.empty()) text += fmt::format("{:<{}}{}\n", label, kIndent, command_line);
  };
  append_command("Explain:", parts.explain_command);
  if (!target.scenario) append_command("Replay:", parts.replay_command);
  append_command("Retry:", parts.retry_command);
  append_command("Accept:", parts.accept_command);
  return text;
}

}  // namespace slotlab::cli
