// `slotlab test`: runs a real resharding tool against a simulated cluster and injects faults at
// each of its commands. The implementation is in models/analysis/tool_test/.
#include <fmt/format.h>

#include "cli/report/output.h"
#include "models/analysis/tool_test/campaign.h"
#include "models/analysis/tool_test/scenario_export.h"
#include "cli/report/tool_test_report.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

struct TestOptions {
  TrialOptions trial;
  std::vector<std::string> at;  // --inject arguments
  std::optional<std::string> record, junit, sarif;
  unsigned threads = 1;
  bool json = false;
};

// Parses an --inject argument such as "5 crash B". TestRunner validates the part after the number.
TrialFault typed_fault(const std::string& typed) {
  const auto words = split_words(typed);
  const auto number = words.empty() ? std::nullopt : read_number<std::uint64_t>(words.front());
  if (!number || *number == 0) {
    throw InputError(fmt::format(
        "--inject: expected a command number and a fault, such as '5 crash B', found '{}'", typed));
  }
  return {.command = *number, .text = typed, .lines = {"at " + typed}};
}

ExitStatus test(const TestOptions& options) {
  if (options.record) require_writable("--record", *options.record);
  if (options.junit) require_writable("--junit", *options.junit);
  if (options.sarif) require_writable("--sarif", *options.sarif);
  TrialOptions trial = options.trial;
  for (const std::string& typed : options.at) trial.requested.push_back(typed_fault(typed));
  const CampaignResult result = Campaign(trial, options.threads).run_all();
  const std::vector<TestedCase> cases = tested(trial, result);
  if (options.junit) write_file("--junit", *options.junit, junit_xml(cases));
  if (options.sarif) write_file("--sarif", *options.sarif, json_text(sarif_json(cases)));
  write_out(options.json ? json_text(trials_json(trial, result)) : trials_text(trial, result));
  if (options.record && result.runs.front().commands.empty()) {
    write_err("slotlab: --record: no commands were logged, so no scenario was written\n");
  } else if (options.record) {
    write_file("--record", *options.record, recorded_scenario(trial, result.runs.front()));
  }
  return status_of(trial, result);
}

void declare(CLI::App& verb, TestOptions& options) {
  verb.add_option("FILE", options.trial.file, "Scenario file that defines the nodes and keys")
      ->required();
  verb.add_option("PROGRAM", options.trial.program,
                  "Program and arguments, after '--'. Placeholders: {A} (address of node A), "
                  "{A.id} (its id), {seeds} (master addresses), {directory} (a temporary " "directory, emptied before each run)")
      ->required();
  verb.add_option("--faults", options.trial.faults, "Maximum number of faults per run, 0 to 2 (default: 1)")
      ->type_name("N")
      ->transform(count_from(0, 2));
  verb.add_option("--goal", options.trial.goal,
                  "Required state after the fault-free run, such as 'B.owner(0) = B'")
      ->type_name("GOAL");
  verb.add_option("--max-states", options.trial.states_max,
                  "State limit for each search of gossip interleavings (default: 50000)")
      ->type_name("N")
      ->transform(count_from(1));
  verb.add_flag("--rerun", options.trial.again,
                "Restart the program after each run and require it to close all open slots");
  verb.add_option("--inject", options.at, "Inject only this fault: '5 crash B' crashes B at command 5 (repeatable)")
      ->type_name("FAULT")
      ->allow_extra_args(false);
  verb.add_option("--timeout", options.trial.limit_seconds,
                  "Wall-clock limit for each invocation of the program (default: 10s)")
      ->type_name("TIME")
      ->transform(time_in_seconds());
  verb.add_flag("--inject-hangs", options.trial.silence,
                "Also inject hangs: a node executes a command but never replies. Each such run "
                "lasts until the program times out");
  verb.add_option("--record", options.record,
                  "Write the program's commands to FILE as a scenario for 'slotlab check'")
      ->type_name("FILE");
  add_threads(verb, options.threads);
  verb.add_option("--junit", options.junit, "Write the results to FILE as JUnit XML")
      ->type_name("FILE");
  verb.add_option("--sarif", options.sarif, "Write the violations to FILE as SARIF")
      ->type_name("FILE");
  add_dialect(verb, options.trial.dialect);
  add_json(verb, options.json);
}

}  // namespace

void add_test(Program& program) {
  program.add(
      {.name = "test",
       .group = kAsk,
       .question = "Test a resharding tool against a simulated cluster with injected faults",
       .examples = "  slotlab test scenarios/serve/three-nodes.yaml --goal 'B.owner(0) = B' -- \\\n"
                   "    redis-cli --cluster reshard {A} \\\n"
                   "    --cluster-from {A.id} --cluster-to {B.id} --cluster-slots 1 "
                   "--cluster-yes"},
      declare, test);
}

}  // namespace slotlab::cli
