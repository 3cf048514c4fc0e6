#include "tools/analysis/repair/findings/diagnosis.h"

#include <algorithm>

#include "tools/analysis/repair/findings/checks.h"

namespace slotlab::repair {
namespace {

// Whether each step has an unambiguous receiver, and each MEET an IP address.
bool is_addressable(const Topology& topology, const oper::Plan& plan) {
  for (const oper::Step& step : plan) {
    if (topology.at(step.to.value).has_lost_address()) return false;
    for (const oper::CommandArg& arg : step.send->args) {
      if (arg.kind != oper::CommandArg::Kind::node_address) continue;
      const Member& peer = topology.at(arg.text);
      if (peer.has_lost_address() || !peer.peer_address.is_numeric()) return false;
    }
  }
  return true;
}

// Redis and Valkey need a separate port for the cluster bus.
// SOURCE: the output of Dragonfly in dragonflydb/dragonfly#1298.
std::string detect_other_server(const Evidence& evidence) {
  for (const auto& [id, facts] : evidence.nodes) {
    if (!facts.other_product.empty()) return "INFO shows " + facts.other_product;
  }
  const auto lacks_bus = [](const View& view) {
    return view.has_all_columns() && std::ranges::all_of(view.table.nodes, [](const auto& line) {
             return line.epoch == 0 && line.port != 0 && line.bus_port == line.port;
           });
  };
  if (std::ranges::none_of(evidence.views, lacks_bus)) return evidence.other_server;
  return "every node has epoch 0 and no separate cluster bus port, as in Dragonfly";
}

}  // namespace

std::string_view finding_kind_name(FindingKind kind) {
  constexpr std::string_view kNames[] = {"separate-clusters",
                                         "split-brain",
                                         "changed-addresses",
                                         "partition",
                                         "lost-quorum",
                                         "failed-master",
                                         "unjoined-node",
                                         "unknown-node",
                                         "no-slots",
                                         "cluster-state",
                                         "slot-state",
                                         "hidden-keys",
                                         "atomic-migration",
                                         "epoch-collision",
                                         "wrong-role",
                                         "stale-replica",
                                         "incompatible-versions",
                                         "log-message",
                                         "failed-replica",
                                         "stale-entry",
                                         "handshake",
                                         "shard-id"};
  static_assert(std::size(kNames) == static_cast<std::size_t>(FindingKind::shard_id) + 1);
  return kNames[static_cast<std::size_t>(kind)];
}

bool Diagnosis::has_problems() const { return !std::ranges::all_of(findings, &Finding::warning); }

std::vector<std::string> Diagnosis::list_unknown() const {
  std::vector<std::string> all = unknown;
  if (!migrations_unknown_at.empty()) {
    all.push_back("the list of atomic slot migrations is missing from " +
                  format_names(migrations_unknown_at));
  }
  if (!has_problems()) all.insert(all.end(), anomalies.begin(), anomalies.end());
  return all;
}

Status Diagnosis::status() const {
  const auto needs_action = [](const Finding& finding) {
    return !finding.warning && !finding.self_healing;
  };
  if (!impact.refusing.empty() || std::ranges::any_of(findings, needs_action))
    return Status::failed;
  return has_problems() || !list_unknown().empty() ? Status::inconclusive : Status::passed;
}

Diagnosis diagnose(const Evidence& evidence) {
  Diagnosis out;
  out.topology = merge_views(evidence);
  out.unknown = evidence.unknown;
  out.anomalies = evidence.anomalies;
  out.other_server = detect_other_server(evidence);
  if (!out.other_server.empty()) {
    out.unknown.emplace_back("the state of the slots: the checks apply only to Redis and Valkey");
    return out;
  }
  if (check_one_cluster(out)) {
    check_completeness(evidence, out);
    check_failures(evidence, out);
    check_membership(evidence, out);
    check_replication(evidence, out);
    check_versions(evidence, out);
    check_slots(evidence, out);
    check_split_brain(evidence, out);
  }
  check_reported_state(evidence, out);
  for (Finding& finding : out.findings) {
    if (evidence.redacted || !is_addressable(out.topology, finding.commands))
      finding.commands.clear();
    if (finding.commands.empty()) finding.discards_data = false;
    if (finding.data_at_risk.empty() && !finding.warning) finding.data_at_risk = "unknown";
    oper::number_steps(finding.commands);
  }
  std::ranges::stable_sort(out.findings, {}, [](const Finding& finding) {
    return std::pair(finding.warning, finding.kind);
  });
  return out;
}

bool add_key_count(Evidence& evidence, const std::string& address, std::uint64_t count) {
  const auto id = find_node_id(evidence, address);
  if (!id) return false;
  const auto groups = group_slots_by_status(merge_views(evidence));
  NodeKeys& keys = evidence.nodes[*id].keys;
  keys.complete = true;
  for (const auto& [status, group] : groups) {
    for (const protocol::Slot slot : group.slots)
      keys.slots[slot].count = std::max(keys.slots[slot].count, count);
  }
  return true;
}

}  // namespace slotlab::repair
