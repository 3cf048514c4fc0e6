// The HTML template, which embed_page.cmake generates from cli/web/assets/ at build time.
#pragma once

#include <string_view>

namespace slotlab::cli {

// Returns HTML with inlined CSS and JavaScript and the placeholders SLOTLAB_DATA and
// SLOTLAB_ENGINE.
std::string_view page_template();

}  // namespace slotlab::cli
