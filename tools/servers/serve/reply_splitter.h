// Finds the reply to each command in the bytes that a server sends on one connection. The bytes
// pass through unchanged and in order, whatever they are.
// SOURCE: the RESP3 specification; Redis 7.0.15, clientCommand and resetClient in src/networking.c.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "tools/servers/serve/node_backend.h"

namespace slotlab::serve {

class ReplySplitter {
 public:
  // For each command, call begin_command(), then feed() with the server's output, and then next().
  // If the server stays silent on purpose (CLIENT REPLY OFF), next() returns an empty reply.
  // REQUIRES: next() has returned the reply to the previous command.
  void begin_command(const protocol::Args& args);
  void feed(std::string_view bytes);
  // Returns the next `reply` or `push`, or nullopt if more input is needed. There is exactly one
  // reply per command. Further confirmations, as for SUBSCRIBE a b, count as pushes.
  std::optional<NodeOutput> next();

 private:
  enum class ReplyMode : std::uint8_t { on, off, skip };  // as set by CLIENT REPLY
  struct PendingCommand {
    bool may_be_silent = false;      // the server may send no reply
    bool replies_with_push = false;  // (UN)SUBSCRIBE: in RESP3, the reply is a push frame
  };

  bool scan_value();
  std::string take_frame();

  std::optional<PendingCommand> pending_;
  ReplyMode mode_ = ReplyMode::on;
  bool raw_ = false;  // the stream is no longer RESP, as after SYNC
  std::string buffer_;
  // A frame is a top-level RESP value. It may arrive in pieces, so the scan is resumable.
  std::size_t frame_start_ = 0, scanned_ = 0;  // offsets in `buffer_`
  std::uint64_t missing_values_ = 1;  // until the frame is complete: 2 after "*3" and one item
};

}  // namespace slotlab::serve
