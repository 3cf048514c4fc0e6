// A run as a table: a row for each event that matters, and a column for each node that does.
#pragma once

#include <string>
#include <vector>

namespace slotlab {

struct RunTable {
  struct Row {
    std::string kind;                      // "2." for a cause; without causes, "step 4" or "fault"
    std::string event;                     // "B> SETSLOT 7 NODE B"
    std::vector<std::string> cells = {};   // by column, after the event: "A, importing"
    std::vector<std::size_t> events = {};  // their numbers in the run, from 1
  };
  std::string heading;  // what the columns of nodes show: "owner of slot 7 according to"
  std::vector<std::string> columns;  // the names of nodes, and last "epochs" if those matter
  std::vector<Row> rows;             // The first is the initial state.
};

}  // namespace slotlab
