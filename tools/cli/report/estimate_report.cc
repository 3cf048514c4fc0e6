#include "tools/cli/report/estimate_report.h"

#include <fmt/format.h>

#include <cmath>

#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/node_versions.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "tools/analysis/frequency/estimate.h"
#include "tools/analysis/search/event_clause.h"
#include "tools/analysis/search/violation.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cluster/run/random_faults.h"

namespace slotlab::cli {
namespace {

using frequency::Damage;
using frequency::Estimate;
using frequency::format_percentage;
using frequency::Rounding;

// Returns "58 % (51 % to 65 %)", or "less than 1.8 %".
std::string format_frequency(std::uint64_t count, const Estimate& estimate) {
  const auto [low, high] = frequency::compute_interval(count, estimate.runs);
  if (count == 0) return "less than " + format_percentage(high, Rounding::up);
  return fmt::format("{} ({} to {})", format_percentage(estimate.share(count)),
                     format_percentage(low, Rounding::down), format_percentage(high, Rounding::up));
}

std::string format_damage_lines(const Estimate& estimate, const BriefAnswer& searched) {
  std::vector<std::string> lines = {fmt::format(
      "in {} on {} with {} (95 % intervals):", format_count(estimate.runs, "timed run"),
      estimate.server.empty() ? "the model" : estimate.server, describe_size(estimate.size))};
  const auto add = [&](const std::string& clause, std::uint64_t count) {
    lines.push_back(fmt::format("{}: {} of them, {}", clause,
                                count == 0 ? "none" : format_number(count),
                                format_frequency(count, estimate)));
  };
  const Damage found =
      searched.violation ? frequency::classify_damage(*searched.violation) : Damage::none;
  // A run counts only for its worst damage, which may hide the one found. And the search calls the
  // slots of an unavailable shard ownerless.
  if (searched.scope.needs_refusal) {
    lines.push_back(
        "the failure above needs a full destination, which these runs lack; list the fault "
        "'out-of-memory' to measure it");
  } else if (estimate.lacks_client_of(searched)) {
    lines.push_back("the failure above needs a client, which these runs lack; see --traffic");
  } else if (estimate.worst().damage < found && estimate.count(Damage::unavailable) == 0) {
    add(describe_damage(found).clause, 0);
  }
  if (found < Damage::other && estimate.count_permanent() == 0) {
    const bool checks_all = scenario::has_default_checks(estimate.scenario);
    add(checks_all ? "permanent damage" : "a permanent violation of the named properties", 0);
  }
  for (auto each = estimate.counts.rbegin(); each != estimate.counts.rend(); ++each) {
    if (each->first >= Damage::unavailable) add(describe_damage(each->first).clause, each->second);
  }
  for (const auto& [damage, count] : estimate.documented_counts | std::views::reverse)
    add(fmt::format("{} (documented)", describe_damage(damage).clause), count);
  // A procedure may have done no damage only because it has stopped early.
  if (const std::string stop = estimate.describe_usual_stop(); !stop.empty()) {
    lines.push_back(stop);
  } else if (estimate.count_permanent() == 0 && estimate.unfinished_runs > 0) {
    add("the procedure does not finish", estimate.unfinished_runs);
  }
  if (estimate.runs_without_fault > 0) {
    lines.push_back(fmt::format("not counted: {} in which a fault could not occur",
                                format_count(estimate.runs_without_fault, "run")));
  }
  if (!estimate.unchecked.empty()) lines.push_back("incomplete: " + estimate.unchecked);
  return join(lines, "\n");
}

struct MeasureText {
  const char *json_name, *label;
};
constexpr std::array<MeasureText, frequency::kMeasureCount> kMeasureTexts = {{
    {"duration_us", "duration of the procedure"},
    {"slots_without_owner", "slots without an owner"},
    {"keys_lost", "initial keys lost"},
    {"keys_unreadable", "keys that exist, but are unreadable"},
    {"writes_lost", "acknowledged writes lost"},
    {"unavailable_us", "longest wait for a key"},
    {"commands", "commands until the cluster is stable"},
    {"failed_connection", "  failed: no connection"},
    {"failed_timeout", "  failed: no reply in 2 s"},
    {"failed_clusterdown", "  failed: CLUSTERDOWN"},
    {"failed_tryagain", "  failed: TRYAGAIN"},
    {"failed_redirections", "  failed: too many redirections"},
    {"failed_read", "  failed: missing key or old value"},
    {"failed_other", "  failed: another error"},
}};

// Leaves out what no run has had, and says so for what a user would look for.
std::string format_extent(const Estimate& estimate) {
  using frequency::Measure;
  std::vector<TableRow> rows = {{"", "median", "worst", "in runs"}};
  std::vector<std::string> absent;
  bool has_failed_command = false;
  for (std::size_t i = 0; i < kMeasureTexts.size(); ++i) {
    const auto measure = static_cast<Measure>(i);
    const frequency::Distribution& values = estimate.extent[i];
    const bool is_time = measure == Measure::duration || measure == Measure::longest_wait;
    const auto format = [&](std::uint64_t value) {
      if (!is_time) return format_number(value);
      return value == frequency::kForever ? "forever" : format_time({value});
    };
    if (values.worst() == 0 && (measure == Measure::lost_keys || measure == Measure::lost_writes))
      absent.emplace_back(kMeasureTexts[i].label);
    if (values.worst() == 0 || (measure == Measure::longest_wait && estimate.size.traffic == 0))
      continue;
    rows.push_back({kMeasureTexts[i].label, format(values.median()), format(values.worst())});
    if (!is_time && measure != Measure::commands)
      rows.back().push_back(format_number(values.count_above_zero()));
    has_failed_command = measure >= Measure::failed_commands;
  }
  if (!has_failed_command) absent.emplace_back("commands failed");
  const bool has_commands =
      estimate.extent[static_cast<std::size_t>(Measure::commands)].worst() > 0;
  if (!has_commands)
    absent.resize(estimate.extent[static_cast<std::size_t>(Measure::lost_keys)].worst() == 0);
  if (!absent.empty()) rows.push_back({"in no run: " + join(absent, ", ")});
  return format_table(rows, /*indent=*/10).replace(0, 7, "Extent:");
}

std::string describe_fault_window(const Estimate& estimate) {
  if (estimate.window.us == 0) return {};
  std::vector<std::string> faults;
  for (scenario::FaultSpec rule : run::list_fault_rules(estimate.scenario)) {
    rule.window.reset();
    append_if_absent(faults, scenario::format_fault_name(rule));
  }
  const bool is_single = faults.size() == 1;
  std::string text = fmt::format("each run has {} at a random instant within {}{}",
                                 is_single ? "the " + faults[0] : "each fault",
                                 is_single ? "" : "at most ", format_time(estimate.window));
  if (estimate.size.slots_in_a_row > 1)
    text += ", over " + format_count(estimate.size.slots_in_a_row, "slot");
  if (const std::uint64_t count = estimate.count_permanent(); count > 0 && is_single) {
    text += fmt::format("; it does permanent damage during {}{}",
                        format_time(estimate.scale_window(estimate.share(count))),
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

std::string describe_size(const frequency::OperationSize& size) {
  return fmt::format(
      "{}{} and {}", size.slots == 0 ? "" : format_count(size.slots, "moving slot") + ", ",
      format_count(size.keys, "key"),
      size.traffic == 0 ? "no traffic" : format_count(size.traffic, "command") + " per second");
}

std::string format_time(sim::Duration time) {
  const bool is_long = time >= sim::seconds(1);
  const double number = static_cast<double>(time.us) / (is_long ? 1e6 : 1e3);
  const int decimals = number >= 10 ? 0 : number >= 0.1 ? 1 : 2;
  return fmt::format("{:.{}f} {}", number, decimals, is_long ? "s" : "ms");
}

std::string describe_conditions(const Estimate& estimate) {
  const scenario::Scenario& scenario = estimate.scenario;
  std::vector<std::string> parts = {format_count(estimate.size.keys_per_slot, "key") + " per slot"};
  for (const scenario::OperatorSpec& op : scenario.operators) {
    if (op.tool) append_if_absent(parts, fmt::format("{} per MIGRATE", op.tool->batch));
    for (const oper::Step& step : op.steps) {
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
  if (estimate.server.empty()) add("a write to the bus", scenario::Delay::socket_write);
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
  if (frequency::list_independent_operators(scenario).size() > 1)
    parts.emplace_back("the shorter procedures start at random instants of the longest");
  if (estimate.size.traffic == 0) return join(parts, ", ");
  return join(parts, ", ") +
         "; while no step is taken, the counts are from a sample of the traffic";
}

std::string format_estimate(const CheckResult& check, const std::string& show_command) {
  const Estimate& estimate = check.estimate.value();
  const BriefAnswer& searched = check.untimed_verdict;
  std::string example_line;
  if (const auto& run = check.example) {
    example_line = format_answer_line(
        "Example:",
        fmt::format("in the run with --seed {}{}, {}.{}", run->seed,
                    run->faults.empty() ? "" : " (" + join(run->faults, "; ") + ")",
                    format_headline(*run->violation), run->cause.empty() ? "" : " " + run->cause));
    example_line += fmt::format("{:10}{} --seed {}\n", "", show_command, run->seed);
  }
  if (estimate.runs == 0)
    return format_answer_line("Often:", summarize_estimate(estimate)) + example_line;
  return format_answer_line("Often:", format_damage_lines(estimate, searched)) +
         format_extent(estimate) + example_line +
         format_answer_line("Window:", describe_fault_window(estimate)) +
         format_answer_line("Timing:", describe_conditions(estimate));
}

std::string summarize_estimate(const Estimate& estimate) {
  if (estimate.runs == 0) {
    return "the frequency is unknown, since " + (estimate.unchecked.empty()
                                                     ? "no timed run can inject every fault"
                                                     : estimate.unchecked);
  }
  const std::uint64_t permanent = estimate.count_permanent();
  std::string text = fmt::format(
      "permanent damage in {} of {}, {}", permanent == 0 ? "none" : format_number(permanent),
      format_count(estimate.runs, "timed run"), format_frequency(permanent, estimate));
  if (const std::uint64_t count = estimate.count(Damage::unavailable))
    text += ", and a slot without an owner until a manual failover in " +
            format_frequency(count, estimate);
  if (estimate.window.us > 0) text += ", in a window of " + format_time(estimate.window);
  if (permanent == 0) return text;
  return text + "; most often, " + describe_damage(estimate.find_most_frequent()).clause;
}

Json estimate_to_json(const Estimate& estimate) {
  Json json = {{"server", text_or_null(estimate.server)},
               {"runs", estimate.runs},
               {"unfinished_runs", estimate.unfinished_runs},
               {"runs_without_fault", estimate.runs_without_fault},
               {"unchecked", text_or_null(estimate.unchecked)},
               {"window_us", estimate.window.us},
               {"slots_in_a_row", estimate.size.slots_in_a_row},
               {"slots", estimate.size.slots},
               {"keys", estimate.size.keys},
               {"keys_per_slot", estimate.size.keys_per_slot},
               {"traffic", estimate.size.traffic},
               {"stop", text_or_null(estimate.describe_usual_stop())},
               {"conditions", describe_conditions(estimate)},
               {"damage", Json::object()}};
  const auto add = [&](const std::string& name, std::uint64_t count) {
    const auto [low, high] = frequency::compute_interval(count, estimate.runs);
    const auto round = [](double probability) { return std::round(probability * 1e4) / 1e4; };
    json["damage"][name] = {{"runs", count}, {"low", round(low)}, {"high", round(high)}};
  };
  if (estimate.runs > 0) add("permanent", estimate.count_permanent());
  for (const auto& [damage, count] : estimate.counts) {
    if (damage != Damage::none) add(describe_damage(damage).word, count);
  }
  const auto to_json = [](std::uint64_t n) {
    return n == frequency::kForever ? Json("forever") : Json(n);
  };
  for (std::size_t i = 0; i < kMeasureTexts.size() && estimate.runs > 0; ++i) {
    const frequency::Distribution& values = estimate.extent[i];
    json["extent"][kMeasureTexts[i].json_name] = {{"median", to_json(values.median())},
                                                  {"worst", to_json(values.worst())},
                                                  {"runs", values.count_above_zero()}};
  }
  return json;
}

}  // namespace slotlab::cli
