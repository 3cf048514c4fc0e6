// Translates between the names of nodes, which users read and write, and the IDs and addresses that
// servers use.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "models/protocol/command.h"
#include "models/protocol/directory.h"

namespace slotlab::protocol {

// Replaces the ID of each node with its name.
std::string replace_ids(std::string text, const std::vector<Identity>& nodes);
// Joins the arguments with spaces, and replaces node IDs by names.
std::string to_text(const Command& command, const Directory& directory);

enum class AddressForm : std::uint8_t {
  client,     // "127.0.0.1:7001"
  with_bus,   // "127.0.0.1:7001@17001", as in CLUSTER NODES
  arguments,  // "127.0.0.1 7001", as in MIGRATE
};

// Replaces an address with `name`, except where it is part of a longer one.
void replace_address(std::string& text, std::string_view ip, std::uint16_t port, AddressForm form,
                     std::string_view name);

// Replaces the address of each node with its name. A Node has an `ip`, a `port` and a `name`.
template <class Node>
std::string replace_addresses(std::string text, const std::vector<Node>& nodes,
                              AddressForm form = AddressForm::client) {
  for (const Node& node : nodes) replace_address(text, node.ip, node.port, form, node.name);
  return text;
}

// Returns the values of the placeholders "A.id", "A.host" and "A.port" for each node A. Scripts
// enclose them in angle brackets, because braces delimit hash tags; `slotlab test` uses braces.
std::map<std::string, std::string> list_node_placeholders(const std::vector<Identity>& nodes);

}  // namespace slotlab::protocol
