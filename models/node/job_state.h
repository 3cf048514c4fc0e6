// State of atomic slot migration, with one job (a task in Redis) per migration, and the queries
// that the layers below migration/ need. If the run does not use atomic slot migration, the state
// is empty and is not encoded.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "models/protocol/slot_migration.h"

namespace slotlab::node {

using protocol::JobId;

enum class JobPhase : std::uint8_t {
  pending,        // Redis target: waiting to start or restart
  handshake,      // waiting for the peer's first reply
  streaming,      // the target has the snapshot and receives further writes
  paused,         // Valkey: the source has paused writes, or the target has requested the slots
  granted,        // handoff granted; the source pauses writes until it learns the new owner
  replicated,     // passive record on a replica or after a restart
  retry_pending,  // Redis: failed and will be retried
  // Terminal phases.
  done,
  failed,
  cancelled,
};
constexpr bool is_finished(JobPhase phase) { return phase >= JobPhase::done; }

struct Job {
  JobId id;
  bool is_import = false;  // this node is the target
  protocol::NodeId source = protocol::kNoNode;
  protocol::NodeId target = protocol::kNoNode;
  protocol::SlotSet slots = {};
  JobPhase phase = JobPhase::handshake;
  std::uint8_t attempt = 0;  // Redis: connection number; wraps around
  bool retried = false;
  bool target_disconnected = false;  // source: the connection closed after the grant
  bool was_stalled = false;          // source: the process has stood still in the write pause
  std::string last_error = {};       // recorded only with keep_finished_jobs
  bool has_snapshot = false;         // likewise; Redis target: this attempt has loaded the snapshot
  protocol::NodeId peer() const { return is_import ? source : target; }
  // True if the job is connected or connecting to its peer.
  bool active() const { return phase >= JobPhase::handshake && phase <= JobPhase::granted; }
  bool pauses_writes() const {
    return !is_import && (phase == JobPhase::paused || phase == JobPhase::granted);
  }
  auto members() const {
    return std::tie(id, is_import, source, target, slots, phase, attempt, retried,
                    target_disconnected, was_stalled, last_error, has_snapshot);
  }
  bool operator==(const Job&) const = default;
};

inline auto make_job_message(const Job& job, protocol::JobMessage::Kind kind) {
  auto message = std::make_shared<protocol::JobMessage>();
  message->kind = kind;
  message->job = job.id;
  message->attempt = job.attempt;
  return message;
}

// DEBUG switches with which tests suspend a migration, as on the server.
struct DebugFlags {
  bool prevent_pause = false;     // the source does not pause writes
  bool prevent_takeover = false;  // the target does not claim granted slots
  bool prevent_snapshot = false;  // Redis: the source reports that it is not ready
  bool prevent_trim = false;      // Redis: keys of migrated slots are not deleted
  bool drop_packets = false;      // incoming bus packets are dropped
  auto members() const {
    return std::tie(prevent_pause, prevent_takeover, prevent_snapshot, prevent_trim, drop_packets);
  }
  bool operator==(const DebugFlags&) const = default;
};

struct Jobs {
  std::vector<Job> list;            // newest first
  std::uint8_t started_count = 0;   // jobs started by this node; used for job IDs
  protocol::SlotSet pending_trims;  // Redis: slots whose keys are to be deleted
  DebugFlags debug_flags;
  auto members() const { return std::tie(list, started_count, pending_trims, debug_flags); }
  bool operator==(const Jobs&) const = default;
};

// True if this node has granted the handoff of `slot` in an unfinished export. Some dialects then
// accept any node's claim on it.
inline bool is_slot_granted(const Jobs& jobs, protocol::SlotClass slot) {
  return std::ranges::any_of(jobs.list, [&](const Job& job) {
    return !job.is_import && job.phase == JobPhase::granted && job.slots.has(slot);
  });
}

// True if keys of `slot` are hidden because they are being imported or await trimming.
inline bool hides_keys(const Jobs& jobs, protocol::SlotClass slot) {
  return jobs.pending_trims.has(slot) || std::ranges::any_of(jobs.list, [&](const Job& job) {
           return job.is_import && !is_finished(job.phase) && job.slots.has(slot);
         });
}

// True if writes are paused for a slot handoff.
inline bool pauses_writes(const Jobs& jobs) {
  return std::ranges::any_of(jobs.list, [](const Job& job) {
    return !job.is_import && (job.phase == JobPhase::paused || job.phase == JobPhase::granted);
  });
}

}  // namespace slotlab::node
