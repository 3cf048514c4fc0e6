// Searches one level in several initial orders. It keeps the forks (sim/bounded/fork.h) of earlier
// orders, so that a similar one searches only the runs in which it can differ.
// See docs/internals/search.md.
#pragma once

#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "tools/check/search/engines.h"
#include "tools/check/target/initial_orders.h"

namespace slotlab {

class SharedStarts {
 public:
  // REQUIRES: `target` is a scenario, of which `orders` are to be searched.
  SharedStarts(const CheckTarget& target, const InitialOrders& orders);

  // The findings omit the runs that an earlier order has had. The work includes them, so that
  // budgets are spent about as if nothing were shared.
  // REQUIRES: `ordered` is the target in that order. All requests are for the same level, and each
  // lists some of the properties of the one before it.
  SearchFindings search_level(const CheckTarget& ordered, const InitialOrder& order,
                              BoundedSearch request);

 private:
  // The orders that differ only in one open input.
  using Family = std::tuple<sim::OpenInputs, NodeEpochs, std::optional<protocol::Epoch>>;
  // What the first order of a family leaves to the others.
  struct Start {
    std::vector<sim::Fork> forks = {};
    std::vector<std::size_t> properties = {};
    std::uint64_t work = 0;  // up to the forks
  };
  std::vector<Family> list_families(const InitialOrder& order) const;  // the smallest first

  bool shares_across_epochs_;
  std::map<Family, Start> starts_;
};

}  // namespace slotlab
