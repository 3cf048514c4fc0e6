// Exports of the WebAssembly engine. The caller writes a JSON request into linear memory and reads
// the response from it. See tools/cli/web/page_api.h.
#include <cstddef>

#include "tools/cli/wasm/request.h"
#include "tools/cli/web/page_api.h"

// Implemented by the host. Receives the number of states that a running search has found.
extern "C" [[clang::import_module("slotlab"), clang::import_name("progress")]] void
slotlab_progress(double states);

namespace slotlab::cli {

std::string& request_buffer() {
  static std::string text;
  return text;
}

namespace {

std::string& response_buffer() {
  static std::string text;
  return text;
}
PageApi& page_api() {
  static PageApi api(AnalysisContext{.on_search_progress = [](const sim::Progress& progress) {
    slotlab_progress(static_cast<double>(progress.states));
  }});
  return api;
}

}  // namespace
}  // namespace slotlab::cli

extern "C" {

// Resizes the request buffer to `bytes` and returns its address.
[[clang::export_name("request")]] char* slotlab_request(std::size_t bytes) {
  slotlab::cli::request_buffer().assign(bytes, '\0');
  return slotlab::cli::request_buffer().data();
}

// Handles the request and returns the size of the response in bytes.
[[clang::export_name("handle")]] std::size_t slotlab_handle() {
  slotlab::cli::response_buffer() = slotlab::cli::page_api().handle(slotlab::cli::request_buffer());
  return slotlab::cli::response_buffer().size();
}
[[clang::export_name("response")]] const char* slotlab_response() {
  return slotlab::cli::response_buffer().data();
}
}
