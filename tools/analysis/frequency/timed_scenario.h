// A scenario as the timed runs execute it. A search needs only a few keys and two slots of a range,
// but how often a fault does damage depends on their real numbers.
#pragma once

#include <cstdint>
#include <string>

#include "sim/random/random.h"
#include "tools/analysis/search/node_id_chooser.h"

namespace slotlab::frequency {

class TimedScenario {
 public:
  explicit TimedScenario(const CheckTarget& target);  // REQUIRES: `target` is a scenario.

  const scenario::Scenario& scenario() const { return scenario_; }
  // Returns it with a random order of the config epochs and node IDs that it leaves open.
  scenario::Scenario shuffle(sim::Random random) const;

  // The slots that the first operator moves one after the other; 1 if it has no range.
  std::size_t slots_in_a_row() const { return slots_in_a_row_; }
  // Returns the phases in which a window is open, also for the slots that were added to a range.
  std::vector<sim::Window> resolve(const scenario::WindowSpec& spec) const;

 private:
  void add_slots_of_range();
  void add_keys();

  scenario::Scenario scenario_;
  NodeIdChooser id_chooser_;
  bool varies_epochs_ = false;
  std::size_t slots_in_a_row_ = 1;
  // The first operator has `own_steps_`, followed by copies of the last `steps_per_slot_` of them.
  std::uint32_t own_steps_ = 0, steps_per_slot_ = 0;
};

std::size_t count_keys_per_slot(const scenario::Scenario& scenario);  // the greatest number
// Returns the names of the operators that never wait for another.
std::vector<std::string> list_independent_operators(const scenario::Scenario& scenario);

}  // namespace slotlab::frequency
