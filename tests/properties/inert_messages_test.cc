// Soundness test of the inert-message reduction on generated cluster scenarios, across dialects,
// faults and step orders: the reduction must preserve the reachable combinations of local states.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/explorer.h"
#include "tests/properties/random_scenarios.h"
#include "tests/sim/statespace/reference_search.h"

namespace slotlab {
namespace inert_messages_test {

constexpr std::size_t kMaxFullStates = 20'000;
// A round whose drops are later refuted can reach states that the full system cannot.
constexpr std::size_t kMaxReducedStates = 5 * kMaxFullStates;

// Most generated scenarios are too large. The optimized search rejects them much faster than the
// reference search. It only selects the cases and takes no part in the comparison.
bool is_small_enough(const std::shared_ptr<const sim::System>& system) {
  sim::SystemSpace space(system, {});
  const sim::ExploreResult result = sim::explore(space, {.max_states = kMaxFullStates});
  return result.complete && result.states <= kMaxFullStates;
}

RC_GTEST_PROP(InertMessagesHuge, PreservesReachableLocalStatesInRandomScenarios, ()) {
  // At RapidCheck's small sizes the generator enables every fault, which is always too large.
  const std::string text =
      *rc::gen::resize(100, rc::gen::exec([] { return generators::random_scenario(); }));
  RC_LOG() << text;
  const scenario::CompiledScenario compiled =
      scenario::build(scenario::load_text(text, "generated"));
  RC_PRE(is_small_enough(compiled.system));
  const sim::testing::ReachableSet full =
      sim::testing::explore_all(compiled.system, {}, kMaxFullStates);
  // The soundness argument assumes that no link overflows (docs/internals/search.md).
  RC_PRE(!full.too_large && !full.capacity_hit);
  const sim::testing::ReachableSet reduced =
      sim::testing::explore_all(compiled.system, {.drop_inert = true}, kMaxReducedStates);
  RC_PRE(!reduced.too_large);
  RC_ASSERT(reduced.combinations == full.combinations);
  RC_ASSERT(reduced.states <= full.states);
  RC_CLASSIFY(reduced.states * 2 <= full.states, "reduced by at least 50 %");
}

}  // namespace inert_messages_test
}  // namespace slotlab
