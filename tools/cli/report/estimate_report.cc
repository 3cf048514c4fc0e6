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
  std::vector<std::string> lines = {
      fmt::format("in {} under ordinary conditions, on {}, with 95 % intervals:",
                  format_count(estimate.runs, "timed run"),
                  estimate.server.empty() ? "the model" : estimate.server)};
  const auto add = [&](const char* clause, std::uint64_t count, const std::string& remark = "") {
    lines.push_back(fmt::format("{}: {} of them, {}{}", clause,
                                count == 0 ? "none" : format_number(count),
                                format_frequency(count, estimate), remark));
  };
  const Damage found =
      searched.violation ? frequency::classify_damage(*searched.violation) : Damage::none;
  // A run counts only for its worst damage, which may hide the one found. And the search calls the
  // slots of an unavailable shard ownerless.
  if (estimate.lacks_client_of(searched)) {
    lines.push_back("the failure above needs a client, which these runs lack; see 'clients'");
  } else if (estimate.worst().damage < found && estimate.count(Damage::unavailable) == 0) {
    add(describe_damage(found).clause, 0, "; it " + describe_rarity(estimate.runs));
  }
  if (found < Damage::other && estimate.count_permanent() == 0) {
    const bool checks_all = scenario::has_default_checks(estimate.scenario);
    add(checks_all ? "permanent damage" : "a permanent violation of the named properties", 0);
  }
  for (auto each = estimate.counts.rbegin(); each != estimate.counts.rend(); ++each) {
    if (each->first != Damage::none) add(describe_damage(each->first).clause, each->second);
  }
  // A procedure may have done no damage only because it has stopped early.
  if (estimate.count_permanent() == 0 && estimate.unfinished_runs > 0)
    add("the procedure does not finish", estimate.unfinished_runs);
  if (estimate.runs_without_fault > 0) {
    lines.push_back(fmt::format("not counted: {} in which a fault could not occur",
                                format_count(estimate.runs_without_fault, "run")));
  }
  if (!estimate.unchecked.empty()) lines.push_back("incomplete: " + estimate.unchecked);
  return join(lines, "\n");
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
  if (estimate.slots_in_a_row > 1)
    text += fmt::format(", while {} slots move in a row", estimate.slots_in_a_row);
  if (const std::uint64_t count = estimate.count_permanent(); count > 0 && is_single) {
    text += fmt::format("; it does permanent damage during {}{}",
                        format_time(estimate.scale_window(estimate.share(count))),
                        estimate.slots_in_a_row > 1 ? " per slot" : " of that");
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

std::string describe_rarity(std::uint64_t runs) {
  constexpr double kMaxRareShare = 0.05;  // A smaller sample cannot show that a failure is rare.
  const bool is_rare = frequency::compute_interval(0, runs).high < kMaxRareShare;
  return is_rare ? "needs unusual timing" : "may need unusual timing (raise --runs)";
}

std::string format_time(sim::Duration time) {
  const bool is_long = time >= sim::seconds(1);
  const double number = static_cast<double>(time.us) / (is_long ? 1e6 : 1e3);
  const int decimals = number >= 10 ? 0 : number >= 0.1 ? 1 : 2;
  return fmt::format("{:.{}f} {}", number, decimals, is_long ? "s" : "ms");
}

std::string describe_conditions(const Estimate& estimate) {
  const scenario::Scenario& scenario = estimate.scenario;
  const std::size_t keys = frequency::count_keys_per_slot(scenario);
  std::vector<std::string> parts = {format_count(keys, "key") + " per slot"};
  if (keys != estimate.searched_keys)
    parts.back() += fmt::format(" (the search has {})", estimate.searched_keys);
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
  parts.push_back("node timeout " + describe_node_timeout(estimate));
  for (const scenario::FaultSpec& fault : scenario.faults) {
    const scenario::Delay length = run::select_length(fault.kind);
    if (fault.recovers && scenario::fault_syntax(fault.kind).has_recovery())
      add(scenario::kDelayNames.at(static_cast<std::size_t>(length)), length);
    if (!fault.window || !fault.window->before)
      add("after the last step", scenario::Delay::after_last_step);
  }
  if (frequency::list_independent_operators(scenario).size() > 1)
    parts.emplace_back("the shorter procedures start at random instants of the longest");
  if (!estimate.server.empty() || !scenario::starts_atomic_migration(scenario))
    return join(parts, ", ");
  return join(parts, ", ") +
         "; the snapshot of an atomic migration takes no time, so a server can have other "
         "frequencies (see check --server)";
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
  return format_answer_line("Often:", format_damage_lines(estimate, searched)) + example_line +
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
    text += ", and an unavailable shard in " + format_frequency(count, estimate);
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
               {"slots_in_a_row", estimate.slots_in_a_row},
               {"keys_per_slot", frequency::count_keys_per_slot(estimate.scenario)},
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
  return json;
}

}  // namespace slotlab::cli
