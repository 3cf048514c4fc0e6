// The columns of a run's table. A cell has the owner of the damaged slot in one node's view, such
// as "A migrating (1)", where the number counts that node's keys. Internal to this directory.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tools/check/explanation/run_history.h"
#include "tools/cluster/cause/finding.h"

namespace slotlab {

struct ViewColumns {
  std::set<std::size_t> nodes;
  bool shows_keys = false;
  std::set<std::size_t> epoch_nodes;  // If there are any, a last column has their config epochs.
};

// Selects the nodes of the causes, and then those that have most to do with the outcome.
ViewColumns select_view_columns(const RunHistory& history,
                                const std::vector<Finding::Link>& causes);

// Returns the cells after the event with this number; 0 is the initial state.
std::vector<std::string> format_view_cells(const RunHistory& history, const ViewColumns& columns,
                                           std::size_t position);

}  // namespace slotlab
