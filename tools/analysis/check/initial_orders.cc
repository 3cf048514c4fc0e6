// Whenever a model node compares two node IDs, it records the pair in the Directory of its target.
// After a search, that record tells which other orders of the IDs could give different runs.
#include "tools/analysis/check/initial_orders.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "models/protocol/id_comparisons.h"
#include "models/scenario/build.h"
#include "sim/parallel/batch.h"
#include "tools/analysis/check/continuation.h"
#include "tools/analysis/check/epoch_orders.h"
#include "tools/analysis/check/procedure_goals.h"

namespace slotlab {
namespace {

// A node's initial view that lists an epoch or a slot owner could be impossible with other epochs.
bool relies_on_default_epochs(const scenario::ViewSpec& view) {
  return !view.epochs.empty() || !view.owners.empty() || view.current_epoch || view.last_vote_epoch;
}

// Returns the sorted union of the `own` pairs of all MPI ranks. `ranks` is null without MPI.
std::vector<IdPair> unite_across_ranks(const std::vector<IdPair>& own, sim::Communicator* ranks) {
  std::vector<std::vector<IdPair>> by_rank(ranks == nullptr ? 1 : ranks->size());
  by_rank[ranks == nullptr ? 0 : ranks->rank()] = own;
  sim::share_results(ranks, by_rank);  // Fills in the elements of the other ranks.
  std::set<IdPair> all;
  for (const std::vector<IdPair>& each : by_rank) all.insert(each.begin(), each.end());
  return {all.begin(), all.end()};
}

void add_procedure_goals(const CheckTarget& original, CheckTarget& variant) {
  std::vector<sim::Property> checked = variant.properties;
  std::ranges::move(make_procedure_goals(original, variant), std::back_inserter(checked));
  if (checked.size() > variant.properties.size()) set_properties(std::move(checked), variant);
}

}  // namespace

InitialOrders::InitialOrders(const CheckTarget& target)
    : original_(target), scenario_(target.scenario.value()), id_chooser_(target) {
  const std::vector<std::string>& ids = id_chooser_.default_ids();
  orders_.push_back({scenario::list_initial_epochs(scenario_.nodes), ids});
  const auto has_open_epoch = [](const auto& node) { return !node.replica_of && !node.epoch; };
  varies_epochs_ = std::ranges::any_of(scenario_.nodes, has_open_epoch) &&
                   std::ranges::none_of(scenario_.views, relies_on_default_epochs);
  if (varies_epochs_) {
    const EpochOrders others = list_other_epoch_orders(scenario_);
    for (const NodeEpochs& epochs : others.orders) orders_.push_back({epochs, ids});
    is_truncated_ = others.is_truncated;
  }
  epoch_order_count_ = orders_.size();
}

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
std::vector<IdPair> InitialOrders::list_compared_ids(const Order& order,
                                                     sim::Communicator* ranks) const {
  const protocol::Directory& searched = order.target->after_pruning().roles->directory;
  const auto find_node = [&](protocol::NodeId id) {  // Returns its index in the full cluster.
    return protocol::index(original_.roles->directory.by_name(searched[id].name));
  };
  std::vector<IdPair> pairs;
  for (const auto& [first, second] : searched.comparisons->pairs()) {
    const std::size_t a = find_node(first), b = find_node(second);
    // An index beyond the nodes stands for the new ID after CLUSTER RESET HARD.
    if (a == b || std::max(a, b) >= order.ids.size()) continue;
    pairs.push_back(order.ids[a] < order.ids[b] ? IdPair{a, b} : IdPair{b, a});
  }
  return unite_across_ranks(pairs, ranks);
}

// Branches on each comparison. If the search has used A < B and C < D, this appends one order with
// B < A, and one with A < B and D < C. `chosen` keeps later calls from reversing these pairs again.
void InitialOrders::add_id_orders(std::size_t index, sim::Communicator* ranks) {
  Order& order = orders_.at(index);
  for (const IdPair pair : list_compared_ids(order, ranks)) {
    std::vector<IdPair> reversed = order.chosen;
    reversed.push_back({pair.greater, pair.smaller});
    auto ids = id_chooser_.choose_ids(reversed);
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
    Continuation replay(order.target->after_pruning());
    for (const sim::Action action : run.actions) replay.take(action);
    replay.finish(/*is_fair_only=*/false, [](sim::Action) {});
    compared = list_compared_ids(order, nullptr);
    // "C1 < D1" tells the user nothing if D1 is just one more replica like C1.
    std::erase_if(compared, [&](IdPair pair) { return id_chooser_.is_redundant(pair.greater); });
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
