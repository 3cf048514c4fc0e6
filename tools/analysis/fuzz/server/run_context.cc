#include "tools/analysis/fuzz/server/run_context.h"

#include <fmt/format.h>

#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"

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
      monitor(servers, run_scenario),
      start_(servers.now()),
      node_timeout_(sim::milliseconds(scenario.servers.node_timeout_ms)) {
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
  }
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
    observe_reply({node, args, reply});
    on_reply(reply);
  };
  monitor.record_command(node, args);
  const bool is_setslot = args.size() > 2 && to_upper(args[0] + " " + args[1]) == "CLUSTER SETSLOT";
  if (const auto slot = is_setslot ? protocol::parse_slot(args[2]) : std::nullopt) {
    setslot_times[*slot] = cluster.now();
    std::erase_if(left_open, [&](const LeftOpenSlot& open) { return open.slot == *slot; });
  }
  loop.call(node, args, connection, kCommandTimeout, on_result);
}

void RunContext::observe_reply(const cluster::Exchange& exchange) {
  monitor.history().record_reply(exchange);
  if (const auto violation = check_redirection(cluster, exchange)) report(*violation);
}

void RunContext::observe_command(const std::string& node, const protocol::Args& args) {
  if (args.size() > 3 && to_upper(args[0] + " " + args[1]) == "CONFIG SET") {
    for (std::size_t i = 3; i < args.size(); i += 2) observe_option(to_lower(args[i - 1]), args[i]);
  }
  if (args.size() < 2 || to_upper(args[0] + " " + args[1]) != "CLUSTER RESET") return;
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
  bool applied = false;
  sim::Fault single = fault;
  for (const std::string& peer :
       affects_all_peers ? scenario.node_names() : std::vector<std::string>{fault.peer}) {
    single.peer = peer;
    if (peer != fault.actor && apply(single)) applied = true;
  }
  if (!applied) return false;
  last_fault = cluster.now();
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

}  // namespace slotlab::fuzz::server
