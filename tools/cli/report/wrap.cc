#include "tools/cli/report/wrap.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace slotlab::cli {

namespace {

// Fills lines with unbreakable pieces. Trailing spaces do not count towards the width.
class LineWrapper {
 public:
  LineWrapper(const std::string& prefix, std::size_t columns)
      : indent_(prefix.size(), ' '), line_(prefix), columns_(columns) {}

  void add(const std::string& piece) {
    const std::size_t size = piece.find_last_not_of(' ') + 1;  // 0 if it has only spaces
    const bool has_text = line_.size() > indent_.size();
    if (has_text && line_.size() + size > columns_) end_line();
    line_ += piece;
  }
  void end_line() {
    output_ += line_.substr(0, line_.find_last_not_of(' ') + 1) + "\n";
    line_ = indent_;
  }
  std::string finish() {
    end_line();
    return std::move(output_);
  }

 private:
  std::string indent_, output_, line_;
  std::size_t columns_;
};

}  // namespace

std::string wrap_text(const std::string& prefix, const std::string& text, std::size_t columns) {
  LineWrapper lines(prefix, columns);
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find_first_of(" \n", begin), text.size());
    lines.add(text.substr(begin, end - begin) + " ");
    if (end < text.size() && text[end] == '\n') lines.end_line();
    begin = end + 1;
  }
  return lines.finish();
}

std::string format_labelled_paragraph(const std::string& label, const std::string& text) {
  return text.empty() ? text : wrap_text(fmt::format("{:<12}", label), text);
}

std::string wrap_list(const std::string& prefix, const std::vector<std::string>& parts) {
  LineWrapper lines(prefix, /*columns=*/100);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    lines.add(parts[i] + (i + 1 < parts.size() ? ", " : ""));
  }
  return lines.finish();
}

}  // namespace slotlab::cli
