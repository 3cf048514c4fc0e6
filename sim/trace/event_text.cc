#include "sim/trace/event_text.h"

#include <algorithm>
#include <iterator>

#include "sim/base/text.h"
#include "sim/system/fault_kinds.h"
#include "sim/trace/escape.h"

namespace slotlab::sim {
namespace {

// Indexed by EventKind, up to the faults. These names are part of the trace format.
constexpr std::string_view kEventKindNames[] = {"deliver", "step",    "connect", "disconnect",
                                                "close",   "command", "reply",   "control"};
constexpr std::size_t kFirstFault = std::size(kEventKindNames);
static_assert(kFirstFault == static_cast<std::size_t>(EventKind::crash));

// Returns "" for the recovery from a fault that has none.
std::string_view get_event_name(std::size_t kind) {
  if (kind < kFirstFault) return kEventKindNames[kind];
  const FaultHandler& fault = find_fault_handler(static_cast<FaultKind>((kind - kFirstFault) / 2));
  return (kind - kFirstFault) % 2 == 0 ? fault.name : fault.recovery_name;
}

std::optional<EventKind> find_kind_by_name(std::string_view name) {
  for (std::size_t kind = 0; kind < kFirstFault + 2 * kRuleFaultKindCount; ++kind) {
    if (!name.empty() && get_event_name(kind) == name) return static_cast<EventKind>(kind);
  }
  return std::nullopt;
}

bool needs_quotes(std::string_view token) {
  const auto is_special = [](char c) {
    return c <= ' ' || c > '~' || c == '"' || c == '#' || c == '\\';
  };
  return token.empty() || token.back() == ':' || token == "->" ||
         std::ranges::any_of(token, is_special);
}

void append_token(std::string& out, std::string_view token) {
  out += ' ';
  if (!needs_quotes(token)) {
    out += token;
    return;
  }
  out += '"';
  for (const char c : escape_line(token)) {
    out += c == '"' ? "\\x22" : c == '#' ? "\\x23" : std::string_view(&c, 1);
  }
  out += '"';
}

bool consume_prefix(std::string_view& rest, std::string_view prefix) {
  if (!rest.starts_with(prefix)) return false;
  rest.remove_prefix(prefix.size());
  return true;
}

std::string_view consume_until(std::string_view& rest, std::string_view delimiters) {
  const std::string_view part = rest.substr(0, rest.find_first_of(delimiters));
  rest.remove_prefix(part.size());
  return part;
}

// The result is unspecified if the token is malformed.
std::string consume_token(std::string_view& rest) {
  if (consume_prefix(rest, "\"")) {
    const auto unescaped = unescape_line(consume_until(rest, "\""));
    consume_prefix(rest, "\"");
    const std::string* token = std::get_if<std::string>(&unescaped);
    return token == nullptr ? std::string() : *token;
  }
  std::string_view token = rest.substr(0, rest.find(' '));
  if (token.ends_with(':')) token.remove_suffix(1);
  rest.remove_prefix(token.size());
  return std::string(token);
}

}  // namespace

std::string format_event_id(const EventId& id) {
  std::string out(get_event_name(static_cast<std::size_t>(id.kind)));
  if (id.variant != 0) append_number(out += '/', id.variant);
  if (!id.actor.empty()) append_token(out, id.actor);
  if (!id.peer.empty()) append_token(out += " ->", id.peer);
  if (!id.args.empty()) out += ':';
  for (const std::string& arg : id.args) append_token(out, arg);
  return out;
}

std::optional<EventId> parse_event_id(std::string_view text) {
  std::string_view rest = text;
  const std::optional<EventKind> kind = find_kind_by_name(consume_until(rest, "/ :"));
  if (!kind) return std::nullopt;
  EventId id{.kind = *kind};
  if (consume_prefix(rest, "/")) {
    id.variant = read_number<std::uint32_t>(consume_until(rest, " :")).value_or(0);
  }
  if (!rest.starts_with(" -> ") && consume_prefix(rest, " ")) id.actor = consume_token(rest);
  if (consume_prefix(rest, " -> ")) id.peer = consume_token(rest);
  if (consume_prefix(rest, ":")) {
    while (consume_prefix(rest, " ")) id.args.push_back(consume_token(rest));
  }
  // Rejects malformed tokens, trailing text and non-canonical spellings.
  if (format_event_id(id) != text) return std::nullopt;
  return id;
}

}  // namespace slotlab::sim
