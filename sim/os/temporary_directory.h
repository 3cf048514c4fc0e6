// A folder of its own under the system's temporary ones, removed with all that is in it.
#pragma once

#include <filesystem>

namespace slotlab::live {

class TemporaryFolder {
 public:
  // ERRORS: throws InputError.
  TemporaryFolder();
  ~TemporaryFolder();
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  const std::filesystem::path& path() const { return path_; }
  void clear() const;

 private:
  std::filesystem::path path_;
};

}  // namespace slotlab::live
