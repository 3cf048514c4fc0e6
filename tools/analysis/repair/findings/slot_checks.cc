// Findings about the state of slots and the location of keys.
#include <fmt/format.h>

#include <algorithm>

#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/analysis/repair/findings/checks.h"

namespace slotlab::repair {
namespace {

std::string suggest_repair(const Evidence& evidence) {
  return fmt::format(
      "Run slotlab repair {}, which shows its plan and asks before it changes anything.",
      evidence.live ? "with the same options" : "--from HOST:PORT");
}

std::string describe_slot_risk(const SlotStatus& status, bool counted, bool keys_are_hidden) {
  if (status.claimants.size() > 1)
    return "the keys on the claimant with the lower epoch, which deletes them when it loses the "
           "slot";
  if (status.claimants.empty() && status.holders.empty() && status.possible_holders.empty()) {
    if (keys_are_hidden) return "unknown: the slot's keys may be among the orphaned keys below";
    if (!counted)
      return "unknown: a removed master or its replica may have the keys, or they are "
             "already lost. Compare with the replicas or a backup";
    return "possibly lost already: a master deletes the keys of a slot that it loses, and no key "
           "was found. Compare with the replicas or a backup";
  }
  if (status.is_open())
    return "keys that are not on the final owner, if the slot is closed before they are migrated";
  if (status.claimants.empty())
    return "the slot's keys, if it is assigned to a node that does not have them";
  return std::ranges::includes(status.claimants, status.holders)
             ? "none found"
             : "clients cannot read the orphaned keys, and a restart can delete them";
}

class SlotCheck {
 public:
  SlotCheck(const Evidence& evidence, Diagnosis& out)
      : evidence_(evidence), topology_(out.topology), out_(out) {}

  void run() {
    if (topology_.unowned.all()) return report_no_slots();
    for (const ActiveMigration& migration : find_active_migrations(evidence_.jobs))
      report_migration(migration);
    const bool lists_jobs = !evidence_.live && !make_job_query(evidence_.dialect).empty();
    for (const auto& [name, member] : topology_.members) {
      if (member.line.replica || member.outside || member.is_down()) continue;
      if (lists_jobs && !member.facts.jobs_listed) out_.migrations_unknown_at.insert(name);
      if (!atomic_targets_.contains(name)) check_key_total(member);
    }
    check_epochs();
    for (const auto& [status, group] : group_slots_by_status(topology_))
      report_slots(status, group);
  }

 private:
  void report_no_slots() {
    out_.impact.unserved.set();
    out_.findings.push_back(
        {.kind = FindingKind::no_slots,
         .problem = "No master claims any slot",
         .data_at_risk = "any keys on these nodes",
         .next_step = "If these nodes belong to an existing cluster, diagnose one of its masters. "
                      "Otherwise the creation of the cluster did not finish: assign the slots with "
                      "CLUSTER ADDSLOTS."});
  }

  // A source that has forgotten the migration has restarted, and may have lost its keys. Its key
  // count does not rule that out, because clients can have written other keys since.
  std::string describe_only_copies(const MigrationJob& job,
                                   const std::vector<protocol::Slot>& slots, const Member& source,
                                   const Member& target) const {
    const auto is_export = [&](const MigrationJob& each) {
      return each.id == job.id && !each.imports;
    };
    if (!source.facts.jobs_listed || std::ranges::any_of(evidence_.jobs, is_export)) return "";
    const auto count_keys = [&](const Member& node) {
      std::uint64_t count = 0;
      for (const auto& [slot, keys] : node.facts.keys.slots) {
        if (std::ranges::binary_search(slots, slot)) count += keys.count;
      }
      return count;
    };
    const auto hidden =
        static_cast<std::uint64_t>(std::max<std::int64_t>(target.facts.uncounted, 0));
    const std::uint64_t copies = count_keys(target) + hidden;
    if (copies == 0) return "";
    std::string text = fmt::format("{} has received {}, which {} may have lost in a restart",
                                   target.name, format_count(copies, "key"), source.name);
    if (source.facts.keys.complete)
      text +=
          fmt::format("; it now has {} in these slots", format_count(count_keys(source), "key"));
    return text;
  }

  void report_migration(const ActiveMigration& migration) {
    const Member* source = topology_.find_by_id(migration.job.source);
    const Member* target = topology_.find_by_id(migration.job.target);
    if (source == nullptr || target == nullptr) {
      out_.unknown.push_back("atomic slot migration " + migration.job.id +
                             " involves a node that no view lists");
      return;
    }
    protocol::NodeLine migrated;
    migrated.slots = migration.job.slots;
    Finding finding{.kind = FindingKind::atomic_migration,
                    .slots = list_slots(make_slot_set(migrated)),
                    .nodes = {source->name, target->name},
                    .problem = fmt::format("atomic slot migration from {} to {} {}", source->name,
                                           target->name, printable(migration.description)),
                    .data_at_risk = "none: the source keeps the keys until the handover",
                    .next_step = migration.in_handover
                                     ? kWaitForGossip
                                     : "Wait while it makes progress. Otherwise cancel it with "
                                       "slotlab repair --from HOST:PORT.",
                    .self_healing = migration.in_handover,
                    .migration = migration};
    // SOURCE: docs/findings.md, findings 2 and 3.
    if (const Member* old = find_incompatible_node(topology_, *source, *target)) {
      finding.data_at_risk = fmt::format(
          "the keys of these slots: {} runs {} and can reject those of {}, although "
          "the migration succeeds",
          old->name, old->facts.version, source->facts.version);
      if (!migration.in_handover)
        finding.next_step = "Cancel it now with slotlab repair --from HOST:PORT.";
    }
    finding.loss = describe_only_copies(migration.job, finding.slots, *source, *target);
    if (!finding.loss.empty()) {
      finding.data_at_risk =
          fmt::format("any keys that only {} has: a cancellation deletes them", target->name);
      if (!migration.in_handover) {
        finding.next_step = fmt::format(
            "Save the data of {} with BGSAVE, and copy the file. Then "
            "cancel the migration.",
            target->name);
      }
    }
    // The target's keys are copies, not orphans.
    NodeKeys& keys = topology_.members.at(target->name).facts.keys;
    for (const protocol::Slot slot : finding.slots) keys.slots.erase(slot);
    atomic_targets_.insert(target->name);
    out_.findings.push_back(std::move(finding));
  }

  void check_key_total(const Member& master) {
    if (master.facts.uncounted < 0) {
      out_.unknown.push_back("the key counts of " + master.name + " do not add up");
      out_.blockers.push_back(out_.unknown.back());
      return;
    }
    const bool slotless = !evidence_.live && !master.is_owner() && master.line.importing.empty();
    const std::uint64_t count = slotless ? master.facts.count_keys().value_or(0)
                                         : static_cast<std::uint64_t>(master.facts.uncounted);
    if (count == 0) return;
    out_.findings.push_back(
        {.kind = FindingKind::hidden_keys,
         .nodes = {master.name},
         .problem =
             fmt::format("{} on {}: {}", format_count(count, "orphaned key"), master.name,
                         slotless ? "it owns no slot"
                                  : "INFO keyspace exceeds the sum of the slots' key counts"),
         .keys = {{master.name, count}},
         .data_at_risk = "clients cannot read these keys, and a restart can delete them",
         .next_step = fmt::format("Do not restart the node. If an atomic slot migration has just "
                                  "ended, wait for its cleanup. {}",
                                  suggest_repair(evidence_))});
  }

  void check_epochs() {
    // Other formats have no epochs.
    const auto has_epochs = [](const auto& view) { return view.second.has_all_columns(); };
    if (!std::ranges::all_of(topology_.views, has_epochs)) return;
    std::map<std::uint64_t, Names> by_epoch;
    for (const auto& [name, member] : topology_.members) {
      if (member.is_owner() && !member.is_down()) by_epoch[member.line.epoch].insert(name);
    }
    for (const auto& [epoch, names] : by_epoch) {
      if (names.size() < 2) continue;
      out_.findings.push_back(
          {.kind = FindingKind::epoch_collision,
           .nodes = names,
           .problem = fmt::format("{} have the same config epoch, {}", format_names(names), epoch),
           .data_at_risk = "none while no slot changes its owner",
           .next_step = kWaitForGossip,
           .self_healing = true});
    }
  }

  std::string suggest_next_step(const SlotStatus& status, const Names& involved) const {
    Names missing;
    for (const std::string& name : involved) {
      if (out_.missing.contains(name))
        missing.insert(name + (status.claimants.contains(name) ? " (the owner)" : ""));
    }
    if (evidence_.live || out_.missing.empty()) {
      return out_.blockers.empty()
                 ? suggest_repair(evidence_)
                 : fmt::format("Resolve this first: {}. Then run slotlab diagnose again.",
                               out_.blockers.front());
    }
    return fmt::format(
        "A plan needs the CLUSTER NODES output of every master{}. Add it, or run slotlab diagnose "
        "--from HOST:PORT.{}",
        missing.empty() ? "" : ", above all of " + format_names(missing),
        status.is_open() ? " Do not run redis-cli --cluster fix: it can delete keys." : "");
  }

  void report_slots(const SlotStatus& status, const SlotGroup& group) {
    const bool unowned = topology_.unowned[group.slots.front()];
    Finding finding{.slots = group.slots,
                    .nodes = status.claimants,
                    .problem = describe(status, !unowned),
                    .keys = group.keys,
                    .data_at_risk = describe_slot_risk(status, evidence_.live,
                                                       has_finding(out_, FindingKind::hidden_keys)),
                    .status = status};
    finding.nodes.insert(status.holders.begin(), status.holders.end());
    for (const auto* states : {&status.migrating, &status.importing}) {
      for (const auto& [name, peer] : *states) finding.nodes.insert({name, peer});
    }
    finding.nodes.erase("");
    finding.next_step = suggest_next_step(status, finding.nodes);
    for (const std::string& name : finding.nodes) {
      if (topology_.at(name).is_down()) finding.problem += "; " + name + " is down";
    }
    if (unowned && topology_.members.size() == 1 && !topology_.views.empty()) {
      const std::string alone = topology_.members.begin()->first + " knows no other node";
      finding.problem += "; " + alone;
      if (!evidence_.live) out_.blockers.insert(out_.blockers.begin(), alone);
      finding.next_step =
          "If the creation of the cluster did not finish or the other nodes were forgotten, check "
          "that their cluster bus ports are reachable, and send CLUSTER MEET with their addresses. "
          "Assign the slots to this node only if it is meant to be the only master.";
    }
    if (unowned && !evidence_.unreachable.empty()) {
      finding.problem +=
          "; the owner may be a node that was unreachable: " + format_names(evidence_.unreachable);
      finding.data_at_risk = "all keys of these slots, if they are assigned to another node";
      finding.next_step = "Restart the unreachable nodes. " + finding.next_step;
    }
    // A target whose view is missing is presumably importing the slot.
    SlotStatus presumed = status;
    for (const auto& [source, target] : status.migrating) {
      if (out_.missing.contains(target)) presumed.importing.emplace(target, source);
    }
    Impact& impact = out_.impact;
    SlotSet& effect = unowned                   ? impact.unserved
                      : presumed.is_reachable() ? impact.redirected
                                                : impact.misrouted;
    for (const protocol::Slot slot : group.slots) effect.set(slot);
    out_.findings.push_back(std::move(finding));
  }

  const Evidence& evidence_;
  Topology& topology_;
  Diagnosis& out_;
  Names atomic_targets_;
};

}  // namespace

void check_slots(const Evidence& evidence, Diagnosis& out) { SlotCheck(evidence, out).run(); }

}  // namespace slotlab::repair
