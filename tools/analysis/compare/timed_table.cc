// The table of list_timed_runs(), in the notation that suite_tables.h describes.
// The node timeout is 1 s. A step that tests the length of a timer keeps a margin of several ticks,
// so that its result does not depend on the seed. Keys with the tag {b} are in slot 3300, which A
// owns; C owns the key foo. @B is the ID of node B, and %B.ip and %B.port are its address.
#include <utility>

#include "sim/base/text.h"
#include "tools/analysis/compare/suite_tables.h"

namespace slotlab::compare {
namespace {

const std::string kTimedNodes = R"(cluster:
  A: {epoch: 1, slots: [0-5460], keys: {3300: ["{b}1"]}}
  B: {epoch: 2, slots: [5461-10922]}
  C: {epoch: 3, slots: [10923-16383]}
  A1: {replica-of: A}
)";
const std::string kFourNodes = "servers: {node-timeout-ms: 1000}\n" + kTimedNodes;

const std::string kOpenSlot =
    "B: CLUSTER SETSLOT 3300 IMPORTING @A; A: CLUSTER SETSLOT 3300 MIGRATING @B; ";
const std::string kMigrateKeys = "A: MIGRATE %B.ip %B.port '' 0 1000 KEYS ";
const std::string kCopyKeys = "A: MIGRATE %B.ip %B.port '' 0 1000 COPY REPLACE ";
const std::string kAssignSlot =
    "B: CLUSTER SETSLOT 3300 NODE @B; A: CLUSTER SETSLOT 3300 NODE @B; ";
const std::string kSlotStats = "A: CLUSTER SLOT-STATS SLOTSRANGE 3300 3300; ";
const std::string kLastLogged = "A: EVAL return(redis.call('slowlog','get',1)[1][4]) 0; ";

// The following functions return events of a run. The notation splits at spaces, so their Lua
// scripts contain none.

// Restores a dump of {b}1 as {b}2 on A.
std::string restore_key(const std::string& ttl, const std::string& options) {
  return "A: EVAL return(redis.pcall('restore',KEYS[2],ARGV[1],redis.call('dump',KEYS[1]),"
         "unpack(ARGV,2))) 2 {b}1 {b}2 " +
         ttl + " " + options + "; ";
}

std::string read_info(const std::string& node, const std::string& field) {
  return node + ": EVAL return(redis.call('info'):match('" + field + ":[0-9]+')) 0; ";
}

std::string count_packets(const std::string& node, const std::string& type) {
  return node + ": EVAL return(redis.call('cluster','info'):match('" + type +
         "_received:[0-9]+')) 0; ";
}

// Sends both Redis's and Valkey's command. A server rejects the one that it does not know.
std::string move_atomically(const std::string& from, const std::string& to) {
  return to + ": CLUSTER MIGRATION IMPORT 3300 3301; " + from +
         ": CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3301 NODE @" + to + "; sleep 2500; ";
}

// Servers encode and migrate large collections differently from small ones.
constexpr const char* kCollectionSizes[] = {"2", "600"};
// The command that adds element i to each type of collection, and its arguments in Lua.
constexpr std::pair<const char*, const char*> kCollectionTypes[] = {{"rpush", "i"},
                                                                    {"sadd", "'m'..i"},
                                                                    {"hset", "i,'v'"},
                                                                    {"zadd", "i,'m'..i"},
                                                                    {"xadd", "i..'-1','f','v'"}};

std::string fill_collections() {
  std::string events = "A: EXPIRE {b}1 9000; ";
  for (const std::string size : kCollectionSizes) {
    for (const auto& [command, element] : kCollectionTypes) {
      // gsub() calls the function for each i from 1 to `size`: a loop that needs no spaces.
      events += "A: EVAL string.rep('x'," + size + "):gsub('().',function(i)redis.call('" +
                command + "',KEYS[1]," + element + ")end) 1 {b}" + command + size + "; ";
    }
  }
  return events + "A: HEXPIRE {b}hset600 9000 FIELDS 1 1; A: XGROUP CREATE {b}xadd600 g 0; ";
}

// Returns the keys of fill_collections(), each preceded by a space.
std::string list_collection_keys() {
  std::string keys;
  for (const char* size : kCollectionSizes) {
    for (const auto& type : kCollectionTypes) keys += std::string(" {b}") + type.first + size;
  }
  return keys;
}

std::string read_digests(const std::string& node) {
  const std::string keys = list_collection_keys();
  std::string events;
  for (const std::string_view key : split_whitespace(keys)) {
    events += node + ": DEBUG DIGEST-VALUE " + std::string(key) + "; ";
  }
  return events;
}

std::string read_collections() {
  return read_digests("B") + "B: HPERSIST {b}hset600 FIELDS 1 1; B: XGROUP DESTROY {b}xadd600 g; ";
}

std::vector<SuiteEntry> list_timer_runs() {
  return {
      {"failure-detection", kFourNodes,
       "kill A; sleep 700; look B; wait 2 A1 sees A fail; sleep 300; look A1; "
       "wait 2 A1 is master; sleep 300; look; restart A; wait 4 A in sync; settle"},
      {"minority", kFourNodes,
       "partition C A B A1; sleep 400; C: SET foo x; wait 2 C is down; C: GET foo; "
       "wait 2 B sees C fail; heal C A B A1; sleep 500; C: GET foo; B: GET {c}1; "
       "wait 2 C is ok; wait 3 B sees C ok"},
      {"shutdown", kFourNodes,
       "B: CLUSTER SETSLOT 3300 IMPORTING @A; B: SET {c}1 x; B: SHUTDOWN; sleep 100; restart B; "
       "sleep 1500; B: GET {c}1; sleep 1000; B: GET {c}1; look B"},
      {"failover-on-shutdown", kFourNodes, "A/&1: SHUTDOWN FAILOVER; sleep 600; look A1 B"},
      {"manual-failover", kFourNodes,
       "A/&1: BLPOP {b}list 0; A1: CLUSTER FAILOVER; wait 1 A is replica of A1; sleep 300; "
       "reply &1; A: GET {b}1; look B"},
      {"manual-failover-times-out", kFourNodes,
       "partition A1 B C; A1: CLUSTER FAILOVER; sleep 100; A/&1: SET {b}1 x; A: GET {b}1; "
       "sleep 4300; reply &1; sleep 1300; reply &1"},
      {"manual-failover-repeated", kFourNodes,
       "partition A1 B C; A1: CLUSTER FAILOVER; sleep 3500; partition A1 A; A1: CLUSTER FAILOVER; "
       "heal A1 B C; sleep 1500; look A1"},
      {"stale-replica", kFourNodes,
       "A1: CONFIG SET cluster-replica-validity-factor 1; partition A A1; sleep 3000; kill A; "
       "sleep 3200; look A1; A1: CLUSTER FAILOVER FORCE; wait 2 A1 is master"},
      {"failover-disabled", kFourNodes,
       "A1: CONFIG SET cluster-replica-no-failover yes; sleep 1200; look B; kill A; sleep 3200; "
       "look A1; A1: CONFIG SET cluster-replica-no-failover no; wait 4 A1 is master; sleep 1200; "
       "look A1 B"},
      {"election-times-out", kFourNodes,
       "kill A; wait 3 A1 sees A fail; partition A1 B C; sleep 3500; look A1; sleep 3200; look A1"},
      {"setslot-times-out", kFourNodes,
       "pause A1; A/&1: CLUSTER SETSLOT 3300 MIGRATING @B; "
       "A/&2: CLUSTER SETSLOT 7 MIGRATING @B TIMEOUT 500; sleep 900; reply &1; reply &2; "
       "sleep 1500; reply &1; A: GET {b}2"},
      {"unanswered-handshake", kFourNodes,
       "A: CLUSTER MEET 127.0.0.1 1; A: CLUSTER MEET 127.0.0.1 1; sleep 600; look A; sleep 800; "
       "look A"},
  };
}

std::vector<SuiteEntry> list_timed_migration_runs() {
  return {
      {"expired-key-in-open-slot", kFourNodes,
       "A: DEBUG SET-ACTIVE-EXPIRE 0; A: SET {b}1 x PX 100; " + kOpenSlot +
           "sleep 200; A: GET {b}1; A: GET {b}1; " + kMigrateKeys + "{b}1; look A B"},
      {"data-types", kFourNodes,
       fill_collections() + kOpenSlot + kMigrateKeys + "{b}1" + list_collection_keys() + "; " +
           kAssignSlot + read_collections() + "sleep 100; look"},
      {"migrate-retries", kFourNodes,
       "A: SET {b}2 x; " + kOpenSlot +
           "pause B; A/&1: MIGRATE %B.ip %B.port {b}1 0 300; sleep 450; "
           "reply &1; resume B; sleep 100; " +
           kMigrateKeys + "{b}2; kill B; restart B; " + kMigrateKeys + "{b}1"},
      {"migrate-connections", kFourNodes,
       kOpenSlot +
           "partition A B; A/&1: MIGRATE %B.ip %B.port {b}1 0 300; sleep 450; reply &1; "
           "heal A B; sleep 300; " +
           kCopyKeys + "KEYS {b}1; sleep 8000; " + read_info("A", "migrate_cached_sockets") +
           "sleep 5000; " + read_info("A", "migrate_cached_sockets") +
           read_info("B", "connected_clients")},
      {"migrate-connection-fails", kFourNodes,
       kOpenSlot + kCopyKeys + "KEYS {b}1; " + read_info("B", "connected_clients") +
           "pause B; A/&1: MIGRATE %B.ip %B.port {b}1 0 300; sleep 450; reply &1; resume B; "
           "sleep 300; " +
           read_info("A", "migrate_cached_sockets") + read_info("B", "connected_clients")},
      {"migrate-passwords", kFourNodes,
       kOpenSlot + "A: CONFIG SET slowlog-log-slower-than 0; " + kCopyKeys +
           "AUTH secret KEYS {b}1; " + kLastLogged + "B: ACL SETUSER u on >secret ~* +@all; " +
           kCopyKeys + "AUTH2 u secret KEYS {b}1; " + kLastLogged + "look A B"},
      {"atomic-migration", kFourNodes,
       fill_collections() + move_atomically("A", "B") + read_collections() + "look; " +
           move_atomically("B", "A") + read_digests("A1") + "look"},
      {"flush-during-atomic-migration", kFourNodes,
       "B: CLUSTER MIGRATION IMPORT 3300 3301; pause B; "
       "A: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3301 NODE @B; sleep 100; A: FLUSHALL; resume B; "
       "sleep 2500; A: GET {b}1; B: GET {b}1; look"},
      {"databases",
       "servers: {node-timeout-ms: 1000, options: {cluster-databases: 2}}\n" + kTimedNodes,
       "A: SELECT 1; B: SELECT 1; A: SET {b}2 x; " + move_atomically("A", "B") +
           "B: GET {b}2; A: DBSIZE; " + move_atomically("B", "A") + kOpenSlot + "A: SELECT 0; " +
           kMigrateKeys + "{b}1; A: CLUSTER SETSLOT 3300 NODE @B; A: SELECT 1; " +
           "A: CLUSTER GETKEYSINSLOT 3300 9; A: MIGRATE %B.ip %B.port {b}2 1 1000; " + kAssignSlot +
           "B: GET {b}2; look",
       /*needs_valkey_9=*/true},
      {"open-slots-in-snapshots", kFourNodes,
       kOpenSlot + "A: DEBUG RELOAD; look A; A: SAVE; A: CLUSTER SETSLOT 3300 STABLE; "
                   "A: DEBUG RELOAD NOSAVE; look A; B: BGREWRITEAOF; sleep 300; "
                   "B: CLUSTER SETSLOT 3300 STABLE; kill B; restart B; sleep 2500; look B"},
  };
}

std::vector<SuiteEntry> list_timed_command_runs() {
  return {
      {"scripts-in-open-slot", kFourNodes,
       kOpenSlot + "A: EVAL return(redis.call('get',KEYS[1])) 1 {b}1; A: EVAL return(1) 1 {b}2; "
                   "A: EVAL return(redis.pcall('get','{b}2')) 1 {b}1; B: ASKING; "
                   "B: EVAL return(redis.call('set',KEYS[1],1)) 1 {b}2; "
                   "A: EVAL return(redis.pcall('get','foo')) 0"},
      {"keys-by-pattern", kFourNodes,
       "A: SET b x; A: SET {}c x; A: SET x{b} x; A: RPUSH {b}l 1; A: KEYS {b}1*; A: KEYS *{b}; "
       "A: KEYS {}*; A: KEYS {}c; A: KEYS [{]b}1; "
       "A: KEYS {?}1; A: KEYS b; A: SCAN 0 MATCH {b}1* COUNT 9; "
       "A: SORT {b}l BY {b}* GET {b}*; A: SORT {b}l BY {c}*; A: SORT {b}l GET *"},
      {"key-positions", kFourNodes,
       "A: XREAD COUNT 1 STREAMS foo 0; A: XREADGROUP GROUP g c STREAMS {b}1 foo 0 0; "
       "A: ZUNIONSTORE {b}2 1 foo; A: ZINTER 1 foo; A: SINTERCARD 1 foo; A: LMPOP 1 foo LEFT; "
       "A: SORT {b}2 STORE foo; A: GEORADIUS {b}2 0 0 1 m STORE foo; A: COPY {b}1 foo; "
       "A: BLMPOP 1 1 foo LEFT; A: FCALL f 1 foo; A: OBJECT ENCODING foo; A: WATCH foo"},
      {"slot-statistics", kFourNodes,
       "A: CONFIG SET cluster-slot-stats-enabled yes; " + kSlotStats +
           "A: GET {b}1; A: SPUBLISH {b}c x; " + kSlotStats +
           "A: CLUSTER DELSLOTS 3300; "
           "A: CLUSTER ADDSLOTS 3300; " +
           kSlotStats +
           "A: CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 1; A1: CLUSTER SLOT-STATS ORDERBY "
           "KEY-COUNT LIMIT 1"},
      {"restore", kFourNodes,
       restore_key("9000000", "") + "look A A1; " + restore_key("0", "") +
           restore_key("0", "REPLACE IDLETIME 500") + "A: OBJECT IDLETIME {b}2; look A; " +
           restore_key("1", "REPLACE ABSTTL") + "look A A1"},
      {"clients-of-lost-slot", kFourNodes,
       "A: DEL {b}1; A/&1: BLPOP {b}list 0; A/2: SSUBSCRIBE {b}c; A1/2: SSUBSCRIBE {b}c; " +
           kOpenSlot + "A: SPUBLISH {b}c x; B: SPUBLISH {b}c x; sleep 300; reply &1; " +
           kAssignSlot +
           "sleep 300; reply &1; A: PUBSUB SHARDNUMSUB {b}c; A1: PUBSUB SHARDNUMSUB {b}c"},
      {"published-messages", kFourNodes,
       "A: PUBLISH c x; A: SPUBLISH {b}c y; sleep 300; " + count_packets("B", "publish") +
           count_packets("B", "publishshard") + count_packets("A1", "publishshard")},
      {"replica-reads", kFourNodes,
       "A1: READONLY; A1: GET {b}1; A1: SET {b}1 x; A1: GET foo; A1: MULTI; A1: GET {b}1; "
       "A1: EXEC; A1: READWRITE; A1: GET {b}1; A1: CLUSTER MYID; A1: REPLICAOF NO ONE; "
       "A: FAILOVER"},
      {"cluster-down", kFourNodes,
       "A/&1: BLPOP {b}list 0; A: CLUSTER DELSLOTS 7; sleep 200; reply &1; A: GET {b}1; "
       "A: SPUBLISH {b}c x; A: CONFIG SET cluster-allow-reads-when-down yes; A: GET {b}1; "
       "A: SET {b}1 x; A: CONFIG SET cluster-require-full-coverage no; sleep 200; A: SET {b}1 x"},
  };
}

std::vector<SuiteEntry> list_timed_topology_runs() {
  return {
      {"announced-names", kFourNodes,
       "C: CONFIG SET cluster-announce-hostname c.test; "
       "B: CONFIG SET cluster-preferred-endpoint-type hostname; sleep 1200; B: GET foo; look B"},
      {"announced-addresses", kFourNodes,
       "C: CONFIG SET cluster-announce-port 9; sleep 1200; B: GET foo; "
       "C: CONFIG SET cluster-announce-client-ipv4 10.9.8.7; "
       "C: CONFIG SET cluster-announce-client-port 8; sleep 1200; B: GET foo; C: GET {b}1; "
       "A: CONFIG SET cluster-announce-ip 10.9.8.6; sleep 200; look A"},
      {"best-replica-wins", kFourNodes + "  A2: {replica-of: A}\n",
       "partition A A1; A: SET {b}1 x; kill A; wait 4 A2 is master; wait 3 A1 in sync; look A1"},
  };
}

}  // namespace

std::vector<SuiteEntry> list_timed_runs() {
  std::vector<SuiteEntry> runs = list_timer_runs();
  for (const std::vector<SuiteEntry>& more :
       {list_timed_migration_runs(), list_timed_command_runs(), list_timed_topology_runs()}) {
    runs.insert(runs.end(), more.begin(), more.end());
  }
  return runs;
}

}  // namespace slotlab::compare
