#include "tools/analysis/compare/name_map.h"

#include <algorithm>

#include <fmt/format.h>

#include "sim/base/assert.h"
#include "sim/base/text.h"

namespace slotlab::compare {
namespace {

constexpr std::string_view kIp = "127.0.0.1";

// Like replace_all(), but does not take the port 7001 for the start of 70010.
void replace_address(std::string& text, const std::string& address, const std::string& name) {
  for (std::size_t at = text.find(address); at != text.npos; at = text.find(address, at + 1)) {
    const char next = text[at + address.size()];
    if (next < '0' || next > '9') text.replace(at, address.size(), name);
  }
}

}  // namespace

void NameMap::add(const std::string& name, const std::string& id, std::uint16_t port) {
  nodes_.push_back({.name = name, .id = id, .port = port});
  ids_.emplace(id, name);
}

void NameMap::change_id(const std::string& name, const std::string& new_id) {
  const auto node = std::ranges::find(nodes_, name, &Node::name);
  SIM_ASSERT(node != nodes_.end());
  ids_[node->id] = name + ".old";
  node->id = new_id;
  ids_.emplace(new_id, name);
}

std::string NameMap::intern_job(const std::string& name) {
  auto it = std::find(jobs_.begin(), jobs_.end(), name);
  if (it == jobs_.end()) it = jobs_.insert(it, name);
  return fmt::format("#{}", it - jobs_.begin() + 1);
}

std::string NameMap::expand(const std::string& arg) const {
  for (const auto& [name, id] : tasks_) {
    if (name == arg) return id;
  }
  if (arg.size() < 2 || (arg[0] != '@' && arg[0] != '%')) return arg;
  const std::size_t dot = std::min(arg.find('.'), arg.size());
  const auto node = std::ranges::find(nodes_, arg.substr(1, dot - 1), &Node::name);
  const std::string suffix = arg.substr(dot);
  if (node == nodes_.end()) return arg;
  if (arg[0] == '@') return suffix.empty() ? node->id : arg;
  if (suffix.empty()) return fmt::format("{}:{}", kIp, node->port);
  if (suffix == ".ip") return std::string(kIp);
  if (suffix == ".port") return std::to_string(node->port);
  return arg;
}

std::string NameMap::normalize(std::string text) const {
  for (const auto& [name, id] : tasks_) replace_all(text, id, name);
  for (const auto& [id, alias] : ids_) replace_all(text, id, "@" + alias);
  for (const Node& node : nodes_) {
    const std::string address = fmt::format("{}:{}", kIp, node.port);
    // CLUSTER NODES appends the bus port, which is the client port plus 10000.
    replace_address(text, fmt::format("{}@{}", address, node.port + 10000), "%" + node.name);
    replace_address(text, address, "%" + node.name);
  }
  return text;
}

Json NameMap::normalize(const Json& reply) const {
  if (reply.is_string()) return normalize(reply.get<std::string>());
  Json out = reply;
  if (reply.is_structured()) {
    for (auto& [key, item] : out.items()) {
      if (key != "type") item = normalize(item);  // "type" holds the RESP type, not server text
    }
  }
  return out;
}

std::string NameMap::find_name(const std::string& id) const {
  return has_id(id) ? ids_.at(id) : "?" + id.substr(0, 6);
}

const std::string& NameMap::find_id(std::string_view name) const {
  const auto node = std::ranges::find(nodes_, name, &Node::name);
  SIM_ASSERT(node != nodes_.end(), std::string(name));
  return node->id;
}

}  // namespace slotlab::compare
