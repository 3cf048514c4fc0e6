// Timers that send each peer a PING or a merged heartbeat, and the initial PINGs after startup.
#pragma once

#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

std::vector<TimerHandler> heartbeat_steps();

// Sends PING to every known peer. A server does this on its first cron tick, before its peers
// detect that it has restarted.
// SOURCE: Redis 7.0.15, clusterCron and clusterLinkConnectHandler in src/cluster.c.
void ping_all_peers(Context& context);

}  // namespace slotlab::node
