#include "tools/analysis/fuzz/server/final_views.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "models/properties/violation_kinds.h"

namespace slotlab::fuzz::server {
namespace {

Cause make_forgotten_owner_cause(const Timeline::Node& node, const Timeline::Node& owner,
                                 protocol::Slot slot) {
  return {fmt::format("{} owns slot {}, but {} has forgotten or never met that node.", owner.name,
                      slot, node.name),
          "A forgotten node owns slots", kCampaignEntry};
}

}  // namespace

FinalViews::FinalViews(const Timeline& timeline, const cluster::Cluster& cluster)
    : timeline_(timeline), cluster_(cluster) {
  for (const Node& node : timeline.nodes()) {
    if (node.view && cluster.status(node.name) == sim::Status::up) running_.push_back(&node);
  }
}

std::optional<Cause> FinalViews::explain_departed_owner(protocol::Slot slot) const {
  for (const Change& change : std::views::reverse(timeline_.changes())) {
    if (change.kind != Kind::new_id || !contains_slot(change.slots, slot)) continue;
    return Cause{fmt::format("{} owned slot {}, and came back with a new ID. It is no longer a "
                             "member of the cluster.",
                             change.node, slot),
                 "A master comes back with a new ID", ""};
  }
  for (const Node* owner : running_) {
    if (!is_claimed(owner->view, slot)) continue;
    for (const Node* node : running_) {
      if (node->cluster == owner->cluster && !node->view->find_node(owner->view->myself().id)) {
        return make_forgotten_owner_cause(*node, *owner, slot);
      }
    }
  }
  return {};
}

const Timeline::Node* FinalViews::find_claimant(protocol::Slot slot) const {
  const Node* claimant = nullptr;
  for (const Node* node : running_) {
    // A node that knows no other one has left the cluster.
    if (!is_claimed(node->view, slot) || (node->view->nodes.size() == 1 && running_.size() > 1)) {
      continue;
    }
    if (claimant == nullptr || node->view->myself().epoch > claimant->view->myself().epoch) {
      claimant = node;
    }
  }
  return claimant;
}

std::optional<Cause> FinalViews::explain_slot(protocol::Slot slot) const {
  const Node* const claimant = find_claimant(slot);
  for (const Node* node : running_) {
    const protocol::NodeLine* const listed = node->view->find_owner(slot);
    if (listed != nullptr && listed->replica) return make_replica_owner_cause(*node, *listed);
    if (claimant == nullptr || node->cluster != claimant->cluster ||
        node->view->nodes.size() == 1) {
      continue;
    }
    const protocol::NodeLine* const line = node->view->find_node(claimant->view->myself().id);
    if (line == nullptr) return make_forgotten_owner_cause(*node, *claimant, slot);
    if (line == listed) continue;
    if (contains_slot(node->view->myself().importing, slot)) {
      return Cause{fmt::format("{} is still importing slot {}, so it ignores that {} claims it.",
                               node->name, slot, claimant->name),
                   "An unfinished migration leaves a node importing", kCampaignEntry};
    }
    if (const auto match = explain_stale_address(*node, *line)) return match;
  }
  return claimant == nullptr ? explain_missing_failover(slot) : std::nullopt;
}

Cause FinalViews::make_replica_owner_cause(const Node& node, const protocol::NodeLine& line) const {
  return {
      line.myself
          ? node.name + " has become a replica, but still lists slots under itself."
          : fmt::format("{0} has learned that {1} is a replica, but still lists slots under {1}.",
                        node.name, timeline_.find_name(line.id)),
      "A node lists a replica as the owner of slots", kCampaignEntry};
}

std::optional<Cause> FinalViews::explain_stale_address(const Node& node,
                                                       const protocol::NodeLine& line) const {
  const std::string name = timeline_.find_name(line.id);
  const auto peer = std::ranges::find(cluster_.endpoints(), name, &cluster::Endpoint::name);
  if (line.myself || peer == cluster_.endpoints().end() ||
      cluster_.status(name) != sim::Status::up ||
      (line.ip == peer->ip && line.port == peer->port)) {
    return {};
  }
  if (line.no_addr) {
    return Cause{fmt::format("Another node replied at the old address of {0}, so {1} dropped that "
                             "address. {1} has not learned the new one.",
                             name, node.name),
                 "A running node stays without an address", kCampaignEntry};
  }
  return Cause{fmt::format("{} has a new address, which {} has not learned.", name, node.name),
               "A node does not learn the new address of another", ""};
}

bool FinalViews::has_running_majority(const properties::LocalView& view) const {
  int balance = 0;
  for (const protocol::NodeLine& line : view.nodes) {
    if (line.slots.empty()) continue;
    balance += std::ranges::count(running_, timeline_.find_name(line.id), &Node::name) ? 1 : -1;
  }
  return balance > 0;
}

std::optional<Cause> FinalViews::explain_missing_failover(protocol::Slot slot) const {
  for (const Node* replica : running_) {
    const protocol::NodeLine* const owner = replica->view->find_owner(slot);
    if (owner == nullptr || owner->id != replica->view->myself().master_id) continue;
    const std::string master = timeline_.find_name(owner->id);
    if (std::ranges::count(running_, master, &Node::name) > 0) continue;
    const auto make = [&](const char* reason, const char* signature, const char* entry) {
      return Cause{
          fmt::format("{} is gone, and {} does not replace it: {}.", master, replica->name, reason),
          signature, entry};
    };
    if (owner->no_addr && !owner->fail) {
      return make("another ID replied at its address before it was flagged as failing",
                  "A master without an address is never flagged as failing", kCampaignEntry);
    }
    if (!owner->fail) {
      return make("no majority of the masters reports the failure",
                  "A failure is not confirmed by a majority", "");
    }
    if (!has_running_majority(*replica->view)) {
      return make("no majority of the masters is running to elect it",
                  "A failover lacks a majority", "");
    }
    if (replica->view->myself().no_failover) {
      return make("cluster-replica-no-failover is set", "A replica is not allowed to fail over",
                  "");
    }
    if (replica->sync != Change::Sync::done) {
      return make("it has not synced since its restart or its change of master",
                  "A replica that has not synced does not fail over", kCampaignEntry);
    }
    return make("it wins no election", "A replica wins no election", "");
  }
  return {};
}

std::optional<Cause> FinalViews::explain_rival_claim(protocol::Slot slot) const {
  const Node* const claimant = find_claimant(slot);
  for (const Node* node : running_) {
    const protocol::NodeLine* const listed = node->view->find_owner(slot);
    if (claimant == nullptr || listed == nullptr || node->cluster != claimant->cluster ||
        listed->id == claimant->view->myself().id ||
        listed->epoch < claimant->view->myself().epoch) {
      continue;
    }
    return Cause{fmt::format("{} lists slot {} under {} with config epoch {}. It therefore "
                             "ignores the claim of {}, which has epoch {}.",
                             node->name, slot, timeline_.find_name(listed->id), listed->epoch,
                             claimant->name, claimant->view->myself().epoch),
                 "A former owner outranks the owner in one view", ""};
  }
  return {};
}

std::optional<Cause> FinalViews::explain_topology_reply(
    const properties::Violation& violation) const {
  for (const Node* node : running_) {
    if (violation.nodes.at(0) != node->name) continue;
    if (violation.kind == properties::Violation::Kind::old_address) {
      return Cause{
          node->name + " restarted at a new address, and read the old one from nodes.conf.",
          "A node keeps announcing its old address", kCampaignEntry};
    }
    for (const protocol::NodeLine& line : node->view->nodes) {
      if (line.replica && !line.slots.empty()) return make_replica_owner_cause(*node, line);
    }
    for (const protocol::NodeLine& line : node->view->nodes) {
      for (const protocol::NodeLine& other : node->view->nodes) {
        if (&other == &line || !line.master || !other.master || line.slots.empty() ||
            line.shard_id.empty() || line.shard_id != other.shard_id) {
          continue;
        }
        return Cause{
            fmt::format("In the view of {}, the masters {} and {} have the same shard "
                        "ID. The reply has the slots of only one.",
                        node->name, timeline_.find_name(line.id), timeline_.find_name(other.id)),
            "CLUSTER SHARDS omits slots", kCampaignEntry};
      }
    }
  }
  return {};
}

std::optional<Cause> FinalViews::explain_failure_flag(
    const properties::Violation& violation) const {
  for (const Node* node : running_) {
    for (const protocol::NodeLine& line : node->view->nodes) {
      if (const auto match = explain_stale_address(*node, line)) return match;
      const std::string name = timeline_.find_name(line.id);
      if (!line.slots.empty() || line.fail ||
          violation.kind != properties::Violation::Kind::undetected_failure ||
          violation.nodes != std::vector{name, node->name}) {
        continue;
      }
      return Cause{fmt::format("{} missed the FAIL message about {}. Gossip omits a disconnected "
                               "node without slots, so it collects no failure reports.",
                               node->name, name),
                   "A dead replica stays fail?", kCampaignEntry};
    }
  }
  return {};
}

std::optional<Cause> FinalViews::explain_any_view() const {
  for (const Node* node : running_) {
    for (const protocol::NodeLine& line : node->view->nodes) {
      if (const auto match = explain_stale_address(*node, line)) return match;
      if (line.slots.empty()) continue;
      if (const auto match = explain_slot(line.slots.front().first)) return match;
    }
  }
  return {};
}

}  // namespace slotlab::fuzz::server
