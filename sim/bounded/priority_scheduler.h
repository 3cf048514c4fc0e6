// Chooses the events of a walk by random priorities. Servers, links, timers and external events get
// weights that differ by orders of magnitude, and keep them for many events. One draw thus holds
// back a whole server or timer, where the default schedule would need many deviations.
//
// SOURCE: Burckhardt et al., "A randomized scheduler with probabilistic guarantees of finding
// bugs", ASPLOS 2010.
#pragma once

#include "sim/bounded/task_runner.h"

namespace slotlab::sim {

class PriorityScheduler {
 public:
  // A stalled link has the least priority throughout, and gets no new heartbeats. The other
  // arguments must outlive the object.
  PriorityScheduler(const BoundedModel& model, TaskWorker& worker, Random& random,
                    const std::vector<LinkId>& stalled_links);

  // Returns an enabled event, or nullopt if none is left. A heartbeat must have an effect if it is
  // delivered at once. Unless `allows_routine`, some sets of priorities also omit routine ones.
  std::optional<Choice> choose(const ScheduledState& state, bool allows_routine);

 private:
  enum class Subject : std::uint8_t { sender, receiver, link, timer, actor, fault, detection };
  std::uint64_t draw(Subject subject, std::uint64_t id, std::uint64_t max) const;
  std::uint64_t rank_link(LinkId link);
  std::uint64_t rank_external(Action action) const;
  bool favours_detection() const;
  bool needs_other_stream(const ScheduledState& state, LinkId link);
  void list_candidates(const ScheduledState& state);
  std::optional<Choice> check_send(const ScheduledState& state, Action send, ScheduledTimer& timer,
                                   bool allows_routine);

  const BoundedModel& model_;
  TaskWorker& worker_;
  Random& random_;
  std::uint64_t seed_;            // determines all priorities
  bool uses_every_stream_;        // for new heartbeats
  std::vector<bool> is_stalled_;  // by link
  bool has_stalled_links_ = false;
  std::vector<std::uint8_t> link_ranks_;  // 0 if not drawn since the priorities have changed
  std::vector<Choice> external_;
  // The others follow the external events, each with its timer if that needs a link.
  std::vector<std::pair<Action, ScheduledTimer*>> candidates_;
  std::vector<std::uint64_t> weights_;  // by candidate
};

}  // namespace slotlab::sim
