#include "models/scenario/pasted_dump.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <span>

#include "sim/base/input_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using Words = std::span<const std::string>;

// The columns of a node, which its slots follow.
constexpr std::size_t kMasterColumn = 3, kLinkColumn = 7, kNodeColumns = 8, kIdLength = 40;

[[noreturn]] void reject_line(const std::string& file, std::size_t line, const std::string& text) {
  throw InputError(file, {.line = static_cast<std::uint32_t>(line), .column = 1}, text);
}

bool is_hex_word(std::string_view word) {
  return word.find_first_not_of("0123456789abcdef") == word.npos;
}
bool is_whole_id(std::string_view word) { return word.size() == kIdLength && is_hex_word(word); }
bool is_number_word(const std::string& word) {
  return read_number<std::uint64_t>(word).has_value();
}
bool is_link_state(const std::string& word) {
  return word == "connected" || word == "disconnected";
}
bool is_slot_word(const std::string& word) { return protocol::parse_slot_column(word).has_value(); }

bool has_role_flag(const std::string& word) {
  protocol::NodeColumns columns;
  columns.flags = word;
  return columns.has_flag("master") || columns.has_flag("slave") || columns.has_flag("myself");
}

// "10.0.0.1:6379@16379", but not the prompt "root@redis-0:/data#".
bool has_bus_port(const std::string& word) {
  const std::string_view address = split(word, ',').front();
  const std::size_t colon = address.rfind(':'), at = address.rfind('@');
  return at != address.npos && colon < at && read_number<std::uint32_t>(address.substr(at + 1));
}

// A prompt or a comment can have any one column of a node, but seldom two.
bool resembles_node(Words words) {
  if (words.empty()) return false;
  bool has_times = false;  // of the last ping and pong, and the epoch
  for (std::size_t i = 0; i + 3 <= words.size(); ++i)
    has_times |= std::ranges::all_of(words.subspan(i, 3), is_number_word);
  const auto has = [&](const auto& matches) { return int{std::ranges::any_of(words, matches)}; };
  const bool starts_with_id = is_hex_word(words[0]) && !is_number_word(words[0]) &&
                              words[0].size() >= (words.size() <= 2 ? 8 : 32);
  const int score = 2 * (has(is_whole_id) + has(has_bus_port) + int{has_times}) +
                    has(has_role_flag) + has(is_link_state);
  const auto is_id_like = [](const std::string& word) {
    return word.size() >= 4 && word.find_first_not_of("0123456789abcdef.") == word.npos;
  };
  for (std::size_t i = 0; i + 3 <= words.size(); ++i) {  // the first three columns
    if (is_id_like(words[i]) && contains(words[i + 1], ':') && has_role_flag(words[i + 2]))
      return true;
  }
  return starts_with_id || score >= 3;
}

// Quotes are dropped, and a prefix such as "redis-0:" is split from the ID that it touches. An
// address in nodes.conf ends with the ID of a shard.
std::vector<std::string> split_pasted_words(std::string_view line) {
  std::vector<std::string> words;
  for (std::string_view word : split_whitespace(line)) {
    word.remove_prefix(std::min(word.find_first_not_of("\"'`"), word.size()));
    word = word.substr(0, word.find_last_not_of("\"'`") + 1);
    if (word.size() > kIdLength) {
      const std::string_view prefix = word.substr(0, word.size() - kIdLength);
      if (is_whole_id(word.substr(prefix.size())) && !prefix.ends_with(",shard-id=") &&
          std::isalnum(static_cast<unsigned char>(prefix.back())) == 0) {
        words.emplace_back(prefix);
        word.remove_prefix(prefix.size());
      }
    }
    if (!word.empty()) words.emplace_back(word);
  }
  return words;
}

bool starts_remark(const std::string& word) {
  return std::ranges::any_of(std::array{"#", "//", "<-", "←"},
                             [&](const char* mark) { return word.starts_with(mark); });
}

// Returns the words that are the columns and slots of a node, or none.
Words find_node_words(Words words) {
  for (std::size_t i = kLinkColumn; i < words.size(); ++i) {
    const Words rest = words.subspan(i - kLinkColumn);
    if (!is_link_state(words[i]) || !resembles_node(rest.first(kNodeColumns))) continue;
    return {rest.begin(), std::find_if(rest.begin() + kNodeColumns, rest.end(), starts_remark)};
  }
  return {};
}

struct PastedLine {
  std::uint32_t number = 0;
  std::vector<std::string> words;  // of a node, or of the last line of nodes.conf
  bool is_commented = false;
  bool is_node() const { return words.front() != "vars"; }
};

// Returns the nodes of one line of the file. In quoted output, that has all of them.
std::vector<PastedLine> read_pasted_line(std::string_view line, std::uint32_t number,
                                         bool follows_node, NodesTable& table) {
  std::vector<PastedLine> found;
  bool has_other_text = false;
  std::string parts(line);
  replace_all(parts, "\\n", "\n");
  for (const std::string_view part : split(parts, '\n')) {
    const std::vector<std::string> all = split_pasted_words(part);
    if (all.empty()) continue;
    const bool is_vars = all.size() > 1 && all[0] == "vars" && all[1] == "currentEpoch";
    const Words own = is_vars ? Words(all) : find_node_words(all);
    const Words before = own.empty() ? Words(all) : Words(all.data(), own.data());
    const Words after = Words(all).subspan(before.size() + own.size());
    const auto is_open_slot = [](const std::string& word) {
      const auto column = protocol::parse_slot_column(word);
      return column && !column->peer.empty();
    };
    if ((follows_node && std::ranges::all_of(all, is_slot_word)) ||
        std::ranges::any_of(before, is_open_slot))
      reject_line(table.file, number, "these slots have no node; join them to the line above");
    if (resembles_node(before) || resembles_node(after)) {
      reject_line(table.file, number,
                  "this looks like a damaged node; expected its ID, address, flags, master, two "
                  "times, epoch, 'connected' and slots in one line");
    }
    has_other_text |= own.size() < all.size();
    if (!own.empty())
      found.push_back({number,
                       {own.begin(), own.end()},
                       !before.empty() && (starts_remark(before[0]) || before[0] == "-")});
  }
  if (has_other_text)
    (found.empty() ? table.notes.skipped_lines : table.notes.trimmed_lines).push_back(number);
  return found;
}

// Whether "0e6...db5" or "0e6f" can stand for `id`.
bool abbreviates(const std::string& word, const std::string& id) {
  const std::size_t dots = std::min(word.find(".."), word.size());
  const bool is_prefix = dots < word.size() || (word.size() >= 4 && is_hex_word(word));
  return dots > 0 && (is_prefix || word == id) && id.starts_with(word.substr(0, dots)) &&
         id.ends_with(word.substr(std::min(word.find_first_not_of('.', dots), word.size())));
}

void replace_short_ids(std::vector<PastedLine>& lines, DumpNotes& notes) {
  std::vector<std::string> ids;
  for (const PastedLine& line : lines) {
    if (!line.is_node()) continue;
    append_if_absent(ids, line.words[0]);
    const std::string& master = line.words[kMasterColumn];
    if (!is_whole_id(line.words[0]) || (master != "-" && !is_whole_id(master)))
      append_if_absent(notes.short_id_lines, line.number);
  }
  if (notes.short_id_lines.empty()) return;
  const auto make_id = [&](const std::string& word) {  // The number 0 is that of no node.
    const auto similar = filter_to_vector(
        ids, [&](const std::string& id) { return abbreviates(word, id) || abbreviates(id, word); });
    const auto index = find_index(ids, similar.size() == 1 ? similar.front() : word);
    return fmt::format("{:0{}x}", index ? *index + 1 : 0, kIdLength);
  };
  for (PastedLine& line : lines) {
    if (!line.is_node()) continue;
    line.words[0] = make_id(line.words[0]);
    if (std::string& master = line.words[kMasterColumn]; master != "-") master = make_id(master);
    for (std::string& word : std::span(line.words).subspan(kNodeColumns)) {
      const auto column = protocol::parse_slot_column(word);
      if (!column || column->peer.empty()) continue;
      const std::string peer(column->peer);
      word = word.substr(0, word.size() - peer.size() - 1) + make_id(peer) + "]";
    }
  }
}

// Ignores what differs between two nodes of a healthy cluster.
bool is_same_node(const protocol::NodeLine& a, const protocol::NodeLine& b) {
  const auto identify = [](const protocol::NodeLine& line) {
    return std::tuple(std::tie(line.ip, line.port, line.master, line.replica, line.master_id),
                      std::tie(line.pfail, line.fail, line.connected, line.slots),
                      std::tie(line.migrating, line.importing), line.master ? line.epoch : 0);
  };
  return identify(a) == identify(b);
}

// People paste the dumps of several nodes, or one from before and one from after a change.
void remove_repeated_dumps(NodesTable& table) {
  std::vector<protocol::NodeLine> first;
  std::map<std::string, std::size_t> counts;
  for (const protocol::NodeLine& line : table.text.nodes) {
    const protocol::NodeLine* const known = find_by(first, &protocol::NodeLine::id, line.id);
    ++counts[line.id];
    if (known == nullptr) {
      first.push_back(line);
    } else if (is_same_node(*known, line)) {
      append_if_absent(table.notes.repeated_lines, static_cast<std::uint32_t>(line.line));
    } else {
      reject_line(table.file, line.line,
                  fmt::format("line {} has the same ID, but other values; expected one dump, with "
                              "a different ID for each node",
                              known->line));
    }
  }
  for (const protocol::NodeLine& line : first) {
    if (counts[line.id] == counts[first.front().id]) continue;
    reject_line(table.file, line.line,
                fmt::format("this node and that of line {} are not listed equally often; expected "
                            "one dump",
                            first.front().line));
  }
  table.text.nodes = std::move(first);
}

// SOURCE: the endpoints in the documentation of these services. Amazon's use the bus port 1122.
std::string recognize_service(const std::vector<protocol::NodeLine>& nodes) {
  constexpr std::pair<const char*, const char*> kServices[] = {
      {".cache.amazonaws.com", "Amazon ElastiCache"},
      {".memorydb.", "Amazon MemoryDB"},
      {".redis.cache.windows.net", "Azure Cache for Redis"},
      {".redis.azure.net", "Azure Managed Redis"}};
  for (const protocol::NodeLine& node : nodes) {
    for (const auto& [domain, service] : kServices) {
      if (to_lower(node.ip + " " + node.hostname).find(domain) != std::string::npos) return service;
    }
  }
  const auto has_amazon_port = [](const protocol::NodeLine& node) { return node.bus_port == 1122; };
  return std::ranges::all_of(nodes, has_amazon_port) ? "Amazon ElastiCache or MemoryDB" : "";
}

// Returns "line 1" or "lines 1, 3-5 and 9". REQUIRES: `numbers` ascend.
std::string format_line_numbers(const std::vector<std::uint32_t>& numbers) {
  std::vector<std::string> ranges;
  for (std::size_t first = 0, last = 0; first < numbers.size(); first = ++last) {
    while (last + 1 < numbers.size() && numbers[last + 1] == numbers[last] + 1) ++last;
    ranges.push_back(first == last ? std::to_string(numbers[first])
                                   : fmt::format("{}-{}", numbers[first], numbers[last]));
  }
  return (numbers.size() == 1 ? "line " : "lines ") + join_with_and(ranges);
}

NodesTable read_pasted_text(std::string plain, const std::string& file) {
  for (const char* space : {"\u00a0", "\ufeff"}) replace_all(plain, space, " ");
  replace_all(plain, "…", "...");
  NodesTable table{file, {}};
  std::vector<PastedLine> lines;
  std::uint32_t number = 0;
  for (const std::string_view line : split(plain, '\n')) {
    const bool follows_node = !lines.empty() && lines.back().number == number;
    append_range(lines, read_pasted_line(line, ++number, follows_node, table));
    if (lines.size() > 5 * kMaxDumpNodes) reject_line(file, number, "too many nodes");
  }
  const PastedLine* const commented = find_first_if(lines, &PastedLine::is_commented);
  if (commented && !std::ranges::all_of(lines, &PastedLine::is_commented))
    reject_line(file, commented->number, "this node is commented out; remove the line or its mark");
  replace_short_ids(lines, table.notes);
  for (const PastedLine& line : lines)
    protocol::parse_nodes_line(join(line.words, " "), file, line.number, table.text);
  if (table.text.nodes.empty()) throw InputError(file, {}, "expected a node, found none");
  // nodes.conf has the links as they were at the last save, which can be just after a start.
  for (protocol::NodeLine& node : table.text.nodes)
    node.connected |= table.text.current_epoch.has_value();
  remove_repeated_dumps(table);
  table.notes.managed_service = recognize_service(table.text.nodes);
  return table;
}

}  // namespace

NodesTable parse_pasted_dump(std::string_view bytes, const std::string& file) {
  return parse_text(bytes, file,
                    [&](const std::string& text) { return read_pasted_text(text, file); });
}

std::string describe_skipped_text(const DumpNotes& notes) {
  std::vector<std::string> sentences;
  const auto add = [&](const std::vector<std::uint32_t>& lines, const char* format) {
    if (!lines.empty())
      sentences.push_back(fmt::format(fmt::runtime(format), format_line_numbers(lines)));
  };
  add(notes.skipped_lines, "Slotlab has skipped {}, where it finds no node.");
  add(notes.trimmed_lines, "Slotlab has ignored the text around the nodes in {}.");
  add(notes.repeated_lines, "The nodes are repeated in {}.");
  add(notes.short_id_lines,
      "The IDs in {} are shortened. So the order of the IDs, which decides an epoch collision, is "
      "unknown, and several orders are tried.");
  return join(sentences, " ");
}

}  // namespace slotlab::scenario
