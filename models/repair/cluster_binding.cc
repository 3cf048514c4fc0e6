#include "models/repair/cluster_binding.h"

#include <algorithm>

#include "models/node/persistence/nodes_text.h"
#include "sim/base/text.h"

namespace slotlab::repair {

ClusterBinding::ClusterBinding(const scenario::ImportResult& cluster,
                               const std::vector<scenario::NodesDump>& dumps) {
  for (const auto& [name, address] : cluster.addresses) {
    const auto colon = address.rfind(':');
    binding_.nodes.identities.push_back(
        {.name = name,
         .id = cluster.scenario.node(name)->id->value,
         .ip = address.substr(0, colon),
         .port = read_digits<std::uint16_t>(address.substr(colon + 1)).value_or(0)});
  }
  for (const scenario::NodesDump& dump : dumps) {
    for (const node::NodeLine& line : node::parse_nodes_text(dump.text, dump.file).nodes) {
      if (!line.myself || line.bus_port == line.port + 10000) continue;
      custom_bus_ports_[line.id] = std::to_string(line.bus_port);
    }
  }
}

std::vector<std::string> ClusterBinding::resolve(const std::vector<oper::CommandArg>& args) const {
  std::vector<std::string> out = binding_.resolve(args);
  if (args.size() == 3 && args[1].text == "MEET") {
    const auto port = custom_bus_ports_.find(binding_.find_node(args[2].text).id);
    if (port != custom_bus_ports_.end()) out.push_back(port->second);
  }
  return out;
}

std::string substitute_addresses(const scenario::ImportResult& cluster, const std::string& text) {
  const auto is_name_char = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '-';
  };
  std::string out;
  for (std::size_t i = 0; i < text.size();) {
    std::size_t end = i;
    while (end < text.size() && is_name_char(text[end])) ++end;
    const std::string token = text.substr(i, std::max<std::size_t>(end - i, 1));
    const auto it = cluster.addresses.find(token);
    out += it == cluster.addresses.end() ? token : it->second;
    i += token.size();
  }
  return out;
}

}  // namespace slotlab::repair
