// The buffer into which the JavaScript caller writes its request.
#pragma once

#include <string>

namespace slotlab::cli {

inline std::string request_buffer;

}  // namespace slotlab::cli
