#include "tools/check/search/shared_starts.h"

#include <algorithm>
#include <utility>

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

// Prepares forks from a search of the properties `from` for a search of the properties `to`.
std::vector<sim::Fork> convert_forks(std::vector<sim::Fork> forks,
                                     const std::vector<std::size_t>& from,
                                     const std::vector<std::size_t>& to) {
  for (sim::Fork& fork : forks) {
    const std::uint32_t unmet = std::exchange(fork.prefix.unmet, 0);
    for (std::size_t i = 0; i < to.size(); ++i)
      fork.prefix.unmet |= (unmet >> find_index(from, to[i]).value() & 1) << i;
    fork.prefix.inputs = 0;
  }
  return forks;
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

// The order starts from the smallest family that is known, and is the first of the smaller ones.
// Their forks are at or after its starts, so it finds them all.
SearchFindings SharedStarts::search_level(const CheckTarget& ordered, const InitialOrder& order,
                                          BoundedSearch request) {
  const std::vector<std::size_t>& properties = request.properties.value();
  std::vector<Family> new_families;
  std::uint64_t shared_work = 0;
  for (const Family& family : list_families(order)) {
    if (const Start* const start = find_or_null(starts_, family)) {
      request.options.starts = convert_forks(start->forks, start->properties, properties);
      shared_work = start->work;
      break;
    }
    new_families.push_back(family);
    request.tracked_inputs |= std::get<sim::OpenInputs>(family);
  }
  SearchFindings found = search(ordered, request);
  found.bounded->work += shared_work;
  if (!found.forks) return found;
  for (const Family& family : new_families) {
    const sim::OpenInputs input = std::get<sim::OpenInputs>(family);
    const auto is_first_read = [&](const sim::Fork& each) {
      return (each.new_inputs & input) != 0;
    };
    Start& start = starts_[family] = {filter_to_vector(found.forks->list, is_first_read),
                                      properties, shared_work};
    for (std::size_t read = 0; read < found.forks->work.size(); ++read)
      start.work += (read & input) == 0 ? found.forks->work[read] : 0;
  }
  return found;
}

}  // namespace slotlab
