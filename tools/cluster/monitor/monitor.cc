#include "tools/cluster/monitor/monitor.h"

#include "models/client/program.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::cluster {
namespace {

bool hides_log_notices(std::string_view option, std::string_view value) {
  return equals_ignore_case(option, "loglevel") &&
         (equals_ignore_case(value, "warning") || equals_ignore_case(value, "nothing"));
}

// Returns nullopt for a node that does not reply to queries, such as one of the model.
std::optional<ServerReplies> query_server(Cluster& cluster, const NodeSnapshot& node) {
  if (node.status != sim::Status::up || !node.view || !cluster.query(node.name, {"PING"}))
    return std::nullopt;
  return ServerReplies{.slots = cluster.query(node.name, {"CLUSTER", "SLOTS"}),
                       .shards = cluster.query(node.name, {"CLUSTER", "SHARDS"}),
                       .digest = cluster.query(node.name, {"DEBUG", "DIGEST"}),
                       .ip = cluster.endpoint(node.name).ip,
                       .announced_ip = query_setting(cluster, node.name, "cluster-announce-ip"),
                       .key_count = query_key_count(cluster, node.name).value_or(0)};
}

// Such a key need not exist, so it does not matter whether it can be read.
bool is_unacknowledged_traffic(const Values& values, KnownKey key) {
  return !values.keys.is_initial(key) && values.is_traffic_key(values.keys.name(key)) &&
         values.find_register(key)->possible_values().contains(kKeyAbsent);
}

// Splits the checked keys of a slot into batches that are on the same nodes. A command for several
// of them is therefore routed like one for each.
std::vector<KnownKeys> list_batches(const Evidence& end, const KnownKeys& keys, FinalReads reads) {
  const std::size_t max_batch = reads == FinalReads::batched ? 200 : 1;
  const Values& values = end.history.values;
  std::vector<KnownKeys> batches;
  std::map<std::vector<bool>, KnownKeys> by_holders;
  std::vector<std::span<const std::string>>
      listed;  // by the nodes that have any; sorted like `keys`
  for (const NodeSnapshot& node : end.members.nodes) {
    const auto* const names = find_or_null(node.keys, keys.front().slot);
    if (node.in_sync != true && names && !names->empty()) listed.emplace_back(*names);
  }
  std::vector<bool> holders;
  for (const KnownKey key : keys) {
    const std::string& name = values.keys.name(key);
    if (!values.find_register(key) || values.is_unchecked(name)) continue;
    if (is_unacknowledged_traffic(values, key)) continue;
    holders.clear();
    for (std::span<const std::string>& rest : listed) {
      while (!rest.empty() && rest.front() < name) rest = rest.subspan(1);
      holders.push_back(!rest.empty() && rest.front() == name);
    }
    KnownKeys& batch = by_holders[holders];
    if (batch.size() == max_batch) batches.push_back(std::exchange(batch, {}));
    batch.push_back(key);
  }
  for (auto& [nodes, batch] : by_holders) batches.push_back(std::move(batch));
  return batches;
}

// Returns the replies to GET. An importing node refuses MGET for keys that it lacks.
std::vector<std::optional<protocol::Reply>> read_values(const KeyTable& table,
                                                        const KnownKeys& batch,
                                                        RoutingClient& reader, bool is_refused) {
  const auto read = [&](const protocol::Args& command) {
    return is_refused ? reader.read_while_down(command) : reader.read_even_if_down(command);
  };
  protocol::Args args = {"MGET"};
  args.reserve(batch.size() + 1);
  for (const KnownKey key : batch) args.push_back(table.name(key));
  auto all = batch.size() > 1 ? read(args) : std::nullopt;
  if (all && all->items.size() == batch.size())
    return {std::move_iterator(all->items.begin()), std::move_iterator(all->items.end())};
  std::vector<std::optional<protocol::Reply>> replies(batch.size());
  for (std::size_t i = 0; i < batch.size() && (i == 0 || replies[0]); ++i)
    replies[i] = read({"GET", args[i + 1]});
  return replies;
}

std::string name_absent_key(protocol::Slot slot) {
  return "slotlab-absent{" + protocol::find_hash_tag({slot, slot}) + "}";
}

// Finds the slots of `owner` whose writes go to a node that is out of memory: its own, or the
// destination of a migration. With XX, the probe stores nothing.
void probe_memory(const NodeSnapshot& owner, RoutingClient& reader, Evidence& end) {
  const auto probe = [&](protocol::Slot slot, const SlotRanges& affected) {
    const Exchange write = reader.call(owner.name, {"SET", name_absent_key(slot), "1", "XX"});
    if (!write.reply || !write.reply->is_error() || !write.reply->text.starts_with("OOM"))
      return false;
    end.unserved_slots.push_back({affected,
                                  {properties::kSlotsServed,
                                   Violation::Kind::full_node,
                                   affected.front(),
                                   {},
                                   {write.node}}});
    return true;
  };
  const protocol::NodeLine& own = owner.view->myself();
  SlotRanges migrating;
  for (const auto& [slot, id] : own.migrating) {
    if (owner.view->claims(slot)) migrating.push_back({slot, slot});
  }
  const SlotRanges stable = subtract_ranges(own.slots, migrating);
  if (!stable.empty() && probe(stable.front().first, own.slots)) return;
  for (const protocol::SlotRange range : migrating) probe(range.first, {range});
}

// Finds the slots in which a client cannot create a key. A GET is routed like that SET.
void probe_slots(const Cluster& cluster, RoutingClient& reader, Evidence& end) {
  using enum Violation::Kind;
  SlotRanges accepted;
  for (const NodeSnapshot& node : end.members.nodes) {
    if (node.view && !is_down(node) && node.view->state_ok)
      append_range(accepted, node.view->myself().slots);
  }
  for (const NodeSnapshot& node : end.members.nodes) {
    if (!node.view || is_down(node)) continue;
    const protocol::NodeLine& owner = node.view->myself();
    if (const SlotRanges refused = subtract_ranges(owner.slots, accepted); !refused.empty()) {
      // The cause is a slot that lacks a running owner in its view.
      const SnapshotResult views =
          PropertyChecker(end).check_views(properties::kViewsAgree, end.task.slots);
      end.unserved_slots.push_back(
          {refused,
           {properties::kSlotsServed, refusing_owner, views.violation.slots, {}, {node.name}}});
    }
    if (!node.view->state_ok) continue;
    if (end.history.may_be_full()) probe_memory(node, reader, end);
    for (const auto& [slot, id] : owner.migrating) {
      if (!node.view->claims(slot)) continue;
      if (reader.read({"GET", name_absent_key(slot)}) || end.history.values.has_denied_access())
        continue;
      const protocol::NodeLine* const peer = node.view->find_node(id);
      const std::string target = peer && !peer->no_addr ? cluster.find_name(peer->address()) : id;
      const protocol::SlotRange range{slot, slot};
      end.unserved_slots.push_back(
          {{range}, {properties::kSlotsServed, unwritable_slot, range, {}, {node.name, target}}});
    }
  }
}

}  // namespace

Monitor::Monitor(Cluster& cluster, const scenario::Scenario& scenario, Subcommand subcommand,
                 std::vector<scenario::CheckSpec> named)
    : cluster_(cluster),
      membership_(scenario),
      history_(cluster, scenario, subcommand, std::move(named)) {
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (const auto* options : {&scenario.servers.options, &node.options}) {
      for (const scenario::ServerOption& option : *options) {
        if (hides_log_notices(option.name.value, option.value))
          incomplete_logs_.insert(node.name.value);
      }
    }
  }
}

std::optional<Violation> Monitor::record_reply(const Exchange& exchange) {
  history_.record_reply(exchange);
  return check_redirection(cluster_, exchange);
}

void Monitor::record_command(const std::string& node, const protocol::Args& args) {
  if (is_call_of(args, "CLUSTER FORGET")) has_forgotten_node_ = true;
  if (is_call_of(args, "CONFIG SET")) {
    for (std::size_t i = 3; i < args.size(); i += 2) {
      if (hides_log_notices(args[i - 1], args[i])) incomplete_logs_.insert(node);
    }
  }
  history_.record_command(node, args);
}

bool Monitor::has_incomplete_log(const std::string& node) {
  return incomplete_logs_.contains(node) ||
         hides_log_notices("loglevel", query_setting(cluster_, node, "loglevel").value_or(""));
}

void Monitor::record_removal(const std::string& node) {
  has_forgotten_node_ = true;
  membership_.record_removal(node);
}

void Monitor::record_new_identity(const std::string& node) {
  NodeSnapshot old = cluster_.snapshot_node(node);
  membership_.record_removal(node);  // with its new ID, it starts outside the cluster
  if (!old.view) return;
  old.name = name_old_identity(node);
  old.status = sim::Status::permanently_down;
  old_identities_.push_back(std::move(old));
}

Quiescence Monitor::await_quiescence(const QuiescenceOptions& options) {
  const scenario::Scenario& scenario = history_.scenario;
  // A scenario's script can dissolve the initial cluster and create another one.
  if (scenario.script) membership_.adopt_new_cluster(cluster_, scenario);
  membership_.mark_promised_nodes_joined();  // so that the checks notice a failed join
  const PrecedingRun run{.node_timeout = sim::milliseconds(scenario.servers.node_timeout_ms),
                         .was_disrupted = history_.was_disrupted(),
                         .has_forgotten_node = has_forgotten_node_,
                         .membership = membership_};
  const Quiescence result = cluster::await_quiescence(cluster_, run, options);
  if (history_.was_disrupted()) history_.observe_all();  // to learn which keys have survived
  return result;
}

ClusterSnapshot Monitor::take_members(const std::vector<protocol::Slot>& key_slots) {
  return membership_.select_members(take_snapshot(key_slots));
}

std::set<NodeIndex> Monitor::list_lost_nodes() const {
  std::set<NodeIndex> nodes;
  for (const Endpoint& node : cluster_.endpoints()) {
    if (!history_.is_tool_test() && cluster_.status(node.name) >= sim::Status::down)
      nodes.insert(history_.index(node.name));
  }
  return nodes;
}

Evidence Monitor::observe() {
  return {history_, take_members(history_.values.list_slots()), list_lost_nodes()};
}

Evidence Monitor::observe_end() {
  Evidence end{.history = history_, .lost_nodes = list_lost_nodes()};
  const auto slots = std::views::keys(history_.values.keys.by_slot());
  ClusterSnapshot snapshot = take_snapshot({slots.begin(), slots.end()});
  for (const NodeIndex node : end.lost_nodes)
    snapshot.nodes[node].status = sim::Status::permanently_down;
  end.members = membership_.select_members(std::move(snapshot));
  end.foreign_nodes = membership_.find_foreign_nodes(cluster_, end.members);
  for (const Endpoint& node : cluster_.endpoints()) {
    if (cluster_.is_partitioned(node.name)) end.partitioned_nodes.insert(node.name);
    end.hides_votes = end.hides_votes || has_incomplete_log(node.name);
  }
  end.requires_full_coverage = history_.scenario.servers.require_full_coverage;
  for (const NodeSnapshot& node : end.members.nodes) {
    const std::optional<ServerReplies> replies = query_server(cluster_, node);
    if (!replies) continue;
    if (end.servers.empty()) {
      const auto setting = query_setting(cluster_, node.name, "cluster-require-full-coverage");
      if (setting) end.requires_full_coverage = *setting == "yes";
    }
    end.servers.emplace(node.name, *replies);
  }
  return end;
}

// Keys that fail alike share one entry.
void Monitor::read_batch(const KnownKeys& batch, RoutingClient& reader, FinalReads reads,
                         Evidence& end) {
  const Values& values = history_.values;
  const bool is_refused = reads == FinalReads::batched && !end.unserved_slots.empty() &&
                          !reader.read({"GET", values.keys.name(batch.front())});
  const auto replies = read_values(values.keys, batch, reader, is_refused);
  properties::SlotKeys& counts = end.keys.back();
  const std::size_t first_failure = end.failed_reads.size();
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const std::optional<protocol::Reply>& reply = replies[i];
    const bool is_initial =
        values.keys.is_initial(batch[i]) && !values.is_traffic_key(values.keys.name(batch[i]));
    if (is_initial) ++counts.total;
    if (!values.find_register(batch[i])->is_exact())  // It may have missed a wrong read.
      end.unchecked.emplace(properties::kNoLostWrites, "a key's history is too ambiguous");
    if (reply && values.accepts(batch[i], *reply)) {
      if (is_refused && is_initial) ++counts.refused;
      if (is_refused) end.refused_keys.push_back(batch[i]);
    } else if (!reply && values.has_denied_access()) {
      end.unchecked.emplace(properties::kNoLostWrites, kDeniedAccess);
    } else {
      FailedRead read = history_.describe_read(batch[i], reply ? &*reply : nullptr);
      const auto describe = [](const FailedRead& each) {
        return std::tie(each.origin, each.weight, each.valid, each.has_reply, each.node,
                        each.violation.values);
      };
      if (end.failed_reads.size() > first_failure &&
          describe(end.failed_reads.back()) == describe(read)) {
        end.failed_reads.back().keys.push_back(batch[i]);
      } else {
        end.failed_reads.push_back(std::move(read));
      }
    }
  }
  if (end.failed_reads.size() > first_failure) history_.observe_keys(batch);
}

Evidence Monitor::read_keys(Evidence end, RoutingClient& reader, FinalReads reads) {
  const Values& values = history_.values;
  probe_slots(cluster_, reader, end);
  const bool needs_values = reads == FinalReads::batched || needs_final_values(end);
  history_.observe(reads == FinalReads::batched ? KnownKeys() : values.keys.all());
  for (const auto& [slot, keys] : needs_values ? values.keys.by_slot() : KeysBySlot()) {
    end.keys.push_back({.slot = slot});
    for (const KnownKeys& batch : list_batches(end, keys, reads))
      read_batch(batch, reader, reads, end);
  }
  for (const std::string& key : values.ttl_suspects) {
    if (history_.is_checked(properties::kNoKeyLoss) && !values.is_unchecked(key))
      end.ttls[key] = reader.read_even_if_down({"PTTL", key});
  }
  return end;
}

// Where a node lists no keys in a slot, it may be hiding them, so this looks up the known keys.
// SOURCE: Redis 8.8.0, clusterCommand, which counts no keys in a slot that the node does not serve.
ClusterSnapshot Monitor::take_snapshot(const std::vector<protocol::Slot>& key_slots) {
  ClusterSnapshot snapshot = cluster_.snapshot(key_slots);
  for (NodeSnapshot& node : snapshot.nodes) {
    if (!node.view || node.keys.empty()) continue;  // it has not answered for any slot
    if (node.in_sync.value_or(false)) continue;     // such a replica is judged by its master's keys
    std::vector<std::string> candidates;
    for (const auto& [slot, keys] : history_.values.keys.by_slot()) {
      const auto* const listed = find_or_null(node.keys, slot);
      if (!listed || !listed->empty() || !cluster_.may_store_keys(node.name, slot)) continue;
      for (const KnownKey key : keys) candidates.push_back(history_.values.keys.name(key));
    }
    const std::optional<StoredKeys> hidden = cluster_.read_stored_keys(node.name, candidates);
    if (!hidden) node.error = kUnknownKeys;
    for (std::size_t i = 0; hidden && i < candidates.size(); ++i) {
      if (hidden->at(i)) node.keys[protocol::key_slot(candidates[i])].push_back(candidates[i]);
    }
  }
  append_range(snapshot.nodes, old_identities_);
  return snapshot;
}

}  // namespace slotlab::cluster
