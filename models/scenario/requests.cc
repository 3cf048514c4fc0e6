// The structured bindings name every member of a scenario, so a new member does not compile until
// it is accounted for here. A member needs no feature if every backend honours it, or if it only
// bounds or times a search ('max', 'max-delays', 'network', 'failure-detection').
#include "models/scenario/requests.h"

#include <algorithm>
#include <set>

#include "models/scenario/fault_syntax.h"

namespace slotlab::scenario {
namespace {

class RequestFilter {
 public:
  RequestFilter(std::span<const Feature> honoured, std::span<const sim::FaultKind> faults)
      : honoured_(honoured), faults_(faults) {}

  // build() rejects a script, and search() reports the steps that the model lacks.
  void visit(const Scenario& scenario) {
    [[maybe_unused]] const auto& [file, title, description, dialects, rules, current_epoch, nodes,
                                  views, operators, clients, script, faults, network, servers,
                                  max_delays, checks, expects, skipped_checks] = scenario;
    for (const NodeSpec& node : nodes) visit(node);
    for (const FaultSpec& fault : faults) visit(fault);
    has_callers_ = !operators.empty() || !clients.sessions.empty() || script;
    visit(servers);
    if (!clients.sessions.empty()) request(Feature::clients, "clients");
  }

  std::vector<std::string> unhonoured() const { return {unhonoured_.begin(), unhonoured_.end()}; }

 private:
  void visit(const NodeSpec& node) {
    [[maybe_unused]] const auto& [name, id, replica_of, epoch, slots, anchor, keys, no_failover,
                                  joined, ip, hostname, dialect, upgrade, anchor_slot, port, binary,
                                  options] = node;
    visit(options);
    if (dialect.value.empty()) visit_binary(binary.value);
  }

  void visit(const FaultSpec& fault) {
    [[maybe_unused]] const auto& [kind, any, actors, first_side_size, symmetric, recovers,
                                  power_loss, max_count, window, max_delay, restart_binary] = fault;
    if (std::ranges::count(faults_, kind) == 0) unhonoured_.insert(format_fault_name(fault));
    if (power_loss) request(Feature::power_loss, format_fault_name(fault));
    visit_binary(restart_binary.value);
  }

  void visit(const ServerSpec& servers) {
    [[maybe_unused]] const auto& [require_full_coverage, allow_replica_migration, persist_keys,
                                  reads_when_down, partial_resync, replica_validity_factor,
                                  password, prefer_hostnames, node_timeout_ms, blacklist_ttl_ms,
                                  failure_detection, max_elections, max_false_suspicions,
                                  max_migrate_timeouts, write_pause_timeout_ms,
                                  replication_timeout_ms, options] = servers;
    visit(options);
    if (!partial_resync) request(Feature::full_sync, "partial-resync: false");
    if (!has_callers_) return;  // the next two affect only those who connect
    if (!password.empty()) request(Feature::client_access, "password");
    if (prefer_hostnames) request(Feature::client_access, "prefer-hostnames");
  }

  void visit(const std::vector<ServerOption>& options) {
    for (const ServerOption& option : options) {
      request(Feature::server_options, "option " + option.name.value);
    }
  }

  void visit_binary(const std::string& name) {
    if (!name.empty()) request(Feature::binaries, "binary " + name);
  }

  void request(Feature feature, std::string text) {
    if (std::ranges::count(honoured_, feature) == 0) unhonoured_.insert(std::move(text));
  }

  std::span<const Feature> honoured_;
  std::span<const sim::FaultKind> faults_;
  bool has_callers_ = false;
  std::set<std::string> unhonoured_;
};

}  // namespace

std::vector<std::string> list_unhonoured(const Scenario& scenario,
                                         std::span<const Feature> honoured,
                                         std::span<const sim::FaultKind> faults) {
  RequestFilter filter(honoured, faults);
  filter.visit(scenario);
  return filter.unhonoured();
}

std::vector<std::string> list_unmodelled(const Scenario& scenario) {
  const Feature honoured[] = {Feature::clients, Feature::power_loss, Feature::full_sync};
  std::vector<sim::FaultKind> faults;
  for (const FaultSyntax& syntax : fault_syntax_table()) {
    if (sim::is_modelled(syntax.kind)) faults.push_back(syntax.kind);
  }
  return list_unhonoured(scenario, honoured, faults);
}

}  // namespace slotlab::scenario
