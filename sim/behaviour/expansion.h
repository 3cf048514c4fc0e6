// Enumerates the actions enabled in one global state, in canonical order. A Builder
// (SuccessorBuilder) computes the successor for each action.
#pragma once

#include <mutex>
#include <shared_mutex>
#include <span>

#include "sim/behaviour/successor_builder.h"

namespace slotlab::sim {

template <class Builder>
class Expansion {
 public:
  // `done` is the number of successors appended by earlier attempts that ended in a cache miss.
  Expansion(const SystemTables& tables, std::span<const std::uint32_t> state,
            const Fingerprint& fingerprint, Successors& out, std::size_t done)
      : t_(tables),
        state_(state),
        out_(out),
        builder_(tables, state, fingerprint, out),
        done_(done) {}

  // Appends the successors. Returns false on a cache miss. If Successors::missing is set, continues
  // after a miss to collect the misses of all actions in one pass.
  bool run() { return deliveries() && steps() && faults() && whole_; }
  const Miss& miss() const { return builder_.miss; }
  std::size_t done() const { return done_; }

 private:
  // Records the miss if the caller collects misses. Returns true if the expansion can continue.
  bool go_on() {
    if (out_.missing == nullptr) return false;
    out_.missing->push_back(t_.told(builder_.miss, state_));
    whole_ = false;
    return true;
  }

  // Appends the successor produced by `build`, unless an earlier attempt appended it.
  template <class Build>
  bool add(Action action, std::uint16_t fairness, const Build& build, bool mends = false) {
    if (++number_ <= done_) return true;
    builder_.lookups = 0;
    if (!build() || !builder_.finish(action, fairness, mends)) {
      builder_.abandon();
      return go_on();
    }
    out_.lookups += builder_.lookups;
    ++done_;
    return true;
  }

  bool deliveries() {
    const std::vector<std::uint8_t>& receives = t_.environments[state_[0]].receives;
    const std::size_t count = t_.links.size();
    for (LinkId link = 0; link < count; ++link) {
      if (state_[t_.first_link + link] == 0 || !receives[link]) continue;
      if (t_.some_busy) {
        const ActorId receiver = t_.receivers[link];
        if (t_.ignores(receiver, state_[t_.state_component(receiver)], link)) continue;
      }
      for (std::uint32_t item = 0; item < builder_.deliverable(link); ++item) {
        if (!add(deliver_item(link, item), static_cast<std::uint16_t>(link),
                 [&] { return builder_.deliver(link, item); })) {
          return false;
        }
      }
    }
    return true;
  }

  bool steps() {
    const std::vector<Status>& status = t_.environments[state_[0]].environment.status;
    for (std::size_t a = 0; a < t_.actors.size(); ++a) {
      if (status[a] != Status::up) continue;
      const ActorId actor{static_cast<std::uint8_t>(a)};
      const Id menu = t_.menu_of(state_[0], actor, state_[1 + a]);
      if (menu == kUnknown) {
        builder_.miss = {Miss::Kind::menu, actor, state_[0], state_[1 + a]};
        if (!go_on()) return false;
        continue;
      }
      const std::vector<MenuItem>& items = t_.actors[a].menus[menu].items;
      for (Id i = 0; i < items.size(); ++i) {
        if (!builder_.has_room(items[i])) continue;
        if (items[i].plan == MenuItem::Plan::unknown) {
          builder_.miss = {Miss::Kind::plan, actor, menu, i};
          if (!go_on()) return false;
          continue;
        }
        if (!step(actor, items[i])) return false;
      }
    }
    return true;
  }

  bool step(ActorId actor, const MenuItem& item) {
    const auto who = static_cast<std::uint32_t>(index(actor));
    if (!add(Action::make(ActionKind::step, who, item.code), item.fairness,
             [&] { return builder_.step(actor, item); })) {
      return false;
    }
    const Id lost = item.lost.empty() ? kUnknown : t_.env_lost(item, state_);
    return lost == kUnknown || add(Action::make(ActionKind::lose_reply, who, item.code), kUnfair,
                                   [&] { return builder_.step(actor, item, lost); });
  }

  bool faults() {
    const auto found = t_.fault_ids.find(t_.fault_key(state_));
    if (found == t_.fault_ids.end()) {
      builder_.miss = {.kind = Miss::Kind::faults};
      return go_on();
    }
    for (const FaultItem& item : t_.fault_menus[found->second]) {
      const bool mends = item.action.kind() == ActionKind::mending;
      if (!add(
              item.action, item.fairness, [&] { return builder_.fault(item); }, mends)) {
        return false;
      }
    }
    return true;
  }

  const SystemTables& t_;
  std::span<const std::uint32_t> state_;
  Successors& out_;
  Builder builder_;
  std::size_t done_;
  std::size_t number_ = 0;  // successors enumerated in this attempt
  bool whole_ = true;  // no miss was deferred
};

// Implements Space::expand(). Expands under the shared lock; on a cache miss, computes the entry
// under the exclusive lock and resumes.
template <class Builder>
void expand_with(SystemTables& t, std::span<const std::uint32_t> state,
                 const Fingerprint& fingerprint, Successors& out) {
  const std::size_t entries = out.entries.size();
  const std::size_t changes = out.changes.size();
  const std::uint64_t lookups = out.lookups;
  for (std::size_t done = 0;;) {
    Miss miss;
    {
      const std::shared_lock lock(t.mutex);
      Expansion<Builder> expansion(t, state, fingerprint, out, done);
      if (expansion.run()) return;
      miss = expansion.miss();
      done = expansion.done();
    }
    const char* const spent = out.budget == nullptr ? nullptr : out.budget->spent();
    if (spent != nullptr || out.missing != nullptr) {
      out.entries.resize(entries);
      out.changes.resize(changes);
      out.lookups = lookups;
      if (spent != nullptr) throw Spent{spent};
      return;
    }
    const std::lock_guard lock(t.mutex);
    t.compute(miss, state);
  }
}

}  // namespace slotlab::sim
