// The global state other than local states and in-flight messages: process status, network
// partitions, and the usage of fault and step budgets.
#pragma once

#include <cstdint>
#include <tuple>
#include <vector>

namespace slotlab::sim {

enum class Status : std::uint8_t {
  up,
  paused,            // takes no steps; incoming messages stay queued
  down,              // crashed; may restart
  permanently_down,  // crashed; never restarts
};

enum class LinkStatus : std::uint8_t {
  open,
  partitioned,              // delivers no messages; may heal
  permanently_partitioned,  // delivers no messages; never heals
};

struct Environment {
  std::vector<Status> status;             // by actor
  std::vector<LinkStatus> link_status;    // by ordered pair of actors: from * actors + to
  std::vector<std::uint8_t> faults_used;  // by fault rule
  std::vector<std::uint8_t> steps_used;   // by step budget

  auto members() const { return std::tie(status, link_status, faults_used, steps_used); }
  bool operator==(const Environment&) const = default;
};

}  // namespace slotlab::sim
