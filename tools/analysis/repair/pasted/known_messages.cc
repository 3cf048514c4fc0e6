// Messages of servers and of redis-cli that indicate a specific problem.
// SOURCE: Redis 7.0.15, src/cluster.c, src/rdb.c and src/redis-cli.c; Jedis, ioredis and redis-py.
#include <fmt/format.h>

#include <algorithm>

#include "tools/analysis/repair/pasted/pasted_text.h"

namespace slotlab::repair {
namespace {

using Topic = KnownMessage::Topic;

struct MessagePattern {
  const char* text;
  const char* problem;
  const char* next_step;
  Topic topic = Topic::other;
  const char* cleared_by = nullptr;  // a later message that ends the problem
};

constexpr const char* kCollectViews =
    "Add the CLUSTER NODES output of every node, or run slotlab diagnose --from HOST:PORT.";
constexpr const char* kRedirectionLoop =
    "A client gave up after too many redirections: nodes disagree about a slot's owner, or it "
    "cannot reach that owner";

constexpr const char* kNoMasterAddress =
    "The node has recorded '?' as its master's address, and cannot replicate. Clients that read "
    "from it get outdated data";
constexpr const char* kNoMasterLink =
    "A replica cannot connect to its master. Clients that read from it get outdated data";
constexpr const char* kCompareAddresses =
    "Add the CLUSTER NODES and INFO replication output of this node and of its master: they show "
    "whether it has the master's current address. Do not fail over to it.";
constexpr const char* kMasterReplied = "replied to PING";

constexpr MessagePattern kMessagePatterns[] = {
    {"Connecting to MASTER ?:", kNoMasterAddress, kCompareAddresses, Topic::other, kMasterReplied},
    {"Connecting to PRIMARY ?:", kNoMasterAddress, kCompareAddresses, Topic::other, kMasterReplied},
    {"Unable to connect to MASTER", kNoMasterLink, kCompareAddresses, Topic::other, kMasterReplied},
    {"Unable to connect to PRIMARY", kNoMasterLink, kCompareAddresses, Topic::other,
     kMasterReplied},
    {"Timeout connecting to the ", kNoMasterLink, kCompareAddresses, Topic::other, kMasterReplied},
    {"Error condition on socket for SYNC", kNoMasterLink, kCompareAddresses, Topic::other,
     kMasterReplied},
    {"Unable to AUTH to ", "A replica cannot log in to its master, and does not replicate",
     "Correct masterauth and masteruser on it. Do not fail over to it before it has synced.",
     Topic::other, "Finished with success"},
    {"== CRITICAL == This replica is sending an error",
     "A replica has rejected a command of its master, so it may lack keys although its link is up",
     "Do not fail over to it. Run the master's version on it, and restart it without its data "
     "files, so that it gets a full sync."},
    {"Nodes don't agree about configuration", "The nodes have different slot maps", kCollectViews},
    {"Not all 16384 slots are covered", "Some slots have no reachable owner", kCollectViews,
     Topic::unserved_slots},
    {"Cluster state changed: fail", "A node logged that the cluster is down", kCollectViews,
     Topic::unserved_slots, "Cluster state changed: ok"},
    {"claims to be slave of unknown node",
     "The master of a replica is unreachable, and the replica was not promoted", kCollectViews,
     Topic::unserved_slots},
    {"Waiting for votes, but majority still not reached",
     "A replica's election did not get the votes of a majority of the masters", kCollectViews,
     Topic::unserved_slots, "Failover election won"},
    {"Waiting for the cluster to join", "redis-cli waits for nodes that have not joined",
     "Check that the nodes reach each other's cluster bus ports, and that they run compatible "
     "versions. Then add their CLUSTER NODES output.",
     Topic::other, "[OK] "},
    {"The following slots are open", "Some slots are open", kCollectViews, Topic::open_slots},
    {" has slots in ", "Some slots are open", kCollectViews, Topic::open_slots},
    {"Can't handle RDB format version",
     "Incompatible versions: a node cannot load data that a newer or different server wrote",
     "Compare INFO server on the node and on its master. Run the master's version on it; during an "
     "upgrade, upgrade replicas first."},
    {"DUMP payload version or checksum are wrong",
     "Incompatible versions: the target of a MIGRATE cannot read the source's format",
     "The keys are still on the source. Compare INFO server on both nodes, and upgrade the target "
     "before you continue the migration."},
    {"corrupted cluster config file", "A node cannot load its nodes.conf",
     "Back up the file and run slotlab diagnose on it: common causes are inconsistent shard ids "
     "after an upgrade, and a downgrade. Do not delete the file on a master: the node would lose "
     "its id and its slots."},
    {"for longer than allowed",
     "A replica does not start an election, because of cluster-replica-validity-factor",
     "Restart its master. If that is permanently down, check with INFO keyspace that the replica "
     "has the data, then send it CLUSTER FAILOVER FORCE.",
     Topic::other, "Failover election won"},
    {"is not empty. Either the node already knows",
     "redis-cli refuses to add a node that has keys or already belongs to a cluster",
     "Add its CLUSTER NODES and INFO keyspace output. Do not reset it before you know whether it "
     "has the only copy of its keys."},
    {"BUSYKEY Target key name already exists",
     "A key exists on both the source and the target of a migration", kCollectViews,
     Topic::open_slots},
    {"I have keys for slot", "A node started with orphaned keys, of a slot that another node owns",
     "Back up its data files, then run slotlab diagnose --from HOST:PORT, which counts the keys.",
     Topic::open_slots},
    {"Hash slot not served", "A node knows no owner for a slot", kCollectViews,
     Topic::unserved_slots},
    {"Too many Cluster redirections", kRedirectionLoop, kCollectViews, Topic::open_slots},
    {"TTL exhausted", kRedirectionLoop, kCollectViews, Topic::open_slots},
    {"[WARNING] Slot ", "Several masters own a slot or have keys of it",
     "Do not run redis-cli --cluster fix. Run slotlab diagnose --from HOST:PORT, which counts the "
     "keys."},
    {"Please use SETSLOT only with",
     "SETSLOT was sent to a replica: the node was failed over, or has given away its last slot",
     kCollectViews, Topic::open_slots},
    {"IOERR error or timeout",
     "A MIGRATE failed, so its slot is probably open and some keys may exist on both nodes",
     kCollectViews, Topic::open_slots},
    {"while I still hold keys for this hash slot",
     "A migration stopped because the source still has keys of the slot", kCollectViews,
     Topic::open_slots},
    {"MISCONF ", "A node refuses writes because it cannot write to its disk",
     "Read its log, check the disk's free space and permissions, then send it BGSAVE."},
    {"This instance has cluster support disabled", "A server does not run in cluster mode",
     "Check the address. If it is meant to be a cluster node, start it with cluster-enabled yes."},
};

// "Could not connect to Redis at 10.0.0.1:6379: Connection refused"
std::optional<Address> parse_connect_error(std::string_view line) {
  const auto at = std::min(line.find("Could not connect to "), line.find("can't connect to node "));
  if (at == line.npos) return std::nullopt;
  for (std::string_view token : split_at_any(line.substr(at), " ")) {
    if (token.ends_with(':')) token.remove_suffix(1);
    if (auto address = parse_address(token)) return address;
  }
  return std::nullopt;
}

}  // namespace

void find_known_messages(PastedText& text) {
  std::vector<KnownMessage> messages;
  for (PastedLine& line : text.lines) {
    if (const auto address = parse_connect_error(line.text)) {
      text.evidence.unreachable.insert(address->text());
    }
    for (const MessagePattern& pattern : kMessagePatterns) {
      if (pattern.cleared_by != nullptr && has_substring(line.text, pattern.cleared_by)) {
        std::erase_if(messages,
                      [&](const KnownMessage& each) { return each.problem == pattern.problem; });
      }
      if (!has_substring(line.text, pattern.text)) continue;
      line.recognized = true;
      if (std::ranges::count(messages, pattern.problem, &KnownMessage::problem) > 0) continue;
      messages.push_back({fmt::format("{}:{}", text.file, line.number), pattern.problem,
                          pattern.next_step, pattern.topic});
    }
  }
  std::ranges::move(messages, std::back_inserter(text.evidence.messages));
}

}  // namespace slotlab::repair
