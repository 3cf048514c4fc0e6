#include "tools/analysis/cause/history.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::cause {
namespace {

using protocol::OpenSlot, protocol::SlotRanges;

SlotRanges to_ranges(const std::vector<OpenSlot>& slots) {
  return map_to_vector(slots, [](const auto& s) { return protocol::SlotRange{s.slot, s.slot}; });
}

// Splits slots by the ID of their owner in a view. Unassigned slots have the empty ID.
std::map<std::string, SlotRanges> group_by_owner(SlotRanges slots,
                                                 const properties::LocalView& view) {
  std::map<std::string, SlotRanges> groups;
  if (slots.empty()) return groups;
  for (const protocol::NodeLine& line : view.nodes) {
    SlotRanges owned = intersect_ranges(slots, line.slots);
    if (owned.empty()) continue;
    slots = subtract_ranges(std::move(slots), owned);
    groups[line.id] = std::move(owned);
  }
  if (!slots.empty()) groups[""] = std::move(slots);
  return groups;
}

// Returns those of `keys` that are in `slots`, and that `server` lacks. A null server lacks all.
std::vector<std::string> list_missing_keys(const std::set<std::string>& keys,
                                           const SlotRanges& slots, const History::Node* server) {
  return filter_to_vector(keys, [&](const std::string& key) {
    return contains_slot(slots, protocol::key_slot(key)) && !(server && server->keys.contains(key));
  });
}

bool deletes_keys(const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  return command.starts_with("FLUSH") || command == "DEL" || command == "UNLINK";
}

bool is_cluster_command(const protocol::Args& args) {
  return args.size() > 1 && equals_ignore_case(args[0], "CLUSTER");
}

}  // namespace

std::vector<const History::Node*> History::list_running() const {
  std::vector<const Node*> running;
  for (const Node& node : nodes_) {
    if (node.view && is_running(node)) running.push_back(&node);
  }
  return running;
}

std::optional<AcknowledgedWrite> History::find_write(const std::string& key,
                                                     const std::string& element) const {
  const auto write = writes_.find({key, element});
  return write == writes_.end() ? std::nullopt : std::optional(write->second);
}

std::size_t History::add(const Node& node, Change change, const SharedView& before) {
  change.node = node.name;
  change.time = now();
  change.sender = sender_;
  change.view_before = before ? before : node.view;
  change.view_after = node.view;
  if (const Node* peer = find_node(change.peer)) {
    change.peer_view = peer->view;
    change.is_peer_down = !is_running(*peer);
  }
  change.shard = node.shard;
  change.sync = node.sync;
  changes_.push_back(std::move(change));
  return changes_.size() - 1;
}

void History::record_request(const std::string& name, const protocol::Args& args,
                             std::string step) {
  Node& node = *find_mutable_node(name);
  std::vector<std::string> deleted;
  if (deletes_keys(args)) {
    const bool is_flush = to_upper(args[0]).starts_with("FLUSH");
    observe_keys(node, protocol::kEverySlot);
    deleted = filter_to_vector(node.keys, [&](const std::string& key) {
      return is_flush || contains(args | std::views::drop(1), key);
    });
  }
  add(node,
      {.kind = Kind::request, .lost_keys = deleted, .command = args, .step = std::move(step)});
  if (is_cluster_command(args)) node.pending_subcommands.insert(to_upper(args[1]));
}

void History::record_reply(const std::string& name, const protocol::Args& args) {
  Node& node = *find_mutable_node(name);
  // Notes the deletion now, or a later change of the slots would be blamed for the missing keys.
  if (deletes_keys(args)) observe_keys(node, protocol::kEverySlot);
  if (is_cluster_command(args)) node.pending_subcommands.extract(to_upper(args[1]));  // only one
}

void History::record_write(const std::string& name, const std::string& key,
                           const std::string& element) {
  writes_[{key, element}] = {name, now()};
  find_mutable_node(name)->keys.insert(key);
}

void History::record_start(Node& node) {
  node.sync = Sync::restarted;
  add(node, {.kind = Kind::restart});
  observe_keys(node, protocol::kEverySlot, Reason::restart);
}

SharedView History::set_view(Node& node, SharedView view) {
  names_by_id_[view->myself().id] = node.name;
  for (const protocol::NodeLine& line : view->nodes) {
    if (node.never_owned.empty() || line.slots.empty()) continue;
    node.never_owned = subtract_ranges(std::move(node.never_owned), line.slots);
  }
  if (!node.first_view) node.first_view = view;
  return std::exchange(node.view, std::move(view));
}

void History::record_new_id(Node& node, const SharedView& before, const std::string& old_id_name) {
  names_by_id_[before->myself().id] = old_id_name;  // Other views may still list the old ID.
  node.shard = make_group_id();
  add(node, {.kind = Kind::new_id, .slots = before->myself().slots}, before);
}

void History::observe_keys(Node& node, const SlotRanges& slots, Reason reason) {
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
  if (!deleted.empty()) add(node, {.kind = Kind::deletion, .reason = reason, .lost_keys = deleted});
}

// Records the changes between two successive views of one node. For example, if B was importing
// slot 7 and now claims it with a greater config epoch, these are a gain and a new epoch.
class History::ViewComparer {
 public:
  ViewComparer(History& history, Node& node, const SharedView& before, const Evidence& evidence)
      : history_(history), node_(node), before_(before), evidence_(evidence) {}

  void record() {
    if (old().replica && current().master) {
      add_promotion();
      node_.sync = Sync::done;  // A master has nothing to sync.
    } else {
      add_gains_and_new_epoch();
    }
    add_releases();
    if (current().master) add_open_slots();
    if (!current().master_id.empty() && current().master_id != old().master_id) add_follow();
  }

 private:
  // The node's own entry in each view.
  const protocol::NodeLine& old() const { return before_->myself(); }
  const protocol::NodeLine& current() const { return node_.view->myself(); }
  Node* find_by_id(const std::string& id) {
    return history_.find_mutable_node(history_.find_name(id));
  }

  Change make(Kind kind, const std::string& peer_id, const SlotRanges& slots,
              Reason reason = Reason::other) const {
    return {.kind = kind, .peer = history_.find_name(peer_id), .slots = slots, .reason = reason};
  }
  std::size_t add(const Change& change) { return history_.add(node_, change, before_); }

  // Adds a change after which the clients of its slots use `to` (may be null) instead of `from`. It
  // loses the keys that `from` has just before or after it, and that `to` lacks.
  void add_with_lost_keys(const Change& change, Node& from, Node* to) {
    const std::size_t index = add(change);  // must precede the deletions that observe_keys() adds
    std::set<std::string> keys = from.keys;
    history_.observe_keys(from, change.slots);
    keys.insert(from.keys.begin(), from.keys.end());
    if (to != nullptr) history_.observe_keys(*to, change.slots);
    history_.changes_[index].lost_keys = list_missing_keys(keys, change.slots, to);
  }

  // Infers the reason for a change that any of these CLUSTER subcommands can cause.
  Reason infer_reason(std::initializer_list<const char*> subcommands = {}) const {
    if (evidence_.reason) return *evidence_.reason;
    for (const char* subcommand : subcommands) {
      if (node_.pending_subcommands.contains(subcommand)) return Reason::command;
    }
    return history_.is_fix_running() ? Reason::fix_tool : Reason::other;
  }

  void add_promotion() {
    if (!evidence_.failover && current().slots.empty()) {  // no failover, as after CLUSTER RESET
      add(make(Kind::detachment, old().master_id, /*slots=*/{}));
      node_.shard = history_.make_group_id();
      return;
    }
    const Reason reason = evidence_.failover.value_or(infer_reason());
    const std::size_t index = add(make(Kind::promotion, old().master_id, current().slots, reason));
    Node* const master = find_by_id(old().master_id);
    if (master == nullptr || !master->view) return;
    // It loses the keys that only the old master has now, in the slots that either node serves.
    SlotRanges slots = to_ranges(master->view->myself().importing);
    append_range(slots, master->view->myself().slots);
    append_range(slots, current().slots);
    history_.observe_keys(*master, slots);
    history_.observe_keys(node_, slots);
    history_.changes_[index].lost_keys = list_missing_keys(master->keys, slots, &node_);
  }

  void add_gains_and_new_epoch() {
    Reason reason = Reason::other;  // of the last gain, if there is one and its reason is known
    const SlotRanges gained = subtract_ranges(current().slots, old().slots);
    for (const auto& [owner, slots] : group_by_owner(gained, *before_)) {
      // Slots that come from one owner at once have one cause, so the first stands for all.
      const OpenSlot* const open = find_by(old().importing, &OpenSlot::slot, slots[0].first);
      reason = explain_gain(/*was_importing=*/open != nullptr);
      add(make(Kind::gain, open ? open->id : owner, slots, reason));
      history_.observe_keys(node_, slots);  // so that a later release can tell which keys it loses
    }
    const bool has_new_epoch = old().master && current().master && old().epoch != current().epoch;
    if (!has_new_epoch) return;
    // What gives the node a slot also explains its epoch, unless it has won a failover. That is
    // possible because a master can be demoted and promoted again between two observed views.
    const bool comes_with_gain = reason != Reason::other;
    add({.kind = Kind::new_epoch,
         .reason = comes_with_gain ? evidence_.failover.value_or(reason) : explain_epoch_alone()});
  }

  Reason explain_gain(bool was_importing) const {
    if (evidence_.has_atomic_import) return Reason::atomic_migration;
    const Reason reason = infer_reason({"SETSLOT", "ADDSLOTS", "ADDSLOTSRANGE"});
    return was_importing && reason != Reason::fix_tool ? Reason::setslot_import : reason;
  }

  Reason explain_epoch_alone() const {
    if (evidence_.has_collision) return Reason::collision;
    if (evidence_.failover) return *evidence_.failover;
    if (const Reason reason = infer_reason({"BUMPEPOCH"}); reason != Reason::other) return reason;
    // Redis 8 logs a collision only at verbose level, so infer it if a master has the old epoch.
    const auto is_tied = [&](const auto& line) { return line.master && line.epoch == old().epoch; };
    return std::ranges::any_of(node_.view->nodes, is_tied) ? Reason::collision : Reason::other;
  }

  void add_releases() {
    const SlotRanges lost = subtract_ranges(old().slots, current().slots);
    for (const auto& [id, slots] : group_by_owner(lost, *node_.view)) {
      Node* const owner = find_by_id(id);
      if (owner != nullptr) history_.catch_up(*owner);  // records its gain before this release
      const Reason reason =
          infer_reason({"SETSLOT", "DELSLOTS", "DELSLOTSRANGE", "FLUSHSLOTS", "RESET"});
      add_with_lost_keys(make(Kind::release, id, slots, reason), /*from=*/node_, /*to=*/owner);
    }
  }

  // Records the slots that the node opens, and those that it closes without a change of owner.
  void add_open_slots() {
    for (const OpenSlot& open : current().importing) {
      if (!contains(old().importing, open)) add(make(Kind::import, open.id, to_ranges({open})));
    }
    for (const OpenSlot& open : current().migrating) {
      if (!contains(old().migrating, open)) add(make(Kind::migration, open.id, to_ranges({open})));
    }
    for (const OpenSlot& open : old().importing) {
      const bool has_arrived = is_claimed(node_.view, open.slot);
      if (!has_arrived && !contains_slot(current().importing, open.slot)) add_closed_import(open);
    }
    for (const OpenSlot& open : old().migrating) {
      const bool has_left = !is_claimed(node_.view, open.slot);
      if (!has_left && !contains_slot(current().migrating, open.slot)) add_migration_abort(open);
    }
  }

  // After SETSLOT NODE for itself, a Valkey node can take the slot and lose it to the source again
  // between two observed views. The views then look as if it had aborted the import.
  bool has_briefly_owned(const OpenSlot& open) const {
    const Change* const last = find_last_if(history_.changes_, [&](const Change& each) {
      return each.node == node_.name && each.is_setslot(open.slot);
    });
    const bool is_assigned = last && contains(last->command, current().id);
    const protocol::NodeLine* const owner = node_.view->find_owner(open.slot);
    return is_assigned && owner && owner->id == open.id;
  }

  void add_closed_import(const OpenSlot& open) {
    const SlotRanges slots = to_ranges({open});
    const Reason reason = infer_reason({"SETSLOT"});
    Node* const source = find_by_id(open.id);
    if (reason == Reason::command && has_briefly_owned(open)) {
      add(make(Kind::gain, open.id, slots, Reason::setslot_import));
      add_with_lost_keys(make(Kind::release, open.id, slots), /*from=*/node_, /*to=*/source);
    } else {
      add_with_lost_keys(make(Kind::import_abort, open.id, slots, reason), node_, source);
    }
  }

  void add_migration_abort(const OpenSlot& open) {
    const Reason reason = infer_reason({"SETSLOT"});
    // On binaries, redis-cli --cluster fix reopens and closes slots faster than they are observed.
    if (reason == Reason::fix_tool && !history_.is_complete()) return;
    const Change abort = make(Kind::migration_abort, open.id, to_ranges({open}), reason);
    Node* const destination = find_by_id(open.id);  // Clients are no longer redirected to it.
    if (destination != nullptr)
      return add_with_lost_keys(abort, /*from=*/*destination, /*to=*/&node_);
    add(abort);
  }

  // Records that the node replicates a new master. If that is in another shard, the full sync will
  // delete the keys that the node has imported. add_releases() covers the slots that it has owned.
  void add_follow() {
    const std::string id = current().master_id;
    Node* const master = find_by_id(id);
    const Reason reason = infer_reason({"REPLICATE"});
    if (master != nullptr && master->shard != node_.shard) {
      const Change follow = make(Kind::follow, id, to_ranges(old().importing), reason);
      if (old().master) {
        add_with_lost_keys(follow, /*from=*/node_, /*to=*/master);
      } else {
        add(follow);
      }
      node_.shard = master->shard;
      node_.sync = Sync::new_shard;
    } else {
      add(make(Kind::follow, id, /*slots=*/{}, reason));
      if (old().master) node_.sync = Sync::demoted;
    }
  }

  History& history_;
  Node& node_;
  const SharedView& before_;
  const Evidence& evidence_;
};

void History::record_differences(Node& node, const SharedView& before, const Evidence& evidence) {
  ViewComparer(*this, node, before, evidence).record();
}

}  // namespace slotlab::cause
