#include "tools/check/search/shared_starts.h"

#include <algorithm>

#include "sim/base/ranges.h"

namespace slotlab {
namespace {

// See protocol::kIdOrder.
constexpr sim::OpenInputs kOtherIds = 1, kOtherLowerEpochs = 2, kOtherEpochs = 4;

// Puts the epochs from 1 to `last` in ascending order, so that all their permutations are equal.
NodeEpochs sort_epochs(NodeEpochs epochs, protocol::Epoch last) {
  const auto is_permuted = [&](protocol::Epoch epoch) { return epoch > 0 && epoch <= last; };
  NodeEpochs sorted = filter_to_vector(epochs, is_permuted);
  std::ranges::sort(sorted);
  auto next = sorted.begin();
  for (protocol::Epoch& epoch : epochs) {
    if (is_permuted(epoch)) epoch = *next++;
  }
  return epochs;
}

// Converts a set of the properties `from`, by their positions, to one of the properties `to`.
std::uint32_t convert_properties(std::uint32_t set, const std::vector<std::size_t>& from,
                                 const std::vector<std::size_t>& to) {
  std::uint32_t converted = 0;
  for (std::size_t i = 0; i < to.size(); ++i)
    converted |= (set >> find_index(from, to[i]).value() & 1) << i;
  return converted;
}

}  // namespace

SharedStarts::SharedStarts(const CheckTarget& target, const InitialOrders& orders)
    : shares_across_epochs_(orders.epoch_orders > 1 && depends_only_on_epoch_order(target)) {}

std::vector<SharedStarts::Family> SharedStarts::list_families(const InitialOrder& order) const {
  std::vector<Family> families = {{kOtherIds, order.epochs, order.current_epoch}};
  const protocol::Epoch greatest = std::ranges::max(order.epochs);
  if (!shares_across_epochs_ || greatest == 0) return families;
  families.emplace_back(kOtherLowerEpochs, sort_epochs(order.epochs, greatest - 1),
                        order.current_epoch);
  families.emplace_back(kOtherEpochs, sort_epochs(order.epochs, greatest), order.current_epoch);
  return families;
}

// A search from the forks of one family finds those of the smaller families again.
OrderStart SharedStarts::find_start(const InitialOrder& order,
                                    const std::vector<std::size_t>& properties) const {
  OrderStart start;
  for (const Family& family : list_families(order)) {
    const Level* const level = find_or_null(levels_, family);
    if (level == nullptr) {
      start.tracked_inputs |= std::get<sim::OpenInputs>(family);
      continue;
    }
    start.shared_work = level->work;
    for (sim::Fork& fork : start.forks.emplace(level->forks)) {
      fork.prefix.unmet = convert_properties(fork.prefix.unmet, level->properties, properties);
      fork.prefix.inputs = 0;
    }
    break;
  }
  return start;
}

void SharedStarts::add(const InitialOrder& order, const std::vector<std::size_t>& properties,
                       const OrderStart& start, const sim::Forks& forks) {
  for (const Family& family : list_families(order)) {
    const sim::OpenInputs input = std::get<sim::OpenInputs>(family);
    if ((start.tracked_inputs & input) == 0) continue;
    const auto is_first_read = [&](const sim::Fork& each) {
      return (each.new_inputs & input) != 0;
    };
    Level level{filter_to_vector(forks.list, is_first_read), properties, start.shared_work};
    for (std::size_t read = 0; read < forks.work.size(); ++read)
      level.work += (read & input) == 0 ? forks.work[read] : 0;
    levels_.emplace(family, std::move(level));
  }
}

}  // namespace slotlab
