// A uniquely named temporary directory. The destructor removes it with its contents. If the
// process is killed first, the next TemporaryDirectory of the same user removes it.
#pragma once

#include <filesystem>

namespace slotlab::os {

class TemporaryDirectory {
 public:
  // ERRORS: throws InputError if the directory cannot be created.
  TemporaryDirectory();
  ~TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  const std::filesystem::path& path() const { return path_; }
  void clear() const;

 private:
  std::filesystem::path path_;
  int lock_ = -1;  // a descriptor whose lock shows that the directory is in use
};

}  // namespace slotlab::os
