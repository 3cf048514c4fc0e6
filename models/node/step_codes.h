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
  full_sync,      // a: master. The replica sends PSYNC, which may also yield a partial resync
  load_snapshot,  // the replica acknowledges the snapshot
  // commands/replicated_setslot.cc
  setslot_timeout,  // b: PendingSetslot::timer
  // commands/wait.cc
  wait_timeout,  // b: key in VolatileState::waits
  // commands/client_pause.cc
  unpause,
  // replication.cc
  detached,          // a: replica, b: kLinkTimeout or kProcessEnded
  validity_timeout,  // a: master, b: likewise. The data becomes too old for an election
  // serving/keyspace.cc
  key_expiry,  // a: index in NodeState::expires, b: logical expiry or deletion
  // persistence/snapshot.cc
  end_of_save,
  // lag.cc
  lag,  // b: which of the two
  late_work,
  // failover/steps.cc
  suspect,            // a: peer, b: whether it is reachable. Sets PFAIL
  report_timeout,     // a: failing node, b: reporter
  fail_undo_timeout,  // a: peer. FAIL for longer than twice the node timeout
  vote_cooldown,      // a: master. Clears voted_recently
  election_scheduled,
  election_due,
  election_timeout,
  manual_failover_timeout,
  update_cluster_state,  // b: end of the rejoin delay, or periodic re-evaluation
  membership_timeout,    // a: node, b: blacklist expiry, handshake timeout or repeated MEET
  migrate_replica,       // a: orphaned master
  // serving/migrate.cc
  migrate_connect,          // connects and sends all commands
  migrate_refused,          // no process is listening
  migrate_connect_timeout,  // a partition prevents the connection
  migrate_read_timeout,     // no reply from an unreachable target
  migrate_slow_target,      // a reachable target does not reply in time
  migrate_reset,            // the target crashed
  // migration/exchange.cc. a: the job's initiator, b: the job number
  job_resume,         // continues after a DEBUG flag is cleared
  job_pause_timeout,  // the write pause expires
  job_disconnect,     // the peer crashed
  job_timeout,        // no traffic from the peer within repl-timeout
  job_start,          // Redis: starts or retries an import
};
// job_start must remain the last enumerator.
inline constexpr std::size_t kStepKinds = static_cast<std::size_t>(StepKind::job_start) + 1;

// Values of step argument b, by StepKind.
inline constexpr std::uint32_t kAheadByPings = 1;  // full_sync; see SyncRequest::is_ahead
inline constexpr std::uint32_t kSaveLate = 0;      // lag
inline constexpr std::uint32_t kRejoinLate = 1;
inline constexpr std::uint32_t kUnreachable = 0;  // suspect
inline constexpr std::uint32_t kReachable = 1;
inline constexpr std::uint32_t kCrashed = 2;  // with clocks; kUnreachable then excludes a crash
inline constexpr std::uint32_t kElectionTimeout = 0;  // election_timeout
inline constexpr std::uint32_t kElectionRetry = 1;
inline constexpr std::uint32_t kRejoinDelayElapsed = 0;  // update_cluster_state
inline constexpr std::uint32_t kReevaluate = 1;
inline constexpr std::uint32_t kBlacklist = 0;  // membership_timeout
inline constexpr std::uint32_t kHandshake = 1;
inline constexpr std::uint32_t kUnknownNode = 2;
inline constexpr std::uint32_t kKeyExpires = 0;  // key_expiry
inline constexpr std::uint32_t kKeyDeleted = 1;
inline constexpr std::uint32_t kLinkTimeout = 0;  // detached
inline constexpr std::uint32_t kProcessEnded = 1;
inline constexpr std::uint32_t kMasterEnded = 2;  // `a` is then the master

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
