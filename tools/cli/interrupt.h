// Ctrl-C handling. The first one stops a search gracefully with partial results; the second
// terminates the process.
#pragma once

#include <atomic>
#include <string>

namespace slotlab::cli {

// Scoped handler that sets flag() on the first SIGINT or SIGTERM. A later SIGINT has its default
// effect. SIGTERM never has, since `timeout` sends it twice.
// REQUIRES: at most one instance exists at a time.
class Interrupt {
 public:
  Interrupt();
  ~Interrupt();
  Interrupt(const Interrupt&) = delete;
  Interrupt& operator=(const Interrupt&) = delete;

  static const std::atomic<bool>& flag();
  // Clears the flag after SIGINT, so that a prompt can continue. Returns false after SIGTERM.
  static bool resume();
};

// Returns the next byte of standard input, or EOF at its end and once the flag is set.
int read_byte_unless_interrupted();

// Reads standard input up to a newline or its end. Returns "" after Ctrl-C or for a long line.
std::string read_line_unless_interrupted();

}  // namespace slotlab::cli
