#include "models/repair/evidence.h"

#include <fmt/format.h>

#include "models/node/persistence/nodes_text.h"
#include "models/protocol/dialect.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::repair {

namespace {

// Splits "redis-7.2" into the product and major * 100 + minor.
std::pair<std::string, int> parse_release(const std::string& name) {
  const auto dash = name.find('-');
  const auto parts = split(std::string_view(name).substr(dash + 1), '.');
  const int minor = parts.size() > 1 ? read_digits<std::uint16_t>(parts[1]).value_or(0) : 0;
  return {name.substr(0, dash), read_digits<std::uint16_t>(parts[0]).value_or(0) * 100 + minor};
}

// CLUSTER NODES lacks the current epoch. Appends the value from CLUSTER INFO in nodes.conf syntax.
void add_epoch(const std::map<std::string, std::string>& epochs, scenario::NodesDump& dump) {
  if (epochs.empty()) return;
  const node::NodesText text = node::parse_nodes_text(dump.text, dump.file);
  for (const node::NodeLine& line : text.nodes) {
    const auto it = epochs.find(fmt::format("{}:{}", line.ip, line.port));
    if (!line.myself || it == epochs.end() || text.current_epoch) continue;
    if (!read_digits<std::uint64_t>(it->second)) continue;
    dump.text += fmt::format("vars currentEpoch {} lastVoteEpoch 0\n", it->second);
  }
}

}  // namespace

bool Evidence::supports_databases() const {
  return protocol::find_dialect(dialect)->descends_from(protocol::Release::valkey_9);
}

Evidence parse_evidence(const std::vector<scenario::NodesDump>& files) {
  Evidence evidence{.dialect = kDefaultDialect};
  for (const scenario::NodesDump& file : files) {
    if (split_whitespace(file.text).empty()) throw InputError(file.file, {}, "the file is empty");
    parse_pasted_output(file, evidence.pasted);
    evidence.versions.merge(parse_versions(file.text));
    for (scenario::NodesDump& dump : scenario::split_dumps(file.file, file.text)) {
      if (!dump.text.empty()) evidence.dumps.push_back(std::move(dump));
    }
  }
  const PastedOutput& pasted = evidence.pasted;
  if (evidence.dumps.empty() && pasted.cluster_down.empty()) {
    throw InputError(files.front().file, {},
                     "no CLUSTER NODES output found; collect it from every master, one node per "
                     "line, or use --from HOST:PORT");
  }
  evidence.cluster_down = pasted.cluster_down;
  evidence.jobs = parse_jobs(pasted.values);
  evidence.dialect_guessed = evidence.versions.empty();
  if (!evidence.versions.empty()) {
    evidence.dialect = find_nearest_dialect(*evidence.versions.rbegin());
  } else if (!evidence.jobs.empty()) {
    evidence.dialect = evidence.jobs.front().target_driven ? "redis-8" : "valkey-9";
  }
  for (const KeyCountReply& each : pasted.keys) {
    if (each.count > 0) evidence.suspect_slots.push_back({each.slot, each.slot});
  }
  for (scenario::NodesDump& dump : evidence.dumps) add_epoch(pasted.epochs, dump);
  return evidence;
}

scenario::ImportResult import_views(const Evidence& evidence,
                                    const std::vector<protocol::SlotRange>& slots) {
  if (evidence.dumps.empty()) throw InputError("the input has no CLUSTER NODES output");
  return scenario::import_dumps(evidence.dumps, {.dialect = evidence.dialect, .slots = slots});
}

std::string find_nearest_dialect(const std::string& version) {
  if (protocol::find_dialect(version)) return version;
  const auto [family, wanted] = parse_release(version);
  std::string best, oldest;
  for (const std::string& name : protocol::dialect_names()) {
    const auto [product, number] = parse_release(name);
    if (product != family) continue;
    if (oldest.empty() || number < parse_release(oldest).second) oldest = name;
    if (number <= wanted && (best.empty() || number > parse_release(best).second)) best = name;
  }
  return best.empty() ? oldest : best;
}

}  // namespace slotlab::repair
