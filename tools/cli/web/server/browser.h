// Opens pages in the user's browser.
#pragma once

#include <string>

namespace slotlab::cli {

// Starts the desktop's opener for a URL or an absolute path, and does not wait for it. Returns
// false if there is no such program.
bool open_in_browser(const std::string& location);

// Returns the path of a page in a new private directory, which outlives the program.
// ERRORS: throws InputError if the directory cannot be created.
std::string choose_page_path();

}  // namespace slotlab::cli
