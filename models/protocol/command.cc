#include "models/protocol/command.h"

#include <algorithm>

#include <fmt/format.h>

#include "sim/base/text.h"

namespace slotlab::protocol {

Reply Reply::status(std::string text) { return {.type = Type::status, .text = std::move(text)}; }
Reply Reply::error(std::string text) { return {.type = Type::error, .text = std::move(text)}; }
Reply Reply::bulk(std::string text) { return {.type = Type::bulk, .text = std::move(text)}; }
Reply Reply::nil() { return {.type = Type::nil}; }
Reply Reply::integer(std::int64_t n) { return {.type = Type::integer, .number = n}; }
Reply Reply::array(std::vector<Reply> items) {
  return {.type = Type::array, .items = std::move(items)};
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
  return reply.text.find('\n') != std::string::npos ||
         std::ranges::any_of(reply.items, is_multiline);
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
