// Quoting for the command lines that reports suggest.
#pragma once

#include <string>
#include <string_view>

#include "sim/base/printable.h"
#include "sim/base/text.h"

namespace slotlab::cli {

// Quotes `arg` for a POSIX shell, if necessary.
inline std::string shell_quote(std::string arg) {
  constexpr std::string_view kSafeCharacters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789@%+=:,./-_";
  if (!arg.empty() && arg.find_first_not_of(kSafeCharacters) == std::string::npos) return arg;
  if (printable(arg) == arg) {
    replace_all(arg, "'", R"('\'')");
    return "'" + arg + "'";
  }
  replace_all(arg, "\\", "\\\\");
  replace_all(arg, "'", "\\'");
  return "$'" + printable(arg) + "'";  // which has the escapes that this form needs
}

// Likewise for the name of a file, which must not look like an option. "-" is standard input.
inline std::string quote_path(const std::string& path) {
  return shell_quote(path.starts_with('-') && path != "-" ? "./" + path : path);
}

}  // namespace slotlab::cli
