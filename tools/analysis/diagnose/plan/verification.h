// Model-checks repair plans and unsafe actions. Each check starts from the observed state of one
// slot (slot_scenario.h). Searches are limited by states, not time, so their results repeat.
#pragma once

#include <optional>
#include <string>

#include "sim/trace/trace.h"
#include "tools/analysis/check/check.h"
#include "tools/analysis/diagnose/plan/candidates.h"

namespace slotlab::repair {

struct PlanViolation {
  std::string property;  // for "P leads to Q", this is Q
  std::optional<sim::Severity> severity = {};
  std::optional<Timeline> counterexample = {};
  std::optional<sim::Trace> trace = {};  // the counterexample in replayable form
  bool certain = false;  // unsafe actions only: the violation occurs in every interleaving
};

// The result of one search.
struct VerificationResult {
  scenario::Scenario scenario = {};  // as searched, with an operator that executes the plan
  sim::Verdict verdict = sim::Verdict::inconclusive;
  std::uint64_t states = 0;
  std::string error = {};  // why the model cannot represent the check; empty if it can
  std::vector<PlanViolation> violations = {};  // the worst first

  bool passed() const { return verdict == sim::Verdict::holds || verdict == sim::Verdict::bounded; }
};

// Avoids repeating a search when a cluster is diagnosed again in the same state.
struct VerificationCache {
  std::vector<std::pair<scenario::Scenario, VerificationResult>> entries;
};

// The two searches of a plan. An operator that stops after any command, or loses a reply, needs no
// search of its own: the invariants are checked in every state between two commands.
struct PlanVerification {
  VerificationResult fault_free;  // must pass
  // One crash of any node, with failover and restart. Not run unless `fault_free` has passed.
  std::optional<VerificationResult> with_crash = {};

  std::uint64_t states() const { return fault_free.states + (with_crash ? with_crash->states : 0); }
  // Ranks the plans that have passed; lower is better. 0: a crash causes no lasting damage.
  unsigned risk() const;
};

// Checks whether the nodes come to agree on the slot's owner without intervention.
VerificationResult verify_self_healing(const SlotContext& context);
PlanVerification verify_repair(const SlotContext& context, const Candidate& candidate);

// Unsafe actions are checked without replicas and faults, so a violation is due to the action.
VerificationResult check_unsafe_action(const SlotContext& context, const UnsafeCandidate& action);

// Describes the effect of the violation, such as "deletes keys" or "can delete keys".
std::string describe_violation(const PlanViolation& violation);

}  // namespace slotlab::repair
