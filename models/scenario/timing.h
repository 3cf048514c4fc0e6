// The ordinary conditions under which `check` estimates how often a fault does damage: the section
// 'timed-runs' of a scenario. They affect neither the search nor the runs with random timing.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "models/operator/plan.h"
#include "sim/random/draws.h"
#include "sim/time/instant.h"

namespace slotlab::scenario {

inline constexpr std::uint32_t kMaxKeys = 5'000'000;  // in a scenario, without those of replicas
inline constexpr std::uint32_t kDefaultTraffic = 1000,
                               kMaxTraffic = 100'000;  // commands per second

// From the fork for a snapshot until the child writes its first bytes.
// SOURCE: 80 atomic migrations on each of Redis 8.8.0 and Valkey 9.1.0.
inline constexpr sim::Duration kForkTime = sim::milliseconds(3);

// A time that is uniformly distributed in [min, max].
struct TimeRange {
  sim::Duration min = {}, max = {};
  bool operator==(const TimeRange&) const = default;
};
std::string format_time_range(TimeRange range);  // "1ms-2ms", or "1ms" if both ends are equal

enum class Delay : std::uint8_t {
  latency,          // of one message
  command,          // the execution of any command
  key,              // additionally, for each key of a MIGRATE
  config_write,     // a save of nodes.conf, whatever has caused it
  config_fsync,     // additionally, for a save that waits for the disk
  socket_write,     // for each packet of the cluster bus; a node writes them after its replies
  reconnect,        // from a restart until the node's first packets leave
  snapshot_key,     // for each key in the snapshot of an atomic migration
  restart,          // from a crash until the node starts again
  pause,            // the length of a pause
  partition,        // the length of a partition, or of added latency
  after_last_step,  // until a fault's window closes, if it is open at the end
};
inline constexpr std::array kDelayNames = {
    "latency",   "command",      "key",     "config-write", "config-fsync", "socket-write",
    "reconnect", "snapshot-key", "restart", "pause",        "partition",    "after-last-step"};

// How the time of Delay::key is spent, in this order. The source is blocked throughout.
struct KeyTimes {
  sim::Duration dump;     // The source serializes the key.
  sim::Duration restore;  // The destination loads it, and later each of its replicas.
  sim::Duration removal;  // The source frees it.
};

struct TimingSpec {
  // The keys in each slot that moves, 1..kMaxKeys. Unset: those of the cluster.
  std::optional<std::uint32_t> keys = {};
  // The keys per MIGRATE, 1..1000. Unset: oper::kDefaultBatch with `keys`, else that of each step.
  std::optional<std::uint16_t> batch = {};
  // The commands per second of the application, 0..kMaxTraffic. Unset: kDefaultTraffic with the
  // default properties, and otherwise 0.
  std::optional<std::uint32_t> traffic = {};
  std::map<Delay, TimeRange> stated = {};
  // Set for a run with traffic, whose keys alone have this prefix. They are small, and have the
  // default Delay::key.
  std::string traffic_prefix = {};

  TimeRange get(Delay delay) const;  // the stated range, or else the default
  // The result stands for the size of the key, so it is the same throughout the run with `seed`.
  KeyTimes sample_key_times(std::string_view key, std::uint64_t seed,
                            sim::Draws* draws = nullptr) const;
  bool operator==(const TimingSpec&) const = default;
};

}  // namespace slotlab::scenario
