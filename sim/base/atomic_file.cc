#include "sim/base/atomic_file.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "sim/base/text.h"

namespace slotlab::sim {
namespace {

namespace fs = std::filesystem;

// Returns the descriptor that `path` names. It is used as it is: opening the path would fail for a
// socket, and would lose the position in a file to which the shell has redirected it.
std::optional<int> parse_descriptor_path(std::string_view path) {
  if (path == "/dev/stdout") return 1;
  if (path == "/dev/stderr") return 2;
  for (const std::string_view prefix : {"/dev/fd/", "/proc/self/fd/"}) {
    if (path.starts_with(prefix)) return read_number<int>(path.substr(prefix.size()));
  }
  return std::nullopt;
}

// Returns at most `size` bytes, or nullopt if the file cannot be read.
std::optional<std::string> read_file_start(const std::string& path, std::size_t size) {
  std::ifstream file(path, std::ios::binary);
  std::string text(size, '\0');
  file.read(text.data(), static_cast<std::streamsize>(size));
  if (!file.is_open() || file.bad()) return std::nullopt;
  text.resize(static_cast<std::size_t>(file.gcount()));
  return text;
}

bool has_content(const std::string& path, std::string_view text) {
  return read_file_start(path, text.size() + 1) == text;
}

// Returns why the existing regular file `path` must stay as it is, or nullopt.
std::optional<std::string> find_reason_to_keep(const std::string& path, const FileKind& kind,
                                               std::optional<std::string_view> text) {
  const std::optional<std::string> start = read_file_start(path, 4096);
  if (!start) return "cannot be read";
  if (start->empty() || (text && has_content(path, *text))) return std::nullopt;
  if (::fnmatch(kind.signature, start->c_str(), 0) != 0)
    return std::string("is not ") + kind.name + " from Slotlab";
  if (kind.is_editable && text) return "has other content";
  return std::nullopt;
}

// Like write_all(), this and the next function return 0 or errno.
int open_and_write(const std::string& path, int flags, std::string_view text, FileAccess access) {
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW | flags,
                                access == FileAccess::owner ? 0600 : 0666);
  if (descriptor < 0) return errno;
  const int error = write_all(descriptor, text);
  return ::close(descriptor) != 0 && error == 0 ? errno : error;
}

int write_permitted_file(const std::string& path, const FileKind& kind, std::string_view text,
                         FileAccess access) {
  if (const auto descriptor = parse_descriptor_path(path)) return write_all(*descriptor, text);
  if (is_stream(path)) return open_and_write(path, O_NOCTTY, text, access);
  if (kind.is_editable && has_content(path, text)) return 0;  // An editor may have it open.
  std::string temp_path = path + ".part-" + std::to_string(::getpid());
  while (path_exists(temp_path)) temp_path += '_';
  int error = open_and_write(temp_path, O_CREAT | O_EXCL, text, access);
  if (error == 0 && std::rename(temp_path.c_str(), path.c_str()) != 0) error = errno;
  if (error != 0 && error != EEXIST) std::remove(temp_path.c_str());
  return error;
}

}  // namespace

std::optional<std::string> find_write_error(const std::string& path, const FileKind& kind,
                                            std::optional<std::string_view> text) {
  if (path.empty()) return "the path is empty";
  if (const auto descriptor = parse_descriptor_path(path)) {
    const int flags = ::fcntl(*descriptor, F_GETFL);
    if (flags < 0 || (flags & O_ACCMODE) == O_RDONLY) return "it is not open for writing";
    return std::nullopt;
  }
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
  if (is_stream(path)) {
    if (::access(path.c_str(), W_OK) != 0) return std::strerror(errno);
    return std::nullopt;
  }
  if (fs::exists(status)) {
    if (!fs::is_regular_file(status)) return "it is not a regular file";
    if (const auto reason = find_reason_to_keep(path, kind, text))
      return "it exists and " + *reason + "; remove it, or choose another path";
  }
  const fs::path directory = target.has_parent_path() ? target.parent_path() : fs::path(".");
  if (!fs::is_directory(directory, error))
    return "there is no directory '" + directory.string() + "'";
  if (::access(directory.c_str(), W_OK) != 0) {
    return "directory '" + directory.string() + "': " + std::strerror(errno);
  }
  return std::nullopt;
}

std::optional<std::string> write_file_atomically(const std::string& path, const FileKind& kind,
                                                 std::string_view text, FileAccess access) {
  if (auto reason = find_write_error(path, kind, text)) return reason;
  if (const int error = write_permitted_file(path, kind, text, access)) return std::strerror(error);
  return std::nullopt;
}

bool is_stream(const std::string& path) {
  std::error_code ignored;
  const fs::file_status status = fs::status(path, ignored);
  return parse_descriptor_path(path) || fs::is_character_file(status) || fs::is_fifo(status);
}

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

bool path_exists(const std::string& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

}  // namespace slotlab::sim
