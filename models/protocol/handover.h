// The state and messages of the dialect `handover`, a proposal that no server implements.
// SOURCE: docs/handover.md.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/slots.h"
#include "sim/base/flat_map.h"

namespace slotlab::protocol {

// The index of the node that created the shard, plus Directory::count() for each that it had
// created before. An ID is never used again.
using ShardId = NodeId;
inline constexpr ShardId kNoShard = kNoNode;

// Identifies the ADDSLOTS from which a record descends by handovers.
struct Assignment {
  std::uint32_t version = 0;
  ShardId shard = kNoShard;
  auto members() const { return std::tie(version, shard); }
  auto operator<=>(const Assignment&) const = default;
};

// Names the shard that owns a slot. The greatest record wins.
struct SlotRecord {
  std::uint32_t version = 0;  // 0: the slot has never been assigned
  bool is_handover = false;   // false: ADDSLOTS created it
  ShardId shard = kNoShard;
  Assignment assignment = {};
  auto members() const { return std::tie(version, is_handover, shard, assignment); }
  auto operator<=>(const SlotRecord&) const = default;
};

// Names the master of a shard. The greatest term wins.
struct Term {
  bool is_dissolved = false;  // `master` was the last member, and has left without slots or keys
  Epoch epoch = 0;
  NodeId master = kNoNode;
  auto members() const { return std::tie(is_dissolved, epoch, master); }
  auto operator<=>(const Term&) const = default;
};
using Terms = sim::FlatMap<ShardId, Term>;

// A node's record of a slot, and its shard's part in the migration that leads to the next record.
struct SlotState {
  SlotRecord record = {};
  // The shard of the next record. The source keeps it until that shard has announced the record.
  ShardId target = kNoShard;
  ShardId source = kNoShard;  // set while the slot is importing
  bool is_atomic = false;     // the migration ends without a further command
  bool has_orphans = false;   // the shard has keys from another assignment, which the owner lacks
  bool is_promised = false;   // the destination keeps importing until it has a newer record
  bool is_confirmed = false;  // on either side: every member of the destination has that promise
  bool is_cancelled = false;  // STABLE has given up `target`
  NodeId informed = kNoNode;  // a master of `target` that has announced `record`
  auto members() const {
    return std::tie(record, target, source, is_atomic, has_orphans, is_promised, is_confirmed,
                    is_cancelled, informed);
  }
  bool operator==(const SlotState&) const = default;
};

// A node for which the master of its shard waits.
struct ShardMember {
  std::uint16_t incarnation = 0;
  bool is_admitted = false;  // it may be promoted
  auto members() const { return std::tie(incarnation, is_admitted); }
  bool operator==(const ShardMember&) const = default;
};
using Roster = sim::FlatMap<NodeId, ShardMember>;

// How often each node has tried to take the slots of a lost shard. Every node passes on the
// greatest counts, so a packet shows whether it was sent after a node's latest attempt.
using Attempts = sim::FlatMap<NodeId, std::uint16_t>;

// The addition to nodes.conf.
struct HandoverState {
  std::vector<SlotState> slots = {};  // indexed by slot class
  Terms terms = {};
  ShardId shard = kNoShard;
  std::uint16_t incarnation = 0;  // how often this node has left a shard
  Roster roster = {};             // the members of `shard`
  Terms forgotten = {};           // those whose master a CLUSTER FORGET on this node has named
  Attempts attempts = {};
  auto members() const {
    return std::tie(slots, terms, shard, incarnation, roster, forgotten, attempts);
  }
  bool operator==(const HandoverState&) const = default;
};

// The addition to a bus packet, to PSYNC and to the messages of an atomic slot migration.
struct HandoverGossip {
  std::vector<SlotRecord> records = {};  // indexed by slot class
  Terms terms = {};
  Attempts attempts = {};
  ShardId shard = kNoShard;  // this and the rest describe the sender
  std::uint16_t incarnation = 0;
  SlotSet prepared = {};  // it has a copy of these slots from an atomic slot migration
  SlotSet orphaned = {};  // see SlotState::has_orphans
  std::map<SlotClass, ShardId> offers = {};  // it needs the promise of these destinations
  SlotSet promised = {};                     // every member of its shard has promised these slots
  auto members() const {
    return std::tie(records, terms, attempts, shard, incarnation, prepared, orphaned, offers,
                    promised);
  }
};

// A part of a master's state, in its replication stream or in a snapshot.
struct ShardUpdate {
  std::map<SlotClass, SlotState> slots = {};
  Terms terms = {};
  Roster roster = {};
  auto members() const { return std::tie(slots, terms, roster); }
};

}  // namespace slotlab::protocol
