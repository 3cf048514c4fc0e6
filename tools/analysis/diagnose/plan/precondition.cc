// In a slot's status, `claimants` are the masters that list themselves as its owner, and `holders`
// those with its keys. `views` maps each master to the owner that it lists, and `migrating` and
// `importing` map it to its peer.
//
// A failed master counts as replaced if it has `successors`: masters that look like its promoted
// replica. Where keys depend on which of them it is, check_failed_masters() demands a proof.
#include "tools/analysis/diagnose/plan/precondition.h"

#include <algorithm>

#include "models/protocol/rules.h"
#include "tools/analysis/diagnose/plan/candidates.h"

namespace slotlab::repair {
namespace {

// Whether the repair may send MIGRATE: the slot is migrating, or a non-owner may have its keys.
bool may_move_keys(const SlotStatus& status) {
  if (!status.migrating.empty() || status.holders.size() > 1) return true;
  return !status.claimants.empty() && status.has_keys_outside_owner();
}

class PreconditionCheck {
 public:
  PreconditionCheck(const Evidence& evidence, const Diagnosis& diagnosis)
      : evidence_(evidence), diagnosis_(diagnosis), topology_(diagnosis.topology) {
    for (const Finding& finding : diagnosis.findings) add_involved(finding);
  }

  std::vector<UnmetCondition> run() {
    unmet_ = diagnosis_.unhealthy;
    std::erase_if(unmet_, [&](const UnmetCondition& each) { return may_stay_unmet(each); });
    if (!diagnosis_.findings.empty()) check_version();
    check_eviction();
    for (const Finding& finding : diagnosis_.findings) {
      if (finding.kind == FindingKind::atomic_migration)
        unmet_.push_back({Condition::no_atomic_migration, "", "the " + finding.problem});
      if (finding.kind != FindingKind::slot_state) continue;
      check_failed_masters(finding);
      check_former_owner(finding);
      check_released_slot(finding.status);
      check_competing_claims(finding);
    }
    std::ranges::stable_sort(unmet_, {}, &UnmetCondition::condition);
    return std::move(unmet_);
  }

 private:
  // Hidden keys may be in any slot, so they involve every node. A migration's source gets no keys.
  void add_involved(const Finding& finding) {
    if (finding.kind == FindingKind::hidden_keys) {
      for (const auto& [name, member] : topology_.members) involved_.insert(name);
      receivers_ = involved_;
    }
    for (const std::string& node : finding.nodes) {
      involved_.insert(node);
      if (may_move_keys(finding.status) && !finding.status.migrating.contains(node))
        receivers_.insert(node);
    }
  }

  // Whether the repair can do without the node: it is a replaced master, or a replica of a running
  // master that no finding involves.
  bool is_dispensable(const Member& member) const {
    if (!member.line.replica) return !member.successors.empty();
    return topology_.is_running_master(member.master) && !involved_.contains(member.master);
  }

  bool may_stay_unmet(const UnmetCondition& unmet) const {
    switch (unmet.condition) {
      case Condition::replies:  // A dispensable node need not reply.
        return is_dispensable(topology_.at(unmet.node));
      case Condition::not_flagged:  // It may be flagged, unless it runs and the flag will clear.
        return is_dispensable(topology_.at(unmet.node)) && !topology_.at(unmet.node).replied;
      default:
        return false;
    }
  }

  bool importer_takes_released_slot() const {
    return protocol::find_dialect(evidence_.dialect)->has(protocol::Rule::auto_finalise_import);
  }

  // All nodes must run the version that is modelled. An older target or replica can reject migrated
  // keys (docs/findings.md, 2), and keys in a database that the dialect lacks show a wrong dialect.
  void check_version() {
    const auto uses_databases = [](const auto& each) { return each.second.uses_other_databases(); };
    if (evidence_.versions.size() > 1) {
      unmet_.push_back(
          {Condition::one_version, "", "the nodes run " + format_names(evidence_.versions)});
    } else if (std::ranges::any_of(evidence_.nodes, uses_databases) &&
               !evidence_.supports_databases()) {
      unmet_.push_back({Condition::one_version, "",
                        "there are keys outside database 0, which a plan for " + evidence_.dialect +
                            " would not move"});
    }
  }

  // Replicas are checked too, because a replica starts to evict keys once it is promoted.
  void check_eviction() {
    for (const auto& [name, member] : topology_.members) {
      const bool receives = receivers_.contains(name) || receivers_.contains(member.master);
      if (!receives || !member.facts.memory.can_evict()) continue;
      unmet_.push_back({Condition::no_eviction, name,
                        name + " has maxmemory, and a maxmemory-policy other than noeviction"});
    }
  }

  void check_failed_masters(const Finding& finding) {
    for (const auto& [name, failed] : topology_.members) {
      if (failed.successors.empty()) continue;  // Condition::not_flagged covers the others
      if (may_have_only_copies(failed, finding.status)) {
        unmet_.push_back({Condition::master_replaced, name,
                          name + " has failed, and may have the only copy of keys of slot " +
                              format_slot_list(finding.slots)});
      } else if (may_undo_failover(failed, finding)) {
        unmet_.push_back({Condition::master_replaced, name,
                          name + " may still be importing slot " + format_slot_list(finding.slots) +
                              ", and on Valkey would then undo its failover when it restarts"});
      }
    }
  }

  // A was migrating the slot to B, which has failed. The keys that have moved are safe only if B's
  // replica B1 has taken over. B1 proves that by listing B in its shard, which not all servers
  // report, or else by having keys of the slot or claiming it. A itself never counts.
  bool may_have_only_copies(const Member& failed, const SlotStatus& status) const {
    const auto has_taken_over = [&](const std::string& successor) {
      const bool is_source = status.migrating.contains(successor);
      const bool shares_shard = topology_.at(successor).facts.shard.contains(failed.line.id);
      const bool has_slot =
          status.holders.contains(successor) || status.claimants.contains(successor);
      return !is_source && (shares_shard || has_slot);
    };
    const bool was_given_slot =
        status.claimants.empty() && status.is_owner_in_some_view(failed.name);
    const bool was_target = status.is_migrating_to(failed.name) || was_given_slot;
    return was_target && std::ranges::none_of(failed.successors, has_taken_over);
  }

  // B was importing the slot from A when B1 replaced it. If a repair makes A release the slot, and
  // B then restarts, B takes the slot with a new epoch and so undoes its failover. B cannot be
  // asked, so its import is presumed if B1 is involved in the slot but does not own it yet.
  // SOURCE: observed on Valkey 9.1.0.
  bool may_undo_failover(const Member& failed, const Finding& finding) const {
    const auto awaits_slot = [&](const std::string& successor) {
      return finding.nodes.contains(successor) && !finding.status.claimants.contains(successor);
    };
    return importer_takes_released_slot() && std::ranges::any_of(failed.successors, awaits_slot);
  }

  // After CLUSTER FORGET, the slots of a master look like slots that were never assigned.
  void check_former_owner(const Finding& finding) {
    const auto is_unassigned = [](const auto& view) { return view.second.empty(); };
    const SlotStatus& status = finding.status;
    if (!status.claimants.empty() || !std::ranges::all_of(status.views, is_unassigned)) return;
    unmet_.push_back({Condition::former_owner_known, "",
                      "slot " + format_slot_list(finding.slots) +
                          " may belong to a master that the cluster has forgotten"});
  }

  // On Valkey, an importing node takes a slot with a new epoch as soon as a heartbeat shows that
  // its source has released it.
  void check_released_slot(const SlotStatus& status) {
    if (!status.claimants.empty() || !importer_takes_released_slot()) return;
    for (const auto& [node, source] : status.importing) {
      const bool lists_source = find_or_default(status.views, node) == source;
      if (!lists_source || !topology_.is_running_master(source)) continue;
      unmet_.push_back({Condition::converged, node,
                        node + " is about to take a released slot by itself", /*temporary=*/true});
    }
  }

  // A plan that corrects the views of another slot may bump an epoch. That would also decide which
  // claimant of the `contested` slot wins, and the loser would delete its keys.
  void check_competing_claims(const Finding& contested) {
    const auto may_bump_first = [&](const Finding& other) {
      return &other != &contested && other.kind == FindingKind::slot_state &&
             classify_slot_repair(other.status) == RepairKind::update_views;
    };
    if (contested.status.claimants.size() < 2) return;
    if (std::ranges::none_of(diagnosis_.findings, may_bump_first)) return;
    unmet_.push_back({Condition::converged, "",
                      "several masters claim slot " + format_slot_list(contested.slots) +
                          ", and another slot may need a new config epoch",
                      /*temporary=*/true});
  }

  const Evidence& evidence_;
  const Diagnosis& diagnosis_;
  const Topology& topology_;
  Names involved_;   // the nodes that some finding involves
  Names receivers_;  // the involved masters to which a plan may move keys
  std::vector<UnmetCondition> unmet_;
};

}  // namespace

std::vector<UnmetCondition> find_unmet_conditions(const Evidence& evidence,
                                                  const Diagnosis& diagnosis) {
  if (evidence.live) return PreconditionCheck(evidence, diagnosis).run();
  return {{Condition::live_evidence, "", "saved output shows neither keys nor replication"}};
}

}  // namespace slotlab::repair
