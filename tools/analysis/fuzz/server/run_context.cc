#include "tools/analysis/fuzz/server/run_context.h"

#include <fmt/format.h>

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/node_names.h"
#include "models/scenario/fault_syntax.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "tools/analysis/fuzz/server/run_violation.h"

namespace slotlab::fuzz::server {
namespace {

constexpr sim::Duration kCommandTimeout = sim::seconds(70);  // longer than MIGRATE's own timeout
constexpr std::size_t kMaxSummaryBytes = 120;

bool is_network_fault(const sim::Fault& fault) {
  return scenario::fault_syntax(fault.kind).targets_pairs();
}

// Returns true if `fault` is the recovery from `active`, or a crash that ends a pause.
bool ends_fault(const sim::Fault& fault, const sim::Fault& active) {
  const bool is_same = fault.actor == active.actor && fault.peer == active.peer;
  const bool is_reverse = fault.actor == active.peer && fault.peer == active.actor;
  if (fault.kind == sim::FaultKind::crash) return is_same && cluster::is_process_fault(active.kind);
  return fault.recovery && fault.kind == active.kind && (is_same || (is_reverse && !fault.one_way));
}

std::string describe_injection(const sim::Fault& fault) {
  std::string text = fmt::format("{} {}", scenario::fault_keyword(fault), fault.actor);
  if (is_network_fault(fault)) {
    text += (fault.one_way ? " -> " : " <-> ") + (fault.peer.empty() ? "all nodes" : fault.peer);
  }
  if (fault.recovery) return fault.binary.empty() ? text : text + " with binary " + fault.binary;
  if (scenario::fault_syntax(fault.kind).has_delay()) text += " by " + sim::to_text(fault.delay);
  return fault.power_loss ? text + " (power loss)" : text;
}

// Sets the cause if a slot has no owner because the script has shut that node down.
void blame_shut_down_owner(RunContext& context, RunViolation& violation) {
  if (violation.row() != properties::kSlotHasOwner || !violation.slots) return;
  for (const Timeline::Node& node : context.timeline.nodes()) {
    const bool is_owner = cause::is_claimed(node.view, violation.slots->first);
    if (!is_owner || !context.monitor.history().is_shut_down(node.name)) continue;
    violation.cause = {"The script shuts down " + node.name + ", which still has slots.",
                       "An owner is shut down"};
    return;
  }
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
      monitor(servers, run_scenario, properties::kServerFuzz, run_scenario.checks),
      timeline(servers, run_scenario, monitor.history().keys()),
      direct_writes(servers, run_scenario, monitor.values(), monitor.history()),
      start_(servers.now()),
      node_timeout_(sim::milliseconds(scenario.servers.node_timeout_ms)) {
  binding.nodes = compiled.roles->directory;
  const bool has_cluster = std::ranges::any_of(scenario.nodes, &scenario::NodeSpec::joined);
  for (const scenario::NodeSpec& node : scenario.nodes) {
    const std::string& name = node.name.value;
    binding.nodes.identities[index(binding.nodes.by_name(name))].id = cluster.initial_id(name);
    if (has_cluster && !node.joined) loop.foreign_nodes.insert(name);
    for (const auto& option : node.options) observe_option(option.name.value, option.value);
  }
  for (const auto& option : scenario.servers.options) {
    observe_option(option.name.value, option.value);
  }
}

void RunContext::observe_option(const std::string& name, const std::string& value) {
  if (name != "cluster-node-timeout") return;
  const std::uint32_t ms = read_number<std::uint32_t>(value).value_or(0);
  node_timeout_ = std::max(node_timeout_, sim::milliseconds(ms));
}

sim::Random RunContext::make_random(std::string_view purpose) const {
  return sim::Random(request.seed).stream(purpose);
}

bool RunContext::must_stop() const {
  return !cluster.failures().empty() || (request.horizon && elapsed() > *request.horizon);
}

void RunContext::advance(sim::Duration time, const std::function<bool()>& until) {
  loop.run(time, [&] {
    observe();
    return must_stop() || (until && until());
  });
}

void RunContext::observe() {
  timeline.update();
  while (recorded_changes_ < timeline.changes().size()) {
    const Change& change = timeline.changes()[recorded_changes_++];
    if (change.kind == Change::Kind::restart) update_id(change.node);  // its ID may be new
    if (change.kind == Change::Kind::gain || change.kind == Change::Kind::promotion) {
      observe_terminating_nodes();  // one of them may have gained slots, and so keys to lose
    }
    const std::string text = request.records ? describe_change(change) : "";
    if (!text.empty()) record({sim::EventKind::step, change.node}, summarize(text));
    // A node has accepted a peer from another cluster, although no command requested that.
    if (change.kind == Change::Kind::merge && change.reason != Change::Reason::command) {
      report({{.property = properties::kNoAccidentalMerge, .nodes = {change.node, change.peer}}});
    }
  }
}

void RunContext::explain_violations() {
  observe();
  for (RunViolation& violation : outcome.violations) {
    if (!violation.key.empty()) timeline.record_other_databases(violation.key);  // a possible cause
    violation.cause = find_server_cause(timeline, violation);
    if (violation.cause.text.empty()) blame_shut_down_owner(*this, violation);
    violation.cause.text = printable(binding.replace_ids_with_names(violation.cause.text));
    if (!request.records || violation.kind != RunViolation::Kind::lost_element) continue;
    if (const auto write = timeline.find_write(violation.key, violation.values[0])) {
      record({sim::EventKind::step, "workload"},
             fmt::format("{} lacks write {}, which {} acknowledged at {}", violation.key,
                         violation.values[0], write->node, sim::to_text(write->time)));
    }
  }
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
  // Any command may write. To see whether this one does, on_result compares the node's keys with
  // their state now: their digests, or on a node outside the tested cluster only their number.
  const DirectWrites::KeysBefore before = direct_writes.record_request(node, args);
  const bool may_write = scenario::may_write_keys(args[0]);
  const std::int64_t count_before =
      may_write && loop.foreign_nodes.contains(node) ? count_keys(node) : 0;
  const bool is_shutdown = equals_ignore_case(args[0], "SHUTDOWN") && is_up(node);
  const auto on_result = [=, this](const std::optional<protocol::Reply>& reply) {
    if (request.records) {
      const std::string text = reply ? summarize(protocol::to_text(*reply)) : "no reply";
      record({sim::EventKind::reply, caller, node, {text}},
             fmt::format("{} <- {}: {}", caller, node, text));
    }
    const bool is_refused = reply && reply->is_error();  // without a reply, it may have executed
    if (!is_refused) observe_command(node, args);
    if (is_shutdown && !reply) monitor.history().record_shutdown(node);  // success has no reply
    timeline.record_reply(node, args, is_refused);
    if (equals_ignore_case(args[0], "MIGRATE")) observe_terminating_nodes();  // keys have moved
    observe_reply({node, args, reply});
    if (may_write && is_member(node)) {
      for (const auto& key : direct_writes.record_reply({node, args, reply}, connection, before)) {
        monitor.history().record_key(node, key);
        timeline.record_write(node, key, /*element=*/"");
      }
    } else if (may_write) {
      direct_writes.end_request(before);
      observe_foreign_write(node, count_before, reply.has_value());
    }
    on_reply(reply);
  };
  monitor.record_command(node, args);
  timeline.record_request(node, args);
  const bool is_setslot = is_call_of(args, "CLUSTER SETSLOT", 1);
  if (const auto slot = is_setslot ? protocol::parse_slot(args[2]) : std::nullopt) {
    setslot_times[*slot] = cluster.now();
    std::erase_if(left_open, [&](const LeftOpenSlot& open) { return open.slot == *slot; });
  }
  loop.call(node, args, connection, kCommandTimeout, on_result);
}

// On a foreign node, it only matters whether a write has left keys; see note_merged_keys().
void RunContext::observe_foreign_write(const std::string& node, std::int64_t count_before,
                                       bool has_reply) {
  const std::int64_t count_after = count_keys(node);
  if (count_after > count_before) foreign_writers_.insert(node);
  if (has_reply && count_after == 0) foreign_writers_.erase(node);
}

std::int64_t RunContext::count_keys(const std::string& node) {
  const auto reply = cluster.query(node, {"DBSIZE"});
  return reply ? reply->number : 0;
}

void RunContext::note_merged_keys() {
  for (const std::string& node : foreign_writers_) {
    if (!outcome.violations.empty() || !is_member(node)) continue;
    outcome.unchecked.insert(
        fmt::format("no-lost-writes: the keys that {} stored before it joined the cluster", node));
    outcome.covered.erase(make_check_goal(properties::kNoLostWrites));
  }
}

bool RunContext::is_member(const std::string& node) {
  if (!loop.foreign_nodes.contains(node)) return true;
  return cluster::is_member(node, monitor.select_members(monitor.take_snapshot()));
}

void RunContext::observe_reply(const cluster::Exchange& exchange) {
  if (const auto violation = monitor.record_reply(exchange)) report({*violation});
  const auto write = cluster::parse_element_write(exchange.args);  // set only for a workload
  if (write && exchange.succeeded()) {
    timeline.record_write(exchange.node, exchange.args[1], write->element);
  }
}

void RunContext::observe_command(const std::string& node, const protocol::Args& args) {
  if (is_call_of(args, "CONFIG SET", 2)) {
    for (std::size_t i = 3; i < args.size(); i += 2) observe_option(to_lower(args[i - 1]), args[i]);
  }
  if (is_call_of(args, "CLUSTER RESET")) update_id(node);
  // The monitor expects two nodes to join only if a script has sent the MEET. In a scenario without
  // a script, the handshake is allowed to time out.
  if (scenario.script && is_call_of(args, "CLUSTER MEET", 2)) {
    const std::string peer = cluster.find_name(args[2] + ":" + args[3]);
    if (!peer.empty()) monitor.record_link({node, peer});
  }
}

// If the node has a new ID, binds its name to that, and keeps the previous ID as "NAME.old".
void RunContext::update_id(const std::string& node) {
  const auto id = cluster.query(node, {"CLUSTER", "MYID"});
  if (!id || id->is_error() || id->text.empty()) return;
  std::vector<protocol::Identity>& identities = binding.nodes.identities;
  protocol::Identity old = binding.find_node(node);
  if (old.id == id->text) return;
  identities[index(binding.nodes.by_name(node))].id = id->text;
  old.name = cluster::name_old_identity(node);
  std::erase_if(identities, [&](const auto& each) { return each.name == old.name; });
  identities.push_back(std::move(old));
}

// Reports a SHUTDOWN of each terminating server, so that the monitor records which keys it may
// lose. This is repeated until the server exits, because it can still receive keys after SIGTERM.
void RunContext::observe_terminating_nodes() {
  for (const std::string& node : terminating_) monitor.record_command(node, {"SHUTDOWN"});
}

bool RunContext::terminate(const std::string& node) {
  if (is_down(node) || !terminating_.insert(node).second) return false;
  observe_terminating_nodes();
  cluster.terminate(node);
  last_fault = cluster.now();
  record({.kind = sim::EventKind::control, .args = {"terminate", node}}, "terminate " + node);
  return true;
}

void RunContext::record_exit(const std::string& node) {
  const sim::Fault crash{.kind = sim::FaultKind::crash, .actor = node};
  observe_terminating_nodes();
  terminating_.erase(node);
  std::erase_if(active_faults_, [&](const sim::Fault& each) { return ends_fault(crash, each); });
  active_faults_.push_back(crash);
  last_fault = cluster.now();
  record({sim::EventKind::step, node}, node + " exits");
  on_fault();
}

bool RunContext::move_node(const std::string& node, const std::string& former_holder) {
  try {
    cluster.move_node(node, former_holder);
  } catch (const cluster::FaultError&) {
    return false;
  }
  for (const cluster::Endpoint& endpoint : cluster.endpoints()) {
    auto& identity = binding.nodes.identities[index(binding.nodes.by_name(endpoint.name))];
    identity.ip = endpoint.ip;
    identity.port = endpoint.port;
  }
  record({.kind = sim::EventKind::control, .args = {"address", node, former_holder}},
         node + (former_holder.empty() ? " gets a new address"
                                       : " gets the first address of " + former_holder));
  return true;
}

void RunContext::delete_files(const std::string& node, scenario::DeletedFiles files) {
  using enum scenario::DeletedFiles;
  monitor.history().record_deletion(node);
  if (files != data) {  // without nodes.conf, the node restarts with a new ID and no peers
    monitor.record_new_identity(node);
    loop.foreign_nodes.insert(node);
  }
  for (const std::string& path : cluster.simulation().list_files(cluster.host(node))) {
    const scenario::DeletedFiles kind = path == "nodes.conf" ? nodes_conf : data;
    if (files == all || files == kind) cluster.simulation().remove_file(cluster.host(node), path);
  }
  const std::string name = scenario::kDeletedFilesNames[static_cast<std::size_t>(files)];
  record({.kind = sim::EventKind::control, .args = {"delete", node, name}},
         fmt::format("delete {} of {}", files == all ? "all files" : name, node));
}

bool RunContext::apply(const sim::Fault& fault) {
  // Operators are not hosts of the simulation. Their partitions exist only in active_faults_.
  const bool is_peer_operator = !fault.peer.empty() && !is_node(fault.peer);
  const bool involves_operator = !is_node(fault.actor) || is_peer_operator;
  if (involves_operator && fault.kind != sim::FaultKind::partition) return false;
  try {
    if (!involves_operator) cluster.inject(fault);
  } catch (const cluster::FaultError&) {
    return false;
  }
  std::erase_if(active_faults_, [&](const sim::Fault& each) { return ends_fault(fault, each); });
  const bool persists = !fault.recovery && scenario::fault_syntax(fault.kind).has_recovery();
  if (persists) active_faults_.push_back(fault);
  return true;
}

bool RunContext::inject(const sim::Fault& fault) {
  std::vector<std::string> peers = {fault.peer};
  if (is_network_fault(fault) && fault.peer.empty()) peers = scenario.node_names();
  bool applied = false;
  sim::Fault single = fault;
  for (const std::string& peer : peers) {
    single.peer = peer;
    if (peer != fault.actor && apply(single)) applied = true;
  }
  if (!applied) return false;
  last_fault = cluster.now();
  record({.kind = sim::EventKind::control,
          .args = {scenario::fault_keyword(fault), fault.actor, fault.peer}},
         describe_injection(fault));
  if (fault.power_loss && !fault.recovery)
    timeline.record_file_change(fault.actor, /*is_power_loss=*/true);
  on_fault();
  return true;
}

void RunContext::recover(sim::Fault fault) {
  if (!scenario::fault_syntax(fault.kind).has_recovery()) return;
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
    if (cluster.status(node) >= sim::Status::down) continue;  // down or permanently_down
    targets.push_back({node, cluster.simulation().debugger_command(cluster.host(node))});
  }
  request.breakpoint->on_stop(printable(label), targets);
}

void RunContext::report(RunViolation violation) {
  if (std::ranges::count(scenario.skipped_checks, violation.property) > 0) return;
  const auto is_alike = [&](const RunViolation& other) { return other.is_like(violation); };
  if (std::ranges::any_of(outcome.violations, is_alike)) return;
  violation.rename_nodes([&](const std::string& id) { return binding.replace_ids_with_names(id); });
  outcome.violations.push_back(std::move(violation));
}

std::string RunContext::summarize(const std::string& text) const {
  std::string line = binding.replace_ids_with_names(text);
  for (const auto form : {protocol::AddressForm::client, protocol::AddressForm::arguments}) {
    line = protocol::replace_addresses(std::move(line), cluster.endpoints(), form);
  }
  replace_all(line, "\r", "");
  replace_all(line, "\n", " ");
  if (line.size() > kMaxSummaryBytes) line = line.substr(0, kMaxSummaryBytes) + "...";
  return printable(line);
}

}  // namespace slotlab::fuzz::server
