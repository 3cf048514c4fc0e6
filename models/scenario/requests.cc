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
#include "sim/base/text.h"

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

// Returns the field of INFO or CLUSTER INFO that a condition names, if the model has no value for
// it. Such a text would satisfy any `lacks`. A condition may name only a part of a field.
std::optional<std::string> find_missing_info_field(const oper::Condition& condition) {
  constexpr std::string_view kFields =
      "master_failover_state master_repl_offset master_link_down_since_seconds master_host "
      "master_port master_link_status master_last_io_seconds_ago master_sync_in_progress "
      "slave_repl_offset slave_priority slave_read_only connected_slaves maxmemory_policy "
      "rdb_bgsave_in_progress rdb_last_bgsave_status aof_enabled aof_rewrite_in_progress "
      "aof_last_write_status redis_version valkey_version server_name redis_mode server_mode "
      "tcp_port cluster_enabled cluster_state cluster_slots_assigned cluster_slots_ok "
      "cluster_slots_pfail cluster_slots_fail cluster_known_nodes cluster_size "
      "cluster_current_epoch cluster_my_epoch wait_bgsave";
  const std::string name = condition.text.substr(0, condition.text.find(':'));
  const bool is_field =
      name.find('_') != name.npos &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == name.npos;
  return is_field && kFields.find(name) == kFields.npos ? std::optional(name) : std::nullopt;
}

std::vector<std::string> list_missing_info_fields(const Scenario& scenario) {
  std::vector<std::string> names;
  const auto add = [&](const oper::PlanStep* step, const oper::Condition& condition) {
    const auto is_info = [](const auto& arg) { return equals_ignore_case(arg.text, "INFO"); };
    if (!step || !step->send ||
        std::ranges::none_of(step->send->args | std::views::take(2), is_info))
      return;
    if (const auto name = find_missing_info_field(condition))
      append_if_absent(names, "test of " + *name);
  };
  for (const OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps) {
      if (step.until) add(&step, *step.until);
      for (const oper::Condition& condition : step.expect) add(&step, condition);
      if (step.only_if)
        add(find_by(op.steps, &oper::PlanStep::label, step.only_if->step), step.only_if->condition);
    }
  }
  return names;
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
  append_range(names, list_missing_info_fields(scenario));
  const auto has_own_delay = [](const NodeSpec& node) {
    return contains(node.options, Sourced<std::string>{kSyncDelayOption}, &ServerOption::name);
  };
  if (std::ranges::none_of(scenario.nodes, has_own_delay))
    std::erase(names, name_option(kSyncDelayOption));
  return names;
}

}  // namespace slotlab::scenario
