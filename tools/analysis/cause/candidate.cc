#include "tools/analysis/cause/candidate.h"

#include <algorithm>

#include "models/properties/violation_text.h"
#include "models/protocol/key_slot.h"
#include "sim/base/assert.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"

namespace slotlab::cause {
namespace {

// Whether `change` lists the damaged key, or if that is unknown, any key of the damaged slot.
bool lists_key(const Change& change, const Damage& damage) {
  return std::ranges::any_of(change.lost_keys, [&](const std::string& key) {
    return damage.key.empty() ? protocol::key_slot(key) == damage.slot : key == damage.key;
  });
}

bool is_for_other_slots(const Change& request, protocol::Slot slot) {
  if (request.calls("SETSLOT")) return !request.is_setslot(slot);
  if (request.calls("DELSLOTS")) return !contains(request.command, std::to_string(slot));
  return request.calls("DELSLOTSRANGE") && !names_slot(request.command, slot);
}

std::string name_slot(const Candidate& c) {
  // In the model, damage.slot represents a range of slots that behave alike. Name them all.
  const auto& slots = c.violation->slots;
  const bool is_range = c.is_model_run() && slots && slots->first == c.damage.slot;
  return is_range ? properties::format_slots(*c.violation) : c.format("slot {}", c.damage.slot);
}

std::string expand_placeholder(const Candidate& c, const std::string& name) {
  if (name == "node") return mention(c.node);
  if (name == "peer") return mention(c.peer);
  if (name == "replica") return "replica " + mention_without_role(c.node);
  if (name == "slot") return name_slot(c);
  if (name == "key")
    return "the key " + printable(c.violation_names_key() ? c.damage.key : c.lost_keys.at(0));
  SIM_ASSERT(name == "command");
  const Change* const request = c.find_prior_request(
      c.node,
      {"SETSLOT NODE", "SETSLOT STABLE", "DELSLOTS", "DELSLOTSRANGE", "FLUSHSLOTS", "RESET"});
  return request ? request->name_command() : "a command";
}

}  // namespace

const History::Node* find_final_claimant(const History& history, protocol::Slot slot) {
  const std::vector<const History::Node*> running = history.list_running();
  const History::Node* claimant = nullptr;
  for (const History::Node* node : running) {
    const bool has_left_cluster = running.size() > 1 && node->view->nodes.size() == 1;
    if (has_left_cluster || !is_claimed(node->view, slot)) continue;
    if (!claimant || node->view->myself().epoch > claimant->view->myself().epoch) claimant = node;
  }
  return claimant;
}

bool Candidate::loses_key() const {
  // A change of owner cannot lose a write that is made later.
  const bool is_later = damage.lost_write && damage.lost_write->time > time + kMaxReplyLatency;
  if (is_later && (kind == Kind::release || kind == Kind::promotion)) return false;
  const bool is_rewritten = damage.lost_write && damage.lost_write->time > time;
  if (is_rewritten && kind == Kind::request) return false;  // DEL k, and then SET k
  return lists_key(*this, damage);
}

bool Candidate::is_caused_by_command() const {
  // On binaries, Reason::fix_tool only means that `--cluster fix` was running at the time.
  return reason == Reason::command || (reason == Reason::fix_tool && is_model_run());
}

bool Candidate::is_importing(const SharedView& view) const {
  return view && contains_slot(view->myself().importing, damage.slot);
}

bool Candidate::is_migrating(const SharedView& view) const {
  return view && contains_slot(view->myself().migrating, damage.slot);
}

const protocol::NodeLine* Candidate::find_owner_in_view() const {
  return view_after->find_owner(damage.slot);
}

const protocol::NodeLine* Candidate::find_peer_in_view() const {
  const auto is_peer = [&](const auto& line) { return history->find_name(line.id) == peer; };
  return peer.empty() ? nullptr : find_first_if(view_after->nodes, is_peer);
}

Candidate Candidate::at_end_of_run() const {
  return {*this, history->changes().size(), history, violation, damage};
}

const Change* Candidate::find_prior(const std::string& name, Kind wanted) const {
  return find_prior([&](const Change& each) { return each.is(wanted, name); });
}

const Change* Candidate::find_prior_for_slot(const std::string& name, Kind wanted) const {
  return find_prior(
      [&](const Change& each) { return each.is(wanted, name) && each.affects(damage.slot); });
}

const Change* Candidate::find_later(const Test& test) const {
  return find_first_if(history->changes() | std::views::drop(index + 1), test);
}

const Change* Candidate::find_prior_request(const std::string& name,
                                            const std::vector<std::string_view>& commands) const {
  return find_prior([&](const Change& each) {
    if (!each.is(Kind::request, name) || is_for_other_slots(each, damage.slot)) return false;
    return std::ranges::any_of(commands, [&](auto wanted) { return each.calls(wanted); });
  });
}

const Change* Candidate::find_acquisition_by(const std::string& name) const {
  return find_prior(
      [&](const Change& each) { return each.node == name && each.takes_slot(damage.slot); });
}

const Change* Candidate::find_prior_failover_of(const std::string& master) const {
  return find_prior([&](const Change& each) { return each.replaces(master); });
}

const Change* Candidate::find_prior_gain_by_any_master() const {
  return find_prior([&](const Change& each) { return each.is(Kind::gain, damage.slot); });
}

const Change* Candidate::find_prior_bump(const std::string& name,
                                         std::optional<protocol::Epoch> wanted) const {
  return find_prior([&](const Change& each) {
    return each.sets_epoch_of(name) && (!wanted || each.epoch_after() == *wanted);
  });
}

bool Candidate::takes_slot_later(const std::string& name) const {
  return find_later(
      [&](const Change& each) { return each.node == name && each.takes_slot(damage.slot); });
}

bool Candidate::has_owned_slot(const std::string& name) const {
  const History::Node* const other = history->find_node(name);
  return find_acquisition_by(name) != nullptr ||
         (other && is_claimed(other->first_view, damage.slot));
}

bool Candidate::stores_key_at_end(const std::string& name) const {
  const History::Node* const other = history->find_node(name);
  return other != nullptr && other->keys.contains(damage.key);
}

bool Candidate::node_may_keep_key() const {
  return is_binary_run() || !violation_names_key() || stores_key_at_end(node);
}

bool Candidate::leaves_slot_unowned() const {
  if (violation_names_key()) return false;
  return !find_final_claimant(*history, damage.slot) && !takes_slot_later(node);
}

bool Candidate::ever_stores_key(const std::string& name) const {
  if (stores_key_at_end(name)) return true;
  return std::ranges::any_of(history->changes(), [&](const Change& each) {  // or deleted it
    return each.is(Kind::deletion, name) && lists_key(each, damage);
  });
}

bool Candidate::node_deletes_key() const {
  const sim::Instant latest = time + kMaxReplyLatency;  // On binaries, a deletion is seen late.
  return find_later([&](const Change& each) {
    return each.is(Kind::deletion, node) && each.time <= latest && lists_key(each, damage);
  });
}

const AcknowledgedWrite* Candidate::find_lost_write_on(const std::string& name) const {
  if (!damage.lost_write || damage.lost_write->node != name) return nullptr;
  const auto gets_slot_before_write = [&](const Change& each) {
    if (each.node != name || each.time > damage.lost_write->time) return false;
    return each.takes_slot(damage.slot) || each.is(Kind::import, damage.slot);
  };
  return find_later(gets_slot_before_write) ? nullptr : &*damage.lost_write;
}

std::string Candidate::expand(std::string_view pattern,
                              const std::vector<std::string>& values) const {
  std::string out;
  std::size_t next_value = 0;
  for (std::size_t open = pattern.find('{'); open != pattern.npos; open = pattern.find('{')) {
    const std::size_t close = pattern.find('}');
    const std::string_view name = pattern.substr(open + 1, close - open - 1);
    std::string text =
        name.empty() ? values.at(next_value++) : expand_placeholder(*this, to_lower(name));
    if (name != to_lower(name)) text.replace(0, 1, to_upper(text.substr(0, 1)));
    out.append(pattern.substr(0, open)).append(text);
    pattern.remove_prefix(close + 1);
  }
  return out.append(pattern);
}

}  // namespace slotlab::cause
