// Runs random fault schedules against the two SETSLOT NODE orders in scenarios/manual. With the
// correct order, every slot always has an owner. With the wrong order this invariant must fail, and
// RapidCheck must shrink to the known counterexample, in which the source receives SETSLOT NODE
// before the destination.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/system/world.h"

namespace slotlab {
namespace {

scenario::CompiledScenario compile_manual_scenario(const std::string& file) {
  const std::string path = std::string(SLOTLAB_SOURCE_DIR) + "/scenarios/manual/" + file;
  std::ifstream in(path);
  std::stringstream text;
  text << in.rdbuf();
  return scenario::build(scenario::load_text(text.str(), file));
}

// Runs a schedule. Each element selects an enabled action; 0 selects the operator's next command if
// it is enabled. Returns the event labels up to the first state in which a slot has no owner, or an
// empty list if no such state is reached.
std::vector<std::string> find_counterexample(const scenario::CompiledScenario& compiled,
                                             const std::vector<std::uint8_t>& schedule) {
  const sim::ActorId op{static_cast<std::uint8_t>(compiled.system->actor_count() - 1)};
  const auto has_owner =
      std::find_if(compiled.properties.begin(), compiled.properties.end(),
                   [](const sim::Property& p) { return p.name == "slot-has-owner"; });
  sim::World world(compiled.system);
  std::vector<std::string> trace;
  for (const std::uint8_t choice : schedule) {
    std::vector<sim::Action> enabled = world.enabled_actions();
    if (enabled.empty()) break;
    std::stable_partition(enabled.begin(), enabled.end(), [&](sim::Action action) {
      return action.kind() == sim::ActionKind::step && action.a() == sim::index(op);
    });
    trace.push_back(world.take(enabled[choice % enabled.size()]).label.text());
    if (!has_owner->holds(world)) return trace;
  }
  return {};
}

// Generates schedules long enough for the whole procedure with interleaved faults and heartbeats.
// Half of the choices select the operator, so that the procedure makes progress.
rc::Gen<std::vector<std::uint8_t>> schedules() {
  return rc::gen::resize(
      60, rc::gen::container<std::vector<std::uint8_t>>(rc::gen::weightedOneOf<std::uint8_t>(
              {{1, rc::gen::just<std::uint8_t>(0)}, {1, rc::gen::arbitrary<std::uint8_t>()}})));
}

RC_GTEST_PROP(RightOrder, SlotHasOwnerUnderRandomFaults, ()) {
  static const scenario::CompiledScenario compiled = compile_manual_scenario("right-order.yaml");
  for (int i = 0; i < 20; ++i) RC_ASSERT(find_counterexample(compiled, *schedules()).empty());
}

TEST(WrongOrder, ShrinksToKnownCounterexample) {
  const scenario::CompiledScenario compiled = compile_manual_scenario("wrong-order.yaml");
  std::vector<std::string> last;  // the last counterexample is the fully shrunk one
  const bool passed = rc::check("the wrong order keeps the slot owned (must fail)", [&] {
    const std::vector<std::string> trace = find_counterexample(compiled, *schedules());
    if (!trace.empty()) last = trace;
    RC_ASSERT(trace.empty());
  });
  EXPECT_FALSE(passed);
  const std::vector<std::string> expected = {"operator -> B: CLUSTER SETSLOT 7 IMPORTING A",
                                             "operator -> A: CLUSTER SETSLOT 7 MIGRATING B",
                                             "operator -> A: CLUSTER GETKEYSINSLOT 7 10",
                                             "operator -> A: CLUSTER SETSLOT 7 NODE B"};
  EXPECT_EQ(last, expected);
}

}  // namespace
}  // namespace slotlab
