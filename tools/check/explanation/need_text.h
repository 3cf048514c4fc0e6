// Says what a run of the search needs, for a reader who knows Redis.
#pragma once

#include <string>
#include <vector>

#include "tools/cluster/cause/finding.h"

namespace slotlab {

std::string format_time(sim::Duration time);  // "0.4 ms", "13 ms", "3.1 s"

// Returns a sentence, such as "Gossip from A to B1 is at least 15 s late, until B1 replaces B."
std::string describe_need(const Need& need);
// Returns a few words for the first need: "a race", "lost packets" or "a message 15 s late".
std::string summarize_needs(const std::vector<Need>& needs);

const char* need_kind_name(Need::Kind kind);        // "late-message"
const char* need_subject_name(Need::Subject kind);  // "gossip"

}  // namespace slotlab
