// The state that decides between a partial resync and a full sync; see replication.h.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include "models/node/client_state.h"
#include "models/protocol/backlog.h"
#include "models/protocol/replication.h"

namespace slotlab::node {

// The replication stream that led to a node's data set.
// SOURCE: Redis 7.0.15, replid, replid2, second_replid_offset and repl_backlog in src/server.h.
struct ReplicationHistory {
  protocol::ReplicationId id = {};           // unset: the node has no backlog
  protocol::ReplicationId previous_id = {};  // the ID before the last failover
  std::uint64_t previous_end = 0;            // the last offset under `previous_id`
  // The latest commands. The last one has the node's offset.
  protocol::Backlog backlog = {};
  bool from_disk = false;  // loaded from dump.rdb, and not resumed since
  auto members() const { return std::tie(id, previous_id, previous_end, backlog, from_disk); }
  bool operator==(const ReplicationHistory&) const = default;
};

// The dump.rdb that a full sync leaves on a replica. A restart without an AOF loads it.
struct SavedSnapshot {
  protocol::ReplicationId id = {};  // unset: there is no file
  std::uint64_t offset = 0;
  protocol::DataSet keys = {};
  std::map<std::string, Expiry> expires = {};
  auto members() const { return std::tie(id, offset, keys, expires); }
  bool operator==(const SavedSnapshot&) const = default;
};

}  // namespace slotlab::node
