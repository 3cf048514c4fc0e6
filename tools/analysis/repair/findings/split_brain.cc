// Masters that claim the same slots and cannot reach each other. When they connect, the one with
// the lower config epoch deletes its keys of these slots, or becomes a replica if it has no others.
// SOURCE: Redis 7.0.15, clusterUpdateSlotsConfigWith in src/cluster.c.
#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "tools/analysis/repair/findings/checks.h"
#include "tools/analysis/repair/findings/replica_data.h"

namespace slotlab::repair {
namespace {

// The slots of a running master, according to its own view or else that of a node that reaches it.
struct SlotClaim {
  const Member* master;
  std::string witness;
  SlotSet slots;
  protocol::Epoch epoch;

  bool is_own() const { return witness == master->name; }
};

std::optional<SlotClaim> find_claim(const Topology& topology, const Member& member) {
  if (topology.views.contains(member.name))
    return SlotClaim{&member, member.name, member.slots, member.line.epoch};
  std::optional<SlotClaim> claim;
  for (const auto& [viewer, line] : member.seen_by) {
    if (!line.master || !line.connected || member.flagged_by.contains(viewer) ||
        topology.views.at(viewer).format != View::Format::nodes)
      continue;
    if (!claim || line.epoch > claim->epoch)
      claim = SlotClaim{&member, viewer, make_slot_set(line), line.epoch};
  }
  return claim;
}

// Returns the claims that overlap another.
std::vector<SlotClaim> list_disputed_claims(const Topology& topology) {
  std::vector<SlotClaim> claims;
  SlotSet claimed, disputed;
  for (const auto& [name, member] : topology.members) {
    const std::optional<SlotClaim> claim = find_claim(topology, member);
    if (!claim) continue;
    disputed |= claimed & claim->slots;
    claimed |= claim->slots;
    claims.push_back(*claim);
  }
  std::erase_if(claims, [&](const SlotClaim& claim) { return (claim.slots & disputed).none(); });
  return claims;
}

// Whether `claim`'s side has had no recent heartbeat from the other master. Until the node timeout,
// only a missed promotion shows that.
bool is_cut_off(const SlotClaim& claim, const SlotClaim& other) {
  const Member& peer = *other.master;
  if (peer.flagged_by.contains(claim.witness) || peer.unknown_to.contains(claim.witness))
    return true;
  const auto line = peer.seen_by.find(claim.witness);
  return claim.is_own() && other.is_own() && line != peer.seen_by.end() &&
         (line->second.replica || !line->second.connected);
}

class SplitBrainCheck {
 public:
  SplitBrainCheck(const Evidence& evidence, Diagnosis& out)
      : evidence_(evidence), topology_(out.topology), out_(out) {}

  void run() {
    constexpr std::size_t kMaxReportedPairs = 16;
    const std::vector<SlotClaim> claims = list_disputed_claims(topology_);
    for (std::size_t i = 0; i < claims.size(); ++i) {
      for (std::size_t j = 0; j < i && found_.size() < kMaxReportedPairs; ++j) {
        const SlotClaim &a = claims[j], &b = claims[i];
        if ((is_cut_off(a, b) || is_cut_off(b, a)) && (a.slots & b.slots).any())
          a.epoch <= b.epoch ? report(a, b) : report(b, a);
      }
    }
    if (!found_.empty()) return replace_advice();
    add_cautions();
    check_unseen_majority();
  }

 private:
  bool is_state_read(const SlotClaim& claim) const {
    return claim.is_own() &&
           (evidence_.live || std::ranges::any_of(evidence_.infos, [&](const ClusterInfo& info) {
              return find_node_id(evidence_, info.source) == claim.master->line.id;
            }));
  }

  bool accepts_writes(const SlotClaim& claim) const {
    if (is_state_read(claim)) return !claim.master->facts.cluster_down;
    const View& view = topology_.views.at(claim.witness);
    return view.format == View::Format::nodes && view.reaches_majority();
  }

  std::string describe_conflict(const SlotClaim& loser, const SlotClaim& winner,
                                const std::vector<protocol::Slot>& slots) const {
    const bool first = accepts_writes(loser), second = accepts_writes(winner);
    const std::string subject = fmt::format(
        "{} and {} both claim {} ({}) and cannot reach each other", loser.master->name,
        winner.master->name, format_count(slots.size(), "slot"), format_slot_list(slots));
    const char* basis =
        is_state_read(loser) && is_state_read(winner) ? "" : ", judging by the node tables";
    if (first && second)
      return fmt::format("Split brain: {}. Both are up and accept writes{}", subject, basis);
    if (!first && !second) return fmt::format("{}. Neither accepts writes now{}", subject, basis);
    return fmt::format("{}. Only {} accepts writes now{}", subject,
                       (first ? loser : winner).master->name, basis);
  }

  void report(const SlotClaim& loser, const SlotClaim& winner) {
    const SlotSet slots = loser.slots & winner.slots;
    const std::string &name = loser.master->name, &other = winner.master->name;
    const bool split = accepts_writes(loser) && accepts_writes(winner);
    Finding finding{.kind = split ? FindingKind::split_brain : FindingKind::partition,
                    .slots = list_slots(slots),
                    .nodes = {name, other}};
    finding.problem = describe_conflict(loser, winner, finding.slots);
    for (const Member* master : {loser.master, winner.master}) {
      if (master->facts.keys.complete)
        finding.keys[master->name] = count_keys_in(master->facts.keys, slots);
    }
    const bool tied = loser.epoch == winner.epoch;
    finding.data_at_risk =
        tied ? fmt::format(
                   "both have config epoch {}, so either can lose when they connect. It "
                   "then deletes the writes that it has accepted since the split",
                   loser.epoch)
             : fmt::format(
                   "when they connect, {} loses, because it has the lower config epoch ({} "
                   "against {}). It deletes the writes that it has accepted since the split",
                   name, loser.epoch, winner.epoch);
    if (finding.keys.size() == 2) {
      finding.data_at_risk += fmt::format(". In these slots, {} has {} and {} has {}", name,
                                          format_count(finding.keys[name], "key"), other,
                                          format_number(finding.keys[other]));
    }
    const Names losers = tied ? finding.nodes : Names{name};
    finding.next_step = fmt::format(
        "First stop the writes to {} and save the data there: BGSAVE, then copy the file to "
        "another place. Only then heal the partition, and merge the saved writes into the "
        "remaining master.",
        format_names(losers));
    losers_.insert(losers.begin(), losers.end());
    claimants_.insert({name, other});
    (split ? out_.impact.split : out_.impact.misrouted) |= slots;
    out_.blockers.insert(out_.blockers.begin(),
                         fmt::format("{} and {} claim the same slots", name, other));
    found_.push_back(std::move(finding));
  }

  // Whether the finding describes a symptom of the conflict.
  bool is_explained(const Finding& finding) const {
    const SlotSet& split = out_.impact.split;
    if (finding.status) {
      return std::ranges::all_of(finding.slots, [&](protocol::Slot slot) { return split[slot]; }) ||
             (finding.status->claimants.size() > 1 &&
              std::ranges::includes(claimants_, finding.status->claimants));
    }
    // Each side flags the masters of the other one, although they are running.
    if (finding.kind == FindingKind::failed_master || finding.kind == FindingKind::lost_quorum) {
      return split.any() && std::ranges::includes(claimants_, finding.nodes);
    }
    return (finding.kind == FindingKind::partition || finding.kind == FindingKind::wrong_role ||
            finding.kind == FindingKind::stale_entry ||
            finding.kind == FindingKind::epoch_collision) &&
           std::ranges::includes(claimants_, finding.nodes);
  }

  // Masters that have restarted at new addresses may be reconnected with consent to the loss.
  void replace_advice() {
    out_.impact.unserved &= ~out_.impact.split;
    std::erase_if(out_.findings, [&](const Finding& finding) { return is_explained(finding); });
    for (Finding& finding : out_.findings) {
      finding.next_step = fmt::format("First stop the writes to {} and save the data there. {}",
                                      format_names(losers_), finding.next_step);
      if (finding.commands.empty()) continue;
      if (finding.kind == FindingKind::changed_addresses && out_.impact.split.none()) {
        finding.discards_data = true;
        finding.data_at_risk.clear();
        for (const Finding& conflict : found_)
          finding.data_at_risk +=
              (finding.data_at_risk.empty() ? "" : "; ") + conflict.data_at_risk;
      } else {
        finding.commands.clear();
        finding.withheld = out_.blockers.front();
      }
    }
    out_.findings.insert(out_.findings.begin(), found_.begin(), found_.end());
  }

  // A flagged node whose view was not read may be a master on the other side of a partition.
  void add_cautions() {
    Names unread, rivals;  // rivals can claim the slots of a master on this side
    for (const auto& [name, member] : topology_.members) {
      if (member.replied || member.flags.empty() || member.has_lost_address()) continue;
      unread.insert(name);
      if (member.master.empty() ? !member.is_owner() : !topology_.at(member.master).is_down())
        rivals.insert(name);
    }
    for (Finding& finding : out_.findings) {
      Names nodes;
      if (finding.kind == FindingKind::partition || finding.kind == FindingKind::lost_quorum ||
          (finding.kind == FindingKind::changed_addresses && !finding.commands.empty())) {
        nodes = unread;
      } else if (finding.kind == FindingKind::failed_master) {
        nodes = rivals;
      } else if (finding.kind == FindingKind::failed_replica ||
                 finding.kind == FindingKind::stale_entry) {
        std::ranges::set_intersection(finding.nodes, rivals, std::inserter(nodes, nodes.end()));
      }
      if (nodes.empty()) continue;
      finding.next_step = fmt::format(
          "If {} still run{} behind a partition, get {} CLUSTER NODES before you heal it: if both "
          "sides claim the same slots, one loses its writes. {}",
          format_names(nodes), nodes.size() == 1 ? "s" : "", nodes.size() == 1 ? "its" : "their",
          finding.next_step);
    }
  }

  // A refused connection shows that no server runs at the address; a silent network does not.
  bool may_run_unseen(const Member& member) const {
    if (!member.is_down() || member.has_lost_address()) return false;
    const auto has_failed_with = [&](const char* error) {
      return member.facts.failure.find(error) != std::string::npos;
    };
    return !evidence_.live || member.facts.was_skipped || has_failed_with("timed out") ||
           has_failed_with("No route") || has_failed_with("unreachable");
  }

  // Another side accepts writes only if it has a node of most shards. A master without slots may be
  // the former owner in any shard, unless it has never had an epoch.
  void check_unseen_majority() {
    Names unseen, shards;
    std::size_t owners = 0;
    for (const auto& [name, member] : topology_.members) {
      if (member.is_owner()) ++owners;
      if (!may_run_unseen(member) || (!member.line.replica && member.line.epoch == 0)) continue;
      unseen.insert(name);
      shards.insert(member.master.empty() ? name : member.master);
    }
    if (shards.size() <= owners / 2) return;
    out_.anomalies.push_back(fmt::format(
        "whether there is a split brain: if {} still run{} behind a partition, that side can have "
        "a majority of its own{}",
        format_names(unseen), unseen.size() == 1 ? "s" : "",
        topology_.at(*unseen.begin()).facts.was_skipped ? " (use --query-failed)" : ""));
  }

  const Evidence& evidence_;
  const Topology& topology_;
  Diagnosis& out_;
  std::vector<Finding> found_;
  Names claimants_, losers_;
};

}  // namespace

void check_split_brain(const Evidence& evidence, Diagnosis& out) {
  SplitBrainCheck(evidence, out).run();
}

}  // namespace slotlab::repair
