// Findings about roles and replicas.
#include <fmt/format.h>

#include <algorithm>

#include "tools/analysis/repair/findings/checks.h"

namespace slotlab::repair {
namespace {

bool has_open_slots(const Member& member) {
  return !member.line.importing.empty() || !member.line.migrating.empty();
}

class ReplicationCheck {
 public:
  ReplicationCheck(const Evidence& evidence, Diagnosis& out)
      : evidence_(evidence), topology_(out.topology), out_(out) {}

  void run() {
    for (const auto& [name, member] : topology_.members) {
      if (member.outside) continue;
      check_listed_role(member);
      if (member.line.replica) check_replica(member);
    }
    check_empty_masters();
    check_unreachable_addresses();
  }

 private:
  Finding& warn(FindingKind kind, const Member& member, std::string problem,
                std::string next_step) {
    return out_.findings.emplace_back(Finding{.kind = kind,
                                              .warning = true,
                                              .nodes = {member.name},
                                              .problem = std::move(problem),
                                              .next_step = std::move(next_step)});
  }

  void check_replica(const Member& replica) {
    if (replica.is_down()) return report_failed_replica(replica);
    if (replica.master.empty()) return report_unknown_master(replica);
    const Member& master = topology_.at(replica.master);
    if (master.line.replica) return report_chain(replica, master);
    if (master.is_retired()) {
      warn(FindingKind::wrong_role, replica,
           fmt::format("{} is a replica of {}, which has failed and owns no slot", replica.name,
                       master.name),
           "Send it CLUSTER REPLICATE with the id of a running master. That replaces its keys.");
    } else if (replica.facts.master_link_down && !master.is_down()) {
      warn(FindingKind::failed_replica, replica,
           fmt::format("Replica {} is not connected to its master {}", replica.name, master.name),
           "If that persists, read its log: check masterauth, tls-replication and the master's "
           "client-output-buffer-limit.");
    }
    if (has_open_slots(replica) && master.replied && !has_open_slots(master)) {
      warn(FindingKind::wrong_role, replica,
           fmt::format("Replica {} lists open slots, but its master {} does not", replica.name,
                       master.name),
           "They take effect if the replica is promoted. Run slotlab repair after a failover.");
    }
    const std::string& shard = master.line.shard_id;
    if (!shard.empty() && !replica.line.shard_id.empty() && shard != replica.line.shard_id) {
      warn(FindingKind::shard_id, replica,
           fmt::format("Replica {} has another shard id than its master {}. Some versions refuse "
                       "to load such a nodes.conf (valkey-io/valkey#2171)",
                       replica.name, master.name),
           "If the node does not start, back up the file and copy the master's shard-id to the "
           "replica's line.");
    }
  }

  void report_failed_replica(const Member& replica) {
    if (replica.is_retired() && replica.has_lost_address()) return;  // a stale entry
    if (out_.impact.no_quorum && replica.flags == Names{"fail?"}) return;
    std::string problem = fmt::format("Replica {} {}", replica.name, describe_flags(replica));
    if (!replica.master.empty()) {
      const Member& master = topology_.at(replica.master);
      const std::size_t others = list_running_replicas(topology_, master).size();
      problem += fmt::format(". Its master {} has {} running replica", master.name,
                             others == 0 ? "no other" : "another");
    }
    warn(FindingKind::failed_replica, replica, problem,
         replica.is_retired()
             ? "Restart it, or replace it and send CLUSTER FORGET with its id to every node."
             : "Check that it runs and that its cluster bus port is reachable.");
  }

  void report_unknown_master(const Member& replica) {
    // A master id that no view lists comes from an excerpt or from `--cluster check`.
    const bool listed = !replica.line.master_id.empty();
    if (listed && topology_.unowned.none()) return;
    Finding& finding = warn(
        listed ? FindingKind::failed_master : FindingKind::wrong_role, replica,
        listed ? fmt::format(
                     "The master of replica {} is unreachable, and the replica was not promoted",
                     replica.name)
               : fmt::format("The master of replica {} is unknown: it was forgotten or never met",
                             replica.name),
        "If that persists, send it CLUSTER REPLICATE with the id of a master. That replaces its "
        "keys.");
    if (topology_.unowned.none()) return;
    out_.blockers.push_back(fmt::format("the master of replica {} is unknown", replica.name));
    finding.warning = false;
    finding.data_at_risk =
        "the replica may have the only copy of the keys of the slots without an owner";
    finding.next_step = replica.line.myself
                            ? "Back up its data. Restart its master and join it with CLUSTER MEET; "
                              "otherwise restore the keys from that backup."
                            : "Add the replica's CLUSTER NODES output. Restart the master; if it "
                              "is permanently down and the replica still lists it, CLUSTER "
                              "FAILOVER TAKEOVER on the replica keeps the keys.";
  }

  void report_chain(const Member& replica, const Member& master) {
    const Member* top = &master;
    for (std::size_t i = 0; i < topology_.members.size() && !top->master.empty(); ++i)
      top = &topology_.at(top->master);
    Finding& finding = warn(
        FindingKind::wrong_role, replica,
        fmt::format("{} is a replica of {}, which is itself a replica, so it cannot be elected",
                    replica.name, master.name),
        "Send it CLUSTER REPLICATE with the id of the shard's master.");
    if (top->is_owner() && top->flags.empty()) add_replicate(finding.commands, replica, *top);
    if (!top->line.replica || topology_.unowned.none()) return;
    out_.blockers.push_back(fmt::format("the shard of replica {} has no master", replica.name));
    finding.warning = false;
    finding.problem += ". The shard has no master";
    finding.data_at_risk =
        "these replicas may have the only copy of the keys of the slots without an owner";
    finding.next_step =
        "Back up their data. Send CLUSTER FAILOVER TAKEOVER to the one with the highest offset in "
        "INFO replication, then run slotlab diagnose again.";
  }

  void check_listed_role(const Member& member) {
    Names viewers;
    for (const auto& [viewer, line] : member.seen_by) {
      if (line.replica != member.line.replica) viewers.insert(viewer);
    }
    if (member.line.replica && !member.line.slots.empty()) {
      warn(FindingKind::wrong_role, member,
           fmt::format("{} is listed as a replica, but with slots", member.name),
           "Back up its data, and compare ROLE on it with its line in the CLUSTER NODES output of "
           "every node.")
          .warning = false;
      out_.blockers.push_back(out_.findings.back().problem);
    }
    if (viewers.empty() || member.is_down()) return;
    warn(FindingKind::wrong_role, member,
         fmt::format("{} is a {}, but is listed as a {} by {}", member.name,
                     member.line.replica ? "replica" : "master",
                     member.line.replica ? "master" : "replica", format_names(viewers)),
         fmt::format("{} If it persists, check the cluster bus between these nodes.",
                     kWaitForGossip));
  }

  void check_empty_masters() {
    Names empty;
    for (const auto& [name, member] : topology_.members) {
      if (member.line.master && !member.is_owner() && !member.outside && !member.is_down() &&
          !has_open_slots(member)) {
        empty.insert(name);
      }
    }
    const Names owners = list_unreplicated_owners(topology_);
    // REPLICATE would overwrite data files that may have the keys of the slots that are not served.
    if (topology_.unowned.any() || out_.impact.unserved.any()) return;
    if (empty.empty() || owners.empty()) return;
    out_.findings.push_back(
        {.kind = FindingKind::wrong_role,
         .warning = true,
         .nodes = empty,
         .problem = fmt::format("Masters without slots: {}. Slot owners without a replica: {}",
                                format_names(empty), format_names(owners)),
         .next_step = "If an empty master is meant to be a replica, send it CLUSTER REPLICATE with "
                      "the id of one of these owners."});
  }

  // `--cluster check` omits the nodes that it cannot reach.
  void check_unreachable_addresses() {
    Names omitted = evidence_.unreachable;
    SlotSet served;
    for (const auto& [name, member] : topology_.members) {
      omitted.erase(name);
      if (member.replied) served |= member.slots;
    }
    if (omitted.empty() || !served.all()) return;
    std::string problem = "Unreachable, but owning no slot: " + format_names(omitted);
    if (const Names owners = list_unreplicated_owners(topology_); !owners.empty()) {
      problem += ". Slot owners without a listed replica: " + format_names(owners);
    }
    out_.findings.push_back(
        {.kind = FindingKind::failed_replica,
         .warning = true,
         .problem = problem,
         .next_step =
             "Restart these nodes. If one has returned with a new id, join it with CLUSTER MEET "
             "and CLUSTER REPLICATE, and send CLUSTER FORGET with the old id to every node."});
  }

  const Evidence& evidence_;
  const Topology& topology_;
  Diagnosis& out_;
};

}  // namespace

void check_replication(const Evidence& evidence, Diagnosis& out) {
  ReplicationCheck(evidence, out).run();
}

}  // namespace slotlab::repair
