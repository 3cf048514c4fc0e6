// The state and messages of the dialect `handover`, a proposal that no server implements.
// SOURCE: docs/handover.md.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/slots.h"
#include "sim/base/flat_map.h"

namespace slotlab::protocol {

// The initial master of the shard.
using ShardId = NodeId;
inline constexpr ShardId kNoShard = kNoNode;

// Names the shard that owns a slot. The greatest record wins.
struct SlotRecord {
  std::uint32_t version = 0;  // 1 for the initial owner
  ShardId shard = kNoShard;
  auto members() const { return std::tie(version, shard); }
  auto operator<=>(const SlotRecord&) const = default;
};

// Names the master of a shard. The greatest term wins.
struct Term {
  Epoch epoch = 0;
  NodeId master = kNoNode;
  auto members() const { return std::tie(epoch, master); }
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
  bool is_confirmed = false;  // `target` has acknowledged keys, so all its members have `record`
  NodeId informed = kNoNode;  // a master of `target` that has announced `record`
  auto members() const {
    return std::tie(record, target, source, is_atomic, is_confirmed, informed);
  }
  bool operator==(const SlotState&) const = default;
};

// The members of a shard, for which its master waits. Only CLUSTER FORGET removes one.
using Roster = std::set<NodeId>;

// The addition to nodes.conf.
struct HandoverState {
  std::vector<SlotState> slots = {};  // indexed by slot class
  Terms terms = {};
  ShardId shard = kNoShard;
  Roster roster = {};
  // Not part of the proposal: the last request to this node that is not modelled, or "".
  std::string omission = {};
  auto members() const { return std::tie(slots, terms, shard, roster, omission); }
  bool operator==(const HandoverState&) const = default;
};

// The addition to a bus packet, to PSYNC and to the messages of an atomic slot migration.
struct HandoverGossip {
  std::vector<SlotRecord> records = {};  // indexed by slot class
  Terms terms = {};
  ShardId shard = kNoShard;  // of the sender
  SlotSet prepared = {};     // the sender has a copy of these slots from an atomic slot migration
  auto members() const { return std::tie(records, terms, shard, prepared); }
};

// A part of a master's state, in its replication stream or in a snapshot.
struct ShardUpdate {
  std::map<SlotClass, SlotState> slots = {};
  Terms terms = {};
  Roster roster = {};
  auto members() const { return std::tie(slots, terms, roster); }
};

}  // namespace slotlab::protocol
