// State of atomic slot migration, with one job (a task in Redis) per migration, and the queries
// that the layers below migration/ need. If the run does not use atomic slot migration, the state
// is empty and is not encoded.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "models/protocol/slot_migration.h"

namespace slotlab::node {

using protocol::JobId;

enum class JobPhase : std::uint8_t {
  waits,  // Redis target: waiting to start or restart
  asks,  // waiting for the peer's first reply
  streams,  // the target has the snapshot and receives further writes
  paused,  // Valkey: the source has paused writes, or the target has requested the slots
  granted,  // handoff granted; the source pauses writes until it learns the new owner
  followed,  // passive record on a replica or after a restart
  broken,  // Redis: failed and will be retried
  // Terminal phases.
  done,
  failed,
  cancelled,
};
constexpr bool is_over(JobPhase phase) { return phase >= JobPhase::done; }

struct Job {
  JobId id;
  bool imports = false;  // this node is the target
  protocol::NodeId source = protocol::kNoNode;
  protocol::NodeId target = protocol::kNoNode;
  protocol::SlotSet slots = {};
  JobPhase phase = JobPhase::asks;
  std::uint8_t attempt = 0;  // Redis: connection number; wraps around
  bool retried = false;
  bool deserted = false;  // source: the connection closed after the grant
  std::string why = {};  // recorded only with keep_finished_jobs
  protocol::NodeId peer() const { return imports ? source : target; }
  // True if the job is connected or connecting to its peer.
  bool active() const { return phase >= JobPhase::asks && phase <= JobPhase::granted; }
  auto members() const {
    return std::tie(id, imports, source, target, slots, phase, attempt, retried, deserted, why);
  }
  bool operator==(const Job&) const = default;
};

// DEBUG switches with which tests suspend a migration, as on the server.
struct Holds {
  bool pause = false;  // the source does not pause writes
  bool takeover = false;  // the target does not claim granted slots
  bool copy = false;  // Redis: the source reports that it is not ready
  bool trim = false;  // Redis: keys of migrated slots are not deleted
  bool bus = false;  // incoming bus packets are dropped
  auto members() const { return std::tie(pause, takeover, copy, trim, bus); }
  bool operator==(const Holds&) const = default;
};

struct Jobs {
  std::vector<Job> list;    // newest first
  std::uint8_t begun = 0;  // jobs started by this node; used for job IDs
  protocol::SlotSet trims;  // Redis: slots whose keys are to be deleted
  Holds holds;
  auto members() const { return std::tie(list, begun, trims, holds); }
  bool operator==(const Jobs&) const = default;
};

// True if this node has granted the handoff of `slot` in an unfinished export. Some dialects then
// accept any node's claim on it.
inline bool gives_away(const Jobs& jobs, protocol::SlotClass slot) {
  return std::ranges::any_of(jobs.list, [&](const Job& job) {
    return !job.imports && job.phase == JobPhase::granted && job.slots.has(slot);
  });
}

// True if keys of `slot` are hidden because they are being imported or await trimming.
inline bool hides_keys(const Jobs& jobs, protocol::SlotClass slot) {
  return jobs.trims.has(slot) || std::ranges::any_of(jobs.list, [&](const Job& job) {
           return job.imports && !is_over(job.phase) && job.slots.has(slot);
         });
}

// True if writes are paused for a slot handoff.
inline bool pauses_writers(const Jobs& jobs) {
  return std::ranges::any_of(jobs.list, [](const Job& job) {
    return !job.imports && (job.phase == JobPhase::paused || job.phase == JobPhase::granted);
  });
}

}  // namespace slotlab::node
