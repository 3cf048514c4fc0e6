// Error-checked writes to standard output, standard error and files. Reports contain text from
// files and servers, so control characters and CI workflow commands are escaped on both streams.
#pragma once

#include <string>
#include <string_view>

namespace slotlab::cli {

// Writes `text` to standard output, stripping colours unless should_use_colour() is true. If the
// reader has closed the pipe, the remaining text is discarded.
// ERRORS: throws InputError for any other write failure.
void write_out(std::string_view text);
// Writes to standard error and ignores failures.
void write_err(std::string_view text);

// Replaces the current line of standard error. REQUIRES: it is a terminal.
void write_status_line(std::string_view text);

// Replaces the previous block, or erases it if `text` is empty. The block starts at the cursor of
// standard error, which stays there, and is clipped to the window. REQUIRES: it is a terminal.
void write_status_block(std::string_view text);

// Checks that a file can be created at `path`. Call it before a long search in order to fail early.
// ERRORS: throws InputError that names `flag` and `path`.
void require_writable(std::string_view flag, const std::string& path);
// Writes a file atomically, without colours. Under MPI, only rank 0 writes.
// ERRORS: throws InputError that names `flag` and `path`.
void write_file(std::string_view flag, const std::string& path, std::string_view text);

}  // namespace slotlab::cli
