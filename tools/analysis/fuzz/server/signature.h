// Groups the failures of a fuzzing campaign.
#pragma once

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "sim/property/severity.h"

namespace slotlab::fuzz::server {

// Identifies a failure across runs and builds: by its cause (`detail`) or, if that is unknown, by
// the kinds of operation in its run, as in {"no-key-loss", permanent, "", {"crash", "migration"}}.
struct Signature {
  std::string check;
  sim::Severity severity = sim::Severity::permanent;
  std::string detail;                   // see describe_failure()
  std::vector<std::string> operations;  // sorted

  // Returns true if `other` is the same violation, with at least these kinds of operation.
  bool explains(const Signature& other) const {
    return check == other.check && severity == other.severity && detail == other.detail &&
           std::ranges::includes(other.operations, operations);
  }
  auto operator<=>(const Signature&) const = default;
  auto members() { return std::tie(check, severity, detail, operations); }
};

}  // namespace slotlab::fuzz::server
