// Extracts CLUSTER NODES dumps from pasted terminal output.
#include <algorithm>

#include "models/scenario/import.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

constexpr std::size_t kColumns = 8;  // fields of a node line before the slots

// Whether a line resembles a dump line rather than a prompt, heading or warning. Malformed node
// lines match too, so that they are reported. A bare id is the reply to another command.
bool is_dump_line(const std::vector<std::string_view>& tokens) {
  if (tokens.front() == "vars") return true;
  const bool is_id = tokens.size() > 1 && tokens.front().size() >= 16 &&
                     tokens.front().find_first_not_of("0123456789abcdef") == std::string_view::npos;
  const auto has_flags = [](std::string_view token) {
    return token.find("master") != token.npos || token.find("slave") != token.npos;
  };
  return is_id || (tokens.size() >= kColumns && has_flags(tokens[2]));
}

// Whether a line continues a node line that was wrapped by a chat or mail client. A continuation
// has no address in its second field. After a complete line, a single number is not treated as a
// slot, because it may be the reply to another command.
bool is_continuation(const std::vector<std::string_view>& tokens, std::size_t columns_before) {
  if (columns_before < kColumns) {
    return tokens.size() == 1 || tokens[1].find(':') == std::string_view::npos;
  }
  const auto is_number = [](std::string_view token) {
    return token.find_first_not_of("0123456789") == token.npos;
  };
  const auto is_slots = [](std::string_view token) {
    return token.front() == '[' || token.find_first_not_of("0123456789-") == token.npos;
  };
  return std::ranges::all_of(tokens, is_slots) && !(tokens.size() == 1 && is_number(tokens[0]));
}

struct PartialDump {
  std::string text;  // padded with empty lines to preserve line numbers
  std::set<std::string_view> ids;
  bool myself = false;
  std::size_t columns = 0;  // fields in the last line; kColumns after a 'vars' line
};

}  // namespace

std::vector<NodesDump> split_dumps(const std::string& file, std::string_view pasted) {
  std::vector<PartialDump> parts;
  std::size_t number = 0;
  bool interrupted = true;
  for (const std::string_view line : split(pasted, '\n')) {
    ++number;
    const auto tokens = split_whitespace(line);
    if (tokens.empty()) continue;
    if (!interrupted && is_continuation(tokens, parts.back().columns)) {
      parts.back().text.back() = ' ';
      parts.back().text.append(line).append("\n");
      parts.back().columns += tokens.size();
      continue;
    }
    if (!is_dump_line(tokens)) {
      interrupted = true;
      continue;
    }
    const bool vars = tokens.front() == "vars";
    const bool myself = !vars && tokens.size() > 2 && tokens[2].find("myself") != line.npos;
    // A repeated id starts a new dump. So does unrelated text once the 'myself' line has been read;
    // before that, it may be just a warning.
    if (parts.empty() || parts.back().ids.contains(tokens.front()) ||
        (interrupted && !vars && parts.back().myself)) {
      parts.emplace_back();
    }
    interrupted = false;
    PartialDump& part = parts.back();
    const auto lines = static_cast<std::size_t>(std::ranges::count(part.text, '\n'));
    part.text.append(number - 1 - lines, '\n');
    part.text.append(line).append("\n");
    if (!vars) part.ids.insert(tokens.front());
    part.myself = part.myself || myself;
    part.columns = vars ? kColumns : tokens.size();
  }
  std::vector<NodesDump> dumps;
  for (PartialDump& part : parts) dumps.push_back({file, std::move(part.text)});
  if (dumps.empty()) dumps.push_back({file, ""});
  return dumps;
}

}  // namespace slotlab::scenario
