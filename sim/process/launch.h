// Starts a real process with the preload library.
#pragma once

#include <string>
#include <string_view>

#include "sim/process/types.h"

namespace slotlab::sim::process {

// A file in memory. It has no name, so nothing is left behind if slotlab is killed.
class MemoryFile {
 public:
  explicit MemoryFile(const char* label);  // ERRORS: throws SimulationError
  ~MemoryFile();
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  int descriptor() const { return descriptor_; }
  std::string read() const;
  void append(std::string_view bytes);  // ERRORS: throws SimulationError

 private:
  int descriptor_ = -1;
};

struct Coverage {
  MemoryFile counters{"slotlab-coverage"};  // an array of Counter, which the guests update
  std::size_t counter_count = 0;
};

// Throws a SimulationError that ends with the text of errno.
[[noreturn]] void throw_system_error(const std::string& action);

// Returns the process ID. Anything printed before the library takes over goes to `loader_output`.
// ERRORS: throws SimulationError if the file cannot be executed or would not load the library.
int launch(const Program& program, const MemoryFile& shared_memory,
           const MemoryFile& loader_output);

}  // namespace slotlab::sim::process
