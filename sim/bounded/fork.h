// Lets searches share the starts of their runs. If two systems differ only in an open input
// (sim/parallel/input_watch.h), each run is the same in both until it first reads that input. A
// level of one system records those places, and the level of the other system starts from them.
#pragma once

#include <vector>

#include "sim/bounded/delay_scheduler.h"

namespace slotlab::sim {

// A ScheduledState in a form that is valid on every worker.
struct RunPrefix {
  std::vector<Action> path;
  std::vector<Suspension> suspended = {};
  bool is_gossiping = false;
  std::uint32_t unmet = 0;
  OpenInputs inputs = 0;
  auto members() { return std::tie(path, suspended, is_gossiping, unmet, inputs); }
};

struct Fork {
  // Its last action, or what the level does in the state after it, has read the inputs.
  RunPrefix prefix;
  std::uint32_t delays_left = 0;
  OpenInputs new_inputs = 0;  // those that the run had not read before
  auto members() { return std::tie(prefix, delays_left, new_inputs); }
};

struct Forks {
  std::vector<Fork> list = {};
  std::vector<std::uint64_t> work = {};  // of the level, by the inputs that a run had read so far
  auto members() { return std::tie(list, work); }
};

}  // namespace slotlab::sim
