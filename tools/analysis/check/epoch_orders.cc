// Tries the permutations of the masters, and keeps one of each class that gives the same runs. An
// epoch is "stated" if the scenario gives it. The other epochs are chosen here.
#include "tools/analysis/check/epoch_orders.h"

#include <algorithm>
#include <set>

#include "models/scenario/build.h"
#include "models/scenario/involvement.h"
#include "sim/base/ranges.h"

namespace slotlab {
namespace {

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

}  // namespace slotlab
