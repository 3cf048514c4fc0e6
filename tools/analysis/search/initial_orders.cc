// Whenever a model node compares two node IDs, it records the pair in the Directory of its target.
// After a search, that record tells which other orders of the IDs could give different runs.
#include "tools/analysis/search/initial_orders.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "models/protocol/id_comparisons.h"
#include "models/scenario/build.h"
#include "models/scenario/involvement.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/parallel/batch.h"
#include "tools/analysis/search/continuation.h"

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

// Returns equal values for two orders of `masters` (by ascending epoch) that give the same runs.
// Only two things matter: the order of the masters that can contest slots, and whether one that
// would bump its epoch skips that because it already has the greatest.
std::pair<NodeIndices, bool> classify_epochs(NodeIndices masters,
                                             const std::vector<Involvement>& involvement) {
  const bool can_skip_bump = may_bump_epoch(involvement[masters.back()]);
  std::erase_if(masters, [&](std::size_t i) { return !can_contest_slots(involvement[i]); });
  return {std::move(masters), can_skip_bump};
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

// Returns the sorted union of the `own` pairs of all MPI ranks. `ranks` is null without MPI.
std::vector<IdPair> unite_across_ranks(const std::vector<IdPair>& own, sim::Communicator* ranks) {
  std::vector<std::vector<IdPair>> by_rank(ranks == nullptr ? 1 : ranks->size());
  by_rank[ranks == nullptr ? 0 : ranks->rank()] = own;
  sim::share_results(ranks, by_rank);  // Fills in the elements of the other ranks.
  std::set<IdPair> all;
  for (const std::vector<IdPair>& each : by_rank) all.insert(each.begin(), each.end());
  return {all.begin(), all.end()};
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

EpochOrders list_other_epoch_orders(const scenario::Scenario& scenario) {
  constexpr std::size_t kMaxPermutations = 40'320;  // of 8 masters
  const std::vector<Involvement> involvement = scenario::find_involvement(scenario);
  const NodeIndices default_order = sort_masters(scenario, list_initial_epochs(scenario.nodes));
  auto [permuted, others] = select_permuted(scenario, default_order, involvement);
  std::set known_classes = {classify_epochs(default_order, involvement)};
  EpochOrders result;
  for (std::size_t count = 0; count < kMaxPermutations; ++count) {
    // The order of the other masters is irrelevant, but they use up numbers. They usually take the
    // lowest. If B's epoch is stated as 2, however, A can be below B only if they leave 1 to A.
    for (const bool others_first : {true, false}) {
      NodeIndices masters = permuted;
      masters.insert(others_first ? masters.begin() : masters.end(), others.begin(), others.end());
      NodeEpochs epochs = assign_epochs(scenario, masters);
      // Stated epochs can contradict the permutation, so classify the order that has resulted.
      const NodeIndices actual_order = sort_masters(scenario, epochs);
      const bool is_new = known_classes.insert(classify_epochs(actual_order, involvement)).second;
      if (is_new) result.orders.push_back(std::move(epochs));
    }
    if (!std::ranges::next_permutation(permuted).found) return result;
  }
  result.is_truncated = true;
  return result;
}

InitialOrders::InitialOrders(const CheckTarget& target)
    : original_(target), scenario_(target.scenario.value()), id_chooser_(target) {
  if (has_default_checks(target) && !scenario_.operators.empty()) goals_.emplace(target);
  const std::vector<std::string>& ids = id_chooser_.default_ids();
  orders_.push_back({scenario::list_initial_epochs(scenario_.nodes), ids});
  const auto has_open_epoch = [](const auto& node) { return !node.replica_of && !node.epoch; };
  varies_epochs_ = std::ranges::any_of(scenario_.nodes, has_open_epoch) &&
                   std::ranges::none_of(scenario_.views, &scenario::ViewSpec::relies_on_epochs);
  if (varies_epochs_) {
    const EpochOrders others = list_other_epoch_orders(scenario_);
    for (const NodeEpochs& epochs : others.orders) orders_.push_back({epochs, ids});
    is_truncated_ = others.is_truncated;
  }
  epoch_order_count_ = orders_.size();
}

const std::shared_ptr<CheckTarget>& InitialOrders::target(std::size_t index) {
  Order& order = orders_.at(index);
  if (!order.target) order.target = std::make_shared<CheckTarget>(compile(index));
  return order.target;
}

CheckTarget InitialOrders::compile(std::size_t index) const {
  // Traces embed the scenario, so it states the IDs and epochs only if they are not the defaults.
  const Order& order = orders_[index];
  const bool has_other_ids = order.ids != orders_.front().ids;
  const bool has_other_epochs = order.epochs != orders_.front().epochs;
  scenario::Scenario ordered = scenario_;
  for (std::size_t i = 0; i < ordered.nodes.size(); ++i) {
    scenario::NodeSpec& node = ordered.nodes[i];
    if (has_other_ids) node.id = {.value = order.ids[i], .at = node.name.at};
    if (has_other_epochs && !node.replica_of)
      node.epoch = {.value = order.epochs[i], .at = node.name.at};
  }
  CheckTarget target = make_target_like(original_, ordered, original_.search);
  target.name = original_.name;
  // A trace has the text as the user has written it, unless its run needs the reduced scenario.
  if (index == 0 && !original_.unreduced) target.scenario_text = original_.scenario_text;
  // Properties that are not in the scenario, such as that of --goal, must be copied.
  if (original_.has_replaced_properties) set_properties(original_.properties, target);
  if (goals_) goals_->add_to(target);
  return target;
}

// Returns, sorted, the pairs of nodes whose IDs any run of `searched` has compared so far.
std::vector<IdPair> InitialOrders::list_compared_ids(const Order& order,
                                                     const CheckTarget& searched) const {
  const protocol::Directory& directory = searched.roles->directory;
  std::set<IdPair> pairs;
  for (const auto& [first, second] : directory.comparisons->pairs()) {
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
void InitialOrders::add_id_orders(std::size_t index, sim::Communicator* ranks) {
  Order& order = orders_.at(index);
  const std::vector<IdPair> compared = list_compared_ids(order, *target(index));
  for (const IdPair pair : unite_across_ranks(compared, ranks)) {
    std::vector<IdPair> branch = order.fixed_pairs;
    branch.push_back({.smaller = pair.greater, .greater = pair.smaller});
    const auto ids = id_chooser_.choose_ids(branch);
    if (!ids) continue;  // The scenario or the fixed pairs rule out the reverse of this pair.
    orders_.push_back({.epochs = order.epochs, .ids = *ids, .fixed_pairs = branch});
    order.fixed_pairs.push_back(pair);
  }
}

// Executes `run` to quiescence on a fresh target, which then has only its comparisons on record.
std::vector<IdPair> InitialOrders::list_ids_compared_in(std::size_t index,
                                                        const sim::Run& run) const {
  const CheckTarget fresh = compile(index);
  Continuation replay(fresh);
  for (const sim::Action action : run.actions) replay.take(action);
  replay.finish(/*is_fair_only=*/false, [](sim::Action) {});
  return list_compared_ids(orders_[index], fresh);
}

std::string InitialOrders::describe(std::size_t index, const sim::Run& run) const {
  const Order& order = orders_.at(index);
  const bool has_branched_on_ids = !order.fixed_pairs.empty();
  std::vector<IdPair> compared;
  if (has_branched_on_ids) compared = list_ids_compared_in(index, run);
  // "C1 < D1" tells the user nothing if D1 is just one more replica like C1.
  std::erase_if(compared, [&](IdPair pair) { return id_chooser_.is_redundant(pair.greater); });
  const auto name = [&](std::size_t node) { return scenario_.nodes[node].name.value; };
  std::vector<std::string> epochs, ids, parts;
  for (const std::size_t i : sort_masters(scenario_, order.epochs)) {
    epochs.push_back(fmt::format("{} {}", name(i), order.epochs[i]));
  }
  for (const IdPair pair : compared) ids.push_back(name(pair.smaller) + " < " + name(pair.greater));
  if (varies_epochs_) parts.push_back(fmt::format("config epochs {}", fmt::join(epochs, ", ")));
  if (!ids.empty()) parts.push_back(fmt::format("node IDs {}", fmt::join(ids, ", ")));
  return join(parts, "; ");
}

}  // namespace slotlab
