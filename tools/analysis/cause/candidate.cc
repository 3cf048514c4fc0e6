#include "tools/analysis/cause/candidate.h"

#include <algorithm>
#include <ranges>
#include <span>

#include "models/properties/names.h"
#include "models/protocol/key_slot.h"
#include "sim/base/text.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab::cause {
namespace {

bool sets_epoch(const Change& change, const std::string& node) {
  return change.is(Change::Kind::epoch, node) || change.is(Change::Kind::promotion, node);
}

// Returns the change of this kind by which a node had taken the slot from the peer to which it now
// releases it. Returns null if there is none, or if that peer has claimed the slot again.
const Change* find_undone_claim(const Candidate& release, Change::Kind kind) {
  // A source that gives up a migrating slot completes a migration. find_new_claim() can miss that,
  // because Valkey may write the destination's claim to nodes.conf only after this release.
  if (release.is_migrating(release.before)) return nullptr;
  if (release.peer.empty() || release.find_new_claim()) return nullptr;
  const Change* const claim = release.find_claim(release.node);
  return claim && claim->kind == kind && claim->peer == release.peer ? claim : nullptr;
}

// Whether `change` lists the damaged key, or if that is unknown, any key of the damaged slot.
bool lists_key(const Change& change, const Damage& damage) {
  return std::ranges::any_of(change.keys, [&](const std::string& key) {
    return damage.key.empty() ? protocol::key_slot(key) == damage.slot : key == damage.key;
  });
}

}  // namespace

const History::Node* find_claimant(const History& history, protocol::Slot slot) {
  const std::vector<const History::Node*> running = history.list_running();
  const History::Node* claimant = nullptr;
  for (const History::Node* node : running) {
    const bool has_left_cluster = running.size() > 1 && node->view->nodes.size() == 1;
    if (has_left_cluster || !is_claimed(node->view, slot)) continue;
    if (!claimant || node->view->myself().epoch > claimant->view->myself().epoch) claimant = node;
  }
  return claimant;
}

bool Candidate::has_key() const {
  // A change of owner cannot lose a write that is made later.
  const bool is_write_later = damage.write && damage.write->time > time + kMaxReplyLatency;
  if (is_write_later && (kind == Kind::release || kind == Kind::promotion)) return false;
  return lists_key(*this, damage);
}

bool Candidate::is_command() const {
  // On binaries, Reason::fix only means that `--cluster fix` was running at the time.
  return reason == Reason::command || (reason == Reason::fix && history->is_complete());
}

bool Candidate::is_importing(const SharedView& view) const {
  return view && contains_slot(view->myself().importing, damage.slot);
}

bool Candidate::is_migrating(const SharedView& view) const {
  return view && contains_slot(view->myself().migrating, damage.slot);
}

const protocol::NodeLine* Candidate::find_listed_peer() const {
  const auto line = std::ranges::find(after->nodes, peer, [&](const protocol::NodeLine& each) {
    return history->find_name(each.id);
  });
  return peer.empty() || line == after->nodes.end() ? nullptr : &*line;
}

Candidate::Voters Candidate::count_voters() const {
  Voters voters;
  for (const protocol::NodeLine& line : after->nodes) {
    if (line.slots.empty()) continue;
    const History::Node* const voter = history->find_node(history->find_name(line.id));
    if (voter != nullptr && voter->view && history->is_running(*voter)) ++voters.running;
    ++voters.total;
  }
  return voters;
}

const Change* Candidate::find_last(const Test& test) const {
  for (std::size_t i = index; i-- > 0;) {
    if (test(history->changes()[i])) return &history->changes()[i];
  }
  return nullptr;
}

const Change* Candidate::find_last(const std::string& name, Kind wanted) const {
  return find_last([&](const Change& each) { return each.is(wanted, name); });
}

const Change* Candidate::find_last_for_slot(const std::string& name, Kind wanted) const {
  return find_last([&](const Change& each) { return each.is(wanted, name) && has_slot(each); });
}

const Change* Candidate::find_next(const Test& test) const {
  for (std::size_t i = index + 1; i < history->changes().size(); ++i) {
    if (test(history->changes()[i])) return &history->changes()[i];
  }
  return nullptr;
}

const Change* Candidate::find_request(const std::string& name,
                                      const std::vector<std::string_view>& commands) const {
  return find_last([&](const Change& each) {
    return each.kind == Kind::request && each.node == name &&
           std::ranges::count(commands, abbreviate_command(join_with_spaces(each.args))) > 0;
  });
}

const Change* Candidate::find_claim(const std::string& name) const {
  return find_last(
      [&](const Change& each) { return each.node == name && each.takes_slot(damage.slot); });
}

const Change* Candidate::find_replacement(const std::string& master) const {
  return find_last([&](const Change& each) { return each.replaces(master); });
}

const Change* Candidate::find_last_gain() const {
  return find_last([&](const Change& each) { return each.kind == Kind::gain && has_slot(each); });
}

const Change* Candidate::find_new_epoch(const std::string& name,
                                        std::optional<protocol::Epoch> wanted) const {
  return find_last([&](const Change& each) {
    return sets_epoch(each, name) && (!wanted || get_epoch(each) == *wanted);
  });
}

bool Candidate::has_ever_claimed(const std::string& name) const {
  return has_claimed(name) || find_next([&](const Change& each) {
           return each.node == name && each.takes_slot(damage.slot);
         });
}

bool Candidate::has_claimed(const std::string& name) const {
  const History::Node* const other = history->find_node(name);
  return find_claim(name) != nullptr || (other && is_claimed(other->first_view, damage.slot));
}

bool Candidate::has_ever_stored(const std::string& name) const {
  const History::Node* const other = history->find_node(name);
  if (other != nullptr && other->keys.contains(damage.key)) return true;
  return std::ranges::any_of(history->changes(), [&](const Change& each) {
    return each.kind == Kind::deletion && each.node == name && lists_key(each, damage);
  });
}

bool Candidate::deletes_key() const {
  const sim::Instant latest = time + kMaxReplyLatency;
  return find_next([&](const Change& each) {
    return each.is(Kind::deletion, node) && each.time <= latest && lists_key(each, damage);
  });
}

bool Candidate::has_acknowledged(const std::string& name) const {
  if (!damage.write || damage.write->node != name) return false;
  const auto gets_slot_before_write = [&](const Change& each) {
    if (each.node != name || each.time > damage.write->time) return false;
    return each.takes_slot(damage.slot) || (each.kind == Kind::import && has_slot(each));
  };
  return find_next(gets_slot_before_write) == nullptr;
}

const Change* Candidate::find_new_claim() const {
  const Change* const claim = find_claim(peer);
  return is_after(claim, find_claim(node)) ? claim : nullptr;
}

const Change* Candidate::find_undone_promotion() const {
  const Change* const own = find_last(node, Kind::promotion);
  const bool has_peer_changed_role = is_after(find_last(peer, Kind::promotion), own) ||
                                     is_after(find_last(peer, Kind::follow), own);
  // `node` had replaced `peer`, and is now a replica again while `peer` has kept its role.
  if (own && own->peer == peer && after->myself().replica && !has_peer_changed_role) return own;
  return find_undone_claim(*this, Kind::promotion);
}

const Change* Candidate::find_undone_gain() const {
  return find_undone_promotion() ? nullptr : find_undone_claim(*this, Kind::gain);
}

const Change* Candidate::find_winning_epoch() const {
  const Change* const promotion = find_undone_promotion();
  const Change* const undone = promotion != nullptr ? promotion : find_undone_gain();
  if (undone == nullptr) return nullptr;
  const auto wins = [&](const Change& each) {
    return sets_epoch(each, peer) && get_epoch(each) >= get_epoch(*undone);
  };
  if (promotion != nullptr) {  // For a promotion, the earliest such change counts.
    const auto earlier = std::span(history->changes()).first(index);
    const auto first = std::ranges::find_if(earlier, wins);
    return first == earlier.end() ? nullptr : &*first;
  }
  const Change* const bump =
      find_last([&](const Change& each) { return wins(each) && each.reason != Reason::collision; });
  return bump != nullptr ? bump : find_last(wins);
}

const Change* Candidate::find_source_promotion() const {
  const Change* const gain = find_last_gain();
  const Change* const promotion = find_last(peer, Kind::promotion);
  if (gain == nullptr || promotion == nullptr) return nullptr;
  return gain->shard == shard && promotion->shard != shard ? promotion : nullptr;
}

const History::Node* Candidate::find_foreign_epoch() const {
  // This needs the true epoch of `peer`, which the nodes.conf of a replica does not show.
  if (reason == Reason::command || !peer_view || peer_view->myself().replica) return nullptr;
  // Slightly later changes count too, because Valkey can send a new epoch before saving it.
  protocol::Epoch greatest = peer_view->myself().epoch;
  for (const Change& each : history->changes()) {
    if (each.node != peer || each.time > time + kMaxReplyLatency || !each.after) continue;
    greatest = std::max({greatest, each.before->myself().epoch, get_epoch(each)});
  }
  // `peer` has never had an epoch above `greatest`, so a greater one comes from another node.
  const protocol::NodeLine* const listed = find_listed_owner();
  if (listed == nullptr || listed->epoch <= greatest) return nullptr;
  for (const History::Node& other : history->nodes()) {
    const bool is_foreign = other.cluster != history->find_node(node)->cluster;
    if (is_foreign && other.view && other.view->myself().epoch == listed->epoch) return &other;
  }
  return nullptr;
}

std::vector<std::string> Candidate::list_rival_importers() const {
  const auto opens = [&](const Change& each) {
    return each.kind == Kind::import && has_slot(each);
  };
  const Change* const second = find_last(opens);
  const Change* const first =
      find_last([&](const Change& each) { return opens(each) && &each != second; });
  // The last two imports must be by different shards, from one source that still owns the slot.
  if (first == nullptr || first->shard == second->shard) return {};
  if (first->peer != second->peer || !is_claimed(second->peer_view, damage.slot)) return {};
  const bool has_ended = std::any_of(first, second, [&](const Change& each) {
    return has_slot(each) && (each.kind == Kind::closure || each.kind == Kind::release);
  });
  if (has_ended) return {};
  return {first->node, second->node};
}

const Change* Candidate::find_other_vote() const {
  return find_last([&](const Change& each) {
    return each.kind == Kind::vote && each.epoch == epoch && each.shard == shard &&
           each.node != node;
  });
}

std::vector<std::string> Candidate::describe_last_changes() const {
  // The violation is a failed assertion of a script, or else a crash or hang of `node`.
  const bool has_node_failed = violation->property != properties::kScriptAssertion;
  std::vector<std::string> events;
  for (const Change& each : std::views::reverse(history->changes())) {
    if (has_node_failed && each.node != node) continue;
    std::string event = describe_change(each);
    while (event.ends_with('.')) event.pop_back();
    if (has_node_failed && each.kind == Kind::request) {
      event = node + " receives " + join_with_spaces(each.args);
    }
    if (!event.empty()) events.insert(events.begin(), event);
    if (events.size() == 3) break;
  }
  return events;
}

}  // namespace slotlab::cause
