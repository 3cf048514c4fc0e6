// Generates and runs one case of the claim in handover_test.cc. See docs/handover.md.
#pragma once

#include <cstdint>
#include <string>

namespace slotlab::generators {

struct HandoverOutcome {
  enum class Verdict {
    passed,
    not_modelled,  // a node has rejected a command as such
    lost_slot,     // it has no owner, or the nodes disagree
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
  bool has_forget = false;     // a master removed a member of its shard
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
