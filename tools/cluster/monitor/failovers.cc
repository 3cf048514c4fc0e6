#include "tools/cluster/monitor/failovers.h"

#include "models/protocol/slot_ranges.h"

namespace slotlab::cluster {

bool Failovers::is_stale(const std::string& node) const {
  return replaced_.contains(node) && replaced_.at(node).is_stale;
}

bool Failovers::has_replaced(const std::string& successor, const std::string& old_master) const {
  return replaced_.contains(old_master) && replaced_.at(old_master).successor == successor;
}

void Failovers::record_fault(const std::string& node) {
  nodes_with_faults_.insert(node);
  if (is_stale(node)) replaced_.at(node).was_unreachable = true;
}

void Failovers::record_request(const std::string& replica, bool is_forced) {
  const bool was_forced = requests_[replica].is_forced;
  // A paused node may not have executed an earlier forced failover yet, so that one still counts.
  const bool is_pending = was_forced && cluster_.status(replica) != sim::Status::up;
  requests_[replica] = {.is_forced = is_forced || is_pending, .was_previous_forced = was_forced};
}

void Failovers::record_refused_request(const std::string& replica) {
  requests_[replica].is_forced = requests_[replica].was_previous_forced;
}

// The successor has replaced each node that, as last observed, claims one of its slots.
std::vector<LossFacts> Failovers::record_promotion(const std::string& successor) {
  const protocol::SlotRanges& slots = observer_.node(successor).view->myself().slots;
  std::vector<LossFacts> losses;
  for (const auto& [name, node] : observer_.nodes()) {
    if (name == successor || !node.view || is_stale(name)) continue;
    const protocol::SlotRanges taken = intersect_ranges(node.view->myself().slots, slots);
    // The replica of another master has inherited the slots from that one.
    const auto* line = node.view->find_node(observer_.node(successor).view->myself().id);
    const auto* own = line ? node.view->find_node(line->master_id) : nullptr;
    if (own && own->master && !own->myself && subtract_ranges(own->slots, slots).empty()) continue;
    if (taken.empty()) continue;
    Failover failover{name, successor, /*follows_fault=*/nodes_with_faults_.contains(name)};
    const bool has_rival = is_rival(name, successor);
    if (has_rival && node.view->myself().epoch > observer_.node(successor).view->myself().epoch)
      std::swap(failover.master, failover.successor);
    if (const auto loss = add_failover(failover, taken.front().first, has_rival))
      losses.push_back(*loss);
  }
  requests_[successor].is_forced = false;  // the request has been carried out
  return losses;
}

// Two replicas of a failed master can each win an election without hearing of the other. The later
// election then replaces the winner of the earlier one too, whichever has ended first.
bool Failovers::is_rival(const std::string& master, const std::string& promoted) const {
  const protocol::NodeLine& other = observer_.node(master).view->myself();
  const properties::LocalView& view = *observer_.node(promoted).view;
  const protocol::NodeLine* const seen = view.find_node(other.id);
  const bool is_in_shard = seen && seen->replica && other.slots == view.myself().slots;
  return is_in_shard && other.epoch != view.myself().epoch &&
         std::ranges::any_of(replaced_ | std::views::values, [&](const ReplacedMaster& old) {
           return old.was_unreachable && (old.successor == master || old.successor == promoted);
         });
}

// Returns why the failover may lose earlier writes, or nullopt if it must not lose any.
std::optional<LossFacts> Failovers::add_failover(const Failover& failover, protocol::Slot slot,
                                                 bool are_rivals) {
  const properties::LocalView& master_view = *observer_.node(failover.master).view;
  const properties::LocalView& successor_view = *observer_.node(failover.successor).view;
  const std::string& master_id = master_view.myself().id;
  const protocol::NodeLine* master_line = successor_view.find_node(master_id);
  const protocol::NodeLine* successor_line = master_view.find_node(successor_view.myself().id);
  const bool was_forced = requests_[failover.successor].is_forced;
  const bool has_failed = are_rivals || cluster_.status(failover.master) != sim::Status::up ||
                          (master_line && master_line->fail);
  log_.push_back(failover);
  replaced_[failover.master] = {
      .successor = failover.successor,
      .slot = slot,
      .was_forced = was_forced,
      .was_master_of_successor = successor_line && successor_line->master_id == master_id,
      .was_unreachable = has_failed || cluster_.is_partitioned(failover.master)};
  if (has_failed || was_forced) return describe_loss(failover.master, has_failed);
  return std::nullopt;  // In a plain CLUSTER FAILOVER, the successor first catches up.
}

LossFacts Failovers::describe_loss(const std::string& old_master, bool is_due_to_fault) const {
  return {.holder = old_master,
          .successor = replaced_.at(old_master).successor,
          .holder_was_master = true,
          .holder_failed = is_due_to_fault,
          .failover_was_forced = replaced_.at(old_master).was_forced,
          .was_unreplicated = true};
}

std::optional<LossFacts> Failovers::explain_lost_write(const std::string& node,
                                                       KnownKey key) const {
  const ReplacedMaster* const master = find_or_null(replaced_, node);
  if (!master) return std::nullopt;
  // The reply of a stale master may arrive after that master has given up the slot.
  const bool is_late_reply = !observer_.node(node).owns_or_imports(key);
  if (master->is_stale || is_late_reply) return describe_loss(node, master->was_unreachable);
  return std::nullopt;
}

void Failovers::update_staleness(const std::string& stale_master) {
  ReplacedMaster& master = replaced_.at(stale_master);
  master.is_stale = observer_.node(stale_master).view->claims(master.slot);
}

// A1 has replaced its master A, which is still stale. If A1 now becomes a replica again and sees
// the slot back at A, then A has undone the failover.
void Failovers::record_demotion(const std::string& demoted) {
  const std::optional<properties::LocalView>& view = observer_.node(demoted).view;
  for (const auto& [name, node] : observer_.nodes()) {
    if (!view || !is_stale(name) || !has_replaced(demoted, name)) continue;
    const protocol::NodeLine* const owner = view->find_owner(replaced_.at(name).slot);
    if (owner == nullptr || owner->id != node.view->myself().id) continue;
    // Losing the slot to a node that was not its own master is an ordinary conflict of claims.
    if (replaced_.at(name).was_master_of_successor && !first_undone_)
      first_undone_ =
          Violation{.property = properties::kNoUndoneFailover, .nodes = {name, demoted}};
    forget_replacement(name);
  }
}

}  // namespace slotlab::cluster
