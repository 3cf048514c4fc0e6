#include "models/protocol/resp.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "sim/base/text.h"

namespace slotlab::protocol {
namespace {

constexpr std::size_t kMaxInlineBytes = std::size_t{64} << 10;
constexpr std::size_t kMaxRetainedBytes = std::size_t{64} << 10;  // capacity of an empty buffer

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

// Decodes the escape sequence at `pos`, which follows a backslash, and advances `pos` past it.
char decode_escape(std::string_view line, std::size_t& pos) {
  const char c = line[pos++];
  if (c == 'x' && pos + 1 < line.size()) {
    if (const auto byte = read_digits<std::uint8_t>(line.substr(pos, 2), /*base=*/16)) {
      pos += 2;
      return static_cast<char>(*byte);
    }
  }
  constexpr std::string_view kNames = "nrtba", kDecoded = "\n\r\t\b\a";
  const std::size_t escape = kNames.find(c);
  return escape == kNames.npos ? c : kDecoded[escape];
}

// Appends the quoted string at `pos` to `arg`. Returns false if the closing quote is missing or is
// followed by a non-space character.
bool read_quoted(std::string_view line, std::size_t& pos, std::string& arg) {
  const char quote = line[pos++];
  while (pos < line.size() && line[pos] != quote) {
    if (line[pos] != '\\' || pos + 1 == line.size()) {
      arg += line[pos++];
    } else if (quote == '"') {
      arg += decode_escape(line, ++pos);
    } else {
      if (line[pos + 1] == '\'') ++pos;
      arg += line[pos++];
    }
  }
  if (pos == line.size()) return false;
  ++pos;
  return pos == line.size() || is_blank(line[pos]);
}

std::string format_quoted(std::string_view arg) {
  const auto is_plain = [](char c) {
    return c > ' ' && c <= '~' && c != '"' && c != '\'' && c != '\\';
  };
  if (!arg.empty() && std::ranges::all_of(arg, is_plain)) return std::string(arg);
  std::string out = "\"";
  for (const char c : arg) {
    if (is_plain(c) || c == ' ' || c == '\'') {
      out += c;
    } else if (c == '"' || c == '\\') {
      out += {'\\', c};
    } else {
      fmt::format_to(std::back_inserter(out), "\\x{:02x}", static_cast<unsigned char>(c));
    }
  }
  return out + '"';
}

void append_line(std::string& out, char type, std::string_view text) {
  out += type;
  // An embedded line break would terminate the reply.
  for (const char c : text) out += c == '\r' || c == '\n' ? ' ' : c;
  out += "\r\n";
}

void append_size(std::string& out, char type, std::int64_t size) {
  out += type;
  append_number(out, size);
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
  const Reply::WireType shape = version == 2 ? Reply::WireType::plain : reply.wire_type;
  char type = '*';
  if (shape == Reply::WireType::map) type = '%';
  if (shape == Reply::WireType::set) type = '~';
  if (shape == Reply::WireType::push) type = '>';
  append_size(out, type, shape == Reply::WireType::map ? size / 2 : size);
  for (const Reply& item : reply.items) append_reply(out, item, version);
}

}  // namespace

void RequestReader::feed(std::string_view bytes) {
  if (pos_ > buffer_.size() / 2) buffer_.erase(0, std::exchange(pos_, 0));
  buffer_ += bytes;
}

// Returns the next line without its terminator, or nullopt if it is incomplete.
std::optional<std::string_view> RequestReader::read_line(std::string_view overflow_error) {
  const std::size_t end = buffer_.find('\n', pos_);
  if (end == std::string::npos || end - pos_ > kMaxInlineBytes) {
    if (pending_bytes() > kMaxInlineBytes) throw ProtocolError(std::string(overflow_error));
    return std::nullopt;
  }
  std::string_view found = std::string_view(buffer_).substr(pos_, end - pos_);
  pos_ = end + 1;
  if (found.ends_with('\r')) found.remove_suffix(1);
  return found;
}

std::optional<Args> RequestReader::read_inline_command() {
  const auto text = read_line("too big inline request");
  if (!text) return std::nullopt;
  auto args = split_quoted(*text);
  if (!args) throw ProtocolError("unbalanced quotes in request");
  return args;
}

bool RequestReader::read_multibulk_header() {
  const auto header = read_line("too big mbulk count string");
  if (!header) return false;
  const auto count = read_number<std::int64_t>(header->substr(1));
  if (!count || *count > static_cast<std::int64_t>(max_bytes_ / 16)) {
    throw ProtocolError("invalid multibulk length");
  }
  args_left_ = *count > 0 ? static_cast<std::size_t>(*count) : 0;
  bytes_ = 0;
  return true;
}

bool RequestReader::read_bulk() {
  if (!bulk_length_) {
    const auto header = read_line("too big bulk count string");
    if (!header) return false;
    if (!header->starts_with('$')) {
      throw ProtocolError(
          fmt::format("expected '$', got '{}'", header->empty() ? ' ' : header->front()));
    }
    const auto size = read_number<std::int64_t>(header->substr(1));
    if (!size || *size < 0 || *size > static_cast<std::int64_t>(max_bytes_ - bytes_)) {
      throw ProtocolError("invalid bulk length");
    }
    bulk_length_ = static_cast<std::size_t>(*size);
  }
  if (pending_bytes() < *bulk_length_ + 2) return false;
  args_.emplace_back(buffer_, pos_, *bulk_length_);
  pos_ += *bulk_length_ + 2;
  bytes_ += *bulk_length_;
  bulk_length_.reset();
  --args_left_;
  return true;
}

std::optional<Args> RequestReader::next() {
  while (args_left_ == 0) {
    if (pending_bytes() == 0) {
      buffer_.clear();
      pos_ = 0;
      if (buffer_.capacity() > kMaxRetainedBytes) buffer_.shrink_to_fit();
      return std::nullopt;
    }
    if (buffer_[pos_] == '*') {
      if (!read_multibulk_header()) return std::nullopt;
      continue;
    }
    auto args = read_inline_command();
    if (!args || !args->empty()) return args;
  }
  while (args_left_ > 0) {
    if (!read_bulk()) return std::nullopt;
  }
  return std::exchange(args_, {});
}

std::optional<Args> split_quoted(std::string_view line) {
  Args args;
  for (std::size_t pos = 0;;) {
    while (pos < line.size() && is_blank(line[pos])) ++pos;
    if (pos == line.size()) return args;
    std::string& arg = args.emplace_back();
    while (pos < line.size() && !is_blank(line[pos])) {
      if (line[pos] != '"' && line[pos] != '\'') {
        arg += line[pos++];
      } else if (!read_quoted(line, pos, arg)) {
        return std::nullopt;
      }
    }
  }
}

std::string format_quoted(const Args& args) {
  Args quoted;
  for (const std::string_view arg : args) quoted.push_back(format_quoted(arg));
  return join_with_spaces(quoted);
}

void append_request(std::string& out, const Args& args) {
  append_size(out, '*', static_cast<std::int64_t>(args.size()));
  for (const std::string& arg : args) append_bulk(out, '$', "", arg);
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
      const bool verbatim = version > 2 && reply.wire_type == Reply::WireType::verbatim;
      return append_bulk(out, verbatim ? '=' : '$', verbatim ? "txt:" : "", reply.text);
    }
    case Reply::Type::array:
      return append_items(out, reply, version);
    case Reply::Type::nil:
      break;
  }
  out += version > 2                                      ? "_\r\n"
         : reply.wire_type == Reply::WireType::null_array ? "*-1\r\n"
                                                          : "$-1\r\n";
}

}  // namespace slotlab::protocol
