// Reports the end states after a crash of each process at each step of a procedure, before and
// after a standard repair.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "cli/interrupt.h"
#include "cli/report/assumptions.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "sim/base/quantities.h"
#include "cli/report/wrap.h"
#include "models/analysis/check/target.h"
#include "sim/base/suggestion.h"
#include "models/analysis/crash_points/crash_analysis.h"
#include "cli/report/crash_table.h"
#include "models/analysis/crash_points/tools.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/search/worker_pool.h"

namespace slotlab::cli {
namespace {

// Loads options.file, which is a scenario file or the name of a tool.
Subject subject_of(const TableOptions& options) {
  const bool named = std::ranges::find(kKnownTools, options.file) != kKnownTools.end();
  if (!named || std::filesystem::exists(options.file)) {
    return load_subject(options.file, options.dialect, SearchKind::exact);
  }
  const std::string dialect = options.dialect.value_or(protocol::dialect_names().front());
  if (!protocol::dialect_named(dialect)) {
    throw InputError(fmt::format("--dialect: unknown dialect '{}'{}", dialect,
                                 suggestion(dialect, protocol::dialect_names())));
  }
  return scenario_subject(options.file, scenario_of_tool(options.file, dialect), dialect,
                          SearchKind::exact);
}

CrashSubject load(const TableOptions& options) {
  if (is_textbook(options.file)) {
    throw InputError(
        fmt::format("crash-points: '{}' is a textbook model, expected a scenario file", options.file));
  }
  const Subject judged = subject_of(options);
  CrashSubject subject{.scenario = scenario::load_text(judged.scenario_text, judged.name),
                       .dialect = judged.dialect,
                       .procedure = 0,
                       .repair = options.repair};
  scenario::Scenario& file = subject.scenario;
  if (file.operators.empty()) {
    throw InputError(file.file, {1, 1},
                     "the scenario has no operator; add one with 'steps' or a 'tool'");
  }
  file.clients = {};
  file.faults.clear();
  subject.runs_fix = (subject.repair != "none" && subject.repair != "manual") ||
                     std::ranges::any_of(file.operators, [](const auto& op) {
                       return op.tool && op.tool->kind == oper::ToolKind::fix;
                     });
  for (std::size_t i = 0; i < file.operators.size(); ++i) {
    if (file.operators[i].tool) write_steps_out(file, judged.dialect, i);
  }
  if (subject.repair == "takeover" && file.servers.slow_targets_max > 0) {
    throw InputError("--repair: takeover needs a scenario without 'max-migrate-timeouts'");
  }
  file.checks.clear();
  file.expects.clear();
  for (scenario::OperatorSpec& op : file.operators) op.may_stop = false;
  return subject;
}

std::string step_words(const scenario::StepSpec& step) {
  if (step.send) return fmt::format("to {}: {}", step.to.value, step.send->typed.value);
  return fmt::format("migrate keys of slot {} from {} to {}", step.move->slot.value, step.move->from.value,
                     step.move->to.value);
}

std::string point_text(const CrashSubject& subject, const Point& point) {
  static constexpr const char* kWhen[] = {"before", "during", "after"};
  return fmt::format("{} {}", kWhen[static_cast<std::size_t>(point.when)],
                     subject.steps()[point.step].label.value);
}

std::string death_text(const Death& death) {
  if (death.role == "operator") return fmt::format("{} aborts", death.process);
  return fmt::format("{} ({}) crashes {}", death.process, death.role,
                     death.comes_back ? "and restarts" : "permanently");
}

std::string state_text(const properties::Picture& picture, const std::vector<std::string>& broken) {
  std::string text = properties::picture_text(picture);
  if (broken.empty()) return text;
  const std::vector<std::string> gone = lost(picture);
  if (!gone.empty()) text = fmt::format("LOST {}. {}", fmt::join(gone, ", "), text);
  return text + fmt::format(". Violated: {}", fmt::join(broken, ", "));
}

std::string end_text(const CrashEnd& end) {
  std::string out =
      wrapped("    End state:    ", fmt::format("{}. {}", state_text(end.picture, end.broken),
                                            fmt::join(end.operators, "; or ")));
  for (const Repaired& repaired : end.repaired) {
    const bool same = repaired.picture == end.picture && repaired.broken == end.broken;
    std::string after =
        same ? std::string("unchanged") : state_text(repaired.picture, repaired.broken);
    if (repaired.said != "done") after += ". Repair status: " + repaired.said;
    out += wrapped("    After repair: ", after);
  }
  return out;
}

std::string row_text(const std::vector<CrashEnd>& ends) {
  std::string out;
  for (const CrashEnd& end : ends) out += end_text(end);
  return out;
}

// Lists lost data, open slots and misplaced keys, such as "B importing 7 from A, k2 at B". Returns
// "healthy" if there is no problem.
std::string left_behind(const properties::Picture& picture,
                        const std::vector<std::string>& broken) {
  std::vector<std::string> parts = lost(picture);
  if (!parts.empty()) parts.front().insert(0, "LOST ");
  for (const auto& mark : picture.marks) parts.push_back(properties::mark_text(mark));
  for (const auto& key : picture.keys) {
    const auto slot =
        std::ranges::find(picture.slots, key.slot, &properties::Picture::Ownership::slot);
    const std::string owner = slot == picture.slots.end() ? "" : properties::owner_text(*slot);
    if (key.at.empty() || std::ranges::find(key.at, owner) != key.at.end()) continue;
    parts.push_back(fmt::format("{} at {}", key.key, fmt::join(key.at, " and ")));
  }
  if (parts.empty() && !broken.empty()) parts.push_back(picture_text(picture));
  return parts.empty() ? "healthy" : fmt::format("{}", fmt::join(parts, ", "));
}

// Formats one line per crash point of the operator, with the problems before and after the repair.
std::string moments_text(const CrashSubject& subject, const DeathRows& death) {
  std::string text;
  for (const auto& [point, ends] : death.rows) {
    std::set<std::string> left, after;
    for (const CrashEnd& end : ends) {
      left.insert(left_behind(end.picture, end.broken));
      for (const Repaired& repaired : end.repaired) {
        after.insert(left_behind(repaired.picture, repaired.broken));
      }
    }
    std::string words = fmt::format("End state: {}", fmt::join(left, "; or "));
    if (subject.repair != "none" && left != after) {
      words += fmt::format(". After {}: {}", subject.repair, fmt::join(after, "; or "));
    }
    text += wrapped(fmt::format("  {:<10}  ", point_text(subject, point)), words);
  }
  return text;
}

// Summarizes whether the operator can be aborted safely and whether the repair then succeeds.
std::string may_be_killed(const CrashSubject& subject, const DeathRows& death) {
  std::vector<std::string> losing, open, repair_losing;
  for (const auto& [point, ends] : death.rows) {
    const auto loses = [](const CrashEnd& end) { return !lost(end.picture).empty(); };
    const auto mended = [](const CrashEnd& end) {
      return std::ranges::all_of(end.repaired, [](const auto& r) { return r.broken.empty(); });
    };
    if (std::ranges::any_of(ends, loses)) losing.push_back(point_text(subject, point));
    const auto repair_loses = [&](const CrashEnd& end) {
      return !loses(end) && std::ranges::any_of(end.repaired, [](const auto& r) {
        return !lost(r.picture).empty();
      });
    };
    if (std::ranges::any_of(ends, repair_loses)) {
      repair_losing.push_back(point_text(subject, point));
    } else if (!std::ranges::all_of(ends, mended)) {
      open.push_back(point_text(subject, point));
    }
  }
  std::string text = losing.empty() ? "the abort itself loses nothing"
                                    : fmt::format("loses slots or keys {}", fmt::join(losing, ", "));
  if (subject.repair == "none") return text;
  if (!repair_losing.empty())
    text += fmt::format("; {} can LOSE DATA after an abort {}", subject.repair,
                        fmt::join(repair_losing, ", "));
  if (!open.empty())
    text += fmt::format("; {} does not repair an abort {}", subject.repair, fmt::join(open, ", "));
  if (repair_losing.empty() && open.empty())
    text += fmt::format("; {} repairs the states below, with these keys and no clients",
                        subject.repair);
  return text;
}

std::vector<std::string> list_warnings(const CrashSubject& subject,
                                       const std::vector<DeathRows>& all) {
  std::vector<std::string> warnings;
  if (subject.runs_fix) {
    warnings.emplace_back(
        "--cluster fix can delete keys, even on an idle cluster, if the destination holds more of "
        "the slot's keys than the source (seen on Redis 8 and Valkey 9). Finish the migration "
        "instead.");
  }
  std::size_t reached = 0;
  for (const DeathRows& death : all) {
    if (!death.complete) return warnings;
    if (!death.rows.empty()) reached = std::max(reached, death.rows.rbegin()->first.step + 1);
  }
  if (reached < subject.steps().size()) {
    warnings.push_back(
        fmt::format("the procedure never reaches step {}, so no crash was checked from there on",
                    subject.steps()[reached].label.value));
  }
  return warnings;
}

std::vector<scenario::Assumption> list_assumptions(const CrashSubject& subject) {
  scenario::Scenario scenario = subject.scenario;
  scenario::FaultSpec& crash = scenario.faults.emplace_back();
  crash.kind = sim::FaultKind::crash;
  crash.any = true;
  if (subject.runs_fix) scenario.operators.emplace_back().tool.emplace().kind = oper::ToolKind::fix;
  auto list = scenario::assumptions(scenario, subject.dialect);
  list.push_back({"single-crash", "one crash, no clients"});
  return list;
}

std::string text_of(const CrashSubject& subject, const std::vector<DeathRows>& all,
                    bool interrupted) {
  std::string text = fmt::format("{}, {}\n\n", subject.scenario.title, subject.dialect);
  for (const scenario::StepSpec& step : subject.steps()) {
    text += fmt::format("  {:<3} {}\n", step.label.value, step_words(step));
  }
  text += fmt::format("\nRepair:     {}\n", subject.repair);
  for (const DeathRows& death : all) {
    if (death.death.role != "operator" || !death.complete) continue;
    text += wrapped("Abort:      ", may_be_killed(subject, death));
  }
  for (const std::string& warning : list_warnings(subject, all))
    text += wrapped("Warning:    ", warning);
  for (const DeathRows& death : all) {
    text += fmt::format("\n{}\n", death_text(death.death));
    if (!death.complete) {
      text += fmt::format("  inconclusive: {}\n",
                          interrupted ? "interrupted by Ctrl-C" : "search limit reached; raise --max-states or the other limits");
    }
    if (death.death.role == "operator") {
      text += moments_text(subject, death);
      continue;
    }
    for (auto at = death.rows.begin(); at != death.rows.end();) {
      std::vector<std::string> points;
      const std::vector<CrashEnd>& ends = at->second;
      for (; at != death.rows.end() && at->second == ends; ++at) {
        points.push_back(point_text(subject, at->first));
      }
      text += wrapped("  ", fmt::format("{}", fmt::join(points, ", ")));
      text += row_text(ends);
    }
  }
  return text + "\n" + format_assumptions(list_assumptions(subject));
}

Json state_json(const properties::Picture& picture, const std::vector<std::string>& broken) {
  Json json;
  json["text"] = properties::picture_text(picture);
  json["owners"] = Json::array();
  for (const auto& slot : picture.slots) {
    Json says = Json::object();
    for (const auto& [who, owner] : slot.says) says[who] = owner;
    json["owners"].push_back(
        {{"slot", slot.slot}, {"owner", owner_text(slot)}, {"has_owner", slot.owned}, {"views", says}});
  }
  json["open_slots"] = Json::array();
  for (const auto& mark : picture.marks) {
    json["open_slots"].push_back({{"node", mark.node},
                             {"slot", mark.slot},
                             {"state", mark.migrating ? "migrating" : "importing"},
                             {"peer", mark.peer}});
  }
  json["keys"] = Json::array();
  for (const auto& key : picture.keys) {
    json["keys"].push_back({{"key", key.key}, {"slot", key.slot}, {"nodes", key.at}});
  }
  json["permanently_down"] = picture.gone;
  json["properties"] = Json::object();
  for (const std::string& name : kRowProperties) {
    json["properties"][name] = std::find(broken.begin(), broken.end(), name) == broken.end();
  }
  json["lost"] = lost(picture);
  return json;
}

Json end_json(const CrashEnd& end) {
  Json json;
  json["before_repair"] = state_json(end.picture, end.broken);
  json["before_repair"]["operators"] = end.operators;
  json["after_repair"] = Json::array();
  for (const Repaired& repaired : end.repaired) {
    Json after = {{"repair_status", repaired.said}};
    after.update(state_json(repaired.picture, repaired.broken));
    json["after_repair"].push_back(after);
  }
  return json;
}

Json row_json(const CrashSubject& subject, const Death& death, const Point& point,
              const std::vector<CrashEnd>& ends) {
  static constexpr const char* kWhen[] = {"before", "during", "after"};
  const scenario::StepSpec& step = subject.steps()[point.step];
  Json json;
  json["step"] = step.label.value;
  json["description"] = step_words(step);
  json["when"] = kWhen[static_cast<std::size_t>(point.when)];
  json["process"] = death.process;
  json["role"] = death.role;
  json["crash"] = death.comes_back ? "restart" : "permanent";
  const auto loses = [](const auto& state) { return !lost(state.picture).empty(); };
  json["lost"] = std::any_of(ends.begin(), ends.end(), loses);
  json["lost_after_repair"] = std::any_of(ends.begin(), ends.end(), [&](const CrashEnd& end) {
    return std::any_of(end.repaired.begin(), end.repaired.end(), loses);
  });
  json["end_states"] = Json::array();
  for (const CrashEnd& end : ends) json["end_states"].push_back(end_json(end));
  return json;
}

Json json_of(const CrashSubject& subject, const std::vector<DeathRows>& all) {
  Json json;
  json["format"] = "slotlab-crash-table/2";
  json["target"] = subject.scenario.file;
  json["title"] = subject.scenario.title;
  json["dialect"] = subject.dialect;
  json["repair"] = subject.repair;
  json["complete"] = std::all_of(all.begin(), all.end(), [](const auto& d) { return d.complete; });
  json["warnings"] = list_warnings(subject, all);
  json["assumptions"] = assumptions_to_json(list_assumptions(subject));
  json["rows"] = Json::array();
  for (const DeathRows& death : all) {
    for (const auto& [point, ends] : death.rows) {
      json["rows"].push_back(row_json(subject, death.death, point, ends));
    }
  }
  return json;
}

std::vector<Death> wanted_deaths(const CrashSubject& subject, const TableOptions& options) {
  std::vector<Death> deaths = deaths_of(subject);
  if (!options.process) return deaths;
  std::vector<std::string> names;
  for (const Death& death : deaths) {
    if (names.empty() || names.back() != death.process) names.push_back(death.process);
  }
  if (std::find(names.begin(), names.end(), *options.process) == names.end()) {
    throw InputError(fmt::format("--process: unknown node or operator '{}'{}", *options.process,
                                 suggestion(*options.process, names)));
  }
  std::erase_if(deaths, [&](const Death& death) { return death.process != *options.process; });
  return deaths;
}

}  // namespace

ExitStatus crash_table(const TableOptions& options) {
  const CrashSubject subject = load(options);
  const std::vector<Death> deaths = wanted_deaths(subject, options);
  std::vector<DeathRows> all(deaths.size());
  const Interrupt interrupt;
  sim::ExploreOptions how = explore_options(options.search, kTableStatesMax);
  how.threads = 1;  // The crashes are analyzed in parallel, one per thread.
  {
    ProgressLine line(true);
    line.show_text(fmt::format("checking {}", counted(deaths.size(), "crash case")));
    sim::WorkerPool pool(options.search.threads);
    pool.run(deaths.size(), [&](std::size_t i) { all[i] = rows_of(subject, deaths[i], how); });
  }
  write_out(options.json ? json_text(json_of(subject, all))
                         : text_of(subject, all, interrupt.flag()));
  const bool complete =
      std::all_of(all.begin(), all.end(), [](const auto& d) { return d.complete; });
  return complete ? ExitStatus::as_expected : ExitStatus::inconclusive;
}

}  // namespace slotlab::cli
