// The state graph of a System, as a Space. The environment, local states and channel states are
// interned, and a global state is the tuple of their Ids: component 0 is the environment, followed
// by one component per actor and one per link. Local transitions are memoized (system_tables.h).
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "sim/search/space.h"
#include "sim/system/world.h"

namespace slotlab::sim {

struct SystemSpaceOptions {
  bool drop_inert = false;  // drop messages that can no longer change their receiver (inert.h)
};

struct SystemTables;  // system_tables.h

class SystemSpace : public Space {
 public:
  SystemSpace(std::shared_ptr<const System> system, std::vector<Property> properties,
              SystemSpaceOptions options = {});
  ~SystemSpace() override;

  std::size_t width() const override;
  std::vector<std::vector<std::uint32_t>> initial() const override;
  Fingerprint fingerprint(std::span<const std::uint32_t> state) const override;
  void expand(std::span<const std::uint32_t> state, const Fingerprint& fingerprint,
              Successors& out) const override;
  void compute_missing(std::string_view missing) override;
  PropertyBits check(std::span<const std::uint32_t> state) const override;
  std::size_t property_count() const override;
  const std::string& property_name(std::size_t property) const override;
  Modality property_modality(std::size_t property) const override;
  std::string explain(std::size_t property, std::span<const std::uint32_t> state) const override;
  EventLabel describe(std::span<const std::uint32_t> state, Action action) const override;
  std::vector<Fact> local_view(std::span<const std::uint32_t> state) const override;
  std::vector<Bound> bounds() const override;
  bool has_step_budgets() const override;
  std::string find_blocking_bound(std::span<const std::uint32_t> state,
                                  std::size_t property) const override;
  std::string describe_approximation(std::size_t property) const override;
  std::string describe_omission() const override;
  bool validate_reductions() override;
  std::vector<Statistic> statistics() const override;
  std::uint64_t memory_bytes() const override;

  const System& system() const;
  // Coverage of the states expanded so far: whether SystemSpec::faults[rule] was injected in any,
  // and the greatest Process::phase() of an actor.
  bool was_injected(std::size_t rule) const;
  std::uint32_t max_phase(ActorId actor) const;
  // Calls `visitor` with a view of `state`. The view is valid only during the call.
  void visit_state(std::span<const std::uint32_t> state,
                   const std::function<void(const SystemView&)>& visitor) const;
  // Interns the current state of `world` and returns its components.
  std::vector<std::uint32_t> intern_state(const World& world) const;

 private:
  friend class DelayScheduler;  // computes single transitions instead of all successors
  class Retrier;                // step_budgets.cc
  std::unique_ptr<SystemTables> tables_;
  mutable std::shared_ptr<Retrier> retrier_;  // created on first use, under the lock of the tables
};

}  // namespace slotlab::sim
