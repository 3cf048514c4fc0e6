// `slotlab crash-points`: runs `check` for each fault between two steps of a procedure or, with
// --permute-steps, for each order of its steps.
#include <fmt/format.h>

#include "models/protocol/dialect.h"
#include "sim/base/atomic_file.h"
#include "tools/check/crash_points/tools.h"
#include "tools/cli/commands/report/crash_grid.h"
#include "tools/cli/commands/report/order_report.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/question_text.h"
#include "tools/cli/web/server/browser.h"
#include "tools/cli/web/server/render_page.h"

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
  bool open = false;
  std::optional<std::string> dialect;
  bool json = false;
  bool permutes_steps = false;           // Check step orders instead of crashes.
  std::vector<std::string> constraints;  // Ordering constraints, such as "1<2<4,3<5".

  bool has_open_size() const { return !file && !variation.states_size(); }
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

// Returns the arguments that give `check` the same cluster and steps.
CheckArguments make_check_arguments(const CrashPointsOptions& options, const CheckTarget& loaded,
                                    const crash_points::CellOptions& cells) {
  CheckArguments check{.delays = *cells.search.max_delays, .runs = cells.runs};
  check.is_bound_of_file =
      loaded.scenario->max_delays || (options.out && options.search.max_delays);
  if (options.out && !sim::is_stream(*options.out)) {
    check.file = options.out;
    return check;
  }
  check.file = options.file;
  check.dialect = options.dialect;
  check.variation = options.variation;
  if (options.has_open_size())
    check.variation.masters = static_cast<std::uint32_t>(loaded.whole().master_names().size());
  check.needs_file = options.repair || loaded.scenario->operators.front().tool;
  return check;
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

// With --open, the result of each cell is converted to the element of `pages` with its index.
crash_points::CellOptions make_cell_options(const CrashPointsOptions& options,
                                            std::optional<std::uint32_t> delays,
                                            std::vector<std::string>& pages) {
  crash_points::CellOptions cells{options.search, options.runs.value_or(timed::kUsualRuns)};
  cells.search.max_delays = delays.value_or(kUsualDelays);
  if (!options.open) return cells;
  cells.wants = {.causes = true, .expected_causes = true, .all_stories = true, .plot = true};
  cells.on_result = [&pages](std::size_t i, const CheckResult& result) {
    pages.at(i) = serialize_answer(result);
  };
  return cells;
}

void open_map(const CellLayout& layout, std::span<const crash_points::Cell> cells,
              const std::vector<std::string>& pages) {
  if (std::ranges::all_of(pages, &std::string::empty))
    return write_err("slotlab: --open: no cell was checked, so there is no map\n");
  open_page(render_map_page(cell_map_to_json(layout, cells), pages));
}

ExitStatus run_methods(const CrashPointsOptions& options) {
  constexpr std::uint32_t kKeys = 100;
  if (options.variation.masters == 2u)
    throw InputError("--masters: a failover needs at least 3 masters");
  const Interrupt interrupt;
  const Variation load{.masters = options.variation.masters,
                       .keys = options.variation.keys.value_or(kKeys),
                       .traffic = options.variation.traffic,
                       .persistence = options.variation.persistence};
  std::vector<std::string> pages(crash_points::kMethods.size() * crash_points::kFaultsPerMethod);
  const auto each = make_cell_options(options, options.search.max_delays, pages);
  const auto cells = crash_points::check_methods(load, each, ProgressLine().make_context());
  const CellLayout layout = lay_out_methods(
      cells, {.variation = load, .delays = *each.search.max_delays, .runs = each.runs});
  const ExitStatus status =
      write_report(make_methods_report(cells, layout, options.verbose), {.json = options.json});
  if (options.open) open_map(layout, cells, pages);
  return status;
}

ExitStatus run_grid(const CrashPointsOptions& options, const CheckTarget& loaded,
                    const CheckTarget& target, std::optional<std::uint32_t> delays) {
  std::optional<std::string> process = options.process;
  if (process) process = replace_addresses("--process", *process, loaded.whole());
  const crash_points::CrashGrid grid = crash_points::make_crash_grid(target, process);
  std::vector<std::string> pages(grid.points.size());
  const auto each = make_cell_options(options, delays, pages);
  const auto cells = check_crash_grid(grid, each, ProgressLine().make_context());
  CellLayout layout = lay_out_grid(grid, cells, make_check_arguments(options, loaded, each));
  if (loaded.whole().operators.front().selects_slots() && !loaded.kept_slots.empty())
    layout.headline += "\nThe table has a part of the tool's plan, with " + loaded.kept_slots + ".";
  for (const auto describe : {describe_managed_service, describe_omitted_shards}) {
    if (const std::string warning = describe(loaded.whole()); !warning.empty())
      layout.headline += "\n" + warning;
  }
  CommandReport report = make_grid_report(target, grid, cells, layout, options.verbose);
  report.details["max_delays"] = *each.search.max_delays;
  const ExitStatus status = write_report(report, {.json = options.json});
  if (options.open) open_map(layout, cells, pages);
  return status;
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
  if (!options.permutes_steps) return run_grid(options, loaded, target, search.max_delays);
  // The progress line is a temporary, so it is cleared before the report is written.
  const auto analysis = crash_points::analyze_orders(
      target, parse_order_constraints(options.constraints), search, options.runs,
      options.has_open_size(), ProgressLine().make_context());
  return write_report(make_order_report(target, analysis, describe_setting(loaded)),
                      {.json = options.json});
}

void declare_crash_points_options(CLI::App& command, CrashPointsOptions& options) {
  command.footer("Exit status: 1 if a cell fails, else 3 if one is inconclusive, else 0.\n\n" +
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
  add_value(command, "--process", "NAME", options.process,
            "Show only this node or operator, with a row for each two steps")
      ->excludes(permute);
  add_count(command, "--delays", options.search.max_delays, {.max = sim::kMaxDelays},
            "Check only the runs in which a link, timer or node is held back at most K times "
            "(default for a cell: 1)")
      ->type_name("K");
  add_count(command, "--runs", options.runs, {.min = 1, .max = timed::kMaxRuns},
            "Number of timed runs (default for a cell: 100)");
  command
      .add_flag_callback(
          "--no-frequency", [&options] { options.runs = 0; }, "Make no timed runs")
      ->excludes("--runs");
  add_dialect(command, options.dialect);
  command
      .add_flag(
          "--verbose", options.verbose,
          "Also print each cell's answer, the assumptions and the timing, and rank the --methods")
      ->excludes(permute);
  command
      .add_flag("--open", options.open, "Also draw the table in a browser, with each cell's run")
      ->excludes(permute);
  add_json(command, options.json);
  add_scenario_options(command, options.variation, options.out);
  command.get_option("--masters")
      ->description("Number of masters (default: 3; --methods and --permute-steps also try 5)");
  command
      .add_flag("--methods", options.compares_methods,
                "Instead compare the ways to move a slot, with a fault at any time (default: "
                "--keys 100)")
      ->excludes("FILE", "--permute-steps", "--repair", "--process", "--dialect", "--order",
                 "--replicas", "--nodes", "--slots", "--to", "--atomic", "--out", "--no-frequency");
  move_to_group(command, kExpertGroup, {"--permute-steps", "--keep", "--repair"});
  add_threads(command, options.search.threads);
  add_limits(command, options.search);
}

}  // namespace

void add_crash_points(CommandRegistry& program) {
  program.add(
      {.name = "crash-points",
       .group = kExploreGroup,
       .description = "Show what a failure between any two steps does",
       .examples = "  slotlab crash-points\n"
                   "  slotlab crash-points --methods\n"
                   "  slotlab crash-points reshard --process operator --repair fix\n"
                   "  slotlab crash-points manual/wrong-order --permute-steps --keep '1<2<3<6'"},
      declare_crash_points_options, run_crash_points);
}

}  // namespace slotlab::cli
