// Follows one run and determines the damage that it leaves. Unlike a property, this depends on the
// history: a missing key may be an unreplicated write of a failed master, or a bug.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "models/node/state.h"
#include "models/properties/clients.h"
#include "models/properties/violation.h"
#include "sim/property/history.h"

namespace slotlab::properties {

// A change in a node's role, in the slots that it claims, in its keys or in its open slots.
struct Milestone {
  enum class Kind : std::uint8_t { promotion, demotion, claim, data, open_slot };
  Kind kind = Kind::claim;
  std::size_t event = 0;  // 1-based
  sim::ActorId node = sim::kNoActor;
  std::string text = {};  // "B1 replaces B as master"
};

struct Damage {
  // Of equally severe damage, an earlier kind tends to cause the later ones, and is explained.
  enum class Kind : std::uint8_t {
    undone_failover,
    data,
    unowned_slot,
    lost_shard,
    views,
    unserved_slot
  };
  Kind kind = Kind::data;
  Violation violation = {};  // with its severity
  std::size_t event = 0;     // the number of events after which it is visible
};

// Collects the facts from which classify() derives the severity of each loss.
class DamageMonitor {
 public:
  // REQUIRES: `roles` and the actors of all views are immutable and outlive the monitor, as the
  // actors of a sim::SystemSpace do.
  DamageMonitor(const ActorRoles& roles, const sim::SystemView& initial);
  // Takes over the facts of `other` in the state `view`, but not its milestones.
  DamageMonitor(const DamageMonitor& other, const sim::SystemView& view);
  DamageMonitor(const DamageMonitor&) = delete;  // The nodes point to each other.

  // Observes the state after the next event.
  void observe(const sim::SystemView& view);
  // Returns the damage by severity and Damage::Kind. `view` is the last observed state, which
  // should be quiescent.
  std::vector<Damage> list_damage(const sim::SystemView& view) const;
  // Returns how the run ends in that state. Outcome::permanent covers only the loss of data.
  Outcome measure_outcome(const sim::SystemView& view) const;

  // Rates a property without a data scope that is still violated in the last observed state.
  Rating rate_lasting_violation(std::string_view property, const sim::SystemView& view) const;
  const std::vector<Milestone>& milestones() const { return milestones_; }
  // Writes all that a later rating depends on, apart from the last observed state.
  void encode_facts(sim::Encoder& out) const;

 private:
  using Value = std::optional<std::string>;
  struct NodeHistory {
    sim::ActorId id = sim::kNoActor;
    const node::NodeState* state = nullptr;
    sim::Status status = sim::Status::up;
    bool had_fault = false;  // it was down, paused or partitioned
    // Likewise, but a failover resets this to whether a failure caused it.
    bool has_failed = false;
    bool was_reset = false;           // it has crashed or changed its role
    bool was_forced_out = false;      // the latest failover was forced
    bool was_down_at_repair = false;  // when another node took an unassigned slot
    // Equal for a master, its replicas and their successors.
    protocol::NodeId shard = protocol::kNoNode;
    // The promoted replica that has replaced this master, until this node gives up those slots.
    const NodeHistory* successor = nullptr;
    const NodeHistory* failed_predecessor = nullptr;        // the master that this one has replaced
    std::set<protocol::SlotClass> contested = {};           // claimed by both since the promotion
    std::map<std::string, std::vector<Value>> values = {};  // by key, oldest first; never empty
  };

  const std::string& name(const NodeHistory& node) const;
  void add_milestone(Milestone::Kind kind, const NodeHistory& node, const std::string& action);
  std::size_t find_last_event(Milestone::Kind up_to) const;
  void observe_role(NodeHistory& node, const node::NodeState& before);
  static void observe_loaded_keys(NodeHistory& node);
  void observe_shard(NodeHistory& node);
  void observe_failover(NodeHistory& master, const NodeHistory& successor);
  void observe_rivals(NodeHistory& promoted);
  void observe_slot(NodeHistory& node, const node::NodeState& before, protocol::SlotClass slot);
  void observe_keys(NodeHistory& node, const node::NodeState& before, protocol::SlotClass slot,
                    bool loses_memory);
  void observe_served_writes(const NodeHistory& node);
  void observe_replies(const sim::SystemView& view);
  void add_unreplicated_write(const NodeHistory& master, const std::string& key,
                              const Value& value);
  LossFacts describe_holder(const NodeHistory& node, const std::string& key) const;
  Rating rate_lost_key(const KeyStatus& key) const;
  Rating rate_stale_copy(const KeyStatus& key, bool reads_replicas) const;
  std::set<Value> list_kept_values(const KeyStatus& key) const;
  bool is_lost(const KeyStatus& key) const;
  bool is_lost_without_excuse(KeyStatus key) const;
  void measure_keys(const sim::SystemView& view, Outcome& outcome) const;
  Rating rate_unserved_slot(const Violation& violation, const sim::SystemView& view) const;
  std::optional<Violation> find_lost_data(protocol::SlotClass slot) const;
  Rating rate_gone_owner(protocol::SlotClass slot) const;
  bool is_in_gone_shard(protocol::NodeId id, const NodeHistory& member) const;
  bool is_reassigned(protocol::SlotClass slot, const NodeHistory& former_owner) const;
  bool is_left_out(protocol::SlotClass slot, const NodeHistory& former_owner) const;
  bool is_open_on_any(protocol::SlotClass slot) const;

  const ActorRoles& roles_;
  std::size_t events_ = 0;
  std::vector<NodeHistory> nodes_;
  std::vector<Milestone> milestones_;
  std::vector<Damage> damage_;  // the irreversible damage so far
  // The writes (key and value) that a failover or a crash may have destroyed.
  std::map<std::pair<std::string, Value>, LossFacts> unprotected_writes_;
  // For an unreplicated one of them, the older value that the promoted replica had, if any.
  std::map<std::pair<std::string, Value>, Value> replicated_values_;
  std::set<std::string> expiring_keys_, keys_with_bad_reply_;
};

// Describes the facts of a DamageMonitor to a search. `roles` must outlive the result.
sim::HistoryModel make_damage_history(const ActorRoles& roles);

}  // namespace slotlab::properties
