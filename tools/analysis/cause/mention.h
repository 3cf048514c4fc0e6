// Marks the names in the sentences of a cause. The first mention of a node then gets its role, as
// in "B's replica B1", and no name can be mistaken for a word.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace slotlab {

std::string mention(const std::string& node);
// For a node whose role the sentence states itself.
std::string mention_without_role(const std::string& node);

// Returns "" or the role of a node that is mentioned for the first time, such as "B's replica".
using Introducer = std::function<std::string(const std::string& node, bool starts_sentence)>;

// Replaces the marks with the names. `introduce` may be null.
std::string resolve_mentions(std::string_view text, const Introducer& introduce = {});

}  // namespace slotlab
