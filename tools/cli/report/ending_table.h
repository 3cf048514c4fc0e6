// The endings of a check as a table, a story and JSON. The terminal and the page show the same.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/check/question/check.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {

struct EndingColumn {
  std::string title;
  std::vector<Ending> endings;
  const CheckResult* result = nullptr;  // that has them; null if they are only a sample
  // Optional. Returns the options that select its example.
  std::function<std::string(const Ending&)> select = {};
};

struct EndingRow {
  TableRow cells;
  std::optional<std::size_t> ending = {};  // of the first column, if that has it
};

// Returns the column of the check, and one for each alternative that it is compared with.
std::vector<EndingColumn> list_ending_columns(const CheckResult& check);
// Returns the titles and a row for each ending of any column, or nothing if there is no ending.
// REQUIRES: a result is about a scenario.
std::vector<EndingRow> tabulate_endings(std::span<const EndingColumn> columns);
std::string format_endings(std::span<const EndingColumn> columns);  // after a blank line

std::string name_story(const Finding& finding);        // "How the outage happens (--seed 6)"
std::string format_story_time(const StoryLine& line);  // "4.3 ms", "End" or ""
std::string format_story(const Finding& finding);      // after a blank line; "" if it has none

Json endings_to_json(const CheckResult& check);
Json extent_to_json(const Outcome& outcome);
Json needs_to_json(const std::optional<std::vector<Need>>& needs);

}  // namespace slotlab::cli
