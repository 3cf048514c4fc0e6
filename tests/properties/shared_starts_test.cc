// Compares levels that share the starts of their runs with a whole level in each initial order.
#include "tools/check/search/shared_starts.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <set>

#include "models/properties/view.h"
#include "tests/properties/cluster_case.h"
#include "tools/check/search/order_search.h"

namespace slotlab::generators {
namespace shared_starts_test {

constexpr std::uint64_t kMaxWork = 1'000'000;

CheckTarget generate_open_target(const std::string& checks) {
  ClusterCase cluster = *rc::gen::oneOf(generate_cluster_case({.replicas = 1, .faults = 1}),
                                        generate_failover_case({.replicas = 2, .migrations = 1}));
  cluster.shared_epoch.reset();
  const CheckTarget stated = parse_target("generated", format_scenario(cluster) + checks, {}, {});
  scenario::Scenario open = *stated.scenario;
  for (scenario::NodeSpec& node : open.nodes) {
    node.id.reset();
    node.epoch.reset();
  }
  return make_target(open);
}

// Returns a level that is small enough, and all its orders.
std::pair<std::uint32_t, SearchRecord> search_small_level(const CheckTarget& target) {
  for (const std::uint32_t delays : {1u, 0u}) {
    SearchRecord record = run_search_job(target, {.delays = delays, .max_work = kMaxWork}, {}, {});
    if (record.is_complete) return {delays, std::move(record)};
  }
  RC_DISCARD("level 0 is too large");
}

// Each initial epoch is replaced by the index of its master, which is the same in all orders.
std::string encode_state(const CheckTarget& target, const InitialOrder& order,
                         const sim::SystemView& view) {
  sim::Encoder out;
  sim::encode(out, view.environment());
  for (std::uint8_t i = 0; i < view.system().actor_count(); ++i)
    sim::encode(out, view.actor(sim::ActorId{i}).phase());
  for (const sim::ActorId id : target.roles->nodes) {
    const node::NodeState& state = properties::node_state(view, id);
    node::DurableState config = state.config;
    for (auto& [peer, record] : config.nodes) {
      const auto master = find_index(order.epochs, record.config_epoch);
      if (master && record.config_epoch != 0) record.config_epoch = 1000 + *master;
    }
    sim::encode(out, std::tie(config, state.keys, state.memory.election));
  }
  return out.str();
}

RC_GTEST_PROP(SharedStarts, ReachTheStatesOfEachOrder, ()) {
  const CheckTarget target = generate_open_target("");
  const auto [delays, record] = search_small_level(target);
  const BoundedSearch request{{.min_delays = delays, .max_delays = delays},
                              std::vector<std::size_t>{0},
                              /*requires_coverage=*/false,
                              /*ignores_ends=*/true};
  SharedStarts starts(target, record.orders);
  std::set<std::string> known;
  std::uint64_t shared_states = 0, whole_states = 0;
  for (const InitialOrder& order : record.orders.list) {
    CheckTarget ordered = make_ordered_target(target, order);
    std::set<std::string> seen;
    const auto observe = [&](const sim::SystemView& view) {
      seen.insert(encode_state(ordered, order, view));
      return true;
    };
    set_properties({{"observed", sim::Modality::always, observe, {}}}, ordered);
    shared_states += starts.search_level(ordered, order, request).search.states;
    const std::set<std::string> shared = std::exchange(seen, {});
    whole_states += search(ordered, request).search.states;
    known.insert(shared.begin(), shared.end());
    RC_ASSERT(std::ranges::includes(known, seen));
    RC_ASSERT(std::ranges::includes(seen, shared));
  }
  RC_CLASSIFY(delays == 1, "level 1");
  RC_CLASSIFY(record.orders.list.size() > record.orders.epoch_orders, "IDs are compared");
  RC_CLASSIFY(3 * shared_states < 2 * whole_states, "a third is shared");
}

RC_GTEST_PROP(SharedStarts, FindTheWorstRunOfAllOrders, ()) {
  const CheckTarget target = generate_open_target(*rc::gen::element<std::string>("", R"(check:
  always: [slot-has-owner, failover-possible, no-key-loss]
  eventually-always: [views-agree]
expect: {slot-has-owner: holds, failover-possible: holds, no-key-loss: holds, views-agree: holds}
)"));
  const auto [delays, record] = search_small_level(target);
  std::vector<std::optional<sim::Severity>> worst(target.properties.size());
  std::optional<sim::Severity> worst_of_all;
  for (const InitialOrder& order : record.orders.list) {
    const SearchFindings whole = search(make_ordered_target(target, order),
                                        BoundedSearch{.options = {.min_delays = delays,
                                                                  .max_delays = delays,
                                                                  .shrinks_counterexamples = false},
                                                      .requires_coverage = false});
    for (std::size_t p = 0; p < worst.size(); ++p) {
      worst[p] = std::max(worst[p], whole.search.properties[p].severity);
      worst_of_all = std::max(worst_of_all, worst[p]);
    }
    for (const sim::EndRun& each : whole.ends)
      worst_of_all = std::max(worst_of_all, std::optional(each.end.severity));
  }
  const auto is_permanent = [](auto severity) { return severity == sim::Severity::permanent; };
  RC_ASSERT(is_permanent(record.find_worst_severity()) == is_permanent(worst_of_all));
  for (std::size_t p = 0; !target.judges_ends && p < worst.size(); ++p) {
    const std::vector<FoundRun>& runs = record.properties[p].runs;
    RC_ASSERT((runs.empty() ? std::nullopt : runs.back().result.severity) == worst[p]);
  }
  RC_CLASSIFY(is_permanent(worst_of_all), "permanent");
}

}  // namespace shared_starts_test
}  // namespace slotlab::generators
