// Converts a node snapshot to a transcript view: role, epochs, owners, open slots and keys.
#include <fmt/ranges.h>

#include <map>

#include "models/protocol/server_text.h"
#include "models/protocol/slot_ranges.h"
#include "sim/base/ranges.h"
#include "tools/servers/compare/runner.h"

namespace slotlab::compare {
namespace {

using protocol::SlotRange;

Json open_slots_to_json(const std::vector<protocol::OpenSlot>& open_slots, const NameMap& names) {
  Json out = Json::object();
  for (const protocol::OpenSlot& open_slot : open_slots) {
    out[std::to_string(open_slot.slot)] = names.find_name(open_slot.id);
  }
  return out;
}

// Returns the ranges in the form "0-99,101".
std::string format_ranges(const std::vector<SlotRange>& slots) {
  return fmt::to_string(fmt::join(map_to_vector(slots, protocol::format_slot_range), ","));
}

}  // namespace

Json make_view_json(const properties::NodeSnapshot& snapshot, const NameMap& names) {
  if (snapshot.status == sim::Status::paused) return {{"paused", true}};
  if (snapshot.status >= sim::Status::down) return {{"down", true}};  // or down forever
  if (!snapshot.view) return {{"unreachable", snapshot.error}};
  const properties::LocalView& local = *snapshot.view;
  const protocol::NodeLine& me = local.myself();
  std::map<std::string, protocol::NodeLine> rows;
  for (const protocol::NodeLine& line : local.nodes) rows[names.find_name(line.id)] = line;
  const std::string master = me.master_id.empty() ? "None" : names.find_name(me.master_id);
  std::vector<SlotRange> owned;
  Json owners = Json::object(), epochs = Json::object(), replicas = Json::object(),
       failed = Json::object();
  for (const auto& [name, row] : rows) {
    append_range(owned, row.slots);
    if (!row.slots.empty()) owners[name] = format_ranges(row.slots);
    if (row.master) epochs[name] = row.epoch;
    if (row.replica) {
      replicas[name] = row.master_id.empty() ? Json(nullptr) : Json(names.find_name(row.master_id));
    }
    if (row.fail || row.pfail) failed[name] = row.fail ? "fail" : "fail?";
  }
  Json view = Json::object();
  view["role"] = me.master ? "master" : "replica of " + master;
  view["state"] = local.state_ok ? "ok" : "fail";
  view["currentEpoch"] = local.current_epoch;
  view["configEpoch"] = local.config_epoch;
  view["owners"] = owners;
  const std::vector<SlotRange> unassigned = subtract_ranges(protocol::kEverySlot, owned);
  if (!unassigned.empty()) view["unassigned"] = format_ranges(unassigned);
  view["epochs"] = epochs;
  view["replicas"] = replicas;
  view["failed"] = failed;
  view["migrating"] = open_slots_to_json(me.migrating, names);
  view["importing"] = open_slots_to_json(me.importing, names);
  // CLUSTER NODES reports a slot that is both migrating and importing only as migrating.
  for (const protocol::OpenSlot& open : me.migrating)
    view["importing"].erase(std::to_string(open.slot));
  view["keys"] = Json::object();
  for (const auto& [slot, keys] : snapshot.keys) view["keys"][std::to_string(slot)] = keys;
  return view;
}

}  // namespace slotlab::compare
