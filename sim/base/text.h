// String helpers shared by all layers: integer parsing, splitting, case conversion and UTF-8
// validation. They are locale-independent: case conversion affects ASCII letters only.
#pragma once

#include <algorithm>
#include <charconv>
#include <concepts>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace slotlab {

// Parses all of `text` as an integer. Accepts leading zeros, and a minus sign if Number is
// signed. Returns nullopt if the text is malformed or the value is out of range.
template <std::integral Number>
std::optional<Number> read_digits(std::string_view text, int base = 10) {
  Number value = 0;
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value, base);
  if (error != std::errc() || stop != end) return std::nullopt;
  return value;
}

// Like read_digits(), but accepts only the canonical form, as Redis and Valkey do. Rejects "-0" and
// "0100", which could be mistaken for octal.
// SOURCE: Redis 7.0.15, src/util.c, string2ll.
template <std::integral Number>
std::optional<Number> read_number(std::string_view text) {
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  if (digits.starts_with('0') && text != "0") return std::nullopt;
  return read_digits<Number>(text);
}

// Appends `value` in decimal, formatted like std::to_string().
template <std::integral Number>
std::string& append_number(std::string& out, Number value) {
  char digits[24];
  return out.append(digits, std::to_chars(digits, digits + sizeof digits, value).ptr);
}

std::string to_lower(std::string_view text);
std::string to_upper(std::string_view text);

// The order of std::less, without a call of memcmp. Faster for strings that differ early.
struct ShortTextLess {
  bool operator()(std::string_view a, std::string_view b) const {
    const auto [x, y] = std::ranges::mismatch(a, b);
    return y != b.end() &&
           (x == a.end() || static_cast<unsigned char>(*x) < static_cast<unsigned char>(*y));
  }
};

inline bool equals_ignore_case(std::string_view a, std::string_view b) {
  const auto fold = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
  return a.size() == b.size() && std::ranges::equal(a, b, {}, fold, fold);
}

// Splits at each separator and keeps empty parts, so n separators give n + 1 parts.
std::vector<std::string_view> split(std::string_view text, char separator);
std::string join(const std::vector<std::string>& parts, std::string_view separator);
std::string join_with_spaces(const std::vector<std::string>& tokens);  // separated by single spaces
// Splits at spaces, tabs, CR and LF, and drops empty parts.
std::vector<std::string_view> split_whitespace(std::string_view text);

// Replaces each occurrence of `from`, left to right. REQUIRES: `from` is not empty.
void replace_all(std::string& text, std::string_view from, std::string_view to);

// Whether the byte is an ASCII letter, a digit, '_' or '-', as in the name of a node.
bool is_name_character(char c);
// Whether the byte is an ASCII control character: 0x00 to 0x1f, or 0x7f.
bool is_control(char c);

// Removes the first UTF-8 character of `text` and returns it, unless there is no well-formed one.
std::optional<char32_t> take_character(std::string_view& text);
// The offset of the first byte that does not belong to a well-formed UTF-8 character (overlong
// forms, surrogates and values above U+10FFFF are not well-formed); text.size() if all do.
std::size_t first_invalid_utf8(std::string_view text);
constexpr bool is_utf8_continuation(char byte) {
  return (static_cast<unsigned char>(byte) & 0xc0) == 0x80;
}

// Return "A, B and C" and "A, B or C". REQUIRES: `parts` is not empty.
std::string join_with_and(std::vector<std::string> parts);
std::string join_with_or(std::vector<std::string> parts);

}  // namespace slotlab
