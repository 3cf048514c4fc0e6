// A violation in a run on server binaries, with its cause and the signature that groups it.
#pragma once

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "models/properties/violation_text.h"

namespace slotlab::fuzz::server {

// The mechanism that led to a violation. If it is unknown, `signature` is empty.
struct Cause {
  std::string text = {};       // one or two sentences about this run
  std::string signature = {};  // the same for all runs with this mechanism, on any build
  std::string entry = {};      // "docs/findings.md, finding 2"; empty if it is undocumented
  bool is_documented() const { return !entry.empty(); }
  auto members() { return std::tie(text, signature, entry); }  // for serialization
};

// The kind and the values that tell two defects of one property apart. format_defect() shows them.
using DefectId = std::pair<properties::Violation::Kind, std::vector<std::string>>;

inline DefectId identify_defect(const properties::Violation& violation) {
  using enum properties::Violation::Kind;
  switch (violation.kind) {
    case server_crash:
      return {violation.kind, {violation.values.at(1)}};
    case failed_assertion:
    case topology_mismatch:
      return {violation.kind, {violation.values.at(0), violation.values.at(1)}};
    case old_address:
    case false_failure:
    case undetected_failure:
    case redirection_to_itself:
    case redirection_for_other_slot:
    case ask_for_some_keys:
      return {violation.kind, {}};
    default:
      return {};  // the other kinds count as one defect
  }
}

struct RunViolation : properties::Violation {
  Cause cause = {};
  std::vector<std::string> other_checks = {};  // other checks violated with the same severity
  std::vector<std::string> damaged_keys = {};  // keys that are missing or lost a write; sorted

  bool is_server_failure() const {
    return property == properties::kNoServerCrash || property == properties::kNoServerHang;
  }
  bool is_like(const properties::Violation& other) const {  // ignores which keys and slots it hits
    return property == other.property && severity == other.severity &&
           identify_defect(*this) == identify_defect(other);
  }
  auto members() {
    return std::tuple_cat(Violation::members(), std::tie(cause, other_checks, damaged_keys));
  }
};

// Identifies a failure across runs and builds: by its cause (`detail`) or, if that is unknown, by
// the kinds of operation in its run, as in {"no-key-loss", permanent, "", {"crash", "migration"}}.
struct Signature {
  std::string check;
  sim::Severity severity = sim::Severity::permanent;
  std::string detail;                        // such as the cause, or a failed assertion
  std::vector<std::string> operations = {};  // sorted

  // Returns true if `other` is the same violation, with at least these kinds of operation.
  bool explains(const Signature& other) const {
    return check == other.check && severity == other.severity && detail == other.detail &&
           std::ranges::includes(other.operations, operations);
  }
  auto operator<=>(const Signature&) const = default;
  auto members() { return std::tie(check, severity, detail, operations); }
};

class RunContext;
void explain_violations(RunContext& context);  // sets their causes, once the run has ended

// Returns the text of a cause for a report, with its entry in the documentation.
std::string format_cause(const Cause& cause);

}  // namespace slotlab::fuzz::server
