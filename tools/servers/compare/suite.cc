#include "tools/servers/compare/suite.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "models/operator/operator.h"
#include "models/protocol/server_text.h"
#include "models/scenario/build.h"
#include "sim/base/text.h"
#include "tools/servers/compare/timed_run.h"

namespace slotlab::compare {
namespace {

constexpr std::size_t kMaxRunsPerStart = 32;

void describe_view(const scenario::ViewSpec& view, std::vector<std::string>& parts) {
  const auto add_slots = [&](const auto& entries, const char* relation) {
    for (const scenario::ViewSpec::SlotEntry& entry : entries) {
      parts.push_back(fmt::format("has {} {} {}", protocol::format_slot_range(entry.slots.value),
                                  relation, entry.node.empty() ? "no node" : entry.node));
    }
  };
  const auto add_nodes = [&](const std::vector<std::string>& nodes, const char* text) {
    if (!nodes.empty()) parts.push_back(fmt::format("{} {}", text, fmt::join(nodes, " ")));
  };
  add_slots(view.owners, "assigned to");
  add_slots(view.migrating, "migrating to");
  add_slots(view.importing, "importing from");
  if (view.current_epoch) parts.push_back(fmt::format("current epoch {}", *view.current_epoch));
  for (const auto& [node, epoch] : view.epochs) {
    parts.push_back(fmt::format("has config epoch {} for {}", epoch, node));
  }
  for (const auto& [node, master] : view.replicas) {
    parts.push_back(
        fmt::format("takes {} for a replica of {}", node, master.empty() ? "no node" : master));
  }
  add_nodes(view.masters, "lists as master");
  add_nodes(view.suspects, "suspects");
  add_nodes(view.failed, "has flagged FAIL");
  add_nodes(view.unknown, "does not know");
}

// Whether both runs start the same servers. Settings that only the model has are ignored.
bool has_same_cluster(const TestCase& a, const TestCase& b) {
  const auto describe = [](const scenario::Scenario& each) {
    const scenario::ServerSpec& servers = each.servers;
    return std::tie(each.nodes, each.views, servers.allow_replica_migration, servers.persistence,
                    servers.reads_when_down, servers.node_timeout_ms, servers.options);
  };
  return describe(a.scenario()) == describe(b.scenario());
}

// Inserts `run` after the last one with the same cluster, so that both tend to be in one batch.
void insert_by_cluster(std::vector<TestCasePtr>& runs, TestCasePtr run) {
  const auto similar = std::find_if(runs.rbegin(), runs.rend(), [&](const TestCasePtr& other) {
    return has_same_cluster(*other, *run);
  });
  runs.insert(similar == runs.rend() ? runs.end() : similar.base(), std::move(run));
}

// Whether a generated run applies to `dialect`. A run for Redis 8 applies to every Redis release,
// one for Valkey 9 to every Valkey release, and any other run only to its own release.
bool suits_dialect(const std::string& generated_for, const protocol::Dialect& dialect) {
  using enum protocol::Release;
  const protocol::Release release = protocol::find_dialect(generated_for)->release;
  return release == dialect.release ||
         release == (dialect.descends_from(valkey_8_0) ? valkey_9 : redis_8);
}

std::string find_recorded_dialect(const Transcript& transcript, const std::string& server) {
  if (const auto dialect = protocol::find_dialect(make_dialect_name(server))) return dialect->name;
  throw InputError(fmt::format("{}: no dialect matches server {}; add --against with one of: {}",
                               transcript.file, quote_input(server),
                               fmt::join(protocol::dialect_names(), ", ")));
}

// Returns where an error reply keeps an operator from its later steps in this walk, or "".
std::string describe_early_stop(const Walk& walk) {
  sim::World world(walk.target.system);
  for (const sim::Action action : walk.actions) world.take(action, sim::TraceLevel::none);
  for (const sim::ActorId id : walk.target.roles->operators) {
    const auto& op = dynamic_cast<const oper::Operator&>(world.actor(id));
    if (op.is_refused() && op.phase() + 1 < op.plan().size())
      return fmt::format("step {}: {}", op.plan()[op.phase()].label.value, op.format_error());
  }
  return "";
}

}  // namespace

std::vector<std::vector<std::size_t>> partition_by_cluster(std::span<const TestCasePtr> runs) {
  std::vector<std::vector<std::size_t>> groups;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    auto* const group = find_first_if(groups, [&](const std::vector<std::size_t>& each) {
      return each.size() < kMaxRunsPerStart && has_same_cluster(*runs[each.front()], *runs[i]);
    });
    std::vector<std::size_t>& members = group ? *group : groups.emplace_back();
    members.push_back(i);
  }
  return groups;
}

bool SuiteOptions::selects(const std::string& name) const {
  return only.empty() || name == only || name.starts_with(only + "/");
}

std::vector<TestCasePtr> make_probe_runs(const SuiteOptions& options,
                                         const std::string& name_suffix) {
  std::vector<TestCasePtr> runs;
  for (const replay::Probe& probe : replay::list_probes()) {
    const std::string name = fmt::format("probe/{}{}", rule_name(probe.rule), name_suffix);
    if (!options.selects(name)) continue;
    const scenario::Scenario cluster = steps::load_run_cluster(probe.scenario);
    const auto run = std::make_shared<ReplayedRun>(
        name, options.dialect, cluster, steps::parse_directed_steps(probe.events, cluster));
    run->probed_rule = probe.rule;
    insert_by_cluster(runs, run);
  }
  return runs;
}

scenario::Scenario load_directed_cluster(const std::string& yaml) {
  constexpr std::uint8_t kMaxRepeats = 8;
  scenario::Scenario cluster = steps::load_run_cluster(yaml);
  scenario::FaultSpec& crash = cluster.faults.emplace_back();
  crash.any = true;  // on any node
  crash.max_count = kMaxRepeats;
  cluster.servers.max_elections = kMaxRepeats;
  cluster.servers.max_false_suspicions = kMaxRepeats;
  cluster.servers.max_migrate_timeouts = kMaxRepeats;
  return cluster;
}

std::vector<TestCasePtr> make_directed_runs(const SuiteOptions& options) {
  std::vector<TestCasePtr> runs;
  const auto add = [&](const std::string& group, const SuiteEntry& entry, bool is_for_dialect) {
    const std::string name = group + "/" + entry.name;
    if (!options.selects(name)) return;
    const scenario::Scenario cluster = load_directed_cluster(entry.cluster);
    std::vector<scenario::Step> script = steps::parse_directed_steps(entry.events, cluster);
    if (!is_for_dialect) script = steps::make_optional(std::move(script));
    insert_by_cluster(runs, std::make_shared<ReplayedRun>(name, options.dialect, cluster, script));
  };
  for (const SuiteEntry& entry : list_directed_runs()) add("directed", entry, true);
  const protocol::Dialect dialect = *protocol::find_dialect(options.dialect);
  const Json generated = Json::parse(read_generated_runs());
  for (const Json& run : generated.at("runs")) {
    const auto text = [&](const char* key) { return run.at(key).get<std::string>(); };
    if (!suits_dialect(text("dialect"), dialect)) continue;
    add("generated", {text("name"), text("cluster"), text("events")},
        protocol::is_same_dialect(text("dialect"), options.dialect));
  }
  return runs;
}

std::vector<TestCasePtr> make_timed_runs(const SuiteOptions& options) {
  std::vector<TestCasePtr> runs;
  const auto add = [&](const std::string& group, Transcript transcript) {
    const std::string name = group + "/" + transcript.name;
    if (!options.selects(name)) return;
    insert_by_cluster(runs,
                      std::make_shared<TimedRun>(name, options.dialect, std::move(transcript)));
  };
  if (options.has_only_binaries) {
    const protocol::Dialect dialect = *protocol::find_dialect(options.dialect);
    for (Transcript& each : list_timed_runs(dialect)) add("timed", std::move(each));
  }
  // add() would skip the transcripts too, but only after they are parsed.
  if (!options.only.empty() && !options.only.starts_with("transcript")) return runs;
  for (const char* text : list_builtin_transcripts()) {
    add("transcript", parse_transcript(text, "built-in transcript"));
  }
  return runs;
}

std::vector<TestCasePtr> make_own_runs(const SuiteOptions& options, const OwnRuns& own) {
  constexpr std::size_t kScenarioWalks = 20;
  std::vector<TestCasePtr> runs;
  for (const Transcript& each : own.timed) {
    const std::string name = "own/" + each.name;
    if (options.selects(name))
      runs.push_back(std::make_shared<TimedRun>(name, options.dialect, each));
  }
  if (!own.scenario) return runs;
  std::set<std::string> stops;
  for (std::size_t i = 0; i < kScenarioWalks; ++i) {
    const std::uint64_t seed = options.seed + i;
    const std::string name = fmt::format("own/{}", seed);
    Walk walk = generate_walk(seed, options.dialect, *own.scenario);
    stops.insert(describe_early_stop(walk));
    if (options.selects(name))
      runs.push_back(std::make_shared<ReplayedRun>(name, options.dialect, std::move(walk)));
  }
  if (!stops.contains("")) {
    throw InputError("--run: no run of the scenario reaches its last step; one stops at " +
                     *stops.begin());
  }
  return runs;
}

std::vector<TestCasePtr> make_recorded_runs(const SuiteOptions& options,
                                            const std::vector<Transcript>& transcripts) {
  std::vector<TestCasePtr> runs;
  for (Transcript transcript : transcripts) {
    // The final views were recorded after convergence, so wait for it before comparing them.
    transcript.steps.push_back({{scenario::AwaitAction{.text = "converged"}}});
    transcript.steps.push_back(
        {{scenario::InspectAction{transcript.cluster.node_names()}}, transcript.final_views});
    for (const std::string& server : transcript.servers) {
      const std::string name = make_dialect_name(server) + "/" + transcript.file;
      if (!options.selects(name)) continue;
      const std::string dialect =
          options.dialect.empty() ? find_recorded_dialect(transcript, server) : options.dialect;
      runs.push_back(std::make_shared<TimedRun>(name, dialect, transcript));
    }
  }
  return runs;
}

std::vector<std::string> describe_cluster(const TestCase& run) {
  const scenario::Scenario& scenario = run.scenario();
  std::vector<std::string> lines;
  const auto anchors = scenario::anchor_slots(scenario);  // added so that each master has a slot
  for (const scenario::NodeSpec& node : scenario.nodes) {
    std::vector<std::string> slots;
    for (const auto& range : node.slots) slots.push_back(protocol::format_slot_range(range.value));
    for (const auto& [owner, slot] : anchors) {
      if (owner == node.name.value) slots.push_back(std::to_string(slot));
    }
    const std::vector<std::string> keys = node.key_names();
    const std::string owned = slots.empty() ? "no slots" : join_with_spaces(slots);
    std::vector<std::string> parts = {node.replica_of ? "replica of " + node.replica_of->value
                                                      : "master of " + owned};
    if (node.id && !run.is_timed()) parts.push_back("ID " + node.id->value);
    if (node.epoch) parts.push_back(fmt::format("config epoch {}", node.epoch->value));
    if (!keys.empty()) parts.push_back("keys " + join_with_spaces(keys));
    if (node.no_failover) parts.emplace_back("cluster-replica-no-failover");
    for (const scenario::ViewSpec& view : scenario.views) {
      if (view.node.value == node.name.value) describe_view(view, parts);
    }
    lines.push_back(fmt::format("{}: {}", node.name.value, fmt::join(parts, ", ")));
  }
  if (!scenario.servers.allow_replica_migration) {
    lines.emplace_back("cluster-allow-replica-migration no");
  }
  if (!scenario.servers.has_aof()) lines.emplace_back("appendonly no");
  if (run.is_timed()) {
    lines.push_back(fmt::format("cluster-node-timeout {}", scenario.servers.node_timeout_ms));
  }
  for (const scenario::ServerOption& option : scenario.servers.options) {
    lines.push_back(option.name.value + " " + option.value);
  }
  return lines;
}

}  // namespace slotlab::compare
