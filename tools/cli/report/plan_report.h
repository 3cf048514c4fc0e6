// Formats the repair of one finding, as a part of the diagnosis report.
#pragma once

#include <string>

#include "tools/analysis/diagnose/plan/planner.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

struct PlanReport {
  const repair::Evidence& evidence;
  const repair::Topology& topology;
  const repair::Finding& finding;
  const repair::Repair& repair;
  bool explain = false;  // also show the checks of each step, and counterexamples
};

// The plan, its verdict and its risks, or the reason why there is none.
std::string format_repair(const PlanReport& report);
std::string format_unsafe_actions(const PlanReport& report);
// Adds members to the finding's object; see docs/reference/formats.md.
void add_repair_json(const PlanReport& report, Json& json);

// A wrapped paragraph after a label such as "Repair:". Empty if `text` is.
std::string format_section(const char* label, const std::string& text);
// One sentence per item, with the label before the first.
std::string format_section_items(const char* label, const std::vector<std::string>& items);

}  // namespace slotlab::cli
