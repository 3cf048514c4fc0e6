#include "models/operator/binding.h"

#include <stdexcept>

#include "models/protocol/node_names.h"

namespace slotlab::oper {

const protocol::Identity& Binding::find_node(const std::string& name) const {
  const protocol::NodeId node = nodes.by_name(name);
  if (node == protocol::kNoNode) throw std::invalid_argument("unknown node " + quote_input(name));
  return nodes[node];
}

std::vector<std::string> Binding::resolve(const std::vector<CommandArg>& args) const {
  std::vector<std::string> out;
  out.reserve(args.size() + 1);
  for (const CommandArg& arg : args) {
    if (arg.kind == CommandArg::Kind::node_id) {
      out.push_back(find_node(arg.text).id);
    } else if (arg.kind == CommandArg::Kind::node_address) {
      const protocol::Identity& node = find_node(arg.text);
      out.push_back(node.ip);
      out.push_back(std::to_string(node.port));
    } else {
      out.push_back(arg.text);
    }
  }
  return out;
}

std::string Binding::replace_ids_with_names(std::string_view reply) const {
  return protocol::replace_ids(std::string(reply), nodes.identities);
}

}  // namespace slotlab::oper
