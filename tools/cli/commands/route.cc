// `slotlab route`: shows which node serves each key and how the other nodes reply.
#include <fmt/format.h>

#include "models/protocol/dialect.h"
#include "models/scenario/builtin.h"
#include "models/scenario/load.h"
#include "models/scenario/short_forms.h"
#include "sim/base/atomic_file.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "tools/check/target/target.h"
#include "tools/cli/commands/report/route_report.h"
#include "tools/cli/options.h"
#include "tools/cli/report/output.h"

namespace slotlab::cli {
namespace {

struct RouteOptions {
  std::vector<std::string> keys;
  // A scenario, or CLUSTER NODES output; "-" is standard input. It is a list so that a second file
  // is an error instead of a key.
  std::vector<std::string> nodes;
  std::optional<std::string> dialect;
  bool multi_key = false;
  std::string group_by;  // "slot" or "node"; empty for no grouping
  bool json = false;
};

// An existing file takes precedence over a built-in scenario of the same name.
bool names_scenario(const std::string& file) {
  if (file.ends_with(".yaml") || file.ends_with(".yml")) return true;
  return scenario::find_builtin(file) && !sim::path_exists(file);
}

route::RoutingResult compute_routes(const RouteOptions& options) {
  std::vector<route::Query> queries;
  for (const std::string& key : options.keys) queries.push_back({key});
  if (options.multi_key) queries = {options.keys};
  if (options.dialect) require_dialect(*options.dialect);
  const std::string dialect = options.dialect.value_or(protocol::kDefaultDialect);
  if (options.nodes.empty())
    return route::route_keys(scenario::make_sized_cluster(3, 0), dialect, queries);
  if (options.nodes.size() > 1) throw InputError("--nodes: expected one file, after the keys");
  const std::string& file = options.nodes.front();
  if (names_scenario(file)) {
    const scenario::Scenario scenario = scenario::load_file(file);
    return route::route_keys(scenario, options.dialect.value_or(scenario.dialects.front().value),
                             queries);
  }
  const scenario::NodesTable table = scenario::read_nodes_table(file);
  if (const std::string note = describe_skipped_text(table.notes); !note.empty())
    write_err("slotlab: " + note + "\n");
  return route::route_keys(table, dialect, queries);
}

ExitStatus run_route(const RouteOptions& options) try {
  const route::RoutingResult result = compute_routes(options);
  if (options.nodes.empty())
    write_err("slotlab: without --nodes, A, B and C each own a third of the slots\n");
  if (options.json) {
    write_out(format_json(routes_to_json(result)));
  } else if (options.group_by.empty()) {
    write_out(format_routes(result));
  } else {
    write_out(format_key_groups(result, /*by_slot=*/options.group_by == "slot"));
  }
  return to_exit_status(result.status());
} catch (const InputError& error) {
  throw InputError(printable(error.what()));  // The message can quote the file.
}

void declare(CLI::App& command, RouteOptions& options) {
  command.add_option("KEY", options.keys, "Key names")->required();
  add_file_option(command, "--nodes", options.nodes,
                  "The CLUSTER NODES output of one node (- for standard input), or a scenario");
  add_dialect(command, options.dialect,
              fmt::format("Server version to model (default: from the scenario, else {})",
                          protocol::kDefaultDialect));
  auto* multi_key =
      command.add_flag("--multi-key", options.multi_key, "Route all keys as one multi-key command");
  command.add_option("--by", options.group_by, "Group the keys by slot or by node")
      ->check(CLI::IsMember({"slot", "node"}))
      ->excludes(multi_key);
  add_json(command, options.json);
}

}  // namespace

void add_route(CommandRegistry& program) {
  program.add({.name = "route",
               .group = kLearnGroup,
               .description = "Show which node serves a key and how the other nodes reply",
               .examples = "  slotlab route user:1 user:2 '{user:1}:cart' --by slot\n"
                           "  slotlab route user:1 user:2 --nodes nodes.txt --by node"},
              declare, run_route);
}

}  // namespace slotlab::cli
