// The table of a cluster's shards before and after an operation.
#pragma once

#include "tools/check/question/check.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

struct ShardTable {
  std::string heading = {};         // which run it is about, and what has not gone as planned
  std::vector<TableRow> rows = {};  // the first has the titles; empty if there is no table
};

// These are about the timed run that the answer tells, or else one with the most frequent outcome.
ShardTable make_shard_table(const CheckResult& check);
std::string describe_moved_slots(const CheckResult& check);  // a line for each pair of shards
Json shards_to_json(const CheckResult& check);               // null if there is no table

}  // namespace slotlab::cli
