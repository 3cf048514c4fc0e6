// Model-checks repair plans and unsafe actions before they are reported. Each check starts from the
// observed state of one slot and explores all interleavings on the relevant nodes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/repair/slot_status.h"
#include "models/repair/candidates.h"
#include "models/analysis/check/check.h"

namespace slotlab::cli {

// The operator's error policy in verify_repair() and verify_cancel(), as the report prints it.
inline constexpr const char* kErrorPolicy =
    "stop if a precondition is false or a reply is missing or different. Do not skip or retry the "
    "step: run slotlab diagnose again.";

// The slot and the cluster state from which a check starts.
struct Patient {
  const scenario::Scenario& cluster;  // the imported state
  const Fate& fate;
  protocol::Slot slot = 0;
  std::string dialect;
  std::set<std::string> retired;  // failed masters without slots; omitted like replicas
};

struct Tryout {
  std::string scenario;  // the checked scenario, as YAML
  std::uint64_t states = 0;
  bool complete = false;        // all interleavings were explored and all properties decided
  std::string error;            // why the model rejected the initial state; empty if it did not
  std::string broken;  // the most severe violated property; empty if there is none
  std::optional<Timeline> run;  // a shortest counterexample for that property
  std::string trace;  // the counterexample as a trace file for `slotlab show`
  bool certain = false;  // unsafe actions only: the violation occurs in every interleaving
  bool well() const { return complete && broken.empty(); }
};

// Checks whether the slot converges without intervention.
Tryout try_waiting(const Patient& patient);
// Checks a plan with one restart of any node, one dropped reply, and an operator that may abort
// after any command. The plan must also be able to complete without a fault.
Tryout try_remedy(const Patient& patient, const std::vector<Act>& acts);
// Checks the cancellation of an atomic slot migration at any point of its progress, with the faults
// of verify_repair().
Tryout try_recall(const Patient& patient, const Recall& recall);
// Checks the unsafe way to cancel, with a concurrent client write and without faults.
Tryout try_unwise_recall(const Patient& patient, const Recall& recall);
// Checks an action without faults, so that any violation is due to the action itself.
Tryout try_temptation(const Patient& patient, const Temptation& temptation);

// Describes a violated property as a verb phrase: "deletes keys", "can delete keys".
std::string describe_violation(const Tryout& trial);

}  // namespace slotlab::cli
