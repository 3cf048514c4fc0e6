// Runs the programs of test_guest.cc in a simulation.
#include "sim/process/simulation.h"
#include "tests/main.h"

#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <thread>

#include "sim/os/child_process.h"
#include "sim/os/temporary_directory.h"
#include "sim/parallel/budget.h"

namespace slotlab::sim::process {
namespace simulation_test {

using ::testing::IsSubstring;

Program make_guest(const std::string& name, const std::string& argument = ".") {
  return {.path = test_guest_path(), .args = {"guest", name, argument}};
}

class Guests : public ::testing::Test {
 protected:
  HostId start(const std::string& name, const std::string& argument = ".") {
    const HostId host = sim_.add_host();
    sim_.start(host, make_guest(name, argument));
    return host;
  }

  Termination run(const std::string& name, const std::string& argument = ".") {
    const std::size_t earlier = sim_.terminations().size();
    start(name, argument);
    sim_.advance(seconds(5));
    return sim_.terminations().at(earlier);
  }

  static std::string capture_error(const std::function<void()>& action) {
    try {
      action();
    } catch (const SimulationError& error) {
      return error.what();
    }
    return "no error";
  }

  Simulation sim_;
};

TEST_F(Guests, BehaveAsOnTheRealKernel) {
  const os::TemporaryDirectory directory;
  for (const char* name : {"files", "threads", "children"}) {
    const Termination end = run(name);
    EXPECT_EQ(end.code, 0) << name;
    ::testing::internal::CaptureStdout();
    os::ChildProcess({test_guest_path(), name, directory.path()}, STDOUT_FILENO).wait();
    EXPECT_EQ(sim_.output(end.host), ::testing::internal::GetCapturedStdout());
  }
}

TEST_F(Guests, DependOnlyOnTheSeed) {
  const auto output = [](std::uint64_t seed) {
    Simulation simulation({.seed = seed});
    const HostId host = simulation.add_host();
    simulation.start(host, make_guest("entropy"));
    return simulation.output(host);
  };
  EXPECT_EQ(output(1), output(1));
  EXPECT_NE(output(1), output(2));
}

TEST_F(Guests, HaveTheirOwnClocks) {
  const HostId fast = start("entropy"), slow = start("entropy");
  sim_.advance_clock(fast, seconds(3600));
  sim_.settle();
  EXPECT_PRED_FORMAT2(IsSubstring, "\n1700003600 ", sim_.output(fast));
  EXPECT_EQ(std::ranges::count(sim_.output(slow), '\n'), 1);
}

TEST_F(Guests, SeeStepsOfTheWallClockWithoutWaking) {
  const HostId host = start("entropy");
  sim_.step_wall_clock(host, 7200'000'000);
  sim_.settle();
  EXPECT_EQ(std::ranges::count(sim_.output(host), '\n'), 1);
  sim_.step_wall_clock(host, -14400'000'000);
  sim_.advance_clock(host, seconds(3600));
  sim_.settle();
  EXPECT_PRED_FORMAT2(IsSubstring, "\n1699996400 ", sim_.output(host));
}

TEST_F(Guests, LoseHeldSegmentsInAReset) {
  const HostId server = start("serve"), client = start("send");
  sim_.advance(seconds(1));
  sim_.network().hold_port(80, true);
  sim_.advance(seconds(10));
  const Stream& stream = *sim_.network().streams(client, server).at(0);
  ASSERT_EQ(stream.in_flight.size(), 1u);
  sim_.network().reset(stream.id);
  sim_.settle();
  EXPECT_EQ(sim_.output(server), "[hello]Connection reset by peer");
}

TEST_F(Guests, CanBeIntercepted) {
  EXPECT_EQ(run("send").code, ECONNREFUSED);
  sim_.network().set_intercepting(true);
  const HostId client = start("send");
  sim_.advance(seconds(1));
  const AcceptedConnection accepted = sim_.network().accept().value();
  EXPECT_EQ(std::pair(accepted.initiator, int{accepted.port}), std::pair(client, 80));
  EXPECT_EQ(sim_.read(accepted.connection), "hello");
}

TEST_F(Guests, ReceiveDataAfterAOneWayPartition) {
  const HostId server = start("serve"), client = start("send");
  sim_.advance(seconds(1));
  sim_.network().set_link(server, client, {.blocked = true});
  sim_.advance(seconds(10));
  sim_.network().set_link(client, server, {.blocked = true});
  sim_.advance(seconds(10));
  EXPECT_EQ(sim_.output(server), "[hello][hello]");
  sim_.network().set_link(client, server, {});
  sim_.settle();
  EXPECT_EQ(sim_.output(server), "[hello][hello][hello]");
}

TEST_F(Guests, WaitForSpaceInAFullSocket) {
  const HostId server = start("serve");
  sim_.set_paused(server, true);
  const HostId client = start("fill");
  sim_.advance(seconds(1));
  EXPECT_EQ(sim_.output(client), "262144");
  EXPECT_EQ(sim_.status(client), Status::up);
  sim_.set_paused(server, false);
  sim_.settle();
  EXPECT_EQ(sim_.status(client), Status::down);
}

TEST_F(Guests, LoseUnsyncedWritesWithThePower) {
  for (const bool power_loss : {false, true}) {
    const HostId host = sim_.add_host();
    sim_.write_file(host, "config", "old");
    sim_.start(host, make_guest("sync"));
    sim_.crash(host, power_loss ? CrashKind::power_loss : CrashKind::process_kill);
    EXPECT_EQ(sim_.read_file(host, "log"), power_loss ? "synced" : "overwritten");
    EXPECT_EQ(sim_.read_file(host, "config"), power_loss ? "old" : "new");
  }
}

TEST_F(Guests, DetectAPeersPowerLossOnlyAfterItsRestart) {
  const HostId server = start("serve"), client = start("send");
  sim_.advance(seconds(1));
  sim_.crash(server, CrashKind::power_loss);
  sim_.advance(seconds(100));
  EXPECT_EQ(sim_.status(client), Status::up);
  sim_.start(server, make_guest("serve"));
  sim_.advance(seconds(10));
  EXPECT_EQ(sim_.terminations().at(0).code, ECONNRESET);
}

TEST_F(Guests, AreRestoredWithTheirThreadsAndChildren) {
  start("threads");
  start("children");
  const auto snapshot = sim_.save();
  const std::uint64_t before = sim_.digest();
  sim_.advance(seconds(1));
  const std::uint64_t after = sim_.digest();
  EXPECT_NE(after, before);
  sim_.restore(*snapshot);
  EXPECT_EQ(sim_.digest(), before);
  sim_.advance(seconds(1));
  EXPECT_EQ(sim_.digest(), after);
}

TEST_F(Guests, CrashAndHang) {
  EXPECT_EQ(run("abort").code, SIGABRT);
  EXPECT_EQ(run("overflow").code, SIGSEGV);
  EXPECT_EQ(run("busy").kind, Termination::Kind::exit);
  sim_.set_hang_cpu_time(milliseconds(50));
  const Termination end = run("spin");
  EXPECT_EQ(end.kind, Termination::Kind::hang);
  EXPECT_EQ(end.stack.at(0), "spin_forever");
}

TEST_F(Guests, DoNotHangWhenStarvedOfCpuTime) {
  const int pid = sim_.pid(start("entropy"));
  sim_.set_hang_cpu_time(milliseconds(50));
  kill(pid, SIGSTOP);
  const std::jthread resumer([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(300));
    kill(pid, SIGCONT);
  });
  sim_.advance(seconds(3600));
  EXPECT_TRUE(sim_.terminations().empty());
}

TEST_F(Guests, KilledFromOutsideAreAnError) {
  kill(sim_.pid(start("entropy")), SIGKILL);
  EXPECT_PRED_FORMAT2(IsSubstring, "killed from outside",
                      capture_error([&] { sim_.advance(seconds(3600)); }));
}

TEST_F(Guests, CannotEscape) {
  const os::TemporaryDirectory directory;
  const std::string path = directory.path() / "file.so";
  for (const std::string& each : {path, "../../../.." + path, "/data/.." + path}) {
    EXPECT_PRED_FORMAT2(IsSubstring, "No such file", sim_.output(run("create", each).host));
  }
  EXPECT_TRUE(std::filesystem::is_empty(directory.path()));
  const auto start_static = [&] { sim_.start(sim_.add_host(), {test_guest_path() + "_static"}); };
  EXPECT_PRED_FORMAT2(IsSubstring, "not dynamically linked", capture_error(start_static));
  EXPECT_PRED_FORMAT2(IsSubstring, "system call execve (59)", capture_error([&] { run("exec"); }));
}

TEST(Coordinator, CanBeInterruptedWhileAGuestComputes) {
  std::atomic<bool> interrupt = false;
  Simulation simulation({.hang_cpu_time = seconds(600)});
  const BudgetScope scope({.interrupt = &interrupt});
  const std::jthread interrupter([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    interrupt = true;
  });
  EXPECT_THROW(simulation.start(simulation.add_host(), make_guest("spin")), BudgetExceeded);
}

// Leaves a program, its child, their copies in a snapshot, and a temporary directory.
[[noreturn]] void start_guests_and_get_killed() {
  const os::TemporaryDirectory directory;
  Simulation simulation;
  simulation.start(simulation.add_host(), make_guest("children"));
  const auto snapshot = simulation.save();
  while (true) raise(SIGKILL);
}

TEST(Coordinator, LeavesNothingBehindWhenKilled) {
  const os::TemporaryDirectory root;
  setenv("TMPDIR", root.path().c_str(), 1);
  const os::TemporaryDirectory in_use;
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (fork() == 0) start_guests_and_get_killed();
  alarm(600);  // a survivor would block wait()
  int ended = 0;
  while (wait(nullptr) > 0) ++ended;
  alarm(0);
  EXPECT_EQ(ended, 5);

  const auto count = [&] {
    return std::distance(std::filesystem::directory_iterator(root.path()), {});
  };
  EXPECT_EQ(count(), 2);
  os::TemporaryDirectory();
  EXPECT_EQ(count(), 1);
  EXPECT_TRUE(exists(in_use.path()));
  setenv("TMPDIR", root.path().parent_path().c_str(), 1);
}

}  // namespace simulation_test
}  // namespace slotlab::sim::process
