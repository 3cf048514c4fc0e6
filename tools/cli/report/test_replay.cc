// Rebuilds the command line from the faults of a run and the options that have non-default values.
#include "tools/cli/report/test_replay.h"

#include <fmt/format.h>

#include "tools/cli/report/shell_quote.h"
#include "tools/cluster/serve/control_syntax.h"

namespace slotlab::cli {
namespace {

std::string format_test_options(const test::ToolTestOptions& options) {
  const test::ToolTestOptions defaults;
  std::string text;
  if (options.dialect) text += " --dialect " + shell_quote(*options.dialect);
  for (const auto& [name, binary] : options.binaries) {
    text += " --server " + shell_quote(name.empty() ? binary.path : name + "=" + binary.path);
  }
  if (options.timeout_seconds != defaults.timeout_seconds) {
    text += fmt::format(" --timeout {}s", options.timeout_seconds);
  }
  if (options.rerun) text += " --rerun";
  if (options.controller) text += " --controller";
  if (options.traffic) text += " --traffic";
  if (options.goal) text += " --goal " + shell_quote(*options.goal);
  if (options.max_states != defaults.max_states)
    text += fmt::format(" --max-states {}", options.max_states);
  if (options.fail_on != defaults.fail_on)
    text += fmt::format(" --fail-on {}", sim::severity_name(options.fail_on));
  return text;
}

}  // namespace

std::string format_replay_command(const test::ToolTestOptions& options, const test::TestRun& run) {
  std::string text = "slotlab test " + shell_quote(options.scenario.file);
  if (run.request.seed != 1) text += fmt::format(" --seed {}", run.request.seed);
  if (run.request.faults.empty()) text += " --seeds 1 --faults 0";
  text += format_test_options(options);
  for (const test::TestFault& fault : run.request.faults) {
    for (const serve::FaultTrigger& trigger : fault.triggers)
      text += " --inject " + shell_quote(serve::format_trigger(trigger));
  }
  // If `slotlab test` stopped the program early, the replay must stop it at the same command.
  if (run.outcome.stopped_at != 0)
    text += fmt::format(" --inject '{} abort'", run.outcome.stopped_at);
  text += " --";
  for (const std::string& arg : options.program) text += " " + shell_quote(arg);
  return text;
}

}  // namespace slotlab::cli
