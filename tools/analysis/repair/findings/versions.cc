// Findings about server versions that do not work together.
#include <fmt/format.h>

#include <algorithm>

#include "models/protocol/dialect.h"
#include "tools/analysis/repair/findings/checks.h"

namespace slotlab::repair {
namespace {

// Returns the version of the format of snapshots and MIGRATE payloads.
std::uint8_t find_rdb_version(const std::string& version) {
  const auto [product, release] = parse_release(version);
  return protocol::find_rdb_version(product, release);
}

constexpr const char* kBusIncompatibilities =
    "Redis 4.0 changed the cluster bus protocol, and nodes before 7.0 drop the packets of some "
    "releases since 7.2 (redis/redis#12685)";

Finding& add_version_warning(Diagnosis& out, std::string problem, std::string next_step) {
  return out.findings.emplace_back(Finding{.kind = FindingKind::incompatible_versions,
                                           .warning = true,
                                           .problem = std::move(problem),
                                           .next_step = std::move(next_step)});
}

void check_replica_version(const Member& replica, Diagnosis& out) {
  const Member& master = out.topology.at(replica.master);
  if (can_load(replica.facts.version, master.facts.version)) return;
  Finding& finding = add_version_warning(
      out,
      fmt::format(
          "Replica {} runs {} and may be unable to load snapshots of its master {}, which runs {}",
          replica.name, replica.facts.version, master.name, master.facts.version),
      "Restart the replica with the master's version and without its data files, so that it gets a "
      "full sync. Do not fail over to it before that: even with master_link_status:up, it can "
      "lack keys that it has rejected.");
  finding.nodes = {replica.name};
}

void check_target_versions(const Member& source, Diagnosis& out) {
  std::map<std::string, SlotSet> by_target;
  for (const protocol::OpenSlot& open : source.line.migrating) by_target[open.id].set(open.slot);
  for (const auto& [id, slots] : by_target) {
    const Member* target = out.topology.find_by_id(id);
    if (target == nullptr || can_load(target->facts.version, source.facts.version)) continue;
    Finding& finding = add_version_warning(
        out,
        fmt::format(
            "{} runs {} and by default rejects keys that {}, which runs {}, sends with MIGRATE",
            target->name, target->facts.version, source.name, source.facts.version),
        "Run the source's version on the target before you finish the migration.");
    finding.warning = false;
    finding.nodes = {target->name};
    finding.slots = list_slots(slots);
    finding.data_at_risk = "none: a failed MIGRATE leaves the keys on the source";
  }
}

// Whether most peers accept the node's bus connections, but do not reply to its pings.
bool is_ignored_by_peers(const View& view) {
  const auto silent = std::ranges::count_if(view.table.nodes, [](const protocol::NodeLine& line) {
    return line.pfail && line.connected;
  });
  return silent >= 2 && 2 * silent > std::ssize(view.table.nodes);
}

void check_bus_versions(const Evidence& evidence, Diagnosis& out) {
  std::set<int> releases;
  for (const std::string& version : evidence.versions)
    releases.insert(parse_release(version).second);
  const auto spans = [&](int before, int since) {
    return !releases.empty() && *releases.begin() < before && *releases.rbegin() >= since;
  };
  if (spans(400, 400) || spans(700, 702)) {
    add_version_warning(out,
                        fmt::format("The nodes run {}, which may be incompatible: {}",
                                    format_names(evidence.versions), kBusIncompatibilities),
                        "If they flag each other or handshakes do not finish, return to one "
                        "version. From Redis 5 or 6, upgrade all nodes to 7.0 first.");
    return;
  }
  Names ignored;
  for (const auto& [viewer, view] : out.topology.views) {
    if (is_ignored_by_peers(view)) ignored.insert(viewer);
  }
  if (ignored.empty() || (evidence.live && out.unknown.empty() && releases.size() == 1)) return;
  add_version_warning(out,
                      fmt::format("According to {}, most nodes are connected but do not reply to "
                                  "pings. One possible cause is incompatible versions: {}",
                                  format_names(ignored), kBusIncompatibilities),
                      "Compare INFO server and tls-cluster on all nodes. If they match, look for a "
                      "firewall that drops packets, or for changed addresses.");
}

}  // namespace

bool can_load(const std::string& reader, const std::string& writer) {
  return reader.empty() || writer.empty() ||
         protocol::can_load_rdb(find_rdb_version(reader), find_rdb_version(writer));
}

const Member* find_incompatible_node(const Topology& topology, const Member& source,
                                     const Member& target) {
  if (!can_load(target.facts.version, source.facts.version)) return &target;
  for (const Member* replica : topology.list_replicas(target)) {
    if (!can_load(replica->facts.version, source.facts.version)) return replica;
  }
  return nullptr;
}

void check_versions(const Evidence& evidence, Diagnosis& out) {
  const std::size_t before = out.findings.size();
  check_bus_versions(evidence, out);
  for (const auto& [name, member] : out.topology.members) {
    if (!member.master.empty()) check_replica_version(member, out);
    check_target_versions(member, out);
  }
  std::set<int> formats;
  for (const std::string& version : evidence.versions) formats.insert(find_rdb_version(version));
  if (formats.size() < 2 || out.findings.size() > before) return;
  add_version_warning(out,
                      fmt::format("The nodes run versions with different data formats: {}. "
                                  "Replication and MIGRATE to an older version can fail",
                                  format_names(evidence.versions)),
                      "Finish the upgrade, replicas first, before you migrate slots.");
}

}  // namespace slotlab::repair
