// history.h introduces contents, risks and stale masters. A risk passes through three steps:
//   1. on_fault(), record_failover() or record_write() adds it. Its `holder` had the content.
//   2. observe() queries a node, and dismisses the risk if the content has survived there.
//   3. rate_loss() accepts the risk as an excuse, unless it was dismissed (`was_served_later`).
// A risk is stored as LossFacts. properties::classify() decides whether such facts excuse a loss.
#include "tools/cluster/monitor/history.h"

#include <algorithm>

#include "models/client/program.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/slot_ranges.h"
#include "sim/base/text.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::cluster {
namespace {

bool claims_slot(const properties::LocalView& view, protocol::Slot slot) {
  return view.find_owner(slot) == &view.myself();
}

// Returns all contents of a key with this value: its existence, the whole value and each element.
std::set<std::string> list_value_elements(const protocol::Reply& value) {
  const std::multiset<std::string> parts = extract_elements(value);
  std::set<std::string> elements(parts.begin(), parts.end());
  elements.insert({kKeyExists, value.text});
  return elements;
}

}  // namespace

std::optional<std::string> query_setting(Cluster& cluster, const std::string& node,
                                         const std::string& name) {
  const auto reply = cluster.query(node, {"CONFIG", "GET", name});
  if (!reply || reply->items.size() != 2) return std::nullopt;
  return reply->items[1].text;
}

bool History::NodeRecord::holds(const std::string& key, const KeyContent& content) const {
  const auto entry = keys.find(key);
  if (!content) return entry == keys.end();  // nullopt stands for the absence of the key
  return entry != keys.end() && entry->second.contains(*content);
}

bool History::NodeRecord::owns(const std::string& key) const {
  return is_master && view && claims_slot(*view, protocol::key_slot(key));
}

bool History::NodeRecord::serves(const std::string& key) const {
  if (!is_master || !view) return false;
  return owns(key) || contains_slot(view->myself().importing, protocol::key_slot(key));
}

// Returns what would be lost with this node. If it does not serve the key, clients already cannot
// read the value, so only the existence of the key counts.
std::vector<KeyContent> History::NodeRecord::list_contents(const std::string& key) const {
  const auto entry = keys.find(key);
  if (entry == keys.end() && !serves(key)) return {};
  if (entry == keys.end()) return {KeyContent()};  // the absence of the key
  if (!serves(key)) return {KeyContent(kKeyExists)};
  return std::vector<KeyContent>(entry->second.begin(), entry->second.end());
}

History::History(Cluster& cluster, const scenario::Scenario& scenario) : cluster_(cluster) {
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    NodeRecord& record = nodes_[spec.name.value];
    record.is_master = !spec.replica_of;
    record.has_aof = scenario.servers.persist_keys;
    for (const scenario::KeysInSlot& slot : spec.keys) {
      for (const auto& key : slot.names) {
        record.keys[key.value] = {kKeyExists, client::kInitialValue};
        if (read_commands_.try_emplace(key.value, protocol::Args{"GET", key.value}).second) {
          keys_.push_back(key.value);
        }
      }
    }
  }
  cluster_.set_listener(this);
}

History::~History() { cluster_.set_listener(nullptr); }

void History::on_fault(const sim::Fault& fault) {
  if (fault.recovery || !nodes_.contains(fault.actor)) return;
  was_disrupted_ = true;
  observe_keys_at_risk();
  for (const std::string& name : {fault.actor, fault.peer}) {
    if (!nodes_.contains(name)) continue;
    NodeRecord& record = nodes_.at(name);
    record.had_fault = true;
    if (record.is_stale()) record.replacement->facts.holder_failed = true;
  }
  if (!is_process_fault(fault.kind)) return;  // neither a crash nor a pause
  observe(fault.actor, keys_);                // the last chance: the node is about to stop replying
  observe_persistence(fault.actor);
  const NodeRecord& record = nodes_.at(fault.actor);
  const bool keeps_aof = record.has_aof && (record.syncs_aof || !fault.power_loss);
  const bool is_durable = record.saved_at_shutdown || keeps_aof;
  if (fault.kind == sim::FaultKind::crash && !is_durable) add_unsaved_risks(fault.actor);
}

// What a master has not written to disk is at risk. With an AOF, a restart ignores the last SAVE.
void History::add_unsaved_risks(const std::string& name) {
  const NodeRecord& record = nodes_.at(name);
  if (!record.is_master || record.is_stale()) return;  // if stale, its failover has the risks
  for (const std::string& key : keys_) {
    const bool restores_key = !record.has_aof && record.saved_keys.contains(key);
    for (const KeyContent& content : record.list_contents(key)) {
      if (restores_key && content && record.saved_keys.at(key).contains(*content)) continue;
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
    observe(event.node, keys_);
  } else if (event.kind == Kind::last_save) {
    nodes_.at(event.node).saved_at_shutdown = true;
    for (const std::string& key : keys_) dismiss_risks(event.node, key);  // they are now on disk
  } else if (event.kind == Kind::promotion) {
    on_promotion(event.node);
  } else if (event.kind == Kind::follow) {
    if (nodes_.at(event.node).is_master) on_demotion(event.node);
  } else {
    elections_.record(event, cluster_);
  }
}

// Records a failover for each node that, as last observed, claims a slot of the promoted node.
void History::on_promotion(const std::string& name) {
  NodeRecord& promoted = nodes_.at(name);
  promoted.replacement.reset();
  promoted.view.reset();  // stays empty if the node does not reply
  observe_all();
  if (!promoted.view) return;
  for (const auto& [other, record] : nodes_) {
    if (other == name || !record.view || record.is_stale()) continue;
    const auto taken = intersect_ranges(record.view->myself().slots, promoted.view->myself().slots);
    if (!taken.empty()) record_failover(other, name, taken.front().first);
  }
  for (const std::string& key : keys_) dismiss_risks(name, key);
  promoted.is_forcing_failover = false;
}

// Adds a risk for each content that the old master `name` has and its `successor` lacks.
void History::record_failover(const std::string& name, const std::string& successor,
                              protocol::Slot slot) {
  NodeRecord& master = nodes_.at(name);
  const NodeRecord& promoted = nodes_.at(successor);
  const std::string& id = master.view->myself().id;
  const protocol::NodeLine* const master_line = promoted.view->find_node(id);
  const protocol::NodeLine* const successor_line =
      master.view->find_node(promoted.view->myself().id);
  const bool was_flagged = master_line != nullptr && master_line->fail;
  const bool was_its_master = successor_line != nullptr && successor_line->master_id == id;
  properties::LossFacts facts{
      .holder = name,
      .successor = successor,
      .holder_was_master = true,
      .holder_failed = cluster_.status(name) != sim::Status::up || was_flagged,
      .failover_was_forced = promoted.is_forcing_failover,
      .was_unreplicated = true};
  // A coordinated failover of a healthy master must lose nothing, so it adds no risk.
  const bool excuses_loss = !properties::classify(facts).excuse.empty();
  for (const std::string& key : keys_) {
    if (!excuses_loss || promoted.unreadable.contains(key)) continue;
    for (const KeyContent& content : master.list_contents(key)) {
      if (!promoted.holds(key, content)) add_risk(key, content, facts);
    }
  }
  // A partition keeps the master from learning of even a coordinated failover. That excuses only
  // its later writes: the successor had to catch up with the earlier ones.
  if (cluster_.is_partitioned(name)) facts.holder_failed = true;
  master.replacement =
      Replacement{.facts = facts, .slot = slot, .was_master_of_successor = was_its_master};
  failovers_.push_back({.master = name, .successor = successor, .follows_fault = master.had_fault});
}

// A failover is undone if the promoted node finds its slot back at the master that it replaced.
void History::on_demotion(const std::string& name) {
  observe(name, keys_);
  nodes_.at(name).saved_keys.clear();  // a full sync replaces the file
  const std::optional<properties::LocalView>& view = nodes_.at(name).view;
  for (auto& [other, record] : nodes_) {
    if (!view || !record.is_stale() || record.replacement->facts.successor != name) continue;
    const protocol::NodeLine* const owner = view->find_owner(record.replacement->slot);
    if (owner == nullptr || owner->id != record.view->myself().id) continue;
    if (record.replacement->was_master_of_successor && !undone_failover_) {
      undone_failover_ =
          properties::Violation{.property = properties::kNoUndoneFailover, .nodes = {other, name}};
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
    record.was_forcing_failover = record.is_forcing_failover;
    record.is_forcing_failover = is_forced || is_pending;
    was_disrupted_ = was_disrupted_ || is_forced;
  }
  // Read the keys before MIGRATE, because a server does not reply while it executes that command.
  const bool may_affect_risks = record.is_stale() || !risks_.empty();
  if (command == "MIGRATE" || may_affect_risks) observe(node, keys_);
  observe_keys_at_risk();
}

void History::record_reply(const Exchange& exchange) {
  const protocol::Args& args = exchange.args;
  if (exchange.reply && exchange.reply->is_error() && is_call_of(args, "CLUSTER FAILOVER")) {
    NodeRecord& record = nodes_.at(exchange.node);
    record.is_forcing_failover = record.was_forcing_failover;  // a refused command has no effect
  }
  if (!exchange.succeeded()) return;
  const std::string command = to_upper(args[0]);
  if (command == "SAVE") nodes_.at(exchange.node).saved_keys = nodes_.at(exchange.node).keys;
  if (args.size() < 2) return;
  if (command == "GET" || command == "MGET") {
    for (std::size_t i = 1; i < args.size(); ++i) last_reads_[args[i]] = exchange;
    return;
  }
  const auto write = [&](const protocol::Args& read_command, const KeyContent& content) {
    const std::string& key = read_command[1];
    if (read_commands_.try_emplace(key, read_command).second) keys_.push_back(key);
    record_write(exchange.node, key, content);
  };
  if (command == "DEL") {
    for (std::size_t i = 1; i < args.size(); ++i) write({"GET", args[i]}, std::nullopt);
  } else if (command == "MSET" || (command == "SET" && args.size() == 3)) {
    for (std::size_t i = 2; i < args.size(); i += 2) write({"GET", args[i - 1]}, args[i]);
  } else if (const auto element = parse_element_write(args)) {
    write(element->read_command, element->element);
  }
}

void History::record_key(const std::string& node, const std::string& key) {
  if (read_commands_.try_emplace(key, protocol::Args{"GET", key}).second) keys_.push_back(key);
  if (!nodes_.at(node).holds(key, kKeyExists)) record_write(node, key, kKeyExists);
}

void History::record_write(const std::string& name, const std::string& key,
                           const KeyContent& content) {
  observe(name, {key});
  // The reply of a replaced master may arrive after it has become a replica.
  const NodeRecord& record = nodes_.at(name);
  if (!record.is_replaced_for(key)) return;
  const properties::LossFacts& facts = record.replacement->facts;
  add_risk(key, content, facts);
  if (content && !nodes_.at(facts.successor).holds(key, kKeyExists)) {
    add_risk(key, kKeyExists, facts);  // the whole key can be lost, not only this value
  }
}

void History::add_risk(const std::string& key, const KeyContent& content,
                       properties::LossFacts facts) {
  facts.key = key;
  risks_[key][content] = std::move(facts);
}

// Masters come first, because a replica may reveal only the digest of a value; see update_key().
void History::observe_all() {
  for (const bool masters : {true, false}) {
    for (const auto& [name, record] : nodes_) {
      if (record.is_master == masters) observe(name, keys_);
    }
  }
}

// Observes each owner that was last seen with a content at risk. If it is healthy now, observe()
// dismisses that risk, which could otherwise excuse a loss that the next command or fault causes.
void History::observe_keys_at_risk() {
  for (const auto& [name, record] : nodes_) {
    std::vector<std::string> keys;
    for (const auto& [key, risks] : risks_) {
      if (!record.owns(key)) continue;
      for (const auto& [content, facts] : risks) {
        if (facts.was_served_later || !record.holds(key, content)) continue;
        keys.push_back(key);
        break;
      }
    }
    if (!keys.empty() && !record.is_stale()) observe(name, keys);
  }
}

void History::observe(const std::string& name, const std::vector<std::string>& keys) {
  if (cluster_.status(name) != sim::Status::up) return;
  NodeRecord& record = nodes_.at(name);
  const bool was_stale = record.is_stale();
  const NodeRecord before = was_stale ? record : NodeRecord{};  // copied only if it is needed
  auto view = cluster_.snapshot_node(name).view;
  if (!view) return;
  record.view = std::move(view);
  record.is_master = record.view->myself().master;
  if (was_stale)
    record.replacement->has_yielded = !claims_slot(*record.view, before.replacement->slot);
  const std::optional<StoredKeys> stored = cluster_.read_stored_keys(name, keys);
  if (!stored) {
    record.unreadable.insert(keys.begin(), keys.end());
    return;
  }
  for (const std::string& key : keys) {
    const auto entry = stored->find(key);
    update_key(name, key, entry == stored->end() ? nullptr : &entry->second);
    // A replaced master accepts writes and migrated keys until it learns of the failover.
    if (was_stale && record.keys.contains(key) && record.is_replaced_for(key)) {
      for (const std::string& element : record.keys.at(key)) {
        if (!before.holds(key, element)) add_risk(key, element, record.replacement->facts);
      }
    }
    dismiss_risks(name, key);
  }
}

// Updates the record of a key. A node that redirects reads reveals only the digest of the value, so
// `elements_` remembers the elements of each digest that could be read on any node.
void History::update_key(const std::string& name, const std::string& key, const StoredKey* stored) {
  NodeRecord& record = nodes_.at(name);
  record.unreadable.erase(key);
  if (stored == nullptr) {
    record.keys.erase(key);
  } else if (stored->value) {
    record.keys[key] = list_value_elements(protocol::Reply::bulk(*stored->value));
  } else if (elements_.contains(stored->digest)) {
    record.keys[key] = elements_.at(stored->digest);
  } else if (auto elements = record.is_master ? read_elements(name, key) : std::nullopt) {
    record.keys[key] = elements_[stored->digest] = std::move(*elements);
  } else {
    record.keys[key].insert(kKeyExists);
    record.unreadable.insert(key);
  }
}

std::optional<History::Elements> History::read_elements(const std::string& name,
                                                        const std::string& key) {
  auto reply = cluster_.query(name, read_commands_.at(key));
  if (reply && reply->is_error() && cluster_.query(name, {"ASKING"})) {
    reply = cluster_.query(name, read_commands_.at(key));  // the node may be importing the slot
  }
  if (!reply || reply->is_error() || reply->type == protocol::Reply::Type::nil) return std::nullopt;
  return list_value_elements(*reply);
}

// Dismisses the risks of `key` whose content has survived on the node `name`.
void History::dismiss_risks(const std::string& name, const std::string& key) {
  if (!risks_.contains(key)) return;
  const NodeRecord& record = nodes_.at(name);
  for (auto& [content, facts] : risks_.at(key)) {
    if (!record.holds(key, content)) continue;
    if (is_healthy_owner(name, key)) facts.was_served_later = true;
    // Unsaved data has also survived a crash if the restarted holder or its successor has it as a
    // master, even without owning the slot, as during an import. An absent key proves nothing.
    if (!facts.was_volatile || !content || !record.is_master || record.is_stale()) continue;
    const std::optional<Replacement>& replacement = nodes_.at(facts.holder).replacement;
    const bool is_successor = replacement && replacement->facts.successor == name;
    if (name == facts.holder || is_successor) facts.was_served_later = true;
  }
}

// Whether the node owns the key and can be expected to keep it. A partitioned owner cannot if a
// rival also serves the key, since the rival may win the slot when the partition heals.
bool History::is_healthy_owner(const std::string& name, const std::string& key) const {
  const NodeRecord& record = nodes_.at(name);
  const auto is_rival = [&](const auto& entry) {
    return entry.first != name && !entry.second.is_stale() && entry.second.serves(key);
  };
  if (!record.owns(key) || record.is_stale()) return false;
  return !cluster_.is_partitioned(name) || std::ranges::none_of(nodes_, is_rival);
}

void History::observe_persistence(const std::string& name) {
  NodeRecord& record = nodes_.at(name);
  if (const auto value = query_setting(cluster_, name, "appendonly")) {
    record.has_aof = *value == "yes";
    record.syncs_aof = query_setting(cluster_, name, "appendfsync").value_or("always") == "always";
  }
}

properties::Rating History::rate_loss(const std::string& key, const KeyContent& content,
                                      bool is_final) const {
  if (risks_.contains(key) && risks_.at(key).contains(content)) {
    const properties::Rating rating = properties::classify(risks_.at(key).at(content));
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
    if (std::ranges::count(record.list_contents(key), content) == 0) continue;
    return properties::classify({.key = key,
                                 .holder = name,
                                 .holder_was_master = true,
                                 .holder_is_gone = true,
                                 .is_only_copy = is_only_copy});
  }
  return {};
}

properties::Rating History::rate_wrong_read(const std::string& key,
                                            const std::set<KeyContent>& expected, bool is_final) {
  const auto read = last_reads_.find(key);
  if (read == last_reads_.end()) return {};
  // A nil reply is excused only if the key itself was at risk, and not just its latest value.
  const bool is_missing = read->second.reply->type == protocol::Reply::Type::nil;
  for (const KeyContent& content : expected) {
    const auto rating = rate_loss(key, is_missing ? KeyContent(kKeyExists) : content, is_final);
    if (!rating.excuse.empty()) return rating;
  }
  return read_commands_.contains(key) ? rate_stale_read(key, expected) : properties::Rating{};
}

// If another node owns the key and has an expected value, nothing is lost. The last read is then
// excused if it went to a replaced master or to a replica of that owner.
properties::Rating History::rate_stale_read(const std::string& key,
                                            const std::set<KeyContent>& expected) {
  for (const auto& entry : nodes_) observe(entry.first, {key});
  const std::string& name = last_reads_.at(key).node;
  const NodeRecord& server = nodes_.at(name);
  for (const auto& entry : nodes_) {
    const NodeRecord& other = entry.second;
    const auto is_held = [&](const KeyContent& content) { return other.holds(key, content); };
    if (entry.first == name || !other.owns(key) || std::ranges::none_of(expected, is_held))
      continue;
    properties::LossFacts facts =
        server.is_replaced_for(key) ? server.replacement->facts : properties::LossFacts{};
    facts.key = key;
    facts.holder = name;
    facts.was_unreplicated = false;  // the owner has the value
    facts.is_stale_read = true;
    facts.replica_is_behind =
        server.view && server.view->myself().master_id == other.view->myself().id;
    return properties::classify(facts);
  }
  return {};
}

}  // namespace slotlab::cluster
