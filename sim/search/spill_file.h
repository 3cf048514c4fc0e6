// An append-only temporary file for data that does not fit in memory. It is unlinked on creation,
// so it disappears however the process exits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace slotlab::sim {

class SpillFile {
 public:
  // Creates the file in `directory`.
  // ERRORS: the constructor, append() and read() throw an InputError that names the directory.
  explicit SpillFile(std::string directory);
  ~SpillFile();
  SpillFile(const SpillFile&) = delete;
  SpillFile& operator=(const SpillFile&) = delete;

  std::uint64_t append(const void* data, std::size_t size);  // returns the data's offset
  // Thread-safe.
  void read(std::uint64_t from, void* data, std::size_t size) const;
  std::uint64_t bytes() const { return end_; }

 private:
  [[noreturn]] void fail(const char* operation) const;

  std::string directory_;
  int fd_ = -1;
  std::uint64_t end_ = 0;
};

}  // namespace slotlab::sim
