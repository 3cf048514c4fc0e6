#include "tools/cluster/monitor/node_observer.h"

#include "models/client/program.h"
#include "sim/base/ranges.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::cluster {
namespace {

KeyContents list_key_contents(const protocol::Reply& value) {
  KeyContents contents = {KeyContent(kKeyExists), KeyContent(value.text)};
  for (const std::string& word_or_item : extract_elements(value)) contents.insert(word_or_item);
  return contents;
}

}  // namespace

NodeObserver::NodeObserver(Cluster& cluster, const KeyTable& keys)
    : cluster_(cluster),
      keys_(keys),
      ids_(map_to_vector(cluster.endpoints(), &Endpoint::id)),
      initial_contents_{KeyContent(kKeyExists), KeyContent(client::kInitialValue)} {}

std::vector<RecordedNode> NodeObserver::list_initial_nodes(
    const scenario::Scenario& scenario) const {
  std::vector<RecordedNode> nodes;
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    RecordedNode& node = nodes.emplace_back(RecordedNode{spec.name.value, !spec.replica_of});
    if (spec.replica_of) node.master = cluster_.node_index(spec.replica_of->value);
    node.slots = map_to_vector(spec.slots, &Sourced<protocol::SlotRange>::value);
    for (const auto& [slot, names] : spec.keys) {
      KnownKeys stored = find_or_default(keys_.by_slot(), slot.value);
      if (stored.size() != names.size())  // Another node has the rest.
        stored = map_to_vector(names, [&](const auto& name) { return *keys_.find(name.value); });
      for (const KnownKey key : stored) node.keys.set(key, &initial_contents_);
    }
  }
  return nodes;
}

void NodeObserver::set_read_command(KnownKey key, const protocol::Args& command) {
  if (command[0] != "GET") read_commands_.try_emplace(key, command);
}

std::optional<NodeView> NodeObserver::read_view(NodeIndex node) {
  if (status(node) != sim::Status::up) return std::nullopt;
  properties::NodeSnapshot snapshot = cluster_.snapshot_node(name(node));
  if (!snapshot.view) return std::nullopt;
  const protocol::NodeLine& me = snapshot.view->myself();
  ids_[node] = me.id;
  NodeView view{me.master, snapshot.view->nodes.size() == 1, snapshot.sends_keys,
                find_index(ids_, me.master_id), me.epoch};
  view.importing = protocol::join_slots(map_to_vector(me.importing, &protocol::OpenSlot::slot));
  view.slots.resize(ids_.size());
  for (protocol::NodeLine& line : snapshot.view->nodes) {
    const std::optional<NodeIndex> peer = find_index(ids_, line.id);
    if (peer) view.slots[*peer] = std::move(line.slots);
    if (peer && line.fail) view.failed.insert(*peer);
  }
  return view;
}

bool NodeObserver::read_keys(NodeIndex node, const KnownKeys& keys, RecordedNode& recorded) {
  constexpr std::size_t kBatch = 256;  // bounds the size of a query
  if (status(node) != sim::Status::up) return false;
  for (std::span<const KnownKey> rest = keys; !rest.empty();) {
    const protocol::Slot slot = rest.front().slot;
    if (!cluster_.may_store_keys(recorded.name, slot)) {
      for (; !rest.empty() && rest.front().slot == slot; rest = rest.subspan(1))
        recorded.set_key(rest.front(), nullptr);
      continue;
    }
    const std::size_t count = std::min(rest.size(), kBatch);
    if (!read_batch(rest.first(count), recorded)) {
      recorded.unreadable.insert(rest.begin(), rest.end());
      return false;
    }
    rest = rest.subspan(count);
  }
  return true;
}

bool NodeObserver::read_batch(std::span<const KnownKey> keys, RecordedNode& node) {
  const auto names = map_to_vector(keys, [&](KnownKey key) { return keys_.name(key); });
  const std::optional<StoredKeys> stored = cluster_.read_stored_keys(node.name, names);
  if (!stored) return false;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const KnownKey key = keys[i];
    const std::optional<StoredKey>& value = stored->at(i);
    const KeyContents* const contents = value ? find_contents(node, key, *value) : nullptr;
    if (value && !contents) {  // Keep the last known contents, and mark them as uncertain.
      if (!node.keys.find(key)) node.set_key(key, &unknown_contents_);
      node.unreadable.insert(key);
    } else {
      node.set_key(key, contents);
    }
  }
  return true;
}

// A server binary always reveals the digest of a value, but the value itself only if it serves the
// key. A replica's value is therefore recognized by its digest, once it has been read on a master.
const KeyContents* NodeObserver::find_contents(const RecordedNode& node, KnownKey key,
                                               const StoredKey& stored) {
  if (stored.value == client::kInitialValue) return &initial_contents_;
  const std::string& digest = stored.value ? *stored.value : stored.digest;
  if (const KeyContents* known = find_or_null(contents_by_digest_, digest)) return known;
  const auto add = [&](const protocol::Reply& value) {
    return &(contents_by_digest_[digest] = list_key_contents(value));
  };
  if (stored.value) return add(protocol::Reply::bulk(*stored.value));  // a model node
  if (!node.is_master) return nullptr;
  const std::string& name = node.name;
  const auto read = find_or_default(read_commands_, key, protocol::Args{"GET", keys_.name(key)});
  auto reply = cluster_.query(name, read);
  if (reply && reply->is_error() && cluster_.query(name, {"ASKING"}))
    reply = cluster_.query(name, read);  // the node may be importing the slot
  if (!reply || reply->is_error() || reply->type == protocol::Reply::Type::nil) return nullptr;
  return add(*reply);
}

}  // namespace slotlab::cluster
