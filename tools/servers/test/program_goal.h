// The goal of a program under test is the topology (slots and roles) that it must reach.
#pragma once

#include "tools/servers/test/program_context.h"

namespace slotlab::test {

struct ProgramGoal {
  const ToolTestOptions& options;
  ProgramContext& context;
  const TestRun* baseline;  // the fault-free run, or null if this is one

  // REQUIRES: options.goal is set. ERRORS: throws InputError if it is invalid.
  void validate() const { evaluate_named(context.initial_state); }
  // Evaluates options.goal. By default, the goal is to change the topology and keep full coverage.
  properties::SnapshotResult evaluate() const;
  // Returns the topology as a string that can be compared with an earlier one. Returns nullopt if
  // the goal is not met, or if the nodes' views show a violation, such as an open slot.
  std::optional<std::string> encode_topology_if_reached() const;
  bool is_reached() const { return encode_topology_if_reached().has_value(); }

 private:
  properties::SnapshotResult evaluate_default(const ClusterSnapshot& snapshot) const;
  properties::SnapshotResult evaluate_named(const ClusterSnapshot& snapshot) const;
  ClusterSnapshot swap_names_of_replaced_masters(ClusterSnapshot snapshot) const;
};

}  // namespace slotlab::test
