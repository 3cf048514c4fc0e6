#include "tools/analysis/cause/history.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::cause {
namespace {

protocol::SlotRanges to_ranges(const std::vector<protocol::OpenSlot>& slots) {
  protocol::SlotRanges ranges;
  for (const protocol::OpenSlot& open : slots) ranges.push_back({open.slot, open.slot});
  return ranges;
}

// Splits slots by the ID of their owner in a view. Unassigned slots have the empty ID.
std::map<std::string, protocol::SlotRanges> group_by_owner(protocol::SlotRanges slots,
                                                           const properties::LocalView& view) {
  std::map<std::string, protocol::SlotRanges> groups;
  for (const protocol::NodeLine& line : view.nodes) {
    protocol::SlotRanges owned = intersect_ranges(slots, line.slots);
    if (owned.empty()) continue;
    slots = subtract_ranges(std::move(slots), owned);
    groups[line.id] = std::move(owned);
  }
  if (!slots.empty()) groups[""] = std::move(slots);
  return groups;
}

bool deletes_keys(const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  return command.starts_with("FLUSH") || command == "DEL" || command == "UNLINK";
}

bool is_cluster_command(const protocol::Args& args) {
  return args.size() > 1 && equals_ignore_case(args[0], "CLUSTER");
}

}  // namespace

const History::Node* History::find_node(const std::string& name) const {
  const auto node = std::ranges::find(nodes_, name, &Node::name);
  return node == nodes_.end() ? nullptr : &*node;
}

std::vector<const History::Node*> History::list_running() const {
  std::vector<const Node*> running;
  for (const Node& node : nodes_) {
    if (node.view && is_running(node)) running.push_back(&node);
  }
  return running;
}

History::Node* History::find_mutable_node(const std::string& name) {
  return const_cast<Node*>(find_node(name));
}

std::string History::find_name(const std::string& id) const {
  return names_.contains(id) ? names_.at(id) : "";
}

std::optional<AcknowledgedWrite> History::find_write(const std::string& key,
                                                     const std::string& element) const {
  const auto write = writes_.find({key, element});
  return write == writes_.end() ? std::nullopt : std::optional(write->second);
}

void History::add(const Node& node, Change change, const SharedView& before) {
  change.node = node.name;
  change.time = now();
  change.sender = sender_;
  change.before = before ? before : node.view;
  change.after = node.view;
  if (const Node* peer = find_node(change.peer)) {
    change.peer_view = peer->view;
    change.is_peer_down = !is_running(*peer);
  }
  change.shard = node.shard;
  change.sync = node.sync;
  changes_.push_back(std::move(change));
}

void History::record_request(const std::string& name, const protocol::Args& args,
                             std::string step) {
  Node& node = *find_mutable_node(name);
  std::vector<std::string> deleted;
  if (deletes_keys(args)) {
    const bool is_flush = to_upper(args[0]).starts_with("FLUSH");
    observe_keys(node, protocol::kEverySlot);
    std::ranges::copy_if(node.keys, std::back_inserter(deleted), [&](const std::string& key) {
      return is_flush || std::find(args.begin() + 1, args.end(), key) != args.end();
    });
  }
  add(node, {.kind = Kind::request, .keys = deleted, .args = args, .text = std::move(step)});
  if (is_cluster_command(args)) node.requests.push_back(to_upper(args[1]));
}

void History::record_reply(const std::string& name, const protocol::Args& args) {
  Node& node = *find_mutable_node(name);
  // Notes the deletion now, or a later change of the slots would be blamed for the missing keys.
  if (deletes_keys(args)) observe_keys(node, protocol::kEverySlot);
  if (!is_cluster_command(args)) return;
  const auto request = std::ranges::find(node.requests, to_upper(args[1]));
  if (request != node.requests.end()) node.requests.erase(request);
}

void History::record_write(const std::string& name, const std::string& key,
                           const std::string& element) {
  writes_[{key, element}] = {name, now()};
  find_mutable_node(name)->keys.insert(key);
}

void History::record_start(Node& node) {
  node.sync = Change::Sync::restarted;
  add(node, {.kind = Kind::start});
  observe_keys(node, protocol::kEverySlot, Reason::restart);
}

SharedView History::set_view(Node& node, SharedView view) {
  names_[view->myself().id] = node.name;
  for (const protocol::NodeLine& line : view->nodes) {
    if (node.never_owned.empty() || line.slots.empty()) continue;
    node.never_owned = subtract_ranges(std::move(node.never_owned), line.slots);
  }
  if (!node.first_view) node.first_view = view;
  return std::exchange(node.view, std::move(view));
}

void History::record_new_id(Node& node, const SharedView& before, const std::string& old_name) {
  names_[before->myself().id] = old_name;  // Other views may still list the old ID.
  node.shard = next_group_++;
  add(node, {.kind = Kind::new_id, .slots = before->myself().slots}, before);
}

void History::record_differences(Node& node, const SharedView& before) {
  if (before->myself().replica && node.view->myself().master) {
    add_promotion(node, before);
  } else {
    const Reason reason_of_gain = add_gains(node, before);
    add_epoch(node, before, reason_of_gain);
  }
  add_releases(node, before);
  add_open_slots(node, before);
  add_follow(node, before);
  node.has_collision = node.has_atomic_import = false;
}

// Infers why the node's view has changed. `commands` are the CLUSTER subcommands that can cause it.
Change::Reason History::find_reason(const Node& node,
                                    std::initializer_list<const char*> commands) const {
  if (node.reason) return *node.reason;
  for (const char* command : commands) {
    if (std::ranges::count(node.requests, command) > 0) return Reason::command;
  }
  return running_fixes_ > 0 ? Reason::fix : Reason::other;
}

void History::add_promotion(Node& node, const SharedView& before) {
  const protocol::NodeLine& myself = node.view->myself();
  const std::string master = find_name(before->myself().master_id);
  const std::optional<Reason> failover = std::exchange(node.promotion, std::nullopt);
  if (!failover && myself.slots.empty()) {  // no failover, as after CLUSTER RESET
    add(node, {.kind = Kind::detachment, .peer = master}, before);
    node.shard = next_group_++;
  } else {
    const Reason reason = failover.value_or(find_reason(node, {}));
    add(node, {.kind = Kind::promotion, .peer = master, .slots = myself.slots, .reason = reason},
        before);
    if (Node* const old_master = find_mutable_node(master); old_master && old_master->view) {
      // Finds the keys that only the old master has, in the slots that either node serves.
      const protocol::NodeLine& old = old_master->view->myself();
      protocol::SlotRanges slots = to_ranges(old.importing);
      slots.insert(slots.end(), old.slots.begin(), old.slots.end());
      slots.insert(slots.end(), myself.slots.begin(), myself.slots.end());
      compare_keys(*old_master, &node, slots);
    }
  }
  node.sync = Change::Sync::done;  // A master has nothing to sync.
}

// Records the slots that the node newly claims, and returns the reason of the last such change.
Change::Reason History::add_gains(Node& node, const SharedView& before) {
  const protocol::SlotRanges gained =
      subtract_ranges(node.view->myself().slots, before->myself().slots);
  Reason reason = Reason::other;
  if (gained.empty()) return reason;
  for (const auto& [id, slots] : group_by_owner(gained, *before)) {
    const auto& importing = before->myself().importing;
    const auto open = std::ranges::find(importing, slots.front().first, &protocol::OpenSlot::slot);
    const std::string source = find_name(open == importing.end() ? id : open->id);
    reason = find_reason(node, {"SETSLOT", "ADDSLOTS", "ADDSLOTSRANGE"});
    if (open != importing.end() && reason != Reason::fix) reason = Reason::import;
    if (node.has_atomic_import) reason = Reason::atomic;
    add(node, {.kind = Kind::gain, .peer = source, .slots = slots, .reason = reason}, before);
    observe_keys(node, slots);  // so that a later release can tell which keys it deletes
  }
  return reason;
}

// Records a master's new config epoch. `gain` is the result of add_gains(): if the node has also
// taken a slot, it has bumped its epoch for the same reason. Later rules override earlier ones.
void History::add_epoch(Node& node, const SharedView& before, Change::Reason gain) {
  const protocol::NodeLine &old = before->myself(), &myself = node.view->myself();
  if (!old.master || !myself.master || old.epoch == myself.epoch) return;
  Reason reason = gain != Reason::other ? gain : find_reason(node, {"BUMPEPOCH"});
  // A master can be demoted and promoted again between two observed views (saves of nodes.conf).
  if (node.promotion) reason = *std::exchange(node.promotion, std::nullopt);
  // Redis 8 logs a collision only at verbose level, so infer it if a master has the old epoch.
  const auto has_old_epoch = [&](const protocol::NodeLine& line) {
    return line.master && line.epoch == old.epoch;
  };
  if (reason == Reason::other && std::ranges::any_of(node.view->nodes, has_old_epoch)) {
    reason = Reason::collision;
  }
  if (node.has_collision && gain == Reason::other) reason = Reason::collision;
  add(node, {.kind = Kind::epoch, .reason = reason}, before);
}

void History::add_releases(Node& node, const SharedView& before) {
  const protocol::SlotRanges lost =
      subtract_ranges(before->myself().slots, node.view->myself().slots);
  if (lost.empty()) return;
  for (const auto& [id, slots] : group_by_owner(lost, *node.view)) {
    const std::string owner = find_name(id);
    Node* const peer = find_mutable_node(owner);
    if (peer != nullptr) catch_up(*peer);  // records the peer's gain before this release
    const Reason reason =
        find_reason(node, {"SETSLOT", "DELSLOTS", "DELSLOTSRANGE", "FLUSHSLOTS", "RESET"});
    add(node, {.kind = Kind::release, .peer = owner, .slots = slots, .reason = reason}, before);
    compare_keys(node, peer, slots);
  }
}

void History::add_open_slots(Node& node, const SharedView& before) {
  const protocol::NodeLine &old = before->myself(), &myself = node.view->myself();
  if (!myself.master) return;
  const auto add_new = [&](Kind kind, const auto& was, const auto& is) {
    for (const protocol::OpenSlot& open : is) {
      if (std::ranges::count(was, open) > 0) continue;
      add(node, {.kind = kind, .peer = find_name(open.id), .slots = to_ranges({open})}, before);
    }
  };
  add_new(Kind::import, old.importing, myself.importing);
  add_new(Kind::migration, old.migrating, myself.migrating);
  for (const protocol::OpenSlot& open : old.importing) {
    if (contains_slot(myself.importing, open.slot) || is_claimed(node.view, open.slot)) continue;
    add_import_abort(node, before, open);
  }
  // On binaries, no aborted migration is recorded during `redis-cli --cluster fix`, which reopens
  // and closes slots faster than they are observed.
  const Reason reason = find_reason(node, {"SETSLOT"});
  if (reason == Reason::fix && !is_complete()) return;
  for (const protocol::OpenSlot& open : old.migrating) {
    if (contains_slot(myself.migrating, open.slot) || !is_claimed(node.view, open.slot)) continue;
    const protocol::SlotRanges slots = {{open.slot, open.slot}};
    const std::string peer = find_name(open.id);
    add(node, {.kind = Kind::migration_abort, .peer = peer, .slots = slots, .reason = reason},
        before);
    if (Node* const holder = find_mutable_node(peer)) compare_keys(*holder, &node, slots);
  }
}

// Records that the node has stopped importing a slot without becoming its owner.
void History::add_import_abort(Node& node, const SharedView& before,
                               const protocol::OpenSlot& open) {
  const protocol::SlotRanges slots = {{open.slot, open.slot}};
  const std::string source = find_name(open.id);
  const Reason reason = find_reason(node, {"SETSLOT"});
  std::string assignee;  // the last argument of the node's latest SETSLOT for this slot
  for (const Change& each : std::views::reverse(changes_)) {
    if (each.node != node.name || !each.is_setslot(open.slot)) continue;
    assignee = each.args.back();
    break;
  }
  const bool was_assigned = reason == Reason::command && assignee == node.view->myself().id;
  const protocol::NodeLine* const owner = node.view->find_owner(open.slot);
  // After SETSLOT NODE for itself, a Valkey node can take the slot and lose it to the source again
  // between two observed views. That is recorded as a gain and a release.
  if (was_assigned && owner && owner->id == open.id) {
    add(node, {.kind = Kind::gain, .peer = source, .slots = slots, .reason = Reason::import},
        before);
    add(node, {.kind = Kind::release, .peer = source, .slots = slots}, before);
  } else {
    add(node, {.kind = Kind::import_abort, .peer = source, .slots = slots, .reason = reason},
        before);
  }
  compare_keys(node, find_mutable_node(source), slots);
}

// Records that the node replicates a new master. If that is in another shard, the full sync will
// delete the keys that the node has imported, so the change lists them.
void History::add_follow(Node& node, const SharedView& before) {
  const std::string& id = node.view->myself().master_id;
  if (id.empty() || id == before->myself().master_id) return;
  const std::string name = find_name(id);
  Node* const master = find_mutable_node(name);
  const bool is_new_shard = master != nullptr && master->shard != node.shard;
  const protocol::SlotRanges importing =
      is_new_shard ? to_ranges(before->myself().importing) : protocol::SlotRanges{};
  const Reason reason = find_reason(node, {"REPLICATE"});
  add(node, {.kind = Kind::follow, .peer = name, .slots = importing, .reason = reason}, before);
  if (is_new_shard) {
    if (before->myself().master) compare_keys(node, master, importing);
    node.shard = master->shard;
    node.sync = Change::Sync::new_shard;
  } else if (before->myself().master) {
    node.sync = Change::Sync::demoted;
  }
}

void History::observe_keys(Node& node, const protocol::SlotRanges& slots, Change::Reason reason) {
  std::vector<std::string> wanted, deleted;
  for (const std::string& key : keys()) {
    if (contains_slot(slots, protocol::key_slot(key))) wanted.push_back(key);
  }
  const std::optional<std::set<std::string>> stored = read_keys(node, wanted);
  if (!stored) return;
  for (const std::string& key : wanted) {
    if (stored->contains(key)) {
      node.keys.insert(key);
    } else if (node.keys.erase(key) > 0) {
      deleted.push_back(key);
    }
  }
  if (deleted.empty()) return;
  const protocol::Slot slot = protocol::key_slot(deleted.front());
  add(node, {.kind = Kind::deletion, .slots = {{slot, slot}}, .reason = reason, .keys = deleted});
}

void History::compare_keys(Node& holder, Node* other, const protocol::SlotRanges& slots) {
  const std::size_t index = changes_.size() - 1;  // observe_keys() may append further changes.
  std::set<std::string> held = holder.keys;       // includes the keys that the change has deleted
  observe_keys(holder, slots);
  // A promotion deletes nothing on the old master, so only the keys that it has now count.
  if (changes_[index].kind == Kind::promotion) held.clear();
  if (other != nullptr) observe_keys(*other, slots);
  held.insert(holder.keys.begin(), holder.keys.end());
  for (const std::string& key : held) {
    if (!contains_slot(slots, protocol::key_slot(key))) continue;
    if (other == nullptr || !other->keys.contains(key)) changes_[index].keys.push_back(key);
  }
}

}  // namespace slotlab::cause
