// Persistence and crash recovery. nodes.conf stores part of the local view. A crash loses the rest,
// and a power loss also loses unsynced writes. The file is modelled as its parsed value; see
// protocol/nodes_text.h for the text format.
#pragma once

#include "models/node/context.h"

namespace slotlab::node {

// Returns `file` as stored in nodes.conf, without data that cannot affect a restart: handshakes,
// the importing state of a migrating slot, and a current epoch implied by the config epochs.
DurableState to_saved_config(DurableState file, const NodeSettings& settings);

// Saves nodes.conf. That takes time in a timed run, and write_config() follows at its end.
// SOURCE: Redis 7.0.15, clusterSaveConfig in src/cluster.c.
void save_config(Context& context, bool fsync);
void write_config(Context& context, bool fsync);  // replaces the file at once

// Applies a crash. Only nodes.conf and the AOF or, without persist_keys, dump.rdb survive.
void discard_volatile_state(NodeState& state, const NodeSettings& settings, sim::CrashKind kind);

// Records what the node has lost with its volatile state. `before` is its state before the crash.
void record_discarded_state(const Context& context, const NodeState& before);

// Loads nodes.conf.
// SOURCE: Redis 7.0.15, clusterLoadConfig in src/cluster.c.
void load_config(Context& context);

// Handles slots that contain keys but are not owned by this node. Claims unassigned ones. Sets the
// others to importing or deletes their keys, depending on the dialect.
// SOURCE: Redis 7.0.15, verifyClusterConfigWithData in src/cluster.c.
void verify_config_with_data(Context& context);

}  // namespace slotlab::node
