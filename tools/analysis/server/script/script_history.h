// The results of a script's steps, and what they mean for the verdict of the run.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "models/operator/condition.h"
#include "tools/cluster/run/run_request.h"

namespace slotlab::run {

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

// Selects the part of a reply or a log that a failed assertion is about. Private to this directory.

// Returns the lines of CLUSTER NODES that the condition tests, or the line that is most similar to
// its text, if there is one. Node IDs must have been replaced by names.
std::optional<std::string> find_excerpt(const std::string& text, const oper::Condition& condition);

// Returns true if `line` contains `pattern`, in which '*' stands for any characters.
bool contains_pattern(std::string_view line, std::string_view pattern);
bool contains_any(const std::string& text, const std::vector<std::string>& parts);

}  // namespace slotlab::run
