// A scenario as the timed runs execute it: with every slot and key, and with its traffic. A search
// needs only a few of them, but how often damage occurs depends on their real numbers.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "models/protocol/slot_ranges.h"
#include "sim/random/random.h"
#include "tools/check/target/node_id_chooser.h"
#include "tools/cluster/run/run_request.h"

namespace slotlab::timed {

struct OperationSize {
  std::uint64_t slots = 0;           // that the operators move
  std::uint64_t slots_in_a_row = 1;  // that the first moves one after the other; at least 1
  std::uint64_t keys = 0;            // without those of the traffic
  std::uint64_t moving_keys = 0;
  std::uint64_t keys_per_slot = 0;  // the greatest number
  std::uint32_t traffic = 0;        // commands per second
};

class TimedScenario {
 public:
  explicit TimedScenario(const CheckTarget& target);  // REQUIRES: `target` is a scenario.

  const scenario::Scenario& with_ranges() const { return with_ranges_; }  // and without traffic
  const scenario::Scenario& scenario() const { return scenario_; }  // with ranges of keys only
  // Returns it with all keys, and with a random order of the config epochs and node IDs that it
  // leaves open.
  scenario::Scenario shuffle(sim::Random random) const;
  const OperationSize& size() const { return size_; }
  bool changes_topology() const { return changes_topology_; }  // see shard_census.h

  // Returns the phases in which a window of scenario() is open, for each slot that moves in turn.
  std::vector<sim::Window> resolve(const scenario::WindowSpec& spec) const;
  // Returns how many slots an operator moves one after the other; at least 1.
  std::uint64_t count_slots_in_a_row(const std::string& operator_name) const;
  // Sums the times of the first operator's steps by step of with_ranges().
  std::vector<sim::Duration> sum_step_lengths(const std::vector<sim::Duration>& times) const;

 private:
  void add_traffic(const protocol::SlotRanges& slots);

  scenario::Scenario with_ranges_, scenario_;
  OperationSize size_;
  std::vector<std::string> traffic_keys_;
  std::vector<scenario::Assumption> assumptions_;
  NodeIdChooser id_chooser_;
  bool varies_epochs_ = false, changes_topology_ = false;
};

// Returns the names of the operators that never wait for another.
std::vector<std::string> list_independent_operators(const scenario::Scenario& scenario);

}  // namespace slotlab::timed
