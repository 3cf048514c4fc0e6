#include "tools/analysis/search/node_id_chooser.h"

#include <algorithm>
#include <map>

#include "models/scenario/involvement.h"

namespace slotlab {
namespace {

bool sends_literal_id(const scenario::Scenario& scenario, const std::string& id) {
  return find_command_step(scenario, [&](const oper::Command& command) {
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
  // Bystanders are nodes that no step or fault involves. The default checks cannot tell them apart.
  if (target.simplifies_bystanders && has_default_checks(target))
    find_interchangeable_replicas(target);
}

// In replica migration, the largest shards give their replica with the least ID to an orphaned
// master. If C and D are bystanders without keys, and have two replicas each, it makes no
// difference which of the four moves. So C1 always gets a smaller ID than C2, D1 and D2. This holds
// only among shards with the same number of replicas.
void NodeIdChooser::find_interchangeable_replicas(const CheckTarget& target) {
  const std::vector<scenario::NodeSpec>& nodes = target.scenario->nodes;
  const auto involvement = scenario::find_involvement(*target.scenario);
  std::map<std::ptrdiff_t, std::size_t> first_by_replica_count;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const scenario::NodeSpec& node = nodes[i];
    if (!node.replica_of || has_stated_id_[i] || node.no_failover) continue;
    const auto master = protocol::index(target.roles->directory.by_name(node.replica_of->value));
    if (involvement[master] != scenario::Involvement::bystander || !nodes[master].keys.empty())
      continue;
    const auto count = std::ranges::count(nodes, node.replica_of, &scenario::NodeSpec::replica_of);
    const auto [first, is_new] = first_by_replica_count.try_emplace(count, i);
    if (!is_new) interchangeable_.push_back({.smaller = first->second, .greater = i});
  }
}

std::optional<std::vector<std::string>> NodeIdChooser::choose_ids(std::vector<IdPair> pairs) const {
  append_range(pairs, interchangeable_);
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
