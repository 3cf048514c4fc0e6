// `slotlab diagnose`: reports the state of a cluster's slots and prints repair plans. Read-only.
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "tools/cli/commands/cluster_source.h"
#include "tools/cli/commands/command.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/report/diagnosis_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"

namespace slotlab::cli {
namespace {

struct DiagnoseOptions {
  ClusterSource source;
  std::optional<std::string> scenario;  // output path for the cluster state as a scenario
  bool explain = false;
  bool json = false;
};

void write_scenario(const std::string& path, const repair::Topology& topology,
                    const std::string& dialect) {
  // import_topology() would omit unowned slots, and the scenario would look healthy. Request one.
  std::vector<protocol::SlotRange> slots;
  if (const auto unowned = repair::list_slots(topology.unowned); !unowned.empty())
    slots.push_back({unowned.front(), unowned.front()});
  const auto imported = repair::import_topology(topology, dialect, slots, /*letter_names=*/true);
  write_file("--scenario", path, scenario::format_import(imported));
}

ExitStatus diagnose_cluster(const DiagnoseOptions& options) try {
  validate_source(options.source);
  if (options.scenario) require_writable("--scenario", *options.scenario);
  const Interrupt interrupt;
  const sim::Budget budget{.interrupt = &interrupt.flag()};
  repair::Assessment assessment;
  auto& [evidence, diagnosis, plans] = assessment;
  evidence = collect_evidence(options.source, repair::ProbeScope::topology_and_data, budget);
  diagnosis = repair::diagnose(evidence);
  if (options.scenario) write_scenario(*options.scenario, diagnosis.topology, evidence.dialect);
  // `unsafe_actions` also model-checks the commands that operators commonly try.
  plans = repair::plan_repairs(evidence, diagnosis, {.unsafe_actions = true, .budget = budget},
                               ProgressLine().make_context());
  write_out(options.json
                ? format_json(report_to_json(summarize_diagnosis(assessment, options.explain)))
                : format_diagnosis(assessment, options.explain) + format_next_step(assessment));
  return to_exit_status(diagnosis.status());
} catch (const InputError& error) {
  throw InputError(printable(error.what()));  // The message can quote a server or a file.
}

void declare(CLI::App& command, DiagnoseOptions& options) {
  add_file_option(command, "INPUT", options.source.files,
                  "Output of CLUSTER NODES, or nodes.conf; - for standard input");
  add_connection_options(command, options.source);
  command.add_flag("--explain", options.explain,
                   "Show the checks of each step, and counterexamples");
  add_file_option(command, "--scenario", options.scenario,
                  "Write the cluster state as a scenario file");
  add_json(command, options.json);
}

}  // namespace

void add_diagnose(Program& program) {
  program.add({.name = "diagnose",
               .group = kLiveClusterGroup,
               .description = "Find open, unowned and disputed slots, and print a plan (read-only)",
               .examples = "  slotlab diagnose --from 10.0.0.1:6379\n"
                           "  slotlab diagnose nodes-*.txt --scenario incident.yaml"},
              declare, diagnose_cluster);
}

}  // namespace slotlab::cli
