// Exports the command line from a separate module, so that tests can compare WebAssembly and native
// output. The engine omits it because it accounts for a quarter of the size.
#include <vector>

#include "sim/base/text.h"
#include "tools/cli/program.h"
#include "tools/cli/wasm/request.h"

extern "C" {

// Runs the command in the request buffer, one argument per line. Returns the exit status.
[[clang::export_name("program")]] int slotlab_program() {
  const auto lines = slotlab::split(slotlab::cli::request_buffer, '\n');
  const std::vector<std::string> args(lines.begin(), lines.end());
  return static_cast<int>(slotlab::cli::run_program(args));
}
}
