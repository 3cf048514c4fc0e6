// End-to-end fuzz tests. For random scenarios, the full, exact and random searches must agree, and
// every counterexample or witness must replay from its trace. A mutated copy of a scenario file
// must be accepted, or rejected with an error location, without a crash or a hang.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>
#include <sys/time.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "models/scenario/tree.h"
#include "sim/base/ranges.h"
#include "sim/shrink.h"
#include "tests/properties/random_scenarios.h"
#include "tools/check/answer/searched_run.h"
#include "tools/check/counterexample/run_verdicts.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/question/check.h"
#include "tools/check/search/engines.h"
#include "tools/cli/program.h"

namespace slotlab::cli {
namespace program_fuzz_test {

constexpr std::uint64_t kMaxStates = 20'000;

// ---- Random scenarios ----

// One verdict per property. An inconclusive or bounded verdict is not compared.
using Verdicts = std::vector<sim::Verdict>;
bool is_decided(sim::Verdict verdict) {
  return verdict == sim::Verdict::holds || verdict == sim::Verdict::violated;
}

void expect_agreement(const Verdicts& full, const Verdicts& other, const std::string& search_name) {
  for (std::size_t p = 0; p < full.size(); ++p) {
    if (is_decided(full[p]) && is_decided(other[p]) && full[p] != other[p]) {
      RC_FAIL(search_name + " reports " + verdict_name(other[p]) + " for property " +
              std::to_string(p) + ", but the full search reports " + verdict_name(full[p]));
    }
  }
}

// Saves and reloads a counterexample or witness, and checks that it reproduces the verdict.
void expect_replay(const Example& example) {
  const sim::PropertyResult& result = example.searched->result;
  const std::size_t property = example.searched->property;
  const std::string text = sim::format_trace(make_searched_trace(example));
  const sim::Trace trace = sim::parse_trace(text, "random.trace");
  const CheckTarget reloaded = load_trace_target(trace, SearchKind::full);
  const sim::Run run = resolve_trace_actions(*reloaded.space, trace, "random.trace");
  const bool reproduced =
      result.modality == sim::Modality::sometimes
          ? evaluate_run(*reloaded.space, run)[property].event.has_value()
          : sim::extract_counterexample(*reloaded.space, run, property).has_value();
  if (!reproduced)
    RC_FAIL("the trace for '" + result.name + "' does not reproduce the verdict:\n" + text);
}

Verdicts search_verdicts(const std::string& text, SearchKind kind) {
  CheckTarget target = parse_target("random.yaml", text, std::nullopt, kind);
  SearchOptions options;
  options.max_states = kMaxStates;
  const CheckResult checked = search_target(target, options, {}, /*is_unreduced=*/true);
  Verdicts verdicts;
  for (const sim::PropertyResult& result : checked.verdicts()) {
    verdicts.push_back(result.verdict);
    if (const Example* const example = checked.find_run(result.name)) expect_replay(*example);
  }
  return verdicts;
}

// Runs a random search. Properties for which it finds no violation are inconclusive.
Verdicts random_search_verdicts(const std::string& text) {
  const CheckTarget target = parse_target("random.yaml", text, std::nullopt, SearchKind::exact);
  const BoundedSearch walks{.options = {.max_level_work = 0,
                                        .max_total_work = UINT64_MAX,
                                        .max_walks = 20,
                                        .max_walk_events = 100,
                                        .settles_every_walk = true}};
  return map_to_vector(search(target, walks).search.properties, [](const auto& property) {
    return property.run ? property.verdict : sim::Verdict::inconclusive;
  });
}

RC_GTEST_PROP(RandomScenarios, AllSearchesAgree, ()) {
  const std::string text = generators::random_scenario(true);
  RC_LOG() << text;
  const Verdicts full = search_verdicts(text, SearchKind::full);
  expect_agreement(full, search_verdicts(text, SearchKind::exact), "the exact search");
  expect_agreement(full, random_search_verdicts(text), "the random search");
  RC_CLASSIFY(std::ranges::all_of(full, is_decided), "all decided by the full search");
}

// ---- Mutated scenarios ----

std::vector<std::string> read_scenario_files() {
  std::vector<std::filesystem::path> files;
  for (const char* directory : {"scenarios", "tests/data/bad"}) {
    const auto from = std::filesystem::path(directory);
    for (const auto& entry : std::filesystem::recursive_directory_iterator(from)) {
      if (entry.path().extension() == ".yaml") files.push_back(entry.path());
    }
  }
  std::sort(files.begin(), files.end());
  std::vector<std::string> texts;
  for (const auto& file : files) {
    std::ifstream in(file, std::ios::binary);
    texts.emplace_back(std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>());
  }
  return texts;
}

std::size_t random_index(std::size_t n) { return *rc::gen::inRange<std::size_t>(0, n); }

// Returns the offset and length of the alphanumeric token or single character at `offset`.
std::pair<std::size_t, std::size_t> token_at(const std::string& text, std::size_t offset) {
  const auto is_alphanumeric = [&](std::size_t i) {
    return std::isalnum(static_cast<unsigned char>(text[i])) != 0;
  };
  std::size_t begin = offset, end = offset + 1;
  while (is_alphanumeric(offset) && begin > 0 && is_alphanumeric(begin - 1)) --begin;
  while (is_alphanumeric(offset) && end < text.size() && is_alphanumeric(end)) ++end;
  return {begin, end - begin};
}

const std::vector<std::string> kBoundaryValues = {"0",          "1",   "254", "16383",
                                                  "4294967295", "any", "[]"};

std::string mutate_scenario(const std::vector<std::string>& texts) {
  std::string text = texts[random_index(texts.size())];
  const std::string& other = texts[random_index(texts.size())];
  for (std::size_t remaining = random_index(4) + 1;
       remaining > 0 && !text.empty() && !other.empty(); --remaining) {
    const auto [begin, length] = token_at(text, random_index(text.size()));
    const auto [from, count] = token_at(other, random_index(other.size()));
    const std::size_t line = text.rfind('\n', begin) + 1;  // npos + 1 is 0
    const std::size_t line_length = text.find('\n', begin) - line + 1;
    switch (random_index(7)) {
      case 0:  // replace a token with one from another file
      case 1:
        text.replace(begin, length, other, from, count);
        break;
      case 2:
        text.replace(begin, length, kBoundaryValues[random_index(kBoundaryValues.size())]);
        break;
      case 3:
        text.erase(begin, length);
        break;
      case 4:
        text.erase(line, line_length);
        break;
      case 5:
        text.insert(line, text.substr(line, line_length));
        break;
      default:  // insert text from another file as a new line
        text.insert(line, other.substr(from, other.find('\n', from) - from) + "\n");
        break;
    }
  }
  return text;
}

using Argv = std::vector<std::string>;
const std::vector<Argv> kCommandLines = {{"check", "--max-depth", "5", "--no-frequency"},
                                         {"check", "--max-depth", "4", "--json", "--no-frequency"},
                                         {"show", "--seed", "3"},
                                         {"show", "--seed", "4", "--json"},
                                         {"crash-points", "--max-states", "50", "--no-frequency"},
                                         {"crash-points", "--max-states", "50", "--permute-steps"},
                                         {"step", "--do", "state; events; view; check"}};

// Arms or disarms a timer that kills the process after 600 s of CPU time.
void set_cpu_limit(bool on) {
  const itimerval limit = {.it_interval = {}, .it_value = {.tv_sec = on ? 600 : 0, .tv_usec = 0}};
  setitimer(ITIMER_PROF, &limit, nullptr);
}

// Runs a random command on one mutated scenario. Returns whether the input was accepted.
bool run_mutated_scenario(const std::vector<std::string>& texts) {
  // The file is left for debugging if the test crashes.
  static const std::string file = "mutated-" + std::to_string(getpid()) + ".yaml";
  const std::string text = mutate_scenario(texts);
  std::ofstream(file, std::ios::binary) << text;
  Argv args = kCommandLines[random_index(kCommandLines.size())];
  args.insert(args.begin() + 1, file);
  const bool is_search = args[0] != "step" && args[0] != "show";
  if (is_search) args.insert(args.end(), {"--max-time", "3s"});

  ::testing::internal::CaptureStdout();
  ::testing::internal::CaptureStderr();
  set_cpu_limit(true);
  const ExitStatus status = run_program(args);
  set_cpu_limit(false);
  const std::string errors = ::testing::internal::GetCapturedStderr();
  const std::string output = ::testing::internal::GetCapturedStdout();
  std::filesystem::remove(file);

  const bool rejected = status == ExitStatus::bad_input;
  const bool has_location =
      errors.starts_with("slotlab: error: ") && errors.find(file) != std::string::npos;
  if (status == ExitStatus::internal || rejected != output.empty() || (rejected && !has_location)) {
    RC_LOG() << text << "\n---\n" << ::testing::PrintToString(args) << "\n" << errors;
    RC_FAIL("the input was neither accepted nor rejected with an error location");
  }
  return !rejected;
}

// Mutated scenarios are cheap to run, so each test case tries 25.
RC_GTEST_PROP(MutatedScenarios, AreAcceptedOrRejectedWithLocation, ()) {
  static const std::vector<std::string> texts = read_scenario_files();
  int count = 0;
  for (int i = 0; i < 25; ++i) count += run_mutated_scenario(texts) ? 1 : 0;
  RC_CLASSIFY(count > 5, "more than 5 of 25 accepted");
}

}  // namespace program_fuzz_test
}  // namespace slotlab::cli
