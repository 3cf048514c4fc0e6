#include "models/analysis/conformance/live_view.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/text.h"

namespace slotlab::conform {
namespace {

using live::ConnectionError;
using node::NodeLine;
using protocol::SlotRange;

std::int64_t parse_info_number(const NodeTable& table, const std::string& key) {
  const auto it = table.info.find(key);
  const auto number = it == table.info.end() ? std::nullopt : read_number<std::int64_t>(it->second);
  if (!number) throw ConnectionError("CLUSTER INFO reply has no numeric field " + key);
  return *number;
}

std::vector<SlotRange> complement_ranges(std::vector<SlotRange> assigned) {
  std::ranges::sort(assigned);
  std::vector<SlotRange> gaps;
  unsigned next = 0;
  const auto add_gap = [&](unsigned end) {
    if (next >= end) return;
    gaps.push_back({static_cast<protocol::Slot>(next), static_cast<protocol::Slot>(end - 1)});
  };
  for (const SlotRange& range : assigned) {
    add_gap(range.first);
    next = std::max(next, range.last + 1u);
  }
  add_gap(protocol::kSlots);
  return gaps;
}

Json open_slots_json(const std::vector<node::OpenSlot>& open_slots, const NameMap& names) {
  Json out = Json::object();
  for (const node::OpenSlot& open_slot : open_slots) {
    out[std::to_string(open_slot.slot)] = names.find_name(open_slot.id);
  }
  return out;
}

Json query_keys(live::ServerProcess& server, const std::vector<protocol::Slot>& watched_slots) {
  Json out = Json::object();
  for (const protocol::Slot slot : watched_slots) {
    std::vector<std::string> keys;
    for (const auto& key :
         server.query({"CLUSTER", "GETKEYSINSLOT", std::to_string(slot), "100"}).items) {
      keys.push_back(key.text);
    }
    std::ranges::sort(keys);
    out[std::to_string(slot)] = keys;
  }
  return out;
}

}  // namespace

const NodeLine& NodeTable::me() const {
  const auto it = std::ranges::find_if(rows, [](const auto& entry) { return entry.second.myself; });
  if (it == rows.end()) throw ConnectionError("CLUSTER NODES reply has no 'myself' entry");
  return it->second;
}

std::map<std::string, std::string> parse_info_fields(const protocol::Reply& reply) {
  std::map<std::string, std::string> lines;
  for (const std::string_view line : split_whitespace(reply.text)) {
    const std::size_t colon = line.find(':');
    if (colon != std::string::npos) lines.emplace(line.substr(0, colon), line.substr(colon + 1));
  }
  return lines;
}

std::string format_ranges(const std::vector<SlotRange>& slots) {
  std::string out;
  for (const SlotRange& range : slots) {
    out += fmt::format("{}{}", out.empty() ? "" : ",", range.first);
    if (range.last != range.first) out += fmt::format("-{}", range.last);
  }
  return out;
}

NodeTable query_node_table(live::ServerProcess& server, const NameMap& names) {
  NodeTable table;
  const std::string text = server.query({"CLUSTER", "NODES"}).text;
  for (NodeLine& line : node::parse_nodes_text(text, "CLUSTER NODES").nodes) {
    const std::string name = names.find_name(line.id);
    table.rows[name] = std::move(line);
  }
  table.info = parse_info_fields(server.query({"CLUSTER", "INFO"}));
  return table;
}

Json query_live_view(live::ServerProcess& server, const NameMap& names,
                     const std::vector<protocol::Slot>& watched_slots) {
  const NodeTable table = query_node_table(server, names);
  const NodeLine& me = table.me();
  const auto name_or = [&](const std::string& id, const char* fallback) {
    return id.empty() ? fallback : names.find_name(id);
  };
  std::vector<SlotRange> owned;
  Json owners = Json::object(), epochs = Json::object(), replicas = Json::object(),
       failed = Json::object();
  for (const auto& [name, row] : table.rows) {
    owned.insert(owned.end(), row.slots.begin(), row.slots.end());
    if (!row.slots.empty()) owners[name] = format_ranges(row.slots);
    if (row.master) epochs[name] = row.epoch;
    if (row.replica) {
      replicas[name] = row.master_id.empty() ? Json(nullptr) : Json(names.find_name(row.master_id));
    }
    if (row.fail || row.pfail) failed[name] = row.fail ? "fail" : "fail?";
  }
  Json view = Json::object();
  view["role"] = me.master ? "master" : "replica of " + name_or(me.master_id, "None");
  view["state"] = table.info.at("cluster_state");
  view["currentEpoch"] = parse_info_number(table, "cluster_current_epoch");
  view["configEpoch"] = parse_info_number(table, "cluster_my_epoch");
  view["owners"] = owners;
  if (const std::string unassigned = format_ranges(complement_ranges(owned)); !unassigned.empty()) {
    view["unassigned"] = unassigned;
  }
  view["epochs"] = epochs;
  view["replicas"] = replicas;
  view["failed"] = failed;
  view["migrating"] = open_slots_json(me.migrating, names);
  view["importing"] = open_slots_json(me.importing, names);
  view["keys"] = query_keys(server, watched_slots);
  return view;
}

}  // namespace slotlab::conform
