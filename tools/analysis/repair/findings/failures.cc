// Findings about slot owners that other nodes flag as failing.
// SOURCE: Redis 7.0.15, markNodeAsFailingIfNeeded, clusterHandleSlaveFailover,
// clusterSendFailoverAuthIfNeeded and clusterUpdateState in src/cluster.c.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "tools/analysis/repair/findings/checks.h"
#include "tools/analysis/repair/findings/replica_data.h"

namespace slotlab::repair {
namespace {

constexpr const char* kRestartMaster =
    "Restart the master with its nodes.conf and its data: one that restarts empty also empties its "
    "replicas.";

std::string describe_candidate(const Member& replica) {
  std::vector<std::string> facts;
  if (const auto offset = replica.facts.replication.offset)
    facts.push_back("offset " + format_number(*offset));
  if (const auto keys = replica.facts.count_keys()) facts.push_back(format_count(*keys, "key"));
  // A time longer than that since the master's failure means that the replica is stale.
  if (const auto seconds = replica.facts.link_down_seconds)
    facts.push_back(fmt::format("disconnected for {} s", format_number(*seconds)));
  return facts.empty() ? replica.name
                       : fmt::format("{} ({})", replica.name, fmt::join(facts, ", "));
}

class FailureCheck {
 public:
  FailureCheck(const Evidence& evidence, Diagnosis& out)
      : evidence_(evidence), topology_(out.topology), out_(out) {
    for (const auto& [name, member] : topology_.members) {
      if (member.is_owner()) owners_.push_back(&member);
      if (member.is_owner() && member.is_down()) down_.insert(name);
      if (member.moved) moved_.insert(name);
    }
    for (const auto& [viewer, view] : topology_.views) {
      if (view.partial) continue;
      complete_ = true;
      if (!view.reaches_majority()) out.impact.no_quorum = true;
    }
  }

  void run() {
    for (const std::string& name : down_) out_.impact.unserved |= topology_.at(name).slots;
    if (!moved_.empty()) report_changed_addresses();
    report_lost_addresses();
    report_partition();
    report_outdated_own_addresses();
    report_loopback_addresses();
    report_missing_hostnames();
    // If one node has moved, so may those that it cannot reach.
    if (!has_quorum() && !moved_.empty()) return;
    if (!has_quorum()) report_lost_quorum();
    for (const std::string& name : down_) {
      const Member& master = topology_.at(name);
      // For an isolated node, the lost quorum is all that is known about these masters.
      if (!has_quorum() && master.flags == Names{"fail?"} &&
          list_running_replicas(topology_, master).empty())
        continue;
      report_failed_master(master);
    }
  }

 private:
  bool is_majority(std::size_t count) const { return count > owners_.size() / 2; }
  bool has_quorum() const {
    return !complete_ || down_.empty() || is_majority(owners_.size() - down_.size());
  }

  std::string suggest_automatic_repair() const {
    return fmt::format(
        " slotlab repair --allow-data-loss {} does that, after it has shown what is lost.",
        evidence_.live ? "with the same options" : "--from HOST:PORT");
  }

  void report_changed_addresses() {
    Finding finding{
        .kind = FindingKind::changed_addresses, .warning = has_quorum(), .nodes = moved_};
    Names changes;
    const Member* sender = &topology_.at(*moved_.begin());
    for (const auto& [name, member] : topology_.members) {
      if (member.replied && !member.moved && !member.outside) sender = &member;
    }
    for (const std::string& name : moved_) {
      const Member& member = topology_.at(name);
      const protocol::NodeLine& listed =
          member.seen_by.empty() ? member.line : member.seen_by.begin()->second;
      changes.insert(fmt::format("{} (was {})", name, get_address(listed).text()));
      if (member.is_owner()) finding.warning = false;
      out_.impact.unserved |= member.slots;
      if (&member != sender) add_meet(finding.commands, *sender, member);
    }
    finding.problem =
        "Nodes run at new addresses, but the cluster still uses the old ones and flags them as "
        "failing: " +
        format_names(changes);
    finding.data_at_risk = "none: these nodes keep their ids and their data";
    finding.next_step =
        "From one node, send CLUSTER MEET with each new address. Do not reset or forget any node.";
    if (!down_.empty()) {
      finding.next_step +=
          fmt::format(" Also find the current addresses of {}.", format_names(down_));
    }
    add_reconnection(std::move(finding));
  }

  // A node does not connect to one that it flags noaddr, so on Redis a mutual flag never clears.
  void report_lost_addresses() {
    Finding finding{.kind = FindingKind::changed_addresses, .warning = true};
    Names viewers;
    for (const auto& [name, member] : topology_.members) {
      if (member.is_down() || member.moved) continue;
      for (const auto& [viewer, line] : member.seen_by) {
        if (!line.no_addr) continue;
        finding.nodes.insert(name);
        viewers.insert(viewer);
        finding.warning = finding.warning && !member.is_owner();
        out_.impact.misrouted |= member.slots;
        if (topology_.members.contains(viewer))
          add_meet(finding.commands, topology_.at(viewer), member);
      }
    }
    if (finding.nodes.empty()) return;
    finding.problem =
        fmt::format("Running nodes are listed without an address: {} (flagged noaddr by {})",
                    format_names(finding.nodes), format_names(viewers));
    finding.data_at_risk = "none: these nodes keep their ids and their data";
    finding.next_step =
        "Send CLUSTER MEET with each node's address to the nodes that flag it. Do not reset or "
        "forget any node.";
    add_reconnection(std::move(finding));
  }

  void add_reconnection(Finding finding) {
    if (has_disputed_slots(topology_)) {
      finding.data_at_risk =
          "two masters claim the same slots, and one deletes its keys when they connect; back up "
          "both";
      finding.discards_data = true;
    }
    out_.findings.push_back(std::move(finding));
  }

  void report_partition() {
    Finding finding{.kind = FindingKind::partition, .warning = true};
    Names viewers;
    for (const auto& [name, member] : topology_.members) {
      if (member.is_down() || member.flags.empty() || member.moved) continue;
      if (member.flags.contains("noaddr")) continue;
      finding.nodes.insert(name);
      viewers.insert(member.flagged_by.begin(), member.flagged_by.end());
      if (member.is_owner()) finding.warning = false;
      out_.impact.misrouted |= member.slots;
    }
    if (finding.nodes.empty()) return;
    finding.problem = fmt::format("Running nodes are flagged as failing: {} (flagged by {})",
                                  format_names(finding.nodes), format_names(viewers));
    if (!finding.warning)
      finding.data_at_risk = "writes to a master that the majority replaces in the meantime";
    finding.next_step =
        "Check that they still run, and that the other nodes reach their cluster bus ports "
        "(firewall, tls-cluster, cluster-announce-ip). If the addresses have changed, send CLUSTER "
        "MEET with each new address to one node. After a restart the flags clear within a few node "
        "timeouts.";
    out_.findings.push_back(std::move(finding));
  }

  void report_outdated_own_addresses() {
    for (const auto& [name, member] : topology_.members) {
      const Address own = get_address(member.line);
      if (!member.line.myself || !member.flags.empty() || member.seen_by.empty()) continue;
      if (!own.is_known() || own.host == member.peer_address.host) continue;
      out_.findings.push_back(
          {.kind = FindingKind::changed_addresses,
           .warning = true,
           .nodes = {name},
           .problem = fmt::format("{} lists itself as {}, and gives clients that address", name,
                                  own.text()),
           .next_step = "Set its cluster-announce-ip to the address at which clients reach it."});
    }
  }

  void report_loopback_addresses() {
    Names local;
    bool has_remote = false;
    for (const auto& [name, member] : topology_.members) {
      for (const auto& [viewer, line] : member.seen_by) {
        const Address address = get_address(line);
        if (address.is_loopback()) local.insert(name);
        has_remote = has_remote || (address.is_known() && !address.is_loopback());
      }
    }
    if (local.empty() || !has_remote) return;
    out_.findings.push_back(
        {.kind = FindingKind::changed_addresses,
         .warning = true,
         .nodes = local,
         .problem =
             "Some nodes are listed with a loopback address, which other hosts cannot reach: " +
             format_names(local),
         .next_step =
             "Set their cluster-announce-ip, and put the external address first in bind."});
  }

  // SOURCE: Redis 7.0.15, getPreferredEndpoint in src/cluster.c.
  void report_missing_hostnames() {
    Finding finding{.kind = FindingKind::changed_addresses, .data_at_risk = "none"};
    Names viewers;
    for (const Member* owner : owners_) {
      for (const auto& [viewer, line] : owner->seen_by) {
        if (!evidence_.live || !line.hostname.empty() || owner->is_down()) continue;
        if (!topology_.at(viewer).facts.prefers_hostnames) continue;
        finding.nodes.insert(owner->name);
        viewers.insert(viewer);
        out_.impact.misrouted |= owner->slots;
      }
    }
    if (viewers.empty()) return;
    finding.problem = fmt::format(
        "Slot owners announce no host name, so clients are redirected to the host '?': {} (by {})",
        format_names(finding.nodes), format_names(viewers));
    finding.next_step =
        "Set cluster-announce-hostname on these owners, or cluster-preferred-endpoint-type ip on "
        "all nodes. A new host name takes up to one node timeout to spread.";
    out_.findings.push_back(std::move(finding));
  }

  void report_lost_quorum() {
    out_.findings.push_back(
        {.kind = FindingKind::lost_quorum,
         .slots = list_slots(out_.impact.unserved),
         .nodes = down_,
         .problem = fmt::format(
             "Quorum is lost: {} of {} reachable, which is no majority. Without one, fail? does "
             "not become fail and no replica can be elected. Unreachable: {}",
             owners_.size() - down_.size(), format_count(owners_.size(), "master"),
             format_names(down_)),
         .data_at_risk = "none if these masters return with their data",
         .next_step =
             "Restart the masters that are down. If they run, check the cluster bus ports and add "
             "their CLUSTER NODES output: they may form a majority without this node. If their "
             "addresses have changed, send CLUSTER MEET with each new address to one node."});
  }

  void report_failed_master(const Member& master) {
    Finding finding{.kind = FindingKind::failed_master,
                    .slots = list_slots(master.slots),
                    .nodes = {master.name},
                    .start_first = master.name};
    finding.problem = fmt::format("Master {} owns {} ({}) and {}. ", master.name,
                                  format_count(finding.slots.size(), "slot"),
                                  format_slot_list(finding.slots), describe_flags(master));
    if (master.flags.contains("noaddr") ||
        (master.has_lost_address() && master.peer_address.is_known())) {
      finding.problem +=
          "A node with another id has probably replied at its address: it may have moved or lost "
          "its nodes.conf. ";
    }
    const std::vector<const Member*> replicas = list_running_replicas(topology_, master);
    if (has_quorum() && master.flags == Names{"fail?"} && master.unknown_to.empty()) {
      finding.problem += "A majority of the masters has not confirmed the failure";
      finding.data_at_risk = replicas.empty() ? "its keys: no running replica is listed"
                                              : "its last writes, if a replica replaces it";
      finding.next_step = fmt::format(
          "Check that it runs and that these nodes reach its cluster bus port. {}", kWaitForGossip);
    } else if (replicas.empty()) {
      propose_reassignment(master, finding);
    } else {
      propose_failover(master, replicas, finding);
    }
    out_.findings.push_back(std::move(finding));
  }

  // A master votes only for the replica of a master that it knows.
  bool can_elect(const Member& master) const {
    std::size_t voters = 0;
    for (const Member* owner : owners_) {
      if (!owner->is_down() && !master.unknown_to.contains(owner->name)) ++voters;
    }
    return !complete_ || is_majority(voters);
  }

  std::string explain_no_election(const Member& master,
                                  const std::vector<const Member*>& replicas) const {
    if (!has_quorum()) return "an election needs a majority of the masters";
    if (!can_elect(master)) {
      return fmt::format("the voters have forgotten the master ({}), so no election can succeed",
                         format_names(master.unknown_to));
    }
    if (std::ranges::all_of(replicas, [](const Member* each) { return each->line.no_failover; })) {
      return "cluster-replica-no-failover is set";
    }
    if (!master.flags.contains("fail"))
      return "an election starts only when the master is flagged fail";
    return "unless an election is in progress, the usual cause is cluster-replica-validity-factor, "
           "which excludes a replica that has restarted or was disconnected for too long";
  }

  void propose_failover(const Member& master, const std::vector<const Member*>& replicas,
                        Finding& finding) const {
    Names candidates;
    for (const Member* replica : replicas) candidates.insert(describe_candidate(*replica));
    finding.problem +=
        fmt::format("Its {} {} {} not promoted: {}", replicas.size() == 1 ? "replica" : "replicas",
                    format_names(candidates), replicas.size() == 1 ? "was" : "were",
                    explain_no_election(master, replicas));
    const char* mode = can_elect(master) ? "FORCE" : "TAKEOVER";
    const Promotion promotion = select_promotion(evidence_, topology_, master);
    const Member* chosen = promotion.replica;
    finding.data_at_risk =
        "a failover keeps the promoted replica's keys and loses the writes that it did not "
        "receive. The other replicas, and the master if it returns, replace their keys with these";
    if (!can_elect(master))
      finding.data_at_risk +=
          ". If the master still runs behind a partition, TAKEOVER creates a second owner";
    finding.next_step = fmt::format(
        "{}{} If it is permanently down, {}, then send it CLUSTER FAILOVER {}.", kRestartMaster,
        master.unknown_to.empty() ? "" : " Then send CLUSTER MEET with its address to the voters.",
        chosen
            ? "check with INFO replication and INFO keyspace that " + chosen->name + " has the data"
            : kChooseReplica,
        mode);
    if (chosen != nullptr || !evidence_.live) finding.next_step += suggest_automatic_repair();
    finding.withheld = promotion.obstacle;
    if (chosen == nullptr || !complete_) return;
    add_command(finding.commands, *chosen, {"CLUSTER", "FAILOVER", mode});
    finding.discards_data = true;
    finding.loss = promotion.loss;
  }

  void propose_reassignment(const Member& master, Finding& finding) const {
    Names replicas;
    for (const Member* replica : topology_.list_replicas(master)) replicas.insert(replica->name);
    finding.problem += !replicas.empty()
                           ? fmt::format("Its replicas are failing too: {}", format_names(replicas))
                       : complete_ ? "It has no replica"
                                   : "The excerpt lists no replica of it";
    finding.data_at_risk = "all keys of these slots, unless its data files or a backup remain";
    finding.next_step = fmt::format(
        "Restart it{} with its nodes.conf and its data; if it runs at a new address, send CLUSTER "
        "MEET with that address to one node. Only if its data is lost, send CLUSTER FORGET with "
        "its id to every node and assign the slots, empty, with CLUSTER ADDSLOTS.",
        replicas.empty() ? "" : " or a replica");
    const Member* successor = select_successor();
    if (successor == nullptr || !master.flags.contains("fail")) return;
    if (!std::ranges::all_of(topology_.list_replicas(master), &Member::is_retired)) return;
    for (const auto& [name, member] : topology_.members) {
      const std::uint64_t keys = count_keys_in(member.facts.replica_keys, master.slots);
      if (keys == 0 && !has_hidden_foreign_keys(topology_, member)) continue;
      finding.withheld = name + " replicates another master, but may still have these keys";
      finding.next_step = "Save the data of " + name + " before it syncs. " + finding.next_step;
      return;
    }
    add_forget(finding.commands, topology_, master);
    add_slots_command(finding.commands, *successor, "ADDSLOTS", finding.slots);
    finding.next_step += suggest_automatic_repair();
    finding.loss = "Their number is unknown, because no running node has a copy";
    finding.discards_data = true;
  }

  // Returns the running master with the fewest slots. Returns null unless every running node was
  // inspected and none can have a copy of the keys.
  const Member* select_successor() const {
    const Member* successor = nullptr;
    for (const auto& [name, member] : topology_.members) {
      if (member.is_down()) continue;
      if (!evidence_.live || !member.replied || !member.facts.failure.empty()) return nullptr;
      if (member.master.empty() && !member.is_owner() && member.facts.count_keys() != 0u)
        return nullptr;
      if (member.line.replica || member.outside) continue;
      if (!successor || member.slots.count() < successor->slots.count()) successor = &member;
    }
    return successor;
  }

  const Evidence& evidence_;
  const Topology& topology_;
  Diagnosis& out_;
  std::vector<const Member*> owners_;
  Names down_;  // owners only
  Names moved_;
  bool complete_ = false;  // some view lists all nodes
};

}  // namespace

void check_failures(const Evidence& evidence, Diagnosis& out) { FailureCheck(evidence, out).run(); }

}  // namespace slotlab::repair
