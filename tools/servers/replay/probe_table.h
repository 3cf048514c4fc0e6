// The probes that measure version rules. A probe is a short run whose outcome in the model depends
// on one rule. It does not state that outcome.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/protocol/dialect.h"

namespace slotlab::replay {

struct Probe {
  protocol::Rule rule;
  std::string scenario;  // YAML, without title, operators and checks
  std::string events;    // see scenarios/suite/directed.runs
  // A rule without which `rule` has no effect, and which it therefore implies.
  std::optional<protocol::Rule> implies = {};
};

// At most one per rule. A probe precedes those whose runs depend on its rule, where possible.
const std::vector<Probe>& list_probes();

}  // namespace slotlab::replay
