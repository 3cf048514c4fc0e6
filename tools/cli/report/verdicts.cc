// A CheckResult has the verdicts on all runs. A RunVerdict, from `show`, is about a single run.
#include "tools/cli/report/verdicts.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "tools/cli/report/colour.h"
#include "tools/cli/report/report.h"
#include "tools/cli/report/table.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

std::string format_run_verdict(const RunVerdict& verdict) {
  const auto event = verdict.event.value_or(0);  // The first that violates or reaches it.
  const std::string when =
      event == 0 ? "in the initial state" : fmt::format("after event {}", event);
  const std::string detail = verdict.explanation.empty() ? "" : ": " + verdict.explanation;
  switch (verdict.modality) {
    case sim::Modality::always:
      return verdict.event ? red("VIOLATED") + " " + when + detail : "not violated in this run";
    case sim::Modality::sometimes:
      return verdict.event ? green("reached") + " " + when : "not reached in this run";
    case sim::Modality::eventually_always:
      if (verdict.violated) return red("VIOLATED") + ": the run repeats forever" + detail;
      return verdict.holds_at_end ? "true at the end" : "false at the end" + detail;
    case sim::Modality::leads_to:
      return "not evaluated on a single run";
  }
  return "";
}

std::string colour_by_verdict(sim::Verdict verdict, std::string_view text) {
  if (verdict == sim::Verdict::holds) return green(text);
  return verdict == sim::Verdict::violated ? red(text) : yellow(text);
}

}  // namespace

std::string format_verdict_table(const CheckTarget& target, const CheckResult& result) {
  std::vector<TableRow> rows;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    const sim::PropertyResult& property = result.search.properties[i];
    const char* const label = verdict_label(property.modality, property.verdict);
    rows.push_back({property.name, colour_by_verdict(property.verdict, label),
                    describe_verdict(target, result, i)});
  }
  return format_table(rows);
}

std::string format_severity_search(const CheckResult& result) {
  std::vector<std::string> names;
  for (const sim::PropertyResult& property : result.search.properties) {
    if (property.severity && property.severity != sim::Severity::permanent) {
      names.push_back(property.name);
    }
  }
  if (names.empty()) return "";
  return format_labelled_paragraph(
      "Severity:", fmt::format("{}: {}", fmt::join(names, ", "), describe_severity_search(result)));
}

std::string format_verdicts(const CheckTarget& target, const CheckResult& result) {
  std::string text = format_verdict_table(target, result);
  // Say what the model ignores, unless the table does so in the row of a property without a run.
  const auto has_run = [](const sim::PropertyResult& property) { return property.run.has_value(); };
  if (!result.ignored_input.empty() && std::ranges::all_of(result.search.properties, has_run)) {
    text += "\n" + wrap_text("INCONCLUSIVE: ", result.ignored_input);
  }
  if (result.assumptions.empty()) return text;
  return text + "\n" + format_severity_search(result) + format_assumptions(result.assumptions);
}

Json run_verdict_to_json(const RunVerdict& verdict) {
  return {{"name", verdict.name},
          {"modality", sim::modality_name(verdict.modality)},
          {"violated", verdict.violated},
          {"severity", severity_or_null(verdict.severity)},
          {"event", value_or_null(verdict.event)},
          {"holds_at_end", verdict.holds_at_end},
          {"explanation", verdict.explanation}};
}

std::string format_run_verdicts(const std::vector<RunVerdict>& verdicts) {
  std::vector<TableRow> rows;
  for (const RunVerdict& verdict : verdicts) {
    std::string text = format_run_verdict(verdict);
    if (verdict.severity) text += fmt::format(" ({})", severity_name(*verdict.severity));
    rows.push_back({verdict.name, text});
  }
  return format_table(rows);
}

}  // namespace slotlab::cli
