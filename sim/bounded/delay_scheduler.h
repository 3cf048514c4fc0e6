// A deterministic default scheduler, and the deviations from it that a search may choose.
//
// The default action delivers a pending message, or else fires the shortest server timer that has
// an effect. All other actions are external events: commands, faults and recoveries. One delay
// does one of the following:
//   - suspends a link, a timer, or all links into or out of an actor, until it is resumed;
//   - sends a heartbeat and suspends its link just before an external step makes it stale;
//   - interrupts a message exchange or a round of gossip with an external event or a resumption.
//
// SOURCE: Emmi, Qadeer and Rakamaric, "Delay-bounded scheduling", POPL 2011.
#pragma once

#include <algorithm>
#include <compare>
#include <optional>
#include <vector>

#include "sim/random/random.h"
#include "sim/statespace/stepper.h"

namespace slotlab::sim {

// Hashes an ordered pair. For a fixed `first`, distinct values of `second` give distinct results.
inline std::uint64_t mix_keys(std::uint64_t first, std::uint64_t second) {
  std::uint64_t state = splitmix64(first) ^ second;
  return splitmix64(state);
}

// Returns the other one of two parallel links, or kNoLink.
LinkId find_parallel_link(const std::vector<LinkSpec>& links, LinkId link);

struct Suspension {
  enum class Kind : std::uint8_t { link, parallel_links, input, output, timer };
  Suspension() = default;
  // `target` is a link, the first of two parallel ones, or an actor; `code` identifies a timer.
  constexpr Suspension(Kind kind, std::size_t target, StepCode code = 0)
      : bits(static_cast<std::uint64_t>(kind) << 56 | std::uint64_t{target} << 32 | code) {}
  constexpr Kind kind() const { return static_cast<Kind>(bits >> 56); }
  constexpr std::size_t target() const { return bits >> 32 & 0xffffff; }
  auto operator<=>(const Suspension&) const = default;
  std::uint64_t bits = 0;
};

struct ScheduledState : GlobalState {
  std::vector<Suspension> suspended;  // sorted
  bool is_gossiping = false;          // a heartbeat was sent since the last external event
  // The liveness properties whose goal is outstanding and, if violations are classified, the
  // invariants that the run has violated. Maintained by PropertyMonitor.
  std::uint32_t unmet = 0;
  OpenInputs inputs = 0;    // the tracked ones that the run has read; see fork.h
  Fingerprint history = 0;  // see HistoryCache; only the levels maintain it

  bool is_suspended(Suspension suspension) const {
    return std::ranges::binary_search(suspended, suspension.bits, {}, &Suspension::bits);
  }
  Fingerprint compute_key() const;  // covers all members
};

struct Choice {
  enum class Kind : std::uint8_t { standard, heartbeat, external, suspend, resume };
  Kind kind = Kind::standard;  // the first two are the default action
  bool is_fair = false;        // a fair run cannot ignore this choice forever
  std::uint16_t link = 0;      // of a heartbeat, which is delivered next by default
  std::uint32_t delays = 0;
  std::optional<Action> stale_heartbeat = {};  // taken before `action`
  std::optional<Action> action = {};
  std::optional<Suspension> suspension = {};  // ended by `resume`, otherwise started
};

class DelayScheduler {
 public:
  // `space` and `meter` must outlive the scheduler. See Stepper for requirements and errors.
  DelayScheduler(SystemSpace& space, std::vector<ActorId> servers, WorkMeter& meter);

  const ScheduledState& initial() const { return initial_; }
  Stepper& stepper() { return stepper_; }

  // Replaces `out` with the choices that cost at most `max_delays`. The default action is first.
  void list_choices(const ScheduledState& state, std::uint32_t max_delays,
                    std::vector<Choice>& out);
  // Appends the enabled external events and resumptions, each at the cost of `delays`.
  void add_external_events(const ScheduledState& state, std::uint32_t delays,
                           std::vector<Choice>& out);
  // Applies a choice from list_choices(state) and appends its actions to `path`.
  void take(ScheduledState& state, const Choice& choice, std::vector<Action>& path);
  // Randomizes the order in which ties between links and between servers are broken.
  void shuffle(Random& random);
  // Sets whether a message exchange or a round of gossip can be interrupted without a delay.
  void set_free_interruptions(bool is_free) { has_free_interruptions_ = is_free; }
  // If set, all suspensions must end before a timer fires that takes longer than this.
  void set_max_suspension(std::optional<Duration> limit) { max_suspension_ = limit; }
  bool has_free_interruptions() const { return has_free_interruptions_; }

 private:
  struct DefaultAction {
    std::optional<Action> action = {};
    LinkId heartbeat_link = kNoLink;
    std::uint64_t wait_us = UINT64_MAX;  // the timer's longest delay; 0 for a delivery
  };
  // `none` does not depend on the links or on a third actor; `none_now` may.
  enum class Effect : std::uint8_t { none, none_now, some };
  LinkId find_delivery(const ScheduledState& state) const;
  ScheduledTimer* find_candidate(const ScheduledState& state, ScheduledTimer* first,
                                 ScheduledTimer* last, std::uint64_t wait_us) const;
  DefaultAction find_default(const ScheduledState& state);
  void hold_links(const std::vector<Suspension>& suspended);
  bool is_flowing(const ScheduledState& state, LinkId link) const;
  Effect find_effect(const ScheduledState& state, LinkId link, Id message, int depth);
  void consider_timer(const ScheduledState& state, ActorId server, ScheduledTimer& timer,
                      DefaultAction& best);
  bool changes_state(const GlobalState& state, Action action);
  void add_stale_heartbeats(const ScheduledState& state, Choice choice, std::vector<Choice>& out);
  void add_suspensions(Action action, std::vector<Choice>& out) const;

  Stepper stepper_;
  const std::vector<LinkSpec>& links_;
  std::vector<ActorId> servers_;       // in scheduling order
  std::vector<LinkId> link_ranks_;     // by link, its place in the order; empty unless shuffled
  std::vector<bool> is_server_;        // by actor
  std::vector<Suspension> held_for_;   // of the last state that find_default() has scanned
  std::vector<std::uint8_t> is_held_;  // by link: one of these suspends it
  bool has_free_interruptions_ = false;
  std::optional<Duration> max_suspension_;
  ScheduledState initial_;
  GlobalState lookahead_;  // scratch
};

}  // namespace slotlab::sim
