// Conditions on the reply to a step. An operator uses them to check replies (PlanStep::expect), to
// poll (PlanStep::until) and to skip steps (PlanStep::only_if). A condition is evaluated on the
// text of one reply, with node ids replaced by names. It has no access to node state.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/protocol/command.h"

namespace slotlab::oper {

struct Condition {
  enum class Test : std::uint8_t {
    is,           // the reply equals `text`
    is_not,       // a reply arrived and differs from `text`
    contains,     // the reply contains `text`
    lacks,        // a reply arrived and does not contain `text`
    begins_with,  // the reply starts with `text`, such as an error code
    failed,       // error reply, no reply, or skipped step
    succeeded,    // any reply other than an error
    at_least,     // the reply is an integer that is not less than `number`
    // In a list of atomic migrations, the first with slot `number` has one of the states in `text`,
    // such as "running or success". "running" stands for all states that are not final.
    migration,
    // Tests of a CLUSTER NODES reply. Each holds if it is true of one of `nodes`.
    myself,          // the node sent the reply
    master,          // the node is listed as a master
    replica,         // the node is listed as a replica
    healthy,         // the node is listed without the flags fail and fail?
    failing,         // the node has one of these flags
    epoch,           // the node's config epoch is `number`
    greatest_epoch,  // no other master has an equal or greater config epoch
    knows_epoch,     // the node's config epoch is at least its entry in ReportedEpochs
    owner,           // the node owns slot `number`
    migrating,       // the sender migrates slot `number` to the node
    importing,       // the sender imports slot `number` from the node
  };
  Test test = Test::succeeded;
  std::string text = {};
  std::uint64_t number = 0;
  std::vector<std::string> nodes = {};  // names; in the tests of a slot, "" means no node

  bool tests_view() const { return test >= Test::myself; }
  bool tests_slot() const { return test >= Test::owner; }
  bool operator==(const Condition&) const = default;
};

// The result of executing or skipping one step.
struct StepResult {
  enum class Status : std::uint8_t { no_reply, error, ok };
  Status status = Status::no_reply;
  // Errors have no leading '-', integers are decimal, and arrays are joined with spaces.
  std::string text;
};

// Converts a reply to the text on which conditions are evaluated.
std::string flatten_reply(const protocol::Reply& reply);

// By node name, the config epoch that the node last listed for itself in a reply to the operator.
using ReportedEpochs = std::map<std::string, std::uint64_t>;

// Updates `epochs` if `reply` is the text of a CLUSTER NODES reply.
void record_reported_epoch(std::string_view reply, ReportedEpochs& epochs);

bool matches(const StepResult& result, const Condition& condition,
             const ReportedEpochs& epochs = {});

// Returns the part of a reply that `condition` tests, as one short line: "state completed", or
// "B master,fail? 5461-10922".
std::string excerpt_reply(std::string_view reply, const Condition& condition);

// Returns the final states that a command lists for atomic migrations, or none if it lists no
// migrations. `command` is its text.
std::vector<std::string> list_final_states(std::string_view command);

// Parses a condition such as "is not 0", "failed" or "owner 7 A or none". Returns nullopt on
// invalid syntax.
std::optional<Condition> parse_condition(std::string_view text);
std::string format_condition(const Condition& condition);

}  // namespace slotlab::oper
