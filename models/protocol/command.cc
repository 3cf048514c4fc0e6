// Reply constructors and one-line formatting of commands and replies.
#include "models/protocol/command.h"

#include <fmt/format.h>

#include "sim/base/text.h"

namespace slotlab::protocol {

namespace {

Reply make_reply(Reply::Type type) {
  Reply reply;
  reply.type = type;
  return reply;
}

Reply make_text_reply(Reply::Type type, std::string text) {
  Reply reply = make_reply(type);
  reply.text = std::move(text);
  return reply;
}

}  // namespace

Reply Reply::status(std::string text) { return make_text_reply(Type::status, std::move(text)); }
Reply Reply::error(std::string text) { return make_text_reply(Type::error, std::move(text)); }
Reply Reply::bulk(std::string text) { return make_text_reply(Type::bulk, std::move(text)); }
Reply Reply::nil() { return make_reply(Type::nil); }
Reply Reply::integer(std::int64_t n) {
  Reply reply = make_reply(Type::integer);
  reply.number = n;
  return reply;
}
Reply Reply::array(std::vector<Reply> items) {
  Reply reply = make_reply(Type::array);
  reply.items = std::move(items);
  return reply;
}

std::string to_text(const Reply& reply) {
  switch (reply.type) {
    case Reply::Type::status:
      return "+" + reply.text;
    case Reply::Type::error:
      return "-" + reply.text;
    case Reply::Type::integer:
      return fmt::format("(integer) {}", reply.number);
    case Reply::Type::bulk:
      return "\"" + reply.text + "\"";
    case Reply::Type::nil:
      return "(nil)";
    case Reply::Type::array:
      break;
  }
  std::string out = "[";
  for (const Reply& item : reply.items) {
    if (out.size() > 1) out += ", ";
    out += to_text(item);
  }
  return out + "]";
}

namespace {

bool is_multiline(const Reply& reply) {
  for (const Reply& item : reply.items) {
    if (is_multiline(item)) return true;
  }
  return reply.text.find('\n') != std::string::npos;
}

}  // namespace

bool ReplyMessage::is_routine_reply() const { return reply == Reply::ok() || is_multiline(reply); }

std::string to_text(const ReplyMessage& message) { return to_text(message.reply); }

std::string to_text(const ConnectionClosed& closed) {
  return fmt::format("connection {} is closed", closed.connection);
}

std::string to_text(const Disconnected&) { return {}; }

std::string to_text(const Command& command) { return join_with_spaces(command.args); }

}  // namespace slotlab::protocol
