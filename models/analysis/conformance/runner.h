// Runs a transcript's steps on a target, and compares the results with the transcript or with
// another run. Comparison is exact, after each reply is reduced according to its RecordMode.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "models/analysis/conformance/target.h"
#include "models/analysis/conformance/transcript.h"

namespace slotlab::conform {

// The results of running a transcript.
struct RunOutput {
  std::vector<Json> steps;                // per executed step: its reply, views or keys, else null
  Json final_views;                       // null if the run ended early
  std::optional<std::string> wait_error;  // set if the run ended because a wait timed out
};

RunOutput run_steps(const Transcript& transcript, Target& target);
// Returns the results recorded in the transcript.
RunOutput get_recorded_output(const Transcript& transcript);

struct Difference {
  std::size_t step = 0;  // 1-based; 0 for the final views
  std::size_t line = 0;  // the step's line in the file; 0 for the final views
  std::string where;     // "reply", "B.currentEpoch", "wait"
  Json script;           // the step as written, without reply or views
  Json expected, got;    // null if the value is missing
};

// Returns the differences in step order.
std::vector<Difference> find_differences(const Transcript& transcript, const RunOutput& expected,
                                         const RunOutput& got);

}  // namespace slotlab::conform
