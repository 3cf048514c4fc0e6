// Executes single actions on the tables of a SystemSpace. Unlike Space::expand(), it computes only
// the transitions that are asked for. It takes no locks, so the space must not be shared between
// threads. Returned spans stay valid as long as the space.
// ERRORS: all functions that compute transitions propagate BudgetExceeded from a BudgetScope.
#pragma once

#include <array>
#include <cstring>
#include <deque>
#include <span>
#include <vector>

#include "sim/statespace/system_tables.h"
#include "sim/statespace/work_meter.h"

namespace slotlab::sim {

class SuccessorBuilder;

struct GlobalState {
  std::vector<Id> components;  // see SystemSpace
  Fingerprint fingerprint = 0;
};

// A fair step, with a copy of the fields that a scheduler reads in most states.
struct ScheduledTimer {
  std::uint64_t wait_us = 0;  // the longest delay
  StepCode code = 0;
  LinkId link = kNoLink;        // EnabledAction::required_link
  ActorId receiver = kNoActor;  // of `link`
  bool is_call = false;         // Guard::reachable
  std::uint8_t no_op_slot = 0;  // of `link`

  // What a scheduler has found out about the step without reading an open input, or kUnknown.
  Id heartbeat = kUnknown;     // its message, if it is a heartbeat
  Id ignored_by = kUnknown;    // a local state of the receiver in which it never has an effect
  Id full_channel = kUnknown;  // a state of `link` that has no capacity
};

// The steps of one actor in one local state and environment.
struct StepList {
  std::span<const EnabledAction> steps = {};
  std::vector<ScheduledTimer> timers = {};  // the fair ones, in the same order
  std::uint64_t min_wait_us = UINT64_MAX;   // of these
  bool has_unfair_action = false;           // an unfair step, or one whose reply can be dropped
};

class Stepper {
 public:
  // REQUIRES: the tables do not drop inert messages.
  Stepper(SystemTables& tables, WorkMeter& meter);

  const SystemTables& tables() const { return tables_; }
  const EnvironmentInfo& environment(const GlobalState& state) const {
    return tables_.environments[state.components[0]];
  }
  Id local_id(const GlobalState& state, ActorId actor) const {
    return state.components[tables_.state_component(actor)];
  }
  const LocalState& local_state(const GlobalState& state, ActorId actor) const {
    return tables_.cache.state(actor, local_id(state, actor));
  }
  std::uint32_t phase(const GlobalState& state, ActorId actor) const {
    return summarize(state, actor).phase;
  }
  bool has_message(const GlobalState& state, LinkId link) const {
    return state.components[tables_.link_component(link)] != 0;
  }
  // Whether the receiver would accept a message from `link`.
  bool can_receive(const GlobalState& state, LinkId link) const {
    if (!environment(state).can_deliver[link]) return false;
    const ActorId receiver = tables_.receivers[link];
    return !summarize(state, receiver).is_blocked ||
           !tables_.is_blocked_on_link(receiver, local_id(state, receiver), link);
  }
  bool has_capacity(const GlobalState& state, const EnabledAction& step) const {
    return tables_.has_capacity(step, state.components.data());
  }
  // Returns the first link from `link` on that has a message, or kNoLink.
  [[gnu::flatten]] LinkId find_message(const GlobalState& state, LinkId link) const {
    const Id* const channels = state.components.data() + tables_.first_link;
    const std::size_t end = tables_.receivers.size();
    const auto read_pair = [&](LinkId first) {
      std::uint64_t both = 0;
      std::memcpy(&both, channels + first, sizeof(both));
      return both;
    };
    for (; link + 8 <= end; link += 8) {  // Most are empty.
      if (read_pair(link) | read_pair(link + 2) | read_pair(link + 4) | read_pair(link + 6)) break;
    }
    while (link < end && channels[link] == 0) ++link;
    return link < end ? link : kNoLink;
  }

  // Calls visit(action) for each link that can deliver a message, in their order.
  void visit_deliveries(const GlobalState& state, const auto& visit) const {
    for (LinkId link = 0; (link = find_message(state, link)) != kNoLink; ++link) {
      if (can_receive(state, link)) visit(Action::make(ActionKind::deliver, link));
    }
  }
  // Calls visit(action, is_fair) for each enabled action, in the order of Space::expand().
  void visit_actions(const GlobalState& state, const auto& visit) {
    visit_deliveries(state, [&](Action action) { visit(action, true); });
    for (std::uint8_t i = 0; i < actors_.size(); ++i) {
      for (const EnabledAction& step : list_steps(state, ActorId{i})) {
        if (!has_capacity(state, step)) continue;
        visit(make_step_action(ActorId{i}, step.code), step.fairness != kUnfair);
        if (can_drop_reply(state, step))
          visit(make_step_action(ActorId{i}, step.code, ActionKind::drop_reply), false);
      }
    }
    for (const EnabledFault& fault : list_faults(state))
      visit(fault.action, fault.fairness != kUnfair);
  }
  bool can_drop_reply(const GlobalState& state, const EnabledAction& step) const {
    return !step.dropped_replies.empty() &&
           tables_.find_dropped_reply_env(step, state.components) != kUnknown;
  }

  // Returns the steps of `actor` that are enabled if has_capacity() is true.
  std::span<const EnabledAction> list_steps(const GlobalState& state, ActorId actor) {
    return find_step_list(state, actor).steps;
  }
  StepList& find_step_list(const GlobalState& state, ActorId actor) {
    ActorCache& cache = actors_[index(actor)];
    const std::uint64_t key = pair_key(state.components[0], local_id(state, actor));
    if (key != cache.last_key) load_step_list(state, actor, key);
    return *cache.last_list;
  }
  // REQUIRES: `code` is that of an element of list_steps(state, actor).
  const EnabledAction& find_step(const GlobalState& state, ActorId actor, StepCode code);
  // Returns the enabled faults and recoveries.
  std::span<const EnabledFault> list_faults(const GlobalState& state);
  // Whether the step's only effect is to enqueue `step.message` on `step.send`.
  // REQUIRES: `step` is an element of list_steps(state, actor).
  bool is_heartbeat(const GlobalState& state, ActorId actor, const EnabledAction& step);
  // Returns the message of such a step, or else kUnknown, and remembers it in its `timer`.
  Id find_heartbeat(const GlobalState& state, ActorId actor, const EnabledAction& step,
                    ScheduledTimer& timer) {
    if (!is_heartbeat(state, actor, step)) return kUnknown;
    if (step.open_inputs == 0) timer.heartbeat = step.message;
    return step.message;
  }
  // Returns the receiver's transition for a message on `link`. Remembers if that has no change and
  // no output, which may displace another such input.
  CompactTransition compute_delivery(const GlobalState& state, LinkId link, Id input) {
    const LinkSpec& ends = tables_.system.spec().links[link];
    const CompactTransition found = compute_transition(state, ends.to, input);
    if (found.state == local_id(state, ends.to) && found.outputs == kUnknown &&
        found.open_inputs == 0 && input < kNoInput)
      summarize(state, ends.to).no_ops[find_no_op_slot(ends)] = static_cast<ShortId>(input);
    return found;
  }
  // Whether `heartbeat`, the message of `timer`, is remembered so for its receiver.
  bool is_known_no_op(const GlobalState& state, const ScheduledTimer& timer, Id heartbeat) const {
    const std::vector<LocalSummary>& summaries = actors_[index(timer.receiver)].summaries;
    const Id local = local_id(state, timer.receiver);
    return local < summaries.size() && summaries[local].no_ops[timer.no_op_slot] == heartbeat &&
           heartbeat != kNoInput;
  }

  // REQUIRES: `action` is not a drop_reply.
  bool is_enabled(const GlobalState& state, Action action);
  // REQUIRES: `action` is enabled.
  void take(GlobalState& state, Action action);

 private:
  using ShortId = std::uint16_t;
  static constexpr ShortId kNoInput = UINT16_MAX;
  static constexpr std::size_t kNoOps = 16;
  // The same message is another input on a parallel link, and a scheduler tries both in turn.
  static std::uint8_t find_no_op_slot(const LinkSpec& link) {
    return static_cast<std::uint8_t>((2 * index(link.from) + (link.is_parallel ? 1 : 0)) % kNoOps);
  }
  // The tables scatter what a run reads over many cache lines. These are compact copies.
  struct alignas(64) LocalSummary {
    StepList* list = nullptr;                // the last one that was used
    const ScheduledTimer* timers = nullptr;  // of `list`, for prefetching
    Id env = kUnknown;                       // of `list`
    std::uint32_t phase = 0;
    std::uint32_t timer_count = 0;
    bool is_blocked = false;
    std::array<ShortId, kNoOps> no_ops = {};  // see compute_delivery()
  };
  struct ActorCache {
    mutable std::vector<LocalSummary> summaries;  // by local state
    // By (environment, local state). The last one is usually needed again.
    boost::unordered_flat_map<std::uint64_t, StepList*, IntegerHash> lists;
    std::uint64_t last_key = UINT64_MAX;
    StepList* last_list = nullptr;
  };

  // The reference is valid until the next call.
  LocalSummary& summarize(const GlobalState& state, ActorId actor) const {
    std::vector<LocalSummary>& summaries = actors_[index(actor)].summaries;
    const Id local = local_id(state, actor);
    if (local >= summaries.size()) add_summaries(actor);
    return summaries[local];
  }
  CompactTransition compute_transition(const GlobalState& state, ActorId actor, Id input) {
    const Id local = local_id(state, actor);
    const CompactTransition* found = nullptr;
    while (!(found = tables_.find_transition(actor, local, input)))
      compute({CacheMiss::Kind::transition, actor, local, input}, state);
    return *found;
  }
  void add_summaries(ActorId actor) const;
  void load_step_list(const GlobalState& state, ActorId actor, std::uint64_t key);
  StepList make_step_list(const GlobalState& state, ActorId actor);
  void compute(const CacheMiss& miss, const GlobalState& state);
  void compute_path(const GlobalState& state, ActorId actor, const EnabledAction& step);
  void prefetch(ActorId actor, Id local) const;
  bool try_heartbeat(GlobalState& state, ActorId actor, StepCode code);
  bool try_silent_delivery(GlobalState& state, LinkId link);
  void take_with_builder(GlobalState& state, Action action);
  bool build(SuccessorBuilder& builder, const GlobalState& state, Action action);

  SystemTables& tables_;
  WorkMeter& meter_;
  Successors scratch_;
  std::vector<ActorCache> actors_;
  std::deque<StepList> step_lists_;
};

}  // namespace slotlab::sim
