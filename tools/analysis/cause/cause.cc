// Searches the changes of a run, such as "B gives up slot 7", for the cause of a violation. Each
// find_for_* function handles one kind of violation. It applies the match_* functions of
// mechanisms/mechanisms.h to the changes or to the nodes' final views, until one of them matches.
// The damage is the slot or key that the violation names. A view is a node's CLUSTER NODES table. A
// history is complete if it comes from the model; that of server binaries lacks some changes.
#include "tools/analysis/cause/cause.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

// Returns the slot of the first key of `change`, or else its first slot, or else 0.
protocol::Slot find_affected_slot(const Change& change) {
  if (!change.keys.empty()) return protocol::key_slot(change.keys.front());
  return change.slots.empty() ? protocol::Slot{0} : change.slots.front().first;
}

// Passed instead of a Damage: each change is matched as if its own slot were the damaged one.
constexpr std::nullopt_t kSlotOfChange = std::nullopt;

// Whether the change claims, opens or closes only slots that are not damaged.
bool concerns_other_slots(const Candidate& c) {
  const std::set kinds = {Kind::gain, Kind::release, Kind::migration, Kind::import_abort,
                          Kind::migration_abort};
  return kinds.contains(c.kind) && !c.has_slot();
}

// No mechanism explains a crash or hang of `c.node`, or a failed assertion of a script. This lists
// the last changes of that node, or of any node, instead, with "" as the name of the mechanism.
OptionalMatch match_last_changes(const Candidate& c) {
  const bool has_node_failed = !c.violates(properties::kScriptAssertion);
  std::string list;
  int remaining = 3;  // changes to list
  for (const Change& each : std::views::reverse(c.history->changes())) {
    if (has_node_failed && each.node != c.node) continue;
    std::string event = describe_change(each);
    while (event.ends_with('.')) event.pop_back();
    if (has_node_failed && each.kind == Kind::request)
      event = c.node + " receives " + join_with_spaces(each.args);
    if (event.empty()) continue;
    list = printable(event) + (list.empty() ? "" : "; " + list);
    if (--remaining == 0) break;
  }
  if (has_node_failed)
    return list.empty() ? OptionalMatch() : c.match("", "Just before, {}.", list);
  if (list.empty())
    return c.match("", "No role, config epoch or slot owner has changed in this run.");
  return c.match("", "The last changes in the cluster are: {}.", list);
}

class MechanismFinder {
 public:
  using Matcher = OptionalMatch (*)(const Candidate&);
  using Node = History::Node;
  using Result = OptionalMatch;

  MechanismFinder(const History& history, const properties::Violation& violation)
      : history_(history),
        changes_(history.changes()),
        violation_(violation),
        damage_(identify_damage()),
        running_(history.list_running()) {}

  Result find() const {
    if (violates(properties::kNoServerCrash) || violates(properties::kNoServerHang)) {
      return match_view(match_last_changes, *history_.find_node(violation_.nodes.at(0)));
    }
    if (violates(properties::kValidRedirections)) return {};  // the broken rule is the cause
    if (violation_.kind == properties::Violation::Kind::left_open_by_tool) {
      return match_view(match_open_slot, *history_.find_node(violation_.nodes.at(0)));
    }
    const auto merge = std::ranges::find(changes_, Kind::merge, &Change::kind);
    return merge == changes_.end() ? find_for_property() : find_after_merge(merge->slots);
  }

  // Returns the sentences to add to `main`, by the index of their change. Of each kind of change,
  // only the last gets one.
  std::map<std::size_t, std::string> find_context(const Match& main) const {
    std::map<std::size_t, std::string> sentences;
    if (main.change.kind == Kind::redirection) {  // Add only the other half of the loop.
      if (const Result other = find_other_redirection(main.change))
        sentences[other->index] = other->text;
      return sentences;
    }
    std::set<Kind> described;
    for (std::size_t i = changes_.size(); damage_ && i-- > 0;) {
      const Candidate c{changes_[i], &history_, &violation_, *damage_, i};
      if (c.is(main.change.kind, main.change.node) || concerns_other_slots(c)) continue;
      const std::string text = describe_context(c);
      if (!text.empty() && described.insert(c.kind).second) sentences[i] = text;
    }
    return sentences;
  }

 private:
  bool violates(const char* property) const { return violation_.row() == property; }

  std::optional<Damage> identify_damage() const {
    const std::string& key = violation_.key;
    if (std::ranges::count(history_.keys(), key) > 0) {
      const bool has_element = violation_.kind == properties::Violation::Kind::lost_element;
      const std::string element = has_element ? violation_.values[0] : "";  // names the lost write
      return Damage{protocol::key_slot(key), key, history_.find_write(key, element)};
    }
    if (violation_.slots) return Damage{violation_.slots->first};
    return std::nullopt;
  }

  Result match(Matcher matcher, std::size_t index, const std::optional<Damage>& damage) const {
    const Change& change = changes_[index];
    const Damage own{.slot = find_affected_slot(change)};
    const Candidate c{change, &history_, &violation_, damage.value_or(own), index};
    return concerns_other_slots(c) ? Result() : matcher(c);
  }

  // Matches the last view of `node`, which is passed as a change of the kind final_view.
  Result match_view(Matcher matcher, const Node& node, const std::string& peer = {},
                    protocol::Slot slot = 0) const {
    const Node* const other = history_.find_node(peer);
    const Change view{.kind = Kind::final_view,
                      .node = node.name,
                      .peer = peer,
                      .before = node.view,
                      .after = node.view,
                      .peer_view = other == nullptr ? nullptr : other->view,
                      .sync = node.sync};
    return matcher({view, &history_, &violation_, {slot}, changes_.size()});
  }

  // Returns the first match of the first matcher that has one, among the changes from `start` on
  // that pass `filter`.
  Result find_first(std::initializer_list<Matcher> matchers, const std::optional<Damage>& damage,
                    const Candidate::Test& filter = {}, std::size_t start = 0) const {
    for (const Matcher matcher : matchers) {
      for (std::size_t i = start; i < changes_.size(); ++i) {
        if (filter && !filter(changes_[i])) continue;
        if (const Result result = match(matcher, i, damage)) return result;
      }
    }
    return {};
  }

  // Returns the first match of the last change that has one and passes `filter`.
  Result find_last(std::initializer_list<Matcher> matchers, const Damage& damage,
                   const Candidate::Test& filter = {}) const {
    for (std::size_t i = changes_.size(); i-- > 0;) {
      if (filter && !filter(changes_[i])) continue;
      for (const Matcher matcher : matchers) {
        if (const Result result = match(matcher, i, damage)) return result;
      }
    }
    return {};
  }

  Result find_harmful_change_since(std::size_t start, const Damage& damage) const {
    return find_first({match_known_failure, match_risk}, damage, /*filter=*/{}, start);
  }

  // Skips refused commands, which find_for_stalled_progress() tries as a last resort.
  Result find_symptom(const Damage& damage) const {
    return find_last({match_symptom}, damage,
                     [](const Change& change) { return change.kind != Kind::refusal; });
  }

  // Returns the first match among the final views of the running nodes, with `owner` as the peer.
  Result find_in_views(Matcher matcher, const Node* owner, protocol::Slot slot) const {
    if (owner == nullptr) return {};
    for (const Node* node : running_) {
      if (const Result result = match_view(matcher, *node, owner->name, slot)) return result;
    }
    return {};
  }

  // Two clusters that both owned `shared_slots` have merged, which explains damage to those slots.
  // For other damage, and for an undone failover, the merge is reported only if nothing else is.
  Result find_after_merge(const protocol::SlotRanges& shared_slots) const {
    const bool damages_other_slot = damage_ && !contains_slot(shared_slots, damage_->slot);
    Result other;
    if (violates(properties::kScriptAssertion)) {
      other = find_any_damage(/*ignored=*/shared_slots);
    } else if (violates(properties::kNoUndoneFailover) || damages_other_slot) {
      other = find_for_property();
    }
    return other ? other : find_first({match_cluster_merge}, kSlotOfChange);
  }

  Result find_for_property() const {
    if (violates(properties::kTopologyRepliesAgree)) return find_for_topology_reply();
    if (violates(properties::kFailuresDetected)) return find_for_failure_flag();
    if (violates(properties::kValidElections)) return find_for_election();
    if (violates(properties::kNoUndoneFailover)) return find_for_undone_failover();
    if (violates(properties::kNoOpenSlots) || violates(properties::kMigrationPeersAreMasters)) {
      return find_for_open_slot();
    }
    if (violates(properties::kReplicasHaveMaster) && violation_.nodes.size() == 2) {
      return find_for_masterless_replica();  // The two nodes are the replica and its master.
    }
    if (!damage_ && history_.is_complete()) return find_for_stalled_progress();
    return find_for_damage();
  }

  Result find_for_masterless_replica() const {
    const Node& replica = *history_.find_node(violation_.nodes[0]);
    const Result result =
        replica.view ? match_view(match_demoted_master, replica, violation_.nodes[1]) : Result();
    return result ? result : find_any_wrong_view();
  }

  // Tries a rejected MIGRATE payload, then the damaged key, then its slot. If no slot is named, or
  // only a script's assertion has failed, damage to any slot may be the cause.
  Result find_for_damage() const {
    const bool may_concern_key = !damage_ || !damage_->key.empty();
    if (may_concern_key) {
      if (const Result result = find_first({match_rejected_payload}, kSlotOfChange)) return result;
    }
    if (damage_ && !violates(properties::kScriptAssertion)) {
      const Result result = damage_->key.empty() ? Result() : find_for_key(*damage_);
      return result ? result : find_for_slot(damage_->slot);
    }
    if (const Result result = find_any_damage()) return result;
    if (const Result result = find_any_wrong_view()) return result;
    if (!violates(properties::kScriptAssertion)) return {};
    return match_view(match_last_changes, history_.nodes().front());
  }

  Result find_for_key(const Damage& damage) const {
    Result result;
    if (violates(properties::kNoKeyLoss) || violates(properties::kNoOrphanedKeys)) {
      // The cause is the last change that put the key at risk; a deletion is only its effect.
      result = find_last({match_known_failure, match_risk}, damage, [&](const Change& change) {
        return change.kind != Kind::deletion && std::ranges::count(change.keys, damage.key) > 0;
      });
    } else if (damage.write) {  // A write is lost, so prefer the changes since its execution.
      const auto start = std::ranges::find_if(changes_, [&](const Change& change) {
        return change.time + kMaxReplyLatency >= damage.write->time;
      });
      result =
          find_harmful_change_since(static_cast<std::size_t>(start - changes_.begin()), damage);
    }
    if (!result) result = find_harmful_change_since(0, damage);
    if (!result && history_.is_complete()) result = find_symptom(damage);
    return result;
  }

  // Prefers recent evidence: the final views and the changes since the last claim, then older
  // changes, and last an owner that was forgotten or has changed its ID.
  Result find_for_slot(protocol::Slot slot) const {
    const Node* const claimant = find_claimant(history_, slot);
    if (const Result result = find_for_final_owner(slot)) return result;
    // A claim gives the slot an owner, so the cause is unlikely to precede the last claim.
    std::size_t last_claim = 0;
    for (std::size_t i = 0; i < changes_.size(); ++i) {
      if (changes_[i].takes_slot(slot)) last_claim = i;
    }
    Result result = find_harmful_change_since(last_claim, {slot});
    if (!result) result = find_in_views(match_outranked_owner, claimant, slot);
    if (!result && history_.is_complete()) {
      result = find_in_views(match_late_claim, claimant, slot);
      if (!result) result = find_symptom({slot});
    }
    if (!result) result = find_harmful_change_since(0, {slot});
    if (!result) result = find_last({match_new_id}, {slot});
    for (const Node* owner : running_) {
      if (!result && is_claimed(owner->view, slot))
        result = find_in_views(match_forgotten_owner, owner, slot);
    }
    if (!result && history_.is_complete()) result = find_for_stalled_progress();
    return result;
  }

  // Finds a node that does not list the slot under its claimant. If no running node claims the
  // slot, finds a replica that has not replaced the failed owner.
  Result find_for_final_owner(protocol::Slot slot) const {
    const Node* const claimant = find_claimant(history_, slot);
    const std::string owner = claimant == nullptr ? "" : claimant->name;
    for (const Node* node : running_) {
      if (const Result result = match_view(match_wrong_owner, *node, owner, slot)) return result;
      const protocol::NodeLine* const listed = node->view->find_owner(slot);
      const bool agrees = listed != nullptr && history_.find_name(listed->id) == owner;
      const bool should_know_owner = claimant != nullptr && node->cluster == claimant->cluster;
      if (agrees || !should_know_owner) continue;
      if (const Result result = match_view(match_old_address, *node, owner, slot)) return result;
    }
    return claimant == nullptr ? find_missing_failover(slot) : Result();
  }

  Result find_missing_failover(protocol::Slot slot) const {
    for (const Node* replica : running_) {
      const protocol::NodeLine* const line =
          replica->view->find_node(replica->view->myself().master_id);
      if (line == nullptr) continue;
      const std::string name = history_.find_name(line->id);
      const Node* const master = history_.find_node(name);
      const bool is_owner = contains_slot(line->slots, slot) ||
                            (history_.is_complete() && master && is_claimed(master->view, slot));
      if (is_owner && std::ranges::count(running_, master) == 0) {
        return match_view(match_missing_failover, *replica, name, slot);
      }
    }
    return {};
  }

  // Finds a harmful change to any slot or key, except to those of the `ignored` slots.
  Result find_any_damage(const protocol::SlotRanges& ignored = {}) const {
    return find_first({match_known_failure, match_risk}, kSlotOfChange, [&](const Change& change) {
      return !contains_slot(ignored, find_affected_slot(change));
    });
  }

  Result find_any_wrong_view() const {
    for (const Node* node : running_) {
      for (const protocol::NodeLine& line : node->view->nodes) {
        Result result = match_view(match_old_address, *node, history_.find_name(line.id));
        if (!result && !line.slots.empty()) result = find_for_final_owner(line.slots.front().first);
        if (result) return result;
      }
    }
    return {};
  }

  // Finds why a procedure or a client does not finish. The earliest kind in the list is preferred.
  Result find_for_stalled_progress() const {
    for (const Kind kind : {Kind::block, Kind::redirection, Kind::crash, Kind::refusal}) {
      if (kind == Kind::crash && !violates(properties::kProcedureTerminates)) continue;
      const auto has_kind = [&](const Change& change) { return change.kind == kind; };
      const auto matchers = {match_known_failure, match_risk, match_symptom};
      if (const Result result = find_first(matchers, kSlotOfChange, has_kind)) return result;
    }
    return {};
  }

  Result find_other_redirection(const Change& first) const {
    return find_first({match_symptom}, kSlotOfChange, [&](const Change& change) {
      return change.kind == Kind::redirection &&
             (change.node != first.node || change.args != first.args);
    });
  }

  Result find_for_undone_failover() const {
    return find_first({match_known_failure}, kSlotOfChange, [&](const Change& change) {
      return change.kind == Kind::release &&
             violation_.nodes == std::vector{change.peer, change.node};
    });
  }

  Result find_for_election() const {
    const Result reused_votes =
        find_first({match_known_failure}, kSlotOfChange, [&](const Change& change) {
          return change.reason == Change::Reason::old_votes &&
                 change.node == violation_.nodes.at(0);
        });
    return reused_votes ? reused_votes : find_first({match_invalid_election}, kSlotOfChange);
  }

  Result find_for_open_slot() const {
    if (!damage_) return {};
    for (const Node* node : running_) {
      if (!violation_.nodes.empty() && violation_.nodes[0] != node->name) continue;
      const protocol::NodeLine& myself = node->view->myself();
      for (const auto* slots : {&myself.importing, &myself.migrating}) {
        const auto open = std::ranges::find(*slots, damage_->slot, &protocol::OpenSlot::slot);
        if (open == slots->end()) continue;
        return match_view(match_open_slot, *node, history_.find_name(open->id), open->slot);
      }
    }
    return {};
  }

  // Tries the view as a whole, and then each pair of an owner and another node in it.
  Result find_for_topology_reply() const {
    const Node* const node = history_.find_node(violation_.nodes.at(0));
    if (std::ranges::count(running_, node) == 0) return {};
    if (const Result result = match_view(match_topology_reply, *node)) return result;
    for (const protocol::NodeLine& owner : node->view->nodes) {
      if (owner.slots.empty()) continue;
      for (const protocol::NodeLine& other : node->view->nodes) {
        const Result result = match_view(match_topology_reply, *node, history_.find_name(other.id),
                                         owner.slots.front().first);
        if (result) return result;
      }
    }
    return {};
  }

  Result find_for_failure_flag() const {
    for (const Node* node : running_) {
      for (const protocol::NodeLine& line : node->view->nodes) {
        for (const Matcher matcher : {match_old_address, match_failure_flag}) {
          if (const Result result = match_view(matcher, *node, history_.find_name(line.id)))
            return result;
        }
      }
    }
    return {};
  }

  const History& history_;
  const std::vector<Change>& changes_;
  const properties::Violation& violation_;
  const std::optional<Damage> damage_;  // unset if the violation has no tracked key and no slot
  const std::vector<const Node*> running_;
};

}  // namespace

Explanation explain(const History& history, const properties::Violation& violation) {
  const MechanismFinder finder(history, violation);
  const std::optional<Match> main = finder.find();
  if (!main) return {};
  const auto context = finder.find_context(*main);
  std::multimap<std::size_t, std::string> sentences = {{main->index, main->text}};
  sentences.insert(context.begin(), context.end());
  std::string text;
  for (const auto& [index, sentence] : sentences) text += (text.empty() ? "" : " ") + sentence;
  return {main->mechanism, text};
}

}  // namespace slotlab::cause
