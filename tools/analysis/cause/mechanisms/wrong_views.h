// Explains why the view (CLUSTER NODES table) of a node is wrong at the end of a run. The Candidate
// `c` has that node as `c.node`, its view as `c.view_after`, the violation, and the changes of the
// run. Each function returns a mechanism and a sentence, or nullopt if it does not apply.
#pragma once

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

// In this group, `c.peer` is the running node that claims the damaged slot: its real owner.
// The first finds a flaw such as two tied claims, and accepts an empty `c.peer` for "no owner".
OptionalMatch match_ownership_flaw(const Candidate& c);
OptionalMatch match_outranked_owner(const Candidate& c);  // It does not beat the listed owner.
OptionalMatch match_forgotten_owner(const Candidate& c);  // The view has no line for the owner.
OptionalMatch match_late_claim(const Candidate& c);       // Its claim has not reached the node.

// These two examine the line that the view has for `c.peer`, which can be any node.
OptionalMatch match_old_address(const Candidate& c);
OptionalMatch match_missing_fail_flag(const Candidate& c);

OptionalMatch match_wrong_topology_reply(const Candidate& c);  // to CLUSTER SLOTS or SHARDS

// In these, the view shows that the node itself is stuck (stuck_nodes.cc).
OptionalMatch match_missing_failover(const Candidate& c);   // Its master `c.peer` is gone.
OptionalMatch match_demoted_master(const Candidate& c);     // Its master `c.peer` is a replica.
OptionalMatch match_open_slot(const Candidate& c);          // It is still importing or migrating.
OptionalMatch match_slot_left_by_tool(const Candidate& c);  // The same, after a tool has succeeded.

}  // namespace slotlab::cause
