// Soundness test of the inert-message reduction on random systems: it must preserve the reachable
// combinations of local states and process statuses.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "tests/sim/statespace/random_system.h"
#include "tests/sim/statespace/reference_search.h"

namespace slotlab::sim {
namespace inert_test {

using testing::explore_all;
using testing::ReachableSet;

RC_GTEST_PROP(InertMessages, PreservesReachableLocalStates, ()) {
  const std::shared_ptr<const System> system = testing::random_system();
  const ReachableSet full = explore_all(system, {});
  // The soundness argument assumes that no link overflows (docs/internals/search.md).
  RC_PRE(!full.capacity_hit);
  const ReachableSet reduced = explore_all(system, {.drop_inert = true});
  RC_ASSERT(reduced.combinations == full.combinations);
  RC_ASSERT(reduced.states <= full.states);
  RC_CLASSIFY(reduced.states < full.states, "smaller");
  RC_CLASSIFY(reduced.rounds > 1, "more than one round");
}

}  // namespace inert_test
}  // namespace slotlab::sim
