#include "tools/analysis/check/claim_text.h"

#include <fmt/format.h>

#include "models/properties/view.h"

namespace slotlab {
namespace {

constexpr const char* kOwnImport = "completing the import";

// Returns the last position up to `end` at which `node` takes the slot, or 0.
std::size_t find_new_claim(const RunHistory& history, std::size_t end, std::size_t node) {
  return RunHistory::find_last(end, [&](std::size_t p) {
    return history.state(p, node).claims(history.slot()) &&
           !history.state(p - 1, node).claims(history.slot());
  });
}

// For example " with a higher config epoch (4 > 3)". Empty if the epochs have not decided.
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
  const std::string origin =
      describe_epoch_origin(history, position, history.to_node(winner->first));
  return fmt::format(" with a higher config epoch ({} > {}{})", winner->second.config_epoch,
                     loser->second.config_epoch,
                     origin.empty() || origin == kOwnImport ? "" : ", from " + origin);
}

}  // namespace

std::string describe_epoch_origin(const RunHistory& history, std::size_t position,
                                  std::size_t node) {
  const std::size_t bump = history.find_new_epoch(position, node);
  if (bump == 0) return {};
  if (history.resolves_collision(bump, node)) return "an epoch collision";
  if (history.find_replaced_master(bump, node)) return "its promotion";
  const std::string command = history.find_operator(bump) ? history.command_name(bump) : "";
  if (command == "BUMPEPOCH" || command == "EXEC") return "BUMPEPOCH";
  for (std::size_t i = 0; i < history.target().roles->slots.count(); ++i) {
    const auto slot = static_cast<protocol::SlotClass>(i);
    if (!history.state(bump, node).claims(slot) || history.state(bump - 1, node).claims(slot)) {
      continue;
    }
    if (slot == history.slot()) return kOwnImport;
    return "importing " + properties::format_slot_class(*history.target().roles, slot);
  }
  return command;
}

std::string describe_winning_claim(const RunHistory& history, std::size_t position,
                                   std::size_t node) {
  const protocol::SlotClass slot = history.slot();
  const std::size_t winner = history.to_node(history.state(position, node).config.owner[slot]);
  const std::string &name = history.name(winner), &sender = history.event(position).label.from;
  const std::string epochs = compare_claim_epochs(history, position, node);
  const std::size_t since = find_new_claim(history, position, winner);
  if (history.state(position, winner).claims(slot)) {
    const bool is_former = since < find_new_claim(history, position, node);
    return fmt::format("{} {}claims {}{}", name, is_former ? "still " : "", history.slot_name(),
                       epochs);
  }
  if (since == 0 && !history.state(0, winner).claims(slot)) {
    return fmt::format("a message from {} wrongly assigns {} to {}{}", sender, history.slot_name(),
                       name, epochs);
  }
  return fmt::format("{} has given up {}, but {} still claims it{}{}", name, history.slot_name(),
                     sender == name ? "its delayed heartbeat" : "a stale message from " + sender,
                     sender == name ? "" : " for " + name, epochs);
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
  return fmt::format("{} lists {} as the owner again after a stale message from {}{}",
                     history.name(node), history.name(view(p)), history.event(p).label.from,
                     compare_claim_epochs(history, p, node));
}

}  // namespace slotlab
