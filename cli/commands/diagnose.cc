// `slotlab diagnose`: reports the problems of a cluster and prints repair plans. Read-only.
#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/cluster_source.h"
#include "cli/report/diagnosis_report.h"
#include "cli/interrupt.h"
#include "cli/report/output.h"
#include "cli/report/printable.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

struct DiagnoseOptions {
  ClusterSource source;
  std::vector<std::string> keys;        // ADDRESS=N
  std::optional<std::string> scenario;  // output path for the cluster state as a scenario
  bool why = false;
  bool json = false;
};

// A failed node may be listed with the same address; the node that returned a view is preferred.
auto node_at(const std::string& address, const scenario::Imported& cluster) {
  auto found = cluster.addresses.end();
  for (auto at = cluster.addresses.begin(); at != cluster.addresses.end(); ++at) {
    if (at->second != address) continue;
    if (found == cluster.addresses.end() || cluster.heard.contains(at->first)) found = at;
  }
  return found;
}

// Parses --keys arguments such as "10.0.0.1:7001=4". The count applies to every affected slot.
KeysByNode counted_keys(const std::vector<std::string>& typed, const scenario::Imported& cluster) {
  KeysByNode keys;
  for (const std::string& each : typed) {
    const auto equals = each.rfind('=');
    const auto node = node_at(each.substr(0, equals), cluster);
    const auto count = equals == std::string::npos
                           ? std::nullopt
                           : read_number<std::uint64_t>(std::string_view(each).substr(equals + 1));
    if (!count || node == cluster.addresses.end()) {
      throw InputError(fmt::format(
          "--keys: expected ADDRESS=N with the address of a listed node, found '{}'", each));
    }
    KeysOfNode& of_node = keys[node->first];
    of_node.all = true;
    for (const auto& [fate, slots] : fates_of(cluster, {})) {
      if (*count == 0) break;
      for (const protocol::Slot slot : slots.slots) of_node.slots[slot] = {.count = *count};
    }
  }
  return keys;
}

// Merges the pasted replies. A slot's key count and key names may come from separate commands.
void add_keys(const Pasted& pasted, const scenario::Imported& cluster, KeysByNode& keys) {
  for (const TellsOfKeys& each : pasted.keys) {
    const auto node = node_at(each.address, cluster);
    if (node == cluster.addresses.end()) {
      throw InputError(each.file, {.line = static_cast<std::uint32_t>(each.line), .column = 1},
                       fmt::format("no CLUSTER NODES output lists {}; specify the node "
                                   "with -h and -p, or use --keys ADDRESS=N",
                                   each.address));
    }
    HeldKeys& held = keys[node->first].slots[each.slot];
    held.count = std::max(held.count, *each.count);
    if (each.all_named) held.names = each.names;
  }
}

// Key counts of the masters, by the model's node names.
KeysByNode collect_keys(const DiagnoseOptions& options, const Evidence& evidence,
                        const scenario::Imported& cluster) {
  if (cluster.scenario.nodes.empty()) return {};
  KeysByNode keys = counted_keys(options.keys, cluster);
  add_keys(evidence.pasted, cluster, keys);
  for (const scenario::NodeSpec& node : cluster.scenario.nodes) {
    const auto counted = evidence.keys.find(node.id->value);
    if (counted != evidence.keys.end()) keys[node.name.value] = counted->second;
    if (node.replica_of) keys.erase(node.name.value);
  }
  return keys;
}

ExitStatus diagnose_cluster(const DiagnoseOptions& options) try {
  require_source(options.source);
  if (options.scenario) require_writable("--scenario", *options.scenario);
  const Interrupt interrupt;
  const Evidence evidence = collect_evidence(options.source, ProbeScope::topology_and_data);
  const Health health = check_health(evidence);
  KeysByNode keys = collect_keys(options, evidence, cluster_of(evidence, health));
  if (options.scenario) {
    if (evidence.texts.empty())
      throw InputError("--scenario: the input has no CLUSTER NODES output");
    const scenario::ImportChoices choices{.dialect = evidence.dialect, .slots = evidence.suspected};
    write_file("--scenario", *options.scenario,
               scenario::imported_text(scenario::import_dumps(evidence.texts, choices)));
  }
  std::optional<ProgressLine> line(true);
  Diagnosis diagnosis = diagnose(evidence, health, std::move(keys), *line);
  line.reset();
  if (interrupt.flag()) diagnosis.health.unknown.emplace_back("the diagnosis was interrupted");
  write_out(options.json ? json_text(diagnosis_json(evidence, diagnosis, options.why))
                         : diagnosis_text(evidence, diagnosis, options.why));
  if (diagnosis.status() == Diagnosis::Status::ok) return ExitStatus::as_expected;
  return diagnosis.status() == Diagnosis::Status::problem ? ExitStatus::violated
                                                          : ExitStatus::inconclusive;
} catch (const InputError& error) {
  throw InputError(printable(error.what()));
}

void declare(CLI::App& verb, DiagnoseOptions& options) {
  add_source(verb, options.source, "NODES",
             "Files with the CLUSTER NODES output of every master; - for standard input");
  verb.add_option("--keys", options.keys, "Key count of each affected slot on a node (with files)")
      ->type_name("ADDRESS=N")
      ->excludes("--from");
  verb.add_flag("--explain", options.why, "Show a counterexample for each unsafe action");
  verb.add_option("--scenario", options.scenario, "Write the cluster state as a scenario file")
      ->type_name("FILE");
  add_json(verb, options.json);
}

}  // namespace

void add_diagnose(Program& program) {
  program.add({.name = "diagnose",
               .group = kAsk,
               .question = "Find slot problems in a cluster and print a repair plan",
               .examples = "  slotlab diagnose --from 10.0.0.1:6379\n"
                           "  slotlab diagnose nodes-*.txt --keys 10.0.0.1:6379=4"},
              declare, diagnose_cluster);
}

}  // namespace slotlab::cli
