// The short forms of a scenario file: a cluster given by its size, the documented migration, and
// ranges of slots in steps and tools. The loader replaces each with its long form. Private to
// models/scenario.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/scenario/reader.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

using NamedSlots = std::set<protocol::Slot>;

// Returns the nodes of 'cluster: {masters: N}' as a file would list them, or nullopt if `cluster`
// lists its nodes itself.
std::optional<Tree> expand_sized_cluster(const MapReader& top, const Value& cluster);

// Returns the keys per MIGRATE of an operator without 'batch'. The keys that such a cluster has by
// default take two batches.
std::uint16_t select_default_batch(const MapReader& top);

// Returns the slots that the file singles out: by a key, a command or the end of a range. They
// represent any range that contains them. REQUIRES: `scenario` has its nodes and views.
NamedSlots find_named_slots(const MapReader& top, const Scenario& scenario);

// Returns one step for each slot that represents the range of `step`; nothing if it has no range.
// The last one keeps the label.
std::vector<Tree> expand_step(const Value& step, const NamedSlots& named);

// Reads 'migrate', 'from' and 'to' of an operator. Returns steps 1 to 6 for each representative
// slot in turn. The first slot has the plain labels; the others have labels such as "4 (slot 99)".
oper::Plan read_migration(const MapReader& map, const Scenario& scenario, const NamedSlots& named);

// Reads 'slots' of the reshard tool: a number, or the range that it would select from `sources`.
std::uint16_t read_slot_count(const Value& value, const Scenario& scenario,
                              const std::vector<Sourced<std::string>>& sources);

bool has_slot_ranges(const MapReader& top);  // in a step or in 'migrate'

// Removes the slots that others represent from the cluster, and says so in the title, which every
// report and trace carries. REQUIRES: `scenario` has its operators and clients.
void remove_represented_slots(const MapReader& top, Scenario& scenario);

}  // namespace slotlab::scenario
