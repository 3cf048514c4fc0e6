// A step names nodes, but a server prints their IDs and addresses. These functions translate the
// text of a step, and find the part of a reply or a log that a failed assertion is about.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/operator/binding.h"
#include "models/operator/condition.h"
#include "tools/cluster/steps/timed_executor.h"

namespace slotlab::steps {

inline constexpr const char* kNoOldId = "the node has no previous ID";

std::string expand_placeholders(const oper::Binding& binding, std::string text);  // as "<A.id>"
// Whether `text` refers to A.old although A still has its first ID.
bool lacks_old_id(const oper::Binding& binding, const std::string& text);
// For "to B", returns "to ID", "to IP:PORT", "to IP PORT" and "to B".
std::vector<std::string> list_patterns(const oper::Binding& binding, const std::string& text);
// Returns the condition as it applies to a text in which node names have replaced the IDs.
oper::Condition use_node_names(const oper::Binding& binding, oper::Condition condition);

// Returns the lines of CLUSTER NODES that the condition tests, or the line that is most similar to
// its text, if there is one. Node IDs must have been replaced by names.
std::optional<std::string> find_excerpt(const std::string& text, const oper::Condition& condition);
bool contains_any(const std::string& text, const std::vector<std::string>& parts);

TimedStepResult fail_assertion(const std::string& step_name, const std::string& assertion,
                               const std::string& outcome);

// Returns a handler for the results of `count` parts of a step, one for each of its nodes. After
// the last, it calls `end` with the first error, the first violation, and all goals and replies.
ResultHandler join_results(std::size_t count, ResultHandler end);

}  // namespace slotlab::steps
