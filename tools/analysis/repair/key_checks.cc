// A RepairStop that names no outcome has the outcome `failed`: a check could not be completed.
// With `retry`, the repair then diagnoses again.
#include "tools/analysis/repair/key_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/analysis/diagnose/evidence/info_text.h"

namespace slotlab::repair {
namespace {

using SlotCounts = std::map<protocol::Slot, std::int64_t>;

std::uint64_t count_keys_in(const NodeKeys& keys, const SlotSet& slots) {
  std::uint64_t count = 0;
  for (const auto& [slot, each] : keys.slots) count += slots[slot] ? each.count : 0;
  return count;
}

// Counts the keys on `node` for each slot in `slots`, over the databases that `master` uses.
SlotCounts count_slot_keys(Sessions& sessions, const std::string& node, const Member& master,
                           const std::vector<protocol::Slot>& slots) {
  SlotCounts counts;
  for (const auto& [database, total] : *master.facts.databases) {
    std::vector<protocol::Args> commands;
    if (master.facts.uses_other_databases())
      commands.push_back({"SELECT", std::to_string(database)});
    std::size_t next = commands.size();  // the index of the next count in `replies`
    for (const protocol::Slot slot : slots)
      commands.push_back({"CLUSTER", "COUNTKEYSINSLOT", std::to_string(slot)});
    const std::vector<protocol::Reply> replies = sessions.call_all(node, commands);
    for (std::size_t i = 0; i < replies.size(); ++i) {
      if (replies[i].is_error()) throw make_reply_stop(node, commands[i], replies[i]);
    }
    for (const protocol::Slot slot : slots)
      counts[slot] += std::clamp<std::int64_t>(replies[next++].number, 0, kMaxKeyCount);
  }
  return counts;
}

// Returns the number of calls with which a client may have deleted a key.
std::uint64_t count_possible_deletions(const Statistics& statistics) {
  static const std::vector<std::string_view> harmless = split_whitespace(
      // Servers, monitoring and the repair itself send these.
      "acl asking auth bgsave client cluster command config dbsize debug dump exec exists get "
      "hello info keys latency memory mget migrate multi pfcount ping psync pttl replconf "
      "restore-asking role save scan select slowlog ttl watch "
      // These delete no key.
      "append decr decrby hget hgetall hincrby hmget hmset hset incr incrby llen lpush lrange "
      "mset publish readonly restore rpush sadd set setex setnx smembers type wait xadd zadd "
      "zincrby zrange");
  std::uint64_t calls = 0;
  for (const auto& [name, count] : statistics.calls) {
    if (!contains(harmless, name.substr(0, name.find('|')))) calls += count;
  }
  return calls;
}

bool was_reset(const Statistics& before, const Statistics& now) {
  for (const auto& [command, calls] : before.calls) {
    if (now.count_calls(command) < calls) return true;
  }
  return now.count_calls("config|resetstat") > before.count_calls("config|resetstat");
}

// Requires each replica to have as many keys in `slots` as its master. Clients keep changing the
// counts, so the master is read before and after the replica, and the lower count applies. A slot
// that falls short is read again.
void verify_replica_keys(const RepairEnvironment& environment, const Topology& topology,
                         const Member& master, const SlotSet& slots) {
  constexpr int kAttempts = 20;
  SIM_ASSERT(master.facts.databases.has_value(), master.name);
  Sessions sessions(environment.transport, topology);
  for (const Member* replica : topology.list_running_replicas(master)) {
    std::vector<protocol::Slot> pending = list_slots(slots);
    SlotCounts missing;
    for (int attempt = 0; attempt < kAttempts && !pending.empty(); ++attempt) {
      if (attempt > 0) environment.wait(sim::milliseconds(50));
      SlotCounts before = count_slot_keys(sessions, master.name, master, pending);
      await_replicas(environment, sessions, master);
      SlotCounts copies = count_slot_keys(sessions, replica->name, master, pending);
      SlotCounts after = count_slot_keys(sessions, master.name, master, pending);
      for (const protocol::Slot slot : pending)
        missing[slot] = std::min(before[slot], after[slot]) - copies[slot];
      std::erase_if(pending, [&](protocol::Slot slot) { return missing[slot] <= 0; });
    }
    if (pending.empty()) continue;
    const protocol::Slot slot = pending.front();
    throw RepairStop{
        RepairOutcome::unrepaired,
        fmt::format("replica {} of {} lacks {} of slot {}. Give it a full sync before "
                    "any failover",
                    replica->name, master.name,
                    format_count(static_cast<std::uint64_t>(missing[slot]), "key"), slot)};
  }
}

// Polls the replica until it has applied its master's stream up to `goal`.
Statistics await_position(const RepairEnvironment& environment, Sessions& sessions,
                          const Member& replica, const ReplicationState& goal) {
  const std::string subject = fmt::format("replica {} of {}", replica.name, replica.master);
  Backoff backoff(/*first=*/{});
  do {
    const NodeFacts facts = sessions.read_info(replica.name, {"replication", "stats"});
    if (!facts.reports_replica || facts.master_link_down)
      throw RepairStop{.reason = subject + " is not connected", .retry = true};
    const bool is_comparable = goal.offset && facts.replication.id == goal.id;
    if (is_comparable && facts.replication.offset >= goal.offset) return facts.statistics;
    environment.context.on_progress("waiting for " + subject);
  } while (backoff.wait(environment));
  throw RepairStop{.reason = subject + " has not caught up within --max-wait"};
}

std::uint64_t count_growth(std::uint64_t before, std::uint64_t after) {
  return after > before ? after - before : 0;
}

bool may_have_keys_in(const Member& master, const SlotSet& slots) {
  const bool do_counts_add_up = master.facts.uncounted == 0;
  return (master.slots & slots).any() || count_keys_in(master.facts.keys, slots) > 0 ||
         !do_counts_add_up;
}

// The possible reasons why the repaired slots have fewer keys than before.
struct KeyDecrease {
  std::uint64_t keys = 0;               // expired, evicted or hidden
  std::uint64_t client_calls = 0;       // see count_possible_deletions()
  std::string node_without_statistics;  // a node whose statistics are missing or were reset

  // Adds what has happened on a master since the first diagnosis, which `earlier` is from.
  void add(const Member& earlier, const Statistics& after, bool is_receiver) {
    const Statistics& before = earlier.facts.statistics;
    if (before.calls.empty() || was_reset(before, after)) {
      node_without_statistics = earlier.name;
      return;
    }
    const std::uint64_t evicted = count_growth(before.evicted, after.evicted);
    if (evicted > 0 && is_receiver) {  // the repair itself may have caused the eviction
      throw RepairStop{RepairOutcome::keys_lost,
                       fmt::format("{} has evicted {} at maxmemory while it received keys",
                                   earlier.name, format_count(evicted, "key"))};
    }
    keys += evicted + count_growth(before.expired, after.expired);
    client_calls += count_possible_deletions(after) - count_possible_deletions(before);
  }
};

// Compares the statistics of the present and former masters with those in `start`.
KeyDecrease account_for_decrease(const RepairEnvironment& environment, const Topology& start,
                                 const Topology& now, const Names& receivers) {
  const SlotSet& slots = environment.result.slots;
  Sessions sessions(environment.transport, now);
  KeyDecrease decrease;
  for (const auto& [name, member] : now.members) {
    const Member* earlier = start.find_by_id(member.line.id);
    if (!member.replied || earlier == nullptr) continue;
    if (member.line.replica && earlier->line.replica) continue;
    // Keys can expire while they are counted, so the statistics in `now` are too old.
    const Statistics after = sessions.read_info(name, {"stats", "commandstats"}).statistics;
    require_no_flush(*earlier, after);
    const bool is_receiver = receivers.contains(member.line.id);
    if (is_receiver || may_have_keys_in(member, slots) || may_have_keys_in(*earlier, slots))
      decrease.add(*earlier, after, is_receiver);
    // Some servers hide the keys of a slot that they neither own nor import, so that only INFO
    // keyspace counts them. They still exist, and any of them may be in a repaired slot.
    decrease.keys += static_cast<std::uint64_t>(std::max<std::int64_t>(member.facts.uncounted, 0));
  }
  return decrease;
}

}  // namespace

std::optional<std::uint64_t> count_keys(const Topology& topology, const SlotSet& slots) {
  std::uint64_t count = 0;
  for (const auto& [name, member] : topology.members) {
    if (!member.is_running_master()) continue;
    if (!member.facts.keys.complete) return std::nullopt;
    count += count_keys_in(member.facts.keys, slots);
  }
  return count;
}

std::uint64_t await_replicas(const RepairEnvironment& environment, Sessions& sessions,
                             const Member& master) {
  const std::vector<const Member*> replicas = sessions.topology().list_running_replicas(master);
  if (replicas.empty()) return 0;
  NodeFacts source = sessions.read_info(master.name, {"replication"});
  const ReplicationState goal = source.replication;
  std::uint64_t dropped = 0;
  for (const Member* replica : replicas) {
    const Statistics statistics = await_position(environment, sessions, *replica, goal);
    dropped += statistics.rejected + statistics.evicted;
  }
  // If the network drops all packets, both ends report the link as up until repl-timeout.
  for (Backoff backoff(sim::milliseconds(20)); source.acknowledging_replicas < replicas.size();) {
    if (!backoff.wait(environment))
      throw RepairStop{.reason = "a replica of " + master.name + " sends no acknowledgements"};
    source = sessions.read_info(master.name, {"replication"});
  }
  return dropped;
}

void verify_replicas(const RepairEnvironment& environment, const Topology& start,
                     const Topology& now, const Names& receivers) try {
  const auto was_master = [&](const Member* replica) {
    const Member* earlier = start.find_by_id(replica->line.id);
    return earlier != nullptr && !earlier->line.replica;
  };
  for (const auto& [name, master] : now.members) {
    const SlotSet slots = master.slots & environment.result.slots;
    // Without keys there is nothing to compare, but a source that became a replica must still sync.
    const bool has_demoted = std::ranges::any_of(now.list_replicas(master), was_master);
    if (slots.none() || (count_keys_in(master.facts.keys, slots) == 0 && !has_demoted)) continue;
    verify_replica_keys(environment, now, master, slots);
    for (const Member* replica : now.list_replicas(master)) {
      if (replica->is_down() && receivers.contains(master.line.id))
        throw RepairStop{.reason = fmt::format("replica {} of {} is down", replica->name, name)};
    }
  }
} catch (const RepairStop& stop) {
  if (stop.outcome != RepairOutcome::failed) throw;
  throw RepairStop{
      RepairOutcome::unverified,
      "the slots are repaired, but their keys may be missing after a failover: " + stop.reason};
}

void verify_key_total(const RepairEnvironment& environment, const Topology& start,
                      const Topology& now, const Names& receivers) {
  const RepairResult& result = environment.result;
  SIM_ASSERT(result.keys_after.has_value());
  const KeyDecrease decrease = account_for_decrease(environment, start, now, receivers);
  const std::uint64_t accounted = *result.keys_after + result.duplicates + decrease.keys;
  if (accounted >= result.keys_before) return;
  const std::string missing = format_count(result.keys_before - accounted, "key");
  if (!decrease.node_without_statistics.empty()) {
    throw RepairStop{RepairOutcome::unverified,
                     fmt::format("the slots lack {}, and the statistics of {} do not show why",
                                 missing, decrease.node_without_statistics)};
  }
  // The repair itself sends one DEL per duplicate.
  const std::uint64_t client_calls = count_growth(result.duplicates, decrease.client_calls);
  if (client_calls == 0) {
    throw RepairStop{RepairOutcome::keys_lost,
                     fmt::format("the slots lack {} that no client has deleted", missing)};
  }
  if (accounted + client_calls >= result.keys_before) return;
  // One call can delete several keys, but the statistics do not show whether it did.
  throw RepairStop{
      RepairOutcome::unverified,
      fmt::format("the slots lack {}, but clients have sent only {} that can delete keys", missing,
                  format_count(client_calls, "command"))};
}

}  // namespace slotlab::repair
