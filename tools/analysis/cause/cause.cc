// Searches a run for the cause of a violation. A match_* function recognizes mechanisms either in
// one change, such as "B gives up slot 7", or in the final view (CLUSTER NODES table) of one node.
// ViewSearch applies such functions to the views, and ChangeSearch to the changes. MechanismFinder
// orders these searches for each kind of violation, from the most specific evidence to the least.
//
// The damage is the violated slot or key. A harmful change is a known failure, which no harmless
// run has, or a risk, which harmless runs have too. A symptom only shows the damage.
// The earliest harmful change is preferred, as later ones may be its effects. A history is complete
// if it comes from the model. One from server binaries can lack changes.
#include "tools/analysis/cause/cause.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <deque>
#include <map>

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"
#include "tools/analysis/cause/mechanisms/wrong_views.h"

namespace slotlab::cause {
namespace {

using Matcher = OptionalMatch (*)(const Candidate&);
using Node = History::Node;

class ViewSearch {
 public:
  ViewSearch(const History& history, const properties::Violation& violation)
      : history_(history), violation_(violation), running_(history.list_running()) {}

  // Tests what the final view of `node` says about `peer` and `slot`, if `matcher` uses those. A
  // matcher takes a change, so it gets one that follows all others and leaves the view as it is.
  OptionalMatch test(Matcher matcher, const Node& node, const std::string& peer = {},
                     protocol::Slot slot = 0) const {
    Change end{.kind = Kind::final_view, .node = node.name, .peer = peer, .sync = node.sync};
    end.view_before = end.view_after = node.view;
    if (const Node* const other = history_.find_node(peer)) end.peer_view = other->view;
    return matcher(Candidate{end, history_.changes().size(), &history_, &violation_, Damage{slot}});
  }

  OptionalMatch test_if_running(Matcher matcher, const Node* node) const {
    return std::ranges::count(running_, node) > 0 ? test(matcher, *node) : std::nullopt;
  }

  // Tests what each running node says about `owner`, which may be null.
  OptionalMatch test_all(Matcher matcher, const Node* owner, protocol::Slot slot) const {
    if (owner == nullptr) return {};
    for (const Node* node : running_) {
      if (auto match = test(matcher, *node, owner->name, slot)) return match;
    }
    return {};
  }

  // Finds a lasting flaw, such as an open import, that keeps a node from listing the real owner.
  OptionalMatch find_wrong_owner(protocol::Slot slot) const {
    const Node* const owner = find_final_claimant(history_, slot);
    if (owner == nullptr) return find_for_unowned_slot(slot);
    for (const Node* node : running_) {
      if (auto match = test(match_ownership_flaw, *node, owner->name, slot)) return match;
      const protocol::NodeLine* const listed = node->view->find_owner(slot);
      const bool agrees = listed != nullptr && name(*listed) == owner->name;
      // A run can have several clusters, and a node need only reach the members of its own.
      if (agrees || node->cluster != owner->cluster) continue;
      if (auto match = test(match_old_address, *node, owner->name, slot)) return match;
    }
    return {};
  }

  OptionalMatch find_forgotten_owner(protocol::Slot slot) const {
    for (const Node* owner : running_) {
      if (!is_claimed(owner->view, slot)) continue;
      if (auto match = test_all(match_forgotten_owner, owner, slot)) return match;
    }
    return {};
  }

  OptionalMatch find_any_wrong_entry() const {
    for (const Node* node : running_) {
      for (const protocol::NodeLine& line : node->view->nodes) {
        if (auto match = test(match_old_address, *node, name(line))) return match;
        if (line.slots.empty()) continue;
        if (auto match = find_wrong_owner(line.slots.front().first)) return match;
      }
    }
    return {};
  }

  // Looks only at the node of the violation, if that names one.
  OptionalMatch find_open_slot(protocol::Slot slot) const {
    for (const Node* node : running_) {
      if (!violation_.nodes.empty() && violation_.nodes[0] != node->name) continue;
      const protocol::NodeLine& myself = node->view->myself();
      for (const auto* slots : {&myself.importing, &myself.migrating}) {
        const auto open = std::ranges::find(*slots, slot, &protocol::OpenSlot::slot);
        if (open == slots->end()) continue;
        return test(match_open_slot, *node, history_.find_name(open->id), slot);
      }
    }
    return {};
  }

  OptionalMatch find_wrong_fail_flag() const {
    for (const Node* node : running_) {
      for (const protocol::NodeLine& line : node->view->nodes) {
        if (auto match = test(match_old_address, *node, name(line))) return match;
        if (auto match = test(match_missing_fail_flag, *node, name(line))) return match;
      }
    }
    return {};
  }

 private:
  std::string name(const protocol::NodeLine& line) const { return history_.find_name(line.id); }

  OptionalMatch find_for_unowned_slot(protocol::Slot slot) const {
    for (const Node* node : running_) {
      if (auto match = test(match_ownership_flaw, *node, /*peer=*/"", slot)) return match;
    }
    for (const Node* replica : running_) {
      const auto* const line = replica->view->find_node(replica->view->myself().master_id);
      if (line == nullptr) continue;
      const Node* const master = history_.find_node(name(*line));
      if (std::ranges::count(running_, master) > 0) continue;
      // The replica may have missed its failed master's claim. Only the model is sure to show that.
      const bool has_claimed = history_.is_complete() && master && is_claimed(master->view, slot);
      if (has_claimed || contains_slot(line->slots, slot))
        return test(match_missing_failover, *replica, name(*line), slot);
    }
    return {};
  }

  const History& history_;
  const properties::Violation& violation_;
  const std::vector<const Node*> running_;
};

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

OptionalMatch match_harmful(const Candidate& c) {
  if (auto match = match_known_failure(c)) return match;
  return match_risk(c);
}

struct ChangeQuery {
  std::optional<Damage> damage = {};  // If unset, each change is tested for damage to its own slot.
  Candidate::Test only = {};          // If set, other changes are skipped.
  std::size_t since = 0;              // the index of the oldest change to test
};

struct ChangeSearch {
  OptionalMatch find_first(Matcher matcher, const ChangeQuery& query = {}) const {
    for (std::size_t i = query.since; i < history.changes().size(); ++i) {
      if (auto match = test(matcher, i, query)) return match;
    }
    return {};
  }

  OptionalMatch find_last(Matcher matcher, const ChangeQuery& query) const {
    for (std::size_t i = history.changes().size(); i-- > query.since;) {
      if (auto match = test(matcher, i, query)) return match;
    }
    return {};
  }

  OptionalMatch find_most_harmful(const ChangeQuery& query) const {
    if (auto match = find_first(match_known_failure, query)) return match;
    return find_first(match_risk, query);
  }

  OptionalMatch find_symptom(const Damage& damage) const {
    if (!history.is_complete()) return {};  // On binaries, the real cause may just be unrecorded.
    // A refused command is weaker evidence still; see find_for_stalled_progress().
    const auto is_no_refusal = [](const Change& change) { return change.kind != Kind::refusal; };
    return find_last(match_symptom, {.damage = damage, .only = is_no_refusal});
  }

  OptionalMatch test(Matcher matcher, std::size_t index, const ChangeQuery& query) const {
    const Change& change = history.changes()[index];
    if (query.only && !query.only(change)) return {};
    const Damage damage = query.damage.value_or(Damage{find_affected_slot(change)});
    const Candidate c{change, index, &history, &violation, damage};
    return concerns_other_slots(c) ? std::nullopt : matcher(c);
  }

  const History& history;
  const properties::Violation& violation;
};

// Returns the last three changes: "B takes slot 7; A gives up slot 7". If `node` is set, returns
// only its own, which then include the commands that it receives.
std::string list_last_changes(const History& history, const Node* node = nullptr) {
  std::deque<std::string> events;
  for (const Change& change : history.changes()) {
    if (node && change.node != node->name) continue;
    std::string event = describe_change(change);
    while (event.ends_with('.')) event.pop_back();  // of a line from a server's log
    if (node && change.kind == Kind::request)
      event = change.node + " receives " + join_with_spaces(change.command);
    if (!event.empty()) events.push_back(printable(event));
    if (events.size() > 3) events.pop_front();
  }
  return fmt::format("{}", fmt::join(events, "; "));
}

class MechanismFinder {
 public:
  MechanismFinder(const History& history, const properties::Violation& violation)
      : history_(history),
        violation_(violation),
        damage_(identify_damage()),
        changes_{history, violation},
        views_(history, violation) {}

  OptionalMatch find() const {
    // These violations are the fault of one server or tool, whatever the state of the cluster.
    if (violates(properties::kNoServerCrash) || violates(properties::kNoServerHang))
      return find_for_failed_server();
    if (violates(properties::kValidRedirections)) return {};  // The broken rule is the cause.
    if (violation_.kind == properties::Violation::Kind::left_open_by_tool)
      return views_.test(match_slot_left_by_tool, *first_node());
    // Any other can result from a merge of two clusters.
    const auto merge = std::ranges::find(history_.changes(), Kind::merge, &Change::kind);
    if (merge == history_.changes().end()) return find_for_property();
    if (auto match = find_unrelated_to_merge(*merge)) return match;
    return changes_.find_first(match_cluster_merge);
  }

  // Returns the text of `main` and the sentences to add to it, by the index of their change.
  std::map<std::size_t, std::string> add_context(const Match& main) const {
    std::map<std::size_t, std::string> sentences = {{main.index, main.text}};
    if (main.change.kind == Kind::redirection) {  // Add only the other half of the loop.
      const auto is_other = [&](const Change& c) {
        return c.kind == Kind::redirection &&
               (c.node != main.change.node || c.error_code != main.change.error_code);
      };
      const OptionalMatch other = changes_.find_first(match_symptom, {.only = is_other});
      if (other) sentences[other->index] = other->text;
      return sentences;
    }
    std::set<Kind> described;  // Of each kind of change, only the last gets a sentence.
    for (std::size_t i = history_.changes().size(); damage_ && i-- > 0;) {
      const Candidate c{history_.changes()[i], i, &history_, &violation_, *damage_};
      const bool would_repeat_main = c.is(main.change.kind, main.change.node);
      if (would_repeat_main || concerns_other_slots(c)) continue;
      const std::string text = describe_context(c);
      if (!text.empty() && described.insert(c.kind).second) sentences[i] = text;
    }
    return sentences;
  }

 private:
  bool violates(const char* property) const { return violation_.detected_by() == property; }
  const Node* first_node() const { return history_.find_node(violation_.nodes.at(0)); }

  std::optional<Damage> identify_damage() const {
    const std::string& key = violation_.key;
    if (std::ranges::count(history_.keys(), key) > 0) {
      // A client may add a unique element to a key with each write, which identifies a lost write.
      const bool has_element = violation_.kind == properties::Violation::Kind::lost_element;
      const std::string element = has_element ? violation_.values[0] : "";
      return Damage{protocol::key_slot(key), key, history_.find_write(key, element)};
    }
    if (violation_.slots) return Damage{violation_.slots->first};
    return std::nullopt;
  }

  // A merge explains damage to the slots that both clusters owned. Other damage, and an undone
  // failover, may have a cause of its own.
  OptionalMatch find_unrelated_to_merge(const Change& merge) const {
    const auto is_unrelated = [&](const auto& c) { return !merge.affects(find_affected_slot(c)); };
    if (violates(properties::kScriptAssertion))
      return changes_.find_most_harmful({.only = is_unrelated});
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
    if (auto match = changes_.find_first(match_known_failure, {.only = reuses_votes})) return match;
    return changes_.find_first(match_invalid_election);
  }

  // The violation names the old master, and then the promoted replica that returns its slots.
  OptionalMatch find_for_undone_failover() const {
    const auto returns_slots = [&](const Change& c) {
      return c.kind == Kind::release && violation_.nodes == std::vector{c.new_owner(), c.node};
    };
    return changes_.find_first(match_known_failure, {.only = returns_slots});
  }

  OptionalMatch find_for_replica(const Node& replica, const std::string& master) const {
    auto match = replica.view ? views_.test(match_demoted_master, replica, master) : std::nullopt;
    return match ? match : views_.find_any_wrong_entry();
  }

  // In the next two, a node that is too old to load migrated keys comes first. It is certain to
  // lose data, and the record of the rejection does not say in which slot.
  OptionalMatch find_any_damage() const {
    if (auto match = changes_.find_first(match_rejected_payload)) return match;
    if (auto match = changes_.find_most_harmful({})) return match;
    return views_.find_any_wrong_entry();
  }

  OptionalMatch find_for_key(const Damage& damage) const {
    if (auto match = changes_.find_first(match_rejected_payload)) return match;
    if (auto match = find_recent_loss(damage)) return match;
    if (auto match = changes_.find_most_harmful({damage})) return match;
    if (auto match = changes_.find_symptom(damage)) return match;
    return find_for_slot(damage.slot);
  }

  // A key can be lost and come back, so its last loss counts. A write is lost by what follows it.
  OptionalMatch find_recent_loss(const Damage& damage) const {
    // If B gives up a slot and so deletes the key, both changes list it. The first is the cause.
    const auto loses_key = [&](const Change& change) {
      return change.kind != Kind::deletion && std::ranges::count(change.lost_keys, damage.key) > 0;
    };
    if (violates(properties::kNoKeyLoss) || violates(properties::kNoOrphanedKeys))
      return changes_.find_last(match_harmful, {.damage = damage, .only = loses_key});
    // A write has the time of its reply, which may arrive just after the change that loses it.
    const auto follows_write = [&](const Change& change) {
      return damage.lost_write && change.time + kMaxReplyLatency >= damage.lost_write->time;
    };
    return changes_.find_most_harmful({.damage = damage, .only = follows_write});
  }

  OptionalMatch find_for_slot(protocol::Slot slot) const {
    if (auto match = views_.find_wrong_owner(slot)) return match;
    if (auto match = find_since_last_claim(slot)) return match;
    // A view in which the claim is outranked, or has not arrived, is often an effect of the above.
    const Node* const claimant = find_final_claimant(history_, slot);
    if (auto match = views_.test_all(match_outranked_owner, claimant, slot)) return match;
    if (auto match = views_.test_all(match_late_claim, claimant, slot)) return match;
    // The last claim has probably repaired any earlier harm, so even a symptom is better evidence.
    if (auto match = changes_.find_symptom(Damage{slot})) return match;
    if (auto match = changes_.find_most_harmful({Damage{slot}})) return match;
    // Nothing has happened to the slot itself, so look at its owner, and then at the procedure.
    if (auto match = changes_.find_last(match_new_id, {Damage{slot}})) return match;
    if (auto match = views_.find_forgotten_owner(slot)) return match;
    return find_for_stalled_progress();
  }

  // A claim gives the slot an owner, so the cause most likely lies in what follows the last claim.
  OptionalMatch find_since_last_claim(protocol::Slot slot) const {
    ChangeQuery recent{.damage = Damage{slot}};
    for (std::size_t i = 0; i < history_.changes().size(); ++i) {
      if (history_.changes()[i].takes_slot(slot)) recent.since = i;
    }
    return changes_.find_most_harmful(recent);
  }

  // Finds why a procedure or a client does not finish. The earliest kind in the list is preferred.
  OptionalMatch find_for_stalled_progress() const {
    for (const Kind kind : {Kind::blocked_migrate, Kind::redirection, Kind::crash, Kind::refusal}) {
      // A crash explains why a procedure waits, but not why a client is redirected in a loop.
      if (kind == Kind::crash && !violates(properties::kProcedureTerminates)) continue;
      const ChangeQuery query{.only = [&](const Change& change) { return change.kind == kind; }};
      if (auto match = changes_.find_most_harmful(query)) return match;
      if (auto match = changes_.find_first(match_symptom, query)) return match;
    }
    return {};
  }

  // Where no mechanism is known, these two report the last changes instead, with "" as the title.
  OptionalMatch find_for_assertion() const {
    if (auto match = find_any_damage()) return match;
    const std::string list = list_last_changes(history_);
    if (!list.empty()) return Match{"", "The last changes in the cluster are: " + list + "."};
    return Match{"", "No role, config epoch or slot owner has changed in this run."};
  }

  OptionalMatch find_for_failed_server() const {
    const std::string list = list_last_changes(history_, first_node());
    return list.empty() ? OptionalMatch() : Match{"", "Just before, " + list + "."};
  }

  const History& history_;
  const properties::Violation& violation_;
  const std::optional<Damage> damage_;  // unset if the violation has no tracked key and no slot
  const ChangeSearch changes_;
  const ViewSearch views_;
};

}  // namespace

OptionalMatch explain(const History& history, const properties::Violation& violation) {
  const MechanismFinder finder(history, violation);
  OptionalMatch match = finder.find();
  if (!match) return {};
  std::vector<std::string> sentences;
  for (const auto& [index, sentence] : finder.add_context(*match)) sentences.push_back(sentence);
  match->text = join_with_spaces(sentences);
  return match;
}

}  // namespace slotlab::cause
