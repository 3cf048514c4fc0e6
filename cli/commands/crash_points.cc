// `slotlab crash-points`: shows the cluster state after a crash at each step of a procedure or,
// with --orders, which orders of its steps are safe.
#include "cli/report/crash_table.h"

#include "cli/commands/command.h"
#include "models/analysis/crash_points/repair_simulator.h"

namespace slotlab::cli {
namespace {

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
  command
      .add_option("--repair", options.repair, "Repair to simulate after each crash (default: fix)")
      ->type_name("NAME")
      ->check(CLI::IsMember(kRepairKinds))
      ->excludes(orders);
  command.add_option("--process", options.process, "Crash only this node or operator")
      ->type_name("NAME")
      ->excludes(orders);
  add_dialect(command, options.dialect);
  add_json(command, options.json);
  add_threads(command, options.search.threads);
  add_limits(command, options.search);
}

ExitStatus run_crash_points(const CrashPointsOptions& options) {
  return options.orders ? report_step_orders(options) : report_crash_points(options);
}

}  // namespace

void add_crash_points(Program& program) {
  program.add({.name = "crash-points",
               .group = kAnalysisGroup,
               .description = "Show the cluster state after a crash at each step",
               .examples = "  slotlab crash-points reshard --process operator\n"
                           "  slotlab crash-points scenarios/manual/right-order-with-keys.yaml\n"
                           "  slotlab crash-points scenarios/manual/wrong-order.yaml --orders"},
              declare_crash_points_options, run_crash_points);
}

}  // namespace slotlab::cli
