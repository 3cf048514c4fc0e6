#include "models/protocol/reason_text.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "models/protocol/server_text.h"
#include "models/protocol/slot_ranges.h"
#include "sim/base/assert.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::protocol {
namespace {

struct ReasonText {
  Effect effect;
  Trigger trigger;
  const char* text;
};

// A text continues "{node} ...", or the previous text if it starts with a comma. Placeholders are
// members of Reason, and {it} stands for the slots. The part in brackets is left out for a reader
// who does not know epochs yet. An effect's row for Trigger::unknown covers its other triggers.
// clang-format off
#define ROW(effect, trigger, text) {Effect::effect, Trigger::trigger, text}
constexpr ReasonText kReasonTexts[] = {
  ROW(take_slot, unknown, "takes {slots}"),
  ROW(take_slot, start, "owns {slots} at the start"),
  ROW(take_slot, setslot, "takes {slots} on SETSLOT NODE"),
  ROW(take_slot, command, "takes {slots} on {command}"),
  ROW(take_slot, failover, "inherits {slots}"),
  ROW(take_slot, dropped, "takes {slots} without SETSLOT NODE, because a heartbeat of its source "
      "does not claim {it}"),
  ROW(take_slot, atomic, "takes {slots} at the end of an atomic migration"),
  ROW(take_slot, stored_keys, "takes the unassigned {slots}, because it has keys there"),
  ROW(take_slot, successor, "takes {slots}, which its former master {former} owns in its "
      "view"),
  ROW(take_slot, record, "takes {slots}, as the newest record says"),
  ROW(take_slot, disk, "owns {slots} again, as nodes.conf on its disk says"),
  ROW(give_up_slot, unknown, "gives up {slots}{to_peer}"),
  ROW(give_up_slot, setslot, "gives {slots} to {peer} on SETSLOT NODE"),
  ROW(give_up_slot, command, "drops {slots} on {command}"),
  ROW(give_up_slot, claim, "gives up {slots}, because {peer} claims {it}[ with a greater config "
      "epoch ({epoch} > {rival_epoch})]"),
  ROW(give_up_slot, update, "gives up {slots}, because {sender} reports that {peer} owns {it}[ "
      "with a greater config epoch ({epoch} > {rival_epoch})]"),
  ROW(give_up_slot, greater_epoch, "gives up {slots} to {peer}, whose config epoch is greater "
      "({epoch} > {rival_epoch})"),
  ROW(give_up_slot, dropped, "gives up {slots} to {peer}, because it accepts any claim since it "
      "saw an owner drop {it}"),
  ROW(give_up_slot, granted, "gives up {slots}, because during the handoff it accepts any claim of "
      "{peer}[, even with config epoch {epoch}]"),
  ROW(give_up_slot, record, "gives up {slots}{to_peer}, as the newest record says"),
  ROW(give_up_slot, disk, "forgets that it owns {slots}, which it has not synced to disk"),
  ROW(list_owner, unknown, "lists {peer} as the owner of {slots}"),
  ROW(list_owner, start, "lists {peer} as the owner of {slots} at the start"),
  ROW(list_owner, setslot, "lists {peer} as the owner of {slots} on SETSLOT NODE"),
  ROW(list_owner, replication, "lists {peer} as the owner of {slots} on its master's SETSLOT NODE"),
  ROW(list_owner, command, "unassigns {slots} on {command}"),
  ROW(list_owner, claim, "lists {peer} instead of {former} as the owner of {slots}, because {peer} "
      "claims {it}[ with a greater config epoch ({epoch} > {rival_epoch})]"),
  ROW(list_owner, update, "lists {peer} instead of {former} as the owner of {slots}, because "
      "{sender} reports that claim[ with a greater config epoch ({epoch} > {rival_epoch})]"),
  ROW(list_owner, unassigned, "lists {peer} as the owner of the unassigned {slots}, because {peer} "
      "claims {it}"),
  ROW(list_owner, dropped, "lists {peer} instead of {former} as the owner of {slots}, because "
      "{peer} claims {it} and a heartbeat of {former} did not"),
  ROW(list_owner, successor, "hears that {peer} has replaced {former}, and so lists {peer} as the "
      "owner of {slots}"),
  ROW(list_owner, demotion, "unassigns {slots}, because {former} has become a replica"),
  ROW(list_owner, forget, "unassigns {slots}, because it forgets {former}"),
  ROW(list_owner, record, "lists {peer} as the owner of {slots}, as the newest record says"),
  ROW(list_owner, disk, "forgets that {former} owns {slots}, which it has not synced to disk"),
  ROW(keep_owner, claim, "ignores the claim of {peer} to {slots}[, because config epoch {epoch} "
      "does not beat {former}'s {rival_epoch}]"),
  ROW(keep_owner, importing, "ignores the claim of {peer} to {slots}, because it is still "
      "importing {it}"),
  ROW(keep_owner, unknown, "changes nothing, because only the source can hand over {slots}"),
  ROW(list_dropped, unknown, "notes that {peer} does not claim {slots}"),

  ROW(start_import, unknown, "starts to import {slots} from {peer}"),
  ROW(start_import, start, "is importing {slots} from {peer} at the start"),
  ROW(start_import, sync, "copies the importing state of {slots} from a snapshot that its master "
      "took earlier"),
  ROW(start_import, replication, "gets the importing state of {slots} from its master"),
  ROW(start_import, failover, "imports {slots} from the new master {peer}"),
  ROW(start_import, stored_keys, "marks {slots} as importing, because it has keys there and {peer} "
      "is the owner"),
  ROW(start_import, disk, "is importing {slots} again, as nodes.conf on its disk says"),
  ROW(start_migration, unknown, "starts to migrate {slots} to {peer}"),
  ROW(start_migration, start, "is migrating {slots} to {peer} at the start"),
  ROW(start_migration, sync, "copies the migrating state of {slots} from a snapshot that its "
      "master took earlier"),
  ROW(start_migration, replication, "gets the migrating state of {slots} from its master"),
  ROW(start_migration, failover, "migrates {slots} to the new master {peer}"),
  ROW(start_migration, disk, "is migrating {slots} again, as nodes.conf on its disk says"),
  ROW(end_import, unknown, "stops importing {slots}"),
  ROW(end_import, command, "stops importing {slots} on {command}"),
  ROW(end_import, claim, "stops importing {slots}, because another shard has taken {it}"),
  ROW(end_import, disk, "forgets the importing state of {slots}, which nodes.conf on its disk "
      "lacks"),
  ROW(end_migration, unknown, "stops migrating {slots}"),
  ROW(end_migration, command, "stops migrating {slots} on {command}"),
  ROW(end_migration, setslot, "stops migrating {slots} on SETSLOT NODE"),
  ROW(end_migration, disk, "forgets the migrating state of {slots}, which nodes.conf on its disk "
      "lacks"),

  ROW(new_epoch, unknown, "gets config epoch {epoch}"),
  ROW(new_epoch, import, "bumps its config epoch to {epoch} without a vote"),
  ROW(new_epoch, takeover, "bumps its config epoch to {epoch} without a vote"),
  ROW(new_epoch, command, "bumps its config epoch to {epoch} on BUMPEPOCH"),
  ROW(new_epoch, collision, "collides{with_peer} on config epoch {rival_epoch}, and takes epoch "
      "{epoch} because its node ID is smaller"),
  ROW(new_epoch, successor, "changes its own config epoch from {rival_epoch} to {epoch}, which it "
      "reads in a heartbeat of its former master"),
  ROW(new_epoch, lower_epoch, "lowers its config epoch from {rival_epoch} to {epoch}"),
  ROW(new_epoch, disk, "falls back to config epoch {epoch}, as nodes.conf on its disk says"),
  ROW(keep_epoch, unknown, "keeps config epoch {epoch}"),
  ROW(keep_epoch, greatest, "keeps config epoch {epoch}, because it knows no greater one"),
  ROW(keep_epoch, not_importing, "keeps config epoch {epoch}, because it is not importing"),
  ROW(list_epoch, unknown, "learns that {peer} has config epoch {epoch}"),

  ROW(store_key, unknown, "stores {keys}"),
  ROW(store_key, start, "has {keys} at the start"),
  ROW(store_key, command, "acknowledges a write of {keys}"),
  ROW(store_key, migrate, "receives {keys} by MIGRATE"),
  ROW(store_key, replication, "copies {keys} from its master"),
  ROW(store_key, sync, "loads its master's value of {keys} in a full sync"),
  ROW(store_key, atomic, "receives a copy of {keys} in an atomic migration"),
  ROW(store_key, disk, "falls back to the value of {keys} on its disk"),
  ROW(remove_key, unknown, "no longer has {keys}"),
  ROW(remove_key, command, "deletes {keys} on {command}"),
  ROW(remove_key, migrate, "moves {keys} to {peer} with MIGRATE"),
  ROW(remove_key, replication, "deletes {keys}, as its master has"),
  ROW(remove_key, sync, "discards {keys} in a full sync from {peer}"),
  ROW(remove_key, lost_slot, "deletes {keys}"),
  ROW(remove_key, record, "deletes {keys}"),
  ROW(remove_key, stored_keys, "deletes {keys}, because it neither owns nor imports the slot"),
  ROW(remove_key, atomic, "deletes its copy of {keys} after the atomic migration"),
  ROW(remove_key, expiry, "lets {keys} expire"),
  ROW(remove_key, eviction, "has exceeded its maxmemory, and evicted {count} keys by now, without "
      "an error to any tool or client"),
  ROW(remove_key, disk, "loses {keys}, which it does not have on disk"),
  ROW(reject_key, unknown, "rejects a migrated key, because it cannot load the newer RDB version"),
  ROW(reject_key, no_replica, "refuses the imported keys with NOREPLICAS, because of "
      "min-replicas-to-write, but goes on with the import"),
  ROW(reject_key, sync, "fails a full sync from {peer}, because it cannot load the newer RDB "
      "version"),
  ROW(keep_keys, unknown, "keeps its keys of {slots}"),
  ROW(keep_keys, stored_keys, "has {keys} in database {message}"),
  ROW(send_keys, unknown, "blocks in a MIGRATE of {keys} to {peer}"),
  ROW(fail_migrate, unknown, "ends its MIGRATE to {peer} with \"{message}\""),

  ROW(promote, unknown, "replaces {peer}"),
  ROW(promote, election, "is promoted in place of {peer}"),
  ROW(promote, manual, "replaces {peer} in a manual failover"),
  ROW(promote, forced, "replaces {peer} on FAILOVER FORCE"),
  ROW(promote, takeover, "replaces {peer} on FAILOVER TAKEOVER"),
  ROW(promote, old_votes, "replaces {peer} with the votes of an earlier election"),
  ROW(follow, unknown, "becomes a replica of {peer}"),
  ROW(follow, start, "is a replica of {peer} at the start"),
  ROW(follow, command, "becomes a replica of {peer} on REPLICATE"),
  ROW(follow, last_slot, "becomes a replica of {peer}, because its shard has no slots left"),
  ROW(follow, orphaned_master, "moves to {peer} by replica migration"),
  ROW(follow, sub_replica, "follows {peer}, because its own master does"),
  ROW(stay_master, unknown, "stays an empty master, because replica migration is off"),
  ROW(detach, unknown, "becomes an empty master without a failover"),
  ROW(sync, unknown, "completes a full sync"),
  ROW(sync, replication, "continues with a partial resync"),
  ROW(new_id, unknown, "has a new ID"),
  ROW(forget, unknown, "forgets {peer}"),
  ROW(meet, unknown, "adds {peer}, a node of another cluster"),
  ROW(meet, command, "is asked to meet {peer}, whose cluster has owners for the same slots"),
  ROW(lose_address, unknown, "flags {peer} as noaddr, because another node replies at its address"),

  ROW(suspect, unknown, "suspects {peer}, which has been silent too long"),
  ROW(mark_failed, unknown, "declares {peer} failed, because most masters cannot reach it"),
  ROW(mark_failed, gossip, "learns from {former} that {peer} has failed"),
  ROW(miss_quorum, unknown, "reaches only {count} of {total} masters, but a failover needs a "
      "majority"),
  ROW(clear_failure, unknown, "sees that {peer} is back"),
  ROW(request_votes, unknown, "asks the masters to let it replace {peer}"),
  ROW(vote, unknown, "votes for {peer}[ in epoch {epoch}]"),
  ROW(deny_vote, unknown, "does not vote for {peer}: {message}"),
  ROW(count_vote, unknown, "counts the vote of {peer}"),
  ROW(forget_vote, unknown, "forgets its vote in epoch {epoch}"),
  ROW(skip_election, unknown, "starts no election: {message}"),
  ROW(abort_failover, unknown, "gives up the manual failover after a timeout"),
  ROW(start_serving, unknown, "serves clients again"),
  ROW(stop_serving, unknown, "stops serving clients, because a slot has no working owner"),
  ROW(stop_serving, minority, "stops serving clients, because it cannot reach most masters"),

  ROW(start_job, unknown, "starts an atomic import"),
  ROW(start_job, command, "requests {slots} from {peer}"),
  ROW(start_job, atomic, "sends {peer} a copy of the keys of {slots}"),
  ROW(pause_writes, unknown, "pauses writes to hand {slots} to {peer}"),
  ROW(resume_writes, unknown, "ends the write pause of its atomic migration"),
  ROW(resume_writes, timeout, "ends the write pause of its atomic migration after a timeout"),
  ROW(abort_job, unknown, "gives up the atomic migration (\"{message}\")"),
  ROW(abort_job, command, "cancels the atomic migration on a command"),
  ROW(forget_job, unknown, "erases its record of the atomic migration in a full sync from {peer}"),

  ROW(serve, unknown, "serves {command} as the owner of {slots}"),
  ROW(serve, replica, "serves {command} from its own copy, as a replica"),
  ROW(serve, importing, "serves {command} after ASKING, because it is importing {slots}"),
  ROW(redirect, unknown, "replies MOVED, because it lists {peer} as the owner of {slots}"),
  ROW(redirect, no_asking, "replies MOVED and names the owner {peer}, because no ASKING precedes "
      "the command"),
  ROW(redirect, missing_key, "replies ASK, because it is migrating {slots} to {peer} and lacks the "
      "key"),
  ROW(redirect, some_keys, "replies TRYAGAIN, because {slots} is open and it lacks some of the "
      "keys"),
  ROW(redirect, unassigned, "replies CLUSTERDOWN, because it knows no owner of {slots}"),
  ROW(redirect, cluster_down, "replies CLUSTERDOWN, because in its view some slot has no working "
      "owner"),
  ROW(refuse, unknown, "refuses {command} with \"{message}\""),
  ROW(postpone, unknown, "postpones {command}, because writes are paused"),
  ROW(postpone, migrate, "postpones {command}, because it is blocked in a MIGRATE"),
  ROW(postpone, replication, "waits for its replicas to execute SETSLOT"),

  ROW(stop_serving, timeout, "replies CLUSTERDOWN for some seconds, as a master does when it "
      "starts or rejoins"),
  ROW(crash, unknown, "crashes"),
  ROW(crash, power_loss, "loses power"),
  ROW(crash, permanent, "crashes permanently"),
  ROW(crash, command, "shuts down"),
  ROW(crash, no_replica, ", and has no replica that could take over"),
  ROW(restart, unknown, "restarts"),
  ROW(stall, unknown, "stalls"),
  ROW(partition, unknown, "is cut off from {peer}"),
  ROW(miss_messages, unknown, ", because {peer}'s last writes have not arrived"),
  ROW(miss_messages, permanent, ", with writes that {peer} has not received"),
  ROW(miss_gossip, unknown, ", because {peer}'s gossip has not arrived"),
  ROW(miss_gossip, permanent, ", before its gossip reaches {peer}"),
  ROW(miss_gossip, timeout, ", because {peer} has not sent its claim yet"),
  ROW(miss_gossip, claim, ", before it has sent {peer} its claim"),
  ROW(edit_config, unknown, "has its nodes.conf edited by the script"),
  ROW(log, unknown, "logs \"{message}\""),

  ROW(lack_slot, unknown, ", but without {slots}"),
  ROW(lack_slot, late, ", unaware that {peer} owns {slots}"),
  ROW(lack_slot, command, ", but not {slots}"),
  ROW(lack_key, unknown, ", but lacks {keys}"),
  ROW(lack_key, command, ", but lacks the last write of {keys}"),
  ROW(lack_key, lost_slot, ", which {peer} lacks"),
  ROW(lack_key, late, ", whose last write {peer} lacks"),
  ROW(lack_import, unknown, ", but without the importing state of {slots}"),
  ROW(lack_migration, unknown, ", but without the migrating state of {slots}"),
  ROW(lack_migration, missing_key, ", and without the migrating state it does not reply ASK"),
  ROW(lack_migration, owner, ", and does not redirect, because it is migrating the slot to itself"),
  ROW(lack_claim, unknown, ", although {peer} has not taken {it}"),
  ROW(lack_claim, dropped, ", although {peer} has already given {it} up"),
  ROW(lack_claim, late, ", in a late message from before {peer} gave {it} up"),
  ROW(lack_claim, permanent, ", although {peer} is down"),
  ROW(lack_sync, unknown, ", because it has not synced with {peer}"),
  ROW(lack_demotion, unknown, ", unaware that {peer} has replaced it"),
  ROW(lack_demotion, disk, ", unaware after its restart that {peer} has replaced it"),
  ROW(lack_demotion, claim, ", as it has not heard that {peer} has taken the slot"),
  ROW(lack_demotion, failover, ", unaware that {slots} moved to {peer}"),
  ROW(lack_demotion, replica, ", but {peer} does not follow"),
  ROW(lack_reply, unknown, ", so that neither can answer the other"),
  ROW(lack_votes, unknown, ", by counting two votes of {peer}, one from an earlier election"),
  ROW(lack_votes, forget, ", and so cannot vote for its replica {peer}"),
  ROW(lack_votes, replica, ", and so cannot vote for it"),
  ROW(lack_close, unknown, ", and nothing clears that state"),

  ROW(ignore, unknown, "ignores a message that it does not expect"),
  ROW(ignore, late, "ignores an outdated message"),
  ROW(ignore, unknown_node, "ignores a message from or about a node that it does not know"),
  ROW(ignore, myself, "ignores a message from or about itself"),
  ROW(ignore, sender_role, "ignores a message that does not fit its sender's role"),
  ROW(ignore, own_role, "ignores a request that does not fit its own role"),
  ROW(ignore, command, "drops the packet because of a DEBUG filter"),
  ROW(ignore, stored_keys, "rejects the atomic migration, because it has keys in the slots"),
  ROW(ignore_gossip, unknown, "ignores gossip about itself"),
  ROW(ignore_gossip, no_address, "ignores gossip about {peer}, which has no address"),
  ROW(ignore_gossip, forget, "ignores gossip about {peer}, which it has recently forgotten"),
  ROW(ignore_gossip, replica, "does not forget {peer}, which is its master"),
  ROW(ignore_gossip, sender_role, "ignores a failure report on {peer} from a node without a vote"),
  ROW(ignore_role, unknown, "does not know the master of {sender}"),
  ROW(ignore_role, late, "gets an outdated header from the demoted master {sender}"),
  ROW(keep_state, unknown, "changes nothing, because it is in that state already"),
  ROW(wait, unknown, "waits until its pause ends"),
  ROW(wait, command, "waits until an earlier command ends"),
  ROW(wait, minority, "waits for the rejoin delay before it serves clients"),
  ROW(wait, election, "waits for the delay of its election"),
  ROW(wait, quorum, "waits for a majority of the masters"),
  ROW(wait, timeout, "waits until it suspects {peer} itself"),
  ROW(wait, failover, "keeps {peer} flagged as failed, so that a replica can replace it"),
  ROW(wait, manual, "waits for its master to pause writes"),
  ROW(wait, replication, "waits until it has caught up with its master"),
  ROW(wait, collision, "leaves a collision of config epochs to the node with the smaller ID"),
  ROW(wait, no_address, "sends nothing, because it has no link to the node yet"),
  ROW(retry, unknown, "will request the full sync again"),
  ROW(retry, migrate, "sends all keys again on a new connection"),
  ROW(handshake, unknown, "starts a handshake with {peer}"),
  ROW(handshake, no_address, "finds no node at that address"),
  ROW(end_handshake, unknown, "completes a handshake"),
  ROW(end_handshake, timeout, "gives up its handshake with {peer}"),
  ROW(add_node, unknown, "learns of {peer} by gossip"),
  ROW(send_update, unknown, "sends an UPDATE about an outdated claim"),
  ROW(drop_report, unknown, "drops the failure report of {former} on {peer}"),
  ROW(schedule_election, unknown, "schedules an election"),
  ROW(end_election, unknown, "may start another election"),
  ROW(end_election, timeout, "gives up its election after a timeout"),
  ROW(end_election, greater_epoch, "gives up its election, as a master has config epoch {epoch}"),
  ROW(end_election, manual, "ends the write pause of a manual failover"),
  ROW(continue_failover, unknown, "learns that its master has paused writes"),
  ROW(continue_failover, manual, "pauses writes for a manual failover"),
  ROW(continue_failover, replication, "has caught up with its master"),
  ROW(refuse_sync, unknown, "refuses a full sync, because it is not the requested master"),
  ROW(refuse_sync, migrate, "refuses a full sync, because it is blocked in a MIGRATE"),
  ROW(end_stream, unknown, "loses the connection of a replica"),
  ROW(end_stream, lost, "drops the link to its master, because a command is missing"),
  ROW(end_setslot, unknown, "executes SETSLOT, which its replicas have acknowledged"),
  ROW(end_setslot, timeout, "gives up SETSLOT, which its replicas have not acknowledged"),
  ROW(end_setslot, replication, "rejects its master's SETSLOT with \"{message}\""),
  ROW(grant_slots, unknown, "lets the destination take the slots"),
  ROW(create_record, unknown, "creates version {epoch} of the record of {slots}"),
  ROW(fail_assertion, unknown, "would abort as a server, because a replica must not own slots"),
};
#undef ROW
// clang-format on

const char* find_reason_text(const Reason& reason) {
  for (const Trigger trigger : {reason.trigger, Trigger::unknown}) {
    for (const ReasonText& row : kReasonTexts) {
      if (row.effect == reason.effect && row.trigger == trigger) return row.text;
    }
  }
  SIM_ASSERT(false, "each effect has a row for Trigger::unknown");
  return "";
}

bool is_one_slot(const SlotRanges& slots) {
  return slots.size() == 1 && slots[0].first == slots[0].last;
}

std::string describe_keys(const std::vector<std::string>& keys, const Wording& wording) {
  const auto name = [&](std::size_t i) { return wording.key(printable(keys[i])); };
  if (keys.empty()) return "the keys";
  if (keys.size() == 1) return "the key " + name(0);
  if (keys.size() == 2) return "the keys " + name(0) + " and " + name(1);
  return fmt::format("{} keys", keys.size());
}

std::string expand_reason_member(std::string_view name, const Reason& reason,
                                 const Wording& wording) {
  const auto node = [&](const std::string& each) {
    return each.empty() ? "no node" : wording.node(each);
  };
  if (name == "peer") return node(reason.peer);
  if (name == "to_peer") return reason.peer.empty() ? "" : " to " + node(reason.peer);
  if (name == "with_peer") return reason.peer.empty() ? "" : " with " + node(reason.peer);
  if (name == "former") return node(reason.former);
  if (name == "sender") return node(reason.sender);
  if (name == "slots") return describe_slots(reason.slots);
  if (name == "it") return is_one_slot(reason.slots) ? "it" : "them";
  if (name == "keys") return describe_keys(reason.keys, wording);
  if (name == "epoch") return std::to_string(reason.epoch);
  if (name == "rival_epoch") return std::to_string(reason.rival_epoch);
  if (name == "count") return format_number(reason.count);
  if (name == "total") return std::to_string(reason.total);
  if (name == "command") return reason.command.empty() ? "a command" : printable(reason.command);
  SIM_ASSERT(name == "message");
  return printable(reason.message);
}

// Whether two reasons differ only in their slots and keys, so that one clause covers both.
bool shares_clause(const Reason& a, const Reason& b) {
  return a.effect == b.effect && a.trigger == b.trigger && a.peer == b.peer &&
         a.former == b.former && a.epoch == b.epoch && a.rival_epoch == b.rival_epoch &&
         a.command == b.command && a.message == b.message;
}

}  // namespace

std::string describe_slots(SlotRanges slots) {
  constexpr std::size_t kMax = 4;
  if (slots.empty()) return "its slots";
  std::ranges::sort(slots, {}, &SlotRange::first);
  SlotRanges joined;
  for (const SlotRange range : slots) {
    if (joined.empty() || joined.back().last + 1 < range.first) joined.push_back(range);
    joined.back().last = std::max(joined.back().last, range.last);
  }
  const auto shown = map_to_vector(joined | std::views::take(kMax), format_slot_range);
  return fmt::format("{} {}{}", is_one_slot(joined) ? "slot" : "slots", fmt::join(shown, ", "),
                     joined.size() > kMax ? " and more" : "");
}

std::string describe_reason(const Reason& reason, const Wording& wording) {
  const std::string_view pattern = find_reason_text(reason);
  std::string text;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == '{') {
      const std::size_t end = pattern.find('}', i);
      text += expand_reason_member(pattern.substr(i + 1, end - i - 1), reason, wording);
      i = end;
    } else if (pattern[i] == '[' && !wording.shows_epochs) {
      i = pattern.find(']', i);
    } else if (pattern[i] != '[' && pattern[i] != ']') {
      text += pattern[i];
    }
  }
  return text;
}

std::string describe_reasons(std::span<const Reason> reasons, const Wording& wording) {
  SIM_ASSERT(!reasons.empty());
  std::vector<Reason> clauses;
  for (const Reason& reason : reasons) {
    const bool is_plain_crash =
        reason.effect == Effect::crash && reason.trigger == Trigger::unknown;
    if (is_plain_crash && contains(clauses, Effect::crash, &Reason::effect)) continue;
    Reason* const same = find_first_if(clauses, [&](auto& c) { return shares_clause(c, reason); });
    if (same == nullptr) {
      clauses.push_back(reason);
      continue;
    }
    for (const SlotRange range : reason.slots) append_if_absent(same->slots, range);
    for (const std::string& key : reason.keys) append_if_absent(same->keys, key);
  }
  std::string text = wording.node(reasons.front().node);
  const auto is_main = [](const Reason& clause) { return find_reason_text(clause)[0] != ','; };
  for (const Reason& clause : clauses) {
    if (&clause == &clauses.front()) {
      text += " ";
    } else if (is_main(clause)) {
      text += &clause == find_last_if(clauses, is_main) ? ", and " : ", ";
    }
    std::string words = describe_reason(clause, wording);
    if (&clause != &clauses.front() && !is_main((&clause)[-1]))
      replace_all(words, ", but ", ", and ");
    text += words;
  }
  return text + ".";
}

std::string name_reason(const Reason& reason) {
#define SLOTLAB_NAME(name) #name,
  static constexpr const char* kEffects[] = {SLOTLAB_EFFECTS(SLOTLAB_NAME)};
  static constexpr const char* kTriggers[] = {SLOTLAB_TRIGGERS(SLOTLAB_NAME)};
#undef SLOTLAB_NAME
  std::string name = kEffects[static_cast<std::size_t>(reason.effect)];
  if (reason.trigger != Trigger::unknown)
    name.append("/").append(kTriggers[static_cast<std::size_t>(reason.trigger)]);
  std::ranges::replace(name, '_', '-');
  return name;
}

}  // namespace slotlab::protocol
