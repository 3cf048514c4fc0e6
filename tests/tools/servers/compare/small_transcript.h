// A two-node transcript, tests/data/conform/small.json, that tests use unchanged or with one
// substitution. Tests depend on its line numbers: the nodes are on lines 8 and 9, and the first
// step is on line 12.
#pragma once

#include <fstream>
#include <sstream>
#include <string>
#include <string_view>

namespace slotlab::compare {

inline std::string small_transcript() {
  std::ostringstream text;
  text << std::ifstream("tests/data/conform/small.json").rdbuf();
  return text.str();
}

// Returns the small transcript with the first occurrence of `from` replaced by `to`.
inline std::string edit_small_transcript(std::string_view from, std::string_view to) {
  std::string text = small_transcript();
  const std::size_t pos = text.find(from);
  if (pos == std::string::npos) return "substring not found in the small transcript";
  return text.replace(pos, from.size(), to);
}

}  // namespace slotlab::compare
