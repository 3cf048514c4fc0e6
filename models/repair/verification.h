// Model-checks repair plans and unsafe actions before they are reported. Each check starts from the
// observed state of one slot and explores all interleavings on the relevant nodes.
#pragma once

#include <optional>
#include <string>

#include "models/analysis/check/check.h"
#include "models/repair/candidates.h"
#include "models/repair/slot_scenario.h"
#include "sim/trace/trace.h"

namespace slotlab::repair {

struct VerificationResult {
  scenario::Scenario scenario;  // the checked scenario; its operator executes the plan
  std::uint64_t states = 0;
  bool complete = false;  // all interleavings were explored and all properties decided
  std::string error;      // why the model cannot represent the check; empty if it can
  // The most severe violated property, or empty. For "P leads to Q", this is Q.
  std::string violated_property;
  std::optional<Timeline> counterexample;  // a shortest counterexample for that property
  std::optional<sim::Trace> trace;         // the counterexample in replayable form
  bool certain = false;  // unsafe actions only: the violation occurs in every interleaving
  bool passed() const { return complete && violated_property.empty(); }
};

// Checks whether the slot converges without intervention.
VerificationResult verify_self_healing(const SlotContext& context);
// Checks a plan with one restart of any node, one dropped reply, and an operator that may abort
// after any command. The plan must also be able to complete without a fault.
VerificationResult verify_repair(const SlotContext& context, const oper::Plan& plan);
// Checks the cancellation of an atomic slot migration at any point of its progress, with the faults
// of verify_repair().
VerificationResult verify_cancel(const SlotContext& context, const CancelPlan& cancel_plan);
// Checks the unsafe way to cancel, with a concurrent client write and without faults.
VerificationResult check_unsafe_cancel(const SlotContext& context, const CancelPlan& cancel_plan);
// Checks an action without faults, so that any violation is due to the action itself.
VerificationResult check_unsafe_action(const SlotContext& context, const UnsafeCandidate& action);

// Describes the effect of the violation, such as "deletes keys" or "can delete keys".
std::string describe_violation(const VerificationResult& verification);

}  // namespace slotlab::repair
