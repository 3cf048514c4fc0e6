#include "tools/analysis/confirm/server_backend.h"

#include "tools/cluster/process/process_cluster.h"

namespace slotlab::frequency {

Backend make_server_backend(const cluster::ServerBinaries& binaries) {
  const auto start = [=](scenario::Scenario scenario, std::uint64_t seed) -> ClusterSource {
    const scenario::TimeRange range = scenario.timing.get(scenario::Delay::latency);
    scenario.faults.clear();
    const auto servers = std::make_shared<cluster::ProcessCluster>(
        scenario,
        cluster::ProcessClusterOptions{.binaries = binaries, .simulation = {.seed = seed}});
    return [servers, range, saved = servers->save()](std::uint64_t run_seed) -> cluster::Cluster& {
      servers->restore(*saved);
      servers->simulation().reseed(run_seed, {range.min, range.max});
      return *servers;
    };
  };
  // Starting the servers costs about as much as a run.
  return {start, binaries.at("").description(), /*runs_per_start=*/5};
}

}  // namespace slotlab::frequency
