#include "tools/analysis/repair/evidence/info_text.h"

#include <algorithm>

#include "models/protocol/server_text.h"
#include "sim/base/text.h"

namespace slotlab::repair {
namespace {

// Each database with keys costs the probe 16,384 queries.
constexpr std::size_t kMaxDatabases = 1024;

// "db0", "keys=5,expires=0"
bool read_database(std::string_view name, std::string_view value, NodeFacts& facts) {
  if (!value.starts_with("keys=")) return false;
  const auto database = read_digits<std::uint32_t>(name.substr(2));
  const auto fields = split(value.substr(5), ',');
  if (fields.size() > 1 && fields[1].find('=') == value.npos) return false;  // "1,205"
  const auto count = read_digits<std::int64_t>(fields.front());
  if (!database || !count || *count < 0 || *count > kMaxKeyCount) return false;
  if (!facts.databases) facts.databases.emplace();
  (*facts.databases)[*database] = *count;
  facts.replication.keys = facts.count_keys();
  return facts.databases->size() <= kMaxDatabases;
}

void read_memory_limit(std::string_view name, std::string_view value, NodeFacts& facts) {
  MemoryUse& memory = *facts.memory;
  const std::uint64_t bytes = read_digits<std::uint64_t>(value).value_or(0);
  if (name == "maxmemory") memory.evicts_above = bytes;
  if (name == "maxmemory_policy" && value == "noeviction")
    std::swap(memory.refuses_above, memory.evicts_above);
  if (name == "mem_not_counted_for_evict") memory.exempt = bytes;
}

// Returns true for a field that the diagnosis does not use.
bool is_valid_info_value(std::string_view name, std::string_view value) {
  // Words between bars. A final dash stands for any suffix, and "N" for a number.
  static const std::map<std::string_view, std::string_view> syntax = {
      {"aof_enabled", "0|1"},
      {"aof_last_write_status", "ok|err"},
      {"connected_slaves", "N"},
      {"evicted_keys", "N"},
      {"expired_keys", "N"},
      {"loading", "0|1"},
      {"master_link_down_since_seconds", "N|-1"},
      {"master_link_status", "up|down"},
      {"master_port", "N"},
      {"master_repl_offset", "N"},
      {"master_sync_in_progress", "0|1"},
      {"maxmemory", "N"},
      {"maxmemory_policy", "noeviction|allkeys-|volatile-"},
      {"mem_not_counted_for_evict", "N"},
      {"min_slaves_good_slaves", "N"},
      {"rdb_last_bgsave_status", "ok|err"},
      {"role", "master|primary|slave|replica"},
      {"second_repl_offset", "N|-1"},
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
  if (name == "connected_slaves") facts.connected_replicas = number;
  if (name == "master_host") facts.master_address.host = protocol::is_host(value) ? value : "?";
  if (name == "master_port")
    facts.master_address.port = read_digits<std::uint16_t>(value).value_or(0);
  if (name == "master_link_status") {
    facts.master_link_down = value == "down";
    facts.master_link_up = value == "up";
  }
  if (name == "master_link_down_since_seconds") facts.link_down_seconds = number;
  if (name == "master_sync_in_progress") facts.syncing = value == "1";
  if (name == "master_replid") facts.replication.id = value;
  if (name == "master_replid2" && value.find_first_not_of('0') != value.npos)
    facts.replication.previous_id = value;
  if (name == "second_repl_offset") facts.replication.previous_end = number;
  // "slave0", "ip=10.0.0.2,port=6379,state=online,offset=14,lag=0"
  if (const auto lag = value.find(",lag="); lag != value.npos && name.starts_with("slave")) {
    const auto seconds = read_digits<std::uint64_t>(split(value.substr(lag + 5), ',').front());
    if (seconds && *seconds <= 2 && value.find("state=online") != value.npos)
      ++facts.active_replicas;
  }
  if (name == "min_slaves_good_slaves") {
    facts.good_replicas = number;
    if (number == 0u) facts.refuses_writes = "has too few replicas for min-replicas-to-write";
  }
  if (name == "slave_repl_offset" || (name == "master_repl_offset" && !facts.reports_replica))
    facts.replication.offset = number;
}

// "cmdstat_cluster|forget", "calls=1,usec=20,rejected_calls=0,failed_calls=1"
void read_statistic(std::string_view name, std::string_view value, Statistics& statistics) {
  const auto read = [](std::string_view text) {
    return std::min<std::uint64_t>(read_digits<std::uint64_t>(text).value_or(0), INT64_MAX / 8);
  };
  if (name.starts_with("cmdstat_") && value.starts_with("calls="))
    statistics.calls[std::string(name.substr(8))] = read(split(value.substr(6), ',').front());
  if (name == "cmdstat_cluster|setslot") {
    statistics.failed_setslots = 0;
    for (const std::string_view field : split(value, ',')) {
      if (field.starts_with("failed_calls=") || field.starts_with("rejected_calls="))
        statistics.failed_setslots += read(field.substr(field.find('=') + 1));
    }
  }
  if (name == "expired_keys" || name == "expired_subkeys" || name == "expired_fields")
    statistics.expired += read(value);
  if (name == "evicted_keys") statistics.evicted = read(value);
  if (name == "unexpected_error_replies") statistics.rejected = read(value);
}

// Removes the longest prefix that consists of `characters` from `text`, and returns it.
std::string_view take_prefix(std::string_view& text, std::string_view characters) {
  const std::string_view prefix = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(prefix.size());
  return prefix;
}

}  // namespace

bool read_info_line(std::string_view line, NodeFacts& facts) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (line == "# Keyspace") {
    facts.databases.emplace();
    facts.replication.keys = 0;
  }
  const auto field = protocol::split_info_line(line);
  if (!field) return true;
  const auto [name, value] = *field;
  if (!is_valid_info_value(name, value)) return false;
  // Redis 8 also has fields such as db0_distrib_strings_sizes.
  if (name.starts_with("db") && read_digits<std::uint64_t>(name.substr(2)))
    return read_database(name, value, facts);
  const auto number = read_digits<std::uint64_t>(value);
  if (name.ends_with("_version")) {
    for (const std::string& version : parse_versions(line)) {
      facts.version = std::max(facts.version, version);  // prefers valkey_version
    }
  }
  if (name == "run_id") facts.run_id = value;
  if (name == "loading") facts.loading = value == "1";
  if (name == "aof_enabled") facts.append_only = value == "1";
  // These servers also report a redis_version.
  for (const char* product : {"Dragonfly", "Garnet", "Kvrocks"}) {
    if (name.ends_with("_version") && name.starts_with(to_lower(product)))
      facts.other_product = product;
  }
  read_statistic(name, value, facts.statistics);
  if (name == "used_memory" && number) facts.memory = MemoryUse{.used = *number};
  if (facts.memory) read_memory_limit(name, value, facts);
  if (name == "paused_actions") facts.paused = value != "none";
  if (line == "rdb_last_bgsave_status:err" || line == "aof_last_write_status:err")
    facts.cannot_persist = true;
  read_replication(name, value, facts);
  return true;
}

std::set<std::string> parse_versions(std::string_view info) {
  // Valkey also reports a fixed redis_version, for old clients.
  for (const std::string product : {"valkey", "redis"}) {
    const std::string field = product + "_version:";
    std::set<std::string> versions;
    for (const std::string_view token : split_whitespace(info)) {
      if (!token.starts_with(field)) continue;
      const std::string_view rest = token.substr(field.size(), 16);
      const std::string_view number = rest.substr(0, rest.find_first_not_of("0123456789."));
      if (!number.empty()) versions.insert(product + "-" + std::string(number));
    }
    if (!versions.empty()) return versions;
  }
  return {};
}

std::map<std::string, std::string> parse_cluster_fields(std::string_view text) {
  constexpr std::string_view kPrefix = "cluster_";
  constexpr std::string_view kWord = "abcdefghijklmnopqrstuvwxyz0123456789_";
  std::map<std::string, std::string> fields;
  for (auto at = text.find(kPrefix); at != text.npos; at = text.find(kPrefix)) {
    text.remove_prefix(at + kPrefix.size());
    const std::string name(take_prefix(text, kWord));
    const bool assigned = take_prefix(text, "\"' :=>\\").find_first_of(":=") != text.npos;
    if (!assigned || text.starts_with(kPrefix)) continue;
    // Without line breaks, the next field follows at once.
    const std::string_view value =
        text.substr(0, std::min(text.find_first_not_of(kWord), text.find(kPrefix)));
    if (!value.empty() && fields[name] != "fail") fields[name] = value;
  }
  return fields;
}

}  // namespace slotlab::repair
