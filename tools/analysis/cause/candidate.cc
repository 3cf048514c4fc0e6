#include "tools/analysis/cause/candidate.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/violation_text.h"
#include "models/protocol/key_slot.h"
#include "sim/base/assert.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"

namespace slotlab::cause {
namespace {

// Whether `change` lists the damaged key, or if that is unknown, any key of the damaged slot.
bool lists_key(const Change& change, const Damage& damage) {
  return std::ranges::any_of(change.keys, [&](const std::string& key) {
    return damage.key.empty() ? protocol::key_slot(key) == damage.slot : key == damage.key;
  });
}

std::string name_slot(const Candidate& c) {
  // In the model, damage.slot represents a range of slots that behave alike. Name them all.
  const auto& slots = c.violation->slots;
  const bool is_range = c.is_model() && slots && slots->first == c.damage.slot;
  return is_range ? properties::format_slots(*c.violation) : c.format("slot {}", c.damage.slot);
}

std::string expand_placeholder(const Candidate& c, const std::string& name) {
  if (name == "node") return mention(c.node);
  if (name == "peer") return mention(c.peer);
  if (name == "replica") return "replica " + mention_without_role(c.node);
  if (name == "slot") return name_slot(c);
  if (name == "key") return "the key " + printable(c.is_about_key() ? c.damage.key : c.keys.at(0));
  SIM_ASSERT(name == "command");
  const Change* const request = c.find_request(
      c.node,
      {"SETSLOT NODE", "SETSLOT STABLE", "DELSLOTS", "DELSLOTSRANGE", "FLUSHSLOTS", "RESET"});
  return request ? request->name_command() : "a command";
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
  return reason == Reason::command || (reason == Reason::fix && is_model());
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
    return each.is(Kind::request, name) && std::ranges::count(commands, each.name_command()) > 0;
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
    return each.sets_epoch_of(name) && (!wanted || get_epoch(each) == *wanted);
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
  return std::ranges::any_of(history->changes(), [&](const Change& each) {  // or deleted it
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

bool Candidate::has_write_after_claim() const {
  const Change* const claim = find_new_claim();
  return claim && has_acknowledged(node) && damage.write->time >= claim->time;
}

bool Candidate::has_peer_lost_slot() const {
  const bool is_replaced = find_next([&](const Change& each) { return each.replaces(peer); });
  return has_claimed(peer) && (!peer_claims() || (is_peer_down && !is_replaced));
}

bool Candidate::has_listed_master() const {
  return find_last([&](const Change& each) {
    return each.is(Kind::owner_update, node) && each.peer == peer && has_slot(each);
  });
}

bool Candidate::misses_import() const {
  // A missed importing state can lose keys, but it does not explain a slot without an owner.
  if (!is_about_key() && violates(properties::kSlotHasOwner)) return false;
  return is_importing(peer_view) && !is_importing(after) && !has_listed_master();
}

std::string Candidate::expand(std::string_view pattern,
                              const std::vector<std::string>& values) const {
  std::string out;
  std::size_t next_value = 0;
  for (std::size_t open = pattern.find('{'); open != pattern.npos; open = pattern.find('{')) {
    const std::size_t close = pattern.find('}');
    const std::string_view name = pattern.substr(open + 1, close - open - 1);
    std::string value =
        name.empty() ? values.at(next_value++) : expand_placeholder(*this, to_lower(name));
    if (name != to_lower(name)) value.replace(0, 1, to_upper(value.substr(0, 1)));
    out.append(pattern.substr(0, open)).append(value);
    pattern.remove_prefix(close + 1);
  }
  return out.append(pattern);
}

}  // namespace slotlab::cause
