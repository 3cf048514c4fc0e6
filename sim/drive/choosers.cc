#include "sim/drive/choosers.h"

#include <algorithm>
#include <array>

#include "sim/base/assert.h"

namespace slotlab::sim {
namespace {

// Action groups in sampling order: deliveries, steps, then each fault kind and its recovery.
constexpr std::size_t kGroups = 2 + 2 * kRuleFaultKindCount;
std::size_t action_group(Action action) {
  switch (action.kind()) {
    case ActionKind::deliver:
      return 0;
    case ActionKind::step:
      return 1;
    case ActionKind::drop_reply:
      return 2 + 2 * static_cast<std::size_t>(FaultKind::drop_reply);
    case ActionKind::fault:
      return 2 + 2 * static_cast<std::size_t>(action.fault_kind());
    case ActionKind::recovery:
      return 3 + 2 * static_cast<std::size_t>(action.fault_kind());
  }
  SIM_ASSERT(false, std::string("invalid action kind"));
}

}  // namespace

std::uint32_t KindWeights::weight_for(std::size_t group) const {
  if (group < 2) return group == 0 ? deliver : step;
  return group % 2 == 0 ? fault : recovery;
}

KindChooser::KindChooser(std::uint64_t seed, KindWeights weights)
    : random_(Random(seed).stream("choice")), weights_(weights) {}

std::size_t KindChooser::choose(const World&, const std::vector<Action>& enabled) {
  std::array<std::uint64_t, kGroups> count{};
  for (const Action action : enabled) ++count[action_group(action)];
  std::uint64_t total = 0;
  for (std::size_t kind = 0; kind < kGroups; ++kind) {
    if (count[kind] > 0) total += weights_.weight_for(kind);
  }
  if (total == 0) return random_.below(enabled.size());
  std::uint64_t sample = random_.below(total);
  std::size_t chosen = 0;
  for (std::size_t kind = 0; kind < kGroups; ++kind) {
    if (count[kind] == 0) continue;
    const std::uint64_t weight = weights_.weight_for(kind);
    if (sample < weight) {
      chosen = kind;
      break;
    }
    sample -= weight;
  }
  std::uint64_t nth = random_.below(count[chosen]);
  for (std::size_t i = 0; i < enabled.size(); ++i) {
    if (action_group(enabled[i]) == chosen && nth-- == 0) return i;
  }
  SIM_ASSERT(false, std::string("no enabled action of the selected kind"));
}

}  // namespace slotlab::sim
