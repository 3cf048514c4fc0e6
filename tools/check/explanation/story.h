// Tells a run, whether it is timed or from the search. A story has every fault and every step, the
// chain of reasons, each failover, and last the end.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/properties/registry.h"
#include "models/protocol/reason.h"
#include "models/scenario/scenario.h"
#include "tools/cluster/cause/finding.h"
#include "tools/cluster/cause/operator_command.h"

namespace slotlab {

// What has happened in a run.
struct RunLog {
  struct Decision {
    StoryLine line;
    protocol::Reason reason;  // the first of those that the line words
    bool has_more_reasons = false;
  };
  std::vector<OperatorCommand> commands = {};
  std::vector<Decision> decisions = {};
  std::vector<StoryLine> faults = {};                    // and their ends
  std::vector<StoryLine> needs = {};                     // see Need
  std::set<std::string> stopped_nodes = {};              // They crash or stall at some time.
  std::map<std::string, std::uint64_t> recoveries = {};  // by node: the moment of its first
  std::map<std::string, OperatorStop> stops = {};        // by operator, if it has not finished
};

// Adds the story to `finding`, which has the outcome and the slot of a run of `scenario`.
void tell_story(const scenario::Scenario& scenario, RunLog log, Finding& finding);

// Returns the only slot that moves, or else that of the violation, or else the first that moves.
std::optional<protocol::Slot> select_followed_slot(const scenario::Scenario& scenario,
                                                   const properties::Violation& violation);
// Returns nullopt if the model has no such slot.
std::optional<SlotState> inspect_slot(const properties::ActorRoles& roles,
                                      const sim::SystemView& view, protocol::Slot slot);

}  // namespace slotlab
