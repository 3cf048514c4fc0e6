// Builds a Tree from yaml-cpp parser events.
#include "models/scenario/tree.h"

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>
#include <sstream>

#include "models/scenario/builtin.h"
#include "sim/base/input_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

namespace {

constexpr const char* kNoAliases = "aliases ('*name') are not allowed; write the value out";

// Converts the parser's zero-based lines and byte columns to positions, which count characters.
class LineIndex {
 public:
  explicit LineIndex(std::string_view text) : text_(text), starts_{0} {
    for (std::size_t i = 0; i < text.size(); ++i) {
      if (text[i] == '\n') starts_.push_back(i + 1);
    }
  }
  Position position(const YAML::Mark& mark) const {
    if (mark.is_null()) return {};
    const std::size_t line = std::min(static_cast<std::size_t>(mark.line), starts_.size() - 1);
    const auto column = static_cast<std::size_t>(mark.column);
    const std::size_t end = std::min(starts_[line] + column, text_.size());
    if (line != cursor_.line || end < cursor_.offset) cursor_ = {line, starts_[line], 1};
    for (; cursor_.offset < end; ++cursor_.offset) {
      if (!is_utf8_continuation(text_[cursor_.offset])) ++cursor_.column;
    }
    return {.line = static_cast<std::uint32_t>(line + 1), .column = cursor_.column};
  }
  std::string_view from(const YAML::Mark& mark) const {  // the text that starts there
    const auto line = static_cast<std::size_t>(mark.line);
    if (mark.is_null() || line >= starts_.size()) return {};
    return text_.substr(
        std::min(starts_[line] + static_cast<std::size_t>(mark.column), text_.size()));
  }

 private:
  // Positions are mostly requested in order, so counting resumes from the previous one. Otherwise a
  // file with one long line would take quadratic time.
  struct Cursor {
    std::size_t line = 0;
    std::size_t offset = 0;  // in bytes
    std::uint32_t column = 1;
  };
  std::string_view text_;
  std::vector<std::size_t> starts_;
  mutable Cursor cursor_;
};

// Newlines and tabs are the only control characters allowed.
bool is_forbidden_control(char c) { return is_control(c) && c != '\n' && c != '\t'; }

// Whether the quoted string at the start of `text` has a closing quote. yaml-cpp accepts the end of
// the file instead.
bool is_closed(std::string_view text) {
  const char quote = text.empty() ? ' ' : text[0];
  if (quote != '"' && quote != '\'') return true;  // block scalar
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (quote == '"' && text[i] == '\\') {
      ++i;
    } else if (text[i] == quote) {
      const bool doubled = quote == '\'' && i + 1 < text.size() && text[i + 1] == quote;
      if (!doubled) return true;
      ++i;
    }
  }
  return false;
}

class TreeBuilder final : public YAML::EventHandler {
 public:
  TreeBuilder(const LineIndex& lines, const std::string& file, Escapes escapes)
      : lines_(lines), file_(file), escapes_(escapes) {}

  Tree root;

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t) override { add(mark, {}); }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override { fail(mark, kNoAliases); }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t,
                const std::string& value) override {
    reject_tag(mark, tag);
    const bool is_quoted = tag == "!";
    if (is_quoted && !is_closed(lines_.from(mark))) fail(mark, "unterminated quoted string");
    // Escapes such as "\x1b" can produce characters that the file itself may not contain.
    if (escapes_ == Escapes::text && std::ranges::any_of(value, is_forbidden_control)) {
      fail(mark, "escaped control character; expected plain text");
    }
    add(mark, {.kind = Tree::Kind::scalar, .at = {}, .text = value, .is_quoted = is_quoted});
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t,
                       YAML::EmitterStyle::value) override {
    open(mark, tag, Tree::Kind::list);
  }
  void OnSequenceEnd() override { open_.pop_back(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t,
                  YAML::EmitterStyle::value) override {
    open(mark, tag, Tree::Kind::map);
  }
  void OnMapEnd() override { open_.pop_back(); }
  // The parser calls this before it reports the value that has the anchor.
  void OnAnchor(const YAML::Mark& mark, const std::string& name) override {
    fail(mark,
         "anchor " + quote_input("&" + name) + ": anchors are not allowed; write the value out");
  }

  [[noreturn]] void fail(const YAML::Mark& mark, const std::string& message) const {
    throw InputError(file_, lines_.position(mark), message);
  }

 private:
  void reject_tag(const YAML::Mark& mark, const std::string& tag) const {
    if (tag != "?" && tag != "!" && !tag.empty()) {
      fail(mark, "tag " + quote_input(tag) + ": tags are not allowed");
    }
  }

  void open(const YAML::Mark& mark, const std::string& tag, Tree::Kind kind) {
    reject_tag(mark, tag);
    if (open_.size() >= kMaxNesting) {
      fail(mark, fmt::format("nested more than {} deep", kMaxNesting));
    }
    open_.push_back(add(mark, {.kind = kind, .at = {}}));
  }

  // Appends a value to the innermost open container. Only that container grows, so the pointers in
  // `open_` stay valid.
  Tree* add(const YAML::Mark& mark, Tree value) {
    if (++values_ > kMaxValues) {
      fail(mark, fmt::format("more than {} values", kMaxValues));
    }
    value.at = lines_.position(mark);
    if (open_.empty()) {
      root = std::move(value);
      return &root;
    }
    Tree& parent = *open_.back();
    if (parent.kind == Tree::Kind::map && parent.keys.size() == parent.items.size()) {
      add_key(mark, parent, value);
      return nullptr;
    }
    return &parent.items.emplace_back(std::move(value));
  }

  void add_key(const YAML::Mark& mark, Tree& parent, const Tree& key) {
    if (key.kind != Tree::Kind::scalar)
      fail(mark, "a key must be a scalar, not a list or a map (check for an unclosed bracket)");
    if (key.text == "<<") fail(mark, "merge keys ('<<') are not allowed");
    if (parent.keys.size() >= kMaxMapKeys)
      fail(mark, fmt::format("more than {} keys in a map", kMaxMapKeys));
    if (const Key* other = find_by(parent.keys, &Key::text, key.text)) {
      fail(mark, fmt::format("duplicate key {}; first defined on line {}", quote_input(key.text),
                             other->at.line));
    }
    parent.keys.push_back({.text = key.text, .at = key.at});
  }

  const LineIndex& lines_;
  const std::string& file_;
  const Escapes escapes_;
  std::vector<Tree*> open_;
  std::size_t values_ = 0;
};

// yaml-cpp says only what it has expected. `rest` is the text from the error on.
std::string explain_syntax_error(const std::string& message, std::string_view rest) {
  // Only an undefined alias gets here; a defined one was rejected at its anchor.
  if (message.starts_with(YAML::ErrorMsg::UNKNOWN_ANCHOR)) return kNoAliases;
  if (rest.starts_with("```")) return "invalid YAML: remove the lines with '```' around the text";
  if (message != YAML::ErrorMsg::MAP_VALUE) return "invalid YAML: " + message;
  return "invalid YAML: unexpected ':'; put a text that has one in quotes, or indent with spaces "
         "as in the lines around";
}

}  // namespace

void Tree::add(std::string key, Tree value) {
  keys.push_back({std::move(key), value.at});
  items.push_back(std::move(value));
}

Tree make_scalar(std::string text, Position at) {
  return {.kind = Tree::Kind::scalar, .at = at, .text = std::move(text)};
}

Tree parse_tree(std::string_view bytes, const std::string& file, Escapes escapes) {
  if (bytes.size() > kMaxFileBytes) {
    throw InputError(file, {}, fmt::format("larger than {} bytes (1 MiB)", kMaxFileBytes));
  }
  const std::string text = decode_text(bytes, file);
  const LineIndex lines(text);
  TreeBuilder builder(lines, file, escapes);
  try {
    std::istringstream stream(text);
    YAML::Parser parser(stream);
    TreeBuilder second(lines, file, escapes);
    if (parser.HandleNextDocument(builder) && parser.HandleNextDocument(second)) {
      throw InputError(
          file, second.root.at,
          "multiple YAML documents: remove '---', or check the indentation of the first line");
    }
  } catch (const YAML::Exception& error) {
    builder.fail(error.mark, explain_syntax_error(error.msg, lines.from(error.mark)));
  }
  return std::move(builder.root);
}

std::string read_file(const std::string& path, std::size_t max_bytes) {
  // Errors quote the file, and a link in a checkout can point to any file of the user.
  const auto is_yaml = [](const std::filesystem::path& file) {
    return file.extension() == ".yaml" || file.extension() == ".yml";
  };
  std::error_code error;
  if (is_yaml(path) && std::filesystem::is_symlink(path, error) &&
      !is_yaml(std::filesystem::canonical(path, error)) && !error) {
    throw InputError(path, {}, "a symbolic link to another kind of file; expected a scenario file");
  }
  // A pipe can be read only once, but a command may load its file several times.
  static std::map<std::string, std::string> pipes;
  static std::mutex pipes_mutex;
  const std::lock_guard guard(pipes_mutex);
  const bool is_pipe = std::filesystem::is_fifo(path, error);
  if (is_pipe && pipes.contains(path)) return pipes.at(path);
  std::ifstream in(path, std::ios::binary);
  const int open_errno = errno;
  if (!in && open_errno == ENOENT) {
    if (const BuiltinScenario* const builtin = find_builtin(path))
      return std::string(builtin->text);
  }
  if (!in)
    throw InputError(
        path, {},
        fmt::format("cannot be read: {}{}", std::strerror(open_errno), suggest_builtin(path)));
  std::string bytes, block(std::size_t{1} << 16, '\0');
  while (in && bytes.size() <= max_bytes) {
    in.read(block.data(), static_cast<std::streamsize>(block.size()));
    bytes.append(block, 0, static_cast<std::size_t>(in.gcount()));
  }
  if (in.bad())
    throw InputError(path, {}, "cannot be read: it is a directory, or an I/O error occurred");
  if (bytes.size() > max_bytes) {
    throw InputError(path, {},
                     fmt::format("larger than {} bytes ({} MiB)", max_bytes, max_bytes >> 20));
  }
  if (is_pipe) pipes[path] = bytes;
  return bytes;
}

}  // namespace slotlab::scenario
