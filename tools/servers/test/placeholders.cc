#include "tools/servers/test/placeholders.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <map>

#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"

namespace slotlab::test {
namespace {

using PlaceholderValues = std::map<std::string, std::string>;

// Makes the hash tag of each key expand to itself, so that "{b}1" is not an unknown placeholder.
void add_hash_tags(const scenario::NodeSpec& node, PlaceholderValues& values) {
  for (const std::string& key : node.key_names()) {
    const std::string tag(protocol::hash_tag(key));
    if (tag != key) values.emplace(tag, "{" + tag + "}");
  }
}

PlaceholderValues list_placeholders(serve::ClusterServer& server, const std::string& directory) {
  PlaceholderValues values = protocol::list_node_placeholders(server.endpoints());
  values["directory"] = directory;
  for (const cluster::Endpoint& node : server.endpoints()) values[node.name] = node.address();
  for (const scenario::NodeSpec& node : server.scenario().nodes) add_hash_tags(node, values);
  values["seeds"] = fmt::format("{}", fmt::join(server.list_seeds(), ","));
  return values;
}

bool is_placeholder_name(std::string_view text) {
  const auto is_name_char = [](char c) { return is_name_character(c) || c == '.'; };
  return !text.empty() && std::isalpha(static_cast<unsigned char>(text.front())) != 0 &&
         std::ranges::all_of(text, is_name_char);
}

std::string expand_argument(std::string_view rest, const PlaceholderValues& values) {
  std::string out;
  for (std::size_t open; (open = rest.find('{')) != std::string_view::npos;) {
    out += rest.substr(0, open);
    rest.remove_prefix(open + 1);
    const std::string name(rest.substr(0, rest.find('}')));
    const bool is_closed = name.size() < rest.size();
    const bool is_name = is_closed && (values.contains(name) || is_placeholder_name(name));
    if (!is_name || out.ends_with('$')) {  // "${name}" is left for a shell
      out += '{';
      continue;
    }
    rest.remove_prefix(name.size() + 1);
    // In "{{name}}", the outer braces enclose no name and are copied like other text: the first is
    // already in `out`, and the last is still in `rest`. Only the inner pair is dropped.
    const bool is_escaped = out.ends_with('{') && rest.starts_with('}');
    if (is_escaped) {
      out += name;
    } else if (values.contains(name)) {
      out += values.at(name);
    } else {
      throw InputError(fmt::format(
          "unknown placeholder '{{{0}}}'; expected {{NODE}}, {{NODE.id}}, {{NODE.host}} or "
          "{{NODE.port}} for a node of the scenario, {{seeds}} or {{directory}}. To pass the "
          "braces to the program, write '{{{{{0}}}}}'",
          name));
    }
  }
  return out.append(rest);
}

}  // namespace

std::vector<std::string> expand_placeholders(std::vector<std::string> args,
                                             serve::ClusterServer& server,
                                             const std::string& directory) {
  const PlaceholderValues values = list_placeholders(server, directory);
  for (std::string& arg : args) arg = expand_argument(arg, values);
  return args;
}

}  // namespace slotlab::test
