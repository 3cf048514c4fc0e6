// Conservative rules: each withholds or qualifies a plan if the evidence cannot exclude the risk.
#include "tools/analysis/repair/plan/hazards.h"

#include <algorithm>

#include "models/protocol/dialect.h"
#include "models/protocol/rules.h"
#include "tools/analysis/repair/plan/steps.h"

namespace slotlab::repair {
namespace {

using protocol::Rule;

constexpr const char* kUseFrom = "Run slotlab diagnose --from HOST:PORT, which counts the keys.";
constexpr const char* kRepairInOrder = "Run slotlab repair, which repairs the findings in order.";

bool has_rule(const SlotContext& context, Rule rule) {
  return protocol::find_dialect(context.evidence.dialect)->has(rule);
}

bool has_live_replica(const SlotContext& context, const std::string& master) {
  return std::ranges::any_of(context.topology.list_replicas(context.topology.at(master)),
                             [](const Member* replica) { return !replica->is_down(); });
}

// Returns the failed masters to which an open state or, for an unowned slot, a view refers.
Names list_failed_peers(const SlotContext& context) {
  Names peers;
  for (const auto& [node, target] : context.status.migrating) peers.insert(target);
  if (context.status.claimants.empty()) {
    for (const auto& [viewer, owner] : context.status.views) peers.insert(owner);
  }
  std::erase_if(peers, [&](const std::string& name) {
    const auto member = context.topology.members.find(name);
    return member == context.topology.members.end() || !member->second.is_down() ||
           member->second.line.replica;
  });
  return peers;
}

// Returns the promoted replica of a failed master, or null. It has a greater epoch and is in the
// same shard. If shards are unknown, it must have keys of the slot and have been elected.
const Member* find_successor(const SlotContext& context, const Member& failed) {
  const SlotStatus& status = context.status;
  for (const std::string& node : context.list_voters()) {
    const Member& master = context.topology.at(node);
    if (master.line.epoch <= failed.line.epoch || status.claimants.contains(node) ||
        status.migrating.contains(node))
      continue;
    if (master.facts.shard ? master.facts.shard->contains(failed.line.id)
                           : master.facts.has_received_votes && status.holders.contains(node))
      return &master;
  }
  return nullptr;
}

// Pasted output can lack the keys of a node that neither owns nor imports the slot.
std::optional<Obstacle> find_unread_keys(const SlotContext& context, const Finding& finding) {
  const SlotStatus& status = context.status;
  Names nodes;
  for (const auto& [node, target] : status.migrating) nodes.insert(target);
  if (status.claimants.empty() && !status.released_early()) {
    for (const auto& [name, member] : context.topology.members) {
      if (!member.line.replica) nodes.insert(name);
    }
  }
  // Without the total, a count of 0 proves nothing if the server hides such keys.
  const bool hides =
      context.evidence.dialect_guessed || has_rule(context, Rule::unowned_keys_hidden);
  for (const std::string& node : nodes) {
    if (status.claimants.contains(node) || status.importing.contains(node)) continue;
    const auto is_counted = [&](protocol::Slot slot) {
      return context.is_live_master(node) && context.topology.at(node).facts.keys.is_known(slot);
    };
    if (hides || !std::ranges::all_of(finding.slots, is_counted)) {
      return Obstacle{"it is unknown whether " + node + " has keys of the slot", kUseFrom};
    }
  }
  if (context.evidence.other_databases && !context.evidence.supports_databases()) {
    return Obstacle{"there are keys outside database 0, but the server version is unknown",
                    kUseFrom};
  }
  return std::nullopt;
}

std::optional<Obstacle> find_unusable_node(const SlotContext& context) {
  for (const std::string& peer : list_failed_peers(context)) {
    if (!has_live_replica(context, peer)) continue;
    return Obstacle{peer + " has failed, and its replica may have keys of the slot",
                    "Restart it. Otherwise save the replica's data, check with INFO keyspace that "
                    "it has keys, and promote it with CLUSTER FAILOVER TAKEOVER."};
  }
  for (const Names* nodes : {&context.status.claimants, &context.status.holders}) {
    for (const std::string& node : *nodes) {
      if (!context.is_live_master(node)) return Obstacle{node + " is not a running master", ""};
    }
  }
  return std::nullopt;
}

// On Valkey, an importing node takes a slot with a new epoch as soon as a heartbeat shows that its
// source has released it. Returns such a node, or an empty string.
std::string find_finalising_node(const SlotContext& context, const SlotStatus& status) {
  for (const auto& [node, source] : status.importing) {
    const auto view = status.views.find(node);
    if (!status.claimants.empty() || view == status.views.end() || view->second != source) continue;
    const auto dialect =
        protocol::find_dialect(find_nearest_dialect(context.topology.at(node).facts.version));
    if (context.is_live_master(source) && dialect->has(Rule::auto_finalise_import)) return node;
  }
  return "";
}

// Whether the node replies CLUSTERDOWN to the commands of a key migration, and waiting cannot help.
bool is_cluster_down(const SlotContext& context, const Diagnosis& diagnosis, const Member& member) {
  if (context.evidence.live) return member.facts.cluster_down && member.unserved > 0;
  return member.unserved > 0 || !diagnosis.impact.refusing.empty();
}

std::optional<Obstacle> find_migrate_obstacle(const SlotContext& context,
                                              const Diagnosis& diagnosis,
                                              const oper::MigrateKeys& move) {
  for (const std::string& node : {move.from.value, move.to.value}) {
    const Member& member = context.topology.at(node);
    if (!is_cluster_down(context, diagnosis, member)) continue;
    return Obstacle{"MIGRATE fails while the cluster is down on " + node,
                    "Repair the slots without an owner first, as slotlab repair does, or set "
                    "cluster-require-full-coverage to no."};
  }
  const Member& target = context.topology.at(move.to.value);
  if (const std::string cause = target.facts.describe_write_errors(); !cause.empty()) {
    return Obstacle{"MIGRATE fails because " + target.name + " " + cause,
                    "Make that node accept writes, then run slotlab repair."};
  }
  if (!target.peer_address.is_known()) return Obstacle{target.name + " has no address", ""};
  return find_replica_obstacle(context, context.topology.at(move.from.value), target);
}

// Returns a master that can lose its last slot to the plan or to other migrations, or null.
const Member* find_demoted(const SlotContext& context, const Finding& finding,
                           const Candidate& candidate) {
  for (const std::string& node : context.status.claimants) {
    const Member& member = context.topology.at(node);
    SlotSet kept = member.slots;
    for (const protocol::Slot slot : finding.slots) kept.reset(slot);
    for (const protocol::OpenSlot& open : member.line.migrating) kept.reset(open.slot);
    if (node != candidate.owner && kept.none()) return &member;
  }
  return nullptr;
}

bool may_have_foreign_keys(const SlotContext& context, const Member& member) {
  return !context.evidence.live || member.facts.uncounted != 0 || !member.line.importing.empty() ||
         std::ranges::any_of(member.facts.keys.slots, [&](const auto& each) {
           return each.second.count > 0 && !member.slots[each.first];
         });
}

// Whether each range of unowned slots lies between two slots of one master.
bool are_gaps_enclosed(const Topology& topology) {
  std::vector<protocol::SlotRange> gaps;
  for (const protocol::Slot slot : list_slots(topology.unowned)) {
    if (slot == 0 || slot == protocol::kSlots - 1) return false;
    if (!topology.unowned[slot - 1u]) gaps.push_back({slot, slot});
    gaps.back().last = slot;
  }
  return std::ranges::all_of(gaps, [&](const protocol::SlotRange& gap) {
    return std::ranges::any_of(topology.members, [&](const auto& each) {
      return each.second.slots[gap.first - 1u] && each.second.slots[gap.last + 1u];
    });
  });
}

// Whether the current epoch is the config epoch of no listed node.
bool has_unexplained_epoch(const Topology& topology) {
  protocol::Epoch listed = 0;
  for (const auto& [name, member] : topology.members) listed = std::max(listed, member.line.epoch);
  return std::ranges::any_of(topology.views, [&](const auto& each) {
    return each.second.table.current_epoch.value_or(0) > listed;
  });
}

bool has_executed(const Member& member, std::string_view subcommand) {
  return std::ranges::any_of(member.facts.subcommands,
                             [&](const std::string& name) { return name.starts_with(subcommand); });
}

// After CLUSTER FORGET, a master's slots look like slots that were never assigned or were deleted.
// The command statistics show the difference if every master has deleted slots, or if no node has
// restarted since it got its role: since Redis 7.2, a FORGET on one node suffices. Without
// statistics, only small gaps within the slots of one master are taken for deleted.
bool may_belong_to_forgotten_master(const SlotContext& context, const Finding& finding) {
  const auto is_unassigned = [](const auto& view) { return view.second.empty(); };
  if (!context.status.claimants.empty() ||
      !std::ranges::all_of(context.status.views, is_unassigned))
    return false;
  bool recorded = false, deleted = true, uninterrupted = true;
  for (const auto& [name, member] : context.topology.members) {
    if (member.facts.subcommands.empty()) continue;
    if (has_executed(member, "forget")) return true;
    recorded = true;
    deleted = deleted && (member.line.replica || has_executed(member, "delslots"));
    uninterrupted =
        uninterrupted && (has_executed(member, "addslots") || has_executed(member, "replicate"));
  }
  if (!deleted && !uninterrupted) return true;
  if (!context.status.holders.empty()) return false;
  // At least a quarter of an average master's share.
  if (4 * finding.slots.size() * (context.list_voters().size() + 1) >= protocol::kSlots)
    return true;
  return !recorded &&
         (!are_gaps_enclosed(context.topology) || has_unexplained_epoch(context.topology));
}

// Whether a node may have copies that a client's DEL on another node did not remove.
bool may_have_stale_keys(const SlotContext& context) {
  const SlotStatus& status = context.status;
  const auto target = status.migrating.find(*status.claimants.begin());
  return std::ranges::any_of(context.list_involved(), [&](const std::string& node) {
    return status.may_have_keys(node) && !status.claimants.contains(node) &&
           (target == status.migrating.end() || target->second != node);
  });
}

// Returns a failed master of the target's shard, or null. On Valkey it may still be importing the
// slot. If it returns after the source has released the slot, it takes the slot with a new epoch,
// which undoes the failover and rolls back the whole shard. Observed on Valkey 9.1.0.
const Member* find_former_target(const SlotContext& context, const Candidate& candidate) {
  const Names& claimants = context.status.claimants;
  const NodeFacts& target = context.topology.at(candidate.owner).facts;
  const bool finalises = target.version.empty() ? has_rule(context, Rule::auto_finalise_import)
                                                : target.version.starts_with("valkey");
  if (claimants.empty() || claimants.contains(candidate.owner) || !finalises) return nullptr;
  for (const auto& [name, member] : context.topology.members) {
    if (member.line.replica || !member.is_down() || member.slots.any()) continue;
    if (!target.shard || target.shard->contains(member.line.id)) return &member;
  }
  return nullptr;
}

// Describes the data that the plan gives up because a master is down or may have been removed.
std::string describe_absent_data(const SlotContext& context, const Finding& finding,
                                 const Candidate& candidate) {
  for (const std::string& failed : list_failed_peers(context)) {
    if (find_successor(context, context.topology.at(failed))) continue;
    return "any keys of these slots that only failed master " + failed + " has";
  }
  if (may_belong_to_forgotten_master(context, finding)) {
    return "the keys of the former owner, which may be a master that the cluster has forgotten";
  }
  const Member* former = find_former_target(context, candidate);
  if (former != nullptr && !candidate.returns_slot) {
    return "all that " + candidate.owner + " has stored since its promotion, if " + former->name +
           " ever restarts with its nodes.conf: a server bug then undoes the failover. To avoid "
           "that, restart it before the repair";
  }
  return "";
}

// Adds what the plan assumes about masters that are down or may have been removed.
void add_absent_masters(const SlotContext& context, const Candidate& candidate,
                        std::vector<std::string>& risks) {
  for (const std::string& failed : list_failed_peers(context)) {
    const Member* successor = find_successor(context, context.topology.at(failed));
    if (successor == nullptr || successor->facts.shard) continue;
    risks.push_back(successor->name + " is taken for the promoted replica of " + failed +
                    ". Otherwise, keys of the slot remain only in that node's data files");
  }
  if (context.status.claimants.empty() && context.status.holders.empty()) {
    risks.emplace_back(
        "the slot starts empty. If a removed node has its keys, stop and add --from "
        "with that node's address");
  }
  if (!candidate.returns_slot) return;
  risks.push_back("server bug: if " + find_former_target(context, candidate)->name +
                  " restarts with its nodes.conf while " + candidate.owner +
                  " owns the slot, it can complete its old import and roll back the whole shard. "
                  "If the repair stops between the two migrations, migrate the slot back yourself");
}

// This bug needs a pause, which the model check does not have.
void add_undone_failover(const SlotContext& context, const Candidate& candidate,
                         std::vector<std::string>& risks) {
  const bool takes_slot = !context.status.claimants.contains(candidate.owner);
  const bool replicated = has_live_replica(context, candidate.owner);
  const bool bumps = std::ranges::any_of(
      candidate.plan, [](const oper::Step& step) { return is_cluster_command(step, "BUMPEPOCH"); });
  if (replicated && (bumps || (takes_slot && !has_rule(context, Rule::setslot_replicated_first)))) {
    risks.push_back("server bug: if " + candidate.owner +
                    " stalls and is failed over while a command to it is in flight, its epoch bump "
                    "can undo the failover and lose the writes that the replica acknowledged");
  }
}

// Adds the effects of a node that forgets that the slot is open.
void add_lost_open_states(const SlotContext& context, const Candidate& candidate,
                          std::vector<std::string>& risks) {
  const SlotStatus& status = context.status;
  const bool replicated = std::ranges::any_of(
      context.list_involved(), [&](const auto& node) { return has_live_replica(context, node); });
  if (status.claimants.empty() && status.released_early()) {
    risks.emplace_back(
        "server bug: a failover or power loss of the source undoes its release of the slot. "
        "Clients then miss the migrated keys and can create second copies");
  }
  std::string effects;
  if (!status.claimants.empty() && !status.claimants.contains(candidate.owner)) {
    effects = ". Clients then miss migrated keys and can create second copies";
  }
  if (!has_rule(context, Rule::foreign_keys_mark_importing) &&
      (!effects.empty() || !std::ranges::includes(status.claimants, status.holders))) {
    // The effect of a failover was observed on Valkey 9.1.0.
    const bool valkey = context.evidence.dialect.starts_with("valkey");
    effects += replicated && valkey ? ". A failover or restart" : ". A restart";
    effects += " deletes the keys of slots that a node neither owns nor imports";
  }
  if (effects.empty()) return;
  const bool by_failover = replicated && !has_rule(context, Rule::setslot_replicated_first);
  risks.push_back(std::string("server bug: a node forgets an open slot in ") +
                  (by_failover ? "a failover or " : "") +
                  "a power loss before its nodes.conf is synced" + effects);
}

}  // namespace

bool have_epochs_converged(const Topology& topology) {
  const auto is_healthy = [&](const std::string& name) {
    const auto member = topology.members.find(name);
    return member != topology.members.end() && member->second.replied &&
           member->second.flags.empty();
  };
  std::set<protocol::Epoch> epochs;
  for (const auto& [name, member] : topology.members) {
    if (!is_healthy(name)) continue;
    if (member.slots.any() && !epochs.insert(member.line.epoch).second) return false;
    for (const auto& [viewer, line] : member.seen_by) {
      if (!is_healthy(viewer) || member.unknown_to.contains(viewer) ||
          topology.at(viewer).unknown_to.contains(name))
        continue;
      if (line.replica != member.line.replica) return false;
      if (!line.replica && line.epoch < member.line.epoch) return false;
    }
  }
  return true;
}

std::optional<Obstacle> find_slot_obstacle(const SlotContext& context, const Diagnosis& diagnosis,
                                           const Finding& finding) {
  if (auto obstacle = find_unusable_node(context)) return obstacle;
  if (!context.evidence.live) return find_unread_keys(context, finding);
  if (context.evidence.other_databases && !context.evidence.supports_databases()) {
    return Obstacle{"there are keys outside database 0, which a plan for " +
                        context.evidence.dialect + " would not move",
                    "Run the command again with --dialect valkey-9."};
  }
  for (const Finding& other : diagnosis.findings) {
    if (other.kind == FindingKind::incompatible_versions &&
        std::ranges::count(other.slots, context.slot) > 0) {
      return Obstacle{"the target cannot load the source's keys", other.next_step};
    }
    if (other.migration) return Obstacle{"an atomic slot migration is active", kRepairInOrder};
    if (other.kind != FindingKind::hidden_keys) continue;
    return Obstacle{"the hidden keys of " + other.keys.begin()->first + " may be in the slot",
                    kRepairInOrder};
  }
  return std::nullopt;
}

std::string describe_pending_change(const SlotContext& context, const Diagnosis& diagnosis) {
  if (!context.evidence.live) return "";
  for (const Finding& finding : diagnosis.findings) {
    const std::string node = finding.status ? find_finalising_node(context, *finding.status) : "";
    if (!node.empty()) return node + " is about to take a released slot by itself";
  }
  for (const std::string& node : context.list_involved()) {
    const Member& member = context.topology.at(node);
    if (member.facts.paused || (member.facts.cluster_down && member.unserved == 0))
      return node + " has not resumed writes yet";
  }
  if (have_epochs_converged(context.topology)) return "";
  return "the nodes do not agree on roles and config epochs yet";
}

std::optional<Obstacle> find_plan_obstacle(const SlotContext& context, const Diagnosis& diagnosis,
                                           const Finding& finding, const Candidate& candidate) {
  for (const oper::MigrateKeys& move : list_moves(context, candidate)) {
    if (auto obstacle = find_migrate_obstacle(context, diagnosis, move)) return obstacle;
  }
  if (candidate.returns_slot) {
    const Member& source = context.topology.at(*context.status.claimants.begin());
    const Member& target = context.topology.at(candidate.owner);
    if (auto obstacle = find_replica_obstacle(context, target, source)) return obstacle;
  }
  const Member* demoted = find_demoted(context, finding, candidate);
  if (demoted == nullptr || !may_have_foreign_keys(context, *demoted)) return std::nullopt;
  return Obstacle{
      demoted->name +
          " can lose its last slot and become a replica, which deletes any keys that "
          "it has of other slots",
      context.evidence.live
          ? "First repair the slots that it imports or has orphaned keys of, as slotlab "
            "repair does, or migrate another slot to it."
          : kUseFrom};
}

bool needs_round_trip(const SlotContext& context, const Finding& finding,
                      const Candidate& candidate) {
  if (!find_former_target(context, candidate) || find_demoted(context, finding, candidate))
    return false;
  const Member& source = context.topology.at(*context.status.claimants.begin());
  const Member& target = context.topology.at(candidate.owner);
  SlotContext after = context;
  after.status = {.claimants = {target.name}, .holders = {target.name}};
  const Candidate back = make_migration(after, {}, source.name);
  return target.is_owner() && source.facts.version == target.facts.version &&
         source.facts.describe_write_errors().empty() && !find_former_target(after, back) &&
         !find_evicting_node(after, back);
}

std::string describe_discarded_data(const SlotContext& context, const Finding& finding,
                                    const Candidate& candidate) {
  if (classify_slot_repair(context.status) == RepairKind::update_views) return "";
  std::string text = describe_absent_data(context, finding, candidate);
  const Member* evicting = find_evicting_node(context, candidate);
  if (evicting == nullptr) return text;
  return text + (text.empty() ? "" : ". Also ") + "any keys that " + evicting->name +
         " evicts at maxmemory" + (evicting->line.replica ? " once it is promoted" : "") +
         ". To avoid that, raise the limit or set maxmemory-policy to noeviction";
}

std::vector<std::string> list_known_risks(const SlotContext& context, const Finding& finding,
                                          const Candidate& candidate) {
  std::vector<std::string> risks;
  if (classify_slot_repair(context.status) == RepairKind::close_slot &&
      may_have_stale_keys(context)) {
    risks.emplace_back(
        "keys that clients have deleted reappear if an orphaned copy exists. Until an orphaned key "
        "has moved, clients miss it and can create second copies");
  }
  if (context.status.claimants.empty() && context.status.may_have_duplicates) {
    risks.push_back("if a key exists twice, the copy on " + candidate.owner +
                    " wins and the other is saved. Without an owner, either may be the newer one");
  }
  if (const Member* demoted = find_demoted(context, finding, candidate)) {
    risks.push_back(demoted->name + " can lose its last slot and become a replica");
  }
  add_absent_masters(context, candidate, risks);
  add_undone_failover(context, candidate, risks);
  add_lost_open_states(context, candidate, risks);
  const std::vector<oper::MigrateKeys> moves = list_moves(context, candidate);
  const Member& target = context.topology.at(candidate.owner);
  for (const std::string& node : context.status.claimants) {
    const Member& source = context.topology.at(node);
    if (&source != &target) add_database_risk(context, source, risks);
  }
  if (moves.empty()) return risks;
  add_durability_risks(context, context.topology.at(moves.back().from.value), target, risks);
  return risks;
}

bool fix_can_delete(const SlotContext& context, protocol::Slot slot) {
  const SlotStatus& status = context.status;
  const auto count = [&](const std::string& node) {
    return context.topology.at(node).facts.keys.slots.at(slot).count;
  };
  for (const std::string& owner : status.claimants) {
    for (const std::string& other : context.list_involved()) {
      if (other == owner || !status.may_have_keys(owner) || !status.may_have_keys(other)) continue;
      const bool known = status.holders.contains(owner) && status.holders.contains(other);
      if (!known || count(other) >= count(owner)) return true;
    }
  }
  return false;
}

}  // namespace slotlab::repair
