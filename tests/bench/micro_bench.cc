// Microbenchmarks of the visited set, interning, and state expansion in MigrateCore with a warm
// transition cache.
#include <benchmark/benchmark.h>

#include <set>
#include <vector>

#include "models/textbook/migrate_core.h"
#include "sim/random/random.h"
#include "sim/search/run_path.h"
#include "sim/search/visited_set.h"
#include "sim/statespace/system_space.h"
#include "sim/system/world.h"

namespace slotlab::sim {
namespace {

using State = std::vector<std::uint32_t>;

// Returns about `count` states in breadth-first order.
std::vector<State> first_states(const Space& space, std::size_t count) {
  std::vector<State> states = space.initial();
  std::set<State> seen(states.begin(), states.end());
  Successors out;
  for (std::size_t at = 0; at < states.size() && states.size() < count; ++at) {
    out.clear();
    const State state = states[at];
    space.expand(state, space.fingerprint(state), out);
    for (const auto& entry : out.entries) {
      State next = state;
      out.apply(entry, next);
      if (seen.insert(next).second) states.push_back(std::move(next));
    }
  }
  return states;
}

void visited_insert(benchmark::State& bench) {
  constexpr std::size_t kCount = 1 << 22, kPrefetchDistance = 32;
  std::vector<Fingerprint> fingerprints;
  std::uint64_t random = 1;
  for (std::size_t i = 0; i < kCount; ++i) fingerprints.push_back(splitmix64(random));
  for (auto _ : bench) {
    bench.PauseTiming();
    VisitedSet visited;
    while (visited.bytes() < 2 * kCount * sizeof(std::uint64_t)) visited.grow();
    bench.ResumeTiming();
    for (std::size_t i = 0; i < kCount; ++i) {
      if (i + kPrefetchDistance < kCount) visited.prefetch(fingerprints[i + kPrefetchDistance]);
      benchmark::DoNotOptimize(visited.insert(fingerprints[i]));
    }
  }
  bench.SetItemsProcessed(static_cast<std::int64_t>(kCount) * bench.iterations());
}
BENCHMARK(visited_insert)->Unit(benchmark::kMillisecond);

// Items are state components: one environment, five actors and twelve links per iteration.
void interning(benchmark::State& bench) {
  const auto space = textbook::make_migrate_core({.nodes = 4});
  const auto system = std::make_shared<const System>(space->system().spec());
  const World world(system);
  for (auto _ : bench) benchmark::DoNotOptimize(space->intern_state(world));
  bench.SetItemsProcessed(static_cast<std::int64_t>(space->width()) * bench.iterations());
}
BENCHMARK(interning);

// Items are successors.
void expand_migrate_core(benchmark::State& bench) {
  const auto space = textbook::make_migrate_core({.nodes = 4});
  const std::vector<State> states = first_states(*space, 20000);
  Successors out;
  const auto expand_all = [&] {
    std::int64_t successors = 0;
    for (const State& state : states) {
      out.clear();
      space->expand(state, space->fingerprint(state), out);
      successors += static_cast<std::int64_t>(out.entries.size());
    }
    return successors;
  };
  std::int64_t successors = 0;
  expand_all();  // warm up the cache
  for (auto _ : bench) successors += expand_all();
  bench.SetItemsProcessed(successors);
}
BENCHMARK(expand_migrate_core)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace slotlab::sim

BENCHMARK_MAIN();
