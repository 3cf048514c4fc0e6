#include "tools/cluster/monitor/node_observer.h"

#include "models/client/program.h"
#include "models/protocol/slot_ranges.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::cluster {
namespace {

KeyContents list_key_contents(const protocol::Reply& value) {
  KeyContents contents = {KeyContent(kKeyExists), KeyContent(value.text)};
  for (const std::string& word_or_item : extract_elements(value)) contents.insert(word_or_item);
  return contents;
}

}  // namespace

void Keyspace::set(KnownKey key, const KeyContents* contents) {
  if (find(key) == contents) return;
  if (key.index >= contents_.size()) contents_.resize(key.index + 1);
  contents_[key.index] = contents;
}

bool Keyspace::holds(KnownKey key, const KeyContent& content) const {
  const KeyContents* const contents = find(key);
  return contents ? contents->contains(content) : content == kKeyAbsent;
}

bool ObservedNode::owns(KnownKey key) const {
  return is_master && view && contains_slot(view->myself().slots, key.slot);
}

bool ObservedNode::owns_or_imports(KnownKey key) const {
  if (!is_master || !view) return false;
  return owns(key) || std::ranges::binary_search(view->myself().importing, key.slot, {},
                                                 &protocol::OpenSlot::slot);  // as it lists them
}

const KeyContents& ObservedNode::list_losable_contents(KnownKey key) const {
  static const KeyContents kNothing, kAbsence = {kKeyAbsent}, kExistence = {KeyContent(kKeyExists)};
  const KeyContents* const contents = keys.find(key);
  if (owns_or_imports(key)) return contents ? *contents : kAbsence;
  return contents ? kExistence : kNothing;
}

NodeObserver::NodeObserver(Cluster& cluster, const scenario::Scenario& scenario,
                           const KeyTable& keys)
    : cluster_(cluster),
      keys_(keys),
      initial_contents_{KeyContent(kKeyExists), KeyContent(client::kInitialValue)} {
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    ObservedNode& node = nodes_[spec.name.value];
    node.is_master = !spec.replica_of;
    for (const auto& [slot, names] : spec.keys) {
      KnownKeys stored = find_or_default(keys.by_slot(), slot.value);
      if (stored.size() != names.size())  // Another node has the rest.
        stored = map_to_vector(names, [&](const auto& name) { return *keys.find(name.value); });
      for (const KnownKey key : stored) node.keys.set(key, &initial_contents_);
    }
  }
}

void NodeObserver::set_read_command(KnownKey key, const protocol::Args& command) {
  if (command[0] != "GET") read_commands_.try_emplace(key, command);
}

bool NodeObserver::refresh(const std::string& name, const KnownKeys& keys) {
  if (cluster_.status(name) != sim::Status::up) return false;
  auto view = cluster_.snapshot_node(name).view;
  if (!view) return false;
  ObservedNode& node = nodes_.at(name);
  node.view = std::move(view);
  node.is_master = node.view->myself().master;
  return refresh_keys(name, keys);
}

bool NodeObserver::refresh_keys(const std::string& name, const KnownKeys& keys) {
  constexpr std::size_t kBatch = 256;  // bounds the size of a query
  if (cluster_.status(name) != sim::Status::up) return false;
  for (std::span<const KnownKey> rest = keys; !rest.empty();) {
    const protocol::Slot slot = rest.front().slot;
    if (!cluster_.may_store_keys(name, slot)) {
      ObservedNode& node = nodes_.at(name);
      for (; !rest.empty() && rest.front().slot == slot; rest = rest.subspan(1)) {
        node.keys.set(rest.front(), nullptr);
        node.unreadable.erase(rest.front());
      }
      continue;
    }
    const std::size_t count = std::min(rest.size(), kBatch);
    if (!read_batch(name, rest.first(count))) {
      nodes_.at(name).unreadable.insert(rest.begin(), rest.end());
      return false;
    }
    rest = rest.subspan(count);
  }
  return true;
}

bool NodeObserver::read_batch(const std::string& name, std::span<const KnownKey> keys) {
  const auto names = map_to_vector(keys, [&](KnownKey key) { return keys_.name(key); });
  const std::optional<StoredKeys> stored = cluster_.read_stored_keys(name, names);
  if (!stored) return false;
  ObservedNode& node = nodes_.at(name);
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const KnownKey key = keys[i];
    const std::optional<StoredKey>& value = stored->at(i);
    const KeyContents* const contents = value ? find_contents(name, key, *value) : nullptr;
    if (value && !contents) {  // Keep the last known contents, and mark them as uncertain.
      if (!node.keys.find(key)) node.keys.set(key, &unknown_contents_);
      node.unreadable.insert(key);
    } else {
      node.keys.set(key, contents);
      node.unreadable.erase(key);
    }
  }
  return true;
}

// A server binary always reveals the digest of a value, but the value itself only if it serves the
// key. A replica's value is therefore recognized by its digest, once it has been read on a master.
const KeyContents* NodeObserver::find_contents(const std::string& name, KnownKey key,
                                               const StoredKey& stored) {
  if (stored.value == client::kInitialValue) return &initial_contents_;
  const std::string& digest = stored.value ? *stored.value : stored.digest;
  if (const KeyContents* known = find_or_null(contents_by_digest_, digest)) return known;
  const auto add = [&](const protocol::Reply& value) {
    return &(contents_by_digest_[digest] = list_key_contents(value));
  };
  if (stored.value) return add(protocol::Reply::bulk(*stored.value));  // a model node
  if (!node(name).is_master) return nullptr;
  const auto read = find_or_default(read_commands_, key, protocol::Args{"GET", keys_.name(key)});
  auto reply = cluster_.query(name, read);
  if (reply && reply->is_error() && cluster_.query(name, {"ASKING"}))
    reply = cluster_.query(name, read);  // the node may be importing the slot
  if (!reply || reply->is_error() || reply->type == protocol::Reply::Type::nil) return nullptr;
  return add(*reply);
}

}  // namespace slotlab::cluster
