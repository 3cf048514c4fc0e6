// The core interface between models and searches. A Space presents a model as a graph whose states
// are fixed-width tuples of 32-bit components. ModelSpace implements it for plain models.
// SystemSpace implements it for actor systems, with IDs of interned local states and channel states
// as components.
//
// A successor is represented by its fingerprint and the components that differ from its parent, so
// the search materializes it only if it is new. Fingerprints depend on a state's contents, never on
// interning order. They are the same in every run and build, and at any number of threads.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/parallel/budget.h"
#include "sim/parallel/flat_vector.h"
#include "sim/property/property.h"
#include "sim/system/action.h"

namespace slotlab::sim {

// A hash that identifies a state. The high bits select the bucket in the visited set, so all bits
// must be well mixed.
using Fingerprint = std::uint64_t;

struct ComponentChange {
  std::uint32_t component = 0;
  std::uint32_t value = 0;
};

inline constexpr std::uint16_t kUnfair = UINT16_MAX;

// The successors of one or more states, in order. The flat arrays are reused to avoid allocation.
struct Successors {
  struct Entry {
    Fingerprint fingerprint;
    Action action;
    std::uint32_t first_change = 0;  // index into changes
    std::uint16_t change_count = 0;
    std::uint16_t fairness = kUnfair;  // weak-fairness class of the action
  };
  FlatVector<Entry> entries;
  FlatVector<ComponentChange> changes;

  // If false, the space may count self-loops instead of listing them. Safety checks do not need
  // them.
  bool list_self_loops = true;
  std::uint64_t self_loops = 0;  // self-loops counted instead of listed
  std::uint64_t lookups = 0;     // transition cache lookups, if the space has a cache
  // If not null, checked before each cache miss is computed, since that can be slow.
  // ERRORS: if it is exhausted, Space::expand throws BudgetExceeded and appends nothing.
  const Budget* budget = nullptr;
  // If not null, cache misses are not computed but appended here for Space::compute_missing. A
  // state with a miss yields no successors and must be expanded again.
  std::vector<std::string>* missing = nullptr;

  // If set, the space may omit the successors of all other actions.
  std::optional<Action> wanted;

  // Turns the parent `state` into the successor `entry`.
  void apply(const Entry& entry, std::span<std::uint32_t> state) const {
    for (const ComponentChange& change :
         std::span(changes.begin() + entry.first_change, entry.change_count))
      state[change.component] = change.value;
  }
  void clear() {
    entries.clear();
    changes.clear();
    self_loops = 0;
    lookups = 0;
  }
};

// Bit p is the value of property p's predicate P. For leads_to, bit 32 + p is the value of Q.
using PropertyBits = std::uint64_t;
inline constexpr std::size_t kMaxProperties = 32;

class Space {
 public:
  virtual ~Space() = default;

  virtual std::size_t width() const = 0;  // components per state
  // The initial states, width() components each, without duplicates, in a fixed order.
  virtual std::vector<std::vector<std::uint32_t>> initial() const = 0;
  virtual Fingerprint fingerprint(std::span<const std::uint32_t> state) const = 0;
  // Appends one successor of `state` per enabled action, in a fixed action order, including
  // self-loops (see Successors::list_self_loops). Thread-safe.
  virtual void expand(std::span<const std::uint32_t> state, const Fingerprint& fingerprint,
                      Successors& out) const = 0;
  // Computes a cache entry listed in Successors::missing. The request may come from another process
  // whose space has computed the same entries in the same order, so that their interned IDs agree.
  virtual void compute_missing(std::string_view /*missing*/) {}
  // Evaluates all property predicates in `state`. Thread-safe.
  virtual PropertyBits check(std::span<const std::uint32_t> state) const = 0;

  virtual std::size_t property_count() const = 0;
  virtual const std::string& property_name(std::size_t property) const = 0;
  virtual Modality property_modality(std::size_t property) const = 0;
  // Bit p is set if property p has this modality.
  std::uint32_t select_properties(Modality modality) const {
    std::uint32_t selected = 0;
    for (std::size_t p = 0; p < property_count(); ++p) {
      if (property_modality(p) == modality) selected |= 1u << p;
    }
    return selected;
  }
  // Describes in one sentence how `state` violates the property. May return an empty string.
  virtual std::string explain(std::size_t property, std::span<const std::uint32_t> state) const = 0;

  // Returns the action's event label. REQUIRES: `action` is enabled in `state`.
  virtual EventLabel describe(std::span<const std::uint32_t> state, Action action) const = 0;
  virtual std::vector<Fact> local_view(std::span<const std::uint32_t> state) const = 0;

  virtual std::vector<Bound> bounds() const = 0;  // with flags for those hit so far
  // Whether a bound can disable a step that a fair run would have to take.
  virtual bool has_step_budgets() const { return false; }
  // Returns the name of the exhausted bound without which a run from `state` would reach the
  // property's goal (Q for leads_to, otherwise P), or an empty string. Thread-safe.
  virtual std::string find_blocking_bound(std::span<const std::uint32_t> /*state*/,
                                          std::size_t /*property*/) const {
    return {};
  }
  // Returns why the property could not be evaluated exactly in some expanded state, or "".
  virtual std::string describe_approximation(std::size_t /*property*/) const { return {}; }
  // Returns the greatest Actor::describe_omission() of all expanded states.
  virtual std::string describe_omission() const { return {}; }

  // Validates optimistic reductions, which prune based on the behaviour observed so far. Called
  // after a complete search. A false result means that an assumption was refuted. The space has
  // then corrected it, and the search must discard its results and restart.
  virtual bool validate_reductions() { return true; }

  // A space-specific counter for the report, such as ("local states", 19).
  struct Statistic {
    std::string name;
    std::uint64_t value = 0;
  };
  virtual std::vector<Statistic> statistics() const { return {}; }
  virtual std::uint64_t memory_bytes() const { return 0; }  // size of the space's own tables
};

}  // namespace slotlab::sim
