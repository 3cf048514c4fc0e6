// Builds a Tree from yaml-cpp parser events.
#include "models/scenario/tree.h"

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <sstream>

#include "models/scenario/builtin.h"
#include "sim/base/assert.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

namespace {

constexpr const char* kNoAliases = "aliases ('*name') are not allowed; write the value out";

// Converts the parser's byte columns to character columns.
class Lines {
 public:
  explicit Lines(std::string_view text) : text_(text), starts_{0} {
    for (std::size_t i = 0; i < text.size(); ++i) {
      if (text[i] == '\n') starts_.push_back(i + 1);
    }
  }
  // REQUIRES: `line` and `column` are zero-based; `column` is in bytes.
  Position position(std::size_t line, std::size_t column) const {
    line = std::min(line, starts_.size() - 1);
    const std::size_t end = std::min(starts_[line] + column, text_.size());
    if (line != last_.line || end < last_.at) last_ = {line, starts_[line], 1};
    for (; last_.at < end; ++last_.at) {
      if (!continues_utf8(text_[last_.at])) ++last_.column;
    }
    return {.line = static_cast<std::uint32_t>(line + 1), .column = last_.column};
  }
  // Returns the text starting at a zero-based line and byte column.
  std::string_view from(std::size_t line, std::size_t column) const {
    if (line >= starts_.size()) return {};
    return text_.substr(std::min(starts_[line] + column, text_.size()));
  }

 private:
  // Positions are mostly requested in order, so counting resumes from the previous one. Otherwise a
  // file with one long line would take quadratic time.
  struct Last {
    std::size_t line = 0;
    std::size_t at = 0;  // in bytes
    std::uint32_t column = 1;
  };
  std::string_view text_;
  std::vector<std::size_t> starts_;
  mutable Last last_;
};

// Newlines and tabs are the only control characters allowed.
bool is_unwelcome(char c) { return is_control(c) && c != '\n' && c != '\t'; }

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

class TreeMaker final : public YAML::EventHandler {
 public:
  TreeMaker(const Lines& lines, const std::string& file, Escapes escapes)
      : lines_(lines), file_(file), escapes_(escapes) {}

  Tree root;
  bool any = false;

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    refuse_anchor(mark, anchor);
    add(mark, {});
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override { fail(mark, kNoAliases); }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    refuse_anchor(mark, anchor);
    refuse_tag(mark, tag);
    Tree scalar;
    scalar.kind = Tree::Kind::scalar;
    scalar.text = value;
    scalar.is_quoted = tag == "!";
    if (scalar.is_quoted && !mark.is_null() &&
        !is_closed(lines_.from(static_cast<std::size_t>(mark.line),
                               static_cast<std::size_t>(mark.column)))) {
      fail(mark, "unterminated quoted string");
    }
    // Escapes such as "\x1b" can produce characters that the file itself may not contain.
    if (escapes_ == Escapes::text && std::any_of(value.begin(), value.end(), is_unwelcome)) {
      fail(mark, "escaped control character; expected plain text");
    }
    add(mark, std::move(scalar));
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    refuse_anchor(mark, anchor);
    refuse_tag(mark, tag);
    open(mark, Tree::Kind::list);
  }
  void OnSequenceEnd() override { open_.pop_back(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    refuse_anchor(mark, anchor);
    refuse_tag(mark, tag);
    open(mark, Tree::Kind::map);
  }
  void OnMapEnd() override { open_.pop_back(); }
  void OnAnchor(const YAML::Mark& mark, const std::string& name) override {
    fail(mark,
         "anchor " + in_quotes("&" + name) + ": anchors are not allowed; write the value out");
  }

  [[noreturn]] void fail(const YAML::Mark& mark, const std::string& message) const {
    throw InputError(file_, place(mark), message);
  }
  Position place(const YAML::Mark& mark) const {
    if (mark.is_null()) return {};
    return lines_.position(static_cast<std::size_t>(mark.line),
                           static_cast<std::size_t>(mark.column));
  }

 private:
  void refuse_anchor(const YAML::Mark& mark, YAML::anchor_t anchor) const {
    if (anchor != 0) fail(mark, "anchors are not allowed; write the value out");
  }
  void refuse_tag(const YAML::Mark& mark, const std::string& tag) const {
    if (tag != "?" && tag != "!" && !tag.empty()) {
      fail(mark, "tag " + in_quotes(tag) + ": tags are not allowed");
    }
  }

  void open(const YAML::Mark& mark, Tree::Kind kind) {
    if (open_.size() >= kNestingMax) {
      fail(mark, fmt::format("nested more than {} deep", kNestingMax));
    }
    Tree tree;
    tree.kind = kind;
    open_.push_back(add(mark, std::move(tree)));
  }

  // Appends a value to the innermost open container. Only that container grows, so the pointers in
  // `open_` stay valid.
  Tree* add(const YAML::Mark& mark, Tree value) {
    if (++values_ > kValuesMax) {
      fail(mark, fmt::format("more than {} values", kValuesMax));
    }
    value.at = place(mark);
    any = true;
    if (open_.empty()) {
      root = std::move(value);
      return &root;
    }
    Tree& in = *open_.back();
    if (in.kind == Tree::Kind::map && in.keys.size() == in.items.size()) {
      add_key(mark, in, value);
      return nullptr;
    }
    in.items.push_back(std::move(value));
    return &in.items.back();
  }

  void add_key(const YAML::Mark& mark, Tree& in, const Tree& key) {
    if (key.kind != Tree::Kind::scalar)
      fail(mark, "a key must be a scalar, not a list or a map (check for an unclosed bracket)");
    if (key.text == "<<") fail(mark, "merge keys ('<<') are not allowed");
    if (in.keys.size() >= kKeysMax) fail(mark, fmt::format("more than {} keys in a map", kKeysMax));
    for (const Key& other : in.keys) {
      if (other.text == key.text) {
        fail(mark, fmt::format("duplicate key {}; first defined on line {}",
                               in_quotes(key.text), other.at.line));
      }
    }
    in.keys.push_back({.text = key.text, .at = key.at});
  }

  const Lines& lines_;
  const std::string& file_;
  const Escapes escapes_;
  std::vector<Tree*> open_;
  std::size_t values_ = 0;
};

}  // namespace

Tree parse_tree(std::string_view text, const std::string& file, Escapes escapes) {
  if (text.size() > kFileBytesMax) {
    throw InputError(file, {}, fmt::format("larger than {} bytes (1 MiB)", kFileBytesMax));
  }
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);  // byte order mark
  require_text(text, file);
  const Lines lines(text);
  TreeMaker maker(lines, file, escapes);
  try {
    std::istringstream stream{std::string(text)};
    YAML::Parser parser(stream);
    parser.HandleNextDocument(maker);
    const bool first = maker.any;
    TreeMaker second(lines, file, escapes);
    if (first && parser.HandleNextDocument(second)) {
      throw InputError(file, second.root.at,
                       "multiple YAML documents: remove '---', or check the indentation of the first line");
    }
  } catch (const YAML::Exception& error) {
    // Only an undefined alias gets here; a defined one was rejected at its anchor.
    const bool alias = error.msg == YAML::ErrorMsg::UNKNOWN_ANCHOR;
    throw InputError(file, maker.place(error.mark), alias ? kNoAliases : "invalid YAML: " + error.msg);
  }
  return std::move(maker.root);
}

std::string read_file(const std::string& path, std::size_t bytes_max) {
  std::ifstream in(path, std::ios::binary);
  const int why = errno;
  if (!in && why == ENOENT) {
    if (const BuiltinScenario* const one = shipped_file(path)) return std::string(one->text);
  }
  if (!in) throw InputError(path, {}, fmt::format("cannot be read: {}", std::strerror(why)));
  std::string bytes(bytes_max + 1, '\0');
  in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (in.bad()) throw InputError(path, {}, "cannot be read: it is a directory, or an I/O error occurred");
  bytes.resize(static_cast<std::size_t>(in.gcount()));
  if (bytes.size() > bytes_max) {
    throw InputError(path, {},
                     fmt::format("larger than {} bytes ({} MiB)", bytes_max, bytes_max >> 20));
  }
  return bytes;
}

}  // namespace slotlab::scenario
