// Risks of a repair that the model check of one slot does not cover. Nodes have their model names.
#pragma once

#include "models/repair/diagnosis.h"

namespace slotlab::repair {

inline constexpr const char* kUseFrom =
    "Run slotlab diagnose --from HOST:PORT, which counts the keys.";

std::string node_id(const Diagnosis& diagnosis, const std::string& name);

// Records why there is no plan. Returns true.
bool withhold(Finding& finding, const std::string& reason, std::string next_step);

// Withholds the plan and returns true if a MIGRATE would fail or cause evictions, for reasons that
// are not modelled.
bool withhold_for_migrate(const Evidence& evidence, const Diagnosis& diagnosis,
                          const SlotStatus& status, const oper::Plan& plan, Finding& finding);

// Withholds or annotates the plans that can take the last slot from `node`. Such a master becomes a
// replica, and the full resynchronization deletes all its keys. `slots_at_risk` is the number of
// slots that it can lose across all findings.
void check_demotion(const Evidence& evidence, Diagnosis& diagnosis, const std::string& node,
                    std::size_t slots_at_risk, const std::map<SlotStatus, SlotGroup>& statuses);

// Whether a node may have copies that a client's DEL on another node did not remove.
bool may_have_stale_keys(const SlotStatus& status);

// `--cluster fix` assigns an open slot to the node with the most keys before it migrates the
// rest, and the former owner can then delete those (docs/findings.md).
bool fix_can_delete(const KeysByNode& keys, const SlotStatus& status, protocol::Slot slot);

}  // namespace slotlab::repair
