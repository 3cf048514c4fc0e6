// After each event, update() reads the new log lines and the nodes.conf (the view) of each server
// that has run. The view shows what has changed, and the log shows why. So a line such as "Failover
// election won" is kept as evidence until the view changes.
//
// Two clusters merge when a node of one learns of a node of the other. To tell an accident from a
// deliberate merge, `merges_` records each request to meet: a CLUSTER MEET, or a run of a tool.
#include "tools/servers/run/reason_recorder.h"

#include <utility>

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/reason_text.h"
#include "models/protocol/server_text.h"
#include "models/scenario/involvement.h"
#include "models/scenario/key_writes.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::run {
namespace {

// Returns the number that follows `prefix` in a line of a log, or 0.
std::uint64_t read_logged_number(std::string_view line, std::string_view prefix) {
  line.remove_prefix(std::min(line.size(), line.find(prefix) + prefix.size()));
  return read_digits<std::uint64_t>(line.substr(0, line.find_first_not_of("0123456789")))
      .value_or(0);
}

// Returns the numbers of the databases other than 0 in which the node has keys.
std::vector<std::string> list_other_databases(cluster::Cluster& cluster, const std::string& node) {
  const std::optional<protocol::Reply> reply = cluster.query(node, {"INFO", "keyspace"});
  if (!reply) return {};
  std::vector<std::string> databases;
  for (const std::string_view line : split(reply->text, '\n')) {  // "db1:keys=2,..."
    if (!line.starts_with("db") || line.starts_with("db0:")) continue;
    databases.emplace_back(line.substr(2, line.find(':') - 2));
  }
  return databases;
}

}  // namespace

ReasonRecorder::ReasonRecorder(cluster::ProcessCluster& cluster, const scenario::Scenario& scenario,
                               const std::vector<std::string>& keys)
    : cluster_(cluster),
      keys_(keys),
      // A handshake gets the node timeout, but at least 1 s. SOURCE: Redis 8.8.0, clusterCron.
      merges_(sim::milliseconds(std::max(scenario.servers.node_timeout_ms, 1000U))) {
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    const std::string& name = spec.name.value;
    Node& node = nodes_.emplace_back(Node{.name = name, .shard = ++shard_count_});
    merges_.place_node(name, spec.joined);
    servers_.push_back({.host = cluster.host(name),
                        .log = cluster.follow_log(name),
                        .address = cluster.endpoint(name).address()});
    if (const SharedView view = read_view(node)) set_view(node, view);
    names_by_id_[cluster.initial_id(name)] = name;
  }
  for (Node& node : nodes_) {  // A replica shares the shard and the keys of its master.
    const std::string master = scenario::find_initial_shard(scenario, node.name);
    node.shard = find_node(master)->shard;
    for (const std::string& key : scenario.node(master)->key_names()) node.keys.insert(key);
    node.first_keys = node.keys;
  }
}

ReasonRecorder::Server& ReasonRecorder::get_server(const Node& node) {
  return servers_[static_cast<std::size_t>(&node - nodes_.data())];
}

std::vector<const ReasonRecorder::Node*> ReasonRecorder::list_running() const {
  std::vector<const Node*> running;
  for (const Node& node : nodes_) {
    if (node.view && cluster_.status(node.name) == sim::Status::up) running.push_back(&node);
  }
  return running;
}

const AcknowledgedWrite* ReasonRecorder::find_write(const properties::Violation& violation) const {
  // A client may add a unique element to a key with each write, which identifies a lost write.
  const bool has_element = violation.kind == properties::Violation::Kind::lost_element;
  return find_or_null(writes_, std::pair(violation.key, has_element ? violation.values[0] : ""));
}

// A server does not log an eviction, and only counts it. Each other way in which a master loses a
// key is observed when it happens.
void ReasonRecorder::observe_evictions(protocol::Slot slot) {
  for (const Node* node : list_running()) {
    const auto info = cluster_.query(node->name, {"INFO", "stats"});
    const auto count =
        read_number<std::size_t>(protocol::find_info_field(info ? info->text : "", "evicted_keys"));
    if (count.value_or(0) == 0) continue;
    ++event_;
    observe_keys(get_node(node->name), {{slot, slot}},
                 {.trigger = Trigger::eviction, .count = *count});
  }
}

cause::ReasonLog ReasonRecorder::make_history(const properties::Violation& violation) {
  const protocol::Slot slot =
      violation.slots ? violation.slots->first : protocol::key_slot(violation.key);
  observe_evictions(violation.key.empty() ? slot : protocol::key_slot(violation.key));
  const auto name_owner = [&](const SharedView& view) {
    const protocol::NodeLine* const line = view->find_owner(slot);
    return line ? find_name(line->id) : "";
  };
  const auto name_peer = [&](const std::vector<protocol::OpenSlot>& slots) {
    const auto* const open = find_by(slots, &protocol::OpenSlot::slot, slot);
    return open ? find_name(open->id) : "";
  };
  cause::ReasonLog history;
  for (const Node& node : nodes_) {
    if (!node.first_view) continue;
    const protocol::NodeLine& self = node.first_view->myself();
    cause::InitialSlotView initial{node.name, find_name(self.master_id),
                                   name_owner(node.first_view), name_peer(self.importing),
                                   name_peer(self.migrating)};
    if (node.first_keys.contains(violation.key)) initial.keys[violation.key] = {};
    append_range(history, list_initial_reasons(initial, {slot, slot}));
  }
  const std::size_t first_change = history.size();
  // Each change gets an even number, so that a write fits between two.
  for (const RecordedReason& change : changes_) history.emplace_back(change).event *= 2;
  const std::string& check = violation.detected_by();
  const AcknowledgedWrite* const write = find_write(violation);
  if (write && check != properties::kNoKeyLoss && check != properties::kNoOrphanedKeys) {
    const auto next =
        history.begin() + static_cast<std::ptrdiff_t>(first_change + write->earlier_changes);
    history.insert(next, {{.effect = Effect::store_key,
                           .trigger = Trigger::command,
                           .node = write->node,
                           .keys = {violation.key},
                           .value = "the lost write"},
                          std::prev(next)->event + 1});
  }
  for (const Node* node :
       list_running()) {  // Only the last owner in a view of a third node is known.
    const std::string owner = name_owner(node->view);
    const cause::HistoryIndex index(history, slot, {});
    const cause::RecordedReason* const known = index.find_owner(node->name, index.end());
    if (owner == node->name || (known && known->peer == owner)) continue;
    history.push_back(
        {{.effect = Effect::list_owner, .node = node->name, .peer = owner, .slots = {{slot, slot}}},
         2 * event_ + 2});
  }
  return history;
}

bool ReasonRecorder::has_lost(const std::string& key) const {
  const protocol::Slot slot = protocol::key_slot(key);
  const auto serves_key = [&](const Node* node) {
    const protocol::NodeLine& self = node->view->myself();
    if (!is_claimed(node->view, slot) && !(self.master && contains_slot(self.importing, slot)))
      return false;
    const std::optional<cluster::StoredKeys> stored = cluster_.read_stored_keys(node->name, {key});
    return !stored || stored->front().has_value();
  };
  const auto is_deletion = [&](const RecordedReason& change) {
    return change.effect == Effect::remove_key && change.trigger == Trigger::command &&
           contains(change.keys, key);
  };
  return std::ranges::none_of(list_running(), serves_key) &&
         std::ranges::none_of(changes_, is_deletion);
}

std::optional<RecordedDamage> ReasonRecorder::find_damage() {
  std::map<std::string, std::string> successors;  // by the master that they have replaced
  for (const RecordedReason& change : changes_) {
    if (change.effect == Effect::promote) successors[change.peer] = change.node;
    if (change.effect == Effect::promote || change.effect == Effect::follow)
      successors.erase(change.node);
    if (change.effect != Effect::give_up_slot || change.trigger != Trigger::greater_epoch ||
        find_or_default(successors, change.peer) != change.node) {
      continue;
    }
    RecordedDamage damage{.violation = {.property = properties::kNoUndoneFailover,
                                        .slots = change.slots.front(),
                                        .nodes = {change.peer, change.node}},
                          .history = {}};
    damage.history = make_history(damage.violation);
    std::erase_if(damage.history, [&](const auto& each) { return each.event > 2 * change.event; });
    return damage;
  }
  const std::string* const key = find_first_if(keys_, [&](auto& each) { return has_lost(each); });
  if (key == nullptr) return {};
  const protocol::Slot slot = protocol::key_slot(*key);
  observe_evictions(slot);
  ++event_;
  for (const Node* node : list_running()) {  // A master may have deleted its copy unnoticed.
    if (node->view->myself().master) observe_keys(get_node(node->name), {{slot, slot}});
  }
  const properties::Violation loss{.property = properties::kNoKeyLoss, .key = *key};
  return RecordedDamage{loss, make_history(loss)};
}

void ReasonRecorder::add(const Node& node, protocol::Reason reason) {
  reason.node = node.name;
  changes_.push_back({std::move(reason), event_, now(), node.shard});
}

SharedView ReasonRecorder::set_view(Node& node, SharedView view) {
  names_by_id_[view->myself().id] = node.name;
  for (const protocol::NodeLine& line : view->nodes) {
    if (node.never_owned.empty() || line.slots.empty()) continue;
    node.never_owned = subtract_ranges(std::move(node.never_owned), line.slots);
  }
  if (!node.first_view) node.first_view = view;
  return std::exchange(node.view, std::move(view));
}

void ReasonRecorder::observe_keys(Node& node, const protocol::SlotRanges& slots,
                                  protocol::Reason removal) {
  const auto is_in_slots = [&](const auto& key) {
    return protocol::contains_slot(slots, protocol::key_slot(key));
  };
  const std::vector<std::string> wanted = filter_to_vector(keys_, is_in_slots);
  const std::optional<cluster::StoredKeys> stored = cluster_.read_stored_keys(node.name, wanted);
  if (!stored) return;
  protocol::Reason arrival{.effect = Effect::store_key};
  removal.effect = Effect::remove_key;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const std::string& key = wanted[i];
    const bool is_stored = stored->at(i).has_value();
    if (is_stored ? !node.keys.insert(key).second : node.keys.erase(key) == 0) continue;
    protocol::Reason& change = is_stored ? arrival : removal;
    change.keys.push_back(key);
    change.slots.push_back({protocol::key_slot(key), protocol::key_slot(key)});
  }
  if (!arrival.keys.empty()) add(node, arrival);
  if (!removal.keys.empty()) add(node, removal);
}

bool ReasonRecorder::has_met(const std::string& node, const protocol::Args& meet,
                             sim::Instant since) const {
  const std::string address = meet[2] + ":" + meet[3];
  const SharedView& view = find_node(node)->view;  // nodes.conf omits pending handshakes
  if (view && contains(view->nodes, address, &protocol::NodeLine::address)) return true;
  if (cluster_.find_name(address) == node) return true;  // a MEET with itself
  return find_or_default(known_until_, std::pair(node, address)) > since;
}

void ReasonRecorder::update() {
  // `redis-cli --cluster fix` assigns uncovered slots one by one in random order, which makes
  // nodes.conf long and changes it each time. Such a file is therefore parsed only at intervals.
  constexpr std::size_t kLongConfigBytes = 4096;
  constexpr sim::Duration kLongConfigInterval = sim::milliseconds(50);
  for (Node& node : nodes_) {
    const Server& server = get_server(node);
    const bool is_throttled = running_fixes_ > 0 && server.config.size() > kLongConfigBytes;
    if (!is_throttled || cluster_.now() >= server.update_time + kLongConfigInterval) update(node);
  }
}

void ReasonRecorder::update(Node& node) {
  Server& server = get_server(node);
  const std::uint64_t activations = cluster_.simulation().activation_count(server.host);
  if (activations == server.activations) return;  // the process has not run since the last update
  server.activations = activations;
  server.update_time = cluster_.now();
  // Handling a log line can query the server, which may then log more. Read until no line is left,
  // so that the log is not behind the nodes.conf that is read next.
  for (auto lines = server.log.take_messages(); !lines.empty();
       lines = server.log.take_messages()) {
    for (const std::string& line : lines) read_log_line(node, line);
  }
  record_view_changes(node);
}

void ReasonRecorder::record_fault(const sim::Fault& fault) {
  if (fault.recovery || find_node(fault.actor) == nullptr) return;
  Node& node = get_node(fault.actor);
  ++event_;
  if (fault.kind == sim::FaultKind::pause) add(node, {Effect::stall});
  if (fault.kind == sim::FaultKind::partition && !fault.peer.empty())
    add(node, {.effect = Effect::partition, .peer = fault.peer});
  if (fault.kind != sim::FaultKind::crash) return;
  add(node, {Effect::crash, fault.power_loss ? Trigger::power_loss : Trigger::unknown});
  if (!fault.power_loss) return;
  get_server(node).evidence.is_from_disk = true;
  record_view_changes(node);
  get_server(node).evidence.is_from_disk = false;
}

void ReasonRecorder::record_exit(const std::string& name) {
  ++event_;
  add(get_node(name), {Effect::crash, Trigger::command});
}

void ReasonRecorder::record_edit(const std::string& name) {
  ++event_;
  add(get_node(name), {Effect::edit_config});
  record_view_changes(get_node(name), /*is_edit=*/true);
}

void ReasonRecorder::record_write(const std::string& name, const std::string& key,
                                  const std::string& element) {
  if (Node& node = get_node(name); node.keys.insert(key).second) {
    ++event_;
    const protocol::Slot slot = protocol::key_slot(key);
    add(node, {.effect = Effect::store_key, .slots = {{slot, slot}}, .keys = {key}});
  }
  writes_[{key, element}] = {name, now(), changes_.size()};
}

void ReasonRecorder::record_other_databases(const std::string& key) {
  ++event_;
  for (const Node& node : nodes_) {
    if (!node.view || !node.view->myself().master) continue;
    for (const std::string& database : list_other_databases(cluster_, node.name)) {
      cluster_.query(node.name, {"SELECT", database});
      const auto value = cluster_.query(node.name, {"GET", key});
      cluster_.query(node.name, {"SELECT", "0"});
      if (!value || value->type != protocol::Reply::Type::bulk) continue;
      add(node, {.effect = Effect::keep_keys,
                 .trigger = Trigger::stored_keys,
                 .keys = {key},
                 .message = database});
    }
  }
}

void ReasonRecorder::record_request(const std::string& name, const protocol::Args& args) {
  Node& node = get_node(name);
  ++event_;
  if (scenario::deletes_keys(args))
    observe_keys(node, protocol::kEverySlot);  // These are not its effect.
  if (is_call_of(args, "CLUSTER")) get_server(node).pending.push_back(args);
  if (const cluster::Endpoint* peer = find_meet_peer(cluster_, args))
    merges_.begin_request(name + " " + join_with_spaces(args), {name, peer->name});
}

void ReasonRecorder::record_reply(const std::string& name, const protocol::Args& args,
                                  bool is_error) {
  Node& node = get_node(name);
  ++event_;
  if (is_call_of(args, "MIGRATE", /*min_operands=*/3)) record_moved_keys(node, args);
  if (scenario::deletes_keys(args))
    observe_keys(node, protocol::kEverySlot,
                 {.trigger = Trigger::command, .command = to_upper(args[0])});
  std::vector<protocol::Args>& pending = get_server(node).pending;
  if (const auto sent = std::ranges::find(pending, args); sent != pending.end())
    pending.erase(sent);
  if (is_call_of(args, "CLUSTER MEET"))
    merges_.end_request(name + " " + join_with_spaces(args), is_error, now());
}

void ReasonRecorder::record_tool_start(const std::string& tool, const std::string& subcommand,
                                       const std::vector<std::string>& nodes) {
  if (subcommand == "fix") ++running_fixes_;
  merges_.begin_request(tool, nodes);
}

void ReasonRecorder::record_tool_end(const std::string& tool, const std::string& subcommand,
                                     bool has_sent_meet) {
  merges_.end_request(tool, /*is_refused=*/!has_sent_meet, now());
  if (subcommand != "fix") return;
  for (Node& node : nodes_) update(node);  // during `fix`, update() may have skipped some
  --running_fixes_;
}

// SOURCE, for both functions: the messages of Redis 6.2.6 to 8.8.0, and of Valkey 9.0.3 and 9.1.0.
void ReasonRecorder::read_evidence(std::string_view line, Evidence& evidence) {
  struct LoggedTrigger {
    const char* text;
    std::optional<Trigger> Evidence::* change;
    Trigger trigger;
  };
  static constexpr LoggedTrigger kLoggedTriggers[] = {
      {"configEpoch collision", &Evidence::epoch, Trigger::collision},
      // This is BUMPEPOCH, unless another line shows an import or a takeover.
      {"New configEpoch set to", &Evidence::epoch, Trigger::command},
      {"Epoch updated after importing", &Evidence::epoch, Trigger::import},
      {"is ready to takeover slots", &Evidence::gain, Trigger::atomic},
      {"completed successfully. This node", &Evidence::gain, Trigger::atomic},
      {"Clear my importing source", &Evidence::gain, Trigger::dropped},
      {"I have keys for unassigned slot", &Evidence::gain, Trigger::stored_keys},
      {"-> failover-granted", &Evidence::loss, Trigger::granted},
      {"assigned to another node. Deleting keys", &Evidence::removal, Trigger::stored_keys},
      {"Deleting keys in dirty slot", &Evidence::removal, Trigger::lost_slot},
      {"Migrating to orphaned", &Evidence::role, Trigger::orphaned_master},
      {"I'm a sub-replica!", &Evidence::role, Trigger::sub_replica}};
  for (const auto& [text, change, trigger] : kLoggedTriggers) {
    if (line.find(text) != line.npos) evidence.*change = trigger;
  }
  for (const char* prefix : {"Assigning slot ", "Epoch updated after importing slot "}) {
    if (line.find(prefix) == line.npos) continue;
    evidence.assigned.insert(static_cast<protocol::Slot>(read_logged_number(line, prefix)));
  }
}

void ReasonRecorder::read_log_line(Node& node, std::string_view line) {
  Server& server = get_server(node);
  const auto has = [&](std::string_view text) { return line.find(text) != line.npos; };
  const auto add_line = [&](Effect effect, Trigger trigger = {}) {
    add(node, {.effect = effect, .trigger = trigger, .message = std::string(line)});
  };
  read_evidence(line, server.evidence);
  ++event_;
  using Logged = cluster::NodeEvent::Kind;
  const std::vector<cluster::NodeEvent> events = parse_log_events(cluster_, node.name, line);
  const auto is = [&](Logged kind) { return !events.empty() && events.front().kind == kind; };
  if (is(Logged::start)) {
    record_restart(node);
  } else if (has("sync: Finished with success") || has("Successful partial resync")) {
    const std::string master = node.view ? find_name(node.view->myself().master_id) : "";
    const bool is_partial = has("partial");
    add(node, {.effect = Effect::sync,
               .trigger = is_partial ? Trigger::replication : Trigger::unknown,
               .peer = master});
    observe_keys(node, protocol::kEverySlot,
                 {.trigger = is_partial ? Trigger::replication : Trigger::sync, .peer = master});
  } else if (has("failover") && has(" request accepted")) {
    server.failover.record_request(has("Forced"));
  } else if (has("Manual failover timed out")) {
    server.failover.record_request_timeout();
    add_line(Effect::abort_failover);
  } else if (has("Currently unable to failover: Disconnected")) {
    add(node,
        {.effect = Effect::skip_election,
         .message =
             "it has been disconnected for longer than cluster-replica-validity-factor allows"});
  } else if (is(Logged::candidacy)) {
    server.failover.record_election_start();
    // Its keys are read now, so that a deletion at its promotion shows.
    observe_keys(node, protocol::kEverySlot, {.trigger = Trigger::replication});
    ++event_;
    add(node, {.effect = Effect::request_votes,
               .peer = node.view ? find_name(node.view->myself().master_id) : "",
               .message = std::string(line)});
  } else if (is(Logged::victory)) {
    server.failover.record_victory();
  } else if (is(Logged::promotion)) {
    server.failover.record_takeover();
  } else if (has("New slot import job created")) {
    add(node, {Effect::start_job});
  } else if (has("Write pause timeout")) {
    add_line(Effect::resume_writes, Trigger::timeout);
  } else if (has("Write loss risk")) {
    add_line(Effect::resume_writes);
  } else if (has("payload version or checksum are wrong")) {
    add_line(Effect::reject_key);
  } else if (has("This destination is sending an error") && has("NOREPLICAS")) {
    const RecordedReason* const last = changes_.empty() ? nullptr : &changes_.back();
    if (last == nullptr || last->effect != Effect::reject_key)
      add_line(Effect::reject_key, Trigger::no_replica);
  } else if (has("== CRITICAL ==")) {
    add_line(Effect::log, Trigger::command);
  } else if (is(Logged::vote) || has("Clear my importing source") || has("as failing (quorum") ||
             has("Sending MEET") || has("Ignore stale message") ||
             has("Address updated for node") || has("User requested shutdown")) {
    add_line(Effect::log);  // shown in the trace
  }
}

void ReasonRecorder::record_restart(Node& node) {
  Server& server = get_server(node);
  server.failover.record_restart();
  // At a new address, the node may be mistaken for a member of another cluster and join it. That is
  // an accident even if an old MEET once asked for it in vain, so such requests expire now.
  const std::string address = cluster_.endpoint(node.name).address();
  if (std::exchange(server.address, address) != address) merges_.expire_requests(now());
  add(node, {Effect::restart});
  observe_keys(node, protocol::kEverySlot,
               {.trigger = std::exchange(server.evidence.removal, {}).value_or(Trigger::disk)});
}

SharedView ReasonRecorder::read_view(Node& node) {
  Server& server = get_server(node);
  std::optional<std::string> config = cluster_.simulation().read_file(server.host, "nodes.conf");
  if (!config || *config == server.config) return nullptr;
  server.config = std::move(*config);
  try {
    return std::make_shared<properties::LocalView>(
        cluster::parse_local_view(server.config, "nodes.conf"));
  } catch (const InputError&) {
    return nullptr;  // a fork of Redis may use another format; no causes are found then
  }
}

// Valkey also saves in the background, so an older file can replace that of a promotion for a
// moment. A master with slots only follows a master with a greater epoch, and logs that.
bool ReasonRecorder::is_outdated(const Node& node, const properties::LocalView& view) {
  const Evidence& evidence = get_server(node).evidence;
  if (!node.view || node.view->myself().slots.empty() || evidence.role || evidence.is_from_disk)
    return false;
  const protocol::NodeLine* const master = view.find_node(view.myself().master_id);
  return master && master->epoch < node.view->myself().epoch;
}

void ReasonRecorder::record_view_changes(Node& node, bool is_edit) {
  const SharedView view = read_view(node);
  if (!view || (!is_edit && is_outdated(node, *view))) return;
  const SharedView before = set_view(node, view);
  if (!before) return;                                    // this is the node's first view
  if (!get_server(node).evidence.is_from_disk) ++event_;  // It belongs to the crash.
  for (const auto& line : before->nodes) known_until_[{node.name, line.address()}] = now();
  if (before->myself().id != view->myself().id) {
    merges_.record_reset(node);
    names_by_id_[before->myself().id] = cluster::name_old_identity(node.name);  // Others list it.
    node.shard = ++shard_count_;
    add(node, {Effect::new_id});
    if (!before->myself().slots.empty())
      add(node, {.effect = Effect::give_up_slot, .slots = before->myself().slots});
    return;
  }
  record_merges(node, before, is_edit);
  Server& server = get_server(node);
  Evidence evidence = std::exchange(server.evidence, {});
  evidence.failover = server.failover.result();
  server.failover.record_view(before->myself(), view->myself());
  record_differences(node, before, evidence);
}

// Tests each peer that is new in the node's view for a merge of two clusters.
void ReasonRecorder::record_merges(const Node& node, const SharedView& before, bool is_edit) {
  for (const protocol::NodeLine& line : node.view->nodes) {
    if (before->find_node(line.id) != nullptr) continue;
    const Node* const peer = find_node(find_name(line.id));
    if (peer == nullptr || peer == &node || !peer->view) continue;
    if (auto merge = merges_.record_new_peer(node, *before, *peer, is_edit)) add(node, *merge);
  }
}

// Keys that a MIGRATE has moved are not lost when the source gives up the slot.
void ReasonRecorder::record_moved_keys(Node& source, const protocol::Args& migrate) {
  Node* const target =
      find_by(nodes_, &Node::name, cluster_.find_name(migrate[1] + ":" + migrate[2]));
  for (const std::string& key : migrate) {  // any argument that names a key of the source
    if (target == nullptr || !source.keys.contains(key)) continue;
    const auto stored = cluster_.read_stored_keys(source.name, {key});
    if (!stored || stored->front().has_value()) continue;
    source.keys.erase(key);
    target->keys.insert(key);
    const protocol::SlotRanges slots = {{protocol::key_slot(key), protocol::key_slot(key)}};
    add(*target,
        {.effect = Effect::store_key, .trigger = Trigger::migrate, .slots = slots, .keys = {key}});
    add(source, {.effect = Effect::remove_key,
                 .trigger = Trigger::migrate,
                 .peer = target->name,
                 .slots = slots,
                 .keys = {key}});
  }
}

}  // namespace slotlab::run
