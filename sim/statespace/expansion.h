// Enumerates the actions enabled in one global state, in canonical order. SuccessorBuilder
// computes the successor for each action.
#pragma once

#include <mutex>
#include <shared_mutex>
#include <span>

#include "sim/statespace/successor_builder.h"

namespace slotlab::sim {

class Expansion {
 public:
  // `done` is the number of successors appended by earlier attempts that ended in a cache miss.
  Expansion(const SystemTables& tables, std::span<const std::uint32_t> state,
            Fingerprint fingerprint, Successors& out, std::size_t done)
      : tables_(tables),
        state_(state),
        out_(out),
        builder_(tables, state, fingerprint, out),
        done_(done) {}

  // Appends the successors. Returns false on a cache miss. If Successors::missing is set, continues
  // after a miss to collect the misses of all actions in one pass.
  bool run() {
    if (out_.wanted) return add_wanted(*out_.wanted) && complete_;
    return add_deliveries(0, tables_.links.size()) && add_steps(0, tables_.actors.size()) &&
           add_faults() && complete_;
  }
  const CacheMiss& miss() const { return builder_.miss; }
  std::size_t done() const { return done_; }

 private:
  // Records the miss if the caller collects misses. Returns true if the expansion can continue.
  bool defer_miss() {
    if (out_.missing == nullptr) return false;
    out_.missing->push_back(tables_.encode_miss(builder_.miss, state_));
    complete_ = false;
    return true;
  }

  // Appends the successor produced by `build`, unless an earlier attempt appended it.
  template <class Build>
  bool add(Action action, std::uint16_t fairness, const Build& build) {
    if (++enumerated_ <= done_) return true;
    builder_.lookups = 0;
    if (!build() || !builder_.finish(action, fairness)) {
      builder_.discard();
      return defer_miss();
    }
    out_.lookups += builder_.lookups;
    ++done_;
    return true;
  }

  // Replaying a run needs one successor of each state, of which a cluster of n nodes has about n^2.
  bool add_wanted(Action action) {
    const std::size_t end = action.a() + std::size_t{1};
    if (action.kind() == ActionKind::deliver)
      return add_deliveries(action.a(), std::min(end, tables_.links.size()));
    if (action.kind() == ActionKind::step || action.kind() == ActionKind::drop_reply)
      return add_steps(action.a(), std::min(end, tables_.actors.size()));
    return add_faults();
  }

  bool add_deliveries(LinkId first, std::size_t end) {
    const std::vector<std::uint8_t>& can_deliver = tables_.environments[state_[0]].can_deliver;
    for (LinkId link = first; link < end; ++link) {
      if (state_[tables_.first_link + link] == 0 || !can_deliver[link]) continue;
      if (tables_.any_blocked) {
        const ActorId receiver = tables_.receivers[link];
        if (tables_.is_blocked_on_link(receiver, state_[tables_.state_component(receiver)], link))
          continue;
      }
      if (!add(Action::make(ActionKind::deliver, link), static_cast<std::uint16_t>(link),
               [&] { return builder_.deliver(link); })) {
        return false;
      }
    }
    return true;
  }

  bool add_steps(std::size_t first, std::size_t end) {
    const std::vector<Status>& status = tables_.environments[state_[0]].environment.status;
    for (std::size_t a = first; a < end; ++a) {
      if (status[a] != Status::up) continue;
      const ActorId actor{static_cast<std::uint8_t>(a)};
      const Id action_set = tables_.find_enabled_actions(state_[0], actor, state_[1 + a]);
      if (action_set == kUnknown) {
        builder_.miss = {CacheMiss::Kind::enabled_actions, actor, state_[0], state_[1 + a]};
        if (!defer_miss()) return false;
        continue;
      }
      const std::vector<EnabledAction>& items = tables_.actors[a].action_sets[action_set].items;
      for (Id i = 0; i < items.size(); ++i) {
        if (out_.wanted && out_.wanted->step_code() != items[i].code) continue;
        if (!tables_.has_capacity(items[i], state_.data())) continue;
        if (items[i].path == EnabledAction::Path::unknown) {
          builder_.miss = {CacheMiss::Kind::fast_path, actor, action_set, i};
          if (!defer_miss()) return false;
          continue;
        }
        if (!add_step(actor, items[i])) return false;
      }
    }
    return true;
  }

  bool add_step(ActorId actor, const EnabledAction& item) {
    if (!add(make_step_action(actor, item.code), item.fairness,
             [&] { return builder_.step(actor, item); })) {
      return false;
    }
    const Id dropped_env =
        item.dropped_replies.empty() ? kUnknown : tables_.find_dropped_reply_env(item, state_);
    return dropped_env == kUnknown ||
           add(make_step_action(actor, item.code, ActionKind::drop_reply), kUnfair,
               [&] { return builder_.step(actor, item, dropped_env); });
  }

  bool add_faults() {
    const auto found = tables_.fault_ids.find(tables_.fault_key(state_));
    if (found == tables_.fault_ids.end()) {
      builder_.miss = {.kind = CacheMiss::Kind::faults};
      return defer_miss();
    }
    for (const EnabledFault& item : tables_.fault_sets[found->second]) {
      if (!add(item.action, item.fairness, [&] { return builder_.fault(item); })) {
        return false;
      }
    }
    return true;
  }

  const SystemTables& tables_;
  std::span<const std::uint32_t> state_;
  Successors& out_;
  SuccessorBuilder builder_;
  std::size_t done_;
  std::size_t enumerated_ = 0;  // successors enumerated in this attempt
  bool complete_ = true;        // no miss was deferred
};

// Implements Space::expand(). Expands under the shared lock; on a cache miss, computes the entry
// under the exclusive lock and resumes.
inline void expand_state(SystemTables& tables, std::span<const std::uint32_t> state,
                         Fingerprint fingerprint, Successors& out) {
  const std::size_t entries = out.entries.size();
  const std::size_t changes = out.changes.size();
  const std::uint64_t lookups = out.lookups;
  for (std::size_t done = 0;;) {
    CacheMiss miss;
    {
      const std::shared_lock lock(tables.mutex);
      Expansion expansion(tables, state, fingerprint, out, done);
      if (expansion.run()) return;
      miss = expansion.miss();
      done = expansion.done();
    }
    const auto exceeded = out.budget == nullptr ? std::nullopt : out.budget->exhausted();
    if (exceeded || out.missing != nullptr) {
      out.entries.resize(entries);
      out.changes.resize(changes);
      out.lookups = lookups;
      if (exceeded) throw BudgetExceeded{*exceeded};
      return;
    }
    if (out.budget == nullptr) BudgetScope::poll();
    const std::lock_guard lock(tables.mutex);
    tables.compute(miss, state);
  }
}

}  // namespace slotlab::sim
