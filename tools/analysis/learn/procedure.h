// Model-checks a procedure that a learner has written. A procedure has one Redis command per line,
// optionally followed by "until" and a condition of models/operator/condition.h.
#pragma once

#include <cstdint>
#include <string>

#include "tools/analysis/context.h"
#include "tools/analysis/learn/level.h"

namespace slotlab::learn {

// Returns the level's scenario with the procedure as its operator, and with the keys that the
// level's setup creates. Steps are labelled with their line numbers.
// ERRORS: throws InputError with the line number.
scenario::Scenario compile_procedure(const Level& level, const std::string& text);

struct ProcedureResult {
  Status status = Status::inconclusive;
  std::string reason = {};  // unless it passed
  std::uint64_t states = 0;
  sim::Trace trace = {};  // the counterexample; has no events if there is none
};

// Searches the runs with the level's faults within the scenario's `max-delays` (see sim/bounded),
// and the runs without faults with one more delay. No run may meet a condition of Level::mistakes.
// A run without faults must also keep the scenario's properties, never redirect clients in a loop,
// and finish with the level's goals.
// ERRORS: as compile_procedure().
ProcedureResult check_procedure(const Level& level, const std::string& text,
                                const AnalysisContext& context);

struct ProcedureHint {
  Status status = Status::inconclusive;  // of the given procedure; an invalid one has failed
  std::string reason = {};               // unless it passed
  std::string advice = {};               // "insert `B> PING` after line 2"; may be empty
  std::string procedure = {};            // the text after that change
};

// Suggests a change of one line, unless the procedure passes. Of the changes that lead towards the
// level's solution, it selects the one with which the checker gets furthest.
// ERRORS: throws InputError for more than 100 lines.
ProcedureHint find_procedure_hint(const Level& level, const std::string& text,
                                  const AnalysisContext& context);

}  // namespace slotlab::learn
