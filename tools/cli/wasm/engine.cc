// Exports of the WebAssembly engine. The caller writes a JSON request into linear memory and reads
// the response from it. See tools/cli/web/page_api.h.
#include <cstddef>

#include "tools/cli/wasm/request.h"
#include "tools/cli/web/page_api.h"

static std::string response_buffer;

extern "C" {

// Resizes the request buffer to `bytes` and returns its address.
[[clang::export_name("request")]] char* slotlab_request(std::size_t bytes) {
  slotlab::cli::request_buffer.assign(bytes, '\0');
  return slotlab::cli::request_buffer.data();
}

// Handles the request and returns the size of the response in bytes.
[[clang::export_name("handle")]] std::size_t slotlab_handle() {
  static slotlab::cli::PageApi api;
  response_buffer = api.handle(slotlab::cli::request_buffer);
  return response_buffer.size();
}
[[clang::export_name("response")]] const char* slotlab_response() { return response_buffer.data(); }
}
