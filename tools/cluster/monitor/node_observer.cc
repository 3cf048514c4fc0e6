// Implements ObservedNode and NodeObserver.
#include "models/protocol/key_slot.h"
#include "tools/cluster/monitor/history.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::cluster {
namespace {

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

bool ObservedNode::holds(const std::string& key, const KeyContent& content) const {
  const auto entry = keys.find(key);
  if (!content) return entry == keys.end();  // nullopt stands for the absence of the key
  return entry != keys.end() && entry->second.contains(*content);
}

bool ObservedNode::owns(const std::string& key) const {
  return is_master && view && claims(protocol::key_slot(key));
}

bool ObservedNode::owns_or_imports(const std::string& key) const {
  if (!is_master || !view) return false;
  return owns(key) || contains_slot(view->myself().importing, protocol::key_slot(key));
}

// Returns what would be lost with this node. If it does not serve the key, clients already cannot
// read the value, so only the existence of the key counts.
std::vector<KeyContent> ObservedNode::list_losable_contents(const std::string& key) const {
  const auto entry = keys.find(key);
  if (entry == keys.end() && !owns_or_imports(key)) return {};
  if (entry == keys.end()) return {KeyContent()};  // the absence of the key
  if (!owns_or_imports(key)) return {KeyContent(kKeyExists)};
  return std::vector<KeyContent>(entry->second.begin(), entry->second.end());
}

void NodeObserver::add_key(const protocol::Args& read_command) {
  const std::string& key = read_command[1];
  if (read_commands_.try_emplace(key, read_command).second) keys_.push_back(key);
}

bool NodeObserver::refresh(ObservedNode& node, const std::string& name,
                           const std::vector<std::string>& keys) {
  if (cluster_.status(name) != sim::Status::up) return false;
  auto view = cluster_.snapshot_node(name).view;
  if (!view) return false;
  node.view = std::move(view);
  node.is_master = node.view->myself().master;
  const std::optional<StoredKeys> stored = cluster_.read_stored_keys(name, keys);
  if (!stored) {
    node.unreadable.insert(keys.begin(), keys.end());
    return false;
  }
  for (const std::string& key : keys) {
    node.unreadable.erase(key);
    if (!stored->contains(key)) {
      node.keys.erase(key);
      continue;
    }
    const auto& [digest, value] = stored->at(key);
    if (value) {  // only a model node reveals it
      node.keys[key] = list_value_elements(protocol::Reply::bulk(*value));
    } else if (elements_by_digest_.contains(digest)) {
      node.keys[key] = elements_by_digest_.at(digest);
    } else if (auto elements = node.is_master ? read_elements(name, key) : std::nullopt) {
      node.keys[key] = elements_by_digest_[digest] = std::move(*elements);
    } else {
      node.keys[key].insert(kKeyExists);
      node.unreadable.insert(key);
    }
  }
  return true;
}

std::optional<Elements> NodeObserver::read_elements(const std::string& name,
                                                    const std::string& key) {
  auto reply = cluster_.query(name, read_commands_.at(key));
  if (reply && reply->is_error() && cluster_.query(name, {"ASKING"})) {
    reply = cluster_.query(name, read_commands_.at(key));  // the node may be importing the slot
  }
  if (!reply || reply->is_error() || reply->type == protocol::Reply::Type::nil) return std::nullopt;
  return list_value_elements(*reply);
}

}  // namespace slotlab::cluster
