#include "models/analysis/conformance/live_view.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/text.h"

namespace slotlab::conform {
namespace {

using live::ConnectionError;
using node::NodeLine;
using protocol::SlotRange;

std::int64_t number_of(const Table& table, const std::string& key) {
  const auto at = table.info.find(key);
  const auto number = at == table.info.end() ? std::nullopt : read_number<std::int64_t>(at->second);
  if (!number) throw ConnectionError("CLUSTER INFO reply has no numeric field " + key);
  return *number;
}

std::vector<SlotRange> without(std::vector<SlotRange> taken) {
  std::ranges::sort(taken);
  std::vector<SlotRange> rest;
  unsigned next = 0;
  const auto up_to = [&](unsigned end) {
    if (next >= end) return;
    rest.push_back({static_cast<protocol::Slot>(next), static_cast<protocol::Slot>(end - 1)});
  };
  for (const SlotRange& range : taken) {
    up_to(range.first);
    next = std::max(next, range.last + 1u);
  }
  up_to(protocol::kSlots);
  return rest;
}

Json marks_json(const std::vector<node::OpenSlot>& marks, const Names& names) {
  Json out = Json::object();
  for (const node::OpenSlot& mark : marks) {
    out[std::to_string(mark.slot)] = names.name_of(mark.id);
  }
  return out;
}

Json keys_json(live::Server& server, const std::vector<protocol::Slot>& watch) {
  Json out = Json::object();
  for (const protocol::Slot slot : watch) {
    std::vector<std::string> keys;
    for (const auto& key :
         server.ask({"CLUSTER", "GETKEYSINSLOT", std::to_string(slot), "100"}).items) {
      keys.push_back(key.text);
    }
    std::ranges::sort(keys);
    out[std::to_string(slot)] = keys;
  }
  return out;
}

}  // namespace

const NodeLine& Table::me() const {
  const auto at = std::ranges::find_if(rows, [](const auto& entry) { return entry.second.myself; });
  if (at == rows.end()) throw ConnectionError("CLUSTER NODES reply has no 'myself' entry");
  return at->second;
}

std::map<std::string, std::string> lines_of(const protocol::Reply& reply) {
  std::map<std::string, std::string> lines;
  for (const std::string_view line : split_words(reply.text)) {
    const std::size_t colon = line.find(':');
    if (colon != std::string::npos) lines.emplace(line.substr(0, colon), line.substr(colon + 1));
  }
  return lines;
}

std::string ranges_text(const std::vector<SlotRange>& slots) {
  std::string out;
  for (const SlotRange& range : slots) {
    out += fmt::format("{}{}", out.empty() ? "" : ",", range.first);
    if (range.last != range.first) out += fmt::format("-{}", range.last);
  }
  return out;
}

Table table_of(live::Server& server, const Names& names) {
  Table table;
  const std::string text = server.ask({"CLUSTER", "NODES"}).text;
  for (NodeLine& line : node::parse_nodes_text(text, "CLUSTER NODES").nodes) {
    const std::string name = names.name_of(line.id);
    table.rows[name] = std::move(line);
  }
  table.info = lines_of(server.ask({"CLUSTER", "INFO"}));
  return table;
}

Json real_view(live::Server& server, const Names& names, const std::vector<protocol::Slot>& watch) {
  const Table table = table_of(server, names);
  const NodeLine& me = table.me();
  const auto called = [&](const std::string& id, const char* nobody) {
    return id.empty() ? nobody : names.name_of(id);
  };
  std::vector<SlotRange> owned;
  Json owners = Json::object(), epochs = Json::object(), replicas = Json::object(),
       failed = Json::object();
  for (const auto& [name, row] : table.rows) {
    owned.insert(owned.end(), row.slots.begin(), row.slots.end());
    if (!row.slots.empty()) owners[name] = ranges_text(row.slots);
    if (row.master) epochs[name] = row.epoch;
    if (row.replica) {
      replicas[name] = row.master_id.empty() ? Json(nullptr) : Json(names.name_of(row.master_id));
    }
    if (row.fail || row.pfail) failed[name] = row.fail ? "fail" : "fail?";
  }
  Json view = Json::object();
  view["role"] = me.master ? "master" : "replica of " + called(me.master_id, "None");
  view["state"] = table.info.at("cluster_state");
  view["currentEpoch"] = number_of(table, "cluster_current_epoch");
  view["configEpoch"] = number_of(table, "cluster_my_epoch");
  view["owners"] = owners;
  if (const std::string free = ranges_text(without(owned)); !free.empty()) {
    view["unassigned"] = free;
  }
  view["epochs"] = epochs;
  view["replicas"] = replicas;
  view["failed"] = failed;
  view["migrating"] = marks_json(me.migrating, names);
  view["importing"] = marks_json(me.importing, names);
  view["keys"] = keys_json(server, watch);
  return view;
}

}  // namespace slotlab::conform
