#include "tools/analysis/cause/mention.h"

#include <set>

namespace slotlab {
namespace {

// No name contains these characters. A bare mention is one that never gets a role.
constexpr char kMentionStart = '\1', kBareMentionStart = '\2', kMentionEnd = '\3';

}  // namespace

std::string mention(const std::string& node) { return kMentionStart + node + kMentionEnd; }

std::string mention_without_role(const std::string& node) {
  return kBareMentionStart + node + kMentionEnd;
}

std::string resolve_mentions(std::string_view text, const Introducer& introduce) {
  std::string out;
  std::set<std::string> known;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool is_mark = text[i] == kMentionStart || text[i] == kBareMentionStart;
    const std::size_t end = is_mark ? text.find(kMentionEnd, i) : text.npos;
    if (end == text.npos) {  // ordinary text
      out += text[i];
      continue;
    }
    const std::string node(text.substr(i + 1, end - i - 1));
    const bool is_first = known.insert(node).second;
    if (is_first && text[i] == kMentionStart && introduce) {
      const std::string role = introduce(node, out.empty() || out.ends_with(". "));
      if (!role.empty()) out += role + " ";
    }
    out += node;
    i = end;
  }
  return out;
}

}  // namespace slotlab
