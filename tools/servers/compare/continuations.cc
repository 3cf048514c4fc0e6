// A difference often does no damage by itself: a missing line in nodes.conf needs a restart, and a
// wrong epoch needs a migration. So each run that shows one is continued in several ways.
#include <fmt/format.h>

#include "models/properties/names.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/key_writes.h"
#include "models/scenario/script.h"
#include "sim/parallel/batch.h"
#include "tools/cluster/monitor/server_checks.h"
#include "tools/servers/campaign/scenario_experiment.h"
#include "tools/servers/compare/damage_runs.h"

namespace slotlab::compare {
namespace {

constexpr std::size_t kContinuedRunsPerChange = 3, kBasicContinuations = 3;
// The run before a continuation does not vary. If a timer of one binary is a little longer, it must
// get to fire, or else that binary would lose the same race every time.
constexpr sim::Duration kTimeToCatchUp = sim::milliseconds(200);

struct Continuation {
  std::string name;
  std::vector<scenario::Step> steps = {};
};

// Returns what can follow a difference on `node`. Only the first kBasicContinuations can if it is
// in no state that running nodes act on.
std::vector<Continuation> list_continuations(const scenario::Scenario& cluster,
                                             const scenario::NodeSpec& node) {
  const std::string& name = node.name.value;
  const std::string master = node.replica_of ? node.replica_of->value : name;
  const sim::Duration failover{4 * sim::milliseconds(cluster.servers.node_timeout_ms).us};
  const auto make_fault = [](sim::Fault fault, std::optional<sim::Duration> duration) {
    return std::vector<scenario::Step>{{scenario::FaultAction{std::move(fault), duration}}};
  };
  std::vector<Continuation> all = {
      {"wait"},
      {"restart", make_fault({.actor = name}, sim::milliseconds(100))},
      {"power-loss", make_fault({.actor = name, .power_loss = true}, sim::milliseconds(100))},
      {"crash", make_fault({.actor = master}, std::nullopt)},
      {"partition", make_fault({.kind = sim::FaultKind::partition, .actor = master}, failover)}};
  // After step 4, only the epochs decide who owns the slot.
  const auto add_migration = [&](const char* direction, const auto& from, const auto& to) {
    if (from.replica_of || to.replica_of || &from == &to || from.keys.empty() ||
        contains(all, direction, &Continuation::name))
      return;
    const protocol::Slot slot = from.keys.front().slot.value;
    all.push_back(
        {direction,
         {{scenario::MigrateAction{{slot, slot}, to.name.value, false, /*last_step=*/4}}}});
  };
  for (const scenario::NodeSpec& other : cluster.nodes) {
    add_migration("import", other, *cluster.node(master));
    add_migration("export", *cluster.node(master), other);
  }
  return all;
}

// The judge does not see the run before the difference, so it must not miss the keys that a command
// of that run may have changed.
scenario::Scenario make_continued_cluster(const TestCase& run) {
  scenario::Scenario cluster = run.scenario();
  if (cluster.dialects.empty()) cluster.dialects = {{protocol::kDefaultDialect}};  // a transcript
  if (!run.is_timed()) cluster.servers.node_timeout_ms = kShortNodeTimeoutMs;
  for (const protocol::Args& command : run.list_commands()) {
    const scenario::PlannedWrite write = scenario::classify_write(command);
    if (!write.may_write()) continue;
    const auto is_written = [&](const Sourced<std::string>& key) {
      return write.kind == scenario::PlannedWrite::any_key || write.keys.contains(key.value);
    };
    for (scenario::NodeSpec& node : cluster.nodes) {
      for (scenario::KeysInSlot& keys : node.keys) std::erase_if(keys.names, is_written);
    }
  }
  cluster.operators.clear();
  cluster.clients = {};
  cluster.faults.clear();
  cluster.checks.clear();
  cluster.expects.clear();
  return cluster;
}

void end_faults(cluster::ProcessCluster& servers) {
  const auto recover = [&](sim::FaultKind kind, const std::string& node, const std::string& peer) {
    try {
      servers.inject({.kind = kind, .actor = node, .peer = peer, .recovery = true});
    } catch (const scenario::ImpossibleStep&) {  // There was no such fault.
    }
  };
  for (const cluster::Endpoint& node : std::vector(servers.endpoints())) {
    recover(sim::FaultKind::crash, node.name, "");
    recover(sim::FaultKind::pause, node.name, "");
    for (const cluster::Endpoint& peer : std::vector(servers.endpoints())) {
      if (peer.name <= node.name) continue;
      recover(sim::FaultKind::partition, node.name, peer.name);
      recover(sim::FaultKind::delay, node.name, peer.name);
    }
  }
}

class ContinuedRun final : public run::ComparedExperiment {
 public:
  ContinuedRun(Plan given, TestCasePtr run, std::size_t last_event, Continuation continuation)
      : ComparedExperiment(std::move(given)), run_(std::move(run)), last_event_(last_event) {
    for (scenario::Step& step : continuation.steps) {
      step.is_optional = true;
      step.after = kTimeToCatchUp;
    }
    // In a node timeout, all nodes reconnect and hear from each other.
    continuation.steps.push_back({.after = sim::milliseconds(scenario_.servers.node_timeout_ms)});
    scenario_.script =
        std::make_shared<const scenario::Script>(scenario::Script{std::move(continuation.steps)});
    scenario::add_default_script_checks(scenario_);
  }

  run::Observation run(const cluster::ServerBinaries& binaries, std::uint64_t seed,
                       std::any& servers) const override {
    if (!servers.has_value()) servers = std::make_shared<ClusterCache>();
    const auto [record, outcome] =
        execute(binaries, seed, *std::any_cast<std::shared_ptr<ClusterCache>>(servers));
    if (!outcome)
      return {.unchecked = "the run cannot be continued: " + record.end.value_or(RunEnd()).value};
    // The binaries start in different states. If one has moved a key and the other has not, a crash
    // loses more on one side, although neither has done anything wrong.
    run::Observation seen = run::observe_run(scenario_, *outcome);
    const auto is_permanent = [](const run::RunViolation& each) {
      return each.severity == sim::Severity::permanent;
    };
    if (!outcome->is_unstable && std::ranges::none_of(outcome->violations, is_permanent))
      std::swap(seen.damage, seen.excused);
    return seen;
  }

  run::DamageExample make_example(const cluster::ServerBinaries& damaged,
                                  const cluster::ServerBinaries& other, std::uint64_t seed,
                                  const run::DamageKind&) const override {
    ClusterCache cache;
    const auto [record, outcome] = execute(damaged, seed, cache);
    const std::optional<run::RunOutcome> control = execute(other, seed, cache).second;
    run::DamageExample example{
        .finding = run::describe_run(outcome.value_or(run::RunOutcome()), seed),
        .other_end = run::describe_run(control.value_or(run::RunOutcome()), seed).headline,
        .steps = describe_cluster(*run_),
        .run = run_->name};
    if (example.finding.mechanism.empty()) example.finding.story.clear();
    append_range(example.steps, map_to_vector(record.events, &RecordedEvent::text));
    example.steps.emplace_back("all faults end, and the servers' own timers run");
    for (const scenario::Step& step : scenario_.script->steps)
      example.steps.push_back(scenario::format_script_step(step));
    return example;
  }

 private:
  std::pair<Record, std::optional<run::RunOutcome>> execute(const cluster::ServerBinaries& binaries,
                                                            std::uint64_t seed,
                                                            ClusterCache& cache) const {
    std::optional<run::RunOutcome> outcome;
    const auto go_on = [&](cluster::ProcessCluster& servers) {
      if (servers.failures().empty()) end_faults(servers);
      const scenario::CompiledScenario compiled = run::compile_for_servers(scenario_);
      outcome = run::continue_run(scenario_, compiled, servers, sim::World(compiled.system), seed);
    };
    const RunOptions options{.seed = seed / run::kSeedsPerGroup + 1,
                             .pairing = Pairing::two_binaries,
                             .last_event = last_event_,
                             .on_end = go_on};
    const Record record = run_->execute(binaries.at(""), options, cache);
    if (record.end && record.end->field.kind == FieldKind::crash) {
      outcome.emplace().violations = {{cluster::describe_server_failure(
          {.node = record.end->node, .summary = record.end->value})}};
    }
    return {record, outcome};
  }

  const TestCasePtr run_;
  const std::size_t last_event_;
  scenario::Scenario scenario_ = make_continued_cluster(*run_);
};

// Returns the last event that both sides can execute, even if it crashes one, or nullopt if one of
// them cannot start the run. The commands after a reply that differs no longer count: they go on
// regardless, as no operator would.
std::optional<std::size_t> find_last_event(const TestCase& run, const SideRunner& runner,
                                           ClusterCache& cache) {
  const auto [old_record, new_record] = runner.execute(run, runner.options().seed, SIZE_MAX, cache);
  std::size_t last = SIZE_MAX;
  for (const Record* record : {&old_record, &new_record}) {
    const bool is_impossible = record->end && record->end->field.kind != FieldKind::crash;
    if (is_impossible && record->events.empty()) return std::nullopt;
    last = std::min(last, record->events.size() - is_impossible);
  }
  for (const Mismatch& each : compare_records(old_record, new_record).mismatches) {
    if (each.field.kind == FieldKind::reply) last = std::min(last, each.event);
  }
  return last;
}

}  // namespace

std::vector<run::ExperimentPtr> make_continuations(const std::deque<ChangeGroup>& groups,
                                                   const SideRunner& runner) {
  std::vector<run::ExperimentPtr> experiments;
  const auto add_run = [&](const ChangeGroup& group, const Occurrence& occurrence, bool is_first,
                           ClusterCache& cache) {
    const auto& [run, mismatch] = occurrence;
    const std::optional<std::size_t> last = find_last_event(*run, runner, cache);
    if (!last) return;  // No cluster exists that could be damaged.
    const auto add = [&](std::size_t event, const Continuation& continuation) {
      const std::string name = fmt::format("{}/{}/{}", run->name, event, continuation.name);
      const auto has_name = [&](const run::ExperimentPtr& each) { return each->plan.name == name; };
      if (std::ranges::any_of(experiments, has_name)) return;
      experiments.push_back(std::make_shared<ContinuedRun>(
          run::ComparedExperiment::Plan{
              name, run::kContinuations + "/" + group.primaries().front().mismatch.name(),
              runner.options().seed, /*runs=*/1, /*start=*/run->name},
          run, event, continuation));
    };
    const scenario::Scenario cluster = make_continued_cluster(*run);
    const scenario::NodeSpec* const node = cluster.node(mismatch.node);
    std::vector<Continuation> all = list_continuations(cluster, node ? *node : cluster.nodes[0]);
    if (!is_first || !mismatch.affects_state()) all.resize(kBasicContinuations);
    for (const Continuation& each : all) add(std::min(mismatch.event, *last), each);
    for (const Continuation& each : std::span(all).first(kBasicContinuations)) add(*last, each);
  };
  sim::run_pinned([&] {
    ClusterCache cache;
    for (const ChangeGroup& group : groups) {
      std::set<std::string> runs;
      for (const Occurrence& each : group.primaries()) {
        if (each.run->scenario().script) continue;  // make_own_experiments() has the whole script.
        if (runs.size() < kContinuedRunsPerChange && runs.insert(each.run->name).second)
          add_run(group, each, /*is_first=*/runs.size() == 1, cache);
      }
    }
  });
  return experiments;
}

}  // namespace slotlab::compare
