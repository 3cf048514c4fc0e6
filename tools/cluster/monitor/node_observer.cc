#include "tools/cluster/monitor/node_observer.h"

#include "models/client/program.h"
#include "models/protocol/key_slot.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::cluster {
namespace {

KeyContents list_key_contents(const protocol::Reply& value) {
  KeyContents contents = {KeyContent(kKeyExists), KeyContent(value.text)};
  for (const std::string& word_or_item : extract_elements(value)) contents.insert(word_or_item);
  return contents;
}

}  // namespace

bool ObservedNode::holds(const std::string& key, const KeyContent& content) const {
  return keys.contains(key) ? keys.at(key).contains(content) : content == kKeyAbsent;
}

bool ObservedNode::owns(const std::string& key) const {
  return is_master && view && view->claims(protocol::key_slot(key));
}

bool ObservedNode::owns_or_imports(const std::string& key) const {
  if (!is_master || !view) return false;
  return owns(key) || contains_slot(view->myself().importing, protocol::key_slot(key));
}

KeyContents ObservedNode::list_losable_contents(const std::string& key) const {
  if (owns_or_imports(key)) return find_or_default(keys, key, KeyContents{kKeyAbsent});
  return keys.contains(key) ? KeyContents{KeyContent(kKeyExists)} : KeyContents();
}

NodeObserver::NodeObserver(Cluster& cluster, const scenario::Scenario& scenario)
    : cluster_(cluster) {
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    ObservedNode& node = nodes_[spec.name.value];
    node.is_master = !spec.replica_of;
    for (const std::string& key : spec.key_names()) {
      node.keys[key] = {KeyContent(kKeyExists), KeyContent(client::kInitialValue)};
      add_key({"GET", key});
    }
  }
}

void NodeObserver::add_key(const protocol::Args& read_command) {
  const std::string& key = read_command[1];
  if (read_commands_.try_emplace(key, read_command).second) keys_.push_back(key);
}

bool NodeObserver::refresh(const std::string& name, const std::vector<std::string>& keys) {
  if (cluster_.status(name) != sim::Status::up) return false;
  auto view = cluster_.snapshot_node(name).view;
  if (!view) return false;
  ObservedNode& node = nodes_.at(name);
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
    } else if (auto contents = find_contents(name, key, stored->at(key))) {
      node.keys[key] = std::move(*contents);
    } else {  // The value is unknown, so keep the last known contents, and mark them as uncertain.
      node.keys[key].insert(kKeyExists);
      node.unreadable.insert(key);
    }
  }
  return true;
}

// A server binary always reveals the digest of a value, but the value itself only if it serves the
// key. A replica's value is therefore recognized by its digest, once it has been read on a master.
std::optional<KeyContents> NodeObserver::find_contents(const std::string& name,
                                                       const std::string& key,
                                                       const StoredKey& stored) {
  if (stored.value) return list_key_contents(protocol::Reply::bulk(*stored.value));  // a model node
  if (contents_by_digest_.contains(stored.digest)) return contents_by_digest_.at(stored.digest);
  if (!node(name).is_master) return std::nullopt;
  auto reply = cluster_.query(name, read_commands_.at(key));
  if (reply && reply->is_error() && cluster_.query(name, {"ASKING"})) {
    reply = cluster_.query(name, read_commands_.at(key));  // the node may be importing the slot
  }
  if (!reply || reply->is_error() || reply->type == protocol::Reply::Type::nil) return std::nullopt;
  contents_by_digest_[stored.digest] = list_key_contents(*reply);
  return contents_by_digest_.at(stored.digest);
}

}  // namespace slotlab::cluster
