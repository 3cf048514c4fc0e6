// Finds the lines of CLUSTER NODES and nodes.conf by their flags column. They may have a log
// prefix, be wrapped or joined, or have redacted ids and addresses. Each is restored to the
// server's syntax and given to protocol::parse_nodes_text().
#include <algorithm>
#include <span>
#include <utility>

#include "sim/base/text.h"
#include "tools/analysis/repair/pasted/pasted_text.h"

namespace slotlab::repair {
namespace {

using Columns = std::span<const std::string_view>;

constexpr std::size_t kFixedColumns = 8;  // those before the slots

bool is_flags_column(std::string_view token) {
  const std::string_view flag = token.substr(0, token.find(','));
  return flag == "myself" || flag == "master" || flag == "slave" || flag == "handshake" ||
         flag == "noflags" || flag == "noaddr" || flag == "fail?" || flag == "fail";
}

// Removes log syntax such as `nodes="` from the first column.
std::string_view trim_id_column(std::string_view token) {
  return token.substr(token.find_last_of("\"'`=:[({|") + 1);
}

bool starts_node_line(Columns tokens) {
  if (tokens.size() < 4 || !is_flags_column(tokens[2])) return false;
  if (is_full_id(trim_id_column(tokens[0])))
    return tokens[3] == "-" || is_full_id(tokens[3]) || tokens.size() >= kFixedColumns;
  return tokens.size() >= kFixedColumns && has_substring(tokens[7], "connected");
}

// Removes log syntax such as `"}` from the last column.
std::string_view trim_last_column(std::string_view token) {
  if (token.starts_with('[') && has_substring(token, "]"))
    return token.substr(0, token.find(']') + 1);
  return token.substr(0, token.find_first_of("\"'`]})\\"));
}

bool has_arrow(std::string_view token) {
  return has_substring(token, "->-") || has_substring(token, "-<-");
}

bool is_slot_column(std::string_view token) {
  if (token.starts_with('[')) return has_arrow(token);
  return consists_of(token, "0123456789-") && !token.starts_with('-');
}

bool is_quoted_slot(std::string_view token) {
  const std::vector<std::string_view> parts = split_at_any(token, "\"'`\\]})");
  return parts.size() == 1 && is_slot_column(parts.front());
}

// Also matches one that is cut off before its arrow is complete, but not a date such as [2024-05.
bool resembles_open_slot(std::string_view token) {
  if (has_arrow(token)) return true;
  const std::string_view rest = token.substr(std::min(token.find('['), token.size()));
  const auto end = rest.find_first_not_of(kDigits, 1);
  if (rest.size() < 2 || end == 1) return false;
  const std::string_view arrow = rest.substr(std::min(end, rest.size()), 2);
  return arrow.empty() || arrow == "-" || arrow == "->" || arrow == "-<";
}

// A logger that removes line breaks joins the last column of a line to the id of the next, perhaps
// with a separator: "0-5460|<id>".
std::vector<std::string_view> split_columns(std::string_view line) {
  constexpr std::size_t kIdSize = 40;
  const std::vector<std::string_view> tokens = split_whitespace(line);
  std::vector<std::string_view> columns;
  bool in_node_line = false;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    std::string_view token = tokens[i];
    const bool starts = i + 2 < tokens.size() && is_flags_column(tokens[i + 2]);
    if (starts && in_node_line && token.size() > kIdSize) {
      std::string_view last = token.substr(0, token.size() - kIdSize);
      const std::string_view id = token.substr(last.size());
      last = last.substr(0, last.find_last_not_of(",;|") + 1);
      if (is_full_id(id) && (is_slot_column(last) || last.ends_with("connected"))) {
        columns.push_back(last);
        token = id;
      }
    }
    in_node_line = in_node_line || starts;
    columns.push_back(token);
  }
  return columns;
}

class NodeLineParser {
 public:
  explicit NodeLineParser(PastedText& text) : text_(text) {}

  void run() {
    for (PastedLine& line : text_.lines) read(line);
    finish_node();
  }

 private:
  void read(PastedLine& line) {
    const std::vector<std::string_view> tokens = split_columns(line.text);
    if (tokens.empty()) {
      after_blank_ = true;
      return;
    }
    const bool after_blank = std::exchange(after_blank_, false);
    const std::vector<std::size_t> starts = find_starts(tokens);
    if (is_continuation(tokens, !starts.empty())) {
      columns_.insert(columns_.end(), tokens.begin(), tokens.end());
      line.recognized = true;
      return;
    }
    finish_node();
    if (after_blank) start_block();
    for (std::size_t i = 0; i < starts.size(); ++i) {
      finish_node();
      const std::size_t end = i + 1 < starts.size() ? starts[i + 1] : tokens.size();
      columns_.assign(tokens.data() + starts[i], tokens.data() + end);
      if (i > 0) check_joined_id(line);
      first_line_ = &line;
      line.recognized = true;
    }
    read_vars(tokens, line);
    if (is_ellipsis(line.text)) {
      mark_omission();
    } else if (!line.recognized) {
      start_block();
      after_omission_ = false;
      if (has_substring(to_lower(line.text), "cluster nodes")) view_ = nullptr;
    }
  }

  // The first column may have absorbed the last slot range of the previous node.
  void check_joined_id(const PastedLine& line) {
    const std::string_view id = columns_.front();
    const auto dash = id.find('-');
    const bool has_range = dash != id.npos && consists_of(id.substr(0, dash), kDigits);
    if (!has_range && !has_arrow(id) && !(id.size() > 40 && consists_of(id.substr(0, 1), kDigits)))
      return;
    text_.add_error(line, "expected slots and a node id, found " + quote_pasted(id));
    mark_omission();
  }

  static std::vector<std::size_t> find_starts(Columns tokens) {
    std::vector<std::size_t> starts;
    for (std::size_t i = 0; i < tokens.size(); ++i) {
      if (starts_node_line(tokens.subspan(i))) starts.push_back(i);
    }
    // A wrapped or malformed line. A bare id is the reply to another command.
    if (starts.empty() && tokens.size() > 1 && tokens[0].size() >= 16 &&
        consists_of(tokens[0], kHexDigits)) {
      starts.push_back(0);
    }
    return starts;
  }

  // After a complete line, a single number is not a slot: it may be the reply to another command.
  bool is_continuation(Columns tokens, bool resembles_start) const {
    if (columns_.empty()) return false;
    if (columns_.size() >= kFixedColumns) {
      return std::ranges::all_of(tokens, is_slot_column) &&
             !(tokens.size() == 1 && consists_of(tokens[0], kDigits));
    }
    if (resembles_start) return columns_.size() == 3 && consists_of(tokens[1], kDigits);
    return is_flags_column(tokens[0]) || consists_of(tokens[0], "0123456789abcdef-") ||
           tokens[0].ends_with("connected");
  }

  void read_vars(Columns tokens, PastedLine& line) {
    for (std::size_t i = 0; i + 4 < tokens.size(); ++i) {
      if (tokens[i] != "vars" || tokens[i + 1] != "currentEpoch") continue;
      finish_node();
      if (view_ == nullptr) return;
      view_->format = View::Format::nodes_conf;
      view_->table.current_epoch = read_number<std::uint32_t>(tokens[i + 2]);
      view_->table.last_vote_epoch = read_number<std::uint32_t>(tokens[i + 4]);
      view_ = nullptr;
      line.recognized = true;
    }
  }

  void mark_omission() {
    if (view_ != nullptr && block_size_ > 0) view_->partial = true;
    after_omission_ = true;
  }

  std::string restore_address(std::string_view column) {
    const std::string_view address = column.substr(0, column.find_first_of("@,"));
    const auto colon = address.rfind(':');
    if (colon != address.npos && protocol::is_host(address) &&
        consists_of(address.substr(colon + 1), kDigits)) {
      return std::string(column);
    }
    text_.reject_address(column, *first_line_);
    return ":0@0";
  }

  std::string restore_slot_column(std::string_view column) {
    if (!column.starts_with('[') || !column.ends_with(']')) return std::string(column);
    const auto id = std::min(column.find("->-"), column.find("-<-")) + 3;
    return std::string(column.substr(0, id)) +
           text_.read_id(column.substr(id, column.size() - 1 - id)) + "]";
  }

  std::string restore_line() {
    std::vector<std::string> out(columns_.begin(), columns_.end());
    if (out.size() < kFixedColumns) return join_with_spaces(out);
    out.resize(kFixedColumns);
    out[0] = text_.read_id(trim_id_column(columns_[0]));
    out[1] = restore_address(columns_[1]);
    if (out[3] != "-") out[3] = text_.read_id(columns_[3]);
    out[7] = trim_last_column(columns_[7]);
    // A closing quote ends the line.
    bool closed = out[7] != columns_[7];
    for (std::size_t i = kFixedColumns; i < columns_.size() && !closed; ++i) {
      const std::string_view column = trim_last_column(columns_[i]);
      if (column == "vars") break;
      if (column.empty() && !is_quoted_slot(columns_[i])) break;
      if (!is_slot_column(column)) {
        text_.add_error(*first_line_, "expected a slot, found " + quote_pasted(columns_[i]) +
                                          "; the rest of the line is ignored");
        // Other text can follow a complete line, but a master's first slot may be hidden in it.
        if (is_ellipsis(column) || columns_[i].find_first_of(kDigits) != column.npos ||
            (i == kFixedColumns && out[3] == "-") ||
            (i + 1 < columns_.size() && is_slot_column(columns_[i + 1])))
          mark_omission();
        break;
      }
      out.push_back(restore_slot_column(column));
      closed = column != columns_[i];
    }
    if (std::ranges::count_if(out, has_arrow) <
        std::ranges::count_if(columns_, resembles_open_slot)) {
      text_.add_error(*first_line_, "an open slot in this line is not understood");
      mark_omission();
    }
    return join_with_spaces(out);
  }

  void finish_node() {
    if (columns_.empty()) return;
    std::erase(columns_, "\\");  // marks a wrapped line
    try {
      add_node(protocol::parse_nodes_text(restore_line(), text_.file).nodes.front());
    } catch (const InputError& error) {
      text_.add_error(*first_line_, error.message());
      mark_omission();
    }
    columns_.clear();
  }

  void start_block() { block_size_ = 0; }

  // Moves the current block to a new view if the lines before it are a view of their own.
  void start_next_view() {
    std::vector<protocol::NodeLine> block;
    if (view_ != nullptr && block_size_ > 0 && block_follows_self_) {
      std::vector<protocol::NodeLine>& lines = view_->table.nodes;
      block.assign(lines.end() - block_size_, lines.end());
      lines.resize(lines.size() - block.size());
    }
    view_ = &text_.start_view(View::Format::nodes, block.empty() ? *first_line_ : *block_start_);
    ids_.clear();
    for (const protocol::NodeLine& line : block) ids_.insert(line.id);
    view_->table.nodes = std::move(block);
    has_self_ = block_follows_self_ = false;
  }

  // Only a repeated id or a second `myself` line shows that a new view has started. Other text
  // between node lines may be a comment or another log record.
  void add_node(protocol::NodeLine line) {
    while (view_ == nullptr || ids_.contains(line.id) || (has_self_ && line.myself))
      start_next_view();
    if (block_size_++ == 0) {
      block_start_ = first_line_;
      block_follows_self_ = has_self_;
    }
    if (std::exchange(after_omission_, false)) view_->partial = true;
    has_self_ = has_self_ || line.myself;
    ids_.insert(line.id);
    const std::uint64_t ping = read_number<std::uint64_t>(columns_[4]).value_or(0);
    const std::uint64_t pong = read_number<std::uint64_t>(columns_[5]).value_or(0);
    view_->latest_time = std::max({view_->latest_time, ping, pong});
    // SOURCE: Kvrocks, Cluster::genNodesDescription. Redis and Valkey never ping themselves.
    if (line.myself && ping > 0 && pong == ping + 1)
      text_.evidence.other_server = "a node reports that it pings itself, as in Kvrocks";
    if (line.fail || line.pfail) view_->failing_since[line.id] = ping;
    line.line = first_line_->number;
    view_->table.nodes.push_back(std::move(line));
  }

  PastedText& text_;
  std::vector<std::string_view> columns_;  // of the unfinished node line
  PastedLine* first_line_ = nullptr;       // where it starts
  PastedView* view_ = nullptr;             // the last view, if it can be continued
  std::set<std::string> ids_;              // in view_
  bool has_self_ = false;
  // A block is a run of node lines without other text or blank lines.
  std::ptrdiff_t block_size_ = 0;
  PastedLine* block_start_ = nullptr;
  bool block_follows_self_ = false;
  bool after_blank_ = false;
  bool after_omission_ = false;  // an ellipsis or a malformed line precedes the next node line
};

}  // namespace

void parse_node_lines(PastedText& text) { NodeLineParser(text).run(); }

}  // namespace slotlab::repair
