#include "cli/report/colour.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

namespace slotlab::cli {
namespace {

constexpr std::string_view kColourBegin = "\x1b[";

std::string in_colour(const char* code, std::string_view text) {
  return std::string(kColourBegin) + code + "m" + std::string(text) + std::string(kColourBegin) +
         "0m";
}

std::string_view environment(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

std::string red(std::string_view text) { return in_colour("31", text); }
std::string green(std::string_view text) { return in_colour("32", text); }
std::string yellow(std::string_view text) { return in_colour("33", text); }

std::string without_colours(std::string_view text) {
  std::string plain;
  for (std::size_t at = text.find(kColourBegin); at != text.npos; at = text.find(kColourBegin)) {
    plain += text.substr(0, at);
    text.remove_prefix(std::min(text.find('m', at), text.size() - 1) + 1);
  }
  return plain + std::string(text);
}

bool shows_colours() {
  return ::isatty(STDOUT_FILENO) == 1 && environment("NO_COLOR").empty() &&
         environment("TERM") != "dumb";
}

}  // namespace slotlab::cli
