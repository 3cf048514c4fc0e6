// Runs unit tests, transcripts, scenarios and the suite of `compare` against mutants for
// mutants.py. Each request runs in a child process, so that a crash or an endless loop does not
// affect the next.
//
// Reads one JSON request per line, {"mutant", "kind", "tests"}, and replies with {"result",
// "test"}: "passed", or "failed", "crashed" or "timed out" with the first test that did not pass.
// Mutant 0 is the original code: its reply can be "inconclusive" and lists the mutants that were
// "reached". A replay that does not crash has "passed"; the reply has its "replay" (see
// run_replay()). The kinds "suite", "branches" and "generate" are requests for list_runs() and
// generator.h. With command line arguments this is `slotlab` with the mutant SLOTLAB_MUTANT.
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

#include "sim/os/pinned_workers.h"
#include "tests/mutants/generator.h"
#include "tests/mutants/mutation.h"
#include "tools/cli/program.h"
#include "tools/servers/compare/compare.h"
#include "tools/servers/compare/suite.h"
#include "tools/servers/replay/model_executor.h"
#include "tools/servers/replay/replay.h"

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
  std::array<char, 65536> replay;  // JSON text
};

// `run` is the name that `compare` gives a recorded run: "SERVER/FILE".
const compare::Transcript& load_cached(const std::string& run) {
  const std::string file = run.substr(run.find('/') + 1);
  static std::map<std::string, compare::Transcript> cache;
  const auto at = cache.find(file);
  return at != cache.end() ? at->second
                           : cache.emplace(file, compare::load_transcript(file)).first->second;
}

Result run_scenario(const std::string& file) {
  const bool mutated = mutation::run.selected != 0;
  const cli::ExitStatus status =
      cli::run_program({"check", "--quiet", "--no-frequency", "--threads", "1", "--max-states",
                        mutated ? "10000" : "5000", file});
  if (status == cli::ExitStatus::success) return kPassed;
  if (status == cli::ExitStatus::failure) return kFailed;
  // A larger state space does not kill a mutant.
  if (status == cli::ExitStatus::inconclusive) return mutated ? kPassed : kInconclusive;
  return kCrashed;
}

// Returns a hash of the actions, and of the states and outputs of the nodes after each.
std::size_t hash_run(const sim::System& system, const std::vector<sim::Action>& actions) {
  replay::ModelExecutor run(system);
  sim::Encoder out;
  for (const sim::Action action : actions) {
    out.number(action.bits);
    for (const replay::Activation& activation : run.take(action)) {
      sim::encode(out, activation.after);
      for (const sim::Output& output : activation.outputs) {
        sim::encode(out, std::tuple(output.kind, output.to, output.stream,
                                    sim::encode_message(*output.message)));
      }
    }
  }
  return std::hash<std::string>()(out.str());
}

// Returns the runs that `compare` replays, or only the one that the request names.
std::vector<compare::TestCasePtr> list_runs(const Json& request) {
  const compare::SuiteOptions options{.dialect = request.at("dialect"),
                                      .only = request.value("run", "")};
  std::vector<compare::TestCasePtr> runs = compare::make_probe_runs(options);
  std::ranges::move(compare::make_directed_runs(options), std::back_inserter(runs));
  for (const std::uint64_t seed : compare::select_walks(options, runs)) {
    runs.push_back(std::make_shared<compare::ReplayedRun>(seed, options.dialect));
  }
  return runs;
}

// Returns the names of these runs, and of the transcripts of the suite.
Json list_run_names(const Json& request) {
  Json names = Json::array();
  const compare::SuiteOptions timed{.dialect = request.at("dialect"), .only = "transcript"};
  for (const auto& runs : {list_runs(request), compare::make_timed_runs(timed)}) {
    for (const compare::TestCasePtr& run : runs) names.push_back(run->name);
  }
  return names;
}

// Takes the "run" of "dialect", or as many of "actions" as its scenario allows. Without a "server",
// returns its "hash". With one, returns the "actions" and the "status" and last "event" of their
// replay.
Json run_replay(const Json& test) {
  const compare::TestCasePtr found = list_runs(test).at(0);
  const auto& run = dynamic_cast<const compare::ReplayedRun&>(*found);
  std::vector<sim::Action> actions = run.actions();
  if (test.contains("actions")) {
    actions.clear();
    sim::World world(std::shared_ptr<const sim::System>(found, &run.system()));
    for (const std::uint64_t bits : test.at("actions")) {
      if (std::ranges::count(world.enabled_actions(), sim::Action{bits}) == 0) break;
      world.take(actions.emplace_back(bits), sim::TraceLevel::none);
    }
  }
  if (!test.contains("server")) return {{"hash", hash_run(run.system(), actions)}};
  replay::ReplayResult replay;
  os::run_pinned_workers(1, [&](unsigned) {
    replay = replay::replay_on_servers(run.scenario(), run.system(), actions,
                                       cluster::identify_server(test.at("server")));
  });
  constexpr const char* kNames[] = {"confirmed", "diverged", "inconclusive"};
  Json bits = Json::array();
  for (const sim::Action action : actions) bits.push_back(action.bits);
  return {{"status", kNames[static_cast<int>(replay.status)]},
          {"event", replay.event},
          {"actions", bits}};
}

Result run_test(const std::string& kind, const Json& test, Progress& progress) {
  if (kind == "replays") {
    run_replay(test).dump().copy(progress.replay.data(), progress.replay.size() - 1);
    return kPassed;
  }
  if (kind == "scenarios") return run_scenario(test);
  if (kind == "transcripts") {
    const std::string run = test;
    const compare::Comparison result = compare::compare_sides(
        {.old_side = {.recordings = {load_cached(run)}}, .new_side = {}, .only = run});
    return result.status == AnalysisStatus::passed ? kPassed : kFailed;
  }
  testing::GTEST_FLAG(filter) = test.get<std::string>();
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
  for (const Json& test : request.at("tests")) {
    rusage used{};
    getrusage(RUSAGE_SELF, &used);
    const rlimit seconds{
        static_cast<rlim_t>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) + kMaxCpuSeconds,
        RLIM_INFINITY};
    setrlimit(RLIMIT_CPU, &seconds);
    const Result result = run_test(request.at("kind"), test, progress);
    if (result != kPassed) return result;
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
  if (request.at("kind") == "suite") return list_run_names(request);
  if (request.at("kind") == "branches") return generator::list_suite_branches(request);
  if (request.at("kind") == "generate") return generator::generate_runs(request);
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
  if (progress.replay.front() != 0) reply["replay"] = Json::parse(progress.replay.data());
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
