// The parts of the page that are embedded in the program at build time.
#pragma once

#include <span>
#include <string_view>

namespace slotlab::cli {

// Returns HTML with inlined CSS and JavaScript and the placeholders SLOTLAB_DATA and
// SLOTLAB_ENGINE.
std::string_view page_template();

// Returns the gzip-compressed WebAssembly engine in base64, or an empty string if the CMake
// variable SLOTLAB_ENGINE was not set.
std::string_view page_engine();

// Returns the text of the files in levels/, in order. The first is the sandbox.
std::span<const std::string_view> level_files();

}  // namespace slotlab::cli
