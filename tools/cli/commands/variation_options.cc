#include "tools/cli/commands/variation_options.h"

#include "models/scenario/default_checks.h"
#include "models/scenario/write.h"
#include "sim/base/input_error.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/report/output.h"

namespace slotlab::cli {
namespace {

// Returns the scenario as YAML, with a comment that explains each section.
std::string format_commented_scenario(const scenario::Scenario& scenario) {
  const scenario::YamlComments comments{
      .dialect = "# The server version to model; 'slotlab list' shows the others.\n",
      .cluster =
          "# The nodes, with their slots and the keys in each slot.\n"
          "# Short form: cluster: {masters: 3, replicas: 1}\n",
      .single_operator =
          "# The commands, in order. Node names stand for node IDs.\n"
          "# Short form of the documented steps: operator: {migrate: 0-99, from: A, to: B}\n",
      .faults =
          "# What may go wrong, once each: crash, pause, partition, abort or drop-reply.\n"
          "# For example: - {crash: B, between-steps: [4, 5], restart: never}\n",
      .max_delays = "# How often in a run a link, timer or node may be held back.\n"};
  const std::string text =
      "# Check this file with 'slotlab check FILE'. All keys: docs/reference/scenario-format.md\n" +
      scenario::to_yaml(scenario, comments);
  if (!scenario::has_default_checks(scenario)) return text;
  return text +
         "\n# Without 'check', only permanent damage to slots, keys or replies is a failure.\n"
         "# To judge a property as written: check: {always: [slot-has-owner]}\n";
}

}  // namespace

void add_fault_options(CLI::App& command, Variation& variation) {
  add_repeatable(command, "--crash", "NODE", variation.crash, "The node crashes and stays down");
  add_repeatable(command, "--restart", "NODE", variation.restart,
                 "The node crashes and restarts at any later time");
  add_repeatable(command, "--pause", "NODE", variation.pause, "The node stalls for a while");
  add_repeatable(command, "--partition", "NODE", variation.partition,
                 "The node is cut off for a while; with A,B only the link between these two fails");
  command.add_flag("--abort", variation.abort, "The operator stops and never resumes");
  add_value(command, "--between", "STEPS", variation.between,
            "Faults occur only between these steps, such as 4,5, start,1 or 6,end");
  move_to_group(command, "Faults (these replace the scenario's; NODE can be A,B or any)",
                {"--crash", "--restart", "--pause", "--partition", "--abort", "--between"});
}

void add_scenario_options(CLI::App& command, Variation& variation,
                          std::optional<std::string>& out) {
  add_value(command, "--order", "STEPS", variation.order,
            "Run only these steps, such as 1,2,3,5,4,6");
  add_count(command, "--masters", variation.masters, {.min = 2, .max = 25},
            "Number of masters (default: 3)");
  add_count(command, "--replicas", variation.replicas, {.min = 0, .max = 3},
            "Replicas per master (default: 1)");
  add_value(command, "--slots", "RANGE", variation.slots,
            "The slots to move, such as 0-99 (default: 7)");
  command.add_flag("--atomic", variation.atomic,
                   "Use atomic migration: step 1 starts it, and step 2 waits for its end");
  add_count(command, "--keys", variation.keys, {.min = 1, .max = scenario::kMaxKeysPerSlot},
            "Keys per slot, of which the search uses a few (default: 3)");
  add_file_option(command, "-o,--out", out, "Also save the scenario to FILE, as a starting point");
  move_to_group(command, "Cluster and procedure",
                {"--order", "--masters", "--replicas", "--slots", "--keys", "--atomic", "--out"});
}

void save_scenario(const std::optional<std::string>& out, const CheckTarget& target,
                   std::optional<std::uint32_t> max_delays) {
  if (!out) return;
  if (!target.scenario) throw InputError("--out: a textbook model has no scenario");
  scenario::Scenario saved = *target.scenario;
  if (max_delays) saved.max_delays = max_delays;
  write_file("--out", *out, kScenarioFile, format_commented_scenario(saved));
}

}  // namespace slotlab::cli
