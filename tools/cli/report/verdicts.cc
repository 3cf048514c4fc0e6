#include "tools/cli/report/verdicts.h"

#include <fmt/format.h>

#include "tools/cli/report/colour.h"
#include "tools/cli/report/table.h"

namespace slotlab::cli {
namespace {

// Returns the text that follows the property name.
std::string format_run_verdict(const RunVerdict& verdict) {
  const std::string when =
      verdict.event ? (*verdict.event == 0 ? std::string("in the initial state")
                                           : fmt::format("after event {}", *verdict.event))
                    : std::string();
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

}  // namespace

std::string colour_by_verdict(sim::Verdict verdict, std::string_view text) {
  switch (verdict) {
    case sim::Verdict::holds:
      return green(text);
    case sim::Verdict::violated:
      return red(text);
    case sim::Verdict::inconclusive:
    case sim::Verdict::bounded:
      return yellow(text);
  }
  return std::string(text);
}

Json run_verdicts_to_json(const std::vector<RunVerdict>& verdicts) {
  Json json = Json::array();
  for (const RunVerdict& verdict : verdicts) {
    json.push_back(
        {{"name", verdict.name},
         {"modality", modality_name(verdict.modality)},
         {"violated", verdict.violated},
         {"severity", verdict.severity ? Json(severity_name(*verdict.severity)) : Json()},
         {"event", verdict.event ? Json(*verdict.event) : Json()},
         {"holds_at_end", verdict.holds_at_end},
         {"explanation", verdict.explanation}});
  }
  return json;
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
