#include "sim/bounded/scheduled_space.h"

#include <utility>

namespace slotlab::sim {
namespace {

Fingerprint fingerprint_schedule(const ScheduledState& state, std::uint32_t delays_left) {
  Fingerprint key = state.compute_key() ^ delays_left;
  return splitmix64(key);
}

}  // namespace

ScheduledSpace::ScheduledSpace(SystemSpace& space, std::vector<ActorId> servers,
                               std::uint32_t max_delays)
    : space_(space), max_delays_(max_delays), scheduler_(space, std::move(servers), meter_) {}

std::uint32_t ScheduledSpace::intern(const ScheduledState& state, std::uint32_t delays_left) const {
  const auto [entry, is_new] = ids_.try_emplace({state.suspended, state.is_gossiping, delays_left},
                                                static_cast<std::uint32_t>(schedules_.size()));
  if (is_new) schedules_.push_back(entry->first);
  return entry->second;
}

ScheduledState ScheduledSpace::decode(State state) const {
  ScheduledState decoded;
  decoded.components.assign(state.begin(), state.end() - 1);
  decoded.fingerprint = space_.fingerprint(decoded.components);
  decoded.suspended = schedules_[state.back()].suspended;
  decoded.is_gossiping = schedules_[state.back()].is_gossiping;
  return decoded;
}

std::vector<std::vector<std::uint32_t>> ScheduledSpace::initial() const {
  std::vector<std::uint32_t> state = scheduler_.initial().components;
  state.push_back(intern(scheduler_.initial(), max_delays_));
  return {state};
}

Fingerprint ScheduledSpace::fingerprint(State state) const {
  return fingerprint_schedule(decode(state), schedules_[state.back()].delays_left);
}

void ScheduledSpace::expand(State state, const Fingerprint&, Successors& out) const {
  add_successors(state, decode(state), schedules_[state.back()].delays_left, out);
}

// The recursion ends because each suspension costs a delay and is resumed at most once.
void ScheduledSpace::add_successors(State origin, const ScheduledState& state,
                                    std::uint32_t delays_left, Successors& out) const {
  std::vector<Choice> choices;
  std::vector<Action> path;
  scheduler_.list_choices(state, delays_left, choices);
  for (const Choice& choice : choices) {
    ScheduledState next = state;
    scheduler_.take(next, choice, path);
    if (choice.action) {
      add_edge(origin, *choice.action, next, delays_left - choice.delays, out);
    } else {
      add_successors(origin, next, delays_left - choice.delays, out);
    }
  }
}

void ScheduledSpace::add_edge(State origin, Action action, const ScheduledState& next,
                              std::uint32_t delays_left, Successors& out) const {
  const std::size_t first = out.changes.size();
  for (std::uint32_t i = 0; i < origin.size(); ++i) {
    const std::uint32_t value =
        i < next.components.size() ? next.components[i] : intern(next, delays_left);
    if (value != origin[i]) out.changes.push_back({i, value});
  }
  out.entries.push_back({.fingerprint = fingerprint_schedule(next, delays_left),
                         .action = action,
                         .first_change = static_cast<std::uint32_t>(first),
                         .change_count = static_cast<std::uint16_t>(out.changes.size() - first)});
}

}  // namespace slotlab::sim
