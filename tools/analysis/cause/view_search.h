// Searches the final views (CLUSTER NODES tables) of the nodes for the cause of a violation.
// This class chooses the nodes, and the match_* functions of wrong_views.h judge one view each.
#pragma once

#include "tools/analysis/cause/mechanisms/wrong_views.h"

namespace slotlab::cause {

class ViewSearch {
 public:
  using Node = History::Node;

  ViewSearch(const History& history, const properties::Violation& violation)
      : history_(history), violation_(violation), running_(history.list_running()) {}

  // Tests what the final view of `node` says about `peer` and `slot`, if `matcher` uses those. A
  // matcher takes a change, so it gets one that follows all others and leaves the view as it is.
  OptionalMatch test(Matcher matcher, const Node& node, const std::string& peer = {},
                     protocol::Slot slot = 0) const {
    Change end{.kind = Kind::final_view, .node = node.name, .peer = peer, .sync = node.sync};
    end.view_before = end.view_after = node.view;
    if (const Node* const other = history_.find_node(peer)) end.peer_view = other->view;
    return matcher(Candidate{end, history_.changes().size(), &history_, &violation_, Damage{slot}});
  }

  OptionalMatch test_if_running(Matcher matcher, const Node* node) const {
    return contains(running_, node) ? test(matcher, *node) : std::nullopt;
  }

  // Tests what each running node says about `owner`, which may be null.
  OptionalMatch test_all(Matcher matcher, const Node* owner, protocol::Slot slot) const {
    if (owner == nullptr) return {};
    for (const Node* node : running_) {
      if (auto match = test(matcher, *node, owner->name, slot)) return match;
    }
    return {};
  }

  // Finds a lasting flaw, such as an open import, that keeps a node from listing the real owner.
  OptionalMatch find_wrong_owner(protocol::Slot slot) const {
    const Node* const owner = find_final_claimant(history_, slot);
    if (owner == nullptr) return find_for_unowned_slot(slot);
    for (const Node* node : running_) {
      if (auto match = test(match_ownership_flaw, *node, owner->name, slot)) return match;
      const protocol::NodeLine* const listed = node->view->find_owner(slot);
      const bool agrees = listed != nullptr && name(*listed) == owner->name;
      // A run can have several clusters, and a node need only reach the members of its own.
      if (agrees || node->cluster != owner->cluster) continue;
      if (auto match = test(match_old_address, *node, owner->name, slot)) return match;
    }
    return {};
  }

  OptionalMatch find_forgotten_owner(protocol::Slot slot) const {
    for (const Node* owner : running_) {
      if (!is_claimed(owner->view, slot)) continue;
      if (auto match = test_all(match_forgotten_owner, owner, slot)) return match;
    }
    return {};
  }

  OptionalMatch find_any_wrong_entry() const {
    for (const Node* node : running_) {
      for (const protocol::NodeLine& line : node->view->nodes) {
        if (auto match = test(match_old_address, *node, name(line))) return match;
        if (line.slots.empty()) continue;
        if (auto match = find_wrong_owner(line.slots.front().first)) return match;
      }
    }
    return {};
  }

  // Looks only at the node of the violation, if that names one.
  OptionalMatch find_open_slot(protocol::Slot slot) const {
    for (const Node* node : running_) {
      if (!violation_.nodes.empty() && violation_.nodes[0] != node->name) continue;
      const protocol::NodeLine& myself = node->view->myself();
      for (const auto* slots : {&myself.importing, &myself.migrating}) {
        if (const auto* const open = find_by(*slots, &protocol::OpenSlot::slot, slot))
          return test(match_open_slot, *node, history_.find_name(open->id), slot);
      }
    }
    return {};
  }

  OptionalMatch find_wrong_fail_flag() const {
    for (const Node* node : running_) {
      for (const protocol::NodeLine& line : node->view->nodes) {
        if (auto match = test(match_old_address, *node, name(line))) return match;
        if (auto match = test(match_missing_fail_flag, *node, name(line))) return match;
      }
    }
    return {};
  }

 private:
  std::string name(const protocol::NodeLine& line) const { return history_.find_name(line.id); }

  OptionalMatch find_for_unowned_slot(protocol::Slot slot) const {
    for (const Node* node : running_) {
      if (auto match = test(match_ownership_flaw, *node, /*peer=*/"", slot)) return match;
    }
    for (const Node* replica : running_) {
      const auto* const line = replica->view->find_node(replica->view->myself().master_id);
      if (line == nullptr) continue;
      const Node* const master = history_.find_node(name(*line));
      if (contains(running_, master)) continue;
      // The replica may have missed its failed master's claim. Only the model is sure to show that.
      const bool has_claimed = history_.is_complete() && master && is_claimed(master->view, slot);
      if (has_claimed || contains_slot(line->slots, slot))
        return test(match_missing_failover, *replica, name(*line), slot);
    }
    return {};
  }

  const History& history_;
  const properties::Violation& violation_;
  const std::vector<const Node*> running_;
};

}  // namespace slotlab::cause
