// The rule for all output files. An existing file is replaced only if it is empty, has the same
// content, or is earlier output of the same kind that users do not edit.
//
// Data is written to a temporary file in the same directory and renamed over the target, so a full
// disk or a killed process never leaves the target partially written. Streams are written in place.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace slotlab::sim {

// Who may read a new file, subject to the umask.
enum class FileAccess : bool { everyone, owner };

struct FileKind {
  const char* name;          // for errors: "a trace"
  const char* signature;     // an fnmatch() pattern for the first 4 KiB of every such file
  bool is_editable = false;  // it may have a user's changes, so different content never replaces it
};

// Writes `text` to `path`. Returns nullopt on success, or a reason: that of find_write_error(), or
// one such as "No space left on device". Waits until a FIFO has a reader.
std::optional<std::string> write_file_atomically(const std::string& path, const FileKind& kind,
                                                 std::string_view text,
                                                 FileAccess access = FileAccess::everyone);

// Returns the reason why `text` may not be written to `path`, or nullopt. Without `text`, returns
// only a reason that holds for every text of that kind. Rejects a symbolic link as the target, or
// as a directory of a relative path, because a checkout can contain one.
std::optional<std::string> find_write_error(const std::string& path, const FileKind& kind,
                                            std::optional<std::string_view> text = {});

// Whether `path` is a character device, a FIFO, or a descriptor such as /dev/stdout or /dev/fd/63.
bool is_stream(const std::string& path);

int write_all(int descriptor, std::string_view text);  // returns 0 on success, otherwise errno

bool path_exists(const std::string& path);  // false also if that cannot be determined

}  // namespace slotlab::sim
