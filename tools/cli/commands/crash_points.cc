// `slotlab crash-points`: shows the cluster state after a crash at each step of a procedure or,
// with --orders, which orders of its steps are safe.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "tools/analysis/crash_points/tools.h"
#include "tools/cli/commands/command.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/report/crash_report.h"
#include "tools/cli/report/order_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"

namespace slotlab::cli {
namespace {

struct CrashPointsOptions : crash_points::CrashOptions {
  std::string file;  // A scenario file or the name of a tool.
  std::optional<std::string> dialect;
  bool json = false;
  bool orders = false;                   // Check step orders instead of crashes.
  std::vector<std::string> constraints;  // Ordering constraints, such as "1<2<4,3<5".
};

// A file takes precedence over a tool of the same name.
CheckTarget load_file_or_tool(const CrashPointsOptions& options) {
  if (is_textbook(options.file)) {
    throw InputError(fmt::format("crash-points: '{}' is a textbook model, expected a scenario file",
                                 options.file));
  }
  const std::string dialect = options.dialect.value_or(protocol::dialect_names().front());
  require_dialect(dialect);
  const auto tool = crash_points::make_tool_scenario(options.file, dialect);
  if (tool && !std::filesystem::exists(options.file)) return make_target(*tool);
  return load_target(options.file, options.dialect, SearchKind::exact);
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
  const Interrupt interrupt;
  // The progress lines are temporaries, so they are cleared before the report is written.
  if (options.orders) {
    const auto analysis =
        crash_points::analyze_orders(target, parse_order_constraints(options.constraints),
                                     options.search, ProgressLine(true).make_context());
    write_out(options.json ? format_json(order_analysis_to_json(target, analysis))
                           : format_order_report(target, analysis));
    return to_exit_status(analysis.status);
  }
  const auto analysis =
      crash_points::analyze_crashes(target, options, ProgressLine(true).make_context());
  write_out(options.json ? format_json(crash_analysis_to_json(target, analysis))
                         : format_crash_report(target, analysis, Interrupt::flag()));
  return to_exit_status(analysis.status);
}

void declare_crash_points_options(CLI::App& command, CrashPointsOptions& options) {
  command
      .add_option("FILE", options.file,
                  "Scenario file with an operator, or a tool: reshard, fix, rebalance")
      ->required();
  CLI::Option* const orders = command.add_flag("--orders", options.orders,
                                               "Check every order of the steps instead of crashes");
  command
      .add_option("--keep", options.constraints,
                  "Ordering constraints for --orders, such as '1<2<4,3<5'")
      ->type_name("STEPS")
      ->needs(orders);
  using crash_points::kRepairNames;
  const auto store_repair = [&options](const std::string& name) {
    const auto index = std::ranges::find(kRepairNames, name) - kRepairNames.begin();
    options.repair = static_cast<crash_points::RepairKind>(index);
  };
  command
      .add_option_function<std::string>("--repair", store_repair,
                                        "Repair to simulate after each crash (default: fix)")
      ->type_name("NAME")
      ->check(CLI::IsMember(std::vector<std::string>(kRepairNames.begin(), kRepairNames.end())))
      ->excludes(orders);
  command.add_option("--process", options.process, "Crash only this node or operator")
      ->type_name("NAME")
      ->excludes(orders);
  command
      .add_option("--delays", options.search.max_delays,
                  "Search only runs with at most K delays, as clusters with failover require")
      ->type_name("K")
      ->transform(count_validator(0, sim::kMaxDelays));
  add_dialect(command, options.dialect);
  add_json(command, options.json);
  add_threads(command, options.search.threads);
  add_limits(command, options.search);
}

}  // namespace

void add_crash_points(Program& program) {
  program.add({.name = "crash-points",
               .group = kAnalysisGroup,
               .description = "Show the cluster state after a crash at each step",
               .examples = "  slotlab crash-points reshard --process operator\n"
                           "  slotlab crash-points manual/right-order-with-keys\n"
                           "  slotlab crash-points manual/wrong-order --orders"},
              declare_crash_points_options, run_crash_points);
}

}  // namespace slotlab::cli
