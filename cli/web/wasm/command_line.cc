// The program itself, in a second module: it shows that what is compiled for pages says what the
// program says. Pages do without it, as it is a quarter of the whole.
#include <vector>

#include "cli/program.h"
#include "cli/web/wasm/request.h"

extern "C" {

// The request has the words of the command line, a line for each. Returns the exit status.
[[clang::export_name("program")]] int slotlab_program() {
  std::vector<std::string> words(1);
  for (const char c : slotlab::cli::request()) {
    if (c == '\n') {
      words.emplace_back();
    } else {
      words.back() += c;
    }
  }
  return static_cast<int>(slotlab::cli::program(words));
}
}
