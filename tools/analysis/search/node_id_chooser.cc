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

// Whether the scenario may treat this replica differently from the others of its master.
bool is_special_replica(const scenario::Scenario& scenario, const scenario::NodeSpec& replica) {
  const std::string& name = replica.name.value;
  const auto singles_out = [&](const scenario::FaultSpec& fault) {
    const std::vector<std::string> named = list_named_targets(scenario, fault);
    const auto is_left_out = [&](const scenario::NodeSpec& other) {
      return other.replica_of == replica.replica_of && !contains(named, other.name.value);
    };
    return contains(named, name) &&
           (fault.kind == sim::FaultKind::partition || !fault.groups.empty() ||
            std::ranges::any_of(scenario.nodes, is_left_out));
  };
  for (const scenario::OperatorSpec& op : scenario.operators) {
    for (const oper::Step& step : op.steps) {
      if (step.to.value == name || contains(scenario::list_named_nodes(step), name)) return true;
    }
  }
  return !scenario.views.empty() || !replica.keys.empty() || !replica.dialect.value.empty() ||
         contains(scenario.clients.sessions, name, &scenario::SessionSpec::reads_from) ||
         std::ranges::any_of(scenario.faults, singles_out);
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
// only among shards with the same number of replicas. In any other shard, the replicas that the
// scenario treats alike can at least be exchanged for each other, so A1 has a smaller ID than A2.
void NodeIdChooser::find_interchangeable_replicas(const CheckTarget& target) {
  const std::vector<scenario::NodeSpec>& nodes = target.scenario->nodes;
  const auto involvement = scenario::find_involvement(*target.scenario);
  // By the number of replicas, and by the master unless that is such a bystander.
  std::map<std::pair<std::ptrdiff_t, std::string>, std::size_t> first_of_kind;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const scenario::NodeSpec& node = nodes[i];
    if (!node.replica_of || has_stated_id_[i] || node.no_failover) continue;
    const auto master = protocol::index(target.roles->directory.by_name(node.replica_of->value));
    const bool is_bystander =
        involvement[master] == scenario::Involvement::bystander && nodes[master].keys.empty();
    if (!is_bystander && is_special_replica(*target.scenario, node)) continue;
    const auto count = std::ranges::count(nodes, node.replica_of, &scenario::NodeSpec::replica_of);
    const auto [first, is_new] =
        first_of_kind.try_emplace({count, is_bystander ? "" : node.replica_of->value}, i);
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
