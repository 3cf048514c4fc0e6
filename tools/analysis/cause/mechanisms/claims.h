// Compares the claims of two nodes to the damaged slot. A Candidate `c` is a Change of a run,
// extended by the violation to explain. In the change "B gives up slot 7 to A on a message from C",
// `c.node` is B, `c.peer` is A and `c.sender` is C. A view is a node's CLUSTER NODES table.
#pragma once

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

// In this group, the node B gives up the slot to the peer A, which is called a release.
// Returns the change by which A has last taken the slot. Null if B has taken it since, or A never.
const Change* find_transfer_to_peer(const Candidate& c);
// Whether B has acknowledged the lost write after that change.
bool acks_write_after_transfer(const Candidate& c);
// "A still claims slot 7 with a higher config epoch (4 > 3), so B gives it up."
std::string describe_release(const Candidate& c);
// The same, but shorter where possible, as an addition to another cause. May be empty.
std::string describe_release_briefly(const Candidate& c);

// Each of these phrases is empty if it does not apply, or if the given change is null.
// Says why a node got a new config epoch in the change `bump`: "an epoch collision".
std::string describe_epoch_origin(const Candidate& c, const Change* bump);
// "B never got IMPORTING, so it takes the slot without a new config epoch. "
std::string describe_missing_bump(const Candidate& c, const Change* gain);
// Says why `c.node` no longer lists the slot under `c.peer`.
std::string describe_reverted_view(const Candidate& c);

}  // namespace slotlab::cause
