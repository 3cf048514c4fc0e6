// Repairs generated broken clusters on server binaries, in virtual time. Each state comes from a
// script of `fuzz --server` that stops at a random event. After a successful repair, each shard
// that it changed is failed over. Every key that a master had before must then be readable, unless
// the cluster also loses the key without the repair.
//
// SLOTLAB_SERVER selects the binary, SLOTLAB_CASES the number of states with broken slots, and
// SLOTLAB_SEED and SLOTLAB_LAST_SEED the range of seeds.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "models/scenario/load.h"
#include "models/scenario/server_options.h"
#include "sim/os/pinned_workers.h"
#include "tests/live/backend_transport.h"
#include "tools/analysis/fuzz/server/generator.h"
#include "tools/analysis/fuzz/server/script_runner.h"
#include "tools/analysis/repair/executor.h"

namespace slotlab::repair::generated {
namespace {

using cluster::ProcessCluster;

std::uint64_t read_setting(const char* name, std::uint64_t fallback) {
  const char* const value = std::getenv(name);
  return value ? std::strtoull(value, nullptr, 10) : fallback;
}

bool is_master(ProcessCluster& cluster, const std::string& node) {
  const auto role = cluster.query(node, {"ROLE"});
  return role && !role->items.empty() && role->items.front().text == "master";
}

// Returns those of `keys` that a running master stores. Unlike KEYS, DEBUG also finds hidden keys.
Names find_stored_keys(ProcessCluster& cluster, const Names& keys) {
  Names stored;
  for (const cluster::Endpoint& node : cluster.endpoints()) {
    if (!is_master(cluster, node.name)) continue;
    for (const std::string& key : keys) {
      const auto reply = cluster.query(node.name, {"DEBUG", "OBJECT", key});
      if (reply && !reply->is_error()) stored.insert(key);
    }
  }
  return stored;
}

bool is_readable(ProcessCluster& cluster, const std::string& key) {
  return std::ranges::any_of(cluster.endpoints(), [&](const cluster::Endpoint& node) {
    const auto reply = cluster.query(node.name, {"EXISTS", key});
    return reply && !reply->is_error() && reply->number == 1;
  });
}

// Runs a prefix of the script and ends its faults, except for half of the crashes. Returns the keys
// that any node lists, and those of the scenario.
Names break_cluster(const scenario::Scenario& scenario, const scenario::CompiledScenario& compiled,
                    ProcessCluster& cluster, std::uint64_t seed) {
  fuzz::server::RunContext context(scenario, compiled, cluster, {.seed = seed});
  sim::Random random = context.make_random("stop");
  const std::uint64_t last = random.between(2, 3 * scenario::script_steps(scenario).size());
  std::uint64_t events = 0;
  context.on_script_step = context.on_fault = [&] { ++events; };
  fuzz::server::ScriptRunner script(context);
  script.start();
  context.advance(sim::seconds(200), [&] { return events >= last || script.is_idle(); });
  const bool restarts = random.bernoulli(1, 2);
  for (const sim::Fault& fault : std::vector(context.active_faults())) {
    if (restarts || fault.kind != sim::FaultKind::crash) context.recover(fault);
  }
  cluster.advance(random.bernoulli(1, 3) ? sim::milliseconds(500)
                                         : sim::Duration{3 * context.node_timeout().us});
  Names keys;
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (const auto& in_slot : node.keys) {
      for (const auto& name : in_slot.names) keys.insert(name.value);
    }
    const auto listed = cluster.query(node.name.value, {"KEYS", "*"});
    for (const protocol::Reply& key : listed ? listed->items : std::vector<protocol::Reply>())
      keys.insert(key.text);
  }
  return keys;
}

class PlanRecorder final : public RepairObserver {
 public:
  bool confirm(const Assessment&) override { return true; }
  void save(const KeyBackup&) override {}
  void on_plan_start(const Assessment& assessment) override {
    const Repair& repair = assessment.plans.repairs[*assessment.plans.next];
    summaries.push_back(repair.chosen.summary);
    for (const oper::Step& step : repair.chosen.plan) changed.insert(step.to.value);
  }

  Names changed;  // addresses
  std::vector<std::string> summaries;
};

bool follows(ProcessCluster& cluster, const std::string& node, const Member& master) {
  const auto role = cluster.query(node, {"ROLE"});  // "slave", host, port, ...
  return role && role->items.size() > 3 && role->items[2].number == master.peer_address.port;
}

// TAKEOVER needs no majority, and does not wait for the replica to catch up.
void fail_over(ProcessCluster& cluster, const Topology& topology, const Names& changed) {
  for (const std::string& name : changed) {
    if (!topology.members.contains(name) || !topology.at(name).is_owner()) continue;
    for (const Member* replica : topology.list_replicas(topology.at(name))) {
      if (!replica->replied) continue;
      const auto& nodes = cluster.endpoints();
      const auto node = std::ranges::find(nodes, replica->name, &cluster::Endpoint::address);
      // A replica can migrate to another shard meanwhile, which its promotion would then empty.
      if (!follows(cluster, node->name, topology.at(name))) continue;
      cluster.query(node->name, {"CLUSTER", "FAILOVER", "TAKEOVER"});
      cluster.advance(sim::seconds(2));
      break;
    }
  }
  cluster.advance(sim::seconds(2));
}

std::string describe_failure(const RepairResult& result) {
  std::string text = result.reason;
  for (std::size_t i = 0; i < result.last.plans.repairs.size(); ++i) {
    text += fmt::format("\n  {}: {}", result.last.diagnosis.findings[i].problem,
                        result.last.plans.repairs[i].no_plan_reason);
  }
  for (const UnmetCondition& unmet : result.last.plans.unmet)
    text += fmt::format("\n  {}: {}", get_spec(unmet.condition).name, unmet.fact);
  for (const std::string& unknown : result.last.diagnosis.unknown) text += "\n  " + unknown;
  return text;
}

std::string name_outcome(const RepairResult& result) {
  if (result.status() == Status::passed) return result.commands == 0 ? "healed" : "repaired";
  const bool refused = result.outcome == RepairOutcome::refused && result.commands == 0;
  return refused ? "refused" : "not repaired";
}

// Returns the outcome, or an empty string if no slot is broken.
std::string repair_state(ProcessCluster& cluster, const cluster::Endpoint& entry,
                         const Names& names, std::uint64_t seed, VerificationCache& cache) {
  const auto transport = make_backend_transport(cluster, sim::seconds(1));
  RepairOptions options{.plan = {.cache = &cache}, .max_wait = sim::seconds(15)};
  options.probe.seeds.push_back(*parse_address(entry.address()));
  const Diagnosis diagnosis = diagnose(probe_cluster(*transport, options.probe));
  if (diagnosis.findings.empty()) {
    if (diagnosis.status() != Status::passed) fmt::print("seed {}: unhealthy nodes\n", seed);
    return "";
  }
  const Names stored = find_stored_keys(cluster, names);
  const auto start = cluster.save();
  PlanRecorder plans;
  const RepairResult result = repair_cluster(*transport, options, plans);
  const bool repaired = result.status() == Status::passed;
  if (repaired) fail_over(cluster, result.last.diagnosis.topology, plans.changed);
  Names lost = plans.changed.empty() ? Names() : stored;
  const Names remaining = find_stored_keys(cluster, lost);
  std::erase_if(lost, [&](const std::string& key) {
    return repaired ? is_readable(cluster, key) : remaining.contains(key);
  });
  if (!lost.empty()) {
    cluster.restore(*start);
    cluster.advance(sim::seconds(30));
    lost = find_stored_keys(cluster, lost);
  }
  EXPECT_EQ(lost, Names()) << "seed " << seed;
  const std::string outcome = lost.empty() ? name_outcome(result) : "LOSS";
  fmt::print("seed {}: {}: {} {}\n", seed, outcome, plans.summaries,
             repaired ? "" : describe_failure(result));
  std::fflush(stdout);
  return outcome;
}

// Repairs through the first master. Returns "" if there is none, or if it exits normally meanwhile,
// as a master does that has received SIGTERM and waits for its replicas.
std::string repair_through_master(ProcessCluster& cluster, const Names& names, std::uint64_t seed,
                                  VerificationCache& cache) {
  if (!cluster.failures().empty()) return "";
  for (const cluster::Endpoint& node : cluster.endpoints()) {
    if (!is_master(cluster, node.name)) continue;
    try {
      return repair_state(cluster, node, names, seed, cache);
    } catch (const InputError&) {
      if (cluster.query(node.name, {"PING"}) || !cluster.failures().empty()) throw;
      return "";
    }
  }
  return "";
}

cluster::ServerBinaries find_binaries() {
  const char* const server = std::getenv("SLOTLAB_SERVER");
  return {{"", cluster::identify_server(server ? server : "redis-server")}};
}

void repair_states() {
  const cluster::ServerBinaries binaries = find_binaries();
  std::map<std::string, int> outcomes;
  std::uint64_t left = read_setting("SLOTLAB_CASES", 6);
  const std::uint64_t last_seed = read_setting("SLOTLAB_LAST_SEED", UINT64_MAX);
  int extensions = 50;
  for (std::uint64_t seed = read_setting("SLOTLAB_SEED", 1); left > 0 && seed <= last_seed;) {
    const std::uint64_t group = seed / fuzz::server::kSeedsPerGroup;
    const std::uint64_t end = (group + 1) * fuzz::server::kSeedsPerGroup;
    scenario::Scenario setup = fuzz::server::generate_scenario(seed, binaries);
    setup.script.reset();
    if (std::ranges::none_of(setup.nodes, [](auto& node) { return node.replica_of.has_value(); })) {
      seed = end;
      continue;
    }
    const auto compiled = scenario::build(scenario::replace_dialects_with_binaries(setup));
    // Protected mode would keep a replica with a new address from syncing.
    ProcessCluster cluster(setup, {.binaries = binaries,
                                   .simulation = {.seed = group},
                                   .config = {{"protected-mode", "no"}}});
    const auto start = cluster.save();
    VerificationCache cache;
    for (; seed < end && left > 0 && seed <= last_seed; ++seed) {
      cluster.restore(*start);
      cluster.simulation().reseed(seed, {});
      const Names keys =
          break_cluster(fuzz::server::generate_scenario(seed, binaries), compiled, cluster, seed);
      const std::string outcome = repair_through_master(cluster, keys, seed, cache);
      if (outcome.empty()) continue;
      ++outcomes[outcome];
      // A sample in which nothing is repaired tests nothing, so it is extended.
      if (left > 1 || outcomes["repaired"] > 0 || --extensions == 0) --left;
    }
  }
  fmt::print("{}\n", outcomes);
  EXPECT_GT(outcomes["repaired"], 0);
}

TEST(GeneratedRepairs, LoseNoKey) {
  os::run_pinned_workers(1, [](unsigned) { repair_states(); });
}

// B does not notice that A has restarted empty, and keeps waiting with the only copy of a key.
constexpr const char* kLostSource = R"(title: t
cluster:
  A: {slots: [0-8191], keys: {3300: ["{b}1", "{b}2", "{b}3"]}}
  B: {slots: [8192-16383]}
servers: {persist-keys: false, options: {repl-timeout: 3600, rdb-key-save-delay: 1000000}}
script:
  - {to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}
  - {crash: A, power-loss: true, after: 1500ms, for: 1s}
  - {sleep: 10s}
)";

// Clients write `new_keys` to A after its restart.
void repair_import_from_lost_source(const Names& new_keys) {
  const cluster::ServerBinaries binaries = find_binaries();
  const cluster::ServerBinary& server = binaries.at("");
  ASSERT_TRUE(server.product == "redis" && std::pair(server.major, server.minor) >= std::pair(8, 4))
      << "only Redis 8.4 and later have CLUSTER MIGRATION";
  const scenario::Scenario scenario = scenario::load_text(kLostSource, "lost-source");
  scenario::Scenario setup = scenario;
  setup.script.reset();
  const auto compiled = scenario::build(scenario::replace_dialects_with_binaries(setup));
  ProcessCluster cluster(setup, {.binaries = binaries});
  {
    fuzz::server::RunContext context(scenario, compiled, cluster, {});
    context.on_script_step = context.on_fault = [] {};
    fuzz::server::ScriptRunner script(context);
    script.start();
    context.advance(sim::seconds(60), [&] { return script.is_idle(); });
  }
  for (const std::string& key : new_keys)
    ASSERT_FALSE(cluster.query("A", {"SET", key, "1"})->is_error());
  const Names keys = {"{b}1", "{b}2", "{b}3"};
  const Names copies = find_stored_keys(cluster, keys);
  ASSERT_FALSE(copies.empty());
  VerificationCache cache;
  EXPECT_EQ(repair_through_master(cluster, keys, 1, cache), "refused");
  EXPECT_EQ(find_stored_keys(cluster, keys), copies);
}

TEST(RedisImports, KeepTheOnlyCopiesOfAStalledImport) {
  os::run_pinned_workers(1, [](unsigned) {
    repair_import_from_lost_source({});
    repair_import_from_lost_source({"{b}4", "{b}5", "{b}6"});
  });
}

}  // namespace
}  // namespace slotlab::repair::generated
