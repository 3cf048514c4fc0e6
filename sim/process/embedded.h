// Data that embed.cmake generates at build time.
#pragma once

#include <span>

namespace slotlab::sim::process {

std::span<const unsigned char> guest_library();  // the ELF image of the preload library
const char* system_call_name(int number);

}  // namespace slotlab::sim::process
