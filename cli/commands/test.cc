// `slotlab test`: runs a real resharding tool against a simulated cluster and injects faults at
// each of its commands. The implementation is in models/analysis/tool_test/.
#include <fmt/format.h>

#include "cli/commands/command.h"
#include "cli/commands/options.h"
#include "cli/interrupt.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "cli/report/tool_test_report.h"
#include "models/analysis/tool_test/campaign.h"
#include "models/analysis/tool_test/scenario_export.h"
#include "models/backend/serve/control_syntax.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"

namespace slotlab::cli {
namespace {

struct TestOptions {
  std::string file;
  tool_test::ToolTestOptions campaign;
  std::vector<std::string> injected;  // --inject arguments
  std::optional<std::string> record, junit, sarif;
  bool json = false;
};

// Parses an --inject argument such as "5 crash B".
tool_test::TestFault parse_injected_fault(const std::string& arg,
                                          const scenario::Scenario& scenario) {
  std::vector<backend::Endpoint> nodes;
  for (const std::string& name : scenario.node_names()) nodes.push_back({.name = name, .ip = {}});
  try {
    return {.text = printable(arg), .triggers = {serve::parse_trigger(arg, nodes)}};
  } catch (const InputError& error) {
    throw InputError(printable(fmt::format("--inject '{}': {}", arg, error.what())));
  }
}

tool_test::CampaignResult run_with_progress(tool_test::ToolTestOptions options) {
  const Interrupt interrupt;
  options.interrupt = &Interrupt::flag();
  ProgressLine progress(true);
  return tool_test::run_campaign(options, progress.make_context());
}

ExitStatus test(const TestOptions& options) {
  if (options.record) require_writable("--record", *options.record);
  if (options.junit) require_writable("--junit", *options.junit);
  if (options.sarif) require_writable("--sarif", *options.sarif);
  tool_test::ToolTestOptions campaign = options.campaign;
  campaign.scenario = scenario::load_file(options.file);
  for (const std::string& arg : options.injected)
    campaign.requested.push_back(parse_injected_fault(arg, campaign.scenario));
  const tool_test::CampaignResult result = run_with_progress(campaign);
  const std::vector<TestReportCase> cases = make_test_cases(campaign, result);
  if (options.junit) write_file("--junit", *options.junit, format_junit_xml(cases));
  if (options.sarif) write_file("--sarif", *options.sarif, format_json(make_sarif_report(cases)));
  write_out(options.json ? format_json(campaign_to_json(campaign, result))
                         : format_campaign(campaign, result));
  if (options.record && result.runs.front().commands.empty()) {
    write_err("slotlab: --record: no commands were logged, so no scenario was written\n");
  } else if (options.record) {
    write_file("--record", *options.record,
               tool_test::export_scenario(campaign, result.runs.front()));
  }
  return to_exit_status(result.status);
}

void declare(CLI::App& command, TestOptions& options) {
  command.add_option("FILE", options.file, "Scenario file that defines the nodes and keys")
      ->required();
  command
      .add_option("PROGRAM", options.campaign.program,
                  "Program and arguments, after '--'. Placeholders: {A} (address of node A), "
                  "{A.id} (its id), {seeds} (master addresses), {directory} (a temporary "
                  "directory, emptied before each run)")
      ->required();
  command
      .add_option("--faults", options.campaign.max_faults,
                  "Maximum number of faults per run, 0 to 2 (default: 1)")
      ->type_name("N")
      ->transform(count_validator(0, 2));
  command
      .add_option("--goal", options.campaign.goal,
                  "Required state after the fault-free run, such as 'B.owner(0) = B'")
      ->type_name("GOAL");
  command
      .add_option("--max-states", options.campaign.max_states,
                  "State limit for each search of gossip interleavings (default: 50000)")
      ->type_name("N")
      ->transform(count_validator(1));
  command.add_flag("--rerun", options.campaign.rerun,
                   "Restart the program after each run and require it to close all open slots");
  command
      .add_option("--inject", options.injected,
                  "Inject only this fault: '5 crash B' crashes B at command 5 (repeatable)")
      ->type_name("FAULT")
      ->allow_extra_args(false);
  command
      .add_option("--timeout", options.campaign.timeout_seconds,
                  "Wall-clock limit for each invocation of the program (default: 10s)")
      ->type_name("TIME")
      ->transform(duration_validator());
  command.add_flag("--inject-hangs", options.campaign.inject_hangs,
                   "Also inject hangs: a node executes a command but never replies. Each such run "
                   "lasts until the program times out");
  command
      .add_option("--record", options.record,
                  "Write the program's commands to FILE as a scenario for 'slotlab check'")
      ->type_name("FILE");
  add_threads(command, options.campaign.threads);
  command.add_option("--junit", options.junit, "Write the results to FILE as JUnit XML")
      ->type_name("FILE");
  command.add_option("--sarif", options.sarif, "Write the violations to FILE as SARIF")
      ->type_name("FILE");
  add_dialect(command, options.campaign.dialect);
  add_json(command, options.json);
}

}  // namespace

void add_test(Program& program) {
  program.add(
      {.name = "test",
       .group = kToolTestingGroup,
       .description = "Test a resharding tool against a simulated cluster with injected faults",
       .examples = "  slotlab test scenarios/serve/three-nodes.yaml --goal 'B.owner(0) = B' -- \\\n"
                   "    redis-cli --cluster reshard {A} \\\n"
                   "    --cluster-from {A.id} --cluster-to {B.id} --cluster-slots 1 "
                   "--cluster-yes"},
      declare, test);
}

}  // namespace slotlab::cli
