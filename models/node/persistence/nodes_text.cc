#include "models/node/persistence/nodes_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::node {

namespace {

using ParseError = std::string;  // the expected syntax; empty on success

bool is_node_id(std::string_view text) {
  return text.size() == 40 && std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z');
         });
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
  for (const std::string_view flag : split(text, ',')) {
    if (flag == "myself")
      out.myself = true;
    else if (flag == "master")
      out.master = true;
    else if (flag == "slave")
      out.replica = true;
    else if (flag == "fail?")
      out.pfail = true;
    else if (flag == "fail")
      out.fail = true;
    else if (flag == "handshake")
      out.handshake = true;
    else if (flag == "noaddr")
      out.no_addr = true;
    else if (flag == "nofailover")
      out.no_failover = true;
    else if (flag != "noflags")
      return fmt::format("a flag, found '{}'", flag);
  }
  return {};
}

// "[7->-id]" or "[7-<-id]"
ParseError read_open_slot(std::string_view text, NodeLine& out) {
  const ParseError expected = "an open slot [slot->-id] or [slot-<-id]";
  if (!text.ends_with(']')) return expected;
  text = text.substr(1, text.size() - 2);
  const auto dash = text.find('-');
  if (dash == std::string_view::npos || text.size() != dash + 3 + 40) return expected;
  const auto slot = protocol::parse_slot(text.substr(0, dash));
  const std::string_view arrow = text.substr(dash, 3);
  const std::string_view id = text.substr(dash + 3);
  if (!slot || !is_node_id(id) || (arrow != "->-" && arrow != "-<-")) return expected;
  (arrow == "->-" ? out.migrating : out.importing).push_back({*slot, std::string(id)});
  return {};
}

ParseError read_slot_column(std::string_view text, NodeLine& out) {
  if (text.starts_with('[')) return read_open_slot(text, out);
  const auto slots = protocol::parse_slot_range(text);
  if (!slots) return fmt::format("a slot or a range of slots within 0-16383, found '{}'", text);
  out.slots.push_back(*slots);
  return {};
}

ParseError read_node_line(const std::vector<std::string_view>& fields, NodeLine& out) {
  if (fields.size() < 8) return fmt::format("at least 8 columns, found {}", fields.size());
  if (!is_node_id(fields[0])) {
    return fmt::format("a node id of 40 letters and digits, found '{}'", fields[0]);
  }
  out.id = fields[0];
  if (auto error = read_address(fields[1], out); !error.empty()) {
    return fmt::format("{}, found '{}'", error, fields[1]);
  }
  if (auto error = read_flags(fields[2], out); !error.empty()) return error;
  if (fields[3] != "-") {
    if (!is_node_id(fields[3])) return fmt::format("'-' or a master's id, found '{}'", fields[3]);
    out.master_id = fields[3];
  }
  for (const std::size_t column : {std::size_t{4}, std::size_t{5}}) {
    if (!read_number<std::uint64_t>(fields[column])) {
      return fmt::format("a time in milliseconds, found '{}'", fields[column]);
    }
  }
  const auto epoch = read_number<std::uint32_t>(fields[6]);  // scenario epochs are 32-bit
  if (!epoch) return fmt::format("a config epoch, found '{}'", fields[6]);
  out.epoch = *epoch;
  out.connected = fields[7] == "connected";
  if (!out.connected && fields[7] != "disconnected") {
    return fmt::format("'connected' or 'disconnected', found '{}'", fields[7]);
  }
  for (std::size_t i = 8; i < fields.size(); ++i) {
    if (auto error = read_slot_column(fields[i], out); !error.empty()) return error;
  }
  return {};
}

ParseError read_vars(const std::vector<std::string_view>& fields, NodesText& out) {
  for (std::size_t i = 1; i < fields.size(); i += 2) {
    const auto value = i + 1 < fields.size() ? read_number<std::uint64_t>(fields[i + 1])
                                             : std::optional<std::uint64_t>{};
    if (!value) return fmt::format("a number after '{}'", fields[i]);
    if (fields[i] == "currentEpoch") out.current_epoch = value;
    if (fields[i] == "lastVoteEpoch") out.last_vote_epoch = value;
  }
  return {};
}

}  // namespace

bool is_host(std::string_view text) {
  return text.size() <= 255 && !text.starts_with('-') &&
         to_lower(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.:-_%") == text.npos;
}

NodesText parse_nodes_text(std::string_view text, const std::string& file) {
  require_text(text, file);
  NodesText out;
  std::uint32_t number = 0;
  for (const std::string_view line : split(text, '\n')) {
    ++number;
    const auto fields = split_whitespace(line);
    if (fields.empty()) continue;
    ParseError error;
    if (fields[0] == "vars") {
      error = read_vars(fields, out);
    } else {
      NodeLine node;
      node.line = number;
      error = read_node_line(fields, node);
      out.nodes.push_back(std::move(node));
    }
    if (!error.empty()) {
      throw InputError(file, {.line = number, .column = 1}, "expected " + error);
    }
  }
  if (out.nodes.empty()) throw InputError(file, {}, "expected at least one node, found none");
  return out;
}

}  // namespace slotlab::node
