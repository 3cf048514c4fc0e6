#include "tools/cli/report/output.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "sim/base/atomic_file.h"
#include "sim/base/input_error.h"
#include "tools/cli/mpi_context.h"
#include "tools/cli/report/colour.h"

namespace slotlab::cli {
namespace {

// Writes all of `text`. Returns 0 on success, otherwise errno.
int write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written < 0) {
      if (errno == EINTR) continue;
      return errno;
    }
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  return 0;
}

}  // namespace

void write_out(std::string_view text) {
  static const bool colours = should_use_colour();
  const int error = write_all(STDOUT_FILENO, colours ? std::string(text) : strip_colours(text));
  if (error != 0 && error != EPIPE) {
    throw InputError(fmt::format("cannot write to standard output: {}", std::strerror(error)));
  }
}

void write_err(std::string_view text) { write_all(STDERR_FILENO, text); }

void require_writable(std::string_view flag, const std::string& path) {
  const auto reason = sim::find_write_error(path);
  if (reason) throw InputError(fmt::format("{}: cannot write '{}': {}", flag, path, *reason));
}

void write_file(std::string_view flag, const std::string& path, std::string_view text) {
  if (!is_root_rank()) return;
  const auto reason = sim::write_file_atomically(path, strip_colours(text));
  if (reason) throw InputError(fmt::format("{}: '{}' {}", flag, path, *reason));
}

void write_result(const std::optional<std::string>& out, std::string_view text) {
  if (out) {
    write_file("--out", *out, text);
  } else {
    write_out(text);
  }
}

}  // namespace slotlab::cli
