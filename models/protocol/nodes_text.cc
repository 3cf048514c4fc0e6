#include "models/protocol/nodes_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/base/input_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::protocol {

namespace {

using ParseError = std::string;  // the expected syntax; empty on success

bool is_node_id(std::string_view text) {
  return text.size() == 40 && std::ranges::all_of(text, [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z');
         });
}

// Whether the text is an IPv4 or IPv6 address, a host name, or empty. Hosts end up in reports, so
// shell syntax and a leading '-' are rejected.
bool is_host(std::string_view text) {
  return text.size() <= 255 && !text.starts_with('-') &&
         to_lower(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.:-_%") == text.npos;
}

// "ip:port[@bus_port][,hostname[,name=value]...]"
ParseError read_address(std::string_view text, NodeLine& out) {
  const auto parts = split(text, ',');
  if (parts.size() > 1 && is_host(parts[1])) out.hostname = parts[1];
  std::optional<std::uint16_t> tls_port;
  for (std::size_t i = 2; i < parts.size(); ++i) {
    if (parts[i].starts_with("tls-port="))
      tls_port = read_number<std::uint16_t>(parts[i].substr(9));
    if (parts[i].starts_with("shard-id=")) out.shard_id = parts[i].substr(9);
  }
  std::string_view host = parts[0];
  const auto at = host.rfind('@');
  std::optional<std::uint16_t> bus_port;
  if (at != std::string_view::npos) {
    bus_port = read_number<std::uint16_t>(host.substr(at + 1));
    if (!bus_port) return "a bus port after '@'";
    host = host.substr(0, at);
  }
  const auto colon = host.rfind(':');
  if (colon == std::string_view::npos) return "an address ip:port";
  const auto port = read_number<std::uint16_t>(host.substr(colon + 1));
  if (!port) return "a port after ':'";
  out.ip = host.substr(0, colon);
  if (!is_host(out.ip)) return "an IP address or a host name";
  out.port = *port != 0 ? *port : tls_port.value_or(0);
  const bool implied = *port != 0 && *port <= 55535;
  out.bus_port = bus_port ? *bus_port : static_cast<std::uint16_t>(implied ? *port + 10000 : 0);
  return {};
}

ParseError read_flags(std::string_view text, NodeLine& out) {
  static constexpr std::pair<std::string_view, bool NodeLine::*> kFlags[] = {
      {"myself", &NodeLine::myself},  {"master", &NodeLine::master},
      {"slave", &NodeLine::replica},  {"fail?", &NodeLine::pfail},
      {"fail", &NodeLine::fail},      {"handshake", &NodeLine::handshake},
      {"noaddr", &NodeLine::no_addr}, {"nofailover", &NodeLine::no_failover}};
  for (const std::string_view flag : split(text, ',')) {
    if (flag == "noflags") continue;
    const auto row = std::ranges::find(kFlags, flag, [](const auto& each) { return each.first; });
    if (row == std::end(kFlags)) return fmt::format("a flag, found '{}'", flag);
    out.*row->second = true;
  }
  return {};
}

ParseError read_slot_column(std::string_view text, NodeLine& out) {
  const auto column = parse_slot_column(text);
  if (column && column->kind == SlotColumn::Kind::owned) {
    out.slots.push_back(column->range);
  } else if (column && is_node_id(column->peer)) {
    (column->kind == SlotColumn::Kind::migrating ? out.migrating : out.importing)
        .push_back({column->range.first, std::string(column->peer)});
  } else if (text.starts_with('[')) {
    return "an open slot [slot->-id] or [slot-<-id]";
  } else {
    return fmt::format("a slot or a range of slots within 0-16383, found '{}'", text);
  }
  return {};
}

ParseError read_node_line(std::string_view line, NodeLine& out) {
  NodeColumns columns = split_node_line(line);
  if (columns.link_state.empty()) {
    return fmt::format("at least 8 columns, found {}", split_whitespace(line).size());
  }
  if (!is_node_id(columns.id)) {
    return fmt::format("a node id of 40 letters and digits, found '{}'", columns.id);
  }
  out.id = columns.id;
  if (auto error = read_address(columns.address, out); !error.empty()) {
    return fmt::format("{}, found '{}'", error, columns.address);
  }
  if (auto error = read_flags(columns.flags, out); !error.empty()) return error;
  if (columns.master_id != "-") {
    if (!is_node_id(columns.master_id)) {
      return fmt::format("'-' or a master's id, found '{}'", columns.master_id);
    }
    out.master_id = columns.master_id;
  }
  for (const std::string_view time : {columns.ping_sent, columns.pong_received}) {
    if (!read_number<std::uint64_t>(time)) {
      return fmt::format("a time in milliseconds, found '{}'", time);
    }
  }
  const auto epoch = read_number<std::uint32_t>(columns.epoch);  // scenario epochs are 32-bit
  if (!epoch) return fmt::format("a config epoch, found '{}'", columns.epoch);
  out.epoch = *epoch;
  out.connected = columns.link_state == "connected";
  if (!out.connected && columns.link_state != "disconnected") {
    return fmt::format("'connected' or 'disconnected', found '{}'", columns.link_state);
  }
  while (!columns.slots.empty()) {
    if (auto error = read_slot_column(take_column(columns.slots), out); !error.empty())
      return error;
  }
  return {};
}

ParseError read_vars(const std::vector<std::string_view>& fields, NodesText& out) {
  for (std::size_t i = 1; i < fields.size(); i += 2) {
    const auto value = read_number<std::uint64_t>(i + 1 < fields.size() ? fields[i + 1] : "");
    if (!value) return fmt::format("a number after '{}'", fields[i]);
    if (fields[i] == "currentEpoch") out.current_epoch = value;
    if (fields[i] == "lastVoteEpoch") out.last_vote_epoch = value;
  }
  return {};
}

}  // namespace

std::vector<OpenSlot> NodeLine::open_slots() const {
  std::vector<OpenSlot> open = migrating;
  append_range(open, importing);
  return open;
}

void parse_nodes_line(std::string_view line, const std::string& file, std::uint32_t number,
                      NodesText& out) {
  std::string_view rest = line;
  const std::string_view first = take_column(rest);
  if (first.empty()) return;
  ParseError error;
  if (first == "vars") {
    error = read_vars(split_whitespace(line), out);
  } else {
    error = read_node_line(line, out.nodes.emplace_back());
    out.nodes.back().line = number;
  }
  if (!error.empty()) throw InputError(file, {.line = number, .column = 1}, "expected " + error);
}

NodesText parse_nodes_text(std::string_view text, const std::string& file) {
  const std::string lines = decode_text(text, file);
  NodesText out;
  std::uint32_t number = 0;
  for (const std::string_view line : split(lines, '\n'))
    parse_nodes_line(line, file, ++number, out);
  if (out.nodes.empty()) throw InputError(file, {}, "expected at least one node, found none");
  return out;
}

bool NodeColumns::has_flag(std::string_view flag) const {
  for (std::size_t start = 0; start < flags.size();) {
    const std::size_t end = std::min(flags.find(',', start), flags.size());
    if (flags.substr(start, end - start) == flag) return true;
    start = end + 1;
  }
  return false;
}

NodeColumns split_node_line(std::string_view line) {
  // The initializers are evaluated in order.
  return {take_column(line), take_column(line), take_column(line),
          take_column(line), take_column(line), take_column(line),
          take_column(line), take_column(line), line};
}

std::string_view take_column(std::string_view& rest) {
  const auto take_while = [&](bool is_space) {
    const auto end = std::ranges::find_if(rest, [&](char c) {
      return (c == ' ' || c == '\t' || c == '\r' || c == '\n') != is_space;
    });
    const std::string_view taken(rest.begin(), end);
    rest.remove_prefix(taken.size());
    return taken;
  };
  take_while(true);
  const std::string_view column = take_while(false);
  take_while(true);
  return column;
}

std::optional<SlotColumn> parse_slot_column(std::string_view column) {
  if (!column.starts_with('[')) {
    const auto range = parse_slot_range(column);
    return range ? std::optional(SlotColumn{.range = *range}) : std::nullopt;
  }
  const std::size_t dash = column.find('-');
  if (dash == column.npos || !column.ends_with(']')) return std::nullopt;
  const auto slot = parse_slot(column.substr(1, dash - 1));
  const std::string_view arrow = column.substr(dash, 3);
  if (!slot || (arrow != "->-" && arrow != "-<-")) return std::nullopt;
  return SlotColumn{arrow == "->-" ? SlotColumn::Kind::migrating : SlotColumn::Kind::importing,
                    {*slot, *slot},
                    column.substr(dash + 3, column.size() - dash - 4)};
}

}  // namespace slotlab::protocol
