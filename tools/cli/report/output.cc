// Text for the two streams passes through make_safe(), so that nothing from a file or a server can
// control a terminal or a CI runner.
#include "tools/cli/report/output.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "sim/base/atomic_file.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/cli/mpi_context.h"
#include "tools/cli/report/colour.h"

namespace slotlab::cli {
namespace {

using sim::write_all;

[[noreturn]] void reject_output(std::string_view flag, const std::string& path,
                                const std::string& reason) {
  throw InputError(fmt::format("{}: cannot write '{}': {}", flag, path, reason));
}

// Returns \uNNNN if the UTF-8 sequence `bytes` is a control character, or else `bytes`.
std::string escape_character(std::string_view bytes) {
  std::string_view rest = bytes;
  const char32_t code = take_character(rest).value();
  return is_printable(code) ? std::string(bytes) : fmt::format("\\u{:04x}", unsigned{code});
}

// A CI runner executes "::name ...::" after leading white space, and "##[name]" or "##vso[name]"
// anywhere in a line.
bool starts_workflow_command(std::string_view rest, bool is_line_blank) {
  if (rest.starts_with("##[") || rest.starts_with("##vso[")) return true;
  return is_line_blank && rest.starts_with("::") && rest.find("::", 2) != rest.npos;
}

// Returns the bytes of the first character. REQUIRES: `text` is valid UTF-8, and not empty.
std::string_view first_utf8_character(std::string_view text) {
  return {text.begin(), std::find_if_not(text.begin() + 1, text.end(), is_utf8_continuation)};
}

void append_safe_line(std::string_view line, bool keeps_colours, std::string& out) {
  const bool is_utf8 = first_invalid_utf8(line) == line.size();
  bool is_line_blank = true;
  while (!line.empty()) {
    std::string_view piece = is_utf8 ? first_utf8_character(line) : line.substr(0, 1);
    const bool is_visible = piece[0] > ' ' && piece[0] <= '~';
    const bool is_safe_space = piece == " " || piece == "\t" || line == "\r";  // only a final CR
    if (keeps_colours && measure_colour(line) > 0) {
      piece = line.substr(0, measure_colour(line));
      out += piece;
    } else if (starts_workflow_command(line, is_line_blank)) {
      out += fmt::format("\\u{:04x}", static_cast<int>(piece[0]));
    } else if (is_visible || is_safe_space) {
      out += piece;
    } else {
      out += is_utf8 ? escape_character(piece) : printable(piece);
    }
    if (is_visible) is_line_blank = false;
    line.remove_prefix(piece.size());
  }
}

// The escapes have the form \uNNNN, which has the same meaning within a JSON string.
std::string make_safe(std::string_view text, bool keeps_colours) {
  std::string out;
  for (const std::string_view line : split(text, '\n')) {
    // Colours are removed first, because that can join the parts of a workflow command.
    append_safe_line(keeps_colours ? std::string(line) : strip_colours(line), keeps_colours, out);
    out += '\n';
  }
  out.pop_back();  // No newline follows the last part.
  return out;
}

}  // namespace

void write_out(std::string_view text) {
  static const bool colours = should_use_colour();
  const int error = write_all(STDOUT_FILENO, make_safe(text, colours));
  if (error != 0 && error != EPIPE) {
    throw InputError(fmt::format("cannot write to standard output: {}", std::strerror(error)));
  }
}

void write_err(std::string_view text) {
  write_all(STDERR_FILENO, make_safe(text, /*keeps_colours=*/false));
}

void write_status_line(std::string_view text) {
  constexpr const char* kEraseLine = "\r\x1b[K";
  write_all(STDERR_FILENO, kEraseLine + make_safe(text, /*keeps_colours=*/false));
}

void require_writable(std::string_view flag, const std::string& path, const sim::FileKind& kind) {
  if (const auto reason = sim::find_write_error(path, kind)) reject_output(flag, path, *reason);
}

void write_file(std::string_view flag, const std::string& path, const sim::FileKind& kind,
                std::string_view text) {
  if (!is_root_rank()) return;
  const auto reason = sim::write_file_atomically(path, kind, strip_colours(text));
  if (reason) reject_output(flag, path, *reason);
}

}  // namespace slotlab::cli
