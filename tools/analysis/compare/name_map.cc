#include "tools/analysis/compare/name_map.h"

#include <algorithm>

#include <fmt/format.h>

#include "models/protocol/node_names.h"
#include "sim/base/text.h"

namespace slotlab::compare {

constexpr std::string_view kIp = "127.0.0.1";

void NameMap::add(const std::string& name, const std::string& id, std::uint16_t port) {
  nodes_[name] = {.id = id, .port = port};
  ids_.emplace(id, name);
}

void NameMap::change_id(const std::string& name, const std::string& new_id) {
  ids_[find_id(name)] = name + ".old";
  nodes_.at(name).id = new_id;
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
  const auto node = nodes_.find(arg.substr(1, dot - 1));
  const std::string suffix = arg.substr(dot);
  if (node == nodes_.end()) return arg;
  if (arg[0] == '@') return suffix.empty() ? node->second.id : arg;
  if (suffix.empty()) return fmt::format("{}:{}", kIp, node->second.port);
  if (suffix == ".ip") return std::string(kIp);
  if (suffix == ".port") return std::to_string(node->second.port);
  return arg;
}

std::string NameMap::normalize(std::string text) const {
  for (const auto& [name, id] : tasks_) replace_all(text, id, name);
  for (const auto& [id, alias] : ids_) replace_all(text, id, "@" + alias);
  for (const auto& [name, node] : nodes_) {
    protocol::replace_address(text, kIp, node.port, protocol::AddressForm::with_bus, "%" + name);
    protocol::replace_address(text, kIp, node.port, protocol::AddressForm::client, "%" + name);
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

}  // namespace slotlab::compare
