#include "tools/analysis/diagnose/evidence/info_text.h"

#include <algorithm>

#include "models/protocol/server_text.h"
#include "sim/base/text.h"

namespace slotlab::repair {
namespace {

// Limits the work of the probe, which sends one query per slot for each database with keys.
constexpr std::size_t kMaxDatabases = 1024;

struct MalformedInfo {};  // thrown to read_info_text()

void require_valid(bool condition) {
  if (!condition) throw MalformedInfo();
}

std::uint64_t parse_count(std::string_view value) {
  const auto count = read_digits<std::uint64_t>(value);
  require_valid(count.has_value());
  return *count;
}

bool parse_flag(std::string_view value, std::string_view set, std::string_view unset) {
  require_valid(value == set || value == unset);
  return value == set;
}

// Returns the number after `label` in a list: 5 for "keys=" in "keys=5,expires=0".
std::optional<std::uint64_t> find_labelled_number(std::string_view list, std::string_view label) {
  const std::size_t start = list.find(label);
  if (start == list.npos) return std::nullopt;
  return read_digits<std::uint64_t>(split(list.substr(start + label.size()), ',').front());
}

// Reads a line such as "db0", "keys=5,expires=0".
void read_database(std::string_view name, std::string_view value, NodeFacts& facts) {
  require_valid(value.starts_with("keys="));
  const auto database = read_digits<std::uint32_t>(name.substr(2));
  const auto fields = split(value.substr(5), ',');
  // Rejects a thousands separator, so that "keys=1,205" is not read as one key.
  require_valid(fields.size() == 1 || fields[1].find('=') != value.npos);
  const auto count = read_digits<std::int64_t>(fields.front());
  require_valid(database && count && *count >= 0 && *count <= kMaxKeyCount);
  if (!facts.databases) facts.databases.emplace();
  (*facts.databases)[*database] = *count;
  facts.replication.keys = 0;  // recomputed as the total of the databases so far
  for (const auto& [number, keys] : *facts.databases)
    *facts.replication.keys += std::uint64_t(keys);
  require_valid(facts.databases->size() <= kMaxDatabases);
}

void read_memory(std::string_view name, std::string_view value, MemoryUse& memory) {
  if (name == "used_memory") memory.used = parse_count(value);
  if (name == "mem_not_counted_for_evict") memory.exempt = parse_count(value);
  if (name == "maxmemory") memory.limit = parse_count(value);
  if (name == "maxmemory_policy") {
    memory.no_eviction = value == "noeviction";
    require_valid(memory.no_eviction || value.starts_with("allkeys-") ||
                  value.starts_with("volatile-"));
  }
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

void read_replication(std::string_view name, std::string_view value, NodeFacts& facts) {
  if (name == "role") {
    facts.reports_replica = value == "slave" || value == "replica";
    facts.reports_master = value == "master" || value == "primary";
    require_valid(facts.reports_replica || facts.reports_master);
  }
  if (name == "master_link_status") facts.master_link_down = parse_flag(value, "down", "up");
  if (name == "master_replid") facts.replication.id = value;
  // A master lists each replica as "slave0", "ip=10.0.0.2,port=6379,state=online,offset=14,lag=0"
  if (name.starts_with("slave") && value.find("state=online") != value.npos) {
    const auto lag_seconds = find_labelled_number(value, ",lag=");
    if (lag_seconds && *lag_seconds <= 2) ++facts.acknowledging_replicas;
  }
  if (name == "min_slaves_good_slaves") facts.good_replicas = parse_count(value);
  if (name == "slave_repl_offset") facts.replication.offset = parse_count(value);
  if (name == "master_repl_offset") {
    const std::uint64_t offset = parse_count(value);
    if (!facts.reports_replica) facts.replication.offset = offset;
  }
}

// Reads a line such as "cmdstat_cluster|forget", "calls=1,usec=20,rejected_calls=0,failed_calls=1".
void read_statistic(std::string_view name, std::string_view value, Statistics& statistics) {
  // The cap keeps sums of these untrusted counters from overflowing.
  const auto cap = [](std::optional<std::uint64_t> count) {
    return std::min<std::uint64_t>(count.value_or(0), INT64_MAX / 8);
  };
  const auto read = [&](const char* label) { return cap(find_labelled_number(value, label)); };
  constexpr std::string_view kPrefix = "cmdstat_";
  if (name.starts_with(kPrefix) && value.starts_with("calls=")) {
    require_valid(find_labelled_number(value, "calls=").has_value());
    statistics.calls[std::string(name.substr(kPrefix.size()))] = read("calls=");
  }
  if (name == "cmdstat_cluster|setslot")
    statistics.failed_setslots = read("failed_calls=") + read("rejected_calls=");
  if (name == "expired_keys" || name == "expired_subkeys" || name == "expired_fields")
    statistics.expired += cap(parse_count(value));
  if (name == "evicted_keys") statistics.evicted = cap(parse_count(value));
  if (name == "unexpected_error_replies") statistics.rejected = cap(parse_count(value));
}

void read_info_line(std::string_view line, NodeFacts& facts) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (line == "# Keyspace") {  // an empty node has this heading, but no "db" line
    facts.databases.emplace();
    facts.replication.keys = 0;
  }
  const auto field = protocol::split_info_line(line);
  if (!field) return;  // a heading or a blank line
  const auto [name, value] = *field;
  // Only digits may follow "db", because Redis 8 also has fields such as db0_distrib_strings_sizes.
  if (name.starts_with("db") && read_digits<std::uint64_t>(name.substr(2)))
    return read_database(name, value, facts);
  if (name.ends_with("_version")) read_version(name, value, facts);
  if (name == "run_id") facts.run_id = value;
  if (name == "loading") facts.loading = parse_flag(value, "1", "0");
  if (name == "aof_enabled") facts.append_only = parse_flag(value, "1", "0");
  read_statistic(name, value, facts.statistics);
  read_memory(name, value, facts.memory);
  if (name == "paused_actions") facts.paused = value != "none";
  if (name == "rdb_last_bgsave_status" || name == "aof_last_write_status")
    facts.cannot_persist |= parse_flag(value, "err", "ok");
  read_replication(name, value, facts);
}

}  // namespace

bool read_info_text(std::string_view reply, NodeFacts& facts) try {
  for (const std::string_view line : split(reply, '\n')) read_info_line(line, facts);
  return true;
} catch (const MalformedInfo&) {
  return false;
}

}  // namespace slotlab::repair
