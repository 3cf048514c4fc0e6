// The short forms of a scenario file: a cluster given by its size, the documented migration, and
// ranges of slots in steps and tools. Code that builds a scenario gets the same values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "models/protocol/slot_ranges.h"
#include "models/scenario/reader.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// Returns the scenario of 'cluster: {masters: N, replicas: R}', without keys or properties.
Scenario make_sized_cluster(std::size_t masters, std::size_t replicas);
// Returns the operator of '{migrate: SLOTS, to: NODE}'. REQUIRES: other masters own all `slots`.
OperatorSpec make_migration(const Scenario& scenario, const std::string& name,
                            const protocol::SlotRanges& slots, const std::string& to);
// Adds what a file gets if it states no keys, batches, fairness or properties.
// REQUIRES: `scenario` has its nodes, operators and faults.
void add_defaults(Scenario& scenario);

// Returns the nodes of 'cluster: {masters: N}' as a file would list them, or nullopt if `cluster`
// lists its nodes itself.
std::optional<Tree> expand_sized_cluster(const Value& cluster);

// Replaces the given sizes in 'cluster: {masters: N}'. Returns false if it lists its nodes.
bool resize_cluster(Tree& cluster, std::optional<std::uint32_t> masters,
                    std::optional<std::uint32_t> replicas);

// If the file has no 'keys', adds a few to each slot that moves. A file that lists both its nodes
// and its properties gets none.
// REQUIRES: `scenario` has its nodes and operators.
void add_default_keys(const MapReader& top, Scenario& scenario);
// Likewise, adds a few to the first slot of each of list_masters_at_risk(), once there are faults.
void add_keys_at_risk(const MapReader& top, Scenario& scenario);
// The part of that which depends on the faults: gives `count` keys to each of
// list_masters_at_risk().
void fill_masters_at_risk(std::uint32_t count, const Position& at, Scenario& scenario);

// Returns the keys per MIGRATE of an operator without 'batch'. Those default keys
// take two batches.
std::uint16_t select_default_batch(const MapReader& top);

struct RangedStep {
  protocol::SlotRange slots;
  std::string text;  // of the value that has the range
  Tree first;        // the step for the first slot
};
std::optional<RangedStep> find_step_range(const Tree& step);  // nullopt if it has one slot or none

// Reads 'migrate', 'from' and 'to' of an operator. Returns steps 1 to 6, and OperatorSpec::slots.
std::pair<oper::Plan, protocol::SlotRanges> read_migration(const MapReader& map,
                                                           const Scenario& scenario);

// Reads 'slots' of the reshard tool: a number, or the range that it would select from `sources`.
std::uint16_t read_slot_count(const Value& value, const Scenario& scenario,
                              const std::vector<Sourced<std::string>>& sources);

}  // namespace slotlab::scenario
