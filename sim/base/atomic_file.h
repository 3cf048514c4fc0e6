// Atomic file replacement. Data is written to a temporary file in the same directory and renamed
// over the target, so a full disk or a killed process never leaves the target partially written.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace slotlab::sim {

// Who may read a new file, subject to the umask.
enum class FileAccess : bool { everyone, owner };

// Writes `text` to `path`, replacing an existing regular file. Returns nullopt on success, or an
// error such as "cannot be written: No space left on device".
// ERRORS: rejects a target that is not a regular file (a device, FIFO or directory), because the
// rename would replace it. Rejects a symbolic link as the target, or as a directory of a relative
// path, because a checkout can contain one.
std::optional<std::string> write_file_atomically(const std::string& path, std::string_view text,
                                                 FileAccess access = FileAccess::everyone);

// Checks, without writing, whether write_file_atomically() can write `path`. Returns the reason if
// it cannot, otherwise nullopt.
std::optional<std::string> find_write_error(const std::string& path);

bool path_exists(const std::string& path);  // false also if that cannot be determined

}  // namespace slotlab::sim
