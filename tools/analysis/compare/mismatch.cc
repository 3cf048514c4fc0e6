#include "tools/analysis/compare/mismatch.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <utility>

#include "sim/base/text.h"

namespace slotlab::compare {
namespace {

using replay::Observation;

struct SubjectRow {
  std::string_view field_prefix, subject;
  std::string_view query = {};
  bool is_derived = false;
};

// The rows are in the order of Mismatch::rank(). The last one matches any field.
constexpr SubjectRow kSubjects[] = {
    {"process", "crash"},
    {"child process", "crash"},
    {"exit status", "exit"},
    {"reply", "reply"},
    {"role", "role", "CLUSTER NODES"},
    {"master of", "role", "CLUSTER NODES"},
    {"slots", "slots", "CLUSTER NODES"},
    {"config epoch", "epoch", "CLUSTER NODES"},
    {"current epoch", "epoch", "CLUSTER INFO"},
    {"state of slot", "open-slot", "CLUSTER NODES"},
    {"address of", "address", "CLUSTER NODES"},
    {"port of", "address", "CLUSTER NODES"},
    {"handshake", "handshake", "CLUSTER NODES"},
    {"failure flag", "failure-flag", "CLUSTER NODES"},
    {"nofailover", "nofailover", "CLUSTER NODES"},
    {"failure reports", "failure-reports", "CLUSTER COUNT-FAILURE-REPORTS"},
    {"cluster state", "cluster-state", "CLUSTER INFO"},
    {"atomic migration", "atomic-migration", "CLUSTER GETSLOTMIGRATIONS or MIGRATION STATUS ALL"},
    {"key", "keys", "KEYS *"},
    {"packet", "packet"},
    {"wait", "wait"},
    {"INFO replication", "replication", "INFO replication"},
    {"INFO stats", "replication", "INFO stats"},
    {"CLUSTER LINKS", "cluster-links", "CLUSTER LINKS"},
    {"nodes.conf:", "nodes-conf", "", true},
    {"nodes.conf after", "fsync", "", true},
    {"read ", "routing", "", true},
    {"CLUSTER INFO", "cluster-info", "CLUSTER INFO", true},
    {"CLUSTER SLOTS", "cluster-slots", "CLUSTER SLOTS", true},
    {"CLUSTER SHARDS", "cluster-shards", "CLUSTER SHARDS", true},
    {"", ""}};

// Returns the words of a text, without numbers and the names of nodes and keys. A rank, such as #1
// in a log, counts as a word.
std::vector<std::string> list_plain_words(std::string text) {
  std::ranges::replace_if(text, [](char c) { return std::strchr(",;=+-", c) != nullptr; }, ' ');
  std::vector<std::string> words;
  for (const std::string_view word : split_whitespace(text)) {
    const bool is_plain = word.size() > 1 && word.find_first_of("0123456789{@%") == word.npos;
    if (is_plain || word.starts_with('#')) words.emplace_back(word);
  }
  return words;
}

// Returns the plain words of `text` that `other` lacks.
std::string join_own_words(const std::string& text, const std::string& other) {
  std::vector<std::string> words = list_plain_words(text);
  for (const std::string& shared : list_plain_words(other)) std::erase(words, shared);
  return join_with_spaces(words);
}

// Returns the words of a text that are numbers, such as the TTL in "about 9000 s".
std::vector<std::int64_t> list_numbers(const std::string& text) {
  std::vector<std::int64_t> numbers;
  for (const std::string_view word : split_whitespace(text)) {
    if (const auto number = read_number<std::int64_t>(word)) numbers.push_back(*number);
  }
  return numbers;
}

bool is_crash_field(const std::string& field) { return field.ends_with("process"); }

// Returns the error code with which a reply redirects the client, or "".
std::string find_redirection(const std::string& reply) {
  for (const char* code : {"MOVED ", "ASK ", "TRYAGAIN ", "CLUSTERDOWN ", "CROSSSLOT "}) {
    if (reply.find(code) != std::string::npos) return code;
  }
  return {};
}

using FieldKey = std::pair<std::string, std::string>;  // a node and one of its fields

// Follows the values of one side from event to event.
class RecordReader {
 public:
  explicit RecordReader(const Record& record) : unread_(record.observations) {}

  // Reads the next event, and adds an observation for each of its fields to `changed`.
  void read(std::size_t event, std::map<FieldKey, const Observation*>& changed) {
    outputs_.clear();
    for (; !unread_.empty() && unread_.front().event <= event; unread_ = unread_.subspan(1)) {
      const Observation& each = unread_.front();
      const FieldKey key(each.node, each.field);
      changed[key] = &each;
      if (each.default_output) {  // a reply or packet, which unlike a state lasts for one event
        outputs_[key].push_back(each.value);
      } else {
        states_[key] = each.value;
      }
    }
  }

  // Returns this side's value of a field that either side has observed.
  std::string find_value(const Observation& observed) const {
    const FieldKey key(observed.node, observed.field);
    if (outputs_.contains(key)) return fmt::format("{}", fmt::join(outputs_.at(key), "; "));
    if (observed.default_output) return *observed.default_output;  // a usual output is omitted
    return states_.contains(key) ? states_.at(key) : "none";
  }

 private:
  std::span<const Observation> unread_;
  std::map<FieldKey, std::string> states_;
  std::map<FieldKey, std::vector<std::string>> outputs_;  // of the latest event
};

// Compares the events with numbers below `limit`.
std::vector<Mismatch> compare_observations(const Record& old_record, const Record& new_record,
                                           std::size_t limit) {
  RecordReader old_side(old_record), new_side(new_record);
  std::vector<Mismatch> mismatches;
  for (std::size_t event = 0; event < limit; ++event) {
    std::map<FieldKey, const Observation*> changed;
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
  std::ranges::stable_sort(mismatches, {},
                           [](const Mismatch& each) { return std::pair(each.event, each.rank()); });
  return mismatches;
}

// Whether two records end alike. A crash may name a line number, and an impossible event a path.
bool is_same_end(const Observation& a, const Observation& b) {
  if (a.event != b.event || a.node != b.node || a.field != b.field) return false;
  if (is_crash_field(a.field)) return list_plain_words(a.value) == list_plain_words(b.value);
  return a.field == kImpossibleField || a.value == b.value;
}

// Returns the mismatch for two records that end differently. Its node and field come from the new
// record's end, unless only the old record ends at `event` or the old server has crashed.
// REQUIRES: at least one record has an end at `event`, and none has an earlier one.
Mismatch describe_ends(const Record& old_record, const Record& new_record, std::size_t event) {
  const auto ends = [&](const Record& record) { return record.end && record.end->event == event; };
  const bool has_old_crashed = ends(old_record) && is_crash_field(old_record.end->field);
  const bool shows_new = ends(new_record) && !has_old_crashed;
  const Record& shown = shows_new ? new_record : old_record;
  const Record& other = shows_new ? old_record : new_record;
  const Observation& stop = *shown.end;
  std::string other_value = stop.default_output.value();  // the value of a side that continues
  if (ends(other)) {
    const Observation& end = *other.end;
    const bool is_same_field = end.node == stop.node && end.field == stop.field;
    other_value =
        is_same_field ? end.value : fmt::format("({} {}: {})", end.node, end.field, end.value);
  }
  return {.event = event,
          .node = stop.node,
          .field = stop.field,
          .old_value = shows_new ? other_value : stop.value,
          .new_value = shows_new ? stop.value : other_value,
          .ends_old_run = ends(old_record),
          .ends_new_run = ends(new_record)};
}

std::vector<std::string> list_log_messages(const Mismatch& mismatch, const Record& record) {
  std::vector<std::string> messages;
  for (const Observation& log : record.logs) {
    const bool is_startup = log.event == 0;
    if (is_startup || log.event > mismatch.event || log.node != mismatch.node) continue;
    for (const std::string_view line : split(log.value, '\n')) {
      // In "1:M 14 Nov 2023 22:13:22.000 * text", the log level is * (notice) or # (warning).
      const std::size_t level = std::min(line.find(" * "), line.find(" # "));
      if (level != line.npos) messages.emplace_back(line.substr(level + 3));
    }
  }
  return messages;
}

}  // namespace

std::string Mismatch::subject() const {
  const bool has_redirection = !find_redirection(old_value + new_value).empty();
  if (field.starts_with("read ") && !has_redirection) return "keys";  // "read GET k" was served
  if (field.starts_with("reply") && event_kind == "command" && has_redirection) return "routing";
  const std::string listed(kSubjects[rank()].subject);
  return listed.empty() ? to_lower(field.substr(0, field.find(' '))) : listed;
}

std::size_t Mismatch::rank() const {
  std::size_t row = 0;
  while (!field.starts_with(kSubjects[row].field_prefix)) ++row;
  return row;
}

bool Mismatch::is_derived() const {
  const auto is_error = [](const std::string& value) { return value.find("ERR ") != value.npos; };
  // A command that both sides refuse changes the state of neither, whatever the text of the error.
  return kSubjects[rank()].is_derived || (is_error(old_value) && is_error(new_value));
}

std::string Mismatch::query() const {
  const SubjectRow& row = kSubjects[rank()];
  return row.subject == "routing" ? field.substr(row.field_prefix.size()) : std::string(row.query);
}

std::string Mismatch::symptom() const {
  // A change of routing shows in the replies to many commands.
  if (subject() == "routing")
    return find_redirection(old_value) + "> " + find_redirection(new_value);
  // A key is read with several prefixes, as in "read READONLY; ASKING; PTTL k".
  std::string what = join_with_spaces(list_plain_words(field));
  if (field.starts_with("read ")) what = list_plain_words(field).back();
  const auto old_numbers = list_numbers(old_value), new_numbers = list_numbers(new_value);
  // Numbers vary between runs, so only the direction of a change in an epoch or a TTL is kept.
  const bool is_quantity = subject() == "keys" || read_number<std::int64_t>(old_value);
  if (is_quantity && old_numbers != new_numbers &&
      list_plain_words(old_value) == list_plain_words(new_value)) {
    return what + (new_numbers > old_numbers ? ": more" : ": less");
  }
  return fmt::format("{}: {} > {}", what, join_own_words(old_value, new_value),
                     join_own_words(new_value, old_value));
}

std::string Mismatch::name() const {
  const std::string what = subject();
  const bool is_own_query = what == "routing" || field.starts_with("CLUSTER ");
  return is_own_query ? what : event_kind + "/" + what;
}

const std::vector<RecordedEvent>& select_longer_events(const Record& old_record,
                                                       const Record& new_record) {
  return (old_record.events.size() > new_record.events.size() ? old_record : new_record).events;
}

RunComparison compare_records(const Record& old_record, const Record& new_record) {
  const auto find_end = [](const Record& record) {
    return record.end ? record.end->event : SIZE_MAX;
  };
  const std::size_t limit = std::min(find_end(old_record), find_end(new_record));
  const std::vector<RecordedEvent>& events = select_longer_events(old_record, new_record);
  RunComparison result{
      .events = std::min(events.size(), limit),
      .replies_and_views = std::min(old_record.replies_and_views, new_record.replies_and_views)};
  result.mismatches =
      compare_observations(old_record, new_record, std::min(events.size() + 1, limit));
  if (old_record.end && new_record.end && is_same_end(*old_record.end, *new_record.end)) {
    const Observation& end = *old_record.end;
    (is_crash_field(end.field) ? result.shared_crash : result.lost) =
        fmt::format("event {}: {}{}{}: {}", end.event, end.node, end.node.empty() ? "" : ", ",
                    end.field, end.value);
  } else if (limit != SIZE_MAX) {
    result.mismatches.push_back(describe_ends(old_record, new_record, limit));
  }
  for (Mismatch& each : result.mismatches) {
    each.event_kind = each.event == 0 ? "start" : events.at(each.event - 1).kind;  // 1-based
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
    if (known.extract(list_plain_words(line)).empty()) lines.push_back(line);
  }
  if (lines.size() > kMaxLines) lines.erase(lines.begin(), lines.end() - kMaxLines);
  return lines;
}

}  // namespace slotlab::compare
