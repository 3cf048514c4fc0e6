// Groups the failures of a fuzzing campaign.
#pragma once

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "sim/property/severity.h"

namespace slotlab::fuzz::server {

// Identifies a failure across runs and builds. It does not contain the steps that cause it.
struct Signature {
  std::string check;
  sim::Severity severity = sim::Severity::permanent;
  std::string detail;                   // see describe_failure()
  std::vector<std::string> operations;  // their kinds, sorted; empty if the violation has a detail

  // Returns true if `other` is the same violation, with at least these kinds of operation.
  bool covers(const Signature& other) const {
    return check == other.check && severity == other.severity && detail == other.detail &&
           std::ranges::includes(other.operations, operations);
  }
  auto operator<=>(const Signature&) const = default;
  auto members() { return std::tie(check, severity, detail, operations); }
};

}  // namespace slotlab::fuzz::server
