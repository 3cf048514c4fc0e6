// Properties of actor systems. A property is a named predicate with a modality:
//
//   always P             invariant: P holds in every reachable state
//   eventually always P  liveness: in every fair run, P holds from some point on
//   P leads to Q         liveness: in every fair run, P is eventually followed by Q
//   sometimes P          reachability: P holds in some reachable state
//
// Predicates can read the actors and the environment, but not messages in flight. This restriction
// makes it sound to drop inert messages (sim/statespace).
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/system/system.h"

namespace slotlab::sim {

enum class Modality : std::uint8_t { always, eventually_always, leads_to, sometimes };

// User-visible names, indexed by Modality.
inline constexpr std::array kModalityNames = {"always", "eventually-always", "leads-to",
                                              "sometimes"};
constexpr const char* modality_name(Modality modality) {
  return kModalityNames[static_cast<std::size_t>(modality)];
}

constexpr bool is_liveness_modality(Modality modality) {
  return modality == Modality::eventually_always || modality == Modality::leads_to;
}

// The part of a global state that predicates can read.
class SystemView {
 public:
  virtual ~SystemView() = default;
  virtual const Actor& actor(ActorId id) const = 0;
  virtual const Process& process(ActorId id) const { return actor(id); }
  virtual const Environment& environment() const = 0;
  virtual const System& system() const = 0;
};

// Returns the local views of all actors, in actor order. For an actor that is down or paused, the
// first fact is its status and the others describe the state with which it will resume.
std::vector<Fact> collect_local_views(const SystemView& view);

using Predicate = std::function<bool(const SystemView&)>;

struct Property {
  std::string name;  // e.g. "slot-has-owner"
  Modality modality = Modality::always;
  Predicate holds;  // P
  Predicate then;   // Q, leads_to only
  // Describes the violation in this state, such as "slot 7 has no owner". May return "".
  std::function<std::string(const SystemView&)> explain = nullptr;
  // Returns why the predicates may wrongly be true while an actor is in this local state, or "" if
  // they are exact. A search that reaches such a state cannot prove the property.
  std::function<std::string(const Actor&)> describe_approximation = nullptr;
};

}  // namespace slotlab::sim
