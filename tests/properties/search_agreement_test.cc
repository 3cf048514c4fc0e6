// Compares `check` with the unreduced search and with random walks on generated clusters with
// replicas and automatic failover. See docs/internals/conformance.md.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "sim/bounded/task_runner.h"
#include "sim/drive/replay.h"
#include "sim/shrink.h"
#include "tests/properties/cluster_case.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/question/check.h"
#include "tools/check/search/engines.h"
#include "tools/check/target/initial_orders.h"
#include "tools/cluster/judge/model_run.h"

namespace slotlab::generators {
namespace search_agreement_test {

constexpr const char* kAllPropertyKinds = R"(check:
  always: [slot-has-owner, one-owner, no-key-loss]
  eventually-always: [views-agree]
  leads-to: [{unowned: slot-has-owner}]
  sometimes: [promoted]
expect: {slot-has-owner: holds, one-owner: holds, no-key-loss: holds, views-agree: holds,
         unowned leads to slot-has-owner: holds, promoted: reached}
)";

rc::Gen<ClusterCase> generate_with_replica(const CaseLimits& limits) {
  return rc::gen::suchThat(generate_cluster_case(limits),
                           [](const ClusterCase& cluster) { return !cluster.replicas.empty(); });
}

// Writes the run as a trace, and replays that text on the scenario that it embeds.
void assert_trace_replays(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  const sim::Trace trace = sim::parse_trace(
      sim::format_trace(make_trace(target, "replay", make_timeline(target.system, run))), "trace");
  const CheckTarget loaded = load_trace_target(trace, SearchKind::full);
  sim::World world(loaded.system);
  RC_ASSERT(!sim::replay(world, trace.events));
  if (loaded.properties[property].modality == sim::Modality::sometimes) {
    RC_ASSERT(loaded.properties[property].holds(world));
    return;
  }
  const sim::Run resolved = resolve_trace_actions(*loaded.space, trace, "trace");
  RC_ASSERT(sim::extract_counterexample(*loaded.space, resolved, property).has_value());
}

sim::ExploreResult search_by_walks(const CheckTarget& target) {
  sim::BoundedModel model = make_bounded_model(target);
  model.make_classifier = nullptr;
  const sim::BoundedOptions options{.max_level_work = 0,
                                    .max_total_work = UINT64_MAX,
                                    .max_walks = 30,
                                    .settles_every_walk = true,
                                    .seed = 2,
                                    .shrinks_counterexamples = false};
  return sim::search_bounded(model, options).search;
}

bool is_conclusive(const sim::PropertyResult& property) {
  return property.verdict == sim::Verdict::holds || property.verdict == sim::Verdict::violated;
}

// The levels merge two runs if the cache gives them the same history. So that must be the one of a
// run of which every event is observed.
RC_GTEST_PROP(Searches, CacheTheHistoryOfEachRunExactly, ()) {
  ClusterCase cluster = *generate_failover_case({.migrations = 1});
  for (MigrationCase& migration : cluster.migrations) migration.has_key = true;
  const std::string servers = *rc::gen::arbitrary<bool>() ? "servers: {persist-keys: false}\n" : "";
  const CheckTarget target = parse_target("generated", format_scenario(cluster) + servers, {}, {});
  const sim::BoundedModel model = make_bounded_model(target);
  sim::TaskWorker worker(model);
  worker.scheduler.set_free_interruptions(true);
  const sim::SystemTables& tables = worker.scheduler.stepper().tables();
  sim::Random random(*rc::gen::arbitrary<std::uint64_t>());
  std::map<sim::Fingerprint, std::string> facts_by_history;
  for (int run = 0; run < 40; ++run) {
    sim::ScheduledState state = worker.scheduler.initial();
    slotlab::cluster::ModelRun observed(*target.roles, sim::StateView(tables, state.components));
    std::vector<sim::Choice> choices;
    std::vector<sim::Action> path;
    while (path.size() < 300) {
      worker.scheduler.list_choices(state, /*max_delays=*/1, choices);
      if (choices.empty()) break;
      const std::vector<sim::Id> before = state.components;
      const auto index =
          static_cast<std::size_t>(random.below(8) ? 0 : random.below(choices.size()));
      worker.scheduler.take(state, choices[index], path);
      state.history = worker.history.advance(state.history, before, state.components);
      observed.observe(sim::StateView(tables, before), sim::StateView(tables, state.components));
      sim::Encoder facts;
      observed.encode(facts);
      RC_ASSERT(facts_by_history.try_emplace(state.history, facts.str()).first->second ==
                facts.str());
    }
  }
}

RC_GTEST_PROP(Searches, AgreeOnClustersWithReplicas, ()) {
  // The exhaustive searches finish only on the smallest clusters.
  const ClusterCase cluster = *rc::gen::weightedOneOf<ClusterCase>(
      {{2, generate_with_replica({.masters = 2, .replicas = 1, .migrations = 1, .faults = 1})},
       {1, generate_with_replica({.replicas = 2})},
       {1, generate_failover_case({.replicas = 2, .migrations = 1})}});
  CheckTarget target =
      parse_target("generated", format_scenario(cluster) + kAllPropertyKinds, {}, {});
  // Stating the default epochs and IDs leaves only the order that the other searches use.
  std::vector<scenario::NodeSpec>& nodes = target.scenario->nodes;
  const auto epochs = scenario::list_initial_epochs(nodes);
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    nodes[i].id = {.value = target.roles->directory.identities[i].id, .at = nodes[i].name.at};
    if (!nodes[i].replica_of && !nodes[i].epoch)
      nodes[i].epoch = {.value = epochs[i], .at = nodes[i].name.at};
  }
  SearchOptions options;
  options.max_states = 5000;
  const CheckResult answer = search_target(target, options, {}, /*is_unreduced=*/true);
  sim::ExploreResult checked = answer.coverage.search;
  checked.properties = answer.verdicts();
  const sim::ExploreResult unreduced =
      sim::explore(*target.full_space(), {.max_states = checked.complete ? 50'000u : 5000u});
  const sim::ExploreResult walked = search_by_walks(target);
  int comparisons = 0;
  for (std::size_t p = 0; p < target.properties.size(); ++p) {
    RC_LOG() << target.properties[p].name << "\n";
    std::optional<sim::Verdict> verdict;
    for (const sim::ExploreResult* result : {&std::as_const(checked), &unreduced, &walked}) {
      const sim::PropertyResult& property = result->properties[p];
      if (property.run) assert_trace_replays(target, p, *property.run);
      if (!is_conclusive(property)) continue;
      RC_ASSERT(property.verdict == verdict.value_or(property.verdict));
      comparisons += verdict.has_value();
      verdict = property.verdict;
    }
  }
  RC_PRE(comparisons > 0);  // Undecided searches do not agree.
  RC_CLASSIFY(checked.complete, "check is exhaustive");
  RC_CLASSIFY(unreduced.complete, "the unreduced search is complete");
  RC_CLASSIFY(checked.properties[0].run.has_value(), "a slot has no owner");
  RC_CLASSIFY(checked.properties.back().run.has_value(), "a replica is promoted");
}

}  // namespace search_agreement_test
}  // namespace slotlab::generators
