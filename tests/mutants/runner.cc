// Runs unit tests, transcripts and scenarios against mutants for mutants.py. Each request runs in a
// child process, so that a crash or an endless loop does not affect the next one.
//
// Reads one JSON request per line, {"mutant", "kind", "tests"}, and replies with {"result",
// "test"}: "passed", or "failed", "crashed" or "timed out" with the first test that did not pass.
// Mutant 0 is the original code: its reply can be "inconclusive" and lists the mutants that were
// "reached". With command line arguments this is `slotlab` with the mutant SLOTLAB_MUTANT.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>

#include "cli/program.h"
#include "models/analysis/conformance/conform.h"
#include "tests/mutants/mutation.h"

namespace slotlab {
namespace {

using Json = nlohmann::json;

constexpr rlim_t kMaxMemoryBytes = rlim_t{3} << 30;
constexpr rlim_t kMaxCpuSeconds = 5;  // CPU time per test

// The exit status of a child. An exception or a failed SIM_ASSERT is a crash.
enum Result { kPassed, kFailed, kInconclusive, kCrashed };

// Shared with the child, so that it can be read after a crash.
struct Progress {
  std::size_t test;
  std::array<bool, mutation::kMaxMutants> reached;
};

const conformance::Transcript& load_cached(const std::string& file) {
  static std::map<std::string, conformance::Transcript> cache;
  const auto at = cache.find(file);
  return at != cache.end() ? at->second
                           : cache.emplace(file, conformance::load_transcript(file)).first->second;
}

Result run_scenario(const std::string& file) {
  const bool mutated = mutation::run.selected != 0;
  const cli::ExitStatus status = cli::run_program(
      {"check", "--quiet", "--threads", "1", "--max-states", mutated ? "10000" : "5000", file});
  if (status == cli::ExitStatus::success) return kPassed;
  if (status == cli::ExitStatus::failure) return kFailed;
  // A larger state space does not kill a mutant.
  if (status == cli::ExitStatus::inconclusive) return mutated ? kPassed : kInconclusive;
  return kCrashed;
}

Result run_test(const std::string& kind, const std::string& test) {
  if (kind == "scenarios") return run_scenario(test);
  if (kind == "transcripts") {
    const conformance::Verdict verdict =
        conformance::check_transcript(load_cached(test), {}).verdict;
    return verdict == conformance::Verdict::passed ? kPassed : kFailed;
  }
  testing::GTEST_FLAG(filter) = test;
  testing::GTEST_FLAG(catch_exceptions) = false;
  return RUN_ALL_TESTS() == 0 ? kPassed : kFailed;
}

Result run_in_child(const Json& request, Progress& progress) {
  const int null = open("/dev/null", O_WRONLY);
  dup2(null, STDOUT_FILENO);
  dup2(null, STDERR_FILENO);
  const rlimit memory{kMaxMemoryBytes, kMaxMemoryBytes}, no_core{0, 0};
  setrlimit(RLIMIT_AS, &memory);
  setrlimit(RLIMIT_CORE, &no_core);
  for (auto& flag : mutation::run.reached) flag = false;
  mutation::run.selected = request.at("mutant");
  for (const std::string test : request.at("tests")) {
    rusage used{};
    getrusage(RUSAGE_SELF, &used);
    const rlimit seconds{
        static_cast<rlim_t>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) + kMaxCpuSeconds,
        RLIM_INFINITY};
    setrlimit(RLIMIT_CPU, &seconds);
    if (const Result result = run_test(request.at("kind"), test); result != kPassed) return result;
    ++progress.test;
  }
  std::copy(mutation::run.reached.begin(), mutation::run.reached.end(), progress.reached.begin());
  return kPassed;
}

const char* describe(int wait_status) {
  if (WIFSIGNALED(wait_status)) return WTERMSIG(wait_status) == SIGXCPU ? "timed out" : "crashed";
  constexpr const char* kNames[] = {"passed", "failed", "inconclusive", "crashed"};
  return kNames[std::min<int>(WEXITSTATUS(wait_status), kCrashed)];
}

Json handle(const Json& request, Progress& progress) {
  progress = {};
  if (request.at("kind") == "transcripts") {
    for (const std::string test : request.at("tests")) load_cached(test);
  }
  const pid_t child = fork();
  if (child < 0) throw std::runtime_error("cannot fork");
  if (child == 0) {
    try {
      _exit(run_in_child(request, progress));
    } catch (...) {
      _exit(kCrashed);
    }
  }
  int status = 0;
  if (waitpid(child, &status, 0) != child) throw std::runtime_error("cannot wait for the child");
  Json reply = {{"result", describe(status)},
                {"test", status == 0 ? Json() : request.at("tests").at(progress.test)}};
  if (request.at("mutant") == 0) {
    reply["reached"] = Json::array();
    for (std::size_t i = 0; i < progress.reached.size(); ++i) {
      if (progress.reached[i]) reply["reached"].push_back(i);
    }
  }
  return reply;
}

int serve() {
  void* const shared =
      mmap(nullptr, sizeof(Progress), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) throw std::runtime_error("cannot map shared memory");
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << handle(Json::parse(line), *static_cast<Progress*>(shared)) << std::endl;
  }
  return 0;
}

}  // namespace
}  // namespace slotlab

int main(int argc, char** argv) {
  if (argc > 1 && !std::string_view(argv[1]).starts_with("--gtest")) {
    return static_cast<int>(slotlab::cli::run_program({argv + 1, argv + argc}));
  }
  testing::InitGoogleTest(&argc, argv);
  if (testing::GTEST_FLAG(list_tests)) return RUN_ALL_TESTS();
  return slotlab::serve();
}
