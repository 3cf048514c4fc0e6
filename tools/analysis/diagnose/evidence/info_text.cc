#include "tools/analysis/diagnose/evidence/info_text.h"

#include <algorithm>

#include "models/protocol/server_text.h"
#include "sim/base/text.h"

namespace slotlab::repair {
namespace {

// Limits the work of the probe, which sends one query per slot for each database with keys.
constexpr std::size_t kMaxDatabases = 1024;

// Returns the number after `label` in a list: 5 for "keys=" in "keys=5,expires=0".
std::optional<std::uint64_t> find_labelled_number(std::string_view list, std::string_view label) {
  const std::size_t start = list.find(label);
  if (start == list.npos) return std::nullopt;
  return read_digits<std::uint64_t>(split(list.substr(start + label.size()), ',').front());
}

// Reads a line such as "db0", "keys=5,expires=0". Returns false if it is malformed.
bool read_database(std::string_view name, std::string_view value, NodeFacts& facts) {
  if (!value.starts_with("keys=")) return false;
  const auto database = read_digits<std::uint32_t>(name.substr(2));
  const auto fields = split(value.substr(5), ',');
  // Rejects a thousands separator, so that "keys=1,205" is not read as one key.
  if (fields.size() > 1 && fields[1].find('=') == value.npos) return false;
  const auto count = read_digits<std::int64_t>(fields.front());
  if (!database || !count || *count < 0 || *count > kMaxKeyCount) return false;
  if (!facts.databases) facts.databases.emplace();
  (*facts.databases)[*database] = *count;
  facts.replication.keys = 0;  // recomputed as the total of the databases so far
  for (const auto& [number, keys] : *facts.databases)
    *facts.replication.keys += std::uint64_t(keys);
  return facts.databases->size() <= kMaxDatabases;
}

void read_memory(std::string_view name, std::string_view value, MemoryUse& memory) {
  const std::uint64_t bytes = read_digits<std::uint64_t>(value).value_or(0);
  if (name == "used_memory") memory.used = bytes;
  if (name == "mem_not_counted_for_evict") memory.exempt = bytes;
  if (name == "maxmemory") memory.limit = bytes;
  if (name == "maxmemory_policy") memory.no_eviction = value == "noeviction";
}

// Valkey also reports a fixed redis_version for old clients, so valkey_version takes precedence.
void read_version(std::string_view name, std::string_view value, NodeFacts& facts) {
  constexpr std::size_t kMaxLength = 16;
  const std::string number(
      value.substr(0, std::min(value.find_first_not_of("0123456789."), kMaxLength)));
  if (name == "valkey_version" && !number.empty()) facts.version = "valkey-" + number;
  if (name == "redis_version" && !number.empty() && facts.version.empty())
    facts.version = "redis-" + number;
  for (const char* product : {"Dragonfly", "Garnet", "Kvrocks"}) {
    if (name.starts_with(to_lower(product))) facts.other_product = product;
  }
}

// Whether the value has the syntax of its field. Any value is valid for a field that is not listed.
bool is_valid_info_value(std::string_view name, std::string_view value) {
  // "|" separates the valid values. A final dash stands for any suffix, and "N" for a number.
  static const std::map<std::string_view, std::string_view> syntax = {
      {"aof_enabled", "0|1"},
      {"aof_last_write_status", "ok|err"},
      {"evicted_keys", "N"},
      {"expired_keys", "N"},
      {"loading", "0|1"},
      {"master_link_status", "up|down"},
      {"master_repl_offset", "N"},
      {"maxmemory", "N"},
      {"maxmemory_policy", "noeviction|allkeys-|volatile-"},
      {"mem_not_counted_for_evict", "N"},
      {"min_slaves_good_slaves", "N"},
      {"rdb_last_bgsave_status", "ok|err"},
      {"role", "master|primary|slave|replica"},
      {"slave_repl_offset", "N"},
      {"unexpected_error_replies", "N"},
      {"used_memory", "N"}};
  const auto entry = syntax.find(name);
  if (entry == syntax.end()) return true;
  return std::ranges::any_of(split(entry->second, '|'), [&](std::string_view word) {
    if (word == "N") return read_digits<std::uint64_t>(value).has_value();
    return word.ends_with('-') ? value.starts_with(word) : value == word;
  });
}

void read_replication(std::string_view name, std::string_view value, NodeFacts& facts) {
  const auto number = read_digits<std::uint64_t>(value);
  if (name == "role") {
    facts.reports_replica = value == "slave" || value == "replica";
    facts.reports_master = !facts.reports_replica;
  }
  if (name == "master_link_status") facts.master_link_down = value == "down";
  if (name == "master_replid") facts.replication.id = value;
  // A master lists each replica as "slave0", "ip=10.0.0.2,port=6379,state=online,offset=14,lag=0"
  if (name.starts_with("slave") && value.find("state=online") != value.npos) {
    const auto lag_seconds = find_labelled_number(value, ",lag=");
    if (lag_seconds && *lag_seconds <= 2) ++facts.acknowledging_replicas;
  }
  if (name == "min_slaves_good_slaves") facts.good_replicas = number;
  if (name == "slave_repl_offset" || (name == "master_repl_offset" && !facts.reports_replica))
    facts.replication.offset = number;
}

// Reads a line such as "cmdstat_cluster|forget", "calls=1,usec=20,rejected_calls=0,failed_calls=1".
void read_statistic(std::string_view name, std::string_view value, Statistics& statistics) {
  // The cap keeps sums of these untrusted counters from overflowing.
  const auto cap = [](std::optional<std::uint64_t> count) {
    return std::min<std::uint64_t>(count.value_or(0), INT64_MAX / 8);
  };
  const auto read = [&](const char* label) { return cap(find_labelled_number(value, label)); };
  constexpr std::string_view kPrefix = "cmdstat_";
  if (name.starts_with(kPrefix) && value.starts_with("calls="))
    statistics.calls[std::string(name.substr(kPrefix.size()))] = read("calls=");
  if (name == "cmdstat_cluster|setslot")
    statistics.failed_setslots = read("failed_calls=") + read("rejected_calls=");
  const std::uint64_t count = cap(read_digits<std::uint64_t>(value));
  if (name == "expired_keys" || name == "expired_subkeys" || name == "expired_fields")
    statistics.expired += count;
  if (name == "evicted_keys") statistics.evicted = count;
  if (name == "unexpected_error_replies") statistics.rejected = count;
}

}  // namespace

bool read_info_line(std::string_view line, NodeFacts& facts) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (line == "# Keyspace") {  // an empty node has this heading, but no "db" line
    facts.databases.emplace();
    facts.replication.keys = 0;
  }
  const auto field = protocol::split_info_line(line);
  if (!field) return true;  // a heading or a blank line
  const auto [name, value] = *field;
  if (!is_valid_info_value(name, value)) return false;
  // Only digits may follow "db", because Redis 8 also has fields such as db0_distrib_strings_sizes.
  if (name.starts_with("db") && read_digits<std::uint64_t>(name.substr(2)))
    return read_database(name, value, facts);
  if (name.ends_with("_version")) read_version(name, value, facts);
  if (name == "run_id") facts.run_id = value;
  if (name == "loading") facts.loading = value == "1";
  if (name == "aof_enabled") facts.append_only = value == "1";
  read_statistic(name, value, facts.statistics);
  read_memory(name, value, facts.memory);
  if (name == "paused_actions") facts.paused = value != "none";
  if (line == "rdb_last_bgsave_status:err" || line == "aof_last_write_status:err")
    facts.cannot_persist = true;
  read_replication(name, value, facts);
  return true;
}

bool read_info_text(std::string_view reply, NodeFacts& facts) {
  const auto read = [&](std::string_view line) { return read_info_line(line, facts); };
  return std::ranges::all_of(split(reply, '\n'), read);
}

}  // namespace slotlab::repair
