#include "tools/analysis/diagnose/findings/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/printable.h"
#include "sim/base/quantities.h"

namespace slotlab::repair {
namespace {

// Adds a finding for an unfinished atomic migration. The target's keys in the migrating slots are
// copies, so they are removed from its facts; otherwise they would be reported as orphaned.
void add_atomic_migration(const MigrationJob& job, Diagnosis& out) {
  Topology& topology = out.topology;
  Finding finding{.kind = FindingKind::atomic_migration,
                  .slots = list_slots(make_slot_set(job.slots))};
  const auto add_node = [&](const std::string& id) -> std::string {
    const Member* member = topology.find_by_id(id);
    if (member == nullptr) return "an unknown node";
    finding.nodes.insert(member->name);
    return member->name;
  };
  const std::string source = add_node(job.source), target = add_node(job.target);
  finding.problem =
      printable(fmt::format("atomic slot migration from {} to {} is in state {}{}", source, target,
                            job.state, job.error.empty() ? "" : ": " + job.error));
  if (topology.members.contains(target)) {
    NodeFacts& facts = topology.members.at(target).facts;
    for (const protocol::Slot slot : finding.slots) facts.keys.slots.erase(slot);
    facts.uncounted = 0;  // keys that only INFO keyspace shows may be such copies too
  }
  out.findings.push_back(std::move(finding));
}

void add_hidden_keys(const Member& master, Diagnosis& out) {
  if (master.facts.uncounted < 0) {  // the slots' key counts exceed the total in INFO keyspace
    out.unhealthy.push_back(
        {Condition::replies, master.name, "the key counts of " + master.name + " do not add up"});
  }
  if (master.facts.uncounted <= 0) return;
  const auto count = static_cast<std::uint64_t>(master.facts.uncounted);
  out.findings.push_back(
      {.kind = FindingKind::hidden_keys,
       .nodes = {master.name},
       .problem = fmt::format("{} on {}: INFO keyspace exceeds the sum of the slots' key counts",
                              format_count(count, "orphaned key"), master.name),
       .keys = {{master.name, count}}});
}

// Whether clients can reach every key, assuming that a target whose view was not read is importing.
bool is_presumably_reachable(const Topology& topology, SlotStatus status) {
  for (const auto& [source, target] : status.migrating) {
    if (target.empty()) continue;  // no view lists it
    const Member& member = topology.at(target);
    if (!member.replied && !member.is_down()) status.importing.emplace(target, source);
  }
  return status.can_clients_reach_all_keys();
}

void add_slot_state(const SlotStatus& status, const SlotGroup& group, Diagnosis& out) {
  out.findings.push_back({.slots = group.slots,
                          .nodes = status.list_nodes(),
                          .problem = describe(status),
                          .keys = group.keys,
                          .status = status});
  if (status.claimants.empty()) return;  // Topology::unowned already has these slots
  SlotSet& effect =
      is_presumably_reachable(out.topology, status) ? out.impact.redirected : out.impact.misrouted;
  effect |= make_slot_set(group.slots);
}

}  // namespace

Status Diagnosis::status() const {
  for (const UnmetCondition& unmet : unhealthy) {
    if (get_spec(unmet.condition).status == Status::failed) return Status::failed;
  }
  const bool needs_repair = !std::ranges::all_of(findings, &Finding::self_healing);
  if (needs_repair || !impact.refusing.empty()) return Status::failed;
  const bool clean = findings.empty() && unhealthy.empty() && unknown.empty();
  return clean ? Status::passed : Status::inconclusive;
}

std::vector<std::string> Diagnosis::list_unknown() const {
  std::vector<std::string> all;
  for (const UnmetCondition& unmet : unhealthy) {
    if (get_spec(unmet.condition).status == Status::inconclusive) all.push_back(unmet.fact);
  }
  append_range(all, unknown);
  return all;
}

Diagnosis diagnose(const Evidence& evidence) {
  Diagnosis out;
  out.topology = merge_views(evidence);
  out.unhealthy = check_nodes(evidence, out.topology);
  out.unknown = evidence.unknown;
  for (const MigrationJob& job : evidence.jobs) add_atomic_migration(job, out);
  for (const auto& [name, member] : out.topology.members) {
    if (member.facts.cluster_down) out.impact.refusing.insert(name);
    if (member.is_down()) out.impact.owner_down |= member.slots;
    add_hidden_keys(member, out);
  }
  for (const auto& [status, group] : group_slots_by_status(out.topology))
    add_slot_state(status, group, out);
  std::ranges::stable_sort(out.findings, {}, &Finding::kind);
  // The findings cover only the views of masters, so check here for a replica's outdated view.
  const std::string stale = find_stale_view(out.topology);
  if (out.findings.empty() && !stale.empty()) {
    out.unhealthy.push_back({Condition::converged, stale,
                             "the slot map of " + stale + " differs from the owners' claims",
                             /*temporary=*/true});
  }
  return out;
}

}  // namespace slotlab::repair
