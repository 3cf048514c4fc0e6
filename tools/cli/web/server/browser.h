// Opens pages in the user's browser.
#pragma once

#include <string>

#include "tools/check/question/check.h"

namespace slotlab::cli {

// Starts the desktop's opener for a URL or an absolute path, and does not wait for it. Returns
// false if there is no such program.
bool open_in_browser(const std::string& location);

// Returns the path of a page in a new private directory, which outlives the program.
// ERRORS: throws InputError if the directory cannot be created.
std::string choose_page_path();

// Writes a page to such a path, opens it, and names it on standard error.
// ERRORS: throws InputError if it cannot be written.
void open_page(const std::string& page);
// Does that for the page of `check --open`. REQUIRES: the question is about a scenario.
void open_answer_page(const CheckResult& check);

}  // namespace slotlab::cli
