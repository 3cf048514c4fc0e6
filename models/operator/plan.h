// A plan is the sequence of commands that an operator sends, with a policy for error replies and
// missing replies. It is the only description of operator behaviour: a manual procedure and an
// automated tool differ only in their Plan.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "models/operator/condition.h"
#include "models/protocol/slots.h"
#include "sim/system/actor.h"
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
  // match Step::until all count.
  std::uint8_t max_retries = 3;
  bool operator==(const ErrorPolicy&) const = default;
};

// Makes a step conditional on the result of another step.
struct OnlyIf {
  std::uint16_t step = 0;  // index of that step; if it comes later, the condition is never met
  Condition condition;
};

// Step 3 of the documented migration procedure, as tools implement it: repeat CLUSTER GETKEYSINSLOT
// and MIGRATE on the source until no keys are returned.
// SOURCE: Redis 7.0.15, clusterManagerMigrateKeysInSlot in src/redis-cli.c.
struct MigrateKeys {
  protocol::Slot slot = 0;
  sim::ActorId to = sim::kNoActor;
  std::string to_name;
  std::string host;  // the target address passed to MIGRATE
  std::uint16_t port = 0;
  bool replace = false;              // MIGRATE ... REPLACE
  std::uint16_t batch = 10;          // keys per MIGRATE, 1..1000
  std::uint32_t timeout_ms = 60000;  // the timeout argument of MIGRATE
};

// The progress that another operator must make before a step starts.
struct Dependency {
  sim::ActorId actor = sim::kNoActor;
  std::uint16_t finished = 0;  // required number of finished steps; 0: ended with any outcome
  std::string description;     // description, such as "second has ended"
};

struct Step {
  std::string label;  // step number from the Redis manual, or a name; unique in the plan
  sim::ActorId target = sim::kNoActor;
  std::string target_name;
  std::vector<std::string> args;  // the command to send; empty if `move` is set
  std::string display_text;       // the command with node ids replaced by names
  std::optional<MigrateKeys> move;
  std::vector<std::string> ignored_errors;  // errors with these prefixes count as success
  std::optional<OnlyIf> only_if;            // the step is skipped unless this matches
  std::optional<Dependency> after;          // the step is blocked until this is satisfied
  std::optional<Condition> until;           // resend until the reply matches; invalid with `move`
  ErrorPolicy policy;
};

struct Tool;  // defined in tool.h

struct Plan {
  std::vector<Step> steps;
  // If true, an enabled command is eventually sent in every fair execution. If false, the operator
  // may idle indefinitely between any two commands, as a person might.
  bool fair = false;
  sim::Duration min_pause = sim::milliseconds(10);  // between commands; timed runs only
  sim::Duration max_pause = sim::milliseconds(1000);
  // Pairs of node id and display name, used to replace ids in replies.
  std::vector<std::pair<std::string, std::string>> names;
  // If set, `steps` are the tool's probes, and it computes the remaining steps from their replies.
  std::shared_ptr<const Tool> tool;
};
using PlanPtr = std::shared_ptr<const Plan>;

}  // namespace slotlab::oper
