// The structured bindings name every member of a scenario, so a new member does not compile until
// it is accounted for here. A member needs no feature if every backend honours it, or if it only
// bounds or times a search ('max', 'max-delays', 'network', 'failure-detection').
#include "models/scenario/requests.h"

#include <map>
#include <set>

#include "models/scenario/fault_syntax.h"
#include "models/scenario/node_versions.h"
#include "models/scenario/server_options.h"
#include "sim/base/ranges.h"

namespace slotlab::scenario {
namespace {

// Each feature that a scenario needs, with the name of what needs it.
using FeatureRequests = std::multimap<Feature, std::string>;

std::string name_option(const std::string& name) { return "option " + name; }

void add_requests(const std::vector<ServerOption>& options, FeatureRequests& out) {
  for (const auto& each : options)
    out.emplace(Feature::server_options, name_option(each.name.value));
}

void add_requests(const NodeSpec& node, FeatureRequests& out) {
  [[maybe_unused]] const auto& [name, id, replica_of, epoch, slots, anchor, keys, key_ranges,
                                omitted_slots, no_failover, joined, ip, hostname, dialect, upgrade,
                                port, real_address, binary, options] = node;
  add_requests(options, out);
  const bool needs_binary = dialect.value.empty() && !binary.value.empty();
  if (needs_binary) out.emplace(Feature::binaries, "binary " + binary.value);
}

void add_requests(const FaultSpec& fault, FeatureRequests& out) {
  [[maybe_unused]] const auto& [kind, any, actors, first_side_size, symmetric, recovers, power_loss,
                                max_count, window, max_delay, binary, groups] = fault;
  if (!groups.empty()) out.emplace(Feature::fault_groups, format_fault_name(fault));
  if (power_loss) out.emplace(Feature::power_loss, format_fault_name(fault));
  if (!binary.value.empty()) out.emplace(Feature::binaries, "binary " + binary.value);
}

void add_requests(const ServerSpec& servers, bool has_callers, FeatureRequests& out) {
  [[maybe_unused]] const auto& [require_full_coverage, allow_replica_migration, persistence,
                                reads_when_down, partial_resync, replica_validity_factor, password,
                                prefer_hostnames, node_timeout_ms, blacklist_ttl_ms,
                                failure_detection, max_elections, max_false_suspicions,
                                max_migrate_timeouts, write_pause_timeout_ms,
                                replication_timeout_ms, options] = servers;
  add_requests(options, out);
  if (!partial_resync) out.emplace(Feature::full_sync, "partial-resync: false");
  if (!has_callers) return;  // the next two affect only those who connect
  if (!password.empty()) out.emplace(Feature::client_access, "password");
  if (prefer_hostnames) out.emplace(Feature::client_access, "prefer-hostnames");
}

// build() rejects a script, and search() reports the steps that the model lacks.
FeatureRequests list_requests(const Scenario& scenario) {
  [[maybe_unused]] const auto& [file, title, description, dialects, rules, current_epoch, nodes,
                                views, operators, clients, script, faults, network, servers, timing,
                                max_delays, checks, expects, expected_outcome, skipped_checks,
                                dump] = scenario;
  FeatureRequests out;
  for (const NodeSpec& node : nodes) add_requests(node, out);
  for (const FaultSpec& fault : faults) add_requests(fault, out);
  const bool has_callers = !operators.empty() || !clients.sessions.empty() || script;
  add_requests(servers, has_callers, out);
  if (!clients.sessions.empty()) out.emplace(Feature::clients, "clients");
  return out;
}

}  // namespace

std::vector<std::string> list_unhonoured(const Scenario& scenario,
                                         std::span<const Feature> honoured,
                                         std::span<const sim::FaultKind> faults) {
  std::set<std::string> names;
  for (const auto& [feature, name] : list_requests(scenario)) {
    if (!contains(honoured, feature)) names.insert(name);
  }
  for (const FaultSpec& fault : scenario.faults) {
    if (!contains(faults, fault.kind)) names.insert(format_fault_name(fault));
  }
  return {names.begin(), names.end()};
}

std::vector<std::string> list_unmodelled(const Scenario& scenario) {
  const Feature honoured[] = {Feature::clients, Feature::power_loss, Feature::fault_groups,
                              Feature::full_sync};
  const auto kinds = map_to_vector(scenario.faults, &FaultSpec::kind);
  auto names = list_unhonoured(scenario, honoured, filter_to_vector(kinds, sim::is_modelled));
  for (const FaultSpec& fault : scenario.faults) {
    // Of the model's writes, only an atomic import does not look at the memory limit.
    if (fault.kind == sim::FaultKind::out_of_memory && starts_atomic_migration(scenario))
      append_if_absent(names, format_fault_name(fault) + " in the atomic migration");
  }
  const auto has_own_delay = [](const NodeSpec& node) {
    return contains(node.options, Sourced<std::string>{kSyncDelayOption}, &ServerOption::name);
  };
  if (std::ranges::none_of(scenario.nodes, has_own_delay))
    std::erase(names, name_option(kSyncDelayOption));
  return names;
}

}  // namespace slotlab::scenario
