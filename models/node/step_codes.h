// Encoding of a node's local steps. A StepCode contains a kind and two 8-bit arguments, a and b, so
// each peer can have its own instance of a timer. Each kind has a TimerHandler (handlers.h).
#pragma once

#include <cstdint>

#include "models/protocol/directory.h"
#include "sim/system/actor.h"

namespace slotlab::node {

// Enabled steps are listed in this order.
enum class StepKind : std::uint8_t {
  // heartbeat_timers.cc
  heartbeat,  // a: peer, b: stream. A merged heartbeat
  ping,       // a: peer. The timer that sends the next PING
  // replication.cc
  copies,  // a: master. The replica requests a snapshot
  loads,  // the replica finishes loading the snapshot
  // commands/replicated_setslot.cc
  setslot_times_out,  // b: index of the pending command
  // replication.cc
  detached,  // a: replica, b: kLinkTimeout or kProcessEnded
  // serving/keyspace.cc
  lapses,  // a: index in NodeState::expires, b: logical expiry or deletion
  // failover/steps.cc
  suspect,  // a: peer, b: whether it is reachable. Sets PFAIL
  report_expires,  // a: failing node, b: reporter
  fail_gets_old,   // a: peer. FAIL for longer than twice the node timeout
  vote_gets_old,  // a: master. Clears voted_recently
  election_scheduled,
  election_due,
  election_expires,
  manual_ends,
  may_be_ok,  // b: end of the rejoin delay, or periodic re-evaluation
  membership_expires,  // a: node, b: blacklist expiry, handshake timeout or incoming MEET
  migrate_replica,     // a: orphaned master
  // serving/migrate.cc
  migrate_connects,  // connects and sends all commands
  migrate_is_refused,  // no process is listening
  migrate_finds_no_way,  // a partition prevents the connection
  migrate_times_out,  // no reply from an unreachable target
  migrate_gives_up,  // a reachable target does not reply in time
  migrate_breaks,  // the target crashed
  // migration/exchange.cc. a: the job's initiator, b: the job number
  job_goes_on,  // continues after a DEBUG flag is cleared
  job_pause_ends,  // the write pause expires
  job_breaks,  // the peer crashed
  job_falls_silent,  // no traffic from the peer within repl-timeout
  job_begins,  // Redis: starts or retries an import
  trims_slots,  // Redis: deletes the keys of migrated slots
};
// trim_slots must remain the last enumerator.
inline constexpr std::size_t kStepKinds = static_cast<std::size_t>(StepKind::trims_slots) + 1;

inline constexpr std::uint32_t kBroken = 0;  // StepKind::detached
inline constexpr std::uint32_t kProcessEnded = 1;

constexpr sim::StepCode make_step(StepKind kind, std::uint32_t a = 0, std::uint32_t b = 0) {
  return static_cast<std::uint32_t>(kind) << 16 | (a & 0xff) << 8 | (b & 0xff);
}
constexpr sim::StepCode make_step(StepKind kind, protocol::NodeId peer, std::uint32_t b = 0) {
  return make_step(kind, static_cast<std::uint32_t>(peer), b);
}
constexpr StepKind step_kind(sim::StepCode code) { return static_cast<StepKind>(code >> 16); }
constexpr protocol::NodeId step_node(sim::StepCode code) {
  return protocol::NodeId{static_cast<std::uint8_t>(code >> 8 & 0xff)};
}
constexpr std::uint8_t step_b(sim::StepCode code) { return static_cast<std::uint8_t>(code & 0xff); }

}  // namespace slotlab::node
