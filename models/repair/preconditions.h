// The facts that must hold before each step of a repair plan, and the replies that indicate
// success. They protect against running a plan on a cluster that has changed since its diagnosis.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "models/operator/plan.h"
#include "models/repair/evidence.h"

namespace slotlab::repair {

// A fact about one node. A false precondition stops the plan, which the model check allows before
// every command.
struct Precondition {
  std::string node;   // address
  std::string check;  // docs/reference/json.md lists the checks and their values
  std::string value;
  std::string text;  // follows the address in a report: "owns the slot"
  bool operator==(const Precondition&) const = default;
};

struct PlanConditions {
  std::vector<Precondition> initial = {};               // checked once, before the first command
  std::vector<std::vector<Precondition>> by_step = {};  // indexed like the plan
  std::set<std::string> former_owners = {};  // names of the nodes that the plan takes the slot from
};

// `status` is the slot's state before the plan.
// REQUIRES: `plan` comes from candidates.h.
PlanConditions derive_conditions(const Evidence& evidence, const scenario::ImportResult& cluster,
                                 const SlotStatus& status, const oper::Plan& plan);

// Returns the alternatives for the first word of a successful reply, or "<integer>".
// REQUIRES: as for derive_conditions().
std::vector<std::string> list_expected_replies(const oper::Step& step);

}  // namespace slotlab::repair
