#include "sim/os/append_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>

#include "sim/base/input_error.h"

namespace slotlab::os {

namespace {

constexpr int kAppendFlags = O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;

// Returns why an existing file must not receive confidential records, or null.
const char* make_private(int descriptor) {
  struct stat status{};
  if (fstat(descriptor, &status) != 0 || !S_ISREG(status.st_mode)) return "is not a regular file";
  if (status.st_uid != geteuid()) return "belongs to another user";
  if (status.st_nlink > 1) return "has another hard link";
  if ((status.st_mode & 077) != 0 && fchmod(descriptor, 0600) != 0)
    return "is accessible to other users";
  return nullptr;
}

}  // namespace

AppendFile::AppendFile(std::string path)
    : path_(std::move(path)),
      descriptor_(open(path_.c_str(), kAppendFlags | O_CREAT | O_EXCL, 0600)) {
  if (descriptor_ >= 0) return;
  if (errno == EEXIST) descriptor_ = open(path_.c_str(), kAppendFlags);
  if (descriptor_ < 0) fail(errno);
  const char* const reason = make_private(descriptor_);
  if (reason == nullptr) return;
  close(descriptor_);
  throw InputError(fmt::format("'{}' {}", path_, reason));
}

AppendFile::~AppendFile() { close(descriptor_); }

void AppendFile::fail(int error) const {
  throw InputError(fmt::format("'{}' cannot be written: {}", path_, std::strerror(error)));
}

void AppendFile::append(std::string_view record) {
  const off_t size = lseek(descriptor_, 0, SEEK_END);
  while (!record.empty()) {
    const ssize_t written = write(descriptor_, record.data(), record.size());
    if (written >= 0) {
      record.remove_prefix(static_cast<std::size_t>(written));
    } else if (const int error = errno; error != EINTR) {
      fail(ftruncate(descriptor_, size) == 0 ? error : errno);
    }
  }
}

void AppendFile::sync() {
  if (fsync(descriptor_) != 0) fail(errno);
  if (directory_synced_) return;
  const std::string directory = path_.substr(0, path_.rfind('/') + 1) + ".";
  const int descriptor = open(directory.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) fail(errno);
  const int error = fsync(descriptor) == 0 ? 0 : errno;
  close(descriptor);
  if (error != 0 && error != EINVAL) fail(error);  // some file systems cannot sync a directory
  directory_synced_ = true;
}

std::string format_utc_now() {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  std::tm utc{};
  gmtime_r(&now.tv_sec, &utc);
  return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}.{:03}Z", utc.tm_year + 1900, utc.tm_mon + 1,
                     utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec, now.tv_nsec / 1'000'000);
}

}  // namespace slotlab::os
