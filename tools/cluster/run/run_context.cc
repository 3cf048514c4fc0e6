#include "tools/cluster/run/run_context.h"

#include <fmt/format.h>

#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/script.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::run {
namespace {

using properties::kNoLostWrites;

// Like read_on_serving_nodes(), from the state of model nodes, which cannot be queried.
std::vector<cluster::Exchange> predict_reads(cluster::Cluster& cluster, const std::string& key) {
  const protocol::Slot slot = protocol::key_slot(key);
  const auto has_slot = [&](const auto& open) {
    return contains(open, slot, &protocol::OpenSlot::slot);
  };
  std::vector<cluster::Exchange> of_owners, of_importers;
  bool has_migrated = false;
  for (const cluster::Endpoint& node : cluster.endpoints()) {
    if (cluster.status(node.name) != sim::Status::up) continue;
    const std::optional<cluster::StoredKeys> stored = cluster.read_stored_keys(node.name, {key});
    if (!stored || (stored->front() && !stored->front()->value)) continue;
    const std::optional<properties::LocalView> view = cluster.snapshot_node(node.name).view;
    if (!view || !view->state_ok || !view->myself().master) continue;
    const std::optional<cluster::StoredKey>& found = stored->front();
    const cluster::Exchange read{
        node.name,
        {"GET", key},
        found ? protocol::Reply::bulk(*found->value) : protocol::Reply::nil()};
    if (!view->claims(slot)) {
      if (has_slot(view->myself().importing)) of_importers.push_back(read);
    } else if (!found && has_slot(view->myself().migrating)) {
      has_migrated = true;
    } else {
      of_owners.push_back(read);
    }
  }
  if (has_migrated) append_range(of_owners, of_importers);
  return of_owners;
}

// Returns the replies to GET of the nodes that would serve the key to a client: the owners of its
// slot, and the importing node if an owner replies ASK. Takes no virtual time.
std::vector<cluster::Exchange> read_on_serving_nodes(cluster::Cluster& cluster,
                                                     const std::string& key) {
  const protocol::Args get = {"GET", key};
  const bool has_migrated = std::ranges::any_of(cluster.endpoints(), [&](const auto& node) {
    const cluster::Exchange read{node.name, get, cluster.query(node.name, get)};
    return read.redirection() && read.redirection()->is_ask;
  });
  std::vector<cluster::Exchange> reads;
  bool has_reply = false;
  for (const cluster::Endpoint& node : cluster.endpoints()) {
    if (has_migrated) cluster.query(node.name, {"ASKING"});
    const cluster::Exchange read{node.name, get, cluster.query(node.name, get)};
    has_reply |= read.reply.has_value();
    if (read.succeeded()) reads.push_back(read);
  }
  return has_reply ? reads : predict_reads(cluster, key);
}

constexpr std::size_t kMaxSummaryBytes = 120;
constexpr std::uint32_t kMaxProgramConnections = 0x40000000;

bool is_network_fault(const sim::Fault& fault) {
  return scenario::fault_syntax(fault.kind).targets_pairs();
}

// A fault ends with its recovery. A crash or restart also ends any pause or crash of that node.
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

}  // namespace

DirectWrites::DirectWrites(cluster::Cluster& cluster, cluster::History& history)
    : cluster_(cluster),
      history_(history),
      client_keys_(scenario::list_client_keys(history.scenario)) {
  if (const auto key = scenario::find_shared_key(history.scenario)) {
    values_.before_writes.unchecked.emplace(kNoLostWrites,
                                            "the clients' key " + printable(key->value));
  }
}

// Checks the value that a write on `node` is about to replace. Of several nodes that serve the key,
// it therefore prefers that one.
cluster::CheckResults DirectWrites::check_value(const std::string& node, const std::string& key) {
  const cluster::CheckResults unknown{
      .unchecked = {{kNoLostWrites, "the value of " + printable(key) + " before a write"}}};
  const std::vector<cluster::Exchange> reads = read_on_serving_nodes(cluster_, key);
  if (reads.empty()) return unknown;
  const cluster::Exchange* on_node = find_by(reads, &cluster::Exchange::node, node);
  const cluster::Exchange& get = on_node ? *on_node : reads.front();
  history_.record_reply(get);  // The severity of a wrong value depends on which node returned it.
  const auto violation = history_.check_read(key, *get.reply);
  if (!violation) return {};
  if (pending_writes_[key] > 0) return unknown;  // Another command may have just changed it.
  return {.violations = {*violation}};
}

DirectWrites::Request DirectWrites::record_request(const std::string& node,
                                                   scenario::PlannedWrite write) {
  values_.record_request(write);
  if (write.kind != scenario::PlannedWrite::plain) return {};
  std::erase_if(write.keys, [&](const auto& entry) {
    return client_keys_.contains(entry.first) || values_.is_unchecked(entry.first);
  });
  Request request{std::move(write)};
  for (const auto& [key, value] : request.write.keys) {
    if (values_.find_register(key)) request.early_checks[key] = check_value(node, key);
    ++pending_writes_[key];
  }
  return request;
}

// Whether a DEL with this reply, or without one, counts as the deletion of `key`.
bool DirectWrites::has_deleted(const std::string& key,
                               const std::optional<protocol::Reply>& reply) {
  if (values_.is_scenario_key(key) || !values_.find_register(key)) return false;
  if (!reply) return true;
  // After MIGRATE COPY, it may have removed only one of two copies.
  const auto is_nil = [](const auto& get) { return get.reply->type == protocol::Reply::Type::nil; };
  return reply->number > 0 && std::ranges::all_of(read_on_serving_nodes(cluster_, key), is_nil);
}

std::vector<std::string> DirectWrites::record_reply(const Request& request,
                                                    const std::optional<protocol::Reply>& reply) {
  std::vector<std::string> written;
  for (const auto& [key, value] : request.write.keys) {
    --pending_writes_[key];
    if ((reply && reply->is_error()) || (!value && !has_deleted(key, reply))) continue;
    const cluster::CheckResults early_check = find_or_default(request.early_checks, key);
    // Without a reply, the final read may still see the old value, and so replace the early check.
    if (reply || !early_check.violations.empty()) values_.before_writes.merge(early_check);
    if (reply) {
      values_.edit_register(key) = client::Register(value);
      if (value) written.push_back(key);
    } else if (values_.find_register(key)) {  // It may have the old or the new value.
      cluster::record_write(values_.edit_register(key), value, reply);
    }
  }
  return written;
}

RunContext::RunContext(const scenario::Scenario& run_scenario,
                       const scenario::CompiledScenario& model, cluster::Cluster& nodes,
                       const RunRequest& run_request)
    : scenario(run_scenario),
      compiled(model),
      cluster(nodes),
      request(run_request),
      loop(request.has_program ? cluster::EventLoop(nodes, kMaxProgramConnections)
                               : cluster::EventLoop(nodes)),
      monitor(nodes, run_scenario,
              request.has_program ? properties::kToolTest : properties::kServerFuzz,
              run_scenario.checks),
      start_(nodes.now()),
      node_timeout_(sim::milliseconds(scenario.servers.node_timeout_ms)) {
  binding.nodes = compiled.roles->directory;
  // A foreign node has at some time been outside the cluster. is_member() tells if it still is.
  loop.foreign_nodes = scenario.list_outside_nodes();
  for (const scenario::NodeSpec& node : scenario.nodes) {
    const std::string& name = node.name.value;
    binding.nodes.identities[index(binding.nodes.by_name(name))].id = cluster.initial_id(name);
    for (const auto& option : node.options) update_node_timeout(option.name.value, option.value);
  }
  for (const auto& option : scenario.servers.options) {
    update_node_timeout(option.name.value, option.value);
  }
}

void RunContext::update_node_timeout(const std::string& option, const std::string& value) {
  if (to_lower(option) != "cluster-node-timeout") return;
  const std::uint32_t ms = read_number<std::uint32_t>(value).value_or(0);
  node_timeout_ = std::max(node_timeout_, sim::milliseconds(ms));
}

sim::Random RunContext::make_random(std::string_view purpose) const {
  return sim::Random(request.seed).stream(purpose).recorded_in(request.draws, purpose);
}

sim::Duration RunContext::sample_round_trip(sim::Random& random) const {
  const scenario::TimeRange latency = scenario.timing.get(scenario::Delay::latency);
  const sim::Duration request_time = sample_uniformly(random, latency);
  return request_time + sample_uniformly(random, latency);
}

bool RunContext::is_exhausted() const {
  return request.ordinary && cluster.count_events() >= request.ordinary->max_events;
}

bool RunContext::must_stop() const {
  return !cluster.failures().empty() || (request.horizon && elapsed() > *request.horizon) ||
         is_exhausted();
}

void RunContext::advance(sim::Duration time, const std::function<bool()>& until) {
  loop.run(time, [&] {
    update_reasons();
    return must_stop() || (until && until());
  });
}

void RunContext::call(const std::string& caller, const std::string& node,
                      const protocol::Args& args, std::uint32_t connection,
                      cluster::ReplyHandler handler, CommandTime time) {
  if (request.records) {
    protocol::Args shown = args;
    std::ranges::replace(shown, std::string(), std::string("\"\""));
    trace({sim::EventKind::command, caller, node, args},
          fmt::format("{} -> {}: {}", caller, node, summarize(join_with_spaces(shown))));
  }
  const sim::ActorId clients = compiled.roles->clients;  // They keep the history of their own keys.
  const bool is_client = clients != sim::kNoActor && caller == compiled.system->name(clients);
  const scenario::PlannedWrite write =
      scenario::classify_write(args, connections_[{node, connection}]);
  NodeBefore state = before_send(node, args, is_client ? scenario::PlannedWrite{} : write);
  auto on_result = [=, this, sent = args, before = std::move(state),
                    handler = std::move(handler)](const auto& reply) mutable {
    if (request.records) {
      const std::string text = reply ? summarize(protocol::to_text(*reply)) : "no reply";
      trace({sim::EventKind::reply, caller, node, {text}},
            fmt::format("{} <- {}: {}", caller, node, text));
    }
    const cluster::Exchange exchange{node, std::move(sent), reply};  // There is only one reply.
    after_reply(exchange, before);
    connections_[{node, connection}].record_reply(exchange.args, reply && reply->is_error());
    handler(reply);
  };
  loop.call(node, args, connection, cluster::kCommandTimeout + time.total, std::move(on_result),
            time.receiver);
}

RunContext::NodeBefore RunContext::before_send(const std::string& node, const protocol::Args& args,
                                               const scenario::PlannedWrite& write) {
  NodeBefore before{.was_up = is_up(node)};
  if (write.may_write() && is_member(node)) {
    // A deletion excuses no loss, as in the search, unless allow_removal() has said so or the
    // operator has written the key.
    const auto keys = std::views::keys(write.keys);
    const bool is_deletion = scenario::deletes_keys(args);
    if (!is_deletion) written_keys_.insert(keys.begin(), keys.end());
    const bool has_own_keys = !keys.empty() && std::ranges::includes(written_keys_, keys);
    const bool keeps_value = is_call_of(args, "EXPIRE") || is_call_of(args, "PEXPIRE");
    if (!request.ordinary || (!keeps_value && (!is_deletion || has_own_keys)))
      before.write = direct_writes_.record_request(node, write);
  } else if (write.may_write()) {
    before.key_count = query_key_count(cluster, node).value_or(0);
  }
  monitor.record_command(node, args);
  on_request(node, args);
  if (is_call_of(args, "CLUSTER SETSLOT", /*min_operands=*/1)) {
    if (auto slot = protocol::parse_slot(args[2])) last_setslots_[*slot] = cluster.now();
  }
  return before;
}

void RunContext::after_reply(const cluster::Exchange& exchange, const NodeBefore& before) {
  track_admin_command(exchange, before);
  observe_reply(exchange);
  track_writes(exchange, before);
}

void RunContext::track_admin_command(const cluster::Exchange& exchange, const NodeBefore& before) {
  const auto& [node, args, reply] = exchange;
  const bool is_refused = reply && reply->is_error();  // without a reply, it may have executed
  if (!is_refused && is_call_of(args, "CONFIG SET")) {
    for (std::size_t i = 3; i < args.size(); i += 2) update_node_timeout(args[i - 1], args[i]);
  }
  if (!is_refused && is_call_of(args, "CLUSTER RESET")) update_id(node);
  // Only in a scenario with a script does the monitor require that a MEET joins the two nodes.
  const cluster::Endpoint* const peer = find_meet_peer(cluster, args);
  if (peer && !is_refused && scenario.script) monitor.record_join({node, peer->name});
  const bool has_shut_down = is_call_of(args, "SHUTDOWN") && before.was_up && !reply;
  if (has_shut_down) monitor.history().record_shutdown(node);
  on_reply(exchange);
}

// Records which keys a command has written, so that the monitor can later detect their loss.
void RunContext::track_writes(const cluster::Exchange& exchange, const NodeBefore& before) {
  const std::string& node = exchange.node;
  for (const std::string& key : direct_writes_.record_reply(before.write, exchange.reply))
    on_write(node, key, /*element=*/"");
  // Outside the tested cluster, it only matters whether writes have left any keys on the node.
  if (!before.key_count) return;
  const std::size_t key_count = query_key_count(cluster, node).value_or(0);
  if (key_count > *before.key_count) nodes_with_untracked_keys_.insert(node);
  if (exchange.reply && key_count == 0) nodes_with_untracked_keys_.erase(node);
}

std::vector<std::string> RunContext::list_members_with_untracked_keys() {
  return filter_to_vector(nodes_with_untracked_keys_, [&](auto& node) { return is_member(node); });
}

bool RunContext::is_member(const std::string& node) {
  if (!loop.foreign_nodes.contains(node)) return true;
  return cluster::is_member(node, monitor.take_members(/*key_slots=*/{}));
}

void RunContext::observe_reply(const cluster::Exchange& exchange) {
  if (const auto violation = monitor.record_reply(exchange)) record_violation({*violation});
  const auto write = cluster::parse_element_write(exchange.args);  // set only for a workload
  if (write && exchange.succeeded()) {
    on_write(exchange.node, exchange.args[1], write->element);
  }
}

void RunContext::update_id(const std::string& node) {
  const auto id = cluster.query(node, {"CLUSTER", "MYID"});
  if (!id || id->is_error() || id->text.empty()) return;
  rebind_id(binding, node, id->text);
}

void rebind_id(oper::Binding& binding, const std::string& node, const std::string& id) {
  std::vector<protocol::Identity>& identities = binding.nodes.identities;
  protocol::Identity old = binding.find_node(node);
  if (old.id == id) return;
  identities[index(binding.nodes.by_name(node))].id = id;
  old.name = cluster::name_old_identity(node);
  std::erase_if(identities, [&](const auto& each) { return each.name == old.name; });
  identities.push_back(std::move(old));
}

void RunContext::record_fault(const sim::Fault& fault) {
  std::erase_if(active_faults_, [&](const sim::Fault& each) { return ends_fault(fault, each); });
  const bool persists = !fault.recovery && scenario::fault_syntax(fault.kind).has_recovery();
  if (persists) active_faults_.push_back(fault);
}

sim::Duration RunContext::longest_fault() const {
  const auto silences_node = [&](const sim::Fault& each) {
    return each.kind != sim::FaultKind::out_of_memory && is_node(each.actor) &&
           (each.peer.empty() || is_node(each.peer));
  };
  return std::ranges::any_of(active_faults_, silences_node) ? elapsed() : longest_fault_;
}

void RunContext::apply(const std::vector<sim::Fault>& faults) {
  const sim::Fault& fault = faults.front();
  // Operators are not hosts of the simulation. Their partitions exist only in active_faults_.
  const bool is_peer_operator = !fault.peer.empty() && !is_node(fault.peer);
  const bool involves_operator = !is_node(fault.actor) || is_peer_operator;
  if (involves_operator && fault.kind != sim::FaultKind::partition)
    throw cluster::FaultError("only a partition can affect an operator");
  for (const sim::Fault& each : faults) {
    if (each.kind == sim::FaultKind::crash && !each.recovery) before_crash(each.actor);
    if (each.recovery && !involves_operator) {
      const sim::Instant start = find_or_default(last_fault_by_node_, each.actor, cluster.now());
      longest_fault_ = std::max(longest_fault_, cluster.now() - start);
    }
  }
  if (!involves_operator) cluster.inject_together(faults);
  for (const sim::Fault& each : faults) {
    record_fault(each);
    last_fault_by_node_[each.actor] = last_fault_by_node_[each.peer] = cluster.now();
  }
}

void RunContext::inject(const sim::Fault& fault) {
  const sim::Instant begin = cluster.now();  // On the model, the links drain after a crash.
  scenario::apply_where_possible(scenario::list_single_faults(scenario.node_names(), fault),
                                 [&](const sim::Fault& single) { apply({single}); });
  report_injection({fault}, begin);
}

bool RunContext::try_inject(const sim::Fault& fault) try {
  inject(fault);
  return true;
} catch (const scenario::ImpossibleStep&) {
  return false;
}

std::vector<sim::Fault> RunContext::inject_together(std::vector<sim::Fault> faults) {
  std::erase_if(faults, [&](const sim::Fault& fault) {
    return !cluster::is_applicable(fault, cluster.status(fault.actor));
  });
  const sim::Instant begin = cluster.now();
  if (faults.empty()) return {};
  try {
    apply(faults);
  } catch (const cluster::FaultError&) {
    return {};
  }
  report_injection(faults, begin);
  return faults;
}

void RunContext::report_injection(const std::vector<sim::Fault>& faults, sim::Instant begin) {
  sim::Fault fault = faults.front();
  fault.actor = join(map_to_vector(faults, &sim::Fault::actor), "+");
  last_fault_ = cluster.now();
  trace({.kind = sim::EventKind::control,
         .args = {scenario::fault_keyword(fault), fault.actor, fault.peer}},
        describe_injection(fault));
  if (request.records && request.ordinary) events_.back().at = begin;
  for (const sim::Fault& each : faults) on_injection(each);
  on_fault_();
}

void RunContext::recover(sim::Fault fault) {
  if (!scenario::fault_syntax(fault.kind).has_recovery()) return;
  fault.recovery = true;
  try_inject(fault);
}

bool RunContext::was_faulty(const std::string& node, sim::Instant since) const {
  const auto involves_node = [&](const auto& fault) {
    return fault.actor == node || fault.peer == node;
  };
  const sim::Instant* const last = find_or_null(last_fault_by_node_, node);
  return (last && *last >= since) || std::ranges::any_of(active_faults_, involves_node);
}

bool RunContext::is_partitioned(const std::string& a, const std::string& b) const {
  return std::ranges::any_of(active_faults_, [&](const sim::Fault& fault) {
    return fault.kind == sim::FaultKind::partition &&
           std::minmax(fault.actor, fault.peer) == std::minmax(a, b);
  });
}

std::optional<sim::Instant> RunContext::find_last_setslot(protocol::Slot slot) const {
  const sim::Instant* const time = find_or_null(last_setslots_, slot);
  return time ? std::optional(*time) : std::nullopt;
}

void RunContext::trace(sim::EventId id, const std::string& label) {
  if (request.records) events_.push_back({cluster.now(), std::move(id), printable(label)});
}

void RunContext::record_violation(RunViolation violation) {
  if (contains(scenario.skipped_checks, violation.property)) return;
  const auto is_alike = [&](const RunViolation& other) {  // A timed run needs each outcome.
    const bool differs =
        other.detected_by() != violation.detected_by() || other.outcome() != violation.outcome();
    return other.is_like(violation) && !(request.ordinary && differs);
  };
  if (std::ranges::any_of(violations_, is_alike)) return;
  violation.rename_nodes([&](const std::string& id) { return binding.replace_ids_with_names(id); });
  violations_.push_back(std::move(violation));
}

std::string summarize(const std::string& text, const oper::Binding& binding,
                      const cluster::Cluster& cluster) {
  std::string line = binding.replace_ids_with_names(text);
  for (const auto form : {protocol::AddressForm::client, protocol::AddressForm::arguments}) {
    line = protocol::replace_addresses(std::move(line), cluster.endpoints(), form);
  }
  replace_all(line, "\r", "");
  replace_all(line, "\n", " ");
  if (line.size() > kMaxSummaryBytes) line = line.substr(0, kMaxSummaryBytes) + "...";
  return printable(line);
}

}  // namespace slotlab::run
