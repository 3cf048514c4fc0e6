// Executes the scripts of the suite's generator on the instrumented model, with and without
// mutants. See docs/internals/conformance.md.
#pragma once

#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/scenario/scenario.h"
#include "sim/random/random.h"
#include "sim/system/system.h"

namespace slotlab::generator {

// The text of each step of a directed run, or kRandomEvent and a node.
using Events = std::vector<std::string>;
inline constexpr std::string_view kRandomEvent = "? ";

struct Script {
  std::string cluster;  // see SuiteEntry
  Events events = {};
};

// A script on the original model.
struct PlayedScript {
  Script script = {};  // without the events that had no effect
  std::shared_ptr<const sim::System> system = {};
  std::vector<sim::Action> actions = {};
  std::vector<std::size_t> visible = {};  // by action: a hash of what a replay compares
  std::vector<std::size_t> hidden = {};   // by node: a hash of its whole final state
  std::vector<int> branches = {};         // ascending
  std::vector<int> reached = {};          // the mutants whose code its actions execute; ascending
};

template <class Items>
auto pick_item(const Items& items, sim::Random& random) {
  return *std::next(items.begin(), static_cast<std::ptrdiff_t>(random.below(items.size())));
}

void clear_coverage();
std::vector<int> list_taken_branches();

// Returns the parsed cluster, which is cached. ERRORS: throws InputError.
const scenario::Scenario& find_cluster(const std::string& yaml);

// Replaces each event "? NODE" by a random one that is enabled and involves the node. Removes the
// steps that are impossible, or invalid in this cluster. Returns nullopt if the model rejects the
// script, or says that a command is not modelled.
std::optional<PlayedScript> play_script(Script script, const std::string& dialect,
                                        sim::Random& random);

struct Trial {
  const PlayedScript* played;
  int mutant;
};

struct TrialResult {
  enum class Kind : std::uint8_t { same, hidden, visible, crashed };
  Kind kind = Kind::same;
  std::size_t position = 0;  // hidden: a node that differs; visible: the first action that does
};

// Takes the original actions with each mutant, in a child process. Skips the remaining trials of a
// mutant that is visible or has crashed; their result is `same`.
std::vector<TrialResult> run_trials(const std::vector<Trial>& trials);

}  // namespace slotlab::generator
