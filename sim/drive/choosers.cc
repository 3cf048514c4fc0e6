#include "sim/drive/choosers.h"

#include <algorithm>
#include <array>
#include <stdexcept>

#include "sim/base/assert.h"

namespace slotlab::sim {
namespace {

// Action groups in sampling order: deliveries, steps, then each fault kind and its recovery.
constexpr std::size_t kGroups = 2 + 2 * kFaultKinds;
std::size_t group_of(Action action) {
  switch (action.kind()) {
    case ActionKind::deliver:
      return 0;
    case ActionKind::step:
      return 1;
    case ActionKind::lose_reply:
      return 2 + 2 * static_cast<std::size_t>(FaultKind::lose_reply);
    case ActionKind::fault:
      return 2 + 2 * static_cast<std::size_t>(action.fault_kind());
    case ActionKind::mending:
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
    case ActionKind::lose_reply:
    case ActionKind::fault:
      return Action::make(action.kind(), action.a()).bits;
    case ActionKind::mending:
      return Action::mending(action.fault_kind(), 0, 0).bits;
  }
  SIM_ASSERT(false, std::string("invalid action kind"));
}

}  // namespace

UniformChooser::UniformChooser(std::uint64_t seed) : random_(Random(seed).stream("choice")) {}

std::size_t UniformChooser::choose(const World&, const std::vector<Action>& possible) {
  return random_.below(possible.size());
}

std::uint32_t KindWeights::of(std::size_t group) const {
  if (group < 2) return group == 0 ? deliver : step;
  return group % 2 == 0 ? fault : mending;
}

KindChooser::KindChooser(std::uint64_t seed, KindWeights weights)
    : random_(Random(seed).stream("choice")), weights_(weights) {}

std::size_t KindChooser::choose(const World&, const std::vector<Action>& possible) {
  std::array<std::uint64_t, kGroups> count{};
  for (const Action action : possible) ++count[group_of(action)];
  std::uint64_t total = 0;
  for (std::size_t kind = 0; kind < kGroups; ++kind) {
    if (count[kind] > 0) total += weights_.of(kind);
  }
  if (total == 0) return random_.below(possible.size());
  std::uint64_t ticket = random_.below(total);
  std::size_t chosen = 0;
  for (std::size_t kind = 0; kind < kGroups; ++kind) {
    if (count[kind] == 0) continue;
    const std::uint64_t weight = weights_.of(kind);
    if (ticket < weight) {
      chosen = kind;
      break;
    }
    ticket -= weight;
  }
  std::uint64_t nth = random_.below(count[chosen]);
  for (std::size_t i = 0; i < possible.size(); ++i) {
    if (group_of(possible[i]) == chosen && nth-- == 0) return i;
  }
  SIM_ASSERT(false, std::string("no enabled action of the selected kind"));
}

PctChooser::PctChooser(std::uint64_t seed, PctOptions options)
    : priorities_(Random(seed).stream("priority")),
      choices_(Random(seed).stream("choice")),
      options_(options) {
  if (options.depth < 1 || options.steps_expected < 1 || options.patience < 1) {
    throw std::invalid_argument("PCT: depth, expected_steps and quantum must be at least 1");
  }
  Random changes = Random(seed).stream("change");
  for (std::uint32_t i = 1; i < options.depth; ++i) {
    changes_.push_back(changes.below(options.steps_expected));
  }
  std::sort(changes_.begin(), changes_.end());
}

PctChooser::Thread& PctChooser::thread(std::uint64_t key) {
  const auto [at, fresh] = threads_.try_emplace(key);
  if (fresh) at->second.priority = static_cast<std::int64_t>(priorities_.bits() >> 1);
  return at->second;
}

void PctChooser::put_last(Thread& thread) {
  thread.priority = --lowest_;
  thread.turns = 0;
}

std::size_t PctChooser::choose(const World&, const std::vector<Action>& possible) {
  const auto highest = [&] {
    Thread* best = nullptr;
    for (const Action action : possible) {
      Thread& candidate = thread(thread_key(action));
      if (best == nullptr || candidate.priority > best->priority) best = &candidate;
    }
    return best;
  };
  Thread* best = highest();
  for (const std::uint64_t change : changes_) {
    if (change != events_) continue;
    put_last(*best);
    best = highest();
  }
  ++events_;
  std::vector<std::size_t> indices;
  for (std::size_t i = 0; i < possible.size(); ++i) {
    if (&thread(thread_key(possible[i])) == best) indices.push_back(i);
  }
  if (++best->turns >= options_.patience) put_last(*best);
  return indices[choices_.below(indices.size())];
}

}  // namespace slotlab::sim
