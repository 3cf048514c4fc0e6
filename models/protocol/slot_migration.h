// Messages between the source and target of an atomic slot migration, sent on a dedicated
// connection between their client ports. Valkey 9 and Redis 8 use different protocols, but share
// these types because both consist of a snapshot, a stream of later writes and an ownership
// handoff.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/handover.h"
#include "models/protocol/slots.h"

namespace slotlab::protocol {

// Identifies a migration on both nodes. Real servers generate 40 random digits; the model uses the
// initiating node and its sequence number.
struct JobId {
  NodeId initiator = kNoNode;
  std::uint8_t number = 0;
  auto members() const { return std::tie(initiator, number); }
  auto operator<=>(const JobId&) const = default;
};
std::string format_job_id(const JobId& job);  // 40 hexadecimal digits

// The new value of a key, or its deletion.
struct KeyWrite {
  SlotClass slot = 0;
  bool removed = false;
  std::string key = {}, value = {};
  std::uint64_t ttl_ms = 0;
  auto members() const { return std::tie(slot, removed, key, value, ttl_ms); }
};

struct JobMessage final : sim::Message {
  enum class Kind : std::uint8_t {
    start,     // Redis: the target requests the migration
    wait,      // Redis: the source is not ready; retry
    snapshot,  // the source's keys; in Valkey this also starts the migration
    reject,    // sent to the initiator; `text` is the error
    ready,     // the target has loaded the snapshot
    write,     // a write made after the snapshot
    paused,    // Valkey: the source has paused writes
    request,   // Valkey: the target requests ownership
    grant,     // the source hands ownership to the target
    close,     // closes the job's connection; without a job, closes all (the sender restarted)
  };
  Kind kind = Kind::close;
  JobId job;
  std::uint8_t attempt = 0;
  SlotSet slots;                 // start, snapshot
  std::vector<KeyWrite> writes;  // snapshot, write
  std::string text;  // reject: the error; close: the reason, if it applies to both nodes
  std::optional<HandoverGossip> handover;
  auto members() const { return std::tie(kind, job, attempt, slots, writes, text, handover); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
  bool uses_capacity() const override { return false; }
};

// A migration status update in the replication stream.
struct ReplicatedJob final : sim::Message {
  NodeId master = kNoNode;
  std::uint64_t offset = 0;
  JobId job;
  SlotSet slots;
  bool imports = true;
  std::uint8_t phase = 0;
  std::string reason;
  auto members() const { return std::tie(master, offset, job, slots, imports, phase, reason); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

std::string to_text(const JobMessage& message, const Directory& directory,
                    const SlotClasses& slots);
std::string to_text(const ReplicatedJob& job, const Directory& directory, const SlotClasses& slots);

}  // namespace slotlab::protocol
