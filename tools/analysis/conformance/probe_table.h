// The probes that measure version rules. A probe is a short run whose outcome in the model depends
// on one rule. It does not state that outcome.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/protocol/dialect.h"

namespace slotlab::conformance {

struct Probe {
  protocol::Rule rule;
  std::string scenario;  // YAML, without title, operators and checks
  // Events, separated by "; ". One that is not enabled is skipped. They have three forms:
  //   A: CLUSTER FORGET B   sends a command to A, on one connection per node
  //   gossip A B            delivers all bus packets from A to B, then a new heartbeat
  //   deliver A -> B:       takes the first event whose identity, as in a trace, starts like this
  std::string events;
  // A rule without which `rule` has no effect, and which it therefore implies.
  std::optional<protocol::Rule> implies = {};
};

// At most one per rule. A probe precedes those whose runs depend on its rule, where possible.
std::vector<Probe> list_probes();

}  // namespace slotlab::conformance
