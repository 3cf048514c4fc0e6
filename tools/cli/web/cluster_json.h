// Describes the state and the events of a session to the page, which contains no protocol rules.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "tools/cli/report/json_report.h"
#include "tools/cluster/steps/event_executor.h"

namespace slotlab::cli {

// Returns the clock, each node's local view and keys, the partitions, and what `client` gets for a
// key in `slot`. `keys` are those that should exist; any that does not is lost.
Json nodes_to_json(const properties::ActorRoles& roles, const sim::World& world,
                   sim::ActorId client, sim::Duration now, std::optional<protocol::Slot> slot,
                   const std::set<std::string>& keys);
// Adds the messages and the violations of a session.
Json cluster_to_json(steps::EventExecutor& executor, std::optional<protocol::Slot> slot,
                     const std::set<std::string>& keys);

// Returns an event, with a sentence in Markdown on each node that it concerns.
Json session_event_to_json(const steps::EventRecord& record, const properties::ActorRoles& roles,
                           bool shows_epochs);

}  // namespace slotlab::cli
