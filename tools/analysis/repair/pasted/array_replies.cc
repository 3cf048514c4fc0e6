// Parses CLUSTER SHARDS and CLUSTER SLOTS. The numbered, raw, RESP3 and JSON output of redis-cli
// all reduce to the same sequence of values, and the order of the values determines their nesting.
#include <algorithm>

#include "sim/base/text.h"
#include "tools/analysis/repair/pasted/pasted_text.h"

namespace slotlab::repair {
namespace {

struct ReplyValue {
  std::string_view text;
  PastedLine* line;
};

bool is_array_index(std::string_view token) {
  return (token.ends_with(')') || token.ends_with('#')) &&
         consists_of(token.substr(0, token.size() - 1), kDigits);
}

// Appends the values of a line. Empty strings are dropped, and so is text before the first array
// index or after the indexed value.
void append_values(PastedLine& line, std::vector<ReplyValue>& values) {
  if (line.text.starts_with("\",")) return;  // the remaining fields of a JSON log record
  auto tokens = split_at_any(line.text, " \t[]{},\"'");
  const auto index = std::ranges::find_if(tokens, is_array_index);
  const bool numbered = index != tokens.end();
  if (numbered) tokens.erase(tokens.begin(), index);
  bool expects_value = true;
  for (std::string_view token : tokens) {
    if (is_array_index(token) || token == "=>") {
      expects_value = true;
    } else if (token.starts_with("(empty")) {
      line.recognized = line.recognized || numbered;
      return;
    } else if (expects_value && token != "(integer)" && token != "(nil)" && token != ":") {
      if (token.starts_with(':') && consists_of(token.substr(1), kDigits)) token.remove_prefix(1);
      values.push_back({token, &line});
      expects_value = !numbered;
    }
  }
}

bool is_shard_field(std::string_view name) {
  for (const char* field : {"id", "port", "tls-port", "ip", "endpoint", "hostname", "role",
                            "replication-offset", "health", "availability-zone"}) {
    if (name == field) return true;
  }
  return false;
}

class ArrayReplyParser {
 public:
  explicit ArrayReplyParser(PastedText& text) : text_(text) {
    for (PastedLine& line : text.lines) {
      if (!line.recognized) append_values(line, values_);
    }
  }

  void run() {
    const std::size_t first_view = text_.views.size();
    bool skipped_node = false;
    while (at_ < values_.size()) {
      const std::size_t start = at_;
      if (read_shard() || read_slot_range()) {
        for (std::size_t i = start; i < at_; ++i) values_[i].line->recognized = true;
        continue;
      }
      if (view_ != nullptr && is_ellipsis(peek())) view_->partial = true;
      skipped_node = skipped_node || is_full_id(peek());
      if (equals_ignore_case(peek(), "cluster")) view_ = nullptr;  // the next command
      ++at_;
    }
    // Its entry was not understood, so its slots must not count as unassigned.
    for (std::size_t i = first_view; skipped_node && i < text_.views.size(); ++i)
      text_.views[i].partial = true;
  }

 private:
  using Fields = std::map<std::string_view, std::string>;

  std::string_view peek(std::size_t ahead = 0) const {
    return at_ + ahead < values_.size() ? values_[at_ + ahead].text : "";
  }

  std::optional<protocol::SlotRange> peek_range(std::size_t ahead) const {
    const auto first = protocol::parse_slot(peek(ahead));
    const auto last = protocol::parse_slot(peek(ahead + 1));
    if (!first || !last || *first > *last) return std::nullopt;
    return protocol::SlotRange{*first, *last};
  }

  // "slots" FIRST LAST ... "nodes" FIELD VALUE ...
  bool read_shard() {
    if (peek() != "slots") return false;
    std::vector<protocol::SlotRange> slots;
    while (const auto range = peek_range(1 + 2 * slots.size())) slots.push_back(*range);
    if (peek(1 + 2 * slots.size()) != "nodes") return false;
    PastedLine& start = *values_[at_].line;
    at_ += 2 + 2 * slots.size();
    std::vector<protocol::NodeLine> nodes;
    while (is_shard_field(peek())) {
      const PastedLine& line = *values_[at_].line;
      Fields fields = read_fields();
      // Valkey 9 appends the id of the shard.
      if (fields.contains("role")) nodes.push_back(make_shard_node(fields, line));
    }
    add_shard(View::Format::shards, start, slots, nodes);
    return true;
  }

  Fields read_fields() {
    Fields fields;
    while (is_shard_field(peek()) && !fields.contains(peek())) {
      const bool has_value = !peek(1).empty() && !is_shard_field(peek(1)) && peek(1) != "slots";
      fields[peek()] = has_value ? peek(1) : "";
      at_ += has_value ? 2 : 1;
    }
    return fields;
  }

  protocol::NodeLine make_shard_node(Fields& fields, const PastedLine& line) {
    protocol::NodeLine out;
    out.line = line.number;
    out.id = text_.read_id(fields["id"]);
    text_.read_address(fields["ip"] + ":" + fields[fields.contains("port") ? "port" : "tls-port"],
                       line, out);
    out.replica = fields["role"] == "replica";
    out.fail = fields["health"].starts_with("fail");
    if (out.replica) {
      text_.evidence.nodes[out.id].replication.offset =
          read_digits<std::uint64_t>(fields["replication-offset"]);
    }
    return out;
  }

  // Returns the number of values in HOST PORT ID, or 0. The host can be empty, and old servers omit
  // the id.
  std::size_t measure_endpoint(std::size_t ahead) const {
    if (consists_of(peek(ahead), kDigits)) return is_full_id(peek(ahead + 1)) ? 2 : 0;
    if (!consists_of(peek(ahead + 1), kDigits)) return 0;
    if (is_full_id(peek(ahead + 2))) return 3;
    return consists_of(peek(ahead), "0123456789.") && std::ranges::count(peek(ahead), '.') == 3 ? 2
                                                                                                : 0;
  }

  // FIRST LAST, then the endpoints of the master and its replicas.
  bool read_slot_range() {
    const auto range = peek_range(0);
    if (!range || measure_endpoint(2) == 0) return false;
    PastedLine& start = *values_[at_].line;
    at_ += 2;
    std::vector<protocol::NodeLine> nodes;
    while (const std::size_t size = measure_endpoint(0)) {
      const std::string address =
          consists_of(peek(), kDigits) ? ":0" : std::string(peek()) + ":" + std::string(peek(1));
      protocol::NodeLine& out = nodes.emplace_back();
      out.line = values_[at_].line->number;
      out.id = text_.read_id(is_full_id(peek(size - 1)) ? peek(size - 1) : address);
      out.replica = nodes.size() > 1;
      text_.read_address(address, *values_[at_].line, out);
      at_ += size;
      read_fields();  // optional metadata
    }
    add_shard(View::Format::slots, start, {*range}, nodes);
    return true;
  }

  // After a failover, a shard also lists its failed former master.
  void add_shard(View::Format format, PastedLine& start,
                 const std::vector<protocol::SlotRange>& slots,
                 const std::vector<protocol::NodeLine>& nodes) {
    if (nodes.empty()) return;
    const bool repeated = !slots.empty() && first_slots_.contains(slots.front().first);
    if (view_ == nullptr || view_->format != format || repeated) {
      view_ = &text_.start_view(format, start);
      first_slots_.clear();
      positions_.clear();
    }
    if (!slots.empty()) first_slots_.insert(slots.front().first);
    const protocol::NodeLine& owner = *std::ranges::min_element(
        nodes, {},
        [](const protocol::NodeLine& line) { return std::pair(line.replica, line.fail); });
    for (const protocol::NodeLine& line : nodes) {
      const auto [position, added] = positions_.emplace(line.id, view_->table.nodes.size());
      if (added) view_->table.nodes.push_back(line);
      protocol::NodeLine& listed = view_->table.nodes[position->second];
      listed.master = !listed.replica;
      listed.connected = !listed.fail;
      if (owner.replica) continue;
      if (listed.replica) listed.master_id = owner.id;
      if (&line == &owner) listed.slots.insert(listed.slots.end(), slots.begin(), slots.end());
    }
  }

  PastedText& text_;
  std::vector<ReplyValue> values_;
  std::size_t at_ = 0;
  PastedView* view_ = nullptr;
  std::set<protocol::Slot> first_slots_;          // of the shards in view_
  std::map<std::string, std::size_t> positions_;  // in view_, by id
};

}  // namespace

void parse_array_replies(PastedText& text) { ArrayReplyParser(text).run(); }

}  // namespace slotlab::repair
