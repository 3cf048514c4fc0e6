// The two tables of `slotlab table`: what a death at each step leaves behind, and which orders of
// the steps are safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "cli/commands/options.h"

namespace slotlab::cli {

struct TableOptions {
  std::string file;
  std::optional<std::string> dialect;
  SearchOptions search;  // depth and states are those of each single search
  bool json = false;
  std::string repair = "fix";          // see kRepairs in repair.h
  std::optional<std::string> process;  // whose deaths; none: everybody's
  bool orders = false;                 // the table of orders instead
  std::vector<std::string> keep;       // orders that keep this: "1<2<4,3<5"
};

constexpr std::uint64_t kTableStatesMax = 1'000'000;  // of one search, unless told otherwise

ExitStatus crash_table(const TableOptions& options);
ExitStatus orders_table(const TableOptions& options);

}  // namespace slotlab::cli
