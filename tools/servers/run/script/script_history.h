// The results of a script's steps, and what they mean for the verdict of the run.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tools/cluster/run/run_request.h"
#include "tools/cluster/steps/step_text.h"

namespace slotlab::run {

using steps::contains_any;
using steps::TimedStepResult;

struct StepRecord {
  std::size_t index = 0;
  TimedStepResult result = {};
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
RunOutcome judge_script(const std::vector<scenario::Step>& specs, const ScriptHistory& history,
                        RunOutcome outcome);

}  // namespace slotlab::run
