#include "tools/analysis/fuzz/server/run_context.h"

#include <fmt/format.h>

#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "tools/analysis/fuzz/server/server_checks.h"

namespace slotlab::fuzz::server {
namespace {

constexpr sim::Duration kCommandTimeout = sim::seconds(70);  // exceeds that of MIGRATE
constexpr std::size_t kMaxSummaryBytes = 120;

bool is_network_fault(const sim::Fault& fault) {
  return fault.kind != sim::FaultKind::crash && fault.kind != sim::FaultKind::pause;
}

// Returns true if `fault` is the recovery from `active`, or a crash that ends a pause.
bool ends_fault(const sim::Fault& fault, const sim::Fault& active) {
  const bool is_same = fault.actor == active.actor && fault.peer == active.peer;
  const bool is_reverse = fault.actor == active.peer && fault.peer == active.actor;
  if (fault.kind == sim::FaultKind::crash) return is_same;
  return fault.recovery && fault.kind == active.kind && (is_same || (is_reverse && !fault.one_way));
}

bool is_forced_failover(const protocol::Args& args) {
  return args.size() > 2 && equals_ignore_case(args[0], "CLUSTER") &&
         equals_ignore_case(args[1], "FAILOVER");
}

std::optional<std::set<std::string>> query_all_keys(cluster::ProcessCluster& cluster,
                                                    const std::string& node) {
  const auto reply = cluster.query(node, {"KEYS", "*"});
  if (!reply || reply->is_error()) return std::nullopt;
  std::set<std::string> keys;
  for (const protocol::Reply& key : reply->items) keys.insert(key.text);
  return keys;
}

std::string describe_injection(const sim::Fault& fault) {
  std::string text = fmt::format("{} {}", scenario::script_fault_key(fault), fault.actor);
  if (is_network_fault(fault)) {
    text += (fault.one_way ? " -> " : " <-> ") + (fault.peer.empty() ? "all nodes" : fault.peer);
  }
  if (fault.recovery) return fault.binary.empty() ? text : text + " with binary " + fault.binary;
  if (fault.kind == sim::FaultKind::delay) text += " by " + sim::to_text(fault.delay);
  return fault.power_loss ? text + " (power loss)" : text;
}

}  // namespace

RunContext::RunContext(const scenario::Scenario& run_scenario,
                       const scenario::CompiledScenario& model, cluster::ProcessCluster& servers,
                       const RunRequest& run_request)
    : scenario(run_scenario),
      compiled(model),
      cluster(servers),
      request(run_request),
      loop(servers),
      start_(servers.now()),
      node_timeout_(sim::milliseconds(scenario.servers.node_timeout_ms)),
      syncs_every_write_(scenario.servers.persist_keys) {
  binding.nodes = compiled.roles->directory;
  for (const auto& option : scenario.servers.options) {
    observe_option(option.name.value, option.value);
  }
  for (const auto& node : scenario.nodes) {
    for (const auto& option : node.options) observe_option(option.name.value, option.value);
  }
}

void RunContext::observe_option(const std::string& name, const std::string& value) {
  if (name == "cluster-node-timeout") {
    const std::uint32_t ms = read_number<std::uint32_t>(value).value_or(0);
    node_timeout_ = std::max(node_timeout_, sim::milliseconds(ms));
  } else if ((name == "appendonly" && !equals_ignore_case(value, "yes")) ||
             (name == "appendfsync" && !equals_ignore_case(value, "always"))) {
    syncs_every_write_ = false;
  }
}

// After a disruption, equal offsets prove nothing: the master may already have been replaced.
void RunContext::mark_replicated_writes() {
  if (was_disrupted || !syncs_every_write_ || workloads.empty()) return;
  const properties::ClusterSnapshot snapshot = cluster.snapshot();
  for (const properties::NodeSnapshot& node : snapshot.nodes) {
    if (!node.view || (node.view->myself().replica && node.in_sync != true)) return;
  }
  for (cluster::Workload& workload : workloads) workload.mark_replicated();
}

void RunContext::record_crash(Crash crash) {
  if (!crash.keys && is_node(crash.node)) crash.view = cluster.snapshot_node(crash.node).view;
  crashes.push_back(std::move(crash));
}

sim::Random RunContext::make_random(std::string_view purpose) const {
  return sim::Random(request.seed).stream(purpose);
}

bool RunContext::must_stop() const {
  return !cluster.failures().empty() || (request.horizon && elapsed() > *request.horizon);
}

void RunContext::advance(sim::Duration time, const std::function<bool()>& until) {
  loop.run(time, [&] { return must_stop() || (until && until()); });
}

void RunContext::call(const std::string& caller, const std::string& node,
                      const protocol::Args& args, std::uint32_t connection,
                      cluster::ReplyHandler on_reply) {
  if (request.records) {
    protocol::Args shown = args;
    std::ranges::replace(shown, std::string(), std::string("\"\""));
    record({sim::EventKind::command, caller, node, args},
           fmt::format("{} -> {}: {}", caller, node, summarize(join_with_spaces(shown))));
  }
  const auto on_result = [=, this](const std::optional<protocol::Reply>& reply) {
    if (request.records) {
      const std::string text = reply ? summarize(protocol::to_text(*reply)) : "no reply";
      record({sim::EventKind::reply, caller, node, {text}},
             fmt::format("{} <- {}: {}", caller, node, text));
    }
    if (!reply || !reply->is_error()) observe_command(node, args);
    if (const auto violation = check_redirection(cluster, {node, args, reply})) report(*violation);
    on_reply(reply);
  };
  if (is_forced_failover(args)) mark_replicated_writes();
  loop.call(node, args, connection, kCommandTimeout, on_result);
}

void RunContext::observe_command(const std::string& node, const protocol::Args& args) {
  if (equals_ignore_case(args[0], "SHUTDOWN")) {
    was_disrupted = true;
    record_crash({node});
  }
  if (args.size() > 3 && to_upper(args[0] + " " + args[1]) == "CONFIG SET") {
    for (std::size_t i = 3; i < args.size(); i += 2) observe_option(to_lower(args[i - 1]), args[i]);
  }
  if (args.size() < 2 || !equals_ignore_case(args[0], "CLUSTER")) return;
  const std::string subcommand = to_upper(args[1]);
  if (subcommand == "FORGET") has_forgotten_node = true;
  if (is_forced_failover(args)) was_disrupted = true;
  if (subcommand != "RESET") return;
  const auto id = cluster.query(node, {"CLUSTER", "MYID"});
  if (!id || id->is_error() || id->text.empty()) return;
  binding.nodes.identities[index(binding.nodes.by_name(node))].id = id->text;
}

bool RunContext::apply(const sim::Fault& fault) {
  // Operators are not hosts of the simulation. Their partitions exist only in active_faults_.
  const bool involves_operator =
      !is_node(fault.actor) || !(fault.peer.empty() || is_node(fault.peer));
  if (involves_operator && fault.kind != sim::FaultKind::partition) return false;
  try {
    if (!involves_operator) cluster.inject(fault);
  } catch (const cluster::FaultError&) {
    return false;
  }
  std::erase_if(active_faults_, [&](const sim::Fault& each) { return ends_fault(fault, each); });
  if (!fault.recovery && fault.kind != sim::FaultKind::reset) active_faults_.push_back(fault);
  return true;
}

bool RunContext::inject(const sim::Fault& fault) {
  const bool affects_all_peers = is_network_fault(fault) && fault.peer.empty();
  mark_replicated_writes();
  const bool is_crash = fault.kind == sim::FaultKind::crash && !fault.recovery;
  Crash crash{fault.actor};
  if (is_crash && is_node(fault.actor)) crash.keys = query_all_keys(cluster, fault.actor);
  bool applied = false;
  sim::Fault single = fault;
  for (const std::string& peer :
       affects_all_peers ? scenario.node_names() : std::vector<std::string>{fault.peer}) {
    single.peer = peer;
    if (peer != fault.actor && apply(single)) applied = true;
  }
  if (!applied) return false;
  was_disrupted = true;
  if (is_crash) record_crash(std::move(crash));
  record({.kind = sim::EventKind::control,
          .args = {scenario::script_fault_key(fault), fault.actor, fault.peer}},
         describe_injection(fault));
  on_fault();
  return true;
}

void RunContext::recover(sim::Fault fault) {
  if (fault.kind == sim::FaultKind::reset) return;
  fault.recovery = true;
  inject(fault);
}

bool RunContext::is_partitioned(const std::string& a, const std::string& b) const {
  return std::ranges::any_of(active_faults_, [&](const sim::Fault& fault) {
    return fault.kind == sim::FaultKind::partition &&
           std::minmax(fault.actor, fault.peer) == std::minmax(a, b);
  });
}

void RunContext::record(sim::EventId id, const std::string& label) {
  if (!request.records) return;
  outcome.events.push_back({cluster.now(), std::move(id), printable(label)});
  if (!request.breakpoint || request.breakpoint->event != outcome.events.size()) return;
  std::vector<replay::DebugTarget> targets;
  for (const std::string& node : scenario.node_names()) {
    if (cluster.status(node) >= sim::Status::down) continue;
    targets.push_back({node, cluster.simulation().debugger_command(cluster.host(node))});
  }
  request.breakpoint->on_stop(printable(label), targets);
}

bool RunContext::is_skipped(const std::string& check) const {
  return std::ranges::count(scenario::skipped_checks(scenario), check) > 0;
}

void RunContext::report(Violation violation) {
  if (is_skipped(violation.check)) return;
  const auto is_alike = [&](const Violation& other) { return other.is_like(violation); };
  if (std::ranges::any_of(outcome.violations, is_alike)) return;
  violation.explanation = printable(binding.replace_ids_with_names(violation.explanation));
  violation.detail = printable(violation.detail);
  outcome.violations.push_back(std::move(violation));
}

std::string RunContext::summarize(const std::string& text) const {
  std::string line = binding.replace_ids_with_names(text);
  for (const cluster::Endpoint& node : cluster.endpoints()) {
    replace_all(line, node.address(), node.name);
    replace_all(line, fmt::format("{} {}", node.ip, node.port), node.name);
  }
  replace_all(line, "\r", "");
  replace_all(line, "\n", " ");
  return printable(line.size() > kMaxSummaryBytes ? line.substr(0, kMaxSummaryBytes) + "..."
                                                  : line);
}

std::string query_replication_id(cluster::ProcessCluster& cluster, const std::string& node) {
  const auto info = cluster.query(node, {"INFO"});
  if (!info) return "";
  const auto find_line = [&](std::string_view prefix) {
    for (const std::string_view line : split_whitespace(info->text)) {
      if (line.starts_with(prefix)) return std::string(line);
    }
    return std::string();
  };
  // A master also changes master_replid when it creates its backlog (syncCommand).
  const bool is_unpromoted_master =
      !find_line("role:master").empty() && !find_line("second_repl_offset:-1").empty();
  return find_line(is_unpromoted_master ? "run_id:" : "master_replid:");
}

}  // namespace slotlab::fuzz::server
