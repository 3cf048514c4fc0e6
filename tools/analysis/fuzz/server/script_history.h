// The results of a script's steps, and what they mean for the verdict of the run.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/analysis/fuzz/server/run_request.h"

namespace slotlab::fuzz::server {

struct StepResult {
  std::string error = {};   // empty if the step has succeeded
  std::string output = {};  // the error text of the server or tool, if any
  std::optional<properties::Violation> violation = {};  // a failed assertion; an error is none
  std::set<Goal> achieved = {};
  std::optional<std::string> log = {};  // all output of a tool, if the run is recorded
};

struct StepRecord {
  std::size_t index = 0;
  StepResult result = {};
  bool was_hit = false;  // by a fault of a node that the step uses
};

struct ScriptHistory {
  std::vector<StepRecord> steps = {};        // in the order in which they have ended
  std::vector<StepRecord> effects = {};      // of their accepted commands, at the end of the run
  std::vector<std::string> operations = {};  // see RunOutcome
  std::set<std::string> unchecked = {};      // likewise
  bool has_reached_end = false;
  bool has_pending_effect = false;  // see ScriptEffects::await()
};

// Returns `outcome` with the operations, goals, errors and logs of the script.
RunOutcome judge_script(const std::vector<scenario::ScriptStep>& specs,
                        const ScriptHistory& history, RunOutcome outcome);

}  // namespace slotlab::fuzz::server
