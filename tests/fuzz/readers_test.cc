// Runs targets of readers_fuzz.cc on randomly mutated files from the repository, without coverage
// guidance. Unlike libFuzzer, this is fast and needs no clang. It also runs with sanitizers.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "sim/random/random.h"
#include "tools/cli/program.h"

// The libFuzzer entry points, defined in readers_fuzz.cc.
extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv);
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

namespace slotlab {
namespace readers_test {

namespace fs = std::filesystem;

constexpr int kInputs = 2000;  // per target
constexpr std::size_t kMaxInputBytes = 4096;

std::string read_seed_file(const fs::path& file) {
  std::ifstream in(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

// Reads the files of at most kMaxInputBytes (libFuzzer's input size) under `directories` whose
// names end with `suffix`.
std::vector<std::string> read_seed_files(const std::vector<std::string>& directories,
                                         const std::string& suffix = "") {
  std::vector<fs::path> files;
  for (const std::string& directory : directories) {
    const auto from = fs::path(directory);
    for (const auto& entry : fs::recursive_directory_iterator(from)) {
      if (!entry.path().string().ends_with(suffix)) continue;
      if (entry.is_regular_file() && entry.file_size() <= kMaxInputBytes)
        files.push_back(entry.path());
    }
  }
  std::ranges::sort(files);
  std::vector<std::string> texts;
  for (const fs::path& file : files) texts.push_back(read_seed_file(file));
  return texts;
}

// Returns a counterexample trace. Its hash headers are removed, because
// no mutated input would match them.
std::string make_seed_trace() {
  const std::string trace = ::testing::TempDir() + "readers_test.trace";
  const std::string scenario = "scenarios/manual/wrong-order.yaml";
  ::testing::internal::CaptureStdout();
  cli::run_program({"check", scenario, "--quiet", "--trace", trace});
  ::testing::internal::GetCapturedStdout();
  std::string text = read_seed_file(trace);
  for (const char* const header : {"scenario-hash: ", "fingerprint: "}) {
    const std::size_t at = text.find(header);
    if (at != std::string::npos) text.erase(at, text.find('\n', at) + 1 - at);
  }
  fs::remove(trace);
  return text;
}

std::vector<std::string> load_seeds(const std::string& reader) {
  if (reader == "scenario") return read_seed_files({"scenarios", "tests/data/bad"}, ".yaml");
  if (reader == "nodes") return read_seed_files({"tests/data/nodes"});
  if (reader == "requests") return {"*2\r\n$3\r\nGET\r\n$3\r\nfoo\r\n", "SET k \"a b\"\r\nPING\n"};
  if (reader == "replies")
    return {"*3\r\n$2\r\nab\r\n*1\r\n:-7\r\n$-1\r\n", "+OK\r\n-ERR x\r\n*0\r\n"};
  if (reader == "transcript") return read_seed_files({"scenarios/transcripts"});
  return {make_seed_trace()};
}

// Returns a random seed input with some bytes changed, deleted or copied from another seed.
std::string mutate_seed(const std::vector<std::string>& seeds, sim::Random& random) {
  std::string text = seeds[random.below(seeds.size())];
  for (std::uint64_t remaining = random.between(1, 4); remaining > 0; --remaining) {
    const std::string& other = seeds[random.below(seeds.size())];
    const std::size_t at = random.below(text.size() + 1), from = random.below(other.size() + 1);
    const std::size_t length = random.below(random.bernoulli(1, 4) ? 200 : 8);
    switch (random.below(4)) {
      case 0:
        text.erase(at, length);
        break;
      case 1:
        text.insert(at, other, from, length);
        break;
      case 2:
        text.replace(at, length, other, from, length);
        break;
      default:
        text.insert(at, 1, static_cast<char>(random.below(256)));
        text.erase(at + 1, 1);
        break;
    }
  }
  return text;
}

class Readers : public ::testing::TestWithParam<std::string> {};

TEST_P(Readers, AcceptOrRejectMutatedInput) {
  std::string program = "readers_test", reader = GetParam();
  char* argv_storage[] = {program.data(), reader.data(), nullptr};
  char** arguments = argv_storage;
  int count = 2;
  LLVMFuzzerInitialize(&count, &arguments);
  const std::vector<std::string> seeds = load_seeds(GetParam());
  ASSERT_FALSE(seeds.empty() || seeds[0].empty());
  const char* const seed = std::getenv("SLOTLAB_SEED");
  sim::Random random = sim::Random(seed != nullptr ? std::stoull(seed) : 1).stream(GetParam());
  for (int i = 0; i < kInputs; ++i) {
    const std::string text = mutate_seed(seeds, random);
    try {
      LLVMFuzzerTestOneInput(reinterpret_cast<const std::uint8_t*>(text.data()), text.size());
    } catch (const std::exception& error) {
      const std::string file = "failing-" + GetParam();
      std::ofstream(file, std::ios::binary) << text;
      FAIL() << error.what() << "\nthe failing input is saved in " << file;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(All, Readers,
                         ::testing::Values("scenario", "trace", "nodes", "transcript", "requests",
                                           "replies"),
                         [](const auto& reader) { return reader.param; });

}  // namespace readers_test
}  // namespace slotlab
