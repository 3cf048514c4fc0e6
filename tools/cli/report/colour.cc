#include "tools/cli/report/colour.h"

#include <unistd.h>

#include <cstdlib>

namespace slotlab::cli {
namespace {

constexpr const char* kAnsiRed = "\x1b[31m";
constexpr const char* kAnsiGreen = "\x1b[32m";
constexpr const char* kAnsiYellow = "\x1b[33m";
constexpr const char* kAnsiReset = "\x1b[0m";

std::string_view getenv_or_empty(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

std::string red(std::string_view text) { return kAnsiRed + std::string(text) + kAnsiReset; }
std::string green(std::string_view text) { return kAnsiGreen + std::string(text) + kAnsiReset; }
std::string yellow(std::string_view text) { return kAnsiYellow + std::string(text) + kAnsiReset; }

std::size_t measure_colour(std::string_view text) {
  for (const std::string_view code : {kAnsiRed, kAnsiGreen, kAnsiYellow, kAnsiReset}) {
    if (text.starts_with(code)) return code.size();
  }
  return 0;
}

std::string strip_colours(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const std::size_t colour_length = text[0] == '\x1b' ? measure_colour(text) : 0;
    if (colour_length == 0) plain += text[0];
    text.remove_prefix(colour_length == 0 ? 1 : colour_length);
  }
  return plain;
}

bool should_use_colour() {
  return ::isatty(STDOUT_FILENO) == 1 && getenv_or_empty("NO_COLOR").empty() &&
         getenv_or_empty("TERM") != "dumb";
}

}  // namespace slotlab::cli
