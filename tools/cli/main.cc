// Entry point of the `slotlab` executable.
#include "tools/cli/program.h"

// The options of jemalloc, if that is linked. Huge pages save page faults and misses of the TLB.
const char* malloc_conf = "thp:always";

int main(int argc, char** argv) {
  const std::vector<std::string> args(argv + (argc > 0 ? 1 : 0), argv + argc);
  return static_cast<int>(slotlab::cli::run_program(args));
}
