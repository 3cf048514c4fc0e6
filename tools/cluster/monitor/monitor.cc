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
std::vector<KnownKeys> list_batches(const Evidence& end, const KnownKeys& keys) {
  constexpr std::size_t kMaxBatch = 200;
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
    if (batch.size() == kMaxBatch) batches.push_back(std::exchange(batch, {}));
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

bool is_user_key(const Values& values, KnownKey key) {
  return values.keys.is_initial(key) && !values.is_traffic_key(values.keys.name(key));
}

// Counts a key that reads wrongly or not at all. Returns whether it is lost without an excuse.
bool count_damaged_key(KnownKey key, const KeyContents& valid, properties::SlotKeys& counts,
                       Evidence& end) {
  const Values& values = end.history.values;
  const std::string& name = values.keys.name(key);
  const std::uint64_t writes = find_or_default(values.weights, name, std::uint64_t{1});
  if (const NodeSnapshot* const holder = find_holder(end, key, valid)) {
    if (!is_user_key(values, key)) end.outcome.holder = holder->name;
    (is_user_key(values, key) ? counts.unreadable : counts.unreadable_writes) += writes;
    return false;
  }
  const properties::Excuse excuse = excuse_loss(end, key, valid);
  if (is_user_key(values, key) && !find_holder(end, key, {kKeyExists})) {
    ++counts.lost;
  } else {
    end.lost_writes.push_back(name);
    const bool is_lag =
        values.is_traffic_key(name) && excuse.kind == properties::Excuse::Kind::unreplicated_write;
    (is_lag ? end.unreplicated_writes : counts.lost_writes) += writes;
  }
  return excuse.empty();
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
    append_range(end.outcome.full_slots, affected);
    append_if_absent(end.outcome.full_masters, write.node);
    end.unserved_slots.push_back(
        {properties::kSlotsServed, Violation::Kind::full_node, affected.front(), {}, {write.node}});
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
  properties::Outcome& outcome = end.outcome;
  SlotRanges claimed, accepted;
  for (const NodeSnapshot& node : end.members.nodes) {
    if (!node.view || is_down(node)) continue;
    outcome.has_open_slot |= !node.view->myself().open_slots().empty();
    append_range(claimed, node.view->myself().slots);
    if (node.view->state_ok) append_range(accepted, node.view->myself().slots);
  }
  const SlotRanges required = intersect_ranges(protocol::kEverySlot, end.task.slots);
  if (is_violated(check_views(end, properties::kSlotHasOwner, required)))
    outcome.unowned_slots = subtract_ranges(required, claimed);
  for (const NodeSnapshot& node : end.members.nodes) {
    if (!node.view || is_down(node)) continue;
    const protocol::NodeLine& owner = node.view->myself();
    if (const SlotRanges refused = subtract_ranges(owner.slots, accepted); !refused.empty()) {
      append_range(outcome.refused_slots, refused);
      outcome.refusing_masters.push_back(node.name);
      // The cause is a slot that lacks a running owner in its view.
      const SnapshotResult views = check_views(end, properties::kViewsAgree, required);
      end.unserved_slots.push_back(
          {properties::kSlotsServed, refusing_owner, views.violation.slots, {}, {node.name}});
    }
    if (!node.view->state_ok) continue;
    if (end.history.may_be_full()) probe_memory(node, reader, end);
    for (const auto& [slot, id] : owner.migrating) {
      if (!node.view->claims(slot)) continue;
      if (reader.read({"GET", name_absent_key(slot)}) || end.history.values.has_denied_access())
        continue;
      const protocol::NodeLine* const peer = node.view->find_node(id);
      outcome.unwritable_slots.push_back({slot, slot});
      end.unserved_slots.push_back(
          {properties::kSlotsServed,
           unwritable_slot,
           {{slot, slot}},
           {},
           {node.name, peer && !peer->no_addr ? cluster.find_name(peer->address()) : id}});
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

std::set<std::string> Monitor::list_lost_nodes() const {
  std::set<std::string> nodes;
  for (const Endpoint& node : cluster_.endpoints()) {
    if (!history_.is_tool_test() && cluster_.status(node.name) >= sim::Status::down)
      nodes.insert(node.name);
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
  for (NodeSnapshot& node : snapshot.nodes) {
    if (end.lost_nodes.contains(node.name)) node.status = sim::Status::permanently_down;
  }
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

// Rating a wrong value takes queries, so the first permanent violation ends that for the batch.
void Monitor::read_examples(const KnownKeys& batch, RoutingClient& reader,
                            properties::SlotKeys& counts, Evidence& end) {
  const Values& values = history_.values;
  const bool is_refused =
      !end.unserved_slots.empty() && !reader.read({"GET", values.keys.name(batch.front())});
  const auto replies = read_values(values.keys, batch, reader, is_refused);
  std::set<std::pair<std::optional<properties::Excuse::Kind>, bool>> kinds;  // that have examples
  bool has_permanent_violation = false, is_observed = false;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const std::string& key = values.keys.name(batch[i]);
    const std::optional<protocol::Reply>& reply = replies[i];
    if (is_user_key(values, batch[i])) ++counts.total;
    if (values.wrong_reads.contains(key) || !values.find_register(batch[i])->is_exact())
      end.values[key] = reply;
    if (reply && values.accepts(batch[i], *reply)) {
      if (is_refused && is_user_key(values, batch[i])) ++counts.refused;
      continue;
    }
    if (!std::exchange(is_observed, true)) history_.observe_keys(batch);
    const KeyContents valid = values.find_register(batch[i])->possible_values();
    if ((reply || !valid.contains(kKeyAbsent)) && count_damaged_key(batch[i], valid, counts, end) &&
        std::exchange(end.outcome.permanent, properties::OutcomeKind::data_loss) ==
            properties::OutcomeKind::done)
      end.values[key] = reply;
    if (has_permanent_violation) continue;
    if (reply) history_.record_read(key, *reply);
    const auto loss =
        reply ? check_read(history_, key, *reply, end.lost_nodes) : check_stored(end, key);
    const auto excuse = loss ? std::optional(loss->excuse.kind) : std::nullopt;
    if (kinds.emplace(excuse, values.is_traffic_key(key)).second) end.values[key] = reply;
    has_permanent_violation = loss && loss->excuse.empty();
  }
}

Evidence Monitor::read_keys(Evidence end, RoutingClient& reader, FinalReads reads) {
  const Values& values = history_.values;
  probe_slots(cluster_, reader, end);
  const bool needs_values = needs_final_values(end);
  if (reads == FinalReads::all) history_.observe_keys(values.keys.all());
  if (reads == FinalReads::examples) {
    for (const auto& [slot, keys] : values.keys.by_slot()) {
      properties::SlotKeys counts{.slot = slot};
      for (const KnownKeys& batch : list_batches(end, keys))
        read_examples(batch, reader, counts, end);
      end.outcome.add_keys(counts);
    }
    for (const LostData& loss : list_lost_data(end)) {
      append_range(end.outcome.lost_slots, loss.slots);
      end.outcome.lost_masters.push_back(loss.violation.nodes.front());
      if (loss.violation.excuse.empty()) end.outcome.permanent = properties::OutcomeKind::data_loss;
      end.lost_shards.push_back(loss.violation);
    }
    SIM_ASSERT(end.outcome.permanent <= end.outcome.kind());
  } else if (needs_values) {
    for (const KnownKey known : values.list_keys()) {
      const std::string key = values.keys.name(known);
      if (values.is_unchecked(key)) continue;
      const auto& reply = end.values[key] = reader.read_even_if_down({"GET", key});
      if (reply) history_.record_read(key, *reply);
    }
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
