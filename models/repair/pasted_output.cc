#include "models/repair/pasted_output.h"

#include <algorithm>
#include <deque>
#include <map>
#include <string_view>
#include <utility>

#include "models/repair/migration_jobs.h"
#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

using Words = std::vector<std::string_view>;
using protocol::Slot;

constexpr std::size_t kQuestionsMax = 200'000;
constexpr const char* kNoReply = "this command has no complete reply";

// Returns a command's target, from `redis-cli -h HOST -p PORT ...` or the prompt "HOST:PORT>".
std::string address_in(const Words& words, std::size_t end) {
  std::string host = "127.0.0.1", port = "6379";
  for (std::size_t i = 0; i < end; ++i) {
    const std::string_view word = words[i];
    if (word.ends_with('>') && word.find(':') != word.npos) {
      return std::string(word.substr(0, word.size() - 1));
    }
    if (word == "-h" && i + 1 < end) host = words[i + 1];
    if (word == "-p" && i + 1 < end) port = words[i + 1];
  }
  return host + ":" + port;
}

// Returns the slots of a shell loop such as `for slot in 7 $(seq 9 12); do ... $slot; done`.
std::vector<Slot> slots_of_loop(const Words& words) {
  std::vector<Slot> slots;
  std::size_t i = 0;
  while (i < words.size() && words[i] != "in") ++i;
  for (++i; i < words.size(); ++i) {
    std::string_view word = words[i];
    const bool last = word.ends_with(';');
    if (last) word.remove_suffix(1);
    if (word == "$(seq" && i + 2 < words.size()) {
      std::string_view end = words[i + 2];
      const bool is_last = end.ends_with(';');
      end = end.substr(0, end.find(')'));
      const auto range = protocol::read_slots(std::string(words[i + 1]) + "-" + std::string(end));
      for (int slot = range ? range->first : 1; range && slot <= range->last; ++slot) {
        slots.push_back(static_cast<Slot>(slot));
      }
      i += 2;
      if (is_last) break;
    } else if (const auto slot = protocol::read_slot(word)) {
      slots.push_back(*slot);
    }
    if (last) break;
  }
  return slots;
}

// Strips the array indices from a line such as `1) "a"`. Sets `number` to the innermost index, or
// to 0 if there is none.
std::string_view without_number(std::string_view line, std::uint64_t& number) {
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

std::string_view without_quotes(std::string_view text) {
  constexpr std::string_view kInteger = "(integer) ";
  if (text.starts_with(kInteger)) return text.substr(kInteger.size());
  const bool quoted = text.size() > 1 && text.starts_with('"') && text.ends_with('"');
  return quoted ? text.substr(1, text.size() - 2) : text;
}

bool consists_of(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == text.npos;
}

bool is_field_name(std::string_view text) {
  return consists_of(text, "abcdefghijklmnopqrstuvwxyz0123456789_-.|");
}

// Whether the line is a prompt, a heading, a separator or redis-cli's password warning.
// REQUIRES: `tokens` is not empty.
bool is_decoration(const Words& words) {
  const std::string_view first = words.front(), last = words.back();
  return (words.size() < 8 && consists_of(first, "#=-*")) || first.starts_with("```") ||
         first.ends_with('$') ||
         (words.size() == 1 && (last.ends_with('#') || last.ends_with('>'))) ||
         (words.size() <= 3 && last.ends_with(':')) ||
         (words.size() > 3 && first == "Warning:" && words[3] == "password");
}

// Whether tokens[at] starts a command: it is first, or follows a prompt or a client's name. An
// error message that only mentions a command has neither, or has a label such as "Error:".
bool starts_command(const Words& words, std::size_t at) {
  bool found = at == 0;
  for (std::size_t i = 0; i < at; ++i) {
    const std::string_view word = words[i];
    if (!found && word.ends_with(':')) return false;
    found = found || word.find("-cli") != word.npos || word.ends_with('$') ||
            (i + 1 == at && word.ends_with('>'));
  }
  return found;
}

// The number of replies to migration queries in `texts`; 0 if a migration is truncated. Consecutive
// lists cannot be distinguished and count as one. A blank line is no evidence of an empty list.
std::size_t count_job_replies(const std::vector<std::string>& texts) {
  std::size_t empty = 0, started = 0, ended = 0;
  for (const std::string& text : texts) {
    if (text.starts_with("(empty")) ++empty;
    if (text == "name" || text == "id") ++started;
    if (text == "message" || text == "write_pause_ms") ++ended;
  }
  if (started != ended || started != jobs_in(texts).size()) return 0;
  return empty + std::min<std::size_t>(started, 1);
}

class Reader {
 public:
  Reader(const scenario::NodesDump& pasted, Pasted& out) : file_(pasted.file), out_(out) {
    for (const auto& dump : scenario::dumps_in(pasted.file, pasted.text)) views_ += dump.text;
  }

  void read(std::string_view line) {
    ++line_;
    if (line.ends_with('\r')) line.remove_suffix(1);
    read_cluster_state(line);
    if (is_question(line)) return;
    asking_ = false;
    constexpr std::string_view kEpoch = "cluster_current_epoch:";
    if (line.starts_with(kEpoch) && !infos_.empty()) {
      out_.epochs[infos_.front()] = line.substr(kEpoch.size());
      infos_.pop_front();
    }
    std::uint64_t number = 0;
    const std::string_view text = without_number(line, number);
    if (questions_.empty()) classify(line, without_quotes(text));
    out_.texts.emplace_back(without_quotes(text));
    const Words words = split_words(line);
    if (words.empty() || words[0] == "#" || number > 0 || !is_decoration(words))
      replies_.push_back(out_.texts.back());
    while (!questions_.empty() && !answers(number, text)) end_question();
  }

  // Ends a group of consecutive commands and their replies.
  void end() {
    while (!questions_.empty()) end_question();
    for (const auto& [marker, lines] : awaited_) {
      std::size_t found = 0;
      for (const std::string& text : replies_) found += text.find(marker) != text.npos ? 1u : 0u;
      if (found < lines.size()) doubt(lines[found], kNoReply);
    }
    if (count_job_replies(replies_) < job_queries_.size()) {
      doubt(job_queries_.begin()->first, "this command has no complete reply (use --no-raw)");
    } else {
      for (const auto& [line, address] : job_queries_) out_.told_jobs.insert(address);
    }
    awaited_.clear();
    job_queries_.clear();
    replies_.clear();
    infos_.clear();
    info_addresses_.clear();
  }

 private:
  struct Question {
    TellsOfKeys tells;
    std::uint64_t names_max = 0;  // count argument of GETKEYSINSLOT; 0 for COUNTKEYSINSLOT
    bool plain_names = true;  // no key name contains an escape sequence
  };

  std::string location(std::size_t line) const { return file_ + ":" + std::to_string(line); }

  void doubt(std::size_t line, const char* reason) {
    if (!doubted_) out_.doubts.push_back(location(line) + ": " + reason);
    doubted_ = true;
  }

  // Matches anywhere in the line, so also in logs and quotations.
  void read_cluster_state(std::string_view line) {
    std::string text(line);
    std::erase_if(text, [](char c) { return c == ' ' || c == '"'; });
    if (text.find("cluster_state:fail") != text.npos || text.find("CLUSTERDOWN") != text.npos) {
      out_.refusing.insert(location(line_));
    }
  }

  // An all-clear requires that every line is understood: any other may be an error message.
  void classify(std::string_view line, std::string_view value) {
    const Words words = split_words(line);
    const bool job_value = std::exchange(job_field_, false);
    if (words.empty() || job_value) return;
    const auto colon = words[0].find(':');
    if (words[0] == "vars") {
      doubt(line_, "nodes.conf does not show whether the node is running");
    } else if (words[0].size() == 40 && consists_of(words[0], "0123456789abcdef")) {
      return;  // a node's line, or the reply to CLUSTER MYID
    } else if (colon != line.npos && colon + 1 < words[0].size() &&
               is_field_name(words[0].substr(0, colon)) &&
               (words.size() == 1 || words[0].starts_with("os:") ||
                words[0].starts_with("monotonic_clock:"))) {
      read_info_field(words[0].substr(0, colon), words[0].substr(colon + 1));
    } else if (in_jobs_ && (is_field_name(value) || value.starts_with("(empty"))) {
      job_field_ = is_field_name(value);
    } else if (!doubted_ && !is_decoration(words)) {
      // The rest of a wrapped node line is part of the views, which are in the file's order.
      views_read_ = views_.find(" " + std::string(line), views_read_);
      if (views_read_ == views_.npos)
        doubt(line_, "this line is not understood and may be an error");
    }
  }

  void read_info_field(std::string_view name, std::string_view value) {
    constexpr std::pair<std::string_view, std::string_view> kHealthy[] = {
        {"cluster_state", "ok"},       {"cluster_slots_assigned", "16384"},
        {"cluster_slots_ok", "16384"}, {"cluster_slots_pfail", "0"},
        {"cluster_slots_fail", "0"},   {"loading", "0"}};
    for (const auto& [field, healthy] : kHealthy) {
      if (name == field && value != healthy) doubt(line_, "this value indicates an unhealthy node");
    }
    if (name == "cluster_slot_migration_active_tasks" && value != "0") {
      doubt(line_, "an atomic slot migration is in progress");
    }
    if (name.starts_with("db") && value.starts_with("keys=")) {
      out_.with_keys.merge(info_addresses_);
      if (name != "db0") out_.other_databases = true;
    }
  }

  bool is_question(std::string_view line) {
    const Words words = split_words(line);
    std::size_t at = 0;
    while (at < words.size() && !same_word(words[at], "CLUSTER") && !same_word(words[at], "INFO"))
      ++at;
    if (at == words.size() || !starts_command(words, at)) return false;
    const auto is = [&](const char* name) {
      return at + 1 < words.size() && same_word(words[at + 1], name);
    };
    const bool info = same_word(words[at], "INFO");
    const bool jobs = is("GETSLOTMIGRATIONS") || is("MIGRATION");
    const bool keys = is("COUNTKEYSINSLOT") || is("GETKEYSINSLOT");
    if (!info && !jobs && !keys && !is("INFO") && !is("NODES")) return false;
    // Only shell syntax may follow: "CLUSTER NODES failed" is not a command.
    if (!jobs && !keys && at + 2 < words.size() &&
        words[at + 2].find_first_of("|>#;&") == line.npos) {
      return false;
    }
    if (!asking_) end();
    asking_ = true;
    const std::string address = address_in(words, at);
    in_jobs_ = jobs;
    if (info) {
      info_addresses_.insert(address);
      awaited_[is("KEYSPACE") ? "# Keyspace" : ":"].push_back(line_);
    } else if (jobs) {
      job_queries_[line_] = address;
    } else if (keys) {
      ask_for_keys(words, at, address);
    } else if (is("INFO")) {
      infos_.push_back(address);
      awaited_["cluster_state:"].push_back(line_);
    } else {
      awaited_["myself"].push_back(line_);
    }
    return true;
  }

  void ask_for_keys(const Words& words, std::size_t at, const std::string& address) {
    if (at + 2 >= words.size()) return doubt(line_, kNoReply);
    const std::string_view typed = words[at + 2].substr(0, words[at + 2].find_first_of(";)\""));
    std::vector<Slot> slots;
    if (const auto slot = protocol::read_slot(typed)) slots.push_back(*slot);
    if (typed.starts_with('$')) slots = slots_of_loop(words);
    const bool names = same_word(words[at + 1], "GETKEYSINSLOT");
    const auto most =
        names && at + 3 < words.size() ? read_digits<std::uint64_t>(words[at + 3]) : std::nullopt;
    if (slots.empty() || (names && !most)) return doubt(line_, kNoReply);
    if (questions_.size() + slots.size() > kQuestionsMax) return doubt(line_, kNoReply);
    for (const Slot slot : slots) {
      questions_.push_back(
          {.tells = {.file = file_, .line = line_, .address = address, .slot = slot},
           .names_max = most.value_or(0)});
    }
  }

  // Consumes a line of the reply to the oldest pending query, which may complete it. Returns false
  // if the line belongs to the next query. An unrecognized line ends the query, so that another
  // node's reply is not attributed to it.
  bool answers(std::uint64_t number, std::string_view text) {
    if (text.starts_with("Warning:")) return true;
    Question& asked = questions_.front();
    TellsOfKeys& tells = asked.tells;
    const auto count = read_digits<std::uint64_t>(without_quotes(text));
    if (asked.names_max == 0) {
      if (text.empty()) return true;
      if (number == 0) tells.count = count;
      end_question();
      return true;
    }
    if (text.starts_with("(empty")) {
      tells.count = 0;
      end_question();
      return true;
    }
    const std::string_view name = number == 0 ? text : without_quotes(text);
    const bool plain = number == 0 || name.find('\\') == name.npos;
    const bool in_slot = !plain || protocol::key_slot(std::string(name)) == tells.slot;
    if (!name.empty() && in_slot && (number == 0 || number == tells.names.size() + 1)) {
      asked.plain_names = asked.plain_names && plain;
      tells.names.emplace_back(name);
      return true;
    }
    const bool for_next = (count || number == 1) && questions_.size() > 1;
    if (!for_next) end_question();
    return !for_next;
  }

  void end_question() {
    Question asked = std::move(questions_.front());
    questions_.pop_front();
    TellsOfKeys& tells = asked.tells;
    // A list that reaches the requested count may be truncated, so it gives no key count. Neither
    // does a missing list: redis-cli prints "(empty array)" for an empty slot.
    const bool whole = !tells.names.empty() && tells.names.size() < asked.names_max;
    if (whole) tells.count = tells.names.size();
    tells.all_named = asked.plain_names && whole;
    if (!tells.count) doubt(tells.line, kNoReply);
    if (tells.count) out_.keys.push_back(std::move(tells));
  }

  const std::string& file_;
  Pasted& out_;
  std::string views_;  // the file's CLUSTER NODES lines
  std::size_t views_read_ = 0;
  bool doubted_ = false;
  bool in_jobs_ = false;    // the last command lists atomic slot migrations
  bool job_field_ = false;  // the last line was a field name in its reply
  std::size_t line_ = 0;
  bool asking_ = false;  // the last line was a command
  // The lines of the current commands, by a text that each of their replies contains.
  std::map<std::string_view, std::vector<std::size_t>> awaited_;
  std::map<std::size_t, std::string> job_queries_;  // addresses by line
  std::vector<std::string> replies_;      // the lines since these commands, without prompts
  std::set<std::string> info_addresses_;  // of the current INFO commands
  std::deque<Question> questions_;
  std::deque<std::string> infos_;  // addresses with a pending CLUSTER INFO
};

}  // namespace

std::set<std::string> versions_in(std::string_view info) {
  // Valkey also reports a fixed redis_version, for old clients.
  for (const std::string product : {"valkey", "redis"}) {
    const std::string field = product + "_version:";
    std::set<std::string> versions;
    for (const std::string_view word : split_words(info)) {
      if (!word.starts_with(field)) continue;
      const std::string_view rest = word.substr(field.size(), 16);
      const std::string_view number = rest.substr(0, rest.find_first_not_of("0123456789."));
      if (!number.empty()) versions.insert(product + "-" + std::string(number));
    }
    if (!versions.empty()) return versions;
  }
  return {};
}

void read_pasted(const scenario::NodesDump& pasted, Pasted& out) {
  Reader reader(pasted, out);
  for (const std::string_view line : split(pasted.text, '\n')) reader.read(line);
  reader.end();
}

}  // namespace slotlab::cli
