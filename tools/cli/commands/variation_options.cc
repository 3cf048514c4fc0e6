#include "tools/cli/commands/variation_options.h"

#include "tools/cli/commands/options.h"
#include "tools/cli/report/output.h"

namespace slotlab::cli {

void add_fault_options(CLI::App& command, Variation& variation) {
  const char* const group = "Faults (these replace the scenario's; NODE can be A,B or any)";
  const auto add = [&](const char* flag, std::vector<std::string>& lists, const char* description) {
    command.add_option(flag, lists, description)
        ->type_name("NODE")
        ->allow_extra_args(false)
        ->group(group);
  };
  add("--crash", variation.crash, "The node crashes and stays down");
  add("--restart", variation.restart, "The node crashes and restarts at any later time");
  add("--pause", variation.pause, "The node stalls for a while");
  add("--partition", variation.partition,
      "The node is cut off for a while; with A,B only the link between these two fails");
  command.add_flag("--abort", variation.abort, "The operator stops and never resumes")
      ->group(group);
  command
      .add_option("--between", variation.between,
                  "Faults occur only between these steps, such as 4,5, start,1 or 6,end")
      ->type_name("STEPS")
      ->group(group);
}

void add_scenario_options(CLI::App& command, Variation& variation,
                          std::optional<std::string>& out) {
  const char* const group = "Cluster and procedure";
  command.add_option("--order", variation.order, "Run only these steps, such as 1,2,3,5,4,6")
      ->type_name("STEPS")
      ->group(group);
  add_count(command, "--masters", variation.masters, {.min = 2, .max = 25},
            "Number of masters (default: 3)")
      ->group(group);
  add_count(command, "--replicas", variation.replicas, {.min = 0, .max = 3},
            "Replicas per master (default: 1)")
      ->group(group);
  command.add_option("--slots", variation.slots, "The slots to move, such as 0-99 (default: 7)")
      ->type_name("RANGE")
      ->group(group);
  command
      .add_flag("--atomic", variation.atomic,
                "Use atomic migration: step 1 starts it, and step 2 waits for its end")
      ->group(group);
  command.add_option("-o,--out", out, "Also save the scenario to FILE, as a starting point")
      ->type_name("FILE")
      ->group(group);
}

void add_goal(CLI::App& command, std::optional<std::string>& goal) {
  command
      .add_option("--goal", goal,
                  "Instead of checking the properties, find a run that reaches a state, such "
                  "as 'A.owner(7) = B and B.state = down'")
      ->type_name("GOAL")
      ->excludes("--explain", "--property", "--out");
}

void save_scenario(const std::optional<std::string>& out, const CheckTarget& target,
                   std::optional<std::uint32_t> max_delays) {
  if (!out) return;
  if (!target.scenario) throw InputError("--out: a textbook model has no scenario");
  scenario::Scenario saved = *target.scenario;
  if (max_delays) saved.max_delays = max_delays;
  write_file("--out", *out, format_commented_scenario(saved));
}

}  // namespace slotlab::cli
