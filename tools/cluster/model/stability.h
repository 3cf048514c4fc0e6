// Implements Cluster::wait_until_stable() on the state of model nodes.
#pragma once

#include <vector>

#include "models/node/node.h"
#include "sim/drive/timed.h"
#include "sim/system/world.h"

namespace slotlab::cluster {

using NodeActors = std::vector<sim::ActorId>;

const node::Node& get_node(const sim::World& world, sim::ActorId actor);

// Returns true if the replica is attached to its master and has reached the master's offset.
bool is_in_sync(const sim::World& world, const node::Node& replica);

// Advances virtual time until the cluster is stable. Returns false if `limit` elapses first. Calls
// the optional `observer` for every event.
bool wait_until_stable(const sim::World& world, sim::TimedDriver& driver, const NodeActors& nodes,
                       sim::Duration limit, const sim::StepObserver& observer);

}  // namespace slotlab::cluster
