#include "tools/analysis/check/mechanism.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>

#include "models/properties/names.h"
#include "tools/analysis/check/claim_text.h"
#include "tools/analysis/check/event_clause.h"
#include "tools/analysis/check/headline.h"
#include "tools/analysis/check/key_mechanism.h"
#include "tools/analysis/check/redirection_text.h"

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
    const auto is_about = [&](const char* name) {
      return !damage && properties::has_row(property, name);
    };
    Clauses clauses;
    if (damage == Kind::undone_failover) {
      clauses = describe_undone_failover();
    } else if (is_about(properties::kOneOwner)) {
      clauses = describe_tied_epochs();
    } else if (is_about(properties::kNoOrphanedKeys)) {
      clauses = describe_orphaned_key(history_);
    } else if (damage == Kind::data || damage == Kind::documented_data ||
               (!damage && is_about_data)) {
      clauses = describe_key_loss(history_);
    } else if (is_hang(history_.run(), property)) {
      clauses = describe_blocked_nodes();
    } else if (is_about(properties::kNoOpenSlots) ||
               is_about(properties::kMigrationPeersAreMasters)) {
      clauses = describe_open_slot();
    } else if (!history_.has_owner(end_, slot_)) {
      clauses = describe_unowned_slot();
    } else if (info != nullptr && info->scope == properties::Scope::history) {
      clauses = describe_redirections(history_);
    } else {
      clauses = describe_disagreement();
    }
    return clauses.empty() ? describe_refusal() : clauses;
  }

 private:
  const RunHistory::NodeState& at(std::size_t position, std::size_t node) const {
    return history_.state(position, node);
  }

  template <class Test>
  static std::size_t find_last(std::size_t end, const Test& test) {
    return RunHistory::find_last(end, test);
  }

  bool has_claimed(std::size_t end, std::size_t node) const {
    return at(0, node).claims(slot_) ||
           find_last(end, [&](std::size_t p) { return at(p, node).claims(slot_); }) > 0;
  }

  Clauses describe_refusal() const {
    for (std::size_t op = 0; op < history_.event(end_).operators.size(); ++op) {
      const std::string& error = history_.event(end_).operators[op].error;
      const std::size_t p =
          find_last(end_, [&](std::size_t q) { return history_.find_operator(q) == op; });
      if (error.empty() || p == 0) continue;
      return {fmt::format("the procedure stops because {} on {} fails: {}",
                          history_.command_name(p), history_.event(p).label.to, error)};
    }
    return {};
  }

  // Says why `heir` has no claim although another node has assigned the slot to it.
  std::string describe_missing_claim(std::size_t position, std::size_t heir) const {
    const std::string& name = history_.name(heir);
    std::string text = fmt::format(
        ", but {} {}", name,
        at(position, heir).is_live() ? "has not taken it" : "is down and has not taken it");
    const std::size_t abort = find_last(end_, [&](std::size_t p) {
      return history_.find_operator(p) && at(p - 1, heir).is_open(slot_) &&
             !at(p, heir).is_open(slot_);
    });
    if (abort > 0) {
      text += fmt::format("; {} ({}) has aborted the import", history_.command_name(abort),
                          history_.format_step(abort));
    }
    const auto [promotion, successor] = history_.find_successor(history_.size(), heir);
    if (promotion > 0) {
      return text + fmt::format("; {0} {1}, and {2} inherits only what {0} owned", name,
                                at(promotion, heir).is_live() ? "is replaced" : "crashes",
                                history_.name(successor));
    }
    return text + (abort > 0 ? "" : ", so no node claims it");
  }

  std::string describe_release(std::size_t position, std::size_t node, bool is_last) const {
    const std::string &name = history_.name(node), slot = history_.slot_name();
    const protocol::NodeId owner = at(position, node).config.owner[slot_];
    if (history_.is_restart(position)) {
      return fmt::format("{} forgets that it owns {}, because it has not synced nodes.conf to disk",
                         name, slot);
    }
    const bool is_command = history_.find_operator(position).has_value();
    if (owner == protocol::kNoNode) {
      return is_command ? fmt::format("{} makes {} drop {}, and no other node takes it",
                                      history_.command_name(position), name, slot)
                        : fmt::format("{} drops {}", name, slot);
    }
    const std::size_t heir = history_.to_node(owner);
    if (is_command) {
      const std::string command = history_.command_name(position);
      return has_claimed(end_, heir)
                 ? fmt::format("{} makes {} give up the slot{}", command, name,
                               is_last ? " too" : "")
                 : fmt::format("{} makes {} give {} to {}{}", command, name, slot,
                               history_.name(heir), describe_missing_claim(position, heir));
    }
    // The slot has left this node as intended, and is lost later.
    if (!is_last && at(position, heir).claims(slot_) && !at(0, heir).claims(slot_)) {
      return fmt::format("{} has taken {} from {}", history_.name(heir), slot, name);
    }
    return fmt::format("{}{}, so {} gives it up{}", describe_missing_bump(history_, position, node),
                       describe_winning_claim(history_, position, node), name,
                       has_claimed(end_, heir)
                           ? (at(position, heir).claims(slot_) ? "" : " too")
                           : fmt::format(", although {} never claims it", history_.name(heir)));
  }

  // Only masters with slots vote. Returns "" if the live ones are a majority.
  std::string describe_missing_majority() const {
    std::size_t voters = 0, live = 0;
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      for (std::size_t slot = 0; slot < history_.target().roles->slots.count(); ++slot) {
        if (!at(end_, node).claims(static_cast<protocol::SlotClass>(slot))) continue;
        ++voters;
        if (at(end_, node).is_live()) ++live;
        break;
      }
    }
    if (2 * live > voters) return {};
    return live == 0 ? "no master is left"
                     : fmt::format("only {} of {} masters {} left", live, voters,
                                   live == 1 ? "is" : "are");
  }

  // Says why no replica of the crashed `node` is promoted.
  // SOURCE: Redis 7.0.15, clusterSendFailoverAuthIfNeeded in src/cluster.c.
  std::string describe_missing_promotion(std::size_t crash, std::size_t node) const {
    const std::string& name = history_.name(node);
    const RunHistory::NodeState& master = at(crash, node);
    for (std::size_t other = 0; other < history_.node_count(); ++other) {
      const RunHistory::NodeState& state = at(end_, other);
      if (at(crash, other).is_master() || state.is_master() ||
          state.self().master != master.config.me || !state.is_live()) {
        continue;
      }
      if (const std::string voters = describe_missing_majority(); !voters.empty()) {
        return fmt::format(
            "the replica {} {}cannot win an election, as {} to vote", history_.name(other),
            at(crash - 1, other).is_synced ? "" : "has not synced with " + name + " and ", voters);
      }
      const auto record = state.config.nodes.find(master.config.me);
      if (record != state.config.nodes.end() &&
          record->second.config_epoch < master.self().config_epoch) {
        return fmt::format(
            "the replica {} has missed the new config epoch of {}, and is denied "
            "the votes to replace it",
            history_.name(other), name);
      }
      return fmt::format("the replica {} {}", history_.name(other),
                         !at(crash - 1, other).is_synced
                             ? "has not synced with " + name + ", and does not replace it"
                         : scenario::has_failure_detection(*history_.target().scenario)
                             ? "is not elected in its place"
                             : "is not promoted, as automatic failover is off");
    }
    return fmt::format("{} has no replica to take over", name);
  }

  // Returns "" if a replica of the crashed `node` has taken over the slot.
  std::string describe_missed_failover(std::size_t crash, std::size_t node) const {
    const auto [promotion, successor] = history_.find_successor(history_.size(), node);
    if (promotion > 0 && promotion < crash && at(crash, successor).is_master() &&
        !at(crash, successor).claims(slot_)) {
      return fmt::format("the replica {} has already replaced {}, without the slot",
                         history_.name(successor), history_.name(node));
    }
    if (promotion < crash) return describe_missing_promotion(crash, node);
    const std::string slot = history_.slot_name();
    if (at(promotion, successor).claims(slot_)) {
      return promotion <= end_ ? ""
                               : fmt::format("{} has no master until {} is promoted", slot,
                                             history_.name(successor));
    }
    std::string reason = describe_reverted_view(history_, promotion - 1, successor, node);
    if (reason.empty()) {
      reason = fmt::format("{} has not heard that {} owns {}", history_.name(successor),
                           history_.name(node), slot);
    }
    return reason + ", and is promoted without the slot";
  }

  // Says how the last two claims to the slot ended.
  Clauses describe_unowned_slot() const {
    if (std::string crossing = describe_crossed_claims(history_, end_); !crossing.empty()) {
      return {crossing};
    }
    std::multimap<std::size_t, std::size_t> endings;  // nodes by position
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const auto owns = [&](std::size_t p) {
        return at(p, node).claims(slot_) && at(p, node).status != sim::Status::permanently_down;
      };
      const std::size_t p = find_last(end_, [&](std::size_t q) { return owns(q - 1) && !owns(q); });
      if (p > 0) endings.emplace(p, node);
    }
    Clauses clauses;
    for (auto each = endings.rbegin(); each != endings.rend() && clauses.size() < 2; ++each) {
      const auto [position, node] = *each;
      const RunHistory::NodeState& state = at(position, node);
      const bool is_crash = state.status == sim::Status::permanently_down;
      const std::string text = is_crash ? describe_missed_failover(position, node)
                                        : describe_release(position, node, clauses.empty());
      if (!text.empty()) clauses.insert(clauses.begin(), text);
      // The clause on a stale claim also tells of the other node.
      const protocol::NodeId owner = state.config.owner[slot_];
      if (history_.event(position).action.kind() != sim::ActionKind::deliver ||
          owner == protocol::kNoNode) {
        continue;
      }
      const RunHistory::NodeState& heir = at(position, history_.to_node(owner));
      if (!heir.claims(slot_) || !heir.is_live()) break;
    }
    return clauses;
  }

  // SOURCE: Redis 7.0.15, clusterBumpConfigEpochWithoutConsensus in src/cluster.c.
  Clauses describe_undone_failover() const {
    for (std::size_t master = 0; master < history_.node_count(); ++master) {
      const std::size_t bump = find_last(history_.size(), [&](std::size_t p) {
        return history_.find_new_epoch(p, master) == p && at(p - 1, master).is_master() &&
               !history_.resolves_collision(p, master);
      });
      const bool is_replaced = history_.find_successor(bump, master).first > 0;
      const auto [promotion, successor] =
          history_.find_successor(is_replaced ? bump : history_.size(), master);
      if (promotion == 0 || bump == 0) continue;
      const std::string &name = history_.name(master), &other = history_.name(successor);
      const protocol::Epoch epoch = at(bump, master).self().config_epoch;
      const protocol::Epoch elected = at(promotion, successor).self().config_epoch;
      const bool has_restarted =
          find_last(bump, [&](std::size_t p) { return !at(p, master).is_live(); }) > 0;
      const bool is_down = !at(promotion, master).is_live() && !is_replaced && !has_restarted;
      return {
          fmt::format(
              "{}{} its replica {} replaces it, {} {}bumps its config epoch to {} without a vote",
              has_restarted ? name + " restarts. " : "",
              is_replaced ? "Unaware that" : "Just before", other, name,
              describe_epoch_origin(history_, bump, master).ends_with("BUMPEPOCH")
                  ? ""
                  : "completes the import and ",
              epoch),
          (is_down ? name + " restarts. " : "") +
              (epoch == elected
                   ? fmt::format("{} has the same epoch, and loses the tie by node ID", other)
                   : fmt::format("{} has epoch {}, and loses its slots to {}", other, elected,
                                 name))};
    }
    for (std::size_t p = history_.size(); p > 0; --p) {
      for (std::size_t node = 0; node < history_.node_count(); ++node) {
        const auto master = history_.find_replaced_master(p, node);
        if (!master || at(p, node).self().config_epoch > at(p, *master).self().config_epoch) {
          continue;
        }
        const protocol::Epoch epoch = at(p, node).self().config_epoch;
        const bool is_reused = find_last(p - 1, [&](std::size_t q) {
                                 return history_.find_replaced_master(q, node) &&
                                        at(q, node).self().config_epoch == epoch;
                               }) > 0;
        const std::string origin = describe_epoch_origin(history_, p, *master);
        return {fmt::format(
            "{0} {1} config epoch {2}, which does not beat {3}'s {4}{5}, so {3} takes its slots "
            "back",
            history_.name(node),
            is_reused ? "reuses the result of its earlier election," : "is promoted with", epoch,
            history_.name(*master), at(p, *master).self().config_epoch,
            origin.empty() ? "" : " (from " + origin + ")")};
      }
    }
    return history_.has_owner(end_, slot_) ? Clauses{} : describe_unowned_slot();
  }

  Clauses describe_tied_epochs() const {
    Clauses origins;
    std::vector<std::size_t> promotions;
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const std::string origin = describe_epoch_origin(history_, end_, node);
      if (!at(end_, node).is_live() || !at(end_, node).claims(slot_) || origin.empty()) continue;
      origins.push_back(fmt::format("{} from {}", history_.name(node), origin));
      const std::size_t bump = history_.find_new_epoch(end_, node);
      if (history_.find_replaced_master(bump, node)) promotions.push_back(bump);
    }
    if (origins.size() != 2) return {};
    for (std::size_t voter = 0; promotions.size() == 2 && voter < history_.node_count(); ++voter) {
      const auto vote = [&](std::size_t p) { return at(p, voter).config.last_vote_epoch; };
      const std::size_t last = std::ranges::max(promotions);
      const std::size_t loss =
          find_last(last, [&](std::size_t p) { return vote(p) < vote(p - 1); });
      if (loss == 0 || vote(last) != vote(loss - 1)) continue;
      return {fmt::format(
          "both win an election, because {} forgets its vote in the crash and votes again",
          history_.name(voter))};
    }
    return {"neither has heard of the other when both get that epoch: " + join_with_and(origins)};
  }

  // SOURCE: Redis 7.0.15, migrateCommand in src/cluster.c.
  Clauses describe_blocked_nodes() const {
    Clauses blocked, paused, down;
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const RunHistory::NodeState& state = at(end_, node);
      if (!state.is_live()) {
        down.push_back(history_.name(node));
      } else if (state.is_blocked || (state.has_job && state.is_master())) {
        (state.is_blocked ? blocked : paused).push_back(history_.name(node));
      }
    }
    if (blocked.size() > 1) {
      return {join_with_and(blocked) +
              " each block in a MIGRATE, so neither can answer that of the other"};
    }
    if (!blocked.empty() && !paused.empty()) {
      return {
          fmt::format("{0} has paused writes until {1} completes an atomic migration, but {1} "
                      "is blocked until {0} stores the key",
                      paused.front(), blocked.front())};
    }
    if (down.empty()) return {};
    return {"the operator keeps waiting for " + join_with_and(down)};
  }

  // SOURCE: Redis 7.0.15, verifyClusterConfigWithData in src/cluster.c.
  Clauses describe_open_slot() const {
    Clauses refusal = describe_refusal();
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const RunHistory::NodeState& state = at(end_, node);
      if (!state.is_live() || !state.is_open(slot_)) continue;
      const std::string& name = history_.name(node);
      const std::size_t opened =
          find_last(end_, [&](std::size_t p) { return !at(p - 1, node).is_open(slot_); });
      const bool is_importing = state.config.importing_from[slot_] != protocol::kNoNode;
      const char* const mark = is_importing ? "importing" : "migrating";
      const std::size_t peer = history_.to_node(is_importing ? state.config.importing_from[slot_]
                                                             : state.config.migrating_to[slot_]);
      if (!refusal.empty()) {
        refusal.push_back(fmt::format("nothing clears the {} state of {}", mark, name));
        return refusal;
      }
      if (!state.is_master()) {
        const bool was_open = opened > 0 && find_last(opened - 1, [&](std::size_t p) {
                                              return at(p, node).is_open(slot_);
                                            }) > 0;
        return {was_open
                    ? fmt::format("{} has already closed the slot, but a resync copies the old {} "
                                  "state from its master again, and nothing clears it",
                                  name, mark)
                    : fmt::format("{} copies the {} state from its master, but not the end of it",
                                  name, mark)};
      }
      if (opened > 0 && history_.is_restart(opened) && !state.keys[slot_].empty()) {
        Clauses clauses = {
            fmt::format("at startup, {} finds its keys of a slot that {} owns, marks the slot as "
                        "importing, and never clears that",
                        name, history_.name(peer))};
        const std::string origin = describe_stray_keys(history_, node);
        if (!origin.empty()) clauses.insert(clauses.begin(), origin);
        return clauses;
      }
      if (!at(end_, peer).is_master()) {
        return {fmt::format("the {} state on {} does not follow the failover of {}", mark, name,
                            history_.name(peer))};
      }
      return {
          fmt::format("{} stays in the {} state until it gets SETSLOT NODE or STABLE", name, mark)};
    }
    return {};
  }

  // Says why `node` lists a rival of `owner` with an epoch that is at least as high, or returns "".
  std::string describe_weak_claim(std::size_t node, std::size_t owner) const {
    const auto view = [&](std::size_t p) { return at(p, node).config.owner[slot_]; };
    const std::size_t change =
        find_last(end_, [&](std::size_t p) { return view(p) != view(p - 1); });
    if (change > 0 && history_.find_operator(change)) {
      return fmt::format("{} tells {} {}that {} owns the slot, but {} ends up with it. ",
                         history_.command_name(change), history_.name(node),
                         has_claimed(change, history_.to_node(view(end_))) ? "" : "too early ",
                         history_.name(view(end_)), history_.name(owner));
    }
    if (change > 0 &&
        history_.event(change).label.description.find(" SETSLOT ") != std::string::npos) {
      return fmt::format("{} applies a replicated SETSLOT NODE {}, but {} keeps the slot. ",
                         history_.name(node), history_.name(view(end_)), history_.name(owner));
    }
    const std::size_t taken = history_.find_new_claim(end_, owner);
    if (taken == 0 || history_.find_new_epoch(end_, owner) >= taken) return {};
    return describe_unchanged_epoch(history_, taken, owner);
  }

  // Returns "" unless `node` lists no owner because the last one has become a replica.
  // SOURCE: Redis 7.0.15, the role change in clusterProcessPacket in src/cluster.c.
  std::string describe_unassignment(std::size_t node) const {
    const auto view = [&](std::size_t p) { return at(p, node).config.owner[slot_]; };
    const std::size_t p = find_last(end_, [&](std::size_t q) { return view(q) != view(q - 1); });
    if (p == 0 || view(p) != protocol::kNoNode) return {};
    const auto former = at(p, node).config.nodes.find(view(p - 1));
    if (former == at(p, node).config.nodes.end() || !former->second.replica) return {};
    return fmt::format("{} hears that {} has become a replica, and unassigns its slots",
                       history_.name(node), history_.name(former->first));
  }

  std::string describe_dissent(std::size_t node, std::size_t owner) const {
    const node::DurableState& config = at(end_, node).config;
    const std::string &name = history_.name(node), &claimant = history_.name(owner);
    if (!config.nodes.contains(at(end_, owner).config.me)) {
      return fmt::format("{} does not know {}, the owner, and ignores its messages", name,
                         claimant);
    }
    const std::string unassigned = describe_unassignment(node);
    if (config.importing_from[slot_] != protocol::kNoNode) {
      return fmt::format("{}{} is still importing {}, so it ignores the claim of {}",
                         !unassigned.empty()        ? unassigned + ". "
                         : at(0, owner).is_master() ? ""
                                                    : claimant + " takes over, but ",
                         name, history_.slot_name(), claimant);
    }
    if (!unassigned.empty())
      return fmt::format("{}, before the claim of {} arrives", unassigned, claimant);
    const auto assumed = config.nodes.find(config.owner[slot_]);
    const protocol::Epoch epoch = at(end_, owner).self().config_epoch;
    if (assumed != config.nodes.end() && assumed->second.config_epoch >= epoch) {
      return fmt::format(
          "{}{} ignores the claim of {}, whose config epoch {} does not beat {}'s {}",
          describe_weak_claim(node, owner), name, claimant, epoch, history_.name(assumed->first),
          assumed->second.config_epoch);
    }
    const std::string reverted = describe_reverted_view(history_, end_, node, owner);
    if (!reverted.empty()) return reverted + ", and hears no more from " + claimant;
    return fmt::format("the claim of {}, the new owner, does not reach {}", claimant, name);
  }

  Clauses describe_disagreement() const {
    std::optional<std::size_t> owner;
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const RunHistory::NodeState& state = at(end_, node);
      if (!state.is_live() || !state.claims(slot_)) continue;
      if (!owner || state.self().config_epoch > at(end_, *owner).self().config_epoch) owner = node;
    }
    for (std::size_t node = 0; owner && node < history_.node_count(); ++node) {
      const RunHistory::NodeState& state = at(end_, node);
      if (state.is_live() && state.config.owner[slot_] != at(end_, *owner).config.me) {
        return {describe_dissent(node, *owner)};
      }
    }
    return {};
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
