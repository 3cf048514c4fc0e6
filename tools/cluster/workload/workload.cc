#include "tools/cluster/workload/workload.h"

#include <utility>

#include "models/properties/violation_kinds.h"
#include "sim/base/text.h"

namespace slotlab::cluster {
namespace {

using scenario::DataType;

constexpr std::uint64_t kWorkloadCommands = 40;
constexpr const char* kLongExpirySeconds = "10000000";  // longer than any run

struct KeyCommands {
  protocol::Args write, read;  // adds one element; returns all elements
};

KeyCommands make_commands(DataType type, const std::string& key, const std::string& element = {}) {
  switch (type) {
    case DataType::string:
      return {{"APPEND", key, element + " "}, {"GET", key}};
    case DataType::list:
      return {{"RPUSH", key, element}, {"LRANGE", key, "0", "-1"}};
    case DataType::set:
      return {{"SADD", key, element}, {"SMEMBERS", key}};
    case DataType::hash:
      return {{"HSET", key, element, element}, {"HVALS", key}};
    case DataType::zset:
      return {{"ZADD", key, element, element}, {"ZRANGE", key, "0", "-1"}};
    case DataType::stream:
      return {{"XADD", key, "*", "element", element}, {"XRANGE", key, "-", "+"}};
    case DataType::expiry:  // a string with a TTL
      break;
  }
  return {{"SET", key, element, "EX", kLongExpirySeconds}, {"GET", key}};
}

}  // namespace

void record_write(client::Register& history, const client::RegisterValue& value,
                  const std::optional<protocol::Reply>& reply) {
  if (reply && reply->is_error()) return;  // a rejected write has no effect
  const client::OpId id =
      history.begin({value ? client::OpKind::write : client::OpKind::remove, value.value_or("")});
  if (!reply) return;  // the write stays pending
  // The reply to DEL shows whether the key existed; for other writes, `deleted` is ignored. If the
  // reply contradicts the history, restart the history here, because only reads report a lost key.
  const auto deleted = reply->number > 0 ? client::RegisterValue("") : std::nullopt;
  if (!history.complete(id, deleted)) history = client::Register(value);
}

std::optional<ElementWrite> parse_element_write(const protocol::Args& args) {
  if (args.size() < 3 || args.size() > 5 || args[0] == "CLUSTER") return std::nullopt;
  // The element is the last argument (APPEND adds a space to it), except in SET ... EX.
  const std::string& last = args.back();
  const std::string element =
      last == kLongExpirySeconds ? args[2] : last.substr(0, last.find_last_not_of(' ') + 1);
  for (std::size_t i = 0; i < scenario::kDataTypeNames.size(); ++i) {
    const auto [write, read] = make_commands(static_cast<DataType>(i), args[1], element);
    if (write == args) return ElementWrite{element, read};
  }
  return std::nullopt;
}

std::multiset<std::string> extract_elements(const protocol::Reply& reply) {
  std::multiset<std::string> elements;
  for (const std::string_view element : split_whitespace(reply.text)) elements.emplace(element);
  for (const protocol::Reply& item : reply.items) {
    const protocol::Reply* value = &item;
    while (!value->items.empty()) value = &value->items.back();  // stream entry: its last field
    elements.insert(value->text);
  }
  return elements;
}

Workload::Workload(EventLoop& loop, scenario::WorkloadAction spec, std::string suffix,
                   sim::Random random, ExchangeHandler observer)
    : loop_(loop),
      spec_(std::move(spec)),
      suffix_(std::move(suffix)),
      random_(random),
      client_(loop, std::move(observer)) {}

void Workload::start(std::function<void()> on_done) {
  on_done_ = std::move(on_done);
  end_ = loop_.cluster().now() + spec_.duration;
  send_next_command();
}

std::string Workload::make_key(const std::string& tag, DataType type) const {
  return "{" + tag + "}" + scenario::kDataTypeNames[static_cast<std::size_t>(type)] + suffix_;
}

void Workload::schedule_next_command() {
  if (loop_.cluster().now() >= end_) return on_done_();
  const sim::Duration pause{1 + random_.between(0, 2 * spec_.duration.us / kWorkloadCommands)};
  loop_.schedule(pause, [this] { send_next_command(); });
}

// Half of the commands are checked writes. The others exercise routing and lazy expiry.
void Workload::send_next_command() {
  const std::string& tag = spec_.tags[random_.below(spec_.tags.size())];
  const DataType type = spec_.types[random_.below(spec_.types.size())];
  if (random_.bernoulli(1, 2)) return write_element(tag, type);
  const std::string key = make_key(tag, type);
  protocol::Args args = make_commands(type, key).read;
  if (random_.bernoulli(1, 2)) {
    if (type == DataType::expiry) {
      const std::uint64_t duration_ms = spec_.duration.us / 1000;
      const std::uint64_t lifetime_ms = 1 + random_.between(0, duration_ms / 4);
      args = {"SET", key, "short-lived", "PX", std::to_string(lifetime_ms)};
    } else {
      args = {"EXISTS", key, make_key(tag, DataType::expiry)};  // a multi-key command
    }
  }
  client_.execute(std::move(args), [this](const Exchange&) { schedule_next_command(); });
}

void Workload::write_element(const std::string& tag, DataType type) {
  const std::string element = std::to_string(++write_count_);
  // SET replaces the value, so each such write needs a key of its own.
  const std::string key = make_key(tag, type) + (type == DataType::expiry ? ":" + element : "");
  keys_[key].type = type;
  const auto on_reply = [this, key, element](const Exchange& exchange) {
    Element& written = keys_[key].elements[element];
    record_write(written.presence, element, exchange.reply);
    written.node = exchange.node;
    if (exchange.succeeded()) ++acknowledged_writes_;
    schedule_next_command();
  };
  client_.execute(make_commands(type, key, element).write, on_reply);
}

void Workload::check_key(const std::string& key, const KeyHistory& history, ValueCheck& result) {
  const auto value = client_.read_even_if_down(make_commands(history.type, key).read);
  const auto ttl = value ? client_.read_even_if_down({"PTTL", key}) : std::nullopt;
  std::vector<std::string> acknowledged;
  for (const auto& [element, written] : history.elements)
    if (!written.presence.possible_values().contains(std::nullopt)) acknowledged.push_back(element);
  if (!ttl) {
    result.unreadable_keys[key] = acknowledged;
    return;
  }
  const std::multiset<std::string> elements = extract_elements(*value);
  using enum properties::Violation::Kind;
  const auto add = [&](properties::Violation violation) {
    violation.property = properties::kWorkloadValues;
    violation.key = key;
    result.anomalies.push_back(std::move(violation));
  };
  for (const std::string& element : acknowledged) {
    if (elements.contains(element)) continue;
    add({.kind = lost_element, .nodes = {history.elements.at(element).node}, .values = {element}});
  }
  for (const std::string& element : std::set(elements.begin(), elements.end())) {
    const auto written = history.elements.find(element);
    const bool is_possible = written != history.elements.end() &&
                             written->second.presence.possible_values().contains(element);
    if (is_possible && elements.count(element) == 1) continue;
    add({.kind = surplus_element, .values = {quote_input(element)}});
  }
  const bool expires = ttl->number >= 0;
  if (!elements.empty() && expires != (history.type == DataType::expiry)) {
    add({.kind = expires ? gained_expiry : lost_expiry});
  }
}

ValueCheck Workload::check_values() {
  ValueCheck result;
  for (const auto& [key, history] : keys_) check_key(key, history, result);
  return result;
}

}  // namespace slotlab::cluster
