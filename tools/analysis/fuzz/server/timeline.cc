#include "tools/analysis/fuzz/server/timeline.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::fuzz::server {
namespace {

SlotRanges to_ranges(const std::vector<protocol::OpenSlot>& slots) {
  SlotRanges ranges;
  for (const protocol::OpenSlot& open : slots) ranges.push_back({open.slot, open.slot});
  return ranges;
}

// Returns "slot 7", "slots 0-5460, 5470" or "no slots".
std::string describe_ranges(const SlotRanges& slots) {
  constexpr std::size_t kMaxRanges = 4;
  if (slots.empty()) return "no slots";
  std::string text = slots.size() == 1 && slots[0].first == slots[0].last ? "slot" : "slots";
  for (std::size_t i = 0; i < std::min(slots.size(), kMaxRanges); ++i) {
    text += fmt::format("{} {}", i == 0 ? "" : ",", slots[i].first);
    if (slots[i].last > slots[i].first) text += fmt::format("-{}", slots[i].last);
  }
  return slots.size() > kMaxRanges ? text + " and more" : text;
}

// Splits slots by the ID of their owner in a view. Unassigned slots have the empty ID.
std::map<std::string, SlotRanges> group_by_owner(SlotRanges slots,
                                                 const properties::LocalView& view) {
  std::map<std::string, SlotRanges> groups;
  for (const protocol::NodeLine& line : view.nodes) {
    SlotRanges owned = intersect_ranges(slots, line.slots);
    if (owned.empty()) continue;
    slots = cluster::subtract_ranges(std::move(slots), owned);
    groups[line.id] = std::move(owned);
  }
  if (!slots.empty()) groups[""] = std::move(slots);
  return groups;
}

const char* describe_reason(Change::Reason reason) {
  using enum Change::Reason;
  static const std::map<Change::Reason, const char*> kTexts = {
      {election, " (automatic failover)"},
      {manual, " (manual failover)"},
      {forced, " (forced failover)"},
      {takeover, " (takeover)"},
      {old_votes, " (without a new election)"},
      {import, " (end of an import)"},
      {atomic, " (atomic migration)"},
      {collision, " (epoch collision)"},
      {fix, " (during fix)"},
      {power_loss, " (not synced to disk)"}};
  return kTexts.contains(reason) ? kTexts.at(reason) : "";
}

bool deletes_keys(const protocol::Args& args) {
  const std::string command = to_upper(args[0]);
  return command.starts_with("FLUSH") || command == "DEL" || command == "UNLINK";
}

}  // namespace

Timeline::Timeline(cluster::ProcessCluster& cluster, const scenario::Scenario& scenario,
                   const std::vector<std::string>& keys)
    : cluster_(cluster),
      keys_(keys),
      // SOURCE: Redis 8.8.0, clusterCron.
      handshake_timeout_(sim::milliseconds(std::max(scenario.servers.node_timeout_ms, 1000U))) {
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    const std::string& name = spec.name.value;
    Node& node = nodes_.emplace_back(Node{.name = name,
                                          .shard = next_group_++,
                                          .cluster = spec.joined ? 0 : next_group_++,
                                          .host = cluster.host(name),
                                          .log_offset = cluster.log(name).size()});
    node.component = node.cluster;
    update_address(node);
    node.view = read_view(node);
    names_[cluster.initial_id(name)] = name;
  }
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    const scenario::NodeSpec& master =
        spec.replica_of ? *scenario.node(spec.replica_of->value) : spec;
    Node& node = *find_node(spec.name.value);
    node.shard = find_node(master.name.value)->shard;
    for (const scenario::KeysInSlot& slot : master.keys) {
      for (const auto& key : slot.names) node.keys.insert(key.value);
    }
  }
}

Timeline::Node* Timeline::find_node(const std::string& name) {
  const auto node = std::ranges::find(nodes_, name, &Node::name);
  return node == nodes_.end() ? nullptr : &*node;
}

std::string Timeline::find_name(const std::string& id) const {
  return names_.contains(id) ? names_.at(id) : "";
}

std::optional<AcknowledgedWrite> Timeline::find_write(const std::string& key,
                                                      const std::string& element) const {
  const auto write = writes_.find({key, element});
  return write == writes_.end() ? std::nullopt : std::optional(write->second);
}

Change& Timeline::add(const Node& node, Change change, const SharedView& before) {
  change.node = node.name;
  change.time = cluster_.now();
  change.before = before ? before : node.view;
  change.after = node.view;
  if (const Node* peer = find_node(change.peer)) change.peer_view = peer->view;
  change.shard = node.shard;
  change.sync = node.sync;
  if (!change.text.empty()) {
    change.text = fmt::format("{} {}{}", node.name, change.text, describe_reason(change.reason));
  }
  return changes_.emplace_back(std::move(change));
}

void Timeline::update() {
  // `fix` assigns uncovered slots one by one in random order, and each changes a long file.
  constexpr std::size_t kLongConfigBytes = 4096;
  constexpr sim::Duration kLongConfigInterval = sim::milliseconds(50);
  for (Node& node : nodes_) {
    if (running_fixes_ > 0 && node.config.size() > kLongConfigBytes &&
        cluster_.now() < node.update_time + kLongConfigInterval) {
      continue;
    }
    update(node);
  }
}

void Timeline::update(Node& node) {
  const std::uint64_t activations = cluster_.simulation().activation_count(node.host);
  if (std::exchange(node.activations, activations) == activations) return;
  node.update_time = cluster_.now();
  // Reading the keys lets the server run, and its log must not lag behind its nodes.conf.
  while (read_log(node)) {
  }
  compare_views(node);
}

void Timeline::record_file_change(const std::string& name, bool is_power_loss) {
  Node& node = *find_node(name);
  node.has_lost_power = is_power_loss;
  node.is_being_edited = !is_power_loss;
  if (node.is_being_edited) add(node, {.kind = Change::Kind::edit});
  compare_views(node);
  node.has_lost_power = node.is_being_edited = false;
}

void Timeline::record_request(const std::string& name, const protocol::Args& args) {
  Node& node = *find_node(name);
  std::vector<std::string> keys;
  if (deletes_keys(args)) {
    const bool is_flush = to_upper(args[0]).starts_with("FLUSH");
    observe_keys(node, kEverySlot);
    std::ranges::copy_if(node.keys, std::back_inserter(keys), [&](const std::string& key) {
      return is_flush || std::ranges::count(args, key) > 0;
    });
  }
  add(node, {.kind = Change::Kind::request, .keys = keys, .args = args});
  if (args.size() < 2 || !equals_ignore_case(args[0], "CLUSTER")) return;
  node.requests.push_back(to_upper(args[1]));
  if (node.requests.back() != "MEET" || args.size() < 4) return;
  if (const Node* const peer = find_node(cluster_.find_name(args[2] + ":" + args[3]))) {
    meetings_.insert({name + " " + join_with_spaces(args), {name, peer->name}});
  }
}

void Timeline::record_reply(const std::string& name, const protocol::Args& args, bool is_error) {
  if (args.size() > 3 && equals_ignore_case(args[0], "MIGRATE")) {
    record_moved_keys(*find_node(name), args);
  }
  // Otherwise a later change of the slots would seem to have left these keys behind.
  if (deletes_keys(args)) observe_keys(*find_node(name), kEverySlot);
  if (args.size() < 2 || !equals_ignore_case(args[0], "CLUSTER")) return;
  end_meeting(name + " " + join_with_spaces(args), is_error);
  std::vector<std::string>& requests = find_node(name)->requests;
  const auto request = std::ranges::find(requests, to_upper(args[1]));
  if (request != requests.end()) requests.erase(request);
}

void Timeline::record_write(const std::string& name, const std::string& key,
                            const std::string& element) {
  writes_[{key, element}] = {name, cluster_.now()};
  find_node(name)->keys.insert(key);
}

void Timeline::record_tool_start(const std::string& tool, const std::string& subcommand,
                                 const std::vector<std::string>& nodes) {
  if (subcommand == "fix") ++running_fixes_;
  meetings_.emplace(tool, nodes);
}

void Timeline::record_tool_end(const std::string& tool, const std::string& subcommand,
                               bool has_sent_meet) {
  end_meeting(tool, !has_sent_meet);
  if (subcommand != "fix") return;
  for (Node& node : nodes_) update(node);
  --running_fixes_;
}

SharedView Timeline::read_view(Node& node) {
  std::optional<std::string> config = cluster_.simulation().read_file(node.host, "nodes.conf");
  if (!config || *config == node.config) return nullptr;
  node.config = std::move(*config);
  try {
    protocol::NodesText table = protocol::parse_nodes_text(node.config, "nodes.conf");
    if (std::ranges::count(table.nodes, true, &protocol::NodeLine::myself) != 1) return nullptr;
    for (const protocol::NodeLine& line : table.nodes) {
      if (node.never_owned.empty() || line.slots.empty()) continue;
      node.never_owned = cluster::subtract_ranges(std::move(node.never_owned), line.slots);
    }
    return std::make_shared<const properties::LocalView>(properties::LocalView{
        .nodes = std::move(table.nodes), .current_epoch = table.current_epoch.value_or(0)});
  } catch (const InputError&) {
    return nullptr;  // a fork may have another format; its failures then have no cause
  }
}

void Timeline::compare_views(Node& node) {
  const SharedView view = read_view(node);
  if (!view) return;
  const SharedView before = std::exchange(node.view, view);
  names_[view->myself().id] = node.name;
  if (!before) return;
  if (before->myself().id != view->myself().id) {
    names_[before->myself().id] = cluster::name_old_identity(node.name);
    node.shard = next_group_++;
    if (view->nodes.size() == 1) node.cluster = node.component = next_group_++;
    node.has_new_id = true;
    add(node, {Change::Kind::new_id, {}, {}, before->myself().slots, {}, "has a new ID"}, before);
    return;
  }
  add_merges(node, before);
  if (before->myself().replica && view->myself().master) {
    add_promotion(node, before);
  } else {
    add_epoch(node, before, add_gains(node, before));
  }
  add_releases(node, before);
  add_open_slots(node, before);
  add_follow(node, before);
  node.has_collision = node.has_atomic_import = false;
}

Change::Reason Timeline::find_reason(const Node& node,
                                     std::initializer_list<const char*> commands) const {
  if (node.has_lost_power) return Change::Reason::power_loss;
  for (const char* command : commands) {
    if (std::ranges::count(node.requests, command) > 0) return Change::Reason::command;
  }
  return running_fixes_ > 0 ? Change::Reason::fix : Change::Reason::other;
}

void Timeline::add_promotion(Node& node, const SharedView& before) {
  const protocol::NodeLine& myself = node.view->myself();
  const std::string master = find_name(before->myself().master_id);
  const std::optional<Change::Reason> reason = std::exchange(node.promotion, std::nullopt);
  node.failover = Change::Reason::election;
  node.has_candidacy = node.has_candidacy && reason == Change::Reason::takeover;
  if (!reason && myself.slots.empty()) {
    add(node, {Change::Kind::detachment, {}, master, {}, {}, "becomes an empty master"}, before);
    node.shard = next_group_++;
  } else {
    add(node,
        {Change::Kind::promotion,
         {},
         master,
         myself.slots,
         reason.value_or(find_reason(node, {})),
         fmt::format("replaces {} as the master of {}, with config epoch {}", master,
                     describe_ranges(myself.slots), myself.epoch)},
        before);
    if (Node* const holder = find_node(master); holder != nullptr && holder->view) {
      SlotRanges slots = to_ranges(holder->view->myself().importing);
      for (const SlotRanges* own : {&holder->view->myself().slots, &myself.slots}) {
        slots.insert(slots.end(), own->begin(), own->end());
      }
      compare_keys(*holder, &node, slots);
    }
  }
  node.sync = Change::Sync::done;
}

Change::Reason Timeline::add_gains(Node& node, const SharedView& before) {
  const SlotRanges gained =
      cluster::subtract_ranges(node.view->myself().slots, before->myself().slots);
  Change::Reason reason = Change::Reason::other;
  if (gained.empty()) return reason;
  for (const auto& [id, slots] : group_by_owner(gained, *before)) {
    const auto& importing = before->myself().importing;
    const auto open = std::ranges::find(importing, slots.front().first, &protocol::OpenSlot::slot);
    const std::string source = find_name(open == importing.end() ? id : open->id);
    reason = find_reason(node, {"SETSLOT", "ADDSLOTS", "ADDSLOTSRANGE"});
    if (open != importing.end() && reason != Change::Reason::fix) reason = Change::Reason::import;
    if (node.has_atomic_import) reason = Change::Reason::atomic;
    add(node,
        {Change::Kind::gain,
         {},
         source,
         slots,
         reason,
         "takes " + describe_ranges(slots) + (source.empty() ? "" : " from " + source)},
        before);
    observe_keys(node, slots);
  }
  return reason;
}

void Timeline::add_epoch(Node& node, const SharedView& before, Change::Reason gain) {
  const protocol::NodeLine &old = before->myself(), &myself = node.view->myself();
  if (!old.master || !myself.master || old.epoch == myself.epoch) return;
  Change::Reason reason = gain != Change::Reason::other ? gain : find_reason(node, {"BUMPEPOCH"});
  // A master can be demoted and take over again between two saves.
  if (node.promotion) reason = *std::exchange(node.promotion, std::nullopt);
  // Redis 8 logs a collision only at the level verbose.
  const auto has_old_epoch = [&](const protocol::NodeLine& line) {
    return line.master && line.epoch == old.epoch;
  };
  if (reason == Change::Reason::other && std::ranges::any_of(node.view->nodes, has_old_epoch)) {
    reason = Change::Reason::collision;
  }
  if (node.has_collision && gain == Change::Reason::other) reason = Change::Reason::collision;
  add(node,
      {.kind = Change::Kind::epoch,
       .reason = reason,
       .text = fmt::format("changes its config epoch from {} to {}", old.epoch, myself.epoch)},
      before);
}

void Timeline::add_releases(Node& node, const SharedView& before) {
  const SlotRanges lost =
      cluster::subtract_ranges(before->myself().slots, node.view->myself().slots);
  if (lost.empty()) return;
  for (const auto& [id, slots] : group_by_owner(lost, *node.view)) {
    const std::string owner = find_name(id);
    // During `fix` the nodes are read at intervals, and the claim must precede the release.
    if (Node* const peer = find_node(owner); peer && running_fixes_ > 0) update(*peer);
    add(node,
        {Change::Kind::release,
         {},
         owner,
         slots,
         find_reason(node, {"SETSLOT", "DELSLOTS", "DELSLOTSRANGE", "FLUSHSLOTS", "RESET"}),
         fmt::format("gives up {}{}", describe_ranges(slots), owner.empty() ? "" : " to " + owner)},
        before);
    compare_keys(node, find_node(owner), slots);
  }
}

void Timeline::add_open_slots(Node& node, const SharedView& before) {
  const protocol::NodeLine &old = before->myself(), &myself = node.view->myself();
  if (!myself.master) return;
  const auto add_new = [&](Change::Kind kind, const auto& was, const auto& is, const char* text) {
    for (const protocol::OpenSlot& open : is) {
      if (std::ranges::count(was, open) > 0) continue;
      const std::string peer = find_name(open.id);
      add(node,
          {kind,
           {},
           peer,
           {{open.slot, open.slot}},
           {},
           fmt::format(fmt::runtime(text), open.slot, peer)},
          before);
    }
  };
  add_new(Change::Kind::import, old.importing, myself.importing, "imports slot {} from {}");
  add_new(Change::Kind::migration, old.migrating, myself.migrating, "migrates slot {} to {}");
  for (const protocol::OpenSlot& open : old.importing) {
    if (contains_slot(myself.importing, open.slot) || is_claimed(node.view, open.slot)) continue;
    add_closure(node, before, open);
  }
  // `fix` reopens and closes slots as it moves their keys, which the closures explain.
  const Change::Reason reason = find_reason(node, {"SETSLOT"});
  if (reason == Change::Reason::fix) return;
  for (const protocol::OpenSlot& open : old.migrating) {
    if (contains_slot(myself.migrating, open.slot) || !is_claimed(node.view, open.slot)) continue;
    const SlotRanges slots = {{open.slot, open.slot}};
    const std::string peer = find_name(open.id), text = "stops migrating " + describe_ranges(slots);
    add(node, {Change::Kind::rollback, {}, peer, slots, reason, text}, before);
    if (Node* const holder = find_node(peer)) compare_keys(*holder, &node, slots);
  }
}

void Timeline::add_closure(Node& node, const SharedView& before, const protocol::OpenSlot& open) {
  using enum Change::Kind;
  const SlotRanges slots = {{open.slot, open.slot}};
  const std::string source = find_name(open.id), slot = describe_ranges(slots);
  const Change::Reason reason = find_reason(node, {"SETSLOT"});
  const auto last_setslot =
      std::find_if(changes_.rbegin(), changes_.rend(), [&](const Change& each) {
        return each.node == node.name && each.args.size() > 3 &&
               equals_ignore_case(each.args[1], "SETSLOT") &&
               protocol::parse_slot(each.args[2]) == open.slot;
      });
  const protocol::NodeLine* const owner = node.view->find_owner(open.slot);
  // Valkey can take a slot and lose it again between two saves.
  if (reason == Change::Reason::command && last_setslot != changes_.rend() &&
      last_setslot->args.back() == node.view->myself().id && owner && owner->id == open.id) {
    add(node,
        {gain, {}, source, slots, Change::Reason::import, "takes " + slot + " from " + source},
        before);
    add(node, {release, {}, source, slots, {}, "gives up " + slot + " to " + source}, before);
  } else {
    add(node, {closure, {}, source, slots, reason, "stops importing " + slot}, before);
  }
  compare_keys(node, find_node(source), slots);
}

void Timeline::add_follow(Node& node, const SharedView& before) {
  const std::string& id = node.view->myself().master_id;
  if (id.empty() || id == before->myself().master_id) return;
  if (before->myself().master) node.has_candidacy = false;
  const std::string name = find_name(id);
  const SlotRanges importing = to_ranges(before->myself().importing);
  Node* const master = find_node(name);
  const bool is_new_shard = master != nullptr && master->shard != node.shard;
  add(node,
      {Change::Kind::follow,
       {},
       name,
       is_new_shard ? importing : SlotRanges{},
       find_reason(node, {"REPLICATE"}),
       "becomes a replica of " + name},
      before);
  if (is_new_shard) {
    if (before->myself().master) compare_keys(node, master, importing);
    node.shard = master->shard;
    node.sync = Change::Sync::new_shard;
  } else if (before->myself().master) {
    node.sync = Change::Sync::demoted;
  }
}

}  // namespace slotlab::fuzz::server
