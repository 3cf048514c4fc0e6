// Soundness test of the inert-message reduction on random systems: it must preserve the reachable
// combinations of local states and process statuses.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "tests/sim/behaviour/random_system.h"
#include "tests/sim/behaviour/reference_search.h"

namespace slotlab::sim {
namespace {

using testing::explore_all;
using testing::Reached;

RC_GTEST_PROP(InertMessages, PreservesReachableLocalStates, ()) {
  const std::shared_ptr<const System> system = testing::random_system();
  const Reached full = explore_all(system, {});
  // The soundness argument assumes that no link overflows (docs/internals/reductions.md).
  RC_PRE(!full.capacity_hit);
  const Reached dropped = explore_all(system, {.drop_inert = true});
  RC_ASSERT(dropped.combinations == full.combinations);
  RC_ASSERT(dropped.states <= full.states);
  RC_CLASSIFY(dropped.states < full.states, "smaller");
  RC_CLASSIFY(dropped.rounds > 1, "more than one round");
}

}  // namespace
}  // namespace slotlab::sim
