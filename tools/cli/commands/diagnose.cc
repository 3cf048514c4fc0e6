// `slotlab diagnose`: reports the problems of a cluster and prints repair plans. Read-only.
#include <fmt/format.h>

#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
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
  std::vector<std::string> keys;        // ADDRESS=N
  std::optional<std::string> scenario;  // output path for the cluster state as a scenario
  bool explain = false;
  bool json = false;
};

// Applies a --keys argument such as "10.0.0.1:7001=4".
void apply_key_count(const std::string& arg, repair::Evidence& evidence) {
  const auto equals = arg.rfind('=');
  const auto count = equals == std::string::npos
                         ? std::nullopt
                         : read_number<std::uint64_t>(std::string_view(arg).substr(equals + 1));
  if (count && repair::add_key_count(evidence, arg.substr(0, equals), *count)) return;
  throw InputError(
      fmt::format("--keys: expected ADDRESS=N with the address of a listed node, found '{}'", arg));
}

ExitStatus diagnose_cluster(const DiagnoseOptions& options) try {
  validate_source(options.source);
  if (options.scenario) require_writable("--scenario", *options.scenario);
  const Interrupt interrupt;
  const sim::Budget budget{.interrupt = &interrupt.flag()};
  repair::Evidence evidence =
      collect_evidence(options.source, repair::ProbeScope::topology_and_data, budget);
  for (const std::string& arg : options.keys) apply_key_count(arg, evidence);
  repair::Diagnosis diagnosis = repair::diagnose(evidence);
  if (options.scenario) {
    // One unowned slot stands for all. The scenario would otherwise omit them and look healthy.
    std::vector<protocol::SlotRange> slots;
    if (const auto unowned = repair::list_slots(diagnosis.topology.unowned); !unowned.empty())
      slots.push_back({unowned.front(), unowned.front()});
    write_file("--scenario", *options.scenario,
               scenario::format_import(repair::import_topology(diagnosis.topology, evidence.dialect,
                                                               slots, /*letter_names=*/true)));
  }
  const repair::RepairPlans plans =
      repair::plan_repairs(evidence, diagnosis, {.unsafe_actions = true, .budget = budget},
                           ProgressLine(true).make_context());
  write_out(options.json ? format_json(report_to_json(
                               summarize_diagnosis(evidence, diagnosis, plans, options.explain)))
                         : format_diagnosis(evidence, diagnosis, plans, options.explain));
  return to_exit_status(diagnosis.status());
} catch (const InputError& error) {
  throw InputError(printable(error.what()));
}

void declare(CLI::App& command, DiagnoseOptions& options) {
  add_source_options(command, options.source, "INPUT",
                     "Output of CLUSTER NODES, SHARDS, SLOTS, INFO or --cluster check, or "
                     "nodes.conf; - for standard input");
  command
      .add_option("--keys", options.keys, "Key count of each affected slot on a node (with files)")
      ->type_name("ADDRESS=N")
      ->excludes("--from");
  command.add_flag("--explain", options.explain,
                   "Show the checks of each step, and counterexamples");
  command.add_option("--scenario", options.scenario, "Write the cluster state as a scenario file")
      ->type_name("FILE");
  add_json(command, options.json);
}

}  // namespace

void add_diagnose(Program& program) {
  program.add({.name = "diagnose",
               .group = kLiveClusterGroup,
               .description = "Find out why slots are not served, and print a plan (read-only)",
               .examples = "  slotlab diagnose --from 10.0.0.1:6379\n"
                           "  slotlab diagnose nodes-*.txt --keys 10.0.0.1:6379=4"},
              declare, diagnose_cluster);
}

}  // namespace slotlab::cli
