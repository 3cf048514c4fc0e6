// Two things that every server does, but that a search would otherwise skip:
//   - Valkey can reply, and only save nodes.conf and broadcast in its next tick (event_loop.h).
//   - A master replies CLUSTERDOWN for some seconds after it starts or leaves a minority.
// In a search, each begins with an optional step. Runs without those steps are the ones in which
// the lag has ended before anything could notice it. A timed run has clocks instead.
#pragma once

#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

// Notes that the cluster state may become OK only after `delay`.
void require_rejoin_delay(NodeState& state, const NodeSettings& settings, RejoinDelay delay);
// Keeps the save and the broadcast of `context.todo` for later, if the search has chosen that.
void defer_work_if_lagging(Context& context);

// A node that sends something shows that it is past a lag. These precede and follow before_sleep().
void end_skipped_rejoin_delay(Context& context);
bool end_late_work(Context& context);  // Returns whether it has added to `context.todo`.

std::vector<TimerHandler> lag_steps();

}  // namespace slotlab::node
