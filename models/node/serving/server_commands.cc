// Commands on the server and its whole data set.
// SOURCE: Redis 7.0.15, src/server.c, src/db.c, src/config.c and src/replication.c.
#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>

#include "models/node/handover_hooks.h"
#include "models/node/persistence/snapshot.h"
#include "models/node/replication.h"
#include "models/node/replies.h"
#include "models/node/serving/commands.h"
#include "models/node/serving/keyspace.h"

namespace slotlab::node {
namespace {

Reply dbsize(Context& context, const Args&) {
  return Reply::integer(static_cast<std::int64_t>(listed_keys(context).size()));
}

Reply list_keys(Context& context, const Args& args) {
  std::vector<Reply> names;
  for (std::string& name : listed_keys(context)) {
    if (fnmatch(args[1].c_str(), name.c_str(), 0) == 0 && key_exists(context, name)) {
      names.push_back(Reply::bulk(std::move(name)));
    }
  }
  return Reply::array(std::move(names));
}

// True if the arguments from `first` on are SYNC, ASYNC or absent.
bool has_flush_mode(const Args& args, std::size_t first) {
  if (args.size() != first + 1) return args.size() == first;
  return equals_ignore_case(args[first], "SYNC") || equals_ignore_case(args[first], "ASYNC");
}

Reply flush(Context& context, const Args& args) {
  if (!has_flush_mode(args, 1)) return err("syntax error");
  if (context.uses_handover()) {
    if (auto refusal = handover::intercept(context, "flushall", args)) return *refusal;
  }
  remove_all_keys(context);
  // SOURCE: Redis 8.8.0, flushAllDataAndResetRDB.
  if (context.settings.has_save_points && equals_ignore_case(args[0], "FLUSHALL"))
    save_dump(context.state, context.settings);
  context.todo.cancel_jobs_reason = args[0];
  return Reply::ok();
}

struct ScanOptions {
  const std::string* pattern = nullptr;
  std::size_t count = 10;
  bool strings = true;  // false if TYPE selects another type, which matches no key
};

std::optional<Reply> read_options(const Args& args, ScanOptions& options) {
  for (std::size_t i = 2; i < args.size(); i += 2) {
    if (i + 1 == args.size()) return err("syntax error");
    const std::string& value = args[i + 1];
    if (equals_ignore_case(args[i], "MATCH")) {
      options.pattern = &value;
    } else if (equals_ignore_case(args[i], "TYPE")) {
      options.strings = equals_ignore_case(value, "string");
    } else if (equals_ignore_case(args[i], "COUNT")) {
      const auto count = read_number<std::int64_t>(value);
      if (!count) return not_an_integer();
      if (*count < 1) return err("syntax error");
      options.count = static_cast<std::size_t>(*count);
    } else {
      return err("syntax error");
    }
  }
  return std::nullopt;
}

// The cursor is the next slot class, so a key that exists throughout the scan is always returned.
Reply scan(Context& context, const Args& args) {
  const auto cursor = read_digits<std::uint64_t>(args[1]);
  if (!cursor) return err("invalid cursor");
  ScanOptions options;
  if (auto rejection = read_options(args, options)) return *std::move(rejection);
  std::vector<Reply> found;
  std::size_t visited = 0, slot = std::min<std::size_t>(*cursor, context.slot_classes());
  for (; slot < context.slot_classes() && visited < options.count; ++slot) {
    if (!can_list_keys(context, static_cast<SlotClass>(slot))) continue;
    for (const auto& [key, value] : context.state.keys[slot]) {
      ++visited;
      const bool matches =
          options.pattern == nullptr || fnmatch(options.pattern->c_str(), key.c_str(), 0) == 0;
      if (options.strings && matches && key_exists(context, key)) found.push_back(Reply::bulk(key));
    }
  }
  const std::size_t next = slot == context.slot_classes() ? 0 : slot;
  return Reply::array({Reply::bulk(std::to_string(next)), Reply::array(std::move(found))});
}

const protocol::Identity* find_my_master(const Context& context) {
  const NodeRecord& mine = context.my_record();
  if (!mine.replica || mine.master == kNoNode) return nullptr;
  return &context.settings.directory[mine.master];
}

// Returns the state of a replica's link, as ROLE names it.
// SOURCE: Redis 8.8.0 and Valkey 9.1.0, polled during a full sync and two failovers.
std::string_view name_link_state(const NodeState& state) {
  if (state.memory.awaits_snapshot) return "handshake";
  if (needs_full_sync(state) || state.memory.is_link_reset) return "connect";
  return state.memory.snapshot ? "sync" : "connected";
}

std::string format_replication_info(const Context& context) {
  const VolatileState& memory = context.state.memory;
  const std::string end =
      fmt::format("master_failover_state:no-failover\r\nmaster_repl_offset:{}\r\n", memory.offset);
  if (const protocol::Identity* master = find_my_master(context)) {
    const std::string_view link = name_link_state(context.state);
    const bool is_up = link == "connected";
    const std::string since =
        fmt::format("master_link_down_since_seconds:{}\r\n", memory.history.id.is_set() ? 0 : -1);
    return fmt::format(
        "role:slave\r\nmaster_host:{}\r\nmaster_port:{}\r\nmaster_link_status:{}\r\n"
        "master_last_io_seconds_ago:{}\r\nmaster_sync_in_progress:{:d}\r\nslave_repl_offset:{}\r\n"
        "{}slave_priority:100\r\nslave_read_only:1\r\nconnected_slaves:0\r\n{}",
        master->ip, master->port, is_up ? "up" : "down", is_up ? 0 : -1, link == "sync",
        memory.offset, is_up ? "" : since, end);
  }
  std::string lines;
  std::size_t count = 0;
  for (const NodeSet* replicas : {&memory.attached, &memory.announced}) {
    const bool is_online = replicas == &memory.attached;
    for (const NodeId replica : *replicas) {
      const protocol::Identity& identity = context.settings.directory[replica];
      lines += fmt::format("slave{}:ip={},port={},state={},offset={},lag=0\r\n", count++,
                           identity.ip, identity.port, is_online ? "online" : "wait_bgsave",
                           is_online ? memory.offset : 0);
    }
  }
  return fmt::format("role:master\r\nconnected_slaves:{}\r\n{}{}", count, lines, end);
}

std::string format_keyspace_info(const Context& context) {
  const std::size_t keys = listed_keys(context).size();
  if (keys == 0) return {};
  return fmt::format("db0:keys={},expires={},avg_ttl=0\r\n", keys, context.state.expires.size());
}

std::string format_memory_info(const Context&) {
  return "maxmemory:0\r\nmaxmemory_policy:noeviction\r\n";
}

std::string format_persistence_info(const Context& context) {
  return fmt::format(
      "loading:0\r\nrdb_bgsave_in_progress:{:d}\r\nrdb_last_bgsave_status:ok\r\naof_enabled:{:d}"
      "\r\n"
      "aof_rewrite_in_progress:0\r\naof_last_write_status:ok\r\n",
      context.state.pending_dump.has_value(), context.settings.persist_keys);
}

std::string format_server_info(const Context& context) {
  const bool is_valkey = context.settings.dialect.descends_from(Release::valkey_8_0);
  return format_dialect_text(context, ServerString::versions,
                             {format_dialect_text(context, ServerString::server_version)}) +
         fmt::format("{}_mode:cluster\r\nos:Linux\r\narch_bits:64\r\ntcp_port:{}\r\n",
                     is_valkey ? "server" : "redis", context.settings.directory[context.me()].port);
}

// An INFO section. Only those that tools and clients read are modelled.
struct Section {
  std::string_view name;
  std::string (*format)(const Context&);
};
constexpr Section kSections[] = {
    {"Server", format_server_info},
    {"Memory", format_memory_info},
    {"Persistence", format_persistence_info},
    {"Replication", format_replication_info},
    {"Cluster", [](const Context&) { return std::string("cluster_enabled:1\r\n"); }},
    {"Keyspace", format_keyspace_info},
};

Reply info(Context& context, const Args& args) {
  const auto wanted = [&](std::string_view section) {
    return args.size() == 1 || std::any_of(args.begin() + 1, args.end(), [&](const auto& arg) {
             return equals_ignore_case(arg, section) || equals_ignore_case(arg, "all") ||
                    equals_ignore_case(arg, "default") || equals_ignore_case(arg, "everything");
           });
  };
  std::string text;
  for (const Section& section : kSections) {
    if (!wanted(section.name)) continue;
    text += fmt::format("{}# {}\r\n{}", text.empty() ? "" : "\r\n", section.name,
                        section.format(context));
  }
  return Reply::bulk(std::move(text)).as(Reply::WireType::verbatim);
}

Reply role(Context& context, const Args&) {
  const VolatileState& memory = context.memory();
  const auto offset = static_cast<std::int64_t>(memory.offset);
  if (const protocol::Identity* master = find_my_master(context)) {
    const std::string link(name_link_state(context.state));
    return Reply::array({Reply::bulk("slave"), Reply::bulk(master->ip),
                         Reply::integer(master->port), Reply::bulk(link),
                         Reply::integer(link == "connected" ? offset : -1)});
  }
  std::vector<Reply> replicas;
  for (const NodeId replica : memory.attached) {
    const protocol::Identity& identity = context.settings.directory[replica];
    replicas.push_back(
        Reply::array({Reply::bulk(identity.ip), Reply::bulk(std::to_string(identity.port)),
                      Reply::bulk(std::to_string(offset))}));
  }
  return Reply::array(
      {Reply::bulk("master"), Reply::integer(offset), Reply::array(std::move(replicas))});
}

// The script cache is always empty.
Reply script_flush(Context&, const Args& args) {
  return has_flush_mode(args, 2) ? Reply::ok() : err("SCRIPT FLUSH only support SYNC|ASYNC option");
}

}  // namespace

std::vector<CommandSpec> server_commands() {
  return {{"dbsize", 1, "r", dbsize},   {"keys", 2, "r", list_keys},
          {"scan", -2, "r", scan},      {"info", -1, "", info},
          {"role", 1, "", role},        {"script|flush", -2, "", script_flush},
          {"flushall", -1, "w", flush}, {"flushdb", -1, "w", flush}};
}

}  // namespace slotlab::node
