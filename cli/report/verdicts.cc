#include "cli/report/verdicts.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/report/colour.h"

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
      return yellow(text);
  }
  return std::string(text);
}

const char* verdict_label(sim::Modality modality, sim::Verdict verdict) {
  const bool sometimes = modality == sim::Modality::sometimes;
  switch (verdict) {
    case sim::Verdict::holds:
      return sometimes ? "reached" : "holds";
    case sim::Verdict::violated:
      return sometimes ? "NOT REACHED" : "VIOLATED";
    case sim::Verdict::inconclusive:
      return "inconclusive";
  }
  return "";
}

Json run_verdicts_to_json(const std::vector<RunVerdict>& verdicts) {
  Json json = Json::array();
  for (const RunVerdict& verdict : verdicts) {
    json.push_back({{"name", verdict.name},
                    {"modality", modality_name(verdict.modality)},
                    {"violated", verdict.violated},
                    {"event", verdict.event ? Json(*verdict.event) : Json()},
                    {"holds_at_end", verdict.holds_at_end},
                    {"explanation", verdict.explanation}});
  }
  return json;
}

std::string format_run_verdicts(const std::vector<RunVerdict>& verdicts) {
  std::size_t columns = 0;
  for (const RunVerdict& verdict : verdicts) columns = std::max(columns, verdict.name.size());
  std::string text;
  for (const RunVerdict& verdict : verdicts) {
    text += fmt::format("{:<{}}  {}\n", verdict.name, columns, format_run_verdict(verdict));
  }
  return text;
}

}  // namespace slotlab::cli
