// Injects each of a scenario's faults at a random point of every run in which its window opens.
#pragma once

#include <list>
#include <vector>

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

class RandomFaults {
 public:
  // Plans 1 to FaultSpec::max_count injections per rule, independently of the other rules. A rule
  // may have a window: the range of an operator's steps (phases) in which it applies. With
  // RunRequest::ordinary, takes its plan instead.
  RandomFaults(RunContext& context, ActorGroup& actors);

  // Triggers the injections that are due. Call it at the start and after each actor or script step.
  void on_step();
  // Injects the faults for which it would be too late after the next step of `actor`.
  void before_step(const std::string& actor);
  // Triggers the injections that were planned for a step that the run has not reached.
  void trigger_remaining();
  // Returns true if no injection or recovery is scheduled.
  bool is_idle() const { return scheduled_ == 0; }
  const std::vector<InjectedFault>& injected() const { return injected_; }
  // Returns how many injections have had an effect, each on any number of nodes or links.
  std::uint64_t count() const { return count_; }
  bool is_permanent(const sim::Fault& fault) const;  // It was injected by a rule without recovery.

 private:
  struct Injection {
    scenario::FaultSpec rule;
    sim::Random random;
    sim::Window window = {};
    // When it is due: the operator's phase if it has a window, else a count of on_step().
    std::uint64_t trigger = 0;
    std::optional<sim::Duration> offset = {};  // from then, if it is planned and not random
    bool triggered = false, is_done = false;
  };

  void plan(const scenario::FaultSpec& rule, sim::Random random);
  std::uint32_t get_phase(const Injection& injection) const;
  std::uint64_t measure_progress(const Injection& injection) const;  // towards its `trigger`
  void trigger(Injection& injection);  // schedules inject() after a random delay, only once
  void schedule(sim::Duration delay, std::function<void()> task);
  void inject(Injection& injection);
  sim::Duration sample_length(Injection& injection) const;  // until its recovery
  std::vector<sim::Fault> choose_faults(Injection& injection) const;
  bool inject_into_actor(const sim::Fault& fault);  // an abort or a lost reply; false if impossible
  void send_command(const InjectedFault& injection);  // It counts only if the node accepts it.

  RunContext& context_;
  ActorGroup& actors_;
  std::list<Injection> injections_;  // a list, because scheduled tasks refer to its elements
  std::vector<InjectedFault> injected_;
  std::uint64_t count_ = 0;
  std::uint64_t steps_ = 0;    // calls of on_step() so far
  std::size_t scheduled_ = 0;  // pending injections and recoveries
};

}  // namespace slotlab::run
