// history.h introduces contents, risks and stale masters. A risk passes through three steps:
//   1. A crash, a failover or a write to a stale master adds it. Its `holder` had the content.
//   2. dismiss_risks() removes it if the content is seen to have survived.
//   3. rate_loss() accepts a remaining risk as an excuse.
// A risk is stored as LossFacts. properties::classify() decides whether such facts excuse a loss.
#include "tools/cluster/monitor/history.h"

#include <algorithm>

#include "models/client/program.h"
#include "models/protocol/slot_ranges.h"
#include "sim/base/text.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::cluster {

History::History(Cluster& cluster, const scenario::Scenario& scenario) : cluster_(cluster) {
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    NodeRecord& record = nodes_[spec.name.value];
    record.is_master = !spec.replica_of;
    record.has_aof = scenario.servers.persist_keys;
    for (const scenario::KeysInSlot& slot : spec.keys) {
      for (const auto& key : slot.names) {
        record.keys[key.value] = {KeyContent(kKeyExists), KeyContent(client::kInitialValue)};
        observer_.add_key({"GET", key.value});
      }
    }
  }
  cluster_.set_listener(this);
}

History::~History() { cluster_.set_listener(nullptr); }

void History::on_fault(const sim::Fault& fault) {
  if (fault.recovery || !nodes_.contains(fault.actor)) return;
  was_disrupted_ = true;
  recheck_risks();
  for (const std::string& name : {fault.actor, fault.peer}) {
    if (!nodes_.contains(name)) continue;
    NodeRecord& record = nodes_.at(name);
    record.had_fault = true;
    // The fault may keep a stale master from learning of its failover, which excuses later writes.
    if (record.is_stale()) record.replacement->is_stale_by_fault = true;
  }
  if (!is_process_fault(fault.kind)) return;  // neither a crash nor a pause
  observe(fault.actor, keys());               // the last chance: the node is about to stop replying
  NodeRecord& record = nodes_.at(fault.actor);
  const auto query = [&](const char* name) { return query_setting(cluster_, fault.actor, name); };
  if (const auto appendonly = query("appendonly")) {  // CONFIG SET may have changed it
    record.has_aof = *appendonly == "yes";
    record.syncs_aof = query("appendfsync").value_or("always") == "always";
  }
  const bool keeps_aof = record.has_aof && (record.syncs_aof || !fault.power_loss);
  const bool is_durable = record.saved_at_shutdown || keeps_aof;
  if (fault.kind == sim::FaultKind::crash && !is_durable) add_unsaved_risks(fault.actor);
}

// What a master has not written to disk is at risk. With an AOF, a restart ignores the last SAVE.
void History::add_unsaved_risks(const std::string& name) {
  const NodeRecord& record = nodes_.at(name);
  if (!record.is_master || record.is_stale()) return;  // if stale, its failover has the risks
  for (const std::string& key : keys()) {
    const bool restores_key = !record.has_aof && record.saved_keys.contains(key);
    for (const KeyContent& content : record.list_losable_contents(key)) {
      if (restores_key && record.saved_keys.at(key).contains(content)) continue;
      add_risk(key, content, {.holder = name, .holder_was_master = true, .was_volatile = true});
    }
  }
}

void History::record_deletion(const std::string& node) {
  NodeRecord& record = nodes_.at(node);
  record.saved_at_shutdown = false;
  record.saved_keys.clear();
  add_unsaved_risks(node);
}

void History::on_event(const NodeEvent& event) {
  using Kind = NodeEvent::Kind;
  if (!nodes_.contains(event.node)) return;
  if (event.kind == Kind::start) {
    shut_down_.erase(event.node);
    nodes_.at(event.node).is_forcing_failover = false;
    nodes_.at(event.node).saved_at_shutdown = false;
    observe(event.node, keys());
  } else if (event.kind == Kind::last_save) {
    nodes_.at(event.node).saved_at_shutdown = true;
    // Its SHUTDOWN was recorded as a crash, which put its keys at risk. But it has saved them all.
    for (const std::string& key : keys()) dismiss_risks(event.node, key);
  } else if (event.kind == Kind::promotion) {
    on_promotion(event.node);
  } else if (event.kind == Kind::follow) {
    if (nodes_.at(event.node).is_master) on_demotion(event.node);
  } else {
    elections_.record(event, cluster_);
  }
}

// Records a failover for each node that, as last observed, claims a slot of the promoted node.
void History::on_promotion(const std::string& successor) {
  NodeRecord& promoted = nodes_.at(successor);
  promoted.replacement.reset();
  promoted.view.reset();
  observe_all();  // This sets `promoted.view` again, unless the node does not reply.
  if (!promoted.view) return;
  for (const auto& [name, record] : nodes_) {
    if (name == successor || !record.view || record.is_stale()) continue;
    const auto taken = intersect_ranges(record.view->myself().slots, promoted.view->myself().slots);
    if (!taken.empty()) record_failover(/*old_master=*/name, successor, taken.front().first);
  }
  // Only now is it known whom this node succeeds. What it has got from that master has survived.
  for (const std::string& key : keys()) dismiss_risks(successor, key);
  promoted.is_forcing_failover = false;
}

void History::record_failover(const std::string& old_master, const std::string& successor,
                              protocol::Slot slot) {
  NodeRecord& master = nodes_.at(old_master);
  const NodeRecord& promoted = nodes_.at(successor);
  const std::string& master_id = master.view->myself().id;
  const protocol::NodeLine* master_line = promoted.view->find_node(master_id);
  const protocol::NodeLine* successor_line = master.view->find_node(promoted.view->myself().id);
  const bool was_flagged = master_line != nullptr && master_line->fail;
  const bool has_failed = cluster_.status(old_master) != sim::Status::up || was_flagged;
  master.replacement = Replacement{
      .master = old_master,
      .successor = successor,
      .slot = slot,
      .was_forced = promoted.is_forcing_failover,
      .is_stale_by_fault = has_failed || cluster_.is_partitioned(old_master),
      .was_master_of_successor = successor_line && successor_line->master_id == master_id};
  failovers_.push_back({old_master, successor, /*follows_fault=*/master.had_fault});
  // In a coordinated failover, the successor first catches up with the master, and so nothing that
  // was written before may be lost. Otherwise, each content that the successor lacks is at risk.
  if (!has_failed && !promoted.is_forcing_failover) return;
  LossFacts facts = master.replacement->describe_lost_write();
  facts.holder_failed = has_failed;  // a mere partition excuses only the writes that follow
  for (const std::string& key : keys()) {
    if (promoted.unreadable.contains(key)) continue;
    for (const KeyContent& content : master.list_losable_contents(key)) {
      if (!promoted.holds(key, content)) add_risk(key, content, facts);
    }
  }
}

LossFacts History::Replacement::describe_lost_write() const {
  return {.holder = master,
          .successor = successor,
          .holder_was_master = true,
          .holder_failed = is_stale_by_fault,
          .failover_was_forced = was_forced,
          .was_unreplicated = true};
}

// A1 has replaced its master A, which is still stale. If A1 now becomes a replica again and sees
// the slot back at A, then A has undone the failover.
void History::on_demotion(const std::string& demoted) {
  observe(demoted, keys());
  nodes_.at(demoted).saved_keys.clear();  // a full sync replaces the file
  const std::optional<properties::LocalView>& view = nodes_.at(demoted).view;
  for (auto& [old_master, record] : nodes_) {
    if (!view || !record.is_stale() || record.replacement->successor != demoted) continue;
    const protocol::NodeLine* const owner = view->find_owner(record.replacement->slot);
    if (owner == nullptr || owner->id != record.view->myself().id) continue;
    // Losing the slot to a node that was not its own master is an ordinary conflict of claims.
    if (record.replacement->was_master_of_successor && !undone_failover_) {
      undone_failover_ = properties::Violation{.property = properties::kNoUndoneFailover,
                                               .nodes = {old_master, demoted}};
    }
    record.replacement.reset();
  }
}

void History::record_command(const std::string& node, const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  NodeRecord& record = nodes_.at(node);
  if (command == "SHUTDOWN") return on_fault({.kind = sim::FaultKind::crash, .actor = node});
  if (is_call_of(args, "CLUSTER FAILOVER")) {
    // A paused node may not have executed an earlier forced failover yet, so that one still counts.
    const bool is_pending = record.is_forcing_failover && cluster_.status(node) != sim::Status::up;
    const bool is_forced = args.size() > 2;  // any option counts, such as FORCE or TAKEOVER
    record.previous_is_forcing = record.is_forcing_failover;
    record.is_forcing_failover = is_forced || is_pending;
    was_disrupted_ = was_disrupted_ || is_forced;
  }
  // The command may remove keys, so the risks must be brought up to date before it executes.
  const bool may_have_risks = record.is_stale() || !risks_.empty();
  // MIGRATE blocks the server. If it crashes in that time, on_fault() cannot read its keys.
  if (may_have_risks || command == "MIGRATE") observe(node, keys());
  recheck_risks();  // on the other nodes, which the command may also affect
}

void History::record_reply(const Exchange& exchange) {
  const std::string& node = exchange.node;
  const protocol::Args& args = exchange.args;
  if (exchange.reply && exchange.reply->is_error() && is_call_of(args, "CLUSTER FAILOVER")) {
    NodeRecord& record = nodes_.at(node);
    record.is_forcing_failover = record.previous_is_forcing;  // a refused command has no effect
  }
  if (!exchange.succeeded()) return;
  const std::string command = to_upper(args[0]);
  if (command == "SAVE") {
    observe(node, keys());  // it may have received keys by MIGRATE
    nodes_.at(node).saved_keys = nodes_.at(node).keys;
  }
  if (args.size() < 2) return;
  if (command == "GET" || command == "MGET") {
    const std::vector<protocol::Reply>& items = exchange.reply->items;  // empty for GET
    for (std::size_t i = 1; i < args.size(); ++i)
      last_reads_[args[i]] = {node, args, i <= items.size() ? items[i - 1] : exchange.reply};
    return;
  }
  if (command == "DEL") {
    for (std::size_t i = 1; i < args.size(); ++i) record_write(node, {"GET", args[i]}, kKeyAbsent);
  } else if (command == "MSET" || (command == "SET" && args.size() == 3)) {
    for (std::size_t i = 2; i < args.size(); i += 2)
      record_write(node, {"GET", args[i - 1]}, args[i]);
  } else if (const auto element = parse_element_write(args)) {  // such as SADD k x
    record_write(node, element->read_command, element->element);
  }
}

void History::record_key(const std::string& node, const std::string& key) {
  observer_.add_key({"GET", key});
  if (!nodes_.at(node).holds(key, kKeyExists)) record_write(node, {"GET", key}, kKeyExists);
}

void History::record_write(const std::string& name, const protocol::Args& read_command,
                           const KeyContent& content) {
  const std::string& key = read_command[1];
  observer_.add_key(read_command);
  observe(name, {key});
  // The reply of a replaced master may arrive after it has become a replica.
  const NodeRecord& record = nodes_.at(name);
  if (!record.loses_writes_of(key)) return;
  const LossFacts facts = record.replacement->describe_lost_write();
  add_risk(key, content, facts);
  if (content != kKeyAbsent && !nodes_.at(facts.successor).holds(key, kKeyExists)) {
    add_risk(key, kKeyExists, facts);  // the whole key can be lost, not only this value
  }
}

void History::add_risk(const std::string& key, const KeyContent& content, LossFacts facts) {
  facts.key = key;
  risks_[key][content] = std::move(facts);
}

// Masters come first, because a replica's value is recognized by the digest of its master's.
void History::observe_all() {
  for (const bool masters : {true, false}) {
    for (const auto& [name, record] : nodes_) {
      if (record.is_master == masters) observe(name, keys());
    }
  }
}

// Observes each owner that was last seen with a content at risk. If it is healthy now, observe()
// dismisses that risk, which could otherwise excuse a loss that the next command or fault causes.
void History::recheck_risks() {
  for (const auto& [name, record] : nodes_) {
    std::vector<std::string> keys;
    for (const auto& [key, risks] : risks_) {
      const auto is_held = [&](const auto& risk) { return record.holds(key, risk.first); };
      if (record.owns(key) && std::ranges::any_of(risks, is_held)) keys.push_back(key);
    }
    if (!keys.empty() && !record.is_stale()) observe(name, keys);
  }
}

void History::observe(const std::string& name, const std::vector<std::string>& keys) {
  if (nodes_.at(name).is_stale()) return observe_stale_master(name, keys);
  if (!observer_.refresh(nodes_.at(name), name, keys)) return;
  for (const std::string& key : keys) dismiss_risks(name, key);
}

// A stale master still accepts writes and migrated keys, so all that is new on it is at risk.
void History::observe_stale_master(const std::string& name, const std::vector<std::string>& keys) {
  NodeRecord& master = nodes_.at(name);
  const ObservedNode before = master;
  const bool has_read_keys = observer_.refresh(master, name, keys);  // may get only the view
  master.replacement->has_yielded = !master.claims(master.replacement->slot);
  if (!has_read_keys) return;
  for (const std::string& key : keys) {
    if (master.keys.contains(key) && master.loses_writes_of(key)) {
      for (const KeyContent& content : master.keys.at(key)) {
        if (!before.holds(key, content))
          add_risk(key, content, master.replacement->describe_lost_write());
      }
    }
    dismiss_risks(name, key);
  }
}

// Removes the risks of `key` whose content has survived on the node `name`.
void History::dismiss_risks(const std::string& name, const std::string& key) {
  if (!risks_.contains(key)) return;
  const NodeRecord& record = nodes_.at(name);
  std::erase_if(risks_.at(key), [&](const auto& risk) {
    const auto& [content, facts] = risk;
    if (!record.holds(key, content)) return false;
    if (is_healthy_owner(name, key)) return true;
    // Unsaved data has also survived a crash if the restarted holder or its successor has it as a
    // master, even without owning the slot, as during an import. An absent key proves nothing.
    const bool is_unsaved_data = facts.was_volatile && content != kKeyAbsent;
    const bool is_current_master = record.is_master && !record.is_stale();
    const std::optional<Replacement>& replacement = nodes_.at(facts.holder).replacement;
    const bool is_successor = replacement && replacement->successor == name;
    return is_unsaved_data && is_current_master && (name == facts.holder || is_successor);
  });
}

// Whether the node owns the key and can be expected to keep it. A partitioned owner cannot if a
// rival also serves the key, since the rival may win the slot when the partition heals.
bool History::is_healthy_owner(const std::string& name, const std::string& key) const {
  const NodeRecord& record = nodes_.at(name);
  const auto is_rival = [&](const auto& entry) {
    return entry.first != name && !entry.second.is_stale() && entry.second.owns_or_imports(key);
  };
  if (!record.owns(key) || record.is_stale()) return false;
  return !cluster_.is_partitioned(name) || std::ranges::none_of(nodes_, is_rival);
}

Rating History::rate_loss(const std::string& key, const KeyContent& content, bool is_final) const {
  if (risks_.contains(key) && risks_.at(key).contains(content)) {
    const Rating rating = properties::classify(risks_.at(key).at(content));
    if (!rating.excuse.empty()) return rating;
  }
  // The only other excuse is that the content is on a master that never returns.
  const auto is_gone = [&](const std::string& name) {
    return is_final && cluster_.status(name) >= sim::Status::down;  // or permanently_down
  };
  const bool is_only_copy = std::ranges::all_of(nodes_, [&](const auto& entry) {
    return is_gone(entry.first) || !entry.second.holds(key, content);
  });
  for (const auto& [name, record] : nodes_) {
    if (!is_gone(name) || is_shut_down(name) || !record.is_master || record.is_stale()) continue;
    if (!record.list_losable_contents(key).contains(content)) continue;
    return properties::classify({.key = key,
                                 .holder = name,
                                 .holder_was_master = true,
                                 .holder_is_gone = true,
                                 .is_only_copy = is_only_copy});
  }
  return {sim::Severity::permanent};
}

Rating History::rate_wrong_read(const std::string& key, const KeyContents& expected,
                                bool is_final) {
  if (!last_reads_.contains(key)) return {sim::Severity::permanent};
  // A nil reply is excused only if the key itself was at risk, and not just its latest value.
  const bool is_missing = last_reads_.at(key).reply->type == protocol::Reply::Type::nil;
  for (const KeyContent& content : expected) {
    const auto rating = rate_loss(key, is_missing ? KeyContent(kKeyExists) : content, is_final);
    if (!rating.excuse.empty()) return rating;
  }
  if (std::ranges::count(keys(), key) == 0) return {sim::Severity::permanent};  // never written
  return rate_stale_read(key, expected);
}

// If another node owns the key and has an expected value, nothing is lost. The last read is then
// excused if it went to a replaced master or to a replica of that owner.
Rating History::rate_stale_read(const std::string& key, const KeyContents& expected) {
  for (const auto& entry : nodes_) observe(entry.first, {key});
  const std::string& name = last_reads_.at(key).node;
  const NodeRecord& server = nodes_.at(name);
  const auto owner = std::ranges::find_if(nodes_, [&](const auto& entry) {
    const auto is_held = [&](const KeyContent& value) { return entry.second.holds(key, value); };
    return entry.first != name && entry.second.owns(key) && std::ranges::any_of(expected, is_held);
  });
  if (owner == nodes_.end()) return {sim::Severity::permanent};
  LossFacts facts{.key = key, .holder = name, .is_stale_read = true};
  if (server.loses_writes_of(key)) {  // it is a replaced master
    facts.holder_was_master = true;
    facts.successor = server.replacement->successor;
    facts.holder_failed = server.replacement->is_stale_by_fault;
    facts.failover_was_forced = server.replacement->was_forced;
  } else if (server.view) {
    facts.replica_is_behind = server.view->myself().master_id == owner->second.view->myself().id;
  }
  return properties::classify(facts);
}

}  // namespace slotlab::cluster
