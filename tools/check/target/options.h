// Options of a search. All search kinds give the same verdicts; see docs/internals/search.md.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "models/properties/outcome.h"
#include "sim/explorer.h"
#include "tools/check/work_budget.h"

namespace slotlab {

using properties::Outcome, properties::OutcomeKind;

enum class SearchKind : std::uint8_t {
  exact,  // Drops inert messages, which can no longer change their receiver.
  full,   // No reduction; for tests and models with published state counts.
};
// User-visible names, indexed by SearchKind.
inline constexpr std::array<const char*, 2> kSearchKinds = {"exact", "full"};
constexpr const char* search_kind_name(SearchKind kind) {
  return kSearchKinds[static_cast<std::size_t>(kind)];
}

// The bound that a check tries unless the user gives one.
inline constexpr std::uint32_t kUsualDelays = 1;

struct WalkSample {
  std::uint64_t walks = 64;
  std::uint64_t max_events = 200;  // that are random, in each; at least 1
};

struct SearchOptions {
  unsigned threads = 1;                    // 1 to 64.
  std::optional<SearchKind> kind;          // Default: exact, or full for a textbook model.
  std::optional<std::uint32_t> max_depth;  // In events from the initial state.
  std::optional<std::uint64_t> max_states;
  sim::Budget budget;  // Shared by all searches that use these options.
  // Overrides the scenario's `max-delays`; 0 to sim::kMaxDelays.
  std::optional<std::uint32_t> max_delays;
  // The mildest violation that is a failure. By default, that is a permanent one for the default
  // properties, and any for those that the scenario names.
  std::optional<sim::Severity> fail_on;
  std::optional<WalkSample> sample;  // If set, the search is only this.
  bool adds_clients = true;  // Whether the default properties also try single client commands.
  std::uint64_t work = kCheckWork;  // The budget from which those of the jobs derive.
};

}  // namespace slotlab
