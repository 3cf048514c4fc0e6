// `slotlab table`: what does a death at each step leave behind, and which orders of the steps are
// safe? Both tables are made in models/analysis/crash_points/.
#include "cli/report/crash_table.h"

#include "models/analysis/crash_points/repair.h"
#include "cli/commands/command.h"

namespace slotlab::cli {
namespace {

void declare(CLI::App& verb, TableOptions& options) {
  verb.add_option("FILE", options.file,
                  "a scenario file with a procedure, or reshard, fix, rebalance")
      ->required();
  CLI::Option* const orders = verb.add_flag(
      "--orders", options.orders, "which orders of the steps are safe, and where each leads");
  verb.add_option("--keep", options.keep, "only orders that keep this: '1<2<4,3<5'")
      ->type_name("STEPS")
      ->needs(orders);
  verb.add_option("--repair", options.repair,
                  "what is done once all is at rest after a death (default: fix)")
      ->type_name("NAME")
      ->check(CLI::IsMember(kRepairs))
      ->excludes(orders);
  verb.add_option("--process", options.process, "only the deaths of this node or operator")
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
  program.add({.name = "table",
               .group = kAsk,
               .question = "what does a death at each step leave? Which orders are safe?",
               .examples = "  slotlab table reshard --process operator\n"
                           "  slotlab table scenarios/manual/right-order-with-keys.yaml\n"
                           "  slotlab table scenarios/manual/wrong-order.yaml --orders"},
              declare, table);
}

}  // namespace slotlab::cli
