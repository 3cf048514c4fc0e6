// A scenario states a large operation by ranges of slots, of which there are three kinds:
//   OperatorSpec::slots   all steps for one slot, then all for the next
//   oper::PlanStep::range     one step for each slot, before the next step
//   NodeSpec::key_ranges  a number of keys in each slot
// The loader keeps them. A timed run needs every slot and key, and gets them from expand_ranges().
// A search can afford only a few; see slot_reduction.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/operator/slot_selection.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/scenario.h"
#include "sim/system/fault.h"

namespace slotlab::scenario {

// A real slot has more keys than one MIGRATE moves, so a procedure can stop with keys on both
// nodes. These are the fewest keys with which the destination can then have the majority.
inline constexpr std::uint16_t kFewestKeys = 3, kBatchOfFewestKeys = 2;
inline constexpr std::uint64_t kMaxExpandedSteps = 1'000'000;  // of all operators

bool has_ranges(const Scenario& scenario);

// Returns the slots in the commands and conditions of `steps`.
std::set<protocol::SlotRange> list_step_slots(const oper::Plan& steps);
std::size_t count_owned_ranges(const Scenario& scenario);  // in the `slots` of all masters

// Returns steps 1 to 6 of the documented migration. `at` is their position in a file.
oper::Plan make_documented_steps(const Scenario& scenario, protocol::Slot slot,
                                 const std::string& from, const std::string& to, Position at = {});

// Returns the moves that `op` intends, once the operators for which it waits have made theirs. A
// slot is listed only with its first move. A shard is the index of its initial master in
// Scenario::nodes.
std::vector<oper::SlotMove> list_planned_moves(const Scenario& scenario, const OperatorSpec& op);
// Likewise, but with the moves of NodeSpec::omitted_slots.
std::vector<oper::SlotMove> list_all_planned_moves(const Scenario& scenario,
                                                   const OperatorSpec& op);
// Returns the slots of each SETSLOT, key migration, atomic migration and tool. The ranges are
// sorted and distinct, but can overlap.
protocol::SlotRanges list_moved_slots(const Scenario& scenario);

// Gives these keys to the owners of their slots. A range of one slot gets its names at once.
void add_keys(Scenario& scenario, const KeysInRange& keys);
// Gives each key to the owner of its slot. REQUIRES: there is one, and the key is new.
void add_named_keys(Scenario& scenario, const std::vector<std::string>& names);
// Returns the scenario in which the keys of TimingSpec::keys are ranges of its nodes.
Scenario add_timed_keys(Scenario scenario);
// Returns the number of keys in each slot that has any, as expand_ranges() would leave it.
std::map<protocol::Slot, std::uint32_t> count_keys(const Scenario& scenario);
std::uint64_t count_all_keys(const Scenario& scenario);  // with those of TimingSpec::keys
// Returns the keys that expand_ranges() would add to `slot`.
std::vector<std::string> list_generated_keys(const Scenario& scenario, protocol::Slot slot);
// Says that a timed run would have more than kMaxKeys or kMaxExpandedSteps, or returns "".
std::string describe_excess(const Scenario& scenario);

// Returns the step for another slot, with the same nodes. REQUIRES: it names at most one slot.
oper::PlanStep replace_step_slot(oper::PlanStep step, protocol::Slot slot);
// Turns the label "4" into "4 (DETAIL)", and "6 (D)" into "6 (D, DETAIL)".
void qualify_label(oper::PlanStep& step, const std::string& detail);

// Returns why `steps` cannot be repeated for each of `slots`, as a clause, or "".
std::string describe_obstacle_to_repeating(const Scenario& scenario, const oper::Plan& steps,
                                           const protocol::SlotRanges& slots);
// Returns `op` with these OperatorSpec::slots. For each slot, its owner takes the place of the
// owner of the slot that the steps name. REQUIRES: there is no such obstacle.
OperatorSpec repeat_for_slots(const Scenario& scenario, OperatorSpec op,
                              const protocol::SlotRanges& slots);

// Replaces the ranges with their steps and keys, or only with the steps for the `selected` slots.
// With OperatorSpec::slots, the first slot has the plain labels, and a fault's window is that of
// this slot. With Step::range, the last has them, and a window spans all. The other labels are like
// "4 (slot 99)". REQUIRES: `selected` has both ends of each range of steps.
Scenario expand_ranges(Scenario scenario,
                       const std::optional<std::set<protocol::Slot>>& selected = {});
// Likewise, but leaves the ranges of keys.
Scenario expand_step_ranges(Scenario scenario,
                            const std::optional<std::set<protocol::Slot>>& selected = {});

// Returns a window of the first of `count` repetitions of `steps` steps, and its others, for each
// of them.
std::vector<sim::Window> repeat_window(sim::Window window, std::uint32_t steps,
                                       std::uint32_t count);

}  // namespace slotlab::scenario
