// A cell of a table of `slotlab crash-points` is the answer of `check` to one question, reduced to
// what usually happens and to all that is worse.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tools/check/question/check.h"

namespace slotlab::crash_points {

// The outcomes from the best to the worst, and among them a slot without an owner. A run with such
// a slot also counts as an outage or a loss of data.
enum class CellOutcome : std::uint8_t { done, unfinished, outage, no_owner, data_loss };

struct CellOutcomeCount {
  CellOutcome state = CellOutcome::done;
  std::uint64_t runs = 0;  // The timed runs that end in it; 0 if only the search has found it.
  std::optional<std::vector<Need>> needs = {};  // of the search's run, if that is known
  bool is_rare = false;                         // see is_rare()
};

struct Cell {
  CheckResult result = {};  // without its jobs
  // The most frequent outcome of the timed runs, if there are any. Then follow their worse ones,
  // and last what only the search has found.
  std::vector<CellOutcomeCount> ends = {};
  std::string unchecked = {};  // Why something worse may be missing, as a clause, or "".

  const timed::Estimate& estimate() const {  // without runs if none were made
    static const timed::Estimate kNone;
    return result.estimate ? *result.estimate : kNone;
  }
};

// `runs` is the number of timed runs, which may be 0.
Question make_cell_question(CheckTarget target, const SearchOptions& search, std::uint64_t runs);
// REQUIRES: the question is about a scenario, and has no servers.
Cell make_cell(CheckResult result);

// How the cells of a table are checked.
struct CellOptions {
  SearchOptions search = {};  // The state limit applies to each cell, and the budget to all.
  std::uint64_t runs = timed::kUsualRuns;
  WantedEvidence wants = {};
  // If set, it gets the index and the whole result of each cell, on several threads at once.
  std::function<void(std::size_t, const CheckResult&)> on_result = {};
};

// Answers make_question(0) to make_question(count - 1), which it calls on several threads. Once the
// budget is exhausted, the remaining cells are inconclusive.
// REQUIRES: count > 0. ERRORS: throws as answer_question() does.
std::vector<Cell> check_cells(std::size_t count,
                              const std::function<Question(std::size_t)>& make_question,
                              const CellOptions& options, const AnalysisContext& context);

}  // namespace slotlab::crash_points
