// `slotlab test`: runs a real resharding tool against a simulated cluster and injects faults at
// each of its commands. The implementation is in tools/servers/test/.
#include <fmt/format.h>

#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "tools/cli/commands/report/test_report.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/servers/serve/control_syntax.h"
#include "tools/servers/test/campaign.h"
#include "tools/servers/test/scenario_export.h"

namespace slotlab::cli {
namespace {

struct TestOptions {
  std::string file;
  test::ToolTestOptions campaign;     // a campaign is all runs of the program
  std::vector<std::string> injected;  // --inject arguments
  std::optional<std::string> record;
  std::vector<std::string> servers;
  ReportOptions report;
};

// Parses an --inject argument such as "5 crash B".
test::TestFault parse_injected_fault(const std::string& arg, const scenario::Scenario& scenario) {
  std::vector<cluster::Endpoint> nodes;  // The parser needs only their names.
  for (const std::string& name : scenario.node_names()) nodes.push_back({.name = name});
  try {
    return {.text = printable(arg), .triggers = {serve::parse_trigger(arg, nodes)}};
  } catch (const InputError& error) {
    throw InputError(printable(fmt::format("--inject '{}': {}", arg, error.what())));
  }
}

test::TestAnswer run_with_progress(test::ToolTestOptions options) {
  const Interrupt interrupt;  // While it exists, Ctrl-C only ends the campaign.
  options.interrupt = &Interrupt::flag();
  ProgressLine progress;
  return test::run_campaign(options, progress.make_context());
}

// Saves the run with the faults of --inject, or else the first run without faults.
void save_recording(const std::string& path, const test::ToolTestOptions& campaign,
                    const test::TestAnswer& result) {
  const bool has_requested_run = !campaign.requested.empty() && !result.runs.empty();
  const test::TestRun& recorded = (has_requested_run ? result.runs : result.baselines).front();
  if (recorded.commands.empty())
    return write_err("slotlab: --record: no commands were logged, so no scenario was written\n");
  write_file("--record", path, kRecordingFile, test::export_scenario(campaign, recorded));
}

ExitStatus test(const TestOptions& options) {
  if (options.record) require_writable("--record", *options.record, kRecordingFile);
  options.report.check_files();
  test::ToolTestOptions campaign = options.campaign;
  campaign.scenario = scenario::load_for_serving(scenario::read_file(options.file), options.file);
  campaign.binaries = load_servers(options.servers);
  for (const std::string& arg : options.injected)
    campaign.requested.push_back(parse_injected_fault(arg, campaign.scenario));
  const test::TestAnswer result = run_with_progress(campaign);
  const CommandReport report = make_test_report(campaign, result);
  try {
    if (options.record) save_recording(*options.record, campaign, result);
  } catch (const InputError&) {
    write_report(report, {.json = options.report.json});  // Prints the result, but writes no file.
    throw;
  }
  return write_report(report, options.report);
}

void declare_requirements(CLI::App& command, TestOptions& options) {
  test::ToolTestOptions& campaign = options.campaign;
  CLI::Option* const goal =
      add_value(command, "--goal", "GOAL", campaign.goal,
                "State that the program must reach, such as 'owner(0-99) = B', 'slots(D) >= "
                "4096', 'joined(D)', 'left(A1)' or 'unchanged' (default: any change)");
  CLI::Option* const rerun = command.add_flag(
      "--rerun", campaign.rerun,
      "Start the program a second time in each run, and require it to finish its task");
  command
      .add_flag("--controller", campaign.controller,
                "The program does not exit: run it until the goal is reached and stable, and "
                "require that after every fault")
      ->needs(goal)
      ->excludes(rerun);
  command.add_flag("--traffic", campaign.traffic,
                   "Add a client that reads and writes the scenario's keys during each run");
  add_fail_on(command, campaign.fail_on);
  add_repeatable(command, "--accept", "NAME", campaign.accepted,
                 "Allow a known failure after a fault, by its name in the report")
      ->delimiter(',');
}

void declare_faults(CLI::App& command, TestOptions& options) {
  test::ToolTestOptions& campaign = options.campaign;
  add_count(command, "--faults", campaign.max_faults, {.min = 0, .max = 2},
            "Maximum number of faults per run, 0 to 2 (default: 1)");
  add_repeatable(command, "--inject", "FAULT", options.injected,
                 "Inject only this fault: '5 crash B' crashes B at command 5 (repeatable)");
  command.add_flag("--inject-hangs", campaign.inject_hangs,
                   "Also inject hangs: a node executes a command but never replies. Each such run "
                   "lasts until the program times out");
  add_count(command, "--seed", campaign.seed, {.min = 0},
            "First seed, which sets latencies and the order of CLUSTER NODES (default: 1)");
  add_count(command, "--seeds", campaign.seed_count, {.min = 1, .max = 10'000},
            "Maximum number of seeds (default: 8)");
}

void declare(CLI::App& command, TestOptions& options) {
  command
      .add_option("FILE", options.file, "Scenario file that defines the nodes, keys and clients")
      ->required();
  command
      .add_option("PROGRAM", options.campaign.program,
                  "Program and arguments, after '--'. Placeholders: {A} (address of node A), "
                  "{A.id}, {A.host}, {A.port}, {seeds} (master addresses), {directory} (a "
                  "temporary directory, emptied before each run); {{x}} is a literal {x}")
      ->required();
  declare_requirements(command, options);
  declare_faults(command, options);
  add_count(command, "--budget", options.campaign.budget, {.min = 1},
            "Sample the faults so that their runs have about N commands (default: 500K)");
  add_duration(command, "--timeout", options.campaign.timeout_seconds,
               "Stop the program after this wall-clock time without progress (default: 10s)");
  add_count(command, "--max-states", options.campaign.max_states, {.min = 1},
            "State limit for each search of gossip interleavings (default: 50000)");
  add_file_option(command, "--record", options.record,
                  "Write the program's commands to FILE as a scenario for 'slotlab check'");
  options.campaign.adds_threads = true;  // More threads than CPUs, unless --threads is given.
  add_threads(command, options.campaign.threads)
      ->description(
          "Number of parallel runs, 1 to 64 (default: one per CPU, or more for a program that "
          "mostly waits)")
      ->each([&options](const std::string&) { options.campaign.adds_threads = false; });
  add_junit(command, options.report.junit);
  add_file_option(command, "--sarif", options.report.sarif,
                  "Write the violations to FILE as SARIF");
  add_dialect(command, options.campaign.dialect);
  add_server(command, options.servers, "Run this server binary instead of model nodes")
      ->excludes("--dialect");
  add_json(command, options.report.json);
}

}  // namespace

void add_test(CommandRegistry& program) {
  program.add(
      {.name = "test",
       .group = kRegressionGroup,
       .description = "Test a resharding tool against a simulated cluster with injected faults",
       .examples = "  slotlab test serve/three-nodes --goal 'owner(0) = B' -- \\\n"
                   "    redis-cli --cluster reshard {A} \\\n"
                   "    --cluster-from {A.id} --cluster-to {B.id} --cluster-slots 1 "
                   "--cluster-yes\n"
                   "  slotlab test serve/six-nodes --server redis-server \\\n"
                   "    --goal 'left(A1)' -- redis-cli --cluster del-node {A} {A1.id}"},
      declare, test);
}

}  // namespace slotlab::cli
