// A plan is the sequence of commands that an operator sends, each with a policy for error replies
// and missing replies. Scenario files and the tool models produce plans.
// A plan refers to nodes by name, so it is independent of the cluster that executes it.
//
//   Plan plan = {
//       make_command_step("B", {"CLUSTER", "SETSLOT", slot_arg(7), "IMPORTING", id_arg("A")}),
//       make_setslot_step("A", 7, "MIGRATING", "B"),
//       make_migrate_step(7, "A", "B"),
//   };
//   number_steps(plan);
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "models/operator/condition.h"
#include "models/protocol/slots.h"
#include "sim/base/sourced.h"
#include "sim/time/instant.h"

namespace slotlab::oper {

enum class OnError : std::uint8_t {
  stop,     // end the plan and report the error
  proceed,  // record the error and continue with the next step
  retry,    // resend the command up to `max_retries` times, then end the plan
};

enum class OnNoReply : std::uint8_t {
  wait,   // wait indefinitely; resend the command if its reply was lost
  stop,   // end the plan
  skip,   // continue with the next step
  retry,  // resend the command up to `max_retries` times, then end the plan
};

struct ErrorPolicy {
  OnError on_error = OnError::stop;
  OnNoReply on_no_reply = OnNoReply::wait;
  // Retries per step: 1..254, or 0 for unlimited. Errors, missing replies and replies that do not
  // match PlanStep::until all count.
  std::uint8_t max_retries = 3;
  bool operator==(const ErrorPolicy&) const = default;
};

inline constexpr ErrorPolicy kStopOnFailure{OnError::stop, OnNoReply::stop};
inline constexpr ErrorPolicy kContinueOnFailure{OnError::proceed, OnNoReply::skip};

// One argument of a command. A string converts implicitly to a plain argument.
struct CommandArg {
  enum class Kind : std::uint8_t {
    plain,
    slot,          // a slot number in decimal
    key,           // a key name
    node_id,       // a node name, sent as the node's id
    node_address,  // a node name, sent as two arguments: host and port
  };
  CommandArg(const char* literal) : text(literal) {}
  CommandArg(std::string literal) : text(std::move(literal)) {}
  CommandArg(Kind arg_kind, std::string value) : kind(arg_kind), text(std::move(value)) {}

  bool is_node() const { return kind == Kind::node_id || kind == Kind::node_address; }
  bool operator==(const CommandArg&) const = default;

  Kind kind = Kind::plain;
  std::string text;
};

CommandArg slot_arg(protocol::Slot slot);
CommandArg key_arg(std::string key);
CommandArg id_arg(std::string node);
CommandArg address_arg(std::string node);

struct PlanCommand {
  Sourced<std::string> command_text;  // as written in a scenario file and shown in timelines
  std::vector<CommandArg> args;
  std::vector<protocol::SlotRange> slots;  // slots that the command refers to
  bool operator==(const PlanCommand&) const = default;
};

// The time between two polls of PlanStep::until in a timed run.
inline constexpr sim::Duration kPollInterval = sim::milliseconds(10);

inline constexpr std::uint16_t kDefaultBatch = 10;  // that of redis-cli

// Step 3 of the documented migration procedure, as tools implement it: repeat CLUSTER GETKEYSINSLOT
// and MIGRATE on the source until no keys are returned.
// SOURCE: Redis 7.0.15, clusterManagerMigrateKeysInSlot in src/redis-cli.c.
struct MigrateKeys {
  Sourced<protocol::Slot> slot;
  Sourced<std::string> from, to;        // node names
  bool replace = false;                 // MIGRATE ... REPLACE
  std::uint16_t batch = kDefaultBatch;  // keys per MIGRATE, 1..1000
  std::uint32_t timeout_ms = 60000;     // the timeout argument of MIGRATE
  bool operator==(const MigrateKeys&) const = default;
};

// Makes a step conditional on the result of another step of the same plan.
struct OnlyIf {
  Sourced<std::string> step;  // its label; if it comes later, the condition is never met
  Condition condition;
  bool operator==(const OnlyIf&) const = default;
};

struct PlanStep {
  Sourced<std::string> label;       // a number or a name; unique in the plan
  Sourced<std::string> to;          // the node that receives the command; for `move`, the source
  std::optional<PlanCommand> send;  // exactly one of `send` and `move` is set
  std::optional<MigrateKeys> move;
  ErrorPolicy error_policy;
  std::vector<std::string> ignored_errors;       // errors with these prefixes count as success
  std::optional<OnlyIf> only_if;                 // the step is skipped unless this matches
  std::optional<Sourced<std::string>> wait_for;  // another operator or one of its steps
  std::optional<Condition> until;                // `send` only: resend until the reply matches
  // `send` only: a reply that does not match all of these is an error. Tested before `until`.
  std::vector<Condition> expect = {};
  // The step that this one repeats for another slot or node: "4" for the label "4 (slot 99)".
  std::optional<std::string> repeats = {};
  // If set, the step stands for one step per slot, and itself names the first. Only a scenario has
  // such steps; see models/scenario/ranges.h.
  std::optional<protocol::SlotRange> range = {};

  const std::string& base_label() const { return repeats ? *repeats : label.value; }
  bool operator==(const PlanStep&) const = default;
};

using Plan = std::vector<PlanStep>;

// Returns a label as it stands after the word "step": 4, but 'assign'.
inline std::string quote_label(const std::string& label) {
  return !label.empty() && label[0] >= '0' && label[0] <= '9' ? label : "'" + label + "'";
}

// The following functions return a step with the default error policy and without a label.

// Derives the command's text from `args`, and its slots from the slot and key arguments.
PlanStep make_command_step(std::string to, std::vector<CommandArg> args);
// CLUSTER SETSLOT. `peer` is empty if `action` is STABLE.
PlanStep make_setslot_step(std::string to, protocol::Slot slot, std::string action,
                           std::string peer = {});
PlanStep make_migrate_step(protocol::Slot slot, std::string from, std::string to,
                           bool replace = false);
// Starts an atomic migration: Redis at the destination, and Valkey at the source.
// SOURCE: the documentation of CLUSTER MIGRATION (Redis) and CLUSTER MIGRATESLOTS (Valkey).
PlanStep make_atomic_start(bool is_redis, const std::vector<protocol::SlotRange>& ranges,
                           const std::string& from, const std::string& to);

// Returns the conditions of `expect`, `until` and `only_if`.
std::vector<Condition> list_conditions(const PlanStep& step);

// Labels the steps "1", "2" and so on.
void number_steps(Plan& plan);

// The two commands that a MigrateKeys step repeats. `options`, such as AUTH, precede KEYS.
std::vector<CommandArg> make_getkeys_args(const MigrateKeys& move);
std::vector<CommandArg> make_migrate_args(const MigrateKeys& move,
                                          const std::vector<std::string>& keys,
                                          const std::vector<std::string>& options = {});

// Joins arguments with spaces, quoting them where a scenario file requires it.
std::string format_args(const std::vector<CommandArg>& args);

}  // namespace slotlab::oper
