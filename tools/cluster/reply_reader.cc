#include "tools/cluster/reply_reader.h"

#include "sim/base/text.h"

namespace slotlab::cluster {
namespace {

using protocol::ProtocolError;
using protocol::Reply;

constexpr std::size_t kMaxBulkBytes = 64u << 20;
constexpr std::size_t kMaxReplyLineBytes = 64u << 10;
constexpr std::size_t kMaxReplyDepth = 16;

std::int64_t parse_reply_integer(const std::string& digits) {
  const auto number = read_number<std::int64_t>(digits);
  if (!number) throw ProtocolError("invalid integer in reply: " + digits);
  return *number;
}

}  // namespace

void ReplyReader::feed(std::string_view bytes) {
  buffer_.erase(0, parsed_);
  parsed_ = 0;
  buffer_ += bytes;
}

std::optional<ReplyReader::PartialValue> ReplyReader::read_value() {
  const std::size_t start = parsed_;
  const std::size_t end = buffer_.find("\r\n", start);
  if ((end == std::string::npos ? buffer_.size() : end + 1) - start > kMaxReplyLineBytes) {
    throw ProtocolError("the reply is too large");
  }
  if (end == std::string::npos) return std::nullopt;
  if (end == start) throw ProtocolError("malformed reply: empty line");
  const char type = buffer_[start];
  std::string payload = buffer_.substr(start + 1, end - start - 1);
  parsed_ = end + 2;
  if (type == '+') return PartialValue{Reply::status(std::move(payload))};
  if (type == '-') return PartialValue{Reply::error(std::move(payload))};
  if (type == ':') return PartialValue{Reply::integer(parse_reply_integer(payload))};
  if (type != '$' && type != '*') throw ProtocolError("unknown reply type: " + (type + payload));

  const std::int64_t length = parse_reply_integer(payload);
  if (length < -1) throw ProtocolError("malformed reply: negative length");
  if (length == -1) return PartialValue{Reply::nil()};
  if (type == '*') return PartialValue{Reply::array({}), length};
  const auto size = static_cast<std::size_t>(length);
  if (size > kMaxBulkBytes) throw ProtocolError("the reply is too large");
  if (buffer_.size() < parsed_ + size + 2) {
    parsed_ = start;
    return std::nullopt;
  }
  if (buffer_.compare(parsed_ + size, 2, "\r\n") != 0) {
    throw ProtocolError("malformed reply: a string does not have its declared length");
  }
  parsed_ += size + 2;
  return PartialValue{Reply::bulk(buffer_.substr(end + 2, size))};
}

std::optional<Reply> ReplyReader::next() {
  while (std::optional<PartialValue> value = read_value()) {
    ++value_count_;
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

}  // namespace slotlab::cluster
