// Incremental parser for RESP2 replies.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/protocol/resp.h"

namespace slotlab::cluster {

class ReplyReader {
 public:
  void feed(std::string_view bytes);
  // Returns the next complete reply, or nullopt if more input is needed.
  // ERRORS: throws protocol::ProtocolError for a malformed reply, a string of more than 64 MB, or
  // more than 16 levels of nesting. The reader must not be used afterwards.
  std::optional<protocol::Reply> next();
  // Returns the number of values parsed so far, including nested ones.
  std::size_t value_count() const { return value_count_; }

 private:
  // An array is complete once it has no missing items; any other value is always complete.
  struct PartialValue {
    protocol::Reply reply;
    std::int64_t missing_items = 0;
  };
  std::optional<PartialValue> read_value();

  std::string buffer_;
  std::size_t parsed_ = 0;             // bytes of buffer_
  std::vector<PartialValue> nesting_;  // outermost first
  std::size_t value_count_ = 0;
};

}  // namespace slotlab::cluster
