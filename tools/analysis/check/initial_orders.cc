// An epoch or ID is "stated" if the scenario gives it, and "open" if this class may choose it.
// A target may have a `reduced` copy without the uninvolved nodes. If so, without_pruned_nodes()
// returns that.
#include "tools/analysis/check/initial_orders.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/protocol/id_comparisons.h"
#include "models/scenario/build.h"
#include "models/scenario/involvement.h"
#include "sim/parallel/batch.h"
#include "tools/analysis/check/continuation.h"
#include "tools/analysis/check/epoch_orders.h"
#include "tools/analysis/check/procedure_goals.h"

namespace slotlab {
namespace {

using scenario::Involvement;

// A view that has an epoch or a slot owner could be impossible with other epochs.
bool relies_on_default_epochs(const scenario::ViewSpec& view) {
  return !view.epochs.empty() || !view.owners.empty() || view.current_epoch || view.last_vote_epoch;
}

bool sends_literal_id(const scenario::Scenario& scenario, const std::string& id) {
  const auto has_id = [&](const oper::Step& step) {
    return step.send && std::ranges::count(step.send->args, id, &oper::CommandArg::text) > 0;
  };
  return std::ranges::any_of(scenario.operators,
                             [&](const auto& op) { return std::ranges::any_of(op.steps, has_id); });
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

void add_procedure_goals(const CheckTarget& original, CheckTarget& variant) {
  std::vector<sim::Property> checked = variant.properties;
  std::ranges::move(make_procedure_goals(original, variant), std::back_inserter(checked));
  if (checked.size() > variant.properties.size()) set_properties(std::move(checked), variant);
}

}  // namespace

InitialOrders::InitialOrders(const CheckTarget& target)
    : original_(target), scenario_(target.scenario.value()) {
  Order& first = orders_.emplace_back();
  first.epochs = scenario::list_initial_epochs(scenario_.nodes);
  for (std::size_t i = 0; i < scenario_.nodes.size(); ++i) {
    const scenario::NodeSpec& node = scenario_.nodes[i];
    first.ids.push_back(target.roles->directory.identities[i].id);
    has_stated_id_.push_back(node.id || sends_literal_id(scenario_, first.ids.back()));
    if (!node.replica_of && !node.epoch) varies_epochs_ = true;
  }
  if (std::ranges::any_of(scenario_.views, relies_on_default_epochs)) varies_epochs_ = false;
  if (varies_epochs_) {
    const EpochOrders others = list_other_epoch_orders(scenario_);
    for (const NodeEpochs& epochs : others.orders) orders_.push_back({epochs, first.ids});
    is_truncated_ = others.is_truncated;
  }
  epoch_order_count_ = orders_.size();
  // A named property might tell the uninvolved nodes apart, but the default ones cannot.
  if (target.simplifies_bystanders && has_default_checks(target)) add_symmetric_pairs();
}

// Replica migration compares IDs: the replica with the least one moves to an orphaned master. If C
// and D are uninvolved, and have no keys and two replicas each, it makes no difference which of the
// four moves. So the first of them, C1, gets a smaller ID than C2, D1 and D2 in all orders.
void InitialOrders::add_symmetric_pairs() {
  const std::vector<Involvement> involvement = scenario::find_involvement(scenario_);
  std::map<std::ptrdiff_t, std::size_t> first_by_replica_count;
  for (std::size_t i = 0; i < scenario_.nodes.size(); ++i) {
    const scenario::NodeSpec& node = scenario_.nodes[i];
    if (!node.replica_of || has_stated_id_[i] || node.no_failover) continue;
    const auto master = protocol::index(original_.roles->directory.by_name(node.replica_of->value));
    if (involvement[master] != Involvement::bystander || !scenario_.nodes[master].keys.empty())
      continue;
    const auto size =
        std::ranges::count(scenario_.nodes, node.replica_of, &scenario::NodeSpec::replica_of);
    const auto [first, is_new] = first_by_replica_count.try_emplace(size, i);
    if (!is_new) symmetric_.push_back({first->second, i});
  }
}

bool InitialOrders::varies_ids() const { return std::ranges::count(has_stated_id_, false) > 0; }

const std::shared_ptr<CheckTarget>& InitialOrders::target(std::size_t index) {
  Order& order = orders_.at(index);
  if (!order.target) order.target = compile(order);
  return order.target;
}

std::shared_ptr<CheckTarget> InitialOrders::compile(const Order& order) const {
  scenario::Scenario ordered = scenario_;  // States only what differs from the order of the file.
  for (std::size_t i = 0; i < ordered.nodes.size(); ++i) {
    scenario::NodeSpec& node = ordered.nodes[i];
    if (order.ids != orders_.front().ids) node.id = {.value = order.ids[i], .at = node.name.at};
    if (order.epochs == orders_.front().epochs || node.replica_of) continue;
    node.epoch = {.value = order.epochs[i], .at = node.name.at};
  }
  CheckTarget target = make_pruned_like(original_, ordered, original_.search);
  target.name = original_.name;
  const bool is_as_written = &order == &orders_.front();
  if (is_as_written) target.scenario_text = original_.scenario_text;
  if (original_.has_replaced_properties) set_properties(original_.properties, target);
  add_procedure_goals(original_, target);
  if (target.pruned) add_procedure_goals(original_, *target.pruned);
  return std::make_shared<CheckTarget>(std::move(target));
}

// Returns the pairs of nodes whose IDs the runs of order.target have compared, on any MPI rank.
std::vector<InitialOrders::IdPair> InitialOrders::list_compared_ids(
    const Order& order, sim::Communicator* ranks) const {
  const protocol::Directory& searched = order.target->without_pruned_nodes().roles->directory;
  const auto find_node = [&](protocol::NodeId id) {
    return protocol::index(original_.roles->directory.by_name(searched[id].name));
  };
  std::vector<IdPair> pairs;
  for (const auto& [first, second] : searched.comparisons->pairs()) {
    const std::size_t a = find_node(first), b = find_node(second);
    // An index beyond the nodes stands for the new ID after CLUSTER RESET HARD.
    if (a == b || std::max(a, b) >= order.ids.size()) continue;
    pairs.push_back(order.ids[a] < order.ids[b] ? IdPair{a, b} : IdPair{b, a});
  }
  std::vector by_rank(ranks == nullptr ? 1 : ranks->size(), pairs);
  sim::share_results(ranks, by_rank);  // Element N now has the pairs of rank N.
  std::set<IdPair> all;
  for (const std::vector<IdPair>& each : by_rank) all.insert(each.begin(), each.end());
  return {all.begin(), all.end()};
}

// Returns IDs that agree with `pairs` and with the stated IDs, or nullopt if there are none.
std::optional<std::vector<std::string>> InitialOrders::assign_ids(std::vector<IdPair> pairs) const {
  pairs.insert(pairs.end(), symmetric_.begin(), symmetric_.end());
  std::vector<std::string> ids = orders_.front().ids;
  const auto find_unused_above = [&](std::string id) {
    do id = increment_id(id);
    while (std::ranges::count(ids, id) > 0);
    return id;
  };
  // The passes below only raise IDs, so start the open ones low enough to precede a stated one.
  const bool has_any_stated = std::ranges::count(has_stated_id_, true) > 0;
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

// Branches on each comparison. If the search has used A < B and C < D, this appends one order with
// B < A, and one with A < B and D < C. `chosen` keeps later calls from reversing these pairs again.
void InitialOrders::add_id_orders(std::size_t index, sim::Communicator* ranks) {
  Order& order = orders_.at(index);
  for (const IdPair pair : list_compared_ids(order, ranks)) {
    std::vector<IdPair> reversed = order.chosen;
    reversed.push_back({pair.greater, pair.smaller});
    auto ids = assign_ids(reversed);
    if (!ids) continue;  // The scenario or the earlier choices imply this pair.
    order.chosen.push_back(pair);
    orders_.push_back({order.epochs, std::move(*ids), std::move(reversed)});
  }
}

std::string InitialOrders::describe(std::size_t index, const sim::Run& run) const {
  Order order = orders_.at(index);
  std::vector<IdPair> compared;
  if (!order.chosen.empty()) {      // Otherwise no other order of the IDs was tried.
    order.target = compile(order);  // A fresh target records only the comparisons of this run.
    Continuation replay(order.target->without_pruned_nodes());
    for (const sim::Action action : run.actions) replay.take(action);
    replay.finish([](const sim::SystemView&) {});
    compared = list_compared_ids(order, nullptr);
    // Of interchangeable replicas, the first stands for all, so omit the pairs that another loses.
    std::erase_if(compared, [&](IdPair pair) {
      return std::ranges::count(symmetric_, pair.greater, &IdPair::greater) > 0;
    });
  }
  const auto name = [&](std::size_t node) { return scenario_.nodes[node].name.value; };
  std::vector<std::string> epochs, ids, parts;
  for (const std::size_t i : sort_masters(scenario_, order.epochs)) {
    epochs.push_back(fmt::format("{} {}", name(i), order.epochs[i]));
  }
  for (const IdPair pair : compared) ids.push_back(name(pair.smaller) + " < " + name(pair.greater));
  if (varies_epochs_) parts.push_back(fmt::format("config epochs {}", fmt::join(epochs, ", ")));
  if (!ids.empty()) parts.push_back(fmt::format("node IDs {}", fmt::join(ids, ", ")));
  return fmt::format("{}", fmt::join(parts, "; "));
}

void fix_initial_order(CheckTarget& target) {
  std::vector<scenario::NodeSpec>& nodes = target.scenario.value().nodes;
  const NodeEpochs epochs = scenario::list_initial_epochs(nodes);
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    nodes[i].id = {.value = target.roles->directory.identities[i].id, .at = nodes[i].name.at};
    if (!nodes[i].replica_of && !nodes[i].epoch)
      nodes[i].epoch = {.value = epochs[i], .at = nodes[i].name.at};
  }
}

}  // namespace slotlab
