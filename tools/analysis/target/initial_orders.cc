// Whenever a model node compares two node IDs, it records the pair in the Directory of its target.
// After a search, that record tells which other orders of the IDs could give different runs.
#include "tools/analysis/target/initial_orders.h"

#include <algorithm>
#include <set>

#include "models/properties/registry.h"
#include "models/protocol/id_comparisons.h"
#include "models/scenario/build.h"
#include "models/scenario/involvement.h"
#include "models/scenario/load.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab {
namespace {

// Tries the permutations of the masters, and keeps one of each class that gives the same runs. An
// epoch is "stated" if the scenario gives it. The other epochs are chosen here.

using scenario::Involvement;

// Chooses distinct epochs that ascend along `masters`, as far as the stated ones allow. For A, B, C
// with B stated as 5, A gets 1 and C gets 6. With B stated as 1, A gets 2 and C gets 3.
NodeEpochs assign_epochs(const scenario::Scenario& scenario, const NodeIndices& masters) {
  NodeEpochs epochs(scenario.nodes.size());
  for (const std::size_t i : masters) {
    if (scenario.nodes[i].epoch) epochs[i] = scenario.nodes[i].epoch->value;
  }
  protocol::Epoch next = 1;
  for (const std::size_t i : masters) {
    while (contains(epochs, next)) ++next;  // Skip the epochs that are taken.
    if (!scenario.nodes[i].epoch) epochs[i] = next;
    next = std::max(next, epochs[i]);
  }
  return epochs;
}

// Whether the master may bump its config epoch, as the destination of a migration does.
bool may_bump_epoch(Involvement involvement) { return involvement == Involvement::full; }

// Whether a master's config epoch can decide between two claims of a slot.
bool can_contest_slots(Involvement involvement) {
  return involvement == Involvement::source || may_bump_epoch(involvement);
}

// Returns equal values for two assignments of epochs that give the same runs. Only two things
// matter: the order of the masters that can contest slots, and which of those that would bump their
// epoch skip that because they already have the greatest. Stated epochs can be equal.
std::pair<NodeIndices, NodeIndices> classify_epochs(const scenario::Scenario& scenario,
                                                    const NodeEpochs& epochs,
                                                    const std::vector<Involvement>& involvement) {
  const NodeIndices masters = sort_masters(scenario, epochs);
  const auto contests = [&](std::size_t i) { return can_contest_slots(involvement[i]); };
  const auto skips_bump = [&](std::size_t i) {
    return may_bump_epoch(involvement[i]) && epochs[i] == epochs[masters.back()];
  };
  return {filter_to_vector(masters, contests), filter_to_vector(masters, skips_bump)};
}

// Divides `masters`, which are in ascending order of epoch, into those to permute and the others.
// Of the masters that contest no slot, it matters only whether any has the greatest epoch. So two
// can stand for all: the last one whose epoch is stated, and the last one whose epoch is not.
std::pair<NodeIndices, NodeIndices> select_permuted(const scenario::Scenario& scenario,
                                                    NodeIndices masters,
                                                    const std::vector<Involvement>& involvement) {
  std::optional<std::size_t> last_stated, last_unstated;
  for (const std::size_t i : masters) {
    if (can_contest_slots(involvement[i])) continue;
    if (scenario.nodes[i].epoch) last_stated = i;
    if (!scenario.nodes[i].epoch) last_unstated = i;
  }
  std::ranges::sort(masters);  // the first permutation
  NodeIndices permuted, others;
  for (const std::size_t i : masters) {
    const bool is_permuted =
        can_contest_slots(involvement[i]) || i == last_stated || i == last_unstated;
    (is_permuted ? permuted : others).push_back(i);
  }
  return {permuted, others};
}

bool sends_action(const scenario::Scenario& scenario, std::string_view action) {
  return find_command_step(scenario, [&](const oper::Command& command) {
    return scenario::find_command_action(command) == action;
  });
}

// Whether a condition on a reply may test the value of an epoch.
bool tests_epochs(const scenario::Scenario& scenario) {
  const bool lists_epochs = sends_action(scenario, "NODES") ||
                            sends_action(scenario, "BUMPEPOCH") ||
                            sends_action(scenario, "REPLICAS") || sends_action(scenario, "SLAVES");
  const auto is_number = [](std::string_view word) { return !!read_digits<std::uint64_t>(word); };
  const auto may_test = [&](const oper::Condition& condition) {
    const std::string_view input = condition.text;
    return condition.test == oper::Condition::Test::epoch || input.find("epoch") != input.npos ||
           (lists_epochs && std::ranges::any_of(split_whitespace(input), is_number));
  };
  return std::ranges::any_of(scenario.operators, [&](const scenario::OperatorSpec& op) {
    return std::ranges::any_of(op.steps, [&](const oper::Step& step) {
      return std::ranges::any_of(oper::list_conditions(step), may_test);
    });
  });
}

// Whether the scenario has an epoch that no master starts with. The open ones could be below it,
// equal to it or above it, and that is not varied.
bool has_other_epoch(const scenario::Scenario& scenario) {
  const auto is_of_replica = [](const auto& node) { return node.replica_of && node.epoch; };
  return scenario.current_epoch || std::ranges::any_of(scenario.nodes, is_of_replica) ||
         sends_action(scenario, "SET-CONFIG-EPOCH");
}

std::vector<Involvement> find_involvement_without_joins(scenario::Scenario scenario) {
  if (scenario::has_default_views(scenario)) scenario.views.clear();
  return scenario::find_involvement(scenario);
}

bool has_goal_on_epochs(const CheckTarget& target) {
  return std::ranges::any_of(target.properties, [](const sim::Property& each) {
    // The name of a goal is its text.
    return !properties::find_property(each.name) && each.name.find("epoch") != std::string::npos;
  });
}

}  // namespace

NodeIndices sort_masters(const scenario::Scenario& scenario, const NodeEpochs& epochs) {
  NodeIndices masters;
  for (std::size_t i = 0; i < epochs.size(); ++i) {
    if (!scenario.nodes[i].replica_of) masters.push_back(i);
  }
  std::ranges::stable_sort(masters, {}, [&](std::size_t i) { return epochs[i]; });
  return masters;
}

bool has_open_epochs(const scenario::Scenario& scenario) {
  const auto is_open = [](const auto& node) { return !node.replica_of && !node.epoch; };
  return std::ranges::any_of(scenario.nodes, is_open) && !scenario::has_fixed_epochs(scenario);
}

bool depends_on_epoch_values(const CheckTarget& target) {
  const scenario::Scenario& scenario = target.scenario.value();
  return !std::ranges::all_of(scenario.nodes, &scenario::NodeSpec::joined) ||
         sends_action(scenario, "MEET") || sends_action(scenario, "RESET") ||
         has_goal_on_epochs(target) || tests_epochs(scenario);
}

bool takes_new_id(const scenario::Scenario& scenario) {
  return find_command_step(scenario, [](const oper::Command& command) {
    return scenario::find_command_action(command) == "RESET" &&
           equals_ignore_case(command.args.back().text, "HARD");
  });
}

InitialOrders list_epoch_orders(const CheckTarget& target, bool is_for_proof) {
  constexpr std::size_t kMaxPermutations = 40'320;  // of 8 masters
  const scenario::Scenario& scenario = target.scenario.value();
  const std::vector<std::string> ids = NodeIdChooser(target).default_ids();
  InitialOrders result{{{list_initial_epochs(scenario.nodes), ids}}};
  if (!has_open_epochs(scenario)) return result;
  std::vector<Involvement> involvement = find_involvement_without_joins(scenario);
  if (depends_on_epoch_values(target)) {
    // A goal can name the epoch of any master, and the exhaustive search may be too large.
    if (is_for_proof || has_goal_on_epochs(target))
      std::ranges::fill(involvement, Involvement::full);
    const auto is_alone_in_class = [&](std::size_t i) { return can_contest_slots(involvement[i]); };
    result.covers_epochs =
        std::ranges::all_of(sort_masters(scenario, result.list[0].epochs), is_alone_in_class);
  }
  if (has_other_epoch(scenario)) result.covers_epochs = false;
  const NodeIndices default_order = sort_masters(scenario, result.list[0].epochs);
  auto [permuted, others] = select_permuted(scenario, default_order, involvement);
  std::set known_classes = {classify_epochs(scenario, result.list[0].epochs, involvement)};
  for (std::size_t count = 0; count < kMaxPermutations; ++count) {
    // The order of the other masters is irrelevant, but they use up numbers. They usually take the
    // lowest. If B's epoch is stated as 2, however, A can be below B only if they leave 1 to A.
    for (const bool others_first : {true, false}) {
      NodeIndices masters = permuted;
      masters.insert(others_first ? masters.begin() : masters.end(), others.begin(), others.end());
      NodeEpochs epochs = assign_epochs(scenario, masters);
      // Stated epochs can contradict the permutation, so classify the order that has resulted.
      const bool is_new =
          known_classes.insert(classify_epochs(scenario, epochs, involvement)).second;
      if (is_new) result.list.push_back({std::move(epochs), ids});
    }
    result.epoch_orders = result.list.size();
    if (!std::ranges::next_permutation(permuted).found) return result;
  }
  result.is_truncated = true;
  return result;
}

CheckTarget make_ordered_target(const CheckTarget& target, const InitialOrder& order) {
  // Traces embed the scenario, so it states the IDs and epochs only if they are not the defaults.
  scenario::Scenario scenario = target.scenario.value();
  const bool has_other_ids = order.ids != NodeIdChooser(target).default_ids();
  const bool has_other_epochs = order.epochs != list_initial_epochs(scenario.nodes);
  const bool renews_views = has_other_epochs && scenario::has_default_views(scenario);
  for (std::size_t i = 0; i < scenario.nodes.size(); ++i) {
    scenario::NodeSpec& node = scenario.nodes[i];
    if (has_other_ids) node.id = {.value = order.ids[i], .at = node.name.at};
    if (has_other_epochs && !node.replica_of)
      node.epoch = {.value = order.epochs[i], .at = node.name.at};
  }
  if (renews_views) {  // They have the greatest epoch.
    scenario.views.clear();
    scenario::separate_unjoined_nodes(scenario);
  }
  CheckTarget ordered = make_target_like(target, scenario, target.search);
  ordered.name = target.name;
  // A trace has the text as the user has written it, unless its run needs another scenario.
  if (!has_other_ids && !has_other_epochs && !target.unreduced)
    ordered.scenario_text = target.scenario_text;
  // Properties that are not in the scenario, such as that of --goal, must be copied.
  if (target.has_replaced_properties) set_properties(target.properties, ordered);
  return ordered;
}

std::vector<IdPair> list_compared_ids(const CheckTarget& ordered, const InitialOrder& order) {
  std::set<IdPair> pairs;
  for (const auto& [first, second] : ordered.roles->directory.comparisons->pairs()) {
    const std::size_t a = protocol::index(first), b = protocol::index(second);
    // An index beyond the nodes stands for the new ID after CLUSTER RESET HARD.
    if (a == b || std::max(a, b) >= order.ids.size()) continue;
    pairs.insert(order.ids[a] < order.ids[b] ? IdPair{a, b} : IdPair{b, a});
  }
  return {pairs.begin(), pairs.end()};
}

// Branches on each comparison. If the search has used A < B and C < D, the fixed pairs become:
//   this order           A < B, C < D
//   a first new order    B < A
//   a second new order   A < B, D < C
InitialOrders add_id_orders(const CheckTarget& target, InitialOrders orders, std::size_t index,
                            const std::vector<IdPair>& compared) {
  const NodeIdChooser chooser(target);
  for (const IdPair pair : compared) {
    InitialOrder other = orders.list.at(index);
    other.fixed_pairs.push_back({.smaller = pair.greater, .greater = pair.smaller});
    const auto ids = chooser.choose_ids(other.fixed_pairs);
    if (!ids) continue;  // The scenario or the fixed pairs rule out the reverse of this pair.
    other.ids = *ids;
    orders.list[index].fixed_pairs.push_back(pair);
    orders.list.push_back(std::move(other));
  }
  return orders;
}

}  // namespace slotlab
