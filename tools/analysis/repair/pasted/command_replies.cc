#include "tools/analysis/repair/pasted/command_replies.h"

#include <algorithm>
#include <deque>
#include <map>
#include <string_view>
#include <utility>

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"
#include "tools/analysis/repair/evidence/info_text.h"

namespace slotlab::repair {
namespace {

using Tokens = std::vector<std::string_view>;
using protocol::Slot;

constexpr std::size_t kMaxPendingQueries = 200'000;
constexpr const char* kNoReply = "this command has no complete reply";

// Returns a command's target, from `redis-cli -h HOST -p PORT ...` or the prompt "HOST:PORT>".
std::string parse_target_address(const Tokens& tokens, std::size_t end) {
  std::string host = "127.0.0.1", port = "6379";
  for (std::size_t i = 0; i < end; ++i) {
    const std::string_view token = tokens[i];
    if (token.ends_with('>') && token.find(':') != token.npos) {
      return std::string(token.substr(0, token.size() - 1));
    }
    if (token == "-h" && i + 1 < end) host = tokens[i + 1];
    if (token == "-p" && i + 1 < end) port = tokens[i + 1];
  }
  return host + ":" + port;
}

// Returns the slots of a shell loop such as `for slot in 7 $(seq 9 12); do ... $slot; done`.
std::vector<Slot> parse_loop_slots(const Tokens& tokens) {
  std::vector<Slot> slots;
  std::size_t i = 0;
  while (i < tokens.size() && tokens[i] != "in") ++i;
  for (++i; i < tokens.size(); ++i) {
    std::string_view token = tokens[i];
    const bool last = token.ends_with(';');
    if (last) token.remove_suffix(1);
    if (token == "$(seq" && i + 2 < tokens.size()) {
      std::string_view end = tokens[i + 2];
      const bool is_last = end.ends_with(';');
      end = end.substr(0, end.find(')'));
      const auto range =
          protocol::parse_slot_range(std::string(tokens[i + 1]) + "-" + std::string(end));
      for (int slot = range ? range->first : 1; range && slot <= range->last; ++slot) {
        slots.push_back(static_cast<Slot>(slot));
      }
      i += 2;
      if (is_last) break;
    } else if (const auto slot = protocol::parse_slot(token)) {
      slots.push_back(*slot);
    }
    if (last) break;
  }
  return slots;
}

// Strips the array indices from a line such as `1) "a"`. Sets `number` to the innermost index, or
// to 0 if there is none.
std::string_view strip_indices(std::string_view line, std::uint64_t& number) {
  number = 0;
  while (true) {
    const std::string_view rest = line.substr(std::min(line.find_first_not_of(' '), line.size()));
    const auto end = rest.find_first_not_of("0123456789");
    if (end == 0 || end == rest.npos || !rest.substr(end).starts_with(") ")) {
      return number == 0 ? line : rest;
    }
    number = read_digits<std::uint64_t>(rest.substr(0, end)).value_or(0);
    line = rest.substr(end + 2);
  }
}

std::string_view unquote(std::string_view text) {
  constexpr std::string_view kInteger = "(integer) ";
  if (text.starts_with(kInteger)) return text.substr(kInteger.size());
  const bool quoted = text.size() > 1 && text.starts_with('"') && text.ends_with('"');
  return quoted ? text.substr(1, text.size() - 2) : text;
}

bool is_field_name(std::string_view text) {
  return consists_of(text, "abcdefghijklmnopqrstuvwxyz0123456789_-.|");
}

// Whether the line is a prompt, a heading, a separator or redis-cli's password warning.
// REQUIRES: `tokens` is not empty.
bool is_decoration(const Tokens& tokens) {
  for (const std::string_view token : tokens) {
    for (const char* content : {"->-", "-<-", "(error)", "refused"}) {
      if (has_substring(token, content)) return false;
    }
    if (equals_ignore_case(token, "error:")) return false;
  }
  const std::string_view first = tokens.front(), last = tokens.back();
  return (tokens.size() < 8 && consists_of(first, "#=-*")) || first.starts_with("```") ||
         first.ends_with('$') ||
         (tokens.size() == 1 && (last.ends_with('#') || last.ends_with('>'))) ||
         (tokens.size() <= 3 && last.ends_with(':')) ||
         (tokens.size() > 3 && first == "Warning:" && tokens[3] == "password");
}

// Whether tokens[at] starts a command: it is first, or follows a prompt or a client's name. An
// error message that only mentions a command has neither, or has a label such as "Error:".
bool starts_command(const Tokens& tokens, std::size_t at) {
  bool found = at == 0;
  for (std::size_t i = 0; i < at; ++i) {
    const std::string_view token = tokens[i];
    if (!found && token.ends_with(':')) return false;
    found = found || token.find("-cli") != token.npos || token.ends_with('$') ||
            (i + 1 == at && token.ends_with('>'));
  }
  return found;
}

// The number of replies to migration queries in `values`; 0 if an entry is truncated. Consecutive
// lists cannot be distinguished and count as one. A blank line is no evidence of an empty list.
std::size_t count_job_replies(const std::vector<std::string>& values) {
  std::size_t empty = 0, started = 0, ended = 0;
  for (const std::string& text : values) {
    if (text.starts_with("(empty")) ++empty;
    if (text == "name" || text == "id") ++started;
    if (text == "message" || text == "write_pause_ms") ++ended;
  }
  if (started != ended || started != parse_jobs(values).size()) return 0;
  return empty + std::min<std::size_t>(started, 1);
}

class CommandReplyParser {
 public:
  CommandReplyParser(PastedText& text, CommandReplies& out) : text_(text), out_(out) {}

  void read(const PastedLine& pasted) {
    line_ = pasted.number;
    const std::string_view line = pasted.text;
    if (pasted.starts_view) attribute_view(text_.views[*pasted.starts_view]);
    const bool command = !pasted.recognized && parse_command(line);
    read_cluster_info(line);
    in_keyspace_ = in_keyspace_ && !command;
    if (command) return;
    after_command_ = false;
    read_info(line);
    std::uint64_t number = 0;
    const std::string_view text = strip_indices(line, number);
    if (pending_queries_.empty() && !pasted.recognized) classify(line, unquote(text));
    out_.values.emplace_back(unquote(text));
    const Tokens tokens = split_whitespace(line);
    if (tokens.empty() || tokens[0] == "#" || number > 0 || !is_decoration(tokens))
      replies_.push_back(out_.values.back());
    while (!pending_queries_.empty() && !consume_reply_line(number, text)) finish_query();
  }

  // Ends a group of consecutive commands and their replies.
  void end() {
    while (!pending_queries_.empty()) finish_query();
    for (const auto& [marker, lines] : expected_replies_) {
      std::size_t found = 0;
      for (const std::string& text : replies_) found += text.find(marker) != text.npos ? 1u : 0u;
      if (found < lines.size()) report_anomaly(lines[found], kNoReply);
    }
    if (count_job_replies(replies_) < job_queries_.size()) {
      report_anomaly(job_queries_.begin()->first,
                     "this command has no complete reply (use --no-raw)");
    } else {
      for (const auto& [line, address] : job_queries_) out_.facts[address].jobs_listed = true;
    }
    if (!pending_views_.empty()) report_anomaly(pending_views_.front().line, kNoReply);
    pending_views_.clear();
    info_fields_.clear();
    expected_replies_.clear();
    job_queries_.clear();
    replies_.clear();
    pending_infos_.clear();
    info_addresses_.clear();
  }

 private:
  struct ViewQuery {
    std::size_t line = 0;
    Address address;
    bool filtered = false;  // by grep, head or tail
  };

  struct KeyQuery {
    KeyCountReply reply;
    std::uint64_t max_names = 0;  // count argument of GETKEYSINSLOT; 0 for COUNTKEYSINSLOT
    bool plain_names = true;      // no key name contains an escape sequence
  };

  std::string location(std::size_t line) const { return text_.file + ":" + std::to_string(line); }

  void report_anomaly(std::size_t line, const std::string& reason) {
    if (!anomaly_reported_) text_.evidence.anomalies.push_back(location(line) + ": " + reason);
    anomaly_reported_ = true;
  }

  void attribute_view(View& view) {
    if (pending_views_.empty()) return;
    view.reached_at = pending_views_.front().address;
    view.partial = view.partial || pending_views_.front().filtered;
    pending_views_.pop_front();
  }

  // Matches anywhere in the line, so also in logs and quotations. A repeated field starts the next
  // reply.
  void read_cluster_info(std::string_view line) {
    std::vector<ClusterInfo>& infos = text_.evidence.infos;
    // A node also replies "Hash slot not served" in the state ok. INFO counts past errors.
    if (has_substring(line, "CLUSTERDOWN") && !has_substring(line, "Hash slot not served") &&
        !has_substring(line, "errorstat_") && !std::exchange(has_down_error_, true)) {
      infos.insert(infos.begin(), {.source = location(line_), .down = true});
    }
    for (const auto& [name, value] : parse_cluster_fields(line)) {
      if (name != "state" && name != "known_nodes" && name != "size" && name != "current_epoch" &&
          !name.starts_with("slots_")) {
        continue;
      }
      if (info_fields_.empty() || info_fields_.contains(name)) start_cluster_info();
      info_fields_.insert(name);
      if (name == "state") infos.back().down = value == "fail";
      if (const auto number = read_digits<std::uint32_t>(value)) {
        infos.back().fields[name] = *number;
      } else if (name != "state") {
        text_.add_error({line_}, "cannot read the value in " + quote_pasted(line));
      }
    }
  }

  void start_cluster_info() {
    info_fields_.clear();
    ClusterInfo& info = text_.evidence.infos.emplace_back(ClusterInfo{location(line_)});
    if (pending_infos_.empty()) return;
    if (const auto address = parse_address(pending_infos_.front())) info.source = address->text();
    pending_infos_.pop_front();
  }

  // Replies to INFO have no delimiter, so they are attributed only if one node was queried.
  void read_info(std::string_view line) {
    NodeFacts& facts = out_.facts[info_addresses_.size() == 1 ? *info_addresses_.begin() : ""];
    line = line.substr(0, line.find_last_not_of(" \t") + 1);
    line.remove_prefix(std::min(line.find_first_not_of(" \t*-"), line.size()));  // list markers
    // This field completes the judgement of the memory use.
    const bool was_unhealthy =
        shows_unhealthy_node(facts) && !line.starts_with("mem_not_counted_for_evict:");
    if (line == "# Keyspace") ++out_.keyspaces;
    // A damaged or shortened list of databases is not an empty one.
    const bool is_database = line.starts_with("db") && has_substring(line, ":keys=");
    const bool is_damaged = in_keyspace_ && !is_database &&
                            (has_substring(line, "keys") || has_substring(line, "...") ||
                             has_substring(line, "…") || line.starts_with("db"));
    in_keyspace_ = line == "# Keyspace" || (in_keyspace_ && is_database);
    if (is_damaged || !read_info_line(line, facts)) {
      text_.add_error({line_}, "cannot read the value in " + quote_pasted(line));
      facts.databases.reset();
      facts.replication.keys.reset();
    }
    if (was_unhealthy && !shows_unhealthy_node(facts)) {
      report_anomaly(line_,
                     "this contradicts an earlier reply to INFO, or is from another node; put "
                     "each reply after its command");
    }
    if (info_addresses_.size() > 1 && has_substring(line, ":keys=")) {
      report_anomaly(line_, "the node of this reply is unknown; put each reply after its command");
    }
  }

  // Reports an unrecognized line as an anomaly, because it may be an error message.
  void classify(std::string_view line, std::string_view value) {
    const Tokens tokens = split_whitespace(line);
    const bool job_value = std::exchange(job_field_, false);
    if (tokens.empty() || job_value) return;
    const auto colon = tokens[0].find(':');
    if (tokens.size() == 1 && is_full_id(tokens[0])) return;  // the reply to CLUSTER MYID
    if (colon != line.npos && colon + 1 < tokens[0].size() &&
        (is_field_name(tokens[0].substr(0, colon)) || tokens[0].starts_with("errorstat_")) &&
        (tokens.size() == 1 || tokens[0].starts_with("os:") ||
         tokens[0].starts_with("monotonic_clock:"))) {
      read_info_field(tokens[0].substr(0, colon), tokens[0].substr(colon + 1));
    } else if (in_jobs_ && (is_field_name(value) || value.starts_with("(empty"))) {
      job_field_ = is_field_name(value);
    } else if (!is_decoration(tokens)) {
      report_anomaly(line_,
                     "this line is not understood and may be an error: " + quote_pasted(line));
    }
  }

  void read_info_field(std::string_view name, std::string_view value) {
    constexpr std::pair<std::string_view, std::string_view> kHealthy[] = {
        {"cluster_state", "ok"},       {"cluster_slots_assigned", "16384"},
        {"cluster_slots_ok", "16384"}, {"cluster_slots_pfail", "0"},
        {"cluster_slots_fail", "0"},   {"loading", "0"},
        {"cluster_enabled", "1"},      {"redis_mode", "cluster"},
        {"server_mode", "cluster"}};
    for (const auto& [field, healthy] : kHealthy) {
      if (name == field && value != healthy)
        report_anomaly(line_, "this value is not that of a healthy node: " +
                                  quote_pasted(std::string(name) + ":" + std::string(value)));
    }
    if (name == "cluster_slot_migration_active_tasks" && value != "0") {
      report_anomaly(line_, "an atomic slot migration is in progress");
    }
  }

  bool parse_command(std::string_view line) {
    const Tokens tokens = split_whitespace(line);
    std::size_t at = 0;
    while (at < tokens.size() && !equals_ignore_case(tokens[at], "CLUSTER") &&
           !equals_ignore_case(tokens[at], "INFO"))
      ++at;
    if (at == tokens.size() || !starts_command(tokens, at)) return false;
    const auto has_subcommand = [&](const char* name) {
      return at + 1 < tokens.size() && equals_ignore_case(tokens[at + 1], name);
    };
    const bool info = equals_ignore_case(tokens[at], "INFO");
    const bool jobs = has_subcommand("GETSLOTMIGRATIONS") || has_subcommand("MIGRATION");
    const bool keys = has_subcommand("COUNTKEYSINSLOT") || has_subcommand("GETKEYSINSLOT");
    const bool view =
        has_subcommand("NODES") || has_subcommand("SHARDS") || has_subcommand("SLOTS");
    if (!info && !jobs && !keys && !view && !has_subcommand("INFO")) return false;
    // Only shell syntax may follow: "CLUSTER NODES failed" is not a command.
    if (!jobs && !keys && at + 2 < tokens.size() &&
        tokens[at + 2].find_first_of("|>#;&") == line.npos) {
      return false;
    }
    if (!after_command_) end();
    after_command_ = true;
    const std::string address = parse_target_address(tokens, at);
    in_jobs_ = jobs;
    if (info) {
      info_addresses_.insert(address);
      expected_replies_[has_subcommand("KEYSPACE") ? "# Keyspace" : ":"].push_back(line_);
    } else if (jobs) {
      job_queries_[line_] = address;
    } else if (keys) {
      add_key_queries(tokens, at, address);
    } else if (has_subcommand("INFO")) {
      pending_infos_.push_back(address);
      expected_replies_["cluster_state:"].push_back(line_);
    } else {
      const bool filtered = has_substring(line, "grep ") || has_substring(line, "| head") ||
                            has_substring(line, "| tail");
      pending_views_.push_back({line_, parse_address(address).value_or(Address()), filtered});
    }
    return true;
  }

  void add_key_queries(const Tokens& tokens, std::size_t at, const std::string& address) {
    if (at + 2 >= tokens.size()) return report_anomaly(line_, kNoReply);
    const std::string_view slot_arg =
        tokens[at + 2].substr(0, tokens[at + 2].find_first_of(";)\""));
    std::vector<Slot> slots;
    if (const auto slot = protocol::parse_slot(slot_arg)) slots.push_back(*slot);
    if (slot_arg.starts_with('$')) slots = parse_loop_slots(tokens);
    const bool names = equals_ignore_case(tokens[at + 1], "GETKEYSINSLOT");
    const auto limit =
        names && at + 3 < tokens.size() ? read_digits<std::uint64_t>(tokens[at + 3]) : std::nullopt;
    if (slots.empty() || (names && !limit)) return report_anomaly(line_, kNoReply);
    if (pending_queries_.size() + slots.size() > kMaxPendingQueries)
      return report_anomaly(line_, kNoReply);
    for (const Slot slot : slots) {
      pending_queries_.push_back(
          {.reply = {.file = text_.file, .line = line_, .address = address, .slot = slot},
           .max_names = limit.value_or(0)});
    }
  }

  // Consumes a line of the reply to the oldest pending query, which may complete it. Returns false
  // if the line belongs to the next query. An unrecognized line ends the query, so that another
  // node's reply is not attributed to it.
  bool consume_reply_line(std::uint64_t number, std::string_view text) {
    if (text.starts_with("Warning:")) return true;
    KeyQuery& key_query = pending_queries_.front();
    KeyCountReply& reply = key_query.reply;
    const auto count = read_digits<std::uint64_t>(unquote(text));
    if (key_query.max_names == 0) {
      if (text.empty()) return true;
      if (number == 0) reply.count = count;
      finish_query();
      return true;
    }
    if (text.starts_with("(empty")) {
      reply.count = 0;
      finish_query();
      return true;
    }
    const std::string_view name = number == 0 ? text : unquote(text);
    const bool plain = number == 0 || name.find('\\') == name.npos;
    const bool in_slot = !plain || protocol::key_slot(std::string(name)) == reply.slot;
    if (!name.empty() && in_slot && (number == 0 || number == reply.names.size() + 1)) {
      key_query.plain_names = key_query.plain_names && plain;
      reply.names.emplace_back(name);
      return true;
    }
    const bool for_next = (count || number == 1) && pending_queries_.size() > 1;
    if (!for_next) finish_query();
    return !for_next;
  }

  void finish_query() {
    KeyQuery key_query = std::move(pending_queries_.front());
    pending_queries_.pop_front();
    KeyCountReply& reply = key_query.reply;
    // A list that reaches the requested count may be truncated, so it gives no key count. Neither
    // does a missing list: redis-cli prints "(empty array)" for an empty slot.
    const bool complete = !reply.names.empty() && reply.names.size() < key_query.max_names;
    if (complete) reply.count = reply.names.size();
    reply.has_all_names = key_query.plain_names && complete;
    if (!reply.count) report_anomaly(reply.line, kNoReply);
    if (reply.count) out_.keys.push_back(std::move(reply));
  }

  PastedText& text_;
  CommandReplies& out_;
  std::deque<ViewQuery> pending_views_;
  std::set<std::string> info_fields_;  // of the current reply to CLUSTER INFO
  bool has_down_error_ = false;
  bool anomaly_reported_ = false;
  bool in_jobs_ = false;      // the last command lists atomic slot migrations
  bool in_keyspace_ = false;  // the last line was part of INFO keyspace
  bool job_field_ = false;    // the last line was a field name in its reply
  std::size_t line_ = 0;
  bool after_command_ = false;  // the last line was a command
  // Line numbers of the pending commands, keyed by a substring that their replies must contain.
  std::map<std::string_view, std::vector<std::size_t>> expected_replies_;
  std::map<std::size_t, std::string> job_queries_;  // addresses by line
  std::vector<std::string> replies_;      // the lines since these commands, without prompts
  std::set<std::string> info_addresses_;  // of the current INFO commands
  std::deque<KeyQuery> pending_queries_;
  std::deque<std::string> pending_infos_;  // addresses with a pending CLUSTER INFO
};

}  // namespace

bool shows_unhealthy_node(const NodeFacts& facts) {
  return !facts.describe_write_errors().empty() || facts.paused || facts.loading ||
         facts.master_link_down || facts.statistics.rejected > 0;
}

void parse_command_replies(PastedText& text, CommandReplies& out) {
  CommandReplyParser parser(text, out);
  for (const PastedLine& line : text.lines) parser.read(line);
  parser.end();
}

}  // namespace slotlab::repair
