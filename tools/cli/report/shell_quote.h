// Quoting for the command lines that reports suggest.
#pragma once

#include <string>
#include <string_view>

#include "sim/base/text.h"

namespace slotlab::cli {

// Quotes `arg` for a POSIX shell, if necessary.
inline std::string shell_quote(std::string arg) {
  constexpr std::string_view kSafeCharacters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789@%+=:,./-_";
  if (!arg.empty() && arg.find_first_not_of(kSafeCharacters) == std::string::npos) return arg;
  replace_all(arg, "'", R"('\'')");
  return "'" + arg + "'";
}

}  // namespace slotlab::cli
