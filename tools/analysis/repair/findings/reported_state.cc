// Conclusions from CLUSTER INFO and from log messages.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "tools/analysis/repair/findings/checks.h"

namespace slotlab::repair {
namespace {

std::uint64_t get_field(const ClusterInfo& info, const std::string& name, std::uint64_t fallback) {
  const auto field = info.fields.find(name);
  return field == info.fields.end() ? fallback
                                    : std::min<std::uint64_t>(field->second, protocol::kSlots);
}

std::string format_slot_share(std::uint64_t slots) {
  return fmt::format("{} ({} %)", format_count(slots, "slot"),
                     (slots * 100 + protocol::kSlots / 2) / protocol::kSlots);
}

// Returns a finding whose problem lacks its subject, or has none if the counters are normal.
Finding interpret_counters(const ClusterInfo& info, Impact& impact) {
  const std::uint64_t unassigned =
      protocol::kSlots - get_field(info, "slots_assigned", protocol::kSlots);
  const std::uint64_t suspected = get_field(info, "slots_pfail", 0);
  const std::uint64_t failed = get_field(info, "slots_fail", 0);
  const bool alone = get_field(info, "known_nodes", 0) == 1;
  if (alone && unassigned == protocol::kSlots) {
    return {.kind = FindingKind::unjoined_node,
            .problem = "is in no cluster: it knows no other node and owns no slot",
            .next_step =
                "Join it to the existing cluster with CLUSTER MEET, or create one with redis-cli "
                "--cluster create. Add the CLUSTER NODES output of the other nodes to see whether "
                "they list it under an old id."};
  }
  impact.reported_unserved = std::max(impact.reported_unserved, unassigned + suspected + failed);
  std::vector<std::string> facts;
  if (alone && unassigned > 0) facts.emplace_back("knows no other node");
  if (unassigned > 0) facts.push_back("knows no owner for " + format_slot_share(unassigned));
  if (failed > 0)
    facts.push_back(
        fmt::format("flags the owners of {} as failed, and no replica has replaced them",
                    format_slot_share(failed)));
  if (suspected > 0)
    facts.push_back(fmt::format("suspects the owners of {}", format_slot_share(suspected)));
  Finding finding{.kind = FindingKind::cluster_state,
                  .problem = fmt::format("{}", fmt::join(facts, "; it ")),
                  .next_step =
                      "Add the CLUSTER NODES output of this node and of the masters: it shows "
                      "which nodes and slots are affected."};
  if (unassigned == protocol::kSlots) {
    finding.kind = FindingKind::no_slots;
    finding.problem +=
        ". The creation of the cluster did not finish, or its masters were reset or forgotten";
  }
  // With all slots assigned and none failed, this is the remaining cause of cluster_state:fail.
  if (info.down && suspected > 0 && failed + unassigned == 0) {
    finding.kind = FindingKind::lost_quorum;
    finding.problem +=
        ". It reaches no majority of the masters: they are down, partitioned from it or at new "
        "addresses";
  }
  return finding;
}

std::string name_reporter(const Evidence& evidence, const Topology& topology,
                          const ClusterInfo& info) {
  const Member* member = topology.find_by_id(find_node_id(evidence, info.source).value_or(""));
  return member ? member->name : info.source;
}

void check_infos(const Evidence& evidence, Diagnosis& out) {
  const bool explained = out.impact.unserved.any() || out.impact.no_quorum ||
                         (!out.covered && out.has_problems()) ||
                         has_finding(out, FindingKind::unjoined_node) ||
                         has_finding(out, FindingKind::separate_clusters);
  Names reported;
  for (const ClusterInfo& info : evidence.infos) {
    const std::string reporter = name_reporter(evidence, out.topology, info);
    if (info.down) out.impact.refusing.insert(reporter);
    if (explained) continue;
    Finding finding = interpret_counters(info, out.impact);
    if (finding.problem.empty() || !reported.insert(finding.problem).second) continue;
    finding.problem =
        fmt::format("According to CLUSTER INFO ({}), the node {}", reporter, finding.problem);
    out.findings.push_back(std::move(finding));
  }
  if (explained || !reported.empty() || out.impact.refusing.empty() ||
      has_finding(out, FindingKind::partition) ||
      std::ranges::count(evidence.messages, KnownMessage::Topic::unserved_slots,
                         &KnownMessage::topic) > 0)
    return;
  out.findings.push_back(
      {.kind = FindingKind::cluster_state,
       .problem =
           fmt::format("The cluster is down according to {}, but the evidence shows no cause",
                       format_names(out.impact.refusing)),
       .next_step =
           "A master reports this for a few seconds after a restart or a partition. If it "
           "persists, collect CLUSTER INFO and CLUSTER NODES from that node at the same time."});
}

// A diagnosis sends no write, so this is an inference. It prevents an OK result.
void check_writes(const Member& member, Diagnosis& out) {
  std::string cause = member.facts.describe_write_errors();
  const char* next_step = "Make it accept writes: add memory or replicas, or change that setting.";
  if (member.facts.cannot_persist) {
    next_step = "Read its log, check the disk's free space and permissions, then send it BGSAVE.";
  } else if (member.facts.paused) {
    cause = "appears to have paused writes, because of CLIENT PAUSE, a failover or a slot handover";
    next_step = "If that persists and no failover or migration is running, send it CLIENT UNPAUSE.";
  }
  const NodeFacts& facts = member.facts;
  if (cause.empty() && facts.good_replicas && !facts.required_replicas &&
      *facts.good_replicas < out.topology.list_replicas(member).size()) {
    cause = "may have too few replicas for min-replicas-to-write, whose value was not read";
  }
  if (!member.is_owner() || cause.empty()) return;
  out.anomalies.push_back("writes to the slots of " + member.name + " probably fail");
  out.findings.push_back({.kind = FindingKind::cluster_state,
                          .warning = true,
                          .nodes = {member.name},
                          .problem = fmt::format("Master {} {}", member.name, cause),
                          .next_step = next_step});
}

// A node that CLUSTER INFO counts but no view lists may import a slot or have keys. A node that
// counts fewer has forgotten some, or is in another cluster.
void check_node_count(const Evidence& evidence, Diagnosis& out) {
  const std::size_t listed = out.topology.members.size() + out.topology.handshakes.size();
  if (listed == 0) return;
  std::size_t owners = 0, known_to_all = 0;
  for (const auto& [name, member] : out.topology.members) {
    if (member.is_owner()) ++owners;
    if (member.unknown_to.empty() && !member.is_down()) ++known_to_all;
  }
  for (const ClusterInfo& info : evidence.infos) {
    const std::uint64_t known = get_field(info, "known_nodes", listed);
    const char* conflict = known > listed         ? "more nodes"
                           : known < known_to_all ? "fewer nodes"
                           : get_field(info, "size", owners) != owners
                               ? "another number of slot owners"
                               : nullptr;
    if (conflict == nullptr) continue;
    out.anomalies.push_back(
        fmt::format("{}: CLUSTER INFO counts {} than the views list", info.source, conflict));
    return;
  }
}

}  // namespace

void check_reported_state(const Evidence& evidence, Diagnosis& out) {
  for (const auto& [name, member] : out.topology.members) {
    if (member.facts.cluster_down) out.impact.refusing.insert(name);
    check_writes(member, out);
    if (!member.facts.loading || !member.is_owner()) continue;
    out.impact.unserved |= member.slots;
    out.findings.push_back(
        {.kind = FindingKind::cluster_state,
         .slots = list_slots(member.slots),
         .nodes = {name},
         .problem = fmt::format("Master {} is loading its data set and replies LOADING", name),
         .data_at_risk = "none",
         .next_step =
             "Wait until INFO persistence shows loading:0, then run slotlab diagnose again."});
  }
  check_infos(evidence, out);
  check_node_count(evidence, out);
  using Topic = KnownMessage::Topic;
  for (const KnownMessage& message : evidence.messages) {
    if (message.topic == Topic::open_slots && has_finding(out, FindingKind::slot_state)) continue;
    if (message.topic == Topic::unserved_slots && out.impact.unserved.any()) continue;
    out.findings.push_back({.kind = FindingKind::log_message,
                            .problem = fmt::format("{} ({})", message.problem, message.source),
                            .next_step = message.next_step});
  }
}

}  // namespace slotlab::repair
