// Usage: process_bench SERVER failover|fault-free RUNS
// Prints the CPU seconds per run of server binaries from a snapshot. See process_bench.py.
#include <fmt/format.h>

#include <algorithm>

#include "models/scenario/load.h"
#include "sim/os/pinned_workers.h"
#include "sim/os/stopwatch.h"
#include "sim/random/random.h"
#include "tools/cluster/process/process_cluster.h"

namespace {

using namespace slotlab;
using cluster::ProcessCluster;
using Command = std::pair<std::string, protocol::Args>;

scenario::Scenario make_scenario(bool replicas) {
  std::string text = R"(
title: Benchmark
check: {always: [one-owner]}
expect: {one-owner: holds}
servers: {persist-keys: false, require-full-coverage: false}
cluster:
  A: {slots: [0-5460], keys: {3300: [b]}}
  B: {slots: [5461-10922], keys: {7365: [c]}}
  C: {slots: [10923-16383]}
)";
  if (replicas) text += "  A1: {replica-of: A}\n  B1: {replica-of: B}\n  C1: {replica-of: C}\n";
  return scenario::load_text(text, "benchmark");
}

// Moves the key of the master with this position to the next master.
std::vector<Command> plan_move(const ProcessCluster& cluster, std::size_t position) {
  const cluster::Endpoint &from = cluster.endpoints()[position],
                          &to = cluster.endpoints()[position + 1];
  const std::string slot = position == 0 ? "3300" : "7365", key = position == 0 ? "b" : "c";
  const std::string& target = cluster.initial_id(to.name);
  return {{to.name, {"CLUSTER", "SETSLOT", slot, "IMPORTING", cluster.initial_id(from.name)}},
          {from.name, {"CLUSTER", "SETSLOT", slot, "MIGRATING", target}},
          {from.name, {"CLUSTER", "GETKEYSINSLOT", slot, "10"}},
          {from.name, {"MIGRATE", to.ip, std::to_string(to.port), key, "0", "5000"}},
          {from.name, {"CLUSTER", "GETKEYSINSLOT", slot, "10"}},
          {to.name, {"CLUSTER", "SETSLOT", slot, "NODE", target}},
          {from.name, {"CLUSTER", "SETSLOT", slot, "NODE", target}}};
}

void await(ProcessCluster& cluster, const std::function<bool()>& condition) {
  for (int attempt = 0; !condition(); ++attempt) {
    SIM_ASSERT(attempt < 120);
    cluster.advance(sim::milliseconds(500));
  }
}

bool is_healthy(ProcessCluster& cluster) {
  return std::ranges::all_of(cluster.endpoints(), [&](const cluster::Endpoint& node) {
    const auto reports = [&](const protocol::Args& args, const char* text) {
      return cluster.send(node.name, args).value().text.find(text) != std::string::npos;
    };
    return reports({"CLUSTER", "INFO"}, "cluster_state:ok") &&
           !reports({"INFO", "replication"}, "link_status:down");
  });
}

// The source or target crashes after a random step, and restarts after its replica's election.
void run_failover(ProcessCluster& cluster, sim::Random random) {
  const std::string victim = random.below(2) == 0 ? "A" : "B";
  const std::vector<Command> plan = plan_move(cluster, 0);
  const std::size_t crash_step = random.below(plan.size());
  for (std::size_t step = 0; step < plan.size(); ++step) {
    if (cluster.send(plan[step].first, plan[step].second).value().is_error()) break;
    if (step != crash_step) continue;
    cluster.inject({.actor = victim});
    await(cluster, [&] {
      return cluster.send(victim + "1", {"ROLE"}).value().items.at(0).text == "master";
    });
    cluster.inject({.actor = victim, .recovery = true});
    cluster.advance(sim::milliseconds(200));
  }
  cluster.advance(sim::seconds(2));
  await(cluster, [&] { return is_healthy(cluster); });
  for (const auto& node : cluster.endpoints()) cluster.send(node.name, {"CLUSTER", "SLOTS"});
}

// Two concurrent moves, then 2 s of gossip.
void run_fault_free(ProcessCluster& cluster, sim::Random) {
  const std::vector<Command> first = plan_move(cluster, 0), second = plan_move(cluster, 1);
  for (std::size_t step = 0; step < first.size(); ++step) {
    const cluster::CallId call = cluster.send_async(first[step].first, first[step].second, 1);
    cluster.send(second[step].first, second[step].second, 2);
    cluster.advance(sim::seconds(10), [&] { return cluster.poll(call).complete; });
  }
  cluster.advance(sim::seconds(2));
  for (const auto& node : cluster.endpoints()) {
    for (const char* key : {"b", "c"}) cluster.send(node.name, {"GET", key});
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) {
    fmt::print(stderr, "usage: process_bench SERVER failover|fault-free RUNS\n");
    return 2;
  }
  const bool failover = argv[2] == std::string("failover");
  const std::uint64_t runs = std::stoul(argv[3]);
  os::run_pinned_workers(1, [&](unsigned) {
    ProcessCluster cluster(make_scenario(failover),
                           {.binaries = {{"", cluster::identify_server(argv[1])}}});
    cluster.advance(sim::milliseconds(1100));
    const auto saved = cluster.save();
    cluster.restore(*saved);  // a process's CPU time is counted when it ends
    const double start = os::cpu_seconds_with_children();
    for (std::uint64_t seed = 0; seed < runs; ++seed) {
      cluster.simulation().reseed(seed);
      (failover ? run_failover : run_fault_free)(cluster, sim::Random(seed));
      cluster.restore(*saved);
    }
    fmt::print("{}\n", (os::cpu_seconds_with_children() - start) / static_cast<double>(runs));
  });
}
