// A uniquely named temporary directory. The destructor removes it with its contents.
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
};

}  // namespace slotlab::os
