// Tells the Recorder what happens on a running cluster. The Recorder knows only what it has been
// asked to read, and reading is slow, so this file decides when a node is read.
//
// A *risk* is a crash or a failover that may have destroyed a value, and so can excuse its loss. It
// passes once the owner of the key is seen to have the value. A master is *stale* if it has been
// replaced, but still accepts writes. A node is read at three kinds of moment:
//   1. Just before it becomes unreadable or drops its keys: a crash, a pause, a MIGRATE, a
//   demotion.
//   2. Before each command and fault while there are risks, so that a risk that has passed cannot
//      excuse what they destroy.
//   3. After it has acknowledged a write, to learn who has the value.
#include "tools/cluster/monitor/history.h"

#include <algorithm>

#include "models/properties/violation_kinds.h"
#include "models/protocol/server_text.h"
#include "models/scenario/key_writes.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::cluster {
namespace {

std::vector<scenario::CheckSpec> add_default_checks(std::vector<scenario::CheckSpec> checks,
                                                    Subcommand subcommand) {
  for (const std::string& name : properties::list_default_checks(subcommand)) {
    const properties::PropertyInfo& property = *properties::find_property(name);
    // judge_end_state() has its own code for cluster_state:ok and the properties of a whole run.
    const bool is_built_in = name == properties::kStateOk || !property.has_predicate();
    if (!is_built_in && !contains(checks, name, &scenario::CheckSpec::name))
      checks.push_back({.property = {name}, .then = {}, .modality = property.modality});
  }
  return checks;
}

}  // namespace

History::History(Cluster& cluster, const scenario::Scenario& run_scenario,
                 Subcommand run_subcommand, std::vector<scenario::CheckSpec> named)
    : scenario(run_scenario),
      subcommand(run_subcommand),
      checks(add_default_checks(std::move(named), run_subcommand)),
      values(run_scenario),
      cluster_(cluster),
      persistence_(scenario.nodes.size(), {.has_aof = scenario.servers.has_aof()}),
      requests_(scenario.nodes.size()) {
  if (!scenario.views.empty()) observe({});  // They can change the roles.
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (const auto* options : {&scenario.servers.options, &node.options})
      may_be_full_ |=
          contains(*options, Sourced<std::string>{"maxmemory"}, &scenario::ServerOption::name);
  }
  cluster_.set_listener(this);
}

bool History::is_checked(const std::string& name) const {
  return contains(checks, name, &scenario::CheckSpec::name);
}

void History::observe_keys(const KnownKeys& keys) {
  for (NodeIndex node = 0; node < scenario.nodes.size(); ++node)
    recorder_.observe_keys(observer_, node, keys);
}

// Dismisses the risks of `keys` that have passed. What a stale master has proves nothing.
void History::recheck_risks(const KnownKeys& keys) {
  for (NodeIndex node = 0; recorder_.has_risks() && node < scenario.nodes.size(); ++node) {
    const KnownKeys at_risk = recorder_.list_keys_at_risk(node, keys);
    if (!at_risk.empty() && !recorded(node).is_stale()) recorder_.observe(observer_, node, at_risk);
  }
}

void History::on_fault(const sim::Fault& fault) {
  if (fault.recovery || !scenario.node(fault.actor)) return;
  const NodeIndex node = index(fault.actor);
  was_disrupted_ = true;
  recheck_risks(all_keys());
  for (const std::string& name : {fault.actor, fault.peer}) {
    if (!scenario.node(name)) continue;
    nodes_with_faults_.insert(name);
    recorder_.record_fault(index(name), fault.kind == sim::FaultKind::crash);
  }
  for (NodeIndex peer = 0; peer < scenario.nodes.size(); ++peer) {  // to know what is replicated
    if (!recorded(peer).is_master) recorder_.observe(observer_, peer, all_keys());
  }
  if (!is_process_fault(fault.kind)) return;
  if (fault.kind == sim::FaultKind::crash) recorder_.record_copies(node);

  // The node is about to crash or pause, so this is the last chance to read its keys and settings.
  recorder_.observe(observer_, node, all_keys());
  Persistence& disk = persistence_[node];
  if (const auto appendonly = query_setting(cluster_, fault.actor, "appendonly")) {
    disk.has_aof = *appendonly == "yes";
    disk.syncs_aof =
        query_setting(cluster_, fault.actor, "appendfsync").value_or("always") == "always";
  }
  const bool keeps_aof = disk.has_aof && (disk.syncs_aof || !fault.power_loss);
  if (fault.kind == sim::FaultKind::pause || keeps_aof || disk.saved_at_shutdown) return;
  const bool is_never_loaded = scenario.servers.persistence == scenario::Persistence::snapshot &&
                               !is_tool_test() && scenario::has_only_permanent_crashes(scenario);
  if (is_never_loaded) return;
  constexpr sim::Duration kLongestSave = sim::seconds(1);
  if (cluster_.now() - disk.save_start >= kLongestSave) disk.end_save();
  disk.pending_rdb.reset();
  if (!disk.rdb) disk.rdb = read_initial_snapshot(node);
  // An AOF overrides the RDB file.
  recorder_.record_memory_loss(node, disk.has_aof ? Keyspace() : *disk.rdb);
}

Keyspace History::read_initial_snapshot(NodeIndex node) const {
  static const KeyContents kInitial = {KeyContent(client::kInitialValue), KeyContent(kKeyExists)};
  Keyspace snapshot;
  if (scenario.servers.persistence != scenario::Persistence::snapshot) return snapshot;
  const scenario::NodeSpec* spec = &scenario.nodes[node];
  if (spec->replica_of && spec->keys.empty()) spec = scenario.node(spec->replica_of->value);
  for (const std::string& name : spec->key_names()) {
    if (const auto key = values.keys.find(name)) snapshot.set(*key, &kInitial);
  }
  return snapshot;
}

void History::record_deletion(const std::string& node) {
  persistence_[index(node)].saved_at_shutdown = false;
  persistence_[index(node)].rdb = Keyspace();
  persistence_[index(node)].pending_rdb.reset();
  recorder_.record_memory_loss(index(node), /*saved=*/{});
}

void History::on_event(const NodeEvent& event) {
  const NodeIndex node = index(event.node);
  switch (event.kind) {
    case NodeEvent::Kind::start:
      requests_[node].is_forced = persistence_[node].saved_at_shutdown = false;
      return recorder_.record_restart(observer_, node);
    case NodeEvent::Kind::last_save:
      persistence_[node].saved_at_shutdown = true;
      return recorder_.record_last_save(node);
    case NodeEvent::Kind::follow:
      if (recorded(node).is_master) {
        recorder_.observe(observer_, node, all_keys());
        persistence_[node].rdb = Keyspace();  // A full sync replaces the file.
        persistence_[node].pending_rdb.reset();
      }
      // The observation above has updated its role, if it has replied.
      if (!event.master.empty() && !recorded(node).is_master)
        recorder_.record_new_master(node, index(event.master));
      return;
    case NodeEvent::Kind::promotion:
      for (const auto& [master, successor] : recorder_.record_promotion(
               observer_, node, std::exchange(requests_[node].is_forced, false))) {
        const std::string& name = recorded(master).name;
        failovers_.push_back({name, recorded(successor).name, nodes_with_faults_.contains(name)});
      }
      return;
    default:
      return elections_.record(event, cluster_);
  }
}

// Reading all keys before each command of a large migration would take quadratic time. So this
// returns the keys that such a command can move or remove, and otherwise nullopt.
std::optional<KnownKeys> History::list_affected_keys(const protocol::Args& args) const {
  constexpr std::size_t kFewKeys = 256;
  if (all_keys().size() <= kFewKeys) return std::nullopt;
  KnownKeys keys;
  if (is_call_of(args, "CLUSTER SETSLOT", /*min_operands=*/1)) {
    const std::optional<protocol::Slot> slot = protocol::parse_slot(args[2]);
    return slot ? find_or_default(values.keys.by_slot(), *slot) : keys;
  }
  if (is_call_of(args, "MIGRATE")) {
    for (const std::string& arg : args) {
      if (const std::optional<KnownKey> key = values.keys.find(arg)) keys.push_back(*key);
    }
    return keys;
  }
  for (const char* query : {"CLUSTER GETKEYSINSLOT", "CLUSTER COUNTKEYSINSLOT", "CLUSTER NODES"}) {
    if (is_call_of(args, query)) return keys;
  }
  return std::nullopt;
}

// It is recorded before the reply, since the promotion may precede that.
void History::record_failover_request(const std::string& node, bool is_forced) {
  Request& request = requests_[index(node)];
  // A paused node may not have executed an earlier forced failover yet, so that one still counts.
  const bool is_pending = request.is_forced && cluster_.status(node) != sim::Status::up;
  request = {.is_forced = is_forced || is_pending, .was_previous_forced = request.is_forced};
  if (!is_forced) return;
  was_disrupted_ = true;
  recorder_.observe(observer_, index(node), all_keys());  // to know what is replicated
}

void History::observe_before_command(const std::string& node, const protocol::Args& args) {
  const bool may_have_risks = recorded(index(node)).is_stale() || recorder_.has_risks();
  // MIGRATE blocks a binary. If that crashes meanwhile, on_fault() cannot read its keys. Only a
  // binary answers a query; a model node can be read at any time.
  const bool will_block = is_call_of(args, "MIGRATE") && cluster_.query(node, {"PING"});
  if (!may_have_risks && !will_block) return;
  const std::optional<KnownKeys> affected = list_affected_keys(args);
  // The keys of the previous command are read too, since its effect is visible only now.
  KnownKeys of_both_commands = std::exchange(last_affected_, affected.value_or(KnownKeys()));
  append_range(of_both_commands, last_affected_);
  const KnownKeys& keys = affected ? of_both_commands : all_keys();
  recorder_.observe(observer_, index(node), keys);
  recheck_risks(keys);
}

void History::record_command(const std::string& node, const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  // SHUTDOWN loses what a crash would lose, unless the event `last_save` follows.
  if (command == "SHUTDOWN") return on_fault({.kind = sim::FaultKind::crash, .actor = node});
  const auto names_limit = [](const std::string& arg) {
    return equals_ignore_case(arg, "maxmemory");
  };
  may_be_full_ |= command == "CONFIG" && std::ranges::any_of(args, names_limit);
  if (is_call_of(args, "CLUSTER FAILOVER"))
    record_failover_request(node, /*is_forced=*/args.size() > 2);  // by FORCE or TAKEOVER
  if (const SlotRanges added = list_added_slots(args); !added.empty())
    recorder_.record_repair(observer_, added);
  observe_before_command(node, args);
}

void History::record_reply(const Exchange& exchange) {
  const auto& [node, args, reply] = exchange;
  if (reply) values.record_reply(*reply);
  if (reply && reply->is_error() && is_call_of(args, "CLUSTER FAILOVER"))
    requests_[index(node)].is_forced = requests_[index(node)].was_previous_forced;
  if (!exchange.succeeded()) return;
  const std::string command = to_upper(args[0]);
  if (command == "SAVE" || command == "BGSAVE") {
    recorder_.observe(observer_, index(node), all_keys());  // It may have received keys by MIGRATE.
    Persistence& disk = persistence_[index(node)];
    disk.end_save();  // Otherwise it would have refused.
    disk.save_start = cluster_.now();
    (command == "SAVE" ? disk.rdb : disk.pending_rdb) = recorded(index(node)).keys;
  } else if (command == "INFO") {
    if (protocol::find_info_field(reply->text, "rdb_bgsave_in_progress") == "0")
      persistence_[index(node)].end_save();
  } else if (command == "GET" || command == "MGET") {
    last_readers_.resize(all_keys().size());
    const NodeIndex reader = index(node);
    for (const std::string& name : args | std::views::drop(1)) {
      if (const auto key = values.keys.find(name)) last_readers_[key->index] = reader;
    }
  } else if (const auto write = scenario::classify_write(args);
             write.kind == scenario::PlannedWrite::plain) {
    for (const auto& [key, value] : write.keys) record_write(node, values.keys.add(key), value);
  } else if (const auto element = parse_element_write(args)) {  // such as SADD k x
    const KnownKey key = values.keys.add(element->read_command[1]);
    observer_.set_read_command(key, element->read_command);
    record_write(node, key, element->element);
  }
}

void History::record_write(const std::string& name, KnownKey key, const KeyContent& content) {
  const NodeIndex node = index(name);
  if (!was_disrupted_ && !recorder_.has_risks() && failovers_.empty())
    return recorder_.observe_keys(observer_, node, {key});  // No risk depends on the costly view.
  recorder_.observe(observer_, node, {key});
  recorder_.record_write(node, key, content);
}

FailedRead History::describe_read(KnownKey key, const protocol::Reply* reply) const {
  using enum FailedRead::Origin;
  const std::string& name = values.keys.name(key);
  FailedRead read{.keys = {key},
                  .origin = values.is_traffic_key(name)   ? traffic
                            : values.keys.is_initial(key) ? initial
                                                          : client,
                  .weight = find_or_default(values.weights, name, std::uint64_t{1}),
                  .valid = values.find_register(key)->possible_values(),
                  .violation = {.property = properties::kNoLostWrites,
                                .kind = Violation::Kind::unreadable_key,
                                .key = name}};
  if (reply == nullptr) return read;
  read.has_reply = true;
  read.is_nil = reply->type == protocol::Reply::Type::nil;
  if (key.index < last_readers_.size()) read.node = last_readers_[key.index];
  const auto quote = [](const KeyContent& value) { return value ? quote_input(*value) : "nil"; };
  read.violation.kind = read.is_nil ? Violation::Kind::nil_read : Violation::Kind::wrong_read;
  read.violation.values = {quote_input(reply->text),
                           join(map_to_vector(read.valid, quote), " or ")};
  if (read.valid.size() == 1) read.violation.expected_value = *read.valid.begin();
  return read;
}

std::optional<Violation> History::check_read(const std::string& name,
                                             const protocol::Reply& reply) {
  if (values.accepts(name, reply)) return std::nullopt;
  const KnownKey key = values.keys.find(name).value();
  FailedRead read = describe_read(key, &reply);
  const auto rate = [&] {
    return recorder_.rate_wrong_read(key, read.valid, read.is_nil, read.node, /*gone=*/{});
  };
  // Without an excuse so far, the rating depends on whether another node still has the value.
  if (rate().excuse.empty()) observe({key});
  read.violation.set_rating(rate());
  return read.violation;
}

}  // namespace slotlab::cluster
