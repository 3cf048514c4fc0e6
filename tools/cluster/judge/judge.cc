// This file finds the facts of each loss. properties::classify() turns them into its severity.
#include "tools/cluster/judge/judge.h"

#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/properties/violation_kinds.h"

namespace slotlab::cluster {
namespace {

using properties::claims, properties::classify, properties::is_master, properties::OutcomeKind;
using protocol::kNoNode, protocol::SlotClass;

// A node in the end, and its past.
struct FinalNode {
  const node::NodeState& state;  // For one that is down, it has only what it has saved.
  sim::Status status;
  bool is_member;
  const RecordedNode& past;
  std::size_t shard;

  const node::DurableState& config() const { return state.config; }
  protocol::NodeId id() const { return config().me; }
  protocol::NodeId master() const { return config().nodes.at(id()).master; }
  bool is_live() const { return status <= sim::Status::paused; }
  bool is_gone() const { return status == sim::Status::permanently_down; }
  // Returns the other end of its open slot, or kNoNode.
  protocol::NodeId find_peer(SlotClass slot) const {
    const protocol::NodeId to = config().migrating_to[slot];
    return to != kNoNode ? to : config().importing_from[slot];
  }
};

class Judge {
 public:
  Judge(const EndSnapshot& end, const Recorder& recorder)
      : end_(end), roles_(end.roles), recorder_(recorder) {
    static const RecordedNode kUnrecorded;  // such as an identity that a node has given up
    const std::vector<RecordedNode>& recorded = recorder.nodes();
    for (const sim::ActorId id : roles_.nodes) {
      const auto index = find_index(recorded, end.view.system().name(id), &RecordedNode::name);
      nodes_.push_back({properties::node_state(end.view, id), properties::status(end.view, id),
                        properties::is_member(roles_, end.view, id),
                        index ? recorded[*index] : kUnrecorded,
                        index ? recorded[*index].shard : recorded.size() + sim::index(id)});
      if (index && nodes_.back().is_gone()) gone_.insert(*index);
    }
    for (const FinalNode& node : nodes_) {
      const auto has_moved = [&](SlotClass slot) {
        return claims(node.config(), slot) && is_reassigned(slot, node);
      };
      const auto was_added = [&](SlotClass slot) {
        return is_added(slot, node) && has_moved(slot);
      };
      if (node.is_gone() && find_slot(roles_, has_moved))
        partly_reassigned_[node.id()] = find_slot(roles_, was_added).has_value();
    }
  }

  Judgement judge() && {
    judge_past_violations();
    judge_keys();
    judge_owners();
    for (const UnservedSlots& unserved : end_.unserved_slots) judge_unserved_slots(unserved);
    sort_damage();
    for (const Violation& each : end_.violations)
      add(Damage::Kind::property, each, rate_property(each));
    if (!recorder_.had_fault()) revoke_failover_excuses();
    sort_damage();
    for (const char* name : {properties::kReplicasHaveMaster, properties::kOneMasterPerShard})
      outcome_.is_unfinished |= !properties::find_property(name)->is_true(roles_, end_.view);
    outcome_.is_unfinished |= end_.procedure.has_remaining_work || outcome_.has_open_slot;
    for (const Damage& each : result_.damage) {
      outcome_.is_unfinished |= each.violation.severity > sim::Severity::transient;
      if (each.violation.severity == sim::Severity::permanent)
        outcome_.permanent = std::max(outcome_.permanent, each.violation.outcome());
    }
    outcome_.permanent = std::min(outcome_.permanent, outcome_.kind());
    return std::move(result_);
  }

 private:
  Damage& add(Damage::Kind kind, Violation violation, const Rating& rating) {
    violation.set_rating(rating);
    return result_.damage.emplace_back(Damage{kind, std::move(violation)});
  }

  // Without a fault, the procedure itself has caused a failover and its damage. The workload of a
  // script is background traffic, of which any failover can drop the latest writes.
  void revoke_failover_excuses() {
    using enum properties::Excuse::Kind;
    for (Damage& each : result_.damage) {
      if (contains(std::array{unreplicated_write, stale_master}, each.violation.excuse.kind) &&
          each.violation.detected_by() != properties::kWorkloadValues)
        each.violation.set_rating({});
    }
  }

  // A failure is best explained by its cause, and documented damage by the excuse of its worst
  // part.
  void sort_damage() {
    std::ranges::stable_sort(result_.damage, std::greater(), [](const Damage& each) {
      const Violation& violation = each.violation;
      return std::tuple(violation.severity,
                        violation.excuse.empty() ? OutcomeKind::done : violation.outcome(),
                        -static_cast<int>(each.kind), violation.outcome());
    });
  }

  const std::string& get_name(const FinalNode& node) const { return node_name(roles_, node.id()); }
  bool any_node(const auto& matches) const { return std::ranges::any_of(nodes_, matches); }
  bool is_open(SlotClass slot) const {
    return any_node([&](auto& node) { return node.is_live() && node.find_peer(slot) != kNoNode; });
  }
  bool has_replica(const FinalNode& master) const {
    return any_node([&](auto& node) { return !node.is_gone() && node.master() == master.id(); });
  }
  // Whether a replica has outlived the master, even if it has left the shard since.
  bool has_left_copy(const FinalNode& master) const {
    const auto survives = [&](const auto& copy) { return !gone_.contains(copy.first); };
    return has_replica(master) || std::ranges::any_of(master.past.copies, survives);
  }

  // Keys.

  void judge_past_violations() {
    for (const Violation& each : recorder_.past_violations()) {
      const bool is_gone = any_node([&](const FinalNode& node) {
        return node.is_gone() && node.past.name == each.excuse.holder;
      });
      const bool is_revoked = each.excuse.kind == properties::Excuse::Kind::only_copy && !is_gone;
      add(each.key.empty() ? Damage::Kind::undone_failover : Damage::Kind::data, each,
          is_revoked ? Rating{} : Rating{each.severity, each.excuse})
          .is_lost_with_node = is_gone && !is_volatile(each.excuse);
    }
  }

  static bool is_volatile(const properties::Excuse& excuse) {
    return excuse.kind == properties::Excuse::Kind::volatile_write;
  }

  static bool may_hold(const FinalNode& node, KnownKey key, const KeyContents& contents) {
    return std::ranges::any_of(contents, [&](const KeyContent& each) {
      return each != kKeyAbsent &&
             (node.past.keys.holds(key, each) || node.past.unreadable.contains(key));
    });
  }

  // Returns a master, or a replica whose master is gone, that stores one of these contents.
  const FinalNode* find_holder(KnownKey key, const KeyContents& contents) const {
    return find_first_if(nodes_, [&](const FinalNode& node) {
      return !node.is_gone() && node.is_member && may_hold(node, key, contents) &&
             !any_node([&](auto& peer) { return !peer.is_gone() && peer.id() == node.master(); });
    });
  }

  // A fault that has lost the latest value does not explain why the whole key is gone.
  Rating rate_loss(KnownKey key, const KeyContents& valid) const {
    if (!find_holder(key, kExistence))
      return recorder_.rate_wrong_read(key, valid, true, {}, gone_);
    return recorder_.rate_wrong_read(key, valid, /*is_nil=*/false, {}, gone_);
  }

  // Whether other damage explains why no node replies: the slot has no running owner, or the
  // cluster is down. A read follows ASK even then, so the failure of that has another cause.
  bool is_unserved(KnownKey key) const {
    const std::optional<SlotClass> slot = roles_.slots.find_class(key.slot);
    const FinalNode* const owner = find_first_if(nodes_, [&](const FinalNode& node) {
      return slot && node.status == sim::Status::up && claims(node.config(), *slot);
    });
    if (!owner) return true;
    const bool is_redirected = owner->find_peer(*slot) != kNoNode && !owner->past.keys.find(key);
    return !is_redirected && any_node([](const FinalNode& node) {
      return node.status == sim::Status::up && node.is_member && !node.state.memory.state_ok;
    });
  }

  // Counts the key, and returns its violation without a description, if it has one of its own.
  std::optional<Damage> judge_key(const FailedRead& read, KnownKey key,
                                  properties::SlotKeys& counts) {
    const bool is_initial = read.origin == FailedRead::Origin::initial;
    const FinalNode* const holder = find_holder(key, read.valid);
    const bool is_lost = !holder && (read.has_reply || !read.valid.contains(kKeyAbsent) ||
                                     recorder_.is_destroyed(key, read.valid));
    const Rating loss = is_lost ? rate_loss(key, read.valid) : Rating{};
    // Any failover or restart can lose the latest writes of the traffic. That says nothing about
    // the operation.
    const bool is_lag = read.origin == FailedRead::Origin::traffic &&
                        (loss.excuse.kind == properties::Excuse::Kind::unreplicated_write ||
                         is_volatile(loss.excuse));
    if (holder || is_lost) (holder ? result_.unreadable_keys : result_.lost_keys).push_back(key);
    if (holder) {
      (is_initial ? counts.unreadable : counts.unreadable_writes) += read.weight;
      if (!is_initial) outcome_.holder = get_name(*holder);
    } else if (is_lost && is_initial && !find_holder(key, kExistence)) {
      ++counts.lost;
    } else if (is_lost) {
      result_.lost_writes.push_back(key);
      (is_lag ? result_.unreplicated_writes : counts.lost_writes) += read.weight;
    }
    Rating rating = loss;
    if (read.has_reply && !(is_lost && loss.excuse.empty())) {
      rating = recorder_.rate_wrong_read(key, read.valid, read.is_nil, read.node, gone_);
    } else if (!is_lost) {
      const bool is_explained = !holder || is_unserved(key);
      result_.has_unknown_key |= is_explained && holder && holder->past.unreadable.contains(key);
      if (is_explained) return std::nullopt;
      rating = recorder_.rate_loss(key, kKeyExists, gone_);
    }
    if (is_lag && !rating.excuse.empty()) return std::nullopt;
    Damage damage{.is_resumable = is_resumable(key.slot)};
    damage.violation.set_rating(rating);
    // If only the loss has an excuse, the violation is that an older value cannot be read.
    damage.violation.key_outcome = is_lost && rating.excuse.empty() == loss.excuse.empty()
                                       ? OutcomeKind::data_loss
                                       : OutcomeKind::outage;
    damage.is_lost_with_node = is_lost && !is_volatile(loss.excuse) && any_node([&](auto& node) {
                                 return node.is_gone() && may_hold(node, key, read.valid);
                               });
    return damage;
  }

  void judge_keys() {
    std::map<protocol::Slot, properties::SlotKeys> slots;
    for (const properties::SlotKeys& each : end_.keys) slots[each.slot] = each;
    for (const FailedRead& read : end_.failed_reads) {
      std::set<std::tuple<properties::Excuse::Kind, OutcomeKind, bool>> kinds;  // with an example
      for (const KnownKey key : read.keys) {
        properties::SlotKeys& counts = slots[key.slot];
        counts.slot = key.slot;
        std::optional<Damage> damage = judge_key(read, key, counts);
        if (!damage) continue;
        const Violation rated = damage->violation;
        if (!kinds.emplace(rated.excuse.kind, rated.key_outcome, damage->is_lost_with_node).second)
          continue;
        Violation& violation = damage->violation = read.violation;
        violation.key = recorder_.keys().name(key);
        violation.set_rating({rated.severity, rated.excuse});
        violation.key_outcome = rated.key_outcome;
        if (violation.kind == Violation::Kind::unreadable_key && !find_holder(key, read.valid))
          violation.kind = Violation::Kind::lost_key;
        result_.damage.push_back(std::move(*damage));
      }
    }
    for (const auto& [slot, counts] : slots) outcome_.add_keys(counts);
  }

  // Slots.

  LossFacts describe_master(const FinalNode& node) const {
    const bool is_replaced = node.past.is_stale();
    return {
        .holder = get_name(node),
        .successor = is_replaced ? recorder_.nodes()[node.past.replacement->successor].name : "",
        .holder_was_master = is_master(node.config()),
        .holder_is_gone = node.is_gone() && !node.past.is_shut_down};
  }

  // Whether the shard of `member` includes the node `id`, and all of it is permanently down.
  bool is_in_gone_shard(protocol::NodeId id, const FinalNode& member) const {
    return any_node([&](auto& node) { return node.shard == member.shard && node.id() == id; }) &&
           !any_node([&](auto& node) { return node.shard == member.shard && !node.is_gone(); });
  }

  // Whether the live nodes have given a slot to another node than `former_owner`. If its whole
  // shard is gone, it does not matter which of its failovers they have heard of.
  bool is_reassigned(SlotClass slot, const FinalNode& former_owner) const {
    bool has_owner = false;
    for (const FinalNode& node : nodes_) {
      const protocol::NodeId owner = node.config().owner[slot];
      if (!node.is_live() || owner == kNoNode) continue;
      if (owner == former_owner.id() || is_in_gone_shard(owner, former_owner)) return false;
      has_owner = true;
    }
    return has_owner;
  }

  bool is_added(SlotClass slot, const FinalNode& former_owner) const {
    const protocol::SlotRange range = roles_.slots.range(slot);
    return std::ranges::any_of(former_owner.past.added_slots, [&](protocol::SlotRange added) {
      return added.first <= range.last && range.first <= added.last;
    });
  }

  // Whether a recovery by hand has reassigned other slots of `former_owner`, but not `slot`.
  bool is_left_out(SlotClass slot, const FinalNode& former_owner) const {
    const auto lacks_owner = [&](const FinalNode& node) {
      return node.is_live() && node.is_member && node.config().owner[slot] == kNoNode;
    };
    const bool* const has_added_slot = find_or_null(partly_reassigned_, former_owner.id());
    return has_added_slot && (*has_added_slot || any_node(lacks_owner));
  }

  // Rates a slot that only permanently down nodes claim, if any.
  Rating rate_gone_owner(SlotClass slot) const {
    for (const FinalNode& node : nodes_) {
      if (!claims(node.config(), slot) || is_left_out(slot, node)) continue;
      LossFacts facts = describe_master(node);
      facts.slots = format_slot_class(roles_, slot);
      facts.was_served_later = is_reassigned(slot, node);
      if (is_in_gone_shard(node.id(), node)) facts.successor.clear();
      facts.is_only_copy = !has_left_copy(node);
      if (Rating rating = classify(facts); !rating.excuse.empty()) return rating;
    }
    return {};
  }

  // The data of a slot is lost with a master that stays down without a successor: if no replica of
  // it runs, or if another shard has taken the slot without a migration. In the second case, known
  // keys are judged one by one instead.
  void judge_lost_data(SlotClass slot) {
    const protocol::SlotRange range = roles_.slots.range(slot);
    for (const FinalNode& master : nodes_) {
      const node::DurableState& last = master.config();
      if (!master.is_gone() || master.past.is_stale() || !claims(last, slot)) continue;
      const bool may_have_moved = !is_added(slot, master) && (roles_.has_atomic_migration ||
                                                              last.migrating_to[slot] != kNoNode);
      const bool has_new_owner =
          any_node([&](auto& node) { return !node.is_gone() && claims(node.config(), slot); });
      const bool has_known_keys =
          range.size() == 1 && recorder_.keys().by_slot().contains(range.first);
      if (has_new_owner ? may_have_moved || has_known_keys : has_replica(master)) continue;
      LossFacts facts = describe_master(master);
      facts.is_only_copy = !has_left_copy(master);
      outcome_.lost_slots.push_back(range);
      append_if_absent(outcome_.lost_masters, get_name(master));
      add(Damage::Kind::lost_shard,
          at_slot(roles_, slot,
                  {.property = properties::kNoLostWrites,
                   .kind = Violation::Kind::lost_shard,
                   .nodes = {get_name(master)},
                   .key_outcome = OutcomeKind::data_loss}),
          classify(facts))
          .is_lost_with_node = true;
      return;
    }
  }

  void judge_owners() {
    protocol::SlotSet required(protocol::kSlots);  // with one class for each slot
    for (const auto [first, last] : end_.required_slots) required.add(first, last + 1u);
    std::map<std::string, SlotRanges> claimed;
    for (SlotClass slot = 0; slot < roles_.slots.count(); ++slot) {
      const protocol::SlotRange range = roles_.slots.range(slot);
      outcome_.has_open_slot |= is_open(slot);
      if (required.next(range.first) != range.first) continue;
      const bool is_anchor = roles_.anchor_owner[slot] != sim::kNoActor;
      if (const auto unowned = check_owner(roles_, end_.view, slot)) {
        add(Damage::Kind::unowned_slot, *unowned, rate_gone_owner(slot));
        if (!is_anchor) outcome_.unowned_slots.push_back(range);
      } else if (const auto dispute = check_agreement(roles_, end_.view, slot)) {
        outcome_.is_unfinished = true;
        // A node ignores gossip about a slot that it is importing.
        const LossFacts facts{.is_unfinished = is_open(slot),
                              .was_interrupted = end_.procedure.was_interrupted};
        if (!end_.is_partitioned) add(Damage::Kind::views, *dispute, classify(facts));
      }
      if (!is_anchor) judge_lost_data(slot);
      for (const FinalNode& node : nodes_) {
        if (node.is_gone() && claims(node.config(), slot)) claimed[get_name(node)].push_back(range);
      }
    }
    for (const auto& [master, slots] : claimed) {
      if (count_slots(slots) > 1 && slots == outcome_.unowned_slots) outcome_.down_master = master;
    }
  }

  // Whether the remaining steps of an interrupted migration would find its source and its
  // destination as the earlier steps have left them. Only then can they end an outage.
  bool is_resumable(protocol::Slot number) const {
    const std::optional<SlotClass> slot = roles_.slots.find_class(number);
    std::set<protocol::NodeId> ends;
    for (const FinalNode& node : nodes_) {
      if (slot && is_master(node.config()) && node.find_peer(*slot) != kNoNode)
        ends.insert({node.id(), node.find_peer(*slot)});
    }
    const auto is_unchanged = [&](const FinalNode& node) {
      return ends.contains(node.id()) && node.is_live() && !node.past.was_reset;
    };
    return !ends.empty() && std::ranges::count_if(nodes_, is_unchanged) == std::ssize(ends);
  }

  void judge_unserved_slots(const UnservedSlots& unserved) {
    const auto& [slots, violation] = unserved;
    const std::string& first = violation.nodes.front();
    if (violation.kind == Violation::Kind::full_node) {
      append_range(outcome_.full_slots, slots);
      append_if_absent(outcome_.full_masters, first);
      add(Damage::Kind::unserved_slot, violation,
          classify({.holder = first, .was_filled = end_.procedure.filled_nodes.contains(first)}));
      return;
    }
    const bool is_refused = violation.kind == Violation::Kind::refusing_owner;
    append_range(is_refused ? outcome_.refused_slots : outcome_.unwritable_slots, slots);
    if (is_refused) append_if_absent(outcome_.refusing_masters, first);
    if (!cluster_down_) cluster_down_ = rate_property({.property = properties::kStateOk});
    const bool is_down =
        contains(violation.nodes, cluster_down_->excuse.holder) || any_node([&](auto& node) {
          return node.is_live() && !node.state.memory.state_ok &&
                 contains(violation.nodes, get_name(node));
        });
    const protocol::Slot slot = slots.front().first;
    const bool was_interrupted =
        end_.procedure.was_interrupted || contains_slot(end_.procedure.interrupted_slots, slot);
    add(Damage::Kind::unserved_slot, violation,
        is_down
            ? *cluster_down_
            : classify({.is_unfinished = is_resumable(slot), .was_interrupted = was_interrupted}));
  }

  // Properties. Most are violated because of some damage, and are as severe as that.

  static bool explains(const Damage& damage, const Violation& violation) {
    using enum Damage::Kind;
    const std::string& name = violation.detected_by();
    if (name == properties::kSlotHasOwner) return damage.kind == unowned_slot;
    if (name == properties::kSlotsServed) return damage.kind == unserved_slot;
    if (name == properties::kViewsAgree) return damage.kind == unowned_slot || damage.kind == views;
    if (damage.kind != data) return false;
    if (name == properties::kLinearizable) return damage.violation.detected_by() == name;
    return name != properties::kNoOrphanedKeys && damage.violation.key == violation.key;
  }

  // While a slot is open, its destination stores keys without owning them.
  bool has_orphans_in_closed_slot() const {
    return find_slot(roles_,
                     [&](SlotClass slot) {
                       return !is_open(slot) && any_node([&](const FinalNode& node) {
                         return node.is_live() && is_master(node.config()) &&
                                !claims(node.config(), slot) && !node.state.keys[slot].empty();
                       });
                     })
        .has_value();
  }

  Rating rate_property(const Violation& violation) const {
    using namespace properties;
    if (violation.severity != sim::Severity::permanent)
      return {violation.severity, violation.excuse};
    const std::string& property = violation.detected_by();
    const Procedure& procedure = end_.procedure;
    if (property == kSlotsMoved) {  // That is no damage, so even a refusal or any fault excuses it.
      return classify({.is_unfinished = true,
                       .was_interrupted = procedure.has_stopped || recorder_.had_fault()});
    }
    // One slot without an owner can take the cluster down.
    for (SlotClass slot = 0; property == kStateOk && slot < roles_.slots.count(); ++slot) {
      if (any_node([&](auto& node) { return !node.is_gone() && claims(node.config(), slot); }))
        continue;
      if (Rating rating = rate_gone_owner(slot); !rating.excuse.empty()) return rating;
    }
    const Damage* const cause = find_first_if(
        result_.damage, [&](const Damage& each) { return explains(each, violation); });
    if (cause && !cause->violation.excuse.empty())
      return {cause->violation.severity, cause->violation.excuse};
    const PropertyInfo* const row = find_property(property);
    if (property == kSlotsServed || (row && row->scope == Scope::data)) return {};
    // A partition explains differing views, but not a slot that no node claims.
    return classify(
        {.is_partitioned = property != kSlotHasOwner && end_.is_partitioned,
         .is_unfinished = procedure.pending_properties.contains(property) ||
                          property == kNoOpenSlots ||
                          (property == kNoOrphanedKeys && !has_orphans_in_closed_slot()),
         .was_interrupted = procedure.was_interrupted});
  }

  static inline const KeyContents kExistence = {KeyContent(kKeyExists)};

  const EndSnapshot& end_;
  const properties::ActorRoles& roles_;
  const Recorder& recorder_;
  std::vector<FinalNode> nodes_;
  std::set<NodeIndex> gone_;
  // The gone masters that have lost some slot, and whether ADDSLOTS has taken one.
  std::map<protocol::NodeId, bool> partly_reassigned_;
  std::optional<Rating> cluster_down_;  // that of state-ok, once it has been needed
  Judgement result_;
  properties::Outcome& outcome_ = result_.outcome;
};

}  // namespace

// An interruption excuses an unfinished migration only until a recovery has finished.
Procedure describe_procedure(const properties::ActorRoles& roles, const sim::SystemView& view) {
  const auto is_done = [&](sim::ActorId id) {
    return properties::get_operator(view, id).is_done();
  };
  Procedure procedure{
      .was_interrupted = operator_aborted(roles, view) && !procedure_done(roles, view),
      .has_stopped = !std::ranges::all_of(roles.operators, is_done)};
  for (const sim::FaultRule& rule : view.system().spec().faults) {
    if (rule.kind != sim::FaultKind::out_of_memory) continue;
    for (const sim::ActorId id : rule.actors) procedure.filled_nodes.insert(view.system().name(id));
  }
  return procedure;
}

Judgement judge(const EndSnapshot& end, const Recorder& recorder) {
  return Judge(end, recorder).judge();
}

properties::Outcome report_outcome(properties::Outcome outcome,
                                   const std::optional<Violation>& worst) {
  const bool has_failed = worst && worst->severity == sim::Severity::permanent;
  outcome.is_unfinished |= has_failed;
  outcome.permanent = has_failed ? std::clamp(worst->outcome(), outcome.permanent, outcome.kind())
                                 : OutcomeKind::done;
  return outcome;
}

}  // namespace slotlab::cluster
