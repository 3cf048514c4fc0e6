// Options of a search. All search kinds give the same verdicts; see docs/internals/search.md.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "models/properties/outcome.h"
#include "sim/explorer.h"
#include "tools/analysis/work_budget.h"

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

// The failures that a search looks for.
struct WantedOutcome {
  std::optional<OutcomeKind> permanent;  // Unset if only `or_unowned_slot` counts.
  bool damages_slots_or_keys = false;    // If set, they must, and without a documented loss.
  bool or_unowned_slot = false;          // If set, a failure with such a slot is wanted too.

  bool accepts(const Outcome& outcome) const {
    const bool has_unowned_slot =
        outcome.permanent >= OutcomeKind::outage && !outcome.unowned_slots.empty();
    if (or_unowned_slot && has_unowned_slot) return true;
    return outcome.permanent == permanent &&
           (!damages_slots_or_keys ||
            (outcome.damages_slots_or_keys() && outcome.kind() == permanent));
  }
  // Whether a search for this is one for `other` too.
  bool includes(const WantedOutcome& other) const {
    return (or_unowned_slot || !other.or_unowned_slot) &&
           (!other.permanent ||
            (permanent == other.permanent && damages_slots_or_keys == other.damages_slots_or_keys));
  }
  std::string name() const {
    const std::string slot = or_unowned_slot ? "a slot without an owner" : "";
    return !permanent ? slot : outcome_name(*permanent) + (slot.empty() ? "" : " or " + slot);
  }
  bool operator==(const WantedOutcome&) const = default;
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
  bool adds_clients = true;  // Whether the default properties also try single client commands.
  std::uint64_t work = kCheckWork;  // The budget from which those of the jobs derive.
};

}  // namespace slotlab
