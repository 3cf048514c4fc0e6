#include "sim/drive/choosers.h"

#include <algorithm>
#include <array>
#include <stdexcept>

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

// Identifies the PCT thread to which an action belongs.
std::uint64_t thread_key(Action action) {
  switch (action.kind()) {
    case ActionKind::deliver:
      return action.bits;
    case ActionKind::step:
    case ActionKind::drop_reply:
    case ActionKind::fault:
      return Action::make(action.kind(), action.a()).bits;
    case ActionKind::recovery:
      return Action::recovery(action.fault_kind(), 0, 0).bits;
  }
  SIM_ASSERT(false, std::string("invalid action kind"));
}

}  // namespace

UniformChooser::UniformChooser(std::uint64_t seed) : random_(Random(seed).stream("choice")) {}

std::size_t UniformChooser::choose(const World&, const std::vector<Action>& enabled) {
  return random_.below(enabled.size());
}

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

PctChooser::PctChooser(std::uint64_t seed, PctOptions options)
    : priorities_(Random(seed).stream("priority")),
      choices_(Random(seed).stream("choice")),
      options_(options) {
  if (options.depth < 1 || options.expected_steps < 1 || options.quantum < 1) {
    throw std::invalid_argument("PCT: depth, expected_steps and quantum must be at least 1");
  }
  Random changes = Random(seed).stream("change");
  for (std::uint32_t i = 1; i < options.depth; ++i) {
    change_points_.push_back(changes.below(options.expected_steps));
  }
  std::sort(change_points_.begin(), change_points_.end());
}

PctChooser::Thread& PctChooser::thread(std::uint64_t key) {
  const auto [at, inserted] = threads_.try_emplace(key);
  if (inserted) at->second.priority = static_cast<std::int64_t>(priorities_.bits() >> 1);
  return at->second;
}

void PctChooser::demote(Thread& thread) {
  thread.priority = --lowest_;
  thread.turns = 0;
}

std::size_t PctChooser::choose(const World&, const std::vector<Action>& enabled) {
  const auto highest = [&] {
    Thread* best = nullptr;
    for (const Action action : enabled) {
      Thread& candidate = thread(thread_key(action));
      if (best == nullptr || candidate.priority > best->priority) best = &candidate;
    }
    return best;
  };
  Thread* best = highest();
  for (const std::uint64_t change : change_points_) {
    if (change != events_) continue;
    demote(*best);
    best = highest();
  }
  ++events_;
  std::vector<std::size_t> indices;
  for (std::size_t i = 0; i < enabled.size(); ++i) {
    if (&thread(thread_key(enabled[i])) == best) indices.push_back(i);
  }
  if (++best->turns >= options_.quantum) demote(*best);
  return indices[choices_.below(indices.size())];
}

}  // namespace slotlab::sim
