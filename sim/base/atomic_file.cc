#include "sim/base/atomic_file.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>

namespace slotlab::sim {
namespace {

namespace fs = std::filesystem;

std::string format_errno_message(const char* message) {
  return std::string(message) + ": " + std::strerror(errno);
}

// Follows a chain of symbolic links. Returns `path` itself if it is not a link.
fs::path resolve_symlinks(const std::string& path) {
  std::error_code error;
  fs::path at = path;
  for (int links = 0; links < 40 && fs::is_symlink(at, error); ++links) {
    const fs::path to = fs::read_symlink(at, error);
    if (error) break;
    at = to.is_absolute() ? to : at.parent_path() / to;
  }
  return at;
}

}  // namespace

std::optional<std::string> find_write_error(const std::string& path) {
  if (path.empty()) return "the path is empty";
  const fs::path target = resolve_symlinks(path);
  std::error_code error;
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

std::optional<std::string> write_file_atomically(const std::string& path, std::string_view text) {
  if (const auto reason = find_write_error(path)) return "cannot be written: " + *reason;
  const std::string target = resolve_symlinks(path).string();
  const std::string temp_path = target + ".part-" + std::to_string(::getpid());
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(temp_path.c_str(), "wb"),
                                                       &std::fclose);
  if (!file) return format_errno_message("cannot be written");
  const bool written = std::fwrite(text.data(), 1, text.size(), file.get()) == text.size();
  const bool closed = std::fclose(file.release()) == 0;
  if (written && closed && std::rename(temp_path.c_str(), target.c_str()) == 0) return std::nullopt;
  const std::string reason = format_errno_message("cannot be written");
  std::remove(temp_path.c_str());
  return reason;
}

}  // namespace slotlab::sim
