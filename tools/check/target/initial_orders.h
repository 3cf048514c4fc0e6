// The orders of the initial config epochs and node IDs that a scenario leaves open. The epochs
// decide whether a destination bumps its epoch, and the IDs which node wins an epoch collision.
//
// Only orders that can give different runs are listed. Those of the epochs are known at the start.
// Those of the IDs are found by searching: if a search with A < B < C compares only the IDs of A
// and B, add_id_orders() appends one order with B < A, and none that moves C.
// docs/internals/search.md has the argument for both.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/check/target/node_id_chooser.h"

namespace slotlab {

using NodeEpochs = std::vector<protocol::Epoch>;  // by node; unused for a replica
using NodeIndices = std::vector<std::size_t>;

struct InitialOrder {
  NodeEpochs epochs;
  std::vector<std::string> ids;          // by node
  std::vector<IdPair> fixed_pairs = {};  // Other orders cover the reverse of each.
  // If set, the current epoch, which is above all config epochs, as after a failed election.
  std::optional<protocol::Epoch> current_epoch = {};
};

struct InitialOrders {
  std::vector<InitialOrder> list;  // The first is that of the file.
  std::size_t epoch_orders = 1;    // So many come first, and differ only in their epochs.
  bool covers_epochs = true;       // They stand for all orders of the epochs that are not stated.
  bool is_truncated = false;       // There are too many to list.
};

// Whether the scenario leaves the config epoch of some master open.
bool has_open_epochs(const scenario::Scenario& scenario);

// Whether more than the order of the contesting masters' epochs can matter: a node can join with a
// current epoch of its own, or a goal reads an epoch. REQUIRES: `target` is a scenario.
bool depends_on_epoch_values(const CheckTarget& target);
// Whether a run reads the open config epochs only through protocol::Directory, and all new epochs
// are greater. REQUIRES: `target` is a scenario.
bool depends_only_on_epoch_order(const CheckTarget& target);
// Whether a node can get a new ID, whose order is not varied.
bool takes_new_id(const scenario::Scenario& scenario);

// Returns a clause for each input that the scenario leaves unstated, that the search does not vary,
// and on which a verdict of this scenario can depend. A textbook model has none.
std::vector<scenario::Assumption> list_unvaried_inputs(const CheckTarget& target);

// Returns orders with the default IDs. The open epochs are the smallest unused numbers from 1, or
// from 0 if only that gives the order. If their values matter, the orders cover them only for a
// goal or with `is_for_proof`, which takes many more.
// REQUIRES: `target` is a scenario.
InitialOrders list_epoch_orders(const CheckTarget& target, bool is_for_proof);

// Compiles `target` with the epochs and IDs of `order`. The result records the IDs that its nodes
// compare.
CheckTarget make_ordered_target(const CheckTarget& target, const InitialOrder& order);

// Returns, sorted, the pairs of nodes whose IDs any run of `ordered` has compared so far.
// REQUIRES: `ordered` is the result of make_ordered_target() for `order`.
std::vector<IdPair> list_compared_ids(const CheckTarget& ordered, const InitialOrder& order);

// Returns `orders` with one more for each pair that a search of list[index] has `compared`, unless
// the reverse of that pair is impossible or already covered.
InitialOrders add_id_orders(const CheckTarget& target, InitialOrders orders, std::size_t index,
                            const std::vector<IdPair>& compared);

// Returns the masters in ascending order of their epochs.
NodeIndices sort_masters(const scenario::Scenario& scenario, const NodeEpochs& epochs);

}  // namespace slotlab
