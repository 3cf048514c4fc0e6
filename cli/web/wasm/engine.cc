// The engine as a WebAssembly module: pages write a question into its memory, and read the answer
// from there. One game at a time.
#include <cstddef>

#include "cli/web/playground.h"
#include "cli/web/wasm/request.h"

namespace slotlab::cli {

std::string& request() {
  static std::string text;
  return text;
}

namespace {

std::string& told() {
  static std::string text;
  return text;
}
GameTable& table() {
  static GameTable table;
  return table;
}

}  // namespace
}  // namespace slotlab::cli

extern "C" {

// Where the request goes.
[[clang::export_name("request")]] char* slotlab_request(std::size_t bytes) {
  slotlab::cli::request().assign(bytes, '\0');
  return slotlab::cli::request().data();
}

// Answers the request; returns how long the answer is.
[[clang::export_name("answer")]] std::size_t slotlab_answer() {
  slotlab::cli::told() = slotlab::cli::table().answer(slotlab::cli::request());
  return slotlab::cli::told().size();
}
[[clang::export_name("answered")]] const char* slotlab_answered() {
  return slotlab::cli::told().data();
}
}
