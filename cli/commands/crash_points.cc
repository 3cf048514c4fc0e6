// `slotlab crash-points`: shows the cluster state after a crash at each step of a procedure or,
// with --orders, which orders of its steps are safe.
#include "cli/report/crash_table.h"

#include "models/analysis/crash_points/repair_simulator.h"
#include "cli/commands/command.h"

namespace slotlab::cli {
namespace {

void declare(CLI::App& verb, TableOptions& options) {
  verb.add_option("FILE", options.file,
                  "Scenario file with an operator, or a tool: reshard, fix, rebalance")
      ->required();
  CLI::Option* const orders = verb.add_flag(
      "--orders", options.orders, "Check every order of the steps instead of crashes");
  verb.add_option("--keep", options.keep, "Ordering constraints for --orders, such as '1<2<4,3<5'")
      ->type_name("STEPS")
      ->needs(orders);
  verb.add_option("--repair", options.repair,
                  "Repair to simulate after each crash (default: fix)")
      ->type_name("NAME")
      ->check(CLI::IsMember(kRepairs))
      ->excludes(orders);
  verb.add_option("--process", options.process, "Crash only this node or operator")
      ->type_name("NAME")
      ->excludes(orders);
  add_dialect(verb, options.dialect);
  add_json(verb, options.json);
  add_threads(verb, options.search.threads);
  add_limits(verb, options.search);
}

ExitStatus table(const TableOptions& options) {
  return options.orders ? orders_table(options) : crash_table(options);
}

}  // namespace

void add_table(Program& program) {
  program.add({.name = "crash-points",
               .group = kAsk,
               .question = "Show the cluster state after a crash at each step",
               .examples = "  slotlab crash-points reshard --process operator\n"
                           "  slotlab crash-points scenarios/manual/right-order-with-keys.yaml\n"
                           "  slotlab crash-points scenarios/manual/wrong-order.yaml --orders"},
              declare, table);
}

}  // namespace slotlab::cli
