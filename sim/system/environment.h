// The global state other than local states and in-flight messages: process status, network
// partitions, and the usage of fault and step budgets.
#pragma once

#include <cstdint>
#include <tuple>
#include <vector>

namespace slotlab::sim {

enum class Status : std::uint8_t {
  up,
  paused,  // takes no steps; incoming messages stay queued
  down,    // crashed; may restart
  gone,  // crashed; never restarts
};

enum class Cut : std::uint8_t {
  open,
  cut,  // delivers no messages; may heal
  severed,  // delivers no messages; never heals
};

struct Environment {
  std::vector<Status> status;             // by actor
  std::vector<Cut> cut;                   // by ordered pair of actors: from * actors + to
  std::vector<std::uint8_t> spent;        // by fault rule
  std::vector<std::uint8_t> steps_spent;  // by step budget

  auto members() const { return std::tie(status, cut, spent, steps_spent); }
  bool operator==(const Environment&) const = default;
};

}  // namespace slotlab::sim
