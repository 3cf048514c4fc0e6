// Formats the replies and events that the console prints, and finds an event by words of that text:
// "take step 4" selects "operator -> B: CLUSTER SETSLOT 7 NODE B (step 4)".
#include <fmt/format.h>

#include <algorithm>

#include "models/protocol/packet.h"
#include "models/protocol/resp.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/cluster/steps/event_executor.h"

namespace slotlab::steps {
namespace {

// Matches whole words, so that "A" selects "A crashes" but not "MIGRATING".
bool has_keywords(const std::string& label, const std::string& query) {
  const auto is_separator = [](char c) { return c == ':' || c == '(' || c == ')'; };
  std::string text = " " + to_lower(label) + " ";
  std::ranges::replace_if(text, is_separator, ' ');
  for (const std::string_view keyword : split_whitespace(query)) {
    std::string word = to_lower(keyword);
    std::ranges::replace_if(word, is_separator, ' ');
    while (word.ends_with(' ')) word.pop_back();
    if (text.find(" " + word + " ") == text.npos) return false;
  }
  return true;
}

std::string format_reply_value(const protocol::Reply& reply, std::size_t indent) {
  using Type = protocol::Reply::Type;
  if (reply.type == Type::status) return reply.text;
  if (reply.type == Type::error) return "(error) " + reply.text;
  if (reply.type == Type::integer) return fmt::format("(integer) {}", reply.number);
  if (reply.type == Type::nil) return "(nil)";
  if (reply.type == Type::bulk && reply.text.ends_with('\n')) {  // INFO, CLUSTER NODES
    std::string text = reply.text;
    std::erase(text, '\r');
    text.pop_back();
    return text;
  }
  if (reply.type == Type::bulk) {
    const std::string quoted = protocol::format_quoted({reply.text});
    return quoted.starts_with('"') ? quoted : '"' + quoted + '"';
  }
  std::string text;
  for (std::size_t i = 0; i < reply.items.size(); ++i) {
    const std::string number = fmt::format("{}) ", i + 1);
    if (i > 0) text += "\n" + std::string(indent, ' ');
    text += number + format_reply_value(reply.items[i], indent + number.size());
  }
  return text.empty() ? "(empty array)" : text;
}

}  // namespace

std::string format_reply(const protocol::Reply& reply, const protocol::Directory& directory) {
  std::string text = format_reply_value(reply, 0);
  for (const protocol::Identity& each : directory.identities) {
    replace_all(text, each.id, each.name);
    const std::string address = fmt::format(" {}:{}", each.ip, each.port);
    if (reply.is_error() && text.ends_with(address)) replace_all(text, address, " " + each.name);
  }
  return text;
}

std::string_view connection_name(std::uint8_t stream) {
  if (stream == protocol::kReplication) return "replication";
  return stream < protocol::kReplication ? "bus" : "migration";  // MIGRATE or atomic migration
}

std::string format_event(const sim::EventLabel& label) {
  return label.step.empty() ? label.text() : fmt::format("{} (step {})", label.text(), label.step);
}

// If several events have the keywords, prefers the one that is `query`, or else contains it
// verbatim.
sim::Action find_event_by_keywords(const sim::World& world, const std::string& query) {
  std::vector<sim::Action> matches, exact;
  std::string labels;
  for (const sim::Action action : world.enabled_actions()) {
    const std::string text = format_event(world.describe(action));
    if (text == query) return action;
    if (!has_keywords(text, query)) continue;
    matches.push_back(action);
    labels += "\n    " + text;
    if (text.find(query) != text.npos) exact.push_back(action);
  }
  if (exact.size() == 1) return exact.front();
  if (matches.size() == 1) return matches.front();
  if (matches.empty())
    throw scenario::ImpossibleStep("no enabled event matches " + quote_input(query));
  throw InputError(fmt::format("{} match {}; add keywords to select one:{}",
                               format_count(matches.size(), "enabled event"), quote_input(query),
                               labels));
}

}  // namespace slotlab::steps
