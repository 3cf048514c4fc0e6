// Commands are tried in the model before anybody reads of them: the slot as it stands, in all
// orders of events, with the nodes that matter to it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/repair/slot_status.h"
#include "models/repair/candidates.h"
#include "models/analysis/check/check.h"

namespace slotlab::cli {

// The error policy of the operator in try_remedy() and try_recall(), as the report prints it.
inline constexpr const char* kErrorPolicy =
    "stop if a precondition is false or a reply is missing or different. Do not skip or retry the "
    "step: run slotlab diagnose again.";

// What is tried on.
struct Patient {
  const scenario::Scenario& cluster;  // where it stands, as the import has it
  const Fate& fate;
  protocol::Slot slot = 0;
  std::string dialect;
  std::set<std::string> retired;  // failed masters without slots; omitted like replicas
};

struct Tryout {
  std::string scenario;  // the file that was searched
  std::uint64_t states = 0;
  bool complete = false;        // all interleavings were explored and all properties decided
  std::string error;            // why the model rejected the initial state; empty if it did not
  std::string broken;           // the worst of the properties that do not hold; empty: all do
  std::optional<Timeline> run;  // a shortest one to it
  std::string trace;            // the same as a file that `slotlab show` plays again
  bool certain = false;         // of a temptation: so it comes in every order of events
  bool well() const { return complete && broken.empty(); }
};

// Nobody does anything: does it heal?
Tryout try_waiting(const Patient& patient);
// With one restart of any node, one lost answer, and an operator who stops after any command.
// The plan must also be able to complete without a fault.
Tryout try_remedy(const Patient& patient, const std::vector<Act>& acts);
// The servers move the slot themselves, and are told to stop at any moment. As try_remedy().
Tryout try_recall(const Patient& patient, const Recall& recall);
// The unwise way, while a client writes. Without any fault.
Tryout try_unwise_recall(const Patient& patient, const Recall& recall);
// Without any fault: what is wrong with it is its own.
Tryout try_temptation(const Patient& patient, const Temptation& temptation);

// Describes a violated property as a predicate: "deletes keys", "can delete keys".
std::string describe_violation(const Tryout& trial);

}  // namespace slotlab::cli
