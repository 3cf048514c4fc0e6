// Expands the texts of the table in mechanisms.cc. For example, "{node} restarts without {key}."
// becomes "B restarts without the key foo." kNames and kClauses, at the end, map each {placeholder}
// to a function; {Placeholder} also capitalizes the result.
// Each function describes a Candidate `c`: a change of `c.node` that involves `c.peer`, and that a
// message from `c.sender` may have caused. `c.before` and `c.after` are the node's CLUSTER NODES
// tables, and c.find_*() search the other changes of the run. Null checks are omitted where the
// row's predicate has made them. mention() marks a node's name, so that a report can add its role.
// Terms: in a gain, a node starts to claim a slot, and in a release it stops; in a closure it stops
// importing; in a relisting it lists another owner; in a bump it gets a new config epoch.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "models/properties/violation_text.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/mechanisms.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab::cause::phrases {
namespace {

using C = const Candidate&;
using Kind = Change::Kind;
using Reason = Change::Reason;
using Text = std::string;

Text expand(C c, std::string_view text);

Text capitalize_phrase(Text text) { return text.replace(0, 1, to_upper(text.substr(0, 1))); }
Text name_id(C c, const std::string& id) { return mention(c.history->find_name(id)); }
Text name_command(const Change& request) {
  return printable(abbreviate_command(join_with_spaces(request.args)));
}

// In the model, damage.slot represents a range of slots that behave alike, so this names them all.
Text name_slot(C c) {
  const auto& slots = c.violation->slots;
  if (c.history->is_complete() && slots && slots->first == c.damage.slot) {
    return properties::format_slots(*c.violation);
  }
  return fmt::format("slot {}", c.damage.slot);
}

Text name_key(C c) {
  return "the key " + printable(c.damage.key.empty() ? c.keys.at(0) : c.damage.key);
}

// The last command by which an operator has changed the slots of `node`.
Text name_last_command(C c) {
  const Change* const request = c.find_request(
      c.node,
      {"SETSLOT NODE", "SETSLOT STABLE", "DELSLOTS", "DELSLOTSRANGE", "FLUSHSLOTS", "RESET"});
  return request ? name_command(*request) : "a command";
}

// Config epochs.

// Says why a node got the config epoch of `bump`: "an epoch collision". Empty if null or unknown.
Text describe_epoch_origin(C c, const Change* bump) {
  if (bump == nullptr) return {};
  if (bump->kind == Kind::promotion) return "its promotion";
  if (bump->reason == Reason::collision) return "an epoch collision";
  if (bump->reason == Reason::fix) return "fix's BUMPEPOCH";
  // A gain that results in the same view has happened in the same event, and has caused the bump.
  const Change* const gain = c.find_last([&](const Change& each) {
    return each.kind == Kind::gain && each.node == bump->node && each.after == bump->after;
  });
  if (gain == nullptr) return bump->reason == Reason::command ? "BUMPEPOCH" : "";
  return c.has_slot(*gain) ? "its import"
                           : fmt::format("importing slot {}", gain->slots.front().first);
}

// For example " with a higher config epoch (4 > 3, from BUMPEPOCH)". Empty unless the epochs have
// decided that `change` lists the slot under a new owner.
Text compare_epochs(C c, const Change& change) {
  const protocol::NodeLine* const loser = change.before->find_owner(c.damage.slot);
  const protocol::NodeLine* const winner = change.after->find_owner(c.damage.slot);
  if (!loser || !winner || loser->id == winner->id || winner->epoch <= loser->epoch) return {};
  const Text origin = describe_epoch_origin(c, c.find_new_epoch(change.peer, winner->epoch));
  return fmt::format(" with a higher config epoch ({} > {}{})", winner->epoch, loser->epoch,
                     origin.empty() ? "" : ", from " + origin);
}

// Says why a node gets no new config epoch when it takes the slot. Empty if it gets one.
// SOURCE: Redis 7.0.15, the SETSLOT NODE branch of clusterCommand in src/cluster.c.
Text describe_missing_bump(C c, const Change* gain) {
  if (gain == nullptr || is_after(c.find_new_epoch(gain->node), gain)) return {};
  const Text name = mention(gain->node);
  if (gain->reason != Reason::atomic && !c.is_importing(gain->before)) {
    const bool was_importing = c.find_last_for_slot(gain->node, Kind::import) != nullptr;
    return fmt::format("{} {}, so it takes the slot without a new config epoch. ", name,
                       was_importing ? "is no longer importing" : "never got IMPORTING");
  }
  const auto is_not_higher = [&](const protocol::NodeLine& line) {
    return line.epoch <= get_epoch(*gain);
  };
  const bool is_highest = get_epoch(*gain) >= gain->before->current_epoch &&
                          std::ranges::all_of(gain->before->nodes, is_not_higher);
  return name + (is_highest ? " sees no need for a new config epoch. "
                            : " takes the slot without a new config epoch. ");
}

Text describe_both_epoch_origins(C c) {
  return fmt::format("{} from {} and {} from {}", mention(c.peer),
                     describe_epoch_origin(c, c.find_new_epoch(c.peer)), mention(c.node),
                     describe_epoch_origin(c, c.find_new_epoch(c.node)));
}

// Releases: `node` gives up its claim to the slot.

// Says how `node` took the slot that it now returns to the source `peer`, or returns "".
Text describe_import(C c) {
  const Change* const gain = c.find_undone_gain();
  // A missing bump matters only if the source still claims the slot and has not bumped since.
  const bool bump_matters = c.peer_claims() && !is_after(c.find_new_epoch(c.peer), gain);
  const Text missing_bump = bump_matters ? describe_missing_bump(c, gain) : "";
  // In the model, the cause already begins with "In a migration from A to B", which says this.
  if (!missing_bump.empty() || c.history->is_complete()) return missing_bump;
  return expand(c, "{node} takes the slot from {peer}. ");
}

// For example "C has missed the change and tells B that A still owns slot 7".
Text describe_relayed_claim(C c) {
  const bool has_missed_change = c.find_claim(c.node) && !c.is_peer_down;
  const Text tells = has_missed_change ? "has missed the change and tells" : "tells";
  Text owner = c.is_peer_down ? "the dead master " + mention_without_role(c.peer) : mention(c.peer);
  if (c.has_claimed(c.peer)) owner += " still";
  return fmt::format("{} {} {} that {} owns {}", mention(c.sender), tells, mention(c.node), owner,
                     name_slot(c));
}

// For example "A still claims slot 7".
Text describe_claim(C c) {
  const Change* const claim = c.find_claim(c.peer);
  const bool is_stale = !c.peer_claims() || c.is_peer_down;
  if (is_stale && !c.sender.empty() && c.sender != c.peer) return describe_relayed_claim(c);
  if (!c.peer_claims()) {
    return expand(c, c.sender.empty()
                         ? "an outdated message tells {node} that {peer} owns {slot}"
                         : "{peer} has given up {slot}, but its delayed heartbeat still claims it");
  }
  if (claim && claim->reason == Reason::fix) return expand(c, "the tool makes {peer} claim {slot}");
  if (claim && claim->kind == Kind::promotion && claim->shard != c.shard) {
    return expand(c, "unaware that {node} owns {slot}, {peer} claims it");
  }
  const bool is_older_claim = is_after(c.find_claim(c.node), claim);
  return expand(c, is_older_claim ? "{peer} still claims {slot}" : "{peer} claims {slot}");
}

// Returns the " too" of "B gives it up too" if `peer` has already lost the slot.
Text describe_other_loss(C c) {
  const auto replaces_peer = [&](const Change& each) { return each.replaces(c.peer); };
  const bool is_gone = c.is_peer_down && !c.find_next(replaces_peer);
  return c.has_claimed(c.peer) && (!c.peer_claims() || is_gone) ? " too" : "";
}

// Says what happens to the slot or the key when `node` gives the slot to `peer`.
Text describe_effect_of_yield(C c) {
  if (c.damage.key.empty()) {
    return expand(c, c.has_ever_claimed(c.peer) ? "{too}" : ", although {peer} never claims it");
  }
  if (!c.has_key()) return expand(c, c.damage.write ? " with its last write of {key}" : "");
  if (!c.deletes_key()) return expand(c, ", although {peer} lacks {key}");
  return expand(c, " and deletes {key}, which {peer} ") +
         (c.has_ever_stored(c.peer) ? "no longer has" : "lacks");
}

// Says why `node` gives the slot to `peer`, and with what effect.
Text describe_yield(C c) {
  if (c.reason == Reason::unclaimed && c.find_claim(c.node)) {
    return expand(
        c,
        "{node} yields {slot} to {peer}: it accepts any claim since it saw {source} drop the slot");
  }
  const Text text = c.is_command() ? expand(c, "{command} makes {node} give {slot} to {peer}")
                                   : describe_claim(c) + compare_epochs(c, c) +
                                         expand(c, ", so {node} gives it up");
  return text + describe_effect_of_yield(c);
}

Text describe_drop(C c) {
  return expand(c, c.is_command() ? "{command} makes {node} drop {slot}" : "{node} drops {slot}") +
         (find_claimant(*c.history, c.damage.slot) ? "" : ", and no other node takes it");
}

// Says why `peer` has no claim although `node` has assigned the slot to it.
Text describe_missing_claim(C c) {
  if (c.has_claimed(c.peer)) return "no longer claims it";
  Text reasons;
  Candidate end = c;  // A copy whose find functions search from the end of the run.
  end.index = c.history->changes().size();
  const Change* const abort = end.find_last_for_slot(c.peer, Kind::closure);
  const Change* const request = end.find_request(c.peer, {"SETSLOT STABLE", "SETSLOT NODE"});
  if (abort && abort->reason == Reason::command && request) {
    reasons += fmt::format("; {}{} has aborted the import", name_command(*request),
                           request->text.empty() ? "" : " (" + request->text + ")");
  }
  const Change* const promotion = end.find_replacement(c.peer);
  if (promotion != nullptr) {
    reasons +=
        fmt::format("; {0} {1}, and {2} inherits only what {0} owned", mention(c.peer),
                    promotion->is_peer_down ? "crashes" : "is replaced", mention(promotion->node));
  }
  return (c.is_peer_down ? "is down and has not taken it" : "has not taken it") +
         (reasons.empty() ? ", so no node claims it" : reasons);
}

// Undone failovers: `node` has replaced its master `peer`, but loses the slots to it again, because
// `peer` has got a config epoch that is at least as high (the winning epoch).

// Says whether the old master `peer` raises its config epoch after or before it is replaced.
Text describe_unaware_master(C c) {
  const bool is_replaced_first = c.find_undone_promotion() < c.find_winning_epoch();
  const Change* const restart = c.find_last(c.peer, Kind::start);
  const Text when = is_replaced_first ? "unaware that" : "just before";
  const Text clause = when + expand(c, " its {replica} replaces it");
  if (restart == nullptr || !is_after(c.find_winning_epoch(), restart)) return clause;
  return mention(c.peer) + " restarts. " + capitalize_phrase(clause);
}

// Says how the promoted `node` loses to the config epoch of its old master `peer`.
Text describe_defeat(C c) {
  const protocol::Epoch elected = get_epoch(*c.find_undone_promotion());
  const bool restarts = is_after(c.find_last(c.peer, Kind::start), c.find_winning_epoch());
  const Text restart = restarts ? mention(c.peer) + " restarts. " : "";
  if (elected == get_epoch(*c.find_winning_epoch())) {
    return restart + mention(c.node) + " has the same epoch, and loses the tie by node ID";
  }
  return fmt::format("{}{} has epoch {}, and loses its slots to {}", restart, mention(c.node),
                     elected, mention(c.peer));
}

Text describe_too_low_epoch(C c) {
  const protocol::Epoch rival = c.find_listed_owner()->epoch;
  const Text origin = describe_epoch_origin(c, c.find_new_epoch(c.peer, rival));
  return fmt::format(
      "config epoch {0}, which does not beat {1}'s {2}{3}, so {1} takes its slots back",
      get_epoch(*c.find_undone_promotion()), mention(c.peer), rival,
      origin.empty() ? "" : " (from " + origin + ")");
}

Text name_old_master(C c) {
  const std::string& sender = c.find_last(c.node, Kind::epoch)->sender;
  const Change* const promotion = c.find_last(c.node, Kind::promotion);
  if (sender.empty()) return "its old master";
  return promotion && promotion->peer == sender ? "its old master " + mention_without_role(sender)
                                                : mention(sender);
}

// Wrong views: `peer` owns the slot, but `node` lists another owner or none.

// Explains why `node` no longer lists the slot under `peer`. Empty if it never has.
Text describe_reverted_view(C c) {
  const Change* const change = c.find_last([&](const Change& each) {
    if (each.kind != Kind::relisting || each.node != c.node || !c.has_slot(each)) return false;
    const protocol::NodeLine* const former = each.before->find_owner(c.damage.slot);
    return former != nullptr && c.history->find_name(former->id) == c.peer;
  });
  if (change == nullptr || change->peer.empty() || change->sender.empty()) return {};
  return fmt::format("{} lists {} as the owner again after a {}message from {}{}", mention(c.node),
                     mention(change->peer),
                     is_claimed(change->peer_view, c.damage.slot) ? "" : "stale ",
                     mention(change->sender), compare_epochs(c, *change));
}

// Says that `node` has unassigned the slot because its owner became a replica, or returns "".
// SOURCE: Redis 7.0.15, the role change in clusterProcessPacket in src/cluster.c.
Text describe_unassignment(C c) {
  const Change* const change = c.find_last_for_slot(c.node, Kind::relisting);
  if (change == nullptr || !change->peer.empty()) return {};
  const protocol::NodeLine* const former =
      change->after->find_node(change->before->find_owner(c.damage.slot)->id);
  if (former == nullptr || !former->replica) return {};
  return fmt::format("{} hears that {} has become a replica, and unassigns its slots",
                     mention(c.node), name_id(c, former->id));
}

Text describe_unknown_owner(C c) {
  const Text reverted = describe_reverted_view(c);
  return reverted.empty() ? expand(c, "{node} has not heard that {peer} owns {slot}") : reverted;
}

// Returns the start of a text that goes on "C is still importing slot 7, so it ignores ...", or "".
Text describe_takeover(C c) {
  if (const Text text = describe_unassignment(c); !text.empty()) return text + ". ";
  const Change* const claim = c.find_claim(c.peer);
  return claim && claim->kind == Kind::promotion ? expand(c, "{peer} takes over, but ") : "";
}

// Says why `node` lists a rival of `peer` with an epoch that is at least as high, or returns "".
Text describe_weak_claim(C c) {
  const Change* const change = c.find_last_for_slot(c.node, Kind::relisting);
  if (change && change->reason == Reason::command) {
    return fmt::format("{} tells {} {}that {} owns the slot, but {} ends up with it. ",
                       name_last_command(c), mention(c.node),
                       is_claimed(change->peer_view, c.damage.slot) ? "" : "too early ",
                       mention(change->peer), mention(c.peer));
  }
  if (change && change->reason == Reason::replication) {
    return expand(c,
                  "{node} applies a replicated SETSLOT NODE {listed}, but {peer} keeps the slot. ");
  }
  const Change* const claim = c.find_claim(c.peer);
  return claim && claim->kind == Kind::gain ? describe_missing_bump(c, claim) : "";
}

Text describe_late_claim(C c) {
  if (const Text text = describe_unassignment(c); !text.empty()) {
    return text + expand(c, ", before the claim of {peer} arrives");
  }
  if (const Text text = describe_reverted_view(c); !text.empty()) {
    return text + expand(c, ", and hears no more from {peer}");
  }
  return expand(c, "the claim of {peer}, the new owner, does not reach {node}");
}

Text describe_replica_owner(C c) {
  // Names the owner of the slot if that is a replica, or else the first replica that has slots.
  const protocol::NodeLine* owner = c.find_listed_owner();
  for (const protocol::NodeLine& line : c.after->nodes) {
    if (owner != nullptr && owner->replica) break;
    if (line.replica && !line.slots.empty()) owner = &line;
  }
  if (owner->myself)
    return expand(c, "{node} has become a replica, but still lists slots under itself");
  return fmt::format("{0} has learned that {1} is a replica, but still lists slots under {1}",
                     mention(c.node), name_id(c, owner->id));
}

// Replicas and keys.

Text describe_replica_migration(C c) {
  const Change* const move = c.find_last(c.node, Kind::follow);
  const protocol::NodeLine* const old_master =
      move->after->find_node(move->before->myself().master_id);
  const bool has_migrated =
      move->reason == Reason::other && old_master && !old_master->slots.empty();
  return has_migrated ? expand(c, "replica migration moves {node} to {peer}. ") : "";
}

Text describe_missing_failover(C c) {
  const Text lag = c.sync == Change::Sync::done ? "" : "has not synced and ";
  return expand(c, "{peer} is gone, and its {replica} ") + lag + "does not replace it";
}

// For example ", as only 1 of 3 is left". Empty if a majority of the masters is running.
Text describe_voters(C c) {
  const Candidate::Voters voters = c.count_voters();
  if (voters.has_majority()) return {};
  if (voters.running == 0) return ", as no master is left";
  return fmt::format(", as only {} of {} {} left", voters.running, voters.total,
                     voters.running == 1 ? "is" : "are");
}

Text describe_discard(C c) {
  const std::string master = c.history->find_name(c.after->myself().master_id);
  const Change* const promotion = c.find_replacement(c.node);
  if (promotion && promotion->node == master) {
    return fmt::format("replaced by its replica {}, {} discards its own data",
                       mention_without_role(master), mention(c.node));
  }
  return fmt::format("{} becomes a replica of {} and discards its own data", mention(c.node),
                     mention(master));
}

Text describe_deletion(C c) {
  const Change* const request = c.find_last(c.node, Kind::request);
  if (request && request->time == c.time)
    return name_command(*request) + expand(c, " deletes {key} on {node}");
  const Text text = expand(c, "{node} deletes {key}");
  return c.sender.empty() ? text : text + " on a message from " + mention(c.sender);
}

using Phrases = std::map<std::string, Text (*)(C)>;

const Phrases kNames = {
    // Nodes
    {"node", [](C c) { return mention(c.node); }},
    {"peer", [](C c) { return mention(c.peer); }},
    {"replica", [](C c) { return "replica " + mention_without_role(c.node); }},
    {"successor",
     [](C c) { return "replica " + mention_without_role(c.find_replacement(c.node)->node); }},
    {"source", [](C c) { return mention(c.find_claim(c.node)->peer); }},
    {"peer_source", [](C c) { return mention(c.find_claim(c.peer)->peer); }},
    {"target", [](C c) { return name_id(c, c.after->myself().migrating.front().id); }},
    {"listed", [](C c) { return name_id(c, c.find_listed_owner()->id); }},
    {"importers", [](C c) { return join_with_and(c.list_rival_importers()); }},
    {"foreign_node", [](C c) { return mention(c.find_foreign_epoch()->name); }},
    {"first_voter", [](C c) { return mention(c.find_other_vote()->node); }},
    {"forgetful_voter", [](C c) { return mention(c.find_last(Kind::lost_vote)->node); }},
    {"peer_master", [](C c) { return name_id(c, c.peer_view->myself().master_id); }},
    {"first_owner",
     [](C c) {
       return name_id(c, c.history->find_node(c.node)->first_view->find_owner(c.damage.slot)->id);
     }},
    {"old_master", name_old_master},
    // Values
    {"slot", name_slot},
    {"key", name_key},
    {"command", name_last_command},
    {"request", [](C c) { return name_command(c); }},
    {"write", [](C c) { return Text(c.keys.empty() ? "deletion" : "write"); }},
    {"open_state", [](C c) { return Text(c.is_importing(c.after) ? "importing" : "migrating"); }},
    {"lost_state", [](C c) { return Text(c.kind == Kind::closure ? "importing" : "migrating"); }},
    {"epoch", [](C c) { return std::to_string(get_epoch(c)); }},
    {"old_epoch", [](C c) { return std::to_string(c.before->myself().epoch); }},
    {"peer_epoch", [](C c) { return std::to_string(c.peer_view->myself().epoch); }},
    {"listed_epoch", [](C c) { return std::to_string(c.find_listed_owner()->epoch); }},
    {"winning_epoch", [](C c) { return std::to_string(get_epoch(*c.find_winning_epoch())); }},
    {"vote_epoch", [](C c) { return std::to_string(c.epoch); }},
    {"database", [](C c) { return printable(c.args[0]); }},
    {"value", [](C c) { return quote_input(c.args[1]); }},
    {"last_output", [](C c) { return printable(c.violation->values.at(1)); }},
    {"last_changes",
     [](C c) { return printable(fmt::format("{}", fmt::join(c.describe_last_changes(), "; "))); }},
};

const Phrases kClauses = {
    {"bump",
     [](C c) { return expand(c, "bumps its config epoch to {winning_epoch} without a vote"); }},
    {"defeat", describe_defeat},
    {"deletion", describe_deletion},
    {"discard", describe_discard},
    {"drop", describe_drop},
    {"epoch_origins", describe_both_epoch_origins},
    {"if_released",
     [](C c) { return expand(c, c.kind == Kind::release && !c.peer.empty() ? " {Yield}." : ""); }},
    {"if_retried",
     [](C c) {
       return expand(c,
                     c.reason == Reason::retry ? " The client only ever retries on {node}." : "");
     }},
    {"ignorance", describe_unknown_owner},
    {"import", describe_import},
    {"late_claim", describe_late_claim},
    {"missing_claim", describe_missing_claim},
    {"no_failover", describe_missing_failover},
    {"phase",
     [](C c) {
       const Change* const end = c.find_last(c.node, Kind::snapshot_end);
       return Text(end && c.damage.write->time < end->time ? "during the snapshot"
                                                           : "before the end");
     }},
    {"refusal",
     [](C c) {
       return expand(c, "the procedure stops because {request} on {node} fails: ") +
              printable(c.text) + (c.text.back() == '.' ? "" : ".");
     }},
    {"replica_migration", describe_replica_migration},
    {"replica_owner", describe_replica_owner},
    {"takeover", describe_takeover},
    {"too", describe_other_loss},
    {"too_low_epoch", describe_too_low_epoch},
    {"unaware", describe_unaware_master},
    {"voters", describe_voters},
    {"weak_claim", describe_weak_claim},
    {"yield", describe_yield},
};

Text expand(C c, std::string_view text) {
  Text out;
  for (std::size_t open = text.find('{'); open != text.npos; open = text.find('{')) {
    const std::size_t close = text.find('}');
    const std::string name(text.substr(open + 1, close - open - 1));
    const Phrases& phrases = kNames.contains(to_lower(name)) ? kNames : kClauses;
    Text phrase = phrases.at(to_lower(name))(c);
    if (name != to_lower(name)) phrase = capitalize_phrase(phrase);
    out.append(text.substr(0, open)).append(phrase);
    text.remove_prefix(close + 1);
  }
  return out.append(text);
}

}  // namespace
}  // namespace slotlab::cause::phrases

namespace slotlab::cause {

std::string describe_mechanism(const Mechanism& mechanism, const Candidate& candidate) {
  return phrases::expand(candidate, mechanism.text);
}

}  // namespace slotlab::cause
