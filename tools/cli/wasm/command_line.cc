// Exports the command line from a separate module, so that tests can compare WebAssembly and native
// output. The engine omits it because it accounts for a quarter of the size.
#include <vector>

#include "tools/cli/program.h"
#include "tools/cli/wasm/request.h"

extern "C" {

// Runs the command in the request buffer, one argument per line. Returns the exit status.
[[clang::export_name("program")]] int slotlab_program() {
  std::vector<std::string> args(1);
  for (const char c : slotlab::cli::request_buffer()) {
    if (c == '\n') {
      args.emplace_back();
    } else {
      args.back() += c;
    }
  }
  return static_cast<int>(slotlab::cli::run_program(args));
}
}
