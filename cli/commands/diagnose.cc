// `slotlab diagnose`: reports the problems of a cluster and prints repair plans. Read-only.
#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/cluster_source.h"
#include "cli/commands/command.h"
#include "cli/commands/options.h"
#include "cli/interrupt.h"
#include "cli/report/diagnosis_report.h"
#include "cli/report/output.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

struct DiagnoseOptions {
  ClusterSource source;
  std::vector<std::string> keys;        // ADDRESS=N
  std::optional<std::string> scenario;  // output path for the cluster state as a scenario
  bool explain = false;
  bool json = false;
};

// A failed node may be listed with the same address; the node that returned a view is preferred.
auto find_node_by_address(const std::string& address, const scenario::ImportResult& cluster) {
  auto found = cluster.addresses.end();
  for (auto it = cluster.addresses.begin(); it != cluster.addresses.end(); ++it) {
    if (it->second != address) continue;
    if (found == cluster.addresses.end() || cluster.nodes_with_dump.contains(it->first)) found = it;
  }
  return found;
}

// Parses --keys arguments such as "10.0.0.1:7001=4". The count applies to every affected slot.
KeysByNode parse_key_counts(const std::vector<std::string>& args,
                            const scenario::ImportResult& cluster) {
  KeysByNode keys;
  for (const std::string& each : args) {
    const auto equals = each.rfind('=');
    const auto node = find_node_by_address(each.substr(0, equals), cluster);
    const auto count = equals == std::string::npos
                           ? std::nullopt
                           : read_number<std::uint64_t>(std::string_view(each).substr(equals + 1));
    if (!count || node == cluster.addresses.end()) {
      throw InputError(fmt::format(
          "--keys: expected ADDRESS=N with the address of a listed node, found '{}'", each));
    }
    NodeKeys& node_keys = keys[node->first];
    node_keys.complete = true;
    for (const auto& [status, slots] : group_slots_by_status(cluster, {})) {
      if (*count == 0) break;
      for (const protocol::Slot slot : slots.slots) node_keys.slots[slot] = {.count = *count};
    }
  }
  return keys;
}

// Merges the pasted replies. A slot's key count and key names may come from separate commands.
void add_pasted_keys(const PastedOutput& pasted, const scenario::ImportResult& cluster,
                     KeysByNode& keys) {
  for (const KeyCountReply& each : pasted.keys) {
    const auto node = find_node_by_address(each.address, cluster);
    if (node == cluster.addresses.end()) {
      throw InputError(each.file, {.line = static_cast<std::uint32_t>(each.line), .column = 1},
                       fmt::format("no CLUSTER NODES output lists {}; specify the node "
                                   "with -h and -p, or use --keys ADDRESS=N",
                                   each.address));
    }
    SlotKeys& slot_keys = keys[node->first].slots[each.slot];
    slot_keys.count = std::max(slot_keys.count, *each.count);
    if (each.has_all_names) slot_keys.names = each.names;
  }
}

// Key counts of the masters, by the model's node names.
KeysByNode collect_keys(const DiagnoseOptions& options, const Evidence& evidence,
                        const scenario::ImportResult& cluster) {
  if (cluster.scenario.nodes.empty()) return {};
  KeysByNode keys = parse_key_counts(options.keys, cluster);
  add_pasted_keys(evidence.pasted, cluster, keys);
  for (const scenario::NodeSpec& node : cluster.scenario.nodes) {
    const auto counts = evidence.keys.find(node.id->value);
    if (counts != evidence.keys.end()) keys[node.name.value] = counts->second;
    if (node.replica_of) keys.erase(node.name.value);
  }
  return keys;
}

ExitStatus diagnose_cluster(const DiagnoseOptions& options) try {
  validate_source(options.source);
  if (options.scenario) require_writable("--scenario", *options.scenario);
  const Interrupt interrupt;
  const Evidence evidence = collect_evidence(options.source, ProbeScope::topology_and_data);
  const Health health = check_health(evidence);
  KeysByNode keys = collect_keys(options, evidence, import_cluster(evidence, health));
  if (options.scenario) {
    if (evidence.dumps.empty())
      throw InputError("--scenario: the input has no CLUSTER NODES output");
    const scenario::ImportOptions choices{.dialect = evidence.dialect,
                                          .slots = evidence.suspect_slots};
    write_file("--scenario", *options.scenario,
               scenario::format_import(scenario::import_dumps(evidence.dumps, choices)));
  }
  std::optional<ProgressLine> progress(true);
  Diagnosis diagnosis = diagnose(evidence, health, std::move(keys), *progress);
  progress.reset();
  if (interrupt.flag()) diagnosis.health.unknown.emplace_back("the diagnosis was interrupted");
  write_out(options.json ? format_json(diagnosis_to_json(evidence, diagnosis, options.explain))
                         : format_diagnosis(evidence, diagnosis, options.explain));
  if (diagnosis.status() == Diagnosis::Status::ok) return ExitStatus::success;
  return diagnosis.status() == Diagnosis::Status::problem ? ExitStatus::failure
                                                          : ExitStatus::inconclusive;
} catch (const InputError& error) {
  throw InputError(printable(error.what()));
}

void declare(CLI::App& command, DiagnoseOptions& options) {
  add_source_options(command, options.source, "NODES",
                     "Files with the CLUSTER NODES output of every master; - for standard input");
  command
      .add_option("--keys", options.keys, "Key count of each affected slot on a node (with files)")
      ->type_name("ADDRESS=N")
      ->excludes("--from");
  command.add_flag("--explain", options.explain, "Show a counterexample for each unsafe action");
  command.add_option("--scenario", options.scenario, "Write the cluster state as a scenario file")
      ->type_name("FILE");
  add_json(command, options.json);
}

}  // namespace

void add_diagnose(Program& program) {
  program.add({.name = "diagnose",
               .group = kAnalysisGroup,
               .description = "Find slot problems in a cluster and print a repair plan",
               .examples = "  slotlab diagnose --from 10.0.0.1:6379\n"
                           "  slotlab diagnose nodes-*.txt --keys 10.0.0.1:6379=4"},
              declare, diagnose_cluster);
}

}  // namespace slotlab::cli
