// Tables whose cells are answers of `check`. The terminal and the page draw the same values.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "tools/check/crash_points/cell.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

struct CellTable {
  struct Row {
    std::vector<std::string> labels;      // equally many in each row
    std::vector<std::size_t> cells = {};  // by their index; the last columns may be empty
  };
  std::vector<std::string> headings;  // of the labels, and then of the cells
  std::vector<Row> rows = {};
  std::size_t lines_per_row = 2;  // unless a cell needs more
};

struct CellCaption {
  std::string fault;  // "B crashes between 4 and 5"
  // The `check` that has this answer, in the parts between which a line may break. It is empty if
  // no file has the scenario.
  std::vector<std::string> command;
  Json question;  // the keys that identify the cell in JSON
};

struct CellLayout {
  std::string headline;  // It follows the name of the verdict.
  std::vector<CellTable> tables = {};
  std::vector<CellCaption> captions = {};   // of each cell
  std::string note = {};                    // says what was checked
  std::vector<std::string> unchecked = {};  // the input that no cell has
  std::string nodes = {};                   // see describe_real_nodes()
};

// Returns the cells with the greatest share of `state`, of those that can end in it.
std::vector<std::size_t> list_most_likely(std::span<const crash_points::Cell> cells,
                                          crash_points::CellOutcome state);
// Returns the cell to look at first. REQUIRES: there is one.
std::size_t select_example_cell(std::span<const crash_points::Cell> cells);

// Returns `report` with the verdict, the tables and the note as its text, and "cells" in its JSON.
CommandReport add_cell_tables(CommandReport report, const CellLayout& layout,
                              std::span<const crash_points::Cell> cells);

// Returns the answer of each cell in a sentence, for --verbose.
std::string format_cell_answers(const CellLayout& layout,
                                std::span<const crash_points::Cell> cells);

// Returns the map of render_map_page().
Json cell_map_to_json(const CellLayout& layout, std::span<const crash_points::Cell> cells);

}  // namespace slotlab::cli
