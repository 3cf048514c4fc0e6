#include "tools/cli/report/cell_text.h"

#include "tools/check/explanation/need_text.h"

#include <fmt/format.h>

#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/check/question/decision_text.h"

namespace slotlab::cli {
namespace {

using crash_points::Cell, crash_points::CellOutcome, crash_points::CellOutcomeCount;

std::string describe_end_state(const Cell& cell, const CellOutcomeCount& end) {
  const std::string name = end_state_name(end.state);
  if (end.runs == 0) return (end.is_rare ? "rarely " : "possibly ") + name;
  const std::uint64_t runs = cell.estimate().runs.size();
  if (end.state < CellOutcome::outage && end.state == cell.ends.front().state) return name;
  constexpr std::uint64_t kFewRuns = 5;
  if (runs < kMinRunsForPercentage || end.runs < kFewRuns)
    return fmt::format("{} {} of {}", name, end.runs, runs);
  return name + " " + format_percentage(end.runs, runs);
}

std::string label_needs(const std::vector<Need>& needs) {
  const Need first = needs.empty() ? Need() : needs.front();
  if (first.kind == Need::Kind::race) return "race";
  if (first.kind == Need::Kind::lost_packets) return "lost packets";
  if (first.kind == Need::Kind::no_times) return "no timing";
  return format_time(first.least) + (first.kind == Need::Kind::slow_operator ? " wait" : " late");
}

// Names a failure that the ends of the cell do not reveal, or returns "".
std::string describe_hidden_failure(const Cell& cell) {
  if (cell.result.decision.answer != Answer::fail || !has_failure(cell.result.endings)) return {};
  if (!cell.result.names_outcome())
    return "violates " + cell.result.told_finding()->violation.detected_by();
  const bool looks_harmless = cell.ends.size() == 1 && cell.ends[0].state < CellOutcome::outage;
  return looks_harmless ? "can fail" : "";
}

}  // namespace

const char* end_state_name(CellOutcome state) {
  constexpr std::array kNames = {"done", "unfinished", "outage", "no owner", "data loss"};
  return kNames.at(static_cast<std::size_t>(state));
}

std::vector<CellLine> list_cell_lines(const Cell& cell) {
  std::vector<CellLine> lines;
  for (const CellOutcomeCount& end : cell.ends)
    lines.push_back({describe_end_state(cell, end), end, end.needs ? label_needs(*end.needs) : ""});
  if (const std::string failure = describe_hidden_failure(cell); !failure.empty())
    lines.push_back({failure});
  const AnswerScope& scope = cell.result.coverage.scope;
  if (scope.needs_more_masters()) lines.push_back({fmt::format("(on {} masters)", scope.masters)});
  if (scope.needs_refusal) lines.push_back({"(if MIGRATE fails)"});
  if (!cell.unchecked.empty()) lines.push_back({lines.empty() ? "unknown" : "not fully checked"});
  if (lines.empty()) lines.push_back({to_lower(answer_name(cell.result.decision.answer))});
  return lines;
}

std::string label_cell(const Cell& cell) {
  return join(map_to_vector(list_cell_lines(cell), &CellLine::text), "; ");
}

}  // namespace slotlab::cli
