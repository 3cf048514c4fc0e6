// Runs a test of a TestCluster on each backend: the model of Redis 8 and of Valkey 9, or else the
// binary that SLOTLAB_SERVER names.
#pragma once

#include <gtest/gtest.h>
#include <slotlab.h>

#include <cstdlib>
#include <string>
#include <vector>

namespace slotlab {

struct StoryBackend {
  std::string name;
  TestCluster::Options options;  // only its seed, and its dialect or server
};

inline void PrintTo(const StoryBackend& backend, std::ostream* out) { *out << backend.name; }

inline std::vector<StoryBackend> list_backends() {
  const char* const server = std::getenv("SLOTLAB_SERVER");
  const char* const cases = std::getenv("SLOTLAB_CASES");
  std::vector<StoryBackend> backends;
  for (std::uint64_t seed = 1; seed <= (cases ? std::stoull(cases) : 2); ++seed) {
    const std::string suffix = "_seed_" + std::to_string(seed);
    if (server != nullptr) {
      backends.push_back({"server" + suffix, {.seed = seed, .server = server}});
      continue;
    }
    backends.push_back({"redis" + suffix, {.seed = seed, .dialect = "redis-8"}});
    backends.push_back({"valkey" + suffix, {.seed = seed, .dialect = "valkey-9"}});
  }
  return backends;
}

inline std::string name_backend(const testing::TestParamInfo<StoryBackend>& backend) {
  return backend.param.name;
}

inline bool is_valkey(const TestCluster& cluster) {
  return cluster.dialect().starts_with("valkey");
}

class Story : public testing::TestWithParam<StoryBackend> {
 protected:
  static TestCluster::Options on_backend(TestCluster::Options options) {
    options.seed = GetParam().options.seed;
    options.dialect = GetParam().options.dialect;
    options.server = GetParam().options.server;
    return options;
  }
};

}  // namespace slotlab
