#include "tools/analysis/fuzz/server/mechanisms.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::fuzz::server {
namespace {

class MechanismMatcher {
 public:
  using Kind = Change::Kind;
  using Reason = Change::Reason;
  using Match = std::optional<Cause>;

  MechanismMatcher(const Timeline& timeline, const Change& change, const Damage& damage)
      : changes_(timeline.changes()), change_(change), damage_(damage), slot_(damage.slot) {}

  Match match_mechanism() const {
    if (change_.kind == Kind::promotion) return match_promotion();
    if (change_.kind == Kind::follow) return match_follow();
    if (!contains_slot(change_.slots, slot_)) return {};
    if (change_.reason == Reason::power_loss && (change_.kind == Kind::release || has_keys())) {
      return make(
          "A power loss undoes SETSLOT", kCampaignEntry,
          "{node} lost power before it had synced nodes.conf, and no longer {other} {slot}.",
          change_.kind == Kind::rollback ? "migrates slot" : "owns or imports slot");
    }
    if (change_.kind == Kind::release) return match_release();
    return change_.kind == Kind::closure && has_keys() ? match_rival_import() : Match();
  }

  Match match_risk() const {
    if (change_.kind == Kind::promotion) return match_promotion_risk();
    if (change_.kind == Kind::request && !damage_.key.empty() && has_keys()) {
      return make("A command deletes a key", "", "{node} received {other}.",
                  to_upper(change_.args.front()));
    }
    if (change_.kind == Kind::deletion && change_.reason == Reason::restart &&
        !damage_.key.empty() && has_keys()) {
      return make("A node restarts without a key", "", "{node} restarted without {key}.");
    }
    if (!contains_slot(change_.slots, slot_)) return {};
    if (change_.kind == Kind::release) return match_release_risk();
    if (change_.kind == Kind::migration && change_.peer_view && damage_.key.empty()) {
      for (const protocol::OpenSlot& open : change_.peer_view->myself().migrating) {
        if (open.id != change_.after->myself().id || open.slot == slot_) continue;
        return make("Two masters migrate slots to each other", make_finding_entry(13),
                    "{node} and {peer} migrated slots to each other. MIGRATE blocks a server "
                    "until the destination replies, so each waited for the other.");
      }
    }
    if (change_.kind == Kind::rollback && has_keys()) {
      return make(
          "A migration ends and leaves keys behind", "",
          "{node} stopped migrating slot {slot}, and no longer redirects to {key} on {peer}.");
    }
    if (change_.kind != Kind::closure || !has_keys()) return {};
    if (change_.reason == Reason::fix) {
      return make("fix closes a slot while clients write", make_finding_entry(5),
                  "fix closed slot {slot} before it had moved the keys from {node} to {peer}. In "
                  "between, clients wrote to {peer}, which lacked them.");
    }
    return make("An import ends and leaves keys behind", "",
                "{node} stopped importing slot {slot} without taking it, and kept {key}.");
  }

 private:
  // `text` may use {node}, {peer}, {slot}, {key} and {other}.
  Cause make(const char* signature, const std::string& entry, const std::string& text,
             const std::string& other = {}) const {
    const std::string& key =
        damage_.key.empty() && !change_.keys.empty() ? change_.keys.front() : damage_.key;
    return {fmt::format(fmt::runtime(text), fmt::arg("node", change_.node),
                        fmt::arg("peer", change_.peer), fmt::arg("slot", slot_),
                        fmt::arg("key", key), fmt::arg("other", other)),
            signature, entry};
  }

  // Returns the latest matching change before the present one, or null.
  const Change* find_last(const auto& matches) const {
    for (const Change* each = &change_; each != changes_.data();) {
      if (matches(*--each)) return each;
    }
    return nullptr;
  }
  const Change* find_last(const std::string& node, Kind kind) const {
    return find_last([&](const Change& each) { return each.kind == kind && each.node == node; });
  }
  bool is_claim(const Change& change, const std::string& node) const {
    return (change.kind == Kind::gain || change.kind == Kind::promotion) && change.node == node &&
           contains_slot(change.slots, slot_);
  }
  // Returns the change by which a node last came to claim the slot.
  const Change* find_claim(const std::string& node) const {
    return find_last([&](const Change& each) { return is_claim(each, node); });
  }
  const Change* find_last_gain() const {
    return find_last([&](const Change& each) {
      return each.kind == Kind::gain && contains_slot(each.slots, slot_);
    });
  }
  const Change* find_request(const std::string& node, std::string_view part) const {
    return find_last([&](const Change& each) {
      return each.kind == Kind::request && each.node == node &&
             to_upper(join_with_spaces(each.args)).find(part) != std::string::npos;
    });
  }
  static bool is_after(const Change* a, const Change* b) {
    return a != nullptr && (b == nullptr || a > b);
  }
  static protocol::Epoch get_epoch(const Change& change) { return change.after->myself().epoch; }
  bool has_keys() const {
    // A change of owner cannot lose a write that is made later.
    if (damage_.write && damage_.write->time > change_.time + kMaxReplyLatency &&
        (change_.kind == Kind::release || change_.kind == Kind::promotion)) {
      return false;
    }
    return std::ranges::any_of(change_.keys, [&](const std::string& key) {
      return damage_.key.empty() ? protocol::key_slot(key) == slot_ : key == damage_.key;
    });
  }
  // Whether the node acknowledged the lost write, and did so before it got the slot again.
  bool has_acknowledged(const std::string& node) const {
    return damage_.write && damage_.write->node == node &&
           std::none_of(&change_ + 1, changes_.data() + changes_.size(), [&](const Change& each) {
             const bool is_import =
                 each.kind == Kind::import && each.node == node && contains_slot(each.slots, slot_);
             return (is_import || is_claim(each, node)) && each.time <= damage_.write->time;
           });
  }

  Match match_promotion() const {
    if (change_.sync == Change::Sync::new_shard && has_keys()) {
      const std::string text =
          "{node} replaced {peer} before its first sync with that shard, so it lacks {key}.";
      if (change_.reason == Reason::manual || change_.reason == Reason::old_votes) {
        return make("A manual failover promotes an empty replica", make_finding_entry(4),
                    text + " The failover did not wait for the sync.");
      }
      return make("A replica is promoted before its first sync", make_finding_entry(9), text);
    }
    if (change_.reason == Reason::old_votes && damage_.key.empty() &&
        contains_slot(change_.slots, slot_)) {
      return make_old_votes_cause(change_);
    }
    return has_keys() ? match_missed_import() : Match();
  }

  Cause make_old_votes_cause(const Change& promotion) const {
    return make(
        "A replica reuses the votes of an earlier election", make_finding_entry(10),
        std::string("{node} replaced {peer} with the votes and the epoch {other} of an "
                    "earlier election.") +
            (&promotion == &change_ ? "" : " {peer} has a greater epoch, and took over again."),
        std::to_string(get_epoch(promotion)));
  }

  Match match_missed_import() const {
    if (!change_.peer_view || !contains_slot(change_.peer_view->myself().importing, slot_) ||
        contains_slot(change_.after->myself().importing, slot_)) {
      return {};
    }
    return make("A node is promoted without the importing state", make_finding_entry(11),
                "{node} replaced {peer}, which was importing slot {slot}. {node} does not import "
                "it, so the keys that had moved are deleted or unreachable.");
  }

  Match match_promotion_risk() const {
    if (!change_.peer_view) return {};
    const protocol::NodeLine& master = change_.peer_view->myself();
    if (const Match match = damage_.key.empty() ? Match() : match_missed_import()) return match;
    if (damage_.write && contains_slot(master.migrating, slot_) &&
        !contains_slot(change_.after->myself().migrating, slot_)) {
      return make("A node is promoted without the migrating state", kCampaignEntry,
                  "{node} replaced {peer}, which was migrating slot {slot}. {node} does not "
                  "redirect to the destination, so the keys that had moved are unreachable.");
    }
    if (contains_slot(master.slots, slot_) && !contains_slot(change_.slots, slot_)) {
      return make("A replica is promoted without a slot of its master", kCampaignEntry,
                  "{node} replaced {peer} before it had learned that {peer} owns slot {slot}. It "
                  "inherits only the slots that it knew of.");
    }
    const bool has_waited = change_.reason == Reason::manual && change_.sync == Change::Sync::done;
    const bool lacks_write =
        has_acknowledged(change_.peer) && damage_.write->time <= change_.time && !has_waited;
    if ((!has_keys() && !lacks_write) || has_acknowledged(change_.node)) return {};
    if (change_.sync == Change::Sync::restarted) {
      return make("A restarted replica is promoted before it has synced", "",
                  "{node} restarted, and replaced {peer} before it had synced {key}.");
    }
    const Change* const gain = find_last_gain();
    if (gain != nullptr && gain->node == change_.peer && !lacks_write) {
      return make("The destination fails over before its replica has the moved keys",
                  kCampaignEntry,
                  "{peer} took slot {slot} from {other}. {node} replaced {peer} before it had "
                  "received {key}.",
                  gain->peer);
    }
    return make("A replica is promoted without a write of its master", "",
                "{node} replaced {peer} before it had received the write of {key}.");
  }

  Match match_follow() const {
    if (!change_.before->myself().master) return {};
    if (contains_slot(change_.slots, slot_) && has_keys()) {
      return make("An importing master loses its last slot", kCampaignEntry,
                  "{node} became a replica of {peer} while it was importing slot {slot}. The full "
                  "sync discards the keys that it had imported.");
    }
    const Change* const reset = find_last(change_.peer, Kind::detachment);
    if (reset == nullptr || reset->peer != change_.node || change_.reason == Reason::command ||
        is_after(find_last(change_.peer, Kind::follow), reset)) {
      return {};
    }
    return make("A master follows its replica after a reset", kCampaignEntry,
                "{peer} became a master without a failover, and kept its shard ID and its own "
                "config epoch {other}. {node} took that for a failover, and became its replica.",
                std::to_string(get_epoch(*reset)));
  }

  Match match_release() const {
    const Change* const origin = find_claim(change_.node);
    const Change* const claim = find_claim(change_.peer);
    const bool is_new_claim = is_after(claim, origin);
    const bool is_migrating = contains_slot(change_.before->myself().migrating, slot_);
    const Change* const own = find_last(change_.node, Kind::promotion);
    if (own != nullptr && own->peer == change_.peer && change_.after->myself().replica &&
        !is_after(find_last(change_.peer, Kind::promotion), own) &&
        !is_after(find_last(change_.peer, Kind::follow), own)) {
      return explain_undone_failover(*own);
    }
    // Valkey may save the destination's claim only after the source has given up the slot.
    if (origin != nullptr && origin->peer == change_.peer && !is_new_claim &&
        !change_.peer.empty() && !is_migrating) {
      return origin->kind == Kind::promotion ? explain_undone_failover(*origin)
                                             : explain_undone_import(*origin);
    }
    if (is_new_claim && claim->reason == Reason::fix) {
      if (const Match match = match_fix(*claim, is_migrating)) return match;
    }
    if (is_new_claim && claim->reason == Reason::atomic && has_acknowledged(change_.node)) {
      if (const Match match = match_late_write(*claim)) return match;
    }
    const Change* const gain = find_last_gain();
    const Change* const promotion = find_last(change_.peer, Kind::promotion);
    if (gain != nullptr && gain->shard == change_.shard && promotion != nullptr &&
        promotion->shard != change_.shard) {
      if (claim == promotion) {
        return make("The source's replica is promoted before it learns of the migration",
                    kCampaignEntry,
                    "{peer} replaced {other} before it had learned that slot {slot} has moved. It "
                    "claimed the slot with its new config epoch, and {node} gave it up.",
                    promotion->peer);
      }
      if (!is_claimed(change_.peer_view, slot_) && change_.reason != Reason::command) {
        return make("A node assigns a migrated slot to the source's successor",
                    make_finding_entry(16),
                    "{peer} replaced {other}. A node that had missed the migration of slot {slot} "
                    "assigned it to {peer}, so {node} gave it up. {peer} never claims it.",
                    promotion->peer);
      }
    }
    if (!has_keys() && !damage_.key.empty()) return {};
    if (const Match match = match_rival_import()) return match;
    if (!is_new_claim || claim->reason != Reason::import) return {};
    const auto ends_import = [&](const Change& each) {
      return each.node == change_.peer && each.text.find("importing source") != each.text.npos;
    };
    if (has_keys() && is_after(find_last(ends_import), find_last(change_.peer, Kind::import))) {
      return make("A heartbeat ends an import", kCampaignEntry,
                  "{peer} took slot {slot} without SETSLOT NODE, because a heartbeat of the source "
                  "of its import did not claim the slot. {node} deleted its keys.");
    }
    if (origin == nullptr || claim->peer != origin->peer) return {};
    return make("An open import takes a slot that has moved to a third node", "",
                "{node} took slot {slot} from {other}, from which {peer} was also importing it. "
                "{peer} then claimed it with a greater config epoch, and {node} deleted its keys.",
                origin->peer);
  }

  Cause explain_undone_failover(const Change& promotion) const {
    if (promotion.reason == Reason::old_votes) return make_old_votes_cause(promotion);
    // The first change that gave the old master an epoch as great as that of its successor.
    const auto bump = std::find_if(changes_.data(), &change_, [&](const Change& each) {
      return (each.kind == Kind::epoch || each.kind == Kind::promotion) &&
             each.node == change_.peer && get_epoch(each) >= get_epoch(promotion);
    });
    const auto undo = [&](const char* signature, const std::string& entry, const char* action) {
      return make(signature, entry,
                  "{node} replaced {peer}. Before {peer} learned of this, it {other}. With that "
                  "config epoch it took its slots back.",
                  action);
    };
    if (bump == &change_ || (bump < &promotion && promotion.reason == Reason::takeover)) {
      return make("TAKEOVER chooses a config epoch that does not outrank the master",
                  kCampaignEntry,
                  "{node} replaced {peer} with config epoch {other}, which is not greater than "
                  "that of {peer}. {peer} took its slots back.",
                  std::to_string(get_epoch(promotion)));
    }
    const Change* const start = find_last(change_.peer, Kind::start);
    if (bump->reason == Reason::import && is_after(start, &promotion) && start < bump) {
      return undo("A restarted destination undoes a failover", make_finding_entry(8),
                  "restarted, completed an old import and bumped its epoch");
    }
    if (bump->reason == Reason::import || bump->reason == Reason::atomic) {
      return undo("The end of an import undoes a failover", make_finding_entry(7),
                  "completed an import and bumped its epoch");
    }
    if (bump->kind == Kind::promotion || bump->reason == Reason::takeover) {
      return undo("A promotion of the old master undoes a failover", "", "was itself promoted");
    }
    if (bump->reason == Reason::collision) {
      return undo("An epoch collision undoes a failover", "", "resolved an epoch collision");
    }
    if (find_request(change_.peer, "BUMPEPOCH") == nullptr) {
      return undo("A new config epoch undoes a failover", "", "got a greater epoch");
    }
    return undo("BUMPEPOCH undoes a failover", "", "executed BUMPEPOCH");
  }

  Cause explain_undone_import(const Change& gain) const {
    const protocol::Epoch epoch = change_.before->myself().epoch;
    const Change* const own = find_last(change_.node, Kind::epoch);
    const bool has_regressed =
        (is_after(own, &gain) && get_epoch(*own) < own->before->myself().epoch);
    if (has_regressed) {
      return make("The config epoch of a new master goes back", make_finding_entry(17),
                  "{node} took slot {slot} from {peer}. A delayed heartbeat of its old master then "
                  "lowered its config epoch to {other}, and the old claim of {peer} won.",
                  std::to_string(epoch));
    }
    const protocol::NodeLine* const source = change_.after->find_owner(slot_);
    if (source != nullptr && source->epoch <= epoch &&
        is_after(find_request(change_.node, "MIGRATESLOTS"), &gain)) {
      return make("A stale heartbeat ends a handoff", make_finding_entry(18),
                  "{node} was migrating slot {slot} back to {peer}, and took an old heartbeat for "
                  "the takeover. It deleted the keys, and {peer} never took the slot.");
    }
    const Change* const bump = find_last([&](const Change& each) {
      return (each.kind == Kind::epoch || each.kind == Kind::promotion) &&
             each.node == change_.peer && each.reason != Reason::collision &&
             get_epoch(each) >= get_epoch(gain);
    });
    const auto undo = [&](const char* signature, const std::string& entry, const char* action) {
      return make(signature, entry,
                  "{node} took slot {slot} from {peer}, which {other}. The claim of {peer} had the "
                  "greater config epoch, so {node} gave the slot up.",
                  action);
    };
    if (bump == nullptr) {
      return undo("The source outranks the destination after an epoch collision", "",
                  "had an equal or greater epoch");
    }
    if (bump->kind == Kind::promotion) {
      return undo("The source outranks the destination after its promotion", "",
                  "had just been promoted");
    }
    if (bump->reason == Reason::fix) {
      return undo("The source outranks the destination after fix", make_finding_entry(14),
                  "had got a new epoch from fix");
    }
    if (bump->reason == Reason::import || bump->reason == Reason::atomic) {
      return undo("The source outranks the destination after an import", make_finding_entry(6),
                  "bumped its epoch for an import of its own");
    }
    if (find_request(change_.peer, "BUMPEPOCH") == nullptr) {
      return undo("The source outranks the destination", "", "had got a new epoch");
    }
    return undo("The source outranks the destination after BUMPEPOCH", "", "executed BUMPEPOCH");
  }

  Match match_fix(const Change& claim, bool is_migrating) const {
    if (!is_migrating && !contains_slot(claim.before->myself().importing, slot_)) {
      return make("fix takes the slots of a running master", kCampaignEntry,
                  "fix found no owner of slot {slot} and gave it to {peer}, although {node} was "
                  "serving it. {node} gave it up.");
    }
    if (!has_keys()) return {};
    return make("fix bumps the epoch before it moves the keys", make_finding_entry(1),
                "fix gave slot {slot} to {peer} before it had moved all keys. {node} received the "
                "new claim, and deleted {key}.");
  }

  // The source of an atomic migration has acknowledged a write that the destination lacks.
  Match match_late_write(const Change& claim) const {
    const Change* const origin = find_claim(change_.node);
    const Change* const timeout = find_last(change_.node, Kind::pause_timeout);
    const Change* const cancel = find_request(change_.node, "CANCEL");
    const bool is_late = damage_.write->time >= claim.time;
    // Valkey logs a cancellation as it does a timeout.
    if (is_after(timeout, origin) && damage_.write->time >= timeout->time &&
        (cancel == nullptr || cancel->time + sim::seconds(1) < timeout->time)) {
      if (!claim.before->myself().migrating.empty()) {
        return make("MIGRATE and an atomic migration block each other", make_finding_entry(12),
                    "{node} paused writes to hand slot {slot} to {peer}, which was blocked in a "
                    "MIGRATE. The pause timed out, and {peer} took the slot without later writes.");
      }
      return make("The write pause of an atomic migration times out", kCampaignEntry,
                  "{node} paused writes to hand slot {slot} to {peer}. The pause timed out, and "
                  "{peer} took the slot without later writes.");
    }
    if (is_after(cancel, origin) && cancel->time <= damage_.write->time &&
        claim.time <= cancel->time + sim::milliseconds(is_late ? 60'000 : 600)) {
      return make("An atomic migration is cancelled after the handoff", kCampaignEntry,
                  "The migration was cancelled on {node} after it had granted slot {slot} to "
                  "{peer}. {node} accepted writes until it learned of the takeover.");
    }
    if (!is_late) return {};
    return make("The source of an atomic migration accepts writes after the handoff", "",
                "{peer} took slot {slot} in an atomic migration. {node} was no longer paused, and "
                "accepted writes until it learned of this.");
  }

  Match match_rival_import() const {
    const Change* const second = find_last([&](const Change& each) {
      return each.kind == Kind::import && contains_slot(each.slots, slot_);
    });
    if (second == nullptr) return {};
    const Change* const first = find_last([&](const Change& each) {
      return &each < second && each.kind == Kind::import && contains_slot(each.slots, slot_);
    });
    if (first == nullptr || first->shard == second->shard || first->peer != second->peer ||
        !is_claimed(second->peer_view, slot_)) {
      return {};
    }
    const bool has_ended = std::any_of(first, second, [&](const Change& each) {
      return contains_slot(each.slots, slot_) &&
             (each.kind == Kind::closure || each.kind == Kind::release);
    });
    if (has_ended) return {};
    return make("Two migrations move the same slot", make_finding_entry(15),
                "Both {other} imported slot {slot}. One got the keys, and the other the slot.",
                first->node + " and " + second->node);
  }

  Match match_release_risk() const {
    const Change* const origin = find_claim(change_.node);
    const Change* const claim = find_claim(change_.peer);
    const bool is_new_claim = is_after(claim, origin);
    if (is_new_claim && claim->kind == Kind::promotion) {
      if (origin != nullptr && origin->kind == Kind::promotion && claim->peer != change_.node) {
        return make("Two replicas are promoted in one shard", "",
                    "{node} and {peer} were both promoted. {peer} had the greater config epoch, "
                    "so {node} gave up its slots and its writes.");
      }
      if (!has_acknowledged(change_.node) || damage_.write->time < claim->time) return {};
      return make("A replaced master accepts writes", "",
                  "{peer} replaced {node}, which accepted writes until it learned of this.");
    }
    if (change_.peer.empty()) {
      return make("A master gives up a slot without a new owner", "",
                  "{node} gave up slot {slot}, and knows no new owner.");
    }
    if (!is_claimed(change_.peer_view, slot_)) {
      const bool is_taken_later =
          std::any_of(&change_, changes_.data() + changes_.size(), [&](const Change& each) {
            return each.kind == Kind::gain && contains_slot(each.slots, slot_);
          });
      if (is_taken_later && !has_keys()) return {};
      return change_.reason == Reason::command
                 ? make("SETSLOT gives a slot to a node that does not take it", "",
                        "{node} gave slot {slot} to {peer}, and {peer} did not take it.")
                 : make("A master yields to a claim that is no longer made", "",
                        "{node} learned that {peer} owns slot {slot}, and gave it up. {peer} does "
                        "not claim it.");
    }
    if (!has_keys() &&
        !(has_acknowledged(change_.node) && is_new_claim && damage_.write->time >= claim->time)) {
      return {};
    }
    return make("A slot changes its owner without its keys", "",
                "{peer} took slot {slot} from {node} without the latest {key}.");
  }

  const std::vector<Change>& changes_;
  const Change& change_;
  const Damage& damage_;
  protocol::Slot slot_;
};

}  // namespace

std::optional<Cause> match_mechanism(const Timeline& timeline, const Change& change,
                                     const Damage& damage) {
  if (const auto match = match_foreign_epoch(timeline, change, damage.slot)) return match;
  return MechanismMatcher(timeline, change, damage).match_mechanism();
}

std::optional<Cause> match_risk(const Timeline& timeline, const Change& change,
                                const Damage& damage) {
  return MechanismMatcher(timeline, change, damage).match_risk();
}

}  // namespace slotlab::fuzz::server
