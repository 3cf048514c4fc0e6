// `slotlab crash-points`: runs `check` for each failure at each step of a procedure or, with
// --permute-steps, for each order of its steps.
#include <fmt/format.h>

#include "models/protocol/dialect.h"
#include "sim/base/atomic_file.h"
#include "tools/analysis/crash_points/tools.h"
#include "tools/cli/commands/report/crash_grid.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

struct CrashPointsOptions {
  SearchOptions search;
  std::optional<std::uint64_t> runs;  // Timed runs for each question; 0 for none.
  bool compares_methods = false;
  std::optional<std::string> process;
  std::optional<crash_points::RepairKind> repair;
  std::optional<std::string> file;  // A scenario file or a redis-cli tool, such as "reshard".
  Variation variation;              // Changes to the scenario, such as --masters and --order.
  std::optional<std::string> out;   // The file to which the scenario is saved.
  bool verbose = false;
  std::optional<std::string> dialect;
  bool json = false;
  bool permutes_steps = false;           // Check step orders instead of crashes.
  std::vector<std::string> constraints;  // Ordering constraints, such as "1<2<4,3<5".

  bool has_open_size() const { return !file && !variation.masters; }
};

// A file takes precedence over a tool of the same name.
std::optional<scenario::Scenario> find_tool_scenario(const CrashPointsOptions& options) {
  if (!options.file || sim::path_exists(*options.file)) return std::nullopt;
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

// Returns the `check` command for the same cluster and steps, or nullopt if no file has the steps.
std::optional<std::string> make_check_command(const CrashPointsOptions& options,
                                              const CheckTarget& loaded) {
  if (options.out && (options.repair || !options.has_open_size()))
    return "slotlab check " + shell_quote(*options.out);
  if (options.repair || loaded.scenario->operators.front().tool) return std::nullopt;
  std::string text = "slotlab check" + (options.file ? " " + shell_quote(*options.file) : "");
  const auto add = [&](const char* flag, const auto& value) {
    if (value) text += fmt::format(" {} {}", flag, shell_quote(fmt::format("{}", *value)));
  };
  add("--dialect", options.dialect);
  add("--order", options.variation.order);
  add("--masters", options.variation.masters);
  add("--replicas", options.variation.replicas);
  add("--slots", options.variation.slots);
  add("--keys", options.variation.keys);
  add("--traffic", options.variation.traffic);
  add("--delays", options.search.max_delays);
  return text + (options.variation.atomic ? " --atomic" : "");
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

// On a terminal, first fills the table without delays, and then refines it in place.
void check_and_draw_grid(crash_points::CrashGrid& grid, const SearchOptions& search,
                         std::optional<std::uint64_t> timed) {
  if (!ProgressLine().is_active()) return check_crash_grid(grid, search, timed, [](std::size_t) {});
  const auto check_all = [&](const SearchOptions& options, std::optional<std::uint64_t> runs,
                             const char* activity) {
    check_crash_grid(grid, options, runs, [&](std::size_t cell) {
      write_status_block(fmt::format("  {}: cell {} of {}. Ctrl-C ends the search.\n\n{}", activity,
                                     cell + 1, grid.cells.size(), format_crash_grid(grid)));
    });
  };
  SearchOptions first = search;
  first.max_delays = 0;
  if (search.max_delays != 0u) check_all(first, /*runs=*/0, "Searching without delays");
  check_all(search, timed, "Searching, and making timed runs");
  write_status_block("");
}

ExitStatus run_methods(const CrashPointsOptions& options) {
  constexpr std::uint32_t kKeys = 100;
  if (options.variation.masters == 2u)
    throw InputError("--masters: a failover needs at least 3 masters");
  const Interrupt interrupt;
  const Variation load{.masters = options.variation.masters,
                       .keys = options.variation.keys.value_or(kKeys),
                       .traffic = options.variation.traffic};
  const auto rows = crash_points::compare_methods(load, options.search, options.runs,
                                                  ProgressLine().make_context());
  return write_report(make_methods_report(rows), {.json = options.json});
}

ExitStatus run_crash_points(const CrashPointsOptions& options) {
  if (options.runs == 0u && options.variation.traffic && !options.out)
    throw InputError("--traffic: it has no effect with --no-frequency; omit it");
  if (options.compares_methods) return run_methods(options);
  const CheckTarget loaded = load_file_or_tool(options);
  // Drops the expectations, and replaces a tool with the steps of its fault-free run.
  scenario::Scenario procedure = crash_points::make_procedure_scenario(loaded);
  if (options.repair) crash_points::add_repair(*options.repair, procedure);
  const CheckTarget target = make_varied_target(procedure, /*variation=*/{});
  save_scenario(options.out, target, options.search.max_delays);
  SearchOptions search = options.search;
  if (!search.max_delays) search.max_delays = target.scenario->max_delays;
  const Interrupt interrupt;
  Report report;
  if (options.permutes_steps) {
    // The progress line is a temporary, so it is cleared before the report is written.
    const auto analysis = crash_points::analyze_orders(
        target, parse_order_constraints(options.constraints), search, options.runs,
        options.has_open_size(), ProgressLine().make_context());
    report = make_order_report(target, analysis, describe_setting(loaded));
  } else {
    crash_points::CrashGrid grid = crash_points::make_crash_grid(target, options.process);
    grid.has_open_size = options.has_open_size();
    check_and_draw_grid(grid, search, options.runs);
    report = make_grid_report(target, grid,
                              {search.max_delays, make_check_command(options, loaded),
                               options.verbose, describe_setting(loaded)});
  }
  return write_report(report, {.json = options.json});
}

void declare_crash_points_options(CLI::App& command, CrashPointsOptions& options) {
  command.footer(
      "The whole table takes minutes; --delays 0 or --process shortens that.\n"
      "Exit status: 1 if a cell fails, else 3 if one is inconclusive, else 0.\n\n" +
      command.get_footer());
  command.add_option("FILE", options.file,
                     "Scenario with an operator, or a tool: reshard, fix, rebalance. Default: the "
                     "documented migration, as for check");
  CLI::Option* const permute =
      command.add_flag("--permute-steps", options.permutes_steps,
                       "Check every order of the steps instead of crashes");
  add_value(command, "--keep", "STEPS", options.constraints,
            "Ordering constraints for --permute-steps, such as '1<2<4,3<5'")
      ->needs(permute);
  add_enum<crash_points::RepairKind>(command, "--repair", "NAME", options.repair,
                                     crash_points::kRepairNames,
                                     "Run --cluster fix once the procedure has ended or stopped")
      ->excludes(permute);
  add_value(command, "--process", "NAME", options.process, "Crash only this node or operator")
      ->excludes(permute);
  add_count(command, "--delays", options.search.max_delays, {.max = sim::kMaxDelays},
            "Check only the runs in which a link, timer or node is held back at most K times")
      ->type_name("K");
  add_count(command, "--runs", options.runs, {.min = 1, .max = frequency::kMaxRuns},
            "Number of timed runs for the frequency in each cell (default: up to 200)");
  command
      .add_flag_callback(
          "--no-frequency", [&options] { options.runs = 0; }, "Make no timed runs")
      ->excludes("--runs");
  add_dialect(command, options.dialect);
  command
      .add_flag("--verbose", options.verbose, "Also list the steps, and the outcome of each cell")
      ->excludes(permute);
  add_json(command, options.json);
  add_scenario_options(command, options.variation, options.out);
  command
      .add_flag("--methods", options.compares_methods,
                "Instead rank the ways to move a slot, by what a fault at any time does (default: "
                "--keys 100)")
      ->excludes("FILE", "--permute-steps", "--repair", "--process", "--dialect", "--verbose",
                 "--order", "--replicas", "--slots", "--atomic", "--out", "--no-frequency");
  move_to_group(command, kExpertGroup, {"--permute-steps", "--keep", "--repair"});
  add_threads(command, options.search.threads);
  add_limits(command, options.search);
}

}  // namespace

void add_crash_points(Program& program) {
  program.add(
      {.name = "crash-points",
       .group = kExploreGroup,
       .description = "Show what each failure does at each step",
       .examples = "  slotlab crash-points\n"
                   "  slotlab crash-points --methods\n"
                   "  slotlab crash-points reshard --process operator --repair fix\n"
                   "  slotlab crash-points manual/wrong-order --permute-steps --keep '1<2<3<6'"},
      declare_crash_points_options, run_crash_points);
}

}  // namespace slotlab::cli
