// Suggests one edit to a learner's procedure, such as "move line 4, `A> ...`, after line 5". The
// candidates come from a diff with the level's solution, and the model checker rates each.
#include <fmt/format.h>

#include <algorithm>

#include "sim/base/text.h"
#include "tools/learn/session/procedure.h"

namespace slotlab::learn {
namespace {

constexpr std::size_t kMaxProcedureRows = 100;  // lines, including comments
constexpr std::size_t kMaxCheckedEdits = 5;     // per hint

// Returns a text that is equal for lines that differ only in case and spacing.
std::string normalize_line(const std::string& line) {
  std::string text;
  for (const std::string_view word : split_whitespace(line)) text += to_upper(word) + " ";
  return text;
}

ProcedureResult try_procedure(const Level& level, const std::string& text, Effort effort) try {
  return check_procedure(level, text, effort);
} catch (const InputError& error) {
  return {AnalysisStatus::failed, error.message()};
}

struct ProcedureEdit {
  std::string advice;
  std::vector<std::string> rows;  // the procedure after the edit
  auto at(std::size_t i) { return rows.begin() + static_cast<std::ptrdiff_t>(i); }
};

struct ProcedureDiff {
  struct MissingLine {
    std::size_t position = 0;  // the number of rows that precede it
    std::string text;
  };
  std::vector<MissingLine> missing;  // the lines that only the solution has
  std::vector<std::size_t> surplus;  // the indices of the commands that only the learner has
};

// Compares like diff(1), by the longest common subsequence (LCS) of the lines.
ProcedureDiff diff_procedures(const std::vector<std::string>& rows,
                              const std::vector<std::string>& solution) {
  const auto is_same = [&](std::size_t i, std::size_t j) {
    return normalize_line(rows[i]) == normalize_line(solution[j]);
  };
  // common[i][j] is the length of the LCS of rows[i..] and solution[j..].
  std::vector common(rows.size() + 1, std::vector<std::size_t>(solution.size() + 1));
  for (std::size_t i = rows.size(); i-- > 0;) {
    for (std::size_t j = solution.size(); j-- > 0;) {
      common[i][j] =
          is_same(i, j) ? common[i + 1][j + 1] + 1 : std::max(common[i + 1][j], common[i][j + 1]);
    }
  }
  ProcedureDiff diff;
  for (std::size_t i = 0, j = 0; i < rows.size() || j < solution.size();) {
    if (i < rows.size() && j < solution.size() && is_same(i, j)) {
      ++i;
      ++j;
    } else if (j < solution.size() && common[i][j + 1] == common[i][j]) {
      diff.missing.push_back({.position = i, .text = solution[j++]});
    } else {
      if (!is_comment_or_blank(rows[i])) diff.surplus.push_back(i);
      ++i;
    }
  }
  return diff;
}

// Lists the edits of one line that each remove a difference, and so lead towards the solution.
std::vector<ProcedureEdit> list_procedure_edits(const std::vector<std::string>& rows,
                                                ProcedureDiff diff) {
  std::vector<ProcedureEdit> edits;
  for (const auto& [position, text] : diff.missing) {
    const std::string place =
        position == 0 ? "before line 1" : fmt::format("after line {}", position);
    ProcedureEdit edit{fmt::format("insert `{}` {}", text, place), rows};
    edit.rows.insert(edit.at(position), text);
    const auto normalize_row = [&](std::size_t i) { return normalize_line(rows[i]); };
    const auto misplaced = std::ranges::find(diff.surplus, normalize_line(text), normalize_row);
    if (misplaced != diff.surplus.end()) {
      edit.advice = fmt::format("move line {}, `{}`, {}", *misplaced + 1, text, place);
      const bool is_shifted = *misplaced >= position;  // by the inserted line
      edit.rows.erase(edit.at(is_shifted ? *misplaced + 1 : *misplaced));
      diff.surplus.erase(misplaced);
    }
    edits.push_back(std::move(edit));
  }
  for (const std::size_t i : diff.surplus) {
    edits.push_back({fmt::format("delete line {}", i + 1), rows});
    edits.back().rows.erase(edits.back().at(i));
  }
  return edits;
}

}  // namespace

ProcedureHint find_procedure_hint(const Level& level, const std::string& text) {
  std::vector<std::string> rows;
  for (const std::string_view row : split(text, '\n')) rows.emplace_back(row);
  if (rows.size() > kMaxProcedureRows) throw InputError("expected at most 100 lines");
  const auto current = try_procedure(level, text, Effort::full);
  ProcedureHint hint{current.status, current.reason};
  if (current.status == AnalysisStatus::passed) return hint;
  const auto edits = list_procedure_edits(rows, diff_procedures(rows, level.solution));
  // An edit is better if it passes more stages or, in a tie, if it fails for a new reason.
  const auto rank = [&](const ProcedureResult& result) {
    const bool has_new_reason = result.passed_stages && result.reason != current.reason;
    return std::pair(result.passed_stages, has_new_reason);
  };
  std::optional<ProcedureResult> best;
  for (std::size_t i = 0; i < std::min(edits.size(), kMaxCheckedEdits); ++i) {
    const std::string procedure = join(edits[i].rows, "\n");
    const auto result = try_procedure(level, procedure, Effort::quick);
    if (best && rank(result) <= rank(*best)) continue;
    best = result;
    hint.advice = edits[i].advice;
    hint.procedure = procedure;
    if (result.status == AnalysisStatus::passed) break;
  }
  return hint;
}

}  // namespace slotlab::learn
