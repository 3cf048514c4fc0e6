// The grid of `slotlab crash-points`: a row for each failure, and a column for each step of a
// procedure. A cell is the answer of `check` for that failure, between the previous step and this.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/answer/brief_answer.h"
#include "tools/analysis/check/check.h"
#include "tools/analysis/target/variation.h"

namespace slotlab::crash_points {

enum class CrashKind : std::uint8_t {
  abort,      // The operator stops and does not resume.
  permanent,  // A node crashes and stays down.
  restart,    // A node crashes and restarts at any later time.
  failover,   // A replica of a master gets CLUSTER FAILOVER.
};

// Returns the word for a row, such as "crashes" in "B crashes".
constexpr const char* crash_kind_name(CrashKind kind) {
  constexpr const char* kNames[] = {"stops", "crashes", "restarts", "fails over"};
  return kNames[static_cast<std::size_t>(kind)];
}

struct CrashSpec {
  std::string process;  // The name of the operator or node.
  CrashKind kind = CrashKind::abort;
  std::string role = {};  // "source" or "destination" of a step that migrates keys, or else empty.
};

struct CrashPoint {
  std::size_t row = 0;
  // The index of the step before or during which the failure occurs, or the number of steps for a
  // failure after the last one.
  std::size_t column = 0;
};

struct Cell {
  BriefAnswer answer = {};            // of the search and the timed runs together
  frequency::Estimate estimate = {};  // without runs if none were made
};

struct CrashGrid {
  scenario::Scenario scenario;  // A tool such as redis-cli is expanded into its steps.
  std::vector<CrashSpec> rows;
  std::vector<CrashPoint> points;      // Row by row. The operator cannot stop after its last step.
  std::vector<Cell> cells;             // Indexed like `points`.
  std::vector<std::string> unchecked;  // The faults of the scenario that no cell has.
  std::vector<scenario::Assumption> assumptions;  // Those of the cells without a failure.
  bool has_open_size = false;                     // See Question.

  const oper::Plan& steps() const { return scenario.operators.front().steps; }
  const CrashSpec& row_of(std::size_t cell) const { return rows[points[cell].row]; }
};

// Returns the empty grid of the first operator's procedure. Its rows are the operator's abort,
// a permanent crash and a restart of each node, and a manual failover of each master that has a
// replica, or only those of `process`.
// REQUIRES: `target` is a scenario, not a textbook model.
// ERRORS: throws InputError if there is no operator, its tool has no fixed plan, or `process` is
// unknown.
CrashGrid make_crash_grid(const CheckTarget& target, const std::optional<std::string>& process);

// Returns the options of `check` that select the cell with this index in CrashGrid::cells.
Variation make_cell_variation(const CrashGrid& grid, std::size_t cell);

// Returns the question of a cell. Here and below, `runs` is the number of timed runs: 0 for none,
// and nullopt for the default of `check`.
Question make_cell_question(CheckTarget target, const SearchOptions& options,
                            std::optional<std::uint64_t> runs, bool has_open_size = false);
inline Cell make_cell(const CheckResult& result) {
  return {result.verdict, result.estimate ? *result.estimate : frequency::Estimate()};
}

// Checks each cell in turn, after calling `on_cell` with its index. The state limit applies to each
// cell, and the budget to all. Once that is exhausted, the remaining cells become inconclusive,
// except for the failures that an earlier call has found.
void check_crash_grid(CrashGrid& grid, const SearchOptions& options,
                      std::optional<std::uint64_t> runs,
                      const std::function<void(std::size_t)>& on_cell);

// Returns the outcome that `check` names, in capitals for a failure, and its share: "OUTAGE 74 %".
// Without one, returns "?" if the answer is inconclusive, and else "no failure" or "FAIL".
std::string label_answer(const BriefAnswer& answer);

// The table of `slotlab crash-points --methods`: the ways to move a slot, each with a fault at any
// time of the migration.

struct MethodRow {
  std::string method, dialect;
  // For a permanent crash of the source, one of the destination, and a manual failover of either.
  std::array<Cell, 3> cells = {};
  // The 95 % interval of the time per slot during which one of these faults, taken at random, leads
  // to an outage or data loss.
  sim::Duration min_risk = {}, max_risk = {};
  std::size_t rank =
      0;  // From 1; equal if the intervals overlap. 0 for a proposal, or without runs.
};

// Returns the rows by their rank, and then those without one.
// `load` has the keys per slot, the traffic and, unless that is open, the number of masters.
std::vector<MethodRow> compare_methods(const Variation& load, const SearchOptions& search,
                                       std::optional<std::uint64_t> runs,
                                       const AnalysisContext& context);

}  // namespace slotlab::crash_points
