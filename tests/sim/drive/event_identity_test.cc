// Tests that event identities are distinct and independent of labels, and the lookup of faults.
#include <gtest/gtest.h>

#include <stdexcept>

#include "sim/drive/replay.h"
#include "tests/sim/drive/timed_fixture.h"
#include "tests/sim/drive/uniform_chooser.h"

namespace slotlab::sim {
namespace event_identity_test {

using namespace toys;

class RewordedPlayer : public Player {
 public:
  using Player::Player;
  std::unique_ptr<Actor> clone() const override { return std::make_unique<RewordedPlayer>(*this); }
  EventLabel describe_step(StepCode) const override { return {.description = "starts a rally"}; }
  std::string describe_message(const Message&) const override { return "a shot"; }
};

TEST(EventIdentity, SavedTraceSurvivesRewordedLabels) {
  World original(make_system(ping_pong_spec()));
  Trace trace;
  trace.events = trace_events(run_random(original));
  ASSERT_EQ(trace.events.size(), 9u);

  SystemSpec spec = ping_pong_spec();
  spec.actors = {std::make_shared<RewordedPlayer>(id(1), 3u, DelayRange{}),
                 std::make_shared<RewordedPlayer>(id(0), 0u, DelayRange{})};
  World reworded(make_system(spec));
  const Trace parsed = parse_trace(format_trace(trace), "t");
  for (std::size_t i = 0; i < trace.events.size(); ++i) {
    const std::optional<Action> action = find_action(reworded, parsed.events.at(i).id);
    ASSERT_TRUE(action) << i;
    EXPECT_NE(reworded.take(*action).label.text(), trace.events[i].label);
  }
  EXPECT_EQ(reworded.encode_state(), original.encode_state());
}

TEST(EventIdentity, IncludesMessageContents) {
  World world(make_system(ping_pong_spec()));
  world.take(world.enabled_actions().front());
  EXPECT_TRUE(find_action(world, make_event_id("deliver A -> B: 03000000")));
  EXPECT_FALSE(find_action(world, make_event_id("deliver A -> B: 02000000")));
}

TEST(EventIdentity, CrashOfAGroupIsOneEventAndSkipsActorsThatAreDown) {
  FaultRule crash = fault(FaultKind::crash, {});
  crash.groups = {{id(0), id(1)}};
  crash.max_count = 2;
  World world(make_system(ping_pong_spec({.faults = {crash}})));
  const auto take = [&](const char* text) {
    return world.take(find_action(world, make_event_id(text)).value()).touched;
  };
  EXPECT_EQ(world.enabled_faults().size(), 1u);
  EXPECT_EQ(take("crash A+B"), (std::vector{id(0), id(1)}));
  EXPECT_EQ(world.environment().status, (std::vector{Status::down, Status::down}));
  EXPECT_FALSE(find_action(world, make_event_id("crash A+B")));
  take("restart B");
  EXPECT_EQ(take("crash A+B"), std::vector{id(1)});
}

TEST(EventIdentity, DistinguishesOverlappingFaultRules) {
  const FaultRule crash = fault(FaultKind::crash, {id(1)});
  FaultRule power_loss = crash;
  power_loss.crash = CrashKind::power_loss;
  power_loss.recovers = false;
  World world(make_system(
      ping_pong_spec({.faults = {partition_a_b(), crash, power_loss, crash, partition_a_b()}})));
  world.take(find_action(world, make_event_id("partition/1 A -> B")).value());
  EXPECT_EQ(world.environment().faults_used[4], 1);
  Lines enabled;
  for (const Action action : world.enabled_actions()) {
    enabled.push_back(format_event_id(world.identify(action)));
    EXPECT_EQ(find_action(world, world.identify(action)), action);
  }
  EXPECT_EQ(enabled, (Lines{"crash B", "crash B: power-loss permanent", "crash/1 B", "heal A -> B",
                            "heal/1 A -> B"}));
}

TEST(FindFault, RequiresMatchingKindTargetAndState) {
  World world(make_system(ping_pong_spec({.faults = {fault(FaultKind::crash, {id(1)})}})));
  EXPECT_FALSE(find_action(world, inject(FaultKind::crash, "A")));
  EXPECT_FALSE(find_action(world, inject(FaultKind::pause, "B")));
  EXPECT_FALSE(find_action(world, recover(FaultKind::crash, "B")));
  world.take(find_action(world, inject(FaultKind::crash, "B")).value());
  EXPECT_FALSE(find_action(world, inject(FaultKind::crash, "B")));
  EXPECT_EQ(find_action(world, recover(FaultKind::crash, "B")),
            Action::recovery(FaultKind::crash, 0, 1));
}

TEST(FindFault, SwapsSidesOnlyForSymmetricPartition) {
  for (const bool symmetric : {true, false}) {
    FaultRule rule = partition_a_b();
    rule.symmetric = symmetric;
    const World world(make_system(ping_pong_spec({.faults = {rule}})));
    EXPECT_TRUE(find_action(world, inject(FaultKind::partition, "A", "B")));
    EXPECT_EQ(find_action(world, inject(FaultKind::partition, "B", "A")).has_value(), symmetric);
  }
}

TEST(FindFault, FindsDroppedReply) {
  const World world(make_system(caller_spec({.faults = {fault(FaultKind::drop_reply, {id(0)})}})));
  EXPECT_EQ(find_action(world, inject(FaultKind::drop_reply, "client")),
            Action::make(ActionKind::drop_reply, 0, 0));
  EXPECT_FALSE(find_action(world, recover(FaultKind::drop_reply, "client")));
}

TEST(FaultRules, RejectUnknownActors) {
  FaultRule partition = partition_a_b(), windowed = partition_a_b();
  partition.pairs[0].second = id(2);
  windowed.window = Window{.actor = id(2)};
  for (const FaultRule& rule : {fault(FaultKind::crash, {id(2)}), partition, windowed}) {
    EXPECT_THROW(make_system(ping_pong_spec({.faults = {rule}})), std::invalid_argument);
  }
}

}  // namespace event_identity_test
}  // namespace slotlab::sim
