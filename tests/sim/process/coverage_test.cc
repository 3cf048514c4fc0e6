// Builds a small program with coverage, runs it in simulations, and reads the result with the
// tools of docs/howto/test-a-server-build.md.
#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "sim/os/temporary_directory.h"
#include "sim/process/simulation.h"

namespace slotlab::sim::process {
namespace coverage_test {

using ::testing::IsSubstring;

// Its argument selects the lines that it executes.
constexpr const char* kSource = R"(#include <stdlib.h>
#include <unistd.h>
int main(int argc, char** argv) {
  char mode = argv[1][0];
  if (mode == 'e')
    exit(write(1, "exits", 5) != 5);
  if (mode == 'a')
    abort();
  if (mode == 'k')
    sleep(1000);
  if (mode == 'f' && fork() == 0)
    _exit(0);
  if (mode == 's' && sleep(1) == 0)
    sleep(1000);
  if (mode == 'n')
    return 1;
  if (mode == 'f')
    sleep(1000);  // or the host would stop before the child runs
  return 0;
}
)";
constexpr int kExitLine = 6, kAbortLine = 8, kKilledLine = 10, kChildLine = 12, kSnapshotLine = 14,
              kNeverLine = 16;

class GuestCoverage : public ::testing::Test {
 protected:
  GuestCoverage() {
    std::ofstream(directory_.path() / "guest.c") << kSource;
    shell("gcc -c -fprofile-arcs -ftest-coverage guest.c && gcc -fprofile-arcs -o guest guest.o");
    coverage_ = track_coverage(path_);
  }

  std::string shell(const std::string& command) {
    const std::string script =
        "cd '" + directory_.path().string() + "' && (" + command + ") > output 2>&1";
    const int status = std::system(script.c_str());
    std::ostringstream output;
    output << std::ifstream(directory_.path() / "output").rdbuf();
    EXPECT_EQ(status, 0) << command << "\n" << output.str();
    return output.str();
  }

  Program make_program(const std::string& mode) const {
    return {.path = path_, .args = {"guest", mode}, .coverage = coverage_};
  }

  HostId start(Simulation& simulation, const std::string& mode) {
    const HostId host = simulation.add_host();
    simulation.start(host, make_program(mode));
    return host;
  }

  // Returns how often gcov says that the line was executed.
  int count(int line) {
    return std::atoi(shell("gcov -t guest.c | grep ': *" + std::to_string(line) + ":'").c_str());
  }

  const os::TemporaryDirectory directory_;
  const std::string path_ = directory_.path() / "guest";
  std::shared_ptr<Coverage> coverage_;
};

TEST_F(GuestCoverage, IsKeptHoweverAProcessEnds) {
  {
    Simulation simulation;
    const HostId exiting = start(simulation, "exit");
    start(simulation, "abort");
    start(simulation, "fork");
    simulation.crash(start(simulation, "killed"), CrashKind::power_loss);
    simulation.advance(seconds(1));
    EXPECT_EQ(simulation.output(exiting), "exits");  // libgcov has not complained
    EXPECT_EQ(simulation.terminations().at(1).code, SIGABRT);
    EXPECT_FALSE(std::filesystem::exists(path_ + ".gcda"));
  }
  save_coverage(make_program("return"));
  for (const int line : {kExitLine, kAbortLine, kKilledLine, kChildLine})
    EXPECT_EQ(count(line), 1) << line;
  EXPECT_EQ(count(kNeverLine), 0);
}

TEST_F(GuestCoverage, AddsUpOverSnapshotsSimulationsAndSaves) {
  for (int i = 0; i < 2; ++i) {
    Simulation simulation;
    start(simulation, "sleep");
    const auto snapshot = simulation.save();
    for (int run = 0; run < 3; ++run) {
      simulation.restore(*snapshot);
      simulation.advance(seconds(2));
    }
  }
  save_coverage(make_program("return"));
  EXPECT_EQ(count(kSnapshotLine), 6);
  save_coverage(make_program("return"));
  EXPECT_EQ(count(kSnapshotLine), 12);
}

TEST_F(GuestCoverage, LetsDiffCoverListTheUnreachedLines) {
  {
    Simulation simulation;
    for (const char* mode : {"exit", "abort", "fork", "sleep"}) start(simulation, mode);
    simulation.advance(seconds(2));
  }
  save_coverage(make_program("return"));
  shell("git init -q && git -c user.name=a -c user.email=a@b commit -q --allow-empty -m old");
  const std::string missing = std::to_string(kKilledLine) + "," + std::to_string(kNeverLine);
  EXPECT_PRED_FORMAT2(
      IsSubstring, "Missing lines " + missing + "\n",
      shell("git add guest.c && gcovr -x cov.xml && diff-cover cov.xml --compare-branch HEAD"));
}

TEST_F(GuestCoverage, ThatCannotBeSavedIsAnError) {
  EXPECT_THROW(save_coverage(make_program("nonzero")), SimulationError);
  shell("rm guest.gcda && mkdir guest.gcda");
  EXPECT_THROW(save_coverage(make_program("return")), SimulationError);
}

TEST_F(GuestCoverage, IsFoundOnlyInACoverageBuild) {
  shell("gcc -o plain guest.c && gcc -O3 -flto -fprofile-arcs -o optimized guest.c");
  EXPECT_EQ(track_coverage(directory_.path() / "plain"), nullptr);
  EXPECT_NE(track_coverage(directory_.path() / "optimized"), nullptr);
}

}  // namespace coverage_test
}  // namespace slotlab::sim::process
