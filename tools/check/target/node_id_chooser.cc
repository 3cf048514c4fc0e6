#include "tools/check/target/node_id_chooser.h"

namespace slotlab {
namespace {

bool sends_literal_id(const scenario::Scenario& scenario, const std::string& id) {
  return find_command_step(scenario, [&](const oper::PlanCommand& command) {
    return contains(command.args, id, &oper::CommandArg::text);
  });
}

// Returns the next hexadecimal number of the same length, or zero after the last.
std::string increment_id(std::string id) {
  for (auto digit = id.rbegin(); digit != id.rend(); ++digit) {
    constexpr std::string_view kDigits = "0123456789abcdef0";
    *digit = kDigits[kDigits.find(*digit) + 1];
    if (*digit != '0') break;
  }
  return id;
}

}  // namespace

NodeIdChooser::NodeIdChooser(const CheckTarget& target) {
  const scenario::Scenario& scenario = *target.scenario;
  for (std::size_t i = 0; i < scenario.nodes.size(); ++i) {
    default_ids_.push_back(target.roles->directory.identities[i].id);
    has_stated_id_.push_back(scenario.nodes[i].id || sends_literal_id(scenario, default_ids_[i]));
  }
}

std::optional<std::vector<std::string>> NodeIdChooser::choose_ids(
    const std::vector<IdPair>& pairs) const {
  std::vector<std::string> ids = default_ids_;
  const auto find_unused_above = [&](std::string id) {
    do id = increment_id(id);
    while (contains(ids, id));
    return id;
  };
  // The passes below only raise IDs, so start the open ones low enough to precede a stated one.
  const bool has_any_stated = contains(has_stated_id_, true);
  for (std::size_t i = 0; has_any_stated && i < ids.size(); ++i) {
    if (!has_stated_id_[i]) ids[i] = find_unused_above(std::string(ids[i].size(), '0'));
  }
  // Raises each ID above those that must precede it. Only a cycle needs more passes than nodes.
  for (std::size_t pass = 0; pass <= ids.size(); ++pass) {
    const std::vector<std::string> before = ids;
    for (const IdPair pair : pairs) {
      if (ids[pair.smaller] < ids[pair.greater]) continue;
      if (has_stated_id_[pair.greater]) return std::nullopt;
      ids[pair.greater] = find_unused_above(ids[pair.smaller]);
    }
    if (ids == before) return ids;
  }
  return std::nullopt;
}

}  // namespace slotlab
