// Extracts CLUSTER NODES dumps from pasted terminal output.
#include <algorithm>

#include "models/scenario/import.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

constexpr std::size_t kColumns = 8;  // fields of a node line before the slots

// Whether a line resembles a dump line rather than a prompt, heading or warning. Malformed node
// lines match too, so that they are reported. A bare id is the reply to another command.
bool is_of_text(const std::vector<std::string_view>& words) {
  if (words.front() == "vars") return true;
  const bool is_id = words.size() > 1 && words.front().size() >= 16 &&
                     words.front().find_first_not_of("0123456789abcdef") == std::string_view::npos;
  const auto has_flags = [](std::string_view word) {
    return word.find("master") != word.npos || word.find("slave") != word.npos;
  };
  return is_id || (words.size() >= kColumns && has_flags(words[2]));
}

// Whether a line continues a node line that was wrapped by a chat or mail client. A continuation
// has no address in its second field. After a complete line, a single number is not treated as a
// slot, because it may be the reply to another command.
bool continues(const std::vector<std::string_view>& words, std::size_t columns_before) {
  if (columns_before < kColumns) {
    return words.size() == 1 || words[1].find(':') == std::string_view::npos;
  }
  const auto is_number = [](std::string_view word) {
    return word.find_first_not_of("0123456789") == word.npos;
  };
  const auto is_slots = [](std::string_view word) {
    return word.front() == '[' || word.find_first_not_of("0123456789-") == word.npos;
  };
  return std::ranges::all_of(words, is_slots) && !(words.size() == 1 && is_number(words[0]));
}

struct Part {
  std::string text;  // padded with empty lines to preserve line numbers
  std::set<std::string_view> ids;
  bool myself = false;
  std::size_t columns = 0;  // fields in the last line; kColumns after a 'vars' line
};

}  // namespace

std::vector<NodesDump> dumps_in(const std::string& file, std::string_view pasted) {
  std::vector<Part> parts;
  std::size_t number = 0;
  bool interrupted = true;
  for (const std::string_view line : split(pasted, '\n')) {
    ++number;
    const auto words = split_words(line);
    if (words.empty()) continue;
    if (!interrupted && continues(words, parts.back().columns)) {
      parts.back().text.back() = ' ';
      parts.back().text.append(line).append("\n");
      parts.back().columns += words.size();
      continue;
    }
    if (!is_of_text(words)) {
      interrupted = true;
      continue;
    }
    const bool vars = words.front() == "vars";
    const bool myself = !vars && words.size() > 2 && words[2].find("myself") != line.npos;
    // A repeated id starts a new dump. So does unrelated text once the 'myself' line has been read;
    // before that, it may be just a warning.
    if (parts.empty() || parts.back().ids.contains(words.front()) ||
        (interrupted && !vars && parts.back().myself)) {
      parts.emplace_back();
    }
    interrupted = false;
    Part& part = parts.back();
    const auto lines = static_cast<std::size_t>(std::ranges::count(part.text, '\n'));
    part.text.append(number - 1 - lines, '\n');
    part.text.append(line).append("\n");
    if (!vars) part.ids.insert(words.front());
    part.myself = part.myself || myself;
    part.columns = vars ? kColumns : words.size();
  }
  std::vector<NodesDump> dumps;
  for (Part& part : parts) dumps.push_back({file, std::move(part.text)});
  if (dumps.empty()) dumps.push_back({file, ""});
  return dumps;
}

}  // namespace slotlab::scenario
