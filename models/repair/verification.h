// Model-checks repair plans and unsafe actions before they are reported. Each check starts from the
// observed state of one slot and explores all interleavings on the relevant nodes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/analysis/check/check.h"
#include "models/repair/candidates.h"
#include "models/repair/slot_status.h"

namespace slotlab::cli {

// The operator's error policy in verify_repair() and verify_cancel(), as the report prints it.
inline constexpr const char* kErrorPolicy =
    "stop if a precondition is false or a reply is missing or different. Do not skip or retry the "
    "step: run slotlab diagnose again.";

// The slot and the cluster state from which a check starts.
struct SlotContext {
  const scenario::Scenario& cluster;  // the imported state
  const SlotStatus& status;
  protocol::Slot slot = 0;
  std::string dialect;
  std::set<std::string> retired;  // failed masters without slots; omitted like replicas
};

struct VerificationResult {
  std::string scenario;  // the checked scenario, as YAML
  std::uint64_t states = 0;
  bool complete = false;          // all interleavings were explored and all properties decided
  std::string error;              // why the model rejected the initial state; empty if it did not
  std::string violated_property;  // the most severe violated property; empty if there is none
  std::optional<Timeline> counterexample;  // a shortest counterexample for that property
  std::string trace;                       // the counterexample as a trace file for `slotlab show`
  bool certain = false;  // unsafe actions only: the violation occurs in every interleaving
  bool passed() const { return complete && violated_property.empty(); }
};

// Checks whether the slot converges without intervention.
VerificationResult verify_self_healing(const SlotContext& context);
// Checks a plan with one restart of any node, one dropped reply, and an operator that may abort
// after any command. The plan must also be able to complete without a fault.
VerificationResult verify_repair(const SlotContext& context, const std::vector<Act>& acts);
// Checks the cancellation of an atomic slot migration at any point of its progress, with the faults
// of verify_repair().
VerificationResult verify_cancel(const SlotContext& context, const CancelPlan& cancel_plan);
// Checks the unsafe way to cancel, with a concurrent client write and without faults.
VerificationResult check_unsafe_cancel(const SlotContext& context, const CancelPlan& cancel_plan);
// Checks an action without faults, so that any violation is due to the action itself.
VerificationResult check_unsafe_action(const SlotContext& context, const UnsafeCandidate& action);

// Describes a violated property as a verb phrase: "deletes keys", "can delete keys".
std::string describe_violation(const VerificationResult& verification);

}  // namespace slotlab::cli
