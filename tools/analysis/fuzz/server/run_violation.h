// A violation in a run on server binaries, with its cause.
#pragma once

#include <string>
#include <tuple>
#include <vector>

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "models/properties/violation_text.h"
#include "sim/base/ranges.h"

namespace slotlab::fuzz::server {

struct Cause {
  std::string text = {};       // the chain of reasons, or else the last changes
  std::string mechanism = {};  // cause::name_chain(); empty if no reason is known
  std::string entry = {};      // "docs/findings.md, finding 2"; empty if it is undocumented
  bool is_documented() const { return !entry.empty(); }
  auto members() { return std::tie(text, mechanism, entry); }  // for serialization
};

struct RunViolation : properties::Violation {
  Cause cause = {};
  std::vector<std::string> other_checks = {};  // other checks violated with the same severity
  std::vector<std::string> damaged_keys = {};  // keys that are missing or lost a write; sorted

  bool is_server_failure() const {
    return property == properties::kNoServerCrash || property == properties::kNoServerHang;
  }
  // The loss of k1 is like the loss of k2, but crashes at two different assertions are not alike.
  bool is_like(const properties::Violation& other) const {
    return property == other.property && severity == other.severity &&
           has_same_defect(*this, other);
  }
  auto members() {
    return std::tuple_cat(Violation::members(), std::tie(cause, other_checks, damaged_keys));
  }
};

class ServerContext;
// Returns the violation with its cause, once the run has ended. For a lost write of a workload,
// this also adds an event to the trace.
RunViolation explain_violation(ServerContext& context, RunViolation violation);

// Returns the text of a cause for a report, with its entry in the documentation. May be empty.
std::string format_cause(const Cause& cause);

}  // namespace slotlab::fuzz::server
