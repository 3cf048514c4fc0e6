// The built-in operations, such as operations/add-a-shard, for a cluster that the user has given.
// Their files in scenarios/operations show such steps for one small cluster.
#pragma once

#include <optional>
#include <string>

#include "models/protocol/slot_ranges.h"
#include "models/scenario/scenario.h"

namespace slotlab {

struct OperationOptions {
  oper::ToolVersion tool = oper::ToolVersion::redis_cli_7_0;
  std::optional<protocol::SlotRanges> slots = {};  // to move; by default, the operation chooses
  std::optional<std::string> shard = {};           // one of its nodes; likewise
  std::optional<std::string> to = {};              // the master that gets the slots; likewise
};

// Returns `cluster` with the operators of the operation `name`, and without faults.
// REQUIRES: `cluster` is a result of import_cluster(), and has the node `options.shard`.
// ERRORS: throws InputError if there is no such operation, or if the cluster or an option does not
// suit it.
scenario::Scenario make_operation(const std::string& name, scenario::Scenario cluster,
                                  const OperationOptions& options);

// Returns the masters that the operation cannot do without.
std::vector<std::string> list_involved_masters(const std::string& name,
                                               const scenario::Scenario& cluster,
                                               const OperationOptions& options);

// Returns the masters that own some of `slots`, and the one that receives them: `to`, or the first
// without slots if `prefers_empty` is set, or else the first that owns none of them.
// ERRORS: throws InputError if there is none.
std::pair<std::vector<std::string>, std::string> select_sources_and_destination(
    const scenario::Scenario& cluster, const protocol::SlotRanges& slots,
    const std::optional<std::string>& to, bool prefers_empty);

}  // namespace slotlab
