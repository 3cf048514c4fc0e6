// Text from a terminal, a log or an issue tracker, and the parsers for the node tables in it. Each
// parser marks the lines that it recognizes.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/input_error.h"
#include "tools/analysis/repair/evidence/evidence.h"

namespace slotlab::repair {

struct PastedLine {
  std::size_t number = 0;  // 1-based; the lines embedded in one log record have the same number
  std::string text = {};
  bool recognized = false;
  std::optional<std::size_t> starts_view = {};  // index into PastedText::views
};

struct PastedView : View {
  // Milliseconds since 1970, from the ping-sent and pong-recv columns.
  std::uint64_t latest_time = 0;
  std::map<std::string, std::uint64_t> failing_since = {};  // by the id of a flagged node
};

struct PastedText {
  std::string file;
  Evidence& evidence;  // receives everything except views
  std::vector<PastedLine> lines;
  std::vector<PastedView> views = {};
  std::vector<InputError> errors = {};  // lines or fields that were skipped
  bool has_invalid_id = false;          // the first one was reported

  PastedView& start_view(View::Format format, PastedLine& line);
  void add_error(const PastedLine& line, const std::string& message);
  // Returns `text` if it is a node id. Otherwise derives an id from it and sets Evidence::redacted.
  std::string read_id(std::string_view text);
  // Sets the address of `out` from HOST:PORT, or calls reject_address().
  void read_address(std::string_view text, const PastedLine& line, protocol::NodeLine& out);
  // Records an error, and sets Evidence::redacted.
  void reject_address(std::string_view text, const PastedLine& line);
};

// Splits text into lines, including those that a log record embeds with \n. Removes colours, HTML
// entities, and Markdown quotation and emphasis.
std::vector<PastedLine> split_pasted_lines(std::string_view text);

void parse_node_lines(PastedText& text);     // CLUSTER NODES and nodes.conf
void parse_check_output(PastedText& text);   // redis-cli --cluster check, and redis-trib.rb
void parse_array_replies(PastedText& text);  // CLUSTER SHARDS and CLUSTER SLOTS
void find_known_messages(PastedText& text);  // errors of servers and tools

inline constexpr std::string_view kDigits = "0123456789";
inline constexpr std::string_view kHexDigits = "0123456789abcdef";

inline bool consists_of(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == text.npos;
}
inline bool is_full_id(std::string_view text) {
  return text.size() == 40 && consists_of(text, kHexDigits);
}
inline bool has_substring(std::string_view text, std::string_view part) {
  return text.find(part) != text.npos;
}
// Returns the start of `text` in quotes, with \xNN for each byte that a shell or a terminal could
// interpret. Text that may contain a password is omitted.
std::string quote_pasted(std::string_view text);
// Whether the line is "...", "[...]" or the like.
bool is_ellipsis(std::string_view line);
// Splits at each of the `separators` and drops empty parts.
std::vector<std::string_view> split_at_any(std::string_view text, std::string_view separators);

}  // namespace slotlab::repair
