#include "tools/analysis/repair/findings/replica_data.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "tools/analysis/repair/findings/checks.h"

namespace slotlab::repair {
namespace {

// The shortest name in a replicated command: "$0\r\n\r\n". Only a flush names no key.
constexpr std::uint64_t kMinStreamBytesPerKey = 6;

std::uint64_t subtract_or_zero(std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); }

// Model nodes have one history, and report no id.
bool have_same_history(const Evidence& evidence, const ReplicationState& a,
                       const ReplicationState& b) {
  return a.id == b.id && (evidence.live || !a.id.empty());
}

// Returns the running master whose replication stream the replica received last, or null.
const Member* find_stream_source(const Topology& topology, const Member& replica) {
  const std::string& id = replica.facts.replication.id;
  for (const auto& [name, member] : topology.members) {
    if (!id.empty() && member.is_owner() && !member.is_down() && member.facts.replication.id == id)
      return &member;
  }
  return nullptr;
}

class ReplicaComparison {
 public:
  ReplicaComparison(const Evidence& evidence, const Topology& topology, const Member& master)
      : evidence_(evidence),
        topology_(topology),
        master_(master),
        replicas_(list_running_replicas(topology, master)) {
    SIM_ASSERT(!replicas_.empty());
  }

  Promotion run() const {
    for (const Member* replica : replicas_) {
      const bool needed = evidence_.live || replicas_.size() > 1;
      if (needed && (!replica->facts.replication.offset || !replica->facts.failure.empty()))
        return {.obstacle = "INFO of replica " + replica->name + " was not read"};
    }
    if (std::ranges::all_of(replicas_, [&](const Member* each) { return is_unsynced(*each); })) {
      return {.obstacle =
                  "no replica appears to have synced with this master, so a promotion "
                  "would empty the shard (docs/findings.md, 4 and 9)"};
    }
    for (const Member* replica : replicas_) {
      const auto is_superseded = [&](const Member* other) {
        return other == replica || supersedes(*replica, *other);
      };
      if (!is_unsynced(*replica) && std::ranges::all_of(replicas_, is_superseded))
        return promote(*replica);
    }
    return {.obstacle =
                "the replication ids, offsets and key counts do not show which replica has "
                "the shard's latest data, and a promotion erases the others"};
  }

 private:
  // The keys of the master's slots, or all keys if they were not counted by slot.
  std::optional<std::uint64_t> count_shard_keys(const Member& replica) const {
    const NodeKeys& keys = replica.facts.replica_keys;
    return keys.complete ? count_keys_in(keys, master_.slots) : replica.facts.count_keys();
  }

  std::uint64_t count_other_keys(const Member& replica) const {
    return subtract_or_zero(replica.facts.count_keys().value_or(0),
                            count_shard_keys(replica).value_or(0));
  }

  static bool was_never_connected(const Member& replica) {
    return replica.facts.master_link_down && !replica.facts.link_down_seconds;
  }

  // Returns the slots that a running master is migrating to the failed one.
  SlotSet list_incoming_slots() const {
    SlotSet slots;
    for (const auto& [name, member] : topology_.members) {
      for (const protocol::OpenSlot& open : member.line.migrating) {
        if (open.id == master_.line.id) slots.set(open.slot);
      }
    }
    return slots;
  }

  // A replica that changes shards keeps its keys until the first sync, and on Redis its offset.
  bool is_unsynced(const Member& replica) const {
    if (find_stream_source(topology_, replica) != nullptr) return true;
    if (count_shard_keys(replica) != 0u) return false;
    return was_never_connected(replica) || replica.facts.replication.offset.value_or(2) <= 1 ||
           (count_other_keys(replica) > 0 && list_incoming_slots().none());
  }

  // REQUIRES: both offsets are known.
  bool supersedes(const Member& replica, const Member& other) const {
    if (is_unsynced(other)) return true;
    const ReplicationState &own = replica.facts.replication, &theirs = other.facts.replication;
    const auto own_keys = count_shard_keys(replica), their_keys = count_shard_keys(other);
    const bool counted = own_keys && their_keys;
    if (have_same_history(evidence_, own, theirs) ||
        (!theirs.id.empty() && theirs.id == own.previous_id)) {
      if (*own.offset < *theirs.offset) return false;
      return !counted ||
             *their_keys <= *own_keys + (*own.offset - *theirs.offset) / kMinStreamBytesPerKey;
    }
    // A replica that restarts from an append-only file begins a history of its own, and may have
    // later data than any other.
    return their_keys == 0u;
  }

  // Returns a lower bound for the keys of `other` that `replica` lacks.
  std::uint64_t count_surplus(const Member& other, const Member& replica) const {
    const NodeKeys& own = replica.facts.replica_keys;
    std::uint64_t by_slot = subtract_or_zero(count_other_keys(other), count_other_keys(replica));
    for (const auto& [slot, keys] : other.facts.replica_keys.slots) {
      if (!master_.slots[slot] || !own.complete) continue;
      by_slot +=
          subtract_or_zero(keys.count, own.slots.contains(slot) ? own.slots.at(slot).count : 0);
    }
    return std::max(by_slot, subtract_or_zero(other.facts.count_keys().value_or(0),
                                              replica.facts.count_keys().value_or(0)));
  }

  Promotion promote(const Member& replica) const {
    const auto kept = count_shard_keys(replica);
    if (!kept) return {&replica, "", "The keys of " + replica.name + " were not counted"};
    std::string loss =
        fmt::format("The shard keeps the {} of {}", format_count(*kept, "key"), replica.name);
    // SOURCE: Valkey 9.1.0, verifyClusterConfigWithData; docs/findings.md, finding 11.
    if (replica.facts.version.starts_with("valkey")) {
      SlotSet deleted = ~master_.slots;
      for (const protocol::OpenSlot& open : replica.line.importing) deleted.reset(open.slot);
      const NodeKeys& keys = replica.facts.replica_keys;
      if (const std::uint64_t moved = count_keys_in(keys, deleted & list_incoming_slots())) {
        return {.obstacle = fmt::format(
                    "{} has {} of a migration to this master but is not importing the slot, so its "
                    "promotion would delete them (docs/findings.md, 11)",
                    replica.name, format_count(moved, "key"))};
      }
      if (const std::uint64_t orphans = count_keys_in(keys, deleted))
        loss += fmt::format(", which deletes its {} of other slots", format_count(orphans, "key"));
    }
    for (const Member* other : replicas_) {
      const std::uint64_t surplus = other == &replica ? 0 : count_surplus(*other, replica);
      if (surplus == 0) continue;
      loss += fmt::format("; {} deletes at least {} that {} lacks", other->name,
                          format_count(surplus, "key"), replica.name);
      if (const Member* source = find_stream_source(topology_, *other))
        loss += ", copied from " + source->name;
    }
    for (const Member* other : topology_.list_replicas(master_)) {
      if (!other->is_down() || other->has_lost_address()) continue;
      loss +=
          "; " + other->name + " is down and may have later data, which it deletes on its return";
    }
    // By default, a replica ignores maxmemory until its promotion.
    if (replica.facts.memory && replica.facts.memory->evicts_above > 0)
      loss += "; as a master, " + replica.name + " evicts keys at maxmemory";
    return {&replica, "", std::move(loss)};
  }

  const Evidence& evidence_;
  const Topology& topology_;
  const Member& master_;
  std::vector<const Member*> replicas_;
};

}  // namespace

std::uint64_t count_keys_in(const NodeKeys& keys, const SlotSet& slots) {
  std::uint64_t count = 0;
  for (const auto& [slot, each] : keys.slots) count += slots[slot] ? each.count : 0;
  return count;
}

std::uint64_t count_missing_keys(const Evidence& evidence, const Member& replica,
                                 const Member& master) {
  const ReplicationState& own = replica.facts.replication;
  const ReplicationState expected =
      replica.facts.master_replication.value_or(master.facts.replication);
  // The nodes of an atomic slot migration count and delete its keys at different times.
  for (const ActiveMigration& migration : find_active_migrations(evidence.jobs)) {
    if (migration.job.source == master.line.id || migration.job.target == master.line.id) return 0;
  }
  if (replica.facts.master_link_down || master.facts.uncounted != 0 ||
      !have_same_history(evidence, own, expected) || !own.offset || !expected.offset || !own.keys ||
      !expected.keys)
    return 0;
  const auto [low, high] = std::minmax(*own.offset, *expected.offset);
  return subtract_or_zero(*expected.keys, *own.keys + (high - low) / kMinStreamBytesPerKey);
}

bool has_hidden_foreign_keys(const Topology& topology, const Member& replica) {
  const NodeKeys& keys = replica.facts.replica_keys;
  return keys.complete && replica.facts.count_keys() > count_keys_in(keys, ~SlotSet()) &&
         find_stream_source(topology, replica) == nullptr;
}

std::string describe_broken_link(const Evidence& evidence, const Member& replica) {
  if (replica.facts.loading) return "is loading its data set";
  if (replica.facts.master_link_down || replica.facts.reports_master)
    return replica.facts.syncing ? "has not finished its sync" : "is not connected";
  if (replica.facts.stalled) return "has stopped applying its master's writes";
  if (evidence.live && (!replica.replied || !replica.facts.failure.empty()))
    return "could not be queried";
  return "";
}

Promotion select_promotion(const Evidence& evidence, const Topology& topology,
                           const Member& master) {
  return ReplicaComparison(evidence, topology, master).run();
}

}  // namespace slotlab::repair
