// Fault schedules drawn at random against the manual's two orders. In the right order no slot is
// ever ownerless. The same property must fail in the wrong order, and RapidCheck must shrink what
// it found to the known story: the source is told before the destination.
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

scenario::Built built_from(const std::string& file) {
  const std::string path = std::string(SLOTLAB_SOURCE_DIR) + "/scenarios/manual/" + file;
  std::ifstream in(path);
  std::stringstream text;
  text << in.rdbuf();
  return scenario::build(scenario::load_text(text.str(), file));
}

// Runs a schedule: each number chooses the next event, 0 the operator's next command if that is
// possible. Returns the sentences up to the first state in which a slot has no owner; empty if
// there is none.
std::vector<std::string> ownerless_story(const scenario::Built& built,
                                         const std::vector<std::uint8_t>& schedule) {
  const sim::ActorId op{static_cast<std::uint8_t>(built.system->actor_count() - 1)};
  const auto owned = std::find_if(built.properties.begin(), built.properties.end(),
                                  [](const sim::Property& p) { return p.name == "owned"; });
  sim::World world(built.system);
  std::vector<std::string> story;
  for (const std::uint8_t choice : schedule) {
    std::vector<sim::Action> possible = world.possible();
    if (possible.empty()) break;
    std::stable_partition(possible.begin(), possible.end(), [&](sim::Action action) {
      return action.kind() == sim::ActionKind::step && action.a() == sim::index(op);
    });
    story.push_back(world.take(possible[choice % possible.size()]).sentence.text());
    if (!owned->holds(world)) return story;
  }
  return {};
}

// Long enough for the whole procedure with faults and heartbeats between the steps; half of all
// choices are the operator's, so that schedules get far.
rc::Gen<std::vector<std::uint8_t>> schedules() {
  return rc::gen::resize(
      60, rc::gen::container<std::vector<std::uint8_t>>(rc::gen::weightedOneOf<std::uint8_t>(
              {{1, rc::gen::just<std::uint8_t>(0)}, {1, rc::gen::arbitrary<std::uint8_t>()}})));
}

RC_GTEST_PROP(RightOrder, NoScheduleOfFaultsLeavesASlotWithoutOwner, ()) {
  static const scenario::Built built = built_from("right-order.yaml");
  for (int i = 0; i < 20; ++i) RC_ASSERT(ownerless_story(built, *schedules()).empty());
}

TEST(WrongOrder, ASchedulesLeavesTheSlotWithoutOwnerAndShrinksToTheKnownStory) {
  const scenario::Built built = built_from("wrong-order.yaml");
  std::vector<std::string> last;  // the last failing story is the one that shrinking ended with
  const bool held = rc::check("the wrong order keeps the slot owned (must fail)", [&] {
    const std::vector<std::string> story = ownerless_story(built, *schedules());
    if (!story.empty()) last = story;
    RC_ASSERT(story.empty());
  });
  EXPECT_FALSE(held);
  const std::vector<std::string> known = {"operator -> B: CLUSTER SETSLOT 7 IMPORTING A",
                                          "operator -> A: CLUSTER SETSLOT 7 MIGRATING B",
                                          "operator -> A: CLUSTER GETKEYSINSLOT 7 10",
                                          "operator -> A: CLUSTER SETSLOT 7 NODE B"};
  EXPECT_EQ(last, known);
}

}  // namespace
}  // namespace slotlab
