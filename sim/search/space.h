// The waist between models and searches. A Space presents a model as a graph whose states are
// tuples of 32-bit components of one fixed width; a search knows nothing else. Textbook models come
// through ModelSpace, actor systems through SystemSpace (whose components are numbers of interned
// local states and link contents).
//
// A successor is given as its fingerprint and the few components in which it differs from the state
// it came from, so that the search builds it only if it is new. Fingerprints depend on what a state
// contains, never on the order in which anything was interned: they are the same in every run,
// build and number of threads.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/property/property.h"
#include "sim/search/budget.h"
#include "sim/search/flat_vector.h"
#include "sim/system/action.h"

namespace slotlab::sim {

// What a search knows a state by. Its top bits choose the place in the visited set, so they must be
// as well mixed as the rest.
using Fingerprint = std::uint64_t;

struct Change {
  std::uint32_t component = 0;
  std::uint32_t value = 0;
};

inline constexpr std::uint16_t kUnfair = UINT16_MAX;

// The successors of one or more states, in order. Flat, so that it is refilled without allocation.
struct Successors {
  struct Entry {
    Fingerprint fingerprint;
    Action action;
    std::uint32_t first_change = 0;  // index into changes
    std::uint16_t change_count = 0;
    std::uint16_t fairness = kUnfair;  // weak-fairness class of the action
  };
  FlatVector<Entry> entries;
  FlatVector<Change> changes;

  // What a plain search can do without: if false, a successor equal to its state may be counted
  // instead.
  bool list_self_loops = true;
  std::uint64_t self_loops = 0;  // those that were counted instead of listed
  std::uint64_t lookups = 0;     // of what actors do, where a space knows that
  // Looked at before anything is computed for the first time, which may take long; null: no end.
  // ERRORS: Space::expand then throws Spent, and has added nothing.
  const Budget* budget = nullptr;
  // If not null: what the space would have to compute for the first time is added here, for
  // Space::learn, instead of computed; the state it is missing for then has no successors yet.
  std::vector<std::string>* missing = nullptr;

  void clear() {
    entries.clear();
    changes.clear();
    self_loops = 0;
    lookups = 0;
  }
};

// Bit p tells whether property p's predicate P holds; bit 32 + p, for leads_to, whether Q does.
using PropertyBits = std::uint64_t;
inline constexpr std::size_t kPropertiesMax = 32;

class Space {
 public:
  virtual ~Space() = default;

  virtual std::size_t width() const = 0;  // components per state
  // The initial states, width() components each, without duplicates, in a fixed order.
  virtual std::vector<std::vector<std::uint32_t>> initial() const = 0;
  virtual Fingerprint fingerprint(std::span<const std::uint32_t> state) const = 0;
  // Appends all successors of `state`, one per possible action, in the fixed order of actions,
  // self-loops included (see Successors::list_self_loops). Safe to call from several threads at
  // once.
  virtual void expand(std::span<const std::uint32_t> state, const Fingerprint& fingerprint,
                      Successors& out) const = 0;
  // Computes what was missing (Successors::missing), in this process or in another one whose space
  // has computed the same things in the same order: numbers then mean the same in both.
  virtual void learn(std::string_view /*missing*/) {}
  // Safe to call from several threads at once.
  virtual PropertyBits check(std::span<const std::uint32_t> state) const = 0;

  virtual std::size_t property_count() const = 0;
  virtual const std::string& property_name(std::size_t property) const = 0;
  virtual Modality property_modality(std::size_t property) const = 0;
  // One sentence on how the state violates the property, or empty.
  virtual std::string explain(std::size_t property, std::span<const std::uint32_t> state) const = 0;

  // The action's sentence. REQUIRES: possible in `state`.
  virtual Sentence describe(std::span<const std::uint32_t> state, Action action) const = 0;
  virtual std::vector<Fact> beliefs(std::span<const std::uint32_t> state) const = 0;

  virtual std::vector<Bound> bounds() const = 0;  // as far as hit until now
  virtual std::vector<std::string> fairness_classes() const { return {}; }
  // Whether a bound can disable a step that a fair run would have to take.
  virtual bool has_step_budgets() const { return false; }
  // Returns the name of the exhausted bound without which a run from `state` would reach the
  // property's goal (Q for leads_to, otherwise P), or an empty string. Thread-safe.
  virtual std::string find_blocking_bound(std::span<const std::uint32_t> /*state*/,
                                          std::size_t /*property*/) const {
    return {};
  }

  // Assume, search, confirm: a space may leave out what does not matter by what it has seen so far.
  // Was that right? A search asks between two levels, while nobody expands, with the number of
  // states it has found, and once more when it has seen them `all`. No: what it has found is of no
  // use; the space has learned what it lacked, and the search begins again.
  virtual bool confirm(std::uint64_t /*states*/, bool /*all*/) { return true; }
  // What a search that goes on in another process needs of the space besides states: the meaning of
  // components that were numbered as they came. Empty if there is nothing.
  virtual std::string save() const { return {}; }
  // Takes over what save() gave in another process. REQUIRES: initial() was called, and nothing
  // else. False if it does not fit this space, which must then not be used.
  virtual bool restore(std::string_view saved) { return saved.empty(); }
  // Whether each component of a state that was read from a file means something here. REQUIRES:
  // width() components.
  virtual bool knows(std::span<const std::uint32_t> /*state*/) const { return true; }

  // Figures of the space's own for the report: ("local states", 19), ("memo hits", 1234) ...
  struct Figure {
    std::string name;
    std::uint64_t value = 0;
  };
  virtual std::vector<Figure> figures() const { return {}; }
  virtual std::uint64_t memory_bytes() const { return 0; }  // tables of the space itself
};

}  // namespace slotlab::sim
