#include "tools/servers/process/reference_run.h"

#include "tools/servers/process/process_cluster.h"

namespace slotlab::cluster {
namespace {

scenario::Scenario make_reference_scenario() {
  scenario::Scenario scenario;
  scenario.servers.persistence = scenario::Persistence::aof;
  scenario.servers.node_timeout_ms = 1000;
  for (const char* name : {"A", "B", "C", "A1"}) scenario.nodes.emplace_back().name.value = name;
  scenario.nodes[0].slots = {{{0, 5460}}};
  scenario.nodes[1].slots = {{{5461, 10922}}};
  scenario.nodes[2].slots = {{{10923, 16383}}};
  scenario.nodes[3].replica_of.emplace().value = "A";
  return scenario;
}

// Moves two slots from A to B: slot 3300 (key "b") with SETSLOT, and slot 8 atomically.
void migrate_reference_slots(ProcessCluster& cluster) {
  const Endpoint& target = cluster.endpoints()[1];
  const std::string& target_id = cluster.initial_id("B");
  cluster.send("A", {"SET", "b", "1", "EX", "1000"});
  cluster.send("A", {"EVAL", "return redis.call('INCR', KEYS[1])", "1", "b"});
  cluster.send("B", {"CLUSTER", "SETSLOT", "3300", "IMPORTING", cluster.initial_id("A")});
  cluster.send("A", {"CLUSTER", "SETSLOT", "3300", "MIGRATING", target_id});
  cluster.send("A", {"MIGRATE", target.ip, std::to_string(target.port), "b", "0", "1000"});
  for (const char* node : {"B", "A"})
    cluster.send(node, {"CLUSTER", "SETSLOT", "3300", "NODE", target_id});
  // Atomic slot migration in the syntax of Valkey and of Redis. A server accepts at most one.
  cluster.send("A", {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "8", "8", "NODE", target_id});
  cluster.send("B", {"CLUSTER", "MIGRATION", "IMPORT", "8", "8"});
  cluster.advance(sim::seconds(1));
}

bool await_role(ProcessCluster& cluster, const std::string& node, const std::string& role) {
  for (int attempt = 0; attempt < 40; ++attempt) {
    cluster.advance(sim::milliseconds(250));
    const std::optional<protocol::Reply> reply = cluster.query(node, {"ROLE"});
    if (reply && !reply->items.empty() && reply->items.front().text == role) return true;
  }
  return false;
}

bool fail_over_and_rejoin(ProcessCluster& cluster) {
  if (cluster.status("A") != sim::Status::up) return false;
  cluster.inject({.kind = sim::FaultKind::crash, .actor = "A"});
  const bool elected = await_role(cluster, "A1", "master");
  cluster.inject({.kind = sim::FaultKind::crash, .actor = "A", .recovery = true});
  return elected && await_role(cluster, "A", "slave");
}

// A Redis fork with another cluster protocol may reject our nodes.conf. Its nodes then start empty.
std::unique_ptr<ProcessCluster> start_reference_cluster(ProcessClusterOptions options) {
  scenario::Scenario scenario = make_reference_scenario();
  try {
    return std::make_unique<ProcessCluster>(scenario, options);
  } catch (const sim::process::SimulationError&) {
    throw;  // This kind of InputError is not about the files.
  } catch (const InputError&) {
    options.starts_without_files = true;
  }
  for (scenario::NodeSpec& node : scenario.nodes) {
    node.slots.clear();
    node.replica_of.reset();
    node.joined = false;
    node.epoch.emplace().value = 0;
  }
  return std::make_unique<ProcessCluster>(scenario, options);
}

}  // namespace

ReferenceRun execute_reference_run(const ServerBinary& binary,
                                   const sim::process::SimulationOptions& options) {
  const auto servers = start_reference_cluster({.binaries = {{"", binary}}, .simulation = options});
  ProcessCluster& cluster = *servers;
  migrate_reference_slots(cluster);
  const bool completed = fail_over_and_rejoin(cluster) &&
                         cluster.send("B", {"GET", "b"}) == protocol::Reply::bulk("2");
  for (const Endpoint& node : cluster.endpoints()) {  // only for the digest
    cluster.send(node.name, {"CLUSTER", "NODES"});
    cluster.send(node.name, {"INFO", "commandstats"});
    cluster.send(node.name, {"INFO", "replication"});
    cluster.send(node.name, {"TIME"});
  }
  if (!cluster.failures().empty()) return {.failure = cluster.failures().front().summary};
  return {.digest = cluster.simulation().digest(), .completed = completed};
}

}  // namespace slotlab::cluster
