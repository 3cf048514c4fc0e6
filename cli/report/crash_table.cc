// Reports the end states after a crash of each process at each step of a procedure, before and
// after a standard repair.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "cli/interrupt.h"
#include "cli/report/assumptions.h"
#include "cli/report/crash_table.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "cli/report/wrap.h"
#include "models/analysis/check/target.h"
#include "models/analysis/crash_points/crash_analysis.h"
#include "models/analysis/crash_points/tools.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/base/suggestion.h"
#include "sim/search/worker_pool.h"

namespace slotlab::cli {
namespace {

// Loads options.file, which is a scenario file or the name of a tool.
CheckTarget load_file_or_tool(const CrashPointsOptions& options) {
  const bool is_tool = std::ranges::find(kKnownTools, options.file) != kKnownTools.end();
  if (!is_tool || std::filesystem::exists(options.file)) {
    return load_target(options.file, options.dialect, SearchKind::exact);
  }
  const std::string dialect = options.dialect.value_or(protocol::dialect_names().front());
  if (!protocol::find_dialect(dialect)) {
    throw InputError(fmt::format("--dialect: unknown dialect '{}'{}", dialect,
                                 format_name_hint(dialect, protocol::dialect_names())));
  }
  return parse_target(options.file, make_tool_scenario(options.file, dialect), dialect,
                      SearchKind::exact);
}

CrashTarget load_crash_target(const CrashPointsOptions& options) {
  if (is_textbook(options.file)) {
    throw InputError(fmt::format("crash-points: '{}' is a textbook model, expected a scenario file",
                                 options.file));
  }
  const CheckTarget loaded = load_file_or_tool(options);
  CrashTarget target{.scenario = scenario::load_text(loaded.scenario_text, loaded.name),
                     .dialect = loaded.dialect,
                     .operator_index = 0,
                     .repair = options.repair};
  scenario::Scenario& file = target.scenario;
  if (file.operators.empty()) {
    throw InputError(file.file, {1, 1},
                     "the scenario has no operator; add one with 'steps' or a 'tool'");
  }
  file.clients = {};
  file.faults.clear();
  target.runs_fix = (target.repair != "none" && target.repair != "manual") ||
                    std::ranges::any_of(file.operators, [](const auto& op) {
                      return op.tool && op.tool->kind == oper::ToolKind::fix;
                    });
  for (std::size_t i = 0; i < file.operators.size(); ++i) {
    if (file.operators[i].tool) expand_tool(file, loaded.dialect, i);
  }
  if (target.repair == "takeover" && file.servers.max_migrate_timeouts > 0) {
    throw InputError("--repair: takeover needs a scenario without 'max-migrate-timeouts'");
  }
  file.checks.clear();
  file.expects.clear();
  for (scenario::OperatorSpec& op : file.operators) op.may_abort = false;
  return target;
}

std::string format_step_spec(const scenario::StepSpec& step) {
  if (step.send) return fmt::format("to {}: {}", step.to.value, step.send->command_text.value);
  return fmt::format("migrate keys of slot {} from {} to {}", step.move->slot.value,
                     step.move->from.value, step.move->to.value);
}

std::string format_crash_point(const CrashTarget& target, const CrashPoint& point) {
  static constexpr const char* kTimingNames[] = {"before", "during", "after"};
  return fmt::format("{} {}", kTimingNames[static_cast<std::size_t>(point.timing)],
                     target.steps()[point.step].label.value);
}

std::string format_crash(const CrashSpec& crash) {
  if (crash.role == "operator") return fmt::format("{} aborts", crash.process);
  return fmt::format("{} ({}) crashes {}", crash.process, crash.role,
                     crash.restarts ? "and restarts" : "permanently");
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
  for (const RepairedState& repaired : outcome.repaired) {
    const bool same = repaired.summary == outcome.summary && repaired.violated == outcome.violated;
    std::string after =
        same ? std::string("unchanged") : format_end_state(repaired.summary, repaired.violated);
    if (repaired.status != "done") after += ". Repair status: " + repaired.status;
    out += wrap_text("    After repair: ", after);
  }
  return out;
}

std::string format_crash_outcomes(const std::vector<CrashOutcome>& outcomes) {
  std::string out;
  for (const CrashOutcome& outcome : outcomes) out += format_crash_outcome(outcome);
  return out;
}

// Lists lost data, open slots and misplaced keys, such as "B importing 7 from A, k2 at B". Returns
// "healthy" if there is no problem.
std::string format_remaining_problems(const properties::ClusterSummary& summary,
                                      const std::vector<std::string>& violated) {
  std::vector<std::string> parts = list_losses(summary);
  if (!parts.empty()) parts.front().insert(0, "LOST ");
  for (const auto& open_slot : summary.open_slots)
    parts.push_back(properties::format_open_slot(open_slot));
  for (const auto& key : summary.keys) {
    const auto slot =
        std::ranges::find(summary.slots, key.slot, &properties::ClusterSummary::Ownership::slot);
    const std::string owner = slot == summary.slots.end() ? "" : properties::format_owner(*slot);
    if (key.nodes.empty() || std::ranges::find(key.nodes, owner) != key.nodes.end()) continue;
    parts.push_back(fmt::format("{} at {}", key.key, fmt::join(key.nodes, " and ")));
  }
  if (parts.empty() && !violated.empty()) parts.push_back(format_summary(summary));
  return parts.empty() ? "healthy" : fmt::format("{}", fmt::join(parts, ", "));
}

// Formats one line per crash point of the operator, with the problems before and after the repair.
std::string format_abort_rows(const CrashTarget& target, const CrashResult& result) {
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
    if (target.repair != "none" && before != after) {
      description += fmt::format(". After {}: {}", target.repair, fmt::join(after, "; or "));
    }
    text += wrap_text(fmt::format("  {:<10}  ", format_crash_point(target, point)), description);
  }
  return text;
}

// Summarizes whether the operator can be aborted safely and whether the repair then succeeds.
std::string format_abort_verdict(const CrashTarget& target, const CrashResult& result) {
  std::vector<std::string> loss_points, unrepaired_points, repair_loss_points;
  for (const auto& [point, outcomes] : result.rows) {
    const auto has_loss = [](const CrashOutcome& outcome) {
      return !list_losses(outcome.summary).empty();
    };
    const auto is_repaired = [](const CrashOutcome& outcome) {
      return std::ranges::all_of(outcome.repaired,
                                 [](const auto& repaired) { return repaired.violated.empty(); });
    };
    if (std::ranges::any_of(outcomes, has_loss))
      loss_points.push_back(format_crash_point(target, point));
    const auto repair_causes_loss = [&](const CrashOutcome& outcome) {
      return !has_loss(outcome) && std::ranges::any_of(outcome.repaired, [](const auto& repaired) {
        return !list_losses(repaired.summary).empty();
      });
    };
    if (std::ranges::any_of(outcomes, repair_causes_loss)) {
      repair_loss_points.push_back(format_crash_point(target, point));
    } else if (!std::ranges::all_of(outcomes, is_repaired)) {
      unrepaired_points.push_back(format_crash_point(target, point));
    }
  }
  std::string text = loss_points.empty()
                         ? "the abort itself loses nothing"
                         : fmt::format("loses slots or keys {}", fmt::join(loss_points, ", "));
  if (target.repair == "none") return text;
  if (!repair_loss_points.empty())
    text += fmt::format("; {} can LOSE DATA after an abort {}", target.repair,
                        fmt::join(repair_loss_points, ", "));
  if (!unrepaired_points.empty())
    text += fmt::format("; {} does not repair an abort {}", target.repair,
                        fmt::join(unrepaired_points, ", "));
  if (repair_loss_points.empty() && unrepaired_points.empty())
    text +=
        fmt::format("; {} repairs the states below, with these keys and no clients", target.repair);
  return text;
}

std::vector<std::string> list_crash_warnings(const CrashTarget& target,
                                             const std::vector<CrashResult>& results) {
  std::vector<std::string> warnings;
  if (target.runs_fix) {
    warnings.emplace_back(
        "--cluster fix can delete keys, even on an idle cluster, if the destination holds more of "
        "the slot's keys than the source (seen on Redis 8 and Valkey 9). Finish the migration "
        "instead.");
  }
  std::size_t reached = 0;
  for (const CrashResult& result : results) {
    if (!result.complete) return warnings;
    if (!result.rows.empty()) reached = std::max(reached, result.rows.rbegin()->first.step + 1);
  }
  if (reached < target.steps().size()) {
    warnings.push_back(
        fmt::format("the procedure never reaches step {}, so no crash was checked from there on",
                    target.steps()[reached].label.value));
  }
  return warnings;
}

std::vector<scenario::Assumption> list_crash_assumptions(const CrashTarget& target) {
  scenario::Scenario scenario = target.scenario;
  scenario::FaultSpec& crash = scenario.faults.emplace_back();
  crash.kind = sim::FaultKind::crash;
  crash.any = true;
  if (target.runs_fix) scenario.operators.emplace_back().tool.emplace().kind = oper::ToolKind::fix;
  auto list = scenario::assumptions(scenario, target.dialect);
  list.push_back({"single-crash", "one crash, no clients"});
  return list;
}

std::string format_crash_report(const CrashTarget& target, const std::vector<CrashResult>& results,
                                bool interrupted) {
  std::string text = fmt::format("{}, {}\n\n", target.scenario.title, target.dialect);
  for (const scenario::StepSpec& step : target.steps()) {
    text += fmt::format("  {:<3} {}\n", step.label.value, format_step_spec(step));
  }
  text += fmt::format("\nRepair:     {}\n", target.repair);
  for (const CrashResult& result : results) {
    if (result.crash.role != "operator" || !result.complete) continue;
    text += wrap_text("Abort:      ", format_abort_verdict(target, result));
  }
  for (const std::string& warning : list_crash_warnings(target, results))
    text += wrap_text("Warning:    ", warning);
  for (const CrashResult& result : results) {
    text += fmt::format("\n{}\n", format_crash(result.crash));
    if (!result.complete) {
      text +=
          fmt::format("  inconclusive: {}\n",
                      interrupted ? "interrupted by Ctrl-C"
                                  : "search limit reached; raise --max-states or the other limits");
    }
    if (result.crash.role == "operator") {
      text += format_abort_rows(target, result);
      continue;
    }
    for (auto it = result.rows.begin(); it != result.rows.end();) {
      std::vector<std::string> points;
      const std::vector<CrashOutcome>& outcomes = it->second;
      for (; it != result.rows.end() && it->second == outcomes; ++it) {
        points.push_back(format_crash_point(target, it->first));
      }
      text += wrap_text("  ", fmt::format("{}", fmt::join(points, ", ")));
      text += format_crash_outcomes(outcomes);
    }
  }
  return text + "\n" + format_assumptions(list_crash_assumptions(target));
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
  for (const std::string& name : kEndStateProperties) {
    json["properties"][name] = std::find(violated.begin(), violated.end(), name) == violated.end();
  }
  json["lost"] = list_losses(summary);
  return json;
}

Json crash_outcome_to_json(const CrashOutcome& outcome) {
  Json json;
  json["before_repair"] = end_state_to_json(outcome.summary, outcome.violated);
  json["before_repair"]["operators"] = outcome.operator_statuses;
  json["after_repair"] = Json::array();
  for (const RepairedState& repaired : outcome.repaired) {
    Json after = {{"repair_status", repaired.status}};
    after.update(end_state_to_json(repaired.summary, repaired.violated));
    json["after_repair"].push_back(after);
  }
  return json;
}

Json crash_row_to_json(const CrashTarget& target, const CrashSpec& crash, const CrashPoint& point,
                       const std::vector<CrashOutcome>& outcomes) {
  static constexpr const char* kTimingNames[] = {"before", "during", "after"};
  const scenario::StepSpec& step = target.steps()[point.step];
  Json json;
  json["step"] = step.label.value;
  json["description"] = format_step_spec(step);
  json["when"] = kTimingNames[static_cast<std::size_t>(point.timing)];
  json["process"] = crash.process;
  json["role"] = crash.role;
  json["crash"] = crash.restarts ? "restart" : "permanent";
  const auto has_loss = [](const auto& state) { return !list_losses(state.summary).empty(); };
  json["lost"] = std::any_of(outcomes.begin(), outcomes.end(), has_loss);
  json["lost_after_repair"] =
      std::any_of(outcomes.begin(), outcomes.end(), [&](const CrashOutcome& outcome) {
        return std::any_of(outcome.repaired.begin(), outcome.repaired.end(), has_loss);
      });
  json["end_states"] = Json::array();
  for (const CrashOutcome& outcome : outcomes)
    json["end_states"].push_back(crash_outcome_to_json(outcome));
  return json;
}

Json crash_results_to_json(const CrashTarget& target, const std::vector<CrashResult>& results) {
  Json json;
  json["format"] = "slotlab-crash-table/2";
  json["target"] = target.scenario.file;
  json["title"] = target.scenario.title;
  json["dialect"] = target.dialect;
  json["repair"] = target.repair;
  json["complete"] = std::all_of(results.begin(), results.end(),
                                 [](const auto& result) { return result.complete; });
  json["warnings"] = list_crash_warnings(target, results);
  json["assumptions"] = assumptions_to_json(list_crash_assumptions(target));
  json["rows"] = Json::array();
  for (const CrashResult& result : results) {
    for (const auto& [point, outcomes] : result.rows) {
      json["rows"].push_back(crash_row_to_json(target, result.crash, point, outcomes));
    }
  }
  return json;
}

std::vector<CrashSpec> select_crashes(const CrashTarget& target,
                                      const CrashPointsOptions& options) {
  std::vector<CrashSpec> crashes = list_crashes(target);
  if (!options.process) return crashes;
  std::vector<std::string> names;
  for (const CrashSpec& crash : crashes) {
    if (names.empty() || names.back() != crash.process) names.push_back(crash.process);
  }
  if (std::find(names.begin(), names.end(), *options.process) == names.end()) {
    throw InputError(fmt::format("--process: unknown node or operator '{}'{}", *options.process,
                                 format_name_hint(*options.process, names)));
  }
  std::erase_if(crashes, [&](const CrashSpec& crash) { return crash.process != *options.process; });
  return crashes;
}

}  // namespace

ExitStatus report_crash_points(const CrashPointsOptions& options) {
  const CrashTarget target = load_crash_target(options);
  const std::vector<CrashSpec> crashes = select_crashes(target, options);
  std::vector<CrashResult> results(crashes.size());
  const Interrupt interrupt;
  sim::ExploreOptions search_options = make_explore_options(options.search, kMaxStatesPerSearch);
  search_options.threads = 1;  // The crashes are analyzed in parallel, one per thread.
  {
    ProgressLine progress_line(true);
    progress_line.show_text(fmt::format("checking {}", format_count(crashes.size(), "crash case")));
    sim::WorkerPool pool(options.search.threads);
    pool.run(crashes.size(), [&](std::size_t i) {
      results[i] = analyze_crash(target, crashes[i], search_options);
    });
  }
  write_out(options.json ? format_json(crash_results_to_json(target, results))
                         : format_crash_report(target, results, interrupt.flag()));
  const bool complete = std::all_of(results.begin(), results.end(),
                                    [](const auto& result) { return result.complete; });
  return complete ? ExitStatus::success : ExitStatus::inconclusive;
}

}  // namespace slotlab::cli
