#include "sim/base/input_text.h"

#include <fmt/format.h>

#include <array>
#include <optional>

#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab {
namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

struct InvisibleRange {
  char32_t first, last;
  const char* name;
};

constexpr auto kInvisibleRanges = std::to_array<InvisibleRange>({
    {0x0009, 0x0009, "a tab"},
    {0x00a0, 0x00a0, "a no-break space"},
    {0x00ad, 0x00ad, "a soft hyphen"},
    {0x2000, 0x200a, "a typographic space"},
    {0x200b, 0x200f, "a zero-width character"},
    {0x2028, 0x202e, "an invisible character"},
    {0x202f, 0x202f, "a no-break space"},
    {0x205f, 0x206f, "an invisible character"},
    {0x3000, 0x3000, "a typographic space"},
    {0xfeff, 0xfeff, "a byte order mark"},
});

// Returns "a tab (U+0009) in column 3", or "". A tab between words does no harm.
std::string describe_invisible_character(std::string_view line) {
  bool is_indentation = true;
  for (std::size_t column = 1; const auto character = take_character(line); ++column) {
    const auto* range = find_first_if(kInvisibleRanges, [&](const InvisibleRange& each) {
      return each.first <= *character && *character <= each.last;
    });
    if (range != nullptr && (*character != '\t' || is_indentation))
      return fmt::format("{} (U+{:04X}) in column {}", range->name, unsigned{*character}, column);
    is_indentation = is_indentation && *character == ' ';
  }
  return {};
}

}  // namespace

std::string decode_text(std::string_view bytes, const std::string& file) {
  if (bytes.starts_with(kByteOrderMark)) bytes.remove_prefix(kByteOrderMark.size());
  if (const std::size_t end = std::min(first_invalid_utf8(bytes), bytes.find('\0'));
      end < bytes.size()) {
    throw InputError(
        file, position_at_offset(bytes, end),
        fmt::format("byte 0x{:02x} is not UTF-8 text; save the file as UTF-8. In Windows "
                    "PowerShell, '>' writes UTF-16, so use '| Out-File -Encoding utf8 FILE'",
                    static_cast<unsigned char>(bytes[end])));
  }
  std::string text;
  text.reserve(bytes.size() + 1);
  const auto end_line = [&](const char* blanks) {
    text.erase(text.find_last_not_of(blanks) + 1);
    text += '\n';
  };
  char previous = ' ';
  for (const char byte : bytes) {
    if (byte == '\r' || byte == '\n') {
      if (byte == '\r' || previous != '\r') end_line(" \t");
    } else if (is_control(byte) && byte != '\t') {
      throw InputError(file, position_at_offset(text, text.size()),
                       fmt::format("control character 0x{:02x}; expected plain text", int{byte}));
    } else {
      text += byte;
    }
    previous = byte;
  }
  end_line(" \t\n");
  return text == "\n" ? "" : text;
}

// A parser can notice such a character only later, or not know the line at all.
InputError name_invisible_character(const InputError& error, std::string_view text,
                                    const std::string& file) {
  std::string hint;
  std::uint32_t number = 0;
  for (const std::string_view line : split(text, '\n')) {
    const bool is_line_of_error = ++number == error.at().line;
    const std::string found =
        hint.empty() || is_line_of_error ? describe_invisible_character(line) : "";
    if (!found.empty()) hint = fmt::format(" (line {} has {})", number, found);
  }
  return hint.empty() ? error : InputError(file, error.at(), error.message() + hint);
}

}  // namespace slotlab
