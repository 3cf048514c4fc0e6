// RESP request parsing, and request and reply serialization, without I/O. Parsing does not depend
// on how the input is split into chunks.
// SOURCE: Redis 7.0.15, src/networking.c. The size limits are Slotlab's own.
#pragma once

#include <cstddef>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "models/protocol/command.h"

namespace slotlab::protocol {

using Args = std::vector<std::string>;  // a command name followed by its arguments

// A malformed request. what() is the error that a server sends before closing the connection.
class ProtocolError : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

inline constexpr std::size_t kMaxRequestBytes = std::size_t{16} << 20;  // per command

// Incremental parser for multibulk and inline commands.
class RequestReader {
 public:
  // A command may have `max_bytes` in its arguments, and one argument for every 16 of them.
  void set_limit(std::size_t max_bytes) { max_bytes_ = max_bytes; }
  void feed(std::string_view bytes);
  // Returns the next complete command, or nullopt if more input is needed.
  // ERRORS: throws ProtocolError, after which the reader must not be used.
  std::optional<Args> next();
  // Returns the number of buffered bytes that have not been parsed yet.
  std::size_t pending_bytes() const { return buffer_.size() - pos_; }

 private:
  std::optional<std::string_view> read_line(std::string_view overflow_error);
  std::optional<Args> read_inline_command();
  bool read_multibulk_header();  // returns false if more input is needed
  bool read_bulk();

  std::size_t max_bytes_ = kMaxRequestBytes;
  std::string buffer_;
  std::size_t pos_ = 0;  // offset of the first unparsed byte
  Args args_;            // arguments of the current command parsed so far
  std::size_t args_left_ = 0;
  std::size_t bytes_ = 0;                   // total size of `args_`
  std::optional<std::size_t> bulk_length_;  // length of the current bulk string, once known
};

// Splits a line at whitespace, respecting quotes. Escapes such as \n and \x41 are decoded inside
// double quotes. Returns nullopt if the quotes are unbalanced.
std::optional<Args> split_quoted(std::string_view line);
// The inverse of split_quoted(). The result contains only printable ASCII.
std::string format_quoted(const Args& args);

void append_request(std::string& out, const Args& args);
// `version` is the RESP version, 2 or 3.
void append_reply(std::string& out, const Reply& reply, int version);

}  // namespace slotlab::protocol
