#include "cli/report/verdicts.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/report/colour.h"

namespace slotlab::cli {
namespace {

// Returns the text that follows the property name.
std::string seen_text(const RunVerdict& observed) {
  const std::string when =
      observed.event ? (*observed.event == 0 ? std::string("in the initial state")
                                             : fmt::format("after event {}", *observed.event))
                     : std::string();
  const std::string why = observed.explanation.empty() ? "" : ": " + observed.explanation;
  switch (observed.modality) {
    case sim::Modality::always:
      return observed.event ? red("VIOLATED") + " " + when + why : "not violated in this run";
    case sim::Modality::sometimes:
      return observed.event ? green("reached") + " " + when : "not reached in this run";
    case sim::Modality::eventually_always:
      if (observed.violated) return red("VIOLATED") + ": the run repeats forever" + why;
      return observed.holds_at_end ? "true at the end" : "false at the end" + why;
    case sim::Modality::leads_to:
      return "not evaluated on a single run";
  }
  return "";
}

}  // namespace

std::string coloured(sim::Verdict verdict, std::string_view text) {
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

const char* verdict_shown(sim::Modality modality, sim::Verdict verdict) {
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

Json run_verdicts_json(const std::vector<RunVerdict>& observed) {
  Json json = Json::array();
  for (const RunVerdict& each : observed) {
    json.push_back({{"name", each.name},
                    {"modality", modality_word(each.modality)},
                    {"violated", each.violated},
                    {"event", each.event ? Json(*each.event) : Json()},
                    {"holds_at_end", each.holds_at_end},
                    {"explanation", each.explanation}});
  }
  return json;
}

std::string run_verdicts_text(const std::vector<RunVerdict>& observed) {
  std::size_t columns = 0;
  for (const RunVerdict& each : observed) columns = std::max(columns, each.name.size());
  std::string text;
  for (const RunVerdict& each : observed) {
    text += fmt::format("{:<{}}  {}\n", each.name, columns, seen_text(each));
  }
  return text;
}

}  // namespace slotlab::cli
