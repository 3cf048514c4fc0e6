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
  const std::string text = generators::drawn_scenario();
  RC_LOG() << text;
  const scenario::Built built = scenario::build(scenario::load_text(text, "generated"));
  const sim::testing::Reached full = sim::testing::explore_all(built.system, {}, 20000);
  // The soundness argument assumes that no link overflows (docs/internals/reductions.md).
  RC_PRE(!full.too_large && !full.capacity_hit);
  const sim::testing::Reached dropped =
      sim::testing::explore_all(built.system, {.drop_inert = true});
  RC_ASSERT(dropped.combinations == full.combinations);
  RC_ASSERT(dropped.states <= full.states);
  RC_CLASSIFY(dropped.states * 2 <= full.states, "reduced by at least 50 %");
}

}  // namespace
}  // namespace slotlab
