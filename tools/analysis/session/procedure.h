// Model-checks a procedure that a learner has written.
#pragma once

#include <cstdint>
#include <string>

#include "tools/analysis/context.h"
#include "tools/analysis/session/level.h"

namespace slotlab::session {

struct ProcedureResult {
  Status status = Status::inconclusive;
  std::string reason = {};  // unless it passed
  std::uint64_t states = 0;
  sim::Trace trace = {};  // the counterexample; has no events if there is none
};

// `text` has one Redis command per line, optionally followed by "until" and a condition of
// models/operator/condition.h. The procedure passes if it can finish, and no interleaving violates
// the properties of the level's scenario, makes clients loop, or ends without the level's goals.
// ERRORS: throws InputError with the line number.
ProcedureResult check_procedure(const Level& level, const std::string& text,
                                const AnalysisContext& context);

}  // namespace slotlab::session
