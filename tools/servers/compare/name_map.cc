#include "tools/servers/compare/name_map.h"

#include <fmt/format.h>

#include "models/protocol/node_names.h"
#include "sim/base/ranges.h"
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
  append_if_absent(jobs_, name);
  return fmt::format("#{}", *find_index(jobs_, name) + 1);
}

std::string NameMap::expand_task(const std::string& arg) const {
  const auto task = find_index(std::views::keys(tasks_), arg);
  return task ? tasks_[*task].second : arg;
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
