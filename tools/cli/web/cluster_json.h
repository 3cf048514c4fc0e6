// Describes the state and the events of a session to the page, which contains no protocol rules.
#pragma once

#include <optional>

#include "tools/analysis/learn/driver.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Returns the clock, each node's local view and keys, the messages, the partitions, and what a
// client gets for a key in `slot`.
Json cluster_to_json(learn::Driver& driver, std::optional<protocol::Slot> slot);

Json session_event_to_json(const learn::EventRecord& record, const protocol::Directory& directory);

}  // namespace slotlab::cli
