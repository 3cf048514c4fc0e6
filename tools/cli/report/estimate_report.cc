#include "tools/cli/report/estimate_report.h"

#include <fmt/format.h>

#include <cmath>

#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/node_versions.h"
#include "models/scenario/ranges.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/experiment/estimate.h"
#include "tools/check/explanation/need_text.h"
#include "tools/check/question/verdict_text.h"
#include "tools/cli/report/advice_text.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cluster/run/scenario_faults.h"

namespace slotlab::cli {
namespace {

using timed::Estimate, timed::Measure, timed::OrdinaryRun;

std::string describe_slow_command(const Estimate& estimate) {
  std::string text = fmt::format("a command blocks its node, with all of its slots, for up to {}",
                                 format_time({estimate.max(Measure::longest_command)}));
  const sim::Duration timeout = sim::milliseconds(estimate.scenario.servers.node_timeout_ms);
  const std::uint64_t runs = estimate.count([&](const OrdinaryRun& run) {
    return run.get(Measure::failovers) > 0 && run.get(Measure::longest_command) > timeout.us;
  });
  if (runs > 0)
    text += fmt::format(
        ", and a master is replaced in {}. Raise cluster-node-timeout above that time before you "
        "start or resume",
        format_count(runs, "run"));
  return text;
}

struct RunCount {
  std::uint64_t runs = 0, failed = 0;
};

// Groups the runs by their number of faults. Returns nothing unless a `max` lets that vary.
std::map<std::uint64_t, RunCount> count_runs_by_faults(const Estimate& estimate) {
  const auto can_repeat = [](const scenario::FaultSpec& fault) { return fault.max_count > 1; };
  if (std::ranges::none_of(estimate.scenario.faults, can_repeat)) return {};
  std::map<std::uint64_t, RunCount> counts;
  for (const OrdinaryRun& run : estimate.runs) {
    ++counts[run.fault_count].runs;
    if (run.failure != OutcomeKind::done) ++counts[run.fault_count].failed;
  }
  return counts;
}

std::string describe_fault_counts(const std::map<std::uint64_t, RunCount>& counts) {
  constexpr std::size_t kMaxListedCounts = 4;
  if (counts.size() > kMaxListedCounts)
    return fmt::format("they have {} to {} faults", counts.begin()->first, counts.rbegin()->first);
  std::vector<std::string> parts;
  for (const auto& [faults, count] : counts) {
    parts.push_back(fmt::format("{} in {} ({} failed)", format_count(faults, "fault"),
                                format_count(count.runs, "run"), format_number(count.failed)));
  }
  return join_with_and(parts);
}

std::uint64_t count_failed_commands(const OrdinaryRun& run) {
  return std::accumulate(run.extent.begin() + static_cast<int>(Measure::failed_commands),
                         run.extent.end(), std::uint64_t{0});
}

constexpr std::uint64_t kFewCommands = 20;  // Fewer are given as a number, and not as a share.

// With `has_recovery`, it may be the scenario's operator that ends the errors.
std::string describe_errors(const OrdinaryRun& run, bool has_recovery, const char* scope) {
  const std::uint64_t time = run.get(Measure::error_time), wait = run.get(Measure::longest_wait);
  const bool is_lasting = time == timed::kForever;
  const std::uint64_t failed =
      is_lasting ? run.get(Measure::final_errors) : count_failed_commands(run);
  const std::uint64_t total =
      run.get(is_lasting ? Measure::final_commands : Measure::error_time_commands);
  const std::uint64_t down = run.get(Measure::down_slots),
                      redirected = run.get(Measure::redirected_commands);
  std::string some = failed < kFewCommands ? "some commands"
                     : 100 * failed > 99 * total
                         ? "all commands"
                         : format_percentage(failed, total) + " of the commands";
  some += scope;
  if (wait == timed::kForever) return some + " fail until someone acts";
  if (time == timed::kForever) return some + " fail, and the lost keys stay missing";
  std::string text = fmt::format("{} fail for {}{}", some, format_time({time}),
                                 has_recovery ? "" : ", which ends by itself");
  if (failed < kFewCommands)
    text = failed == 0
               ? fmt::format("no command{} fails", scope)
               : format_count(failed, "command") + scope + (failed == 1 ? " fails" : " fail");
  const bool is_long = wait >= sim::milliseconds(100).us;
  if (!is_long && redirected >= kFewCommands)
    text +=
        ", and " + format_percentage(redirected, run.get(Measure::commands)) + " are redirected";
  if (is_long && (failed < kFewCommands || wait / 2 > time))
    text += ", and a key is unavailable for " + format_time({wait});
  return down == 0 ? text : text + ", but other slots stay down until someone acts";
}

// A single case has only one of the dialects that its file lists.
std::string describe_other_dialects(const CheckResult& check) {
  const CheckTarget& target = check.target();
  auto names = map_to_vector(target.whole().dialects, &Sourced<std::string>::value);
  if (names.size() == 1 || check.server()) return {};
  std::erase_if(names, [&](auto& name) { return protocol::is_same_dialect(name, target.dialect); });
  if (names.empty()) return {};
  return fmt::format("The file also lists {}. To check {}, use --dialect {}.", join_with_and(names),
                     names.size() == 1 ? "it" : "them", join(names, ","));
}

struct MeasureText {
  const char *json_name, *label;
};
constexpr std::array<MeasureText, timed::kMeasureCount> kMeasureTexts = {{
    {"duration_us", "duration of the procedure"},
    {"slots_moved", "slots moved"},
    {"longest_command_us", "longest command"},
    {"failovers", "failovers"},
    {"slots_without_owner", "slots without an owner"},
    {"slots_down", "slots with an outage"},
    {"slots_lost", "slots lost with their shard"},
    {"keys_lost", "initial keys lost"},
    {"keys_unreadable", "keys that exist, but are unreadable"},
    {"writes_lost", "acknowledged writes lost"},
    {"writes_unreplicated", "unreplicated writes dropped"},
    {"unavailable_us", "longest wait for a key"},
    {"error_time_us", "time from the first error to the last"},
    {"error_time_commands", "commands in that time"},
    {"final_commands", "commands sampled in the end state"},
    {"final_failed", "  failed"},
    {"commands", "commands until the cluster is stable"},
    {"redirected", "  served after MOVED or ASK"},
    {"failed_connection", "  failed: no connection"},
    {"failed_timeout", "  failed: no reply in 2 s"},
    {"failed_clusterdown", "  failed: CLUSTERDOWN"},
    {"failed_tryagain", "  failed: TRYAGAIN"},
    {"failed_redirections", "  failed: too many redirections"},
    {"failed_read", "  failed: missing key or old value"},
    {"failed_other", "  failed: another error"},
}};

// Leaves out what no run has had.
std::string format_extent(const Estimate& estimate) {
  std::vector<TableRow> rows = {{"", "median", "worst", "in runs"}};
  for (std::size_t i = 0; i < kMeasureTexts.size(); ++i) {
    const auto measure = static_cast<Measure>(i);
    const auto format = [&](std::uint64_t value) {
      if (!std::string_view(kMeasureTexts[i].json_name).ends_with("_us"))
        return format_number(value);
      return value == timed::kForever ? "forever" : format_time({value});
    };
    if (const std::uint64_t runs = estimate.count([&](auto& run) { return run.extent[i] > 0; }))
      rows.push_back({kMeasureTexts[i].label, format(estimate.median(measure)),
                      format(estimate.max(measure)), format_number(runs)});
  }
  return format_table(rows, /*indent=*/11).replace(0, 6, "Extent");
}

std::string describe_fault_window(const Estimate& estimate) {
  if (estimate.window().us == 0) return {};
  std::vector<std::string> faults;
  for (scenario::FaultSpec rule : run::list_fault_rules(estimate.scenario)) {
    rule.window.reset();
    append_if_absent(faults, scenario::format_fault_name(rule));
  }
  const bool is_single = faults.size() == 1;
  std::string text = fmt::format("each run has {} at a random instant within {}{}",
                                 is_single ? "the " + faults[0] : "each fault",
                                 is_single ? "" : "at most ", format_time(estimate.window()));
  if (estimate.size.slots_in_a_row > 1)
    text += ", over " + format_count(estimate.size.slots_in_a_row, "slot");
  if (const std::uint64_t count = estimate.count_damaged(); count > 0 && is_single) {
    text +=
        fmt::format("; it leads to an outage or data loss during {}{}",
                    format_time(estimate.scale_window(static_cast<double>(count) /
                                                      static_cast<double>(estimate.runs.size()))),
                    estimate.size.slots_in_a_row > 1 ? " per slot" : " of that");
  }
  return text;
}

// A binary takes its options after the settings of the scenario.
std::string describe_node_timeout(const Estimate& estimate) {
  const scenario::ServerSpec& servers = estimate.scenario.servers;
  for (const scenario::ServerOption& option : servers.options) {
    if (!estimate.server.empty() && equals_ignore_case(option.name.value, "cluster-node-timeout"))
      return printable(option.value) + "ms";
  }
  return sim::to_text(sim::milliseconds(servers.node_timeout_ms));
}

}  // namespace

std::string describe_timed_runs(const CheckResult& check) {
  const Estimate& estimate = *check.estimate;
  std::vector<std::string> notes;
  constexpr std::size_t kFewRuns = 20;
  if (!check.question.runs && !estimate.runs.empty() && estimate.runs.size() < kFewRuns)
    notes.push_back(fmt::format(
        "they are too few to rule out an outcome with a share of up to {}; use --runs for more",
        format_percentage(timed::compute_interval(0, estimate.runs.size()).high, Rounding::up)));
  if (estimate.max(Measure::longest_command) > run::kSlowCommand.us)
    notes.push_back(describe_slow_command(estimate));
  if (const auto counts = count_runs_by_faults(estimate); !counts.empty())
    notes.push_back(describe_fault_counts(counts));
  if (estimate.scenario.servers.require_full_coverage &&
      !cluster::needs_full_coverage(estimate.scenario))
    notes.emplace_back(
        "they miss the outages of cluster-require-full-coverage, since the file leaves slots "
        "unassigned");
  if (const std::string stop = estimate.describe_usual_stop();
      !stop.empty() && stop != check.decision.gap)
    notes.push_back(stop);
  const auto without_fault = std::ranges::count(estimate.other_runs, "", &OrdinaryRun::unchecked);
  if (without_fault > 0)
    notes.push_back(fmt::format("in {}{}, a fault could not occur", without_fault,
                                estimate.runs.empty() ? " of them" : " more"));
  if (const auto unknown = std::ssize(estimate.other_runs) - without_fault)
    notes.push_back(fmt::format("{}{} {} no outcome", unknown,
                                estimate.runs.empty() && without_fault == 0 ? "" : " more",
                                unknown == 1 ? "has" : "have"));
  if (!estimate.unchecked.empty() && estimate.unchecked != check.decision.gap)
    notes.push_back("incomplete: " + estimate.unchecked);
  return join_with_spaces(map_to_vector(notes, make_sentence));
}

std::string describe_clients(const CheckResult& check) {
  const Estimate& estimate = *check.estimate;
  if (estimate.max(Measure::commands) == 0) return {};
  auto runs = map_to_vector(estimate.runs, [](const OrdinaryRun& run) { return &run; });
  const auto is_lasting = [](auto* run) {
    return run->get(Measure::down_slots) + run->get(Measure::lost_keys) > 0;
  };
  std::ranges::stable_sort(runs, {}, [&](auto* run) {
    return std::tuple(is_lasting(run), run->get(Measure::error_time) == timed::kForever,
                      count_failed_commands(*run));
  });
  const auto recovers = [](const auto& op) { return op.tool && op.tool->is_recovery(); };
  const bool has_recovery = std::ranges::any_of(estimate.scenario.operators, recovers) ||
                            std::ranges::any_of(estimate.runs, &OrdinaryRun::has_awaited_fault);
  const OrdinaryRun *median = runs[runs.size() / 2], *worst = runs.back();
  // An outage has been told with its run, and so has that it lasts.
  if (is_lasting(median) && check.told) return {};
  std::string text =
      (is_lasting(worst) ? "in the runs without lasting damage, typically " : "typically, ") +
      describe_errors(*median, has_recovery, estimate.size.slots > 0 ? " to the moving slots" : "");
  if (!estimate.scenario.clients.sessions.empty())
    text.insert(0, "for a correct client, which is not that of the scenario: ");
  if (!check.comparison.loop_steps.empty() && count_failed_commands(*median) == 0)
    text.insert(0, "a client outlasts so short a loop: ");
  if (!is_lasting(worst) &&
      count_failed_commands(*worst) > 3 * count_failed_commands(*median) + kFewCommands)
    text += ". In the worst run, " + describe_errors(*worst, has_recovery, "");
  text[0] = static_cast<char>(text[0] - 'a' + 'A');
  return text + ".";
}

std::string describe_unchecked(const CheckResult& check) {
  std::vector<std::string> sentences;
  if (const auto cause = check.comparison.cancelled_by) {
    sentences.push_back(fmt::format("The steps were not compared with the documented ones ({}).",
                                    format_stop_cause(*cause)));
  }
  if (check.target().scenario) sentences.push_back(describe_other_dialects(check));
  return join_answer_parts(sentences);
}

std::string describe_size(const timed::OperationSize& size) {
  return fmt::format(
      "{}{} and {}", size.slots == 0 ? "" : format_count(size.slots, "moving slot") + ", ",
      format_count(size.keys, "key"),
      size.traffic == 0 ? "no traffic" : format_count(size.traffic, "command") + " per second");
}

std::string describe_conditions(const Estimate& estimate) {
  const scenario::Scenario& scenario = estimate.scenario;
  std::vector<std::string> parts = {format_count(estimate.size.keys_per_slot, "key") + " per slot"};
  for (const scenario::OperatorSpec& op : scenario.operators) {
    if (op.tool) append_if_absent(parts, fmt::format("{} per MIGRATE", op.tool->batch));
    for (const oper::PlanStep& step : op.steps) {
      if (step.move) append_if_absent(parts, fmt::format("{} per MIGRATE", step.move->batch));
    }
  }
  const auto add = [&](const char* name, scenario::Delay delay) {
    append_if_absent(
        parts, fmt::format("{} {}", name, scenario::format_time_range(scenario.timing.get(delay))));
  };
  add("latency", scenario::Delay::latency);
  add("a command", scenario::Delay::command);
  add("a key", scenario::Delay::key);
  add("saving nodes.conf", scenario::Delay::config_write);
  add("syncing it", scenario::Delay::config_fsync);
  add("a write to the bus", scenario::Delay::socket_write);
  if (estimate.server.empty() && scenario::starts_atomic_migration(scenario))
    add("a key of a snapshot", scenario::Delay::snapshot_key);
  parts.push_back("node timeout " + describe_node_timeout(estimate));
  for (const scenario::FaultSpec& fault : scenario.faults) {
    const scenario::Delay length = run::select_length(fault.kind);
    if (fault.recovers && scenario::fault_syntax(fault.kind).has_recovery())
      add(scenario::kDelayNames.at(static_cast<std::size_t>(length)), length);
    if (fault.recovers && fault.kind == sim::FaultKind::crash && estimate.server.empty())
      add("reconnecting", scenario::Delay::reconnect);
    if (!fault.window || !fault.window->before)
      add("after the last step", scenario::Delay::after_last_step);
  }
  if (timed::list_independent_operators(scenario).size() > 1)
    parts.emplace_back("the shorter procedures start at random instants of the longest");
  if (estimate.size.traffic == 0) return join(parts, ", ");
  return join(parts, ", ") +
         "; while no step is taken, the counts are from a sample of the traffic";
}

std::string describe_outcomes(const Estimate& estimate) {
  if (estimate.runs.empty()) return estimate.unchecked;
  std::vector<std::string> parts;
  for (const auto& [kind, count] : estimate.count_outcomes())
    parts.insert(parts.begin(), fmt::format("{} in {}", outcome_name(kind), format_number(count)));
  return join_with_and(parts) + " of " + format_count(estimate.runs.size(), "run");
}

std::string format_estimate_details(const CheckResult& check, const std::string& show_command) {
  const Estimate& estimate = *check.estimate;
  std::string text = format_extent(estimate);
  if (const Example* const told = check.told_example(); told && told->timed)
    text += fmt::format("Example    {} --seed {}\n", show_command, told->timed->seed);
  return text + format_recovery_commands(check.recoveries) +
         format_answer_line("Window", describe_fault_window(estimate)) +
         format_answer_line("Timing", describe_conditions(estimate));
}

Json estimate_to_json(const Estimate& estimate) {
  Json json = {
      {"server", text_or_null(estimate.server)},
      {"runs", estimate.runs.size()},
      {"stopped_runs", estimate.count([](auto& run) { return !run.stop.empty(); })},
      {"runs_without_fault", std::ranges::count(estimate.other_runs, "", &OrdinaryRun::unchecked)},
      {"runs_beyond_search",
       estimate.count([](auto& run) { return run.departure != run::Departure::none; })},
      {"unchecked", text_or_null(estimate.unchecked)},
      {"window_us", estimate.window().us},
      {"slots_in_a_row", estimate.size.slots_in_a_row},
      {"slots", estimate.size.slots},
      {"keys", estimate.size.keys},
      {"keys_per_slot", estimate.size.keys_per_slot},
      {"traffic", estimate.size.traffic},
      {"stop", text_or_null(estimate.describe_usual_stop())},
      {"conditions", describe_conditions(estimate)}};
  if (estimate.runs.empty()) return json;
  const auto count_runs = [&](const auto& matches) {
    const std::uint64_t count = estimate.count(matches);
    const auto [low, high] = timed::compute_interval(count, estimate.runs.size());
    const auto round = [](double probability) { return std::round(probability * 1e4) / 1e4; };
    return Json{{"runs", count}, {"low", round(low)}, {"high", round(high)}};
  };
  json["failed"] = count_runs([](auto& run) { return run.failure != OutcomeKind::done; });
  for (const OutcomeKind kind : properties::kOutcomesWorstFirst) {
    Json& outcome = json["outcomes"][outcome_name(kind)] =
        count_runs([&](auto& run) { return run.outcome.kind() == kind; });
    outcome["failed"] =
        estimate.count([&](auto& run) { return run.failure == kind && kind != OutcomeKind::done; });
  }
  const auto to_json = [](std::uint64_t n) {
    return n == timed::kForever ? Json("forever") : Json(n);
  };
  std::map<std::string, std::uint64_t> violations;
  for (const OrdinaryRun& run : estimate.runs) {
    if (run.violation) ++violations[run.violation->detected_by()];
  }
  json["violations"] = violations;
  for (const auto& [faults, count] : count_runs_by_faults(estimate))
    json["fault_counts"].push_back(
        {{"faults", faults}, {"runs", count.runs}, {"failed", count.failed}});
  const OrdinaryRun& worst =
      *std::ranges::max_element(estimate.runs, {}, [](const OrdinaryRun& run) {
        return std::tuple(run.failure, run.outcome.rank(), run.get(Measure::longest_wait));
      });
  json["worst_run"] = {{"seed", worst.seed}, {"outcome", outcome_name(worst.outcome.kind())}};
  for (std::size_t i = 0; i < kMeasureTexts.size(); ++i) {
    json["extent"][kMeasureTexts[i].json_name] = {
        {"median", to_json(estimate.median(Measure(i)))},
        {"worst", to_json(estimate.max(Measure(i)))},
        {"runs", estimate.count([&](auto& run) { return run.extent[i] > 0; })}};
    json["worst_run"][kMeasureTexts[i].json_name] = to_json(worst.extent[i]);
  }
  return json;
}

}  // namespace slotlab::cli
