// Generates candidate repair plans and common unsafe actions. Candidates are unverified until the
// checker has accepted them (verification.h). docs/reference/diagnose.md describes the strategy.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/diagnose/plan/slot_scenario.h"

namespace slotlab::repair {

// In the order of execution: each kind can be a precondition of the later ones.
enum class RepairKind : std::uint8_t {
  locate_keys,   // makes hidden keys visible; see make_locate_repair()
  update_views,  // corrects the masters that list the wrong owner
  assign_slot,   // gives an unowned slot an owner
  close_slot,    // collects all keys at one owner and closes the slot
};

struct MigrateOptions {
  std::uint16_t batch = 100;  // keys per MIGRATE, 1..1000
  // MIGRATE blocks the source while it waits, so this should be below cluster-node-timeout.
  std::uint32_t timeout_ms = 5000;
};

struct Candidate {
  std::string summary = {};  // "finish the migration to 10.0.0.2:7001"
  std::string owner = {};    // of the slot after the plan
  oper::Plan plan = {};
  std::vector<std::string> postconditions = {};  // the properties that the plan must establish
  bool partial = false;                          // a further plan will be needed
};

// Returns assign_slot, update_views or close_slot.
RepairKind classify_slot_repair(const SlotStatus& status);
// Returns plans of the kind that classify_slot_repair() selects, the preferred one first.
// REQUIRES: the claimants and the nodes that have keys are running masters.
std::vector<Candidate> generate_slot_repairs(const SlotContext& context,
                                             const MigrateOptions& options);

// Some servers hide the keys of a slot that they neither own nor import. This plan opens the slot
// on `node`, counts its keys and closes it, in one transaction. If there are keys, it then sets the
// slot to importing, which makes them visible. `peer` is any other master.
Candidate make_locate_repair(const Member& node, const std::string& peer, protocol::Slot slot);

struct UnsafeCandidate {
  std::string name;  // "SETSLOT STABLE wherever the slot is open"
  oper::Plan plan;
  bool runs_cluster_fix = false;  // instead of `plan`, run redis-cli --cluster fix under traffic
};
// Returns the actions that are commonly tried or recommended for a slot in this state.
std::vector<UnsafeCandidate> generate_unsafe_candidates(protocol::Slot slot,
                                                        const SlotStatus& status);

}  // namespace slotlab::repair
