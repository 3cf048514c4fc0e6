// The known ways in which servers damage a cluster: first the predicates, then the table that uses
// them, kMechanisms. Within a group of rows (mechanisms.h), the first row that matches wins.
//
// A predicate tests a Candidate `c`: one change of "the node", `c.node`, as the cause of the damage
// to "the slot" and "the key". For example, if B imports slot 7 and then yields it back to A,
// `c.kind` is `release`, `c.node` is B, `c.peer` is A, and undoes_import(c) is true.
//   c.before, c.after    the node's view (its CLUSTER NODES table) before and after the change
//   c.has_slot/key()     the change concerns the slot, or puts the key at risk
//   c.find_*()           a related change, usually an earlier one, or null
//   c.find_listed_*()    the line of `c.after` for the slot's owner or for `c.peer`, or null
//   is_after(a, b)       `a` is not null, and `b` is earlier or null
//   gain, release        the node starts or stops to claim the slot; change.h has all kinds
//   closure, rollback    it stops importing or migrating the slot, and its claims stay the same
//   fix                  redis-cli --cluster fix
#include "tools/analysis/cause/mechanisms.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::cause::table {
namespace {

using enum Change::Kind;
using enum Group;
using C = const Candidate&;
using Reason = Change::Reason;
using Sync = Change::Sync;
using ViolationKind = properties::Violation::Kind;

// Valkey logs a cancelled atomic migration as a timeout of its write pause, within this time.
constexpr sim::Duration kCancelToLogWindow = sim::seconds(1);
// The destination's claim belongs to the cancelled migration if it comes at most this long after
// the cancellation. A write after the claim is further evidence, and allows the longer window.
constexpr sim::Duration kCancelToClaimWindow = sim::milliseconds(600);
constexpr sim::Duration kLongCancelToClaimWindow = sim::seconds(60);

bool always(C) { return true; }
bool is_model(C c) { return c.history->is_complete(); }  // Runs of binaries record fewer changes.

bool is_about_key(C c) { return !c.damage.key.empty(); }
bool has_lost_key(C c) { return is_about_key(c) && c.has_key(); }
bool keeps_key(C c, const std::string& node) {
  return c.history->find_node(node)->keys.contains(c.damage.key);
}
bool violates(C c, const char* property) { return c.violation->row() == property; }
bool has_reason(const Change* change, Reason reason) { return change && change->reason == reason; }
bool ends_import(const Change* change) {
  return has_reason(change, Reason::import) || has_reason(change, Reason::atomic);
}

// Whether the node still has the key at the end. Also true on binaries, or if no key is damaged.
bool strands_key(C c) { return !is_model(c) || !is_about_key(c) || keeps_key(c, c.node); }

// Predicates on a promotion, in which the node replaces its master `peer`.

bool lacks_first_sync(C c) { return c.sync == Sync::new_shard && c.has_key(); }

// Whether the node had listed the slot under its master `peer`. That master may never have claimed
// it, because on Valkey a replica applies SETSLOT NODE before its master does.
bool has_listed_master(C c) {
  return c.find_last([&](const Change& each) {
    return each.kind == relisting && each.node == c.node && each.peer == c.peer && c.has_slot(each);
  });
}

bool misses_slot(C c) { return (c.peer_claims() || has_listed_master(c)) && !c.has_slot(); }

// A missed importing state can lose keys, but it does not explain a slot without an owner.
bool misses_import(C c) {
  const bool is_unowned = !is_about_key(c) && violates(c, properties::kSlotHasOwner);
  return c.is_importing(c.peer_view) && !c.is_importing(c.after) && !has_listed_master(c) &&
         !is_unowned;
}

// A missed migrating state matters only if a client reads a key that has already moved.
bool misses_migration(C c) {
  const bool may_be_read = c.damage.write || (is_about_key(c) && is_model(c));
  return may_be_read && c.has_slot() && c.is_migrating(c.peer_view) && !c.is_migrating(c.after);
}

// Whether `peer` had acknowledged the lost write, and no manual failover has waited for that write.
bool misses_write(C c) {
  const bool has_waited = c.reason == Reason::manual && c.sync == Sync::done;
  return c.has_acknowledged(c.peer) && c.damage.write->time <= c.time && !has_waited;
}

bool misses_data(C c) {
  return c.peer_view && (c.has_key() || misses_write(c)) && !c.has_acknowledged(c.node);
}

// Predicates on a release, in which the node gives up the slot and lists it under `peer`. Either
// `peer` has claimed the slot more recently (find_new_claim), or it may win the slot back with an
// old claim. That undoes the failover or import by which the node took it (find_undone_*), usually
// because some change has given `peer` a config epoch at least as great (find_winning_epoch).

bool undoes_failover(C c) { return c.find_undone_promotion() != nullptr; }
bool undoes_import(C c) { return c.find_undone_gain() != nullptr; }
bool is_lost_with_slot(C c) { return !is_about_key(c) || c.has_key(); }
bool wins_by_bumpepoch(C c) {
  return c.find_winning_epoch() && c.find_request(c.peer, {"BUMPEPOCH"});
}

bool is_by_promotion(const Change* bump) {
  return bump && (bump->kind == promotion || bump->reason == Reason::takeover);
}

// Whether the old master `peer` already had the winning config epoch when the node replaced it.
bool is_outranked_at_once(C c) {
  const Change *const own = c.find_undone_promotion(), *const bump = c.find_winning_epoch();
  if (own == nullptr) return false;
  return bump == nullptr || (is_after(own, bump) && own->reason == Reason::takeover);
}

// Whether the replaced master restarts, and then completes an import without SETSLOT NODE.
bool completes_import_after_restart(C c) {
  const Change *const bump = c.find_winning_epoch(), *const restart = c.find_last(c.peer, start);
  const bool is_prompted = is_model(c) && !c.find_last(c.peer, unprompted_claim);
  return undoes_failover(c) && has_reason(bump, Reason::import) && !is_prompted &&
         is_after(restart, c.find_undone_promotion()) && is_after(bump, restart);
}

bool has_epoch_regressed(C c) {
  const Change* const own = c.find_last(c.node, epoch);
  return undoes_import(c) && is_after(own, c.find_undone_gain()) &&
         get_epoch(*own) < own->before->myself().epoch;
}

bool is_outranked(C c) {
  return c.find_listed_owner() && c.find_listed_owner()->epoch > c.before->myself().epoch;
}

// Whether the source of an atomic migration has acknowledged a write that the destination lacks.
bool loses_handoff_write(C c) {
  return has_reason(c.find_new_claim(), Reason::atomic) && c.has_acknowledged(c.node);
}

const Change* find_cancellation(C c) {
  return c.find_request(c.node, {"MIGRATION CANCEL", "CANCELSLOTMIGRATIONS"});
}

// Whether the source has acknowledged the lost write after its write pause timed out.
bool has_write_after_timeout(C c) {
  const Change* const timeout = c.find_last(c.node, pause_timeout);
  const Change* const cancel = find_cancellation(c);
  if (!loses_handoff_write(c) || !is_after(timeout, c.find_claim(c.node))) return false;
  const bool is_cancelled = cancel && cancel->time + kCancelToLogWindow >= timeout->time;
  return c.damage.write->time >= timeout->time && !is_cancelled;
}

bool has_write_after_claim(C c) {
  const Change* const claim = c.find_new_claim();
  return claim && c.has_acknowledged(c.node) && c.damage.write->time >= claim->time;
}

bool has_write_after_cancellation(C c) {
  const Change* const cancel = find_cancellation(c);
  if (!loses_handoff_write(c) || !is_after(cancel, c.find_claim(c.node))) return false;
  const sim::Duration window =
      has_write_after_claim(c) ? kLongCancelToClaimWindow : kCancelToClaimWindow;
  return cancel->time <= c.damage.write->time && c.find_new_claim()->time <= cancel->time + window;
}

bool yields_to_promotion(C c) {
  return c.find_new_claim() && c.find_new_claim()->kind == promotion;
}

// Whether `fix` deletes the slot only to add it again. A binary shows both steps as one.
bool is_added_again(C c) {
  return c.reason == Reason::fix && is_model(c) && find_claimant(*c.history, c.damage.slot);
}

// Whether the node has acknowledged a write that the new owner lacks.
bool yields_with_write(C c) {
  return has_write_after_claim(c) && (!is_model(c) || c.damage.write->time <= c.time);
}

// Whether `peer` does not claim the slot, and either lacks the key or no node takes the slot later.
bool yields_to_non_claimant(C c) {
  const auto takes_slot = [&](const Change& each) { return each.kind == gain && c.has_slot(each); };
  return !c.peer.empty() && !c.peer_claims() && (c.has_key() || !c.find_next(takes_slot));
}

// Whether `peer`, promoted in another shard, has later taken the slot from its old master.
bool yields_to_source_successor(C c) {
  const Change* const promoted = c.find_last(c.peer, promotion);
  const Change* const claim = c.find_new_claim();
  if (!promoted || promoted->shard == c.shard || !is_after(claim, promoted)) return false;
  return claim->reason == Reason::other && claim->peer == promoted->peer;
}

// Whether the node and then `peer` have both taken the slot from the same source.
bool yields_to_second_importer(C c) {
  const Change *const claim = c.find_new_claim(), *const own = c.find_claim(c.node);
  return is_lost_with_slot(c) && has_reason(claim, Reason::import) && own &&
         claim->peer == own->peer;
}

bool yields_to_promoted_sibling(C c) {
  const Change* const own = c.find_claim(c.node);
  return yields_to_promotion(c) && own && own->kind == promotion &&
         c.find_new_claim()->peer != c.node;
}

bool keeps_orphan(C c) { return violates(c, properties::kNoOrphanedKeys) && keeps_key(c, c.node); }

// Whether the node never claims the slot after this change, and no running node does at the end.
bool ends_last_claim(C c) {
  const auto claims_again = [&](const Change& each) {
    return each.node == c.node && each.takes_slot(c.damage.slot);
  };
  return !is_about_key(c) && !find_claimant(*c.history, c.damage.slot) &&
         !c.find_next(claims_again);
}

// Predicates on other changes.

// Whether a former master deletes the key after its demotion.
bool discards_data(C c) {
  return has_lost_key(c) && c.after->myself().replica && c.find_last([&](const Change& each) {
    return each.kind == follow && each.node == c.node && each.before->myself().master;
  });
}

bool is_replaced(C c) {
  const Change* const successor = c.find_replacement(c.node);
  return successor && successor->after->myself().id == c.after->myself().master_id;
}

// Whether a master deletes the lost key, and no master deletes the same keys later.
bool is_last_deletion(C c) {
  const auto deletes_again = [&](const Change& each) {
    return each.kind == deletion && each.after->myself().master && each.keys == c.keys;
  };
  const Change* const loss = c.find_last(c.node, release);
  const bool is_part_of_release = loss && loss->time == c.time;  // left to the release rows
  return has_lost_key(c) && c.after->myself().master && !is_part_of_release &&
         !c.find_next(deletes_again);
}

bool is_moved_to_demoted_master(C c) {
  return has_lost_key(c) && c.is_migrating(c.after) && c.find_next([&](const Change& each) {
    return each.kind == follow && each.after->myself().id == c.after->myself().migrating.front().id;
  });
}

bool follows_reset_replica(C c) {
  const Change* const reset = c.find_last(c.peer, detachment);
  return c.before->myself().master && c.reason != Reason::command &&
         is_after(reset, c.find_last(c.peer, follow)) && reset->peer == c.node;
}

bool deletes_unowned_key_at_start(C c) {
  if (c.reason != Reason::restart || !has_lost_key(c) || !is_model(c)) return false;
  return c.after->myself().master && !is_claimed(c.after, c.damage.slot) &&
         !c.is_importing(c.after);
}

bool stays_down(C c) { return !c.history->is_running(*c.history->find_node(c.node)); }
bool has_error(C c, const char* code) { return c.args.front() == code; }

// Whether `peer` migrates another slot to the node.
bool migrates_both_ways(C c) {
  if (!c.peer_view || is_about_key(c)) return false;
  return std::ranges::any_of(c.peer_view->myself().migrating, [&](const protocol::OpenSlot& open) {
    return open.id == c.after->myself().id && open.slot != c.damage.slot;
  });
}

// Whether a restarted node claims unowned slots, and then meets a cluster that has owners for them.
// SOURCE: Redis 8.8.0, verifyClusterConfigWithData.
bool claims_at_start(C c) {
  const auto is_merge = [](const Change& each) { return each.kind == merge; };
  const Change* const join = c.find_next(is_merge);
  if (c.reason != Reason::other || !c.peer.empty() || !c.find_last(c.node, start)) return false;
  if (!has_reason(join, Reason::command)) return false;
  const bool takes_part = c.node == join->node || c.node == join->peer;
  return takes_part && !intersect_ranges(c.slots, join->slots).empty();
}

// Whether the lost write has ended up in another database of the node, which was importing the slot
// atomically when the source acknowledged that write.
bool has_misplaced_write(C c) {
  const Change *const claim = c.find_claim(c.node), *const job = c.find_last(c.node, atomic_import);
  if (!c.has_key() || !c.damage.write || !job || !has_reason(claim, Reason::atomic)) return false;
  const std::vector<std::string>& values = c.violation->values;  // as read, and as expected
  const std::string& misplaced_value = c.args[1];
  const bool is_expected = values.size() == 2 && values[1] == quote_input(misplaced_value);
  return is_expected && c.damage.write->node == claim->peer && job->time <= c.damage.write->time;
}

bool has_running_replica(C c) {
  return std::ranges::any_of(c.history->list_running(), [&](const History::Node* each) {
    return each->view->myself().master_id == c.after->myself().id;
  });
}

// Predicates on the node's final view, `c.after`. `peer` is the node in question (see Group).

bool lists_replica(C c) {
  // In the model, other rows give a better reason if the slot has no owner or is being imported.
  const bool has_other_reason = is_model(c) && (c.peer.empty() || c.is_importing(c.after));
  return c.find_listed_owner() && c.find_listed_owner()->replica && !has_other_reason;
}

bool lists_other_owner(C c) { return c.find_listed_owner() != c.find_listed_peer(); }

bool is_in_peers_cluster(C c) {
  const History::Node* const peer = c.history->find_node(c.peer);
  return peer && peer->cluster == c.history->find_node(c.node)->cluster;
}

// Whether the node is in the cluster of `peer`. A node that lists only itself has left the cluster.
bool is_member(C c) { return is_in_peers_cluster(c) && c.after->nodes.size() > 1; }

bool has_tied_claim(C c) {
  return violates(c, properties::kOneOwner) && c.node != c.peer && c.peer_claims() &&
         is_claimed(c.after, c.damage.slot) && c.find_new_epoch(c.node) && c.find_new_epoch(c.peer);
}

bool has_old_address(C c) {
  const History::Node* const peer = c.history->find_node(c.peer);
  const protocol::NodeLine* const line = c.find_listed_peer();
  return line && !line->myself && peer && c.history->is_running(*peer) &&
         !c.history->has_address(*peer, *line);
}

bool has_majority(C c) { return c.count_voters().has_majority(); }

// Whether the slot's initial owner is down, and its other slots were reassigned, but not this one.
bool is_left_out(C c) {
  const protocol::NodeLine* const first =
      c.history->find_node(c.node)->first_view->find_owner(c.damage.slot);
  if (first == nullptr || !c.peer.empty() || c.find_last_gain()) return false;
  const History::Node* const owner = c.history->find_node(c.history->find_name(first->id));
  if (owner && (c.history->is_running(*owner) || !is_claimed(owner->view, c.damage.slot)))
    return false;
  return c.find_last([&](const Change& each) {
    return each.kind == gain && !ends_import(&each) &&
           !intersect_ranges(each.slots, first->slots).empty();
  });
}

bool shares_shard_id(C c) {
  const protocol::NodeLine* const owner = c.find_listed_owner();
  const protocol::NodeLine* const other = c.find_listed_peer();
  return owner && other && owner != other && owner->master && other->master &&
         !owner->shard_id.empty() && owner->shard_id == other->shard_id;
}

bool was_demoted_with_open_slot(C c) {
  const Change* const demotion = c.find_last(c.node, follow);
  return c.after->myself().replica && demotion && demotion->before->myself().master &&
         (c.is_importing(demotion->after) || c.is_migrating(demotion->after));
}

bool misses_failure_of_slotless_peer(C c) {
  if (c.violation->kind != ViolationKind::undetected_failure) return false;
  if (c.violation->nodes != std::vector{c.peer, c.node}) return false;
  const protocol::NodeLine* const peer = c.find_listed_peer();
  return peer && peer->slots.empty() && !peer->fail;
}

bool is_opened_at_start(C c) {
  const Change* const opening = c.find_last_for_slot(c.node, import);
  const Change* const restart = c.find_last(c.node, start);
  return restart && is_after(opening, restart) &&
         opening->time <= restart->time + kMaxReplyLatency &&
         !c.history->find_node(c.node)->keys.empty();
}

// Whether the last SETSLOT that the node has received for the slot is NODE or STABLE.
bool has_closing_request(C c) {
  const Change* const last = c.find_last([&](const Change& each) {
    return each.is(request, c.node) && each.is_setslot(c.damage.slot);
  });
  if (last == nullptr) return false;
  const std::string& action = last->args[3];  // CLUSTER SETSLOT <slot> <action>
  return equals_ignore_case(action, "NODE") || equals_ignore_case(action, "STABLE");
}

// The names that several rows share.
constexpr const char* kOldVotes = "A replica reuses the votes of an earlier election";
constexpr const char* kPowerLoss = "A power loss undoes SETSLOT";
constexpr const char* kMissedImport = "A node is promoted without the importing state";
constexpr const char* kMissedSlot = "A replica is promoted without a slot of its master";
constexpr const char* kAtomicDeadlock = "MIGRATE and an atomic migration block each other";
constexpr const char* kPauseTimeout = "The write pause of an atomic migration times out";
constexpr const char* kFixUnderTraffic = "fix closes a slot while clients write";
constexpr const char* kVolatileKey = "A node restarts without a key";
constexpr const char* kAbortedExport = "The source misses the end of an atomic migration";
constexpr const char* kMissingAsk = "A node replies nil instead of ASK";
constexpr const char* kRedirected = "A client is redirected too often";
constexpr const char* kReplicaOwner = "A node lists a replica as the owner of slots";
constexpr const char* kForgottenOwner = "A forgotten node owns slots";
constexpr const char* kNoElection = "A replica wins no election";
constexpr const char* kUnfinished = "A migration is left unfinished";
constexpr const char* kLateClaim = "A claim does not reach a node";

// A row is {name, number in docs/findings.md, group, kinds of change, predicate, text}.
// mechanism_text.cc expands each {placeholder}; {Yield} tells how the node loses the slot.
// clang-format off
const std::vector<Mechanism> kMechanisms = {
    // Promotions. SOURCE: Redis 7.0.15, clusterHandleSlaveFailover; Valkey 9.1.0,
    // clusterFailoverReplaceYourPrimary.
    {"A manual failover promotes an empty replica", 4, decisive, {promotion},
     [](C c) {
       return lacks_first_sync(c) && (c.reason == Reason::manual || c.reason == Reason::old_votes);
     },
     "{node} is promoted before its first sync with {peer}, so it lacks {key}. The manual failover "
     "does not wait for the sync."},
    {"A replica is promoted before its first sync", 9, decisive, {promotion}, lacks_first_sync,
     "{Replica_migration}{node} is promoted before its first sync with {peer}, so it lacks {key}."},
    {kOldVotes, 10, decisive, {promotion},
     [](C c) { return c.reason == Reason::old_votes && !is_about_key(c) && c.has_slot(); },
     "{node} replaces {peer} with the votes and the config epoch {epoch} of an earlier election."},
    {kMissedImport, 11, decisive, {promotion},
     [](C c) { return misses_import(c) && c.has_key() && c.deletes_key(); },
     "{node} has missed SETSLOT IMPORTING, so it deletes {key} when it replaces {peer}."},
    {kMissedImport, 11, decisive, {promotion}, [](C c) { return misses_import(c) && c.has_key(); },
     "{node} replaces {peer} without its importing state for {slot}, and without {key}."},
    {kMissedImport, 11, risk, {promotion},
     [](C c) { return misses_import(c) && is_about_key(c) && strands_key(c); },
     "{node} replaces {peer} without its importing state, so clients cannot reach {key}."},
    {"A node is promoted without the migrating state", kCampaign, risk, {promotion},
     misses_migration,
     "{node} is promoted without the migrating state of {peer}, so it replies nil instead of ASK "
     "for the keys that have moved."},
    {kMissedSlot, kCampaign, risk, {promotion},
     [](C c) { return misses_slot(c) && is_about_key(c) && c.deletes_key(); },
     "{Ignorance}, so it deletes the key when it is promoted."},
    {kMissedSlot, kCampaign, risk, {promotion}, misses_slot,
     "{Ignorance}, and is promoted without the slot."},
    {"A restarted replica is promoted before it has synced", kUnlisted, risk, {promotion},
     [](C c) { return misses_data(c) && c.sync == Sync::restarted; },
     "{node} restarts, and replaces {peer} before it has synced {key}."},
    {"The destination fails over before its replica has the moved keys", kCampaign, risk,
     {promotion},
     [](C c) {
       return misses_data(c) && !misses_write(c) && c.find_last_gain() &&
              c.find_last_gain()->node == c.peer;
     }, "{peer} takes {slot} from {peer_source}. {node} replaces it before it has received {key}."},
    {"A replica is promoted without a write of its master", kUnlisted, risk, {promotion},
     misses_data, "{node} replaces {peer} before it has received the write of {key}."},

    // Demotions.
    {"An importing master loses its last slot", kCampaign, decisive, {follow},
     [](C c) { return c.before->myself().master && c.has_slot() && c.has_key(); },
     "{node} becomes a replica of {peer} while it imports {slot}. The full sync discards the keys "
     "that it has imported."},
    {"A master follows its replica after a reset", kCampaign, decisive, {follow},
     follows_reset_replica,
     "{peer} becomes a master without a failover, and keeps its shard ID and its own config epoch "
     "{peer_epoch}. {node} takes that for a failover, and becomes its replica."},

    // The node gives up the slot, or forgets its open state, without a valid claim by another node.
    {"A node is listed with the epoch of another cluster", kCampaign, decisive, {release},
     [](C c) { return c.find_foreign_epoch() != nullptr; },
     "{node} lists {peer} with config epoch {listed_epoch}, which is that of {foreign_node}, a "
     "node of another cluster. An old claim of {peer} then wins, and {node} gives up {slot}."},
    {kPowerLoss, kCampaign, decisive, {release}, [](C c) { return c.reason == Reason::power_loss; },
     "{node} forgets that it owns {slot}, because it has not synced nodes.conf to disk."},
    {kPowerLoss, kCampaign, decisive, {closure, rollback},
     [](C c) { return c.reason == Reason::power_loss && c.has_key(); },
     "{node} forgets the {lost_state} state of {slot}, because it has not synced nodes.conf to "
     "disk."},
    {"A node accepts any claim to a slot that was dropped", kUnlisted, decisive, {release},
     [](C c) { return c.reason == Reason::unclaimed && c.find_claim(c.node); },
     "{Yield}."},

    // A failover is undone. SOURCE: Redis 7.0.15, clusterBumpConfigEpochWithoutConsensus.
    {kOldVotes, 10, decisive, {release},
     [](C c) { return has_reason(c.find_undone_promotion(), Reason::old_votes); },
     "{node} reuses the result of its earlier election, {too_low_epoch}."},
    {"TAKEOVER chooses a config epoch that does not outrank the master", kCampaign, decisive,
     {release},
     [](C c) {
       return is_outranked_at_once(c) && has_reason(c.find_undone_promotion(), Reason::takeover);
     }, "{node} is promoted with {too_low_epoch}."},
    {"A promoted replica does not outrank its master", kUnlisted, decisive, {release},
     is_outranked_at_once, "{node} is promoted with {too_low_epoch}."},
    {"A restarted destination undoes a failover", 8, decisive, {release},
     completes_import_after_restart,
     "{Unaware}, {peer} completes the import and {bump}. {Defeat}."},
    {"The end of an import undoes a failover", 7, decisive, {release},
     [](C c) { return undoes_failover(c) && ends_import(c.find_winning_epoch()); },
     "{Unaware}, {peer} completes the import and {bump}. {Defeat}."},
    {"A promotion of the old master undoes a failover", kUnlisted, decisive, {release},
     [](C c) { return undoes_failover(c) && is_by_promotion(c.find_winning_epoch()); },
     "{Unaware}, {peer} is itself promoted with config epoch {winning_epoch}. {Defeat}."},
    {"An epoch collision undoes a failover", kUnlisted, decisive, {release},
     [](C c) {
       return undoes_failover(c) && has_reason(c.find_winning_epoch(), Reason::collision);
     }, "{Unaware}, {peer} resolves an epoch collision and {bump}. {Defeat}."},
    {"BUMPEPOCH undoes a failover", kUnlisted, decisive, {release},
     [](C c) { return undoes_failover(c) && wins_by_bumpepoch(c); },
     "{Unaware}, {peer} executes BUMPEPOCH and {bump}. {Defeat}."},
    {"A new config epoch undoes a failover", kUnlisted, decisive, {release}, undoes_failover,
     "{Unaware}, {peer} gets config epoch {winning_epoch}. {Defeat}."},

    // An import is undone. SOURCE: Redis 7.0.15, clusterUpdateSlotsConfigWith.
    {"The config epoch of a new master goes back", 17, decisive, {release}, has_epoch_regressed,
     "{node} takes {slot} from {peer}, but a late message from {old_master} lowers its epoch to "
     "{old_epoch}. The old claim of {peer} then wins."},
    {"A stale heartbeat ends a handoff", 18, decisive, {release},
     [](C c) {
       return undoes_import(c) && !is_outranked(c) &&
              is_after(c.find_request(c.node, {"MIGRATESLOTS"}), c.find_undone_gain());
     },
     "{node} is migrating {slot} back to {peer}, and takes an old heartbeat for the takeover. It "
     "gives up the slot and its keys, and {peer} never takes it."},
    {"The source outranks the destination after an epoch collision", kUnlisted, decisive, {release},
     [](C c) { return undoes_import(c) && has_reason(c.find_winning_epoch(), Reason::collision); },
     "{Import}{Yield}."},
    {"The source outranks the destination after its promotion", kUnlisted, decisive, {release},
     [](C c) {
       return undoes_import(c) && c.find_winning_epoch() &&
              c.find_winning_epoch()->kind == promotion;
     }, "{Import}{Yield}."},
    {"The source outranks the destination after fix", 14, decisive, {release},
     [](C c) { return undoes_import(c) && has_reason(c.find_winning_epoch(), Reason::fix); },
     "{Import}{Yield}."},
    {"The source outranks the destination after an import", 6, decisive, {release},
     [](C c) { return undoes_import(c) && ends_import(c.find_winning_epoch()); },
     "{Import}{Yield}."},
    {"The source outranks the destination after BUMPEPOCH", kUnlisted, decisive, {release},
     [](C c) { return undoes_import(c) && wins_by_bumpepoch(c); },
     "{Import}{Yield}."},
    {"The source outranks the destination", kUnlisted, decisive, {release},
     [](C c) { return undoes_import(c) && (c.find_winning_epoch() || is_outranked(c)); },
     "{Import}{Yield}."},
    {"The destination returns a slot to the source", kUnlisted, decisive, {release},
     [](C c) { return undoes_import(c) && !c.is_command(); },
     "{Import}{Yield}."},

    // --cluster fix. SOURCE: Redis 7.0.15, clusterManagerFixOpenSlot in src/redis-cli.c.
    {"fix takes the slots of a running master", kCampaign, decisive, {release},
     [](C c) {
       return has_reason(c.find_new_claim(), Reason::fix) && !c.is_migrating(c.before) &&
              !c.is_importing(c.find_new_claim()->before);
     }, "{node} is serving {slot} when fix reassigns it. {Yield}."},
    {"fix bumps the epoch before it moves the keys", 1, decisive, {release},
     [](C c) { return has_reason(c.find_new_claim(), Reason::fix) && c.has_key(); },
     "{Yield}."},
    {kFixUnderTraffic, 5, risk, {closure},
     [](C c) { return c.reason == Reason::fix && c.has_key() && strands_key(c); },
     "fix closes {slot} before it has moved the keys from {node} to {peer}. In between, clients "
     "use {peer}, which lacks them."},
    {kFixUnderTraffic, 5, risk, {rollback},
     [](C c) { return c.reason == Reason::fix && c.has_key() && keeps_key(c, c.peer); },
     "{Command} clears the migrating state of {node} while {key} is on {peer}, so {node} replies "
     "nil instead of ASK."},

    // The handoff of an atomic migration.
    {kAtomicDeadlock, 12, decisive, {release},
     [](C c) {
       return has_write_after_timeout(c) && !c.find_new_claim()->before->myself().migrating.empty();
     },
     "{node} pauses writes to hand {slot} to {peer}, which is blocked in a MIGRATE. The pause "
     "times out, and {peer} takes the slot without later writes."},
    {kAtomicDeadlock, 12, decisive, {block}, [](C c) { return c.reason == Reason::atomic; },
     "{peer} has paused writes until {node} completes an atomic migration, but {node} is blocked "
     "until {peer} stores the key."},
    {kPauseTimeout, kCampaign, decisive, {release}, has_write_after_timeout,
     "{node} pauses writes to hand {slot} to {peer}. The pause times out, and {peer} takes the "
     "slot without later writes."},
    {kPauseTimeout, kCampaign, symptom, {missed_write},
     [](C c) {
       return c.find_last(c.peer, pause_timeout) &&
              has_reason(c.find_claim(c.node), Reason::atomic);
     },
     "{peer} ends its write pause and acknowledges a write, but {node} completes the import "
     "without it."},
    {"An atomic migration is cancelled after the handoff", kCampaign, decisive, {release},
     has_write_after_cancellation,
     "{node} has already granted {slot} when the migration is cancelled. {Yield}."},
    {"The source of an atomic migration accepts writes after the handoff", kUnlisted, decisive,
     {release}, [](C c) { return loses_handoff_write(c) && has_write_after_claim(c); },
     "{node} has ended the write pause of the atomic migration. {Yield}."},

    {"An atomic migration applies a write to another database", kUnlisted, decisive,
     {other_database}, has_misplaced_write,
     "{source} acknowledges the write of {key} {phase} of the atomic migration to {node}. It does "
     "not reach database 0 of {node}: the value {value} is now in database {database}."},

    // The source of a migration fails over.
    {"The source's replica is promoted before it learns of the migration", kCampaign, decisive,
     {release},
     [](C c) {
       return c.find_source_promotion() && c.find_source_promotion() == c.find_claim(c.peer);
     }, "{Yield}."},
    {"A node assigns a migrated slot to the source's successor", 16, decisive, {release},
     [](C c) {
       return c.find_source_promotion() && !c.peer_claims() && c.reason != Reason::command;
     }, "{Yield}."},
    {"The source's successor takes back a migrated slot", kUnlisted, decisive, {release},
     yields_to_source_successor,
     "{peer} lists {slot} under its old master {peer_source}, and takes it over when {peer_source} "
     "becomes its replica. {Yield}."},

    // Imports that overlap or end early.
    {"Two migrations move the same slot", 15, decisive, {release, closure},
     [](C c) {
       return (c.kind == release ? is_lost_with_slot(c) : c.has_key()) &&
              !c.list_rival_importers().empty();
     }, "Both {importers} import {slot}. One gets the keys, and the other the slot.{If_released}"},
    {"A heartbeat ends an import", kCampaign, decisive, {release},
     [](C c) {
       return has_reason(c.find_new_claim(), Reason::import) && c.has_key() &&
              is_after(c.find_last(c.peer, unprompted_claim), c.find_last(c.peer, import));
     },
     "{peer} ends its import without SETSLOT NODE, because a heartbeat of the source does not "
     "claim the slot. {Yield}."},
    {"An open import takes a slot that has moved to a third node", kUnlisted, decisive, {release},
     yields_to_second_importer,
     "{node} takes {slot} from {source}, from which {peer} is also importing it. {Yield}."},
    {"A node migrates a slot to itself", kUnlisted, risk, {migration},
     [](C c) { return c.peer == c.node && is_about_key(c) && !keeps_key(c, c.node); },
     "{node} is migrating {slot} to itself, so it does not redirect for a key that has moved."},
    {"Two masters migrate slots to each other", 13, risk, {migration, block}, migrates_both_ways,
     "{node} and {peer} each block in a MIGRATE, so neither can answer that of the other."},
    {"A migration ends and leaves keys behind", kUnlisted, risk, {rollback},
     [](C c) { return c.reason != Reason::fix && c.has_key(); },
     "{node} stops migrating {slot}, and no longer redirects to {key} on {peer}."},
    {"An import ends and leaves keys behind", kUnlisted, risk, {closure},
     [](C c) { return c.has_key() && strands_key(c); },
     "{node} stops importing {slot} without taking it, and keeps {key}."},

    // Other releases.
    {"Two replicas are promoted in one shard", kUnlisted, risk, {release},
     yields_to_promoted_sibling,
     "{node} and {peer} are both promoted. {Yield}."},
    {"A replaced master accepts writes", kUnlisted, risk, {release},
     [](C c) { return yields_to_promotion(c) && has_write_after_claim(c); },
     "{peer} replaces {node}, which accepts writes until it learns of this."},
    {"A master gives up a slot without a new owner", kUnlisted, risk, {release},
     [](C c) { return c.peer.empty() && !is_added_again(c); },
     "{Drop}."},
    {"SETSLOT gives a slot to a node that does not take it", kUnlisted, risk, {release},
     [](C c) {
       return !yields_to_promotion(c) && yields_to_non_claimant(c) && c.reason == Reason::command;
     }, "{Command} makes {node} give {slot} to {peer}, but {peer} {missing_claim}."},
    {"A master yields to a claim that is no longer made", kUnlisted, risk, {release},
     [](C c) { return !yields_to_promotion(c) && yields_to_non_claimant(c); },
     "{Yield}."},
    {"A slot changes its owner without its keys", kUnlisted, risk, {release},
     [](C c) {
       return !yields_to_promotion(c) && c.peer_claims() && (c.has_key() || yields_with_write(c));
     }, "{Yield}."},
    {kAbortedExport, kUnlisted, symptom, {release},
     [](C c) {
       return keeps_orphan(c) && has_reason(c.find_new_claim(), Reason::atomic) &&
              is_after(c.find_last(c.peer, crash), c.find_new_claim());
     },
     "{peer} has just completed the migration, but {node} sees only the lost connection and aborts "
     "it, so it keeps its keys when {peer} returns."},
    {kAbortedExport, kUnlisted, symptom, {release},
     [](C c) { return keeps_orphan(c) && has_reason(c.find_new_claim(), Reason::atomic); },
     "{node} has aborted the migration by the time it hears that {peer} has completed it, and so "
     "does not delete its keys."},
    {"A master keeps the keys of a lost slot", kUnlisted, symptom, {release}, keeps_orphan,
     "{node} loses {slot} to {peer}, and does not delete its keys."},
    {"A master yields a slot", kUnlisted, symptom, {release},
     [](C c) {
       return !c.peer.empty() && (has_lost_key(c) || (ends_last_claim(c) && !c.peer_claims()));
     }, "{Yield}."},
    {"", kUnlisted, context, {release},
     [](C c) { return ends_last_claim(c) && c.is_command() && c.has_ever_claimed(c.peer); },
     "{Command} makes {node} give up the slot{too}."},
    {"", kUnlisted, context, {release},
     [](C c) {
       return ends_last_claim(c) && c.find_new_claim() && c.peer_claims() && !c.is_peer_down;
     }, "{peer} has taken {slot} from {node}."},
    {"", kUnlisted, context, {release}, [](C c) { return ends_last_claim(c) && !c.peer.empty(); },
     "{Yield}."},

    // Keys.
    {"A command deletes a key", kUnlisted, risk, {request}, has_lost_key,
     "{node} receives {request}."},
    {kVolatileKey, kUnlisted, risk, {deletion},
     deletes_unowned_key_at_start,
     "{node} deletes {key} at startup, because its nodes.conf shows it neither owning nor "
     "importing {slot}."},
    {kVolatileKey, kUnlisted, risk, {deletion},
     [](C c) { return c.reason == Reason::restart && has_lost_key(c); },
     "{node} restarts without {key}."},
    {"An old replica rejects migrated keys", 2, payload, {rejected_payload},
     [](C c) { return c.after && c.after->myself().replica; },
     "{node} runs an older release, and rejects the RDB version of a migrated key. The migration "
     "continues without it."},
    {"An old master rejects the keys of an atomic migration", 3, payload, {rejected_payload},
     [](C c) { return c.after != nullptr; },
     "{node} runs an older release, and rejects the RDB version of a migrated key. The migration "
     "continues without it."},
    {"MIGRATE times out and leaves a copy", kUnlisted, symptom, {stray_copy},
     [](C c) { return violates(c, properties::kNoOrphanedKeys); },
     "MIGRATE times out, but {node} stores a copy. Nothing deletes that copy."},
    {"A write reaches only a node that does not serve it", kUnlisted, symptom, {missed_write},
     always, "The client's {write} reaches only {peer}, but reads go to {node}."},
    // SOURCE: Redis 7.0.15, getNodeByQuery.
    {kMissingAsk, kUnlisted, symptom, {missed_key},
     [](C c) { return c.is_importing(c.peer_view) && c.after->myself().replica; },
     "The key has moved to {peer}, but a replica does not have the migrating state, so it replies "
     "nil instead of ASK."},
    {kMissingAsk, kUnlisted, symptom, {missed_key},
     [](C c) { return c.is_importing(c.peer_view) && !c.is_migrating(c.after); },
     "The key has moved to {peer}, but {node} is not in the migrating state, so it replies nil "
     "instead of ASK."},
    {"A key stays on a node that does not serve it", kUnlisted, symptom, {missed_key},
     [](C c) { return keeps_key(c, c.peer); }, "{node} serves {slot}, but {key} is on {peer}."},
    {"A demoted master discards its data", kUnlisted, symptom, {deletion}, discards_data,
     "{Discard}."},
    {"The last copy of a key is deleted", kUnlisted, symptom, {deletion}, is_last_deletion,
     "{Deletion}."},
    {"A master is gone with a key", kUnlisted, symptom, {crash},
     [](C c) { return stays_down(c) && c.has_slot() && keeps_key(c, c.node); },
     "{node} is gone with {key}."},
    {"", kUnlisted, context, {leftover}, always,
     "{node} has leftover keys of {peer}'s {slot} from the start."},
    {"", kUnlisted, context, {stray_copy}, is_about_key,
     "MIGRATE times out, but {node} stores a copy."},
    {"", kUnlisted, context, {write},
     [](C c) { return c.reason == Reason::transaction && !is_claimed(c.after, c.damage.slot); },
     "{node} has queued a write, and EXEC runs it although {peer} now owns the slot."},
    {"", kUnlisted, context, {write}, [](C c) { return !is_claimed(c.after, c.damage.slot); },
     "{node} acknowledges a write although {peer} already owns the slot."},
    {"", kUnlisted, context, {write},
     [](C c) { return is_after(c.find_claim(c.node), c.find_claim(c.peer)); },
     "{node} takes the slot and acknowledges a write while {peer} still claims it."},
    {"", kUnlisted, context, {write}, always,
     "{peer} has taken the slot, but {node} still claims it and acknowledges a write."},
    {"", kUnlisted, context, {gain},
     [](C c) {
       return c.reason == Reason::atomic && is_about_key(c) && c.find_claim(c.peer) &&
              !c.has_ever_stored(c.peer) && !keeps_key(c, c.node);
     }, "{node} imports the empty slot from {peer} instead of {peer_source}."},
    {"", kUnlisted, context, {deletion}, [](C c) { return discards_data(c) && is_replaced(c); },
     "{Discard}."},
    {"", kUnlisted, context, {deletion},
     [](C c) { return c.reason == Reason::atomic && is_last_deletion(c); },
     "{node} abandons its import and deletes its copy."},
    {"", kUnlisted, context, {deletion}, is_moved_to_demoted_master,
     "MIGRATE moves the key to {target}."},

    // A master is down. SOURCE: Redis 7.0.15, clusterSendFailoverAuthIfNeeded.
    {"Automatic failover is off", kUnlisted, failover, {final_view},
     [](C c) { return !c.history->has_automatic_failover() && has_majority(c); },
     "{No_failover}: automatic failover is off."},
    {"A master without an address is never flagged as failing", kCampaign, failover, {final_view},
     [](C c) { return c.find_listed_peer()->no_addr && !c.find_listed_peer()->fail; },
     "{No_failover}: another ID has replied at its address before it was flagged as failing."},
    {"A failure is not confirmed by a majority", kUnlisted, failover, {final_view},
     [](C c) { return !c.find_listed_peer()->fail; },
     "{No_failover}: no majority of the masters reports the failure{voters}."},
    {"A failover lacks a majority", kUnlisted, failover, {final_view},
     [](C c) { return !has_majority(c); },
     "{No_failover}: no majority can elect it{voters}."},
    {"A replica is not allowed to fail over", kUnlisted, failover, {final_view},
     [](C c) { return c.after->myself().no_failover; },
     "{No_failover}: cluster-replica-no-failover is set."},
    {"A replica that has not synced does not fail over", kCampaign, failover, {final_view},
     [](C c) { return c.sync != Sync::done; },
     "{No_failover}, as it has restarted or changed its master."},
    {"A replica is too stale to fail over", kUnlisted, failover, {final_view},
     [](C c) { return is_after(c.find_last(c.node, stale_data), c.find_last(c.node, candidacy)); },
     "{No_failover}: it starts no election, because it has been disconnected for longer than "
     "cluster-replica-validity-factor allows. That is documented behaviour."},
    {kNoElection, kUnlisted, failover, {final_view},
     [](C c) { return c.peer_view && c.find_listed_peer()->epoch < c.peer_view->myself().epoch; },
     "The {replica} has missed the new config epoch of {peer}, and is denied the votes to replace "
     "it."},
    {kNoElection, kUnlisted, failover, {final_view},
     [](C c) { return is_after(c.find_last(c.node, candidacy), c.find_last(c.node, follow)); },
     "{No_failover}: it starts an election, but does not win it."},
    {"A replica follows a replica", kUnlisted, master, {final_view},
     [](C c) {
       return c.peer_view && c.peer_view->myself().replica && c.find_last(c.peer, follow);
     },
     "{peer} becomes a replica of {peer_master}, but {node} does not follow. As the replica of a "
     "replica, it cannot be elected."},
    {"A procedure waits for a node that is down", kUnlisted, symptom, {crash},
     [](C c) { return stays_down(c) && violates(c, properties::kProcedureTerminates); },
     "The operator keeps waiting for {node}."},
    {"A slot has no master until the failover", kUnlisted, symptom, {promotion},
     [](C c) {
       return c.is_peer_down && c.has_slot() && c.violation->severity == sim::Severity::transient;
     }, "{Slot} has no master until {node} is promoted."},
    {kMissedSlot, kCampaign, symptom, {crash},
     [](C c) {
       return stays_down(c) && c.has_slot() && !is_about_key(c) &&
              c.find_last([&](const Change& each) {
                return each.kind == promotion && each.peer == c.node && !c.has_slot(each);
              });
     }, "The {successor} has already replaced {node}, without the slot."},
    {"A master without a replica is gone", kUnlisted, symptom, {crash},
     [](C c) {
       return stays_down(c) && c.has_slot() && ends_last_claim(c) && !has_running_replica(c);
     }, "{node} has no replica to take over."},
    {"A master comes back with a new ID", kUnlisted, departure, {new_id},
     [](C c) { return c.has_slot(); },
     "{node} owns {slot}, and comes back with a new ID. It is no longer a member of the cluster."},

    // Views that disagree.
    {"A node votes twice in one epoch", kUnlisted, view, {final_view},
     [](C c) {
       return has_tied_claim(c) && c.find_new_epoch(c.node)->kind == promotion &&
              c.find_new_epoch(c.peer)->kind == promotion && c.find_last(lost_vote);
     },
     "Both win an election, because {forgetful_voter} forgets its vote in the crash and votes "
     "again."},
    {"Two masters get the same config epoch", kUnlisted, view, {final_view}, has_tied_claim,
     "Neither has heard of the other when both get that epoch: {epoch_origins}."},
    {"A slot is never assigned", kUnlisted, view, {final_view},
     [](C c) {
       return std::ranges::all_of(c.history->nodes(), [&](const History::Node& each) {
         return contains_slot(each.never_owned, c.damage.slot);
       });
     }, "No node has ever been assigned {slot}."},
    {"A recovery leaves out a slot", kUnlisted, view, {final_view}, is_left_out,
     "{first_owner} is gone. Some of its slots are assigned to another node, but {slot} is not."},
    {kReplicaOwner, kCampaign, view, {final_view}, lists_replica, "{Replica_owner}."},
    {kForgottenOwner, kCampaign, view, {final_view},
     [](C c) { return is_member(c) && !c.find_listed_peer(); },
     "{node} has forgotten or never met {peer}, the owner of {slot}, and ignores its messages."},
    {"An unfinished migration leaves a node importing", kCampaign, view, {final_view},
     [](C c) { return is_member(c) && lists_other_owner(c) && c.is_importing(c.after); },
     "{Takeover}{node} is still importing {slot}, so it ignores the claim of {peer}."},
    {"A former owner outranks the owner in one view", kUnlisted, rival, {final_view},
     [](C c) {
       return is_in_peers_cluster(c) && c.find_listed_owner() && lists_other_owner(c) &&
              c.find_listed_owner()->epoch >= c.peer_view->myself().epoch;
     },
     "{Weak_claim}{node} ignores the claim of {peer}, whose config epoch {peer_epoch} does not "
     "beat {listed}'s {listed_epoch}."},
    {kForgottenOwner, kCampaign, departure, {final_view},
     [](C c) { return is_in_peers_cluster(c) && !c.find_listed_peer(); },
     "{node} has forgotten or never met {peer}, the owner of {slot}, and ignores its messages."},
    {kForgottenOwner, kCampaign, symptom, {final_view}, [](C c) { return !c.find_listed_peer(); },
     "{node} has forgotten or never met {peer}, the owner of {slot}, and ignores its messages."},
    {kLateClaim, kUnlisted, symptom, {final_view}, lists_other_owner, "{Late_claim}."},
    {"A running node stays without an address", kCampaign, address, {final_view},
     [](C c) { return has_old_address(c) && c.find_listed_peer()->no_addr; },
     "Another node replies at the old address of {peer}, so {node} drops that address. It does not "
     "learn the new one."},
    {"A node does not learn the new address of another", kUnlisted, address, {final_view},
     has_old_address, "{peer} has a new address, which {node} has not learned."},

    // Open slots. SOURCE: Redis 7.0.15, verifyClusterConfigWithData.
    {"A tool reports success and leaves a slot open", kCampaign, open_slot, {final_view},
     [](C c) { return c.violation->kind == ViolationKind::left_open_by_tool; },
     "The tool does not close the slot. Its last output is: {last_output}"},
    {kUnfinished, kUnlisted, open_slot, {final_view},
     [](C c) { return c.find_last(refusal) != nullptr; },
     "Nothing clears the {open_state} state of {node}."},
    {"A demoted master keeps its open slot", kUnlisted, open_slot, {final_view},
     was_demoted_with_open_slot,
     "{node} keeps its {open_state} state when it becomes a replica, and nothing clears it."},
    {"A replica keeps the open slot of its master", kUnlisted, open_slot, {final_view},
     [](C c) { return c.after->myself().replica; },
     "{node} copies the {open_state} state from its master, and nothing clears it afterwards."},
    {"A node marks the slot of its leftover keys as importing", kUnlisted, open_slot, {final_view},
     is_opened_at_start,
     "At startup, {node} finds its keys of a slot that {peer} owns, marks the slot as importing, "
     "and never clears that."},
    {kUnfinished, kUnlisted, open_slot, {final_view},
     [](C c) { return c.peer_view && c.peer_view->myself().replica; },
     "The {open_state} state on {node} does not follow the failover of {peer}."},
    {kUnfinished, kUnlisted, open_slot, {final_view},
     [](C c) { return !has_closing_request(c); },
     "{node} stays in the {open_state} state until it gets SETSLOT NODE or STABLE."},
    {kUnfinished, kUnlisted, open_slot, {final_view}, has_closing_request,
     "{node} gets {command}, but ends in the {open_state} state."},
    {"A command of the procedure fails", kUnlisted, symptom, {refusal}, always, "{Refusal}"},
    {"", kUnlisted, context, {refusal},
     [](C c) {
       return violates(c, properties::kNoOpenSlots) ||
              violates(c, properties::kMigrationPeersAreMasters);
     }, "{Refusal}"},

    // Redirections. SOURCE: Redis 7.0.15, getNodeByQuery.
    {kRedirected, kUnlisted, symptom, {redirection}, [](C c) { return has_error(c, "TRYAGAIN"); },
     "{node} has only some keys of the multi-key command and replies TRYAGAIN, so the client "
     "starts over.{If_retried}"},
    {kRedirected, kUnlisted, symptom, {redirection}, [](C c) { return has_error(c, "ASK"); },
     "{node} lacks the key and sends the client to {peer} with ASK.{If_retried}"},
    {kRedirected, kUnlisted, symptom, {redirection},
     [](C c) { return c.is_migrating(c.peer_view) && c.is_importing(c.after); },
     "{node} sends it back with MOVED, because no ASKING precedes the command."},
    {kRedirected, kUnlisted, symptom, {redirection},
     [](C c) {
       return c.peer_view &&
              std::ranges::count(c.peer_view->myself().migrating,
                                 protocol::OpenSlot{c.damage.slot, c.after->myself().id}) > 0;
     }, "{node} sends it back with MOVED, because it is not importing."},
    {kRedirected, kUnlisted, symptom, {redirection}, always,
     "{node} sends the client to {peer} with MOVED for {slot}.{If_retried}"},

    // Merges of two clusters.
    {"A removed node returns with its old keys", kCampaign, joined_clusters, {gain},
     claims_at_start,
     "{node} leaves the cluster, restarts with its old keys, and claims their slots. When it joins "
     "again, its claims compete with those of the owners."},
    {"MEET joins two clusters", kUnlisted, joined_clusters, {merge},
     [](C c) { return c.reason == Reason::command; },
     "{node} meets {peer}, which claims the same slots in another cluster. The greater config "
     "epoch takes them."},
    {"A reused address merges two clusters", kCampaign, joined_clusters, {merge},
     [](C c) { return c.find_last(c.node, start) || c.find_last(c.peer, start); },
     "{node} and {peer} belong to different clusters. One receives a MEET for the previous holder "
     "of its address, and the clusters merge."},

    // Invalid elections.
    {"A shard votes twice in one epoch", kUnlisted, election, {vote},
     [](C c) {
       return c.violation->kind == ViolationKind::second_winner && c.epoch == c.violation->epoch &&
              c.find_other_vote();
     },
     "{first_voter} votes in epoch {vote_epoch}. {node} then replaces it, and votes in that epoch "
     "again."},
    {"Late votes win the next election", kCampaign, election, {candidacy},
     [](C c) {
       return c.violation->kind != ViolationKind::second_winner &&
              c.node == c.violation->nodes.at(0) && c.find_last(c.node, candidacy);
     },
     "{node} counts the votes for an election that has expired, when they arrive during its next "
     "one."},

    // Wrong replies about the topology.
    {"A node keeps announcing its old address", kCampaign, topology, {final_view},
     [](C c) { return c.violation->kind == ViolationKind::old_address; },
     "{node} restarts at a new address, and reads the old one from nodes.conf."},
    {kReplicaOwner, kCampaign, topology, {final_view},
     [](C c) {
       return std::ranges::any_of(
           c.after->nodes, [](const auto& line) { return line.replica && !line.slots.empty(); });
     }, "{Replica_owner}."},
    {"CLUSTER SHARDS omits slots", kCampaign, topology, {final_view}, shares_shard_id,
     "In the view of {node}, the masters {listed} and {peer} have the same shard ID. The reply has "
     "the slots of only one."},
    {"A dead replica stays fail?", kCampaign, failure_flag, {final_view},
     misses_failure_of_slotless_peer,
     "{node} has missed the FAIL message about {peer}. Gossip omits a disconnected node without "
     "slots, so it collects no failure reports."},

    // A script's assertion fails, or a server crashes or hangs. Only the last changes are shown.
    {"", kUnlisted, summary, {final_view},
     [](C c) {
       return violates(c, properties::kScriptAssertion) && c.describe_last_changes().empty();
     }, "No role, config epoch or slot owner has changed in this run."},
    {"", kUnlisted, summary, {final_view},
     [](C c) { return violates(c, properties::kScriptAssertion); },
     "The last changes in the cluster are: {last_changes}."},
    {"", kUnlisted, summary, {final_view}, [](C c) { return !c.describe_last_changes().empty(); },
     "Just before, {last_changes}."},
};
// clang-format on

}  // namespace
}  // namespace slotlab::cause::table

namespace slotlab::cause {

const Mechanism* find_mechanism(Group group, const Candidate& candidate) {
  using enum Change::Kind;
  const bool is_about_slots = candidate.kind == gain || candidate.kind == release ||
                              candidate.kind == migration || candidate.kind == closure ||
                              candidate.kind == rollback;
  if (is_about_slots && !candidate.has_slot()) return nullptr;
  for (const Mechanism& row : table::kMechanisms) {
    if (row.group != group || std::ranges::count(row.kinds, candidate.kind) == 0) continue;
    if (row.matches(candidate)) return &row;
  }
  return nullptr;
}

}  // namespace slotlab::cause
