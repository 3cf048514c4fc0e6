// The one grammar of steps, such as "B> CLUSTER SETSLOT 7 NODE B; crash B forever; settle". A word
// has the same meaning wherever it is accepted. See "Steps" in docs/reference/cli.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/resp.h"
#include "models/scenario/step.h"

namespace slotlab::scenario {

// Where steps are written. That decides which words are available.
enum StepPlace : std::uint8_t {
  kInSession = 1,      // `slotlab step`, `slotlab learn` and the page
  kInDirectedRun = 2,  // directed.runs and the probes
  kInServe = 4,        // the control commands of `slotlab serve`
  kInTimedRun = 8,     // timed.runs and `slotlab compare --run`
  kInTest = 16,        // TestCluster
};

struct StepScope {
  StepPlace place = kInSession;
  std::vector<protocol::Identity> nodes = {};  // If one has a port, its address names it too.
  std::string default_node = {};  // gets a command that names no node; if empty, that is an error
  std::vector<std::string> suggested = {};  // for an unknown word; if empty, all of the place
};
StepScope make_step_scope(StepPlace place, const std::vector<std::string>& nodes);

// In a session, a node can be named in any case. Returns its name then, and otherwise `word`.
std::string respell_node(const StepScope& scope, const std::string& word);

// ERRORS: the parsers throw InputError without a location. It may contain the unescaped input.

// Returns the name of the node that `word` names.
std::string find_node_name(const StepScope& scope, const std::string& word);
// Parses one step.
Step parse_step(std::string_view text, const StepScope& scope);
// Likewise, for a step that has been split into words. It cannot be a Redis command.
Step parse_step(const protocol::Args& words, const StepScope& scope);
// Parses steps that are separated by ';' or line breaks. An error quotes its step.
std::vector<Step> parse_steps(std::string_view text, const StepScope& scope);
// Splits at ';' and at line breaks, except within a quoted word. Omits blank steps.
std::vector<std::string> split_steps(std::string_view text);

// Parses a condition such as "A sees B fail". Returns nullopt if it is malformed.
std::optional<NodeCondition> parse_node_condition(std::string_view text);

// The inverse of parse_step(), such as "crash B". REQUIRES: the action is available in kInServe.
std::string format_action(const StepAction& action);

struct StepHelp {
  std::string_view name, arguments, description;
};
std::vector<StepHelp> list_step_words(StepPlace place);
// Returns the modelled Redis commands in upper case, such as "GET" and "CLUSTER NODES".
std::vector<std::string> list_redis_commands();

}  // namespace slotlab::scenario
