// What the caller of the module has written.
#pragma once

#include <string>

namespace slotlab::cli {

std::string& request();

}  // namespace slotlab::cli
