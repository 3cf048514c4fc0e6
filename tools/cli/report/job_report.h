// Lists the jobs of a check, for --verbose and for JSON.
#pragma once

#include <string>

#include "tools/check/question/evidence.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Returns a table with one row for each job: what it tries, on which scenario, and how it ends.
std::string format_jobs(JobResults results);
Json jobs_to_json(JobResults results);  // docs/reference/formats.md defines the keys.

}  // namespace slotlab::cli
