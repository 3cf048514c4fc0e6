#include "tools/analysis/check/claim_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>

#include "models/properties/view.h"

namespace slotlab {
namespace {

// For example "higher config epoch (4 > 3, from BUMPEPOCH)". Empty if the epochs have not decided.
std::string compare_claim_epochs(const RunHistory& history, std::size_t position,
                                 std::size_t node) {
  const node::DurableState& before = history.state(position - 1, node).config;
  const node::DurableState& after = history.state(position, node).config;
  const auto loser = before.nodes.find(before.owner[history.slot()]);
  const auto winner = after.nodes.find(after.owner[history.slot()]);
  if (loser == before.nodes.end() || winner == after.nodes.end() ||
      winner->second.config_epoch <= loser->second.config_epoch) {
    return {};
  }
  // The winner may have another epoch by now.
  const std::size_t claimant = history.to_node(winner->first);
  const std::size_t held = RunHistory::find_last(position, [&](std::size_t p) {
    return history.state(p, claimant).self().config_epoch == winner->second.config_epoch;
  });
  const std::string origin = describe_epoch_origin(history, held, claimant);
  return fmt::format("higher config epoch ({} > {}{})", winner->second.config_epoch,
                     loser->second.config_epoch, origin.empty() ? "" : ", from " + origin);
}

std::string format_epoch_phrase(const std::string& comparison) {
  return comparison.empty() ? "" : " with a " + comparison;
}

// Says why `node` yields the slot to `winner` at `position`. Empty unless that node's own message
// has caused it, for a known reason.
std::string describe_yield(const RunHistory& history, std::size_t position, std::size_t node,
                           std::size_t winner) {
  if (position == 0 || history.event(position).action.kind() != sim::ActionKind::deliver ||
      history.event(position).label.from != history.name(winner) ||
      history.state(position, node).config.owner[history.slot()] !=
          history.state(position, winner).config.me) {
    return {};
  }
  const RunHistory::NodeState& before = history.state(position - 1, node);
  const std::string epochs = compare_claim_epochs(history, position, node);
  if (epochs.empty()) {
    if (before.has_job) return "to complete the handover";
    const std::size_t flagged = RunHistory::find_last(position - 1, [&](std::size_t p) {
      return !history.state(p - 1, node).unclaimed.has(history.slot());
    });
    if (flagged == 0 || !before.unclaimed.has(history.slot())) return {};
    return fmt::format("to any claim since it saw {} drop the slot",
                       history.name(history.state(flagged, node).config.owner[history.slot()]));
  }
  const std::size_t fall = RunHistory::find_last(position - 1, [&](std::size_t p) {
    return history.state(p, node).self().config_epoch <
           history.state(p - 1, node).self().config_epoch;
  });
  if (fall <= history.find_new_epoch(position, node) ||
      history.event(fall).action.kind() != sim::ActionKind::deliver) {
    return fmt::format("to {}'s {}", history.name(winner), epochs);
  }
  const std::string& sender = history.event(fall).label.from;
  const bool is_old_master = sender == history.name(history.state(0, node).self().master);
  return fmt::format("because a late message from {}{} lowers its epoch to {}",
                     is_old_master ? "its old master " : "", sender, before.self().config_epoch);
}

}  // namespace

std::string describe_epoch_origin(const RunHistory& history, std::size_t position,
                                  std::size_t node) {
  const std::size_t bump = history.find_new_epoch(position, node);
  if (bump == 0) return {};
  if (history.resolves_collision(bump, node)) return "an epoch collision";
  if (history.find_replaced_master(bump, node)) return "its promotion";
  const std::string command = history.find_operator(bump) ? history.command_name(bump) : "";
  if (command == "BUMPEPOCH" || command == "EXEC") {
    return history.is_fix(bump) ? "fix's BUMPEPOCH" : "BUMPEPOCH";
  }
  for (std::size_t i = 0; i < history.target().roles->slots.count(); ++i) {
    const auto slot = static_cast<protocol::SlotClass>(i);
    if (!history.state(bump, node).claims(slot) || history.state(bump - 1, node).claims(slot)) {
      continue;
    }
    if (slot == history.slot()) return "its import";
    return "importing " + properties::format_slot_class(*history.target().roles, slot);
  }
  return command;
}

std::string describe_winning_claim(const RunHistory& history, std::size_t position,
                                   std::size_t node) {
  const protocol::SlotClass slot = history.slot();
  const std::size_t winner = history.to_node(history.state(position, node).config.owner[slot]);
  const std::string &name = history.name(winner), &sender = history.event(position).label.from;
  const std::string epochs = format_epoch_phrase(compare_claim_epochs(history, position, node));
  const std::size_t since = history.find_new_claim(position, winner);
  const std::size_t taken = history.find_new_claim(position, node);
  const RunHistory::NodeState& state = history.state(position, winner);
  if (sender != name && (!state.claims(slot) || !state.is_live())) {
    const bool has_claimed = since > 0 || history.state(0, winner).claims(slot);
    return fmt::format("{} {}tells {} that {}{} {}owns {}{}", sender,
                       taken > 0 && state.is_live() ? "has missed the change and " : "",
                       history.name(node), state.is_live() ? "" : "the dead master ", name,
                       has_claimed ? "still " : "", history.slot_name(), epochs);
  }
  if (!state.claims(slot)) {
    return fmt::format("{} has given up {}, but its delayed heartbeat still claims it{}", name,
                       history.slot_name(), epochs);
  }
  if (since > 0 && history.is_fix(since)) {
    return fmt::format("the tool makes {} claim {}{}", name, history.slot_name(), epochs);
  }
  if (since > 0 && history.find_replaced_master(since, winner) &&
      history.state(since - 1, winner).config.owner[slot] != history.state(0, node).config.me) {
    return fmt::format("unaware that {} owns {}, {} claims it{}", history.name(node),
                       history.slot_name(), name, epochs);
  }
  return fmt::format("{} {}claims {}{}", name, since < taken ? "still " : "", history.slot_name(),
                     epochs);
}

std::string describe_unchanged_epoch(const RunHistory& history, std::size_t taken,
                                     std::size_t node) {
  const RunHistory::NodeState& state = history.state(taken - 1, node);
  const auto is_importing = [&](std::size_t p) {
    return history.state(p, node).config.importing_from[history.slot()] != protocol::kNoNode;
  };
  if (!is_importing(taken - 1)) {
    const bool was_importing = RunHistory::find_last(taken - 1, is_importing) > 0;
    return fmt::format("{} {}, so it takes the slot without a new config epoch. ",
                       history.name(node),
                       was_importing ? "is no longer importing" : "never got IMPORTING");
  }
  const protocol::Epoch epoch = state.self().config_epoch;
  const auto is_lower = [&](const auto& peer) { return peer.second.config_epoch <= epoch; };
  const bool is_highest =
      epoch >= state.config.current_epoch && std::ranges::all_of(state.config.nodes, is_lower);
  return history.name(node) + (is_highest ? " sees no need for a new config epoch. "
                                          : " takes the slot without a new config epoch. ");
}

std::string describe_missing_bump(const RunHistory& history, std::size_t position,
                                  std::size_t node) {
  const std::size_t taken = history.find_new_claim(position, node);
  const std::size_t winner =
      history.to_node(history.state(position, node).config.owner[history.slot()]);
  if (taken == 0 ||
      (history.find_operator(taken) && history.command_name(taken) != "SETSLOT NODE") ||
      !history.state(position, winner).claims(history.slot()) ||
      history.find_new_epoch(position, node) >= taken ||
      history.find_new_epoch(position, winner) > taken) {
    return {};
  }
  return describe_unchanged_epoch(history, taken, node);
}

std::string describe_crossed_claims(const RunHistory& history, std::size_t end) {
  std::map<std::size_t, std::size_t> losers;  // by position
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    if (history.state(end, node).claims(history.slot())) return {};
    if (const std::size_t p = history.find_lost_claim(end, node); p > 0) losers[p] = node;
  }
  if (losers.size() < 2) return {};
  const auto [early, a] = *std::next(losers.rbegin());
  const auto [late, b] = *losers.rbegin();
  const std::string first = describe_yield(history, early, a, b);
  const std::string second = describe_yield(history, late, b, a);
  if (first.empty() || second.empty()) return {};
  return fmt::format("the claims of {0} and {1} cross: {0} yields {2}, and {1} {3}",
                     history.name(a), history.name(b), first, second);
}

std::string describe_reverted_view(const RunHistory& history, std::size_t end, std::size_t node,
                                   std::size_t owner) {
  const auto view = [&](std::size_t p) {
    return history.state(p, node).config.owner[history.slot()];
  };
  const protocol::NodeId id = history.state(end, owner).config.me;
  const std::size_t p =
      RunHistory::find_last(end, [&](std::size_t q) { return view(q - 1) == id && view(q) != id; });
  if (p == 0 || view(p) == protocol::kNoNode || history.find_replaced_master(p, node) ||
      history.event(p).action.kind() != sim::ActionKind::deliver) {
    return {};
  }
  const bool is_stale = !history.state(p, history.to_node(view(p))).claims(history.slot());
  return fmt::format("{} lists {} as the owner again after a {}message from {}{}",
                     history.name(node), history.name(view(p)), is_stale ? "stale " : "",
                     history.event(p).label.from,
                     format_epoch_phrase(compare_claim_epochs(history, p, node)));
}

}  // namespace slotlab
