// Explains why `c.node` discards data in the change `c`: by a demotion, a restart or a command.
// The slot and the key are those of the violation.
// c.find_*() returns the latest such change before `c`, or null. c.match(title, text) blames `c`.
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

constexpr Mechanism kVolatileKey{"A node restarts without a key"};

bool is_demoted_master(const Candidate& c) {
  return c.self_after().replica && c.find_prior([&](const Change& each) {
    return each.is(Kind::follow, c.node) && each.self_before().master;
  });
}

// Whether a master deletes the keys for another reason than the loss of their slot, and no master
// deletes them later.
bool is_last_deletion_without_release(const Candidate& c) {
  const Change* const release = c.find_prior(c.node, Kind::release);
  const bool has_just_lost_slot = release && release->time == c.time;
  if (!c.self_after().master || has_just_lost_slot) return false;
  return !c.find_later([&](const Change& each) {
    return each.kind == Kind::deletion && each.self_after().master && each.lost_keys == c.lost_keys;
  });
}

std::string describe_discard(const Candidate& c) {
  const std::string master = c.history->find_name(c.self_after().master_id);
  const Change* const promotion = c.find_prior_failover_of(c.node);
  if (promotion && promotion->node == master)
    return c.format("Replaced by its replica {}, {node} discards its own data.",
                    mention_without_role(master));
  return c.format("{node} becomes a replica of {} and discards its own data.", mention(master));
}

}  // namespace

// The master `c.node` becomes a replica of `c.peer`.
OptionalMatch match_demotion(const Candidate& c) {
  if (c.is_importing(c.view_before) && c.loses_key())
    return c.match({"An importing master loses its last slot", kSeeCampaignPage},
                   "{node} becomes a replica of {peer} while it imports {slot}. The full sync "
                   "discards the keys that it has imported.");
  // The peer was its replica, and has left it without a failover, as by CLUSTER RESET.
  const Change* const reset = c.find_prior(c.peer, Kind::detachment);
  if (reset == nullptr || reset->old_master() != c.node) return {};
  const bool has_peer_rejoined = is_after(c.find_prior(c.peer, Kind::follow), reset);
  if (has_peer_rejoined || c.reason == Reason::command) return {};
  return c.match({"A master follows its replica after a reset", kSeeCampaignPage},
                 "{peer} becomes a master without a failover, and keeps its shard ID and its own "
                 "config epoch {}. {node} takes that for a failover, and becomes its replica.",
                 c.peer_view->myself().epoch);
}

OptionalMatch match_risky_deletion(const Candidate& c) {
  if (!c.loses_named_key()) return {};
  if (c.kind == Kind::request)  // such as FLUSHALL
    return c.match("A command deletes a key", "{node} receives {}.", c.name_command());
  if (c.reason != Reason::restart) return {};
  const bool serves_slot = is_claimed(c.view_after, c.damage.slot) || c.is_importing(c.view_after);
  // On binaries, the key may instead never have reached the disk, so no reason is given.
  if (c.is_model_run() && c.self_after().master && !serves_slot)
    return c.match(kVolatileKey,
                   "{node} deletes {key} at startup, because its nodes.conf shows it neither "
                   "owning nor importing {slot}.");
  return c.match(kVolatileKey, "{node} restarts without {key}.");
}

OptionalMatch match_deletion_symptom(const Candidate& c) {
  constexpr Mechanism kLastCopy{"The last copy of a key is deleted"};
  if (is_demoted_master(c))
    return c.match("A demoted master discards its data", "{}", describe_discard(c));
  if (!is_last_deletion_without_release(c)) return {};
  if (c.sender.empty()) return c.match(kLastCopy, "{node} deletes {key}.");
  return c.match(kLastCopy, "{node} deletes {key} on a message from {}.", mention(c.sender));
}

// If another change is the cause, returns a sentence on this deletion of a copy of the key, or "".
std::string describe_deletion_context(const Candidate& c) {
  const protocol::NodeLine& myself = c.self_after();
  const Change* const promotion = c.find_prior_failover_of(c.node);
  const bool follows_successor = promotion && promotion->self_after().id == myself.master_id;
  // A demotion is worth a sentence of its own only as the last step of a failover.
  if (is_demoted_master(c) && follows_successor) return describe_discard(c);
  if (c.reason == Reason::atomic_migration && is_last_deletion_without_release(c))
    return c.format("{node} abandons its import and deletes its copy.");
  // In a migrating slot, MIGRATE deletes the key. That is routine, unless its target is demoted.
  const auto* const target = find_by(myself.migrating, &protocol::OpenSlot::slot, c.damage.slot);
  if (target == nullptr) return {};
  const bool is_demoted = c.find_later([&](const Change& each) {
    return each.kind == Kind::follow && each.self_after().id == target->id;
  });
  return is_demoted ? c.format("MIGRATE moves the key to {}.", c.mention_id(target->id)) : "";
}

}  // namespace slotlab::cause
