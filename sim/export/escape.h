// String escaping for the export formats.
#pragma once

#include <string>
#include <string_view>

namespace slotlab::sim {

std::string escape_xml(std::string_view text);      // For element text and attribute values.
std::string escape_mermaid(std::string_view text);  // For the text of messages and notes.
std::string quote_json(std::string_view text);      // Adds quotes.

}  // namespace slotlab::sim
