#include "cli/report/wrap.h"

#include <algorithm>
#include <utility>

namespace slotlab::cli {

namespace {

// Fills lines with unbreakable pieces. Trailing spaces do not count towards the width.
class Lines {
 public:
  Lines(const std::string& head, std::size_t columns)
      : indent_(head.size(), ' '), line_(head), columns_(columns) {}

  void add(const std::string& piece) {
    const std::size_t size = piece.find_last_not_of(' ') + 1;
    if (line_.size() > indent_.size() && line_.size() + size > columns_) end_line();
    line_ += piece;
  }
  void end_line() {
    done_ += line_.substr(0, line_.find_last_not_of(' ') + 1) + "\n";
    line_ = indent_;
  }
  std::string finish() {
    end_line();
    return std::move(done_);
  }

 private:
  std::string indent_, done_, line_;
  std::size_t columns_;
};

}  // namespace

std::string wrapped(const std::string& head, const std::string& text, std::size_t columns) {
  Lines lines(head, columns);
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find_first_of(" \n", begin), text.size());
    lines.add(text.substr(begin, end - begin) + " ");
    if (end < text.size() && text[end] == '\n') lines.end_line();
    begin = end + 1;
  }
  return lines.finish();
}

std::string wrapped_list(const std::string& head, const std::vector<std::string>& parts,
                         std::size_t columns) {
  Lines lines(head, columns);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    lines.add(parts[i] + (i + 1 < parts.size() ? ", " : ""));
  }
  return lines.finish();
}

}  // namespace slotlab::cli
