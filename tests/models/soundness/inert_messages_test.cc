// Soundness test of the inert-message reduction on generated cluster scenarios, across dialects,
// faults and step orders: the reduction must preserve the reachable combinations of local states.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "tests/fuzz/random_scenarios.h"
#include "tests/sim/behaviour/reference_search.h"

namespace slotlab {
namespace {

RC_GTEST_PROP(InertMessages, PreservesReachableLocalStatesInRandomScenarios, ()) {
  const std::string text = generators::random_scenario();
  RC_LOG() << text;
  const scenario::CompiledScenario compiled =
      scenario::build(scenario::load_text(text, "generated"));
  const sim::testing::ReachableSet full = sim::testing::explore_all(compiled.system, {}, 20000);
  // The soundness argument assumes that no link overflows (docs/internals/reductions.md).
  RC_PRE(!full.too_large && !full.capacity_hit);
  const sim::testing::ReachableSet reduced =
      sim::testing::explore_all(compiled.system, {.drop_inert = true});
  RC_ASSERT(reduced.combinations == full.combinations);
  RC_ASSERT(reduced.states <= full.states);
  RC_CLASSIFY(reduced.states * 2 <= full.states, "reduced by at least 50 %");
}

}  // namespace
}  // namespace slotlab
