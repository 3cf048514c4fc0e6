#include "tools/servers/compare/json.h"

#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::compare {

Json reply_to_json(const protocol::Reply& reply) {
  using enum protocol::Reply::Type;
  if (reply.type == status) return {{"type", "status"}, {"value", reply.text}};
  if (reply.type == error) return {{"type", "error"}, {"value", reply.text}};
  if (reply.type == integer) return {{"type", "int"}, {"value", reply.number}};
  if (reply.type == bulk) return {{"type", "bulk"}, {"value", reply.text}};
  if (reply.type == nil) return {{"type", "nil"}};
  return {{"type", "array"}, {"value", map_to_vector(reply.items, reply_to_json)}};
}

Json tree_to_json(const scenario::Tree& tree) {
  using Kind = scenario::Tree::Kind;
  if (tree.kind == Kind::null) return nullptr;
  if (tree.kind == Kind::scalar) {
    if (tree.is_quoted) return tree.text;
    if (tree.text == "true" || tree.text == "false") return tree.text == "true";
    const auto number = read_number<std::int64_t>(tree.text);
    return number ? Json(*number) : Json(tree.text);
  }
  if (tree.kind == Kind::list) return map_to_vector(tree.items, tree_to_json);
  Json object = Json::object();
  for (std::size_t i = 0; i < tree.items.size(); ++i) {
    object[tree.keys[i].text] = tree_to_json(tree.items[i]);
  }
  return object;
}

std::string format_json_line(const Json& json) {
  if (!json.is_structured()) return json.dump(-1, ' ', false, Json::error_handler_t::replace);
  std::string items;
  for (const auto& [key, item] : json.items()) {
    if (!items.empty()) items += ", ";
    if (json.is_object()) items += format_json_line(key) + ": ";
    items += format_json_line(item);
  }
  return json.is_array() ? "[" + items + "]" : "{" + items + "}";
}

}  // namespace slotlab::compare
