#include "tools/cli/report/colour.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

namespace slotlab::cli {
namespace {

constexpr std::string_view kColourBegin = "\x1b[";

std::string apply_colour(const char* code, std::string_view text) {
  return std::string(kColourBegin) + code + "m" + std::string(text) + std::string(kColourBegin) +
         "0m";
}

std::string_view getenv_or_empty(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

std::string red(std::string_view text) { return apply_colour("31", text); }
std::string green(std::string_view text) { return apply_colour("32", text); }
std::string yellow(std::string_view text) { return apply_colour("33", text); }

std::size_t measure_colour(std::string_view text) {
  for (const std::string_view code : {"\x1b[31m", "\x1b[32m", "\x1b[33m", "\x1b[0m"}) {
    if (text.starts_with(code)) return code.size();
  }
  return 0;
}

std::string strip_colours(std::string_view text) {
  std::string plain;
  for (std::size_t position; (position = text.find(kColourBegin)) != text.npos;) {
    const std::size_t length = measure_colour(text.substr(position));
    const std::size_t kept = length == 0 ? position + 1 : position;  // Other sequences stay.
    plain += text.substr(0, kept);
    text.remove_prefix(kept + length);
  }
  return plain + std::string(text);
}

bool should_use_colour() {
  return ::isatty(STDOUT_FILENO) == 1 && getenv_or_empty("NO_COLOR").empty() &&
         getenv_or_empty("TERM") != "dumb";
}

}  // namespace slotlab::cli
