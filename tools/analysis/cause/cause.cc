// Chooses where to look for the cause of each kind of violation: in the changes of the run, such as
// "B gives up slot 7", or in the final views of the nodes. The first match wins.
#include "tools/analysis/cause/cause.h"

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"
#include "tools/analysis/cause/view_search.h"

namespace slotlab::cause {
namespace {

using Candidates = std::vector<Candidate>;  // changes that may be the cause, oldest first

constexpr Mechanism kUnknownMechanism{""};

// Returns the key or slot that the violation concerns, if any.
std::optional<Damage> identify_damage(const History& history,
                                      const properties::Violation& violation) {
  const std::string& key = violation.key;
  if (contains(history.keys(), key)) {
    // A client may add a unique element to a key with each write, which identifies a lost write.
    const bool has_element = violation.kind == properties::Violation::Kind::lost_element;
    const std::string element = has_element ? violation.values[0] : "";
    return Damage{protocol::key_slot(key), key, history.find_write(key, element)};
  }
  if (violation.slots) return Damage{violation.slots->first};
  return std::nullopt;
}

// Returns a slot that `change` concerns. If it has none, as with a vote, any slot will do.
protocol::Slot find_affected_slot(const Change& change) {
  if (!change.lost_keys.empty()) return protocol::key_slot(change.lost_keys.front());
  return change.slots.empty() ? protocol::Slot{0} : change.slots.front().first;
}

// Whether the change does nothing but move, open or close slots that are not damaged.
bool concerns_other_slots(const Candidate& c) {
  const std::set kinds = {Kind::gain,      Kind::release,      Kind::import,
                          Kind::migration, Kind::import_abort, Kind::migration_abort};
  return kinds.contains(c.kind) && !c.affects(c.damage.slot);
}

// A sequence that no harmless run has, such as a promotion before the first sync.
OptionalMatch match_known_failure(const Candidate& c) {
  if (c.kind == Kind::promotion) return match_faulty_promotion(c);
  if (c.kind == Kind::follow && c.self_before().master) return match_demotion(c);
  if (c.kind == Kind::release) return match_faulty_release(c);
  if (c.kind == Kind::import_abort || c.kind == Kind::migration_abort) return match_faulty_abort(c);
  if (c.kind == Kind::other_database) return match_misplaced_write(c);
  if (c.kind == Kind::blocked_migrate) return match_atomic_deadlock(c);
  return {};
}

// A change that can do the damage, but that harmless runs have too, such as a restart.
OptionalMatch match_risk(const Candidate& c) {
  if (c.kind == Kind::promotion) return match_risky_promotion(c);
  if (c.kind == Kind::release) return match_risky_release(c);
  if (c.kind == Kind::import_abort) return match_aborted_import(c);
  if (c.kind == Kind::migration_abort) return match_aborted_migration(c);
  if (c.kind == Kind::migration || c.kind == Kind::blocked_migrate) return match_migration_cycle(c);
  if (c.kind == Kind::deletion || c.kind == Kind::request) return match_risky_deletion(c);
  return {};
}

OptionalMatch match_first(const Candidates& candidates, Matcher matcher) {
  for (const Candidate& c : candidates) {
    if (auto match = matcher(c)) return match;
  }
  return {};
}

OptionalMatch match_last(const Candidates& candidates, Matcher matcher) {
  return match_first(Candidates(candidates.rbegin(), candidates.rend()), matcher);
}

// Takes the earliest known failure or else the earliest risk, as later ones may be its effects.
OptionalMatch find_first_harm(const Candidates& candidates) {
  if (auto match = match_first(candidates, match_known_failure)) return match;
  return match_first(candidates, match_risk);
}

// A symptom, such as a wrong reply, only shows the damage. On binaries, the real cause may just be
// unrecorded, so none is reported. A refused command is left to find_for_stalled_progress().
OptionalMatch find_last_symptom(const Candidates& candidates) {
  const auto counts = [](const auto& c) { return c.is_model_run() && c.kind != Kind::refusal; };
  return match_last(filter_to_vector(candidates, counts), match_symptom);
}

// A key can be lost and come back, so its last loss counts. If B gives up a slot and therefore
// deletes the key, the deletion is only the effect.
OptionalMatch find_last_loss_of_key(const Candidates& candidates) {
  for (const Candidate& c : std::views::reverse(candidates)) {
    if (c.kind == Kind::deletion || !contains(c.lost_keys, c.damage.key)) continue;
    if (auto match = find_first_harm({c})) return match;
  }
  return {};
}

// A write has the time of its reply, which may arrive just after the change that loses it.
bool follows_lost_write(const Candidate& c) {
  return c.damage.lost_write && c.time + kMaxReplyLatency >= c.damage.lost_write->time;
}

// Returns the changes from the one in which a node last takes the damaged slot, or else all.
Candidates list_since_last_owner(const Candidates& candidates) {
  Candidates recent;
  for (const Candidate& c : candidates) {
    if (c.takes_slot(c.damage.slot)) recent.clear();
    recent.push_back(c);
  }
  return recent;
}

// Returns the last three changes: "B takes slot 7; A gives up slot 7". If `node` is set, returns
// only its own, which then include the commands that it receives.
std::string list_last_changes(const History& history, const History::Node* node = nullptr) {
  std::vector<std::string> events;
  for (const Change& change : history.changes()) {
    if (node && change.node != node->name) continue;
    std::string event = describe_change(change);
    while (event.ends_with('.')) event.pop_back();  // of a line from a server's log
    if (node && change.kind == Kind::request)
      event = change.node + " receives " + join_with_spaces(change.command);
    if (!event.empty()) events.push_back(printable(event));
    if (events.size() > 3) events.erase(events.begin());
  }
  return join(events, "; ");
}

class MechanismFinder {
 public:
  MechanismFinder(const History& history, const properties::Violation& violation)
      : history_(history), violation_(violation) {}

  OptionalMatch find() const {
    // These violations are the fault of one server or tool, whatever the state of the cluster.
    if (violates(properties::kNoServerCrash) || violates(properties::kNoServerHang))
      return find_for_failed_server();
    if (violates(properties::kValidRedirections)) return {};  // The broken rule is the cause.
    if (violation_.kind == properties::Violation::Kind::left_open_by_tool)
      return views_.test(match_slot_left_by_tool, *first_node());
    // Any other can result from a merge of two clusters.
    const Change* const merge = find_by(history_.changes(), &Change::kind, Kind::merge);
    if (merge == nullptr) return find_for_property();
    if (auto match = find_unrelated_to_merge(*merge)) return match;
    return match_first(changes_, match_cluster_merge);
  }

  std::string describe(const Match& cause) const {
    if (cause.change.kind == Kind::redirection) return describe_redirection_loop(cause, changes_);
    return damage_ ? describe_in_context(cause, list_candidates(damage_)) : cause.text;
  }

 private:
  bool violates(const char* property) const { return violation_.detected_by() == property; }
  const History::Node* first_node() const { return history_.find_node(violation_.nodes.at(0)); }

  // Lists the changes as causes of `damage`. Without that, each is tested for harm to its own slot.
  Candidates list_candidates(const std::optional<Damage>& damage) const {
    Candidates candidates;
    for (const Change& change : history_.changes()) {
      candidates.push_back({change, /*index=*/candidates.size(), &history_, &violation_,
                            damage.value_or(Damage{find_affected_slot(change)})});
    }
    std::erase_if(candidates, concerns_other_slots);
    return candidates;
  }

  // A merge explains damage to the slots that both clusters owned. Other damage, and an undone
  // failover, may have a cause of its own.
  OptionalMatch find_unrelated_to_merge(const Change& merge) const {
    const auto is_unrelated = [&](const auto& c) { return !merge.affects(c.damage.slot); };
    if (violates(properties::kScriptAssertion))
      return find_first_harm(filter_to_vector(changes_, is_unrelated));
    const bool damages_other_slot = damage_ && !merge.affects(damage_->slot);
    if (damages_other_slot || violates(properties::kNoUndoneFailover)) return find_for_property();
    return {};
  }

  OptionalMatch find_for_property() const {
    if (violates(properties::kTopologyRepliesAgree))
      return views_.test_if_running(match_wrong_topology_reply, first_node());
    if (violates(properties::kFailuresDetected)) return views_.find_wrong_fail_flag();
    if (violates(properties::kValidElections)) return find_for_election();
    if (violates(properties::kNoUndoneFailover)) return find_for_undone_failover();
    if (violates(properties::kNoOpenSlots) || violates(properties::kMigrationPeersAreMasters))
      return damage_ ? views_.find_open_slot(damage_->slot) : std::nullopt;
    if (violates(properties::kReplicasHaveMaster) && violation_.nodes.size() == 2)
      return find_for_replica(*first_node(), /*master=*/violation_.nodes[1]);
    if (violates(properties::kScriptAssertion)) return find_for_assertion();
    if (damage_)
      return damage_->key.empty() ? find_for_slot(damage_->slot) : find_for_key(*damage_);
    // The model names the slot whenever one is damaged. On binaries, it may be unknown.
    return history_.is_complete() ? find_for_stalled_progress() : find_any_damage();
  }

  OptionalMatch find_for_election() const {
    const auto reuses_votes = [&](const Change& change) {
      return change.reason == Reason::old_votes && change.node == violation_.nodes.at(0);
    };
    if (auto match = match_first(filter_to_vector(changes_, reuses_votes), match_known_failure))
      return match;
    return match_first(changes_, match_invalid_election);
  }

  // The violation names the old master, and then the promoted replica that returns its slots.
  OptionalMatch find_for_undone_failover() const {
    const auto returns_slots = [&](const Change& c) {
      return c.kind == Kind::release && violation_.nodes == std::vector{c.new_owner(), c.node};
    };
    return match_first(filter_to_vector(changes_, returns_slots), match_known_failure);
  }

  OptionalMatch find_for_replica(const History::Node& replica, const std::string& master) const {
    auto match = replica.view ? views_.test(match_demoted_master, replica, master) : std::nullopt;
    return match ? match : views_.find_any_wrong_entry();
  }

  OptionalMatch find_for_key(const Damage& damage) const {
    // A node that is too old to load migrated keys is certain to lose data, in an unknown slot.
    if (auto match = match_first(changes_, match_rejected_payload)) return match;
    const Candidates relevant = list_candidates(damage);
    if (violates(properties::kNoKeyLoss) || violates(properties::kNoOrphanedKeys)) {
      if (auto match = find_last_loss_of_key(relevant)) return match;
    } else if (auto match = find_first_harm(filter_to_vector(relevant, follows_lost_write))) {
      return match;
    }
    if (auto match = find_first_harm(relevant)) return match;
    if (auto match = find_last_symptom(relevant)) return match;
    return find_for_slot(damage.slot);
  }

  OptionalMatch find_for_slot(protocol::Slot slot) const {
    const Candidates relevant = list_candidates(Damage{slot});
    // 1. A lasting flaw of a view, such as an open import, or harm since the last change of owner.
    if (auto match = views_.find_wrong_owner(slot)) return match;
    if (auto match = find_first_harm(list_since_last_owner(relevant))) return match;
    // 2. Their usual effects: a node ignores or misses the owner's claim, or a symptom appears.
    const History::Node* const owner = find_final_claimant(history_, slot);
    if (auto match = views_.test_all(match_outranked_owner, owner, slot)) return match;
    if (auto match = views_.test_all(match_late_claim, owner, slot)) return match;
    if (auto match = find_last_symptom(relevant)) return match;
    // 3. Earlier harm, although the last change of owner has probably repaired that.
    if (auto match = find_first_harm(relevant)) return match;
    // 4. Nothing has happened to the slot itself, so look at its owner, and then at the procedure.
    if (auto match = match_last(relevant, match_new_id)) return match;
    if (auto match = views_.find_forgotten_owner(slot)) return match;
    return find_for_stalled_progress();
  }

  OptionalMatch find_any_damage() const {
    if (auto match = match_first(changes_, match_rejected_payload)) return match;
    if (auto match = find_first_harm(changes_)) return match;
    return views_.find_any_wrong_entry();
  }

  // Finds why a procedure or a client does not finish. The earliest kind in the list is preferred.
  OptionalMatch find_for_stalled_progress() const {
    for (const Kind kind : {Kind::blocked_migrate, Kind::redirection, Kind::crash, Kind::refusal}) {
      // A crash explains why a procedure waits, but not why a client is redirected in a loop.
      if (kind == Kind::crash && !violates(properties::kProcedureTerminates)) continue;
      const auto relevant =
          filter_to_vector(changes_, [&](const Change& c) { return c.kind == kind; });
      if (auto match = find_first_harm(relevant)) return match;
      if (auto match = match_first(relevant, match_symptom)) return match;
    }
    return {};
  }

  OptionalMatch find_for_assertion() const {
    if (auto match = find_any_damage()) return match;
    const std::string list = list_last_changes(history_);
    if (!list.empty())
      return Match{kUnknownMechanism, "The last changes in the cluster are: " + list + "."};
    return Match{kUnknownMechanism, "No role, config epoch or slot owner has changed in this run."};
  }

  OptionalMatch find_for_failed_server() const {
    const std::string list = list_last_changes(history_, first_node());
    return list.empty() ? OptionalMatch() : Match{kUnknownMechanism, "Just before, " + list + "."};
  }

  const History& history_;
  const properties::Violation& violation_;
  const std::optional<Damage> damage_ = identify_damage(history_, violation_);
  const Candidates changes_ = list_candidates(/*damage=*/std::nullopt);
  const ViewSearch views_{history_, violation_};
};

}  // namespace

OptionalMatch explain(const History& history, const properties::Violation& violation) {
  const MechanismFinder finder(history, violation);
  OptionalMatch match = finder.find();
  if (match) match->text = finder.describe(*match);
  return match;
}

}  // namespace slotlab::cause
