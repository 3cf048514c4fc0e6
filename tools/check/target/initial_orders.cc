// Whenever a model node compares two node IDs, it records the pair in the Directory of its target.
// After a search, that record tells which other orders of the IDs could give different runs.
#include "tools/check/target/initial_orders.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "models/properties/registry.h"
#include "models/protocol/id_comparisons.h"
#include "models/protocol/key_slot.h"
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
// with B stated as 5, A gets 1 and C gets 6. With B stated as 1, A gets 2 and C gets 3, unless the
// `least` epoch is 0.
NodeEpochs assign_epochs(const scenario::Scenario& scenario, const NodeIndices& masters,
                         protocol::Epoch least) {
  NodeEpochs epochs(scenario.nodes.size()), stated;
  for (const std::size_t i : masters) {
    if (scenario.nodes[i].epoch) stated.push_back(epochs[i] = scenario.nodes[i].epoch->value);
  }
  protocol::Epoch next = least;
  for (const std::size_t i : masters) {
    while (contains(stated, next)) ++next;  // Skip the epochs that are taken.
    if (!scenario.nodes[i].epoch) epochs[i] = next++;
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
// SOURCE: Redis 7.0.15, clusterBumpConfigEpochWithoutConsensus in src/cluster.c.
std::pair<NodeIndices, NodeIndices> classify_epochs(const scenario::Scenario& scenario,
                                                    const InitialOrder& order,
                                                    const std::vector<Involvement>& involvement) {
  const NodeEpochs& epochs = order.epochs;
  const NodeIndices masters = sort_masters(scenario, epochs);
  const auto contests = [&](std::size_t i) { return can_contest_slots(involvement[i]); };
  const auto skips_bump = [&](std::size_t i) {
    return may_bump_epoch(involvement[i]) && epochs[i] != 0 &&
           epochs[i] == order.current_epoch.value_or(epochs[masters.back()]);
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
  return find_command_step(scenario, [&](const oper::PlanCommand& command) {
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
    return std::ranges::any_of(op.steps, [&](const oper::PlanStep& step) {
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

// Returns the masters that may bump their config epoch. Involvement::full includes more, since a
// view or a harmless command also gives it.
NodeIndices list_bumping_masters(scenario::Scenario scenario) {
  const auto has_tool = [](const scenario::OperatorSpec& op) { return op.tool.has_value(); };
  const auto sends = [&](const char* action) { return sends_action(scenario, action); };
  const bool has_cause = std::ranges::any_of(scenario.operators, has_tool) ||
                         std::ranges::any_of(std::array{"IMPORTING", "NODE", "BUMPEPOCH",
                                                        "FAILOVER", "MIGRATION", "MIGRATESLOTS"},
                                             sends);
  const std::vector<scenario::ViewSpec> views = std::exchange(scenario.views, {});
  const std::vector<Involvement> involvement = scenario::find_involvement(scenario);
  const NodeIndices masters = sort_masters(scenario, list_initial_epochs(scenario.nodes));
  return filter_to_vector(masters, [&](std::size_t i) {
    const auto* const view = find_by(views, &scenario::ViewSpec::node, scenario.nodes[i].name);
    return (has_cause && may_bump_epoch(involvement[i])) || (view && !view->importing.empty());
  });
}

// Whether a greater current epoch would make a master bump that otherwise keeps its config epoch.
bool can_skip_bump(const NodeEpochs& epochs, const NodeIndices& bumping_masters) {
  const protocol::Epoch greatest = std::ranges::max(epochs);
  return greatest != 0 && contains(bumping_masters, greatest, [&](auto i) { return epochs[i]; });
}

// Whether the view of every node has this member.
bool is_stated_in_views(const scenario::Scenario& scenario,
                        std::optional<protocol::Epoch> scenario::ViewSpec::* member) {
  return !scenario::has_default_views(scenario) && scenario.views.size() == scenario.nodes.size() &&
         std::ranges::all_of(scenario.views, [&](const auto& view) { return !!(view.*member); });
}

bool depends_on_current_epoch(const CheckTarget& target) {
  const scenario::Scenario& scenario = *target.scenario;
  if (scenario.current_epoch || is_stated_in_views(scenario, &scenario::ViewSpec::current_epoch))
    return false;
  if (depends_on_epoch_values(target)) return true;
  if (has_open_epochs(scenario)) return false;  // It is varied.
  const NodeIndices bumping = list_bumping_masters(scenario);
  if (scenario::has_fixed_epochs(scenario)) return !bumping.empty();  // Each has its own greatest.
  return can_skip_bump(list_initial_epochs(scenario.nodes), bumping);
}

// A takeover is the only bump that starts from the epoch of a replica.
bool depends_on_replica_epochs(const scenario::Scenario& scenario) {
  const auto is_open = [](const auto& node) { return node.replica_of && !node.epoch; };
  const auto takes_over = [](const oper::PlanCommand& command) {
    return equals_ignore_case(command.args.back().text, "TAKEOVER");
  };
  return std::ranges::any_of(scenario.nodes, is_open) && find_command_step(scenario, takes_over);
}

// An election has an epoch above every earlier vote, unless the replica's current epoch is stale.
bool depends_on_last_votes(const scenario::Scenario& scenario) {
  const auto may_be_stale = [](const auto& view) { return view.current_epoch.has_value(); };
  return scenario.has_replicas() && scenario::has_fixed_epochs(scenario) &&
         std::ranges::any_of(scenario.views, may_be_stale) &&
         !is_stated_in_views(scenario, &scenario::ViewSpec::last_vote_epoch);
}

// Whether a tool has two nodes to treat in turn that the scenario does not put in order, or its
// probes can see different moments.
bool depends_on_tool_order(const scenario::Scenario& scenario) {
  const std::size_t masters = scenario.master_names().size();
  const bool is_concurrent =
      std::ranges::count_if(scenario.operators, [](const auto& op) { return !op.wait_for; }) > 1;
  return std::ranges::any_of(scenario.operators, [&](const scenario::OperatorSpec& op) {
    if (!op.tool) return false;
    if (is_concurrent || op.tool->version == oper::ToolVersion::redis_trib_3_0) return true;
    if (op.tool->kind != oper::ToolKind::reshard)
      return masters > 2 || (op.tool->is_recovery() && !scenario.faults.empty());
    // It informs the destination and the source first. An atomic migration informs no node.
    return op.tool->sources.size() > 1 || (masters > 3 && !oper::is_atomic(op.tool->version));
  });
}

// A real tool finds the nodes in the view of the one on its command line, and skips those that are
// flagged as failed there. The model's tries them all.
// SOURCE: Redis 7.0.15, clusterManagerLoadInfoFromNode in src/redis-cli.c.
bool depends_on_first_node(const scenario::Scenario& scenario) {
  const auto has_tool = [](const scenario::OperatorSpec& op) { return op.tool.has_value(); };
  const auto lacks_node = [](const scenario::ViewSpec& view) {
    return !view.unknown.empty() || !view.failed.empty();
  };
  return std::ranges::any_of(scenario.operators, has_tool) &&
         (scenario::can_suspect_node(scenario) || std::ranges::any_of(scenario.views, lacks_node) ||
          !std::ranges::all_of(scenario.nodes, &scenario::NodeSpec::joined) ||
          sends_action(scenario, "FORGET") || sends_action(scenario, "RESET"));
}

bool has_unmapped_key(const scenario::SessionSpec& session) {
  for (const client::ProgramItem& item : session.program) {
    for (const auto& command : item.commands) {
      const protocol::Slot slot = protocol::key_slot(client::extract_keys(command).front());
      if (!contains(std::views::keys(session.map), slot)) return true;
    }
  }
  return false;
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

bool depends_only_on_epoch_order(const CheckTarget& target) {
  const bool has_terms = target.dialect.starts_with(protocol::kHandoverDialect);
  return !has_terms && !depends_on_epoch_values(target) && !has_other_epoch(*target.scenario);
}

bool takes_new_id(const scenario::Scenario& scenario) {
  return find_command_step(scenario, [](const oper::PlanCommand& command) {
    return scenario::find_command_action(command) == "RESET" &&
           equals_ignore_case(command.args.back().text, "HARD");
  });
}

std::vector<scenario::Assumption> list_unvaried_inputs(const CheckTarget& target) {
  if (target.is_textbook()) return {};
  const scenario::Scenario& scenario = target.scenario.value();
  std::vector<scenario::Assumption> list;
  if (has_open_epochs(scenario) && depends_on_epoch_values(target))
    list.push_back({"epoch-values", "unstated config epochs are the smallest unused numbers"});
  else if (has_open_epochs(scenario))
    list.push_back({"distinct-epochs", "no unstated config epoch equals that of another master"});
  if (depends_on_current_epoch(target))
    list.push_back({"current-epoch", "the current epoch is the greatest config epoch"});
  if (depends_on_replica_epochs(scenario))
    list.push_back({"replica-epochs", "a replica's own config epoch is 0"});
  if (depends_on_last_votes(scenario))
    list.push_back({"last-votes", "no vote was cast that the views do not state"});
  if (depends_on_tool_order(scenario))
    list.push_back({"tool-order", "a tool visits the nodes in the order of the scenario"});
  if (depends_on_first_node(scenario))
    list.push_back(
        {"tool-node", "the node on a tool's command line lists all running nodes as healthy"});
  if (std::ranges::any_of(scenario.clients.sessions, has_unmapped_key))
    list.push_back({"client-maps", "a client has cached only the slots in its 'map'"});
  return list;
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
  const auto groups = select_permuted(scenario, default_order, involvement);
  std::set known_classes = {classify_epochs(scenario, result.list[0], involvement)};
  // Stated epochs can contradict a permutation, so this classifies the order that has resulted.
  const auto add_if_new = [&](InitialOrder order) {
    if (known_classes.insert(classify_epochs(scenario, order, involvement)).second)
      result.list.push_back(std::move(order));
  };
  const auto add_permutations = [&](NodeIndices permuted, protocol::Epoch least) {
    for (std::size_t count = 0; count < kMaxPermutations; ++count) {
      // The order of the other masters is irrelevant, but they use up numbers. They usually take
      // the lowest. If B's epoch is stated as 2, however, A may need the 1 to be below B.
      for (const bool others_first : {true, false}) {
        NodeIndices masters = permuted;
        masters.insert(others_first ? masters.begin() : masters.end(), groups.second.begin(),
                       groups.second.end());
        add_if_new({assign_epochs(scenario, masters, least), ids});
      }
      if (!std::ranges::next_permutation(permuted).found) return;
    }
    result.is_truncated = true;
  };
  add_permutations(groups.first, /*least=*/1);
  // A new master has epoch 0. That gives another order only if stated epochs leave no room.
  const auto is_stated = [&](std::size_t i) { return scenario.nodes[i].epoch.has_value(); };
  if (std::ranges::any_of(default_order, is_stated)) add_permutations(groups.first, /*least=*/0);
  const NodeIndices bumping = list_bumping_masters(scenario);
  for (std::size_t i = 0, end = result.list.size(); !scenario.current_epoch && i < end; ++i) {
    InitialOrder order = result.list[i];
    order.current_epoch = std::ranges::max(order.epochs) + 1;
    if (can_skip_bump(order.epochs, bumping)) add_if_new(std::move(order));
  }
  result.epoch_orders = result.list.size();
  return result;
}

CheckTarget make_ordered_target(const CheckTarget& target, const InitialOrder& order) {
  // Traces embed the scenario, so it states the IDs and epochs only if they are not the defaults.
  scenario::Scenario scenario = target.scenario.value();
  const bool has_other_ids = order.ids != NodeIdChooser(target).default_ids();
  const bool has_other_epochs =
      order.epochs != list_initial_epochs(scenario.nodes) || order.current_epoch;
  const bool renews_views = has_other_epochs && scenario::has_default_views(scenario);
  for (std::size_t i = 0; i < scenario.nodes.size(); ++i) {
    scenario::NodeSpec& node = scenario.nodes[i];
    if (has_other_ids) node.id = {.value = order.ids[i], .at = node.name.at};
    if (has_other_epochs && !node.replica_of)
      node.epoch = {.value = order.epochs[i], .at = node.name.at};
  }
  if (order.current_epoch) scenario.current_epoch = {.value = *order.current_epoch};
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
