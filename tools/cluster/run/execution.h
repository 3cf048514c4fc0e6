// Drives one run in virtual time, on model nodes or on binaries: the operators, clients and faults
// until all are idle, and then the final checks.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/system/world.h"
#include "tools/cluster/monitor/checks.h"
#include "tools/cluster/run/participants.h"
#include "tools/cluster/run/run_request.h"
#include "tools/cluster/run/scenario_faults.h"
#include "tools/cluster/run/traffic.h"

namespace slotlab::run {

// Returns the violation as which damage is reported.
using DamageNamer = std::function<properties::Violation(const cluster::Damage&)>;

class Execution {
 public:
  // The operators and clients start in their states in `model`. `max_actor_pause` limits the random
  // time between their steps, unless the timing is ordinary.
  Execution(RunContext& context, const sim::World& model, sim::Duration max_actor_pause = {});

  void start();  // schedules the first steps and faults
  // Advances time until they have ended, and `is_other_work_done` holds if it is set.
  void finish_work(const std::function<bool()>& is_other_work_done = {});
  void record_progress();  // call after each step of that other work
  // Advances time until the cluster is quiescent, and then reads its state and keys. Returns
  // nullopt if it is not. `interrupted_slots` is as in cluster::RunTask.
  // REQUIRES: no further fault or recovery is scheduled, and RunContext::loop is not running.
  std::optional<cluster::Evidence> observe_end(const cluster::SlotRanges& interrupted_slots = {});

  // Starts `next` in place of the operators, whose times it forgets.
  void start_operator(const oper::Operator& next);
  void abort_operators();
  // Waits as observe_end() does, but keeps the traffic, and then runs `recovery` in place of the
  // operators. No further fault occurs. Returns its first index in RunContext::events().
  std::size_t recover(const oper::Operator& recovery);

  // The outcome has no events and logs. The first function leaves out the final checks.
  RunOutcome summarize() const;
  RunOutcome judge(const std::optional<cluster::Evidence>& end,
                   const DamageNamer& name = &cluster::Damage::violation);

  // Returns what has used up the events of a timed run, as a clause, or "" if some are left.
  std::string describe_exhaustion() const;

  const ActorGroup& actors() const { return actors_; }
  const Traffic& traffic() const { return traffic_.value(); }  // REQUIRES: ordinary timing
  Traffic& traffic() { return traffic_.value(); }
  bool is_permanent(const sim::Fault& fault) const { return faults_.is_permanent(fault); }

 private:
  void before_step(const std::string& actor);
  cluster::Evidence observe(const cluster::SlotRanges& interrupted_slots);
  cluster::Quiescence await_quiescence(const cluster::SlotRanges& interrupted_slots);
  void sample(const std::vector<scenario::CheckSpec>& checks);
  void record_phase(const std::string& actor);

  RunContext& context_;
  cluster::History& history_ = context_.monitor.history();
  ActorGroup actors_;
  ScenarioFaults faults_;
  Participants participants_;
  std::optional<Traffic> traffic_;
  bool is_recovering_ = false;
  std::map<std::string, std::vector<sim::Duration>> step_times_;  // see RunOutcome
  // By operator, its phase and its last progress. The phase of a tool restarts with each plan.
  std::map<std::string, std::pair<std::size_t, sim::Duration>> phases_;
};

scenario::Scenario remove_random_faults(scenario::Scenario scenario);

// Whether gossip leaves the initial state alone: no special view, replica migration or epoch clash.
bool has_stable_start(const scenario::Scenario& scenario, cluster::Cluster& cluster);

// Returns the `sometimes` properties that have not held yet, and the checks "P leads to Q".
std::vector<scenario::CheckSpec> list_sampled_goals(const cluster::History& history,
                                                    const RunRequest& request);
std::vector<scenario::CheckSpec> list_sampled_invariants(const cluster::History& history,
                                                         const RunRequest& request);

struct EndVerdict {
  std::vector<RunViolation> violations = {};
  std::set<std::string> unchecked = {}, open_checks = {};  // see RunOutcome
  bool is_complete = false;
  std::optional<cluster::Judgement> end = {};
};

// Of the sampled and the final violations, these report only the first of the highest severity,
// because the others are usually its consequences. If the request asks for all, they are in that
// order. The second is for a cluster that has not become quiescent.
EndVerdict judge_run(const cluster::Evidence& end, const RunRequest& request,
                     const DamageNamer& name = &cluster::Damage::violation);
EndVerdict judge_samples(const cluster::History& history, const RunRequest& request);

}  // namespace slotlab::run
