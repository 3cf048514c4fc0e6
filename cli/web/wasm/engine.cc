// Exports of the WebAssembly engine. The caller writes a JSON request into linear memory and reads
// the response from it. Each instance holds one playground.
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

// Resizes the request buffer to `bytes` and returns its address.
[[clang::export_name("request")]] char* slotlab_request(std::size_t bytes) {
  slotlab::cli::request().assign(bytes, '\0');
  return slotlab::cli::request().data();
}

// Handles the request and returns the size of the response in bytes.
[[clang::export_name("handle")]] std::size_t slotlab_answer() {
  slotlab::cli::told() = slotlab::cli::table().answer(slotlab::cli::request());
  return slotlab::cli::told().size();
}
[[clang::export_name("response")]] const char* slotlab_answered() {
  return slotlab::cli::told().data();
}
}
