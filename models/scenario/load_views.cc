// Reads 'views': the differences between each node's initial local view and the converged state
// under 'cluster'. Scenarios imported from a real incident start with such differences.
#include <fmt/format.h>

#include <algorithm>

#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "models/scenario/load_parts.h"
#include "sim/base/ranges.h"

namespace slotlab::scenario {
namespace {

// Returns a key of the view, other than 'unknown', that lists the node; nullptr if there is none.
const char* find_reference(const ViewSpec& view, const std::string& name) {
  if (contains(std::views::keys(view.epochs), name)) return "epochs";
  for (const auto& [replica, master] : view.replicas) {
    if (replica == name || master == name) return "replicas";
  }
  if (contains(view.masters, name)) return "masters";
  if (contains(view.suspects, name)) return "suspects";
  if (contains(view.failed, name)) return "failed";
  constexpr auto kNode = &ViewSpec::SlotEntry::node;
  if (contains(view.owners, name, kNode)) return "owners";
  if (contains(view.migrating, name, kNode)) return "migrating";
  return contains(view.importing, name, kNode) ? "importing" : nullptr;
}

class ViewReader {
 public:
  ViewReader(const Value& value, Sourced<std::string> node, const Scenario& scenario)
      : map_(value.map({"current-epoch", "last-vote-epoch", "epochs", "owners", "migrating",
                        "importing", "replicas", "masters", "suspects", "failed", "unknown"})),
        scenario_(scenario) {
    view_.node = std::move(node);
  }

  ViewSpec read() {
    map_.read_number("current-epoch", 0, UINT32_MAX, view_.current_epoch);
    map_.read_number("last-vote-epoch", 0, UINT32_MAX, view_.last_vote_epoch);
    const MapReader epochs = map_.open_map_or_empty("epochs");
    for (std::size_t i = 0; i < epochs.size(); ++i) {
      view_.epochs.emplace_back(read_peer_key(epochs, i), epochs.item(i).number(0, UINT32_MAX));
    }
    view_.owners = read_slot_entries("owners", true);
    view_.migrating = read_slot_entries("migrating", false);
    view_.importing = read_slot_entries("importing", false);
    read_roles();
    view_.suspects = read_peers("suspects");
    view_.failed = read_peers("failed");
    view_.unknown = read_peers("unknown");
    check_unknown();
    return view_;
  }

 private:
  // Returns "" for 'none', which is not a valid name.
  std::string read_node(const Value& value, bool allow_none) const {
    if (allow_none && value.text("the name of a node, or 'none'") == "none") return "";
    return read_reference(value, scenario_.node_names(), "node").value;
  }

  std::vector<ViewSpec::SlotEntry> read_slot_entries(const char* key, bool allow_none) const {
    std::vector<ViewSpec::SlotEntry> out;
    const MapReader map = map_.open_map_or_empty(key);
    for (std::size_t i = 0; i < map.size(); ++i) {
      const Value item = map.item(i);
      ViewSpec::SlotEntry entry;
      entry.slots = {.value = read_range(item, map.key(i).text), .at = map.key(i).at};
      for (const ViewSpec::SlotEntry& other : out) {
        if (!other.slots.value.overlaps(entry.slots.value)) continue;
        const protocol::Slot slot = std::max(other.slots.value.first, entry.slots.value.first);
        map.fail_at_key(i, fmt::format("slot {} is given twice", slot));
      }
      entry.node = read_node(item, allow_none);
      out.push_back(std::move(entry));
    }
    return out;
  }

  void read_roles() {
    view_.masters = read_peers("masters");
    const MapReader map = map_.open_map_or_empty("replicas");
    for (std::size_t i = 0; i < map.size(); ++i) {
      const std::string name = read_peer_key(map, i);
      const Value entry = map.item(i);
      const std::string master = read_node(entry, /*allow_none=*/true);
      if (master == name) entry.fail(quote_input(name) + " cannot be a replica of itself");
      if (contains(view_.masters, name)) {
        map.fail_at_key(i, quote_input(name) + " is also listed under 'masters'");
      }
      view_.replicas.emplace_back(name, master);
    }
  }

  std::vector<std::string> read_peers(const char* key) const {
    std::vector<std::string> out;
    const auto value = map_.find(key);
    if (!value) return out;
    for (const Value& item : value->list("the name of a node")) {
      const std::string name = read_reference(item, scenario_.node_names(), "node").value;
      if (name == view_.node.value) item.fail(format_self_reference_error(name));
      if (contains(out, name)) item.fail(quote_input(name) + " is given twice");
      out.push_back(name);
    }
    return out;
  }

  // Returns key `i`, which must be the name of another node.
  std::string read_peer_key(const MapReader& map, std::size_t i) const {
    const std::string name = read_node_key(map, i, scenario_).value;
    if (name == view_.node.value) map.fail_at_key(i, format_self_reference_error(name));
    return name;
  }

  static std::string format_self_reference_error(const std::string& name) {
    return fmt::format("{} cannot be listed here in its own view; set its state under 'cluster'",
                       quote_input(name));
  }

  // A node listed under 'unknown' must not appear elsewhere in the view.
  void check_unknown() const {
    for (const std::string& name : view_.unknown) {
      if (const char* key = find_reference(view_, name)) {
        map_.require("unknown").fail(
            fmt::format("{} is also listed under '{}'", quote_input(name), key));
      }
    }
    const NodeSpec& me = *scenario_.node(view_.node.value);
    if (me.replica_of && contains(view_.unknown, me.replica_of->value)) {
      map_.require("unknown").fail(quote_input(me.replica_of->value) + " is this node's master");
    }
  }

  MapReader map_;
  const Scenario& scenario_;
  ViewSpec view_;
};

ViewSpec& find_or_add_view(Scenario& scenario, const NodeSpec& node) {
  if (ViewSpec* view = find_by(scenario.views, &ViewSpec::node, node.name)) return *view;
  scenario.views.emplace_back().node = node.name;
  return scenario.views.back();
}

}  // namespace

Sourced<std::string> read_node_key(const MapReader& map, std::size_t i, const Scenario& scenario) {
  const Key& key = map.key(i);
  if (scenario.node(key.text) != nullptr) return {.value = key.text, .at = key.at};
  map.fail_at_key(i, format_unknown("node", key.text, scenario.node_names()));
}

std::vector<ViewSpec> read_views(const MapReader& top, const Scenario& scenario) {
  std::vector<ViewSpec> views;
  const MapReader map = top.open_map_or_empty("views");
  for (std::size_t i = 0; i < map.size(); ++i) {
    views.push_back(ViewReader(map.item(i), read_node_key(map, i, scenario), scenario).read());
  }
  return views;
}

void separate_unjoined_nodes(Scenario& scenario) {
  if (std::ranges::all_of(scenario.nodes, &NodeSpec::joined)) return;
  const protocol::Epoch cluster_epoch =
      std::max(scenario.current_epoch ? scenario.current_epoch->value : 0,
               find_greatest_joined_epoch(scenario.nodes));
  for (const NodeSpec& node : scenario.nodes) {
    ViewSpec& view = find_or_add_view(scenario, node);
    if (!view.current_epoch) view.current_epoch = node.joined ? cluster_epoch : node.epoch->value;
    for (const NodeSpec& peer : scenario.nodes) {
      if (&peer == &node || (node.joined && peer.joined)) continue;
      const std::string& name = peer.name.value;
      if (node.replica_of && node.replica_of->value == name) {
        throw InputError(scenario.file, node.replica_of->at,
                         "a node that has not joined cannot be or have a replica");
      }
      if (find_reference(view, name) != nullptr) {
        throw InputError(
            scenario.file, view.node.at,
            fmt::format("this view cannot refer to {}: one of the two nodes has not joined",
                        quote_input(name)));
      }
      append_if_absent(view.unknown, name);
    }
  }
}

}  // namespace slotlab::scenario
