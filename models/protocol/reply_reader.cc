#include "models/protocol/reply_reader.h"

#include "sim/base/text.h"

namespace slotlab::protocol {
namespace {

constexpr std::int64_t kMaxBulkBytes = 64 << 20;
constexpr std::size_t kMaxReplyLineBytes = 64u << 10;
constexpr std::size_t kMaxReplyDepth = 16;

std::int64_t parse_reply_integer(const std::string& digits) {
  const auto number = read_number<std::int64_t>(digits);
  if (!number) throw ProtocolError("invalid integer in reply: " + digits);
  return *number;
}

}  // namespace

std::optional<RespToken> scan_token(std::string_view stream) {
  const std::size_t end = stream.find("\r\n");
  if (end == stream.npos) return std::nullopt;
  RespToken token{.line = stream.substr(0, end), .size = end + 2};
  const auto has_type = [&](std::string_view types) { return types.find(stream[0]) != types.npos; };
  if (!has_type("$=!*~>%|")) return token;
  const std::optional<std::uint64_t> length = read_digits<std::uint32_t>(token.line.substr(1));
  if (!length) return token;  // nil
  if (has_type("$=!")) {
    token.data = stream.substr(end + 2, static_cast<std::size_t>(*length));
    token.size += *length + 2;
  } else {
    token.items = has_type("%|") ? 2 * *length : *length;
  }
  return token;
}

void ReplyReader::feed(std::string_view bytes) {
  buffer_.erase(0, parsed_);
  parsed_ = 0;
  buffer_ += bytes;
}

std::optional<ReplyReader::PartialValue> ReplyReader::read_value() {
  const std::string_view stream = std::string_view(buffer_).substr(parsed_);
  const std::optional<RespToken> token = scan_token(stream);
  if ((token ? token->line.size() + 1 : stream.size()) > kMaxReplyLineBytes) {
    throw ProtocolError("the reply is too large");
  }
  if (!token) return std::nullopt;
  if (token->line.empty()) throw ProtocolError("malformed reply: empty line");
  const char type = token->line.front();
  std::string payload(token->line.substr(1));
  if (type != '$') parsed_ += token->line.size() + 2;
  if (type == '+') return PartialValue{Reply::status(std::move(payload))};
  if (type == '-') return PartialValue{Reply::error(std::move(payload))};
  if (type == ':') return PartialValue{Reply::integer(parse_reply_integer(payload))};
  if (type != '$' && type != '*') throw ProtocolError("unknown reply type: " + (type + payload));

  const std::int64_t length = parse_reply_integer(payload);
  if (length < -1) throw ProtocolError("malformed reply: negative length");
  if (type == '*')
    return length < 0 ? PartialValue{Reply::nil()} : PartialValue{Reply::array({}), length};
  if (length > kMaxBulkBytes) throw ProtocolError("the reply is too large");
  if (token->size > stream.size()) return std::nullopt;
  const auto size = static_cast<std::size_t>(token->size);
  if (!stream.substr(0, size).ends_with("\r\n")) {
    throw ProtocolError("malformed reply: a string does not have its declared length");
  }
  parsed_ += size;
  return PartialValue{length < 0 ? Reply::nil() : Reply::bulk(std::string(token->data))};
}

std::optional<Reply> ReplyReader::next() {
  while (std::optional<PartialValue> value = read_value()) {
    nesting_.push_back(std::move(*value));
    while (nesting_.back().missing_items == 0) {
      Reply complete = std::move(nesting_.back().reply);
      nesting_.pop_back();
      if (nesting_.empty()) return complete;
      nesting_.back().reply.items.push_back(std::move(complete));
      --nesting_.back().missing_items;
    }
    if (nesting_.size() > kMaxReplyDepth) throw ProtocolError("the reply is nested too deeply");
  }
  return std::nullopt;
}

}  // namespace slotlab::protocol
