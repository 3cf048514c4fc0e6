#include "models/node/replies.h"

#include <fmt/args.h>
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "models/protocol/packet.h"

namespace slotlab::node {

void send_reply(Context& context, const Caller& caller, Reply reply) {
  auto message = std::make_shared<protocol::ReplyMessage>();
  message->reply = std::move(reply);
  message->connection = caller.connection;
  if (caller.is_node) {
    context.effects.send(caller.actor, protocol::kDataReplies, std::move(message));
  } else {
    context.effects.reply(caller.actor, std::move(message));
  }
}

void add_field(std::vector<Reply>& fields, std::string_view name, Reply value) {
  fields.push_back(Reply::bulk(std::string(name)));
  fields.push_back(std::move(value));
}

Reply err(std::string_view text) { return Reply::error(fmt::format("ERR {}", text)); }
Reply wrong_number_of_arguments(std::string_view command) {
  return err(fmt::format("wrong number of arguments for '{}' command", command));
}

Reply not_an_integer() { return err("value is not an integer or out of range"); }
Reply invalid_slot() { return err("Invalid or out of range slot"); }
Reply unknown_node(std::string_view id) { return err(fmt::format("Unknown node {}", id)); }

NodeId find_known_node(const NodeState& state, const NodeSettings& settings, std::string_view id) {
  const NodeId node = settings.directory.by_id(id);
  const auto at = state.config.nodes.find(node);
  if (node == kNoNode || at == state.config.nodes.end() || at->second.handshake) return kNoNode;
  return node;
}

bool is_keyword(std::string_view arg, std::string_view keyword) {
  return equals_ignore_case(arg.substr(0, arg.find('\0')), keyword);
}

bool has_any_keys(const NodeState& state) { return !state.keys.by_slot().empty(); }

std::string format_dialect_text(const Context& context, ServerString text,
                                std::initializer_list<std::string_view> arguments) {
  fmt::dynamic_format_arg_store<fmt::format_context> store;
  for (const std::string_view argument : arguments) store.push_back(argument);
  return fmt::vformat(context.settings.dialect.text(text), store);
}

Reply unmodelled_err(std::string_view text) {
  return {.type = Reply::Type::error, .text = err(text).text, .is_unmodelled = true};
}

Reply not_modelled(std::string_view feature) {
  return unmodelled_err(fmt::format(
      "{} is not modelled; run Slotlab with --server PATH to use a real server", feature));
}

}  // namespace slotlab::node
