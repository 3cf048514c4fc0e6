#include "tools/cluster/monitor/history.h"

#include <algorithm>

#include "models/scenario/key_writes.h"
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
      observer_(cluster, run_scenario, values.keys) {
  for (const scenario::NodeSpec& node : scenario.nodes) {
    persistence_[node.name.value].has_aof = scenario.servers.persist_keys;
    for (const auto* options : {&scenario.servers.options, &node.options})
      may_be_full_ |=
          contains(*options, Sourced<std::string>{"maxmemory"}, &scenario::ServerOption::name);
  }
  cluster_.set_listener(this);
}

bool History::is_checked(const std::string& name) const {
  return contains(checks, name, &scenario::CheckSpec::name);
}

// Reads `keys` on a node, and brings their risks up to date with what it holds.
void History::update_from(const std::string& node, const KnownKeys& keys) {
  const bool has_read_keys =
      failovers_.is_stale(node) ? refresh_stale_master(node, keys) : observer_.refresh(node, keys);
  if (has_read_keys) risks_.dismiss_survivors(node, keys);
}

// A stale master has been replaced, but does not know it yet. The writes and migrated keys that it
// has accepted since it was last read are at risk.
bool History::refresh_stale_master(const std::string& node, const KnownKeys& keys) {
  const Keyspace& stored = observer_.node(node).keys;
  const auto before = map_to_vector(keys, [&](KnownKey key) { return stored.find(key); });
  const bool has_read_keys = observer_.refresh(node, keys);
  failovers_.update_staleness(node);
  risks_.add_stale_gains(node, keys, before);
  return has_read_keys;
}

// Masters come first, because a replica's value is recognized by the digest of its master's.
void History::observe_all() {
  for (const bool masters : {true, false}) {
    for (const auto& [name, node] : observer_.nodes()) {
      if (node.is_master == masters) update_from(name, all_keys());
    }
  }
}

void History::observe_keys(const KnownKeys& keys) {
  for (const auto& [name, node] : observer_.nodes()) observer_.refresh_keys(name, keys);
}

// Precedes each command and fault, so that a risk that has passed cannot excuse what they destroy.
void History::recheck_risks(const KnownKeys& keys) {
  if (!risks_.was_any_added()) return;
  for (const auto& [name, node] : observer_.nodes()) {
    const KnownKeys at_risk = risks_.list_keys_at_risk(node, keys);
    if (!at_risk.empty() && !failovers_.is_stale(name)) update_from(name, at_risk);
  }
}

void History::on_fault(const sim::Fault& fault) {
  const std::string& node = fault.actor;
  if (fault.recovery || !observer_.nodes().contains(node)) return;
  was_disrupted_ = true;
  recheck_risks(all_keys());
  failovers_.record_fault(node);
  if (!fault.peer.empty()) failovers_.record_fault(fault.peer);
  for (const auto& [name, peer] : observer_.nodes())
    if (!peer.is_master) observer_.refresh(name, all_keys());  // to know what has been replicated
  if (!is_process_fault(fault.kind)) return;
  if (fault.kind == sim::FaultKind::crash) reset_.insert(node);

  // The node is about to crash or pause, so this is the last chance to read its keys and settings.
  update_from(node, all_keys());
  Persistence& disk = persistence_.at(node);
  if (const auto appendonly = query_setting(cluster_, node, "appendonly")) {
    disk.has_aof = *appendonly == "yes";
    disk.syncs_aof = query_setting(cluster_, node, "appendfsync").value_or("always") == "always";
  }
  const bool keeps_aof = disk.has_aof && (disk.syncs_aof || !fault.power_loss);
  if (fault.kind == sim::FaultKind::pause || keeps_aof || disk.saved_at_shutdown) return;
  risks_.add_unsaved(node, disk.has_aof ? Keyspace() : disk.rdb);  // an AOF overrides the RDB file
}

void History::record_deletion(const std::string& node) {
  persistence_.at(node).saved_at_shutdown = false;
  persistence_.at(node).rdb = {};
  risks_.add_unsaved(node, /*saved=*/{});
}

void History::on_event(const NodeEvent& event) {
  const std::string& node = event.node;
  if (!observer_.nodes().contains(node)) return;
  switch (event.kind) {
    case NodeEvent::Kind::start:
      shut_down_.erase(node);
      failovers_.record_restart(node);
      persistence_.at(node).saved_at_shutdown = false;
      if (failovers_.is_stale(node))
        observer_.refresh(node, all_keys());  // Loading is no new write.
      return update_from(node, all_keys());
    case NodeEvent::Kind::last_save:  // so all of its keys survive the shutdown
      persistence_.at(node).saved_at_shutdown = true;
      return risks_.dismiss_survivors(node, all_keys());
    case NodeEvent::Kind::follow:
      if (!observer_.node(node).is_master) return;  // a replica has merely reconnected
      reset_.insert(node);
      update_from(node, all_keys());
      persistence_.at(node).rdb = {};  // a full sync replaces the file
      return failovers_.record_demotion(node);
    case NodeEvent::Kind::promotion:
      reset_.insert(node);
      return on_promotion(node);
    default:
      return elections_.record(event, cluster_);
  }
}

void History::on_promotion(const std::string& node) {
  const Keyspace replica = observer_.node(node).keys;
  failovers_.forget_replacement(node);  // it may itself have been replaced earlier
  observer_.forget_view(node);          // which is that of a replica
  observe_all();
  if (!observer_.node(node).view) return;  // it does not reply
  for (const LossFacts& loss : failovers_.record_promotion(node))
    risks_.add_unreplicated(loss, replica);
  risks_.dismiss_survivors(node,
                           all_keys());  // what it has replicated has survived its master's crash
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

void History::record_command(const std::string& node, const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  // SHUTDOWN loses what a crash would lose, unless the event `last_save` follows.
  if (command == "SHUTDOWN") return on_fault({.kind = sim::FaultKind::crash, .actor = node});
  const auto names_limit = [](const std::string& arg) {
    return equals_ignore_case(arg, "maxmemory");
  };
  may_be_full_ |= command == "CONFIG" && std::ranges::any_of(args, names_limit);
  if (is_call_of(args, "CLUSTER FAILOVER")) {
    const bool is_forced = args.size() > 2;  // any option counts, such as FORCE or TAKEOVER
    failovers_.record_request(node, is_forced);
    if (is_forced) was_disrupted_ = true;
  }
  for (const char* name :
       {"CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE", "CLUSTER DELSLOTS", "CLUSTER DELSLOTSRANGE"}) {
    if (!is_call_of(args, name)) continue;
    for (const Endpoint& peer : cluster_.endpoints()) {
      if (cluster_.status(peer.name) >= sim::Status::down) down_at_repair_.insert(peer.name);
    }
  }
  // The command may remove keys, so the risks must be brought up to date before it executes.
  const bool may_have_risks = failovers_.is_stale(node) || risks_.was_any_added();
  // MIGRATE blocks the server. If it crashes in that time, on_fault() cannot read its keys.
  // A model node, which answers no query, can be read at any time.
  const bool will_block = command == "MIGRATE" && cluster_.query(node, {"PING"});
  if (!may_have_risks && !will_block) return;
  // What the previous command has done is visible only now.
  const std::optional<KnownKeys> affected = list_affected_keys(args);
  KnownKeys recent = std::exchange(last_affected_, affected.value_or(KnownKeys()));
  append_range(recent, last_affected_);
  const KnownKeys& keys = affected ? recent : all_keys();
  update_from(node, keys);
  recheck_risks(keys);
}

void History::record_reply(const Exchange& exchange) {
  const auto& [node, args, reply] = exchange;
  if (reply) values.record_reply(*reply);
  if (reply && reply->is_error() && is_call_of(args, "CLUSTER FAILOVER"))
    failovers_.record_refused_request(node);
  if (!exchange.succeeded()) return;
  const std::string command = to_upper(args[0]);
  if (command == "SAVE") {
    update_from(node, all_keys());  // it may have received keys by MIGRATE
    persistence_.at(node).rdb = observer_.node(node).keys;
  } else if (command == "GET" || command == "MGET") {
    last_reads_.resize(all_keys().size());
    const std::string& name = scenario.node(node)->name.value;
    for (std::size_t i = 1; i < args.size(); ++i) {
      const protocol::Reply& value = i <= reply->items.size() ? reply->items[i - 1] : *reply;
      if (const std::optional<KnownKey> key = values.keys.find(args[i]))
        last_reads_[key->index] = {&name, value.type == protocol::Reply::Type::nil};
    }
  } else if (const auto write = scenario::classify_write(args);
             write.kind == scenario::KeyWrite::plain) {
    for (const auto& [key, value] : write.keys) record_write(node, values.keys.add(key), value);
  } else if (const auto element = parse_element_write(args)) {  // such as SADD k x
    const KnownKey key = values.keys.add(element->read_command[1]);
    observer_.set_read_command(key, element->read_command);
    record_write(node, key, element->element);
  }
}

void History::record_write(const std::string& node, KnownKey key, const KeyContent& content) {
  if (!was_disrupted_ && !risks_.was_any_added() && failovers().empty()) {
    observer_.refresh_keys(node, {key});  // The view is costly, and no risk depends on it yet.
    return;
  }
  update_from(node, {key});
  risks_.add_stale_write(node, key, content);
}

void History::record_read(const std::string& key, const protocol::Reply& reply) {
  if (!values.accepts(key, reply))
    record_wrong_read(key, values.find_register(key)->possible_values());
}

void History::record_wrong_read(const std::string& key, const KeyContents& expected) {
  const std::optional<KnownKey> known = values.keys.find(key);
  if (!known || excuse_wrong_read(key, expected, /*lost_nodes=*/{})) return;
  for (const auto& [name, node] : observer_.nodes()) update_from(name, {*known});
}

History::Read History::find_last_read(const std::string& key) const {
  const std::optional<KnownKey> known = values.keys.find(key);
  return known && known->index < last_reads_.size() ? last_reads_[known->index] : Read();
}

Rating History::rate_loss(const std::string& key_name, const KeyContent& content,
                          const std::set<std::string>& lost_nodes) const {
  const std::optional<KnownKey> known = values.keys.find(key_name);
  if (!known) return {sim::Severity::permanent};
  const KnownKey key = *known;
  const std::optional<LossFacts> risk = risks_.find(key, content);
  const Rating rating = risk ? properties::classify(*risk) : Rating{sim::Severity::permanent};
  if (!rating.excuse.empty()) return rating;

  // The only other excuse is that the content is on a crashed master that never returns.
  const auto is_gone = [&](const auto& name) { return lost_nodes.contains(name); };
  const bool has_live_copy = std::ranges::any_of(observer_.nodes(), [&](const auto& entry) {
    return !is_gone(entry.first) && entry.second.holds(key, content);
  });
  for (const auto& [name, node] : observer_.nodes()) {
    const bool has_crashed = is_gone(name) && !is_shut_down(name);
    const bool is_current_master = node.is_master && !failovers_.is_stale(name);
    if (has_crashed && is_current_master && node.list_losable_contents(key).contains(content)) {
      return properties::classify({.key = key_name,
                                   .holder = name,
                                   .holder_was_master = true,
                                   .holder_is_gone = true,
                                   .is_only_copy = !has_live_copy});
    }
  }
  return {sim::Severity::permanent};
}

bool History::is_write_destroyed(const std::string& key_name, const KeyContents& expected) const {
  const std::optional<KnownKey> known = values.keys.find(key_name);
  if (!known) return false;
  const KnownKey key = *known;
  bool has_copy = false;
  for (const auto& [name, node] : observer_.nodes()) {
    if (node.is_master && node.unreadable.contains(key)) return false;
    for (const KeyContent& value : expected) {
      // Most nodes lack the key. Only one that serves its slot can be said to hold its deletion.
      const bool can_hold = value != kKeyAbsent || node.owns_or_imports(key);
      if ((can_hold && node.holds(key, value)) || risks_.find(key, value)) return false;
    }
    has_copy = has_copy || node.holds(key, kKeyExists);
  }
  return has_copy;
}

// Returns the rating of a loss that explains the last read of the key, if the loss has an excuse.
std::optional<Rating> History::excuse_wrong_read(const std::string& key,
                                                 const KeyContents& expected,
                                                 const std::set<std::string>& lost_nodes) const {
  const Read read = find_last_read(key);
  if (!read.node || is_write_destroyed(key, expected)) return std::nullopt;
  for (const KeyContent& value : expected) {
    // A nil reply is excused only if the key itself was at risk, and not just its latest value.
    const Rating rating = rate_loss(key, read.is_nil ? KeyContent(kKeyExists) : value, lost_nodes);
    if (!rating.excuse.empty()) return rating;
  }
  return std::nullopt;
}

Rating History::rate_wrong_read(const std::string& key, const KeyContents& expected,
                                const std::set<std::string>& lost_nodes) const {
  if (const auto rating = excuse_wrong_read(key, expected, lost_nodes)) return *rating;
  const Read read = find_last_read(key);
  if (!read.node) return {sim::Severity::permanent};  // never written
  const KnownKey known = *values.keys.find(key);

  // If another node owns the key and has an expected value, the read was only stale.
  for (const auto& [name, node] : observer_.nodes()) {
    const auto is_held = [&](const KeyContent& value) { return node.holds(known, value); };
    if (name != *read.node && node.owns(known) && std::ranges::any_of(expected, is_held))
      return rate_stale_read(known, *read.node, /*owner=*/node);
  }
  return {sim::Severity::permanent};
}

// A stale read can be excused if it went to a replaced master, or to a replica of the owner.
Rating History::rate_stale_read(KnownKey key, const std::string& node,
                                const ObservedNode& owner) const {
  LossFacts facts{.key = values.keys.name(key), .holder = node, .is_stale_read = true};
  if (const auto failover = failovers_.explain_lost_write(node, key)) {
    facts.holder_was_master = true;
    facts.successor = failover->successor;
    facts.holder_failed = failover->holder_failed;
    facts.failover_was_forced = failover->failover_was_forced;
  } else if (const auto& view = observer_.node(node).view) {
    facts.replica_is_behind = view->myself().master_id == owner.view->myself().id;
  }
  return properties::classify(facts);
}

}  // namespace slotlab::cluster
