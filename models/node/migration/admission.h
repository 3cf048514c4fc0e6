// The conditions under which a node takes part in an atomic slot migration.
// SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.
#pragma once

#include <string>

#include "models/node/migration/jobs.h"

namespace slotlab::node {

// Valkey: returns the reason why this node can neither import nor export, or an empty string.
std::string check_migration_allowed(const Context& context);
// Valkey: returns the reason to reject an import of `slots` from `source`, or an empty string.
std::string check_import(const Context& context, const SlotSet& slots, NodeId source);

// Redis: returns the reason why this node cannot run a task for `slots`, or an empty string. Both
// ends check this at every attempt.
std::string check_task_slots(const Context& context, const SlotSet& slots);
// Redis: returns the reason to reject an import request, or an empty string.
std::string check_export(const Context& context, const JobMessage& message);
// The reason that check_export() gives if the source does not know the target.
std::string format_unknown_target(const Context& context, NodeId target);

}  // namespace slotlab::node
