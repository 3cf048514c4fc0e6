// Commands that model nodes route but do not execute. Only their key positions are known.
// SOURCE: the replies to COMMAND of Redis 7.0, 7.2 and 8.8, and of Valkey 9.1.

#include <algorithm>

#include "models/node/replies.h"
#include "models/node/serving/commands.h"

namespace slotlab::node {
namespace {

// See CommandSpec::ArgKind.
struct KeyPositions {
  ArgKind kind;
  int first, last;
};
constexpr KeyPositions kNoKeys{ArgKind::none, 0, 0};
constexpr KeyPositions kFirstArg{ArgKind::keys, 1, 1};
constexpr KeyPositions kSecondArg{ArgKind::keys, 2, 2};
constexpr KeyPositions kFirstTwoArgs{ArgKind::keys, 1, 2};
constexpr KeyPositions kAllArgs{ArgKind::keys, 1, -1};
constexpr KeyPositions kAllButFirst{ArgKind::keys, 2, -1};
constexpr KeyPositions kAllButLast{ArgKind::keys, 1, -2};
constexpr KeyPositions kCountFirst{ArgKind::counted_keys, 1, 0};
constexpr KeyPositions kCountSecond{ArgKind::counted_keys, 2, 0};
constexpr KeyPositions kKeyThenCount{ArgKind::counted_keys, 2, 1};
constexpr KeyPositions kAfterStreams{ArgKind::stream_keys, 1, 0};

struct CommandGroup {
  KeyPositions keys;
  std::string_view flags;
  std::string_view names;  // separated by spaces
  Release since = Release::redis_3_0;
};

constexpr std::string_view kFieldExpiryReads = "hexpiretime hpexpiretime hpttl httl";
constexpr std::string_view kFieldExpiryWrites =
    "hexpire hexpireat hgetdel hgetex hpersist hpexpire hpexpireat hsetex";

constexpr CommandGroup kUnmodelledCommands[] = {
    {kNoKeys, "?",
     "acl bgrewriteaof failover function lastsave latency lolwut memory module monitor "
     "pfselftest psync pubsub randomkey replconf replicaof shutdown slaveof slowlog swapdb "
     "sync time client|caching client|getredir client|help client|info client|kill client|list "
     "client|no-evict client|reply client|tracking client|trackinginfo client|unblock "
     "command|getkeysandflags command|help command|list config|help object|help "
     "script|debug script|exists script|help script|kill script|load"},
    {kFirstArg, "r?",
     "bitcount bitfield_ro bitpos expiretime geodist geohash geopos georadius_ro "
     "georadiusbymember_ro geosearch getbit getrange hexists hget hgetall hkeys hlen hmget "
     "hrandfield hscan hstrlen hvals lindex llen lpos lrange pexpiretime scard sismember smembers "
     "smismember srandmember sscan substr xlen xpending xrange xrevrange zcard zcount zlexcount "
     "zmscore zrandmember zrange zrangebylex zrangebyscore zrank zrevrange zrevrangebylex "
     "zrevrangebyscore zrevrank zscan zscore"},
    {kFirstArg, "w?",
     "bitfield expireat geoadd georadius georadiusbymember getex hdel hincrby hincrbyfloat hmset "
     "hset hsetnx incrbyfloat linsert lpop lpush lpushx lrem lset ltrim move pexpireat pfadd "
     "psetex rpop rpush rpushx sadd setbit setex setrange spop srem xack xadd xautoclaim xclaim "
     "xdel xsetid xtrim zadd zincrby zpopmax zpopmin zrem zremrangebylex zremrangebyrank "
     "zremrangebyscore"},
    {kSecondArg, "r?", "object|freq object|idletime object|refcount xinfo"},
    {kSecondArg, "w?", "pfdebug xgroup"},
    {kFirstTwoArgs, "r?", "lcs"},
    {kFirstTwoArgs, "w?", "blmove brpoplpush geosearchstore lmove rpoplpush smove zrangestore"},
    {kAllArgs, "r?", "pfcount sdiff sinter sunion"},
    {kAllArgs, "w?", "pfmerge sdiffstore sinterstore sunionstore"},
    {kAllButFirst, "w?", "bitop"},
    {kAllButLast, "w?", "bzpopmax bzpopmin"},
    {kCountFirst, "r?", "sintercard zdiff zinter zintercard zunion"},
    {kCountFirst, "w?", "lmpop zmpop"},
    {kCountSecond, "?", "eval evalsha fcall"},
    {kCountSecond, "r?", "eval_ro evalsha_ro fcall_ro"},
    {kCountSecond, "w?", "blmpop bzmpop"},
    {kKeyThenCount, "w?", "zdiffstore zinterstore zunionstore"},
    {kAfterStreams, "r?", "xread"},
    {kAfterStreams, "w?", "xreadgroup"},
    {kNoKeys, "?", "cluster|help cluster|links", Release::redis_7_0},
    {kNoKeys, "?", "client|no-touch waitaof", Release::redis_7_2},

    {kNoKeys, "?", "cluster|slot-stats hotkeys", Release::redis_8},
    {kFirstArg, "r?", kFieldExpiryReads, Release::redis_8},
    {kFirstArg, "w?", kFieldExpiryWrites, Release::redis_8},
    {kSecondArg, "w?", "msetex", Release::redis_8},
    {kFirstArg, "r?",
     "arcount arget argetrange argrep arinfo arlastitems arlen armget arnext arop arscan digest "
     "vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vsim",
     Release::redis_8},
    {kFirstArg, "w?",
     "ardel ardelrange arinsert armset arring arseek arset delex increx vadd vrem vsetattr xackdel "
     "xcfgset xdelex xidmprecord xnack",
     Release::redis_8},

    {kNoKeys, "?", "client|capa cluster|slot-stats", Release::valkey_8_0},
    {kNoKeys, "?", "client|import-source clusterscan commandlog", Release::valkey_9},
    {kFirstArg, "r?", kFieldExpiryReads, Release::valkey_9},
    {kFirstArg, "w?", kFieldExpiryWrites, Release::valkey_9},
    {kSecondArg, "w?", "msetex", Release::valkey_9},
    {kFirstArg, "w?", "delifeq", Release::valkey_9},
};

Reply reject_unmodelled(Context&, const Args& args) { return not_modelled(to_upper(args[0])); }

Reply reject_unmodelled_subcommand(Context&, const Args& args) {
  return not_modelled(to_upper(args[0] + " " + args[1]));
}

}  // namespace

std::vector<CommandSpec> unmodelled_commands() {
  std::vector<CommandSpec> specs;
  for (const CommandGroup& group : kUnmodelledCommands) {
    for (const std::string_view name : split_whitespace(group.names)) {
      const bool is_subcommand = name.find('|') != std::string_view::npos;
      specs.push_back({.name = name,
                       .arity = -1 - std::max(group.keys.first, group.keys.last),
                       .flags = group.flags,
                       .run = is_subcommand ? reject_unmodelled_subcommand : reject_unmodelled,
                       .arg_kind = group.keys.kind,
                       .first = group.keys.first,
                       .last = group.keys.last,
                       .since = group.since});
    }
  }
  return specs;
}

}  // namespace slotlab::node
