// The end of a report: how to repair the damage, and how to avoid it. All advice is the result of
// simulated runs, or the workaround of a documented finding.
#pragma once

#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Returns the lines "Repair" and "Prevent". One that does not apply has no text.
std::vector<LabelledLine> list_advice(const CheckResult& check);

// Says what the further columns of the table are, or returns "".
std::string describe_compared_runs(const CheckResult& check);
std::string describe_alternative(const Alternative& alternative);  // with all its outcomes

// Returns the commands of both recoveries after the first run, for --verbose.
std::string format_recovery_commands(const timed::Recoveries& recoveries);
Json recoveries_to_json(const timed::Recoveries& recoveries);

}  // namespace slotlab::cli
