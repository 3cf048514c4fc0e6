// Model-checks a procedure that a learner has written. A procedure has one Redis command per
// line, optionally followed by "until" and a condition of models/operator/condition.h.
#pragma once

#include <string>

#include "models/scenario/scenario.h"
#include "sim/trace/trace.h"
#include "tools/check/context.h"
#include "tools/learn/session/level.h"

namespace slotlab::learn {

bool is_comment_or_blank(std::string_view row);

// Returns the level's scenario with the procedure as its operator, and with the keys that the
// level's setup creates. Steps are labelled with their line numbers.
// ERRORS: throws InputError with the line number.
scenario::Scenario compile_procedure(const Level& level, const std::string& text);

struct ProcedureResult {
  AnalysisStatus status = AnalysisStatus::inconclusive;
  std::string reason = {};               // why the procedure has not passed
  std::vector<std::string> causes = {};  // of an outage or a loss of data
  std::string extent = {};               // the runs that a complete check searches, as a clause
  sim::Trace trace = {};                 // the counterexample; has no events if there is none
  std::optional<std::size_t> passed_stages = {};  // searches passed; unset for an invalid procedure
};

enum class Effort : std::uint8_t { full, quick };  // `quick` omits the runs with one more delay

// Searches the runs with up to `max-delays` delays (deviations from the usual order), or one more
// if a run has none of the level's faults. No run may meet a condition of Level::mistakes. A run
// without faults must also satisfy the scenario's properties, never redirect clients in a loop,
// and finish with the level's goals met.
// ERRORS: as compile_procedure().
ProcedureResult check_procedure(const Level& level, const std::string& text,
                                Effort effort = Effort::full);

struct ProcedureHint {
  AnalysisStatus status =
      AnalysisStatus::inconclusive;  // of the given procedure; an invalid one has failed
  std::string reason = {};           // why that procedure has not passed
  std::string advice = {};           // "insert `B> PING` after line 2"; may be empty
  std::string procedure = {};        // the text after that change
};

// Suggests a change of one line, unless the procedure passes. Of the changes that lead towards the
// level's solution, it selects the one that passes the most stages of the check.
// ERRORS: throws InputError for more than 100 lines.
ProcedureHint find_procedure_hint(const Level& level, const std::string& text);

}  // namespace slotlab::learn
