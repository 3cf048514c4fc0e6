#include "tools/analysis/diagnose/findings/conditions.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"

namespace slotlab::repair {
namespace {

// Indexed by Condition.
constexpr ConditionSpec kConditions[] = {
    {"no-split-brain", "masters that claim the same slot reach each other", Status::failed},
    {"not-flagged",
     "no node is flagged as failing, except a replaced master or the replica of an uninvolved one",
     Status::failed},
    {"known-to-all", "all nodes know each other", Status::failed},
    {"addressable", "each master has one address of its own", Status::failed},
    {"in-sync", "each running replica is in sync with its master", Status::failed},
    {"replies", "each master and each replica involved replies", Status::inconclusive},
    {"accepts-writes", "each master accepts writes", Status::inconclusive},
    {"converged", "the nodes agree on roles and config epochs", Status::inconclusive},
    {"live-evidence", "the nodes are queried with --from HOST:PORT", Status::failed},
    {"one-version", "all nodes run the version that is checked", Status::failed},
    {"no-atomic-migration", "no atomic slot migration is active", Status::failed},
    {"no-eviction", "no node that may receive keys can evict them", Status::failed},
    {"master-replaced", "a failed master has been safely replaced by its replica", Status::failed},
    {"former-owner-known", "some master lists an owner for each slot", Status::failed},
};
static_assert(std::size(kConditions) ==
              static_cast<std::size_t>(Condition::former_owner_known) + 1);

// Returns the member's own claims or, if it has not replied, its slots in the views that show
// it to be running: with a connected link and without a failure flag.
SlotSet collect_claims(const Member& member) {
  if (member.replied) return member.slots;
  SlotSet claims;
  for (const auto& [viewer, line] : member.seen_by) {
    if (line.connected && !member.flagged_by.contains(viewer)) claims |= make_slot_set(line.slots);
  }
  return claims;
}

// Whether `viewer` has lost contact with `master`. Before the node timeout there is no failure
// flag, so a broken link, or a view that still lists the master as a replica, also counts.
bool is_cut_off(const Member& master, const Member& viewer) {
  const protocol::NodeLine* line = find_or_null(master.seen_by, viewer.name);
  return !line || master.flagged_by.contains(viewer.name) || line->replica || !line->connected;
}

bool are_partitioned(const Member& a, const Member& b) {
  if (a.replied && b.replied) return is_cut_off(a, b) || is_cut_off(b, a);
  return !a.flags.empty() && !b.flags.empty();  // some node flags each as PFAIL or FAIL
}

// Returns a lower bound on the keys that a replica lacks: the difference in key counts, minus the
// most keys that fit into the stream between the two offsets. Returns 0 if a value is unknown.
std::uint64_t count_missing_keys(const ReplicationState& replica, const ReplicationState& master) {
  // The empty key takes 6 bytes in RESP: "$0\r\n\r\n". Only a flush does not name its keys.
  constexpr std::uint64_t kMinStreamBytesPerKey = 6;
  if (!replica.offset || !master.offset || !replica.keys || !master.keys) return 0;
  const auto [low, high] = std::minmax(*replica.offset, *master.offset);
  const std::uint64_t explained = *replica.keys + (high - low) / kMinStreamBytesPerKey;
  return *master.keys - std::min(*master.keys, explained);
}

class NodeCheck {
 public:
  NodeCheck(const Evidence& evidence, const Topology& topology)
      : evidence_(evidence), topology_(topology) {}

  std::vector<UnmetCondition> run() {
    check_split_brain();
    for (const auto& [name, member] : topology_.members) {
      check_flags(member);
      if (member.is_down()) continue;  // flagged and silent, which check_flags() has reported
      check_reply(member);
      if (!member.unknown_to.empty())
        add(Condition::known_to_all, member, "is unknown to " + format_names(member.unknown_to));
      if (member.line.replica) {
        check_replica(member);
      } else {
        check_address(member);
        check_writes(member);
      }
    }
    if (std::string fact = describe_disagreement(topology_); !fact.empty())
      unmet_.push_back({Condition::converged, "", std::move(fact), /*temporary=*/true});
    std::ranges::stable_sort(unmet_, {}, &UnmetCondition::condition);
    return std::move(unmet_);
  }

 private:
  UnmetCondition& add(Condition condition, const Member& member, const std::string& predicate) {
    return unmet_.emplace_back(
        UnmetCondition{condition, member.name, member.name + " " + predicate});
  }

  void add_temporary(Condition condition, const Member& member, const std::string& predicate) {
    add(condition, member, predicate).temporary = true;
  }

  // A split brain may be temporary: a replaced master claims its old slots just after it returns.
  void check_split_brain() {
    std::vector<std::pair<const Member*, SlotSet>> claims;
    for (const auto& [name, member] : topology_.members) {
      const SlotSet slots = collect_claims(member);
      if (slots.none()) continue;
      for (const auto& [other, other_slots] : claims) {
        const SlotSet disputed = slots & other_slots;
        if (disputed.none() || !are_partitioned(*other, member)) continue;
        add_temporary(Condition::no_split_brain, *other,
                      fmt::format("and {} both claim {} ({}) and cannot reach each other", name,
                                  format_count(disputed.count(), "slot"),
                                  format_slot_list(list_slots(disputed))));
        break;  // one report for each member
      }
      claims.emplace_back(&member, slots);
    }
  }

  // If the member replies, its failure flags are temporary: they clear within a few node timeouts.
  void check_flags(const Member& member) {
    if (member.flags.empty()) return;
    const std::string fact =
        fmt::format("({}) is flagged {} by {}", member.line.replica ? "replica" : "master",
                    format_names(member.flags), format_names(member.flagged_by));
    add(Condition::not_flagged, member, fact).temporary = member.replied;
  }

  // A diagnosis from saved files needs only the output of the masters; a live one needs all.
  void check_reply(const Member& member) {
    const NodeFacts& facts = member.facts;
    const auto is_connected = [](const auto& view) { return view.second.connected; };
    if (!facts.failure.empty()) {
      add(Condition::replies, member, "could not be queried: " + facts.failure).temporary =
          facts.loading;
    } else if (!member.replied && (evidence_.live || !member.line.replica)) {
      add(Condition::replies, member, "is listed, but its CLUSTER NODES output is missing");
    } else if (!member.replied && !std::ranges::all_of(member.seen_by, is_connected)) {
      add(Condition::replies, member, "is listed as disconnected, so it may have just failed");
    }
  }

  // SOURCE: Redis 7.0.15, getPreferredEndpoint in src/cluster.c.
  void check_address(const Member& master) {
    Names addresses;
    bool lacks_hostname = false;
    for (const auto& [viewer, line] : master.seen_by) {
      addresses.insert(get_address(line).text());
      if (line.hostname.empty() && topology_.at(viewer).facts.prefers_hostnames)
        lacks_hostname = true;
    }
    if (!master.has_own_address()) {
      add(Condition::addressable, master, "has no address, or that of another node");
    } else if (addresses.size() > 1) {
      add_temporary(Condition::addressable, master, "is listed at " + format_names(addresses));
    } else if (lacks_hostname && master.is_owner()) {
      add(Condition::addressable, master,
          "announces no host name, so clients are redirected to the host '?'");
    }
  }

  // A diagnosis sends no write, so it infers from other replies whether the master accepts writes.
  void check_writes(const Member& master) {
    const NodeFacts& facts = master.facts;
    const bool replicas_may_be_too_few =
        facts.good_replicas.has_value() && !facts.required_replicas.has_value() &&
        *facts.good_replicas < topology_.list_replicas(master).size();
    if (const std::string cause = facts.describe_write_errors(); !cause.empty()) {
      add(Condition::accepts_writes, master, cause);
    } else if (replicas_may_be_too_few) {
      add(Condition::accepts_writes, master,
          "may have too few replicas for min-replicas-to-write, whose value was not read");
    } else if (facts.paused) {
      add_temporary(Condition::accepts_writes, master,
                    "has paused writes, because of CLIENT PAUSE, a failover or a slot handover");
    } else if (facts.cluster_down && master.unserved == 0) {  // no unserved slot explains it
      add_temporary(Condition::accepts_writes, master,
                    "reports cluster_state:fail, although it lists an owner for every slot");
    } else if (facts.reports_replica) {  // its role changed between two queries
      add_temporary(Condition::converged, master, "is a master, but a replica according to INFO");
    }
  }

  void check_replica(const Member& replica) {
    if (!replica.line.slots.empty()) {
      add(Condition::in_sync, replica, "is a replica, but is listed with slots");
    } else if (replica.master.empty()) {
      add(Condition::in_sync, replica, "is the replica of an unknown node");
    } else if (const Member& master = topology_.at(replica.master); master.line.replica) {
      add_temporary(Condition::in_sync, replica, "follows " + master.name + ", itself a replica");
    } else if (master.is_down()) {
      add_temporary(Condition::in_sync, replica, "still follows " + master.name);
    } else {
      check_replication(replica, master);
    }
  }

  void check_replication(const Member& replica, const Member& master) {
    const NodeFacts& facts = replica.facts;
    const ReplicationState& own = facts.replication;
    const ReplicationState expected = facts.master_replication.value_or(master.facts.replication);
    const std::string of_master = "its master " + master.name;
    // During an atomic slot migration, master and replica count its keys at different times.
    const bool do_slot_counts_add_up = master.facts.uncounted == 0;
    const bool comparable = evidence_.jobs.empty() && do_slot_counts_add_up;
    const std::uint64_t missing = comparable ? count_missing_keys(own, expected) : 0;
    // Valkey replicates SETSLOT, which can fail on a replica without an effect on its keys.
    const bool has_rejected = facts.statistics.rejected > facts.statistics.failed_setslots;
    if (facts.master_link_down || facts.reports_master) {
      add_temporary(Condition::in_sync, replica, "is not connected to " + of_master);
    } else if (!own.id.empty() && !expected.id.empty() && own.id != expected.id) {
      add_temporary(Condition::in_sync, replica, "has another master_replid than " + of_master);
    } else if (missing > 0) {
      add(Condition::in_sync, replica,
          fmt::format("lacks {} of {}", format_count(missing, "key"), of_master));
    } else if (facts.stalled) {
      add(Condition::in_sync, replica, "has applied no write of " + of_master + " for 3 seconds");
    } else if (has_rejected) {
      add(Condition::in_sync, replica, "has rejected a command of " + of_master);
    }
  }

  const Evidence& evidence_;
  const Topology& topology_;
  std::vector<UnmetCondition> unmet_;
};

// Returns how `line` differs from the member's own state, or null.
const char* describe_outdated_line(const Member& member, const protocol::NodeLine& line) {
  if (line.replica != member.line.replica || line.master != member.line.master)
    return "with another role";
  if (!line.replica && line.epoch < member.line.epoch) return "with an older config epoch";
  if (member.is_owner() && !(line.connected && line.master)) return "not as a connected master";
  return nullptr;
}

}  // namespace

const ConditionSpec& get_spec(Condition condition) {
  return kConditions[static_cast<std::size_t>(condition)];
}

std::vector<UnmetCondition> check_nodes(const Evidence& evidence, const Topology& topology) {
  return NodeCheck(evidence, topology).run();
}

std::string describe_disagreement(const Topology& topology) {
  std::map<protocol::Epoch, std::string> owners;
  for (const auto& [name, member] : topology.members) {
    if (!member.flags.empty()) continue;  // Condition::not_flagged covers a failing node
    const protocol::Epoch epoch = member.line.epoch;
    if (member.is_owner() && owners.contains(epoch))
      return fmt::format("{} and {} have the same config epoch, {}", owners[epoch], name, epoch);
    if (member.is_owner()) owners[epoch] = name;
    for (const auto& [viewer, line] : member.seen_by) {
      if (const char* difference = describe_outdated_line(member, line))
        return fmt::format("{} lists {}, but {}", viewer, name, difference);
    }
  }
  return "";
}

}  // namespace slotlab::repair
