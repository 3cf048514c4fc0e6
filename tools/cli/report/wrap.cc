#include "tools/cli/report/wrap.h"

#include <fmt/format.h>

#include "sim/base/text.h"

namespace slotlab::cli {

namespace {

std::string finish_line(const std::string& line) {
  return line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
}

// Fills lines with unbreakable parts. Trailing spaces do not count towards the width.
std::string fill_lines(const std::string& prefix, const auto& parts, const char* separator,
                       std::size_t columns) {
  std::string text, line = prefix;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const std::string piece = std::string(parts[i]) + (i + 1 < parts.size() ? separator : "");
    const std::size_t size = piece.find_last_not_of(' ') + 1;  // 0 if it has only spaces
    const bool has_text = line.size() > prefix.size();
    if (has_text && line.size() + size > columns) {
      text += finish_line(line);
      line.assign(prefix.size(), ' ');
    }
    line += piece;
  }
  return text + finish_line(line);
}

}  // namespace

std::string wrap_text(const std::string& prefix, const std::string& text, std::size_t columns) {
  const std::string indent(prefix.size(), ' ');
  std::string_view words = text;
  if (words.ends_with(' ')) words.remove_suffix(1);  // No empty word follows it.
  std::string wrapped;
  for (const std::string_view paragraph : split(words, '\n')) {
    wrapped += fill_lines(wrapped.empty() ? prefix : indent, split(paragraph, ' '), " ", columns);
  }
  return wrapped;
}

std::string format_labelled_paragraph(const std::string& label, const std::string& text) {
  return text.empty() ? text : wrap_text(fmt::format("{:<12}", label), text);
}

std::string wrap_list(const std::string& prefix, std::vector<std::string> parts,
                      std::size_t limit) {
  if (const std::size_t count = parts.size(); count > limit) {
    parts.resize(limit);
    parts.push_back(fmt::format("and {} more", count - limit));
  }
  return fill_lines(prefix, parts, ", ", /*columns=*/100);
}

}  // namespace slotlab::cli
