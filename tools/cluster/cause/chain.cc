// A chain starts with the reasons that state the damage, such as the last node that gives up a
// slot. It then follows the facts that each reason has used: if a claim wins by config epoch 4, the
// reason for that epoch joins the chain.
#include "tools/cluster/cause/chain.h"

#include <algorithm>
#include <map>
#include <utility>

#include "models/properties/names.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/reason_text.h"
#include "models/protocol/slot_ranges.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::cause {
namespace chain_search {

using Entry = HistoryIndex::Entry;
using enum Effect;

Weight lower(Weight weight) {
  return weight == Weight::essential ? Weight::useful : Weight::detail;
}

bool has_trigger(Entry entry, std::initializer_list<Trigger> triggers) {
  return entry != nullptr && contains(triggers, entry->trigger);
}

// Returns null for a reason that only states the initial state.
Entry keep_if_change(Entry entry) { return has_trigger(entry, {Trigger::start}) ? nullptr : entry; }

class ChainSearch {
 public:
  ChainSearch(const ReasonLog& history, protocol::Slot slot, const std::string& key)
      : history_(history), index_(history, slot, key), slot_(slot), key_(key) {}

  // Each of these adds the reasons that state one kind of damage.

  void explain_slot() {
    const auto owners = filter_to_vector(index_.nodes(), [&](auto& n) { return serves(n, end()); });
    if (owners.empty()) return explain_missing_owner();
    for (const std::string& owner : owners) {
      if (owners.size() == 1) return explain_other_view(owner);
      const Entry gain = keep_if_change(index_.find_owner(owner, end()));
      add_with_epoch(gain, Weight::essential);
      add(last_of_any({forget_vote}), Weight::essential);
    }
  }

  // The successor can be promoted again with the same votes, which only repeats the damage. So this
  // tells the first loss that no failover back to `old_master` explains, or else the last one.
  void explain_undone_failover(const std::string& old_master, const std::string& successor) {
    Entry loss = nullptr;
    for (const RecordedReason& each : history_) {
      if (each.effect != give_up_slot || each.node != successor || each.peer != old_master)
        continue;
      loss = &each;
      if (index_.find_last(old_master, {promote}, each.event) <
          index_.find_last(successor, {promote}, each.event))
        break;
    }
    add(loss, Weight::essential);
    add(index_.find_beside(loss, {follow}), Weight::essential);
    if (loss)
      add_with_epoch(index_.find_last(successor, {promote}, loss->event), Weight::essential);
  }

  // Adds how each node has become a master, and why it has stayed one without its slots.
  void explain_masters(const std::vector<std::string>& nodes) {
    for (const std::string& node : nodes) {
      const Entry promotion = keep_if_change(index_.find_last(node, {promote}, end()));
      add(promotion, Weight::essential);
      const Entry stay = index_.find_last(node, {stay_master}, end());
      if (stay <= promotion) continue;
      const Entry last_loss = find_last_if(history_, [&](const RecordedReason& each) {
        return each.effect == give_up_slot && each.node == node && each.event == stay->event;
      });
      add(last_loss, Weight::essential);
      add(stay, Weight::essential);
    }
  }

  void explain_open_slot(const std::vector<std::string>& nodes) {
    for (const std::string& node : nodes.empty() ? index_.nodes() : nodes) {
      const Entry opening = index_.find_last(node, {start_import, start_migration}, end());
      const bool is_open = index_.is_importing(node, end()) || index_.is_migrating(node, end());
      if (!is_open || index_.is_down(node, end())) continue;
      add(opening, Weight::essential);
      compare(opening, lack_close);
      add_if_later(index_.find_last(node, {follow}, end()), opening, Weight::useful);
      add_if_later(index_.find_last(opening->peer, {follow}, end()), opening, Weight::useful);
      // A replica that has copied the state has not seen its master close the slot.
      const Entry role = index_.find_last(node, {follow}, opening->event);
      add(keep_if_change(role), Weight::detail);
      if (role)
        add(index_.find_last(role->peer, {end_import, end_migration}, end()), Weight::essential);
    }
    add(last_of_any({refuse}), Weight::essential);
  }

  void explain_failed_ask(const std::string& source, const std::string& destination) {
    explain_open_slot({source});
    add(index_.find_last(destination, {end_import}, end()), Weight::useful);
    for (const Entry promotion : index_.list({promote})) {
      if (promotion->peer == destination || promotion->node == destination)
        add(promotion, Weight::useful);
    }
  }

  void explain_key(std::optional<std::size_t> wrong_read) {
    const Entry read = wrong_read ? last_of_any({serve}) : nullptr;
    const std::string server = read && read->event == wrong_read ? read->node : find_claimant();
    write_ = find_last_write(server);
    if (write_ == nullptr) return explain_slot();
    for (const Entry loss : index_.list({store_key, remove_key, reject_key})) add_if_lost(loss);
    for (const Entry promotion : index_.list({promote})) compare_data_with_master(promotion);
    const bool has_read = read && read->event == wrong_read;
    if (!has_essential() && !(has_read && read->trigger == Trigger::replica))
      explain_unserved_value(server);
    if (has_read) explain_read(read);
    const Entry elsewhere = last_of_any({keep_keys});  // in another database
    if (has_trigger(elsewhere, {Trigger::stored_keys})) add(elsewhere, Weight::essential);
    if (!has_essential()) return explain_slot();
    if (write_->trigger == Trigger::command) add(write_, Weight::useful);
  }

  void explain_orphaned_key(const std::string& node) {
    if (index_.claims(node, end()) || !index_.find_key(node, end())) return;
    if (has_role(node, follow)) return;  // A replica only copies.
    const Entry stored = index_.find_key(node, end());
    const Entry loss = index_.find_last(node, {give_up_slot, end_import}, end());
    add(stored, loss > stored ? Weight::useful : Weight::essential);
    add_if_later(loss, stored, Weight::essential);
    add(index_.find_last(node, {abort_job}, end()), Weight::essential);
    add(last_of_any({fail_migrate}), Weight::essential);
  }

  // Adds the last redirection of each node and kind.
  void explain_redirections() {
    std::map<std::pair<std::string, Trigger>, Entry> last;
    for (const RecordedReason& each : history_) {
      if (each.effect == redirect) last.emplace(std::pair(each.node, each.trigger), &each);
    }
    for (const auto& [kind, entry] : last) add(entry, Weight::essential);
  }

  void explain_hang() {
    for (const std::string& node : index_.nodes()) add_if_blocked(node, Weight::essential);
    if (has_essential()) return;
    add(last_of_any({refuse}), Weight::essential);
    for (const std::string& node : index_.nodes()) {
      if (index_.is_down(node, end()))
        add(index_.find_last(node, {crash}, end()), Weight::essential);
    }
  }

  // Adds why no replica has replaced a master that stays down, for each such master.
  void explain_missing_failovers() {
    for (const Entry fault : index_.list({crash})) {
      const std::string& master = fault->node;
      if (index_.find_last(master, {crash, restart}, end()) != fault) continue;
      if (has_role(master, follow) || find_replacement(master, end())) continue;
      for (const std::string& node : index_.nodes()) {
        const Entry role = index_.find_last(node, {follow, promote, detach}, end());
        if (role && role->effect == follow && role->peer == master && !index_.is_down(node, end()))
          explain_missing_failover(node);
      }
    }
  }

  // The slot's data was on a master that stays down. Adds what has become of its replicas.
  void explain_lost_shard() {
    for (const Entry fault : index_.list({crash})) {
      if (!index_.claims(fault->node, end()) || !index_.is_down(fault->node, end())) continue;
      add(fault, Weight::essential);
      bool has_replica = false;
      for (const std::string& node : index_.nodes()) {
        const Entry role = index_.find_last(node, {follow, promote, detach}, fault->event);
        if (!role || role->effect != follow || role->peer != fault->node) continue;
        has_replica = true;
        add_forgetting_voters(fault->node, node);
        const Entry change = index_.find_last(node, {follow, detach, crash}, end());
        if (change > role) links_[change].weight = Weight::essential;  // without its own facts
      }
      if (!has_replica) compare(fault, crash, Trigger::no_replica);
      add(keep_if_change(index_.find_owner(find_claimant(), end())), Weight::essential);
    }
  }

  void explain_missing_failover(const std::string& replica) {
    const Entry role = index_.find_last(replica, {follow}, end());
    if (role == nullptr) return;
    add(keep_if_change(role), Weight::useful);
    const Entry change = index_.find_last(role->peer, {crash, follow, new_id}, end());
    add(change, Weight::essential);
    if (change && change->effect == follow)
      compare(change, lack_demotion, Trigger::replica, replica);
    add(index_.find_last(replica, {restart}, end()), Weight::useful);
    const Entry denial = find_last_if(history_, [&](const RecordedReason& each) {
      return each.effect == deny_vote && each.peer == replica && !has_role(each.node, follow);
    });
    const Entry attempt = index_.find_last(
        replica, {suspect, miss_quorum, mark_failed, lose_address, skip_election, request_votes},
        end());
    const bool is_forgotten = add_forgetting_voters(role->peer, replica);
    if (is_forgotten && (attempt == nullptr || attempt->effect != miss_quorum)) return;
    add(denial ? denial : attempt, Weight::essential);
    const Entry timeout = index_.find_last(replica, {abort_failover}, end());
    if (change && timeout && timeout > change) add(timeout, Weight::essential);
    if (attempt == nullptr || attempt->effect != miss_quorum) return;
    for (const Entry each : index_.list({follow, stay_master})) {  // A drained master has no vote.
      if (!index_.find_last(each->node, {follow}, 0)) add(each, Weight::useful);
    }
  }

  // Adds why the destination has lost the slot again, or has never got it.
  void explain_unmoved_slot() {
    for (const Entry loss : index_.list({give_up_slot})) {
      if (keep_if_change(index_.find_last(loss->node, {take_slot}, loss->event)))
        add(loss, Weight::essential);
    }
    if (!has_essential()) add(last_of_any({abort_job, refuse}), Weight::essential);
  }

  void explain_merge() {
    for (const Entry merge : index_.list({meet})) {
      if (!has_essential()) add(merge, Weight::essential);
    }
  }

  // Adds the last changes of the slot, or of these nodes, without claiming that they matter.
  void add_last_changes(const std::vector<std::string>& nodes, bool has_slot) {
    for (const RecordedReason& each : history_) {
      const bool is_routine =
          contains(std::array{serve, store_key, list_owner, list_epoch, count_vote, vote,
                              list_dropped, miss_messages, miss_gossip, miss_quorum, sync},
                   each.effect);
      if (is_routine || each.trigger == Trigger::start) continue;
      if (each.effect == log && each.trigger == Trigger::unknown && nodes.empty()) continue;
      const bool is_of_slot = has_slot && !each.slots.empty() && index_.is_relevant(each);
      if (is_of_slot || contains(nodes, each.node) || (nodes.empty() && !has_slot))
        links_[&each].weight = Weight::detail;
    }
  }

  bool has_essential() const {
    return std::ranges::any_of(links_,
                               [](auto& l) { return l.second.weight == Weight::essential; });
  }

  Chain make_chain() const {
    Chain chain{.kinds = relations_};
    for (const auto& [entry, link] : links_) {
      chain.sentences.push_back({entry->event, {*entry}, link.weight});
      if (entry->effect == give_up_slot && entry->trigger != Trigger::setslot &&
          index_.find_beside(entry, {follow}))
        chain.sentences.back().reasons[0].slots.clear();  // It gives up all of them.
      append_range(chain.sentences.back().reasons, link.comparisons);
      if (link.weight != Weight::essential) continue;
      chain.kinds.insert(name_reason(*entry));
      for (const auto& each : link.comparisons) {
        // What a node has not heard yet depends on timing, and makes no other kind of failure.
        if (contains(std::array{miss_messages, miss_gossip, lack_demotion}, each.effect)) continue;
        chain.kinds.insert(name_reason(each));
      }
    }
    chain.sentences = select_sentences(chain.sentences);
    return chain;
  }

 private:
  struct Link {
    Weight weight = Weight::detail;
    std::vector<protocol::Reason> comparisons = {};  // "but without slot 7"
  };

  std::size_t end() const { return index_.end(); }
  bool serves(const std::string& node, std::size_t event) const {
    return index_.claims(node, event) && !index_.is_down(node, event);
  }
  // Returns the promotion of a replica in its place, even if the node does not know of it yet.
  Entry find_replacement(const std::string& node, std::size_t event) const {
    const Entry own = index_.find_last(node, {promote}, event);
    return find_last_if(history_, [&](const RecordedReason& each) {
      return each.effect == promote && each.peer == node && &each > own && each.event <= event;
    });
  }
  bool has_role(const std::string& node, Effect role) const {
    const Entry last = index_.find_last(node, {follow, promote, detach}, end());
    return last != nullptr && last->effect == role;
  }
  Entry last_of_any(HistoryIndex::Effects effects) const {
    const std::vector<Entry> entries = index_.list(effects);
    return entries.empty() ? nullptr : entries.back();
  }
  // Returns the running node that has last taken the slot and still claims it, or "".
  std::string find_claimant() const {
    const std::vector<Entry> gains = index_.list({take_slot});
    const Entry* const last = find_last_if(gains, [&](Entry e) { return serves(e->node, end()); });
    return last ? (*last)->node : "";
  }

  // Adds the first masters that have forgotten `master` or its replica, and returns whether there
  // is one.
  bool add_forgetting_voters(const std::string& master, const std::string& replica) {
    constexpr std::size_t kMaxVoters = 2;
    std::set<std::string> voters;
    for (const Entry each : index_.list({forget})) {
      const Entry role = index_.find_last(each->node, {follow, promote, detach}, each->event);
      if ((each->peer != master && each->peer != replica) || (role && role->effect == follow))
        continue;
      if (voters.size() == kMaxVoters || !voters.insert(each->node).second) continue;
      add(each, Weight::essential);
      compare(each, lack_votes, each->peer == master ? Trigger::forget : Trigger::replica, replica);
    }
    return !voters.empty();
  }

  // Adds a reason, and those for the facts that it has used. Ignores null.
  void add(Entry entry, Weight weight) {
    if (entry == nullptr) return;
    if (entry->effect == take_slot && entry->trigger == Trigger::failover)
      return add(index_.find_beside(entry, {promote}), weight);
    if (links_.contains(entry) && links_[entry].weight <= weight) return;
    links_[entry].weight = weight;
    if (entry->trigger == Trigger::disk)
      return add(index_.find_beside(entry, {crash, restart}), weight);
    if (entry->trigger == Trigger::stored_keys) {
      const Entry forgotten =
          index_.find_last(entry->node, {end_import, give_up_slot}, entry->event);
      if (has_trigger(forgotten, {Trigger::disk})) add(forgotten, weight);
      return add(index_.find_beside(entry, {promote, restart}), weight);
    }
    if (entry->effect == take_slot && !index_.is_relevant(*entry) && weight == Weight::essential &&
        !has_trigger(index_.find_last(entry->node, {take_slot}, end()), {Trigger::setslot}))
      relations_.insert("other-slot");
    switch (entry->effect) {
      case give_up_slot:
        return add_facts_of_loss(entry, weight);
      case list_owner:
      case keep_owner:
        return add_facts_of_view(entry, weight);
      case new_epoch:
      case keep_epoch:
        return add_facts_of_epoch(entry, weight);
      case remove_key:
      case store_key:
        return add_facts_of_key(entry, weight);
      case follow:
        return add(index_.find_beside(entry, {give_up_slot}), weight);
      case promote:
        return add_facts_of_promotion(entry);
      case resume_writes:
        return add(index_.find_beside(entry, {abort_job}), lower(weight));
      default:
        return;
    }
  }
  void add_if_later(Entry entry, Entry earlier, Weight weight) {
    if (entry != nullptr && entry > earlier) add(entry, weight);
  }
  // Adds how a node has taken the slot, and what it has decided about its config epoch.
  void add_with_epoch(Entry gain, Weight weight) {
    add(gain, weight);
    add(index_.find_beside(gain, {new_epoch, keep_epoch}), weight);
  }
  // Adds a clause that compares the node of `entry`, which is in the chain, with another.
  void compare(Entry entry, Effect effect, Trigger trigger = {}, const std::string& peer = {}) {
    auto& comparisons = links_.at(entry).comparisons;
    if (contains(comparisons, effect, &protocol::Reason::effect)) return;
    comparisons.push_back(
        {.effect = effect,
         .trigger = trigger,
         .node = entry->node,
         .peer = peer.empty() ? entry->peer : peer,
         .slots = effect == lack_claim ? entry->slots : protocol::SlotRanges{{slot_, slot_}},
         .keys = {key_}});
  }

  // Adds why `node` has had this config epoch. Adds nothing if it has had it from the start.
  void add_epoch_origin(const std::string& node, protocol::Epoch epoch, Entry before,
                        Weight weight) {
    add(find_last_if(history_,
                     [&](const RecordedReason& each) {
                       return each.effect == new_epoch && each.node == node &&
                              each.epoch == epoch && each.event <= before->event;
                     }),
        weight);
  }

  // Returns how another shard has taken the slot that a promotion inherits, if one has.
  Entry find_missed_gain(Entry promotion) const {
    const Entry gain = find_last_if(history_, [&](const RecordedReason& each) {
      return each.event < promotion->event && each.takes_slot(slot_);
    });
    const bool is_missed = keep_if_change(gain) && gain->trigger != Trigger::failover &&
                           gain->node != promotion->peer && gain->node != promotion->node &&
                           index_.claims(gain->node, promotion->event);
    return is_missed && index_.claims(promotion->node, promotion->event) ? gain : nullptr;
  }

  void add_facts_of_promotion(Entry promotion) {
    std::set<std::string> voters;
    Entry last = index_.find_last(promotion->node, {count_vote}, promotion->event);
    while (last && promotion->trigger == Trigger::election) {
      if (!voters.insert(last->peer).second) compare(promotion, lack_votes, {}, last->peer);
      last =
          last->count > 1 ? index_.find_last(last->node, {count_vote}, last->event - 1) : nullptr;
    }
    if (const Entry gain = find_missed_gain(promotion))
      compare(promotion, lack_demotion, Trigger::failover, gain->node);
  }

  void add_facts_of_epoch(Entry entry, Weight weight) {
    add(index_.find_beside(entry, {promote}), weight);
    if (entry->trigger != Trigger::command) add(index_.find_beside(entry, {take_slot}), weight);
    if (entry->trigger == Trigger::not_importing)
      add(index_.find_last(entry->node, {end_import}, entry->event), lower(weight));
    const Entry replacement = find_replacement(entry->node, entry->event);
    if (entry->trigger == Trigger::import && replacement &&
        index_.find_last(entry->node, {follow, detach}, entry->event) < replacement) {
      const bool has_restarted = index_.find_last(entry->node, {restart}, entry->event) != nullptr;
      compare(entry, lack_demotion, has_restarted ? Trigger::disk : Trigger::unknown,
              replacement->node);
    }
    if (entry->trigger != Trigger::collision) return;
    add_epoch_origin(entry->node, entry->rival_epoch, entry, weight);
    add_epoch_origin(entry->peer, entry->rival_epoch, entry, lower(weight));
  }

  // Adds why the claim of entry->peer has its config epoch, and why a third node passes on one
  // that is not true.
  void add_facts_of_claim(Entry entry, Weight weight) {
    if (has_trigger(entry, {Trigger::claim, Trigger::update, Trigger::greater_epoch}))
      add_epoch_origin(entry->peer, entry->epoch, entry, weight);
    if (entry->trigger == Trigger::update && !index_.claims(entry->peer, entry->event))
      add(keep_if_change(index_.find_owner(entry->sender, entry->event)), weight);
  }

  // Returns the node from which the slot is imported, or else the owner that `gain` replaces.
  const std::string& find_source(Entry gain) const {
    if (!index_.is_importing(gain->node, gain->event - 1)) return gain->former;
    return index_.find_last(gain->node, {start_import}, gain->event - 1)->peer;
  }

  void add_facts_of_loss(Entry loss, Weight weight) {
    if (loss->peer.empty()) {
      add(index_.find_beside(loss, {new_id}), weight);
      return add_if_later(last_of_any({refuse}), loss,
                          lower(weight));  // It may have ended a repair.
    }
    const Entry peers_gain = index_.find_last(loss->peer, {take_slot}, loss->event);
    if (index_.is_down(loss->peer, loss->event)) {
      compare(loss, lack_claim, Trigger::permanent);
    } else if (index_.is_relevant(*loss) && !index_.claims(loss->peer, loss->event) &&
               index_.find_last(loss->peer, {take_slot}, end()) == peers_gain) {
      const bool is_direct = loss->trigger == Trigger::claim;  // The message is the peer's own.
      const Trigger former_claim = is_direct ? Trigger::late : Trigger::dropped;
      compare(loss, lack_claim, peers_gain ? former_claim : Trigger::unknown);
      // It matters how the peer has lost the slot, unless it has handed it over as planned.
      const Entry peers_loss = index_.find_last(loss->peer, {give_up_slot}, loss->event);
      if (peers_gain && !has_trigger(peers_loss, {Trigger::setslot}) &&
          peers_gain->trigger != Trigger::start)
        add(peers_loss, weight);
    }
    if (has_trigger(loss, {Trigger::setslot, Trigger::unknown})) {
      const Entry abort = index_.find_last(loss->peer, {end_import}, end());
      if (peers_gain) return;
      const Entry replacement = find_replacement(loss->peer, end());
      if (replacement == nullptr || abort < replacement) add(abort, weight);
      if (replacement == nullptr || index_.claims(replacement->node, replacement->event)) return;
      add(replacement, lower(weight));
      return compare(replacement, lack_slot);
    }
    add_facts_of_claim(loss, weight);
    const Entry role = index_.find_last(loss->peer, {follow, promote, detach}, loss->event);
    if (role && role->effect == follow) add(keep_if_change(role), Weight::detail);
    const Entry own_gain = keep_if_change(index_.find_last(loss->node, {take_slot}, loss->event));
    add_with_epoch(own_gain, weight);
    add_epoch_origin(loss->node, loss->rival_epoch, loss, own_gain ? weight : Weight::detail);
    if (peers_gain > own_gain) add(keep_if_change(peers_gain), weight);
    if (own_gain && keep_if_change(peers_gain) && weight == Weight::essential &&
        !find_source(own_gain).empty() && find_source(own_gain) == find_source(peers_gain))
      relations_.insert("same-source");
    if (loss->trigger == Trigger::granted)
      add(index_.find_last(loss->node, {pause_writes}, loss->event), lower(weight));
  }

  void add_facts_of_view(Entry entry, Weight weight) {
    if (entry->trigger == Trigger::importing)
      return add(index_.find_last(entry->node, {start_import}, entry->event), lower(weight));
    if (entry->effect == keep_owner) {
      add(keep_if_change(index_.find_owner(entry->node, entry->event)), weight);
      return add_with_epoch(keep_if_change(index_.find_owner(entry->peer, entry->event)), weight);
    }
    if (entry->trigger == Trigger::successor)
      add(index_.find_last(entry->peer, {promote}, entry->event), weight);
    add_facts_of_claim(entry, weight);
    // A view that returns to an earlier owner makes sense only with the change that it undoes.
    if (entry->event > 0)
      add(keep_if_change(index_.find_owner(entry->node, entry->event - 1)), weight);
  }

  void add_facts_of_key(Entry entry, Weight weight) {
    if (entry->trigger == Trigger::sync) {
      const Entry role = keep_if_change(index_.find_last(entry->node, {follow}, entry->event));
      // The demotion explains the loss, unless the master's promotion already does.
      const Entry promotion = index_.find_last(entry->peer, {promote}, entry->event);
      const bool is_replaced =
          promotion != nullptr && role != nullptr && promotion->peer == entry->node;
      if (!is_replaced || !holds(entry->node, promotion->event)) add(role, Weight::essential);
      return;
    }
    if (entry->effect != remove_key || has_trigger(entry, {Trigger::command, Trigger::migrate}))
      return;
    Entry cause = index_.find_beside(entry, {give_up_slot, abort_job, promote, follow});
    if (cause == nullptr && entry->trigger == Trigger::atomic)
      cause = index_.find_last(entry->node, {give_up_slot, abort_job}, entry->event);
    add(cause, weight);
  }

  // Slots.

  void explain_missing_owner() {
    for (const std::string& node : index_.nodes()) {
      Entry last = index_.find_last(node, {take_slot, give_up_slot}, end());
      // What a node has on its disk only matters if it starts again.
      if (has_trigger(last, {Trigger::disk}) && index_.is_down(node, end()))
        last = index_.find_last(node, {take_slot}, end());
      if (last == nullptr) continue;
      const Entry loss = last->effect == take_slot ? index_.find_last(node, {crash}, end()) : last;
      if (loss == nullptr || is_handed_over(loss)) continue;
      if (loss->effect == give_up_slot) {
        add(loss, Weight::essential);
      } else {
        explain_missing_successor(last, loss);
      }
    }
    if (!has_essential()) add(last_of_any({new_id}), Weight::essential);
  }

  // Whether a running node has the slot at the time of `loss` or later, so that its loss counts.
  bool is_handed_over(Entry loss) const {
    return std::ranges::any_of(index_.list({take_slot}), [&](Entry gain) {
      return gain->node != loss->node &&
             (gain > loss || (gain->node == loss->peer && serves(gain->node, loss->event) &&
                              loss->trigger != Trigger::granted));
    });
  }

  // The node has taken the slot in `gain`, and has not returned from `fault`.
  void explain_missing_successor(Entry gain, Entry fault) {
    add(keep_if_change(gain), Weight::useful);
    const std::vector<Entry> promotions = index_.list({promote});
    if (const Entry* found =
            find_last_if(promotions, [&](Entry e) { return e->peer == gain->node; })) {
      add(fault, Weight::detail);
      return add_promotion_without_slot(*found);
    }
    add(fault, Weight::essential);
    bool has_replica = false;
    for (const std::string& node : index_.nodes()) {
      if (!has_role(node, follow) || index_.is_down(node, end())) continue;
      if (index_.find_last(node, {follow}, end())->peer != gain->node) continue;
      has_replica = true;
      explain_missing_failover(node);
    }
    if (has_replica) return;
    compare(fault, crash, Trigger::no_replica);
    const Entry repair = find_last_if(history_, [&](const RecordedReason& each) {
      return &each > fault && each.effect == take_slot && each.trigger == Trigger::command;
    });
    if (repair == nullptr) return;
    for (const RecordedReason& each : history_) {
      if (each.effect == take_slot && each.event == repair->event) add(&each, Weight::useful);
    }
    compare(repair, lack_slot, Trigger::command);
  }

  void add_promotion_without_slot(Entry promotion) {
    add(promotion, Weight::essential);
    const Entry view = keep_if_change(index_.find_owner(promotion->node, promotion->event));
    const bool has_missed_it = !view && index_.find_beside(promotion, {miss_gossip});
    compare(promotion, lack_slot, has_missed_it ? Trigger::late : Trigger::unknown);
    add(view, Weight::essential);
    if (has_missed_it) add_missed_messages(promotion, miss_gossip);
  }

  // Says why the messages of its old master have not reached a promoted replica.
  void add_missed_messages(Entry promotion, Effect kind) {
    const Entry missed = index_.find_beside(promotion, {kind});
    if (missed == nullptr) return;
    if (!index_.is_down(missed->peer, missed->event))
      return compare(promotion, kind, missed->trigger);
    const Entry fault = index_.find_last(missed->peer, {crash}, missed->event);
    add(fault, Weight::useful);
    const bool was_sent = missed->trigger != Trigger::timeout;
    compare(fault, kind, was_sent ? Trigger::permanent : Trigger::claim, missed->node);
  }

  // Explains why the first running node that does not list `owner` lists another.
  void explain_other_view(const std::string& owner) {
    for (const std::string& node : index_.nodes()) {
      const Entry view = index_.find_owner(node, end());
      if (view == nullptr || view->peer == owner || index_.is_down(node, end())) continue;
      const Entry refusal = index_.find_last(node, {keep_owner}, end());
      const bool has_refused = refusal > view && refusal->peer == owner;
      if (has_refused) add(find_first_like(refusal), Weight::essential);
      add(has_refused ? keep_if_change(view) : view, Weight::essential);
      add(keep_if_change(index_.find_owner(owner, end())), Weight::useful);
      if (has_refused) return;
      if (index_.is_importing(node, end()))
        add(index_.find_last(node, {start_import}, end()), Weight::essential);
      return add(find_last_if(history_,
                              [&](const RecordedReason& each) {
                                const bool separates = contains(
                                    std::array{forget, lose_address, partition}, each.effect);
                                return separates && std::minmax(each.node, each.peer) ==
                                                        std::minmax(node, owner);
                              }),
                 Weight::essential);
    }
  }

  // A node refuses a claim with every heartbeat. Returns the first time since its view has changed.
  Entry find_first_like(Entry refusal) const {
    const Entry view = index_.find_owner(refusal->node, end());
    const std::vector<Entry> all = index_.list({keep_owner});
    return *find_first_if(all, [&](Entry e) {
      return e > view && e->node == refusal->node && e->peer == refusal->peer &&
             e->trigger == refusal->trigger;
    });
  }

  // Keys.

  // Returns what clients should see: their last write, or else the initial value. A deletion counts
  // as a write only if `server` still has the key. Otherwise, it is why the key is missing.
  Entry find_last_write(const std::string& server) const {
    Entry last = nullptr;
    for (const Entry each : index_.list({store_key, remove_key})) {
      const bool is_write = each->trigger == Trigger::command &&
                            (each->effect == store_key || index_.find_key(server, end()));
      const bool is_owners = each->trigger == Trigger::start && index_.claims(each->node, 0);
      if (is_write || is_owners || last == nullptr) last = each;
    }
    return last;
  }

  // Whether the node has the result of `write_`. Binaries show only whether they have the key.
  bool holds(const std::string& node, std::size_t event) const {
    const Entry stored = index_.find_key(node, event);
    if (write_->effect == remove_key) return stored == nullptr && event >= write_->event;
    return stored != nullptr && stored->value == write_->value;
  }

  void add_lack_of_key(Entry entry) {
    const Entry stored = index_.find_key(entry->node, entry->event);
    // Of a binary that has some value, it is known only in the end that this is not the last one.
    if (stored && stored->value.empty() && last_of_any({take_slot})->event > entry->event) return;
    compare(entry, lack_key, stored ? Trigger::command : Trigger::unknown);
  }

  // Adds a change of the key if it destroys a copy of `write_` that no owner has.
  void add_if_lost(Entry change) {
    if (change->effect == reject_key) return add(change, Weight::essential);
    if (change <= write_ || change->event == 0 || change->trigger == Trigger::replication) return;
    if (change->effect == remove_key && change->trigger == Trigger::migrate) return;
    if (change->effect == store_key && change->value.empty()) return;
    if (!holds(change->node, change->event - 1) || holds(change->node, change->event)) return;
    // That a binary's replica has followed its master in deleting a key shows only at its
    // promotion.
    const Entry promotion = index_.find_beside(change, {promote});
    if (change->trigger == Trigger::unknown && promotion && !holds(promotion->peer, change->event))
      return;
    const auto keeps_it = [&](const std::string& node) {
      return holds(node, change->event) && !find_replacement(node, change->event) &&
             !index_.is_down(node, change->event) &&
             (index_.claims(node, change->event) || index_.is_importing(node, change->event));
    };
    if (std::ranges::any_of(index_.nodes(), keeps_it)) return;
    const auto stores_it = [&](const std::string& node) {
      return holds(node, end()) && !has_role(node, follow) && !index_.is_down(node, end());
    };
    if (write_->effect == store_key && std::ranges::any_of(index_.nodes(), stores_it))
      return;  // only unreachable
    add(change, change->trigger == Trigger::sync ? Weight::useful : Weight::essential);
    const Entry loss = index_.find_beside(change, {give_up_slot});
    if (loss == nullptr) add_arrival(change->node, change->event - 1);
    if (loss == nullptr || loss->peer.empty() || change->effect != remove_key) return;
    if (!index_.find_key(loss->peer, loss->event)) {
      compare(change, lack_key, Trigger::lost_slot, loss->peer);
    } else if (write_->trigger == Trigger::command && !holds(loss->peer, loss->event)) {
      compare(change, lack_key, Trigger::late, loss->peer);
    }
    if (write_->trigger == Trigger::command && write_->node == change->node)
      add(index_.find_last(change->node, {resume_writes}, write_->event), Weight::essential);
  }

  // Adds a MIGRATE of the node that never returns, and why its target does not reply.
  void add_if_blocked(const std::string& node, Weight weight) {
    const Entry last = find_last_if(history_, [&](const RecordedReason& each) {
      const bool ends = each.effect == remove_key && each.trigger == Trigger::migrate;
      return each.node == node &&
             (ends || contains(std::array{send_keys, fail_migrate, crash}, each.effect));
    });
    if (last == nullptr || last->effect != send_keys) return;
    const auto is_opposite = [&](const auto& link) {
      return link.first->effect == send_keys && link.first->node == last->peer &&
             link.first->peer == node;
    };
    add(last, weight);
    if (const auto* const opposite = find_first_if(links_, is_opposite))
      compare(std::max(last, opposite->first), lack_reply);
    add(find_last_if(history_,
                     [&](auto& e) { return e.effect == pause_writes && e.node == last->peer; }),
        weight);
  }

  // Adds the MIGRATE that has brought the key to a node.
  void add_arrival(const std::string& node, std::size_t event) {
    const Entry stored = index_.find_key(node, event);
    if (has_trigger(stored, {Trigger::migrate})) add(stored, Weight::useful);
  }

  // Adds a promotion if the replica lacks what its master needs to serve the key.
  void compare_data_with_master(Entry promotion) {
    const std::string &replica = promotion->node, &master = promotion->peer;
    const std::size_t event = promotion->event;
    const bool has_value = holds(replica, event) || holds(replica, event - 1);
    if (write_ > promotion) {  // A master that has been replaced may accept a write.
      if (write_->node == master && index_.find_last(master, {promote}, write_->event) < promotion)
        add(promotion, Weight::essential);
    } else if (holds(master, event) && !has_value) {
      add(promotion, Weight::essential);
      add_lack_of_key(promotion);
      add_arrival(master, event);
      return add_missing_sync(promotion);
    }
    // On Valkey, a replica executes SETSLOT NODE first, and a claim can then undo that.
    const Entry view = index_.find_owner(replica, event);
    const Entry end_of_import = index_.find_last(master, {end_import}, event);
    const bool is_undone = view && view->effect == list_owner && view->former == master;
    if ((index_.claims(master, event) || is_undone) && !index_.claims(replica, event)) {
      if (has_value) add_promotion_without_slot(promotion);
    } else if ((index_.is_importing(master, event) ||
                has_trigger(end_of_import, {Trigger::disk})) &&
               !index_.is_importing(replica, event)) {
      if (!has_value || index_.claims(replica, event)) return;
      add(promotion, Weight::essential);
      compare(promotion, lack_import);
      if (has_trigger(end_of_import, {Trigger::disk})) add(end_of_import, Weight::useful);
      add_arrival(master, event);
      add_if_later(index_.find_last(replica, {sync}, event),
                   index_.find_last(master, {start_import}, event), Weight::essential);
    } else if (index_.is_migrating(master, event) && !index_.is_migrating(replica, event)) {
      if (!index_.claims(replica, event) || holds(replica, end())) return;
      const Entry opening = index_.find_last(master, {start_migration}, event);
      if (write_ < promotion && !holds(opening->peer, event)) return;  // An ASK would not help.
      add(promotion, Weight::essential);
      if (!find_missed_gain(promotion)) compare(promotion, lack_migration);
    }
  }

  void add_missing_sync(Entry promotion) {
    const Entry last = index_.find_last(promotion->node, {follow, restart, sync}, promotion->event);
    if (keep_if_change(last) == nullptr || last->effect == sync) {
      const Entry rejection = index_.find_last(promotion->node, {reject_key}, promotion->event);
      if (rejection == nullptr) add_missed_messages(promotion, miss_messages);
      return;
    }
    compare(promotion, lack_sync);
    links_[last].weight = Weight::essential;  // without its own facts, which concern other slots
  }

  // No copy is destroyed, so explains why clients are not sent to the node that has it.
  void explain_unserved_value(const std::string& server) {
    for (const std::string& node : index_.nodes()) {
      const bool is_holder =
          write_->effect == remove_key ? node == write_->node : holds(node, end());
      if (node == server || !is_holder || (has_role(node, follow) && node != write_->node))
        continue;
      if (index_.claims(node, end()) && has_role(server, follow)) continue;  // see explain_read()
      const Entry stored = index_.find_key(node, end());
      const Entry loss = index_.find_last(node, {give_up_slot}, end());
      add(loss, Weight::essential);
      if (!loss && !index_.is_importing(node, end()))
        add(index_.find_last(node, {end_import}, end()), Weight::essential);
      if (index_.is_down(node, end()))
        add(index_.find_last(node, {crash}, end()), Weight::essential);
      add(stored, loss ? Weight::useful : Weight::essential);
      if (write_->trigger == Trigger::command)
        add(index_.find_last(node, {resume_writes}, write_->event), Weight::essential);
      add(last_of_any({fail_migrate}), Weight::useful);
      add_if_blocked(node, Weight::useful);
    }
    if (server.empty() || holds(server, end()) || has_role(server, follow)) return;
    const Entry gain = keep_if_change(index_.find_owner(server, end()));
    add(gain, Weight::essential);
    if (links_.contains(gain)) add_lack_of_key(gain);
    if (gain == nullptr) add(index_.find_last(server, {end_migration}, end()), Weight::essential);
  }

  void explain_read(Entry read) {
    add(read, has_essential() ? Weight::useful : Weight::essential);
    if (holds(read->node, end())) return;
    if (write_->effect == store_key) {
      add_lack_of_key(read);
    } else {
      add_arrival(read->node, read->event);
    }
    // The writer may have taken the slot from a node that still serves it.
    const Entry gain = index_.find_owner(write_->node, write_->event);
    if (gain && gain->effect == take_slot && gain->former == read->node &&
        gain > index_.find_owner(read->node, read->event)) {
      add(gain, Weight::useful);
      compare(read, lack_demotion, Trigger::claim, gain->node);
    }
    const bool replies_nil =
        !index_.is_migrating(read->node, end()) && !index_.find_key(read->node, end());
    if (read->trigger != Trigger::replica) {
      const Entry closing = index_.find_last(read->node, {end_migration}, end());
      if (replies_nil && has_trigger(closing, {Trigger::command})) add(closing, Weight::useful);
      const Link* const promotion =
          find_or_null(links_, index_.find_last(read->node, {promote}, end()));
      const bool has_lost_state =
          links_.contains(closing) || (promotion && contains(promotion->comparisons, lack_migration,
                                                             &protocol::Reason::effect));
      const Entry ask = last_of_any({redirect});
      if (read->trigger == Trigger::importing && has_trigger(ask, {Trigger::missing_key}))
        add(ask, Weight::useful);
      const Entry opening = index_.find_last(read->node, {start_migration}, end());
      if (index_.is_migrating(read->node, end()) && opening->peer == read->node)
        compare(read, lack_migration, Trigger::owner);
      if (replies_nil && has_lost_state) compare(read, lack_migration, Trigger::missing_key);
      return;
    }
    const std::string& master = index_.find_last(read->node, {follow}, end())->peer;
    const Entry removal = index_.find_last(master, {remove_key}, end());
    if (replies_nil &&
        (index_.is_migrating(master, end()) || has_trigger(removal, {Trigger::migrate}))) {
      compare(read, lack_migration, Trigger::missing_key);
      add(removal, Weight::essential);
    } else {
      add(keep_if_change(write_), Weight::essential);
    }
  }

  const ReasonLog& history_;
  const HistoryIndex index_;
  const protocol::Slot slot_;
  const std::string key_;
  Entry write_ = nullptr;            // see find_last_write()
  std::set<std::string> relations_;  // between reasons, for Chain::kinds
  std::map<Entry, Link> links_;      // in the order of the history
};

void explain_damage(ChainSearch& search, const properties::Violation& violation,
                    std::optional<std::size_t> wrong_read, const std::vector<std::string>& all) {
  const std::string& check = violation.detected_by();
  const std::vector<std::string>& nodes = violation.nodes;
  if (check == properties::kNoAccidentalMerge) return search.explain_merge();
  if (check == properties::kOneMasterPerShard) return search.explain_masters(nodes);
  if (check == properties::kNoUndoneFailover && nodes.size() == 2)
    return search.explain_undone_failover(nodes[0], nodes[1]);
  if (check == properties::kNoOpenSlots || check == properties::kMigrationPeersAreMasters)
    return search.explain_open_slot({nodes.begin(), nodes.begin() + !nodes.empty()});
  if (check == properties::kReplicasHaveMaster && !nodes.empty())
    return search.explain_missing_failover(nodes[0]);
  if (check == properties::kValidRedirections) return;  // The violation names the broken rule.
  if (check == properties::kNoOrphanedKeys) {
    for (const std::string& node : all) search.explain_orphaned_key(node);
    if (search.has_essential()) return;
  }
  if (!violation.key.empty()) return search.explain_key(wrong_read);
  if (check == properties::kNoLostWrites) search.explain_lost_shard();
  if (violation.slots && !search.has_essential()) search.explain_slot();
  if (search.has_essential()) return;
  if (check == properties::kSlotsServed && nodes.size() == 2)
    search.explain_failed_ask(nodes[0], nodes[1]);
  if (check == properties::kSlotsMoved) search.explain_unmoved_slot();
  if (check == properties::kBoundedRedirects) search.explain_redirections();
  if (check == properties::kProcedureTerminates) search.explain_hang();
}

}  // namespace chain_search

protocol::Slot select_slot(const properties::Violation& violation) {
  return violation.slots ? violation.slots->first : protocol::key_slot(violation.key);
}

std::vector<Chain::Sentence> select_sentences(std::vector<Chain::Sentence> all) {
  std::ranges::stable_sort(all, {}, &Chain::Sentence::event);
  std::vector<Chain::Sentence> merged;
  for (const Chain::Sentence& each : all) {
    Chain::Sentence* same = find_first_if(merged, [&](const Chain::Sentence& other) {
      return other.event == each.event &&
             (each.reasons.empty() || other.reasons[0].node == each.reasons[0].node);
    });
    if (same == nullptr) same = &merged.emplace_back(Chain::Sentence{each.event});
    same->weight = std::min(same->weight, each.weight);
    append_range(same->reasons, each.reasons);
  }
  constexpr std::array<std::size_t, 4> kRoomByWeight = {kMaxSentences, kMaxSentences, 5, 4};
  while (!merged.empty()) {  // The oldest of the least important goes first.
    const auto least = std::ranges::max_element(merged, {}, &Chain::Sentence::weight);
    if (merged.size() <= kRoomByWeight[static_cast<std::size_t>(least->weight)]) break;
    merged.erase(least);
  }
  return merged;
}

std::vector<std::string> describe_chain(const Chain& chain) {
  std::vector<std::string> sentences;
  for (const Chain::Sentence& sentence : chain.sentences)
    append_if_absent(sentences, describe_reasons(sentence.reasons));
  return sentences;
}

std::vector<Chain::Sentence> explain_slot_damage(const ReasonLog& history,
                                                 const properties::Outcome& outcome,
                                                 const properties::Violation& explained,
                                                 protocol::SlotRange slots) {
  const bool is_unowned = contains_slot(outcome.unowned_slots, slots.first) &&
                          explained.property != properties::kSlotHasOwner;
  const bool is_refused =
      !explained.key.empty() && outcome.unowned_slots.empty() && !outcome.refused_slots.empty();
  if (!is_unowned && !is_refused) return {};
  const Chain chain = find_chain(
      history, {.property = is_unowned ? properties::kSlotHasOwner : properties::kSlotsServed,
                .slots = slots});
  return chain.kinds.empty() ? std::vector<Chain::Sentence>() : chain.sentences;
}

std::vector<Chain::Sentence> explain_missing_failovers(const ReasonLog& history,
                                                       protocol::Slot slot) {
  chain_search::ChainSearch search(history, slot, /*key=*/{});
  search.explain_missing_failovers();
  return search.make_chain().sentences;
}

std::vector<Chain::Sentence> add_failovers(const ReasonLog& history, const Chain& chain) {
  std::vector<Chain::Sentence> sentences = chain.sentences;
  std::set<std::string> promoted;
  for (const RecordedReason& each : history) {
    const auto is_alike = [&](const RecordedReason& other) {
      return other.effect == Effect::promote && other.node == each.node;
    };
    const bool is_told_promotion =
        each.effect == Effect::promote &&
        (promoted.insert(each.node).second || &each == find_last_if(history, is_alike));
    const bool is_handover = each.effect == Effect::take_slot && each.trigger == Trigger::atomic;
    if ((is_told_promotion || is_handover) &&
        !contains(sentences, each.event, &Chain::Sentence::event))
      sentences.push_back({each.event, {each}});
  }
  for (const Chain::Sentence& each : std::vector(sentences)) {
    const protocol::Reason* const promotion =
        find_by(each.reasons, &protocol::Reason::effect, Effect::promote);
    if (promotion == nullptr || promotion->trigger != Trigger::election) continue;
    const auto is_about_master = [&](const RecordedReason& reason) {
      return reason.effect == Effect::mark_failed && reason.peer == promotion->peer &&
             reason.event < each.event;
    };
    // The replica acts on its last mark, which comes from the latest declaration before it.
    const RecordedReason* const own = find_last_if(history, [&](const RecordedReason& reason) {
      return is_about_master(reason) && reason.node == promotion->node;
    });
    const RecordedReason* const mark = find_last_if(history, [&](const RecordedReason& reason) {
      return own && &reason <= own && is_about_master(reason) && reason.trigger != Trigger::gossip;
    });
    if (mark && !contains(sentences, mark->event, &Chain::Sentence::event))
      sentences.push_back({mark->event, {*mark}});
  }
  return sentences;
}

std::vector<std::string> list_minority_replicas(const Chain& chain) {
  std::vector<std::string> replicas;
  for (const Chain::Sentence& sentence : chain.sentences) {
    if (contains(sentence.reasons, Effect::miss_quorum, &protocol::Reason::effect))
      append_if_absent(replicas, sentence.reasons.front().node);
  }
  std::ranges::sort(replicas);
  return replicas;
}

Chain find_chain(const ReasonLog& history, const properties::Violation& violation,
                 std::optional<std::size_t> wrong_read) {
  const bool has_slot = violation.slots || !violation.key.empty();
  const protocol::Slot slot = select_slot(violation);
  chain_search::ChainSearch search(history, slot, violation.key);
  explain_damage(search, violation, wrong_read, HistoryIndex(history, slot, {}).nodes());
  if (!search.has_essential()) search.add_last_changes(violation.nodes, has_slot);
  return search.make_chain();
}

}  // namespace slotlab::cause
