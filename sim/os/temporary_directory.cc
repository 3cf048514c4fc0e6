#include "sim/os/temporary_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <system_error>

#include "sim/base/input_error.h"

namespace slotlab::os {
namespace {

// A directory gets this extension once it is locked.
constexpr const char* kLockedExtension = ".slotlab-scratch";

// Returns -1 if the directory is in use or belongs to another user.
int lock_directory(const std::filesystem::path& path) {
  const int descriptor = open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (descriptor < 0) return -1;
  struct stat status = {};
  const bool is_own = fstat(descriptor, &status) == 0 && status.st_uid == geteuid();
  if (is_own && flock(descriptor, LOCK_EX | LOCK_NB) == 0) return descriptor;
  close(descriptor);
  return -1;
}

void remove_stale_directories(const std::filesystem::path& parent) {
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(parent, ignored)) {
    if (entry.path().extension() != kLockedExtension) continue;
    const int lock = lock_directory(entry.path());
    if (lock < 0) continue;
    std::filesystem::remove_all(entry.path(), ignored);
    close(lock);
  }
}

}  // namespace

TemporaryDirectory::TemporaryDirectory() {
  std::error_code error;
  const std::filesystem::path parent = std::filesystem::temp_directory_path(error);
  if (error) throw InputError("cannot use the directory that TMPDIR names: " + error.message());
  std::string pattern = (parent / "slotlab-XXXXXX").string();
  if (mkdtemp(pattern.data()) == nullptr)
    throw InputError("cannot create temporary directory " + pattern);
  lock_ = lock_directory(pattern);
  path_ = pattern + kLockedExtension;
  if (lock_ < 0 || std::rename(pattern.c_str(), path_.c_str()) != 0) path_ = pattern;
  remove_stale_directories(path_.parent_path());
}

TemporaryDirectory::~TemporaryDirectory() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
  if (lock_ >= 0) close(lock_);
}

void TemporaryDirectory::clear() const {
  for (const auto& entry : std::filesystem::directory_iterator(path_)) {
    std::filesystem::remove_all(entry.path());
  }
}

}  // namespace slotlab::os
