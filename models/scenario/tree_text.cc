#include "models/scenario/tree_text.h"

#include <fmt/format.h>
#include <yaml-cpp/emitter.h>

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

// The emitter would replace a noncharacter, such as U+FFFE in a key, with U+FFFD. It gets an escape
// sequence instead, with this for the backslash. It quotes this control character, and keeps it.
constexpr char kEscapeMark = '\x7f';

std::string mark_noncharacters(std::string_view text) {
  std::string marked;
  for (std::string_view rest = text; const auto code = take_character(rest); text = rest) {
    const bool is_noncharacter = (*code & 0xfffe) == 0xfffe || (*code >= 0xfdd0 && *code <= 0xfdef);
    if (is_noncharacter) {
      marked += fmt::format("{}U{:08x}", kEscapeMark, unsigned{*code});
    } else {
      marked += text.substr(0, text.size() - rest.size());
    }
  }
  return marked.append(text);
}

void emit_tree(const Tree& tree, YAML::Emitter& out) {
  const bool is_map = tree.kind == Tree::Kind::map;
  if (tree.kind == Tree::Kind::null) {
    out << YAML::Null;
  } else if (tree.kind == Tree::Kind::scalar) {
    out << (tree.is_quoted ? YAML::DoubleQuoted : YAML::Auto) << mark_noncharacters(tree.text);
  } else {
    out << (tree.is_block && !tree.items.empty() ? YAML::Block : YAML::Flow)
        << (is_map ? YAML::BeginMap : YAML::BeginSeq);
    for (std::size_t i = 0; i < tree.items.size(); ++i) {
      if (is_map) out << mark_noncharacters(tree.keys[i].text);
      emit_tree(tree.items[i], out);
    }
    out << (is_map ? YAML::EndMap : YAML::EndSeq);
  }
  if (!tree.comment.empty()) out << YAML::Comment(tree.comment);
}

}  // namespace

std::string format_yaml(const Tree& tree) {
  YAML::Emitter out;
  emit_tree(tree, out);
  SIM_ASSERT(out.good(), out.GetLastError());
  std::string text(out.c_str(), out.size());
  std::ranges::replace(text, kEscapeMark, '\\');
  return text;
}

std::string format_scalar(const std::string& text) {
  return format_yaml({.kind = Tree::Kind::scalar, .at = {}, .text = text, .is_quoted = true});
}

}  // namespace slotlab::scenario
