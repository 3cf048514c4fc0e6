// Gives the faults of a scenario to a sim::FaultInjector, and applies them when they are due.
#pragma once

#include <list>
#include <vector>

#include "sim/drive/fault_injector.h"
#include "tools/cluster/run/actor_group.h"

namespace slotlab::run {

// Returns the scenario's faults, including the aborts that `may-abort` permits.
std::vector<scenario::FaultSpec> list_fault_rules(const scenario::Scenario& scenario);

// Returns the phases of an operator in which a window is open, up to the one after its last step.
sim::Window resolve_window(const scenario::Scenario& scenario, const scenario::WindowSpec& spec);

// Returns the ordinary condition that says how long a fault of this kind lasts.
scenario::Delay select_length(sim::FaultKind kind);

struct InjectedFault {
  scenario::FaultSpec rule;
  sim::Fault fault;
};

class ScenarioFaults {
 public:
  // Plans 1 to FaultSpec::max_count injections per rule, independently of the other rules. A rule
  // may have a window: the range of an operator's steps (phases) in which it applies. With
  // RunRequest::ordinary, takes its plan instead.
  ScenarioFaults(RunContext& context, ActorGroup& actors);

  // Triggers the injections that are due. Call it at the start and after each actor or script step.
  void on_step() {
    injector_.update();
    ++steps_;
  }
  // Injects the faults for which it would be too late after the next step of `actor`.
  void before_step(const std::string& actor);
  // Triggers the injections that were planned for a step that the run has not reached.
  void trigger_remaining() { injector_.arm_remaining(); }
  // Returns true if no injection or recovery is scheduled.
  bool is_idle() const { return injector_.is_idle() && pending_commands_ == 0; }
  const std::vector<InjectedFault>& injected() const { return injected_; }
  // Returns how many injections have had an effect, each on any number of nodes or links.
  std::uint64_t count() const { return count_; }
  bool is_permanent(const sim::Fault& fault) const;  // It was injected by a rule without recovery.

 private:
  struct Injection {
    scenario::FaultSpec rule;
    sim::Random random;
    sim::FaultInjector::Entry* entry = nullptr;
  };

  void add(const scenario::FaultSpec& rule, sim::Random random, const sim::FaultInstant& instant);
  void add_race(const scenario::FaultSpec& rule, sim::Random random);
  std::uint32_t get_phase(const Injection& injection) const;
  void inject(Injection& injection);
  sim::Duration sample_length(Injection& injection) const;  // until its recovery
  std::vector<sim::Fault> choose_faults(Injection& injection) const;
  bool inject_into_actor(const sim::Fault& fault);  // an abort or a lost reply; false if impossible
  void send_command(const InjectedFault& injection);  // It counts only if the node accepts it.

  RunContext& context_;
  ActorGroup& actors_;
  sim::FaultInjector injector_;
  std::list<Injection> injections_;  // a list, because the injector refers to its elements
  std::vector<InjectedFault> injected_;
  std::uint64_t count_ = 0;
  std::uint32_t steps_ = 0;  // calls of on_step() so far
  std::size_t pending_commands_ = 0;
};

}  // namespace slotlab::run
