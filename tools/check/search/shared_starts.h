// Keeps the forks (sim/bounded/fork.h) of the orders that one level has searched, so that a similar
// order searches only the runs in which it can differ. See docs/internals/search.md.
#pragma once

#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "sim/bounded/fork.h"
#include "tools/check/target/initial_orders.h"

namespace slotlab {

struct OrderStart {
  std::optional<std::vector<sim::Fork>> forks = {};  // unset: the initial state
  std::uint64_t shared_work = 0;                     // that the runs up to them have taken
  sim::OpenInputs tracked_inputs = 0;                // for later orders
};

class SharedStarts {
 public:
  // REQUIRES: `target` is a scenario, of which `orders` are to be searched.
  SharedStarts(const CheckTarget& target, const InitialOrders& orders);

  // `properties` are the indices of those that are searched. Later orders may have fewer.
  OrderStart find_start(const InitialOrder& order,
                        const std::vector<std::size_t>& properties) const;
  // Adds the result of a complete search from find_start().
  void add(const InitialOrder& order, const std::vector<std::size_t>& properties,
           const OrderStart& start, const sim::Forks& forks);

 private:
  // The orders that differ only in one open input.
  using Family = std::tuple<sim::OpenInputs, NodeEpochs, std::optional<protocol::Epoch>>;
  // Of the first order of a family.
  struct Level {
    std::vector<sim::Fork> forks;
    std::vector<std::size_t> properties;
    std::uint64_t work = 0;  // up to the forks
  };
  std::vector<Family> list_families(const InitialOrder& order) const;  // the smallest first

  bool shares_across_epochs_;
  std::map<Family, Level> levels_;
};

}  // namespace slotlab
