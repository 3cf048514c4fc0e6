// SOURCE: the command references of Redis 8 and Valkey 9. A command that is missing from these
// lists leaves every key unchecked, so an omission cannot cause a false alarm.
#include "models/scenario/key_writes.h"

#include <string_view>

#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

constexpr std::string_view kReadCommands =
    "ASKING AUTH BITCOUNT BITFIELD_RO BITPOS COMMAND DBSIZE DUMP ECHO EVALSHA_RO EVAL_RO EXISTS "
    "EXPIRETIME FCALL_RO GEODIST GEOHASH GEOPOS GEOSEARCH GET GETBIT GETRANGE HELLO HEXISTS "
    "HEXPIRETIME HGET HGETALL HKEYS HLEN HMGET HPEXPIRETIME HPTTL HRANDFIELD HSCAN HSTRLEN HTTL "
    "HVALS INFO KEYS LASTSAVE LCS LINDEX LLEN LPOS LRANGE MGET OBJECT PEXPIRETIME PFCOUNT PING "
    "PTTL PUBSUB QUIT RANDOMKEY READONLY READWRITE ROLE SCAN SCARD SDIFF SELECT SINTER SINTERCARD "
    "SISMEMBER SMEMBERS SMISMEMBER SORT_RO SRANDMEMBER SSCAN STRLEN SUNION TIME TOUCH TTL TYPE "
    "WAIT WAITAOF XINFO XLEN XPENDING XRANGE XREAD XREVRANGE ZCARD ZCOUNT ZDIFF ZINTER ZINTERCARD "
    "ZLEXCOUNT ZMSCORE ZRANDMEMBER ZRANGE ZRANGEBYLEX ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYLEX "
    "ZREVRANGEBYSCORE ZREVRANK ZSCAN ZSCORE ZUNION";
// EXEC is among these, because the commands of a transaction count when they are queued.
constexpr std::string_view kControlCommands =
    "ACL BGREWRITEAOF BGSAVE CLIENT CLUSTER COMMANDLOG CONFIG DEBUG DISCARD EXEC FAILOVER FUNCTION "
    "LATENCY MEMORY MIGRATE MODULE MONITOR MULTI PSUBSCRIBE PUBLISH PUNSUBSCRIBE REPLICAOF RESET "
    "SAVE SCRIPT SHUTDOWN SLAVEOF SLOWLOG SPUBLISH SSUBSCRIBE SUBSCRIBE SUNSUBSCRIBE UNSUBSCRIBE "
    "UNWATCH WATCH";
constexpr std::string_view kWritingSubcommands = "DELKEYSINSLOT FLUSHALL FLUSHSLOT POPULATE";
constexpr std::string_view kWritersOfFirstOperand =
    "APPEND BITFIELD DECR DECRBY DELEX DELIFEQ EXPIRE EXPIREAT GEOADD GEOSEARCHSTORE GETDEL GETEX "
    "GETSET HDEL HEXPIRE HEXPIREAT HGETDEL HGETEX HINCRBY HINCRBYFLOAT HMSET HPERSIST HPEXPIRE "
    "HPEXPIREAT HSET HSETEX HSETNX INCR INCRBY INCRBYFLOAT LINSERT LPOP LPUSH LPUSHX LREM LSET "
    "LTRIM MOVE PERSIST PEXPIRE PEXPIREAT PFADD PFMERGE PSETEX RPOP RPUSH RPUSHX SADD SDIFFSTORE "
    "SETBIT SETEX SETNX SETRANGE SINTERSTORE SPOP SREM SUNIONSTORE XACK XADD XAUTOCLAIM XCLAIM "
    "XDEL XSETID XTRIM ZADD ZDIFFSTORE ZINCRBY ZINTERSTORE ZPOPMAX ZPOPMIN ZRANGESTORE ZREM "
    "ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE ZUNIONSTORE";
constexpr std::string_view kWritersOfAnyOperand =
    "BITOP BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN COPY LMOVE LMPOP MSETEX "
    "MSETNX RENAME RENAMENX RPOPLPUSH SMOVE SORT XGROUP XREADGROUP ZMPOP";

bool has_word(std::string_view list, std::string_view name) {
  for (auto at = list.find(name); at != list.npos && !name.empty(); at = list.find(name, at + 1)) {
    const std::size_t end = at + name.size();
    if ((at == 0 || list[at - 1] == ' ') && (end == list.size() || list[end] == ' '))
      return !contains(name, ' ');
  }
  return false;
}

// Assumes a connection in database 0, outside a transaction.
PlannedWrite classify_arguments(const protocol::Args& args) {
  const std::string name = to_upper(args[0]);
  const auto write_operands = [&](PlannedWrite::Kind kind, std::size_t count) {
    PlannedWrite write{.kind = kind, .command = name};
    for (std::size_t i = 1; i <= count && i < args.size(); ++i) write.keys.try_emplace(args[i]);
    return write;
  };
  if (name == "SET" && args.size() > 3)
    return {PlannedWrite::other, {{args[1], std::nullopt}}, "SET with options"};
  if (name == "SET" || name == "MSET") {
    PlannedWrite write{.kind = PlannedWrite::plain, .command = name};
    for (std::size_t i = 2; i < args.size(); i += 2) write.keys[args[i - 1]] = args[i];
    return write;
  }
  if (name == "DEL" || name == "UNLINK") return write_operands(PlannedWrite::plain, args.size());
  if (name == "RESTORE" || name == "RESTORE-ASKING")
    return write_operands(PlannedWrite::restore, 1);
  const std::string subcommand = args.size() > 1 ? to_upper(args[1]) : "";
  if ((name == "CLUSTER" || name == "DEBUG") && has_word(kWritingSubcommands, subcommand))
    return {.kind = PlannedWrite::any_key, .command = name + " " + subcommand};
  if (has_word(kControlCommands, name)) return {PlannedWrite::control};
  if (has_word(kReadCommands, name)) return {PlannedWrite::read};
  if (has_word(kWritersOfFirstOperand, name)) return write_operands(PlannedWrite::other, 1);
  if (has_word(kWritersOfAnyOperand, name)) return write_operands(PlannedWrite::other, args.size());
  return {.kind = PlannedWrite::any_key, .command = name};
}

}  // namespace

bool deletes_keys(const protocol::Args& args) {
  return has_word("DEL FLUSHALL FLUSHDB TRIMSLOTS UNLINK", to_upper(args[0])) ||
         (args.size() > 1 && equals_ignore_case(args[0], "CLUSTER") &&
          has_word("DELKEYSINSLOT FLUSHSLOT", to_upper(args[1])));
}

void ConnectionState::record_reply(const protocol::Args& args, bool is_error) {
  const std::string name = to_upper(args[0]);
  if (name == "EXEC") is_in_transaction = false;  // even if it is refused
  if (is_error) return;
  if (name == "MULTI" || name == "DISCARD") is_in_transaction = name == "MULTI";
  if (name == "RESET") *this = {};
  // A queued SELECT 0 may never execute.
  if (name == "SELECT")
    is_in_database_0 = args.back() == "0" && (is_in_database_0 || !is_in_transaction);
}

PlannedWrite classify_write(const protocol::Args& args, const ConnectionState& connection) {
  PlannedWrite write = classify_arguments(args);
  const bool is_default_state = connection.is_in_database_0 && !connection.is_in_transaction;
  if (write.kind != PlannedWrite::plain || is_default_state) return write;
  write.kind = PlannedWrite::other;
  write.command += connection.is_in_transaction ? " in a transaction" : " outside database 0";
  return write;
}

}  // namespace slotlab::scenario
