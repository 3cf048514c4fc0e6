// Tests that the drivers run a Process that is not an Actor, and that state matching rejects it.
#include <gtest/gtest.h>

#include <stdexcept>

#include "sim/drive/replay.h"
#include "sim/statespace/system_space.h"
#include "tests/sim/drive/timed_fixture.h"
#include "tests/sim/drive/timed_run.h"
#include "tests/sim/drive/uniform_chooser.h"

namespace slotlab::sim {
namespace process_test {

using namespace toys;

// Its state is outside the simulation, so it cannot be cloned.
class ExternalEcho : public Process {
 public:
  explicit ExternalEcho(int& received) : received_(received) {}
  void enabled_steps(std::vector<EnabledStep>&) const override {}
  void take(StepCode, Effects&) override {}
  EventLabel describe_step(StepCode) const override { return {}; }
  void receive(ActorId from, std::uint8_t, const Message& message, Effects& effects) override {
    ++received_;
    effects.send(from, 0, number(message_value(message)));
  }

 private:
  int& received_;
};

std::shared_ptr<const System> make_echo_system() {
  SystemSpec spec = ping_pong_spec({.faults = {fault(FaultKind::pause, {id(1)})}});
  spec.actors[1] = nullptr;
  return make_system(spec);
}

World make_echo_world(int& received) {
  std::vector<std::unique_ptr<Process>> processes;
  processes.push_back(std::make_unique<ExternalEcho>(received));
  return World(make_echo_system(), std::move(processes));
}

TEST(ExternalProcess, RunsUnderEveryDriver) {
  int received = 0;
  World timed = make_echo_world(received);
  const RunResult result = run_timed(timed, make_faulty_run(1, seconds(60)));
  EXPECT_EQ(received, 3);

  World random = make_echo_world(received);
  run_random(random);
  EXPECT_EQ(received, 6);

  World replayed = make_echo_world(received);
  EXPECT_FALSE(replay(replayed, trace_events(result)));
  EXPECT_NO_THROW(collect_local_views(replayed));
  EXPECT_EQ(received, 9);
  EXPECT_EQ(as<Player>(replayed, 0).returned(), 3u);
}

TEST(ExternalProcess, CannotBeCopiedComparedOrSearched) {
  int received = 0;
  World world = make_echo_world(received);
  EXPECT_THROW(World{world}, std::invalid_argument);
  EXPECT_THROW(world.encode_state(), std::invalid_argument);
  EXPECT_THROW(run_timed(world, {{.quiescence_period = seconds(1)}}), std::invalid_argument);
  EXPECT_THROW(SystemSpace(make_echo_system(), {}).initial(), std::invalid_argument);
}

}  // namespace process_test
}  // namespace slotlab::sim
