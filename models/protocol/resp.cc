#include "models/protocol/resp.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "sim/base/text.h"

namespace slotlab::live {
namespace {

using protocol::Reply;

constexpr std::size_t kLineMax = std::size_t{64} << 10;
constexpr std::size_t kKeptMax = std::size_t{64} << 10;  // capacity of an empty buffer

bool is_blank(char letter) {
  return letter == ' ' || letter == '\t' || letter == '\r' || letter == '\n';
}

std::optional<int> hex_digit(char letter) {
  if (letter >= '0' && letter <= '9') return letter - '0';
  if (letter >= 'a' && letter <= 'f') return letter - 'a' + 10;
  if (letter >= 'A' && letter <= 'F') return letter - 'A' + 10;
  return std::nullopt;
}

constexpr std::pair<char, char> kEscapes[] = {
    {'n', '\n'}, {'r', '\r'}, {'t', '\t'}, {'b', '\b'}, {'a', '\a'}};

// Decodes the escape sequence at `pos`, which follows a backslash, and advances `pos` past it.
char unescaped(std::string_view line, std::size_t& at) {
  const char letter = line[at++];
  if (letter == 'x' && at + 1 < line.size()) {
    const auto high = hex_digit(line[at]), low = hex_digit(line[at + 1]);
    if (high && low) {
      at += 2;
      return static_cast<char>(*high * 16 + *low);
    }
  }
  for (const auto& [name, meant] : kEscapes) {
    if (name == letter) return meant;
  }
  return letter;
}

// Appends the quoted string at `pos` to `arg`. Returns false if the closing quote is missing or is
// followed by a non-space character.
bool read_quotes(std::string_view line, std::size_t& at, std::string& word) {
  const char quote = line[at++];
  while (at < line.size() && line[at] != quote) {
    if (line[at] != '\\' || at + 1 == line.size()) {
      word += line[at++];
    } else if (quote == '"') {
      word += unescaped(line, ++at);
    } else {
      if (line[at + 1] == '\'') ++at;
      word += line[at++];
    }
  }
  if (at == line.size()) return false;
  ++at;
  return at == line.size() || is_blank(line[at]);
}

std::string quoted(std::string_view word) {
  const auto is_plain = [](char letter) {
    return letter > ' ' && letter <= '~' && letter != '"' && letter != '\'' && letter != '\\';
  };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return std::string(word);
  std::string out = "\"";
  for (const char letter : word) {
    if (is_plain(letter) || letter == ' ' || letter == '\'') {
      out += letter;
    } else if (letter == '"' || letter == '\\') {
      out += {'\\', letter};
    } else {
      fmt::format_to(std::back_inserter(out), "\\x{:02x}", static_cast<unsigned char>(letter));
    }
  }
  return out + '"';
}

void append_line(std::string& out, char type, std::string_view text) {
  out += type;
  // An embedded line break would terminate the reply.
  for (const char letter : text) out += letter == '\r' || letter == '\n' ? ' ' : letter;
  out += "\r\n";
}

void append_size(std::string& out, char type, std::int64_t size) {
  const fmt::format_int digits(size);
  out += type;
  out.append(digits.data(), digits.size());
  out += "\r\n";
}

void append_bulk(std::string& out, char type, std::string_view prefix, std::string_view text) {
  append_size(out, type, static_cast<std::int64_t>(prefix.size() + text.size()));
  out += prefix;
  out += text;
  out += "\r\n";
}

void append_items(std::string& out, const Reply& reply, int version) {
  const auto size = static_cast<std::int64_t>(reply.items.size());
  const Reply::Shape shape = version == 2 ? Reply::Shape::plain : reply.shape;
  switch (shape) {
    case Reply::Shape::map:
      append_size(out, '%', size / 2);
      break;
    case Reply::Shape::set:
      append_size(out, '~', size);
      break;
    case Reply::Shape::push:
      append_size(out, '>', size);
      break;
    default:
      append_size(out, '*', size);
  }
  for (const Reply& item : reply.items) append_reply(out, item, version);
}

}  // namespace

void RequestReader::feed(std::string_view bytes) {
  if (at_ > buffer_.size() / 2) buffer_.erase(0, std::exchange(at_, 0));
  buffer_ += bytes;
}

// REQUIRES: all buffered input has been parsed.
void RequestReader::forget_buffer() {
  buffer_.clear();
  at_ = 0;
  if (buffer_.capacity() > kKeptMax) buffer_.shrink_to_fit();
}

// Returns the next line without its terminator, or nullopt if it is incomplete.
std::optional<std::string_view> RequestReader::line(std::string_view too_long) {
  const std::size_t end = buffer_.find('\n', at_);
  if (end == std::string::npos || end - at_ > kLineMax) {
    if (waiting() > kLineMax) throw ProtocolError(std::string(too_long));
    return std::nullopt;
  }
  std::string_view found = std::string_view(buffer_).substr(at_, end - at_);
  at_ = end + 1;
  if (found.ends_with('\r')) found.remove_suffix(1);
  return found;
}

std::optional<Words> RequestReader::typed_line() {
  const auto typed = line("too big inline request");
  if (!typed) return std::nullopt;
  auto words = split_quoted(*typed);
  if (!words) throw ProtocolError("unbalanced quotes in request");
  return words;
}

bool RequestReader::read_head() {
  const auto head = line("too big mbulk count string");
  if (!head) return false;
  const auto count = read_number<std::int64_t>(head->substr(1));
  if (!count || *count > static_cast<std::int64_t>(kWordsMax)) {
    throw ProtocolError("invalid multibulk length");
  }
  words_left_ = *count > 0 ? static_cast<std::size_t>(*count) : 0;
  bytes_ = 0;
  return true;
}

bool RequestReader::read_word() {
  if (!word_size_) {
    const auto head = line("too big bulk count string");
    if (!head) return false;
    if (!head->starts_with('$')) {
      throw ProtocolError(
          fmt::format("expected '$', got '{}'", head->empty() ? ' ' : head->front()));
    }
    const auto size = read_number<std::int64_t>(head->substr(1));
    if (!size || *size < 0 || *size > static_cast<std::int64_t>(kRequestMax - bytes_)) {
      throw ProtocolError("invalid bulk length");
    }
    word_size_ = static_cast<std::size_t>(*size);
  }
  if (waiting() < *word_size_ + 2) return false;
  words_.emplace_back(buffer_, at_, *word_size_);
  at_ += *word_size_ + 2;
  bytes_ += *word_size_;
  word_size_.reset();
  --words_left_;
  return true;
}

std::optional<Words> RequestReader::next() {
  while (words_left_ == 0) {
    if (waiting() == 0) {
      forget_buffer();
      return std::nullopt;
    }
    if (buffer_[at_] == '*') {
      if (!read_head()) return std::nullopt;
      continue;
    }
    auto words = typed_line();
    if (!words || !words->empty()) return words;
  }
  while (words_left_ > 0) {
    if (!read_word()) return std::nullopt;
  }
  return std::exchange(words_, {});
}

std::optional<Words> split_quoted(std::string_view line) {
  Words words;
  for (std::size_t at = 0;;) {
    while (at < line.size() && is_blank(line[at])) ++at;
    if (at == line.size()) return words;
    std::string& word = words.emplace_back();
    while (at < line.size() && !is_blank(line[at])) {
      if (line[at] != '"' && line[at] != '\'') {
        word += line[at++];
      } else if (!read_quotes(line, at, word)) {
        return std::nullopt;
      }
    }
  }
}

std::string quoted(const Words& words) {
  std::string out;
  for (const std::string& word : words) {
    if (&word != &words.front()) out += ' ';
    out += quoted(std::string_view(word));
  }
  return out;
}

void append_request(std::string& out, const Words& words) {
  append_size(out, '*', static_cast<std::int64_t>(words.size()));
  for (const std::string& word : words) append_bulk(out, '$', "", word);
}

void append_reply(std::string& out, const Reply& reply, int version) {
  switch (reply.type) {
    case Reply::Type::status:
      return append_line(out, '+', reply.text);
    case Reply::Type::error:
      return append_line(out, '-', reply.text);
    case Reply::Type::integer:
      return append_size(out, ':', reply.number);
    case Reply::Type::bulk: {
      const bool verbatim = version > 2 && reply.shape == Reply::Shape::verbatim;
      return append_bulk(out, verbatim ? '=' : '$', verbatim ? "txt:" : "", reply.text);
    }
    case Reply::Type::array:
      return append_items(out, reply, version);
    case Reply::Type::nil:
      break;
  }
  out += version > 2 ? "_\r\n" : reply.shape == Reply::Shape::items ? "*-1\r\n" : "$-1\r\n";
}

}  // namespace slotlab::live
