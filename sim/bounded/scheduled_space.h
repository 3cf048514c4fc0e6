// The runs of a system with a bounded number of delays (delay_scheduler.h), as a state graph for
// analyses that need every end state. They are the runs that search_bounded() explores.
#pragma once

#include <map>
#include <vector>

#include "sim/bounded/delay_scheduler.h"

namespace slotlab::sim {

// A state is that of the SystemSpace, followed by one component for the scheduler. Suspensions,
// resumptions and stale heartbeats are merged into the next edge. Not thread-safe.
class ScheduledSpace final : public Space {
 public:
  using State = std::span<const std::uint32_t>;

  // REQUIRES: `space` does not drop inert messages and outlives this object.
  ScheduledSpace(SystemSpace& space, std::vector<ActorId> servers, std::uint32_t max_delays);

  std::size_t width() const override { return space_.width() + 1; }
  std::vector<std::vector<std::uint32_t>> initial() const override;
  Fingerprint fingerprint(State state) const override;
  void expand(State state, const Fingerprint& fingerprint, Successors& out) const override;

  PropertyBits check(State state) const override { return space_.check(strip(state)); }
  // Several edges of a state can have the same action, so a search could not replay a
  // counterexample. The predicates are available only through check().
  std::size_t property_count() const override { return 0; }
  const std::string& property_name(std::size_t p) const override { return space_.property_name(p); }
  Modality property_modality(std::size_t p) const override { return space_.property_modality(p); }
  std::string explain(std::size_t p, State state) const override {
    return space_.explain(p, strip(state));
  }
  EventLabel describe(State state, Action action) const override {
    return space_.describe(strip(state), action);
  }
  std::vector<Fact> local_view(State state) const override {
    return space_.local_view(strip(state));
  }
  std::vector<Bound> bounds() const override { return space_.bounds(); }
  std::string describe_omission() const override { return space_.describe_omission(); }

 private:
  struct Schedule {
    std::vector<Suspension> suspended;
    bool is_gossiping = false;
    std::uint32_t delays_left = 0;
    auto operator<=>(const Schedule&) const = default;
  };

  State strip(State state) const { return state.first(space_.width()); }
  ScheduledState decode(State state) const;
  std::uint32_t intern(const ScheduledState& state, std::uint32_t delays_left) const;
  void add_successors(State origin, const ScheduledState& state, std::uint32_t delays_left,
                      Successors& out) const;
  void add_edge(State origin, Action action, const ScheduledState& next, std::uint32_t delays_left,
                Successors& out) const;

  const SystemSpace& space_;
  const std::uint32_t max_delays_;
  WorkMeter meter_;
  mutable DelayScheduler scheduler_;
  mutable std::map<Schedule, std::uint32_t> ids_;
  mutable std::vector<Schedule> schedules_;
};

}  // namespace slotlab::sim
