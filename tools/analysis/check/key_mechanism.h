// The part of describe_mechanism() for lost, unreadable and orphaned keys. Internal to
// tools/analysis/check.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/check/run_history.h"

namespace slotlab {

// Says why a client gets a wrong reply for history.key(), or else how its copies were lost.
std::vector<std::string> describe_key_loss(const RunHistory& history);

// Says why a master has a copy of history.key() without owning its slot.
std::vector<std::string> describe_orphaned_key(const RunHistory& history);

// Says that `node` starts with keys of a slot that it neither owns nor imports. Empty otherwise.
std::string describe_stray_keys(const RunHistory& history, std::size_t node);

}  // namespace slotlab
