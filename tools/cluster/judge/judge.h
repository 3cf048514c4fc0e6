// The one judge of how a run has ended: in the search, in timed runs, on binaries and in `test`. A
// backend only observes. See docs/reference/results.md, "Outcomes" and "Severity".
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/properties/registry.h"
#include "tools/cluster/judge/recorder.h"

namespace slotlab::cluster {

// How the work of the operators has ended.
struct Procedure {
  bool was_interrupted = false;  // An operator has aborted, and no recovery has finished since.
  bool has_stopped = false;      // An operator has not finished, for whatever reason.
  bool has_remaining_work = false;
  SlotRanges interrupted_slots = {};  // Their migration has reported no success.
  // The properties that it was still to establish, besides closing its slots.
  std::set<std::string> pending_properties = {};
  std::set<std::string> filled_nodes = {};  // the targets of the fault out-of-memory
};

// Describes the operators and the faults of a system. Reads no node of `view`.
Procedure describe_procedure(const properties::ActorRoles& roles, const sim::SystemView& view);

// Keys for which a client gets the same wrong reply, or none.
struct FailedRead {
  enum class Origin : std::uint8_t { initial, client, traffic };
  KnownKeys keys = {};  // not empty
  Origin origin = Origin::initial;
  std::uint64_t weight = 1;  // the number of writes for which each key stands
  KeyContents valid = {};
  bool has_reply = false, is_nil = false;
  std::optional<NodeIndex> node = {};  // that has replied, if known
  Violation violation = {};            // what the client has seen of the first key; not yet rated
};

// Slots in which a client cannot create a key, although they have an owner.
struct UnservedSlots {
  SlotRanges slots;     // not empty
  Violation violation;  // of slots-served: refusing_owner, unwritable_slot or full_node
};

// The state in which a run has become stable, and what a client finds in it.
struct EndSnapshot {
  const properties::ActorRoles& roles;
  const sim::SystemView& view;  // has the nodes, with the names that the recorder has for them
  SlotRanges required_slots = protocol::kEverySlot;  // Only these need an owner.
  bool is_partitioned = false;                       // A partition separates two running nodes.
  Procedure procedure = {};
  std::vector<UnservedSlots> unserved_slots = {};
  std::vector<properties::SlotKeys> keys = {};  // ascending; only `total` and `refused` are set
  std::vector<FailedRead> failed_reads = {};
  // Those of the checked properties. The judge rates the ones that are not yet excused.
  std::vector<Violation> violations = {};
};

struct Damage {
  // Of equally severe damage, an earlier kind tends to cause the later ones.
  enum class Kind : std::uint8_t {
    undone_failover,
    data,
    unowned_slot,
    lost_shard,
    views,
    unserved_slot,
    property,  // one of EndSnapshot::violations
  };
  Kind kind = Kind::data;
  Violation violation = {};  // with its severity
  // Only permanently down nodes have the data, which no-lost-writes permits.
  bool is_lost_with_node = false;
  bool is_resumable = false;  // The remaining steps of a migration could make its key readable.
};

struct Judgement {
  properties::Outcome outcome = {};
  std::vector<Damage> damage = {};         // the worst first
  std::vector<KnownKey> lost_writes = {};  // the keys that lack their last acknowledged write
  std::vector<KnownKey> lost_keys = {}, unreadable_keys = {};  // The first include those.
  std::uint64_t unreplicated_writes = 0;  // of the traffic, which `outcome` does not count
  bool has_unknown_key = false;           // No node serves it, and it is unknown if one stores it.
};

// The recorder must have observed the keys of `end.failed_reads` on all nodes, and their roles.
Judgement judge(const EndSnapshot& end, const Recorder& recorder);

// Returns the outcome for an answer that reports `worst`. A question may have left out the damage
// that the judge has found, or have checks of its own. Its run then fails only as `worst` does.
properties::Outcome report_outcome(properties::Outcome outcome,
                                   const std::optional<Violation>& worst);

}  // namespace slotlab::cluster
