// `slotlab crash-points`: shows the cluster state after a crash at each step of a procedure or,
// with --permute-steps, which orders of its steps are safe.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "models/protocol/dialect.h"
#include "tools/analysis/crash_points/tools.h"
#include "tools/cli/commands/command.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/commands/variation_options.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/report/crash_grid.h"
#include "tools/cli/report/crash_report.h"
#include "tools/cli/report/order_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

struct CrashPointsOptions : crash_points::CrashOptions {
  std::optional<std::string> file;  // A scenario file or the name of a tool.
  Variation variation;              // Changes to the scenario, such as --masters and --order.
  std::optional<std::string> out;   // The file to which the scenario is saved.
  bool verbose = false;             // Lists the end states and repairs instead of the grid.
  std::optional<std::string> dialect;
  bool json = false;
  bool permutes_steps = false;           // Check step orders instead of crashes.
  std::vector<std::string> constraints;  // Ordering constraints, such as "1<2<4,3<5".
};

// A file takes precedence over a tool of the same name.
std::optional<scenario::Scenario> find_tool_scenario(const CrashPointsOptions& options) {
  if (!options.file || std::filesystem::exists(*options.file)) return std::nullopt;
  const std::string dialect = options.dialect.value_or(protocol::kDefaultDialect);
  require_dialect(dialect);
  return crash_points::make_tool_scenario(*options.file, dialect);
}

CheckTarget load_file_or_tool(const CrashPointsOptions& options) {
  if (options.file && is_textbook(*options.file)) {
    throw InputError(fmt::format("crash-points: '{}' is a textbook model, expected a scenario file",
                                 *options.file));
  }
  const auto tool = find_tool_scenario(options);
  if (!tool) {
    return load_varied_target(options.file, options.variation, options.dialect, SearchKind::exact);
  }
  if (options.variation != Variation{}) {
    throw InputError("crash-points: a tool has a fixed cluster; save it with --out and edit it");
  }
  return make_target(*tool);
}

// Returns the `check` command for the same cluster and steps, or nullopt if a modelled tool, such
// as reshard, generates the steps.
std::optional<std::string> make_replay_command(const CrashPointsOptions& options,
                                               const CheckTarget& target) {
  if (target.scenario->operators.front().tool) return std::nullopt;
  std::string text = "slotlab check" + (options.file ? " " + shell_quote(*options.file) : "");
  const auto add = [&](const char* flag, const auto& value) {
    if (value) text += fmt::format(" {} {}", flag, shell_quote(fmt::format("{}", *value)));
  };
  add("--dialect", options.dialect);
  add("--order", options.variation.order);
  add("--masters", options.variation.masters);
  add("--replicas", options.variation.replicas);
  add("--slots", options.variation.slots);
  add("--delays", options.search.max_delays);
  return text;
}

// Parses chains such as "1<2<4,3<5".
std::vector<crash_points::OrderConstraint> parse_order_constraints(
    const std::vector<std::string>& args) {
  std::vector<crash_points::OrderConstraint> constraints;
  for (const std::string& arg : args) {
    for (const std::string& chain : CLI::detail::split(arg, ',')) {
      const std::vector<std::string> labels = CLI::detail::split(chain, '<');
      if (labels.size() < 2 || chain.ends_with('<')) {
        throw InputError(fmt::format(
            "--keep: invalid constraint '{}', expected a form such as 1<2 or 1<2<4,3<5", arg));
      }
      for (std::size_t i = 1; i < labels.size(); ++i) {
        constraints.push_back({.before = labels[i - 1], .after = labels[i]});
      }
    }
  }
  return constraints;
}

ExitStatus run_crash_points(const CrashPointsOptions& options) {
  const CheckTarget target = load_file_or_tool(options);
  save_scenario(options.out, target, options.search.max_delays);
  const Interrupt interrupt;
  // The progress lines are temporaries, so they are cleared before the report is written.
  if (options.permutes_steps) {
    const auto analysis =
        crash_points::analyze_orders(target, parse_order_constraints(options.constraints),
                                     options.search, ProgressLine().make_context());
    write_out(options.json ? format_json(order_analysis_to_json(target, analysis))
                           : format_order_report(target, analysis));
    return to_exit_status(analysis.status);
  }
  const bool shows_grid = !options.json && !options.verbose;
  crash_points::CrashOptions crashes = options;
  if (shows_grid) crashes.repair = crash_points::RepairKind::none;  // The grid omits repairs.
  // Without FILE and --delays, restarts are searched with a delay bound of 0, which is much faster.
  crashes.restarts_without_delays = !options.file && !options.search.max_delays;
  const auto analysis =
      crash_points::analyze_crashes(target, crashes, ProgressLine().make_context());
  if (options.json) {
    write_out(format_json(crash_analysis_to_json(target, analysis)));
  } else if (shows_grid) {
    write_out(format_crash_grid(target, analysis, make_replay_command(options, target)));
  } else {
    write_out(format_crash_report(target, analysis, /*interrupted=*/Interrupt::flag()));
  }
  return to_exit_status(analysis.status);
}

void declare_crash_points_options(CLI::App& command, CrashPointsOptions& options) {
  command.add_option("FILE", options.file,
                     "Scenario with an operator, or a tool: reshard, fix, rebalance. Default: the "
                     "documented migration, as for check");
  CLI::Option* const permute =
      command.add_flag("--permute-steps", options.permutes_steps,
                       "Check every order of the steps instead of crashes");
  command
      .add_option("--keep", options.constraints,
                  "Ordering constraints for --permute-steps, such as '1<2<4,3<5'")
      ->type_name("STEPS")
      ->needs(permute);
  using crash_points::kRepairNames;
  const auto store_repair = [&options](const std::string& name) {
    const auto index = std::ranges::find(kRepairNames, name) - kRepairNames.begin();
    options.repair = static_cast<crash_points::RepairKind>(index);
    options.verbose = true;
  };
  command
      .add_option_function<std::string>(
          "--repair", store_repair,
          "Like --verbose, with this repair after each crash (default: fix)")
      ->type_name("NAME")
      ->check(CLI::IsMember(std::vector<std::string>(kRepairNames.begin(), kRepairNames.end())))
      ->excludes(permute);
  command.add_option("--process", options.process, "Crash only this node or operator")
      ->type_name("NAME")
      ->excludes(permute);
  command
      .add_option("--delays", options.search.max_delays,
                  "Check only the runs in which a link, timer or node is held back at most K times")
      ->type_name("K")
      ->transform(count_validator(0, sim::kMaxDelays));
  add_dialect(command, options.dialect);
  command.add_flag("--verbose", options.verbose, "List every end state, before and after a repair")
      ->excludes(permute);
  add_json(command, options.json);
  add_scenario_options(command, options.variation, options.out);
  mark_as_expert(command, {"--permute-steps", "--keep", "--repair"});
  add_threads(command, options.search.threads);
  add_limits(command, options.search);
}

}  // namespace

void add_crash_points(Program& program) {
  program.add({.name = "crash-points",
               .group = kExploreGroup,
               .description = "Show what each failure does at each step",
               .examples = "  slotlab crash-points\n"
                           "  slotlab crash-points reshard --process operator --verbose\n"
                           "  slotlab crash-points manual/wrong-order --permute-steps"},
              declare_crash_points_options, run_crash_points);
}

}  // namespace slotlab::cli
