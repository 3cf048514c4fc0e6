#include "tools/cli/commands/report/node_table.h"

#include <map>

#include "models/protocol/server_text.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {
namespace {

constexpr const char* kNoName = "none";

// One node's view of a range of slots.
struct SlotView {
  std::string owner;
  std::string destination = kNoName, source = kNoName;  // of an open slot
  std::size_t keys = 0;

  bool is_like(const SlotView& other) const {
    return std::tie(owner, destination, source) ==
               std::tie(other.owner, other.destination, other.source) &&
           (keys > 0) == (other.keys > 0);
  }
};

// The slots of which each node has one view.
struct SlotGroup {
  protocol::SlotRanges slots;
  std::vector<SlotView> views = {};  // by node
};

// Returns "A, migrating to B, 2 keys".
std::string format_slot_view(const SlotView& view) {
  std::string text = view.owner;
  if (view.destination != kNoName) text += ", migrating to " + view.destination;
  if (view.source != kNoName) text += ", importing from " + view.source;
  return view.keys == 0 ? text : text + ", " + format_count(view.keys, "key");
}

// REQUIRES: each group has one range, and these ascend.
std::vector<SlotGroup> join_slot_groups(const std::vector<SlotGroup>& groups) {
  std::vector<SlotGroup> joined;
  for (const SlotGroup& next : groups) {
    SlotGroup* const same = find_last_if(joined, [&](const SlotGroup& known) {
      return std::ranges::equal(known.views, next.views, &SlotView::is_like);
    });
    if (!same) {
      joined.push_back(next);
      continue;
    }
    if (same->slots.back().last + 1 < next.slots[0].first) same->slots.push_back(next.slots[0]);
    same->slots.back().last = next.slots[0].last;
    for (std::size_t i = 0; i < next.views.size(); ++i) same->views[i].keys += next.views[i].keys;
  }
  return joined;
}

std::string name_slot_group(const SlotGroup& group) {
  return "owner of " + join(map_to_vector(group.slots, protocol::format_slot_range), ", ");
}

// Returns a line with the usual view, "owner of 0-99: A", and one for each other: "on B: none".
std::string describe_slot_group(const std::vector<TableRow>& nodes, const SlotGroup& group) {
  std::map<std::string, std::vector<std::string>> viewers;
  for (std::size_t i = 0; i < nodes.size(); ++i)
    viewers[format_slot_view(group.views[i])].push_back(nodes[i].front());
  const auto usual = std::ranges::max_element(viewers, {}, [](auto& v) { return v.second.size(); });
  std::string text = wrap_text("  ", name_slot_group(group) + ": " + usual->first);
  for (const auto& [view, names] : viewers) {
    if (view != usual->first) text += wrap_text("    ", "on " + join_with_and(names) + ": " + view);
  }
  return text;
}

// The groups are columns beside the `nodes` if they fit the terminal, and else follow them.
std::string format_nodes_and_slots(const std::vector<TableRow>& nodes,
                                   const std::vector<SlotGroup>& ranges) {
  const std::vector<SlotGroup> groups = join_slot_groups(ranges);
  std::vector<TableRow> rows = {{"node", "role", "epoch"}};
  append_range(rows, nodes);
  std::string list = format_table(rows, 2);
  for (const SlotGroup& group : groups) {
    list += describe_slot_group(nodes, group);
    rows[0].push_back(name_slot_group(group));
    for (std::size_t i = 0; i < nodes.size(); ++i)
      rows[i + 1].push_back(format_slot_view(group.views[i]));
  }
  const std::string table = format_table(rows, 2);
  return fits_terminal(table) ? table : list;
}

// `master` is empty for a master.
TableRow begin_node_row(const std::string& name, sim::Status status, const std::string& master,
                        protocol::Epoch epoch) {
  std::string role = master.empty() ? "master" : "replica of " + master;
  if (status != sim::Status::up) role += ", " + red(cluster::format_status(status));
  return {name, role, master.empty() ? std::to_string(epoch) : ""};
}

std::string name_listed_node(const cluster::Cluster& cluster, const protocol::NodeLine* line) {
  if (line == nullptr) return kNoName;
  const std::string name = cluster.find_name(line->address());
  return name.empty() ? printable(line->id) : name;
}

std::vector<protocol::SlotRange> select_state_columns(cluster::Cluster& cluster,
                                                      const scenario::Scenario& scenario) {
  std::vector<properties::NodeSnapshot> nodes = cluster.snapshot().nodes;
  std::erase_if(nodes, [](const auto& node) { return !node.view; });
  std::vector<protocol::SlotRange> ranges = scenario::named_slots(scenario), columns;
  for (const properties::NodeSnapshot& node : nodes) {
    for (const protocol::NodeLine& line : node.view->nodes) append_range(ranges, line.slots);
    for (const auto& open : node.view->myself().open_slots())
      ranges.push_back({open.slot, open.slot});
  }
  const protocol::SlotClasses classes = protocol::SlotClasses::partition(ranges);
  for (protocol::SlotClass each = 0; each < classes.count(); ++each) {
    const protocol::SlotRange slots = classes.range(each);
    const scenario::NodeSpec* const initial = scenario.find_owner(slots.first);
    const auto has_changed = [&](const properties::NodeSnapshot& node) {
      return name_listed_node(cluster, node.view->find_owner(slots.first)) !=
             (initial ? initial->name.value : kNoName);
    };
    if (slots.size() == 1 || std::ranges::any_of(nodes, has_changed)) columns.push_back(slots);
  }
  return columns;
}

}  // namespace

std::string format_node_table(const steps::EventExecutor& executor) {
  const properties::ActorRoles& roles = *executor.model().roles;
  const auto name = [&](protocol::NodeId id) {
    return id == protocol::kNoNode ? kNoName : roles.directory[id].name;
  };
  std::vector<SlotGroup> groups;
  for (protocol::SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
    // An anchor slot only stands for a master's other slots, and never migrates.
    if (roles.slots.size(slot) == 1 && roles.anchor_owner[slot] == sim::kNoActor)
      groups.push_back({{roles.slots.range(slot)}});
  }
  std::vector<TableRow> rows;
  for (const sim::ActorId id : roles.nodes) {
    const node::NodeState& state = executor.get_node(id).state();
    const node::DurableState& config = state.config;
    const node::NodeRecord& mine = config.nodes.at(config.me);
    rows.push_back(begin_node_row(name(config.me), executor.world().environment().status[index(id)],
                                  mine.replica ? name(mine.master) : "", mine.config_epoch));
    for (SlotGroup& group : groups) {
      const protocol::SlotClass slot = *roles.slots.find_class(group.slots[0].first);
      group.views.push_back({name(config.owner[slot]), name(config.migrating_to[slot]),
                             name(config.importing_from[slot]), state.keys[slot].size()});
    }
  }
  return format_nodes_and_slots(rows, groups);
}

std::string format_node_table(cluster::Cluster& cluster, const scenario::Scenario& scenario) {
  const std::vector<protocol::SlotRange> columns = select_state_columns(cluster, scenario);
  const auto singles = filter_to_vector(columns, [](const auto& each) { return each.size() == 1; });
  auto groups = map_to_vector(columns, [](protocol::SlotRange each) { return SlotGroup{{each}}; });
  std::vector<TableRow> rows;
  for (const properties::NodeSnapshot& node :
       cluster.snapshot(protocol::list_slots(singles)).nodes) {
    const sim::Status status = cluster.status(node.name);
    if (!node.view) {
      rows.push_back({node.name, "unknown, " + red(cluster::format_status(status)), ""});
      for (SlotGroup& group : groups) group.views.push_back({"unknown"});
      continue;
    }
    const protocol::NodeLine& mine = node.view->myself();
    const auto name = [&](const std::string& id) {
      return name_listed_node(cluster, node.view->find_node(id));
    };
    rows.push_back(
        begin_node_row(node.name, status, mine.replica ? name(mine.master_id) : "", mine.epoch));
    for (SlotGroup& group : groups) {
      const protocol::SlotRange column = group.slots[0];
      const auto name_peer = [&](const std::vector<protocol::OpenSlot>& slots) {
        const auto* const open = find_by(slots, &protocol::OpenSlot::slot, column.first);
        return open ? name(open->id) : kNoName;
      };
      group.views.push_back({name_listed_node(cluster, node.view->find_owner(column.first)),
                             name_peer(mine.migrating), name_peer(mine.importing),
                             find_or_default(node.keys, column.first).size()});
    }
  }
  return format_nodes_and_slots(rows, groups);
}

}  // namespace slotlab::cli
