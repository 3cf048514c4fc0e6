#include "tools/servers/compare/mismatch.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <utility>

#include "sim/base/text.h"
#include "tools/servers/process/log_reader.h"

namespace slotlab::compare {
namespace {

using replay::ObservedValue;

struct KindTraits {
  std::string subject = {}, query = {};  // see the functions of Mismatch with these names
  std::string description = "behaves differently";
};

KindTraits find_traits(const replay::Field& field) {
  using enum FieldKind;
  static const std::map<FieldKind, KindTraits> kTraits = {
      {crash, {"crash"}},
      {exit_status, {"exit", "", "has another exit status"}},
      {reply, {"reply"}},
      {wait, {"wait"}},
      {impossible_event, {"run"}},
      {role, {"role", "CLUSTER NODES", "lists other nodes or roles"}},
      {master, {"role", "CLUSTER NODES", "lists other nodes or roles"}},
      {slots, {"slots", "CLUSTER NODES", "has another owner for a slot"}},
      {config_epoch, {"epoch", "CLUSTER NODES", "has another epoch"}},
      {current_epoch, {"epoch", "CLUSTER INFO", "has another epoch"}},
      {open_slot,
       {"open-slot", "CLUSTER NODES", "differs in which slots are migrating or importing"}},
      {address, {"address", "CLUSTER NODES", "has another address for a node"}},
      {port, {"address", "CLUSTER NODES", "has another address for a node"}},
      {handshake, {"handshake", "CLUSTER NODES"}},
      {failure_flag, {"failure-flag", "CLUSTER NODES", "has other failure flags"}},
      {nofailover, {"nofailover", "CLUSTER NODES"}},
      {failure_reports,
       {"failure-reports", "CLUSTER COUNT-FAILURE-REPORTS", "counts other failure reports"}},
      {cluster_state, {"cluster-state", "CLUSTER INFO", "is in another cluster state"}},
      {atomic_migration, {"atomic-migration", "CLUSTER GETSLOTMIGRATIONS or MIGRATION STATUS ALL"}},
      {keys, {"keys", "KEYS *", "has other keys, values or TTLs"}},
      {packet, {"packet", "", "sends other packets on the cluster bus"}},
      {unmodelled_packet, {"packet", "", "sends other packets on the cluster bus"}},
      {info_replication, {"replication", "INFO replication", "has another replication state"}},
      {info_stats, {"replication", "INFO stats", "has another replication state"}},
      {cluster_links, {"cluster-links", "CLUSTER LINKS", "has other links on the cluster bus"}},
      {nodes_conf, {"nodes-conf", "", "has saved something else in nodes.conf"}},
      {synced_nodes_conf, {"fsync", "", "has synced something else to disk"}},
      {cluster_info, {"cluster-info", "CLUSTER INFO", "replies differently to CLUSTER INFO"}},
      {cluster_slots, {"cluster-slots", "CLUSTER SLOTS", "replies differently to CLUSTER SLOTS"}},
      {cluster_shards,
       {"cluster-shards", "CLUSTER SHARDS", "replies differently to CLUSTER SHARDS"}}};
  if (field.kind == key_read) return {"keys", field.query, kTraits.at(keys).description};
  if (field.kind == other) return {.subject = field.subject.value_or(field.label)};
  return kTraits.at(field.kind);
}

// Returns the words of a text that do not vary between runs. That excludes numbers, nodes (A, B1),
// their IDs and addresses (@A, %A), and keys ({b}x). A replica's rank in a log line (#1) is kept.
std::vector<std::string> list_plain_words(std::string text) {
  std::ranges::replace_if(text, [](char c) { return std::strchr(",;=+-", c) != nullptr; }, ' ');
  std::vector<std::string> words;
  for (const std::string_view word : split_whitespace(text)) {
    const bool is_plain = word.size() > 1 && word.find_first_of("0123456789{@%") == word.npos;
    if (is_plain || word.starts_with('#')) words.emplace_back(word);
  }
  return words;
}

// Returns the plain words that `other` lacks: "fail" for "flags master,fail" and "flags master".
std::string join_own_words(const std::string& text, const std::string& other) {
  std::vector<std::string> words = list_plain_words(text);
  for (const std::string& shared : list_plain_words(other)) std::erase(words, shared);
  return join_with_spaces(words);
}

// Returns the words of a text that are numbers, such as an epoch or a TTL.
std::vector<std::int64_t> list_numbers(const std::string& text) {
  std::vector<std::int64_t> numbers;
  for (const std::string_view word : split_whitespace(text)) {
    if (const auto number = read_number<std::int64_t>(word)) numbers.push_back(*number);
  }
  return numbers;
}

// Returns the prefix of the error with which a reply redirects the client, or "" if it has none.
std::string find_redirection(const std::string& reply) {
  for (const char* code : {"MOVED ", "ASK ", "TRYAGAIN ", "CLUSTERDOWN ", "CROSSSLOT "}) {
    if (reply.find(code) != std::string::npos) return code;
  }
  return {};
}

// Whether the values are two amounts of the same thing: the epochs "3" and "2", or the TTLs
// "about 100 s" and "about 200 s". The numbers in other values, such as an address, have no order.
bool differs_in_amount(const Mismatch& mismatch) {
  const bool is_number = read_number<std::int64_t>(mismatch.old_value).has_value();
  return (is_number || mismatch.is_about_keys()) &&
         list_plain_words(mismatch.old_value) == list_plain_words(mismatch.new_value) &&
         list_numbers(mismatch.old_value) != list_numbers(mismatch.new_value);
}

using FieldKey = std::pair<std::string, replay::Field>;  // a node and one of its fields

// Follows the values of one side from event to event. A state, such as an epoch, keeps its value
// until it is observed again. An output (a reply or packet) lasts for one event. Only an output has
// a `default_output`, which is its value on a side that has not recorded it.
class RecordReader {
 public:
  explicit RecordReader(const Record& record) : unread_(record.observations) {}

  // Reads the next event, and adds an observation for each of its fields to `changed`.
  void read(std::size_t event, std::map<FieldKey, const ObservedValue*>& changed) {
    outputs_.clear();
    for (; !unread_.empty() && unread_.front().event <= event; unread_ = unread_.subspan(1)) {
      const ObservedValue& each = unread_.front();
      const FieldKey key(each.node, each.field);
      changed[key] = &each;
      if (each.default_output) {  // a reply or packet
        outputs_[key].push_back(each.value);
      } else {
        states_[key] = each.value;
      }
    }
  }

  // Returns this side's value of a field that either side has observed.
  std::string find_value(const ObservedValue& observed) const {
    const FieldKey key(observed.node, observed.field);
    if (outputs_.contains(key)) return fmt::format("{}", fmt::join(outputs_.at(key), "; "));
    if (observed.default_output) return *observed.default_output;
    return find_or_default(states_, key, "none");
  }

 private:
  std::span<const ObservedValue> unread_;
  std::map<FieldKey, std::string> states_;
  std::map<FieldKey, std::vector<std::string>> outputs_;  // of the latest event
};

// Compares the initial state, which is event 0, and the events before `first_omitted`.
std::vector<Mismatch> compare_observations(const Record& old_record, const Record& new_record,
                                           std::size_t first_omitted) {
  RecordReader old_side(old_record), new_side(new_record);
  std::vector<Mismatch> mismatches;
  for (std::size_t event = 0; event < first_omitted; ++event) {
    std::map<FieldKey, const ObservedValue*> changed;
    old_side.read(event, changed);
    new_side.read(event, changed);
    for (const auto& [key, observed] : changed) {
      Mismatch values{.event = event,
                      .node = observed->node,
                      .field = observed->field,
                      .old_value = old_side.find_value(*observed),
                      .new_value = new_side.find_value(*observed)};
      if (values.old_value != values.new_value) mismatches.push_back(std::move(values));
    }
  }
  std::ranges::stable_sort(
      mismatches, {}, [](const Mismatch& each) { return std::pair(each.event, each.field.kind); });
  return mismatches;
}

bool is_same_end(const RunEnd& a, const RunEnd& b) {
  if (a.event != b.event || a.node != b.node || a.field != b.field) return false;
  // If neither side can execute an event, the reasons do not matter. They may name a binary's path.
  if (a.field.kind == FieldKind::impossible_event) return true;
  if (a.field.kind != FieldKind::crash) return a.value == b.value;
  return list_plain_words(a.value) == list_plain_words(b.value);  // ignores source line numbers
}

// Returns the earlier end, or nullopt if both sides complete the run. At the same event, that of
// the new side is preferred, unless it would hide a crash of the old side.
std::optional<RunEnd> find_first_end(const Record& old_record, const Record& new_record) {
  const std::optional<RunEnd>&old_end = old_record.end, &new_end = new_record.end;
  if (!old_end || !new_end) return old_end ? old_end : new_end;
  if (old_end->event != new_end->event) return old_end->event < new_end->event ? old_end : new_end;
  return old_end->field.kind == FieldKind::crash ? old_end : new_end;
}

// Returns the mismatch for two records that end differently, in terms of the field of `first`.
Mismatch describe_ends(const Record& old_record, const Record& new_record, const RunEnd& first) {
  const auto stops = [&](const Record& side) { return side.end && side.end->event == first.event; };
  const auto find_value = [&](const Record& side) {
    if (!stops(side)) return first.normal_value;
    if (side.end->node == first.node && side.end->field == first.field) return side.end->value;
    // This side stops at the same event, but for another reason: "(B process: hangs)".
    return fmt::format("({} {}: {})", side.end->node, side.end->field.name, side.end->value);
  };
  return {.event = first.event,
          .node = first.node,
          .field = first.field,
          .old_value = find_value(old_record),
          .new_value = find_value(new_record),
          .ends_old_run = stops(old_record),
          .ends_new_run = stops(new_record)};
}

std::vector<std::string> list_log_messages(const Mismatch& mismatch, const Record& record) {
  std::vector<std::string> messages;
  for (const ObservedValue& log : record.logs) {
    const bool is_startup = log.event == 0;
    if (is_startup || log.event > mismatch.event || log.node != mismatch.node) continue;
    append_range(messages, cluster::parse_log_messages(log.value));
  }
  return messages;
}

std::optional<EarlyEnd> find_shared_end(const std::optional<RunEnd>& a,
                                        const std::optional<RunEnd>& b) {
  if (!a || !b || !is_same_end(*a, *b)) return std::nullopt;
  return EarlyEnd{
      .place = fmt::format("event {}{}", a->event, a->node.empty() ? "" : ", " + a->node),
      .reason = a->field.name + ": " + a->value};
}

}  // namespace

bool Mismatch::is_routing() const {
  const bool is_data_reply = field.kind == FieldKind::reply && event_kind == kDataCommand;
  if (!is_data_reply && field.kind != FieldKind::key_read) return false;
  return !find_redirection(old_value).empty() || !find_redirection(new_value).empty();
}

bool Mismatch::is_about_keys() const {
  return field.kind == FieldKind::keys || (field.kind == FieldKind::key_read && !is_routing());
}

std::string Mismatch::subject() const {
  return is_routing() ? "routing" : find_traits(field).subject;
}

std::string Mismatch::describe_new_node() const {
  return is_routing() ? "redirects clients differently" : find_traits(field).description;
}

bool Mismatch::affects_state() const {
  using enum FieldKind;
  const std::set derived = {nodes_conf,   synced_nodes_conf, key_read,
                            cluster_info, cluster_slots,     cluster_shards};
  const auto is_error = [](const std::string& value) { return value.find("ERR ") != value.npos; };
  // A command that both sides refuse changes the state of neither, whatever the text of the error.
  return !derived.contains(field.kind) && !(is_error(old_value) && is_error(new_value));
}

std::string Mismatch::query() const { return find_traits(field).query; }

std::string Mismatch::symptom() const {
  if (is_routing())  // "ASK > MOVED "
    return fmt::format("{}> {}", find_redirection(old_value), find_redirection(new_value));
  std::string label = field.label;
  std::ranges::replace(label, '-', ' ');  // as list_plain_words() does in the values
  if (differs_in_amount(*this))           // "current epoch: less"
    return label + (list_numbers(new_value) > list_numbers(old_value) ? ": more" : ": less");
  // "state of slot: importing from > none"
  return fmt::format("{}: {} > {}", label, join_own_words(old_value, new_value),
                     join_own_words(new_value, old_value));
}

std::string Mismatch::name() const {
  const std::set queries = {FieldKind::cluster_info, FieldKind::cluster_links,
                            FieldKind::cluster_shards, FieldKind::cluster_slots};
  return is_routing() || queries.contains(field.kind) ? subject() : event_kind + "/" + subject();
}

RunComparison compare_records(const Record& old_record, const Record& new_record) {
  const std::optional<RunEnd> first_end = find_first_end(old_record, new_record);
  const bool is_old_longer = old_record.events.size() > new_record.events.size();
  const std::vector<RecordedEvent>& events = is_old_longer ? old_record.events : new_record.events;
  // Events are numbered from 1. The one at which a side stops is observed only in part.
  const std::size_t first_omitted = first_end ? first_end->event : events.size() + 1;
  RunComparison result{
      .mismatches = compare_observations(old_record, new_record, first_omitted),
      .events = first_end ? first_end->event : events.size(),
      .replies_and_views = std::min(old_record.replies_and_views, new_record.replies_and_views)};
  result.shared_error = find_shared_end(old_record.first_error, new_record.first_error);
  result.shared_timeout = find_shared_end(old_record.first_timeout, new_record.first_timeout);
  if (const auto shared = find_shared_end(old_record.end, new_record.end)) {
    const bool is_crash = old_record.end->field.kind == FieldKind::crash;
    (is_crash ? result.shared_crash : result.why_incomplete) = shared;
  } else if (first_end) {
    result.mismatches.push_back(describe_ends(old_record, new_record, *first_end));
  }
  for (Mismatch& each : result.mismatches) {
    each.event_kind = each.is_in_initial_state() ? "start" : events.at(each.event - 1).kind;
  }
  return result;
}

std::vector<std::string> list_own_log_lines(const Mismatch& mismatch, const Record& record,
                                            const Record& other) {
  constexpr std::size_t kMaxLines = 3;
  std::multiset<std::vector<std::string>> known;  // without times and offsets, which always differ
  for (const std::string& line : list_log_messages(mismatch, other))
    known.insert(list_plain_words(line));
  std::vector<std::string> lines;
  for (const std::string& line : list_log_messages(mismatch, record)) {
    const bool is_shared = !known.extract(list_plain_words(line)).empty();  // removes one copy
    if (!is_shared) lines.push_back(line);
  }
  if (lines.size() > kMaxLines) lines.erase(lines.begin(), lines.end() - kMaxLines);
  return lines;
}

}  // namespace slotlab::compare
