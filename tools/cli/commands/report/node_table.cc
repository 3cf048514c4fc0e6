#include "tools/cli/commands/report/node_table.h"

#include "models/protocol/server_text.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {
namespace {

constexpr const char* kNoName = "none";

// Returns one node's view of a slot, such as "A, migrating to B, 2 keys".
std::string format_slot_view(std::string owner, const std::string& target,
                             const std::string& source, std::size_t keys) {
  if (target != kNoName) owner += ", migrating to " + target;
  if (source != kNoName) owner += ", importing from " + source;
  return keys == 0 ? owner : owner + ", " + format_count(keys, "key");
}

TableRow make_node_header(const std::vector<protocol::SlotRange>& columns) {
  TableRow row = {"node", "role", "epoch"};
  for (const auto& slots : columns) row.push_back("owner of " + protocol::format_slot_range(slots));
  return row;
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

std::string format_node_table(const learn::Driver& driver) {
  const properties::ActorRoles& roles = *driver.model().roles;
  const auto name = [&](protocol::NodeId id) {
    return id == protocol::kNoNode ? kNoName : roles.directory[id].name;
  };
  std::vector<protocol::SlotRange> columns;
  for (protocol::SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
    // An anchor slot only stands for a master's other slots, and never migrates.
    if (roles.slots.size(slot) == 1 && roles.anchor_owner[slot] == sim::kNoActor)
      columns.push_back(roles.slots.range(slot));
  }
  std::vector<TableRow> rows = {make_node_header(columns)};
  for (const sim::ActorId id : roles.nodes) {
    const node::NodeState& state = driver.get_node(id).state();
    const node::DurableState& config = state.config;
    const node::NodeRecord& mine = config.nodes.at(config.me);
    rows.push_back(begin_node_row(name(config.me), driver.world().environment().status[index(id)],
                                  mine.replica ? name(mine.master) : "", mine.config_epoch));
    for (const protocol::SlotRange& column : columns) {
      const protocol::SlotClass slot = *roles.slots.find_class(column.first);
      rows.back().push_back(
          format_slot_view(name(config.owner[slot]), name(config.migrating_to[slot]),
                           name(config.importing_from[slot]), state.keys[slot].size()));
    }
  }
  return format_table(rows, 2);
}

std::string format_node_table(cluster::Cluster& cluster, const scenario::Scenario& scenario) {
  const std::vector<protocol::SlotRange> columns = select_state_columns(cluster, scenario);
  const auto singles = filter_to_vector(columns, [](const auto& each) { return each.size() == 1; });
  std::vector<TableRow> rows = {make_node_header(columns)};
  for (const properties::NodeSnapshot& node :
       cluster.snapshot(protocol::list_slots(singles)).nodes) {
    const sim::Status status = cluster.status(node.name);
    if (!node.view) {
      rows.push_back({node.name, "unknown, " + red(cluster::format_status(status))});
      continue;
    }
    const protocol::NodeLine& mine = node.view->myself();
    const auto name = [&](const std::string& id) {
      return name_listed_node(cluster, node.view->find_node(id));
    };
    rows.push_back(
        begin_node_row(node.name, status, mine.replica ? name(mine.master_id) : "", mine.epoch));
    for (const protocol::SlotRange& column : columns) {
      const auto name_peer = [&](const std::vector<protocol::OpenSlot>& slots) {
        const auto* const open = find_by(slots, &protocol::OpenSlot::slot, column.first);
        return open ? name(open->id) : kNoName;
      };
      rows.back().push_back(format_slot_view(
          name_listed_node(cluster, node.view->find_owner(column.first)), name_peer(mine.migrating),
          name_peer(mine.importing), find_or_default(node.keys, column.first).size()));
    }
  }
  return format_table(rows, 2);
}

}  // namespace slotlab::cli
