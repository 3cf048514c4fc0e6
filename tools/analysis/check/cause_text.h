// Words the conditions of a cause for a reader who knows neither the scenario nor the numbers of
// its steps. Internal to tools/analysis/check.
#pragma once

#include <cstddef>
#include <string>

#include "models/protocol/rules.h"
#include "tools/analysis/check/run_history.h"

namespace slotlab {

bool is_atomic_migration(const std::string& command);

// For example "in a migration from A to B, ", or "" if history.slot() does not migrate.
std::string describe_setting(const RunHistory& history);

// For example " between steps 4 and 5 (after SETSLOT NODE on B)". Empty unless there is exactly one
// operator. REQUIRES: position > 0.
std::string describe_timing(const RunHistory& history, std::size_t position);

std::string describe_rule(protocol::Rule rule, bool is_enabled);

// For example "A runs redis-7.2.11". Empty if no node has a dialect of its own.
std::string describe_versions(const RunHistory& history);

// For example "C starts with a view in which B owns slot 7".
std::string describe_initial_views(const RunHistory& history);

// Replaces the first mention of each initial replica in `text`, as in "B's replica B1", unless it
// is an end of the migration.
std::string introduce_replicas(const RunHistory& history, const std::string& text);

}  // namespace slotlab
