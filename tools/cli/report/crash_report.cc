// The report of `crash-points --verbose`: for each crash and each point of the procedure, the
// possible end states before and after the repair. The text comes first, then the JSON form.
#include "tools/cli/report/crash_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/violation_text.h"
#include "sim/base/quantities.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/assumptions.h"
#include "tools/cli/report/report.h"
#include "tools/cli/report/table.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using crash_points::CrashAnalysis;
using crash_points::CrashKind;
using crash_points::CrashOutcome;
using crash_points::CrashPoint;
using crash_points::CrashResult;
using crash_points::CrashSpec;
using crash_points::list_losses;
using crash_points::RepairedState;
using crash_points::RepairKind;

const char* step_timing_name(crash_points::StepTiming timing) {
  static constexpr const char* kNames[] = {"before", "during", "after"};
  return kNames[static_cast<std::size_t>(timing)];
}

std::string format_procedure_step(const oper::Step& step) {
  if (step.send) return fmt::format("to {}: {}", step.to.value, step.send->command_text.value);
  return fmt::format("migrate keys of slot {} from {} to {}", step.move->slot.value,
                     step.move->from.value, step.move->to.value);
}

std::string format_crash_point(const CrashAnalysis& analysis, const CrashPoint& point) {
  return fmt::format("{} step {}", step_timing_name(point.timing),
                     analysis.steps[point.step].label.value);
}

std::string format_crash_points(const CrashAnalysis& analysis,
                                const std::vector<CrashPoint>& points) {
  std::vector<std::string> names;
  for (const CrashPoint& point : points) names.push_back(format_crash_point(analysis, point));
  return fmt::format("{}", fmt::join(names, ", "));
}

std::string format_crash(const CrashSpec& crash) {
  if (crash.kind == CrashKind::abort) return fmt::format("{} aborts", crash.process);
  return fmt::format("{} ({}) crashes {}", crash.process, format_role(crash),
                     crash.kind == CrashKind::restart ? "and restarts" : "permanently");
}

std::string format_end_state(const properties::ClusterSummary& summary,
                             const std::vector<std::string>& violated) {
  std::string text = properties::format_summary(summary);
  if (violated.empty()) return text;
  const std::vector<std::string> losses = list_losses(summary);
  if (!losses.empty()) text = fmt::format("LOST {}. {}", fmt::join(losses, ", "), text);
  return text + fmt::format(". Violated: {}", fmt::join(violated, ", "));
}

std::string format_crash_outcome(const CrashOutcome& outcome) {
  std::string out =
      wrap_text("    End state:    ",
                fmt::format("{}. {}", format_end_state(outcome.summary, outcome.violated),
                            fmt::join(outcome.operator_statuses, "; or ")));
  if (outcome.severity) {
    std::string text = severity_name(*outcome.severity);
    if (outcome.undone_failover) text += ": " + format_violation(*outcome.undone_failover);
    out += wrap_text("    Severity:     ", text);
  }
  for (const RepairedState& repaired : outcome.repaired) {
    const bool same = repaired.summary == outcome.summary && repaired.violated == outcome.violated;
    std::string after =
        same ? std::string("unchanged") : format_end_state(repaired.summary, repaired.violated);
    if (!repaired.finished) after += ". Repair status: " + repaired.status;
    out += wrap_text("    After repair: ", after);
  }
  return out;
}

// Lists lost data, open slots and misplaced keys, such as "key k2 stored on B". Returns
// "healthy" if there is no problem.
std::string format_remaining_problems(const properties::ClusterSummary& summary,
                                      const std::vector<std::string>& violated) {
  std::vector<std::string> parts = list_losses(summary);
  if (!parts.empty()) parts.front().insert(0, "LOST ");
  for (const auto& open_slot : summary.open_slots)
    parts.push_back(properties::format_open_slot(open_slot));
  for (const auto& key : crash_points::list_misplaced_keys(summary)) {
    parts.push_back(fmt::format("key {} stored on {}", key.key, fmt::join(key.nodes, " and ")));
  }
  if (parts.empty() && !violated.empty()) parts.push_back(format_summary(summary));
  return parts.empty() ? "healthy" : fmt::format("{}", fmt::join(parts, ", "));
}

// Formats one line per point at which the operator aborts: the problems before and after repair.
std::string format_abort_rows(const CrashAnalysis& analysis, const CrashResult& result) {
  std::string text;
  for (const auto& [point, outcomes] : result.rows) {
    std::set<std::string> before, after;
    for (const CrashOutcome& outcome : outcomes) {
      before.insert(format_remaining_problems(outcome.summary, outcome.violated));
      for (const RepairedState& repaired : outcome.repaired) {
        after.insert(format_remaining_problems(repaired.summary, repaired.violated));
      }
    }
    std::string description = fmt::format("End state: {}", fmt::join(before, "; or "));
    if (analysis.repair != RepairKind::none && before != after) {
      description +=
          fmt::format(". After {}: {}", repair_name(analysis.repair), fmt::join(after, "; or "));
    }
    text += wrap_text(fmt::format("  {:<14}  ", format_crash_point(analysis, point)), description);
  }
  return text;
}

// Summarizes whether the operator can be aborted safely and whether the repair then succeeds.
std::string format_abort_verdict(const CrashAnalysis& analysis, const CrashResult& result) {
  const crash_points::UnsafePoints unsafe = crash_points::find_unsafe_points(result);
  std::string text = "the abort itself loses nothing";
  if (!unsafe.crash_loses_data.empty()) {
    text = "loses slots or keys " + format_crash_points(analysis, unsafe.crash_loses_data);
  }
  if (analysis.repair == RepairKind::none) return text;
  const char* const name = repair_name(analysis.repair);
  if (!unsafe.repair_loses_data.empty()) {
    text += fmt::format("; {} can LOSE DATA after an abort {}", name,
                        format_crash_points(analysis, unsafe.repair_loses_data));
  }
  if (!unsafe.unrepaired.empty()) {
    text += fmt::format("; {} does not repair an abort {}", name,
                        format_crash_points(analysis, unsafe.unrepaired));
  }
  if (unsafe.repair_loses_data.empty() && unsafe.unrepaired.empty()) {
    text += fmt::format("; {} repairs every abort, given the scenario's keys and no client traffic",
                        name);
  }
  return text;
}

// Formats the outcomes of a node's crash, merging consecutive crash points with equal outcomes.
std::string format_node_crash_rows(const CrashAnalysis& analysis, const CrashResult& result) {
  std::string text;
  for (auto row = result.rows.begin(); row != result.rows.end();) {
    const std::vector<CrashOutcome>& outcomes = row->second;
    std::vector<CrashPoint> points;
    for (; row != result.rows.end() && row->second == outcomes; ++row) points.push_back(row->first);
    text += wrap_text("  ", format_crash_points(analysis, points));
    for (const CrashOutcome& outcome : outcomes) text += format_crash_outcome(outcome);
  }
  return text;
}

std::string format_crash_delay_bound(const CrashAnalysis& analysis) {
  if (!analysis.max_delays) return "";
  std::string text = fmt::format(
      "all runs with {}{}; repairs without delays. {}", *analysis.max_delays == 0 ? "" : "up to ",
      format_count(*analysis.max_delays, "delay"), explain_delay_bound(*analysis.max_delays));
  const auto differs = [&](const auto& each) { return each.max_delays != analysis.max_delays; };
  if (std::ranges::any_of(analysis.crashes, differs)) {
    text += " Restarts are checked without delays, unless you pass --delays.";
  }
  if (!analysis.is_bound_requested) text += " Pass --delays 0 to accept this bound.";
  return wrap_text("Bounded:    ", text);
}

Json end_state_to_json(const properties::ClusterSummary& summary,
                       const std::vector<std::string>& violated) {
  Json json;
  json["text"] = properties::format_summary(summary);
  json["owners"] = Json::array();
  for (const auto& slot : summary.slots) {
    Json views = Json::object();
    for (const auto& [observer, owner] : slot.views) views[observer] = owner;
    json["owners"].push_back({{"slot", slot.slot},
                              {"owner", format_owner(slot)},
                              {"has_owner", slot.owned},
                              {"views", views}});
  }
  json["open_slots"] = Json::array();
  for (const auto& open_slot : summary.open_slots) {
    json["open_slots"].push_back({{"node", open_slot.node},
                                  {"slot", open_slot.slot},
                                  {"state", open_slot.migrating ? "migrating" : "importing"},
                                  {"peer", open_slot.peer}});
  }
  json["keys"] = Json::array();
  for (const auto& key : summary.keys) {
    json["keys"].push_back({{"key", key.key}, {"slot", key.slot}, {"nodes", key.nodes}});
  }
  json["permanently_down"] = summary.permanently_down;
  json["properties"] = Json::object();
  for (const std::string& name : properties::list_default_checks(properties::kCrashPoints)) {
    json["properties"][name] = std::ranges::count(violated, name) == 0;
  }
  json["lost"] = list_losses(summary);
  return json;
}

Json crash_outcome_to_json(const CrashOutcome& outcome) {
  Json json;
  json["before_repair"] = end_state_to_json(outcome.summary, outcome.violated);
  json["before_repair"]["operators"] = outcome.operator_statuses;
  json["severity"] = severity_or_null(outcome.severity);
  json["failover_undone"] = outcome.undone_failover.has_value();
  json["after_repair"] = Json::array();
  for (const RepairedState& repaired : outcome.repaired) {
    Json after = {{"repair_status", repaired.status}};
    after.update(end_state_to_json(repaired.summary, repaired.violated));
    json["after_repair"].push_back(after);
  }
  return json;
}

Json crash_row_to_json(const CrashAnalysis& analysis, const CrashSpec& crash,
                       const CrashPoint& point, const std::vector<CrashOutcome>& outcomes) {
  const oper::Step& step = analysis.steps[point.step];
  Json json;
  json["step"] = step.label.value;
  json["description"] = format_procedure_step(step);
  json["when"] = step_timing_name(point.timing);
  json["process"] = crash.process;
  json["role"] = format_role(crash);
  json["crash"] = crash.kind == CrashKind::restart ? "restart" : "permanent";
  const auto has_loss = [](const auto& state) { return !list_losses(state.summary).empty(); };
  json["lost"] = std::ranges::any_of(outcomes, has_loss);
  json["lost_after_repair"] = std::ranges::any_of(outcomes, [&](const CrashOutcome& outcome) {
    return std::ranges::any_of(outcome.repaired, has_loss);
  });
  json["end_states"] = Json::array();
  for (const CrashOutcome& outcome : outcomes)
    json["end_states"].push_back(crash_outcome_to_json(outcome));
  return json;
}

// Adds the worst of `outcomes` as a finding, unless all are healthy. `row` is their JSON form.
void add_crash_finding(const Json& row, const std::vector<CrashOutcome>& outcomes, Report& report) {
  const auto worst = std::ranges::max_element(
      outcomes, {}, [](const CrashOutcome& each) { return std::pair(each.severity, each.result); });
  if (worst == outcomes.end() || !worst->severity) return;
  // An end state with a severity but no violated property is reported as a loss of writes.
  ReportedFinding finding{.property = properties::kNoLostWrites,
                          .severity = worst->severity,
                          .outcome = format_end_state(worst->summary, worst->violated)};
  if (!worst->violated.empty()) finding.property = worst->violated.front();
  if (worst->result == crash_points::EndResult::undone_failover) {
    finding.property = worst->undone_failover->property;
    finding.outcome = format_violation(*worst->undone_failover);
  }
  for (const char* key : {"process", "crash", "when", "step"}) finding.details[key] = row[key];
  report.findings.push_back(std::move(finding));
}

std::vector<std::string> list_crash_gaps(const CrashAnalysis& analysis) {
  std::vector<std::string> gaps = analysis.unchecked;
  for (const CrashResult& result : analysis.crashes) {
    if (result.complete && !result.has_blocked_states) continue;
    gaps.push_back(format_crash(result.crash) +
                   (result.complete ? ": some runs need more elections or timeouts than allowed"
                                    : ": the search stopped early"));
  }
  if (analysis.max_delays && !analysis.is_bound_requested) {
    gaps.emplace_back("runs with delays; pass --delays 0 to accept this bound");
  }
  return gaps;
}

}  // namespace

std::string format_crash_report(const CheckTarget& target, const CrashAnalysis& analysis,
                                bool interrupted) {
  std::vector<TableRow> steps;
  for (const oper::Step& step : analysis.steps) {
    steps.push_back({step.label.value, format_procedure_step(step)});
  }
  std::string text =
      fmt::format("{}, {}\n\n{}\n", target.title, target.dialect, format_table(steps, 2));
  for (const std::string& part : analysis.unchecked) text += wrap_text("INCONCLUSIVE: ", part);
  text += fmt::format("Repair:     {}\n", repair_name(analysis.repair));
  text += format_crash_delay_bound(analysis);
  for (const CrashResult& result : analysis.crashes) {
    if (result.crash.kind != CrashKind::abort || !result.complete) continue;
    text += wrap_text("Abort:      ", format_abort_verdict(analysis, result));
  }
  for (const std::string& warning : analysis.warnings) text += wrap_text("Warning:    ", warning);
  for (const CrashResult& result : analysis.crashes) {
    text += fmt::format("\n{}\n", format_crash(result.crash));
    if (!result.complete) {
      text += interrupted ? "  inconclusive: interrupted\n"
                          : "  inconclusive: limit reached; raise --max-states or the other "
                            "limits, or pass --delays 0\n";
    } else if (result.crash.kind == CrashKind::abort) {
      text += format_abort_rows(analysis, result);
    } else {
      text += format_node_crash_rows(analysis, result);
    }
  }
  return text + "\n" + format_assumptions(analysis.assumptions);
}

Json crash_analysis_to_json(const CheckTarget& target, const CrashAnalysis& analysis) {
  Report report = make_target_report(target, "slotlab-crash-points/1", analysis.status);
  report.unchecked = list_crash_gaps(analysis);
  report.assumptions = analysis.assumptions;
  Json& json = report.details;
  json["repair"] = repair_name(analysis.repair);
  json["complete"] = analysis.status == Status::passed;
  json["max_delays"] = value_or_null(analysis.max_delays);
  json["warnings"] = analysis.warnings;
  json["rows"] = Json::array();
  for (const CrashResult& result : analysis.crashes) {
    for (const auto& [point, outcomes] : result.rows) {
      json["rows"].push_back(crash_row_to_json(analysis, result.crash, point, outcomes));
      json["rows"].back()["max_delays"] = value_or_null(result.max_delays);
      add_crash_finding(json["rows"].back(), outcomes, report);
    }
  }
  return report_to_json(report);
}

}  // namespace slotlab::cli
