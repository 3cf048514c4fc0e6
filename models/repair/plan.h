// A repair plan as the operator sees it: Redis commands with real ids and addresses, each with its
// preconditions and its expected reply.
#pragma once

#include <string>
#include <vector>

#include "models/repair/candidates.h"
#include "models/repair/evidence.h"

namespace slotlab::cli {

// A fact about one node. A failed precondition stops the plan, which the model check allows before
// every command.
struct Precondition {
  std::string node;   // address
  std::string check;  // docs/reference/json.md lists the checks and their values
  std::string value;
  std::string text;  // verb phrase: "owns the slot"
  bool operator==(const Precondition&) const = default;
};

// Arguments may be the placeholders <slot>, <keys>, <user> and <password>.
struct PlanStep {
  std::string node;  // address
  std::vector<std::string> command = {};
  // If not empty: the command whose reply replaces <keys>. Both repeat until it returns no key.
  std::vector<std::string> keys_from = {};
  std::vector<std::string> expect = {};  // alternatives for the reply's first word, or <integer>
  std::vector<Precondition> preconditions = {};
};

struct RepairPlan {
  std::vector<Precondition> preconditions = {};  // checked once, before the first command
  std::vector<PlanStep> steps = {};          // with <slot>, run all steps for one slot at a time
  std::set<std::string> former_owners = {};  // model names of the nodes that lose the slots
};

struct PlanContext {
  const scenario::ImportResult& cluster;
  const std::vector<scenario::NodesDump>& dumps;
  const Evidence& evidence;
  bool may_have_databases = false;  // the servers may support databases other than 0
};

// Translates the verified `acts` one to one. `status` is the initial state of `slots`.
RepairPlan make_plan(const PlanContext& context, const SlotStatus& status,
                     const std::vector<protocol::Slot>& slots, const std::vector<Act>& acts);

// Replaces the model's node names (A, B1) in `text` with addresses.
std::string substitute_addresses(const scenario::ImportResult& cluster, const std::string& text);

}  // namespace slotlab::cli
