#include "tests/properties/cluster_case.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "models/protocol/dialect.h"

namespace slotlab::generators {
namespace {

// Uniform at any RapidCheck size. Shrinks towards `low`.
rc::Gen<std::size_t> generate_number(std::size_t low, std::size_t high) {
  return rc::gen::resize(rc::kNominalSize, rc::gen::inRange(low, high + 1));
}

// Shrinks towards false.
rc::Gen<bool> generate_flag(std::size_t one_in) {
  return rc::gen::map(generate_number(1, one_in), [=](std::size_t n) { return n == one_in; });
}

// Shrinks by removing and by shrinking elements. Few lists are empty.
template <class T>
rc::Gen<std::vector<T>> generate_list(std::size_t max_size, rc::Gen<T> element) {
  const auto lists = rc::gen::container<std::vector<T>>(std::move(element));
  return rc::gen::map(rc::gen::resize(4, lists), [=](std::vector<T> list) {
    list.resize(std::min(list.size(), max_size));
    return list;
  });
}

// Shrinks towards the first.
rc::Gen<std::size_t> generate_one_of(std::vector<std::size_t> values) {
  return rc::gen::map(generate_number(0, values.size() - 1),
                      [=](std::size_t i) { return values[i]; });
}

rc::Gen<FaultTiming> generate_timing() {
  using rc::gen::set;
  // A failover begins 15 to 23 s after the fault, and takes about a second.
  const auto wait = generate_one_of({0, 0, 100, 5'000, 16'000, 18'000, 21'000, 30'000});
  return rc::gen::build<FaultTiming>(set(&FaultTiming::after_step, generate_number(0, kLastStep)),
                                     set(&FaultTiming::steps_during, generate_number(0, kLastStep)),
                                     set(&FaultTiming::first_wait_ms, wait),
                                     set(&FaultTiming::last_wait_ms, wait),
                                     set(&FaultTiming::follows_delay, generate_flag(2)));
}

// Returns the position of node `i` among the first `count` nodes, from 1.
std::size_t rank_node(const std::array<std::size_t, ClusterCase::kMaxNodes>& order, std::size_t i,
                      std::size_t count) {
  std::size_t rank = 1;
  for (std::size_t j = 0; j < count; ++j) {
    if (std::pair(order.at(j), j) < std::pair(order.at(i), i)) ++rank;
  }
  return rank;
}

char name_master(std::size_t i) { return static_cast<char>('A' + i); }

std::string format_slots(const ClusterCase& cluster, std::size_t master) {
  // Properties ignore anchor slots, so there is always another one.
  std::string slots = master == 0 && cluster.migrations.empty() ? "1, " : "";
  std::vector<std::string> keys;
  for (std::size_t i = 0; i < cluster.migrations.size(); ++i) {
    if (cluster.source(cluster.migrations[i]) != master) continue;
    slots += fmt::format("{}, ", kFirstMovedSlot + i);
    if (cluster.migrations[i].has_key) keys.push_back(fmt::format("{}: 1", kFirstMovedSlot + i));
  }
  return fmt::format("slots: [{}anchor]", slots) +
         (keys.empty() ? "" : fmt::format(", keys: {{{}}}", fmt::join(keys, ", ")));
}

std::string format_operators(const ClusterCase& cluster) {
  std::string text = cluster.migrations.empty() ? "" : "operators:\n";
  for (std::size_t i = 0; i < cluster.migrations.size(); ++i) {
    text += fmt::format("  op{}:\n    fair: true\n    steps:\n", i);
    std::size_t label = 100 * i;
    const char to = name_master(cluster.destination(cluster.migrations[i]));
    for (const OperatorStep& step : list_steps(cluster, i)) {
      const std::string action = step.command.empty()
                                     ? fmt::format("migrate-keys: {}, from: {}, to: {}",
                                                   kFirstMovedSlot + i, step.receiver, to)
                                     : fmt::format("to: {}, send: {}", step.receiver, step.command);
      text += fmt::format("      - {{step: {}, {}}}\n", ++label, action);
    }
  }
  return text;
}

// Returns an empty string if the fault has no target.
std::string format_fault(const ClusterCase& cluster, const FaultCase& fault) {
  const std::string node = name_node(cluster, fault.node);
  switch (fault.kind) {
    case FaultCase::Kind::crash:
      return "crash: " + node;
    case FaultCase::Kind::permanent_crash:
      return "crash: " + node + ", restart: never";
    case FaultCase::Kind::power_loss:
      return "crash: " + node + ", power-loss: true";
    case FaultCase::Kind::pause:
      return "pause: " + node;
    case FaultCase::Kind::partition:
      return fmt::format("partition: [{}, {}]", node, name_node(cluster, fault.node + 1));
    case FaultCase::Kind::abort:
      return cluster.migrations.empty() ? "" : "abort: op0";
    case FaultCase::Kind::drop_reply:
      return cluster.migrations.empty() ? "" : "drop-reply: op0";
  }
  return "";
}

std::string format_faults(const ClusterCase& cluster) {
  std::map<std::string, int> counts;
  for (const FaultCase& fault : cluster.faults) ++counts[format_fault(cluster, fault)];
  counts.erase("");
  std::string text = counts.empty() ? "" : "faults:\n";
  for (const auto& [rule, count] : counts)
    text += fmt::format("  - {{{}, max: {}}}\n", rule, count);
  // Keeps the search exhaustive.
  if (cluster.replicas.empty()) text += "servers: {failure-detection: false}\n";
  return text;
}

}  // namespace

std::string name_node(const ClusterCase& cluster, std::size_t index) {
  const std::size_t i = index % cluster.nodes();
  return i < cluster.masters ? std::string(1, name_master(i))
                             : fmt::format("R{}", i - cluster.masters + 1);
}

std::string format_dialect(const ClusterCase& cluster) {
  return protocol::version_names().at(cluster.dialect) + cluster.rule_switches;
}

std::string format_nodes(const ClusterCase& cluster) {
  const std::size_t masters = cluster.masters;
  const auto format_id = [&](std::size_t i) {
    return fmt::format("{:f<40x}", rank_node(cluster.id_order, i, ClusterCase::kMaxNodes));
  };
  std::multimap<std::size_t, std::string> lines;
  for (std::size_t i = 0; i < masters; ++i) {
    const bool shares_epoch = cluster.shared_epoch && *cluster.shared_epoch % masters == i;
    const std::size_t epoch =
        rank_node(cluster.epoch_order, (i + (shares_epoch ? 1 : 0)) % masters, masters);
    lines.emplace(cluster.line_order[i],
                  fmt::format("  {}: {{id: {}, epoch: {}, {}}}\n", name_master(i), format_id(i),
                              epoch, format_slots(cluster, i)));
  }
  for (std::size_t i = 0; i < cluster.replicas.size(); ++i) {
    lines.emplace(cluster.line_order[masters + i],
                  fmt::format("  R{}: {{id: {}, replica-of: {}}}\n", i + 1, format_id(masters + i),
                              name_master(cluster.replicas[i] % cluster.masters)));
  }
  std::string text = "cluster:\n";
  for (const auto& [key, line] : lines) text += line;
  return text;
}

std::vector<OperatorStep> list_steps(const ClusterCase& cluster, std::size_t migration) {
  const MigrationCase& plan = cluster.migrations.at(migration);
  const std::string dialect = protocol::version_names().at(cluster.dialect);
  const std::size_t slot = kFirstMovedSlot + migration;
  const std::string from = name_node(cluster, cluster.source(plan));
  const std::string to = name_node(cluster, cluster.destination(plan));
  if (plan.is_atomic && dialect == "valkey-9")
    return {{1, from, fmt::format("CLUSTER MIGRATESLOTS SLOTSRANGE {0} {0} NODE {1}", slot, to)}};
  if (plan.is_atomic && dialect == "redis-8")
    return {{1, to, fmt::format("CLUSTER MIGRATION IMPORT {0} {0}", slot)}};
  const auto set_slot = [&](const char* action, const std::string& peer) {
    return fmt::format("CLUSTER SETSLOT {} {} {}", slot, action, peer);
  };
  std::vector<OperatorStep> steps;
  if (!plan.skips_importing) steps.push_back({1, to, set_slot("IMPORTING", from)});
  steps.push_back({2, from, set_slot("MIGRATING", to)});
  if (plan.has_key && !plan.skips_importing) steps.push_back({3, from, ""});
  steps.push_back({4, plan.assigns_source_first ? from : to, set_slot("NODE", to)});
  steps.push_back({5, plan.assigns_source_first ? to : from, set_slot("NODE", to)});
  for (std::size_t i = 0; plan.notifies_others && i < cluster.masters; ++i) {
    const std::string master = name_node(cluster, i);
    if (master != from && master != to) steps.push_back({6, master, set_slot("NODE", to)});
  }
  return steps;
}

rc::Gen<ClusterCase> generate_cluster_case(const CaseLimits& limits) {
  using rc::gen::set;
  const auto index = generate_number(0, ClusterCase::kMaxNodes - 1);
  const auto order = rc::gen::container<std::array<std::size_t, ClusterCase::kMaxNodes>>(index);
  const auto migration = rc::gen::build<MigrationCase>(
      set(&MigrationCase::source, index), set(&MigrationCase::destination, index),
      set(&MigrationCase::is_atomic, generate_flag(2)),
      set(&MigrationCase::skips_importing, generate_flag(6)),
      set(&MigrationCase::assigns_source_first, generate_flag(3)),
      set(&MigrationCase::notifies_others, generate_flag(2)),
      set(&MigrationCase::has_key, generate_flag(4)));
  const auto kind = rc::gen::cast<FaultCase::Kind>(
      generate_number(0, static_cast<std::size_t>(FaultCase::Kind::drop_reply)));
  const auto fault =
      rc::gen::build<FaultCase>(set(&FaultCase::kind, kind), set(&FaultCase::node, index),
                                set(&FaultCase::timing, generate_timing()));
  const auto shared_epoch = rc::gen::apply(
      [](bool shares, std::size_t master) { return shares ? std::optional(master) : std::nullopt; },
      generate_flag(4), index);
  return rc::gen::build<ClusterCase>(
      set(&ClusterCase::migrations, generate_list(limits.migrations, migration)),
      set(&ClusterCase::faults, generate_list(limits.faults, fault)),
      set(&ClusterCase::replicas, generate_list(limits.replicas, index)),
      set(&ClusterCase::masters, generate_number(2, limits.masters)),
      set(&ClusterCase::dialect, generate_number(0, protocol::version_names().size() - 1)),
      set(&ClusterCase::shared_epoch, shared_epoch), set(&ClusterCase::epoch_order, order),
      set(&ClusterCase::id_order, order), set(&ClusterCase::line_order, order),
      set(&ClusterCase::seed, generate_number(0, 9999)),
      set(&ClusterCase::pace_ms, generate_one_of({0, 1, 100, 1000})));
}

rc::Gen<ClusterCase> generate_failover_case(const CaseLimits& limits) {
  const auto has_node_fault = [](const ClusterCase& cluster) {
    return !cluster.replicas.empty() && !cluster.faults.empty() &&
           cluster.faults[0].kind <= FaultCase::Kind::pause;
  };
  return rc::gen::map(rc::gen::suchThat(generate_cluster_case(limits), has_node_fault),
                      [](ClusterCase cluster) {
                        cluster.masters = std::max<std::size_t>(cluster.masters, 3);
                        cluster.faults[0].node = cluster.replicas[0] % cluster.masters;
                        return cluster;
                      });
}

std::string format_scenario(const ClusterCase& cluster) {
  return fmt::format("title: Generated case\ndialect: {}\n{}{}{}", format_dialect(cluster),
                     format_nodes(cluster), format_operators(cluster), format_faults(cluster));
}

std::ostream& operator<<(std::ostream& out, const ClusterCase& cluster) {
  out << format_scenario(cluster)
      << fmt::format("# For the scheduler: seed {}, {} ms per step\n", cluster.seed,
                     cluster.pace_ms);
  for (const FaultCase& fault : cluster.faults) {
    const FaultTiming& timing = fault.timing;
    out << fmt::format("#   {{{}}} after step {}{}, for {} ms, {} steps and {} ms\n",
                       format_fault(cluster, fault), timing.after_step,
                       timing.follows_delay ? " and a delay" : "", timing.first_wait_ms,
                       timing.steps_during, timing.last_wait_ms);
  }
  return out;
}

}  // namespace slotlab::generators
