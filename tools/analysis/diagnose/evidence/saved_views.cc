#include "tools/analysis/diagnose/evidence/saved_views.h"

#include <algorithm>
#include <span>

#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::repair {
namespace {

constexpr std::size_t kNodeIdLength = 40;

[[noreturn]] void reject_input(const std::string& file, std::size_t line,
                               const std::string& problem) {
  throw InputError(file, {.line = static_cast<std::uint32_t>(line), .column = 1},
                   problem +
                       ". Use --from HOST:PORT, or save the output of 'redis-cli -h HOST -p PORT "
                       "CLUSTER NODES' for each master and pass only that");
}

// Windows PowerShell redirects output as little-endian UTF-16. Only ASCII characters matter here.
std::string decode_file(const std::string& bytes) {
  if (!bytes.starts_with("\xff\xfe")) return bytes;
  std::string text;
  for (std::size_t i = 2; i + 1 < bytes.size(); i += 2) text += bytes[i + 1] == 0 ? bytes[i] : '?';
  return text;
}

// Matches "$ redis-cli -p 7000 cluster nodes" and "10.0.0.1:6379> CLUSTER NODES".
bool is_command_line(const std::vector<std::string_view>& words) {
  const std::size_t count = words.size();
  if (count < 3) return false;
  if (to_lower(words[count - 2]) != "cluster" || to_lower(words.back()) != "nodes") return false;
  const auto is_prompt = [](std::string_view word) {
    return word.ends_with('$') || word.ends_with('#') || word.ends_with('>');
  };
  // The prompt must start the line. A later one follows a node line that lacks its newline.
  constexpr std::size_t kMaxPromptWords = 3;  // "(venv) [root@host data]#"
  const auto start = std::span(words).first(std::min(count, kMaxPromptWords));
  return words.front().ends_with("-cli") || std::ranges::any_of(start, is_prompt);
}

bool lists_node(const View& view, const std::string& id) {
  return contains(view.table.nodes, id, &protocol::NodeLine::id);
}

// Whether lines are missing: complete output lists the node itself, and every node to which a line
// refers.
bool is_excerpt(const View& view) {
  if (view.self() == nullptr || view.self()->handshake) return true;
  const auto is_unlisted = [&](const std::string& id) {
    return !id.empty() && !lists_node(view, id);
  };
  return std::ranges::any_of(view.table.nodes, is_unlisted, &protocol::NodeLine::master_id) ||
         std::ranges::any_of(view.self()->migrating, is_unlisted, &protocol::OpenSlot::id) ||
         std::ranges::any_of(view.self()->importing, is_unlisted, &protocol::OpenSlot::id);
}

class SavedFileParser {
 public:
  SavedFileParser(const std::string& file, std::vector<View>& views)
      : file_(file), views_(views), view_{.source = file} {}

  void parse(std::string_view text) {
    const std::size_t earlier_views = views_.size();
    for (const std::string_view line : split(text, '\n')) {
      ++line_number_;
      read_line(line);
    }
    finish_view();
    require_output();
    if (views_.size() == earlier_views) reject_input(file_, 1, "the file is empty");
  }

 private:
  // Errors do not quote an unrecognized line, because it may contain a password.
  void read_line(std::string_view line) {
    const std::vector<std::string_view> words = split_whitespace(line);
    if (words.empty()) {
      finish_view();
    } else if (is_command_line(words)) {
      finish_view();
      require_output();
      command_line_number_ = line_number_;
    } else if (words.front() == "vars" && !view_.table.nodes.empty()) {
      read_epochs(words);
      finish_view();
    } else if (words.front().size() == kNodeIdLength) {
      add_node(parse_node(line));
    } else if (line.starts_with("Warning: Using a password") && words.back() == "safe.") {
      // This is the warning of redis-cli about its -a option.
    } else {
      reject_input(file_, line_number_, "this line is neither CLUSTER NODES output nor nodes.conf");
    }
  }

  protocol::NodeLine parse_node(std::string_view line) const try {
    protocol::NodeLine node = protocol::parse_nodes_text(line, file_).nodes.front();
    node.line = line_number_;
    return node;
  } catch (const InputError& error) {
    reject_input(file_, line_number_, error.message());
  }

  // "vars currentEpoch 3 lastVoteEpoch 0"
  void read_epochs(const std::vector<std::string_view>& words) {
    if (words.size() == 5 && words[1] == "currentEpoch" && words[3] == "lastVoteEpoch") {
      view_.table.current_epoch = read_number<std::uint32_t>(words[2]);
      view_.table.last_vote_epoch = read_number<std::uint32_t>(words[4]);
    }
    if (!view_.table.current_epoch || !view_.table.last_vote_epoch)
      reject_input(file_, line_number_, "expected 'vars currentEpoch N lastVoteEpoch N'");
  }

  // Without a separator, a repeated id or a second `myself` line starts the next view.
  void add_node(protocol::NodeLine node) {
    if (lists_node(view_, node.id) || (node.myself && view_.self() != nullptr)) finish_view();
    if (view_.table.nodes.size() == kMaxClusterNodes)
      reject_input(file_, line_number_, "this output has too many nodes");
    view_.table.nodes.push_back(std::move(node));
    command_line_number_.reset();
  }

  void finish_view() {
    if (view_.table.nodes.empty()) return;
    const std::size_t start = view_.table.nodes.front().line;
    if (is_excerpt(view_))
      reject_input(file_, start, "this output lacks its 'myself' line or a node that it refers to");
    for (const View& earlier : views_) {
      if (earlier.self()->id != view_.self()->id) continue;
      reject_input(file_, start, "this output is from the same node as " + earlier.location());
    }
    views_.push_back(std::move(view_));
    view_ = {.source = file_};
  }

  void require_output() const {
    if (command_line_number_)
      reject_input(file_, *command_line_number_, "this command has no output");
  }

  const std::string& file_;
  std::vector<View>& views_;
  View view_;  // the one that is being read
  std::size_t line_number_ = 0;
  std::optional<std::size_t> command_line_number_;  // the line of a command that has no output yet
};

}  // namespace

Evidence parse_saved_views(const std::vector<scenario::NodesDump>& files) {
  Evidence evidence;
  for (const scenario::NodesDump& file : files)
    SavedFileParser(file.file, evidence.views).parse(decode_file(file.text));
  for (const View& view : evidence.views) {
    if (!view.table.last_vote_epoch) continue;  // only nodes.conf has this field
    evidence.unknown.push_back(view.location() +
                               ": nodes.conf does not show whether the node is running");
  }
  return evidence;
}

}  // namespace slotlab::repair
