#include "tools/analysis/check/mechanism.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "tools/analysis/check/event_clause.h"

namespace slotlab {
namespace {

using Clauses = std::vector<std::string>;

class MechanismFinder {
 public:
  explicit MechanismFinder(const RunHistory& history)
      : history_(history), slot_(history.slot()), end_(history.outcome_position()) {}

  Clauses find(const sim::Property& property) const {
    using Kind = properties::Damage::Kind;
    const std::optional<Kind> damage = history_.run().damage;
    const properties::PropertyInfo* const info = properties::find_property(property.name);
    const bool is_about_data = info != nullptr && info->scope == properties::Scope::data;
    Clauses clauses;
    if (damage == Kind::undone_failover || (!damage && property.name == "one-owner")) {
      clauses = describe_tied_epochs();
    } else if (damage == Kind::data || damage == Kind::documented_data ||
               (!damage && is_about_data)) {
      clauses = describe_key();
    } else if (!history_.has_owner(end_, slot_)) {
      clauses = describe_unowned_slot();
    } else if (info != nullptr && info->scope == properties::Scope::history) {
      clauses = describe_redirections();
    } else {
      clauses = describe_disagreement();
    }
    for (std::size_t op = 0; clauses.empty() && op < history_.event(end_).operators.size(); ++op) {
      const RunHistory::OperatorState& state = history_.event(end_).operators[op];
      if (state.error.empty()) continue;
      clauses.push_back(
          fmt::format("{} is refused: {}", history_.format_step(op, state.next_step), state.error));
    }
    return clauses;
  }

 private:
  const RunHistory::NodeState& at(std::size_t position, std::size_t node) const {
    return history_.state(position, node);
  }

  std::size_t to_node(protocol::NodeId id) const {
    return sim::index(history_.target().roles->directory[id].actor);
  }

  // Returns the last position in [1, end] at which `test` is true, or 0.
  template <class Test>
  static std::size_t find_last(std::size_t end, const Test& test) {
    while (end > 0 && !test(end)) --end;
    return end;
  }

  // Returns the position and the node of the last promotion in place of `master`.
  std::pair<std::size_t, std::size_t> find_successor(std::size_t master) const {
    for (std::size_t position = history_.size(); position > 0; --position) {
      for (std::size_t node = 0; node < history_.node_count(); ++node) {
        if (history_.find_replaced_master(position, node) == master) return {position, node};
      }
    }
    return {0, 0};
  }

  std::size_t find_new_epoch(std::size_t end, std::size_t node) const {
    return find_last(end, [&](std::size_t p) {
      return at(p, node).self().config_epoch > at(p - 1, node).self().config_epoch;
    });
  }

  bool is_restart(std::size_t position) const {
    const sim::ActionKind kind = history_.event(position).action.kind();
    return kind == sim::ActionKind::fault || kind == sim::ActionKind::recovery;
  }

  // For example "B, whose config epoch 4 beats its 3".
  // SOURCE: Redis 7.0.15, clusterUpdateSlotsConfigWith in src/cluster.c.
  std::string describe_winner(std::size_t position, std::size_t node) const {
    const node::DurableState& config = at(position, node).config;
    const auto winner = config.nodes.find(config.owner[slot_]);
    const protocol::Epoch own = at(position - 1, node).self().config_epoch;
    const std::string name = history_.name(config.owner[slot_]);
    if (winner == config.nodes.end() || winner->second.config_epoch <= own) return name;
    const std::size_t bump = find_new_epoch(position, to_node(winner->first));
    const bool is_from_collision =
        bump > 0 && history_.resolves_collision(bump, to_node(winner->first));
    return fmt::format("{}, whose config epoch {}{} beats its {}", name,
                       winner->second.config_epoch, is_from_collision ? ", from a collision," : "",
                       own);
  }

  std::string describe_release(std::size_t position, std::size_t node) const {
    const std::string &name = history_.name(node), slot = history_.slot_name();
    const protocol::NodeId owner = at(position, node).config.owner[slot_];
    if (is_restart(position)) {
      return fmt::format("{} loses its claim to {}, which it has not synced to disk", name, slot);
    }
    const bool is_command = history_.find_operator(position).has_value();
    const std::string step = is_command ? " in " + history_.format_step(position) : "";
    if (owner == protocol::kNoNode) return fmt::format("{} drops {}{}", name, slot, step);
    std::string text =
        is_command ? fmt::format("{} gives {} to {}{}", name, slot, history_.name(owner), step)
                   : fmt::format("{} yields {} to {}", name, slot, describe_winner(position, node));
    const std::size_t heir = to_node(owner);
    if (at(0, heir).claims(slot_) ||
        find_last(end_, [&](std::size_t p) { return at(p, heir).claims(slot_); }) > 0) {
      return text;
    }
    text += fmt::format(", but {} has not taken it", history_.name(heir));
    const std::size_t abort = find_last(end_, [&](std::size_t p) {
      return history_.find_operator(p) && at(p - 1, heir).is_open(slot_) &&
             !at(p, heir).is_open(slot_);
    });
    if (abort > 0) text += fmt::format("; {} has aborted the import", history_.format_step(abort));
    if (const auto [promotion, successor] = find_successor(heir); promotion > 0) {
      text += fmt::format("; {0} {1}, and {2} inherits only what {0} owned", history_.name(heir),
                          at(promotion, heir).is_live() ? "is replaced" : "is down",
                          history_.name(successor));
    }
    return text;
  }

  // Returns "" if a replica of the crashed `node` has taken over the slot.
  std::string describe_missed_failover(std::size_t node) const {
    const auto [promotion, successor] = find_successor(node);
    const std::string &name = history_.name(node), slot = history_.slot_name();
    if (promotion == 0) return fmt::format("{} owns {}, and no replica replaces it", name, slot);
    if (at(promotion, successor).claims(slot_)) {
      return promotion <= end_ ? ""
                               : fmt::format("{} has no master until {} is promoted", slot,
                                             history_.name(successor));
    }
    return fmt::format("{} has not heard that {} owns {}, and is promoted without it",
                       history_.name(successor), name, slot);
  }

  static Clauses take_last(const std::map<std::size_t, std::string>& by_position) {
    Clauses clauses;
    for (const auto& [position, text] : by_position) {
      if (!text.empty()) clauses.push_back(text);
    }
    if (clauses.size() > 2) clauses.erase(clauses.begin(), clauses.end() - 2);
    return clauses;
  }

  // Says how the last claims to the slot ended.
  Clauses describe_unowned_slot() const {
    std::map<std::size_t, std::string> endings;
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const auto owns = [&](std::size_t p) {
        return at(p, node).claims(slot_) && at(p, node).status != sim::Status::permanently_down;
      };
      const std::size_t p = find_last(end_, [&](std::size_t q) { return owns(q - 1) && !owns(q); });
      if (p == 0) continue;
      endings[p] = at(p, node).status == sim::Status::permanently_down
                       ? describe_missed_failover(node)
                       : describe_release(p, node);
    }
    return take_last(endings);
  }

  std::string describe_deletion(std::size_t position, std::size_t node) const {
    const RunHistory::NodeState& state = at(position, node);
    const std::string &name = history_.name(node), &key = history_.key();
    const std::string slot = history_.slot_name();
    if (state.status == sim::Status::permanently_down) {
      const auto [promotion, successor] = find_successor(node);
      if (promotion == 0) return fmt::format("{} is gone with the key", name);
      return at(promotion, successor).keys[slot_].contains(key)
                 ? ""
                 : fmt::format("{} is promoted before it has the key from {}",
                               history_.name(successor), name);
    }
    if (is_restart(position)) {
      return state.is_live() && !state.claims(slot_) && !state.is_open(slot_)
                 ? fmt::format(
                       "{} deletes the key at startup, because its nodes.conf shows it "
                       "neither owning nor importing {}",
                       name, slot)
                 : fmt::format("{} loses the key in the crash", name);
    }
    if (!state.is_master()) {
      return fmt::format("{}, now a replica of {}, discards its copy", name,
                         history_.name(state.self().master));
    }
    if (at(position - 1, node).claims(slot_) && !state.claims(slot_)) {
      return fmt::format("{} deletes the key when it loses {} to {}", name, slot,
                         describe_winner(position, node));
    }
    if (history_.find_operator(position)) {
      return fmt::format("{} deletes the key on {}", history_.format_step(position), name);
    }
    if (state.config.migrating_to[slot_] != protocol::kNoNode) {
      return fmt::format("MIGRATE removes the key from {}", name);
    }
    const RunHistory::Event& event = history_.event(position);
    const bool is_delivery = event.action.kind() == sim::ActionKind::deliver;
    return name + " deletes the key" +
           (is_delivery ? " on a message from " + event.label.from : "");
  }

  // Says where the key is, or else how the masters lost their copies.
  Clauses describe_key() const {
    const std::string& key = history_.key();
    const bool is_wrong_reply =
        history_.target().roles->clients != sim::kNoActor && history_.run().first_violation > 0;
    const std::size_t end = is_wrong_reply ? history_.run().first_violation : end_;
    std::vector<std::string> holders, owners;
    std::map<std::size_t, std::string> endings;
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const auto has_key = [&](std::size_t p) {
        return at(p, node).keys[slot_].contains(key) &&
               at(p, node).status != sim::Status::permanently_down;
      };
      const RunHistory::NodeState& state = at(end, node);
      if (has_key(end) && state.is_master()) holders.push_back(history_.name(node));
      if (state.is_live() && state.claims(slot_)) owners.push_back(history_.name(node));
      const std::size_t p =
          find_last(end, [&](std::size_t q) { return has_key(q - 1) && !has_key(q); });
      const bool was_master = find_last(p, [&](std::size_t q) {
                                return has_key(q - 1) && at(q - 1, node).is_master();
                              }) > 0;
      if (was_master) endings[p] = describe_deletion(p, node);
    }
    if (owners.size() > 1 && holders == owners) {
      return {fmt::format("{} both claim {} and serve the key", join_with_and(owners),
                          history_.slot_name())};
    }
    if (holders.empty() || owners.empty() || holders == owners) return take_last(endings);
    return {fmt::format("{} is on {} while {} {} {}", key, join_with_and(holders),
                        join_with_and(owners), owners.size() == 1 ? "owns" : "claim",
                        history_.slot_name())};
  }

  // SOURCE: Redis 7.0.15, clusterBumpConfigEpochWithoutConsensus in src/cluster.c.
  Clauses describe_tied_epochs() const {
    for (std::size_t master = 0; master < history_.node_count(); ++master) {
      const auto [promotion, successor] = find_successor(master);
      const std::size_t bump = find_last(history_.size(), [&](std::size_t p) {
        return at(p, master).self().config_epoch > at(p - 1, master).self().config_epoch &&
               !history_.resolves_collision(p, master) && !history_.find_replaced_master(p, master);
      });
      if (promotion == 0 || bump == 0) continue;
      const std::string& name = history_.name(master);
      Clauses clauses = {fmt::format(
          "{} takes config epoch {}{} without a vote, {} {} is elected in its place with epoch {}",
          name, at(bump, master).self().config_epoch,
          history_.find_operator(bump) ? " in " + history_.format_step(bump) : "",
          bump < promotion ? "just before" : "unaware that", history_.name(successor),
          at(promotion, successor).self().config_epoch)};
      if (find_last(history_.size(),
                    [&](auto p) { return history_.resolves_collision(p, master); }) > bump) {
        clauses.push_back(name + " wins the collision because its node ID is smaller");
      }
      return clauses;
    }
    return {};
  }

  Clauses describe_disagreement() const {
    std::optional<std::size_t> owner;
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const RunHistory::NodeState& state = at(end_, node);
      if (!state.is_live() || !state.claims(slot_)) continue;
      if (!owner || state.self().config_epoch > at(end_, *owner).self().config_epoch) owner = node;
    }
    for (std::size_t node = 0; owner && node < history_.node_count(); ++node) {
      const node::DurableState& config = at(end_, node).config;
      if (!at(end_, node).is_live() || config.owner[slot_] == at(end_, *owner).config.me) continue;
      const std::string& name = history_.name(node);
      if (config.importing_from[slot_] != protocol::kNoNode) {
        return {fmt::format("{} is still importing {}, so it ignores the claim of {}", name,
                            history_.slot_name(), history_.name(*owner))};
      }
      const auto assumed = config.nodes.find(config.owner[slot_]);
      const protocol::Epoch epoch = at(end_, *owner).self().config_epoch;
      if (assumed != config.nodes.end() && assumed->second.config_epoch >= epoch) {
        return {
            fmt::format("{} ignores the claim of {}, whose config epoch {} does not beat {}'s {}",
                        name, history_.name(*owner), epoch, history_.name(assumed->first),
                        assumed->second.config_epoch)};
      }
    }
    return {};
  }

  // SOURCE: Redis 7.0.15, getNodeByQuery in src/cluster.c.
  Clauses describe_redirections() const {
    Clauses clauses;
    for (std::size_t position = history_.run().first_violation; position > 0; --position) {
      const RunHistory::Event& event = history_.event(position);
      for (const TimelineEvent::Reply& reply : event.replies) {
        const std::string clause =
            fmt::format("{} replies {}", event.label.to, reply.text.substr(1));
        const bool redirects = reply.text.starts_with("-ASK") || reply.text.starts_with("-MOVED");
        if (redirects && clauses.size() < 2 && std::ranges::count(clauses, clause) == 0) {
          clauses.insert(clauses.begin(), clause);
        }
      }
    }
    return clauses;
  }

  const RunHistory& history_;
  const protocol::SlotClass slot_;
  const std::size_t end_;
};

}  // namespace

std::vector<std::string> describe_mechanism(const RunHistory& history,
                                            const sim::Property& property) {
  if (history.target().roles->slots.count() == 0) return {};
  return MechanismFinder(history).find(property);
}

}  // namespace slotlab
