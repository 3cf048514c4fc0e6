#include "tools/analysis/cause/candidate.h"

#include <algorithm>
#include <ranges>

#include "models/properties/names.h"
#include "models/protocol/key_slot.h"
#include "sim/base/text.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab::cause {
namespace {

bool sets_epoch(const Change& change, const std::string& node) {
  return (change.kind == Change::Kind::epoch || change.kind == Change::Kind::promotion) &&
         change.node == node;
}

bool takes_slot(const Change& change, const std::string& node, protocol::Slot slot) {
  return (change.kind == Change::Kind::gain || change.kind == Change::Kind::promotion) &&
         change.node == node && contains_slot(change.slots, slot);
}

// Whether `change` lists the damaged key, or if that is unknown, any key of the damaged slot.
bool lists_key(const Change& change, const Damage& damage) {
  return std::ranges::any_of(change.keys, [&](const std::string& key) {
    return damage.key.empty() ? protocol::key_slot(key) == damage.slot : key == damage.key;
  });
}

}  // namespace

const History::Node* find_claimant(const History& history, protocol::Slot slot) {
  const auto is_visible = [&](const History::Node& node) {
    return node.view && history.is_running(node);
  };
  const bool has_several = std::ranges::count_if(history.nodes(), is_visible) > 1;
  const History::Node* claimant = nullptr;
  for (const History::Node& node : history.nodes()) {
    if (!is_visible(node) || !is_claimed(node.view, slot)) continue;
    if (has_several && node.view->nodes.size() == 1) continue;  // It has left the cluster.
    if (claimant == nullptr || node.view->myself().epoch > claimant->view->myself().epoch) {
      claimant = &node;
    }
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
  int running = 0, total = 0;
  for (const protocol::NodeLine& line : after->nodes) {
    if (line.slots.empty()) continue;
    const History::Node* const voter = history->find_node(history->find_name(line.id));
    if (voter != nullptr && voter->view && history->is_running(*voter)) ++running;
    ++total;
  }
  return {.running = running, .total = total};
}

const Change* Candidate::find_last(const Test& test) const {
  for (std::size_t i = index; i-- > 0;) {
    if (test(history->changes()[i])) return &history->changes()[i];
  }
  return nullptr;
}

const Change* Candidate::find_last(const std::string& name, Kind wanted) const {
  return find_last([&](const Change& each) { return each.kind == wanted && each.node == name; });
}

const Change* Candidate::find_last_for_slot(const std::string& name, Kind wanted) const {
  return find_last([&](const Change& each) {
    return each.kind == wanted && each.node == name && has_slot(each);
  });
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
  return find_last([&](const Change& each) { return takes_slot(each, name, damage.slot); });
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
  return has_claimed(name) ||
         find_next([&](const Change& each) { return takes_slot(each, name, damage.slot); });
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
  const auto deletes_at_once = [&](const Change& each) {
    return each.kind == Kind::deletion && each.node == node &&
           each.time <= time + kMaxReplyLatency && lists_key(each, damage);
  };
  return find_next(deletes_at_once) != nullptr;
}

bool Candidate::has_acknowledged(const std::string& name) const {
  if (!damage.write || damage.write->node != name) return false;
  const auto gets_slot_before_write = [&](const Change& each) {
    const bool is_import = each.kind == Kind::import && each.node == name && has_slot(each);
    return (is_import || takes_slot(each, name, damage.slot)) && each.time <= damage.write->time;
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
  // Or else `node` has got the slot by replacing `peer`, and returns it without a migration.
  const Change* const claim = find_claim(node);
  const bool is_undone = claim && !peer.empty() && claim->peer == peer && !find_new_claim();
  return is_undone && claim->kind == Kind::promotion && !is_migrating(before) ? claim : nullptr;
}

const Change* Candidate::find_undone_gain() const {
  const Change* const claim = find_claim(node);
  // A migrating source undoes nothing. It can seem to, because Valkey may save the destination's
  // claim only after the source has given up the slot.
  if (claim == nullptr || claim->kind != Kind::gain || is_migrating(before)) return nullptr;
  const bool is_undone = !peer.empty() && claim->peer == peer && !find_new_claim();
  return is_undone && !find_undone_promotion() ? claim : nullptr;
}

const Change* Candidate::find_winning_epoch() const {
  const Change* const promotion = find_undone_promotion();
  const Change* const undone = promotion != nullptr ? promotion : find_undone_gain();
  if (undone == nullptr) return nullptr;
  const auto wins = [&](const Change& each) {
    return sets_epoch(each, peer) && get_epoch(each) >= get_epoch(*undone);
  };
  if (promotion != nullptr) {  // For a promotion, the earliest such change counts.
    const Change* const end = history->changes().data() + index;
    const Change* const first = std::find_if(history->changes().data(), end, wins);
    return first == end ? nullptr : first;
  }
  const Change* const bump =
      find_last([&](const Change& each) { return wins(each) && each.reason != Reason::collision; });
  return bump != nullptr ? bump : find_last(wins);
}

const Change* Candidate::find_source_promotion() const {
  const Change* const gain = find_last_gain();
  const Change* const promotion = find_last(peer, Kind::promotion);
  return gain && gain->shard == shard && promotion && promotion->shard != shard ? promotion
                                                                                : nullptr;
}

const History::Node* Candidate::find_foreign_epoch() const {
  // The nodes.conf of a replica does not show its own epoch, which `fix` can raise.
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
  if (first == nullptr || first->shard == second->shard || first->peer != second->peer ||
      !is_claimed(second->peer_view, damage.slot)) {
    return {};
  }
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
