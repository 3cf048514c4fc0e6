// Risks of a repair that the model check of one slot does not cover. Texts have no final period.
#pragma once

#include "tools/analysis/repair/plan/planner.h"

namespace slotlab::repair {

// A reason to withhold a plan.
struct Obstacle {
  std::string reason;
  std::string next_step;  // complete sentences; empty to keep that of the finding
  bool temporary = false;
};

// Whether the healthy nodes that replied list each other with their current roles and epochs, and
// no two slot owners have the same epoch. Until then, an epoch bump can collide or fall short.
bool have_epochs_converged(const Topology& topology);

// Returns a reason for which no plan for the finding's slots would be safe.
std::optional<Obstacle> find_slot_obstacle(const SlotContext& context, const Diagnosis& diagnosis,
                                           const Finding& finding);
// Describes a change that gossip is about to make, and that no plan for a slot may overlap. Returns
// an empty string if there is none.
std::string describe_pending_change(const SlotContext& context, const Diagnosis& diagnosis);
// Returns a reason for which this plan would fail or delete keys of other slots.
std::optional<Obstacle> find_plan_obstacle(const SlotContext& context, const Diagnosis& diagnosis,
                                           const Finding& finding, const Candidate& candidate);

// Returns the migrations of the plan that may move keys.
std::vector<oper::MigrateKeys> list_moves(const SlotContext& context, const Candidate& candidate);
// Returns the target or one of its replicas, if the moved keys may exceed its maxmemory, or null.
const Member* find_evicting_node(const SlotContext& context, const Candidate& candidate);
// Returns a reason for which keys from `source` may not reach `target` and its replicas.
std::optional<Obstacle> find_replica_obstacle(const SlotContext& context, const Member& source,
                                              const Member& target);
// Adds the ways in which a key can be less durable on `target` than the operator expects.
void add_durability_risks(const SlotContext& context, const Member& source, const Member& target,
                          std::vector<std::string>& risks);
// Adds a risk if `source` gives up a slot and may have keys in databases that the plan ignores.
void add_database_risk(const SlotContext& context, const Member& source,
                       std::vector<std::string>& risks);

// Whether the slot can and must be migrated back after the plan, to avoid a server bug.
bool needs_round_trip(const SlotContext& context, const Finding& finding,
                      const Candidate& candidate);

// Describes the data that the plan gives up, or returns an empty string.
std::string describe_discarded_data(const SlotContext& context, const Finding& finding,
                                    const Candidate& candidate);
// Lists the side effects of the plan, and the server bugs that a further fault would expose.
std::vector<std::string> list_known_risks(const SlotContext& context, const Finding& finding,
                                          const Candidate& candidate);

// `--cluster fix` assigns an open slot to the node with the most keys before it migrates the
// rest, and the former owner can then delete those (docs/findings.md).
bool fix_can_delete(const SlotContext& context, protocol::Slot slot);

}  // namespace slotlab::repair
