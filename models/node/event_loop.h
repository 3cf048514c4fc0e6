// When a node of a timed run does the work of before_sleep(), and how long that takes.
//
// In one iteration of its event loop, a server handles all input that has arrived. It then does
// the work that the handlers have asked for, such as one save of nodes.conf, and only then writes
// their replies and packets. Work that is asked for after it has read its flags waits for the next
// iteration. That begins at once if there are packets to write, and otherwise with the next input
// or the next tick of serverCron, up to 100 ms later.
//
// The other drivers have no EventLoop. There, a handler and all of its work are one atomic step.
// SOURCE: beforeSleep in src/server.c and clusterBeforeSleep in src/cluster_legacy.c, of Redis 7.4
// and Valkey 8.0.1; traces of the system calls of Redis 8.8.0 and Valkey 9.1.0.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "models/node/context.h"

namespace slotlab::node {

// The members of Todo that wait for the end of an iteration. The others take no time and send no
// packet, so they need not.
struct LoopWork {
  bool save = false, fsync = false, broadcast = false;
  bool handle_failover = false, handle_manual_failover = false;

  // Clears the flags in `from`, which is a Todo or a LoopWork.
  void take_flags(auto& from) {
    save |= std::exchange(from.save, false);
    fsync |= std::exchange(from.fsync, false);
    broadcast |= std::exchange(from.broadcast, false);
    handle_failover |= std::exchange(from.handle_failover, false);
    handle_manual_failover |= std::exchange(from.handle_manual_failover, false);
  }
  bool operator==(const LoopWork&) const = default;
};

struct EventLoopState {
  LoopWork work;                         // for the end of the present iteration
  LoopWork next_work;                    // for the end of the next one
  bool has_read_flags = false;           // only a save and the writes are left of this iteration
  std::optional<sim::Instant> save_end;  // nodes.conf is replaced at this time
  std::vector<sim::Output> unsent;
  // The keys of a lost slot stay in the AOF until the end of the iteration.
  std::vector<std::pair<std::string, UnloggedDeletion>> unflushed_deletions;
  std::optional<sim::Wakeup> wakeup;  // when continue_iteration() is due
};

// These do nothing unless the context has an EventLoop.

// Moves the flags of LoopWork from `context.todo` to the end of the present iteration.
void defer_work(Context& context);
// Moves them to the next one instead. For a handler that the server runs after it has read them.
// For a search, see lag.h.
void defer_work_to_next_iteration(Context& context);
// Ends an event. If the iteration has work left, keeps the event's messages until that is done.
void hold_outputs(Context& context);

// These require an EventLoop.

// Makes the node busy for the time of one save, which satisfies all requests for one so far.
void begin_save(Context& context, bool fsync);
// Follows continue_iteration(). Unless that has begun a save, sends the messages and sleeps.
void end_iteration(Context& context);

}  // namespace slotlab::node
