// Errors in user input (a file, flag or command) and helpers for their messages. A message gives
// the location, the problem and the expected input. The program prints it as one line and exits
// with status 2. Invalid input must never trigger an assertion or be partially accepted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace slotlab {

// A 1-based location in a text file. Columns count characters. Line 0 denotes the whole file.
struct Position {
  std::uint32_t line = 0;
  std::uint32_t column = 0;
  bool operator==(const Position&) const = default;
};

// Converts a byte offset in `text` to a line and column.
Position position_at_offset(std::string_view text, std::size_t offset);

class InputError : public std::runtime_error {
 public:
  // what() is `text`, which should name the offending flag or file.
  explicit InputError(const std::string& text) : std::runtime_error(text), message_(text) {}
  // what() is "FILE:LINE:COLUMN: MESSAGE", or "FILE: MESSAGE" if it concerns the file as a whole.
  InputError(const std::string& file, Position at, std::string message);
  Position at() const { return at_; }
  const std::string& message() const { return message_; }  // without the location

 private:
  Position at_;
  std::string message_;
};

// Returns a list such as "'a', 'b' or 'c'".
std::string format_alternatives(const std::vector<std::string>& candidates);
// Returns a hint such as "; did you mean 'cluster'?" if a candidate is close to `input`, else "".
std::string did_you_mean(std::string_view input, const std::vector<std::string>& candidates);
// Like did_you_mean(), but returns "; available: a, b, c" if no candidate is close.
std::string format_name_hint(std::string_view input, const std::vector<std::string>& candidates);
// Quotes untrusted text for a message. Truncates it to 40 bytes and replaces control characters.
std::string quote_input(std::string_view text);

}  // namespace slotlab
