// Conservative rules: each withholds or qualifies a plan if the evidence cannot exclude the risk.
#include "models/repair/hazards.h"

#include <algorithm>

namespace slotlab::cli {
namespace {

// Whether the node replies CLUSTERDOWN for a reason other than the one slot that is modelled.
bool is_down(const Evidence& evidence, const Diagnosis& diagnosis, const Fate& fate,
             const std::string& node) {
  const auto unserved_in = [&](const auto& view) {
    return view.second.empty() ||
           diagnosis.health.retired.contains(node_id(diagnosis, view.second));
  };
  const auto view = fate.says.find(node);
  if (view == fate.says.end()) return true;
  const bool other_slots =
      diagnosis.health.slots.at(node_id(diagnosis, node)).unserved > (unserved_in(*view) ? 1u : 0u);
  if (evidence.live) {
    return evidence.refusing.contains(node_id(diagnosis, node)) &&
           (other_slots || !unserved_in(*view));
  }
  return other_slots ||
         (!evidence.refusing.empty() && std::ranges::none_of(fate.says, unserved_in));
}

}  // namespace

std::string node_id(const Diagnosis& diagnosis, const std::string& name) {
  return diagnosis.cluster.scenario.node(name)->id->value;
}

bool withhold(Finding& finding, const std::string& reason, std::string next_step) {
  finding.no_plan = "withheld: " + reason;
  finding.next_step = std::move(next_step);
  return true;
}

bool withhold_for_migrate(const Evidence& evidence, const Diagnosis& diagnosis, const Fate& fate,
                          const std::vector<Act>& acts, Finding& finding) {
  std::map<std::string, MemoryUse> memory = evidence.memory;
  for (const Act& act : acts) {
    if (act.move_to.empty() || !fate.may_have_keys(act.to)) continue;
    for (const std::string& node : {act.to, act.move_to}) {
      if (!is_down(evidence, diagnosis, fate, node)) continue;
      return withhold(
          finding,
          "MIGRATE fails while the cluster is down on " + diagnosis.cluster.addresses.at(node),
          "Repair the slots without an owner first, or set cluster-require-full-coverage to no. "
          "When the node reports cluster_state:ok, run slotlab diagnose --from HOST:PORT.");
    }
    const auto source = memory.find(node_id(diagnosis, act.to)),
               target = memory.find(node_id(diagnosis, act.move_to));
    if (target == memory.end() || target->second.evicts_above == 0) continue;
    // Key sizes are not read. Allow for all of the source's memory, and as much for buffers.
    auto& [used, limit] = target->second;
    if (source == memory.end() || used > limit || source->second.used > (limit - used) / 2) {
      return withhold(
          finding,
          diagnosis.cluster.addresses.at(act.move_to) +
              " evicts keys at maxmemory, and the slot's keys may not fit",
          "Raise its maxmemory, or set its maxmemory-policy to noeviction until the repair is "
          "complete (writes then fail at the limit). Then run slotlab diagnose again.");
    }
    used += 2 * source->second.used;
  }
  return false;
}

void check_demotion(const Evidence& evidence, Diagnosis& diagnosis, const std::string& node,
                    std::size_t leaving, const std::map<Fate, Slots>& fates) {
  const auto slots = diagnosis.health.slots.find(node_id(diagnosis, node));
  if (slots == diagnosis.health.slots.end() || leaving < slots->second.owned) return;
  const bool other_keys = !evidence.live || evidence.uncounted.contains(node_id(diagnosis, node)) ||
                          std::ranges::any_of(fates, [&](const auto& each) {
                            const Fate& fate = each.first;
                            return !fate.claims.contains(node) &&
                                   (fate.holds.contains(node) || fate.importing.contains(node));
                          });
  const std::string demotion =
      diagnosis.cluster.addresses.at(node) + " can lose its last slot and become a replica";
  for (Finding& finding : diagnosis.findings) {
    if (!finding.plan.former_owners.contains(node)) continue;
    if (other_keys) {
      finding.plan = {};
      finding.trial = {};
      finding.data_loss = "unknown";
      withhold(finding, demotion + ", which deletes any keys that it has of other slots",
               evidence.live ? "First repair the slots that it imports or has orphaned keys of, "
                               "or migrate another slot to it. Then run slotlab diagnose again."
                             : kUseFrom);
    } else {
      finding.data_loss += "; " + demotion;
      finding.next_step =
          "A node that has become a replica replies \"ERR Please use SETSLOT only with masters\" "
          "(or \"primaries\"). That does no damage: stop and run slotlab diagnose again.";
    }
  }
}

bool may_have_stale_keys(const Fate& fate) {
  if (fate.claims.size() != 1) return fate.holds.size() + fate.may_hold.size() > 1;
  const auto target = fate.migrating.find(*fate.claims.begin());
  const auto orphaned = [&](const std::string& node) {
    return !fate.claims.contains(node) &&
           (target == fate.migrating.end() || target->second != node);
  };
  return std::ranges::any_of(fate.holds, orphaned) || std::ranges::any_of(fate.may_hold, orphaned);
}

bool fix_can_delete(const KeysByNode& keys, const Fate& fate, protocol::Slot slot) {
  const auto count = [&](const std::string& node) { return keys.at(node).slots.at(slot).count; };
  std::set<std::string> holders = fate.holds;
  holders.insert(fate.may_hold.begin(), fate.may_hold.end());
  for (const std::string& owner : fate.claims) {
    for (const std::string& other : holders) {
      if (other == owner || !fate.may_have_keys(owner)) continue;
      const bool known = fate.holds.contains(owner) && fate.holds.contains(other);
      if (!known || count(other) >= count(owner)) return true;
    }
  }
  return false;
}

}  // namespace slotlab::cli
