// The framing of RESP2 and RESP3 streams, and an incremental parser for RESP2 replies.
// SOURCE: the RESP3 specification.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/protocol/resp.h"

namespace slotlab::protocol {

// A scalar, or the header of an aggregate. It is not validated, and points into the stream.
struct RespToken {
  std::string_view line = {};  // the first one, with the type byte and without CRLF
  std::string_view data = {};  // of a string, as far as it has arrived
  std::uint64_t size = 0;      // in bytes; exceeds the stream while a string is incomplete
  std::uint64_t items = 0;     // the values of an aggregate, which follow the token
};
// Returns the token at the start of `stream`, or nullopt if its first line is incomplete.
std::optional<RespToken> scan_token(std::string_view stream);

class ReplyReader {
 public:
  void feed(std::string_view bytes);
  // Returns the next complete reply, or nullopt if more input is needed.
  // ERRORS: throws ProtocolError for a malformed reply, a string of more than 64 MB, or
  // more than 16 levels of nesting. The reader must not be used afterwards.
  std::optional<Reply> next();

 private:
  // An array is complete once it has no missing items; any other value is always complete.
  struct PartialValue {
    Reply reply;
    std::int64_t missing_items = 0;
  };
  std::optional<PartialValue> read_value();

  std::string buffer_;
  std::size_t parsed_ = 0;             // bytes of buffer_
  std::vector<PartialValue> nesting_;  // outermost first
};

}  // namespace slotlab::protocol
