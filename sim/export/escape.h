// String escaping for the export formats.
#pragma once

#include <string>
#include <string_view>

namespace slotlab::sim {

std::string xml_escaped(std::string_view text);  // For element text and attribute values.
std::string dot_quoted(std::string_view text);  // Adds quotes; line feeds become \l.
std::string mermaid_escaped(std::string_view text);  // For the text of messages and notes.
std::string json_quoted(std::string_view text);  // Adds quotes.

}  // namespace slotlab::sim
