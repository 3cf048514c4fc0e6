// A run of the search, in the form in which binaries replay it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/check/target/target.h"
#include "tools/cluster/run/run_request.h"
#include "tools/servers/replay/replay.h"

namespace slotlab {

struct Counterexample {
  std::shared_ptr<const sim::System> system;
  std::vector<sim::Action> actions;  // with the model's continuation, if the damage is permanent
  std::size_t required_events = 0;   // up to the damage
  std::optional<properties::Violation> violation = {};  // unset for a witness
  // If set, the damage is a state that later events could repair, and this property finds it.
  std::optional<std::string> lasting_property = {};
  // The faults that last until the end. A restart stands for a node that is not down then.
  std::vector<sim::Fault> faults = {};
};

// `index` is the property that `run` violates or, if that is a goal, reaches.
Counterexample prepare_counterexample(const CheckTarget& target, std::optional<std::size_t> index,
                                      const sim::Run& run);

struct ReplayedCounterexample {
  replay::ReplayResult replay;
  // With a lasting property: how the servers have ended when they then ran by themselves.
  std::optional<run::RunOutcome> end = {};
};

// `options.named_binaries` has the binaries. ERRORS: as replay::replay_on_servers().
ReplayedCounterexample replay_counterexample(const CheckTarget& target,
                                             const Counterexample& counterexample,
                                             replay::ReplayOptions options);

}  // namespace slotlab
