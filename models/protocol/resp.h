// RESP, the protocol between clients and servers, without sockets: bytes become commands, commands
// and replies become bytes. What comes out depends on the bytes alone, not on the pieces in which
// they come. SOURCE: Redis 7.0.15, src/networking.c; limits are our own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "models/protocol/command.h"

namespace slotlab::live {

using Words = std::vector<std::string>;  // a whole command, its name first

// Bytes that are no command. what() is the error that a server answers before it closes.
class ProtocolError : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

inline constexpr std::size_t kRequestMax = std::size_t{16} << 20;  // bytes of one command
inline constexpr std::size_t kWordsMax = std::size_t{1} << 20;     // words of one command

// The commands that a client sends, as arrays of strings or as lines that a person types.
class RequestReader {
 public:
  void feed(std::string_view bytes);
  // The next command that is complete; none: more bytes are needed.
  // ERRORS: throws ProtocolError. The reader is of no use afterwards.
  std::optional<Words> next();
  // Bytes that were fed and are not yet part of a command that was returned.
  std::size_t waiting() const { return buffer_.size() - at_; }

 private:
  std::optional<std::string_view> line(std::string_view too_long);
  std::optional<Words> typed_line();
  void forget_buffer();
  bool read_head();  // false: more bytes are needed
  bool read_word();

  std::string buffer_;
  std::size_t at_ = 0;  // what lies before it has been read
  Words words_;         // of the array being read
  std::size_t words_left_ = 0;
  std::size_t bytes_ = 0;                 // of these words
  std::optional<std::size_t> word_size_;  // of the word being read
};

// Words between blanks. Quotes hold a word together; in double ones \n, \x41 and their kin are
// characters. None: the quotes are not balanced.
std::optional<Words> split_quoted(std::string_view line);
// The line that split_quoted() reads back. Printable ASCII only.
std::string quoted(const Words& words);

void append_request(std::string& out, const Words& words);
// In version 2 or 3 of the protocol.
void append_reply(std::string& out, const protocol::Reply& reply, int version);

}  // namespace slotlab::live
