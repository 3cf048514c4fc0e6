// Findings about roles and replicas.
#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "tools/analysis/repair/findings/checks.h"
#include "tools/analysis/repair/findings/replica_data.h"

namespace slotlab::repair {
namespace {

constexpr const char* kForceFullSync =
    "Do not fail over to it. Check its version and its log, then restart it with its nodes.conf "
    "and without its data files, so that it gets a full sync.";

bool has_open_slots(const Member& member) {
  return !member.line.importing.empty() || !member.line.migrating.empty();
}

// Whether the replica still has the data of another shard, whose master is running.
bool comes_from_other_shard(const Topology& topology, const Member& replica) {
  const std::string& id = replica.facts.replication.id;
  return std::ranges::any_of(topology.members, [&](const auto& each) {
    const ReplicationState& stream = each.second.facts.replication;
    return each.first != replica.master && each.second.is_owner() && !id.empty() &&
           (id == stream.id || id == stream.previous_id);
  });
}

// Returns how many keys the disconnected replica has and its master lacks, at least. Within one
// history, the master has deleted them on purpose.
std::uint64_t count_unmatched_keys(const Topology& topology, const Member& replica,
                                   const Member& master) {
  const NodeFacts &own = replica.facts, &other = master.facts;
  if (!own.master_link_down) return 0;
  if (!own.replication.id.empty() && own.replication.id == other.replication.id) return 0;
  const auto subtract = [](std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); };
  if (!own.replica_keys.complete || !other.keys.complete) {
    return subtract(own.count_keys().value_or(0), other.count_keys().value_or(UINT64_MAX));
  }
  std::uint64_t count = 0;
  for (const auto& [slot, keys] : own.replica_keys.slots) {
    if (!master.slots[slot]) continue;
    const auto kept = other.keys.slots.find(slot);
    count += subtract(keys.count, kept == other.keys.slots.end() ? 0 : kept->second.count);
  }
  if (comes_from_other_shard(topology, replica)) return count;
  // The keys of an unfinished import. Redis 8 shows them only in the total.
  const auto count_foreign = [&](const NodeFacts& facts, const NodeKeys& keys) {
    return subtract(facts.count_keys().value_or(0), count_keys_in(keys, master.slots));
  };
  return count + subtract(count_foreign(own, own.replica_keys), count_foreign(other, other.keys));
}

// Whether the disconnected replica has received more than a PING beyond the point at which its
// master has left their common history, as after a restart from an old snapshot.
bool is_ahead(const Member& replica, const Member& master) {
  constexpr std::uint64_t kPingBytes = 14;
  const ReplicationState &own = replica.facts.replication, &other = master.facts.replication;
  return replica.facts.master_link_down && !own.id.empty() && own.id == other.previous_id &&
         other.previous_end && own.offset >= *other.previous_end + kPingBytes &&
         replica.facts.count_keys() != 0u;
}

// Whether two pasted counts differ by more than client writes between the replies usually explain.
bool differ_notably(std::uint64_t a, std::uint64_t b, std::uint64_t tolerance_percent) {
  constexpr std::uint64_t kToleratedKeys = 10;
  const auto [low, high] = std::minmax(a, b);
  return low < high - high / 2 ||
         high - low > std::max(kToleratedKeys, high / 100 * tolerance_percent);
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
    } else if (!master.is_down()) {
      check_link(replica, master);
      check_keys(replica, master);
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

  // Returns the address at which the replica looks for its master, if the master is not there.
  std::string find_dead_address(const Member& replica, const Member& master) const {
    const auto differs = [&](const Address& used) {
      return master.peer_address.is_known() &&
             (used.host != master.peer_address.host ||
              (used.port != master.peer_address.port && used.port != master.line.port));
    };
    const Address& used = replica.facts.master_address;
    if (used.port != 0)
      return replica.facts.master_link_down && !replica.facts.syncing && differs(used) ? used.text()
                                                                                       : "";
    const auto line = master.seen_by.find(replica.name);
    if (line == master.seen_by.end() || line->second.connected || master.moved) return "";
    const Address listed = get_address(line->second);
    return listed.is_known() && differs(listed) ? listed.text() : "";
  }

  void report_stale_replica(const Member& replica, std::string problem, std::string data_at_risk,
                            std::string next_step) {
    Finding& finding =
        warn(FindingKind::stale_replica, replica, std::move(problem), std::move(next_step));
    finding.warning = false;
    finding.data_at_risk = std::move(data_at_risk);
    out_.impact.stale_replicas.insert(replica.name);
  }

  // A full sync replaces the replica's data, so whatever reconnects it can delete some. Returns the
  // advice, which further sentences can follow.
  std::string guard_reconnection(const Member& replica, const std::string& risk) {
    const std::string save = fmt::format(
        "First save the data of {}: BGSAVE, then copy the file to another place. ", replica.name);
    for (Finding& finding : out_.findings) {
      if (finding.kind != FindingKind::changed_addresses || finding.commands.empty()) continue;
      finding.data_at_risk =
          finding.data_at_risk.empty() || finding.data_at_risk.starts_with("none")
              ? risk
              : finding.data_at_risk + "; " + risk;
      finding.discards_data = true;
      finding.next_step = save + finding.next_step;
    }
    return save;
  }

  // `data` is what only the replica has: "5 keys".
  void report_unmatched_data(const Member& replica, const Member& master, const std::string& data,
                             const std::string& amount) {
    const std::string risk =
        fmt::format("{} that {} deletes when it syncs with {}", amount, replica.name, master.name);
    const std::string save = guard_reconnection(replica, risk);
    out_.blockers.push_back("replica " + replica.name + " has data that its master lacks");
    report_stale_replica(replica,
                         fmt::format("Replica {} is disconnected and has {} that its master {} "
                                     "lacks. The master may have restarted without its latest data",
                                     replica.name, data, master.name),
                         risk,
                         save + "Only then reconnect it, and restore the keys that are needed.");
  }

  void check_link(const Member& replica, const Member& master) {
    if (const std::uint64_t count = count_unmatched_keys(topology_, replica, master)) {
      const std::string keys = format_count(count, "key");
      return report_unmatched_data(replica, master, keys, "at least " + keys);
    }
    if (is_ahead(replica, master)) {
      const std::string bytes = format_count(
          *replica.facts.replication.offset + 1 - *master.facts.replication.previous_end, "byte");
      return report_unmatched_data(replica, master, bytes + " of the replication stream",
                                   "the writes");
    }
    const bool is_unread = !replica.facts.count_keys() || !master.facts.count_keys();
    if (evidence_.live && is_unread && !replica.facts.master_link_up) {
      guard_reconnection(replica, fmt::format("any keys that only {} has: it deletes them when it "
                                              "syncs, and they could not be compared with {}",
                                              replica.name, master.name));
    }
    if (const std::string address = find_dead_address(replica, master); !address.empty()) {
      return report_stale_replica(
          replica,
          fmt::format("Replica {} cannot replicate: it connects to {}, but its master is at {}",
                      replica.name, address, master.name),
          "the writes since it lost its link, if it is promoted",
          "Check cluster-announce-ip and cluster-announce-port on the master. Then send the "
          "replica CLUSTER MEET with the master's address, and CLUSTER REPLICATE with its id. Do "
          "not fail over to it before INFO replication shows master_link_status:up.");
    }
    if (!replica.facts.master_link_down) return;
    const auto own = replica.facts.count_keys(), expected = master.facts.count_keys();
    warn(FindingKind::failed_replica, replica,
         fmt::format("Replica {} is not connected to its master {}{}. Clients that read from it "
                     "get outdated data, and a failover to it loses the writes that it lacks",
                     replica.name, master.name,
                     own && expected ? fmt::format(" (keys: {} on the replica, {} on the master)",
                                                   format_number(*own), format_number(*expected))
                                     : ""),
         "If that persists, read its log: check masterauth, tls-replication and the master's "
         "client-output-buffer-limit.");
  }

  void check_keys(const Member& replica, const Member& master) {
    if (replica.facts.master_link_down) return;
    if (const std::uint64_t missing = count_missing_keys(evidence_, replica, master)) {
      return report_stale_replica(
          replica,
          fmt::format("Replica {} is connected, but lacks {} of its master {}", replica.name,
                      format_count(missing, "key"), master.name),
          "these keys, if it is promoted", kForceFullSync);
    }
    if (replica.facts.stalled) {
      doubt_replica(replica,
                    "is connected, but has applied none of its master's writes for 3 seconds. "
                    "Clients that read from it get outdated data, and a failover to it loses them",
                    "Do not fail over to it. Check it for CLIENT PAUSE, and the network between "
                    "it and its master.");
    }
    // Valkey replicates SETSLOT, which can fail on a replica without an effect on its keys.
    const Statistics& statistics = replica.facts.statistics;
    if (statistics.rejected > statistics.failed_setslots) {
      doubt_replica(replica,
                    fmt::format("has rejected {} of its master since its start, so its data may "
                                "differ",
                                format_count(statistics.rejected, "command")),
                    kForceFullSync);
    }
    if (!evidence_.live) compare_pasted_counts(replica, master);
  }

  void doubt_replica(const Member& replica, const std::string& state, std::string next_step) {
    out_.anomalies.push_back("whether the replica " + replica.name + " has its master's data");
    warn(FindingKind::stale_replica, replica, "Replica " + replica.name + " " + state,
         std::move(next_step));
  }

  // Pasted replies may lack the offsets, and may be from different times.
  void compare_pasted_counts(const Member& replica, const Member& master) {
    const NodeFacts &own = replica.facts, &other = master.facts;
    const auto report = [&](std::uint64_t copies, std::uint64_t keys, const std::string& where) {
      doubt_replica(
          replica,
          fmt::format("has {}{}, and its master {} has {}. Unless clients have changed that many "
                      "between the replies, {}",
                      format_count(copies, "key"), where, master.name, format_number(keys),
                      copies < keys
                          ? "clients that read from it miss keys, and a failover to it deletes them"
                          : "the master has lost keys"),
          std::string("Compare both nodes again. If the difference remains: ") +
              (copies < keys ? kForceFullSync : "Save the replica's data before it syncs."));
    };
    // Offsets show that there were writes, and count_missing_keys() has checked their amount.
    const bool has_writes = own.replication.offset && other.replication.offset &&
                            own.replication.offset != other.replication.offset;
    const std::uint64_t tolerance = has_writes ? 25 : 5;
    const auto total = own.count_keys(), expected = other.count_keys();
    if (total && expected && differ_notably(*total, *expected, tolerance))
      return report(*total, *expected, "");
    SlotSet slots;
    for (const NodeKeys* keys : {&own.keys, &other.keys}) {
      for (const auto& [slot, each] : keys->slots) slots.set(slot);
    }
    // The total limits a count that was not pasted.
    const auto count = [](const NodeFacts& facts, const NodeFacts& peer, protocol::Slot slot) {
      if (facts.keys.slots.contains(slot)) return facts.keys.slots.at(slot).count;
      return std::min(peer.keys.slots.at(slot).count, facts.count_keys().value_or(UINT64_MAX));
    };
    for (const protocol::Slot slot : list_slots(slots)) {
      const std::uint64_t copies = count(own, other, slot), keys = count(other, own, slot);
      if (differ_notably(copies, keys, tolerance))
        return report(copies, keys, fmt::format(" in slot {}", slot));
    }
  }

  // The effect on clients and the repair were observed on Redis 8.8.0.
  void report_replica_with_slots(const Member& replica) {
    const SlotSet claimed = make_slot_set(replica.line);
    SlotSet served;
    for (const auto& [name, member] : topology_.members) {
      if (!member.is_down()) served |= member.slots;
    }
    Finding& finding = warn(FindingKind::wrong_role, replica,
                            fmt::format("{} is listed as a replica, but with slots", replica.name),
                            "Back up its data, and compare ROLE on it with its line in the CLUSTER "
                            "NODES output of every node.");
    finding.warning = false;
    out_.blockers.push_back(finding.problem);
    const auto lists_slots = [](const auto& each) { return !each.second.slots.empty(); };
    if (!replica.line.myself || (claimed & ~served).any() ||
        std::ranges::any_of(replica.seen_by, lists_slots))
      return;
    finding.slots = list_slots(claimed);
    out_.impact.misrouted |= claimed;
    finding.problem = fmt::format(
        "Replica {} claims {} ({}) in its own view. Clients that load the topology from it get "
        "READONLY for writes, and can get nil for existing keys",
        replica.name, format_count(claimed.count(), "slot"), format_slot_list(finding.slots));
    finding.data_at_risk = "the keys of these slots on their owner, if the replica is promoted";
    finding.next_step =
        "Remove the slots from the replica's view. Gossip then tells it their owner. Do not fail "
        "over to it before that.";
    add_slots_command(finding.commands, replica, "DELSLOTS", finding.slots);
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
                              "is permanently down and the replica still lists it, check with INFO "
                              "keyspace that the replica has the data, then send it CLUSTER "
                              "FAILOVER TAKEOVER.";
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
        fmt::format("First {}. Send it CLUSTER FAILOVER TAKEOVER, then run slotlab diagnose again.",
                    kChooseReplica);
  }

  void check_listed_role(const Member& member) {
    Names viewers;
    for (const auto& [viewer, line] : member.seen_by) {
      if (line.replica != member.line.replica) viewers.insert(viewer);
    }
    if (member.line.replica && !member.line.slots.empty()) report_replica_with_slots(member);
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
    const auto is_excerpt = [](const auto& each) {
      return each.second.partial && each.second.format != View::Format::check;
    };
    if (empty.empty() || owners.empty() || std::ranges::any_of(topology_.views, is_excerpt)) return;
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
