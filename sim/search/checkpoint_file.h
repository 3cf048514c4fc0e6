// Checkpoint files. A checkpoint is written to a temporary file and renamed when complete, so a
// crash leaves either the old checkpoint or the new one. The file ends with a digest of its
// contents, which the reader verifies before it returns any data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/input_error.h"
#include "sim/search/options.h"

namespace slotlab::sim {

class CheckpointReader;

class CheckpointWriter {
 public:
  // ERRORS: the constructor and all methods throw InputError if the file cannot be written.
  explicit CheckpointWriter(const std::string& path);
  ~CheckpointWriter();  // removes the temporary file unless commit() was called
  CheckpointWriter(const CheckpointWriter&) = delete;
  CheckpointWriter& operator=(const CheckpointWriter&) = delete;

  void write_bytes(const void* data, std::size_t size);
  void write_number(std::uint64_t n) { write_bytes(&n, sizeof(n)); }
  void write_string(std::string_view s) {
    write_number(s.size());
    write_bytes(s.data(), s.size());
  }
  template <class T>
  void write_vector(const std::vector<T>& values) {
    write_number(values.size());
    write_bytes(values.data(), values.size() * sizeof(T));
  }
  // Copies another checkpoint's data up to file offset `size`, without changing its read position.
  void copy(const CheckpointReader& from, std::uint64_t size);
  // Appends the digest, syncs the file and renames it over the target.
  void commit();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

class CheckpointReader {
 public:
  // ERRORS: throws InputError if the file is unreadable, corrupt or not a checkpoint.
  explicit CheckpointReader(const std::string& path);
  ~CheckpointReader();
  CheckpointReader(const CheckpointReader&) = delete;
  CheckpointReader& operator=(const CheckpointReader&) = delete;

  // The read_*() methods mirror CheckpointWriter's write_*() methods.
  // ERRORS: they throw InputError at an unexpected end of file.
  void read_bytes(void* data, std::size_t size);
  std::uint64_t read_number() {
    std::uint64_t n = 0;
    read_bytes(&n, sizeof(n));
    return n;
  }
  std::string read_string();
  // Reads an element count and checks that the rest of the file can hold that many elements.
  std::uint64_t read_count(std::size_t element_bytes);
  template <class T>
  void read_vector(std::vector<T>& values) {
    values.resize(read_count(sizeof(T)));
    read_bytes(values.data(), values.size() * sizeof(T));
  }
  void skip_to_end();
  std::uint64_t offset() const;     // bytes read so far
  std::uint64_t remaining() const;  // unread bytes
  // Reads a number and rejects the checkpoint unless it is below `limit`.
  std::uint64_t read_number_below(std::uint64_t limit);
  [[noreturn]] void reject(const std::string& reason) const;

 private:
  friend class CheckpointWriter;
  struct State;
  std::unique_ptr<State> state_;
};

// Schedules and writes periodic checkpoints, from the first search to the last verdict. A write
// error, such as a full disk, causes a warning and does not stop the search.
class Checkpointer {
 public:
  explicit Checkpointer(const ExploreOptions& options)
      : options_(options), saved_at_(options.budget.stopwatch.seconds()) {}
  bool is_enabled() const { return !options_.checkpoint.file.empty(); }
  bool is_due() const {
    return is_enabled() &&
           options_.budget.stopwatch.seconds() - saved_at_ >= options_.checkpoint.seconds;
  }
  // Saves a checkpoint whose contents are produced by `write`. Returns false on failure.
  bool save(const std::function<void(CheckpointWriter&)>& write);

 private:
  const ExploreOptions& options_;
  double saved_at_;
  bool warned_ = false;
};

}  // namespace slotlab::sim
