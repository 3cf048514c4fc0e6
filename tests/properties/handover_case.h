// Generates and runs one case of the ownership claim without preconditions. See docs/handover.md.
#pragma once

#include <cstdint>
#include <string>

namespace slotlab::generators {

struct HandoverOutcome {
  enum class Verdict {
    passed,
    outside_assumptions,  // a shard has no electable member left, which the case did not intend
    lost_slot,            // it has no owner, or the nodes disagree
    lost_key,
    two_owners,  // the current masters of two shards accept new keys in one slot
    undone_failover,
    no_progress,
    no_refinement,
  };
  Verdict verdict = Verdict::passed;
  std::string log = {};  // the scenario, the events and the reason; only on request
  // What happened while faults were injected.
  bool has_overlap = false;    // a failover in the source or destination of a migrating slot
  bool has_migration = false;  // a slot ended on another shard
  bool has_member_change = false;
  bool has_dissolved_shard = false;  // its last member left
  bool has_lost_shard = false;  // all of its members failed, and the operator reassigned its slots
  bool has_removed_node = false;  // it was reset and forgotten, and rejoined
  bool has_seized_slot = false;   // FORGET named a running owner, so only the keys were checked
  bool has_taken_seized_slot = false;  // and ADDSLOTS succeeded
  std::size_t refined_changes = 0;
};

struct HandoverOptions {
  std::string dialect;
  bool checks_steps = true;        // false: judge only the state in which the run ends
  bool checks_refinement = false;  // REQUIRES: the dialect has slot records
  bool keeps_log = false;
};

// The seed determines the scenario and its schedule.
HandoverOutcome run_handover_case(std::uint64_t seed, const HandoverOptions& options);

}  // namespace slotlab::generators
