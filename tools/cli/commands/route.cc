// `slotlab route`: shows which node serves each key and how the other nodes reply.
#include "models/protocol/dialect.h"
#include "models/scenario/builtin.h"
#include "models/scenario/load.h"
#include "sim/base/atomic_file.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "tools/analysis/check/target.h"
#include "tools/cli/commands/cluster_source.h"
#include "tools/cli/commands/command.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/route_report.h"

namespace slotlab::cli {
namespace {

struct RouteOptions {
  std::vector<std::string> keys;
  ClusterSource source;
  bool multi_key = false;
  std::string group_by;  // "slot" or "node"; empty for no grouping
  bool json = false;
};

bool has_cluster(const RouteOptions& options) {
  return !options.source.files.empty() || !options.source.from.empty();
}

// An existing file takes precedence over a built-in scenario of the same name.
bool names_scenario(const std::string& file) {
  if (file.ends_with(".yaml") || file.ends_with(".yml")) return true;
  return scenario::find_builtin(file) && !sim::path_exists(file);
}

repair::RoutingResult compute_routes(const RouteOptions& options) {
  std::vector<repair::RouteQuery> queries;
  for (const std::string& key : options.keys) queries.push_back({key});
  if (options.multi_key) queries = {options.keys};
  const ClusterSource& source = options.source;
  if (!has_cluster(options)) {
    if (source.dialect) require_dialect(*source.dialect);
    return repair::route_keys(scenario::load_text("title: t\ncluster: {masters: 3}\n", ""),
                              source.dialect.value_or(protocol::kDefaultDialect), queries);
  }
  validate_source(source);
  const std::string file = source.files.empty() ? "" : source.files.front();
  if (!names_scenario(file)) {
    return repair::route_keys(collect_evidence(source, repair::ProbeScope::topology), queries);
  }
  if (source.files.size() > 1) throw InputError("--nodes: a scenario must be the only file");
  const scenario::Scenario scenario = scenario::load_file(file);
  return repair::route_keys(scenario, source.dialect.value_or(scenario.dialects.front().value),
                            queries);
}

ExitStatus run_route(const RouteOptions& options) try {
  const repair::RoutingResult result = compute_routes(options);
  if (!has_cluster(options)) {
    write_err("slotlab: without --from or --nodes, A, B and C each own a third of the slots\n");
  }
  if (options.json) {
    write_out(format_json(routes_to_json(result)));
  } else if (options.group_by.empty()) {
    write_out(format_routes(result));
  } else {
    write_out(format_key_groups(result, /*by_slot=*/options.group_by == "slot"));
  }
  return to_exit_status(result.status());
} catch (const InputError& error) {
  throw InputError(printable(error.what()));  // The message can quote a server or a file.
}

void declare(CLI::App& command, RouteOptions& options) {
  command.add_option("KEY", options.keys, "Key names")->required();
  add_file_option(command, "--nodes", options.source.files,
                  "Files with CLUSTER NODES output (- for standard input), or one scenario");
  add_connection_options(command, options.source);
  auto* multi_key =
      command.add_flag("--multi-key", options.multi_key, "Route all keys as one multi-key command");
  command.add_option("--by", options.group_by, "Group the keys by slot or by node")
      ->check(CLI::IsMember({"slot", "node"}))
      ->excludes(multi_key);
  add_json(command, options.json);
}

}  // namespace

void add_route(Program& program) {
  program.add({.name = "route",
               .group = kLearnGroup,
               .description = "Show which node serves a key and how the other nodes reply",
               .examples = "  slotlab route user:1 user:2 '{user:1}:cart' --by slot\n"
                           "  slotlab route user:1 user:2 --from 10.0.0.1:6379\n"
                           "  slotlab route user:1 user:2 --nodes nodes.txt --by node"},
              declare, run_route);
}

}  // namespace slotlab::cli
