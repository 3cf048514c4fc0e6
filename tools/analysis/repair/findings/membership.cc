// Findings about the set of nodes that each view lists.
#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "tools/analysis/repair/findings/checks.h"

namespace slotlab::repair {
namespace {

class MembershipCheck {
 public:
  MembershipCheck(const Evidence& evidence, Diagnosis& out)
      : evidence_(evidence),
        topology_(out.topology),
        out_(out),
        disputed_(has_disputed_slots(topology_)),
        unreplicated_(list_unreplicated_owners(topology_)) {}

  void run() {
    for (const auto& [name, member] : topology_.members) {
      if (member.outside) report_unjoined(member);
    }
    for (const auto& [name, member] : topology_.members) {
      if (member.outside || replaced_.contains(name)) continue;
      if (is_stale(member)) report_stale_entry(member);
      if (!member.is_down() && !member.unknown_to.empty()) report_unknown(member);
    }
    report_handshakes();
  }

 private:
  // A failed replica that still has its address may return, and is a finding about replication.
  static bool is_stale(const Member& member) {
    return member.is_retired() && (!member.line.replica || member.has_lost_address());
  }

  // A node cannot forget its master. Forgetting the peer of an open slot closes the slot, and
  // forgetting a listed owner unassigns its slots.
  bool can_forget(const Member& stale) const {
    for (const auto& [name, member] : topology_.members) {
      for (const auto* slots : {&member.line.migrating, &member.line.importing}) {
        if (std::ranges::count(*slots, stale.line.id, &protocol::OpenSlot::id) > 0) return false;
      }
    }
    const auto lists_slots = [](const auto& each) { return !each.second.slots.empty(); };
    return topology_.unowned.none() && std::ranges::none_of(stale.seen_by, lists_slots) &&
           list_running_replicas(topology_, stale).empty();
  }

  // Returns the entry that the node probably had before it lost its nodes.conf.
  const Member* find_former_entry(const Member& joining) const {
    const Member* found = nullptr;
    for (const auto& [name, member] : topology_.members) {
      if (!member.is_down() || replaced_.contains(name)) continue;
      if (member.peer_address.text() == joining.peer_address.text()) return &member;
      if (found == nullptr && member.flags.contains("noaddr")) found = &member;
    }
    return found;
  }

  void report_unjoined(const Member& member) {
    Finding finding{
        .kind = FindingKind::unjoined_node,
        .nodes = {member.name},
        .problem = member.name + " is in no cluster: it knows no other node and owns no slot",
        .next_step =
            "Join it to the existing cluster (CLUSTER MEET, then CLUSTER REPLICATE), or create one "
            "with redis-cli --cluster create if there is none. Do not assign slots to it while it "
            "is alone: that makes a second cluster."};
    const auto keys = member.facts.count_keys();
    finding.data_at_risk = keys == 0u ? "none: it has no keys"
                                      : fmt::format("{} on it; back them up before it joins",
                                                    keys ? format_count(*keys, "key") : "any keys");
    const Member* former = find_former_entry(member);
    finding.problem += former ? fmt::format(
                                    ". It has probably lost its nodes.conf and has a new id; the "
                                    "cluster still lists the old id as {}",
                                    former->name)
                              : ". It is new, was reset or has lost its nodes.conf";
    if (topology_.unowned.any()) {
      out_.blockers.emplace_back("a node outside the cluster may hold keys of unassigned slots");
    }
    if (topology_.unowned.any() || out_.impact.unserved.any()) {
      finding.next_step =
          "First restore the slots that are not served: this node's data files may have their "
          "keys. " +
          finding.next_step;
    } else if (keys.value_or(0) == 0 && !unreplicated_.empty() &&
               (former || unreplicated_.size() == 1)) {
      propose_join(member, former, finding);
    }
    out_.findings.push_back(std::move(finding));
  }

  // The master that replaced the node in a failover has the greatest epoch.
  void propose_join(const Member& member, const Member* former, Finding& finding) {
    const Member& master =
        topology_.at(*std::ranges::max_element(unreplicated_, {}, [&](const std::string& name) {
          return std::pair(former && former->master == name, topology_.at(name).line.epoch);
        }));
    unreplicated_.erase(master.name);
    add_meet(finding.commands, member, master);
    add_replicate(finding.commands, member, master);
    finding.next_step = fmt::format(
        "Join it with CLUSTER MEET. When the handshake is complete, make it a replica of {}, which "
        "has none, with CLUSTER REPLICATE.",
        master.name);
    if (former == nullptr || !can_forget(*former)) return;
    replaced_.insert(former->name);
    add_forget(finding.commands, topology_, *former);
    finding.next_step +=
        " Then send CLUSTER FORGET with the old id to every node within 60 seconds.";
  }

  void report_stale_entry(const Member& member) {
    Finding finding{.kind = FindingKind::stale_entry,
                    .warning = true,
                    .nodes = {member.name},
                    .problem = fmt::format("Stale entry: {} {} owns no slot and {}",
                                           member.line.replica ? "replica" : "master", member.name,
                                           describe_flags(member)),
                    .next_step = "If it will return, restart it with its nodes.conf."};
    if (member.has_lost_address()) {
      finding.problem += member.peer_address.is_known() ? ". A node with another id has its address"
                         : member.flags.contains("noaddr")
                             ? ". A node with another id has probably taken its address"
                             : ". No address is listed for it";
      finding.next_step =
          "If a node has lost its nodes.conf and has not joined, join it with CLUSTER MEET and "
          "CLUSTER REPLICATE.";
    }
    if (!member.line.replica) {
      finding.data_at_risk =
          "if it was importing a slot, its data files may have the only copy of some keys";
      finding.discards_data = true;
    }
    finding.next_step += fmt::format(
        " To remove the entry, {}send CLUSTER FORGET with its id to every node within 60 seconds.",
        can_forget(member) ? "" : "first resolve the other findings, then ");
    if (can_forget(member)) add_forget(finding.commands, topology_, member);
    out_.findings.push_back(std::move(finding));
  }

  void report_unknown(const Member& member) {
    Finding finding{
        .kind = FindingKind::unknown_node,
        .warning = !member.is_owner(),
        .nodes = {member.name},
        .problem = fmt::format("{} is unknown to {}", member.name, format_names(member.unknown_to)),
        .next_step =
            "Unless it is being removed, send CLUSTER MEET with its address to these nodes."};
    out_.impact.misrouted |= member.slots;
    const auto is_master = [&](const std::string& name) {
      return !topology_.at(name).line.replica;
    };
    if (is_master(member.name) && std::ranges::any_of(member.unknown_to, is_master)) {
      out_.blockers.push_back(finding.problem);
    }
    if (disputed_ || topology_.unowned.any()) {
      finding.data_at_risk =
          "some slots have no owner or two, so joining the nodes can delete keys";
      finding.next_step =
          "Back up the masters and their replicas, and find out which has the current data.";
    } else if (member.replied || !evidence_.live) {
      // Without a reply, its address may belong to another cluster by now.
      if (member.is_owner()) finding.data_at_risk = "none";
      for (const std::string& name : member.unknown_to)
        add_meet(finding.commands, topology_.at(name), member);
    }
    out_.findings.push_back(std::move(finding));
  }

  // The id of a handshake is random and changes with each attempt, so there is no command.
  void report_handshakes() {
    Names addresses;
    for (const auto& [address, viewers] : topology_.handshakes) addresses.insert(address);
    if (addresses.empty()) return;
    out_.findings.push_back(
        {.kind = FindingKind::handshake,
         .warning = true,
         .problem = fmt::format("The handshake with {} has not finished", format_names(addresses)),
         .next_step = "If that persists, check that the node runs and that its cluster bus port is "
                      "reachable. If it was removed, some node still lists it under its real id: "
                      "send CLUSTER FORGET with that id to each such node."});
  }

  const Evidence& evidence_;
  const Topology& topology_;
  Diagnosis& out_;
  bool disputed_;
  Names unreplicated_;  // owners for which no replica has been proposed either
  Names replaced_;      // stale entries that the plan for an unjoined node removes
};

}  // namespace

void check_membership(const Evidence& evidence, Diagnosis& out) {
  MembershipCheck(evidence, out).run();
}

bool check_one_cluster(Diagnosis& out) {
  std::map<std::string, const View*> remaining;
  for (const auto& [viewer, view] : out.topology.views) {
    if (!view.partial && view.self() != nullptr) remaining[viewer] = &view;
  }
  if (remaining.empty()) return true;
  const std::string first = remaining.begin()->first;
  Names reached = {remaining.begin()->second->self()->id};
  const auto is_reached = [&](const protocol::NodeLine& line) { return reached.contains(line.id); };
  const auto connect = [&](const auto& each) {
    if (std::ranges::none_of(each.second->table.nodes, is_reached)) return false;
    for (const protocol::NodeLine& line : each.second->table.nodes) reached.insert(line.id);
    return true;
  };
  while (std::erase_if(remaining, connect) > 0) continue;
  if (remaining.empty()) return true;
  const std::string& other = remaining.begin()->first;
  Finding finding{
      .kind = FindingKind::separate_clusters,
      .nodes = {first, other},
      .problem = fmt::format("{} and {} are in different clusters: they list no node in common",
                             first, other),
      .data_at_risk = "none: their slots do not overlap",
      .next_step =
          "If the creation of the cluster did not finish, check that the nodes reach each other's "
          "cluster bus ports, then send CLUSTER MEET again."};
  if (has_disputed_slots(out.topology)) {
    finding.data_at_risk =
        "if they are joined, one of two masters that claim a slot deletes its keys";
    finding.next_step = "Do not join them. Diagnose each cluster separately.";
  }
  out.findings.push_back(std::move(finding));
  return false;
}

}  // namespace slotlab::repair
