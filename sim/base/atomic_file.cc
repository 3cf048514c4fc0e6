#include "sim/base/atomic_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

namespace slotlab::sim {
namespace {

namespace fs = std::filesystem;

std::string format_errno() { return std::string("cannot be written: ") + std::strerror(errno); }

// Replaces a leftover of that name, and never follows a symbolic link. Returns null on failure.
std::FILE* create_new_file(const std::string& path, FileAccess access) {
  ::unlink(path.c_str());
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                                access == FileAccess::owner ? 0600 : 0666);
  return descriptor < 0 ? nullptr : ::fdopen(descriptor, "wb");
}

}  // namespace

std::optional<std::string> find_write_error(const std::string& path) {
  if (path.empty()) return "the path is empty";
  const fs::path target = path;
  std::error_code error;
  // Systems link directories such as /tmp and /home, so those of an absolute path are accepted.
  for (fs::path part = target; !part.empty(); part = part.parent_path()) {
    if (fs::is_symlink(part, error)) {
      return "'" + part.string() + "' is a symbolic link; give the path that it points to";
    }
    if (target.is_absolute()) break;
  }
  const fs::file_status status = fs::status(target, error);
  if (fs::is_directory(status)) return "it is a directory";
  if (fs::exists(status) && !fs::is_regular_file(status)) {
    return "it is not a regular file";
  }
  const fs::path directory = target.has_parent_path() ? target.parent_path() : fs::path(".");
  if (!fs::is_directory(directory, error))
    return "there is no directory '" + directory.string() + "'";
  if (::access(directory.c_str(), W_OK) != 0) {
    return "directory '" + directory.string() + "': " + std::strerror(errno);
  }
  return std::nullopt;
}

std::optional<std::string> write_file_atomically(const std::string& path, std::string_view text,
                                                 FileAccess access) {
  if (const auto reason = find_write_error(path)) return "cannot be written: " + *reason;
  const std::string temp_path = path + ".part-" + std::to_string(::getpid());
  std::FILE* const file = create_new_file(temp_path, access);
  if (file == nullptr) return format_errno();
  const bool written = std::fwrite(text.data(), 1, text.size(), file) == text.size();
  const bool closed = std::fclose(file) == 0;
  if (written && closed && std::rename(temp_path.c_str(), path.c_str()) == 0) return std::nullopt;
  const std::string reason = format_errno();
  std::remove(temp_path.c_str());
  return reason;
}

bool path_exists(const std::string& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

}  // namespace slotlab::sim
