// Conservative rules: each withholds or qualifies a plan if the evidence cannot exclude the risk.
#include "models/repair/hazards.h"

#include <algorithm>

namespace slotlab::repair {
namespace {

// Whether the node replies CLUSTERDOWN for a reason other than the one slot that is modelled.
bool is_cluster_down(const Evidence& evidence, const Diagnosis& diagnosis, const SlotStatus& status,
                     const std::string& node) {
  const auto unserved_in = [&](const auto& view) {
    return view.second.empty() ||
           diagnosis.health.retired.contains(node_id(diagnosis, view.second));
  };
  const auto view = status.views.find(node);
  if (view == status.views.end()) return true;
  const bool other_slots =
      diagnosis.health.slots.at(node_id(diagnosis, node)).unserved > (unserved_in(*view) ? 1u : 0u);
  if (evidence.live) {
    return evidence.cluster_down.contains(node_id(diagnosis, node)) &&
           (other_slots || !unserved_in(*view));
  }
  return other_slots ||
         (!evidence.cluster_down.empty() && std::ranges::none_of(status.views, unserved_in));
}

}  // namespace

std::string node_id(const Diagnosis& diagnosis, const std::string& name) {
  return diagnosis.cluster.scenario.node(name)->id->value;
}

bool withhold(Finding& finding, const std::string& reason, std::string next_step) {
  finding.no_plan_reason = "withheld: " + reason;
  finding.next_step = std::move(next_step);
  return true;
}

bool withhold_for_migrate(const Evidence& evidence, const Diagnosis& diagnosis,
                          const SlotStatus& status, const oper::Plan& plan, Finding& finding) {
  std::map<std::string, MemoryUse> memory = evidence.memory;
  for (const oper::Step& step : plan) {
    if (!step.move || !status.may_have_keys(step.to.value)) continue;
    const std::string& from = step.move->from.value;
    const std::string& to = step.move->to.value;
    for (const std::string& node : {from, to}) {
      if (!is_cluster_down(evidence, diagnosis, status, node)) continue;
      return withhold(
          finding,
          "MIGRATE fails while the cluster is down on " + diagnosis.cluster.addresses.at(node),
          "Repair the slots without an owner first, or set cluster-require-full-coverage to no. "
          "When the node reports cluster_state:ok, run slotlab diagnose --from HOST:PORT.");
    }
    const auto source = memory.find(node_id(diagnosis, from)),
               target = memory.find(node_id(diagnosis, to));
    if (target == memory.end() || target->second.evicts_above == 0) continue;
    // Key sizes are not read. Allow for all of the source's memory, and as much for buffers.
    auto& [used, limit] = target->second;
    if (source == memory.end() || used > limit || source->second.used > (limit - used) / 2) {
      return withhold(
          finding,
          diagnosis.cluster.addresses.at(to) +
              " evicts keys at maxmemory, and the slot's keys may not fit",
          "Raise its maxmemory, or set its maxmemory-policy to noeviction until the repair is "
          "complete (writes then fail at the limit). Then run slotlab diagnose again.");
    }
    used += 2 * source->second.used;
  }
  return false;
}

void check_demotion(const Evidence& evidence, Diagnosis& diagnosis, const std::string& node,
                    std::size_t slots_at_risk, const std::map<SlotStatus, SlotGroup>& statuses) {
  const auto slots = diagnosis.health.slots.find(node_id(diagnosis, node));
  if (slots == diagnosis.health.slots.end() || slots_at_risk < slots->second.owned) return;
  const bool other_keys =
      !evidence.live || evidence.uncounted.contains(node_id(diagnosis, node)) ||
      std::ranges::any_of(statuses, [&](const auto& each) {
        const SlotStatus& status = each.first;
        return !status.claimants.contains(node) &&
               (status.holders.contains(node) || status.importing.contains(node));
      });
  const std::string demotion =
      diagnosis.cluster.addresses.at(node) + " can lose its last slot and become a replica";
  for (Finding& finding : diagnosis.findings) {
    if (!finding.conditions.former_owners.contains(node)) continue;
    if (other_keys) {
      finding.plan.clear();
      finding.conditions = {};
      finding.verification = {};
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

bool may_have_stale_keys(const SlotStatus& status) {
  if (status.claimants.size() != 1)
    return status.holders.size() + status.possible_holders.size() > 1;
  const auto target = status.migrating.find(*status.claimants.begin());
  const auto orphaned = [&](const std::string& node) {
    return !status.claimants.contains(node) &&
           (target == status.migrating.end() || target->second != node);
  };
  return std::ranges::any_of(status.holders, orphaned) ||
         std::ranges::any_of(status.possible_holders, orphaned);
}

bool fix_can_delete(const KeysByNode& keys, const SlotStatus& status, protocol::Slot slot) {
  const auto count = [&](const std::string& node) { return keys.at(node).slots.at(slot).count; };
  std::set<std::string> holders = status.holders;
  holders.insert(status.possible_holders.begin(), status.possible_holders.end());
  for (const std::string& owner : status.claimants) {
    for (const std::string& other : holders) {
      if (other == owner || !status.may_have_keys(owner)) continue;
      const bool known = status.holders.contains(owner) && status.holders.contains(other);
      if (!known || count(other) >= count(owner)) return true;
    }
  }
  return false;
}

}  // namespace slotlab::repair
