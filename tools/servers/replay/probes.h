// Measures which rules (behaviours that differ between releases) a server binary follows. A probe
// is a script that runs in the model with one rule on and with it off. Both runs are then replayed
// on the binary. See docs/internals/conformance.md.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/dialect.h"
#include "tools/servers/process/server_binary.h"

namespace slotlab::replay {

// How the value of a rule is known. Unless it is measured, it is assumed from the version.
enum class RuleEvidence : std::uint8_t {
  measured,
  no_probe,
  no_effect,  // both runs agree equally well with the binary, whose other rules hide this one
  undecided,  // neither run agrees with the binary, or a replay is inconclusive
};

struct RuleMeasurement {
  protocol::Rule rule;
  bool enabled = false;
  bool in_table = false;  // the value that the built-in table has for the binary's version
  RuleEvidence evidence = RuleEvidence::no_probe;
  std::string problem = {};  // why the rule is undecided; may contain untrusted server output
  bool is_decided_by_count = false;  // both runs agree with the binary, and the longer one won
};

struct MeasuredDialect {
  // The binary's version, with +RULE or -RULE for each rule that differs from the table, as in
  // "redis-7.2.9-failover-moves-slots". The version still selects commands and error texts.
  std::string name;
  std::vector<RuleMeasurement> rules;  // indexed by protocol::Rule

  std::size_t count(RuleEvidence evidence) const;
};

// The result is deterministic, and takes a few CPU seconds. Once a sim::BudgetScope is exhausted,
// the remaining rules are undecided. To save time, `other` may be the dialect of a similar binary.
// Its measured rules are then copied, except for the `suspects`. REQUIRES: `binary` behaves like
// the dialect `other` in the probe of each rule not in `suspects`. ERRORS: throws InputError if the
// binary cannot be simulated.
MeasuredDialect measure_dialect(const cluster::ServerBinary& binary,
                                const MeasuredDialect& other = {},
                                const std::set<protocol::Rule>& suspects = {});

}  // namespace slotlab::replay
